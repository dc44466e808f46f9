"""Facts about a network's multicast, measured by probes or parsed from switch and host output.

A fact is an observation and contains no interpretation. ``at`` is the input line it was parsed from, or None
for a live measurement. ``where`` is the switch or host it concerns, or empty if unknown. VLANs are numbers or
names as they appear in the input, or empty if none is given. Times are in seconds.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import Enum

from multicast_harness._internal.diagnostics.diagnosis.observation import DescribedFact as DescribedFact  # noqa: PLC0414
from multicast_harness._internal.diagnostics.diagnosis.observation import Observation as _Observation
from multicast_harness._internal.diagnostics.diagnosis.observation import Place as Place  # noqa: PLC0414  re-exported
from multicast_harness._internal.net.protocols.probes.program import Cast


class Family(Enum):
    """The membership protocol: IGMP for IPv4, MLD for IPv6."""

    IGMP = "IGMP"
    MLD = "MLD"


@dataclass(frozen=True, slots=True, kw_only=True)
class ProbeFigures(_Observation):
    """The statistics of the unicast, multicast or broadcast probe replies that one node (``where``) received
    from one peer.

    Requests are numbered from 1 and sent every ``interval_s`` seconds. ``first`` and ``last`` are the numbers
    of the first and last reply received. ``gaps`` lists the missing ranges between them as (first, last).
    Each of these four fields is None if unknown.

    If the input starts in the middle of a run, ``skipped`` counts the earlier requests, which ``sent``
    excludes. ``size`` is the UDP payload size in bytes. ``source_specific`` means that the group was joined
    for this peer only. ``received`` excludes duplicates. ``mean_s`` is the mean round-trip time.
    """

    tool: str
    peer: str
    cast: Cast
    sent: int
    received: int
    duplicates: int = 0
    first: int | None = None
    last: int | None = None
    gaps: tuple[tuple[int, int], ...] | None = None
    interval_s: float | None = None
    group: str = ""
    size: int | None = None
    source_specific: bool = False
    skipped: int = 0
    mean_s: float | None = None

    @property
    def loss(self) -> float:
        """The fraction of probe replies that were lost, from 0 to 1.

        The value is 0 if no requests were sent.
        """
        return max(0.0, 1 - self.received / self.sent) if self.sent else 0.0

    @property
    def loss_percent(self) -> int:
        """The loss as omping and ssmping print it: a percentage, rounded down."""
        return max(0, self.sent - self.received) * 100 // self.sent if self.sent else 0

    @property
    def duration_s(self) -> float | None:
        """The duration of the probe run in seconds, or None if the request interval is unknown."""
        return None if self.interval_s is None else (self.skipped + self.sent) * self.interval_s


@dataclass(frozen=True, slots=True, kw_only=True)
class PeerSilent(_Observation):
    """An observation that a peer never responded to the probes of the node ``where``.

    ``refused`` means that no program listens on the peer's probe port.
    """

    peer: str
    tool: str = ""
    refused: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class NothingHeard(_Observation):
    """The fact that a group listener (mcfirst) received no datagrams for ``lasted_s`` seconds.

    ``lasted_s`` is None if the duration is unknown.
    """

    group: str
    lasted_s: float | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class QuerierSeen(_Observation):
    """The fact that a querier is present.

    ``own`` means that the querier is the device ``where`` itself. ``port`` is the port on which the queries
    arrive, or empty. ``address`` is empty if the switch reports only the port. ``after_losing`` counts the
    queries that the querier sent after losing the querier election.
    """

    family: Family
    address: str
    vlan: str = ""
    port: str = ""
    version: int | None = None
    own: bool = False
    interval_s: float | None = None
    since_s: float | None = None
    expires_s: float | None = None
    after_losing: int = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class NoQuerier(_Observation):
    """An observation that no querier is present.

    Either a switch knows of no querier, or no query was received for ``heard_for_s`` seconds. ``configured``
    means that the switch nevertheless has a querier configured.
    """

    family: Family
    vlan: str = ""
    heard_for_s: float | None = None
    configured: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Snooping(_Observation):
    """A switch's snooping state and settings. None means that a value is unknown.

    ``querier`` means that the switch's own querier is enabled. That querier sends from ``querier_address``,
    unless ``elected`` is False because another querier won the election. ``linux`` marks a Linux bridge,
    which floods while it knows of no querier. ``drops_unregistered`` means that traffic for groups without
    members is either dropped or forwarded only to router ports.

    ``version`` is the newest report version that the switch supports. ``router_port_s`` is the router port
    timeout. ``address`` is the switch's address in the VLAN, including the prefix length.
    """

    family: Family
    on: bool | None
    vlan: str = ""
    querier: bool | None = None
    querier_address: str = ""
    elected: bool | None = None
    membership_s: float | None = None
    query_interval_s: float | None = None
    response_s: float | None = None
    drops_unregistered: bool | None = None
    linux: bool = False
    table_limit: int | None = None
    zero_source: bool = False
    version: int | None = None
    router_port_s: float | None = None
    address: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Members(_Observation):
    """The fact that a group has members on the listed switch ports.

    If ``source`` is set, the members receive traffic only from that source.
    """

    group: str
    ports: tuple[str, ...]
    vlan: str = ""
    source: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class RouterPorts(_Observation):
    """The ports on which a switch has detected a router or querier. The list may be empty."""

    ports: tuple[str, ...]
    family: Family | None = None
    vlan: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class TrunkLacks(_Observation):
    """The fact that a trunk port does not carry some VLANs in which the switch has hosts.

    ``vlans`` lists the missing VLANs, and ``to`` is the port's description.
    """

    port: str
    to: str
    vlans: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class DescribedPort:
    """A switch port or link aggregation group (LAG), with its description and VLAN settings.

    ``to`` is the port description. ``vlans`` is a list such as ``10,20-29``, ``all`` or ``none``.
    ``untagged`` is the native VLAN, and is empty if every VLAN is tagged. ``lacp`` is active, passive or off
    for a LAG whose mode is known. ``vlans_line`` and ``untagged_line`` are the line numbers of the
    corresponding settings.
    """

    port: str
    to: str
    vlans: str
    untagged: str = ""
    lacp: str = ""
    is_up: bool = True
    vlans_line: int = 0
    untagged_line: int = 0
    lacp_line: int = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class DescribedPorts(_Observation):
    """The ports of a switch that have descriptions, which may identify the connected devices."""

    ports: tuple[DescribedPort, ...]


class PortRestriction(Enum):
    """The kind of switch setting that prevents a port or a VLAN from forwarding traffic."""

    SHUT_DOWN = "shut-down"
    NOT_SWITCHING = "not-switching"
    VLAN_INACTIVE = "vlan-inactive"
    ISOLATED = "isolated"
    DROPS_IGMP = "drops-igmp"
    DROPS_MULTICAST = "drops-multicast"
    MAY_DROP = "may-drop"
    LAG_NOT_FORMED = "lag-not-formed"
    LAG_DOWN = "lag-down"
    LAG_DEGRADED = "lag-degraded"


@dataclass(frozen=True, slots=True, kw_only=True)
class PortProblem(_Observation):
    """A switch setting that blocks traffic on a port or in a VLAN.

    ``detail`` describes the setting, and is worded to follow the port name in a message. ``groups`` lists the
    affected multicast prefixes, and is empty if all traffic is affected.
    """

    restriction: PortRestriction
    port: str
    vlans: str
    detail: str
    to: str = ""
    groups: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class TaggedBridge(_Observation):
    """A snooping Linux bridge that carries tagged VLANs but shares one querier state between them.

    ``vlans`` lists the tagged VLANs. ``own`` lists the tagged VLANs in which the host has an IP address on a
    VLAN interface of the bridge.
    """

    vlans: str
    own: tuple[str, ...]
    querier: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class InterfaceMtu(_Observation):
    """An interface's MTU in bytes and, if it is a bridge port, the name of the bridge."""

    interface: str
    mtu: int
    bridge: str = ""


class Filtered(Enum):
    """The kinds of traffic that a host's firewall may drop.

    The inbound kinds are ``IGMP`` (which includes MLD), ``MULTICAST`` (the cluster's multicast) and ``PROBE``
    (omping's multicast). The outbound kinds are ``REPORTS`` (IGMP or MLD membership reports) and ``SENT``
    (traffic to the cluster's group).
    """

    IGMP = "IGMP"
    MULTICAST = "multicast"
    PROBE = "omping's multicast"
    REPORTS = "its own reports"
    SENT = "multicast that it sends"

    @property
    def description(self) -> str:
        """The name of this kind of traffic, for display in messages.

        The name is separate from the enum value, which is part of the JSON output and must not change.
        """
        return _TRAFFIC_DESCRIPTIONS.get(self, self.value)


_TRAFFIC_DESCRIPTIONS = {Filtered.REPORTS: "outgoing membership reports", Filtered.SENT: "outgoing multicast"}


@dataclass(frozen=True, slots=True, kw_only=True)
class Origin:
    """An ingress interface and source network, and whether a firewall drops the packets that match them.

    ``drops`` is None if this is unknown. ``interface`` is a name, or a prefix followed by ``*``. ``network``
    contains the source addresses. An empty value matches any interface or network that is not listed
    separately.
    """

    drops: bool | None
    interface: str = ""
    network: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class HostFilter(_Observation):
    """The fact that a host's firewall drops a kind of traffic.

    ``words`` quotes the responsible rule or policy. If ``origins`` is empty, packets are dropped regardless
    of their ingress interface and source address. ``doubt`` names any missing information that is needed to
    be certain of the drop.

    A separate fact about omping's multicast exists only if the firewall treats that traffic differently from
    the cluster's multicast.
    """

    drops: Filtered
    words: str
    family: Family = Family.IGMP
    origins: tuple[Origin, ...] = ()
    doubt: str = ""

    @property
    def traffic(self) -> str:
        """A description of the dropped traffic."""
        if self.family is Family.IGMP:
            return self.drops.description
        return Family.MLD.value if self.drops is Filtered.IGMP else f"{self.drops.description} over IPv6"


@dataclass(frozen=True, slots=True, kw_only=True)
class HostAddress(_Observation):
    """An address of a host, with its prefix length (``10.0.0.1/24``) and interface if they are known.

    ``tool`` is "ip" or "ifconfig" if the address comes from a listing of the assigned addresses.
    """

    address: str
    interface: str = ""
    tool: str = field(default="", repr=False, compare=False)


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupFlooded(_Observation):
    """An observation that a host received datagrams for a multicast group that it has not joined."""

    group: str
    datagrams: int
    interface: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupArrived(_Observation):
    """A capture contained datagrams from ``source`` to a group. ``interface`` is empty if not specified."""

    group: str
    source: str
    datagrams: int
    interface: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupJoined(_Observation):
    """A host is a member of a group on an interface."""

    group: str
    interface: str


@dataclass(frozen=True, slots=True, kw_only=True)
class JoinRefused(_Observation):
    """An observation that a host's kernel rejected a program's attempts to join a multicast group.

    ``times`` is the number of rejected attempts. ``group`` is empty if the input does not specify the group.
    """

    group: str = ""
    interface: str = ""
    times: int = 1


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupReported(_Observation):
    """A capture contained a membership report for a group from the host ``source``."""

    group: str
    source: str
    version: int | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class KernelSetting(_Observation):
    """A kernel setting of a host that affects multicast. ``interface`` may be ``all`` or empty."""

    name: str
    value: int
    interface: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class ReversePathDrops(_Observation):
    """The number of packets that a host's reverse path filter has dropped since boot.

    Unless ``is_cumulative``, the count may start at the last run of nstat.
    """

    packets: int
    is_cumulative: bool = field(default=True, repr=False, compare=False)


class Totem(Enum):
    """The kinds of messages that corosync logs about its Totem protocol traffic."""

    RETRANSMITS = "asks again for lost multicast"
    DEAF = "failed to receive multicast, though its token came"
    RING_LOST = "lost the token, which goes by unicast"
    LEFT = "lost members"
    CANNOT_FORM = "cannot form a cluster, and suspects a firewall"
    LOOPBACK = "is bound to 127.0.0.1"
    BLOCKED = "was not scheduled in time"
    DISAGREES = "does not agree with other nodes on who is in the cluster"
    LINK_DOWN = "lost a link of kronosnet, which goes by unicast"

    @property
    def description(self) -> str:
        """The description of the log event, worded to follow the word "corosync" in messages.

        The enum value is part of the JSON output and must not change.
        """
        return _TOTEM_DESCRIPTIONS.get(self, self.value)


_TOTEM_DESCRIPTIONS = {
    Totem.RETRANSMITS: "requested retransmission of lost multicast",
    Totem.DEAF: "failed to receive multicast although the token arrived",
    Totem.RING_LOST: "lost the token, which is sent by unicast",
    Totem.LEFT: "lost cluster members",
    Totem.CANNOT_FORM: "cannot form a cluster, possibly because of a firewall",
    Totem.DISAGREES: "cannot agree on the cluster membership with the other nodes",
    Totem.LINK_DOWN: "lost a kronosnet link, which uses unicast",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class TotemLogged(_Observation):
    """A corosync log message and the number of times it occurred."""

    what: Totem
    times: int = 1


@dataclass(frozen=True, slots=True, kw_only=True)
class TotemSettings(_Observation):
    """The multicast-related settings of a cluster. Empty or None means that a setting is not specified.

    ``addresses`` lists the node and network addresses in the configuration, and ``nodes`` the node names.
    """

    transport: str = ""
    group: str = ""
    addresses: tuple[str, ...] = ()
    port: int | None = None
    mtu: int | None = None
    ttl: int | None = None
    nodes: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterSeen(_Observation):
    """A node's view of its cluster: the nodes that are present (``members``) and absent (``missing``).

    ``count`` is the number of nodes present, even if their names are not listed. ``local`` is this node's
    name. ``votes`` out of ``expected`` votes are present, and ``quorate`` indicates whether that is enough.
    If the output lists no votes, ``expected`` is the number of configured nodes. ``qdevice`` means that a
    quorum device also votes. ``local_time_s`` is the date in the output, in seconds since 1970 as if the
    node's time zone were UTC. ``ring`` is the ring ID, which identifies the membership, and ``cluster`` is
    the name of the cluster.
    """

    members: tuple[str, ...] = ()
    missing: tuple[str, ...] = ()
    count: int | None = None
    local: str = ""
    votes: int | None = None
    expected: int | None = None
    quorate: bool | None = None
    qdevice: bool = False
    local_time_s: float | None = field(default=None, repr=False, compare=False)
    ring: str = field(default="", repr=False, compare=False)
    cluster: str = field(default="", repr=False, compare=False)
    config_version: int | None = field(default=None, repr=False, compare=False)

    @property
    def is_isolated(self) -> bool:
        """Whether this node sees only itself although the cluster has several nodes."""
        return self.count == 1 and bool(self.missing or (self.expected or 1) > 1)

    @property
    def is_complete(self) -> bool:
        """Whether the cluster appears complete from this node, with no node known to be missing."""
        return self.quorate is not False and not self.missing and not self.is_isolated


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterLink(_Observation):
    """The status of a corosync ring or link, as one node reports it.

    ``address`` is the node's address on the link, and ``lost`` lists the IDs of the nodes that are
    unreachable over the link. ``faulty`` is the status that corosync 2 reports for a whole ring.
    ``reached`` lists the connected nodes, and ``size`` counts all listed nodes, including the local node.
    ``link`` is empty if a shortened output omits the number.
    """

    link: str
    address: str = ""
    faulty: bool = False
    lost: tuple[str, ...] = ()
    reached: tuple[str, ...] = field(default=(), repr=False, compare=False)
    size: int = field(default=0, repr=False, compare=False)


@dataclass(frozen=True, slots=True, kw_only=True)
class TunnelGroup(_Observation):
    """The fact that a VXLAN interface uses a multicast group in the underlay network for flooded traffic."""

    group: str
    interface: str
    via: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Pinged(_Observation):
    """The result of sending echo requests in packets of ``size`` bytes."""

    peer: str
    size: int
    sent: int
    received: int


@dataclass(frozen=True, slots=True, kw_only=True)
class TableOverflow(_Observation):
    """A switch's group table overflowed. A Linux bridge then disables snooping."""

    limit: int | None = None
    interface: str = ""


Fact = (
    ProbeFigures
    | PeerSilent
    | NothingHeard
    | QuerierSeen
    | NoQuerier
    | Snooping
    | Members
    | RouterPorts
    | TrunkLacks
    | DescribedPorts
    | PortProblem
    | TaggedBridge
    | InterfaceMtu
    | HostFilter
    | HostAddress
    | GroupFlooded
    | GroupArrived
    | GroupJoined
    | JoinRefused
    | GroupReported
    | KernelSetting
    | ReversePathDrops
    | TotemLogged
    | TotemSettings
    | ClusterSeen
    | ClusterLink
    | TunnelGroup
    | Pinged
    | TableOverflow
    | DescribedFact
)
