"""What objects are read and written through: an area, or a batch."""
import inspect
import json
import re
import weakref
from collections.abc import Callable, Iterator
from typing import Any, NoReturn, TypeVar

from . import _native
from ._errors import Closed, InvalidArgument
from ._listing import Listing
from ._waiting import wait

T = TypeVar("T")
Path = tuple[str, ...]
Write = tuple[Any, ...]
# The kinds of writes, as in module.c.
AREA, TYPE, OPS, SET, INCREMENT, ADD, REMOVE, RETAIN, EDIT, INSERT, DELETE, RECORD, FORMAT, INSERT_NODE = range(14)
END = -1  # of a text or list


def operation(name: str, path: Path, **more: Any) -> Write:
    """An operation of POST /v1/ops."""
    return OPS, json.dumps({"op": name, "key": path[0], **({"field": path[1:]} if path[1:] else {}), **more})


def text_assignment(path: Path, text: str) -> tuple[Write, ...]:
    """The empty edit refuses a register, which would take the text and merge nothing."""
    return (EDIT, path, END, 0, ""), (TYPE, "text"), (SET, path, text)


def retention(kind: str, path: Path, kept: tuple[Any, ...] = ()) -> tuple[Write, ...]:
    """Removes all else from a "map" or a "set"."""
    return (TYPE, kind), (RETAIN, path, kept)


def checked_ack(ack: str) -> str:
    if not isinstance(ack, str) or not re.fullmatch(r"memory|disk|majority|replicated=[1-9][0-9]{0,3}", ack):
        raise InvalidArgument(f"ack must be memory, disk, replicated=K or majority, not {ack!r}"
                              + ("" if isinstance(ack, str) else "; give a time as timeout="))
    return ack


def plain_call(function: Callable[[Any], T], area: object) -> T:
    """Calls the function of a transaction."""
    result = function(area)
    if inspect.iscoroutine(result) or inspect.isgenerator(result):
        result.close()
        raise TypeError("a transaction takes a plain function: this one would run after its end")
    return result


class Store:
    """An area. Inside a transaction, this thread's reads and writes are part of that."""

    def __init__(self, handle: object, name: str, ack: str, timeout: float | None) -> None:
        self.handle, self.name, self.ack, self.timeout = handle, name, ack, timeout
        self.was_written = False
        self._listing: weakref.ref[Listing] | None = None

    def each(self, path: Path, prefix: str) -> Iterator[Any]:
        self.end_listing()
        listing = Listing(_native.listing(self.handle, path, prefix))
        self._listing = weakref.ref(listing)
        return iter(listing)

    def end_listing(self) -> None:
        """Has the newest loop fetch its items, so that a write need not copy an object for it."""
        newest, self._listing = self._listing, None
        if newest is not None and (listing := newest()) is not None:
            listing.rest()

    def write(self, *writes: Write, ack: str | None = None) -> None:
        ack = ack or self.ack
        if self._listing is not None:
            self.end_listing()
        change = _native.commit(self.handle, writes, ack != "memory")
        self.was_written = True
        if change is not None:
            wait(change, ack, self.timeout)

    def transact(self, function: Callable[[], T], areas: Path = (), ack: str | None = None) -> T:
        ack = ack or self.ack
        results: list[T] = []
        self.end_listing()
        change = _native.transact(self.handle, areas, lambda: results.append(function()), ack != "memory")
        if change is not None:
            wait(change, ack, self.timeout)
        return results[0]

    def check_synced(self) -> None:
        _native.keys(self.handle, (), "\U0010ffff")  # hardly any, but they are known only with the state

    def atomically(self, function: Callable[[], T]) -> T:
        return function() if _native.in_transaction() else self.transact(function)


class Pending:
    """The writes of a batch in one area."""

    def __init__(self) -> None:
        self.writes: list[Write] = []
        self.is_open = False

    def write(self, *writes: Write) -> None:
        if not self.is_open:
            raise Closed("a batch takes writes only inside its `with` block")
        self.writes += writes

    @property
    def handle(self) -> NoReturn:
        raise InvalidArgument("this call reads, and a batch only writes: use transact")

    def atomically(self, function: Callable[[], T]) -> T:
        return function()
