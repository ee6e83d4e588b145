"""Single values, between Python and the native module."""
import enum
import json
import math
import numbers
from collections.abc import Mapping, Set as AbstractSet
from contextlib import suppress
from datetime import datetime, timedelta, timezone
from typing import Any, NoReturn

TIME, JSON = 6, 8  # as in weft.h
SIMPLE = frozenset({str, int, float, bool, bytes, type(None)})
EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
MILLISECOND = timedelta(milliseconds=1)


def encode(value: Any) -> Any:
    """A simple value, or a pair of a kind and a simple value."""
    if type(value) in SIMPLE:
        return value
    if isinstance(value, enum.Enum):
        return encode(value.value)
    if isinstance(value, (str, int, float, bytes)):
        return value
    if isinstance(value, (bytearray, memoryview)):
        return bytes(value)
    if isinstance(value, datetime):
        if value.utcoffset() is None:
            raise ValueError(f"{value} has no time zone: give it one, as with .astimezone()")
        return TIME, (value - EPOCH) // MILLISECOND
    if isinstance(value, (list, tuple, dict)):
        return JSON, json.dumps(_for_json(value), ensure_ascii=False, allow_nan=False, separators=(",", ":"))
    if isinstance(value, numbers.Integral):
        return int(value)
    if getattr(value, "shape", None) == () and value.dtype.kind in "bf" and value.itemsize <= 8:  # of NumPy
        return value.item()
    hint = "put it into a collection" if hasattr(value, "__dataclass_fields__") else "convert it first"
    raise TypeError(f"weft cannot store a {type(value).__name__} as one value: {hint}")


def _for_json(value: Any) -> Any:
    if isinstance(value, (list, tuple)):
        return [_for_json(one) for one in value]
    if isinstance(value, dict):
        if not all(isinstance(name, str) for name in value):
            raise TypeError(f"the keys of a dict must be str: {list(value)!r:.80}")
        return {name: _for_json(one) for name, one in value.items()}
    out = encode(value)
    if isinstance(out, (bytes, tuple)):
        raise TypeError(f"a list is stored as JSON, which has no {type(value).__name__}: use .list(key)")
    if isinstance(out, int) and not -2**63 <= out < 2**64:
        raise OverflowError("an integer has more than 64 bits: store it as a str")
    return out


def needs_maps(value: Any) -> bool:
    """Whether a dict, or a list of dicts, has a field that JSON lacks: a set, a time, bytes or an endless number."""
    if isinstance(value, (list, tuple)):
        return all(isinstance(one, dict) for one in value) and any(map(needs_maps, value))
    return isinstance(value, dict) and any(
        isinstance(one, (AbstractSet, datetime, bytes, bytearray)) or needs_maps(one)
        or (isinstance(one, float) and not math.isfinite(one)) for one in value.values())


def for_maps(value: Any, path: tuple[str, ...], sets: list[tuple[str, ...]]) -> Any:
    """Such a value as the HTTP API writes it. Sets become arrays, and `sets` gets their paths."""
    if isinstance(value, dict):
        _for_json(dict.fromkeys(value))
        return {name: for_maps(one, (*path, name), sets) for name, one in value.items()}
    if isinstance(value, AbstractSet):
        sets.append(path)
        with suppress(TypeError):  # in the order in which it is stored, if its elements have one
            value = sorted(value)
        return list(map(to_http, value))
    if not isinstance(value, (list, tuple)):
        return to_http(value)
    if not needs_maps(value):
        return _for_json(value)
    return [for_maps(one, (*path, str(at)), sets) for at, one in enumerate(value)]


def decode(kind: int, content: Any) -> Any:
    if kind == TIME:
        return EPOCH + content * MILLISECOND
    return json.loads(content) if kind == JSON else set(map(_hashable, content))


def _hashable(value: Any) -> Any:
    return tuple(map(_hashable, value)) if isinstance(value, list) else frozen(value)


def to_http(value: Any) -> Any:
    """A value as the HTTP API writes it."""
    if isinstance(value, Mapping):
        return {name: to_http(one) for name, one in value.items()}
    if isinstance(value, (list, tuple)):
        return list(map(to_http, value))
    out = encode(value)
    if isinstance(out, tuple):
        return {"time": out[1]} if out[0] == TIME else json.loads(out[1])
    if isinstance(out, float) and not math.isfinite(out):
        return {"real": repr(float(out))}
    return {"bytes": out.hex()} if isinstance(out, bytes) else out


def from_http(value: Any) -> Any:
    """The reverse of `to_http`, for a single value."""
    content: Any
    tag, content = next(iter(value.items())) if isinstance(value, dict) and len(value) == 1 else ("", None)
    if tag == "time" and isinstance(content, int):
        return decode(TIME, content)
    if tag == "real" and content in ("nan", "inf", "-inf"):
        return float(content)
    with suppress(ValueError, TypeError):
        if tag == "bytes":
            return bytes.fromhex(content)
    return value


def frozen(value: Any) -> Any:
    """A copy that refuses changes, which would not be stored."""
    if isinstance(value, list):
        return FrozenList(map(frozen, value))
    if isinstance(value, dict):
        return FrozenDict({name: frozen(one) for name, one in value.items()})
    return frozenset(value) if isinstance(value, set) else value


def _refuse(*arguments: Any, **named: Any) -> NoReturn:
    raise TypeError("this is a copy, so the change would not be stored: assign a whole new value")


class FrozenList(list[Any]):
    append = extend = insert = pop = remove = clear = sort = reverse = _refuse
    __setitem__ = __delitem__ = __imul__ = _refuse

    def __iadd__(self, more: Any) -> Any:  # type: ignore[misc]
        return FrozenList([*self, *more])

    def __reduce__(self) -> Any:
        return list, (list(self),)


class FrozenDict(dict[str, Any]):
    update = pop = popitem = clear = setdefault = __setitem__ = __delitem__ = __ior__ = _refuse

    def __hash__(self) -> int:  # type: ignore[override]
        return hash(frozenset(self))

    def __reduce__(self) -> Any:
        return dict, (dict(self),)
