"""Opens and closes replicas."""
import atexit
import json
import os
import sys
import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from datetime import timedelta
from typing import Any

from . import _events, _native
from ._area import Area, open_stores
from ._devices import Device, Wait, device_body, device_from, waits_from
from ._errors import Closed, Error, Forbidden, InvalidArgument, Locked, NotFound, NotHeld, exiting
from ._pending import Pending, pending_from
from ._resolvers import Resolver, for_native
from ._sql import Connection
from ._store import Store, checked_ack
from ._waiting import Watch, interruptible, milliseconds

EXIT_WAIT_S = 2  # for the transactions of daemon threads
LOCK_POLL_S = 0.05
Names = str | Iterable[str] | None


def _toml(value: Any) -> str:
    if isinstance(value, Mapping):
        return "{" + ", ".join(_toml_lines(value)) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ", ".join(map(_toml, value)) + "]"
    return json.dumps(os.fspath(value) if isinstance(value, os.PathLike) else value, ensure_ascii=False)


def _toml_lines(options: Mapping[str, Any]) -> list[str]:
    return [f"{_toml(name)} = {_toml(value)}" for name, value in options.items() if value is not None]


class Replica(Area):
    """A member of a cluster, and its common area. `weft.open` makes one."""

    def __init__(self, store: Store, directory: str) -> None:
        super().__init__(store, {"": store})
        self._directory = directory
        open_stores.add(store)

    def hold(self, name: str) -> Area:
        """Makes a partial member hold an area. Its state comes later: see `wait_until_synced`."""
        self.ask("POST", "hold", name)
        return self.area(name)

    def release(self, name: str, timeout: float = 30, *, accept_loss: bool = False) -> None:
        """Erases an area here, once other members have its changes. With `accept_loss` a device does not wait."""
        self.ask("POST", "release", name, timeout_ms=milliseconds(timeout), accept_loss=accept_loss)

    def add_device(self, name: str, *, read: Names = None, write: Names = None, addresses: Names = None,
                   lifetime: float | timedelta | None = None, **quota: int) -> str:
        """Lets a device in, and gives its invitation, which is a secret (docs/devices.md).

        `lifetime` is in seconds. `quota` takes max_area_bytes, max_attachment_bytes, max_areas, max_ids and
        max_bytes_per_s."""
        body = device_body({"read": read, "write": write, "addresses": addresses}, lifetime, {"name": name, **quota})
        return str(self.ask("POST", "devices", body=body)["invitation"])

    def change_device(self, name: str, *, read: Names = None, write: Names = None, add_read: Names = None,
                      add_write: Names = None, remove: Names = None, lifetime: float | timedelta | None = None,
                      allow: bool = False, **quota: int) -> Device:
        """Changes what a device may do. `read` and `write` together replace all its grants.

        `allow` lets a device in again that a member has shut out."""
        lists = {"read": read, "write": write, "add_read": add_read, "add_write": add_write, "remove": remove}
        body = device_body(lists, lifetime, {"allow": allow, **quota})
        return device_from(self.ask("POST", "devices", name, body=body))

    def revoke_device(self, name: str) -> None:
        """Closes a device's links, and refuses its invitation for good."""
        self.ask("DELETE", "devices", name)

    def devices(self, prefix: str = "") -> list[Device]:
        """The devices of the cluster whose names begin with `prefix`."""
        out: list[Device] = []
        page: dict[str, Any] = {"next": ""}
        while page["next"] is not None:
            page = self.ask("GET", "devices", prefix=prefix, after=page["next"])
            out += map(device_from, page["devices"])
        return out

    def resume_devices(self, *, accept_loss: bool = False, devices: str | Iterable[str] | None = None,
                       gone: str | Iterable[str] | None = None) -> None:
        """Serves devices again after a restore. First revoke those that were revoked after the backup.

        With `accept_loss`, all devices, or the named `devices`, may drop what others wrote and the cluster has
        lost. `gone` names members that joined after the backup, and will never come back."""
        body = device_body({"devices": devices, "gone": gone}, None, {"accept_loss": accept_loss})
        if body.get("devices") == []:  # the request would mean all
            raise InvalidArgument("devices is empty: leave it out to name all devices")
        self.ask("POST", "resume", "devices", body=body)

    def waits(self) -> list[Wait]:
        """On a device: why its changes wait. Empty at a member."""
        own = self.status()["device"]
        return waits_from(own) if own else []

    def watch_waiting(self) -> Watch[list[Wait]]:
        """On a device: all waits, whenever they change. An empty list says that the changes go on."""
        return self._watch(waits_from, waiting=True)

    def rules(self) -> dict[str, Any]:
        """The conflict rules in force, as `weft rules --json` prints them."""
        return dict(self.ask("GET", "rules"))

    def set_rules(self, rules: Iterable[Mapping[str, Any]], *, dry_run: bool = False) -> dict[str, Any]:
        """Stores conflict rules for the whole cluster: `set_rules([{"key": "limit:*", "resolve": "min"}])`.

        With `dry_run` nothing is stored, and the answer says which values would read differently."""
        body = json.dumps([dict(one) for one in rules])
        return dict(self.ask("POST", "rules", body=body, **({"dry_run": True} if dry_run else {})))

    def pending(self) -> Pending:
        """Whether all work is uploaded, in all areas and with all attachments, and what is left."""
        return pending_from(self.ask("GET", "pending"))

    def watch_pending(self) -> Watch[Pending]:
        """The same at once, and then whenever it changes."""
        return self._watch(pending_from, pending=True)

    def wait_until_uploaded(self, timeout: float | None = 30) -> None:
        """Waits until another full member has all work on its disk. Raises TimedOut, which says what is left."""
        self.ask("GET", "pending", wait_ms=milliseconds(timeout))

    def serve(self, **options: Any) -> dict[str, str]:
        """Lets the commands of `weft` reach this program, and starts servers such as `http="127.0.0.1:7480"`.

        Returns their addresses."""
        return _native.serve(self._store.handle, "\n".join(_toml_lines(options)))

    def link(self, stream: Any, peer: str | None = None) -> None:
        """Links over a socket or device of your own, which you may then close.

        One end was opened with `join="own:NAME"`, and gives that name as `peer`."""
        _native.link(self._store.handle, peer, stream.fileno(), stream.fileno())

    def accept_tls(self, stream: Any) -> None:
        """As `link` without a `peer`, where the other end was opened with `join="tls+own:NAME"`."""
        _native.accept_tls(self._store.handle, stream.fileno(), stream.fileno())

    def close(self) -> None:
        """Saves all writes, gives linked members a moment to get them, and frees the directory."""
        try:
            with suppress(Closed):  # after a fork it is the parent's
                interruptible(lambda: _native.close(self._store.handle))
        finally:
            _events.end(self._directory)

    def __enter__(self) -> "Replica":
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def __repr__(self) -> str:
        return f"<Replica in {self._directory!r}>"


def open(directory: str | os.PathLike[str], *, ack: str | None = None, timeout: float | None = 30,
         lock_wait: float | None = 0, resolvers: Iterable[Resolver[Any]] = (),
         on_failure: Callable[[Error], object] | None = None, **options: Any) -> Replica:
    """Opens or makes the replica in a directory.

    Each write waits for `ack`, for at most `timeout` seconds: "memory", "disk", "replicated=K" or "majority".
    The default is "disk", or "memory" if the option `sync` puts syncs off.
    While another process has the directory, this waits for up to `lock_wait` seconds, and then raises Locked.
    `resolvers` are the functions that conflict rules may name (docs/resolvers.md).
    If the disk fails, the replica stops, and each call raises the cause. A thread then calls `on_failure` with it.
    `options` are those of a node's configuration file (docs/commands.md), such as `name`, `listen`, `join` and
    `secret`, which names a file. `dir_key` encrypts the directory: it names a key file, or is the key as bytes."""
    ack = checked_ack(("disk" if options.get("sync") in (None, "commit") else "memory") if ack is None else ack)
    if on_failure is not None and not callable(on_failure):
        raise TypeError(f"on_failure must be a function, not {type(on_failure).__name__}")
    options["ack"] = "memory"  # this package waits by itself, so that Ctrl-C ends a wait
    functions = for_native(resolvers)
    level = _events.begin(os.fsdecode(directory), options.get("log_level") is not None)
    if options.get("log_level") is None and options.get("log_format") != "json":
        options["log_level"] = level
    key = bytes(options.pop("dir_key")) if isinstance(options.get("dir_key"), (bytes, bytearray, memoryview)) else None
    path, text = os.fsencode(directory), "\n".join(_toml_lines(options))
    if b"\0" in path:
        raise ValueError("the directory's name has a null character")
    processes = sys.modules.get("multiprocessing")
    if processes and processes.parent_process():  # such a process may end without atexit
        processes.util.Finalize(None, _save_all, exitpriority=-100)
    end = time.monotonic() + milliseconds(lock_wait) / 1000
    while True:
        try:
            handle = interruptible(lambda: _native.open(path, text, key, functions))
            if on_failure is not None:
                _events.call_on_failure(handle, on_failure)
            return Replica(Store(handle, "", ack, timeout), os.fsdecode(path))
        except Locked as why:
            if time.monotonic() >= end:
                raise Locked(f"{why}. A directory belongs to one process: lock_wait=30 waits for one that is closing, "
                             "and several workers reach one replica through its HTTP or Redis server") from None
        time.sleep(LOCK_POLL_S)


def connect(directory: str | os.PathLike[str] | Area, **options: Any) -> Connection:
    """A connection of the DB-API. It opens the replica in a directory, as `open` does, and closes it with itself.

    It makes a new replica only with `join` or `peer`. It also takes a replica or area that is open already."""
    if isinstance(directory, Area):
        if options:
            raise TypeError("options are for a directory, and this replica is open already")
        return Connection(directory._store, lambda: None)
    options.setdefault("must_exist", "join" not in options and "peer" not in options)
    opened = open(directory, **options)
    return Connection(opened._store, opened.close)


def _save_all() -> None:
    for store in list(open_stores):
        with suppress(Closed, NotHeld, Forbidden):
            store.write(ack="disk")


@atexit.register
def _end() -> None:
    try:
        _close_all()
    finally:  # no thread of weft may take the GIL while Python ends
        end = time.monotonic() + EXIT_WAIT_S
        while _native.end_resolvers() > 0 and time.monotonic() < end:
            time.sleep(0.01)


def _close_all() -> None:
    exiting.set()
    end = time.monotonic() + EXIT_WAIT_S
    while _native.begin_exit() > 0:
        if time.monotonic() > end:  # a close might wait for that transaction for good
            return
        time.sleep(0.01)
    for store in list(open_stores):
        try:
            _native.close(store.handle)
        except (Closed, NotFound):  # or its directory was removed, as a temporary one is
            pass
        except Error as why:
            _events.logger.error("a replica was not closed cleanly: %s", why)
    _events.flush()
