"""The maps with one prefix, as dataclasses."""
import copy
import dataclasses
import inspect
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any, TypeVar

from . import _native
from ._errors import InvalidArgument, NotFound, NotHereYet, WrongType
from ._fields import record_for
from ._objects import MISSING, LiveMapping, Map
from ._store import DELETE, SET, TYPE, Store, Write, operation

T = TypeVar("T")


class Collection(LiveMapping[T]):
    """A mapping from whole keys to dataclasses. A read gives a copy; a write stores the fields that differ."""

    def __init__(self, store: Store, kind: Any, prefix: str, of_documents: bool) -> None:
        if not (isinstance(kind, type) and dataclasses.is_dataclass(kind) and record_for(kind).members):
            raise TypeError(f"a collection needs a dataclass with fields, not {kind!r:.80}")
        self._store, self._area, self._record = store, Map(store, ()), record_for(kind)
        self._prefix, self._of_documents = prefix, of_documents

    def edit(self, key: str, function: Callable[[T], object] | None = None, /, **fields: Any) -> T:
        """Changes an object in one transaction, and returns it.

        `fields` get new values; `function` changes the object in place, or returns a new one. Only what changes is
        written."""
        def change() -> T:
            stored = self._stored(key)
            if stored is MISSING:
                raise KeyError(key)
            one: T = self._record.read((key,), copy.deepcopy(stored))
            # A default that stands for a missing field must not overwrite what another member writes there.
            defaults = {write for write in self._defaults(key, stored) if write[1][1] not in fields}
            for name, value in fields.items():
                if all(name != known.name for known, _ in self._record.members):
                    raise TypeError(f"{self._record.kind.__name__} has no field {name!r}")
                object.__setattr__(one, name, value)
            returned: Any = function and function(one)
            if inspect.iscoroutine(returned):
                returned.close()
                raise TypeError("edit takes a plain function: this one would run after its end")
            if isinstance(returned, self._record.kind):
                one = returned
            writes = list(self._writes(key, stored, one))
            left_out = defaults.intersection(writes)
            self._store.write(*(write for write in writes if write not in left_out))
            # Once a part of an inner dataclass is stored, its other fields have the defaults of that class.
            while left_out and (needed := left_out - self._defaults(key, self._stored(key))):
                self._store.write(*needed)
                left_out -= needed
            return one

        return self._store.atomically(change)

    def update(self, other: Any = (), /, **more: T) -> None:
        """Assigns several keys as one change. To change fields of one object, use `edit`."""
        if isinstance(other, str):
            raise TypeError("update takes a mapping; to change fields of one object, use edit")
        given = dict(other, **more)

        def put() -> None:
            writes = []
            for key, value in given.items():
                if not self._is_own(key):
                    raise InvalidArgument(f"the key {key!r:.80} must begin with the prefix {self._prefix!r}")
                try:
                    stored = self._stored(key)
                except NotHereYet:
                    if _native.in_transaction():
                        raise
                    stored = MISSING
                if self._of_documents and stored is MISSING:
                    writes.append(operation("put", (key,), type="remove_wins_map", value={}))
                writes += self._writes(key, stored, value)
            self._store.write(*writes)

        try:
            self._store.atomically(put)
        except NotHereYet:  # a transaction reads nothing before the first state
            put()

    def pop(self, key: str, default: Any = MISSING) -> Any:
        """Removes an object, and returns it."""
        return self._store.atomically(partial(super().pop, key, *([] if default is MISSING else [default])))

    def clear(self) -> None:
        """Removes all objects with the prefix."""
        self._store.atomically(lambda: self._store.write(*((DELETE, (key,)) for key in self)))

    def _writes(self, key: str, stored: Any, value: T) -> Iterator[Write]:
        if not self._of_documents and not any(self._record.writes((key,), MISSING, value)):
            raise InvalidArgument(f"{key!r}: all fields are empty, and an empty map is not stored; use documents")
        return self._record.writes((key,), stored, value)

    def _defaults(self, key: str, stored: Any) -> set[Write]:
        """The writes that would store what missing fields read as."""
        try:
            one = self._record.read((key,), stored)
        except WrongType:  # a missing field has no default
            return set()
        writes = list(self._record.writes((key,), stored, one))
        # A write keeps the type in front of it, which would otherwise be that of the next field.
        return {write for before, write in zip([(SET,), *writes], writes)
                if write[0] == SET and before[0] != TYPE and not any(map(str.isdecimal, write[1][1:]))}

    def _is_own(self, key: object) -> bool:
        return isinstance(key, str) and key.startswith(self._prefix)

    def _stored(self, key: str) -> Any:
        try:
            return _native.get(self._store.handle, (key,)) if key in self else MISSING
        except NotFound:
            return MISSING

    def __getitem__(self, key: str) -> T:
        stored = self._stored(key)
        if stored is MISSING:
            raise KeyError(key)
        one: T = self._record.read((key,), stored)
        return one

    def __setitem__(self, key: str, value: T) -> None:
        self.update({key: value})

    def __delitem__(self, key: str) -> None:
        if not self._is_own(key):
            raise KeyError(key)
        del self._area[key]

    def __contains__(self, key: object) -> bool:
        return self._is_own(key) and key in self._area

    def __iter__(self) -> Iterator[str]:
        return iter(self._area.names(self._prefix))

    def __len__(self) -> int:
        return len(self._area.names(self._prefix))

    def __repr__(self) -> str:
        return f"<Collection of {self._record.kind.__name__} under {self._prefix!r}>"
