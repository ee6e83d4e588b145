"""weft's errors as exceptions."""
import threading
from typing import NoReturn


class Error(Exception):
    """What weft refused, where and why. `code` names the kind, such as "disk_full"."""
    code = "io_failed"


class InvalidArgument(Error, ValueError):
    """An argument, option or query is not valid."""
    code = "invalid_argument"


class WrongType(Error, TypeError):
    """The object or value there has another type."""
    code = "wrong_type"


class NotFound(Error, KeyError):
    """There is no such object, field, peer or file."""
    code = "not_found"

    def __str__(self) -> str:
        return Exception.__str__(self)


class Outdated(Error):
    """What the write relies on has changed, or is not known yet."""
    code = "outdated"


class BoundExceeded(Error):
    """The write is beyond the rights of a bounded counter, or the bound of a rule."""
    code = "bound_exceeded"


class Closed(Error):
    """The replica is closed, or belongs to the process before a fork."""
    code = "closed"


class TimedOut(Error, TimeoutError):
    """The time ran out. A change is not rolled back by that."""
    code = "timed_out"


class Locked(Error):
    """The directory is open already."""
    code = "locked"


class NotHeld(Error):
    """This member does not hold the area: see `Replica.hold`."""
    code = "not_held"


class NotHereYet(Error):
    """The state of the peers has not come: see `Area.wait_until_synced`."""
    code = "not_here_yet"


_BY_CODE = {kind.code: kind for kind in Error.__subclasses__()}
exiting = threading.Event()


def raise_error(code: str, text: bytes) -> NoReturn:
    if exiting.is_set() and threading.current_thread().daemon:
        raise SystemExit  # ends the thread without a report
    error = _BY_CODE.get(code, Error)(text.decode(errors="replace"))
    error.code = code
    raise error
