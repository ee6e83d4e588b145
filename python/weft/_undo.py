"""Undo and redo of one's own transactions."""
from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING, NamedTuple, TypeVar

from . import _native
from ._errors import Closed, InvalidArgument
from ._objects import Text
from ._store import Store, checked_ack, plain_call
from ._waiting import wait

if TYPE_CHECKING:
    from ._area import Area

T = TypeVar("T")


class KeptPart(NamedTuple):
    """A part of a step that an undo has left. `why` is "changed", "removed", "expired", "conflict" or "reverted"."""
    path: tuple[str, ...]
    why: str
    text: str

    def __str__(self) -> str:
        return self.text


class UndoReport(NamedTuple):
    """What an undo or a redo has done. If there was no step, `label` is None, and the report is false.

    `missing_attachments` has the SHA-256 of each file whose reference has come back after the file was collected."""
    label: str | None
    kept: list[KeptPart]
    missing_attachments: list[str]

    def __bool__(self) -> bool:
        return self.label is not None


class UndoStack:
    """Undo and redo for the transactions that are made through it, in one area. Its steps live in memory.

    An undo is a new change. It leaves what somebody else has written since, and reports that."""

    def __init__(self, area: Area, store: Store, steps_max: int, bytes_max: int) -> None:
        """Use `Area.undo_stack`."""
        if steps_max < 1 or bytes_max < 1:
            raise InvalidArgument("steps_max and bytes_max must be 1 or more")
        self._area, self._store = area, store
        self._stack = _native.undo_stack(store.handle, steps_max, bytes_max)

    def transact(self, label: str, function: Callable[[Area], T], *, ack: str | None = None) -> T:
        """As `Area.transact`, and records the change as a step. What was undone can no longer be redone then."""
        ack = checked_ack(ack or self._store.ack)
        results: list[T] = []
        self._store.end_listing()
        change = _native.transact_step(self._stack, _checked_label(label),
                                       lambda: results.append(plain_call(function, self._area)), ack != "memory")
        self._finish(change, ack)
        return results[0]

    @contextmanager
    def group(self, label: str) -> Iterator[None]:
        """Makes the transactions of a `with` block one step, such as all moves of one drag.

        An exception ends the group, and takes nothing back."""
        _native.begin_group(self._stack, _checked_label(label))
        try:
            yield
        finally:
            with suppress(Closed):
                _native.end_group(self._stack)

    def undo(self, *, whole: bool = False) -> UndoReport:
        """Takes back the newest step. With `whole`, it raises Outdated and writes nothing if any part would stay."""
        return self._take_back(False, whole)

    def redo(self, *, whole: bool = False) -> UndoReport:
        """Takes back the newest undo, by the same rules."""
        return self._take_back(True, whole)

    @property
    def undo_label(self) -> str | None:
        """The label of the step that `undo` would take; None if there is none."""
        return _native.undo_labels(self._stack)["undo"]

    @property
    def redo_label(self) -> str | None:
        """The same for `redo`."""
        return _native.undo_labels(self._stack)["redo"]

    def clear(self) -> None:
        """Forgets all steps."""
        _native.undo_clear(self._stack)

    def index(self, text: Text, anchor: str) -> int:
        """As `Text.index`. An anchor in deleted text is found again once this stack has restored that text."""
        if text._store is not self._store:
            raise InvalidArgument("the text is not of this stack's area")
        return _native.undo_index(self._stack, text._path, anchor)

    def _take_back(self, is_redo: bool, whole: bool) -> UndoReport:
        report, change = _native.take_back(self._stack, is_redo, bool(whole), self._store.ack != "memory")
        self._finish(change, self._store.ack)
        return UndoReport(report["label"], [KeptPart(tuple(one["path"]), one["why"], one["text"])
                                            for one in report["kept"]], report["missing_attachments"])

    def _finish(self, change: object, ack: str) -> None:
        self._store.was_written = True
        if change is not None:
            wait(change, ack, self._store.timeout)

    def __repr__(self) -> str:
        return f"<UndoStack of area {self._store.name!r}>"


def _checked_label(label: object) -> str:
    if not isinstance(label, str):
        raise TypeError(f'the first argument is the label of the step, such as "Rename", not {label!r:.80}')
    return label
