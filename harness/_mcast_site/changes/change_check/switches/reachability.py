"""Compare layer 2 reachability between all ports that may carry a host, before and after a change.

An endpoint is a port together with a VLAN tag, or an address of a switch. The devices behind a port are
assumed to keep their tags. A change therefore removes a path if two endpoints of one broadcast domain end up
in different domains. Names and VLAN IDs do not matter otherwise, so a consistent renumbering is no loss.
"""

from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cached_property

from _mcast.algorithms import group_by
from _mcast.config.link_rules import Segment, segment_of
from _mcast_site.model.devices import Device, Port, RoutedInterface
from _mcast_site.model.port_index import member_vlans, switched_vlan, untagged_vlan
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from ..inventory import Inventory, Usage
from .change import SwitchChange
from .fabric import JUMBO, AttachedPort, End, Fabric, Tag, is_enabled
from .link_aggregation import VPC_PLATFORM, LagChanges

_Domain = frozenset[Segment]


class RemovalOutcome(Enum):
    """The effect of a removal on the paths between endpoints."""

    LOST = auto()
    """Endpoints are separated."""
    UNKNOWN_HOSTS = auto()
    """Endpoints are separated if hosts use ports or VLANs that the configurations show no sign of."""
    UNKNOWN_PEERS = auto()
    """An address or a configured VLAN of a port is removed, but no other endpoint is known in that VLAN."""
    DETOUR = auto()
    """A VLAN needs another link, which is more restricted or which the spanning tree may block."""
    REDUNDANT = auto()
    """A link goes down, and another link takes over."""
    DRAINED = auto()
    """One leg of an MLAG goes down, and the leg on the peer carries its traffic."""
    RENUMBERED = auto()
    """An endpoint moves to another VLAN together with all its peers."""


@dataclass(frozen=True, slots=True)
class Endpoint:
    """A port with a VLAN tag, an address of a switch, or the VXLAN tunnels of a switch if both are empty."""

    switch: str
    port: str = ""
    tag: Tag = None
    address: str = ""
    is_certain: bool = field(default=True, compare=False)
    """Whether the endpoint is known to be in use. It is false for a port that only may have a host."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Removal:
    """VLANs that a port, an address or, if both are empty, a whole switch no longer has.

    The VLANs are equivalent, so the removal has the same outcome in each of them.
    """

    switch: str
    port: str = ""
    address: str = ""
    vlans: tuple[int, ...]
    outcome: RemovalOutcome
    cut_off: tuple[Endpoint, ...] = ()


@dataclass(frozen=True)
class _Split:
    """The endpoints of an old broadcast domain, each with its new domain or None if it is detached."""

    domains: Mapping[Endpoint, _Domain | None]
    moved: frozenset[Endpoint]
    """The endpoints whose own port or address changes."""

    @cached_property
    def _endpoint_counts(self) -> Counter[tuple[_Domain | None, bool]]:
        """The number of endpoints by their new domain, and by whether a host is known to be behind them."""
        return Counter((domain, endpoint.is_certain) for endpoint, domain in self.domains.items())

    def outcome_for(self, endpoint: Endpoint) -> RemovalOutcome | None:
        """Return whether an endpoint loses a peer, or None if it keeps its peers.

        A detached peer does not count for an endpoint that stays attached, because it is reported separately.
        """
        own_domain = self.domains[endpoint]
        is_detached = own_domain is None
        itself = Counter({(own_domain, endpoint.is_certain): 1})
        peers = self._endpoint_counts - itself

        outcome = None
        for peer_domain, is_peer_certain in peers:
            is_peer_elsewhere = peer_domain is not None and peer_domain != own_domain
            if is_detached or is_peer_elsewhere:
                if endpoint.is_certain and is_peer_certain:
                    return RemovalOutcome.LOST
                outcome = RemovalOutcome.UNKNOWN_HOSTS
        return outcome

    @cached_property
    def partition(self) -> tuple[RemovalOutcome | None, tuple[Endpoint, ...]]:
        """Whether the unchanged endpoints are separated, and those that are outside the largest part."""
        staying = [endpoint for endpoint in self.domains if endpoint not in self.moved]
        certain = [endpoint for endpoint in staying if endpoint.is_certain]
        if cut_off := self._outside_largest_part(certain):
            return RemovalOutcome.LOST, cut_off
        if cut_off := self._outside_largest_part(staying):
            return RemovalOutcome.UNKNOWN_HOSTS, cut_off
        return None, ()

    def _outside_largest_part(self, endpoints: list[Endpoint]) -> tuple[Endpoint, ...]:
        """Return the endpoints that are not in the new domain which contains most of them."""
        if len(endpoints) < 2:
            return ()
        sizes = Counter(self.domains[endpoint] for endpoint in endpoints)
        del sizes[None]  # Detached endpoints form no part.
        if not sizes:
            return tuple(endpoints)
        largest = max(sizes, key=lambda domain: sizes[domain])
        return tuple(endpoint for endpoint in endpoints if self.domains[endpoint] != largest)


class Reachability:
    """Finds the removals that a change makes, and their effect on the paths between endpoints.

    ``moves`` maps each port whose cable is moved by the change to its new port.
    """

    def __init__(
        self,
        switches: Mapping[str, SwitchChange],
        inventory: Inventory,
        moves: Mapping[End, End],
        lags: LagChanges,
    ) -> None:
        self._switches, self._inventory, self._moves = switches, inventory, moves
        self._lags = lags
        self._changed = [switch for switch in switches.values() if switch.new is not switch.old]
        self._known_vlans = inventory.known_vlans
        self._splits: dict[_Domain, _Split] = {}

    @cached_property
    def old(self) -> Fabric:
        """The network before the change."""
        attachments = {}
        for switch in self._switches.values():
            for name, port in switch.old_ports.items():
                if port.lag:
                    continue  # The LAG represents its members.
                if self._joins_matching_lag(switch, port):
                    continue
                if switch.usage(name).may_have_host and member_vlans(port):
                    attachments[switch.name, name] = AttachedPort(switch.name, port)
        links = {}
        for end, far_end in self._inventory.links.items():
            are_both_attached = end in attachments and far_end in attachments
            if are_both_attached:
                links[end] = far_end
        devices = {name: switch.old for name, switch in self._switches.items()}
        return Fabric(devices, attachments, links, self._known_vlans)

    def _joins_matching_lag(self, switch: SwitchChange, port: Port) -> bool:
        """Return whether a single port joins an existing LAG, and its card joins the bond behind that LAG.

        The host's files are known, so the check of the hosts reports any address that the card loses.
        """
        if (switch.name, port.name) not in self._lags.matched_members:
            return False
        return switch.new_ports[port.name].lag in switch.old.lags

    @cached_property
    def new(self) -> Fabric:
        """The network after the change. Its ports are keyed by their names before the change."""
        attachments = {}
        for end in self.old.attachments:
            attachment = self._new_attachment(end)
            if attachment is not None:
                attachments[end] = attachment

        # Both ends of a link are compared, so no port is deleted until all have been examined.
        unbundled = [end for end in attachments if self._is_unbundled(end, attachments)]
        for end in unbundled:
            del attachments[end]

        for end, (peer, lag) in self._drained.items():
            attachments[end] = AttachedPort(peer, self._switches[peer].new_ports[lag])
        devices = {name: switch.new for name, switch in self._switches.items()}
        return Fabric(devices, attachments, self.old.links, self._known_vlans)

    def _new_attachment(self, end: End) -> AttachedPort | None:
        """Return the port or LAG that the cable of an old port is attached to, or None if that is down."""
        switch, name = self._moves.get(end, end)
        ports = self._switches[switch].new_ports
        if not is_enabled(ports, name):
            return None
        lag = ports[name].lag
        if lag not in ports:
            return AttachedPort(switch, ports[name])
        if not is_enabled(ports, lag):
            return None
        return AttachedPort(switch, ports[lag])

    @cached_property
    def _drained(self) -> dict[End, End]:
        """Maps each MLAG leg that goes down to the leg through which its device stays connected."""
        drained = {}
        for switch in self._changed:
            for end in self._ends[switch.name]:
                leg = self._lags.surviving_leg(end)
                keeps_edge_device = end not in self.old.links and end not in self._moves
                if leg is not None and keeps_edge_device:
                    drained[end] = leg
        return drained

    def _is_unbundled(self, end: End, attachments: Mapping[End, AttachedPort]) -> bool:
        """Return whether a change to link aggregation makes a port incompatible with the device behind it."""
        before, after = self.old.attachments[end].port, attachments[end].port
        if (before.bundling, before.lacp) == (after.bundling, after.lacp):
            return False
        if end not in self.old.links:
            # The unknown device behind the port is assumed to keep its aggregation mode.
            was_lag = bool(before.bundling)
            return was_lag and before.bundling != after.bundling
        far = attachments.get(self.old.links[end])
        if far is None:
            return False
        are_both_passive = far.port.lacp == after.lacp == "passive"
        return far.port.bundling != after.bundling or are_both_passive

    @cached_property
    def removals(self) -> tuple[Removal, ...]:
        """The removals that have an effect."""
        removals: list[Removal] = []
        for switch in self._changed:
            for end in self._changed_ends(switch):
                for vlans in self._group_equivalent(self._lost_vlans(end)):
                    removals += self._port_removal(end, vlans)
            for address, interface in switch.old_addresses.items():
                removals += self._address_removal(switch, address, interface)
            for vlans in self._group_equivalent(self._deleted_vlans(switch)):
                removals += self._vlan_removal(switch, vlans)
        return tuple(removals)

    @cached_property
    def changed_vlans(self) -> frozenset[int]:
        """The VLANs from which anything is removed, with or without an effect."""
        vlans: set[int] = set()
        for switch in self._changed:
            vlans |= self._deleted_vlans(switch)
            for end in self._changed_ends(switch):
                vlans |= self._lost_vlans(end)
        return frozenset(vlans)

    # --- removals -------------------------------------------------------------------------------------------

    def _is_changed(self, end: End) -> bool:
        return self.old.attachments[end] != self.new.attachments.get(end)

    def _changed_ends(self, switch: SwitchChange) -> list[End]:
        return [end for end in self._ends[switch.name] if self._is_changed(end)]

    def _deleted_vlans(self, switch: SwitchChange) -> frozenset[int]:
        """Return the VLANs that are active on a switch only before the change."""
        deleted = set()
        for vlan in self._known_vlans:
            if self.old.has_vlan(switch.name, vlan) and not self.new.has_vlan(switch.name, vlan):
                deleted.add(vlan)
        return frozenset(deleted)

    def _lost_vlans(self, end: End) -> frozenset[int]:
        """Return the active VLANs that a port no longer exchanges with the same tags."""
        switch, _ = end
        lost = _removed_or_retagged(self.old.attachments[end], self.new.attachments.get(end))
        return frozenset(vlan for vlan in lost if self.old.has_vlan(switch, vlan))

    def _port_removal(self, end: End, vlans: tuple[int, ...]) -> Iterator[Removal]:
        """Yield the removal of some equivalent VLANs from a port, if it has an effect."""
        switch, port = end
        vlan = vlans[0]  # One VLAN represents all of them.
        tag = self.old.attachments[end].tag(vlan)
        segment = self.old.segment(end, tag)
        assert segment is not None
        if end in self.old.links:
            outcome, cut_off = self._link_outcome(end, segment)
        else:
            outcome = self._edge_outcome(end, tag, segment)
            if outcome is None:
                outcome = self._drain_outcome(end, segment)
            cut_off = (Endpoint(switch=switch, port=port, tag=tag),)
        # A trunk may allow a VLAN that no configuration mentions, and that may have no hosts.
        if outcome is RemovalOutcome.LOST and vlan not in self._known_vlans:
            outcome = RemovalOutcome.UNKNOWN_HOSTS
        if outcome is not None:
            yield Removal(switch=switch, port=port, vlans=vlans, outcome=outcome, cut_off=cut_off)

    def _edge_outcome(self, end: End, tag: Tag, segment: Segment) -> RemovalOutcome | None:
        """Return the effect of a change to a port that does not lead to another known switch."""
        split = self._split(segment)
        endpoint = self._port_endpoint(end, tag)
        new_segment = self.new.segment(end, tag)
        if len(split.domains) > 1:
            outcome = split.outcome_for(endpoint)
            is_in_other_vlan = new_segment is not None and new_segment.vlan != segment.vlan
            if outcome is None and is_in_other_vlan:
                return RemovalOutcome.RENUMBERED
            return outcome

        # The port is the only known endpoint of its VLAN.
        port = self.old.attachments[end].port
        if new_segment is None and port.mode == "access" and port.description:
            return RemovalOutcome.LOST  # the description shows a host, although its peers are unknown
        is_configured = segment.vlan != DEFAULT_VLAN and port.allowed != "all"
        if is_configured and self._is_moved(endpoint, segment):
            return RemovalOutcome.UNKNOWN_PEERS
        return None

    def _drain_outcome(self, end: End, segment: Segment) -> RemovalOutcome | None:
        """Return whether the other leg fully replaces a drained leg, or None for any other port."""
        if end not in self._drained:
            return None
        lost, leg = self.old.attachments[end], self.new.attachments[end]
        if self.new.segment(end, lost.tag(segment.vlan)) is None:
            return RemovalOutcome.UNKNOWN_PEERS
        if _filters(lost.port) != _filters(leg.port) or not _fits(lost.port, leg.port):
            return RemovalOutcome.DETOUR
        # The traffic of the ports that remain on the drained switch now crosses the peer link.
        if not self._peer_link_carries(lost, leg.switch):
            return RemovalOutcome.DETOUR
        if not self._lags.loses_only_redundancy(end):
            return RemovalOutcome.DETOUR
        return RemovalOutcome.DRAINED

    def _peer_link_carries(self, lost: AttachedPort, peer: str) -> bool:
        """Return whether the links between two MLAG peers forward everything that a lost leg forwarded."""
        for near, (far_switch, _) in self.new.links.items():
            near_switch, _ = near
            joins_the_peers = {near_switch, far_switch} == {lost.switch, peer}
            if not joins_the_peers or near not in self.new.attachments:
                continue
            link = self.new.attachments[near].port
            is_always_jumbo = link.is_peer_link and self.new.devices[near_switch].platform == VPC_PLATFORM
            has_sufficient_mtu = is_always_jumbo or _fits(lost.port, link)
            if _has_filter(link) or not has_sufficient_mtu:
                return False
        return True

    def _link_outcome(self, end: End, segment: Segment) -> tuple[RemovalOutcome | None, tuple[Endpoint, ...]]:
        """Return the effect of a change to a link between switches, and the endpoints that are cut off."""
        far = self.old.far_segment(end, segment)
        if far is None or self.new.far_segment(end, segment) == far:
            return None, ()  # The link did not carry the VLAN, or still carries it.
        if far not in self.new.domain(segment):
            return self._split(segment).partition
        # If the link stays up, a spanning tree that covers several VLANs may keep blocking the other path.
        is_up = end in self.new.attachments and self.old.links[end] in self.new.attachments
        if is_up or not self._is_replaceable(end, segment):
            return RemovalOutcome.DETOUR, ()
        return RemovalOutcome.REDUNDANT, ()

    def _is_replaceable(self, end: End, segment: Segment) -> bool:
        """Return whether the remaining links of a domain forward everything that a lost link forwarded."""
        lost = self.old.attachments[end].port
        if lost.is_peer_link:
            return False
        domain = self.new.domain(segment)
        for link_end in self.new.links:
            switch, _ = link_end
            is_in_domain = Segment(switch, segment.bridge, segment.vlan) in domain
            if not is_in_domain or link_end not in self.new.attachments:
                continue
            port = self.new.attachments[link_end].port
            if _has_filter(port) or not _fits(lost, port):
                return False
        return True

    def _address_removal(
        self, switch: SwitchChange, address: str, interface: RoutedInterface
    ) -> Iterator[Removal]:
        """Yield the removal of a switch's address from its VLAN, if it has an effect."""
        segment = self.old.interface_segment(switch.name, interface)
        endpoint = Endpoint(switch.name, address=address)
        if segment is None or not self._is_moved(endpoint, segment):
            return
        split = self._split(segment)
        outcome = split.outcome_for(endpoint)
        is_deleted = self._new_interface(endpoint) is None
        if is_deleted:
            if len(split.domains) == 1:  # the address is the only known endpoint of its VLAN
                outcome = RemovalOutcome.UNKNOWN_PEERS
            elif address.startswith(("masked", "unknown")):  # it may equal one of the new addresses
                outcome = RemovalOutcome.UNKNOWN_HOSTS
            elif address[0].isdigit():  # a static address shows that the VLAN is in use
                outcome = RemovalOutcome.LOST
        if outcome is not None:
            yield Removal(switch=switch.name, address=address, vlans=(segment.vlan,), outcome=outcome)

    def _vlan_removal(self, switch: SwitchChange, vlans: tuple[int, ...]) -> Iterator[Removal]:
        """Yield the removal of some equivalent VLANs from a whole switch, if it has an effect."""
        vlan = vlans[0]  # One VLAN represents all of them.
        split = self._split(Segment(switch=switch.name, bridge="", vlan=vlan))
        outcome, cut_off = split.partition
        if outcome is not None:
            yield Removal(switch=switch.name, vlans=vlans, outcome=outcome, cut_off=cut_off)
            return
        stranded = tuple(self._stranded_endpoints(switch.name, vlan, split))
        if stranded:
            outcome = RemovalOutcome.UNKNOWN_PEERS
            yield Removal(switch=switch.name, vlans=vlans, outcome=outcome, cut_off=stranded)

    def _stranded_endpoints(self, switch: str, vlan: int, split: _Split) -> Iterator[Endpoint]:
        """Yield the addresses and untagged ports that stay in a deleted VLAN, and may have unknown peers."""
        for endpoint in split.domains:
            if endpoint.switch != switch or endpoint in split.moved:
                continue
            is_untagged_port = bool(endpoint.port) and endpoint.tag is None
            if endpoint.address or is_untagged_port:
                yield endpoint
        for _, port in self._access_links(switch, vlan):
            yield Endpoint(switch=switch, port=port)

    def _access_links(self, switch: str, vlan: int) -> Iterator[End]:
        """Yield the links of a switch that remain access ports of a VLAN, and so have no other purpose."""
        for end in self._ends[switch]:
            if end not in self.old.links or self._is_changed(end):
                continue
            port = self.old.attachments[end].port
            if port.mode == "access" and port.vlan == vlan:
                yield end

    # --- equivalent VLANs -----------------------------------------------------------------------------------

    def _group_equivalent(self, vlans: frozenset[int]) -> list[tuple[int, ...]]:
        """Group VLANs that are carried by the same ports and exist on the same switches."""
        groups = group_by(sorted(vlans), lambda vlan: self._vlan_classes.get(vlan, 0))
        return [tuple(group) for group in groups.values()]

    @cached_property
    def _vlan_classes(self) -> dict[int, int]:
        """Maps VLAN IDs to numbers that are equal for equivalent VLANs. A missing VLAN has the number 0."""
        # Two VLANs are equivalent if each set contains both or neither, so each set splits the classes.
        classes: dict[int, int] = {}
        class_numbers: dict[tuple[int, int], int] = {}
        for set_index, vlans in enumerate(self._vlan_sets()):
            for vlan in vlans:
                # The VLANs of one class that are in this set move to a new class together.
                old_class = classes.get(vlan, 0)
                if (old_class, set_index) not in class_numbers:
                    class_numbers[old_class, set_index] = len(class_numbers) + 1
                classes[vlan] = class_numbers[old_class, set_index]
        return classes

    def _vlan_sets(self) -> set[frozenset[int]]:
        """Return each set of VLANs that a port, a switch or an interface treats differently from the rest."""
        sets = {self._known_vlans}
        for fabric in (self.old, self.new):
            for attachment in fabric.attachments.values():
                sets.add(attachment.vlans)
                if untagged := untagged_vlan(attachment.port):
                    sets.add(frozenset({untagged}))
            for device in fabric.devices.values():
                sets.update(_device_vlan_sets(device))
        return sets

    # --- endpoints ------------------------------------------------------------------------------------------

    @cached_property
    def _ends(self) -> dict[str, list[End]]:
        """The ports and LAGs of each switch that are attached before the change."""
        ends: dict[str, list[End]] = {name: [] for name in self._switches}
        for switch, port in self.old.attachments:
            ends[switch].append((switch, port))
        return ends

    def _split(self, segment: Segment) -> _Split:
        """Return how the change divides the old broadcast domain of a segment. The result is cached."""
        domain = self.old.domain(segment)
        if domain not in self._splits:
            self._splits[domain] = self._divide(domain)
        return self._splits[domain]

    def _divide(self, old_domain: _Domain) -> _Split:
        """Find the new domain of each endpoint of an old broadcast domain."""
        new_domains: dict[Endpoint, _Domain | None] = {}
        moved = set()
        for segment in sorted(old_domain):
            for endpoint in self._endpoints(segment):
                new_segment = self._new_segment(endpoint, segment)
                new_domains[endpoint] = None if new_segment is None else self.new.domain(new_segment)
                if self._is_moved(endpoint, segment):
                    moved.add(endpoint)
        return _Split(domains=new_domains, moved=frozenset(moved))

    def _endpoints(self, segment: Segment) -> Iterator[Endpoint]:
        """Yield the edge ports, the addresses and the VXLAN tunnels in a segment before the change."""
        switch = segment.switch
        for end in self._ends[switch]:
            tag = self.old.attachments[end].tag(segment.vlan)
            if end not in self.old.links and self.old.segment(end, tag) == segment:
                yield self._port_endpoint(end, tag)
        for address, interface in self._switches[switch].old_addresses.items():
            if self.old.interface_segment(switch, interface) == segment:
                yield Endpoint(switch, address=address)
        if switch in self._inventory.overlay_switches and segment.vlan != DEFAULT_VLAN:
            yield Endpoint(switch)  # the VXLAN tunnels

    def _port_endpoint(self, end: End, tag: Tag) -> Endpoint:
        switch, port = end
        has_known_host = self._switches[switch].usage(port) is Usage.USED
        return Endpoint(switch=switch, port=port, tag=tag, is_certain=has_known_host)

    def _new_segment(self, endpoint: Endpoint, old: Segment) -> Segment | None:
        """Return the segment of an endpoint after the change, or None if the endpoint is detached."""
        if endpoint.port:
            return self.new.segment((endpoint.switch, endpoint.port), endpoint.tag)
        if endpoint.address:
            interface = self._new_interface(endpoint)
            return None if interface is None else self.new.interface_segment(endpoint.switch, interface)
        # The VXLAN tunnels stay in the segment as long as the switch has the VLAN.
        return old if self.new.has_vlan(old.switch, old.vlan) else None

    def _new_interface(self, endpoint: Endpoint) -> RoutedInterface | None:
        return self._switches[endpoint.switch].new_addresses.get(endpoint.address)

    def _is_moved(self, endpoint: Endpoint, old: Segment) -> bool:
        """Return whether the endpoint's own port or interface no longer attaches it to the same VLAN."""
        if endpoint.port:
            attachment = self.new.attachments.get((endpoint.switch, endpoint.port))
            segment = None if attachment is None else segment_of(attachment, endpoint.tag)
            return segment is None or segment.vlan != old.vlan
        if endpoint.address:
            interface = self._new_interface(endpoint)
            return interface is None or switched_vlan(self.new.devices[old.switch], interface) != old.vlan
        return False


def _removed_or_retagged(before: AttachedPort, after: AttachedPort | None) -> frozenset[int]:
    """Return the VLANs that a port loses, or that it keeps with another tag or on another bridge."""
    if after is None:
        return before.vlans
    if before.switch != after.switch or before.port.bridge != after.port.bridge:
        return before.vlans
    lost = before.vlans - after.vlans
    old_untagged, new_untagged = untagged_vlan(before.port), untagged_vlan(after.port)
    if old_untagged != new_untagged:
        # The old untagged VLAN gains a tag, and the new one loses its tag.
        lost |= before.vlans & {old_untagged, new_untagged}
    return lost


def _device_vlan_sets(device: Device) -> Iterator[frozenset[int]]:
    """Yield the declared VLANs of a switch, its enabled VLANs, and the VLAN of each of its interfaces."""
    yield frozenset(device.vlans)
    yield frozenset(number for number, vlan in device.vlans.items() if not vlan.is_down)
    for interface in (*device.routed.values(), *device.management.values()):
        vlan_id = interface.vlan or DEFAULT_VLAN
        yield frozenset({vlan_id})


def _filters(port: Port) -> tuple[str, str, bool]:
    """Return the settings with which a port may drop frames of its own VLANs."""
    return port.acl_in, port.acl_out, port.protected


def _has_filter(port: Port) -> bool:
    return any(_filters(port))


def _fits(lost: Port, replacement: Port) -> bool:
    """Return whether the largest packets of a lost port fit through another port."""
    needed_mtu = min(lost.mtu or 0, JUMBO)
    available_mtu = replacement.mtu or 0
    return available_mtu >= needed_mtu
