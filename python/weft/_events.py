"""Hands the events of all replicas to the logger "weft"."""
import logging
import os
import threading
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime, timezone

from . import _native
from ._errors import Closed, Error, in_pythons_words
from ._system import call_after_fork, start_thread, wait_until_readable

LEVELS = {"debug": logging.DEBUG, "info": logging.INFO, "warning": logging.WARNING, "error": logging.ERROR}
logger = logging.getLogger("weft")
_with_level: set[str] = set()  # the directories that were opened with `log_level`


def _is_dropped_unawares(level: int) -> bool:
    """Whether `logging` would drop an event, in a program that has not set up the logger "weft"."""
    if logger.level != logging.NOTSET or logger.handlers or not logger.propagate or logger.manager.disable >= level:
        return False
    handlers = logging.root.handlers or (logging.lastResort,)
    return not logger.isEnabledFor(level) or not any(one and one.level <= level for one in handlers)


def _log(event: dict[str, str]) -> None:
    level, text = LEVELS[event["level"]], in_pythons_words(event["text"])
    if event["directory"] in _with_level and _is_dropped_unawares(level):
        now = datetime.now(timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")
        line = "".join(one if one.isprintable() else repr(one)[1:-1] for one in text)
        with suppress(OSError):
            os.write(2, f"{now} {event['level']} {event['event']} {line}\n".encode())
    else:
        logger.log(level, "%s %s", event["event"], text,
                   extra={"event": event["event"], "directory": event["directory"]})


class _Forwarder:
    """weft's threads call Python only for resolvers. So events wait in a queue, which a thread of this class reads."""

    def __init__(self) -> None:
        self.queue, self.lock, self.has_ended = _native.log(), threading.RLock(), False
        with suppress(RuntimeError):  # no new thread at exit
            start_thread("weft events", self.run)

    def run(self) -> None:
        descriptor = _native.descriptor(self.queue)
        while not self.has_ended:
            wait_until_readable(descriptor)
            with self.lock:
                self.forward()

    def forward(self) -> None:
        try:
            while event := _native.next(self.queue, 0):
                _log(event)
        except Error:  # too many have waited; later ones go to standard error
            self.has_ended = True


_forwarders: list[_Forwarder] = []  # the last one gets the events of new replicas
call_after_fork(_forwarders.clear)


def call_on_failure(replica: object, function: Callable[[Error], object]) -> None:
    """Starts a thread that calls `function` if the replica fails. It ends with the replica."""
    queue = _native.when_failed(replica)

    def wait() -> None:
        try:
            while True:
                wait_until_readable(_native.descriptor(queue))
                _native.next(queue, 0)
        except Closed:
            return
        except Error as why:
            cause = why
        function(cause)

    start_thread("weft failure", wait)


def begin(directory: str, has_level: bool) -> str:
    """To be called before a replica is opened. Gives the lowest level that the logger wants."""
    if has_level:
        _with_level.add(directory)
    if not _forwarders or _forwarders[-1].has_ended:
        _forwarders.append(_Forwarder())
    return next((name for name, level in LEVELS.items() if logger.isEnabledFor(level)), "error")


def end(directory: str) -> None:
    """To be called when a replica has closed."""
    flush()
    _with_level.discard(directory)


def flush() -> None:
    """Logs the events that wait."""
    for one in _forwarders:
        if not _native.in_transaction() and one.lock.acquire(timeout=1):  # a handler may hang
            try:
                one.forward()
            finally:
                one.lock.release()
