"""Types of fields that are stored as another, simple type."""
import decimal
import uuid
from collections.abc import Callable
from datetime import date, datetime, timedelta
from typing import Any, NamedTuple, TypeVar

T = TypeVar("T")
MICROSECOND = timedelta(microseconds=1)


class Converter(NamedTuple):
    to_stored: Callable[[Any], Any]
    from_stored: Callable[[Any], Any]
    compares: str = "="  # how the stored values compare as the originals do: "" not at all, "=", or also "<"
    stored: type | None = None  # the type of all stored values, if it is known


def _only(kind: type[T], stored: Any) -> T:
    if type(stored) is not kind:
        raise TypeError(f"no {kind.__name__}")
    return stored


class StoredDecimal(decimal.Decimal):
    """A Decimal that is stored in another form than its string, as an imported 1.5 is. It is written as it came."""
    stored: Any

    def __reduce__(self) -> Any:
        return _decimal, (self.stored,)


def _decimal(stored: Any) -> decimal.Decimal:
    made = decimal.Decimal(repr(stored) if type(stored) in (int, float) else _only(str, stored))
    if str(made) != stored:
        made = StoredDecimal(made)
        made.stored = stored
    return made


def _from_decimal(number: decimal.Decimal) -> Any:
    return number.stored if isinstance(number, StoredDecimal) else str(number)


def _spelled_once(parse: Callable[[str], T]) -> Callable[[Any], T]:
    """Queries compare what is stored, so they would miss a second spelling of a value."""
    def from_stored(stored: Any) -> T:
        made = parse(_only(str, stored))
        if str(made) != stored:
            raise ValueError(f"store it as '{made}'")
        return made

    return from_stored


def _day(day: date) -> str:
    if isinstance(day, datetime):
        raise TypeError("it would lose its time")
    return day.isoformat()


_converters: dict[type, Converter] = {
    **dict.fromkeys([decimal.Decimal, StoredDecimal], Converter(_from_decimal, _decimal, "")),
    uuid.UUID: Converter(str, _spelled_once(uuid.UUID), "<", str),
    date: Converter(_day, _spelled_once(date.fromisoformat), "<", str),
    timedelta: Converter(lambda span: span // MICROSECOND, lambda stored: _only(int, stored) * MICROSECOND, "<", int),
}
on_register: list[Callable[[], None]] = []


def register_converter(kind: type[T], to_stored: Callable[[T], Any], from_stored: Callable[[Any], T]) -> None:
    """Lets fields of dataclasses have the type `kind`. Call it before `collection` or `documents`.

    `to_stored` gives a value that `r[key] = value` would keep in a register, or a dict for JSON. `from_stored` gets
    that back, and may raise ValueError or TypeError. Equal objects must give equal values."""
    if not (isinstance(kind, type) and callable(to_stored) and callable(from_stored)):
        raise TypeError("register_converter takes a class and two functions")
    _converters[kind] = Converter(to_stored, from_stored)
    for forget in on_register:
        forget()


def is_numpy_scalar(kind: type) -> bool:
    return any(base.__module__ == "numpy" and base.__name__ in ("integer", "floating", "bool", "bool_")
               for base in kind.__mro__)


def converter_for(kind: type) -> Converter | None:
    if kind in _converters or not is_numpy_scalar(kind):
        return _converters.get(kind)

    def from_stored(stored: Any) -> Any:
        made = kind(stored)
        is_exact = made.dtype.kind == "f" or int(made) == stored
        if isinstance(stored, str) or isinstance(stored, bool) != (made.dtype.kind == "b") or not is_exact:
            raise ValueError(f"no {kind.__name__}")
        return made

    return Converter(lambda value: value.item(), from_stored, "<")
