"""Facts about the running state of a Linux host: interfaces, routes, counters and its corosync daemon.

A field is None or empty if the output that the fact came from does not show the value.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import ClassVar

from _mcast.text import count
from ..model.hosts import HostInterface
from .observation import Fact

CAPACITY_SETTINGS = ("rmem_default", "rmem_max", "nf_conntrack_count", "nf_conntrack_max")
"""The kernel settings that show whether a buffer or table can be too small."""

_INTERFACES = "interfaces, bridges and bonds"
_COUNTERS = "error and drop counters"
_ROUTES = "routes and neighbour entries"


def _listed(pairs: tuple[tuple[str, int], ...]) -> str:
    return ", ".join(f"{name} {number}" for name, number in pairs)


@dataclass(frozen=True, kw_only=True)
class Interface(HostInterface, Fact):
    """The state of a network interface.

    ``duplicates`` lists the addresses for which duplicate address detection failed.
    """

    subject: ClassVar[str] = _INTERFACES

    duplicates: tuple[str, ...] = ()
    carrier_changes: int | None = None
    altnames: tuple[str, ...] = field(default=(), repr=False)
    max_mtu: int = field(default=0, repr=False)

    @property
    def state(self) -> str:
        """The state as a phrase: "is up", "has no carrier" or "is down"."""
        return "is up" if self.is_working else "has no carrier" if self.is_enabled else "is down"

    def describe(self) -> str:
        """Describe the interface's state, its VLAN, and the bridge or bond to which it belongs."""
        text = f"{self.name} {self.state}"
        text += f", VLAN {self.vlan} on {self.parent or 'its parent'}" if self.vlan is not None else ""
        return text + (f", member of {self.master}" if self.master else "")


@dataclass(frozen=True, slots=True, kw_only=True)
class ConfiguredInterface(Fact):
    """An interface that the configuration files of a host bring up at boot.

    ``members`` are the ports of a bridge or the members of a bond. ``port_vlans`` are the VLANs of the
    interface as a port of a VLAN-aware bridge. ``bond_mode`` is empty unless the files specify the mode.
    """

    name: str
    kind: str = ""
    members: tuple[str, ...] = ()
    parent: str = ""
    vlan: int | None = None
    mtu: int | None = None
    addresses: tuple[str, ...] = ()
    port_vlans: tuple[int, ...] = field(default=(), repr=False)
    depends_on_dhcp: bool = field(default=False, repr=False)
    has_querier: bool = field(default=False, repr=False)
    bond_mode: str = field(default="", repr=False)

    def describe(self) -> str:
        """Describe the kind of the interface and the interfaces below it."""
        text = f"{self.name} is configured" + (f" as a {self.kind}" if self.kind else "")
        lower = ", ".join(self.members) or self.parent
        return f"{text} on {lower}" if lower else text


class ErrorKind(Enum):
    """The event that an error counter counts. RECEIVE is a total, which can include other kinds."""

    COLLISION = auto()
    TRANSMIT = auto()
    OVERRUN = auto()
    CORRUPTION = auto()
    RECEIVE = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class InterfaceCounters(Fact):
    """An interface's received and sent packet counts, and its non-zero error counters.

    ``errors`` counts corrupted frames and frames missed because the adapter's buffers were full. ``discards``
    counts frames that were dropped for other reasons, which can be deliberate. ``events`` counts link
    failures and transmit timeouts.
    """

    subject: ClassVar[str] = _COUNTERS

    interface: str
    received: int | None = None
    sent: int | None = None
    errors: tuple[tuple[str, int], ...] = ()
    discards: tuple[tuple[str, int], ...] = ()
    events: tuple[tuple[str, int], ...] = field(default=(), repr=False)
    error_kinds: Mapping[str, ErrorKind] = field(default_factory=dict, repr=False, compare=False)

    def error_kind(self, name: str) -> ErrorKind:
        """Return the kind of one of the counters in ``errors``."""
        return self.error_kinds.get(name, ErrorKind.RECEIVE)

    @property
    def damaged(self) -> int:
        """The number of corrupted frames received. Totals can include overruns, which are subtracted."""
        counts = {kind: [0] for kind in ErrorKind}
        for name, number in self.errors:
            counts[self.error_kind(name)].append(number)
        return max(
            *counts[ErrorKind.CORRUPTION], max(counts[ErrorKind.RECEIVE]) - sum(counts[ErrorKind.OVERRUN])
        )

    def describe(self) -> str:
        """List the non-zero counters."""
        counts = (*self.errors, *self.discards, *self.events)
        return f"{self.interface}: {_listed(counts) or 'no errors or drops'}"


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkMode(Fact):
    """The negotiated speed and duplex mode of an adapter, and whether it detects a link.

    ``advertised_mbit`` and ``partner_mbit`` are the highest speeds that the two ends advertise.
    """

    subject: ClassVar[str] = _INTERFACES

    interface: str
    speed_mbit: int | None = None
    half_duplex: bool = False
    detected: bool | None = None
    advertised_mbit: int | None = field(default=None, repr=False)
    partner_mbit: int | None = field(default=None, repr=False)

    def describe(self) -> str:
        """Describe the link speed and duplex mode."""
        if self.detected is False:
            return f"{self.interface} detects no link"
        speed = f"{self.speed_mbit} Mbit/s" if self.speed_mbit else "an unknown speed"
        return f"{self.interface} runs at {speed}" + (", half duplex" if self.half_duplex else "")


@dataclass(frozen=True, slots=True, kw_only=True)
class BridgePort(Fact):
    """The spanning tree state of a port of a Linux bridge, and the settings that restrict its forwarding."""

    subject: ClassVar[str] = _INTERFACES

    interface: str
    bridge: str
    state: str
    isolated: bool = False
    locked: bool = False
    floods_multicast: bool = True

    def describe(self) -> str:
        """Describe the port's spanning tree state and forwarding restrictions."""
        limits = (
            ("isolated", self.isolated),
            ("locked", self.locked),
            ("mcast_flood off", not self.floods_multicast),
        )
        parts = [self.state, *(name for name, applies in limits if applies)]
        return f"port {self.interface} of {self.bridge} is {', '.join(parts)}"


@dataclass(frozen=True, slots=True, kw_only=True)
class BridgeVlans(Fact):
    """The VLANs of a bridge port, or of the bridge itself, as (first, last) ranges."""

    subject: ClassVar[str] = _INTERFACES

    interface: str
    vlans: tuple[tuple[int, int], ...]
    untagged: tuple[tuple[int, int], ...] = ()
    pvid: int | None = None

    def carries(self, vlan: int) -> bool:
        """Return whether the port is a member of a VLAN."""
        return any(first <= vlan <= last for first, last in self.vlans)

    def untags(self, vlan: int) -> bool:
        """Return whether frames of a VLAN leave the port without a tag."""
        return any(first <= vlan <= last for first, last in self.untagged)

    def describe(self) -> str:
        """List the first few VLAN ranges."""
        ranges = [str(first) if first == last else f"{first}-{last}" for first, last in self.vlans[:8]]
        more = ", ..." if len(ranges) < len(self.vlans) else ""
        return f"{self.interface} carries " + (f"VLAN {', '.join(ranges)}{more}" if ranges else "no VLAN")


@dataclass(frozen=True, slots=True, kw_only=True)
class BondMember:
    """A member link of a bond. ``has_partner`` is False if the link receives no LACP frames.

    ``is_distributing`` is False if LACP has not enabled the link in both directions. ``failures`` counts the
    link failures since the link joined the bond.
    """

    name: str
    is_up: bool
    aggregator: int | None = None
    has_partner: bool | None = None
    is_distributing: bool | None = field(default=None, repr=False)
    failures: int | None = field(default=None, repr=False)
    speed_mbit: int | None = field(default=None, repr=False)
    half_duplex: bool = field(default=False, repr=False)


UNKNOWN_BOND_MODE = "an unknown mode"


@dataclass(frozen=True, slots=True, kw_only=True)
class Bond(Fact):
    """The mode and the member links of a bond. ``aggregator`` is the ID of the active LACP aggregator."""

    subject: ClassVar[str] = _INTERFACES

    interface: str
    mode: str
    members: tuple[BondMember, ...]
    aggregator: int | None = None
    is_up: bool | None = field(default=None, repr=False)

    def describe(self) -> str:
        """List the members and their states."""
        members = ", ".join(f"{member.name} {'up' if member.is_up else 'down'}" for member in self.members)
        return f"{self.interface} ({self.mode}): {members or 'no members'}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Route:
    """A route. ``kind`` is its type, such as unicast or blackhole, and ``source`` its preferred source."""

    destination: str
    kind: str = "unicast"
    interfaces: tuple[str, ...] = ()
    gateway: str = ""
    source: str = ""
    table: str = "main"
    metric: int = 0
    mtu: int | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class RouteTable(Fact):
    """A listing of routes, without local and broadcast routes.

    ``version`` is the IP version whose main table is listed in full, or None if the listing may be an
    excerpt. ``all_tables`` means that the other tables are listed too.
    """

    subject: ClassVar[str] = _ROUTES

    routes: tuple[Route, ...]
    version: int | None = None
    all_tables: bool = False

    def describe(self) -> str:
        """Describe the routing table by its number of routes."""
        return count(len(self.routes), "route")


@dataclass(frozen=True, slots=True, kw_only=True)
class RouteLookup(Fact):
    """The route that ``ip route get`` printed for an address. ``is_local`` means that the host owns it."""

    subject: ClassVar[str] = "routes through overlay interfaces"

    address: str
    interface: str
    source: str = ""
    table: str = "main"
    is_local: bool = False

    def describe(self) -> str:
        """Name the interface that leads to the address."""
        return f"{self.address} is {'local' if self.is_local else f'routed through {self.interface}'}"


@dataclass(frozen=True, slots=True, kw_only=True)
class RoutingRule(Fact):
    """A policy routing rule other than the kernel's three default rules.

    ``action`` is lookup or a rejection such as prohibit. ``is_conditional`` means that the rule has selectors
    other than the source and destination addresses.
    """

    subject: ClassVar[str] = _ROUTES

    priority: int
    action: str
    table: str = ""
    source: str = ""
    destination: str = ""
    is_conditional: bool = False

    def describe(self) -> str:
        """Format the rule as ``ip rule`` prints it."""
        match = f"from {self.source or 'all'}" + (f" to {self.destination}" if self.destination else "")
        return f"rule {self.priority}: {match} {self.action} {self.table}".rstrip()


@dataclass(frozen=True, slots=True, kw_only=True)
class Neighbour(Fact):
    """An entry of the ARP or IPv6 neighbour table. ``state`` is that of ``ip neigh``, such as REACHABLE."""

    subject: ClassVar[str] = _ROUTES

    address: str
    interface: str
    state: str
    mac: str = ""

    def describe(self) -> str:
        """Describe the neighbour entry, including its MAC address and state."""
        return f"{self.address} on {self.interface}: {self.mac or 'no MAC address'}, {self.state.lower()}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Queue(Fact):
    """A root or ingress queueing discipline, its counters, and the loss and delay that netem adds."""

    subject: ClassVar[str] = _COUNTERS

    interface: str
    kind: str
    packets: int = 0
    drops: int = 0
    loss: float = 0.0
    delay_s: float = 0.0

    def describe(self) -> str:
        """Describe how many packets the qdisc passed and dropped."""
        return (
            f"the {self.kind} qdisc of {self.interface} passed {self.packets} packets and dropped "
            f"{self.drops}"
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class UdpCounters(Fact):
    """The number of UDP datagrams delivered since boot, and the number lost to receive buffer overflows.

    ``version`` is the IP version. Unless ``is_cumulative``, the counts may start at the last run of nstat.
    ``errors`` holds the non-zero counters of checksum errors and send buffer overflows.
    """

    subject: ClassVar[str] = _COUNTERS

    received: int | None
    overflows: int
    version: int = field(default=4, repr=False)
    is_cumulative: bool = field(default=True, repr=False)
    errors: tuple[tuple[str, int], ...] = field(default=(), repr=False)

    def describe(self) -> str:
        """Describe how many datagrams were delivered and lost."""
        received = "" if self.received is None else f"{self.received} datagrams received, "
        return f"UDP: {received}{self.overflows} receive buffer errors"


@dataclass(frozen=True, slots=True, kw_only=True)
class BacklogCounters(Fact):
    """The number of packets processed by all CPUs since boot, and the number lost to a full backlog queue."""

    subject: ClassVar[str] = _COUNTERS

    processed: int
    drops: int

    def describe(self) -> str:
        """Describe how many packets were processed and dropped."""
        return f"the CPUs processed {self.processed} packets, and their backlog queues dropped {self.drops}"


@dataclass(frozen=True, slots=True, kw_only=True)
class UdpSocket(Fact):
    """A UDP socket, with its drop counter. The receive buffer size and the queue lengths are in bytes."""

    address: str
    port: int
    program: str = ""
    drops: int | None = None
    buffer: int | None = None
    receive_queue: int = field(default=0, repr=False)
    send_queue: int = field(default=0, repr=False)

    def describe(self) -> str:
        """Describe the socket's address and drop count."""
        text = f"{self.program or 'a socket'} listens on {self.address} port {self.port}"
        return text + (f" and has dropped {self.drops} datagrams" if self.drops else "")


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupUnroutable(Fact):
    """A program could not join a group or send to it, because the kernel found no interface for the group."""

    subject: ClassVar[str] = "failed joins"
    is_always_abnormal: ClassVar[bool] = True

    operation: str
    error: str

    def describe(self) -> str:
        """Describe the failed operation and its error."""
        return f"a program could not {self.operation}: {self.error}"


@dataclass(frozen=True, slots=True, kw_only=True)
class CorosyncSettings(Fact):
    """The totem, quorum and node list settings of corosync.conf, or of the daemon if ``is_running``.

    The keys are those of cmap, except that nodes are identified by ID: ``node.2.ring0_addr``.
    """

    subject: ClassVar[str] = "differences between the corosync configurations"

    settings: tuple[tuple[str, str], ...]
    is_running: bool = False
    token_ms: int | None = None
    """The token timeout that the daemon reports, which includes its defaults and the coefficient."""

    @property
    def ring_addresses(self) -> list[str]:
        """The addresses and host names of all links in the node list."""
        return [value for key, value in self.settings if key.endswith("_addr")]

    def describe(self) -> str:
        """Describe the settings by their configuration version."""
        version = dict(self.settings).get("totem.config_version")
        name = "the running configuration" if self.is_running else "corosync.conf"
        return f"{name} has " + (f"version {version}" if version else f"{len(self.settings)} settings")


@dataclass(frozen=True, slots=True, kw_only=True)
class KeyFingerprint(Fact):
    """A truncated digest of corosync's authkey, used to check whether two nodes have the same key."""

    subject: ClassVar[str] = CorosyncSettings.subject

    digest: str

    def describe(self) -> str:
        """Describe the authkey by its fingerprint."""
        return f"the authkey has the fingerprint {self.digest}"


@dataclass(frozen=True, slots=True, kw_only=True)
class KnetLink(Fact):
    """The state and statistics of a kronosnet link to the node with the ID ``peer``.

    ``mtu`` is the discovered payload size. The latencies are round-trip times. ``send_errors`` counts the
    packets that kronosnet could not send, and ``packets_sent`` all packets.
    """

    subject: ClassVar[str] = "kronosnet latency, loss and path MTU"

    peer: str
    link: str
    connected: bool | None
    mtu: int | None = None
    mean_latency_s: float | None = None
    max_latency_s: float | None = None
    pings_sent: int | None = None
    pings_received: int | None = None
    pongs_received: int | None = None
    mtu_probes: int | None = None
    times_up: int | None = None
    times_down: int | None = field(default=None, repr=False)
    packets_sent: int | None = field(default=None, repr=False)
    send_errors: int | None = field(default=None, repr=False)

    def describe(self) -> str:
        """Describe the link's state, MTU and latency."""
        state = {True: " is connected", False: " is disconnected", None: ""}[self.connected]
        parts = [f"link {self.link} to node {self.peer}{state}"]
        if self.connected is not False:
            parts += [f"MTU {self.mtu}"] if self.mtu else []
            parts += [f"latency {self.mean_latency_s * 1000:.1f} ms"] if self.mean_latency_s else []
        return ", ".join(parts)

    @property
    def is_symptom(self) -> bool:
        """Whether the link is down."""
        return self.connected is False


@dataclass(frozen=True, slots=True, kw_only=True)
class TotemCounters(Fact):
    """The statistics of corosync's Totem ring since the daemon started.

    ``events`` holds the non-zero counts of lost tokens and consensus timeouts. ``alarms`` holds the non-zero
    counters that corosync resets when the ring works again. ``pauses`` counts the recorded scheduling pauses.
    """

    subject: ClassVar[str] = "lost tokens and retransmissions"

    messages: int | None = None
    retransmits: int = 0
    events: tuple[tuple[str, int], ...] = ()
    alarms: tuple[tuple[str, int], ...] = ()
    pauses: int = 0

    def describe(self) -> str:
        """List the non-zero counters."""
        others = (("retransmitted messages", self.retransmits), ("scheduling pauses", self.pauses))
        counts = (*self.alarms, *self.events, *(pair for pair in others if pair[1]))
        return f"Totem: {_listed(counts) or 'no lost tokens or retransmissions'}"


@dataclass(frozen=True, slots=True, kw_only=True)
class QuorumDevice(Fact):
    """A node's view of its quorum device.

    ``is_running`` refers to the corosync-qdevice daemon, and ``is_connected`` to its connection to
    ``server``.
    """

    subject: ClassVar[str] = "the quorum device"

    votes: bool | None = None
    is_running: bool | None = None
    is_connected: bool | None = None
    server: str = ""

    def describe(self) -> str:
        """Describe whether the quorum device is running, connected or voting, as far as this is known."""
        if self.is_running is False:
            return "corosync-qdevice is not running"
        if self.is_connected is not None:
            server = self.server or "the quorum server"
            return f"corosync-qdevice is {'' if self.is_connected else 'not '}connected to {server}"
        return f"the quorum device gives {'its' if self.votes else 'no'} vote"

    @property
    def is_symptom(self) -> bool:
        """Whether the device has lost its server. The vote may outlast the connection by a few seconds."""
        return self.is_connected is False


@dataclass(frozen=True, slots=True, kw_only=True)
class CorosyncUnreachable(Fact):
    """A corosync tool could not connect to the daemon.

    ``is_denied`` is True if the user lacked permission, and None if the message does not give the reason.
    ``is_busy`` is True if the daemon is running but asked the tool to try again, as it does while it forms a
    membership.
    """

    subject: ClassVar[str] = "whether corosync is running"

    is_denied: bool | None
    is_busy: bool = False

    def describe(self) -> str:
        """Describe why the tool could not connect."""
        if self.is_busy:
            return "corosync is running but is not ready to answer its tools"
        return "a corosync tool " + ("was denied access" if self.is_denied else "cannot connect to corosync")


@dataclass(frozen=True, slots=True, kw_only=True)
class ServiceState(Fact):
    """The state of a cluster service's systemd unit, such as active or failed, and its failure result.

    ``unit`` is empty if a truncated output omits the unit name.
    """

    subject: ClassVar[str] = "the state of the cluster's services"

    unit: str
    state: str
    result: str = ""

    def describe(self) -> str:
        """Describe the state of the service."""
        state = "has failed" if self.state == "failed" else f"is {self.state}"
        name = f"the {self.unit} service" if self.unit else "a service"
        return f"{name} {state}" + (f" with the result {self.result}" if self.result else "")

    @property
    def is_abnormal(self) -> bool:
        """Whether the service is not running, or is still starting or stopping."""
        return self.state not in {"active", "reloading"}
