"""Waits that Ctrl-C ends, and their forms for asyncio."""
import math
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from queue import Empty, SimpleQueue
from typing import Any, Generic, NamedTuple, TypeVar

from . import _native
from ._errors import Closed, InvalidArgument, TimedOut, exiting
from ._system import call_after_fork, start_thread, until_readable

T = TypeVar("T")
SLICE_S = 0.1  # between two checks for signals
OWN_SYNC_S = 10  # a thread that may wait so long for the disk does the sync itself, which is quicker


def milliseconds(seconds: float | None) -> int:
    return 10**12 if seconds is None else math.ceil(min(max(seconds, 0), 1e9) * 1000)


class Change(NamedTuple):
    """What one change did to one key. `changes` is described in docs/http.md, under "Watching"."""
    key: str
    origin: str
    local: bool
    changes: list[dict[str, Any]]


class Watch(Generic[T]):
    """Events from the moment of its creation, for `for` and `async for`.

    The loop ends when the watch or its replica is closed."""

    def __init__(self, queue: object, event: Callable[[dict[str, Any]], T], replica: object = None) -> None:
        self._queue, self._event = queue, event
        self._replica = replica  # keeps it open

    def _take(self, queue: object, timeout_ms: int) -> Any:
        return _native.next(queue, timeout_ms)

    def _call(self, function: Callable[..., Any], *arguments: int) -> Any:
        queue = self._queue
        try:
            if queue is not None:
                return function(queue, *arguments)
        except InvalidArgument:
            if self._queue is not None:
                raise
        raise Closed("the watch is closed")

    def next(self, timeout: float | None = None) -> T | None:
        """The next event, or None if none comes within `timeout` seconds."""
        end = math.inf if timeout is None else time.monotonic() + timeout
        while (line := self._call(self._take, milliseconds(min(end - time.monotonic(), SLICE_S)))) is None:
            if time.monotonic() >= end:
                return None
        return self._event(line)

    async def next_async(self) -> T:
        """The next event. If this is cancelled, no event is lost."""
        import asyncio  # takes longer than all of weft

        await asyncio.sleep(0)  # other tasks run even while events keep coming
        while (event := self.next(0)) is None:
            await until_readable(self.fileno())
        return event

    def fileno(self) -> int:
        """For `select` and event loops: readable while `next` would not wait."""
        return int(self._call(_native.descriptor))

    def close(self) -> None:
        """Ends the watch, from any thread."""
        queue, self._queue = self._queue, None
        if queue is not None:
            _native.free(queue)
        self._replica = None

    def __enter__(self) -> "Watch[T]":
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def __iter__(self) -> "Watch[T]":
        return self

    def __next__(self) -> T:
        with suppress(Closed):
            if (event := self.next()) is not None:
                return event
        raise StopIteration

    def __aiter__(self) -> "Watch[T]":
        return self

    async def __anext__(self) -> T:
        with suppress(Closed):
            return await self.next_async()
        raise StopAsyncIteration


def acknowledgement(change: object, ack: str, timeout: float | None) -> Watch[bool]:
    return Watch(_native.when(change, ack, milliseconds(timeout)), bool)


def wait(change: object, ack: str, timeout: float | None) -> None:
    if ack == "disk" and (timeout is None or timeout >= OWN_SYNC_S):
        try:
            return _native.wait(change, ack, OWN_SYNC_S * 1000)
        except TimedOut:
            timeout = None if timeout is None else timeout - OWN_SYNC_S
    with acknowledgement(change, ack, timeout) as answer:
        answer.next()


class _Worker:
    """A thread that makes calls for the main thread. It lasts, because each thread keeps its prepared queries."""

    def __init__(self) -> None:
        self.calls: SimpleQueue[Callable[[], Any] | None] = SimpleQueue()
        self.outcomes: SimpleQueue[tuple[Any, list[BaseException]]] = SimpleQueue()
        start_thread("weft", self.run)

    def run(self) -> None:
        while call := self.calls.get():
            outcome = [self.outcome_of(call)]
            del call  # it would keep a replica open
            self.outcomes.put(outcome.pop())

    @staticmethod
    def outcome_of(call: Callable[[], Any]) -> tuple[Any, list[BaseException]]:
        try:
            return call(), []
        except BaseException as error:
            return None, [error]


_idle_workers: list[_Worker] = []
call_after_fork(_idle_workers.clear)


def interruptible(call: Callable[[], T]) -> T:
    """Makes a call that cannot be cut into slices. After Ctrl-C it goes on in the background."""
    main = threading.main_thread()
    if threading.current_thread() is not main or _native.in_transaction() or exiting.is_set():
        return call()
    try:
        worker = _idle_workers.pop() if _idle_workers else _Worker()
    except RuntimeError:  # no new thread at exit
        return call()
    outcome: tuple[T, list[BaseException]] | None = None
    try:
        worker.calls.put(call)
        while outcome is None:
            with suppress(Empty):
                outcome = worker.outcomes.get(timeout=SLICE_S)
    except BaseException:
        worker.calls.put(None)
        raise
    _idle_workers.append(worker)
    result, errors = outcome
    if errors:
        raise errors.pop()
    return result
