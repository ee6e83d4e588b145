"""Conditions on the fields of a collection."""
from __future__ import annotations

import dataclasses
from typing import Any, NoReturn

from ._errors import InvalidArgument
from ._fields import Field, Record
from ._values import to_http


class Condition:
    """Which objects `Collection.find` selects. `where` makes one; `&`, `|` and `~` combine them."""

    def __init__(self, how: str, *parts: Any) -> None:
        self._how, self._parts = how, parts

    def _joined(self, how: str, other: Condition) -> Condition:
        if not isinstance(other, Condition):
            raise TypeError('put each comparison in parentheses: (where("a") == 1) & (where("b") == 2)')
        return Condition(how, *(part for one in (self, other) for part in (one._parts if one._how == how else [one])))

    def __and__(self, other: Condition) -> Condition:
        return self._joined("all", other)

    def __or__(self, other: Condition) -> Condition:
        return self._joined("any", other)

    def __invert__(self) -> Condition:
        return Condition("not", self)

    def __bool__(self) -> NoReturn:
        raise TypeError("combine conditions with &, | and ~, and not with and, or, not or a chain such as 1 < x < 5")

    def _query(self, record: Record) -> Any:
        if self._how in ("all", "any", "not"):
            parts = [one._query(record) for one in self._parts]
            return {self._how: parts[0] if self._how == "not" else parts}
        name, value = self._parts
        field = comparable_field(record, name, "=" if self._how in ("=", "!=") else "<")
        is_number = field.kind is int and type(value) is float
        return [name, self._how, to_http(value if is_number else field.plain((name,), value))]


class ComparedField:
    def __init__(self, name: str) -> None:
        self._name = name

    def __eq__(self, value: object) -> Condition:  # type: ignore[override]
        return Condition("=", self._name, value)

    def __ne__(self, value: object) -> Condition:  # type: ignore[override]
        return Condition("!=", self._name, value)

    def __lt__(self, value: object) -> Condition:
        return Condition("<", self._name, value)

    def __le__(self, value: object) -> Condition:
        return Condition("<=", self._name, value)

    def __gt__(self, value: object) -> Condition:
        return Condition(">", self._name, value)

    def __ge__(self, value: object) -> Condition:
        return Condition(">=", self._name, value)


def where(field: str) -> ComparedField:
    """Begins a condition of `Collection.find`: `weft.where("owner") == "ada"`."""
    return ComparedField(field)


def comparable_field(record: Record, name: str, how: str) -> Field:
    """The field of that name, if its stored values compare as its objects do."""
    field = next((one.field for one in record.members if one.name == name), None)
    if field is None:
        raise InvalidArgument(f"{record.kind.__name__} has no field {name!r}")
    if field.compares not in (how, "<"):
        raise InvalidArgument(f"{record.kind.__name__}.{name} is a {field.kind.__name__}, whose stored form compares "
                              "differently: filter or sort the result in Python")
    return field


@dataclasses.dataclass
class Gaps:
    """What the result of `Collection.find` lacks. `unreadable` says why, by key."""
    unreadable: dict[str, str] = dataclasses.field(default_factory=dict)
    is_complete: bool = True  # False until a new member has its first state
