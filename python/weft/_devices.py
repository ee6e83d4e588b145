"""What a member knows of its devices, and what a device knows of its own changes (docs/devices.md)."""
from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from typing import Any

from ._errors import InvalidArgument, in_pythons_words


@dataclass(frozen=True)
class Wait:
    """Why a member does not take a device's changes. `area` is empty if members refuse the device itself.

    `refusal` then says why: "revoked", "paused", "expired", "shut_out", "unknown", "twice" or "other"."""
    area: str
    code: str
    why: str
    refusal: str | None = None


@dataclass(frozen=True)
class Device:
    """A device of the cluster. `linked` and `waits` are what the asked member sees."""
    name: str
    read: list[str]
    write: list[str]
    until: datetime | None
    shut_out: str | None
    linked: bool
    waits: list[Wait]
    recovery: str | None = None  # after a restore: "unheard", "catching_up", "waits" or "healed"


@dataclass(frozen=True)
class VoidChange:
    """A change that a reset has left listed. `keys` says what it wrote, as a watch does."""
    id: str
    member: str
    why: str
    keys: list[dict[str, Any]]


def waits_from(answer: Mapping[str, Any]) -> list[Wait]:
    return [Wait(one["area"], one["code"], in_pythons_words(one["why"]), one["refusal"]) for one in answer["waits"]]


def device_from(answer: Mapping[str, Any]) -> Device:
    until = answer["until_ms"] and datetime.fromtimestamp(answer["until_ms"] / 1000, timezone.utc)
    return Device(answer["name"], answer["read"], answer["write"], until, answer["shut_out"], answer["linked"],
                  waits_from(answer), answer["recovery"])


def device_body(lists: Mapping[str, str | Iterable[str] | None], lifetime: float | timedelta | None,
                more: Mapping[str, Any]) -> dict[str, Any]:
    """The body of a request that adds or changes a device. One name counts as a list of one."""
    out = {name: [given] if isinstance(given, str) else list(given) for name, given in lists.items()
           if given is not None}
    if lifetime is None:
        return {**out, **more}
    seconds = lifetime.total_seconds() if isinstance(lifetime, timedelta) else lifetime
    if not seconds > 0:  # in the request, 0 means no end
        raise InvalidArgument(f"lifetime must be above 0, not {lifetime!r}; math.inf means no end")
    return {**out, **more, "for_ms": 0 if seconds == float("inf") else max(round(seconds * 1000), 1)}
