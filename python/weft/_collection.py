"""The maps with one prefix, as dataclasses."""
import copy
import dataclasses
import functools
import inspect
import json
from collections.abc import Callable, ItemsView, Iterable, Iterator, ValuesView
from functools import partial
from typing import Any, TypeVar

from . import _native
from ._errors import InvalidArgument, NotHereYet, WrongType, warn
from ._fields import Field, Record, Records, record_for, stored_fields
from ._live import LiveResult, MadeWatch, Rows
from ._objects import MISSING, LiveMapping, Map
from ._query import Condition, Gaps, Order, Page, Query, WriteStamp, field_named
from ._store import DELETE, RECORD, Path, Store, Write
from ._waiting import Watch, interruptible

T = TypeVar("T")
FOR_UPDATE, DOCUMENT, CHECK_FIRST, CREATE = 1, 2, 4, 8  # as in weft.h
BY_MEMBER = 1


@functools.lru_cache
def _shape_of(record: Record, for_query: bool = False, typed: frozenset[Field] = frozenset()) -> object:
    records = Records()
    records.typed = typed
    record.shape(records)
    first = {"query": [one.shape(records, for_query) for one in record.members]} if for_query else {}
    return _native.shape(json.dumps(first | dict(records.values())))


def _is_generated(declared: "dataclasses.Field[Any]", value: object) -> bool:
    """Whether a new object may have another value in that field the next time, as with an id or a time."""
    if declared.default is not dataclasses.MISSING:
        return bool(value != declared.default)
    if isinstance(value, (list, dict, set, frozenset, tuple)) or dataclasses.is_dataclass(value):
        return False
    return declared.default_factory is not dataclasses.MISSING or not declared.init


def _without_containers(one: T, names: Iterable[str]) -> T:
    """A copy in which the long lists, sets and dicts among these fields are empty. So they cost a write nothing."""
    values: dict[str, Any] = {name: getattr(one, name, None) for name in names}
    long = {name: type(value) for name, value in values.items() if type(value) in (list, set, dict) and len(value) > 4}
    if not long:
        return one
    out = copy.copy(one)
    for name, kind in long.items() if out is not one else ():
        object.__setattr__(out, name, kind())
    return out


class Collection(LiveMapping[T]):
    """A mapping from whole keys to dataclasses. A read gives a copy; a write stores the fields that differ."""

    def __init__(self, store: Store, kind: Any, prefix: str, of_documents: bool) -> None:
        if not (isinstance(kind, type) and dataclasses.is_dataclass(kind) and record_for(kind).members):
            raise TypeError(f"a collection needs a dataclass with fields, not {kind!r:.80}")
        self._store, self._area, self._record = store, Map(store, ()), record_for(kind)
        self._shape = _shape_of(self._record)
        self._prefix, self._flags = prefix, CHECK_FIRST | (DOCUMENT if of_documents else 0)

    def edit(self, key: str, function: Callable[[T], object] | None = None, /, **fields: Any) -> T:
        """Changes an object in one transaction, and returns it.

        `fields` get new values, which also settles their conflicts; `function` changes the object in place, or returns
        a new one. Only what changes is written."""
        return self._edit(key, function, fields, FOR_UPDATE)

    def upsert(self, key: str, function: Callable[[T], object] | None = None, /, **fields: Any) -> T:
        """As `edit`, but an object that is not there begins with its defaults. `fields` must give those that have none.

        Unchanged defaults are not stored, so they cannot replace what another member writes into the new object."""
        return self._edit(key, function, fields, FOR_UPDATE | CREATE)

    def _edit(self, key: str, function: Callable[[T], object] | None, fields: dict[str, Any], flags: int) -> T:
        def change() -> T:
            try:
                stored, is_new = self._stored(key, FOR_UPDATE), False
            except KeyError:
                if not flags & CREATE:
                    raise
                stored, is_new = {}, True
            for name in fields:
                if all(name != known.name for known in self._record.members):
                    raise TypeError(f"{self._record.kind.__name__} has no field {name!r}")
            try:
                one: T = self._record.read((key,), stored)
            except WrongType:  # `fields` may mend it
                one = self._record.read((key,), stored, fields)
            compared = one if function or is_new else _without_containers(one, stored.keys() - fields)
            as_read = self._record.flat((key,), compared)
            for known in self._record.members:  # a generated id or time is stored, or each read would give another
                make = known.declared.default_factory
                if make is not dataclasses.MISSING and known.name not in stored and make() != getattr(one, known.name):
                    del as_read[known.name]
                elif is_new and (known.name in fields or _is_generated(known.declared, getattr(one, known.name))):
                    del as_read[known.name]
            for name, value in fields.items():
                object.__setattr__(one, name, value)
                object.__setattr__(compared, name, value)
            returned: Any = function and function(one)
            if inspect.iscoroutine(returned):
                returned.close()
                raise TypeError("edit takes a plain function: this one would run after its end")
            if isinstance(returned, self._record.kind):
                one = compared = returned
            self._store.write(self._write(key, as_read, compared, tuple(fields), flags))
            return one

        return self._store.atomically(change)

    def save(self, key: str, as_read: T, edited: T) -> None:
        """Saves a form: writes what differs between the two objects. What others changed meanwhile stays.

        Raises NotFound if the object is gone. Raises Outdated if an edited element of a list is gone, or if an edited
        field has changed meanwhile and a conflict rule governs it."""
        if as_read is edited:
            raise InvalidArgument("save needs two objects: edit a copy, as copy.deepcopy makes it")
        self._store.write(self._write(key, self._record.flat((key,), as_read), edited))

    def update(self, other: Any = (), /, **more: T) -> None:
        """Assigns several keys as one change. To change fields of one object, use `edit`."""
        if isinstance(other, str):
            raise TypeError("update takes a mapping; to change fields of one object, use edit")
        self._store.write(*[self._write(key, None, value) for key, value in dict(other, **more).items()])

    def find(self, *conditions: Condition, order_by: Order = (), first: int | None = None, start_after: str = "",
             gaps: Gaps | None = None) -> dict[str, T]:
        """The objects that meet all conditions, by key: `find(weft.where("owner") == "ada", order_by="-due")`.

        A "-" orders downwards. An unreadable object raises WrongType, and a new member without its first state raises
        NotHereYet. With `gaps`, both are noted there instead. Fragments, and what devices or newer programs wrote, are
        left out with a warning."""
        if not start_after or first == 0:
            found, answer = self._found(Query(self._record, conditions, order_by), first=first)
            if first is None or len(found) == first or not answer["unreadable"]:
                self._report(answer, gaps)
                return found
        return self.page(*conditions, order_by=order_by, first=first, start_after=start_after, gaps=gaps).rows

    def page(self, *conditions: Condition, order_by: Order = (), first: int | None, start_after: str | None = "",
             gaps: Gaps | None = None) -> Page[T]:
        """As `find`, with a cursor for the next page. An object that does not change is on exactly one page."""
        query = Query(self._record, conditions, order_by)
        limit = first
        while True:  # again if unreadable objects have taken places
            found, answer = self._found(query, first=limit, start_after=start_after or "")
            keys = list(answer["records"])
            if first is None or (len(found) == first and keys[-1] in found) or \
                    (len(found) < first and not answer["has_more"]):
                self._report(answer, gaps)
                return Page(found, answer["cursor"], answer["has_more"])
            limit = 2 * len(keys) if len(found) < first else keys.index(list(found)[first - 1]) + 1

    def count(self, *conditions: Condition, gaps: Gaps | None = None) -> int:
        """How many objects meet all conditions. It builds none, so it can count one that `find` cannot read."""
        query = json.dumps({**Query(self._record, conditions).parts, "count": True})
        answer = _native.find(self._store.handle, self._prefix, _shape_of(self._record, True), query, None)
        self._report({"unreadable": [], **answer}, gaps)
        return int(answer["count"])

    def live(self, *conditions: Condition, order_by: Order = (), first: int | None = None,
             start_after: str | None = "") -> LiveResult[T]:
        """The result of `find`, now and whenever it changes: `for rows in tasks.live(order_by="due", first=10)`.

        Only changed objects are read again. Unreadable objects are left out, and named in its `gaps`."""
        query = Query(self._record, conditions, order_by)
        shape, text, computed = self._prepared(query, first=first, start_after=start_after or "")
        rows = Rows(query, partial(self._built, computed))
        queue = interruptible(partial(_native.live, self._store.handle, self._prefix, shape, text, rows))
        return LiveResult(queue, rows, self._store)

    def live_count(self, *conditions: Condition) -> Watch[int]:
        """The result of `count`, now and whenever it changes."""
        query = json.dumps({**Query(self._record, conditions).parts, "count": True})
        return MadeWatch(_native.live(self._store.handle, self._prefix, _shape_of(self._record, True), query, None),
                         lambda line: int(line["count"]), self._store)

    def last_write(self, key: str, field: str) -> WriteStamp | None:
        """Who wrote the value of a field, and when. None if the field is not stored.

        Raises WrongType for counters, texts and containers that merge, because they do not record it."""
        field_named(self._record, field)
        if not self._is_own(key):
            raise KeyError(key)
        found = _native.last_write(self._store.handle, key, self._shape, field)
        return None if found is None else WriteStamp(**found)

    def items(self) -> ItemsView[str, T]:
        """The keys with their objects, in the order of the keys. Unreadable objects are treated as in `find`."""
        return _ReadableItems(self)

    def values(self) -> ValuesView[T]:
        """The objects, as `items` gives them."""
        return _ReadableValues(self)

    def pop(self, key: str, default: Any = MISSING) -> Any:
        """Removes an object, and returns it."""
        return self._store.atomically(partial(super().pop, key, *([] if default is MISSING else [default])))

    def clear(self) -> None:
        """Removes all objects with the prefix."""
        self._store.atomically(lambda: self._store.write(*((DELETE, (key,)) for key in self)))

    def _prepared(self, query: Query, typed: frozenset[Field] = frozenset(),
                  **more: Any) -> tuple[object, str, set[str]]:
        """The shape and the text for the C library, and the fields whose defaults that shape has."""
        text = json.dumps(query.parts | {name: one for name, one in more.items() if one is not None})
        computed = {one.name for one in self._record.members if one.keeps_default()}
        if not any(json.dumps(name)[1:] in text for name in computed):  # only conditions and orders need defaults
            computed.clear()
        return _shape_of(self._record, bool(computed), typed) if computed or typed else self._shape, text, computed

    def _built(self, computed: set[str], key: str, stored: Any) -> T:
        if computed:  # the answer does not tell a stored value from a default
            for name in computed.difference(_native.read(self._store.handle, (key,), self._shape, 0) or stored):
                stored.pop(name, None)
        one: T = self._record.read((key,), stored)
        return one

    def _found(self, query: Query, **more: Any) -> tuple[dict[str, T], dict[str, Any]]:
        """The objects, and the library's answer. Its "unreadable" also gets those that only Python refuses."""
        shape, text, computed = self._prepared(query, query.compared, **more)
        ask = partial(_native.find, self._store.handle, self._prefix, shape, text, query)
        answer = interruptible(ask) if query.functions else ask()  # no signal handler may run inside a sort key
        found = {}
        for key, stored in answer["records"].items():
            try:
                found[key] = self._built(computed, key, stored)
            except WrongType as why:
                answer["unreadable"].append({"key": key, "why": str(why), "path": why._path or ()})
        return found, answer

    def _report(self, answer: dict[str, Any], gaps: Gaps | None) -> None:
        if gaps is not None:
            gaps.unreadable = {one["key"]: one["why"] for one in answer["unreadable"]}
            gaps.is_complete = answer["is_complete"]
        elif not answer["is_complete"]:
            raise NotHereYet("this member awaits the state of its peers; with gaps=weft.Gaps(), find gives its own "
                             "objects meanwhile")
        elif answer["unreadable"]:
            for one in answer["unreadable"]:
                self._check_left_out(**one)
            _warn_of(answer["unreadable"][0]["why"])

    def _check_left_out(self, key: str, why: str, field: str = "", path: Path | None = None) -> None:
        """Raises if only members wrote what is unreadable. The library names that by `field`, and Python by `path`."""
        if path is None:
            fields = [field.partition("\0")[0].rpartition("/")[0] if "\0" in field else field]
        else:
            fields = stored_fields(self._record, path[1:]) if path else []
        if {_native.field_writers(self._store.handle, key, one) for one in fields} - {0} == {BY_MEMBER}:
            raise WrongType(f"{why}. Mend it with edit, or get the other objects by find(gaps=weft.Gaps())")

    def _readable(self) -> Iterator[tuple[str, T]]:
        has_warned = False
        for key in self:
            try:
                stored = _native.read(self._store.handle, (key,), self._shape, 0)
                if stored is None:
                    continue
                one = self._record.read((key,), stored)
            except WrongType as why:
                field = str(why).removeprefix(f"'{key}' field '").rpartition("' holds ")[0]
                self._check_left_out(key, str(why), field, why._path)
                if not has_warned:
                    _warn_of(str(why))
                has_warned = True
            else:
                yield key, one

    def _write(self, key: str, as_read: Any, edited: T, named: tuple[str, ...] = (), flags: int = 0) -> Write:
        if not self._is_own(key):
            raise InvalidArgument(f"the key {key!r:.80} must begin with the prefix {self._prefix!r}")
        return RECORD, (key,), self._shape, as_read, self._record.flat((key,), edited), named, self._flags | flags

    def _is_own(self, key: object) -> bool:
        return isinstance(key, str) and key.startswith(self._prefix)

    def _stored(self, key: str, flags: int = 0) -> Any:
        stored = _native.read(self._store.handle, (key,), self._shape, flags) if self._is_own(key) else None
        if stored is None:
            raise KeyError(key)
        return stored

    def __getitem__(self, key: str) -> T:
        one: T = self._record.read((key,), self._stored(key))
        return one

    def __setitem__(self, key: str, value: T) -> None:
        self._store.write(self._write(key, None, value))

    def __delitem__(self, key: str) -> None:
        if not self._is_own(key):
            raise KeyError(key)
        del self._area[key]

    def __contains__(self, key: object) -> bool:
        return self._is_own(key) and key in self._area

    def __iter__(self) -> Iterator[str]:
        return self._area._each_name(self._prefix)

    def __bool__(self) -> bool:
        return len(self) > 0 if _native.in_transaction() else next(iter(self), None) is not None

    def __len__(self) -> int:
        return _native.count_keys(self._store.handle, self._prefix)

    def __repr__(self) -> str:
        return f"<Collection of {self._record.kind.__name__} under {self._prefix!r}>"


def _warn_of(reason: str) -> None:
    warn(f"unreadable objects are left out; the first: {reason}. Mend it with edit, or delete it")


class _ReadableItems(ItemsView[str, Any]):
    _mapping: Collection[Any]

    def __iter__(self) -> Iterator[tuple[str, Any]]:
        return self._mapping._readable()


class _ReadableValues(ValuesView[Any]):
    _mapping: Collection[Any]

    def __iter__(self) -> Iterator[Any]:
        return (one for _, one in self._mapping._readable())

    def __contains__(self, value: object) -> bool:
        return any(one == value for one in self)
