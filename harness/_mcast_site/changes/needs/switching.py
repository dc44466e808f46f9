"""The forwarding state of a site's switches: the ports that are up, their VLANs, and a loop-free topology.

An MLAG is one port on the first peer that has a working member. It carries the VLANs that both working peers
carry, with the smaller MTU.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from ipaddress import IPv4Interface, IPv6Interface, ip_interface
from typing import NamedTuple

import networkx as nx

from _mcast.algorithms import group_by
from _mcast.config.link_rules import Segment, VlanMembership, is_lacp_mismatch, lacks_lacp_partner, segment_of
from _mcast.config.tree_timers import MIGRATE_TIME_S
from _mcast.net.wire.membership import Address
from _mcast.scenario.values import LARGEST_MTU
from _mcast_site.ingest.draft.hosts.uplinks import ipv4_addresses
from _mcast_site.ingest.draft.port_usage import trunks_to_unknown_devices
from _mcast_site.ingest.site_network.hosts import Bundling, Exit, Host, PhysicalUplink
from _mcast_site.ingest.site_network.switches import SiteSwitch, index_ports
from _mcast_site.ingest.site_network.wiring import (
    HOST_LACP,
    STAND_IN,
    Cable,
    Card,
    SwitchLink,
    lag_bundling,
    tagged_addresses,
)
from _mcast_site.model.devices import STANDARD_MTU, AclEntry, Port
from _mcast_site.model.port_index import carried_vlans, routed_segment, switched_vlan, untagged_vlan
from _mcast_site.model.port_trees import PortTree, longest_root_delay_s, port_tree
from _mcast_site.model.port_vlans import DEFAULT_VLAN

_ACTIVE = "active"
PortKey = tuple[str, str]
"""Identifies a port across changes of its settings: a switch or an MLAG pair, and a name."""


class VlanInterface(NamedTuple):
    """An address of a switch in a VLAN. ``segment`` is None if the interface or the VLAN is down."""

    switch: str
    address: IPv4Interface | IPv6Interface
    segment: Segment | None


class Leg(NamedTuple):
    """The part of a port, LAG or MLAG on one switch. ``location`` cites the line that sets its VLANs."""

    switch: str
    title: str
    vlans: frozenset[int]
    mtu: int
    location: str


class AccessList(NamedTuple):
    """An access list that a ``switch`` applies to a port."""

    name: str
    entries: tuple[AclEntry, ...]
    switch: str


@dataclass(frozen=True, slots=True, kw_only=True)
class ActivePort:
    """A port or LAG that has a carrier. ``vlans`` includes the ``untagged`` VLAN if the port carries it.

    ``delay_s`` is the time for which the port blocks a VLAN that it gains. ``fault`` states why the port
    forwards nothing. ``location`` cites the line that sets its VLANs. ``members`` holds the switch and the
    name of each physical port that has a carrier, and is empty for an unknown port.
    """

    key: PortKey
    switch: str
    title: str
    vlans: frozenset[int]
    untagged: int | None
    bridge: str = ""
    mtu: int = LARGEST_MTU
    may_have_larger_mtu: bool = False
    cards: tuple[Card, ...] = ()
    members: tuple[tuple[str, str], ...] = ()
    bundling: Bundling = Bundling.NONE
    lacp: str = ""
    """The mode of a configured LAG: active, passive or off. It is empty for any other port."""
    acls_in: tuple[AccessList, ...] = ()
    acls_out: tuple[AccessList, ...] = ()
    """The access lists of all legs. A frame may take any leg, so it must pass all of them."""
    is_protected: bool = False
    delay_s: float = 0.0
    fault: str = ""
    location: str = field(default="", compare=False)
    legs: tuple[Leg, ...] = field(default=(), compare=False)
    """The part of a configured port on each switch. Only an MLAG has two."""
    is_guess: bool = False

    def title_lacking(self, vlan: int | None) -> str:
        """Return the title and the configuration line of the leg that lacks a VLAN, or else of the port."""
        for leg in self.legs:
            if vlan not in leg.vlans:
                return f"{leg.title}{_cited(leg.location)}"
        return f"{self.title}{_cited(self.location)}"

    def title_on(self, switch: str) -> str:
        """Return the title of the leg on a switch, or else that of the port."""
        return next((leg.title for leg in self.legs if leg.switch == switch), self.title)

    @property
    def narrowest_title(self) -> str:
        """The title of the leg that limits the MTU."""
        return next((leg.title for leg in self.legs if leg.mtu == self.mtu), self.title)

    @property
    def membership(self) -> VlanMembership:
        """The tagged and untagged VLANs of the port."""
        return VlanMembership(untagged=self.untagged, allows=self.vlans.__contains__)

    def segment(self, tag: int | None) -> Segment | None:
        """Return the segment that the port exchanges with a tag, or None if the port drops such frames."""
        return None if self.fault else segment_of(self, tag)

    def vlan(self, tag: int | None) -> int | None:
        """Like ``segment``, but return only the VLAN."""
        segment = self.segment(tag)
        return None if segment is None else segment.vlan

    def tag(self, vlan: int) -> int | None:
        """Return the tag that the frames of one of the port's VLANs have on the link."""
        return self.membership.egress(vlan) or None


@dataclass(frozen=True, slots=True, kw_only=True)
class Outage:
    """The cards without a carrier, and the VLANs that ports still block, while a change takes effect."""

    cards: frozenset[Card] = frozenset()
    blocked: frozenset[tuple[PortKey, int]] = frozenset()


class PoweredLayout(NamedTuple):
    """The devices that have power, and their cables."""

    hosts: Mapping[str, Host]
    switches: Mapping[str, SiteSwitch]
    cables: Mapping[Card, Cable]
    links: Sequence[SwitchLink]
    mlag_peers: Mapping[str, str]
    vlans: frozenset[int]
    """The VLANs that a host can reach. All others are left out."""
    foreign_owners: Sequence[tuple[Address, str]] = ()
    """The addresses that devices outside the layout use, each with a description of the device."""


class Switching:
    """Resolves the ports of a layout, and finds the path between two segments.

    ``trunks`` holds both ends of each link between switches, without the VLANs that the spanning tree blocks.
    """

    def __init__(self, layout: PoweredLayout, outage: Outage) -> None:
        self.layout, self.outage = layout, outage
        self._vlans = layout.vlans
        self.port_of: dict[Card, ActivePort] = {}
        self.dark: dict[Card, str] = {}
        """The reason why each remaining card has no carrier."""
        self._trees: dict[tuple[int, frozenset[int]], list[PortTree]] = {}
        self._connect_hosts()
        self.trunks: list[tuple[ActivePort, ActivePort]] = []
        self._forest: nx.Graph[Segment] = nx.Graph()
        self._connect_switches()
        self._paths: dict[tuple[Segment, Segment], tuple[ActivePort, ...] | None] = {}

    @cached_property
    def address_owners(self) -> dict[Address, list[str]]:
        """The foreign devices and the switches that have each address, possibly as a virtual gateway."""
        owners: dict[Address, list[str]] = {}
        for foreign_address, owner in self.layout.foreign_owners:
            owners.setdefault(foreign_address, []).append(owner)
        for name, switch in self.layout.switches.items():
            addresses: list[Address] = [address.ip for _, address in ipv4_addresses(switch.device)]
            for interface in switch.device.routed.values():
                further = _parse_addresses((*interface.ipv6_addresses, *interface.virtual_addresses))
                addresses += [address.ip for address in further]
            for address in addresses:
                owners.setdefault(address, []).append(name)
        return owners

    @cached_property
    def vlan_interfaces(self) -> list[VlanInterface]:
        """The addresses that the switches have in their VLANs."""
        found = []
        for name, switch in self.layout.switches.items():
            for interface in switch.device.routed.values():
                vlan = switched_vlan(switch.device, interface)
                if vlan is None:
                    continue
                segment = routed_segment(name, switch.device, interface) if switch.has_vlan(vlan) else None
                addresses = _parse_addresses((*interface.addresses, *interface.ipv6_addresses))
                found += [VlanInterface(name, address, segment) for address in addresses]
        return found

    @cached_property
    def ports(self) -> dict[PortKey, ActivePort]:
        """All ports that have a carrier."""
        ports = {port.key: port for port in self.port_of.values()}
        for near, far in self.trunks:
            ports[near.key] = near
            ports[far.key] = far
        return ports

    def path(self, start: Segment, end: Segment) -> tuple[ActivePort, ...] | None:
        """Return the egress and ingress port of each link between two segments, or None without a path."""
        if start == end:
            return ()
        if (start, end) not in self._paths:
            self._paths[start, end] = self._find_path(start, end)
        return self._paths[start, end]

    def domain(self, segments: Iterable[Segment]) -> frozenset[Segment]:
        """Return some segments together with all segments that links join to them."""
        members = set(segments)
        for segment in members.intersection(self._forest):
            members |= nx.node_connected_component(self._forest, segment)
        return frozenset(members)

    def _find_path(self, start: Segment, end: Segment) -> tuple[ActivePort, ...] | None:
        if start not in self._forest or end not in self._forest or not nx.has_path(self._forest, start, end):
            return None
        ports: list[ActivePort] = []
        for here, there in nx.utils.pairwise(nx.shortest_path(self._forest, start, end)):
            port_at = self._forest.edges[here, there]["ends"]
            ports += (port_at[here], port_at[there])
        return tuple(ports)

    def carriers(self, host: str, uplink: PhysicalUplink) -> list[tuple[Card, ActivePort]]:
        """Return the cards of an uplink that have a carrier, with their ports.

        The first is the active one.
        """
        cards = (Card(host, name) for name in uplink.cards)
        return [(card, self.port_of[card]) for card in cards if card in self.port_of]

    def port_vlans(self, host: str, path: Exit) -> Iterator[tuple[ActivePort, int]]:
        """Yield each port that accepts the frames which leave a host on a path, with their VLAN."""
        for _, port in self.carriers(host, path.uplink):
            vlan = port.vlan(outer_tag(path))
            if vlan is not None:
                yield port, vlan

    # --- ports ----------------------------------------------------------------------------------------------

    def why_dark(self, switch: str, port: str) -> str:
        """Return the reason why a port gives no carrier, or an empty string. An unknown port has no name."""
        device = self.layout.switches.get(switch)
        if device is None:
            return "" if switch == STAND_IN else f"{switch} is off"
        if not port or device.is_enabled(port):
            return ""
        disabled_port = device.port(port)
        if not disabled_port.is_down:
            disabled_port = device.group(port)  # Its LAG is shut down.
        location = device.cite(disabled_port, "state")
        return f"{disabled_port.name} on {switch} is shut down{_cited(location)}"

    def key_of(self, switch: str, port: str) -> PortKey:
        """Return the key of a port or of its LAG. Both legs of an MLAG have the same key."""
        group = self.layout.switches[switch].group(port)
        peer = self.layout.mlag_peers.get(switch)
        if group.mlag is not None and peer:
            pair_name = "+".join(sorted((switch, peer)))
            return pair_name, f"mlag{group.mlag}"
        return switch, group.name

    def enabled_ports(self, ends: Iterable[tuple[str, str]]) -> list[ActivePort]:
        """Return the ports and LAGs that some physical ports form if a device is connected to them."""
        enabled = (end for end in ends if not self.why_dark(*end))
        members = group_by(enabled, lambda end: self.key_of(*end))
        return [self._configured_port(group, faces_host=False) for group in members.values()]

    def _configured_port(self, ends: Sequence[tuple[str, str]], *, faces_host: bool) -> ActivePort:
        """Combine the enabled members of a port, a LAG or an MLAG."""
        switches = self.layout.switches
        groups = {name: switches[name].group(port) for name, port in sorted(ends)}
        # The port carries only the VLANs, the packets and the packet size that all of its parts carry.
        legs = tuple(self._leg(owner, [port for name, port in ends if name == owner]) for owner in groups)
        vlans = self._vlans.intersection(*(leg.vlans for leg in legs))

        # All other settings are those of the first switch.
        name = min(groups)
        switch, group = switches[name], groups[name]
        return ActivePort(
            key=self.key_of(*ends[0]),
            switch=name,
            title=legs[0].title,
            vlans=vlans,
            untagged=untagged_vlan(group),
            bridge=group.bridge,
            members=tuple(sorted(ends)),
            mtu=min(leg.mtu for leg in legs),
            may_have_larger_mtu=all(switches[owner].device.hides_mtu for owner in groups),
            bundling=lag_bundling(group),
            lacp=_lacp_mode(groups.values()),
            acls_in=_access_lists((switches[owner], part.acl_in) for owner, part in groups.items()),
            acls_out=_access_lists((switches[owner], part.acl_out) for owner, part in groups.items()),
            is_protected=group.protected,
            delay_s=self._forward_delay_s(switch, group, vlans, faces_host=faces_host),
            location=legs[0].location,
            legs=legs,
        )

    def _leg(self, name: str, members: Sequence[str]) -> Leg:
        """Combine the members that a port, a LAG or an MLAG has on one switch."""
        switch = self.layout.switches[name]
        group = switch.group(max(members))
        parts = [group, *map(switch.port, members)]
        return Leg(
            switch=name,
            title=f"{group.name} on {name}",
            vlans=frozenset(filter(switch.has_vlan, self._vlans & carried_vlans(group))),
            mtu=min(part.mtu or STANDARD_MTU for part in parts),
            location=switch.cite(group, "vlans"),
        )

    def _forward_delay_s(
        self, switch: SiteSwitch, port: Port, vlans: frozenset[int], *, faces_host: bool
    ) -> float:
        """Return the time for which the spanning tree blocks a port before the port forwards."""
        tree = port_tree(switch.device, port, vlans)
        if not tree.blocks:
            return 0.0
        if tree.protocol.is_rapid and not faces_host:
            return 0.0  # Two switches agree on the role of their link without waiting for a timer.
        others = self._link_trees(switch.name, vlans)
        return tree.host_delay_s(
            longest_root_delay_s(tree, others, has_unknown_switch=self.has_unknown_switch)
        )

    def has_assumed_delay(self, port: ActivePort) -> bool:
        """Return whether a root bridge outside the input may make a port block for longer."""
        return port.delay_s > MIGRATE_TIME_S and self.has_unknown_switch

    @cached_property
    def has_unknown_switch(self) -> bool:
        """Whether a trunk may lead to a switch that is not in the input."""
        layout = self.layout
        ends = cable_ends(layout.cables.values(), layout.links)
        known = [(switch, port) for switch, port in ends if port and switch in layout.switches]
        return any(trunks_to_unknown_devices(index_ports(layout.switches), known))

    def _link_trees(self, switch: str, vlans: frozenset[int]) -> list[PortTree]:
        """Return the spanning tree settings at both ends of the links that may lead to a switch's root."""
        ends = self._link_ports.get(switch, ())
        key = id(ends), vlans  # Connected switches share their list of ends.
        if key not in self._trees:
            self._trees[key] = [port_tree(owner.device, port, vlans) for owner, port in ends]
        return self._trees[key]

    @cached_property
    def _link_ports(self) -> dict[str, list[tuple[SiteSwitch, Port]]]:
        """The ends of all links among the switches to which each switch is connected, even indirectly."""
        switches = self.layout.switches
        links = [link for link in self.layout.links if link.switches.issubset(switches)]
        networks: nx.utils.UnionFind = nx.utils.UnionFind()
        for link in links:
            networks.union(*link.switches)
        by_network: dict[str, list[tuple[SiteSwitch, Port]]] = {}
        for link in links:
            for owner, name in link.ends:
                port = switches[owner].group(name) if name else Port(name="", mode="trunk", allowed="all")
                by_network.setdefault(networks[owner], []).append((switches[owner], port))
        return {name: by_network.get(networks[name], []) for name in switches}

    def _matching_port(self, key: PortKey, untagged: int | None) -> ActivePort:
        """Return a stand-in for an unknown port, which is assumed to carry every VLAN of its switch."""
        name, _ = key
        vlans, title, bridge = self._vlans, "an unknown port", ""
        switch = self.layout.switches.get(name)
        if switch is not None:
            vlans = frozenset(filter(switch.has_vlan, vlans))
            title += f" on {switch.name}"
            bridge = _likely_bridge(switch, vlans)
        return ActivePort(
            key=key, switch=name, bridge=bridge, title=title, vlans=vlans, untagged=untagged, is_guess=True
        )

    def _without_blocked_vlans(self, port: ActivePort) -> ActivePort:
        blocked = {vlan for key, vlan in self.outage.blocked if key == port.key}
        return replace(port, vlans=port.vlans - blocked) if blocked else port

    def _connect_hosts(self) -> None:
        """Fill ``port_of`` with the cards that have a carrier, and ``dark`` with the other cards."""
        uplinks = uplinks_by_card(self.layout.hosts.values())
        cards_by_port: dict[PortKey, list[Card]] = {}
        for card, uplink in uplinks.items():
            cable = self.layout.cables.get(card)
            if cable is None:
                self.dark[card] = "it has no cable"
            elif card in self.outage.cards:
                self.dark[card] = "its link is restarting"
            elif reason := self.why_dark(cable.switch, cable.port):
                self.dark[card] = reason
            elif cable.port:
                cards_by_port.setdefault(self.key_of(cable.switch, cable.port), []).append(card)
            else:
                # The unknown ports of a bond are assumed to form the LAG that the bond needs.
                name = card.name if uplink.bundling is Bundling.NONE else uplink.name
                cards_by_port.setdefault((cable.switch, f"{card.host} {name}"), []).append(card)

        for key, cards in cards_by_port.items():
            self.port_of |= dict.fromkeys(cards, self._host_port(key, cards, uplinks))

    def _host_port(
        self, key: PortKey, cards: Sequence[Card], uplinks: Mapping[Card, PhysicalUplink]
    ) -> ActivePort:
        """Return the port or LAG to which some cards are connected."""
        cables = [self.layout.cables[card] for card in cards]
        if cables[0].port:
            ends = [(cable.switch, cable.port) for cable in cables]
            port = self._configured_port(ends, faces_host=True)
            port = replace(port, is_guess=any(cable.is_guess for cable in cables))
        else:
            tags = tagged_addresses(self.layout.hosts[cards[0].host], uplinks[cards[0]])
            is_tagged = cables[0].follows_host and any(tag == cables[0].vlan for tag, _ in tags)
            port = self._matching_port(key, None if is_tagged else cables[0].vlan)
            port = replace(port, bundling=uplinks[cards[0]].bundling, is_guess=cables[0].is_guess)
        fault = _bundling_fault(port, {uplinks[card] for card in cards}, cards)
        return self._without_blocked_vlans(replace(port, cards=tuple(cards), fault=fault))

    def _connect_switches(self) -> None:
        """Fill ``trunks`` and the forest of segments with the working links between switches."""
        # In place of a spanning tree, a link is blocked in each VLAN that earlier links already connect.
        domains: nx.utils.UnionFind = nx.utils.UnionFind()
        for keys, links in self._working_links().items():
            near, far = self._trunk_ends(sorted(keys), links)
            looping_vlans: set[int] = set()
            for here, there in _joined_segments(near, far):
                if domains[here] == domains[there]:
                    looping_vlans.add(here.vlan)
                    continue
                domains.union(here, there)
                blocked = self.outage.blocked
                is_still_blocked = (near.key, here.vlan) in blocked or (far.key, there.vlan) in blocked
                if not is_still_blocked:
                    self._forest.add_edge(here, there, ends={here: near, there: far})
            near = replace(near, vlans=near.vlans - looping_vlans)
            self.trunks.append((self._without_blocked_vlans(near), self._without_blocked_vlans(far)))

    def _working_links(self) -> dict[frozenset[PortKey], list[SwitchLink]]:
        """Return the links between switches that have a carrier, by the two ports or LAGs that they join."""
        links: dict[frozenset[PortKey], list[SwitchLink]] = {}
        for link in self.layout.links:
            is_dark = any(self.why_dark(switch, port) for switch, port in link.ends)
            if not is_dark:
                keys = frozenset(self._link_keys(link))
                links.setdefault(keys, []).append(link)
        return links

    def _link_keys(self, link: SwitchLink) -> Iterator[PortKey]:
        """Yield the keys of both ends of a link. An unknown port is named after the switch it leads to."""
        first, second = link.ends
        for (switch, port), (far_switch, _) in ((first, second), (second, first)):
            yield self.key_of(switch, port) if port else (switch, f"to {far_switch}")

    def _trunk_ends(
        self, keys: Sequence[PortKey], links: Sequence[SwitchLink]
    ) -> tuple[ActivePort, ActivePort]:
        """Return the two ports that some parallel links connect."""
        members: dict[PortKey, list[tuple[str, str]]] = {key: [] for key in keys}
        for link in links:
            for key, (switch, port) in zip(self._link_keys(link), link.ends, strict=True):
                if port:
                    members[key].append((switch, port))
        near_key, far_key = keys
        near = far = None
        if members[near_key]:
            near = self._configured_port(members[near_key], faces_host=False)
        if members[far_key]:
            far = self._configured_port(members[far_key], faces_host=False)
        if near is not None and far is not None:
            return replace(near, fault=_negotiation_fault(near, far)), far

        # An unknown end is assumed to have the same native VLAN as the known end.
        known_end = near or far
        untagged = known_end.untagged if known_end else DEFAULT_VLAN
        if near is None:
            near = self._matching_port(near_key, untagged)
        if far is None:
            far = self._matching_port(far_key, untagged)
        return near, far


def uplinks_by_card(hosts: Iterable[Host]) -> dict[Card, PhysicalUplink]:
    """Return the uplink to which each card of some hosts belongs."""
    uplinks: dict[Card, PhysicalUplink] = {}
    for host in hosts:
        for uplink in host.uplinks.values():
            uplinks |= {Card(host.name, name): uplink for name in uplink.cards}
    return uplinks


def cable_ends(cables: Iterable[Cable], links: Iterable[SwitchLink]) -> list[tuple[str, str]]:
    """Return the switch and the port at the end of each host cable, and at both ends of each link."""
    ends = [(cable.switch, cable.port) for cable in cables]
    for link in links:
        ends += link.ends
    return ends


def cards_below(host: Host, interface: str) -> list[Card]:
    """Return the network cards through which the frames of an interface leave a host."""
    return [Card(host.name, name) for path in host.exits[interface] for name in path.uplink.cards]


def outer_tag(path: Exit) -> int | None:
    """Return the VLAN tag that a switch sees on the frames of a host, or None for untagged frames."""
    return path.tags[0] if path.tags else None


def _joined_segments(near: ActivePort, far: ActivePort) -> Iterator[tuple[Segment, Segment]]:
    """Yield the segments at both ends of a link, for each VLAN whose frames the far port accepts."""
    if near.fault:
        return
    for vlan in sorted(near.vlans):
        tag = near.tag(vlan)
        here, there = near.segment(tag), far.segment(tag)
        if here is not None and there is not None:
            yield here, there


def _likely_bridge(switch: SiteSwitch, vlans: frozenset[int]) -> str:
    """Return the bridge of an unknown port, which is the bridge whose ports carry most of some VLANs."""
    if not switch.device.bridges:
        return ""
    memberships: Counter[str] = Counter()
    for port in switch.ports.values():
        memberships[port.bridge] += len(vlans & carried_vlans(port))
    return max(memberships, key=memberships.__getitem__, default="")


def _parse_addresses(texts: Iterable[str]) -> Iterator[IPv4Interface | IPv6Interface]:
    """Yield the addresses that are unique in a site, and skip keywords such as ``dhcp``."""
    for text in texts:
        with suppress(ValueError):
            address = ip_interface(text)
            if not address.is_link_local:
                yield address


def _cited(location: str) -> str:
    return f" ({location})" if location else ""


def _access_lists(names: Iterable[tuple[SiteSwitch, str]]) -> tuple[AccessList, ...]:
    """Return the access lists that some switches define under the given names."""
    lists = []
    for switch, name in names:
        if name in switch.device.acls:
            lists.append(AccessList(name, switch.device.acls[name], switch.name))
    return tuple(lists)


def _lacp_mode(groups: Collection[Port]) -> str:
    """Return the mode of a LAG or an MLAG. A mode that the configuration omits is assumed to be active."""
    modes = [group.lacp or _ACTIVE for group in groups if group.members]
    # One active peer of an MLAG pair is enough to bring up its own members.
    if _ACTIVE in modes:
        return _ACTIVE
    return next(iter(modes), "")


def _negotiation_fault(near: ActivePort, far: ActivePort) -> str:
    """Return the reason why the ports at the two ends of a link between switches do not form a LAG."""
    if not is_lacp_mismatch(near.lacp, far.lacp):
        return ""
    if near.lacp == far.lacp:
        return f"{near.title} and {far.title} are both in LACP passive mode"
    return f"only one of {near.title} and {far.title} runs LACP"


def _bundling_fault(port: ActivePort, uplinks: Collection[PhysicalUplink], cards: Sequence[Card]) -> str:
    """Return the reason why a port and the host's end of its links do not form a working link."""
    uplink = next(iter(uplinks))
    uplink_title = f"{uplink.name} of {cards[0].host}"
    # A bond that has no LACP partner falls back to its first link, so only the switch's end can suspend.
    for attached in uplinks:
        if lacks_lacp_partner(port.lacp, HOST_LACP[attached.bundling]):
            return f"{port.title} runs LACP, but {uplink_title} does not"

    # A static LAG with a single link behaves like a plain port, so only several links can mismatch.
    is_static_bond = uplink.bundling is Bundling.STATIC
    if port.bundling is Bundling.STATIC and not is_static_bond and len(cards) > 1:
        return f"{port.title} is a static LAG, but {uplink_title} is not"
    if port.bundling is Bundling.NONE and is_static_bond and len(uplink.cards) > 1:
        return f"{uplink_title} needs a static LAG, but {port.title} is a single port"
    return ""
