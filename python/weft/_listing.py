"""Loops that copy all items only when they go on behind the first one."""
import threading
from collections.abc import Iterator
from typing import Any

from . import _native


class Listing:
    """The keys, fields or elements of one moment. Until `rest` is called, writers copy each object that they change."""
    __slots__ = ("__weakref__", "_first", "_handle", "_lock", "_rest")

    def __init__(self, handle: object) -> None:
        self._handle, self._lock = handle, threading.RLock()
        self._first = self._rest = _native.next_items(handle, 1)

    def rest(self) -> Any:
        """The items behind the first one."""
        with self._lock:
            if self._handle is not None:
                self._rest, self._handle = _native.next_items(self._handle, -1), None
        return self._rest

    def __iter__(self) -> Iterator[Any]:
        yield from self._first
        rest = self.rest()
        yield from rest - self._first if isinstance(rest, set) else rest  # weft tells 0.0 from -0.0
