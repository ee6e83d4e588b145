"""Functions that decide conflicts (docs/resolvers.md)."""
import contextvars
import dataclasses
import decimal
import json
import os
from collections.abc import Callable, Iterable
from typing import Any, Generic, TypeVar, overload

from . import _native
from ._errors import WrongType
from ._fields import Entries, Field, Maybe, Packed, Record, Records, field_for

T = TypeVar("T")
DEFERS, TAKES, GIVES, FAILS, UNREADABLE = range(5)  # as in resolvers.c
PATH = ("value",)

if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_native.before_fork, after_in_parent=_native.after_fork,
                        after_in_child=_native.after_fork)


@dataclasses.dataclass(frozen=True)
class Written(Generic[T]):
    """One of several concurrent writes. A later `stamp` is greater, and `stamp >> 16` is in Unix milliseconds."""
    value: T
    member: str = ""
    region: str = ""
    stamp: int = 0


Function = Callable[[list[Written[T]]], T | Written[T] | None]


def _as_whole(field: Field) -> Field:
    if isinstance(field, Maybe):
        return Maybe(_as_whole(field.inner))
    return Packed(field) if isinstance(field, (Record, Entries)) else field


def _text_of(why: BaseException) -> str:
    return f"{type(why).__name__}: {why}".encode(errors="backslashreplace").decode().replace("\0", " ")


def _is_same(one: Any, other: Any) -> bool:
    """As stored values compare: True, 1 and 1.0 differ."""
    if type(one) is not type(other):
        return False
    if isinstance(one, dict):
        return one.keys() == other.keys() and all(name is None or _is_same(one[name], other[name]) for name in one)
    if isinstance(one, (list, tuple)):
        return len(one) == len(other) and all(map(_is_same, one, other))
    return bool(one.hex() == other.hex() if isinstance(one, float) else one == other)


class Resolver(Generic[T]):
    """What `weft.resolver` makes of a function. Calling it calls that function."""

    def __init__(self, name: str, kind: Any, function: Function[T]) -> None:
        """Raises TypeError if weft cannot store `kind`."""
        self.name, self._function = name, function
        self._field = _as_whole(field_for(kind, f"resolver {name!r}"))
        records = Records()
        holder = {"resolver": [{"name": "value", "type": self._field.shape(records)}]}
        self._shape = _native.shape(json.dumps(holder | dict(records.values())))

    def __call__(self, siblings: list[Written[T]]) -> T | Written[T] | None:
        """Calls the function."""
        return self._function(siblings)

    def _answer(self, stored: list[tuple[Any, str, str, int]], may_raise: bool) -> tuple[int, Any]:
        """What weft calls. With `may_raise`, it asks again after an exception, which a signal may have caused."""
        siblings = None
        try:
            siblings = [Written(self._field.read(PATH, one[0]), *one[1:]) for one in stored]
            made = self._function(siblings)
            if made is None:
                return DEFERS, None
            flat = self._field.flat(PATH, made.value if isinstance(made, Written) else made)
            # Only Python knows some defaults, so only it can tell that the result equals a sibling.
            for at, (value, *_) in enumerate(stored):
                if _is_same(flat, self._field.flat(PATH, self._field.read(PATH, value))):
                    return TAKES, at
            return GIVES, flat
        except Exception as why:
            if may_raise:
                raise
            if siblings is None:
                return UNREADABLE, f"it cannot read a sibling: {why if isinstance(why, WrongType) else _text_of(why)}"
            is_local = isinstance(why, (MemoryError, RecursionError))  # other processes may well have a result
            return UNREADABLE if is_local else FAILS, f"it raised {_text_of(why)}"


@overload
def resolver(name: str, kind: type[T]) -> Callable[[Function[T]], Resolver[T]]: ...
@overload
def resolver(name: str, kind: Any) -> Callable[[Function[Any]], Resolver[Any]]: ...


def resolver(name: str, kind: Any) -> Callable[[Function[Any]], Resolver[Any]]:
    """Makes a resolver of a function, for `weft.open(…, resolvers=[…])`. Rules name it as "custom(NAME)".

    `kind` is the type of a field: a single value, or a dataclass or dict that is stored with `weft.Whole`. The function
    gets a list of `Written`, and returns the result or one of them; None defers. It gets removes only if `kind` allows
    None. It must be pure, runs on any thread, and cannot call a replica."""
    return lambda function: Resolver(name, kind, function)


def check_resolver(checked: Resolver[T], siblings: Iterable[Written[T]]) -> None:
    """For tests: tries a resolver with up to 7 siblings in every order.

    Raises InvalidArgument if two orders give different results, and Error if the resolver fails."""
    given = [[checked._field.flat(PATH, one.value), str(one.member), str(one.region), int(one.stamp)]
             for one in siblings]
    _native.check_resolver(for_native([checked]), given)


def _in_this_context(function: Callable[..., T]) -> Callable[..., T]:
    """Each call gets a copy of the context variables as they are now, so that all threads compute alike."""
    context, arithmetic = contextvars.copy_context(), decimal.getcontext().copy()

    def call(*arguments: Any) -> T:
        decimal.setcontext(arithmetic.copy())  # it can be changed in place, so copies of `context` would share it
        return function(*arguments)

    return lambda *arguments: context.copy().run(call, *arguments)


def for_native(resolvers: Iterable[Resolver[Any]]) -> tuple[tuple[str, object, object], ...]:
    out = []
    for one in resolvers:
        if not isinstance(one, Resolver):
            raise TypeError(f"{one!r:.80} is no resolver: decorate the function with @weft.resolver(name, type)")
        out.append((one.name, one._shape, _in_this_context(one._answer)))
    return tuple(out)
