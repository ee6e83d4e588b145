"""Data that is written in many places at once. Every member accepts writes, and all end up with the same data.

    with weft.open("robot7", join="tls://hub:7411", secret="cluster.secret") as r:
        r.counter("visits").increment()
        r["task:7"] = {"state": "done", "by": "r2d2"}

The manual: docs/python.md."""
from . import _errors, _native, _sql, _values
from ._area import Area, Batch
from ._attachments import Attachment
from ._collection import Collection
from ._conflicts import Conflict, Sibling
from ._converters import register_converter
from ._devices import Device, VoidChange, Wait
from ._errors import (BoundExceeded, Closed, DatabaseError, DataError, Error, Forbidden, IntegrityError, InterfaceError,
                      InternalError, InvalidArgument, Locked, NotFound, NotHeld, NotHereYet, NotSupportedError,
                      OperationalError, Outdated, ProgrammingError, TimedOut, Warning, WrongKey, WrongType)
from ._fields import Formerly, Key, Whole
from ._live import Difference, LiveResult
from ._objects import Counter, List, Map, Set, Text, TextPart
from ._pending import Pending
from ._query import Condition, Gaps, Page, WriteStamp, collated, folded, search, where
from ._replica import Replica, connect, open
from ._resolvers import Resolver, Written, check_resolver, resolver
from ._sql import Connection, Cursor
from ._tree import Tree, TreeChange, TreeRow, TreeView
from ._undo import KeptPart, UndoReport, UndoStack
from ._waiting import Change, Watch

__all__ = ["Area", "Attachment", "Batch", "BoundExceeded", "Change", "Closed", "Collection", "Condition", "Conflict",
           "Connection", "Counter", "Cursor", "DataError", "DatabaseError", "Device", "Difference", "Error",
           "Forbidden", "Formerly", "Gaps", "IntegrityError", "InterfaceError", "InternalError", "InvalidArgument",
           "KeptPart", "Key", "List", "LiveResult", "Locked", "Map", "NotFound", "NotHeld", "NotHereYet",
           "NotSupportedError", "OperationalError", "Outdated", "Page", "Pending", "ProgrammingError", "Replica",
           "Resolver", "Set", "Sibling", "Text", "TextPart", "TimedOut", "Tree", "TreeChange", "TreeRow", "TreeView",
           "UndoReport", "UndoStack", "VoidChange", "Wait", "Warning", "Watch", "Whole", "WriteStamp", "Written",
           "WrongKey", "WrongType", "check_resolver", "collated", "connect", "folded", "open", "register_converter",
           "resolver", "search", "where"]
__version__ = _native.set_up(_values.decode, _errors.raise_error)

# The rest of the DB-API (PEP 249).
apilevel, paramstyle, threadsafety = "2.0", "qmark", 2
Binary, Date, Time, Timestamp = _sql.Binary, _sql.Date, _sql.Time, _sql.Timestamp
DateFromTicks, TimeFromTicks, TimestampFromTicks = _sql.DateFromTicks, _sql.TimeFromTicks, _sql.TimestampFromTicks
BINARY, DATETIME, NUMBER, ROWID, STRING = _sql.BINARY, _sql.DATETIME, _sql.NUMBER, _sql.ROWID, _sql.STRING

for _kind in vars(_errors).values():
    if isinstance(_kind, type) and issubclass(_kind, (Error, Warning)):
        _kind.__module__ = __name__  # as tracebacks show it
