"""Conditions on the fields of a collection."""
from __future__ import annotations

import dataclasses
from collections.abc import Callable, Iterable
from datetime import datetime
from typing import Any, Generic, NoReturn, TypeVar

from ._errors import InvalidArgument
from ._fields import Choice, Elements, Entries, Field, Maybe, Packed, Record, Rows, Values
from ._values import to_http

T = TypeVar("T")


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

    def _names(self) -> Iterable[str]:
        if self._how in ("all", "any", "not"):
            return [name for one in self._parts for name in one._names()]
        return self._parts[1:] if self._how == "search" else self._parts[:1]

    def _query(self, record: Record) -> Any:
        if self._how in ("all", "any", "not"):
            parts = [one._query(record) for one in self._parts]
            return {self._how: parts[0] if self._how == "not" else parts}
        if self._how == "search":
            for name in self._parts[1:]:
                field = _unwrapped(field_named(record, name))
                field = _unwrapped(_element_of(field) or field)
                if not isinstance(field, Choice) and field.kind is not object and not issubclass(field.kind, str):
                    raise InvalidArgument(f"search needs strings, and {record.kind.__name__}.{name} holds none")
            return {"search": self._parts}
        name, value = self._parts
        if self._how == "contains":
            element = _element_of(_unwrapped(field_named(record, name)))
            if element is None or not element.compares:
                raise InvalidArgument(f"{record.kind.__name__}.{name} is no set or list of values that can be "
                                      "compared; to look into a string, use weft.search")
            return [name, "contains", _operand(element, name, value)]
        field = comparable_field(record, name, "=" if self._how in ("=", "!=", "in") else "<")
        if self._how == "in":
            return [name, "in", [_operand(field, name, one) for one in value]]
        return [name, self._how, _operand(field, name, value)]


def _operand(field: Field, name: str, value: Any) -> Any:
    is_number = field.kind is int and type(value) is float
    return to_http(value if is_number else field.plain((name,), value))


def _unwrapped(field: Field) -> Field:
    return _unwrapped(field.inner) if isinstance(field, (Maybe, Packed)) else field


def _element_of(field: Field) -> Field | None:
    """None unless the field is a set or list of single values."""
    if isinstance(field, Rows):
        return None if isinstance(field.row, (Record, Entries)) else field.row
    if isinstance(field, Values):
        return None if field.is_fixed else field.elements[0]
    return field.element if isinstance(field, Elements) else None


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

    def is_one_of(self, values: Iterable[object]) -> Condition:
        """The field equals one of these values."""
        if isinstance(values, (str, bytes)):
            raise TypeError('is_one_of takes several values, such as ["open", "late"]')
        return Condition("in", self._name, list(values))

    def contains(self, element: object) -> Condition:
        """The field is a set or list with that element."""
        return Condition("contains", self._name, element)


def where(field: str) -> ComparedField:
    """Begins a condition of `Collection.find`: `weft.where("owner") == "ada"`. "place.city" names a nested field."""
    return ComparedField(field)


def search(typed: str, field: str, /, *more: str) -> Condition:
    """The condition of a search box: each typed word begins a word in one of these fields.

    Case and accents do not count. Without a word, all objects pass."""
    if not all(isinstance(one, str) for one in (typed, field, *more)):
        raise TypeError('search takes a text and names of fields: weft.search(typed, "title", "note")')
    return Condition("search", typed, field, *more)


@dataclasses.dataclass(frozen=True)
class Folded:
    field: str


def folded(field: str) -> Folded:
    """An order that ignores case and accents: `order_by=weft.folded("name")`. "-name" orders downwards."""
    return Folded(field)


@dataclasses.dataclass(frozen=True)
class Collated:
    field: str
    by: str | Callable[[str], str | bytes]
    name: str


def collated(field: str, by: str | Callable[[str], str | bytes], *, name: str = "") -> Collated:
    """The order of a language: `order_by=weft.collated("name", "sv_SE")`. "-name" orders downwards.

    `by` names a locale of this machine. Or it is a function that makes the sort key of a text, such as `locale.strxfrm`
    or ICU's `getSortKey`. A cursor knows that order by `name`, or else by the function's name."""
    if not isinstance(field, str) or not (isinstance(by, str) or callable(by)):
        raise TypeError('collated takes a field, and a locale or a function: weft.collated("name", "sv_SE")')
    return Collated(field, by, name or getattr(by, "__name__", ""))


Order = str | Folded | Collated | Iterable[str | Folded | Collated]


class Query:
    """`parts` are as the C library takes them, which calls this object for sort keys."""

    def __init__(self, record: Record, conditions: tuple[Condition, ...], order_by: Order = ()) -> None:
        if not all(isinstance(one, Condition) for one in conditions):
            raise TypeError('find takes conditions such as weft.where("owner") == "ada"')
        self.functions: dict[str, Callable[[str], str | bytes]] = {}
        orders = [order_by] if isinstance(order_by, (str, Folded, Collated)) else list(order_by)
        self.parts: dict[str, Any] = {"order": [self._order(record, one) for one in orders]}
        if conditions:
            self.parts["where"] = Condition("all", *conditions)._query(record)
        names = [(one if isinstance(one, str) else one.field).removeprefix("-") for one in orders]
        fields = [_unwrapped(field_named(record, name)) for name in (*names, *Condition("all", *conditions)._names())]
        self.compared = frozenset(_element_of(one) or one for one in fields)

    def _order(self, record: Record, by: str | Folded | Collated) -> object:
        name = by.field if isinstance(by, (Folded, Collated)) else by
        comparable_field(record, name.removeprefix("-"), "<")
        if not isinstance(by, Collated):
            return {"folded": name} if isinstance(by, Folded) else name
        if isinstance(by.by, str):
            return {"collated": name, "locale": by.by}
        unique = f"{len(self.functions)}:{by.name}"
        self.functions[unique] = by.by
        return {"collated": name, "sort_key": unique}

    def __call__(self, name: str, text: str) -> bytes:
        key = self.functions[name](text)
        if isinstance(key, str):  # UTF-8 keeps the order of the code points
            return key.encode(errors="surrogatepass")
        if not isinstance(key, bytes):
            raise TypeError(f"a sort key must be a str or bytes, not {key!r:.80}")
        return key


def field_named(record: Record, name: str) -> Field:
    """Dots lead into nested dataclasses."""
    field: Field = record
    for part in name.split(".") if isinstance(name, str) else [name]:
        outer = _unwrapped(field)
        fields = {one.name: one.field for one in outer.members} if isinstance(outer, Record) else {}
        if part not in fields:
            raise InvalidArgument(f"{record.kind.__name__} has no field {name!r}")
        field = fields[part]
    return field


def comparable_field(record: Record, name: str, how: str) -> Field:
    """The field of that name, if its stored values compare as its objects do."""
    field = field_named(record, name)
    if field.compares not in (how, "<"):
        raise InvalidArgument(f"{record.kind.__name__}.{name} is a {field.kind.__name__}, whose stored form compares "
                              "differently: filter or sort the result in Python")
    return field


@dataclasses.dataclass
class Gaps:
    """What the result of `Collection.find` lacks. `unreadable` says why, by key."""
    unreadable: dict[str, str] = dataclasses.field(default_factory=dict)
    is_complete: bool = True  # False until a new member has its first state


@dataclasses.dataclass
class Page(Generic[T]):
    """The result of `Collection.page`. Give `cursor` as `start_after` for the next page."""
    rows: dict[str, T]
    cursor: str
    has_more: bool


@dataclasses.dataclass(frozen=True)
class WriteStamp:
    """The member or device that wrote a value, and the time by its clock."""
    member: str
    time: datetime
