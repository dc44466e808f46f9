"""Structured causes for changes to a switch's tables or forwarding mode.

State machines attach a cause to every change they report, and records and explanations pass it on unmodified.
The observations package converts causes to sentences and parses them back.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum, auto
from functools import lru_cache

from multicast_harness.net.wire.membership import Address


class CauseKind(Enum):
    """The event behind a change. Where a kind mentions a field of ``Cause``, that field is set."""

    UNKNOWN = auto()
    """The record contains no cause, or an unrecognised one, which is stored in ``text``."""

    # members
    REPORT = auto()
    """A member at ``address`` sent a report."""
    FAST_LEAVE = auto()
    """A member at ``address`` left, and fast leave is on."""
    LEAVE_UNANSWERED = auto()
    """No member answered the query that followed a leave."""
    SOURCE_UNANSWERED = auto()
    """No member answered the query about a source."""
    MEMBER_AGED = auto()
    """No report was received within the membership interval."""
    SOURCE_AGED = auto()
    """No report listed the source within the membership interval."""
    MEMBER_AGED_IN_TURN = auto()
    """Like MEMBER_AGED, but for Open vSwitch, which ages only the least recently reported group."""
    LAST_MEMBER_LEFT = auto()
    """Open vSwitch keeps an empty group until it reaches the head of the ageing queue."""
    SOURCES_NOT_KEPT = auto()
    """The switch was configured not to track sources."""

    # router ports and queriers
    QUERY = auto()
    """The querier at ``address`` sent a query."""
    PIM_HELLO = auto()
    """The router at ``address`` sent a PIM hello."""
    PIM_GOODBYE = auto()
    """The router at ``address`` sent a PIM hello whose hold time is 0."""
    CROWDED = auto()
    """The port has exceeded its group limit and now receives all groups."""
    CROWDED_NO_LONGER = auto()
    ROUTER_PORT_AGED = auto()
    """The port received no query within the router port interval."""
    PIM_NEIGHBOUR_AGED = auto()
    """No PIM hello was received within the hold time of the previous hello."""
    QUERIER_SILENT = auto()
    """No query was received from ``address`` within the other querier present interval."""
    QUERIERS_SILENT = auto()
    """No query was received from any querier within the other querier present interval."""
    QUERIER_STARTED = auto()
    QUERIER_STOPPED = auto()
    QUERIER_CONFIGURED = auto()

    # the whole switch
    SWITCH_STARTED = auto()
    SWITCH_RESTARTED = auto()
    SNOOPING_SWITCHED_ON = auto()
    SNOOPING_SWITCHED_OFF = auto()
    VLAN_SNOOPING_CHANGED = auto()
    """A Linux bridge changed between shared and per-VLAN snooping state, which clears its tables."""
    TABLE_OVERFLOWED = auto()
    """More groups were reported than the table holds, so the switch stopped snooping."""
    CONFIGURED = auto()
    """The change follows from the switch configuration."""
    PORT_DOWN = auto()
    """The link at ``port`` went down."""
    PORT_UP = auto()
    """The link at ``port`` came up."""

    # the forwarding mode
    SNOOPING_OFF = auto()
    TOPOLOGY_CHANGED = auto()
    """All multicast is flooded until ``queries`` more general queries have been seen."""
    QUERIER_KNOWN = auto()
    """The switch prunes multicast because it knows the querier at ``address``."""
    NO_QUERIER_KNOWN = auto()
    """All multicast is flooded until the switch knows a querier."""
    FIRST_QUERY = auto()
    """All multicast is flooded while hosts have time to answer the first query."""
    ROUTER_PORT_KNOWN = auto()
    NO_ROUTER_PORT_KNOWN = auto()
    """Unregistered groups flood until the switch knows a router port."""

    # real switches
    READ_FROM_LINUX_BRIDGE = auto()
    """The change was read from the Linux bridge's tables, which do not record a cause."""
    READ_FROM_OPEN_VSWITCH = auto()
    """The change was read from Open vSwitch's tables, which do not record a cause."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Cause:
    """The kind of event behind a change, with the details that apply to that kind."""

    kind: CauseKind
    address: str = ""
    port: str = ""
    queries: int = 0
    text: str = ""
    vlan: int = 0
    """The VLAN in which the message arrived, if that is another VLAN of a bridge with shared state."""


@lru_cache(maxsize=64)
def caused_by(kind: CauseKind, address: Address) -> Cause:
    """Return a cause that refers to a device. Cached, because one query passes through many switches."""
    return Cause(kind=kind, address=str(address))


NO_CAUSE = Cause(kind=CauseKind.UNKNOWN)
"""Placeholder for a change with no known cause."""
UNEXPLAINED = frozenset({CauseKind.READ_FROM_LINUX_BRIDGE, CauseKind.READ_FROM_OPEN_VSWITCH})
"""Causes for real switches, which expose their tables but not the reasons for changes."""
