"""The part of the DB-API (PEP 249) that reads."""
import itertools
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from . import _native
from ._store import Store
from ._values import encode
from ._waiting import interruptible

Row = tuple[Any, ...]


class Cursor:
    """The rows of a query. `notes` says why they may not be what was meant, as after a typo."""

    def __init__(self, store: Store) -> None:
        self._store = store
        self._rows: Iterator[Row] = iter(())
        self.description: list[Row] | None = None
        self.notes: list[str] = []
        self.rowcount, self.arraysize = -1, 1

    def execute(self, query: str, parameters: Sequence[Any] = ()) -> "Cursor":
        """Runs a query. Each ? in it takes one of `parameters`."""
        if isinstance(parameters, (str, bytes, Mapping)):
            raise TypeError("parameters must be a list or tuple, with a value for each ?")
        self.close()
        self._store.check_synced()
        values = tuple(map(encode, parameters))
        answer = interruptible(lambda: _native.sql(self._store.handle, query, values))
        self.description = [(name, *[None] * 6) for name in answer["columns"]]
        self.notes, self.rowcount = answer["notes"], len(answer["rows"])
        self._rows = (tuple(row) for row in answer["rows"])
        return self

    def fetchone(self) -> Row | None:
        """The next row, or None."""
        return next(self._rows, None)

    def fetchmany(self, size: int | None = None) -> list[Row]:
        """The next `size` rows, or `arraysize`."""
        return list(itertools.islice(self._rows, self.arraysize if size is None else size))

    def fetchall(self) -> list[Row]:
        """All rows that are left."""
        return list(self._rows)

    def close(self) -> None:
        """Drops the rows that are left."""
        self._rows = iter(())

    def __iter__(self) -> Iterator[Row]:
        return self._rows


class Connection:
    """For libraries such as pandas."""

    def __init__(self, store: Store) -> None:
        self._store = store

    def cursor(self) -> Cursor:
        """A new cursor."""
        return Cursor(self._store)

    def close(self) -> None:
        """Does nothing: SQL only reads, and the replica stays open."""

    commit = rollback = close
