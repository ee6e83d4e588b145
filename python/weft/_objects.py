"""Live views of the objects of a replica. Each call that writes is one change."""
from __future__ import annotations

import builtins
import operator
import sys
from collections.abc import (Callable, ItemsView, Iterable, Iterator, Mapping, MutableMapping, MutableSequence,
                             MutableSet, Set as AbstractSet, ValuesView)
from functools import partial
from typing import Any, NamedTuple, TypeVar

from . import _native
from ._errors import NotFound, NotHereYet, WrongType
from ._native import peek
from ._store import (ADD, DELETE, EDIT, END, FORMAT, INCREMENT, INSERT, REMOVE, SET, TYPE, Path, Pending, Store, Write,
                     operation, retention, text_assignment)
from ._values import SIMPLE, encode, for_maps, frozen, needs_maps

T = TypeVar("T")
MISSING: Any = object()


def shown(path: Path) -> str:
    return " field ".join(map(repr, path))


class Place:
    """A key or field, whether or not anything is there."""

    def __init__(self, store: Store | Pending, path: Path) -> None:
        self._store, self._path = store, path

    def _read(self, kind: type[T]) -> T:
        try:
            found = _native.get(self._store.handle, self._path)
        except NotFound:
            return kind()
        if not isinstance(found, kind):
            raise WrongType(f"{shown(self._path)} holds {found!r:.80}, and no {kind.__name__}")
        return found

    def _check(self, kind: type) -> None:
        found = peek(self._store.handle, self._path) if self._path else ()
        name, content = found if type(found) is tuple and found else ("single value or text", found)
        if found != () and not isinstance(content, kind):
            raise WrongType(f"{shown(self._path)} holds a {name}, and no {type(self).__name__.lower()}")

    def _count(self, kind: type) -> int:
        self._check(kind)
        return _native.count(self._store.handle, self._path)

    def _each(self, read_all: Callable[[], Iterable[Any]], prefix: str = "") -> Iterator[Any]:
        """The items of this moment."""
        if isinstance(self._store, Store) and not _native.in_transaction():
            try:
                return self._store.each(self._path, prefix)
            except NotHereYet:  # this object may be here already
                pass
        return iter(read_all())

    def __reduce__(self) -> Any:
        raise TypeError(f"a weft.{type(self).__name__} is a live view: copy what its .read() gives")

    def __repr__(self) -> str:
        try:
            return f"{type(self).__name__}({_native.get(self._store.handle, self._path)!r})"
        except Exception:
            return f"<{type(self).__name__} {shown(self._path)}>"


def assignment(store: Store | Pending, path: Path, value: Any) -> Iterator[Write]:
    """The writes after which `path` reads as `value`."""
    if type(value) in SIMPLE:
        yield SET, path, value
    elif isinstance(value, Place):
        if value._store is not store or value._path != path:  # `|=` and `+=` assign an object to itself
            raise TypeError(f"{shown(path)}: a weft.{type(value).__name__} is a live view; assign its .read()")
    elif isinstance(value, Mapping):
        yield from retention("map", path, tuple(map(encode, value)))
        for name, one in value.items():
            yield from assignment(store, (*path, name), one)
    elif isinstance(value, AbstractSet):
        elements = tuple(map(encode, value))
        yield from retention("set", path, elements)
        yield from ((ADD, path, one) for one in elements)
    else:
        yield from whole_assignment(path, value)


def whole_assignment(path: Path, value: Any, **more: str) -> Iterator[Write]:
    """The same for a list, or for an element of a list: weft compares it with what is stored."""
    if not more and not needs_maps(value):
        yield SET, path, encode(value)
        return
    sets: list[Path] = []
    yield operation("set", path, value=for_maps(value, path, sets), **{"as": "map"}, **more)
    yield from (operation("convert", one, type="set") for one in sets)


class Counter(Place):
    """A whole number whose concurrent increments add up."""

    def __init__(self, store: Store | Pending, path: Path, bound: dict[str, int]) -> None:
        self._store, self._path, self._bound = store, path, bound

    def increment(self, by: int = 1) -> None:
        """Adds `by`."""
        if self._bound:
            self._store.write(operation("incr", self._path, by=operator.index(by), **self._bound))
        elif by < 0:  # without a type, so that it is refused while a bounded counter may be on its way
            self._store.write((INCREMENT, self._path, by))
        else:
            self._store.write((TYPE, "counter"), (INCREMENT, self._path, by))

    def decrement(self, by: int = 1) -> None:
        """Subtracts `by`. Beyond this member's rights, a bounded counter raises BoundExceeded."""
        self.increment(-by)

    def transfer(self, amount: int, to: str) -> None:
        """Gives rights on a bounded counter to the member of that name."""
        self._store.write(operation("transfer", self._path, amount=amount, to=to))

    def read(self) -> int:
        """The sum; 0 if there is no counter."""
        return self._read(int)

    __int__ = read


class TextPart(NamedTuple):
    """A part of a text that is formatted alike. An embedded value has the text U+FFFC."""

    text: str
    attributes: dict[str, Any]
    embedded: Any = None


class Text(Place):
    """A string whose concurrent edits merge. Positions count code points from 0."""

    def insert(self, at: int, text: str) -> None:
        """Inserts `text` in front of position `at`."""
        if at < 0:
            raise IndexError("positions in a text are not negative")
        self._store.write((EDIT, self._path, at, 0, text if type(text) is str else _text(text)))

    def append(self, text: str) -> None:
        """Inserts `text` at the end."""
        self._store.write((EDIT, self._path, END, 0, _text(text)))

    def replace(self, at: int, count: int, text: str) -> None:
        """Erases `count` code points from `at` on, and inserts `text` there."""
        if at < 0 or count < 0:
            raise IndexError("positions and counts in a text are not negative")
        self._store.write((EDIT, self._path, at, count, _text(text)))

    def erase(self, at: int, count: int = 1) -> None:
        """Erases `count` code points from `at` on."""
        self.replace(at, count, "")

    def assign(self, text: str) -> None:
        """Writes the edits after which it reads as `text`."""
        self._store.write(*text_assignment(self._path, _text(text)))

    def format(self, at: int, count: int, name: str, value: Any) -> None:
        """Gives `count` code points from `at` on the attribute `name`. `None` takes it away."""
        if at < 0 or count < 0:
            raise IndexError("positions and counts in a text are not negative")
        self._store.write((FORMAT, self._path, at, count, _text(name), encode(value)))

    def parts(self) -> builtins.list[TextPart]:
        """The text with its formatting, cut wherever that changes."""
        return [TextPart(one.get("text", "\ufffc"), one["attributes"], one.get("embedded"))
                for one in _native.parts(self._store.handle, self._path)]

    def anchor(self, at: int, *, behind: bool = True) -> str:
        """A place that stays right while others edit, such as a cursor. It sticks to the character in front of
        `at`, or with `behind=False` to the one that follows."""
        if at < 0:
            raise IndexError("positions in a text are not negative")
        return _native.anchor(self._store.handle, self._path, at, behind)

    def index(self, anchor: str) -> int:
        """The position that an anchor has now. The anchor may come from another replica."""
        return _native.index(self._store.handle, self._path, _text(anchor))

    def read(self) -> str:
        """The whole text."""
        return self._read(str)

    __str__ = read

    def __len__(self) -> int:
        return _native.count(self._store.handle, self._path)


def _text(text: object) -> str:
    if not isinstance(text, str):
        raise TypeError(f"a text takes a str, not {text!r:.80}")
    return text


class Set(Place, MutableSet[Any]):
    """A set whose elements are of one kind. An add wins over a concurrent remove."""

    def read(self) -> set[Any]:
        """A plain copy."""
        return self._read(set)

    def add(self, value: Any) -> None:
        """Adds an element."""
        self._store.write((ADD, self._path, encode(value)))

    def discard(self, value: Any) -> None:
        """Removes an element, if it is there."""
        self._store.write((REMOVE, self._path, encode(value)))

    def update(self, *others: Iterable[Any]) -> None:
        """Adds all these elements."""
        self._store.write(*((ADD, self._path, encode(one)) for other in others for one in other))

    def pop(self) -> Any:
        """Removes any element, and returns it."""
        def take() -> Any:
            self._check(set)
            for one in _native.range(self._store.handle, self._path, 0, 1):
                self.discard(one)
                return one
            raise KeyError("the set is empty")

        return self._store.atomically(take)

    def clear(self) -> None:
        """Removes all elements."""
        self._store.write(*retention("set", self._path))

    def __ior__(self, other: AbstractSet[Any]) -> Set:  # type: ignore[misc]
        self.update(other)
        return self

    def __isub__(self, other: AbstractSet[Any]) -> Set:
        self._store.write(*((REMOVE, self._path, encode(one)) for one in other))
        return self

    def __iand__(self, other: AbstractSet[Any]) -> Set:
        self._store.write(*retention("set", self._path, tuple(map(encode, other))))
        return self

    def __ixor__(self, other: AbstractSet[Any]) -> Set:  # type: ignore[misc]
        self._store.atomically(lambda: MutableSet.__ixor__(self, other))
        return self

    def __contains__(self, value: object) -> bool:
        return _native.contains(self._store.handle, self._path, encode(value))

    def __iter__(self) -> Iterator[Any]:
        self._check(set)
        return self._each(self.read)

    def __len__(self) -> int:
        return self._count(set)

    @classmethod
    def _from_iterable(cls, elements: Iterable[Any]) -> set[Any]:
        return set(elements)


class List(Place, MutableSequence[Any]):
    """A list whose concurrent insertions and removals merge. Its elements are read as copies."""

    def read(self) -> list[Any]:
        """A plain copy."""
        return self._read(list)

    def insert(self, index: int, value: Any) -> None:
        """Inserts an element in front of `index`."""
        self[index:index] = [value]

    def append(self, value: Any) -> None:
        """Inserts an element at the end."""
        self.extend([value])

    def extend(self, values: Iterable[Any]) -> None:
        """Inserts elements at the end."""
        new = list(values)
        if any(isinstance(one, dict) and needs_maps(one) for one in new):
            return self._store.atomically(lambda: self._store.write(*self._insertion(len(self), new)))
        self._store.write(*((INSERT, self._path, END, encode(one)) for one in new))

    def _insertion(self, first: int, values: Iterable[Any]) -> Iterator[Write]:
        for at, one in enumerate(values, first):
            if isinstance(one, dict) and needs_maps(one):
                yield INSERT, self._path, at, None
                yield from whole_assignment(self._at(at), one)
            else:
                yield INSERT, self._path, at, encode(one)

    def pop(self, index: int = -1) -> Any:
        """Removes an element, and returns it."""
        return self._store.atomically(partial(super().pop, index))

    def remove(self, value: Any) -> None:
        """Removes the first element that equals `value`."""
        self._store.atomically(lambda: self.__delitem__(self.read().index(value)))

    def reverse(self) -> None:
        """Puts the elements in the opposite order. Objects are moved, and plain values are written again."""
        self._store.write(operation("reverse", self._path))

    def move(self, index: int, to: int) -> None:
        """Moves an object, so that it stands at `to` afterwards. It keeps concurrent edits. WrongType for a value."""
        self._store.atomically(lambda: self._store.write(
            operation("move", self._path, at=self._positions(index)[0], to=self._positions(to)[0])))

    def clear(self) -> None:
        """Removes all elements."""
        del self[:]

    def _positions(self, index: int | slice) -> range:
        size = len(self)
        if isinstance(index, slice):
            return range(size)[index]
        if not -size <= index < size:
            raise IndexError(f"{shown(self._path)} has {size} elements, and none at {index}")
        return range(index % size, index % size + 1)

    def _at(self, position: int) -> Path:
        return *self._path, str(position)

    def _holds_map(self, position: int) -> bool:
        found = peek(self._store.handle, self._at(position))
        return type(found) is tuple and found[:1] == ("map",)

    def __getitem__(self, index: int | slice) -> Any:
        if isinstance(index, slice):
            first, end, step = index.indices(sys.maxsize)
            if step != 1 or peek(self._store.handle, self._path) != ("list", []):
                return frozen(self.read())[index]
            first, end = (at - sys.maxsize if given is not None and operator.index(given) < 0 else at
                          for at, given in ((first, index.start), (end, index.stop)))
            return frozen(_native.range(self._store.handle, self._path, first, end))[:]
        return frozen(_native.get(self._store.handle, self._at(self._positions(index)[0])))

    def assign(self, values: Iterable[Any], *, key_field: str) -> None:
        """Makes the list read as `values`. A dict stays the same element as long as its `key_field` stays."""
        self._store.write(*whole_assignment(self._path, list(values), key_field=key_field))

    def __setitem__(self, index: int | slice, value: Any) -> None:
        def write() -> None:
            old = self._positions(index)
            if not isinstance(index, slice):
                return self._store.write(*whole_assignment(self._at(old[0]), value))
            if old.step != 1:
                raise ValueError("a slice with a step cannot be assigned")
            if old and len(old) == len(self) and self._holds_map(0):
                return self._store.write(*whole_assignment(self._path, new))
            # The new elements come first, so that they can get the types of the old ones.
            self._store.write(*self._insertion(old.start + len(old), new),
                              *((DELETE, self._at(at)) for at in reversed(old)))

        new = list(value) if isinstance(index, slice) else []
        self._store.atomically(write)

    def __delitem__(self, index: int | slice) -> None:
        self._store.atomically(lambda: self._store.write(
            *((DELETE, self._at(at)) for at in sorted(self._positions(index), reverse=True))))

    def __iter__(self) -> Iterator[Any]:
        if peek(self._store.handle, self._path) != ("list", []):
            return iter(self[:])
        return map(frozen, self._each(self.read))

    def __len__(self) -> int:
        return self._count(list)

    def __eq__(self, other: object) -> bool:
        return self.read() == other


class Scope(Place):
    """What holds objects by name: an area, a batch or a map. The first write makes an object."""

    def counter(self, key: str, *, at_least: int | None = None, at_most: int | None = None) -> Counter:
        """The counter of that name. With a bound, no member can move it across that."""
        bound = {} if at_least is None else {"at_least": at_least}
        if at_most is not None:
            bound["at_most"] = at_most
        return Counter(self._store, self._path + (key,), bound)

    def map(self, key: str) -> Map:
        """The map of that name."""
        return Map(self._store, self._path + (key,))

    def set(self, key: str) -> Set:
        """The set of that name."""
        return Set(self._store, self._path + (key,))

    def list(self, key: str) -> List:
        """The list of that name."""
        return List(self._store, self._path + (key,))

    def text(self, key: str) -> Text:
        """The text of that name."""
        return Text(self._store, self._path + (key,))

    def update(self, other: Any = (), /, **more: Any) -> None:
        """Assigns several names, as `dict.update` does."""
        self._store.write(*(write for name, value in dict(other, **more).items()
                            for write in assignment(self._store, self._path + (name,), value)))

    def __setitem__(self, key: str, value: Any) -> None:
        if type(value) in SIMPLE:
            self._store.write((SET, self._path + (key,), value))
        else:
            self._store.write(*assignment(self._store, self._path + (key,), value))

    def __delitem__(self, key: str) -> None:
        path = self._path + (key,)
        # A refused write would fail the whole transaction.
        if _native.in_transaction() and isinstance(self._store, Store) and peek(self._store.handle, path) == ():
            raise KeyError(key)
        self._store.write((DELETE, path))


class LiveMapping(MutableMapping[str, T]):
    """A mapping whose keys others may remove during a loop."""

    def items(self) -> ItemsView[str, T]:
        """The keys with their values, in the order of the keys."""
        return _Items(self)

    def values(self) -> ValuesView[T]:
        """The values, in the order of their keys."""
        return _Values(self)


class _Items(ItemsView[str, Any]):
    _mapping: Mapping[str, Any]

    def __iter__(self) -> Iterator[tuple[str, Any]]:
        pairs = ((key, self._mapping.get(key, MISSING)) for key in self._mapping)
        return (pair for pair in pairs if pair[1] is not MISSING)


class _Values(ValuesView[Any]):
    _mapping: Mapping[str, Any]

    def __iter__(self) -> Iterator[Any]:
        return (value for _, value in self._mapping.items())


class Map(Scope, LiveMapping[Any]):
    """A mapping whose fields merge one by one. Maps, sets and lists in it are read as live views."""

    def read(self) -> dict[str, Any]:
        """A plain copy, of one moment."""
        return self._read(dict)

    def names(self, prefix: str = "") -> builtins.list[str]:
        """The keys that begin with `prefix`, in order."""
        return _native.keys(self._store.handle, self._path, prefix)

    def pop(self, key: str, default: Any = MISSING) -> Any:
        """Removes a key, and returns a plain copy of what it held."""
        def take() -> Any:
            if default is not MISSING and key not in self:
                return default
            found = _native.get(self._store.handle, self._path + (key,))
            del self[key]
            return found

        return self._store.atomically(take)

    def popitem(self) -> tuple[str, Any]:
        """Removes the first key, and returns it with a plain copy of what it held."""
        def take() -> tuple[str, Any]:
            for key in self._first_name():
                return key, self.pop(key)
            raise KeyError("the mapping is empty")

        return self._store.atomically(take)

    def setdefault(self, key: str, default: Any = None) -> Any:
        """Assigns `default` if nothing is there, and returns what is there then."""
        def ensure() -> Any:
            if key not in self:
                self[key] = default
            return self.get(key, self.map(key) if isinstance(default, Mapping) else self.set(key))

        return self._store.atomically(ensure)

    def clear(self) -> None:
        """Removes all keys."""
        self._store.write(*retention("map", self._path))

    def __getitem__(self, key: str) -> Any:
        found = peek(self._store.handle, self._path + (key,))
        if type(found) is not tuple:
            return found
        if not found:
            raise KeyError(key)
        kind, content = found
        if kind == "list":
            return self.list(key)
        if kind != "json" and isinstance(content, dict):
            return self.map(key)
        return self.set(key) if isinstance(content, set) else frozen(content)

    def __ior__(self, other: Any) -> Map:
        self.update(other)
        return self

    def __contains__(self, key: object) -> bool:
        return isinstance(key, str) and peek(self._store.handle, self._path + (key,)) != ()

    def __iter__(self) -> Iterator[str]:
        return self._each_name("")

    def _each_name(self, prefix: str) -> Iterator[str]:
        if self._path and peek(self._store.handle, self._path) not in (("map", {}), ("remove_wins_map", {})):
            return iter(self.names())
        return self._each(partial(self.names, prefix), prefix)

    def _first_name(self) -> builtins.list[str]:
        self._check(dict)
        return _native.range(self._store.handle, self._path, 0, 1)

    def __bool__(self) -> bool:
        return bool(self._first_name())

    def __len__(self) -> int:
        return self._count(dict)
