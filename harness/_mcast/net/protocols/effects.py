"""The actions (effects) that a protocol state machine asks its caller to perform.

A state machine takes frames and timestamps and returns an ordered list of effects. It never sends, waits or
reads a clock itself. The same effects drive both the model and a real lab, where frames go to sockets and
table changes go to the switch's data plane.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum

from ..wire.membership import Address
from .causes import TableChangeCause


@dataclass(frozen=True, slots=True, kw_only=True)
class Send:
    """A request to transmit an Ethernet frame on a port."""

    port: str
    frame: bytes


class SnoopingTable(Enum):
    """The user-visible tables of a snooping switch."""

    MEMBER = "member"
    ROUTER_PORT = "router-port"
    QUERIER = "querier"


class FilterMode(Enum):
    """The mode of a source filter: its sources are either the only ones accepted or the only ones blocked."""

    INCLUDE = "include"
    EXCLUDE = "exclude"


@dataclass(frozen=True, slots=True, kw_only=True)
class SourceFilter:
    """The sources from which a port receives a group (RFC 9776 section 6.2).

    ``sources`` is sorted. EXCLUDE with no sources accepts every source, and is the only filter that IGMPv1,
    IGMPv2 and MLDv1 can express.
    """

    mode: FilterMode = FilterMode.EXCLUDE
    sources: tuple[Address, ...] = ()

    def passes(self, source: Address) -> bool:
        """Return whether the filter accepts traffic from this source."""
        return (source in self.sources) == (self.mode is FilterMode.INCLUDE)

    def __str__(self) -> str:
        """Format the source filter as ``include 10.77.0.3 10.77.0.4`` or ``exclude 10.77.0.3``.

        Return an empty string if the filter accepts all sources.
        """
        if self.mode is FilterMode.EXCLUDE and not self.sources:
            return ""
        return " ".join((self.mode.value, *map(str, self.sources)))


ANY_SOURCE = SourceFilter()


@dataclass(frozen=True, slots=True, kw_only=True)
class TableChange:
    """The addition or removal of an entry in a snooping table. ``present`` is true for an addition.

    In the MEMBER table, ``port`` starts or stops receiving ``group`` from the sources that ``filter``
    accepts. A changed filter is reported as another addition. An empty port means that ``group`` counts as
    registered although the group has no members (Open vSwitch).

    In the ROUTER_PORT table, ``port`` becomes or ceases to be a multicast router port.

    In the QUERIER table, ``address`` becomes or ceases to be the querier known to the switch. If the switch
    itself is the querier, ``address`` is the switch's own address and ``port`` is empty.
    """

    table: SnoopingTable
    present: bool
    port: str = ""
    group: Address | None = None
    address: Address | None = None
    filter: SourceFilter = ANY_SOURCE
    cause: TableChangeCause


class Unregistered(Enum):
    """The forwarding policy of a switch for unregistered groups, which are groups outside 224.0.0.0/24
    without members.
    """

    FLOOD = "flood"
    ROUTER_PORTS = "router-ports"
    DROP = "drop"


@dataclass(frozen=True, slots=True, kw_only=True)
class ForwardingMode:
    """The switch-wide rules for forwarding multicast, which apply in addition to the member table.

    If ``snooping`` is false, all multicast is flooded to every port. Otherwise, groups are forwarded to their
    member ports and to router ports, and ``unregistered`` applies to groups without members.
    """

    snooping: bool
    unregistered: Unregistered
    cause: TableChangeCause


@dataclass(frozen=True, slots=True, kw_only=True)
class MessageSeen:
    """A log entry for an IGMP message that the switch received or sent.

    No action is required from the caller.

    ``what`` is "query", "group query", "report v1", "report v2", "report v3" or "leave". If ``sent`` is true,
    the switch originated the message and ``port`` is empty. Otherwise the message arrived on ``port``.
    """

    what: str
    port: str
    source: Address
    group: Address | None
    sent: bool = False
    max_response_s: float = 0.0


Effect = Send | TableChange | ForwardingMode | MessageSeen
