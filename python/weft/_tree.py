"""Trees of records whose nodes can move."""
from __future__ import annotations

import operator
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from typing import Any, Generic, NamedTuple, TypeVar

from . import _native
from ._collection import Collection
from ._errors import Error, InvalidArgument, NotFound, WrongType
from ._live import MadeWatch
from ._store import END, INSERT_NODE, Store, operation
from ._waiting import Watch, interruptible, wait

T = TypeVar("T")
TARGETS = ("below", "before", "after")  # in the order of weft.h


class TreeRow(NamedTuple):
    """One line of a drawn tree. The first level that was asked for has the depth 0."""
    key: str
    depth: int


@dataclass(frozen=True)
class TreeChange(Generic[T]):
    """One step from a tree to its next state: "inserted", "moved", "removed" or "changed".

    The node is taken out at the index `source` below `source_parent`, and put in at `at` below `parent`. None is the
    top. An inserted or removed node has no children, and a moved one takes its children along. `record` is None if
    the node was removed, or does not fit the dataclass."""
    what: str
    key: str
    parent: str | None
    at: int
    source_parent: str | None
    source: int
    record: T | None


class TreeView(Mapping[str, T]):
    """A tree as it was at one moment: a mapping from the keys of all nodes to their records.

    It keeps that state in memory, so drop it after use. Where a call takes a parent, None is the top."""

    def __init__(self, view: object, records: Collection[T]) -> None:
        """Use `Tree.view`."""
        self._view, self._records = view, records

    def children(self, key: str | None = None) -> list[str]:
        """The children of a node in order, or the nodes at the top."""
        return [row.key for row in self.rows(key, levels=1)]

    def rows(self, key: str | None = None, *, levels: int | None = None) -> list[TreeRow]:
        """The descendants of a node, each in front of its own, down to so many levels. By default the whole tree."""
        if levels is not None and levels < 0:
            raise InvalidArgument("levels must not be negative")
        return self._rows("top", key, END if levels is None else levels)

    def parent(self, key: str) -> str | None:
        """None for a node at the top, or directly in the trash. An orphan has the key of its deleted parent."""
        return str(self._node(key)["parent"]) or None

    def index(self, key: str) -> int:
        """How many siblings come before a node."""
        return int(self._node(key)["index"])

    def part_of(self, key: str) -> str:
        """Where the topmost ancestor of a node stands: "top", "trash" or "orphans"."""
        return str(self._node(key)["part"])

    def trash(self) -> list[str]:
        """The removed nodes, the oldest first. Each keeps its subtree."""
        return [row.key for row in self._rows("trash", None, 1)]

    def orphans(self) -> list[str]:
        """The nodes whose parent was deleted. Each keeps its subtree."""
        return [row.key for row in self._rows("orphans", None, 1)]

    def yielded(self) -> list[str]:
        """The nodes whose newest move would close a cycle, so that they stand at a former place."""
        return list(self._top()["yielded"])

    def _rows(self, part: str, key: str | None, levels: int) -> list[TreeRow]:
        return [TreeRow(**one) for one in _native.tree_rows(self._view, part, key, levels)]

    def _top(self) -> dict[str, Any]:
        return _native.tree_node(self._view, "", None) or {}

    def _node(self, key: object, shape: object = None) -> dict[str, Any]:
        found = _native.tree_node(self._view, key, shape) if key and isinstance(key, str) else None
        if found is None:
            raise NotFound(f"the node {key!r:.80} does not exist, or was purged")
        return found

    def __getitem__(self, key: str) -> T:
        found = self._node(key, self._records._shape)
        if "unreadable" in found:
            raise WrongType(found["unreadable"])
        return self._records._built(set(), key, found["record"])

    def __contains__(self, key: object) -> bool:
        return isinstance(key, str) and key != "" and _native.tree_node(self._view, key, None) is not None

    def __iter__(self) -> Iterator[str]:
        return (row.key for part in ("top", "trash", "orphans") for row in self._rows(part, None, END))

    def __len__(self) -> int:
        return int(self._top()["size"])

    def __repr__(self) -> str:
        return f"<TreeView of {len(self)} nodes>"


class Tree(Generic[T]):
    """The documents with one prefix, as a tree whose nodes can move. Keys are whole keys.

    Each call is one change, or a part of this thread's transaction. `insert` and `move` take one target: `below` a
    parent, perhaps at an `index`, or `before` or `after` a sibling. Without one, the node goes to the top.

    `records` is the collection of all nodes, also of removed ones. Its writes leave a node where it is."""

    def __init__(self, store: Store, kind: type[T], prefix: str) -> None:
        """Use `Area.tree`."""
        self._store, self._prefix = store, prefix
        self.records: Collection[T] = Collection(store, kind, prefix, True)
        self._kept: object = None
        self._keep()

    def insert(self, key: str, record: T, *, below: str | None = None, index: int | None = None,
               before: str | None = None, after: str | None = None) -> None:
        """Creates a node. Raises InvalidArgument if the key exists, also in the trash."""
        how, other, at = _target(below, index, before, after)
        self._keep()
        self._store.write((INSERT_NODE, (self._prefix, key, other), self.records._shape,
                           self.records._record.flat((key,), record), TARGETS.index(how), END if at is None else at))

    def move(self, key: str, *, below: str | None = None, index: int | None = None, before: str | None = None,
             after: str | None = None) -> None:
        """Gives a node another parent or index. Raises InvalidArgument if the target lies in its own subtree."""
        how, other, at = _target(below, index, before, after)
        self._edit("place", key, **{how: other}, **({} if at is None else {"index": at}))

    def remove(self, key: str) -> None:
        """Moves a node to the trash, with its subtree. Collections and SQL show their records until `purge`."""
        self._edit("trash", key)

    def restore(self, key: str) -> None:
        """Moves a removed node back to where it was. It goes to the top if that place is gone, as does an orphan."""
        self._edit("restore", key)

    def purge(self, key: str) -> int:
        """Deletes a node of the trash and its subtree for good, and gives their number. Not inside a transaction."""
        if not isinstance(key, str):
            raise TypeError(f"purge takes the key of a node, not {key!r:.80}; empty_trash purges all")
        return self._purge(key)

    def empty_trash(self) -> int:
        """Purges all nodes in the trash."""
        return self._purge(None)

    def view(self) -> TreeView[T]:
        """The tree now, for several reads of one moment."""
        self._keep()
        return TreeView(_native.tree(self._store.handle, self._prefix), self.records)

    def children(self, key: str | None = None) -> list[str]:
        """As `TreeView.children`."""
        return self.view().children(key)

    def parent(self, key: str) -> str | None:
        """As `TreeView.parent`."""
        return self.view().parent(key)

    def watch(self, *, trash: bool = False) -> Watch[list[TreeChange[T]]]:
        """Follows the tree, or its trash. The first event inserts all nodes, and each later one has the differences.

        No step closes a cycle. Nothing queues up for a slow reader, which gets the differences to the newest state."""
        return MadeWatch(_native.watch_tree(self._store.handle, self._prefix, self.records._shape, bool(trash)),
                         lambda line: [self._change(one) for one in line["changes"]], self._store)

    def _keep(self) -> None:
        """Has the library keep the outline while this object lives. Inside a transaction, a later call does."""
        if self._kept is None and not _native.in_transaction():
            with suppress(Error):  # the call that needs the tree raises it
                self._kept = _native.keep_tree(self._store.handle, self._prefix)

    def _change(self, one: dict[str, Any]) -> TreeChange[T]:
        try:
            record = self.records._built(set(), one["key"], one["record"]) if "record" in one else None
        except WrongType:
            record = None
        return TreeChange(one["what"], one["key"], one["parent"] or None, one["at"], one["from_parent"] or None,
                          one["from"], record)

    def _edit(self, name: str, key: str, **more: Any) -> None:
        self._keep()
        self._store.write(operation(name, (key,), prefix=self._prefix, **more))

    def _purge(self, key: str | None) -> int:
        store = self._store
        store.was_written = True
        count = interruptible(partial(_native.purge, store.handle, self._prefix, key))
        if count and store.ack != "memory":
            wait(_native.commit(store.handle, (), True), store.ack, store.timeout)
        return count

    def __repr__(self) -> str:
        return f"<Tree of {self.records._record.kind.__name__} under {self._prefix!r}>"


def _target(below: str | None, index: int | None, before: str | None, after: str | None) -> tuple[str, str, int | None]:
    named = [(how, key) for how, key in zip(TARGETS, (below, before, after), strict=True) if key is not None]
    how, key = named[0] if named else ("below", "")
    if len(named) > 1 or (index is not None and how != "below"):
        raise InvalidArgument("give one of below=, before= and after=; index= goes with below=, or alone for the top")
    if index is not None and index < 0:
        raise InvalidArgument("an index among children is not negative; leave it out for the end")
    return how, key, None if index is None else operator.index(index)
