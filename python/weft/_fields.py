"""How the fields of a dataclass are stored: as the members of a C++ struct are (docs/structs.md)."""
import dataclasses
import difflib
import enum
import functools
import types
import typing
from collections.abc import Iterator
from datetime import datetime
from typing import Annotated, Any, Literal, get_args, get_origin

from ._errors import WrongType
from ._objects import MISSING, Counter, Text, shown
from ._store import ADD, DELETE, INCREMENT, REMOVE, SET, TYPE, Path, Write, operation, text_assignment
from ._values import encode


def mismatch(path: Path, found: Any, wanted: Any) -> WrongType:
    what = "is missing, and has no default" if found is MISSING else \
        f"is {found!r:.80}, but must be {getattr(wanted, '__name__', wanted)}"
    return WrongType(f"{shown(path)} {what}")


class Field:
    """A register, and the base of the other kinds. `stored` is a plain copy of what is there, or MISSING."""

    def __init__(self, kind: Any) -> None:
        self.kind = kind

    def empty(self) -> Any:
        """What it reads as while nothing is stored; MISSING if its default says that."""
        return MISSING

    def read(self, path: Path, stored: Any) -> Any:
        if self.kind is int and isinstance(stored, float) and stored.is_integer():
            return int(stored)
        if self.kind is float and type(stored) is int:
            return float(stored)
        if isinstance(self.kind, enum.EnumMeta):
            try:
                return self.kind(stored)
            except ValueError:
                raise mismatch(path, stored, self.kind) from None
        return self.checked(path, stored)

    def checked(self, path: Path, value: Any) -> Any:
        if not isinstance(value, self.kind) or (self.kind is int and isinstance(value, bool)):
            raise mismatch(path, value, self.kind)
        return value

    def writes(self, path: Path, stored: Any, value: Any) -> Iterator[Write]:
        """What turns `stored` into `value`."""
        new = encode(self.read(path, value))
        if stored is MISSING or isinstance(stored, set) or repr(encode(stored)) != repr(new):
            yield SET, path, new


class Choice(Field):
    def checked(self, path: Path, value: Any) -> Any:
        if value not in self.kind:
            raise mismatch(path, value, f"one of {self.kind}")
        return value


class Values(Field):
    """A list of single values, which is one register."""

    def __init__(self, element: Field) -> None:
        self.kind, self.element = list, element

    def read(self, path: Path, stored: Any) -> Any:
        return [self.element.read(path, one) for one in self.checked(path, stored)]


class Merging(Field):
    def empty(self) -> Any:
        return self.kind()

    def before(self, path: Path, stored: Any) -> Any:
        return self.kind() if stored is MISSING else self.checked(path, stored)


class Counted(Merging):
    def writes(self, path: Path, stored: Any, value: Any) -> Iterator[Write]:
        if self.checked(path, value) != stored:
            yield from ((TYPE, "counter"), (INCREMENT, path, value - self.before(path, stored)))


class Edited(Merging):
    def writes(self, path: Path, stored: Any, value: Any) -> Iterator[Write]:
        if self.checked(path, value) != stored:
            yield from text_assignment(path, value)


class Elements(Merging):
    def __init__(self, element: Field) -> None:
        self.kind, self.element = set, element

    def read(self, path: Path, stored: Any) -> Any:
        return {self.element.read(path, one) for one in self.checked(path, stored)}

    def writes(self, path: Path, stored: Any, value: Any) -> Iterator[Write]:
        old, new = set(map(encode, self.before(path, stored))), set(map(encode, self.read(path, value)))
        yield from ((REMOVE, path, one) for one in old - new)
        yield from ((ADD, path, one) for one in new - old)


class Entries(Merging):
    def __init__(self, key: type, entry: Field) -> None:
        self.kind, self.key, self.entry = dict, Field(key), entry

    def read(self, path: Path, stored: Any) -> Any:
        def key(name: str) -> Any:
            is_number = issubclass(self.key.kind, int) and name.removeprefix("-").isdecimal()
            return self.key.read(path, int(name) if is_number else name)

        return {key(name): self.entry.read((*path, name), one) for name, one in self.checked(path, stored).items()}

    def writes(self, path: Path, stored: Any, value: Any) -> Iterator[Write]:
        old = self.before(path, stored)
        new = {str(encode(self.key.read(path, key))): one for key, one in self.checked(path, value).items()}
        yield from ((DELETE, (*path, name)) for name in old.keys() - new.keys())
        for name, one in new.items():
            entry = Field(object) if one is None and isinstance(self.entry, Maybe) else self.entry
            yield from entry.writes((*path, name), old.get(name, MISSING), one)


class Rows(Merging):
    """A list of maps. An element is recognised by its content and its neighbours."""

    def __init__(self, row: Field) -> None:
        self.kind, self.row = list, row

    def read(self, path: Path, stored: Any) -> Any:
        return [self.row.read((*path, str(at)), one) for at, one in enumerate(self.checked(path, stored))]

    def writes(self, path: Path, stored: Any, value: Any) -> Iterator[Write]:
        def contents(rows: list[Any]) -> list[frozenset[Write]]:
            return [frozenset(self.row.writes(path, MISSING, one)) for one in rows]

        old = self.before(path, stored)
        matcher = difflib.SequenceMatcher(None, contents(self.read(path, old)), contents(self.checked(path, value)))
        for _, old_first, old_end, first, end in matcher.get_opcodes():
            kept = old[old_first:old_end]
            yield from ((DELETE, (*path, str(end))) for _ in kept[end - first:])
            for at in range(first, end):
                before = kept[at - first] if at - first < len(kept) else MISSING
                if before is MISSING:
                    yield operation("insert", path, at=at, values=[{}], **{"as": "map"})
                yield from self.row.writes((*path, str(at)), before, value[at])


class Maybe(Field):
    def __init__(self, inner: Field) -> None:
        self.kind, self.inner = inner.kind, inner

    def empty(self) -> Any:
        return None

    def read(self, path: Path, stored: Any) -> Any:
        return None if stored is None else self.inner.read(path, stored)

    def writes(self, path: Path, stored: Any, value: Any) -> Iterator[Write]:
        if value is not None:
            if stored is None and isinstance(self.inner, (Merging, Record)):  # a register is in its place
                yield DELETE, path
                stored = MISSING
            yield from self.inner.writes(path, stored, value)
        elif stored is not MISSING and stored is not None:
            yield DELETE, path


class Record(Field):
    """A dataclass. Stored fields that it does not know stay as they are."""

    @functools.cached_property
    def members(self) -> list[tuple["dataclasses.Field[Any]", Field]]:
        hints = typing.get_type_hints(self.kind, include_extras=True)
        return [(one, field_for(hints[one.name], f"{self.kind.__name__}.{one.name}"))
                for one in dataclasses.fields(self.kind)]

    def read(self, path: Path, stored: Any) -> Any:
        if not isinstance(stored, dict):
            raise mismatch(path, stored, "a map")
        given = {}
        for one, field in self.members:
            if one.name in stored or isinstance(field, Record) and not _has_default(one):
                given[one.name] = field.read((*path, one.name), stored.get(one.name, {}))
            elif field.empty() is not MISSING:
                given[one.name] = field.empty()
            elif one.init and not _has_default(one):
                raise mismatch((*path, one.name), MISSING, field.kind)
        made = self.kind(**{one.name: given.pop(one.name) for one, _ in self.members if one.init and one.name in given})
        for name, value in given.items():
            object.__setattr__(made, name, value)
        return made

    def empty(self) -> Any:
        return MISSING if any(field.empty() is MISSING for _, field in self.members) else self.read((), {})

    def writes(self, path: Path, stored: Any, value: Any) -> Iterator[Write]:
        if len(dataclasses.fields(self.checked(path, value))) != len(self.members):  # a subclass
            raise mismatch(path, value, self.kind)
        old = Merging(dict).before(path, stored)
        for one, field in self.members:
            yield from field.writes((*path, one.name), old.get(one.name, MISSING), getattr(value, one.name))


def _has_default(of: "dataclasses.Field[Any]") -> bool:
    return of.default is not dataclasses.MISSING or of.default_factory is not dataclasses.MISSING


def _fits_json(field: Field) -> bool:
    if isinstance(field, (Maybe, Entries)):
        return _fits_json(field.inner if isinstance(field, Maybe) else field.entry)
    return not isinstance(field, (Record, Rows)) and field.kind not in (bytes, datetime, set)


record_for = functools.lru_cache(Record)


def field_for(hint: Any, where: str) -> Field:
    origin, parts = get_origin(hint), get_args(hint)
    if origin is Annotated:
        if parts[:2] == (int, Counter):
            return Counted(int)
        if parts[:2] == (str, Text):
            return Edited(str)
        if Counter not in parts and Text not in parts:
            return field_for(parts[0], where)
    elif origin in (typing.Union, types.UnionType) and len(parts) == 2 and type(None) in parts:
        return Maybe(field_for(parts[parts[0] is type(None)], where))
    elif origin is Literal:
        return Choice(parts)
    elif origin is set and parts:
        return Elements(field_for(parts[0], where))
    elif origin is dict and parts and isinstance(parts[0], type) and issubclass(parts[0], (str, int)):
        return Entries(parts[0], field_for(parts[1], where))
    elif origin is list and parts:
        element = field_for(parts[0], where)
        if isinstance(element, (Record, Entries)):
            return Rows(element)
        if _fits_json(element):
            return Values(element)
    elif dataclasses.is_dataclass(hint):
        return record_for(hint)
    elif hint in (str, int, float, bool, bytes, datetime) or isinstance(hint, enum.EnumMeta):
        return Field(hint)
    elif hint is Any:
        return Field(object)
    raise TypeError(f"{where}: weft cannot store a {hint}; docs/python.md lists the types of fields")
