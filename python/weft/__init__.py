"""Data that is written in many places at once. Every member accepts writes, and all end up with the same data.

    with weft.open("robot7", join="tls://hub:7411", secret="cluster.secret") as r:
        r.counter("visits").increment()
        r["task:7"] = {"state": "done", "by": "r2d2"}

The manual: docs/python.md."""
from . import _errors, _native, _values
from ._area import Area, Batch
from ._collection import Collection
from ._errors import (BoundExceeded, Closed, Error, InvalidArgument, Locked, NotFound, NotHeld, NotHereYet, Outdated,
                      TimedOut, WrongType)
from ._objects import Counter, List, Map, Set, Text
from ._replica import Replica, open
from ._sql import Connection, Cursor
from ._waiting import Change, Watch

__all__ = ["Area", "Batch", "BoundExceeded", "Change", "Closed", "Collection", "Connection", "Counter", "Cursor",
           "Error", "InvalidArgument", "List", "Locked", "Map", "NotFound", "NotHeld", "NotHereYet", "Outdated",
           "Replica", "Set", "Text", "TimedOut", "Watch", "WrongType", "open"]
__version__ = _native.set_up(_values.decode, _errors.raise_error)
apilevel, paramstyle, threadsafety = "2.0", "qmark", 2  # of the DB-API

for _kind in (Error, *Error.__subclasses__()):
    _kind.__module__ = __name__  # as tracebacks show it
