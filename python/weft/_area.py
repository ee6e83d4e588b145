"""The objects of one area, and batches of writes to them."""
from __future__ import annotations

import builtins
import functools
import json
import os
import time
import weakref
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from datetime import datetime, timedelta
from functools import partial
from typing import Any, TypeVar

from . import _native
from ._attachments import IN_DOCUMENT, NO_REFERENCE, Attachment
from ._collection import Collection
from ._conflicts import Conflict, Sibling, conflict_from
from ._devices import VoidChange
from ._errors import InvalidArgument, NotFound, NotHeld, NotHereYet, TimedOut, in_pythons_words, raise_error
from ._objects import MISSING, Map, Scope
from ._sql import Connection, Cursor, stored_form
from ._store import AREA, DELETE, OPS, Pending, Store, checked_ack, operation, plain_call
from ._tree import Tree
from ._undo import UndoStack
from ._values import encode, to_http
from ._waiting import Change, Watch, acknowledgement, interruptible, milliseconds, wait

T = TypeVar("T")
Answer = dict[str, Any]
open_stores: weakref.WeakSet[Store] = weakref.WeakSet()


def _parameters(given: Mapping[str, Any]) -> tuple[str, ...]:
    return tuple(part for name, value in given.items() if value is not None
                 for part in (name, value if isinstance(value, str) else json.dumps(value)))


class Keys(Scope):
    """The writes that take whole keys."""

    def expire(self, key: str, when: float | timedelta | datetime | None) -> None:
        """Lets an object expire after so many seconds, or at that time. None takes the expiry away."""
        if when is None:
            self._store.write(operation("persist", (key,)))
        elif isinstance(when, datetime):
            self._store.write(operation("expire", (key,), expires_at_ms=encode(when)[1]))
        else:
            seconds = when.total_seconds() if isinstance(when, timedelta) else when
            self._store.write(operation("expire", (key,), expire_ms=round(seconds * 1000)))

    def apply(self, *operations: Mapping[str, Any]) -> None:
        """Writes operations of POST /v1/ops (docs/http.md), which reach every type."""
        self._store.write((OPS, json.dumps(to_http(operations))))


class Batch(Keys):
    """Writes that become one change when the `with` block ends; after an exception, none does.

    It holds no lock, and cannot read. `batch[key]` is the map of that name."""

    def __init__(self, area: Area, ack: str | None, parts: dict[Store, Pending]) -> None:
        self._area, self._ack, self._parts = area, ack, parts
        self._pending = parts.setdefault(area._store, Pending())
        self._pending.is_open = next(iter(parts.values())).is_open
        super().__init__(self._pending, ())

    def area(self, name: str) -> Batch:
        """The part of this batch in another area."""
        return Batch(self._area.area(name), self._ack, self._parts)

    def __getitem__(self, key: str) -> Map:
        return self.map(key)

    __iter__ = None

    def __enter__(self) -> Batch:
        if self._pending.is_open:
            raise InvalidArgument("this batch is in a `with` block already")
        for part in self._parts.values():
            part.is_open = True
        return self

    def __exit__(self, failure: object, *details: object) -> None:
        writes: builtins.list[Any] = []
        for store, part in self._parts.items():
            if part.writes and failure is None:
                writes += [(AREA, store.name), *part.writes]
                store.was_written = True
            part.writes, part.is_open = [], False
        if self._ack and _native.in_transaction():
            raise InvalidArgument("a transaction cannot wait: use its argument `ack`")
        if writes:
            self._area._store.write(*writes, ack=self._ack)


class Area(Keys, Map):
    """The objects of one area, by key. Any thread may use it."""
    _store: Store

    def __init__(self, store: Store, stores: dict[str, Store]) -> None:
        super().__init__(store, ())
        self._stores = stores  # of the whole replica

    def area(self, name: str) -> Area:
        """Another area of this replica; "" is the common one."""
        if name not in self._stores:
            if _native.in_transaction():
                raise InvalidArgument(f"name the area first, as in transact(function, areas=[{name!r}])")
            own = self._store
            made = Store(_native.area(own.handle, name), name, own.ack, own.timeout)
            open_stores.add(self._stores.setdefault(name, made))
        return Area(self._stores[name], self._stores)

    def collection(self, kind: type[T], prefix: str) -> Collection[T]:
        """The maps whose keys begin with `prefix`, as dataclasses of that kind."""
        return Collection(self._store, kind, prefix, False)

    def documents(self, kind: type[T], prefix: str) -> Collection[T]:
        """A collection in which a removed object stays removed, even if another member edits it meanwhile."""
        return Collection(self._store, kind, prefix, True)

    def tree(self, kind: type[T], prefix: str) -> Tree[T]:
        """The same documents as a tree whose nodes can move (docs/trees.md)."""
        return Tree(self._store, kind, prefix)

    def batch(self, *, ack: str | None = None) -> Batch:
        """Collects writes for one change, in a `with` block."""
        return Batch(self, ack and checked_ack(ack), {})

    def transact(self, function: Callable[[Area], T], *, areas: Iterable[str] = (), ack: str | None = None) -> T:
        """Calls `function` once, with this area, and returns its result.

        Its reads see one state, and its writes are one change. An exception or a refused write rolls all back.
        It holds the locks of this area and of `areas`, so keep it short, and wait for nothing in it."""
        names = (areas,) if isinstance(areas, str) else tuple(areas)
        for name in names:
            self.area(name)
        return self._store.transact(partial(plain_call, function, self), names, ack and checked_ack(ack))

    def undo_stack(self, *, steps_max: int = 1000, bytes_max: int = 64 << 20) -> UndoStack:
        """A new stack for undo and redo in this area. Beyond either limit, its oldest steps drop out."""
        return UndoStack(self, self._store, steps_max, bytes_max)

    @functools.cached_property
    def _is_top_of_device(self) -> bool:
        """There the library's last commit also stands for the areas that only earlier processes have written."""
        return not self._store.name and bool(self.ask("GET", "status")["device"])

    def _last_changes(self, timeout: float | None) -> Iterator[tuple[object, float | None]]:
        if _native.in_transaction():
            raise InvalidArgument("a transaction cannot wait: use its argument `ack`")
        begun = time.monotonic()
        for store in [self._store] if self._store.name else [*self._stores.values()]:
            if store.was_written or (store is self._store and not self._is_top_of_device):
                with suppress(NotHeld):  # a release has waited for them
                    left = None if timeout is None else timeout - (time.monotonic() - begun)
                    yield _native.commit(store.handle, (), True), left

    def wait(self, ack: str = "disk", timeout: float | None = 30) -> None:
        """Waits until the writes so far are acknowledged: "disk", "replicated=K" or "majority".

        At a replica, that covers all areas that it has written since it was opened."""
        checked_ack(ack)
        for change, left in self._last_changes(timeout):
            wait(change, ack, left)

    async def wait_async(self, ack: str = "disk", timeout: float | None = 30) -> None:
        """`wait`, for asyncio."""
        checked_ack(ack)
        for change, left in self._last_changes(timeout):
            with acknowledgement(change, ack, left) as answer:
                await answer.next_async()

    def wait_until_synced(self, timeout: float | None = 30) -> None:
        """Waits until a new member has the first state of this area. Later it returns at once."""
        end = time.monotonic() + milliseconds(timeout) / 1000
        while True:
            try:
                self._store.check_synced()
                return
            except NotHereYet as why:
                if time.monotonic() >= end or _native.in_transaction():
                    raise TimedOut(f"{why}{self._link_errors()}; status() shows the links") from None
            time.sleep(0.01)

    def wait_for_peer(self, peer: str, until: str = "has_all", timeout: float | None = 30) -> None:
        """Waits until a peer, given by name or URL, has all that is here; with "gave_all", the other way round.

        At a replica, that covers all areas that both hold."""
        self.ask("GET", "link", peer, until=until, wait_ms=milliseconds(timeout))

    def pending_keys(self, prefix: str = "", *, after: str = "", limit: int | None = None) -> builtins.list[str]:
        """The keys of this area whose changes or files are not uploaded, sorted. Deleted keys are among them."""
        out: builtins.list[str] = []
        page: Answer = {"next": after}
        while page["next"] is not None and (limit is None or len(out) < limit):
            page = self.ask("GET", "pending", "keys", prefix=prefix, after=page["next"])
            out += page["keys"]
        return out[:limit]

    def _link_errors(self) -> str:
        peers = [] if _native.in_transaction() else self.area("").status()["peers"]
        return "".join(f"; {one['url'] or one['name']}: {in_pythons_words(one['error'])}" for one in peers
                       if one["error"])

    def sql(self, query: str, parameters: Sequence[Any] = ()) -> Cursor:
        """Runs a query (docs/finding.md). Each ? in it takes one of `parameters`."""
        return Cursor(self._store).execute(query, parameters)

    def connection(self) -> Connection:
        """A connection of the DB-API, as `pandas.read_sql` takes it."""
        return Connection(self._store)

    def _watch(self, event: Callable[[Answer], T], **parameters: Any) -> Watch[T]:
        return Watch(_native.watch(self._store.handle, _parameters(parameters)), event, self._store)

    def watch(self, prefix: str = "") -> Watch[Change]:
        """The changes of keys with that prefix, from now on. So watch first, and then read."""
        return self._watch(lambda line: Change(line["key"], line.get("origin", ""), line.get("local", False),
                                               line.get("changes", [])), prefix=prefix)

    def watch_sql(self, query: str, parameters: Sequence[Any] = ()) -> Watch[builtins.list[tuple[Any, ...]]]:
        """The rows of a query: now, and whenever they change."""
        return self._watch(lambda line: [tuple(row) for row in line["rows"]],
                           sql=query, parameters=[to_http(stored_form(one)) for one in parameters])

    def conflicts(self, prefix: str = "", *, all: bool = False) -> builtins.list[Conflict]:
        """The conflicts that wait for a person. With `all`, also those that a rule has resolved."""
        out: builtins.list[Conflict] = []
        page: Answer = {"next": None}
        while True:
            page = self.ask("GET", "conflicts", prefix=prefix, all=all, after=page["next"])
            out += map(conflict_from, page["conflicts"])
            if page["next"] is None:
                return out

    def resolve(self, conflict: Conflict, *, take: Sibling | None = None, value: Any = MISSING, remove: bool = False,
                who: str = "") -> None:
        """Settles a conflict with one of its siblings, with a value, or by a remove. `who` is for the audit trail.

        Raises Outdated if the conflict has changed since it was listed."""
        if (take is not None) + (value is not MISSING) + bool(remove) != 1:
            raise InvalidArgument("resolve takes one of take=, value= and remove=True")
        if take is not None and take not in conflict.siblings:
            raise InvalidArgument(f"take= must be one of the conflict's siblings, not {take!r:.80}")
        how = {"take": take.number} if take else {"remove": True} if remove else {"value": stored_form(value)}
        store = self._store
        self.ask("POST", "conflicts", conflict.key, body={"id": conflict.id, **how, **({"who": who} if who else {})},
                 ack=store.ack, timeout_ms=None if store.timeout is None else max(milliseconds(store.timeout), 1))

    def watch_conflicts(self, prefix: str = "") -> Watch[Answer]:
        """Each conflict that opens, changes or closes."""
        return self._watch(dict, conflicts=True, prefix=prefix)

    def watch_presence(self) -> Watch[Answer]:
        """Each member that is present, and then each change of that (docs/presence.md)."""
        return self._watch(dict, presence=True)

    def listen(self, topic: str = "*") -> Watch[Answer]:
        """The messages of a topic, which may end with *."""
        return self._watch(dict, topic=topic)

    def publish(self, topic: str, text: str) -> None:
        """Sends a message to the members that are linked now."""
        self.ask("POST", "messages", body={"topic": topic, "text": text})

    def move(self, key: str, to: str, *, force: bool = False, if_synced: bool = False) -> None:
        """Moves a key and its attachments into the area `to`, as `weft area move --key` does, or raises why it stays.

        With `if_synced` it stays while a device or member may have unsent edits.
        With `force` it waits for no device, and late edits that cannot stay readable go to the audit trail."""
        for left in self.ask("POST", "move", key=key, to=to, force=force, if_synced=if_synced)["left"]:
            raise_error(left["code"], f"{key!r} stays: {left['detail']}".replace("--force", "force=True").encode())

    def reset(self, source: str | None = None, *, write_again: bool = False, accept_loss: bool = False,
              accept_own_loss: bool = False, dry_run: bool = False) -> Answer:
        """Replaces this area by that of the linked member `source`, as `weft reset` does, and gives its summary.

        A device needs no `source`. It lists its changes that the member lacks, or with `write_again` writes them.
        It erases own changes that it cannot list only with `accept_own_loss`."""
        return dict(self.ask("POST", "reset", write_again=write_again, accept_loss=accept_loss, dry_run=dry_run,
                             accept_own_loss=accept_own_loss, **{"from": source}))

    def attach(self, key: str, field: str | Sequence[str] | None,
               file: str | os.PathLike[str] | bytes | bytearray | memoryview, *, media_type: str | None = None,
               write: bool = True, in_document: bool = False) -> Attachment:
        """Stores a file, given by its path or as bytes, and writes its reference into `field`, or into the key itself.

        With `write=False`, the caller writes the result, such as into a dataclass under that key."""
        fields = () if field is None else (field,) if isinstance(field, str) else tuple(field)
        store = self._store
        store.was_written = True
        if isinstance(file, (bytes, bytearray, memoryview)):
            made = self.ask("PUT", "attachments", key, body=bytes(file), field=fields or None, type=media_type,
                            reference=write, document=in_document)["reference"]
        else:
            flags = (0 if write else NO_REFERENCE) | (IN_DOCUMENT if in_document else 0)
            made = interruptible(partial(_native.attach, store.handle, (key, *fields), os.fspath(file), media_type,
                                         flags))
        if store.ack not in ("memory", "disk"):  # both calls have waited for this disk
            store.write()
            self._ask_about(made, kept=store.ack, wait_ms=milliseconds(store.timeout))
        return Attachment(made)

    def _ask_about(self, attachment: str, **parameters: Any) -> Any:
        try:
            sha256 = Attachment(attachment).sha256
        except (TypeError, ValueError):
            raise InvalidArgument(f"no reference to an attachment: {attachment!r:.80}") from None
        return self.ask("GET", "attachments", sha256=sha256, **parameters)

    def read_attachment(self, attachment: str, timeout: float | None = 30) -> bytes:
        """The bytes of an attachment. Raises NotHereYet if some are missing, and none has come for `timeout`."""
        return bytes(self._ask_about(attachment, wait_ms=milliseconds(timeout)))

    def save_attachment(self, attachment: str, file: str | os.PathLike[str], timeout: float | None = 30) -> None:
        """The same into a file, which appears only when it is whole. This needs little memory."""
        interruptible(partial(_native.read_attachment, self._store.handle, str(attachment), os.fspath(file),
                              milliseconds(timeout)))

    def wait_until_kept(self, attachment: str, members: int = 1, timeout: float | None = 30) -> None:
        """Waits until so many other full members have the bytes on their disks. Raises TimedOut."""
        self._ask_about(attachment, kept=members, wait_ms=milliseconds(timeout))

    def void_changes(self) -> builtins.list[VoidChange]:
        """The changes that a reset has left listed, oldest first."""
        out: builtins.list[VoidChange] = []
        while page := self.ask("GET", "void", skip=len(out))["changes"]:
            out += (VoidChange(one["change"], one["origin"], one["why"], one["keys"]) for one in page)
        return out

    def retry_void(self, change: VoidChange | None = None) -> int:
        """Writes a listed change again, or all. Gives how many were written; the others stay listed."""
        return int(self.ask("POST", "void", change.id if change else "all")["written_again"])

    def drop_void(self, change: VoidChange | None = None) -> int:
        """Takes a change off the list for good, or all. Gives how many."""
        return int(self.ask("DELETE", "void", change.id if change else "all")["dropped"])

    def status(self) -> Answer:
        """What `weft status --json` prints."""
        return dict(self.ask("GET", "status"))

    def compact(self) -> Answer:
        """Frees the disk space of deleted data now, as `weft compact` does, and returns its report.

        It covers all areas, or at a named area only that one. Afterwards a revert needs an archive to go back."""
        return dict(self.ask("POST", "compact"))

    def ask(self, method: str, *path: str, body: Any = b"", **parameters: Any) -> Any:
        """Makes any request of the HTTP API below /v1/, without a server: `ask("GET", "conflicts", limit=5)`.

        The first part of the path is split at each "/". Later parts are taken as they are, so give a key as one."""
        if path and isinstance(path[0], str):
            if "?" in path[0]:
                raise InvalidArgument('give parameters by name, as in ask("GET", "keys", prefix="task:")')
            path = *path[0].strip("/").removeprefix("v1/").split("/"), *path[1:]
        self._store.was_written |= method != "GET"
        text = body if isinstance(body, (str, bytes)) else json.dumps(to_http(body))
        return interruptible(partial(_native.ask, self._store.handle, method, path, _parameters(parameters), text))

    def read(self) -> dict[str, Any]:
        """A plain copy of all objects. Outside a transaction, each is read at its own moment."""
        out = {}
        for key in self:
            with suppress(NotFound):
                out[key] = _native.get(self._store.handle, (key,))
        return out

    def clear(self) -> None:
        """Removes all objects of this area, at all members."""
        self._store.atomically(lambda: self._store.write(*((DELETE, (key,)) for key in self)))

    def __bool__(self) -> bool:
        return True

    def __repr__(self) -> str:
        return f"<Area {self._store.name!r}>"
