"""Results of a collection that stay current."""
import threading
from collections.abc import Callable
from typing import Any, NamedTuple, TypeVar

from . import _native
from ._errors import WrongType
from ._query import Gaps
from ._waiting import Watch

T = TypeVar("T")


class Difference(NamedTuple):
    """One step from a live result's last rows to its new ones: "inserted", "removed", "moved" or "changed".

    The row is taken out at `source`, and put in at `at`. Both refer to the list after the earlier steps."""
    what: str
    key: str
    at: int
    source: int


class LiveQuery(Watch[T]):
    """A watch whose events are made in the thread that takes them."""

    def __init__(self, queue: object, event: Callable[[Any], T], kept: object) -> None:
        super().__init__(queue, event, kept)
        self._taking = threading.Lock()  # differences must be applied in order

    def _take(self, queue: object, timeout_ms: int) -> Any:
        kept = self._replica  # the sort keys must outlive the call, also if another thread closes this
        with self._taking:
            line = _native.next_live(queue, timeout_ms)
            del kept
            return None if line is None else self._apply(line)

    def _apply(self, line: dict[str, Any]) -> Any:
        return line


class LiveResult(LiveQuery[dict[str, T]]):
    """What `Collection.live` gives: the objects by key, at first and whenever they change.

    Nothing queues up for a slow reader, which gets the newest rows. An object that has not changed is the same Python
    object as before. `changes` and `gaps` belong to the rows that came last."""

    def __init__(self, queue: object, build: Callable[[str, Any], T], kept: object) -> None:
        super().__init__(queue, dict, kept)
        self.changes: list[Difference] = []
        self.gaps = Gaps()
        self._build = build
        self._keys: list[str] = []
        self._objects: dict[str, T] = {}
        self._unbuilt: dict[str, str] = {}  # rows that Python cannot read, with the reason
        self._has_begun = False

    def _place(self, at: int) -> int:
        return at - sum(key in self._unbuilt for key in self._keys[:at]) if self._unbuilt else at

    def _follow(self, change: dict[str, Any]) -> Difference | None:
        what, key = change["what"], change["key"]
        was_shown, source = key in self._objects, self._place(change["from"])
        if what != "inserted":
            del self._keys[change["from"]]
            self._objects.pop(key, None)
            self._unbuilt.pop(key, None)
        if what != "removed":
            self._keys.insert(change["at"], key)
            try:
                self._objects[key] = self._build(key, change["record"])
            except WrongType as why:
                self._unbuilt[key] = str(why)
        if key not in self._objects:
            return Difference("removed", key, source, source) if was_shown else None
        at = self._place(change["at"])
        return Difference(what, key, at, source) if was_shown else Difference("inserted", key, at, at)

    def _apply(self, line: dict[str, Any]) -> Any:
        try:
            changes = [one for one in map(self._follow, line["changes"]) if one is not None]
        except BaseException:  # as from a __post_init__; later differences would not fit the list
            self.close()
            raise
        unreadable = {one["key"]: one["why"] for one in line["unreadable"]} | self._unbuilt
        gaps = Gaps(unreadable, line["is_complete"])
        if self._has_begun and not changes and gaps == self.gaps:
            return None
        self.changes, self.gaps, self._has_begun = changes, gaps, True
        return [(key, self._objects[key]) for key in self._keys if key in self._objects]
