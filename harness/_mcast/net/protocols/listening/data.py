"""Convert the passive listener's events and summaries to JSON-compatible objects keyed by field name.

IP addresses become strings, MAC addresses are written with colons, and protocols become their lowercase
names. Infinity, which JSON cannot represent, becomes null.
"""

from __future__ import annotations

import math
from dataclasses import fields, is_dataclass
from enum import Enum
from ipaddress import IPv4Address, IPv6Address

from .events import (
    Event,
    GroupLeft,
    GroupReported,
    MalformedReceived,
    MembershipExpired,
    QuerierChanged,
    QuerierTimedOut,
    QueryReceived,
    RouterSeen,
    StreamStarted,
)
from .summary import ListenerSummary

Data = str | int | float | bool | None | list["Data"] | dict[str, "Data"]

_EVENT_NAMES: dict[type[Event], str] = {
    QueryReceived: "query-heard",
    QuerierChanged: "querier-changed",
    QuerierTimedOut: "nobody-asks",
    GroupReported: "reported",
    GroupLeft: "left",
    MembershipExpired: "ran-out",
    RouterSeen: "router-heard",
    StreamStarted: "data-began",
    MalformedReceived: "damaged-heard",
}
"""Maps each listener event class to the value of the ``event`` key in the JSON output.

These values are part of the JSON format and must not change.
"""


def event_to_data(event: Event) -> dict[str, Data]:
    """Convert a listener event to a JSON-compatible dictionary.

    The ``event`` key contains the event type, for example ``query-heard``.
    """
    return {"event": _EVENT_NAMES[type(event)], **_fields(event)}


def summary_to_data(summary: ListenerSummary) -> dict[str, Data]:
    """Convert a listener's summary to a JSON-compatible dictionary.

    The ``event`` key has the value ``summary``, so that the summary can be appended to a stream of events.
    """
    return {
        "event": "summary",
        "querier_heard": summary.saw_querier,
        **_fields(summary),
        "flooded": [_to_data(stream) for stream in summary.flooded],
    }


def _fields(value: object) -> dict[str, Data]:
    assert is_dataclass(value)
    return {field.name: _to_data(getattr(value, field.name)) for field in fields(value)}


def _to_data(value: object) -> Data:
    plain: Data
    match value:
        case None | bool() | int() | str():
            plain = value
        case float():
            plain = round(value, 6) if math.isfinite(value) else None
        case Enum():
            plain = str(value.value)
        case IPv4Address() | IPv6Address():
            plain = str(value)
        case bytes():
            plain = value.hex(":")
        case tuple():
            plain = [_to_data(item) for item in value]
        case _:
            plain = _fields(value)
    return plain
