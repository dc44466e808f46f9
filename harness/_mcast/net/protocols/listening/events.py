"""The events that the passive multicast listener emits, each with a timestamp, protocol and VLAN.

The field names also appear in the JSON output. ``at_s`` is in seconds since listening started. ``here`` is
true for outgoing frames, which come from the local host or from a guest behind the monitored interface.
"""

from __future__ import annotations

from dataclasses import dataclass

from _mcast.net.wire.membership import Address, Query
from ..dialect import Dialect
from .frames import Vlans


@dataclass(frozen=True, slots=True, kw_only=True)
class ListenerEvent:
    """The fields common to all events."""

    at_s: float
    dialect: Dialect
    vlans: Vlans = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class QueryReceived(ListenerEvent):
    """An event for a received IGMP or MLD query.

    If the previous querier had timed out, ``silence_s`` is the time since the last general query.
    """

    source: Address
    mac: bytes
    query: Query
    here: bool = False
    heeded: bool = True
    faults: tuple[str, ...] = ()
    silence_s: float | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class QuerierChanged(ListenerEvent):
    """An event for a change of the elected querier.

    ``before`` or ``after`` is None if there is no querier.
    """

    before: Address | None
    after: Address | None
    why: str


@dataclass(frozen=True, slots=True, kw_only=True)
class QuerierTimedOut(ListenerEvent):
    """No general query was received within the other querier present interval, ``for_s``."""

    for_s: float
    last_s: float | None
    """The time of the last general query, or None if no general query has been received."""


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupReported(ListenerEvent):
    """An event for a host's membership report for a group.

    ``sources`` is the host's source list, or None for all sources. ``again`` is true for a repeated report.
    """

    group: Address
    host: Address
    version: int
    sources: tuple[Address, ...] | None = None
    here: bool = False
    again: bool = False
    faults: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupLeft(ListenerEvent):
    """A host left a group."""

    group: Address
    host: Address
    here: bool = False
    faults: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class MembershipExpired(ListenerEvent):
    """An event for a group membership that expired after ``for_s`` seconds without a report.

    ``asked`` is true if a query was seen during that time.
    """

    group: Address
    host: Address
    last_s: float
    for_s: float
    asked: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class RouterSeen(ListenerEvent):
    """An event for a router's first PIM hello, or for a PIM goodbye, which is a hello whose ``hold_time_s``
    is 0.
    """

    router: Address
    hold_time_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class StreamStarted(ListenerEvent):
    """An event for the first data packet from a source to a group.

    ``asked`` is whether this host is a member of the group, or None if that is unknown.
    """

    group: Address
    source: Address
    port: int | None
    asked: bool | None
    here: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class MalformedReceived(ListenerEvent):
    """An event for a malformed message. It is emitted only once for each kind of error."""

    why: str
    mac: bytes


Event = (
    QueryReceived
    | QuerierChanged
    | QuerierTimedOut
    | GroupReported
    | GroupLeft
    | MembershipExpired
    | RouterSeen
    | StreamStarted
    | MalformedReceived
)
