"""Whether a replica's work is uploaded (docs/pending.md)."""
from collections.abc import Mapping
from dataclasses import dataclass, fields
from datetime import datetime, timezone
from typing import Any

from ._errors import in_pythons_words


@dataclass(frozen=True)
class Pending:
    """The work that no other full member is known to keep. Only `uploaded` says whether it is safe to erase all.

    `state` is "offline", "syncing", "idle" or "blocked". Unless `exact` holds, there may be more `changes`."""
    state: str
    reason: str | None
    last_contact: datetime | None
    uploaded: bool
    changes: int
    exact: bool
    void_changes: int
    attachments: int
    attachment_bytes: int
    areas: list[str]
    incoming_attachments: int
    incoming_bytes: int


def pending_from(answer: Mapping[str, Any]) -> Pending:
    heard_ms = answer["last_contact_ms"]
    given: dict[str, Any] = {**answer, "reason": answer["reason"] and in_pythons_words(answer["reason"])}
    given["last_contact"] = heard_ms and datetime.fromtimestamp(heard_ms / 1000, timezone.utc)
    return Pending(*(given[one.name] for one in fields(Pending)))
