"""Collects the interfaces declared in the files of a Linux host and builds a ``Device`` from them.

Files may refer to an interface before defining it, and its settings may be spread over several places. For
example, a port option may be set on the port or on its bridge, in the same file or in another. The device is
therefore built only after all files have been parsed.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from enum import Enum
from functools import cached_property, lru_cache
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_interface

from _mcast.config.tree_timers import FORWARD_DELAY_S
from _mcast.net.addresses import try_parse
from _mcast_site.facts.canonical import is_group
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.devices import (
    Bridge,
    Device,
    Feature,
    Port,
    RoutedInterface,
    Settings,
    State,
    Tunnel,
    VlanInterface,
    state,
)
from _mcast_site.model.hosts import OVS_INTERNAL, HostInterface, HostNetwork, HostRoute
from _mcast_site.model.scripts.kernel_commands import REJECTING
from _mcast_site.model.vlan_ranges import MAX_VLAN_ID, format_ranges, vlans
from ..base.line_coverage import LineCoverage, LineStatus
from ..base.notes import CodedNote, NoteCode
from .decisions import Decision

OVS = "openvswitch"
PEER_PORT = "peer_port"
"""The bridge port setting that marks an interface whose veth peer is the actual port of the bridge."""
DOWN = "is_down"
"""The interface setting that marks an interface as administratively down or without a carrier."""
_TAGGED = re.compile(r"(?P<over>.+)\.(?P<vlan>\d{1,4})")


class LinkKind(Enum):
    """The type of an interface."""

    PLAIN = "plain"
    BRIDGE = "bridge"
    BOND = "bond"
    VLAN = "vlan"
    VXLAN = "vxlan"
    VRF = "vrf"


KINDS = {kind.value: kind for kind in LinkKind if kind is not LinkKind.PLAIN}
"""The types of virtual interfaces, by their names in iproute2."""


@dataclass(slots=True, kw_only=True)
class LinuxLink:
    """A network interface of a Linux host. ``members`` are the ports of a bridge or the members of a bond.

    ``is_declared`` is true if the input includes the interface's own definition, in which case missing
    settings have their default values. ``bridge``, ``port`` and ``bond`` hold the interface's bridge, bridge
    port and bond settings.
    """

    name: str
    kind: LinkKind = LinkKind.PLAIN
    software: str = ""
    is_declared: bool = False
    is_internal: bool = False
    """Whether the interface is declared as an internal port of Open vSwitch."""
    tells_members: bool = False
    """Whether the list of member interfaces (``members``) is known to be complete, even if it is empty."""
    addresses: list[str] = field(default_factory=list)
    without_prefix: set[str] = field(default_factory=set)
    """The addresses, as written in the file, for which no prefix length or netmask is known."""
    tells_addresses: bool = False
    """Whether the interface's address list (``addresses``) is known to be complete, even if it is empty."""
    mtu: int | None = None
    has_hook_mtu: bool = False
    vrf: str = ""
    peer: str = ""
    """The other end of a veth pair."""
    members: dict[str, None] = field(default_factory=dict)
    ovs_ports: list[str] = field(default_factory=list)
    """The members that the stanza of an Open vSwitch bridge lists, and that ifupdown starts with it."""
    bridge: Settings = field(default_factory=dict)
    port: Settings = field(default_factory=dict)
    bond: Settings = field(default_factory=dict)
    is_primary: bool = False
    """Whether the interface's own configuration file declares it the primary member of a bond."""
    multicast: Settings = field(default_factory=dict)
    """The ``multicast`` and ``allmulticast`` flags of the interface."""
    options: Settings = field(default_factory=dict)
    """Other settings of the interface itself, such as ``autostart``."""
    vlan_aware: bool = False
    hands_vlans_down: bool = False
    """Whether VLANs that are configured on this bridge apply to the bridge's ports, as in ifupdown2.

    If False, the VLANs apply to the host's own interface on the bridge.
    """
    default_pvid: int | None = 1
    access: int | None = None
    pvid: int | None = None
    vlan_lists: list[str] = field(default_factory=list)
    """The lists of tagged VLANs, as written in the file."""
    vlan: int | None = None
    over: str = ""
    tunnel: Tunnel | None = None
    description: str = ""

    @property
    def vids(self) -> str:
        """All of the interface's tagged VLAN lists, joined with commas."""
        return ",".join(self.vlan_lists)

    def as_ovs(self) -> None:
        """Mark the interface as an Open vSwitch bridge: VLAN-aware, with no default native VLAN."""
        self.software, self.vlan_aware, self.default_pvid = OVS, True, None


@dataclass(kw_only=True)
class LinuxHost:
    """The parser state for the files of one host."""

    device: Device
    coverage: LineCoverage
    links: dict[str, LinuxLink] = field(default_factory=dict)
    spare_names: int = 100_000
    """The number of interface names that pattern expansion may still generate.

    The limit is needed because one short line can expand to thousands of names.
    """
    decisions: dict[int, Decision] = field(default_factory=dict)
    plain_hooks: dict[int, str] = field(default_factory=dict)
    """The interface of each hook that consists of a single command, by line number."""
    _current: Decision | None = None

    @contextmanager
    def parsing(self, line: Line, *names: str) -> Iterator[Decision]:
        """Enter the context for parsing one configuration line, and yield the line's ``Decision``.

        The line is associated with the interfaces in ``names`` and with every interface that is looked up
        inside the ``with`` block.
        """
        self._current = self.decisions.setdefault(line.number, Decision(line=line))
        self._current.interfaces.update(dict.fromkeys(names))
        try:
            yield self._current
        finally:
            self._current = None

    def doubt(self, line: Line, reason: str, *names: str) -> None:
        """Mark a configuration line as not understood. ``names`` are the interfaces that it configures."""
        self.decide(line, LineStatus.NOT_UNDERSTOOD, *names, note=reason)

    def decide(self, line: Line, fate: LineStatus, *names: str, note: str = "") -> None:
        """Record the coverage status of a configuration line or one of its settings.

        ``names`` are the interfaces that the line configures.
        """
        with self.parsing(line, *names) as decision:
            decision.add(fate, note)

    @property
    def decision(self) -> Decision:
        """The provisional status of the configuration line that is being parsed.

        Outside a ``parsing`` block, this is a temporary object whose changes are discarded.
        """
        return self._current or Decision(line=Line(number=0, text=""))

    @cached_property
    def networks(self) -> frozenset[IPv4Network | IPv6Network]:
        """The IP networks that are directly attached to the host.

        The value is valid only after all files are parsed.
        """
        addresses = (text for link in self.links.values() for text in link.addresses)
        return frozenset(ip_interface(text).network for text in addresses if "/" in text)

    @cached_property
    def prefix_lengths(self) -> dict[int, set[int]]:
        """The prefix lengths that occur in the host's ``networks``, grouped by IP version."""
        return {
            version: {network.prefixlen for network in self.networks if network.version == version}
            for version in (4, 6)
        }

    def interface_towards(self, address: IPv4Address | IPv6Address) -> str:
        """Return the interface with the smallest subnet that contains an address, or an empty string."""
        name, longest = "", -1
        for link in self.links.values():
            for subnet in (_subnet(text) for text in link.addresses if "/" in text):
                if address in subnet and subnet.prefixlen > longest:
                    name, longest = link.name, subnet.prefixlen
        return name

    def link(self, name: str, kind: LinkKind | None = None) -> LinuxLink:
        """Return the named interface, creating it if necessary. Set its type if ``kind`` is given."""
        found = self.links.setdefault(name, LinuxLink(name=name))
        if self._current is not None:
            self._current.interfaces[name] = None
        if kind is not None:
            found.kind = kind
        return found

    def add_address(self, link: LinuxLink, text: str, mask: str = "", *, needs_prefix: bool = True) -> None:
        """Add an address to an interface. An invalid address or a placeholder is stored as ``masked``.

        Without a prefix length, some tools reject an address and others derive a length from its class.
        ``needs_prefix`` is false if the tool is known to configure a single address.
        """
        link.addresses.append(address(text, mask))
        if link.addresses[-1] == "masked":
            self.decision.matters_on_change("this address is invalid")
        elif mask or "/" in text:
            link.without_prefix.discard(text)
        elif needs_prefix:
            link.without_prefix.add(text)
            self.decision.doubt_if(lambda: text in link.without_prefix, CodedNote(NoteCode.MISSING_PREFIX))

    def expect_kind(self, link: LinuxLink, kind: LinkKind | None) -> None:
        """Mark the current line as not understood if other lines give an interface a different type.

        If ``kind`` is None, the interface must be neither a bridge nor a bond.
        """
        others = {LinkKind.BRIDGE, LinkKind.BOND} if kind is None else set(LinkKind) - {kind}
        self.decision.doubt_if(lambda: link.kind in others, "other lines give this interface another type")

    def join(self, master: str, member: str, kind: LinkKind) -> None:
        """Add an interface to a bridge or bond."""
        self.link(master, kind).members[member] = None
        self.decision.interfaces[member] = None


def address(text: str, mask: str = "") -> str:
    """Convert an address with a prefix length or netmask to the form ``10.0.0.1/24``.

    Return ``masked`` if the address is invalid.
    """
    parsed = try_parse(ip_interface, f"{text}/{mask}" if mask and "/" not in text else text)
    return "masked" if parsed is None else str(parsed)


@lru_cache(maxsize=256)
def vlan_list(text: str) -> tuple[int, ...] | None:
    """Parse a VLAN list like ``vlans``, but cache the result, because many ports have the same list."""
    return vlans(text)


def finish(host: LinuxHost) -> None:
    """Build the ``Device`` of a Linux host after all of the host's files have been parsed."""
    device = host.device
    _join_veth_pairs(host)
    _resolve_ovs_bonds(host)
    for decision in host.decisions.values():
        decision.write(host.coverage)
    for link in tuple(host.links.values()):
        if link.kind is not LinkKind.VRF:  # A VRF device carries no multicast itself.
            _BUILDERS[link.kind](host, link)
        if link.vlan is not None:
            device.named.add(link.vlan)
    _without_bridge(host)
    device.network = _network(host.links)
    device.tooling.hook_mtus = {link.name for link in host.links.values() if link.has_hook_mtu}
    routes, device.routes = dict.fromkeys(_resolved_routes(host)), []
    for route in routes:
        is_ordinary = route.table == "main" and route.kind == "unicast"
        (device.routes if is_ordinary else device.other_routes).append(route)
    _add_rejections(host)
    _common(device.snooping, [bridge.snooping for bridge in device.bridges.values()])
    _common(device.querier, [bridge.querier for bridge in device.bridges.values()])


def _add_rejections(host: LinuxHost) -> None:
    """Store the prefixes that hooks certainly reject. An unknown command could remove or bypass a route."""
    device = host.device
    # Among the routes to one prefix, the result also depends on the order of the commands.
    contested = {*host.networks, *(route.destination for route in device.routes)}
    rejected = {}
    for route in device.other_routes:
        link = host.links.get(host.plain_hooks.get(route.line, ""))
        is_valid = route.gateway is None and not route.interface
        is_added = is_valid and link is not None and link.options.get("autostart", True)
        rejects = route.kind in REJECTING and route.table == "main"
        if is_added and rejects and route.destination not in contested:
            rejected[route.line] = str(route.destination), route.destination.prefixlen
    for number, decision in host.decisions.items():
        if decision.is_host_wide and decision.fate is LineStatus.NOT_UNDERSTOOD and number not in rejected:
            return
    device.rejected.update(rejected)


@lru_cache(maxsize=4096)
def _subnet(address: str) -> IPv4Network | IPv6Network:
    return ip_interface(address).network


def _resolved_routes(host: LinuxHost) -> Iterator[HostRoute]:
    """Yield each route with the interface that leads to its gateway, and with the table of its VRF."""
    for route in host.device.routes:
        name = route.interface or (host.interface_towards(route.gateway) if route.gateway else "")
        vrf = host.links[name].vrf if name in host.links else ""
        yield replace(route, interface=name, table=vrf or route.table)


def _network(declared: Mapping[str, LinuxLink]) -> HostNetwork[HostInterface]:
    """Return the interfaces that the files declare or refer to."""
    links = dict(declared)
    pending = list(links.values())
    members: dict[str, list[str]] = {}
    for link in pending:  # The list grows during the loop.
        if link.kind is LinkKind.PLAIN and (tagged := _TAGGED.fullmatch(link.name)):
            # The name alone declares a VLAN interface such as bond0.20.
            links[link.name] = replace(
                link, kind=LinkKind.VLAN, vlan=int(tagged["vlan"]), over=tagged["over"]
            )
        for name in filter(None, (*link.members, links[link.name].over)):
            if name not in links:
                links[name] = LinuxLink(name=name)
                pending.append(links[name])
        members[link.name] = [str(links[name].port.get(PEER_PORT, name)) for name in link.members]
    masters = {name: links[master] for master, names in members.items() for name in names}
    return HostNetwork([_interface(link, masters.get(name)) for name, link in links.items()], members)


def _interface(link: LinuxLink, master: LinuxLink | None) -> HostInterface:
    kind = "veth" if link.peer else "" if link.kind is LinkKind.PLAIN else link.kind.value
    is_ovs_port = master is not None and master.kind is LinkKind.BRIDGE and master.software == OVS
    if not kind and is_ovs_port and (link.addresses or link.is_internal):
        kind = OVS_INTERNAL
    # An address on an access port of a bridge is in the VLAN of that port.
    access = link.access if link.addresses and link.kind is not LinkKind.BRIDGE else None
    return HostInterface(
        name=link.name,
        flags=() if link.options.get(DOWN) else ("UP",),
        kind=kind,
        is_ovs_bond=link.kind is LinkKind.BOND and link.software == OVS,
        mtu=link.mtu,
        master=master.name if master is not None else "",
        parent="" if link.kind is LinkKind.VXLAN else link.over or link.peer,
        underlay=(link.tunnel.over if link.tunnel else link.over) if link.kind is LinkKind.VXLAN else "",
        vlan=link.vlan if link.vlan is not None else access,
        addresses=tuple(link.addresses) if link.addresses or link.tells_addresses else None,
    )


def _join_veth_pairs(host: LinuxHost) -> None:
    """Replace each bridge port that is a veth with its peer, if the peer has an address of the host."""
    enslaved = {name for link in host.links.values() for name in link.members}
    for bridge in (link for link in host.links.values() if link.kind is LinkKind.BRIDGE):
        peers: dict[str, str] = {}
        for port in filter(None, map(host.links.get, bridge.members)):
            peer = host.links.get(port.peer)
            if peer is not None and peer.addresses and peer.name not in enslaved:
                peer.port, peers[port.name] = port.port, peer.name
                peer.port[PEER_PORT] = port.name
                if port.vlan_lists or port.access or port.pvid is not None:
                    peer.vlan_lists, peer.access, peer.pvid = port.vlan_lists, port.access, port.pvid
        bridge.members = {peers.get(name, name): None for name in bridge.members}


def _resolve_ovs_bonds(host: LinuxHost) -> None:
    """Derive the mode and the MTU of each Open vSwitch bond. See ovs-vswitchd.conf.db(5)."""
    for link in host.links.values():
        if not {"lacp", "bond_mode"}.isdisjoint(link.bond) and link.kind is LinkKind.BOND:
            link.software = OVS
        lacp = link.bond.pop("lacp", "off")
        if link.kind is not LinkKind.BOND and lacp != "off":  # A single port can run LACP too.
            link.port["lacp"] = lacp
        if link.kind is not LinkKind.BOND or link.software != OVS:
            continue
        default = link.bond.get("mode", "active-backup" if link.is_declared else "")
        balancing = link.bond.pop("bond_mode", default)
        link.bond["mode"] = balancing if lacp == "off" else "lacp"
        # The mode "lacp" alone stands for the usual combination, which is active LACP with balance-tcp.
        if lacp != "off" and balancing in {"active-backup", "balance-slb"}:
            link.bond["bond_mode"] = balancing
        if lacp == "passive":
            link.bond["lacp"] = lacp
        sizes = [host.links[name].mtu or 0 for name in link.members if name in host.links]
        if link.mtu is None and len(sizes) == len(link.members):
            link.mtu = min(sizes, default=0) or None  # Such a bond is not a device, so its members decide.


def _without_bridge(host: LinuxHost) -> None:
    """Apply the settings of bridge ports that belong to a bridge which is not defined in the input."""
    bridges = [link for link in host.links.values() if link.kind is LinkKind.BRIDGE]
    known = {name for bridge in bridges for name in (bridge.name, *bridge.members)}
    for link in host.links.values():
        if link.name in known or not (link.port or link.vlan_lists or link.access or link.pvid):
            continue
        port = host.device.lag(link.name) if link.kind is LinkKind.BOND else host.device.port(link.name)
        port.settings.update(link.port)
        _vlans_of(host.device, port, link, LinuxLink(name=""))


def _common(feature: Feature, states: Iterable[State]) -> None:
    found = set(states)
    if found:
        feature.state = found.pop() if len(found) == 1 else State.BY_BRIDGE
    for vlan_feature in feature.vlans.values():
        if vlan_feature.state is State.UNKNOWN:
            vlan_feature.state = feature.state.as_default


# --- kinds of interfaces ------------------------------------------------------------------------------------


def _bridge(host: LinuxHost, link: LinuxLink) -> None:
    settings = dict(link.bridge)
    snooping, querier = _snooping(link, settings.pop("snooping", None)), settings.pop("querier", None)
    if querier is None:
        asks = State.DEFAULT_DISABLED if link.is_declared or link.software == OVS else State.UNKNOWN
    else:
        asks = State.WITHOUT_EFFECT if querier and snooping is State.DISABLED else state(bool(querier))
    if settings.get("stp"):
        settings.setdefault("forward_delay", FORWARD_DELAY_S)
    else:
        for key in ("stp", "forward_delay", "max_age"):
            settings.pop(key, None)
    if link.vrf:
        settings["vrf"] = link.vrf
    if link.vlan_aware and link.software != OVS and link.default_pvid != 1:
        settings["default_pvid"] = link.default_pvid or 0
    if link.pvid is not None and not link.hands_vlans_down:
        settings["pvid"] = link.pvid
    if link.vids and link.software != OVS:
        settings["vlans"] = link.vids
        _name(host.device, vlan_list(link.vids) or ())
    options = {name: host.links[name].port for name in _port_names(link) if name in host.links}
    host.device.bridges[link.name] = Bridge(
        name=link.name,
        kind=link.software,
        ports=list(link.members),
        lacks_ports=not link.tells_members,
        vlan_aware=link.vlan_aware,
        address=_first(link) if link.addresses or link.tells_addresses else "",
        snooping=snooping,
        querier=asks,
        settings={**settings, **_of_interface(link)},
        port_options={name: settings for name, settings in options.items() if settings},
    )
    _vlans_of_ports(host, link)


def _port_names(bridge: LinuxLink) -> list[str]:
    """Return the ports of a bridge. An Open vSwitch bridge also has a local port with its own name."""
    return [*bridge.members, bridge.name] if bridge.software == OVS else list(bridge.members)


def _snooping(link: LinuxLink, configured: object) -> State:
    if configured is not None:
        return state(bool(configured))
    if not link.is_declared:
        return State.UNKNOWN
    return State.DEFAULT_DISABLED if link.software == OVS else State.DEFAULT_ENABLED


def _vlans_of_ports(host: LinuxHost, bridge: LinuxLink) -> None:
    """Set the VLANs of each port of a VLAN-aware bridge."""
    if bridge.is_declared and not bridge.vlan_aware:
        return
    for name in _port_names(bridge):
        link = host.links.get(name) or LinuxLink(name=name)
        if not ((bridge.is_declared and link is not bridge) or link.vids or link.access or link.pvid):
            continue
        port = host.device.lag(name) if link.kind is LinkKind.BOND else host.device.port(name)
        _vlans_of(host.device, port, link, bridge)


def _vlans_of(device: Device, port: Port, link: LinuxLink, bridge: LinuxLink) -> None:
    vids, native = link.vids, link.pvid
    if bridge.hands_vlans_down and bridge.software != OVS:
        vids, native = vids or bridge.vids, native if native is not None else bridge.pvid
    if str(link.port.get("vlan_mode", "")).startswith("native"):
        native = link.access
    elif link.access is not None and link.port.get("vlan_mode") != "trunk":
        port.mode, port.vlan = "access", link.access
        device.named.add(link.access)
        return
    if vids or native is not None:
        port.mode = "trunk"
        port.native = native if native is not None else bridge.default_pvid
        port.allowed, numbers = _allowed(vids, port.native)
        _name(device, numbers)


@lru_cache(maxsize=256)
def _allowed(vids: str, native: int | None) -> tuple[str, tuple[int, ...]]:
    """Return the allowed VLANs of a port, both as text and as IDs."""
    numbers = vlan_list(vids) if vids else ()
    if numbers is None:
        return vids, ()
    found = numbers if native is None else (*numbers, native)
    return format_ranges(found), found


def _name(device: Device, numbers: Sequence[int]) -> None:
    """Record VLAN IDs as referenced by the configuration, unless they cover the whole VLAN range."""
    if len(numbers) < MAX_VLAN_ID - 2:
        device.named.update(numbers)


def _bond(host: LinuxHost, link: LinuxLink) -> None:
    lag = host.device.lag(link.name)
    lag.members, lag.lacks_members = list(link.members), not link.tells_members
    primary = [name for name in link.members if name in host.links and host.links[name].is_primary]
    settings = {**link.bond, **({"primary": primary[0]} if primary else {})}
    lag.bundling = str(settings.pop("mode", ""))
    lag.mtu = link.mtu
    lag.mode = lag.mode if lag.mode != "default" else ""
    lag.settings = {**settings, **_own(link)}
    lag.description = link.description
    _routed(host, link)


def _vlan(host: LinuxHost, link: LinuxLink) -> None:
    host.device.vlan_ifs[link.name] = VlanInterface(name=link.name, vlan=link.vlan, over=link.over)
    _routed(host, link, is_told=link.mtu is not None or bool(_own(link)))


def _vxlan(host: LinuxHost, link: LinuxLink) -> None:
    tunnel = link.tunnel or Tunnel(name=link.name)
    if is_group(tunnel.remote):
        tunnel.remote, tunnel.group = "", tunnel.remote
    tunnel.over = tunnel.over or link.over
    host.device.tunnels[link.name] = tunnel
    _plain(host, link)


def _plain(host: LinuxHost, link: LinuxLink) -> None:
    if not link.addresses and (link.mtu is not None or _own(link)):
        port = host.device.port(link.name)
        port.mtu = link.mtu
        port.settings.update(_own(link))
        port.description = link.description
    _routed(host, link)


_BUILDERS = {
    LinkKind.PLAIN: _plain,
    LinkKind.BRIDGE: _bridge,
    LinkKind.BOND: _bond,
    LinkKind.VLAN: _vlan,
    LinkKind.VXLAN: _vxlan,
}


def _routed(host: LinuxHost, link: LinuxLink, *, is_told: bool = False) -> None:
    if link.addresses or is_told:
        host.device.routed[link.name] = RoutedInterface(
            name=link.name,
            vlan=link.vlan if link.vlan is not None else link.access,
            address=_first(link),
            vrf=link.vrf,
            mtu=link.mtu if link.kind is not LinkKind.BOND else None,
            settings={**_others(link), **(_own(link) if link.kind is not LinkKind.BOND else {})},
            description=link.description,
        )


def _own(link: LinuxLink) -> Settings:
    return {**link.multicast, **link.options}


def _of_interface(link: LinuxLink) -> Settings:
    mtu: Settings = {} if link.mtu is None else {"mtu": link.mtu}
    return {**mtu, **_own(link), **_others(link)}


def _first(link: LinuxLink) -> str:
    """Return the address from which an interface sends queries.

    This is the interface's first IPv4 address or, failing that, its first address of any family.
    """
    return next(_ordered(link), "none")


def _others(link: LinuxLink) -> Settings:
    others = list(_ordered(link))[1:]
    return {"other_addresses": ", ".join(others)} if others else {}


def _ordered(link: LinuxLink) -> Iterator[str]:
    yield from sorted(dict.fromkeys(link.addresses), key=lambda text: ":" in text)
