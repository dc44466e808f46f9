"""Facts that are parsed from the logs of cluster nodes: single events, and the log of one node."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from typing import ClassVar

from _mcast.text import count
from .cluster import Totem, TotemLogged
from .event_kinds import EventKind, LineOrder
from .observation import Fact
from .procedures import ProcedureStep
from .text import name_node, name_nodes

_TOTEM = {
    EventKind.RETRANSMIT: Totem.RETRANSMITS,
    EventKind.RECEIVE_FAILED: Totem.DEAF,
    EventKind.TOKEN_LOST: Totem.RING_LOST,
    EventKind.TOKEN_DELAYED: Totem.RING_LOST,
    EventKind.CANNOT_FORM: Totem.CANNOT_FORM,
    EventKind.LOOPBACK: Totem.LOOPBACK,
    EventKind.CONSENSUS_TIMEOUT: Totem.DISAGREES,
    EventKind.LINK_DOWN: Totem.LINK_DOWN,
    EventKind.PAUSE: Totem.BLOCKED,
}


@dataclass(frozen=True, slots=True, kw_only=True)
class LogEvent(Fact):
    """An event that the node ``where`` logged at the input line ``at``.

    ``time_s`` is in seconds since 1970, or None if the line has no date. An event can represent ``count``
    similar lines, the last of which was logged at ``last_s``. ``link`` is the number of a link or ring.

    ``peer``, ``members``, ``joined`` and ``left`` contain node IDs in a ``NodeLog``, and node names in a
    ``Timeline``. ``members`` is None if the log does not list the members. ``detail`` is a short value that
    depends on the kind, such as an address, a size or a duration, and is never free text from the input.
    In a ``Timeline``, ``planned`` marks the events of a clean shutdown or of a start-up. In a ``NodeLog``, it
    marks only a membership whose departed nodes sent a leave message.
    """

    kind: EventKind
    time_s: float | None = None
    last_s: float | None = None
    count: int = 1
    recoveries: int = 0
    """The number of times that a series of retransmit lists moved on to newer messages."""
    peer: str = ""
    link: int | None = None
    interface: str = ""
    detail: str = ""
    members: tuple[str, ...] | None = None
    joined: tuple[str, ...] = ()
    left: tuple[str, ...] = ()
    planned: bool = False

    @property
    def pause_s(self) -> float:
        """The duration of a scheduling pause. Only an event of the kind ``PAUSE`` has one."""
        return int(self.detail.partition(" ")[0] or 0) / 1000

    def describe(self) -> str:
        """Describe the event as a clause."""
        return describe_event(self)


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeLog(Fact):
    """The events that one input contains for the node ``where``, in chronological order.

    The lines cover the period from ``first_s`` to ``last_s``. ``collected_s`` is the time at which the log
    was collected, if it is known. ``utc_offset_s`` is None if the time zone is unknown; times then represent
    the node's local time as if it were UTC. ``has_year`` is False if the year is a placeholder.

    ``is_whole`` is False for an excerpt, in which the absence of a line proves nothing and every line is
    presumed to be relevant. ``omitted`` counts the older events that were dropped to limit memory use.
    ``order`` is the original order of the lines, and ``unreadable_line`` is the number of the first line
    whose timestamp could not be read.
    """

    subject: ClassVar[str] = "failures of links, members and quorum in the logs"

    events: tuple[LogEvent, ...] = field(default=(), hash=False, repr=False)
    steps: tuple[ProcedureStep, ...] = field(default=(), hash=False, repr=False)
    first_s: float | None = None
    last_s: float | None = None
    collected_s: float | None = None
    utc_offset_s: int | None = None
    has_year: bool = True
    is_whole: bool = False
    omitted: int = 0
    omitted_until_s: float = field(default=0.0, repr=False)
    """The time of the newest omitted event, or 0 if it has no date."""
    order: LineOrder = LineOrder.OLDEST_FIRST
    unreadable_line: int | None = None

    def describe(self) -> str:
        """Describe the log by its number of events."""
        total = sum(event.count for event in self.events) + self.omitted
        return f"{count(total, 'event')} for the timeline"


@dataclass(frozen=True, slots=True, kw_only=True)
class SuspendedCorosync(Fact):
    """A corosync process that exists but cannot run. ``how`` is one of the constants of this class."""

    subject: ClassVar[str] = "whether corosync is running"
    is_always_abnormal: ClassVar[bool] = True
    SIGNALLED: ClassVar[str] = "stopped by a signal"
    TRACED: ClassVar[str] = "stopped by a debugger"
    FROZEN: ClassVar[str] = "in a frozen cgroup"

    how: str

    def describe(self) -> str:
        """Describe how the process is suspended."""
        return f"the corosync process is {self.how}"


@dataclass(frozen=True, slots=True, kw_only=True)
class VrrpMasters(Fact):
    """A capture in which several routers advertise themselves as the master of one virtual router.

    ``senders`` holds the address and the priority of each router, highest priority first.
    """

    subject: ClassVar[str] = "VRRP masters"
    is_always_abnormal: ClassVar[bool] = True

    vrid: int
    senders: tuple[tuple[str, int], ...]
    interface: str = ""

    def describe(self) -> str:
        """Describe the competing masters and their virtual router."""
        routers = " and ".join(f"{address} with priority {priority}" for address, priority in self.senders)
        return f"{routers} keep advertising themselves as the master of virtual router {self.vrid}"


@dataclass(frozen=True, slots=True, kw_only=True)
class VrrpSoleSender(Fact):
    """An unfiltered capture in which all advertisements for a virtual router come from one address."""

    vrid: int
    sender: str

    def describe(self) -> str:
        """Name the sender and its virtual router."""
        return f"only {self.sender} advertises virtual router {self.vrid}"


def summarise_totem(events: Iterable[LogEvent]) -> tuple[TotemLogged, ...]:
    """Count the unplanned corosync events by node and kind. Each count cites the first matching log line."""
    first: dict[tuple[str, Totem], TotemLogged] = {}
    counts: dict[tuple[str, Totem], int] = {}
    for event in events:
        what = Totem.LEFT if event.left else _TOTEM.get(event.kind)
        if what is not None and not event.planned:
            key = (event.where, what)
            if key not in first:
                first[key] = TotemLogged(where=event.where, at=event.at, what=what)
            counts[key] = counts.get(key, 0) + event.count
    return tuple(replace(fact, times=counts[key]) for key, fact in first.items())


_TEMPLATES = {
    EventKind.LINK_DOWN: "{link}{to_peer} went down",
    EventKind.LINK_UP: "{link}{to_peer} came up",
    EventKind.LINK_CONFIGURED: "corosync configured {link}",
    EventKind.RELOADED: "corosync reloaded its configuration",
    EventKind.NO_LINKS: "{link}{to_peer} did not come up",
    EventKind.SOCKET_ERROR: "corosync could not set up a socket{detail}",
    EventKind.JOIN_LIMIT: "the kernel had no buffer space for corosync to join its multicast group",
    EventKind.MTU_BLACK_HOLE: "large packets{detail}{to_peer} on {link} were not acknowledged",
    EventKind.MTU_REDUCED: "the path MTU of {link}{to_peer} fell{detail}",
    EventKind.MTU_RAISED: "the path MTU of {link}{to_peer} rose{detail}",
    EventKind.MTU_RESET: "the path MTU of {link}{to_peer} was reset",
    EventKind.CRYPTO_ERROR: "corosync could not decrypt or authenticate a packet{detail}",
    EventKind.PACKET_REJECTED: (
        "corosync rejected a packet{detail} because the running node list lacks its sender"
    ),
    EventKind.FOREIGN_PACKET: "corosync received a packet{detail} in a foreign format",
    EventKind.WRONG_INTERFACE: "corosync received a packet{detail}",
    EventKind.SEND_FAILED: "corosync could not send a packet{to_peer}{detail}",
    EventKind.RETRANSMIT: "corosync requested the retransmission of lost messages",
    EventKind.RECEIVE_FAILED: "corosync failed to receive messages although the token arrived",
    EventKind.TOKEN_DELAYED: "the token was late{detail}",
    EventKind.TOKEN_LOST: "the token was lost",
    EventKind.CONSENSUS_TIMEOUT: "the nodes did not agree on a membership in time",
    EventKind.CANNOT_FORM: "corosync could not form a cluster",
    EventKind.LOOPBACK: "corosync was bound to a loopback address{detail}",
    EventKind.RING_REFORMED: "the ring re-formed with the same members",
    EventKind.MEMBER_FAILED: "{left} left without a leave message",
    EventKind.QUORUM_LOST: "quorum was lost",
    EventKind.QUORUM_GAINED: "the node became quorate",
    EventKind.QDEVICE_LOST: "the quorum device or its server was unreachable",
    EventKind.NOT_JOINED: "corosync started but did not find another node",
    EventKind.STARTED: "corosync started",
    EventKind.STOPPING: "corosync was stopped",
    EventKind.PEER_STOPPING: "{peer} was shut down",
    EventKind.EXITED: "corosync terminated abnormally{detail}",
    EventKind.CONFIG_ERROR: "corosync rejected its configuration{detail}",
    EventKind.PAUSE: "corosync was not scheduled{detail}",
    EventKind.BOOT: "the host booted",
    EventKind.HOST_STOPPING: "the host began to shut down",
    EventKind.SERVICE_ERROR: "a service that depends on corosync reported an error{detail}",
    EventKind.SERVICE_FAILED: "a service that depends on corosync failed{detail}",
    EventKind.NAME_UNRESOLVED: "pmxcfs could not resolve the node's name and did not start",
    EventKind.WATCHDOG_EXPIRED: "the watchdog expired, which resets the host",
    EventKind.FENCING: "the cluster manager was fencing {peer}{detail}",
    EventKind.VRRP_STARTED: "keepalived started",
    EventKind.VRRP_STOPPED: "keepalived stopped",
    EventKind.VRRP_RESIGNED: "keepalived resigned as the VRRP master{detail}",
    EventKind.VRRP_MASTER: "keepalived became the VRRP master{detail}",
    EventKind.VRRP_BACKUP: "keepalived became a VRRP backup{detail}",
    EventKind.VRRP_PREEMPTING: "keepalived prepared to replace a master with a lower priority{detail}",
    EventKind.VRRP_FAULT: "keepalived entered the fault state{detail}",
    EventKind.VRRP_INTERFACE_DOWN: "keepalived's interface {interface} went down",
    EventKind.VRRP_ADDRESS_LOST: "keepalived's interface {interface} lost its own address{detail}",
    EventKind.VRRP_INTERFACE_UP: "keepalived's interface {interface} came up",
    EventKind.VRRP_NO_ADDRESS: "keepalived had no source address for its advertisements",
    EventKind.VRRP_CHECK_FAILED: "keepalived's tracked {detail} failed",
    EventKind.VRRP_CHECK_PASSED: "keepalived's tracked {detail} passed",
    EventKind.VRRP_SEND_FAILED: "keepalived could not send an advertisement{detail}",
    EventKind.VRRP_CONFLICT: "keepalived received an advertisement from another master{detail}",
    EventKind.VRRP_REJECTED: "keepalived discarded an advertisement{detail}",
    EventKind.ADAPTER_HANG: "the adapter {interface}{detail} hung or timed out while transmitting",
    EventKind.ADAPTER_RESET: "the driver reset the adapter {interface}",
    EventKind.NETWORK_ERROR: "the kernel reported an error on {interface}{detail}",
    EventKind.CARRIER_LOST: "{interface} lost its carrier",
    EventKind.CARRIER_UP: "{interface} detected a carrier",
    EventKind.BOND_FAILOVER: "the bond {interface} changed its active members{detail}",
    EventKind.BOND_ERROR: "the bond {interface} reported an error{detail}",
    EventKind.BRIDGE_LOOP: "a bridge received one of its own frames on {interface}",
    EventKind.BAD_CHECKSUM: "the kernel discarded a UDP datagram with a bad checksum{detail}",
    EventKind.CONNTRACK_FULL: "the connection tracking table was full",
    EventKind.NEIGHBOUR_OVERFLOW: "the neighbour table overflowed",
    EventKind.OUT_OF_MEMORY: "the kernel ran out of memory and killed a process{detail}",
    EventKind.LOCKUP: "the kernel detected a stall{detail}",
    EventKind.PANIC: "the kernel panicked",
    EventKind.NETWORK_STOPPED: "{detail} began to reconfigure the network",
    EventKind.NETWORK_STARTED: "{detail} finished configuring the network",
    EventKind.ADDRESS_REMOVED: "{interface} lost an address{detail}",
    EventKind.ADDRESS_ADDED: "{interface} received an address{detail}",
    EventKind.TRANSFER_STARTED: "a {detail}{to_peer} started",
    EventKind.TRANSFER_ENDED: "a {detail} ended",
    EventKind.WARNING: "{detail} logged a possible problem that no rule evaluates",
}
_DETAILS = {
    EventKind.MTU_BLACK_HOLE: " of {}",
    EventKind.PAUSE: " for {}",
    **dict.fromkeys((EventKind.WARNING, EventKind.VRRP_CHECK_FAILED, EventKind.VRRP_CHECK_PASSED), "{}"),
    **dict.fromkeys(
        (
            EventKind.NETWORK_STOPPED,
            EventKind.NETWORK_STARTED,
            EventKind.TRANSFER_STARTED,
            EventKind.TRANSFER_ENDED,
        ),
        "{}",
    ),
    EventKind.ADAPTER_HANG: " with the {} driver",
    **dict.fromkeys((EventKind.MTU_REDUCED, EventKind.MTU_RAISED, EventKind.WRONG_INTERFACE), " {}"),
    **dict.fromkeys(
        (EventKind.CRYPTO_ERROR, EventKind.PACKET_REJECTED, EventKind.FOREIGN_PACKET), " from {}"
    ),
    **dict.fromkeys(
        (
            EventKind.VRRP_MASTER,
            EventKind.VRRP_BACKUP,
            EventKind.VRRP_RESIGNED,
            EventKind.VRRP_FAULT,
            EventKind.VRRP_CONFLICT,
        ),
        " for {}",
    ),
}
_RECOVERIES = frozenset(
    {
        EventKind.LINK_UP,
        EventKind.QUORUM_GAINED,
        EventKind.CARRIER_UP,
        EventKind.MTU_RAISED,
        EventKind.VRRP_INTERFACE_UP,
        EventKind.VRRP_CHECK_PASSED,
    }
)
_NEUTRAL = frozenset(
    {
        EventKind.STARTED,
        EventKind.BOOT,
        EventKind.VRRP_STARTED,
        EventKind.VRRP_STOPPED,
        EventKind.VRRP_RESIGNED,
        EventKind.VRRP_MASTER,
        EventKind.VRRP_BACKUP,
    }
    | {EventKind.VRRP_PREEMPTING, EventKind.RELOADED}
)


def describe_event(event: LogEvent) -> str:
    """Describe a log event as a clause, omitting the node that logged it and the time."""
    if event.kind is EventKind.MEMBERSHIP:
        text = _describe_membership(event)
    elif event.kind is EventKind.FENCING and not event.peer:
        text = "the node learnt that it was being fenced"
    elif event.kind is EventKind.ADAPTER_HANG and not event.interface:
        text = f"an adapter with the {event.detail} driver hung or timed out while transmitting"
    else:
        text = _TEMPLATES[event.kind].format(
            link="a link" if event.link is None else f"link {event.link}",
            peer=name_node(event.peer) or "a node",
            to_peer=f" to {name_node(event.peer)}" if event.peer else "",
            left=name_nodes(event.left),
            interface=event.interface or "an interface",
            detail=_DETAILS.get(event.kind, " ({})").format(event.detail) if event.detail else "",
        )
    return text + (f" ({event.count} times)" if event.count > 1 else "")


def _describe_membership(event: LogEvent) -> str:
    changes = [f"{name_nodes(event.left)} left"] if event.left else []
    if event.joined:
        changes.append("rejoined" if event.joined == event.left else f"{name_nodes(event.joined)} joined")
    text = " and ".join(changes) or "a new membership was formed"
    size = len(event.members or ())
    return text + (f"; the membership has {count(size, 'node')}" if size else "")


def classify_event(event: LogEvent) -> str:
    """Return the severity of a timeline event: "planned", "recovery", "info" or "fault"."""
    # A start also follows a crash or a reset, so only the stop before it can be called planned.
    if event.planned and event.kind not in {EventKind.STARTED, EventKind.BOOT}:
        return "planned"
    if event.kind is EventKind.MEMBERSHIP:
        return "fault" if event.left else "recovery" if event.joined else "info"
    return "recovery" if event.kind in _RECOVERIES else "info" if event.kind in _NEUTRAL else "fault"
