"""Evaluate the network devices of the guests in the input, including those that a change adds or edits."""

from collections.abc import Iterable, Iterator
from ipaddress import IPv4Network
from pathlib import PurePath

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.link_rules import Segment
from _mcast.text import abbreviate
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.end_state.guest_vlans import (
    GUEST_VLANS,
    GuestPaths,
    GuestReach,
    has_internal_name,
)
from _mcast_site.changes.needs.end_state.subnets import configured_nodes
from _mcast_site.changes.needs.filters.remote_access import web_connection
from _mcast_site.changes.needs.packets import first_packet
from _mcast_site.changes.needs.state import SiteState, parse_address
from _mcast_site.changes.needs.switching import outer_tag
from _mcast_site.ingest.guest_files import GuestDevice, guest_id, has_only_bridged_devices, read_guest_devices
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.devices import STANDARD_MTU
from _mcast_site.model.names import match_device_name
from _mcast_site.model.port_index import carried_vlans
from _mcast_site.model.vlan_ranges import format_vlans
from ..blame import Culprit
from ..hosts.proxmox_inputs import proxmox_files
from ..hosts.proxmox_sdn import vnet_devices
from ..line_diff import GUESTS_TITLE, EndangeredNeed, FaultyLine, Unverified
from ..losses import ConnectivityLoss, PossibleDrop, PossibleLoss
from ..needs_check import NeedsCheck
from .guest_gateways import domain_addresses, possible_gateways, routed_access, routed_clients
from .uncertain_paths import UncertainPaths

_Finding = Unverified | ConnectivityLoss
_MAX_LISTED_GUESTS = 10
_PERMIT_TRAFFIC = f"permit its traffic, or add --ignore-need {GUEST_VLANS} if it is meant to be isolated"
_PLAIN_OPTIONS = frozenset({"name", "type", "queues", "firewall", "ip", "gw"})
"""The options that a new device may have besides its MAC address and automatic addressing."""


def evaluated_guest_files(old: Site, new: Site) -> set[str]:
    """Return the files whose changes ``GuestCheck`` covers completely."""
    members = [file.member for file in (*old.files, *new.files) if guest_id(file.member)]
    incomplete = {guest_id(member) for member in members if not has_only_bridged_devices(member)}
    return {member.name for member in members if guest_id(member) not in incomplete}


class _Network:
    """Traces the devices of guests in one state."""

    def __init__(self, state: SiteState, site: Site) -> None:
        self.state = state
        self.vnets = {(vnet.node, vnet.name): vnet for vnet in vnet_devices(site, state.running)}
        self.devices = [self._on_bridge(device) for device in read_guest_devices(site.inputs)]
        tags: set[int] = set()
        for device in (*self.devices, *self.vnets.values()):
            tags.update(device.trunks)
            for node in self.nodes(device):
                for attachment in state.hosts[node].tracer.from_guest(device.bridge, device.tags):
                    tags.update(attachment.tags)
        self.paths = GuestPaths(state, tags)

    def _on_bridge(self, device: GuestDevice) -> GuestDevice:
        """Replace the VNet of a device with its bridge and tag."""
        vnet = self.vnets.get((device.node, device.bridge))
        return device._replace(bridge=vnet.bridge, tags=vnet.tags) if vnet and not device.tags else device

    def nodes(self, device: GuestDevice) -> list[str]:
        """Return the node of a guest, or all nodes if it is unknown."""
        owner = match_device_name(device.node, self.state.running)
        return [owner] if owner else sorted(self.state.running)

    def reach(self, device: GuestDevice, node: str) -> GuestReach | None:
        """Return the segments that a device enters, or None if a switch port is unknown."""
        return self.paths.reach(node, self.state.hosts[node].tracer.from_guest(device.bridge, device.tags))

    def possible_segments(self, device: GuestDevice, node: str) -> frozenset[Segment]:
        """Return the segments that a device enters. Behind an unknown port, the cable is a guess."""
        reach = self.reach(device, node)
        if reach is not None:
            return reach.segments
        segments = set()
        for attachment in self.state.hosts[node].tracer.from_guest(device.bridge, device.tags):
            port = self.paths.state.switching.port_of.get(Card(node, attachment.port))
            if port is not None and (segment := port.segment(next(iter(attachment.tags), None))):
                segments.add(segment)
        return frozenset(segments)

    def vlans(self, device: GuestDevice) -> tuple[int, ...]:
        """Return the VLANs of a device on the switches, or its tag if a switch port is unknown."""
        vlans: set[int] = set()
        for node in self.nodes(device):
            reach = self.reach(device, node)
            vlans.update(device.tags if reach is None else [each.vlan for each in reach.segments])
        return tuple(sorted(vlans))

    def node_segments(self, subnet: IPv4Network) -> set[Segment | None]:
        """Return the segments that the nodes' addresses in a subnet are known to enter."""
        tracer = Assessment(self.paths.state).tracer
        segments: set[Segment | None] = set()
        for host in configured_nodes(self.state):
            for interface, address in host.addresses:
                entry = tracer.entrance(host, interface)
                if address.network == subnet and not entry.is_guess:
                    segments.update(entry.segments)
        return segments

    def is_multihomed(self, device: GuestDevice) -> bool:
        """Return whether the guest of a device is in another network too."""
        return any(
            each.guest == device.guest and (each.name != device.name or each.trunks) for each in self.devices
        )

    def needs_uplink(self, device: GuestDevice) -> bool:
        """Return whether a guest depends on a tagged VLAN, which no host and no other guest can route."""
        if not device.guest or not device.tags or not self.paths.tagged_uplink():
            return False
        vlan = device.tags[0]
        for host in self.state.hosts.values():
            if any(outer_tag(path) == vlan for paths in host.exits.values() for path in paths):
                return False
        # A device without a tag receives all VLANs of a VLAN-aware bridge.
        neighbours = [each for each in self.devices if each.tags in {device.tags, ()}]
        return not any(map(self.is_multihomed, neighbours)) and not has_internal_name(self.state, vlan)

    def find(self, device: GuestDevice) -> GuestDevice | None:
        """Return this state's version of a device. A copy on the same node takes precedence."""
        versions = [each for each in self.devices if (each.guest, each.name) == (device.guest, device.name)]
        return max(versions, key=lambda each: each.node == device.node, default=None)


class GuestCheck:
    """Requires that the existing devices keep their networks, and that the new devices work."""

    def __init__(self, needs: NeedsCheck, old_site: Site, new_site: Site) -> None:
        self._old = _Network(needs.old, old_site)
        self._new = _Network(needs.new, new_site)
        self._uncertain = UncertainPaths(self._old.paths.state, self._new.paths.state)
        self._filtered_guests = {PurePath(key).stem for key in proxmox_files(old_site)}
        self._has_sdn = any(file.kind == "vnets.cfg" for file in proxmox_files(new_site).values())

    def findings(self) -> Iterator[_Finding]:
        """Yield the faults, losses and doubts of all devices."""
        yield from self._new_vnets()
        for device in self._old.devices:
            if self._new.find(device) is None:
                loss = self._loss(device, device, "is removed")
                yield PossibleLoss(file=device.file, line=device.line, reason=loss.reason, loss=loss)
        for device in self._new.devices:
            earlier = self._old.find(device)
            findings: list[_Finding] = []
            for node in self._new.nodes(device):
                if earlier is None or _settings(earlier) != _settings(device):
                    findings += self._edited_device(device, earlier, node)
                elif node in self._old.state.running:
                    findings += self._unchanged_device(device, node)
                if earlier is not None and GUEST_VLANS not in self._new.state.setting.ignored:
                    findings += self._lost_gateway(device, earlier, node)
                if GUEST_VLANS not in self._new.state.setting.ignored:
                    for version in (4, 6):
                        findings += self._lost_routing(device, earlier, node, version)
                        findings += self._uncertain_routing(device, node, version)
            faults = [finding for finding in findings if isinstance(finding, FaultyLine)]
            yield from faults[:1] or dict.fromkeys(findings)

    def filter_assumptions(self, findings: Iterable[object]) -> Iterator[Assumption]:
        """List the traffic that is not traced through each switch or router whose filters drop more."""
        stricter = set()
        for finding in findings:
            if isinstance(finding, PossibleDrop):
                stricter.add(finding.host)
            elif isinstance(finding, ConnectivityLoss) and self._is_filter(finding):
                stricter.add(finding.device)
        guests = [f"guest {guest}" for guest in sorted({device.guest for device in self._new.devices})]
        for name, switch in self._new.state.switches.items():
            if name not in stricter:
                continue
            file = switch.configuration.coverage.source
            reason = f"the needs are assumed to cross the filters of {name} only on the modelled routes"
            yield Unverified(file=file, reason=reason).out_of_scope()
            if guests:
                reason = (
                    f"the filters of {name} are assumed to drop only unwanted traffic between internal "
                    f"subnets and {abbreviate(guests, _MAX_LISTED_GUESTS)}"
                )
                yield Unverified(file=file, reason=reason).out_of_scope()

    def _is_filter(self, loss: ConnectivityLoss) -> bool:
        before, after = (network.state.switches.get(loss.device) for network in (self._old, self._new))
        return loss.port == "firewall" or bool(before and after and before.device.acls != after.device.acls)

    def _new_vnets(self) -> Iterator[Unverified]:
        """Require that the known switch ports carry the VLAN of each new or changed VNet."""
        if GUEST_VLANS in self._new.state.setting.ignored:
            return
        for key, vnet in self._new.vnets.items():
            earlier = self._old.vnets.get(key)
            is_unchanged = earlier is not None and _settings(earlier) == _settings(vnet)
            if is_unchanged or self._new.state.hosts[vnet.node].configuration is None:
                continue
            if reach := self._new.reach(vnet, vnet.node):
                yield from self._uplink_findings(vnet, vnet.node, reach)
            elif self._new.state.switches:
                yield _unknown_port(vnet, vnet.node)

    def _unchanged_device(self, device: GuestDevice, node: str) -> Iterator[_Finding]:
        old, new = self._old, self._new
        before, after = old.reach(device, node), new.reach(device, node)
        removed = old.state.hosts[node].device.bridges.keys() - new.state.hosts[node].device.bridges.keys()
        if device.bridge in removed:
            yield _fault(device, f"{node} no longer has that bridge")
        elif after is None:
            if any(_is_pruned(tag, old.state, new.state) for tag in device.tags):
                yield _unknown_port(device, node)
        elif not after.segments:
            if before is None or before.segments:
                yield _fault(
                    device, f"{next(iter(after.dropping_ports), node)} no longer forwards its frames"
                )
        elif before and old.paths.has_exit(before.segments) and not new.paths.has_exit(after.segments):
            yield _fault(device, "that network no longer reaches a router or an uplink")
        elif before and before.segments and old.vlans(device) != new.vlans(device):
            yield self._loss(device, device, f"leaves {format_vlans(old.vlans(device))}")
        elif before and GUEST_VLANS not in new.state.setting.ignored:
            yield from self._lost_uplink(device, before, after)

    def _lost_uplink(
        self, device: GuestDevice, before: GuestReach, after: GuestReach
    ) -> Iterator[Unverified]:
        """Require that a network without a known gateway keeps a port that is described as an uplink."""
        old, new = self._old.paths, self._new.paths
        uplinks = old.edges.upstream(old.edges.reached_from(before.segments))
        remaining = new.edges.reached_from(after.segments)
        # The old descriptions count too, because a port may only be relabelled.
        if not uplinks or new.edges.upstream(remaining) or old.edges.upstream(remaining):
            return
        if not domain_addresses(new.state, after.segments).gateways:
            yield _fault(device, f"that network no longer reaches its uplink {uplinks[0].port.title}")

    def _lost_gateway(self, device: GuestDevice, earlier: GuestDevice, node: str) -> Iterator[Unverified]:
        """Require that a device which stays in its VLAN keeps the gateway that a switch provides in OLD."""
        old, new = self._old, self._new
        old_nodes = old.nodes(earlier)
        if not old_nodes or old.vlans(earlier) != new.vlans(device):
            return
        old_segments = old.possible_segments(earlier, node if node in old_nodes else old_nodes[0])
        before = domain_addresses(old.paths.state, old_segments)
        after = domain_addresses(new.paths.state, new.possible_segments(device, node))
        if before.active <= after.active:
            return
        configured = {parse_address(device.options.get(key, "")) for key in ("gw", "gw6")} - {None}
        gateways = (
            before.active & configured if configured else possible_gateways(old.paths.state, old_segments)
        )
        lost = min(map(str, gateways - after.active), default="")
        if not lost:
            return
        remedy = f"keep the address, or add --ignore-need {GUEST_VLANS} if the guests have another router"
        is_certain = bool(configured) or (bool(before.virtual) and not after.gateways)
        if is_certain and new.reach(device, node) is not None:
            yield _fault(device, f"that network loses its gateway {lost}")
        else:
            doubt = _doubt(device, f"that network loses {lost}, which may be its gateway")
            yield EndangeredNeed.instead_of(doubt, remedy)

    def _uncertain_routing(self, device: GuestDevice, node: str, version: int) -> Iterator[Unverified]:
        segments = self._new.possible_segments(device, node)
        for client in routed_clients(self._new.paths.state, segments, device, version):
            request = first_packet(web_connection(device.guest, version), client.address.ip)
            for name in self._uncertain.stricter_routers(client.gateway, request):
                doubt = _doubt(device, f"a filter of {name} may begin to block its access to the Internet")
                yield EndangeredNeed.instead_of(doubt, _PERMIT_TRAFFIC)

    def _lost_routing(
        self, device: GuestDevice, earlier: GuestDevice | None, node: str, version: int
    ) -> Iterator[Unverified]:
        """Require that the filters of a device's gateway do not begin to isolate it."""
        old, new = self._old, self._new
        after = routed_access(new.paths.state, new.possible_segments(device, node), device, version)
        if after.health is Health.HEALTHY:
            return
        # A new guest may join a network that is already isolated.
        for old_node in old.nodes(earlier or device):
            before = routed_access(
                old.paths.state,
                old.possible_segments(earlier or device, old_node),
                earlier or device,
                version,
            )
            if before.health.rank >= after.health.rank:
                return
        is_certain = after.health is Health.BROKEN and (version == 4 or "gw6" in device.options)
        reason = after.reason if version == 4 else f"over IPv6, {after.reason}"
        if is_certain and new.reach(device, node) and not new.is_multihomed(device):
            yield _fault(device, reason)
        else:
            yield EndangeredNeed.instead_of(_doubt(device, reason), _PERMIT_TRAFFIC)

    def _edited_device(
        self, device: GuestDevice, earlier: GuestDevice | None, node: str
    ) -> Iterator[_Finding]:
        host, reach = self._new.state.hosts[node], self._new.reach(device, node)
        bridge = host.device.bridges.get(device.bridge)
        trunks = device.trunks if bridge and bridge.vlan_aware else ()
        yield from self._option_findings(device, earlier, node, trunks)
        if device.bridge not in host.device.bridges:
            # SDN generates further bridges, which usually have other names.
            is_certain = host.configuration and device.bridge.startswith("vmbr") and not self._has_sdn
            report = _fault if is_certain else _doubt
            yield report(device, f"the network files of {node} do not define that bridge")
        elif reach is None:
            yield _unknown_port(device, node)
        elif host.device.bridges[device.bridge].ports:
            if device.tags or not trunks:
                yield from self._uplink_findings(device, node, reach)
            for vlan in trunks:
                tagged = device._replace(tags=(vlan,))
                yield from self._uplink_findings(tagged, node, self._new.reach(tagged, node) or reach)
        for problem in self._address_problems(device, reach):
            yield _fault(device, problem)
        if earlier is None:
            yield from self._unknown_gateway(device, node)
            return
        old_vlans = self._old.vlans(earlier)
        if not old_vlans:
            yield _doubt(device, "the other users of its previous network are unknown")
        elif reach is not None and old_vlans != self._new.vlans(device):
            yield self._loss(device, earlier, f"leaves {format_vlans(old_vlans)}")

    def _unknown_gateway(self, device: GuestDevice, node: str) -> Iterator[Unverified]:
        """Yield a doubt if a new device has another gateway than the rest of its subnet."""
        new, gateway = self._new, parse_address(device.options.get("gw", ""))
        if gateway is None or device.address is None or GUEST_VLANS in new.state.setting.ignored:
            return
        switches = domain_addresses(new.paths.state, new.possible_segments(device, node))
        known = {*switches.gateways, *(route.gateway for route in new.state.hosts[node].routes)}
        known.update(parse_address(other.options.get("gw", "")) for other in self._old.devices)
        usual = [str(ip) for ip in known if ip and ip in device.address.network]
        known.update(switches.active, (other.address.ip for other in new.devices if other.address))
        if usual and gateway not in known and not new.state.owner_of(gateway):
            doubt = _doubt(device, f"no known device has its gateway {gateway}")
            remedy = f"use {min(usual)}, or add --ignore-need {GUEST_VLANS} if it has another router"
            yield EndangeredNeed.instead_of(doubt, remedy)

    def _option_findings(
        self, device: GuestDevice, earlier: GuestDevice | None, node: str, trunks: tuple[int, ...]
    ) -> Iterator[Unverified]:
        """Evaluate the changed options of a device. The caller traces the VLANs in ``trunks``."""
        host = self._new.state.hosts[node]
        options = _unevaluated_options(device, earlier)
        if trunks and (earlier is None or (earlier.trunks and set(earlier.trunks) <= set(trunks))):
            options.discard("trunks")
        if device.bridge in host.device.bridges:
            options -= self._harmless_options(device, node)
            if "virtio" in device.options and (device.mtu or 0) > host.tracer.mtu(device.bridge):
                yield _fault(device, "it cannot start with an MTU above that of the bridge")
        if options:
            yield _doubt(device, f"its option {min(options)} is not evaluated")

    def _harmless_options(self, device: GuestDevice, node: str) -> set[str]:
        """Return the options whose new values cannot interrupt a guest's traffic."""
        options = set()
        if "rate" not in device.options or device.rate_mb_s >= 1:
            options.add("rate")
        # The comparison of the firewalls assumes that they apply, and therefore covers a new rule file.
        if device.options.get("firewall", "0") == "0" or device.guest not in self._filtered_guests:
            options.add("firewall")
        has_usual_bridge = self._new.state.hosts[node].tracer.mtu(device.bridge) == STANDARD_MTU
        if has_usual_bridge and "virtio" in device.options and device.mtu in {1, STANDARD_MTU}:
            options.add("mtu")
        return options

    def _uplink_findings(self, device: GuestDevice, node: str, reach: GuestReach) -> Iterator[Unverified]:
        if reach.dropping_ports or not reach.segments:
            yield _fault(device, f"{next(iter(reach.dropping_ports), node)} does not forward its frames")
        elif (
            not self._new.paths.has_exit(reach.segments)
            and GUEST_VLANS not in self._new.state.setting.ignored
        ):
            if self._new.needs_uplink(device):
                yield _fault(
                    device, f"that network has no router, and {self._new.paths.tagged_uplink()} lacks it"
                )
                return
            remedy = f"add it to the uplink, or add --ignore-need {GUEST_VLANS} if it needs no router"
            yield EndangeredNeed.instead_of(_doubt(device, "that network has no router or uplink"), remedy)

    def _address_problems(self, device: GuestDevice, reach: GuestReach | None) -> Iterator[str]:
        state, address = self._new.paths.state, device.address
        for other in self._new.devices:
            if other.guest == device.guest or (other.bridge, other.tags) != (device.bridge, device.tags):
                continue
            has_same_mac = device.mac_address and device.mac_address == other.mac_address
            if has_same_mac or (address and address == other.address):
                yield f"guest {other.guest} has the same address"
        if address is None or reach is None or not reach.segments:
            return
        if state.owner_of(address.ip) or address.ip in state.switching.address_owners:
            yield f"another device has its address {address.ip}"
        routers = {
            each.segment for each in state.switching.vlan_interfaces if address.ip in each.address.network
        }
        routers = routers or self._new.node_segments(address.network)
        if routers and routers.isdisjoint(state.switching.domain(reach.segments)):
            yield f"its subnet {address.network} is in another VLAN"

    def _loss(self, device: GuestDevice, earlier: GuestDevice, event: str) -> ConnectivityLoss:
        return ConnectivityLoss(
            device=device.guest,
            port=device.name,
            vlans=self._old.vlans(earlier),
            reason=f"{device.name} of guest {device.guest} {event}",
            responsible=(Culprit(file=device.file, line=device.line, change=""),),
        )


def _settings(device: GuestDevice) -> GuestDevice:
    return device._replace(file="", line=0)


def _unevaluated_options(device: GuestDevice, earlier: GuestDevice | None) -> set[str]:
    """Return the changed options of an existing device, or the unusual options of a new device."""
    if earlier is not None:
        return {key for key, _ in device.options.items() ^ earlier.options.items()} - {"queues"}
    keys = set()
    for key, value in device.options.items():
        if key not in _PLAIN_OPTIONS and value.lower() not in {device.mac_address, "auto", "dhcp"}:
            keys.add(key)
    address, gateway = device.address, parse_address(device.options.get("gw", ""))
    if "gw" in device.options and not (address and gateway and gateway in address.network):
        keys.add("gw")
    return keys


def _is_pruned(vlan: int, old: SiteState, new: SiteState) -> bool:
    """Return whether any switch port stops carrying a VLAN."""
    for name, before in old.switches.items():
        after = new.switches.get(name, before)
        for port in before.ports:
            if vlan in carried_vlans(before.group(port)) and vlan not in carried_vlans(after.group(port)):
                return True
    return False


def _describe(device: GuestDevice, problem: str) -> str:
    network = f"VLAN {device.tags[0]} on {device.bridge}" if device.tags else device.bridge
    subject = f"guest {device.guest}" if device.guest else f"the VNet {device.name}"
    return f"{subject} uses {network}, but {problem}"


def _fault(device: GuestDevice, problem: str) -> Unverified:
    reason = _describe(device, problem)
    return FaultyLine(file=device.file, line=device.line, reason=reason, title=GUESTS_TITLE, need=GUEST_VLANS)


def _doubt(device: GuestDevice, problem: str) -> Unverified:
    return Unverified(file=device.file, line=device.line, reason=_describe(device, problem), needs_input=True)


def _unknown_port(device: GuestDevice, node: str) -> Unverified:
    reason = _describe(device, f"the unknown switch port of {node} may not carry that network")
    code = AssumptionCode.NODE_PLACEMENT
    return EndangeredNeed(file=device.file, line=device.line, reason=reason, code=code, needs_input=True)
