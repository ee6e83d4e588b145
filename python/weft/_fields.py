"""The shape of a dataclass, and its objects as plain data. The library compares and writes them (docs/structs.md)."""
import dataclasses
import enum
import functools
import inspect
import types
import typing
from collections.abc import Iterable
from datetime import datetime
from decimal import Decimal
from typing import Annotated, Any, Literal, get_args, get_origin

from ._attachments import Attachment
from ._converters import Converter, converter_for, is_numpy_scalar, on_register
from ._errors import WrongType
from ._objects import MISSING, Counter, List, Text, shown
from ._store import Path
from ._values import SIMPLE, encode, to_http


class Key:
    """In `Annotated[str, weft.Key]`: this field tells the elements of a list apart."""


class Whole:
    """In `Annotated[Signature, weft.Whole]`: the dataclass is stored as one value, so concurrent changes never mix."""


class Formerly:
    """In `Annotated[str, weft.Formerly("name")]`: the names that the field had before, the newest first."""

    def __init__(self, name: str, *older: str) -> None:
        """Takes one or more names."""
        self.names = [name, *older]


class StoredKey(int):
    """A key of a dict whose field has a name such as "007". It is written under that name."""
    name: str


def mismatch(path: Path, found: Any, wanted: Any, why: object = "", *, known: Iterable[object] = ()) -> WrongType:
    """Lists may leave out what fragments and newer programs have: a missing field, or a value like the `known` ones."""
    what = "is missing, and has no default" if found is MISSING else \
        f"is {found!r:.80}, but must be {getattr(wanted, '__name__', wanted)}"
    out = WrongType(f"{shown(path)} {what}" + (f": {why}" if why else ""))
    out._path = () if found is MISSING or any(type(one) is type(found) for one in known) else path
    return out


class Records(dict["Record", tuple[str, list[dict[str, Any]]]]):
    """The records of a shape, with the name and the members that it gives each."""
    typed: frozenset["Field"] = frozenset()  # the library checks these, so that no query passes over another type


SHAPE_TYPES = {bool: "bool", int: "int", float: "real", str: "string", bytes: "bytes", datetime: "time"}


class Field:
    """A register, and the base of the other kinds."""
    compares = "<"  # as in Converter

    def __init__(self, kind: Any) -> None:
        self.kind = kind

    def shape(self, records: Records) -> Any:
        """Its type in a shape."""
        if self.kind is object:
            return "any"
        return SHAPE_TYPES.get(self.stored_type(), "value") if self in records.typed else "value"

    def stored_type(self) -> Any:
        """The type of all stored values that it reads, if they have one."""
        if not isinstance(self.kind, enum.EnumMeta):
            return self.kind
        kinds = {type(one) for one in self.known()}
        takes_others = inspect.getattr_static(self.kind, "_missing_") is not vars(enum.Enum)["_missing_"]
        return None if takes_others or len(kinds) != 1 else kinds.pop()

    def known(self) -> Iterable[object]:
        """The stored values of an enumeration."""
        return [one.value for one in typing.cast(Any, self.kind)] if isinstance(self.kind, enum.EnumMeta) else ()

    def empty(self) -> Any:
        """What it reads as while nothing is stored; MISSING if its default says that."""
        return MISSING

    def identify(self) -> None:
        """Says that the library tells elements apart by this field's stored form."""

    def read(self, path: Path, stored: Any) -> Any:
        if type(stored) is self.kind:
            return stored
        if self.kind is int and isinstance(stored, float) and stored.is_integer():
            return int(stored)
        if self.kind is float and type(stored) is int:
            return float(stored)
        if isinstance(self.kind, enum.EnumMeta):
            try:
                return self.kind(stored)
            except ValueError:
                raise mismatch(path, stored, self.kind, known=self.known()) from None
        return self.checked(path, stored)

    def checked(self, path: Path, value: Any) -> Any:
        if not isinstance(value, self.kind) or (self.kind is int and isinstance(value, bool)):
            raise mismatch(path, value, self.kind)
        return value

    def plain(self, path: Path, value: Any) -> Any:
        """The value as `encode` takes it."""
        return self.read(path, value.item() if is_numpy_scalar(type(value)) else value)

    def flat(self, path: Path, value: Any) -> Any:
        """The value as a part of a record: a result of `encode`, or a dict or list of parts."""
        if type(value) is self.kind and self.kind in SIMPLE:
            return value
        return encode(self.plain(path, value))


class Choice(Field):
    def known(self) -> Iterable[object]:
        return list(self.kind)

    def stored_type(self) -> Any:
        return str if all(type(one) is str for one in self.kind) else None  # True equals 1

    def checked(self, path: Path, value: Any) -> Any:
        if value not in self.kind:
            raise mismatch(path, value, f"one of {self.kind}", known=self.known())
        return value


class Converted(Field):
    def __init__(self, kind: type, how: Converter) -> None:
        self.kind, self.how, self.compares = kind, how, how.compares
        self.identifies = False

    def shape(self, records: Records) -> Any:
        return SHAPE_TYPES[self.how.stored] if self.how.stored and self in records.typed else "any"

    def identify(self) -> None:
        self.identifies = True

    def read(self, path: Path, stored: Any) -> Any:
        try:
            made = self.how.from_stored(stored)
            if self.identifies and to_http(written := self.how.to_stored(made)) != to_http(stored):
                raise ValueError(f"store it as {written!r:.80}")
            return made
        except (ValueError, TypeError, ArithmeticError, LookupError) as why:
            raise mismatch(path, stored, self.kind, why if type(why) is ValueError else "") from why

    def plain(self, path: Path, value: Any) -> Any:
        if type(value) in (int, float, bool) and is_numpy_scalar(self.kind):
            value = self.read(path, value)
        try:
            return self.how.to_stored(self.checked(path, value))
        except (ValueError, TypeError) as why:
            raise mismatch(path, value, self.kind) from why

    def flat(self, path: Path, value: Any) -> Any:
        return encode(self.plain(path, value))


class Values(Field):
    """A list or tuple of single values, which is one register. With several `elements`, it has one of each."""
    compares = "="

    def __init__(self, kind: type, *elements: Field, is_fixed: bool = False) -> None:
        self.kind, self.elements, self.is_fixed = kind, elements, is_fixed

    def shape(self, records: Records) -> Any:
        return "attachments" if not self.is_fixed and self.elements[0].kind is Attachment else "any"

    def identify(self) -> None:
        for one in self.elements:
            one.identify()

    def _paired(self, path: Path, given: Any, kind: type) -> "zip[tuple[Field, Any]]":
        if not isinstance(given, kind) or (self.is_fixed and len(typing.cast(Any, given)) != len(self.elements)):
            raise mismatch(path, given, f"a tuple of {len(self.elements)}" if self.is_fixed else self.kind)
        values = typing.cast(Any, given)
        return zip(self.elements if self.is_fixed else self.elements * len(values), values)

    def read(self, path: Path, stored: Any) -> Any:
        return self.kind([field.read(path, one) for field, one in self._paired(path, stored, list)])

    def plain(self, path: Path, value: Any) -> Any:
        return [field.plain(path, one) for field, one in self._paired(path, value, self.kind)]


class Merging(Field):
    """A counter or a text, and the base of the containers."""

    def shape(self, records: Records) -> Any:
        return "counter" if self.kind is int else "text"

    def empty(self) -> Any:
        return self.kind()


class Elements(Merging):
    def __init__(self, element: Field) -> None:
        self.kind, self.element = set, element
        element.identify()

    def shape(self, records: Records) -> Any:
        element = self.element.shape(records)
        return {"set": "value" if element == "any" else element}

    def read(self, path: Path, stored: Any) -> Any:
        of_arrays = isinstance(self.element, Values)
        return {self.element.read(path, list(one) if of_arrays and isinstance(one, tuple) else one) for one in stored}

    def flat(self, path: Path, value: Any) -> Any:
        return [self.element.flat(path, one) for one in self.checked(path, value)]


class Entries(Merging):
    def __init__(self, key: type, entry: Field) -> None:
        self.kind, self.key, self.entry = dict, Field(key), entry

    def shape(self, records: Records) -> Any:
        return {"dictionary": self.entry.shape(records)}

    def _key(self, path: Path, name: str) -> Any:
        if not (issubclass(self.key.kind, int) and name.removeprefix("-").isdecimal()):
            return self.key.read(path, name)
        if str(int(name)) == name:
            return self.key.read(path, int(name))
        if self.key.kind is not int:
            raise mismatch(path, name, self.key.kind, f"name it '{int(name)}'")
        key = StoredKey(name)
        key.name = name
        return key

    def read(self, path: Path, stored: Any) -> Any:
        out = {self._key(path, name): self.entry.read((*path, name), one)
               for name, one in self.checked(path, stored).items()}
        if len(out) != len(stored):
            twice = WrongType(f"{shown(path)} has two names for one number, such as '7' and '07': remove one")
            twice._path = path
            raise twice
        return out

    def _named(self, path: Path, value: Any) -> list[tuple[str, Any]]:
        return [(key.name if isinstance(key, StoredKey) else str(self.key.flat(path, key)), one)
                for key, one in self.checked(path, value).items()]

    def plain(self, path: Path, value: Any) -> Any:
        return {name: self.entry.plain((*path, name), one) for name, one in self._named(path, value)}

    def flat(self, path: Path, value: Any) -> Any:
        return {name: self.entry.flat((*path, name), one) for name, one in self._named(path, value)}


class Rows(Merging):
    """A list that merges by element: one of maps, or one of values that is marked with `List`."""

    def __init__(self, row: Field) -> None:
        self.kind, self.row = list, row

    def shape(self, records: Records) -> Any:
        return {"list": self.row.shape(records)}

    def read(self, path: Path, stored: Any) -> Any:
        return [self.row.read((*path, str(at)), one) for at, one in enumerate(stored)]

    def flat(self, path: Path, value: Any) -> Any:
        rows = [self.row.flat((*path, str(at)), one) for at, one in enumerate(self.checked(path, value))]
        if isinstance(self.row, (Record, Entries)):
            for row, one in zip(rows, value):
                row[None] = one  # to the library, the same object is the same row
        return rows


class Packed(Merging):
    """A dataclass or dict that is marked with `Whole`."""

    def __init__(self, inner: Field) -> None:
        self.kind, self.inner = inner.kind, inner

    def shape(self, records: Records) -> Any:
        return {"whole": self.inner.shape(records)}

    def empty(self) -> Any:
        return self.inner.empty()

    def read(self, path: Path, stored: Any) -> Any:
        return self.inner.read(path, stored)

    def flat(self, path: Path, value: Any) -> Any:
        return self.inner.flat(path, value)


class Maybe(Field):
    def __init__(self, inner: Field) -> None:
        self.kind, self.inner, self.compares = inner.kind, inner, inner.compares

    def shape(self, records: Records) -> Any:
        return {"optional": self.inner.shape(records)}

    def identify(self) -> None:
        self.inner.identify()

    def empty(self) -> Any:
        return None

    def read(self, path: Path, stored: Any) -> Any:
        return None if stored is None else self.inner.read(path, stored)

    def plain(self, path: Path, value: Any) -> Any:
        return None if value is None else self.inner.plain(path, value)

    def flat(self, path: Path, value: Any) -> Any:
        return None if value is None else self.inner.flat(path, value)


class Member(typing.NamedTuple):
    name: str
    field: Field
    declared: "dataclasses.Field[Any]"
    marks: tuple[Any, ...]  # of Annotated

    def has_default(self) -> bool:
        return self.declared.default is not dataclasses.MISSING or \
            self.declared.default_factory is not dataclasses.MISSING

    def former_names(self) -> list[str]:
        return [name for mark in self.marks if isinstance(mark, Formerly) for name in mark.names]

    def keeps_default(self) -> bool:
        """Whether only Python may fill in the default: __post_init__ may replace it, or storing would change it."""
        given = self.declared.default
        if given is dataclasses.MISSING:
            return False
        return not self.declared.init or (isinstance(given, datetime) and given.microsecond % 1000 != 0) or \
            (self.field.kind is object and given is not None and type(given) not in SIMPLE)

    def shape(self, records: Records, for_query: bool = False) -> dict[str, Any]:
        out = {"name": self.name, "type": self.field.shape(records), "key": Key in self.marks,
               "formerly": self.former_names()}
        kind = self.field.kind
        if kind is Decimal or isinstance(kind, (enum.EnumMeta, tuple)):  # a tuple has the values of a Literal
            out["names"] = False
        if self.keeps_default() and not for_query:
            return out
        # Queries need the default. One that does not fit its field is given to the object unchecked.
        is_value = out["type"] in ("value", "any", "attachments", *SHAPE_TYPES.values())
        if is_value and self.declared.default is not dataclasses.MISSING:
            try:
                default = self.field.plain((self.name,), self.declared.default)
                if not isinstance(default, int) or -2**63 <= default < 2**64:
                    out["default"] = to_http(default)
            except (TypeError, ValueError, OverflowError):
                pass
        return out


class Record(Field):
    """A dataclass. Stored fields that it does not know stay as they are."""

    @functools.cached_property
    def members(self) -> list[Member]:
        hints = typing.get_type_hints(self.kind, include_extras=True)
        out = [Member(one.name, field_for(hints[one.name], f"{self.kind.__name__}.{one.name}"), one,
                      _marks_of(hints[one.name])) for one in dataclasses.fields(self.kind)]
        for one in out:
            if Key in one.marks:
                one.field.identify()
        return out

    def shape(self, records: Records) -> Any:
        if self not in records:
            records[self] = f"{self.kind.__name__} {len(records) + 1}" if records else f"{self.kind.__name__} ", []
            records[self][1].extend(one.shape(records) for one in self.members)
        return records[self][0]

    def read(self, path: Path, stored: Any, given: typing.Mapping[str, Any] = types.MappingProxyType({})) -> Any:
        """`given` has values to take in the place of stored ones."""
        taken: dict[str, Any] = {}
        later: dict[str, Any] = {}
        for one in self.members:
            name, field = one.name, one.field
            if name in given:
                value = given[name]
            elif name in stored or isinstance(field, (Record, Packed)) and not one.has_default():
                value = field.read((*path, name), stored.get(name, {}))
            elif (value := field.empty()) is MISSING:
                if one.declared.init and not one.has_default():
                    raise mismatch((*path, name), MISSING, field.kind)
                continue
            (taken if one.declared.init else later)[name] = value
        made = self.kind(**taken)
        for name, value in later.items():
            object.__setattr__(made, name, value)
        return made

    def empty(self) -> Any:
        return MISSING if any(one.field.empty() is MISSING for one in self.members) else self.read((), {})

    def flat(self, path: Path, value: Any) -> Any:
        if type(value) is not self.kind and len(dataclasses.fields(self.checked(path, value))) != len(self.members):
            raise mismatch(path, value, self.kind)  # a subclass, whose further fields would be lost
        return {one.name: one.field.flat((*path, one.name), getattr(value, one.name)) for one in self.members}


def stored_fields(field: Field, path: Path) -> list[str]:
    """The fields that may hold what is at that path, also under former names, as "place/city". It enters no list."""
    field = field.inner if isinstance(field, Maybe) else field
    if not path or "\0" in path[0] or not isinstance(field, (Record, Entries)):
        return [""]
    if isinstance(field, Entries):
        names, inner = [path[0]], field.entry
    else:
        member = next(one for one in field.members if one.name == path[0])
        names, inner = [member.name, *member.former_names()], member.field
    return [f"{name}/{rest}" if rest else name for name in names for rest in stored_fields(inner, path[1:])]


def _marks_of(hint: Any) -> tuple[Any, ...]:
    parts = get_args(hint)
    if get_origin(hint) is Annotated:
        return *parts[1:], *_marks_of(parts[0])
    is_union = get_origin(hint) in (typing.Union, types.UnionType)
    return tuple(mark for part in parts for mark in _marks_of(part)) if is_union else ()


def _fits_json(field: Field) -> bool:
    if isinstance(field, (Maybe, Entries)):
        return _fits_json(field.inner if isinstance(field, Maybe) else field.entry)
    return not isinstance(field, (Record, Rows, Packed)) and field.kind not in (bytes, datetime, set)


record_for = functools.lru_cache(Record)
on_register.append(record_for.cache_clear)


def _unaliased(hint: Any) -> Any:
    while hasattr(hint, "__supertype__"):  # of NewType
        hint = hint.__supertype__
    return hint


def _marked_field(hint: Any, mark: type, where: str) -> Field:
    """The field for a type that is marked with `List` or `Whole`."""
    origin, parts = get_origin(hint), get_args(hint)
    if origin in (typing.Union, types.UnionType) and len(parts) == 2 and type(None) in parts:
        return Maybe(_marked_field(_unaliased(parts[parts[0] is type(None)]), mark, where))
    if mark is List and origin is list and parts:
        return Rows(field_for(parts[0], where))
    if mark is Whole and isinstance(inner := field_for(hint, where), (Record, Entries)):
        return Packed(inner)
    wanted = "a list" if mark is List else "a dataclass or dict"
    raise TypeError(f"{where}: weft.{mark.__name__} is for {wanted}, and not for {hint}")


def field_for(hint: Any, where: str) -> Field:
    hint = _unaliased(hint)
    origin, parts = get_origin(hint), get_args(hint)
    if origin is Annotated:
        if List in parts[1:] or Whole in parts[1:]:
            return _marked_field(_unaliased(parts[0]), Whole if Whole in parts else List, where)
        if Counter not in parts and Text not in parts:
            return field_for(parts[0], where)
        if _unaliased(parts[0]) is (int if Counter in parts else str):
            return Merging(_unaliased(parts[0]))
    elif origin in (typing.Union, types.UnionType) and len(parts) == 2 and type(None) in parts:
        return Maybe(field_for(parts[parts[0] is type(None)], where))
    elif origin is Literal:
        return Choice(parts)
    elif origin is set and parts:
        element = field_for(parts[0], where)
        if not isinstance(element, (Record, Merging)) and element.compares:  # Decimal 1.0 and 1.00 would both stay
            return Elements(element)
    elif origin is dict and parts:
        key = _unaliased(parts[0])
        if isinstance(key, type) and issubclass(key, (str, int)):
            return Entries(key, field_for(parts[1], where))
    elif origin in (list, tuple) and parts:
        is_fixed = origin is tuple and parts[-1] is not Ellipsis
        elements = [field_for(one, where) for one in (parts if is_fixed else parts[:1])]
        if origin is list and isinstance(elements[0], (Record, Entries)):
            return Rows(elements[0])
        if all(map(_fits_json, elements)):
            return Values(origin, *elements, is_fixed=is_fixed)
    elif origin is None and isinstance(hint, type) and (how := converter_for(hint)):
        return Converted(hint, how)
    elif dataclasses.is_dataclass(hint):
        return record_for(hint)
    elif hint in (str, int, float, bool, bytes, datetime) or isinstance(hint, enum.EnumMeta):
        return Field(hint)
    elif hint is Any:
        return Field(object)
    raise TypeError(f"{where}: weft cannot store a {hint}; docs/python.md lists the types of fields, and "
                    "weft.register_converter adds others")
