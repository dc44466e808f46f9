"""Recognise the findings that a move or a repair of a cluster causes, although it keeps every need."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from ipaddress import IPv4Address
from typing import NamedTuple

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.protocols.firewall.packet import TCP, Direction, Packet
from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.catalogue import Need, NeedKind
from _mcast_site.changes.needs.delivery import CLIENT_PORT, Health
from _mcast_site.changes.needs.end_state.edge_ports import EdgePorts
from _mcast_site.changes.needs.end_state.results import gateway_need, subnet_need
from _mcast_site.changes.needs.filters.remote_access import OUTGOING_SERVICES
from _mcast_site.changes.needs.state import SiteState, parse_address
from _mcast_site.changes.needs.switching import outer_tag
from _mcast_site.ingest.configs.linux.cluster import clause_key
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.hosts import Host, OwnAddress
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.devices import Port
from _mcast_site.model.names import match_device_name
from ..line_diff import EndangeredNeed, SettingChange, Unverified
from ..losses import ConnectivityLoss, Finding, MlagMismatch, MovedGateway, PossibleDrop
from ..needs_check import NeedsCheck
from ..pairing import new_cluster_copies
from .bond_members import has_replacement
from .node_list import node_list_lines
from .renumbering import Renumbering
from .replaced_cards import has_equivalent_port, replaced_cards

_ELSEWHERE = IPv4Address("192.0.2.1")
_UNUSED_PORT = 4
_MOVED = "; this is assumed to be intended, because the cluster keeps all its needs"
_RENUMBERED = "; guests and devices outside the input are assumed to use the new addresses too"
_IDLE = "; this is assumed to be intended, because the node did not use the card on this port"
_REPAIRED = "; this is assumed to be intended, because it corrects a setting that broke a need"
_ENABLED = (
    "the new firewall of {} is assumed to drop only unwanted connections, because it passes the "
    "cluster's needs"
)


class Revision(NamedTuple):
    """The finding about a changed line that a check has evaluated, and its replacement, if it has one."""

    finding: Finding
    replacement: Finding | None = None


class DeliberateMoves:
    """Turns findings into assumptions where the needs decide.

    ``sites`` holds OLD and NEW. ``cluster_lines`` are the changes of corosync.conf.
    """

    def __init__(
        self, check: NeedsCheck, sites: tuple[Site, Site], cluster_lines: Sequence[SettingChange]
    ) -> None:
        self._check, self._old, self._new = check, check.old, check.new
        self._cluster_lines = cluster_lines
        self._new_cluster_copies = new_cluster_copies(*sites)
        self._old_edges = EdgePorts(check.old)
        self._renumbering = Renumbering(check, sites)
        self._replaced_cards = replaced_cards(check.old, check.new)

    def revisions(self, findings: Sequence[Finding]) -> Iterator[Revision]:
        """Revise the findings that the evaluation of the needs supersedes."""
        # The lines that turn on a firewall are covered by the finding about that firewall.
        enabling_lines: set[tuple[str, int]] = set()
        for finding in findings:
            if isinstance(finding, ConnectivityLoss) and self._is_new_firewall(finding):
                enabling_lines.update((line.file, line.line) for line in finding.responsible)

        comparison = self._check.comparison
        are_needs_proven = comparison.are_met and all(change.is_certain for change in comparison.changes)
        for finding in findings:
            if isinstance(finding, ConnectivityLoss):
                yield Revision(finding, self._revise_loss(finding))
            elif isinstance(finding, Unverified) and self._is_evaluated(finding, enabling_lines):
                yield Revision(finding)
            elif isinstance(finding, PossibleDrop) and are_needs_proven:
                yield Revision(finding, finding.as_possible_loss())

    def _revise_loss(self, loss: ConnectivityLoss) -> Finding:  # noqa: PLR0911  one return per intention
        """Return an assumption if a loss appears to be intended, and otherwise the loss."""
        if isinstance(loss, MlagMismatch):
            return loss
        code = AssumptionCode.CHANGE_OUT_OF_SCOPE
        file = loss.responsible[0].file if loss.responsible else ""
        if self._moves_idle_port(loss):
            return code.assumption(file=file, reason=loss.reason + _IDLE)
        if self._check.comparison.are_met:
            if self._is_new_firewall(loss):
                return code.assumption(file=file, reason=_ENABLED.format(loss.device))
            if self._moves_cable(loss) or self._becomes_virtual(loss):
                return code.assumption(file=file, reason=loss.reason + _MOVED)
            if self._is_move(loss):
                servers = map(self._renumbering.abandoned_server, self._removed_ips(loss))
                intended = code.assumption(file=file, reason=loss.reason + _MOVED)
                return self._doubt_smaller_mtu(loss) or _unless_used(loss, servers, intended)
            if self._corrects_address(loss) or self._corrects_tagging(loss):
                return code.assumption(file=file, reason=loss.reason + _REPAIRED)
            if renumbered := self._renumbered_ips(loss):
                users = map(self._renumbering.remaining_user, renumbered)
                return _unless_used(loss, users, code.assumption(file=file, reason=loss.reason + _RENUMBERED))
        cards = list(self._cards_on_port(loss))
        if cards and len(loss.cut_off) == 1 and cards[0].host not in loss.cut_off[0]:  # a stale description
            loss = replace(loss, cut_off=(f"{cards[0].host} ({loss.selector})",))
        is_drained = bool(cards) and all(has_replacement(self._check, card) for card in cards)
        return replace(loss, is_lost_redundancy=is_drained or self._only_carries_links(loss))

    def _is_new_firewall(self, loss: ConnectivityLoss) -> bool:
        joins = loss.device in self._new.running and loss.device not in self._old.running
        return loss.port == "firewall" and (joins or self._gets_allow_list(loss.device))

    def _gets_allow_list(self, node: str) -> bool:
        """Return whether a node's first firewall drops connections by default, rather than chosen ports."""
        if node not in self._newly_filtered:
            return False
        own = self._new.management_address(node)
        assert own is not None
        packet = Packet(protocol=TCP, source=_ELSEWHERE, destination=own, source_port=CLIENT_PORT)
        return not self._new.decide(node, Direction.IN, replace(packet, destination_port=_UNUSED_PORT)).passes

    # --- unverified changes ---------------------------------------------------------------------------------

    def _is_evaluated(self, finding: Unverified, enabling_lines: set[tuple[str, int]]) -> bool:
        """Return whether the evaluation of the needs covers an unverified file or line."""
        if finding.is_new_file:
            return finding.file in self._new_files or finding.file in self._new_cluster_copies
        if isinstance(finding, MovedGateway):
            return finding.host_file in self._files_with_kept_gateways
        if self._check.comparison.are_met and finding.file in self._renumbering.updated_files:
            return True
        place = finding.file, finding.line
        is_repair = place in self._repair_lines or place in self._ttl_lines
        if is_repair and not finding.needs_input:
            return True
        if place in enabling_lines:
            return True
        # A name may replace its own address, or the reverse.
        has_same_nodes = self._old.config.nodes == self._new.config.nodes and self._check.comparison.are_met
        is_name = has_same_nodes and self._old.config.knet.links == self._new.config.knet.links
        return place in self._node_list_lines and (is_name or self._check.evaluates_node_list)

    @cached_property
    def _files_with_kept_gateways(self) -> set[str]:
        """The network files of the nodes that keep their addresses, and still reach the same routers."""
        sources = set()
        for node in self._old.running.keys() & self._new.running.keys():
            old, new = self._old.hosts[node], self._new.hosts[node]
            routed = [address for address in old.addresses if _has_gateway(old, address)]
            is_kept = all(new.find(own.value.ip) and self._keeps_gateway(old, own) for own in routed)
            gateways = [route.gateway for route in new.device.routes if route.gateway]
            are_reached = all(self._works(gateway_need(gateway)) for gateway in gateways)
            if new.configuration and routed and is_kept and are_reached:
                sources.add(new.configuration.coverage.source)
        return sources

    @cached_property
    def _ttl_lines(self) -> set[tuple[str, int]]:
        """The lines of corosync.conf that replace a TTL of 0, if all needs are met afterwards."""
        if self._old.config.ttl != 0:
            return set()
        is_repair = bool(self._repaired_needs) and self._check.comparison.are_met
        if not is_repair:
            return set()
        lines = set()
        for change in self._cluster_lines:
            if clause_key(change.setting.clause) == ("totem.interface", "ttl"):
                lines.add((change.setting.file, change.setting.line.number))
        return lines

    @cached_property
    def _repair_lines(self) -> set[tuple[str, int]]:
        """The lines that move the access port of a disconnected node to a VLAN in which its needs are met."""
        if not self._check.comparison.are_met:
            return set()
        reconnected = self._reconnected_hosts()
        lines: set[tuple[str, int]] = set()
        for card, cable in self._old.cables.items():
            if card.host not in reconnected or not cable.is_known:
                continue
            old_switch = self._old.switches.get(cable.switch)
            new_switch = self._new.switches.get(cable.switch)
            if old_switch is None or new_switch is None:
                continue
            if self._joins_peers(card, old_switch.group(cable.port), new_switch.group(cable.port)):
                lines |= _vlan_lines(old_switch, cable.port) | _vlan_lines(new_switch, cable.port)
        return lines

    def _reconnected_hosts(self) -> set[str]:
        """Return the hosts at both ends of the failing connections that the change repairs."""
        hosts: set[str] = set()
        for name in self._repaired_needs:
            for pair in self._check.before.needs[name].pairs:
                hosts.update(pair)
        return hosts

    def _joins_peers(self, card: Card, old: Port, new: Port) -> bool:
        """Return whether an access port moves to a VLAN that another node's card was already in."""
        stays_access_port = old.mode == "access" and new.mode == "access"
        if not stays_access_port or old.vlan == new.vlan:
            return False
        for peer_card, peer_port in self._old.switching.port_of.items():
            if peer_card.host != card.host and new.vlan in peer_port.vlans:
                return True
        return False

    @cached_property
    def _node_list_lines(self) -> set[tuple[str, int]]:
        return node_list_lines(self._check, self._cluster_lines)

    @cached_property
    def _new_files(self) -> set[str]:
        """The files of the new nodes, and of the firewalls that are turned on."""
        names = set()
        for node in self._new.running:
            is_new_node = node not in self._old.running
            configuration = self._new.hosts[node].configuration
            if is_new_node and configuration is not None:
                names.add(configuration.coverage.source)
            firewall = self._new.firewalls.get(node)
            rules = self._new.firewall(node) if node in self._newly_filtered else None
            is_open = rules is not None and (not rules.commands or rules.is_empty)
            if firewall is not None and (is_new_node or is_open or self._gets_allow_list(node)):
                names.update(name for _, name in firewall.files)
        return names

    @cached_property
    def _newly_filtered(self) -> set[str]:
        """The nodes whose firewall is turned on, and filters only incoming connections."""
        nodes = set()
        for node in self._old.running.keys() & self._new.running.keys():
            old_firewall = self._old.firewall(node)
            new_firewall = self._new.firewall(node)
            source = self._new.management_address(node)
            was_open = old_firewall is None or not old_firewall.commands or old_firewall.is_empty
            if not was_open or new_firewall is None or not isinstance(source, IPv4Address):
                continue
            # Some common services stand for all outgoing traffic.
            decisions = (new_firewall.decide(Direction.OUT, packet) for packet in _outgoing_packets(source))
            if all(decision.passes for decision in decisions):
                nodes.add(node)
        return nodes

    # --- repairs --------------------------------------------------------------------------------------------

    @cached_property
    def _repaired_needs(self) -> set[str]:
        """The needs that are broken before the change, and healthy afterwards."""
        before, after = self._check.before.needs, self._check.after.needs
        broken_before = {name for name in before if before[name].health is Health.BROKEN}
        healthy_after = {name for name in after if after[name].health is Health.HEALTHY}
        return broken_before & healthy_after

    def _repaired_addresses(self, name: str) -> list[OwnAddress]:
        """Return the addresses of a node after the change at which the repaired needs expected it before."""
        expected: set[Address] = set()
        for need in self._check.before.catalogue:
            if need.name not in self._repaired_needs:
                continue
            for connection in need.connections:
                if connection.receiver == name:
                    expected.add(connection.destination)
        return [address for address in self._new.hosts[name].addresses if address.value.ip in expected]

    def _corrects_address(self, loss: ConnectivityLoss) -> bool:
        """Return whether a loss results from replacing a wrong address with the one that a need expects."""
        if not loss.address:
            return False
        affected = self._affected(loss)
        if not affected:
            return False
        ((old_host, lost),) = affected
        if self._removed_addresses(old_host, lost.interface) != [lost]:
            return False  # The interface loses further addresses, or this address is not removed.

        for successor in self._repaired_addresses(old_host.name):
            is_new_address = not old_host.find(successor.value.ip)
            if successor.interface != lost.interface or not is_new_address:
                continue
            if successor.value.network == lost.value.network:
                return True
            # An address that is replaced by one in another subnet must have had no neighbour and no gateway.
            return not _has_gateway(old_host, lost) and not self._may_have_neighbour(old_host, lost)
        return False

    def _removed_addresses(self, old_host: Host, interface: str) -> list[OwnAddress]:
        """Return the addresses of an interface that its host no longer has after the change."""
        new_host = self._new.hosts[old_host.name]
        on_interface = [address for address in old_host.addresses if address.interface == interface]
        return [address for address in on_interface if not new_host.find(address.value.ip)]

    def _may_have_neighbour(self, host: Host, address: OwnAddress) -> bool:
        """Return whether another device has an address in the subnet of an address, or a node lacks files."""
        if not self._old.has_all_node_files:
            return True
        other_addresses = list(self._old.switching.address_owners)
        for other_host in self._old.hosts.values():
            if other_host is not host:
                other_addresses += [entry.value.ip for entry in other_host.addresses]
        return any(ip in address.value.network for ip in other_addresses)

    def _corrects_tagging(self, loss: ConnectivityLoss) -> bool:
        """Return whether a node's port only starts to tag some VLANs as the node and its peers require."""
        card = next(self._cards_on_port(loss), None)
        if card is None or card not in self._new.switching.port_of or not loss.vlans:
            return False
        if not self._gained_vlans(card).issuperset(loss.vlans):
            return False
        # Guests can migrate between the nodes, so they are assumed to tag as the peers' ports require.
        return all(self._is_tagged_as_on_a_peer(card, vlan) for vlan in loss.vlans)

    def _gained_vlans(self, card: Card) -> set[int | None]:
        """Return the VLANs that a card's repaired addresses reach, and that its old addresses did not."""
        old_host, new_host = self._old.hosts[card.host], self._new.hosts[card.host]
        repaired = self._repaired_addresses(card.host)
        old_vlans = {_vlan_of(self._old, old_host, address, card) for address in old_host.addresses}
        repaired_vlans = {_vlan_of(self._new, new_host, address, card) for address in repaired}
        return repaired_vlans - old_vlans

    def _is_tagged_as_on_a_peer(self, card: Card, vlan: int) -> bool:
        """Return whether a card's port now tags a VLAN as the port of another host already did."""
        tag = self._new.switching.port_of[card].tag(vlan)
        for peer_card, peer_port in self._old.switching.port_of.items():
            if peer_card.host != card.host and peer_port.vlan(tag) == vlan:
                return True
        return False

    # --- losses ---------------------------------------------------------------------------------------------

    def _moves_idle_port(self, loss: ConnectivityLoss) -> bool:
        """Return whether a port stays enabled, and leads only to cards that their node did not use."""
        cards = list(self._cards_on_port(loss))
        switch = self._new.switches.get(loss.device)
        if not cards or switch is None or not switch.is_enabled(loss.port):
            return False
        return all(_is_idle(self._old.hosts[card.host], card.name) for card in cards)

    def _moves_cable(self, loss: ConnectivityLoss) -> bool:
        """Return whether the cards on a port move to equivalent ports of the same switch."""
        cards = list(self._cards_on_port(loss))
        for card in cards:
            successor = Card(card.host, self._replaced_cards.get(card, card.name))
            if not has_equivalent_port(self._old, self._new, card, successor):
                return False
        return bool(cards)

    def _becomes_virtual(self, loss: ConnectivityLoss) -> bool:
        """Return whether a switch keeps a lost address as a working virtual gateway in the same VLAN."""
        switch, ip = self._new.switches.get(loss.device), parse_address(loss.address.partition("/")[0])
        if switch is None or ip is None or not self._works(gateway_need(ip)):
            return False
        interface = switch.device.routed.get(loss.port)
        return bool(interface and interface.vlan in loss.vlans and str(ip) in interface.virtual_addresses)

    def _is_move(self, loss: ConnectivityLoss) -> bool:
        """Return whether a loss affects only addresses that served the needs, which are met without them."""
        affected = self._affected(loss)
        if not affected:
            return False
        needed = self._needed_addresses(set(NeedKind))
        for host, address in affected:
            is_covered = address.value.ip in needed or self._moves_with_peers(host, address)
            if not is_covered or not self._keeps_gateway(host, address):
                return False
        return True

    def _doubt_smaller_mtu(self, loss: ConnectivityLoss) -> EndangeredNeed | None:
        """Return a doubt if a loss lowers an MTU, and the nodes without files may keep the larger one.

        The needs cannot decide this, because a stand-in has only a default MTU. A repair raises no doubt.
        """
        absent = [node for node in self._new.running if self._new.hosts[node].configuration is None]
        is_lowered = any(self._has_smaller_mtu(host, address) for host, address in self._affected(loss))
        if not (absent and is_lowered) or self._repaired_needs:
            return None
        place = next(iter(loss.responsible), None)
        return EndangeredNeed(
            file=place.file if place else self._check.source,
            line=place.line if place else 0,
            reason=f"{loss.reason}, and {absent[0]} may still send larger packets",
            remedy="add the network files of all nodes",
            needs_input=True,
        )

    def _removed_ips(self, loss: ConnectivityLoss) -> Iterator[Address]:
        for host, address in self._affected(loss):
            if not self._new.hosts[host.name].find(address.value.ip):
                yield address.value.ip

    def _renumbered_ips(self, loss: ConnectivityLoss) -> list[Address]:
        """Return the addresses that a loss concerns, or nothing unless all have a working replacement."""
        ip = parse_address(loss.address.partition("/")[0])
        if ip is None:
            affected = self._affected(loss)
        elif loss.device in self._old.switches:
            return [ip] if self._renumbers_switch(loss.device, ip) else []
        else:
            affected = [(host, own) for host, own in self._renumbering.neighbours(ip) if own.value.ip == ip]
        if all(self._is_renumbered(host, address) for host, address in affected):
            return [address.value.ip for _, address in affected]
        return []

    def _is_renumbered(self, host: Host, address: OwnAddress) -> bool:
        successor = self._renumbering.successors.get(address.value.ip)
        if successor is None:
            return False
        return self._works(subnet_need(successor)) and self._keeps_gateway(host, address)

    def _renumbers_switch(self, switch: str, ip: Address) -> bool:
        """Return whether a switch replaces an address, and the hosts replace their gateway or subnet too."""
        if not self._renumbering.switch_follows_hosts(switch, ip):
            return False
        members = self._renumbering.neighbours(ip)
        if all(self._is_renumbered(host, address) for host, address in members):
            return True
        users = [(host, own) for host, own in members if any(route.gateway == ip for route in host.routes)]
        return bool(users) and all(self._keeps_gateway(host, address) for host, address in users)

    def _only_carries_links(self, loss: ConnectivityLoss) -> bool:
        """Return whether a loss affects only corosync links, without which all other needs are met."""
        affected = self._affected(loss)
        if not affected:
            return False
        link_addresses = self._needed_addresses({NeedKind.LINK})
        for host, address in affected:
            # An address with a gateway in its subnet also carries traffic to other networks.
            if address.value.ip not in link_addresses or _has_gateway(host, address):
                return False
            if self._has_smaller_mtu(host, address):
                return False
        comparison = self._check.comparison
        has_outage = any(change.is_worse and change.latest.is_outage for change in comparison.changes)
        return comparison.keeps_quorum and not has_outage

    def _has_smaller_mtu(self, host: Host, address: OwnAddress) -> bool:
        """Return whether a host keeps an address of OLD, but with a smaller MTU."""
        new_host = self._new.hosts.get(host.name)
        if new_host is None or (kept := new_host.find(address.value.ip)) is None:
            return False
        return new_host.tracer.mtu(kept.interface) < host.tracer.mtu(address.interface)

    def _affected(self, loss: ConnectivityLoss) -> list[tuple[Host, OwnAddress]]:
        """Return the nodes' addresses that a loss concerns, or nothing if it may concern anything else."""
        node_name = match_device_name(loss.device, self._old.running)
        node = self._old.hosts.get(node_name)
        if node is None:
            return self._affected_behind_port(loss)
        ip = parse_address(loss.address.partition("/")[0])
        if ip is None:
            return []
        address = node.find(ip)
        return [(node, address)] if address else []

    def _affected_behind_port(self, loss: ConnectivityLoss) -> list[tuple[Host, OwnAddress]]:
        """Return the nodes' addresses behind a switch port, or nothing unless each lost VLAN has one."""
        affected = []
        explained_vlans = set()
        for card in self._cards_on_port(loss):
            host = self._old.hosts[card.host]
            for address in host.addresses:
                vlan = _vlan_of(self._old, host, address, card)
                if vlan in loss.vlans:
                    affected.append((host, address))
                    explained_vlans.add(vlan)
        return affected if explained_vlans.issuperset(loss.vlans) else []

    def _cards_on_port(self, loss: ConnectivityLoss) -> Iterator[Card]:
        """Yield the cards of the nodes that are known to be connected to the switch port of a loss."""
        if (switch := self._old.switches.get(loss.device)) is None:
            return
        for card, cable in self._old.cables.items():
            if not cable.is_known or card.host not in self._old.running:
                continue
            if cable.switch == switch.name and switch.group(cable.port).name == loss.port:
                yield card

    def _needed_addresses(self, kinds: set[NeedKind]) -> set[Address]:
        """Return the destinations of the needs of some kinds in OLD."""
        addresses: set[Address] = set()
        for need in self._check.before.catalogue:
            if need.kind in kinds:
                addresses.update(connection.destination for connection in need.connections)
        return addresses

    def _keeps_gateway(self, host: Host, address: OwnAddress) -> bool:
        """Return whether each route through the subnet of an old address still leads to the same router."""
        if not _has_gateway(host, address):
            return True
        for old_route in host.routes:
            if old_route.gateway is None or old_route.gateway not in address.value.network:
                continue
            new_routes = self._new.hosts[host.name].routes
            gateways = [route.gateway for route in new_routes if route.destination == old_route.destination]
            if not any(self._replaces(gateway, old_route.gateway) for gateway in gateways if gateway):
                return False
        return True

    def _replaces(self, gateway: Address, old_gateway: Address) -> bool:
        """Return whether a gateway works, and is the old gateway or another address of the same switch."""
        old_routers = set(self._old.switching.address_owners.get(old_gateway, ()))
        is_same_switch = not old_routers.isdisjoint(self._new.switching.address_owners.get(gateway, ()))
        return (gateway == old_gateway or is_same_switch) and self._works(gateway_need(gateway))

    def _works(self, need: Need) -> bool:
        for change in self._check.comparison.changes:
            if change.after is not None and change.after.name == need.name:
                return change.after.health in {Health.HEALTHY, Health.DEGRADED}
        return False

    def _moves_with_peers(self, host: Host, address: OwnAddress) -> bool:
        """Return whether a node keeps an address, which still reaches its peers and any other device."""
        new_host = self._new.hosts[host.name]
        kept = new_host.find(address.value.ip)
        if kept is None or kept.value != address.value or not self._works(subnet_need(kept)):
            return False
        old_segments = self._check.before.tracer.entrance(host, address.interface).segments
        new_segments = self._check.after.tracer.entrance(new_host, kept.interface).segments
        new_domain = self._new.switching.domain(new_segments)
        if old_segments == new_segments and kept.interface == address.interface:
            return False  # The loss has another cause than a move.
        if self._has_smaller_mtu(host, address):
            return False
        # A port that stays in the old VLAN may lead to a server of this subnet.
        for edge in self._old_edges.reached_from(old_segments):
            if new_domain.isdisjoint(edge.segments(self._new)):
                return False
        return self._may_have_neighbour(host, address)


def _unless_used(loss: ConnectivityLoss, users: Iterable[str], assumption: Assumption) -> Finding:
    """Return the loss with the first remaining user of its addresses, or the assumption if there is none."""
    user = next(filter(None, users), "")
    return replace(loss, reason=f"{loss.reason}, and {user}") if user else assumption


def _vlan_lines(switch: SiteSwitch, port_name: str) -> set[tuple[str, int]]:
    """Return the file and the number of each line that sets the VLANs of a port or of its LAG."""
    lines = set()
    for port in (switch.port(port_name), switch.group(port_name)):
        for key in ("vlan", "vlans"):
            if key in port.lines:
                lines.add((switch.configuration.coverage.source, port.lines[key]))
    return lines


def _is_idle(host: Host, card: str) -> bool:
    """Return whether the files of a host give a card neither an address nor an interface above it."""
    is_bridged = any(card in bridge.ports for bridge in host.device.bridges.values())
    if host.configuration is None or is_bridged or host.tracer.masters(card):
        return False
    for name, interface in host.tracer.interfaces.items():
        if interface.parent == card or (name == card and interface.addresses):
            return False
    return True


def _outgoing_packets(source: IPv4Address) -> Iterator[Packet]:
    """Yield a request to each of the common services outside the cluster."""
    for protocol, port in OUTGOING_SERVICES:
        yield Packet(
            protocol=protocol,
            source=source,
            destination=_ELSEWHERE,
            source_port=CLIENT_PORT,
            destination_port=port,
        )


def _has_gateway(host: Host, address: OwnAddress) -> bool:
    """Return whether a configured route of a host has its gateway in the subnet of an address."""
    if host.configuration is None:
        return False  # The routes of a stand-in are invented.
    return any(route.gateway is not None and route.gateway in address.value.network for route in host.routes)


def _vlan_of(state: SiteState, host: Host, address: OwnAddress, card: Card) -> int | None:
    """Return the VLAN in which the frames of an address enter the switches through a card."""
    for path in host.exits[address.interface]:
        for carrier, port in state.switching.carriers(host.name, path.uplink):
            if card == carrier:
                return port.vlan(outer_tag(path))
    return None
