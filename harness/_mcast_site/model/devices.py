"""Platform-independent model of the multicast settings in a configuration.

The classes are mutable because parsers fill them in line by line. They are not modified after parsing. A
value that the file does not specify is None or missing, and ``State`` distinguishes explicit settings from
platform defaults.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from enum import Enum, StrEnum, auto

from _mcast.config.cluster import ClusterConfig
from .host_settings.tools import Tooling
from .hosts import HostInterface, HostNetwork, HostRoute
from .scripts.kernel_commands import KernelCommand
from .switch_settings.features import FeatureScopes
from .switch_settings.routing import Routing
from .tree_settings import INHERITED, TreeScopeSettings


@dataclass(frozen=True, slots=True, kw_only=True)
class IneffectiveHook:
    """A command in the ``stanza`` of an interface that has no effect at boot. ``reason`` is a clause."""

    command: KernelCommand
    stanza: str
    reason: str


@dataclass(frozen=True, slots=True, kw_only=True)
class EvaluatedHook:
    """A hook in the ``stanza`` of an interface. ``has_effect`` is true if the device includes its result."""

    line: int
    stanza: str
    phase: str
    commands: tuple[KernelCommand, ...]
    has_effect: bool
    may_fail: bool


def vlan_subject(number: int) -> str:
    """Return the name under which ``LineCoverage.about`` records a VLAN or its IP interface."""
    return f"vlan {number}"


Value = bool | int | float | str
Settings = dict[str, Value]
_Lines = dict[str, int]
"""Maps each setting to the number of the configuration line that defines the setting.

The keys are the setting names that scenario files use.
"""
_VIRTUAL_INTERFACE = re.compile(r"lo(?:opback)?(?![a-z])|tunnel|gr-|st0", re.IGNORECASE)
STANDARD_MTU = 1500


class State(StrEnum):
    """Whether a feature is enabled, and whether the setting is explicit or a platform default."""

    ENABLED = "enabled"
    DISABLED = "disabled"
    DEFAULT_ENABLED = "default-enabled"
    DEFAULT_DISABLED = "default-disabled"
    UNKNOWN = "unknown"
    BY_BRIDGE = "by-bridge"
    """The feature is not in the same state on all bridges of the device."""
    WITHOUT_EFFECT = "enabled-without-effect"
    """The querier is enabled but sends no queries because snooping is off."""

    @property
    def is_on(self) -> bool | None:
        """Whether the feature is on, or None if that cannot be determined."""
        if self in {State.UNKNOWN, State.BY_BRIDGE}:
            return None
        return self in {State.ENABLED, State.DEFAULT_ENABLED}

    @property
    def as_default(self) -> State:
        """The state that a VLAN or other scope inherits from this state if the scope has no explicit setting.

        For example, "enabled" is inherited as "default-enabled".
        """
        if self.is_on is None:
            return self
        return State.DEFAULT_ENABLED if self.is_on else State.DEFAULT_DISABLED


def state(on: bool) -> State:
    """Return the ``State`` of a feature that is explicitly enabled or disabled."""
    return State.ENABLED if on else State.DISABLED


@dataclass(slots=True, kw_only=True)
class Feature:
    """The global and per-VLAN settings of snooping or of the snooping querier."""

    state: State = State.UNKNOWN
    settings: Settings = field(default_factory=dict)
    vlans: dict[int, Feature] = field(default_factory=dict)

    def of(self, vlan: int) -> Feature:
        """Return the settings of a VLAN, creating them if necessary."""
        return self.vlans.setdefault(vlan, Feature())

    def in_vlan(self, vlan: int | None) -> Feature:
        """Return the effective settings of a VLAN, or the global settings if ``vlan`` is None.

        VLAN settings override global settings, except that a globally disabled feature is off in every VLAN.
        """
        if vlan is None or vlan not in self.vlans:
            return self
        own = self.vlans[vlan]
        is_set = own.state is not State.UNKNOWN and self.state is not State.DISABLED
        return Feature(state=own.state if is_set else self.state, settings=self.settings | own.settings)


@dataclass(slots=True, kw_only=True)
class Vlan:
    """A VLAN that a configuration declares.

    ``tagged`` and ``untagged`` are the ports listed in the VLAN definition.
    """

    number: int
    name: str = ""
    mtu: int | None = None
    is_down: bool = False
    tagged: list[str] = field(default_factory=list)
    untagged: list[str] = field(default_factory=list)
    trunk_groups: set[str] = field(default_factory=set)
    private: str = ""
    """The private VLAN type: primary, isolated or community."""
    primary: int | None = None
    """The primary VLAN of an isolated or community VLAN."""
    lines: _Lines = field(default_factory=dict, compare=False)
    """The configuration line number of each VLAN setting.

    The keys are ``vlan`` (the VLAN's declaration), ``state``, ``private``, ``tagged`` and ``untagged``.
    """


@dataclass(frozen=True, slots=True, kw_only=True)
class AclEntry:
    """An entry of an IPv4 access list. An empty field matches everything.

    ``action`` is permit or deny, and ``protocol`` is igmp, udp, tcp, icmp, pim or a number. Addresses are
    prefixes such as ``10.0.0.0/24``. Ports are a number or a range such as ``5404-5405``.
    """

    action: str
    protocol: str = ""
    source: str = ""
    destination: str = ""
    source_ports: str = ""
    destination_ports: str = ""
    line: int = field(default=0, compare=False)


@dataclass(frozen=True, slots=True, kw_only=True)
class StormLimit:
    """The multicast storm control threshold of a port. ``unit`` is percent, pps or bps."""

    level: float
    unit: str
    rate_bps: float | None = field(default=None, compare=False)
    """The bandwidth of a limit that only drops excess multicast, unless it is unknown or counts packets."""

    @property
    def blocks_all(self) -> bool:
        """Whether the port drops all the multicast traffic that it receives."""
        return self.level == 0


class InterfaceKind(Enum):
    """The kind of network that a layer 3 interface belongs to."""

    LINK = auto()
    """A port, a subinterface or a VLAN, to which hosts may be attached."""
    VIRTUAL = auto()
    """A loopback interface or a tunnel."""
    SHARED = auto()
    """A VRRP group or a container's interface, whose address other devices may have too."""


@dataclass(frozen=True, slots=True, kw_only=True)
class VlanFilter:
    """An access list for all packets of some VLANs.

    If ``routed`` is "in" or "out", the list filters only the packets that are routed from or to the VLAN.
    If ``is_partial`` is true, the switch may drop further packets, including bridged ones. Such a filter
    can show that a connection fails, but not that it works.
    """

    entries: tuple[AclEntry, ...]
    routed: str = ""
    name: str = ""
    is_partial: bool = False


@dataclass(slots=True, kw_only=True)
class RoutedInterface:
    """A layer 3 interface.

    ``address`` is an address with its prefix length, or ``none``, ``dhcp`` or ``masked``. It may be
    ``unknown`` if the configuration is incomplete.
    """

    name: str
    address: str = "none"
    vlan: int | None = None
    parent: str = ""
    """The port of a subinterface, or the bridge of a RouterOS VLAN interface. Empty for other interfaces."""
    vrf: str = ""
    is_down: bool = False
    mtu: int | None = None
    ip_mtu: int | None = None
    pim: str = ""
    runs_igmp: bool = False
    """Whether IGMP is enabled on the interface independently of PIM. Applies to platforms on which enabling
    IGMP starts a querier.
    """
    has_ipv6: bool = False
    ipv6_addresses: tuple[str, ...] = ()
    """The configured IPv6 addresses as written, or keywords such as ``autoconfig``."""
    runs_mld: bool = False
    """Whether MLD is enabled on the interface, either explicitly or through IPv6 PIM."""
    settings: Settings = field(default_factory=dict)
    """The IGMP settings, and the secondary addresses under the key ``other_addresses``."""
    description: str = ""
    acl_in: str = ""
    acl_out: str = ""
    virtual_addresses: tuple[str, ...] = ()
    """The addresses that the interface shares with other routers, as with VRRP or HSRP."""
    is_anycast: bool = False
    """Whether the interface is an anycast gateway, whose address other switches have too."""
    is_unnumbered: bool = False
    """Whether the interface borrows the address of another interface."""
    declared_kind: InterfaceKind | None = None
    """The kind of the interface on platforms whose interface names are free text."""
    lines: _Lines = field(default_factory=dict, compare=False)
    """The configuration line number of each setting of the routed interface.

    The keys are ``port`` (the interface's declaration), ``mode``, ``state``, ``address``, ``mtu``,
    ``acl_in``, ``acl_out`` and ``igmp`` (the Junos statement that disables IGMP).
    """

    @property
    def kind(self) -> InterfaceKind:
        """The kind of the interface, which most platforms express in its name."""
        named = InterfaceKind.VIRTUAL if _VIRTUAL_INTERFACE.match(self.name) else InterfaceKind.LINK
        return self.declared_kind or named

    @property
    def subject(self) -> str:
        """The name under which ``LineCoverage`` records the configuration lines of this interface."""
        return self.name if self.vlan is None else vlan_subject(self.vlan)

    @property
    def addresses(self) -> tuple[str, ...]:
        """The value of ``address``, followed by the secondary addresses."""
        return self.address, *filter(None, str(self.settings.get("other_addresses", "")).split(", "))

    @property
    def is_igmp_querier(self) -> bool:
        """Whether the interface acts as an IGMP querier.

        The interface must be up, have an address and run PIM or IGMP, and IGMP must not be explicitly
        disabled.
        """
        has_address = self.address != "none" and not self.is_down
        runs = bool(self.pim) or self.runs_igmp
        return runs and has_address and self.settings.get("igmp") is not False

    @property
    def is_mld_querier(self) -> bool:
        """Whether the interface acts as an MLD querier.

        MLD queries use the link-local address as their source.
        """
        return self.runs_mld and self.has_ipv6 and not self.is_down


@dataclass(slots=True, kw_only=True)
class Port:
    """A switch port, or a LAG with its member ports.

    ``mode`` is access, trunk, member (of the LAG named by ``lag``), routed, monitor (a SPAN destination), or
    default if no mode is configured. The fields contain only the values that the configuration specifies. The
    ``switchports`` module applies the platform's defaults.
    """

    name: str
    default_name: str = ""
    """The factory name of a RouterOS port that has been renamed."""
    bridge: str = ""
    """The RouterOS bridge that the port belongs to. Ports of different bridges do not reach each other."""
    mode: str = "default"
    vlan: int | None = None
    native: int | None = None
    allowed: str = ""
    """The VLANs allowed on the port, such as ``2,3`` or ``all``.

    The field is empty if no list is configured.
    """
    mtu: int | None = None
    is_down: bool = False
    lag: str = ""
    members: list[str] = field(default_factory=list)
    lacks_members: bool = False
    """Whether the members of the LAG are missing from the input."""
    bundling: str = ""
    """The mode of a LAG: lacp or static."""
    settings: Settings = field(default_factory=dict)
    description: str = ""
    lacp: str = ""
    """The LACP mode of a LAG: active, passive or off. Empty if it is unknown."""
    lacp_rate: str = ""
    """The LACP rate that a switch's LAG requests from its partner: fast or slow. Empty without LACP."""
    mlag: int | None = None
    """The identifier that a LAG shares with its counterpart on the MLAG, vPC, VLT or VSX peer."""
    is_peer_link: bool = False
    is_tagged_only: bool = False
    """Whether a trunk drops untagged frames."""
    protected: bool = False
    """Whether the port exchanges no traffic with the other protected ports of the switch."""
    promiscuous: bool = False
    """Whether the port is a promiscuous port of a private VLAN. If so, ``vlan`` is the primary VLAN."""
    acl_in: str = ""
    acl_out: str = ""
    """The names of the port's ingress and egress access lists, which are keys of ``Device.acls``."""
    storm_control: StormLimit | None = None
    speed: int | None = None
    """The port speed in Mbit/s, or None if neither the configuration nor the port name indicates
    the speed.
    """
    refused_groups: tuple[str, ...] = ()
    """The multicast address prefixes for which the port ignores IGMP reports."""
    tree: TreeScopeSettings = INHERITED
    is_sent_tagged: dict[int, bool] = field(default_factory=dict, compare=False, repr=False)
    """Whether a general or hybrid port tags each VLAN that it lists. ``settings`` holds the effect."""
    lines: _Lines = field(default_factory=dict, compare=False)
    """The configuration line number of each port setting.

    The keys are ``port`` (the port's declaration), ``mode``, ``vlan``, ``native``, ``vlans``, ``state``,
    ``mtu``, ``members``, ``lacp``, and the names of the fields from ``mlag`` to ``refused_groups``.
    """

    def line(self, key: str) -> int:
        """Return the line number of a setting, or else of the port's declaration, or 0 if both are unknown.

        The ``vlan`` of an access port determines both its ``vlans`` and its ``native`` VLAN.
        """
        if self.mode == "access" and key in {"vlans", "native"}:
            key = "vlan"
        return self.lines.get(key) or self.lines.get("port", 0)


@dataclass(slots=True, kw_only=True)
class Bridge:
    """A bridge on a host."""

    name: str
    kind: str = ""
    ports: list[str] = field(default_factory=list)
    lacks_ports: bool = False
    """Whether the ports of the bridge are missing from the input."""
    vlan_aware: bool = False
    address: str = "none"
    snooping: State = State.DEFAULT_ENABLED
    querier: State = State.DEFAULT_DISABLED
    settings: Settings = field(default_factory=dict)
    port_options: dict[str, Settings] = field(default_factory=dict)
    tree: TreeScopeSettings = INHERITED
    """The spanning tree settings of a RouterOS bridge. A host's bridge has them in ``settings``."""


@dataclass(slots=True, kw_only=True)
class VlanInterface:
    """A VLAN interface on top of another host interface."""

    name: str
    vlan: int | None = None
    over: str = ""


@dataclass(slots=True, kw_only=True)
class Tunnel:
    """A VXLAN tunnel. If no ``remote`` endpoint is set, flooded traffic is sent to the multicast
    ``group``.
    """

    name: str
    vni: int | None = None
    local: str = ""
    remote: str = ""
    group: str = ""
    over: str = ""


@dataclass(slots=True, kw_only=True)
class StaticGroupEntry:
    """A statically configured group membership."""

    group: str
    vlan: int | None = None
    ports: tuple[str, ...] = ()


@dataclass(slots=True, kw_only=True)
class Groups:
    """The settings of a switch for one group management protocol, IGMP or MLD."""

    snooping: Feature = field(default_factory=Feature)
    querier: Feature = field(default_factory=Feature)
    static_groups: list[StaticGroupEntry] = field(default_factory=list)
    named: set[int] = field(default_factory=set)
    """The VLANs that the configuration refers to, including VLANs that are never declared."""


@dataclass(slots=True, kw_only=True)
class Device(Groups):
    """The configuration of one switch or host. The fields inherited from ``Groups`` describe IGMP."""

    platform: str
    host: str = ""
    release: str = ""
    product: str = ""
    mtu: int | None = None
    """The default MTU for ports that have no MTU setting."""
    header: int = 0
    """The number of framing bytes that this device's port MTU values include in addition to the IP packet."""
    packet: int = STANDARD_MTU
    """The largest IP packet that ports forward if no MTU is configured."""
    hides_mtu: bool = False
    """Whether the switch keeps its MTU outside the configuration, so that ``packet`` is a lower limit."""
    is_mtu_reported: bool = False
    """Whether ``packet`` comes from the output of a command."""
    vlans: dict[int, Vlan] = field(default_factory=dict)
    mld: Groups = field(default_factory=Groups)
    routed: dict[str, RoutedInterface] = field(default_factory=dict)
    management: dict[str, RoutedInterface] = field(default_factory=dict)
    """The addresses that a switch has in a VLAN without having a VLAN interface there.

    They identify the subnet of the VLAN, and are not simulated.
    """
    ports: dict[str, Port] = field(default_factory=dict)
    lags: dict[str, Port] = field(default_factory=dict)
    bridges: dict[str, Bridge] = field(default_factory=dict)
    vlan_ifs: dict[str, VlanInterface] = field(default_factory=dict)
    tunnels: dict[str, Tunnel] = field(default_factory=dict)
    cluster: ClusterConfig | None = None
    acls: dict[str, tuple[AclEntry, ...]] = field(default_factory=dict)
    """The access lists that are applied on the device and that the model can represent exactly, keyed by
    name.

    In each list, the first matching entry applies, and packets that match no entry are denied.
    """
    vlan_filters: dict[int, VlanFilter] = field(default_factory=dict, compare=False)
    """The access lists of VLANs and of their IP interfaces, by the number of the line that applies each."""
    lists_vlans: bool | None = None
    """Whether a VLAN exists only if the configuration declares it (see ``vlans``).

    False means that using a VLAN creates the VLAN, and None means that the behaviour is unknown.
    """
    mlag_domain: str = ""
    """The identifier that the two switches of an MLAG, vPC, VLT or VSX pair share."""
    monitors_mlag_peer: bool = field(default=False, compare=False, repr=False)
    """Whether the switch may exchange keepalives with an MLAG peer outside their peer link."""
    routing: Routing = field(default_factory=Routing, compare=False, repr=False)
    scopes: FeatureScopes = field(default_factory=FeatureScopes, compare=False, repr=False)
    tree: TreeScopeSettings = INHERITED
    vlan_trees: dict[int, TreeScopeSettings] = field(default_factory=dict)
    """The spanning tree settings of single VLANs, which override ``tree``."""
    kernel: dict[str, int] = field(default_factory=dict)
    """The sysctls of a host whose running state is known."""
    network: HostNetwork[HostInterface] = field(default_factory=HostNetwork, compare=False, repr=False)
    """The interfaces of a host, and how they are stacked."""
    routes: list[HostRoute] = field(default_factory=list, compare=False, repr=False)
    """The static unicast routes and the default gateways in the main table of a host."""
    other_routes: list[HostRoute] = field(default_factory=list, compare=False, repr=False)
    """The routes of a host that have another type, or are in another table."""
    rule_sources: dict[int, list[str]] = field(default_factory=dict, compare=False, repr=False)
    """The source prefixes of a host's recorded routing rules, by line number. "" matches any source."""
    rejected: dict[int, tuple[str, int]] = field(default_factory=dict, compare=False, repr=False)
    """The prefix that a route or rule rejects, and the prefix length that overrides it, by line."""
    hooks: list[EvaluatedHook] = field(default_factory=list, compare=False, repr=False)
    """The hooks that a host runs when it starts its interfaces."""
    ineffective_hooks: dict[int, IneffectiveHook] = field(default_factory=dict, compare=False, repr=False)
    """The hooks of a host whose only command certainly has no effect, by line number."""
    zones: dict[str, str] = field(default_factory=dict, compare=False, repr=False)
    """The firewalld zones that the connection profiles of a host specify, by interface."""
    start_classes: dict[str, set[str]] = field(default_factory=dict, compare=False, repr=False)
    """The classes in which ifupdown starts each interface of a host, such as "auto" and "hotplug"."""
    unmanaged: set[str] = field(default_factory=set, compare=False, repr=False)
    """The interfaces whose ifcfg files exclude NetworkManager."""
    tooling: Tooling = field(default_factory=Tooling, compare=False, repr=False)
    stack_members: set[int] = field(default_factory=set)
    lines: _Lines = field(default_factory=dict, compare=False)
    """The configuration line numbers of the device-wide settings ``mtu``, ``mlag_domain`` and
    ``lists_vlans``.
    """

    def __post_init__(self) -> None:
        """Share the set of referenced VLANs between IGMP and MLD."""
        self.mld.named = self.named

    def vlan(self, number: int) -> Vlan:
        """Return the VLAN with the given number, adding it to the device if it does not exist yet."""
        self.named.add(number)
        return self.vlans.setdefault(number, Vlan(number=number))

    def has_vlan(self, number: int) -> bool | None:
        """Return whether a VLAN exists on the switch, or None if the configuration is not sufficient to
        decide.
        """
        if number == 1 or number in self.vlans:
            return True
        return None if self.lists_vlans is None else not self.lists_vlans

    def svis(self, vlan: int | None) -> list[RoutedInterface]:
        """Return the layer 3 interfaces (SVIs) in a VLAN. The list is empty if ``vlan`` is None."""
        return [interface for interface in self.routed.values() if vlan and interface.vlan == vlan]

    def port(self, name: str) -> Port:
        """Return a port, creating it if necessary."""
        return self.ports.setdefault(name, Port(name=name))

    def max_packet_size(self, port: Port | None = None) -> int:
        """Return the size of the largest IP packet that a port forwards.

        If no port is given, return the device's default.
        """
        own = (
            None if port is None else port.mtu or (self.lags[port.lag].mtu if port.lag in self.lags else None)
        )
        size = own or self.mtu
        return self.packet if size is None else size - self.header

    def lag(self, name: str) -> Port:
        """Return a LAG, creating it if necessary."""
        return self.lags.setdefault(name, Port(name=name))
