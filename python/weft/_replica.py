"""Opens and closes replicas."""
import atexit
import json
import os
import sys
import time
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from . import _native
from ._area import Area, open_stores
from ._errors import Closed, NotHeld, exiting
from ._store import Store, checked_ack
from ._waiting import interruptible, milliseconds

EXIT_WAIT_S = 2  # for the transactions of daemon threads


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

    def release(self, name: str, timeout: float = 30) -> None:
        """Erases an area here, once other members have its changes."""
        self.ask("POST", "release", name, timeout_ms=milliseconds(timeout))

    def serve(self, **options: Any) -> dict[str, str]:
        """Lets the commands of `weft` reach this program, and starts servers such as `http="127.0.0.1:7480"`.

        Returns their addresses."""
        return _native.serve(self._store.handle, "\n".join(_toml_lines(options)))

    def link(self, stream: Any, peer: str | None = None) -> None:
        """Links over a socket or device of your own, which you may then close.

        One end was opened with `join="own:NAME"`, and gives that name as `peer`."""
        _native.link(self._store.handle, peer, stream.fileno(), stream.fileno())

    def close(self) -> None:
        """Saves all writes, gives linked members a moment to get them, and frees the directory."""
        with suppress(Closed):  # after a fork it is the parent's
            interruptible(lambda: _native.close(self._store.handle))

    def __enter__(self) -> "Replica":
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def __repr__(self) -> str:
        return f"<Replica in {self._directory!r}>"


def open(directory: str | os.PathLike[str], *, ack: str = "memory", timeout: float | None = 30,
         **options: Any) -> Replica:
    """Opens or makes the replica in a directory.

    Each write waits for `ack`, for at most `timeout` seconds: "memory", "disk", "replicated=K" or "majority".
    `options` are those of a node's configuration file (docs/commands.md), such as `name`, `listen`, `join` and
    `secret`, which names a file."""
    checked_ack(ack)
    path, text = os.fsencode(directory), "\n".join(_toml_lines(options))
    if b"\0" in path:
        raise ValueError("the directory's name has a null character")
    processes = sys.modules.get("multiprocessing")
    if processes and processes.parent_process():  # such a process may end without atexit
        processes.util.Finalize(None, _save_all, exitpriority=-100)
    return Replica(Store(interruptible(lambda: _native.open(path, text)), "", ack, timeout), os.fsdecode(path))


def _save_all() -> None:
    for store in list(open_stores):
        with suppress(Closed, NotHeld):
            store.write(ack="disk")


@atexit.register
def _close_all() -> None:
    exiting.set()
    end = time.monotonic() + EXIT_WAIT_S
    while _native.begin_exit() > 0:
        if time.monotonic() > end:  # a close might wait for that transaction for good
            return
        time.sleep(0.01)
    for store in list(open_stores):
        with suppress(Closed):
            _native.close(store.handle)
