"""Structured causes for changes to a switch's tables or forwarding mode.

State machines attach a cause to every change that they report. Run records and explanations carry the cause
unmodified. The observations package converts causes to sentences and parses those sentences back into causes.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum, auto
from functools import lru_cache

from ..wire.membership import Address


class CauseKind(Enum):
    """The type of event that caused a change to a switch's tables or forwarding mode.

    The docstring of each enum member names the fields of ``TableChangeCause`` that are set for that
    type of event.
    """

    UNKNOWN = auto()
    """The cause is missing or not recognised. An unrecognised cause is stored in ``text``."""

    # members
    REPORT = auto()
    """A group member at ``address`` sent a membership report."""
    FAST_LEAVE = auto()
    """A group member at ``address`` left the group, and fast leave is enabled."""
    LEAVE_UNANSWERED = auto()
    """No member answered the query that followed a leave."""
    SOURCE_UNANSWERED = auto()
    """No member answered a group-and-source-specific query."""
    MEMBER_AGED = auto()
    """No report was received within the membership interval."""
    SOURCE_AGED = auto()
    """No membership report listed the multicast source within the membership interval."""
    MEMBER_AGED_IN_TURN = auto()
    """A membership timed out on Open vSwitch, which checks only the least recently reported group for expiry.

    This cause is the Open vSwitch equivalent of MEMBER_AGED.
    """
    LAST_MEMBER_LEFT = auto()
    """The last member of a group left.

    Open vSwitch keeps an empty group until the group reaches the head of the ageing queue.
    """
    SOURCES_NOT_KEPT = auto()
    """The switch is configured not to track multicast sources."""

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
    """A Linux bridge switched between bridge-wide and per-VLAN snooping, and therefore cleared its snooping
    tables.
    """
    TOPOLOGY_FLUSH = auto()
    """The spanning tree topology changed, so the switch removed its learned entries."""
    TABLE_OVERFLOWED = auto()
    """More groups were reported than the table holds, so the switch stopped snooping."""
    CONFIGURED = auto()
    """The table or forwarding mode changed because of the switch configuration."""
    PORT_DOWN = auto()
    """The link at ``port`` went down."""
    PORT_UP = auto()
    """The link at ``port`` came up."""

    # the forwarding mode
    SNOOPING_OFF = auto()
    TOPOLOGY_CHANGED = auto()
    """The spanning tree topology changed, so the switch floods all multicast for the next ``queries`` general
    queries.
    """
    QUERIER_KNOWN = auto()
    """The switch prunes multicast because it knows the querier at ``address``."""
    NO_QUERIER_KNOWN = auto()
    """All multicast is flooded until the switch knows a querier."""
    FIRST_QUERY = auto()
    """All multicast is flooded while hosts have time to answer the first query."""
    ROUTER_PORT_KNOWN = auto()
    NO_ROUTER_PORT_KNOWN = auto()
    """Unregistered groups are flooded until the switch learns a router port."""

    # real switches
    READ_FROM_LINUX_BRIDGE = auto()
    """The table change was observed in a Linux bridge, which does not record the cause."""
    READ_FROM_OPEN_VSWITCH = auto()
    """The table change was observed in Open vSwitch, which does not record the cause."""


@dataclass(frozen=True, slots=True, kw_only=True)
class TableChangeCause:
    """The cause of a change to a switch's tables or forwarding mode: the type of event and its details."""

    kind: CauseKind
    address: str = ""
    port: str = ""
    queries: int = 0
    text: str = ""
    vlan: int = 0
    """The VLAN of the message that caused a table change in a different VLAN, or 0 in all other cases.

    A message can affect other VLANs on a bridge whose VLANs share their snooping state.
    """


@lru_cache(maxsize=64)
def caused_by(kind: CauseKind, address: Address) -> TableChangeCause:
    """Return a ``TableChangeCause`` that refers to the device at ``address``.

    The result is cached, because one query passes through many switches.
    """
    return TableChangeCause(kind=kind, address=str(address))


NO_CAUSE = TableChangeCause(kind=CauseKind.UNKNOWN)
"""Placeholder for a change with no known cause."""
UNEXPLAINED = frozenset({CauseKind.READ_FROM_LINUX_BRIDGE, CauseKind.READ_FROM_OPEN_VSWITCH})
"""The cause kinds used for real switches, which expose their tables but not the reasons for changes."""
