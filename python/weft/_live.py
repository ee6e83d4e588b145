"""Results of a collection that stay current."""
import threading
from collections.abc import Callable
from functools import partial
from typing import Any, Generic, NamedTuple, TypeVar

from . import _native
from ._errors import WrongType
from ._query import Gaps, Query
from ._waiting import Watch, interruptible

T = TypeVar("T")


class Difference(NamedTuple):
    """One step from a live result's last rows to its new ones: "inserted", "removed", "moved" or "changed".

    The row is taken out at `source`, and put in at `at`. Both refer to the list after the earlier steps."""
    what: str
    key: str
    at: int
    source: int


class Rows(Generic[T]):
    """What the C library calls while it updates a live result. Only Python knows which records it can read."""

    def __init__(self, query: Query, build: Callable[[str, Any], T]) -> None:
        self._query, self.build = query, build
        self.reasons: dict[str, str] = {}  # of those that it has refused

    def __call__(self, name: str, text: str) -> bytes:
        return self._query(name, text)

    def accepts(self, key: str, stored: Any) -> bool:
        try:
            self.build(key, stored)
        except WrongType as why:
            self.reasons[key] = str(why)
            return False
        return True


class MadeWatch(Watch[T]):
    """A watch whose events are made when they are taken, which may take long."""

    def _take(self, queue: object, timeout_ms: int) -> Any:
        return _native.next_live(queue, timeout_ms)


class LiveResult(Watch[dict[str, T]]):
    """What `Collection.live` gives: the objects by key, at first and whenever they change.

    Nothing queues up for a slow reader, which gets the newest rows. An object that has not changed is the same Python
    object as before. `changes` and `gaps` belong to the rows that came last."""

    def __init__(self, queue: object, rows: Rows[T], replica: object) -> None:
        """Use `Collection.live`."""
        super().__init__(queue, dict, replica)
        self.changes: list[Difference] = []
        self.gaps = Gaps()
        self._rows = rows
        self._listed: list[tuple[str, T]] = []
        self._taking = threading.Lock()  # differences must be applied in order
        self._untold: list[tuple[list[tuple[str, T]], list[Difference], Gaps]] = []  # after Ctrl-C

    def _take(self, queue: object, timeout_ms: int) -> Any:
        # Both refusals must come before the lock, whose owner may wait for this thread, or be gone after a fork.
        if _native.in_transaction():
            return _native.next_live(queue, 0)
        _native.descriptor(queue)
        if not self._untold:  # a signal handler must not run inside the C library's calls of Python
            interruptible(partial(self._advance, queue, timeout_ms))
        try:
            rows, self.changes, self.gaps = self._untold.pop(0)
        except IndexError:
            return None
        return rows

    def _advance(self, queue: object, timeout_ms: int) -> None:
        with self._taking:
            line = _native.next_live(queue, timeout_ms)
            try:
                if line is not None:
                    self._apply(line)
            except BaseException:  # later differences would not fit the list
                self.close()
                raise

    def _apply(self, line: dict[str, Any]) -> None:
        for one in line["changes"]:
            if one["what"] != "inserted":
                del self._listed[one["from"]]
            if one["what"] != "removed":
                self._listed.insert(one["at"], (one["key"], self._rows.build(one["key"], one["record"])))
        changes = [Difference(one["what"], one["key"], one["at"], one["from"]) for one in line["changes"]]
        self._rows.reasons = {one["key"]: self._rows.reasons.get(one["key"], one["why"]) for one in line["unreadable"]}
        self._untold.append((list(self._listed), changes, Gaps(dict(self._rows.reasons), line["is_complete"])))
