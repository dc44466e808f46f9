"""The devices and links of a plan, with all names, numbers and addresses resolved."""

import shlex
from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum
from ipaddress import IPv4Address, IPv4Network, IPv6Address

from _mcast.config.linux_commands import LinuxCommand
from _mcast.net.protocols.dialect import Dialect, solicited_node
from _mcast.net.protocols.host_config import MAX_SOURCES_PER_SOCKET, HostConfig
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.net.wire.membership import Address
from _mcast.scenario.profiles import DataPlane
from .booting import PlanInit
from .by_protocol import NEITHER, ByProtocol
from .filters import SwitchFilter
from .impairment import Impairment
from .optional import optional

_LINK_SCOPE = 2
"""The link-local scope value of IPv6 multicast addresses (RFC 4291 section 2.7)."""

_ROUTER_GROUPS = (solicited_node(IPv6Address("::")), IPv6Address("ff02::2"), IPv6Address("ff05::2"))

BLOCKING_PORT = Impairment(loss=1.0, queue_bytes=0)
"""The effect of a blocking port on both ends of its link. A scenario cannot specify this queue size."""


class PeerKind(Enum):
    """The kind of device connected to a switch port."""

    NODE = "node"
    ROUTER = "router"
    SWITCH = "switch"


@dataclass(frozen=True, slots=True, kw_only=True)
class PortDelay:
    """The time for which a port blocks after link-up, and the responsible setting with its ``file:line``."""

    delay_s: float
    setting: str
    line: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Port:
    """A switch port and its link peer. ``peer_port`` is eth0 if the peer is a host."""

    name: str
    number: int
    mac: str
    peer: str
    peer_port: str
    peer_kind: PeerKind
    mtu: int
    up: bool
    label: str = optional("")
    """The name of the port in the switch's configuration, or empty if the scenario does not name it."""
    line: str = optional("")
    """The configuration line that declares the port, e.g. ``alder.cfg:20``, or empty if it is unknown."""
    lines: tuple[tuple[str, str], ...] = optional(())
    """The configuration lines of the port's other settings, as (scenario key, line) pairs."""
    tagged: bool = optional(False)
    """Whether the frames of this broadcast domain leave the port with a VLAN tag."""
    members: tuple[str, ...] = optional(())
    """The member ports that are up, if this port is a port-channel."""
    lacp: str = optional("")
    """The LACP mode of a port-channel: active, passive, or empty if it is static."""
    delay: PortDelay | None = optional(None)  # noqa: RUF009  declares a field
    negotiation_s: float = optional(0.0)
    """The time after link-up that the LACP bond on this port needs before ``delay`` can start."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanSwitch:
    """A broadcast domain: a switch without VLANs, or one VLAN of a switch.

    ``chassis`` names the physical switch, so sw1.20 is VLAN 20 of the chassis sw1. A switch without VLANs is
    its own chassis, and its ``vlan`` is None. Ports belong to the chassis, so p5 of sw1.10 and p5 of sw1.20
    are the same physical port.

    Times in ``behaviour`` are in scenario time. If ``behaviour`` has no MLD entry, as in a scenario without
    IPv6, the switch floods all IPv6 multicast.

    ``profile`` is the profile name from the scenario file. It is only for display, because the other fields
    hold everything derived from the profile. ``platform`` is the type of switch being modelled, and
    ``data_plane`` is the implementation that a lab uses. The two differ if the lab emulates a switch that it
    could run natively.
    """

    name: str
    chassis: str
    vlan: int | None
    profile: str
    title: str
    data_plane: DataPlane
    mac: str
    address: IPv4Address
    mtu: int
    behaviour: ByProtocol[SnoopingConfig]
    querier_ready: ByProtocol[QuerierConfig]
    """The querier configuration that a "start querier" step activates.

    The configuration is present even if no querier runs initially.
    """
    platform: DataPlane = DataPlane.EMULATED
    ports: tuple[Port, ...]
    querier_group: str = optional("")
    """The name of the physical switch whose VLANs all share one querier state.

    Such a switch sends its queries untagged. The name is empty if each VLAN has a separate querier state.
    """
    restart_delay: PortDelay | None = optional(None)  # noqa: RUF009  declares a field
    """The time for which all ports block after a restart, if the switch is a Linux bridge with STP."""
    vlan_aware: bool = optional(True)
    """Whether the physical switch performs VLAN filtering.

    A switch without VLAN filtering forwards VLAN tags unchanged, and VLAN 1 then stands for untagged frames.
    """
    filters: tuple[SwitchFilter, ...] = optional(())
    """The switch's packet filters: ACLs, port isolation and firewall rules.

    A frame must pass every filter.
    """
    reassembles: tuple[int, ...] = optional(())
    """The IP versions for which the bridge's firewall tracks connections, and so reassembles fragments."""
    possible_roots: tuple[str, ...] = optional(())
    """The switches that may be its root bridge at the start, if the forward delay depends on the root."""
    is_pass_through: bool = optional(False)
    """Whether the device connects a host that a ``configure`` step moves to another port or VLAN.

    The device has one link for each place of the host, of which at most one is up. Like a bond, it has no
    snooping tables, but none of its links is on standby.
    """

    @property
    def is_bond(self) -> bool:
        """Whether the device is a bond or a pass-through device.

        A bond forwards frames between a node and its member links, and has no snooping tables.
        """
        return not self.behaviour

    def snoops(self, group: Address) -> bool:
        """Return whether snooping is initially enabled for the IP version of ``group``."""
        behaviour = self.behaviour.get(Dialect.of(group))
        return behaviour is not None and behaviour.snooping

    def queries_from(self, address: Address) -> bool:
        """Return whether the device initially has an IGMP querier with the given source address."""
        behaviour = self.behaviour.get(Dialect.IGMP)
        querier = None if behaviour is None else behaviour.querier
        return querier is not None and querier.address == address


@dataclass(frozen=True, slots=True, kw_only=True)
class FirewallCommand:
    """An invocation of a firewall tool in a host's namespace. ``text`` is its standard input."""

    tool: str
    arguments: tuple[str, ...]
    text: str = ""

    def __str__(self) -> str:
        return shlex.join((self.tool, *self.arguments))


@dataclass(frozen=True, slots=True)
class HostCommand(LinuxCommand):
    """A validated native command, and its ``file:line`` in the scenario, which is empty for a live step."""

    line: str = ""


HostFiles = tuple[tuple[str, str], ...]
"""Files that a host's programs see, as (absolute path, content) pairs."""


@dataclass(frozen=True, slots=True, kw_only=True)
class HostQuerier:
    """The querier of a router or node. ``on`` is true if the querier runs from the start of the scenario."""

    config: QuerierConfig
    on: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanHost:
    """A node or router (a Linux network stack with one interface), or one interface of a multihomed node.

    ``address6`` and ``link_local`` are None if the scenario does not use IPv6. The host's end of its link is
    always called "eth0", regardless of ``interface``.
    """

    name: str
    kind: PeerKind
    number: int
    mac: str
    address: IPv4Address
    switch: str
    port: str
    mtu: int
    up: bool
    starts_s: float = 0.0
    """The time from which expectations apply to the host.

    The host brings its link up and joins its groups shortly before that time.
    """
    forced_version: ByProtocol[int] = NEITHER
    """The protocol version that the host's kernel is forced to use, if the scenario sets one."""
    querier: ByProtocol[HostQuerier] = NEITHER
    emulated: ByProtocol[HostConfig] = NEITHER
    """The configuration of the emulated IGMP and MLD stacks that send reports in place of the kernel.

    There is one entry for each protocol that the scenario uses.
    """
    firewall: tuple[FirewallCommand, ...] = ()
    """The firewall commands that run, in order, before the host joins a group or sends anything."""
    address6: IPv6Address | None = None
    link_local: IPv6Address | None = None
    interface: str = "eth0"
    node: str = ""
    """The name of the node that owns this interface and shares its network stack.

    The name is set only for an additional interface of a multihomed node, which the plan represents as a
    separate host.
    """
    bond: str = ""
    """A description of the host's bond, if the bond is aggregated into a single switch port."""
    strict_reverse_path: bool = False
    """Whether the host uses strict reverse path filtering (rp_filter, RFC 3704 section 2.2)."""
    lacks_reverse_path_filter: bool = optional(False)
    """Whether a node without the strict filter also lacks the loose filter, which systemd enables."""
    most_sources: int = optional(MAX_SOURCES_PER_SOCKET[4])
    """The maximum number of sources that one socket can join for an IPv4 group."""
    most_memberships: int = 0
    """The maximum number of IPv4 groups that one socket can join, or 0 for no limit.

    The limit applies when all groups of a stream share a socket.
    """

    forwards: bool = False
    """Whether this host is an interface of a router that forwards unicast traffic between its interfaces."""
    has_unicast_routes: bool = optional(True)
    """Whether a router has routes to the hosts behind other routers."""
    keeps_unicast_routes: bool = optional(False)
    """Whether a router keeps these routes when a program starts on it."""
    has_default_querier: bool = optional(False)
    """Whether a router's interface has an IGMP querier only because the scenario does not turn it off."""
    prefix_length: int = optional(0)
    """The prefix length of the interface's own subnet, or 0 if it is in the plan's common subnet."""
    lacks_default_route: bool = optional(False)
    """Whether the host is the first interface of a node that has no IPv4 default route."""
    managed: bool = optional(True)
    """Whether the lab configures the interface. Otherwise, ``commands`` can put the address anywhere."""
    commands: tuple[HostCommand, ...] = optional(())
    """The native commands of the node or router, which run before its firewall rules are loaded."""
    files: HostFiles = optional(())  # noqa: RUF009  declares a field
    image: str = optional("")
    """The name of the initial image of the node or router, if it has one."""
    init: PlanInit | None = optional(None)  # noqa: RUF009  declares a field
    """The settings of a node that boots the systemd of its image."""

    @property
    def has_linux_state(self) -> bool:
        """Whether the host starts with state that only a lab can apply, which /etc/hosts is not."""
        return bool(self.commands or not self.managed or any(path != "/etc/hosts" for path, _ in self.files))

    @property
    def rp_filter(self) -> int:
        """The mode of the interface's reverse path filter: 0 for none, 1 for strict, or 2 for loose."""
        if self.strict_reverse_path:
            return 1
        return 0 if self.lacks_reverse_path_filter or self.kind is PeerKind.ROUTER else 2

    @property
    def owns_bridge(self) -> bool:
        """Whether the host's switch is its own bridge, as n1-vmbr0 is for n1. Other nodes are guests."""
        return self.switch.startswith(f"{self.owner}-")

    def joins_by_route(self, group: Address) -> bool:
        """Return whether a stream's socket leaves the choice of this interface to the default route."""
        return group.version == 4 and not self.node and not self.has_linux_state

    def lacks_route_to(self, group: Address) -> bool:
        """Return whether the host has no route to a group, so that programs must specify an interface."""
        return self.lacks_default_route and group.version == 4

    @property
    def ip_addresses(self) -> tuple[Address, ...]:
        """The interface's IPv4 address, followed by its IPv6 addresses if it has any."""
        addresses = (self.address, self.address6, self.link_local)
        return tuple(address for address in addresses if address is not None)

    @property
    def cable(self) -> tuple[End, End]:
        """The two ends of the host's link, with the host's end first."""
        return End(device=self.name, port="eth0"), End(device=self.switch, port=self.port)

    @property
    def subnet(self) -> IPv4Network | None:
        """The interface's own subnet, or None if the interface is in the plan's common subnet."""
        return IPv4Network((self.address, self.prefix_length), strict=False) if self.prefix_length else None

    @property
    def owner(self) -> str:
        """The name of the node or router that this interface belongs to."""
        return self.node or self.name

    @property
    def own_groups(self) -> tuple[IPv6Address, ...]:
        """The groups that the host's stack joins and reports automatically for neighbour discovery.

        A router also joins the all-routers groups and the solicited-node group of its Subnet-Router anycast
        address (RFC 4291 section 2.8).
        """
        addresses = [address for address in (self.link_local, self.address6) if address is not None]
        of_routers = _ROUTER_GROUPS if self.forwards and addresses else ()
        return (*dict.fromkeys(solicited_node(address) for address in addresses), *of_routers)

    def address_for(self, group: Address) -> Address:
        """Return the source address that the host uses for datagrams sent to a group.

        For IPv6, the choice follows RFC 6724 section 5, rule 2.
        """
        if isinstance(group, IPv6Address) and group.packed[1] & 0x0F == _LINK_SCOPE:
            return self._require_ipv6(self.link_local)
        return self.unicast_for(group)

    def unicast_for(self, group: Address) -> Address:
        """Return the host's unicast address in the same address family as ``group``.

        Raises ValueError for an IPv6 group if the scenario does not use IPv6.
        """
        return self.address if isinstance(group, IPv4Address) else self._require_ipv6(self.address6)

    def _require_ipv6(self, address: IPv6Address | None) -> IPv6Address:
        if address is None:
            msg = f"{self.name} has no IPv6 address"
            raise ValueError(msg)
        return address


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanLink:
    """A link between two switches, or one VLAN of such a link.

    Each end is a (switch, port) pair and has its own MTU. If the spanning tree blocks the link, ``blocked``
    is true and ``up`` is false until the tree changes.

    The class also represents the member links of a bond, in which case ``a`` is the end at the bond device. A
    standby member link has both ``up`` and ``blocked`` set, and carries no traffic.
    """

    a: tuple[str, str]
    b: tuple[str, str]
    mtu: int
    b_mtu: int
    up: bool
    blocked: bool = False

    @property
    def carries(self) -> bool:
        """Whether the link initially carries frames."""
        return self.up and not self.blocked


@dataclass(frozen=True, slots=True, kw_only=True)
class End:
    """One end of a link: (switch, "p3") or (host, "eth0")."""

    device: str
    port: str


@dataclass(frozen=True, slots=True, kw_only=True)
class MemberState:
    """The carrier and the egress impairments of one member link at one end of an aggregated bond."""

    is_up: bool = optional(True)
    impairments: tuple[Impairment, ...] = optional(())


@dataclass(frozen=True, slots=True, kw_only=True)
class ImpairedEnd:
    """The impairments applied to frames that leave a link end.

    If there are no impairments, frames pass unchanged.
    """

    end: End
    impairments: tuple[Impairment, ...]
    members: tuple[MemberState, ...] = optional(())
    """For a kernel bond, the state of each member link. It is empty if the members do not change.

    ``impairments`` contains the same faults as they affect the members that the planner expects to be active.
    """

    @property
    def is_silent(self) -> bool:
        """Whether an impairment drops every frame to which it applies."""
        return any(impairment.effective_loss == 1 for impairment in self.impairments)

    @property
    def own_impairments(self) -> tuple[Impairment, ...]:
        """The impairments that apply regardless of the state of the ports."""
        return tuple(impairment for impairment in self.impairments if impairment != BLOCKING_PORT)


def targets_bond_member(impaired: Iterable[ImpairedEnd]) -> bool:
    """Return whether any impairment applies to only one member link of a bond.

    Such an impairment affects the frames that the bond hashes to that link.
    """
    return any(impairment.cable is not None for end in impaired for impairment in end.impairments)
