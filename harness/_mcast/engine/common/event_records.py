"""Converts probe program events to run records, for the event types that map to exactly one record.

This module has no side effects.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, fields
from typing import Any

from _mcast.analysis.observations.model import Record, ToolOutputLine, ToolStatistics
from _mcast.net.protocols.probes.program import Event, OutputLine, PeerStatistics
from _mcast.net.wire.membership import Address


@dataclass(frozen=True, slots=True, kw_only=True)
class EventContext:
    """The time, tool and host of an event. ``name`` maps an address to a host name."""

    at_s: float
    tool: int
    host: str
    name: Callable[[Address], str]


def _output_line(event: OutputLine, when: EventContext) -> Record:
    return ToolOutputLine(at_s=when.at_s, tool=when.tool, host=when.host, text=event.text, error=event.error)


def _figures(event: PeerStatistics, when: EventContext) -> Record:
    return ToolStatistics(
        at_s=when.at_s,
        tool=when.tool,
        host=when.host,
        peer=when.name(event.peer),
        cast=event.cast.value,
        sent=event.sent,
        received=event.received,
        duplicates=event.duplicates,
        first=event.first,
        least_s=event.least_s,
        mean_s=event.mean_s,
        most_s=event.most_s,
        deviation_s=event.deviation_s,
    )


RecordConverter = Callable[[Any, EventContext], Record]
"""A function that converts a probe program's event to a run record."""


def with_same_fields(record_type: Callable[..., Record]) -> RecordConverter:
    """Return the converter for an event that has all fields of its record, except for the context."""

    def convert(event: Any, when: EventContext) -> Record:
        values = {field.name: getattr(event, field.name) for field in fields(event)}
        return record_type(at_s=when.at_s, tool=when.tool, host=when.host, **values)

    return convert


COMMON: Mapping[type[Event], RecordConverter] = {OutputLine: _output_line, PeerStatistics: _figures}
"""The functions that convert events to run records, for the event types that every probe tool can produce."""
