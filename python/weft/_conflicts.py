"""Conflicts that wait for a person (docs/conflicts.md)."""
import dataclasses
from typing import Any

from ._values import from_http


@dataclasses.dataclass(frozen=True)
class Sibling:
    """One of several concurrent writes. The `value` of a remove is None."""
    number: int  # from 1
    member: str | None
    value: Any
    removed: bool


@dataclasses.dataclass(frozen=True)
class Conflict:
    """The concurrent writes at one place. `field` has the names below the key, and is empty for the key itself."""
    key: str
    field: tuple[str, ...]
    kind: str
    siblings: tuple[Sibling, ...]
    waits: bool  # False if a rule has resolved it
    id: str


def conflict_from(answer: dict[str, Any]) -> Conflict:
    siblings = tuple(Sibling(one["n"], one["member"], from_http(one.get("value")), "removed" in one)
                     for one in answer["siblings"])
    return Conflict(answer["key"], tuple(answer.get("field", ())), answer["kind"], siblings, answer["waits"],
                    answer["id"])
