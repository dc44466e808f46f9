"""Why a line of a switch's tables came or went, or why the switch forwards otherwise: data, not words.

Machines put a cause into each change that they report, and records and explanations pass it on as it is. Its
sentence is made, and read again, in ``observations/causes.py``.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum, auto
from functools import lru_cache

from multicast_harness.wire.membership import Address


class CauseKind(Enum):
    """What happened. Kinds that name a fact of ``Cause`` have it."""

    UNKNOWN = auto()
    """A record says nothing, or ``text``, which is no sentence of this harness."""

    # members
    REPORT = auto()
    """A member at ``address`` reported."""
    FAST_LEAVE = auto()
    """A member at ``address`` left, and fast leave is on."""
    LEAVE_UNANSWERED = auto()
    """No member answered the query that followed a leave."""
    SOURCE_UNANSWERED = auto()
    """No member answered the query about a source."""
    MEMBER_AGED = auto()
    """No report came for the membership interval."""
    SOURCE_AGED = auto()
    """No report named a source for the membership interval."""
    MEMBER_AGED_IN_TURN = auto()
    """As MEMBER_AGED, in Open vSwitch, where only the group that waited longest is looked at."""
    LAST_MEMBER_LEFT = auto()
    """Open vSwitch keeps a group without members until its turn comes."""
    SOURCES_NOT_KEPT = auto()
    """The switch was set to keep no sources."""

    # router ports and queriers
    QUERY = auto()
    """The querier at ``address`` sent a query."""
    PIM_HELLO = auto()
    """The router at ``address`` sent a PIM hello."""
    PIM_GOODBYE = auto()
    """The router at ``address`` sent a PIM hello whose hold time is 0."""
    CROWDED = auto()
    """The port has more groups than the switch tells apart there."""
    CROWDED_NO_LONGER = auto()
    ROUTER_PORT_AGED = auto()
    """No query came in at the port for the router port interval."""
    PIM_NEIGHBOUR_AGED = auto()
    """No PIM hello came for the hold time of the last."""
    QUERIER_SILENT = auto()
    """No query of ``address`` came for the other querier present interval."""
    QUERIERS_SILENT = auto()
    """No query of any querier came for the other querier present interval."""
    QUERIER_STARTED = auto()
    QUERIER_STOPPED = auto()
    QUERIER_CONFIGURED = auto()

    # the whole switch
    SWITCH_STARTED = auto()
    SWITCH_RESTARTED = auto()
    SNOOPING_SWITCHED_ON = auto()
    SNOOPING_SWITCHED_OFF = auto()
    TABLE_OVERFLOWED = auto()
    """More groups were reported than the table holds, so the switch stopped snooping."""
    CONFIGURED = auto()
    """A setting of the switch says so."""
    PORT_DOWN = auto()
    """The link at ``port`` went down."""
    PORT_UP = auto()
    """The link at ``port`` came up."""

    # the forwarding mode
    SNOOPING_OFF = auto()
    TOPOLOGY_CHANGED = auto()
    """Everything floods until ``queries`` more general queries have passed."""
    QUERIER_KNOWN = auto()
    """The switch prunes, since it knows the querier at ``address``."""
    NO_QUERIER_KNOWN = auto()
    """Everything floods until the switch knows a querier."""
    FIRST_QUERY = auto()
    """Everything floods while hosts may answer the first query."""
    ROUTER_PORT_KNOWN = auto()
    NO_ROUTER_PORT_KNOWN = auto()
    """Unregistered groups flood until the switch knows a router port."""

    # genuine switches
    READ_FROM_LINUX_BRIDGE = auto()
    """The tables of the kernel's bridge were read, and do not say why they changed."""
    READ_FROM_OPEN_VSWITCH = auto()
    """The tables of Open vSwitch were read, and do not say why they changed."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Cause:
    """What happened, with the facts that its kind names."""

    kind: CauseKind
    address: str = ""
    port: str = ""
    queries: int = 0
    text: str = ""


@lru_cache(maxsize=64)
def caused_by(kind: CauseKind, address: Address) -> Cause:
    """A cause that names a device. One query is the same cause in every switch that it passes."""
    return Cause(kind=kind, address=str(address))


NO_CAUSE = Cause(kind=CauseKind.UNKNOWN)
"""Nobody says why."""
UNEXPLAINED = frozenset({CauseKind.READ_FROM_LINUX_BRIDGE, CauseKind.READ_FROM_OPEN_VSWITCH})
"""Genuine switches show what their tables hold, and not why that changed."""
