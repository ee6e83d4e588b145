"""weft's errors as exceptions."""
import builtins
import re
import sys
import threading
import warnings
from typing import NoReturn


class Error(Exception):
    """What weft refused, where and why. `code` names the kind, such as "disk_full"."""
    code = "io_failed"


class Warning(builtins.UserWarning):
    """A result may not be what was meant: a note of SQL, or an object that a listing leaves out."""


# The classes that PEP 249 prescribes.
class InterfaceError(Error):
    """A replica, connection or cursor is closed."""
    code = "closed"


class DatabaseError(Error):
    """Any error but an InterfaceError."""


class DataError(DatabaseError):
    """A value does not fit."""


class OperationalError(DatabaseError):
    """The state of the replica, its disk or its peers does not allow the call now."""


class IntegrityError(DatabaseError):
    """A write would break a bound."""


class InternalError(DatabaseError):
    """weft raises none."""


class ProgrammingError(DatabaseError):
    """A call is wrong."""
    code = "invalid_argument"


class NotSupportedError(DatabaseError):
    """weft does not have this part of the DB-API."""
    code = "invalid_argument"


class InvalidArgument(ProgrammingError, ValueError):
    """An argument, option or query is not valid."""
    code = "invalid_argument"


class WrongType(DataError, TypeError):
    """The object or value there has another type."""
    code = "wrong_type"
    _path: tuple[str, ...] | None = None  # in a record; empty if lists may leave that out, None if Python did not look


class NotFound(OperationalError, KeyError):
    """There is no such object, field, peer or file."""
    code = "not_found"

    def __str__(self) -> str:
        return Exception.__str__(self)


class Outdated(OperationalError):
    """What the write relies on has changed, or is not known yet."""
    code = "outdated"


class BoundExceeded(IntegrityError):
    """The write is beyond the rights of a bounded counter, or the bound of a rule."""
    code = "bound_exceeded"


class Closed(InterfaceError):
    """The replica is closed, or belongs to the process before a fork."""
    code = "closed"


class TimedOut(OperationalError, TimeoutError):
    """The time ran out. A change is not rolled back by that."""
    code = "timed_out"


class Locked(OperationalError):
    """The directory is open already."""
    code = "locked"


class WrongKey(OperationalError):
    """The key of an encrypted directory is missing or wrong, or the directory is not encrypted."""
    code = "wrong_key"


class NotHeld(OperationalError):
    """This member does not hold the area: see `Replica.hold`."""
    code = "not_held"


class NotHereYet(OperationalError):
    """The state of the peers has not come: see `Area.wait_until_synced`."""
    code = "not_here_yet"


class Forbidden(OperationalError):
    """A device has no grant for this, or devices cannot do it."""
    code = "forbidden"


_BY_CODE = {kind.code: kind for kind in (InvalidArgument, WrongType, NotFound, Outdated, BoundExceeded, Closed,
                                        TimedOut, Locked, NotHeld, NotHereYet, WrongKey, Forbidden)}
exiting = threading.Event()

OPTIONS = ("advertise archive buffer_bytes_max cluster dir_key expired_wait_s first hold http insecure_listen join "
           "device_key invitation keep_alive_s listen listen_devices log_bytes_max memory_bytes_max name "
           "new_cluster peer rejoin secret tls_ca tls_cert tls_key attachment_cache_bytes "
           "attachments_on_demand cache_bytes advertise_also trust_local_users").split()
_WORDS = {**{"--" + name.removesuffix("_s").replace("_", "-"): name + "=" for name in OPTIONS},
          "weft_open": "weft.open", "weft_serve": "Replica.serve", "weft_link": "Replica.link"}
_QUOTED_OR_WORD = re.compile(r"(?<!\w)'[^']*'|\bweft [a-z]+(?: [-\w]+)*|(?<![^ (])(--[a-z-]+|weft_[a-z]+)(?![\w/])")


def in_pythons_words(text: str) -> str:
    """Names options of `weft.open` where the library names flags of the program. Commands and quoted text stay."""
    return _QUOTED_OR_WORD.sub(lambda found: _WORDS.get(found[1], found[0]), text)


def warn(text: str) -> None:
    """Warns at the line of the program that has called weft."""
    level, frame = 1, sys._getframe()
    while frame.f_back is not None and frame.f_globals.get("__package__") == __package__:
        level, frame = level + 1, frame.f_back
    warnings.warn(text, Warning, level)


def raise_error(code: str, text: bytes) -> NoReturn:
    if exiting.is_set() and threading.current_thread().daemon:
        raise SystemExit  # ends the thread without a report
    error = _BY_CODE.get(code, OperationalError)(in_pythons_words(text.decode(errors="replace")))
    error.code = code
    raise error
