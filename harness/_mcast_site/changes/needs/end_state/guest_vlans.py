"""Decide whether the bridges of all nodes reach the tagged VLANs that a change adds or removes for guests.

A guest can migrate to any node, so a VLAN that only most nodes reach indicates a forgotten port or bridge.
"""

import re
from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace
from itertools import pairwise
from typing import NamedTuple

from _mcast.config.link_rules import Segment
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.attachments import Attachment
from _mcast_site.model.port_index import carried_vlans
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from _mcast_site.model.vlan_ranges import MAX_VLAN_ID
from ..delivery import ConnectionOutcome, Health
from ..state import SiteState
from ..switching import ActivePort
from .edge_ports import EdgePorts
from .subnets import configured_nodes

GUEST_VLANS = "guest-vlans"
_MAX_LISTED = 64
"""The length of the longest VLAN list that is taken to name VLANs in use, rather than a reserve."""
_INTERNAL_NAME = re.compile(
    r"ceph|storage|iscsi|nfs|drbd|backup|migrat|cluster|corosync|\bring|heartbeat|repl|sync|isolat|private",
    re.IGNORECASE,
)
"""Matches the name of a VLAN for the nodes themselves. A guest in it is evaluated separately."""


class GuestReach(NamedTuple):
    """The ``segments`` that a guest's frames enter, and the titles of the ports that drop them."""

    segments: frozenset[Segment] = frozenset()
    dropping_ports: tuple[str, ...] = ()


class GuestPaths:
    """Follows the frames of guests in some ``vlans`` into the switches of one state."""

    def __init__(self, state: SiteState, vlans: Iterable[int]) -> None:
        self.state = replace(state, setting=replace(state.setting, vlans=state.setting.vlans.union(vlans)))
        self.edges = EdgePorts(self.state)
        self._ports: dict[Card, list[ActivePort]] = {}
        for card, cable in state.cables.items():
            if cable.is_known:
                self._ports[card] = self.state.switching.enabled_ports([(cable.switch, cable.port)])

    def reach(self, node: str, attachments: Collection[Attachment]) -> GuestReach | None:
        """Return the result for the best uplink among some attachments, or None if a port is unknown."""
        by_link: dict[str, GuestReach] = {}
        for attachment in sorted(attachments):
            ports = self._ports.get(Card(node, attachment.port))
            if ports is None:
                return None
            segments, dropping_ports = by_link.get(attachment.link, GuestReach())
            for port in ports:
                if segment := port.segment(next(iter(attachment.tags), None)):
                    segments |= {segment}
                else:
                    dropping_ports += (port.title,)
            by_link[attachment.link] = GuestReach(segments, dropping_ports)
        return max(by_link.values(), key=lambda reach: len(reach.segments), default=GuestReach())

    def by_node(self, vlan: int) -> dict[str, GuestReach]:
        """Return the reach of a tagged VLAN on each node that has a bridge with known ports."""
        reaches = {}
        for host in configured_nodes(self.state):
            reach = self.reach(host.name, _tagged_attachments(host, vlan))
            if host.device.bridges and reach is not None:
                reaches[host.name] = reach
        return reaches

    def has_uplink(self, node: str, bridge: str, vlan: int | None) -> bool:
        """Return whether the frames of a guest reach a port that accepts them, or an unknown port."""
        switching = self.state.switching
        for attachment in self.state.hosts[node].tracer.from_guest(bridge, (vlan,) if vlan else ()):
            card = Card(node, attachment.port)
            if card in switching.dark or card in switching.outage.cards:
                continue
            # Only the cards that carry an address are in ``port_of``.
            ports = [switching.port_of[card]] if card in switching.port_of else self._ports.get(card)
            if ports is None or any(port.segment(next(iter(attachment.tags), None)) for port in ports):
                return True
        return False

    def has_exit(self, segments: Collection[Segment]) -> bool:
        """Return whether a broadcast domain contains a switch address or a port to an unknown device."""
        switching = self.state.switching
        domain = switching.domain(segments)
        has_router = any(interface.segment in domain for interface in switching.vlan_interfaces)
        return has_router or bool(self.edges.reached_from(segments))

    def missing_link(self, vlan: int) -> str:
        """Describe a link between the nodes' switches that isolates a VLAN, or return an empty string."""
        segments: set[Segment] = set()
        for reach in self.by_node(vlan).values():
            segments |= reach.segments
        for segment in sorted(segments):
            if self.has_exit([segment]):
                continue
            for other in sorted(segments - self.state.switching.domain([segment])):
                if any(link.switches == {segment.switch, other.switch} for link in self.state.setting.links):
                    return f"no link carries VLAN {vlan} between {segment.switch} and {other.switch}"
        return ""

    def tagged_uplink(self) -> str:
        """Return the title of a described uplink that tags a VLAN of the hosts, or an empty string."""
        segments: list[Segment] = []
        for port in self.state.switching.port_of.values():
            segments += filter(None, (port.segment(port.tag(vlan)) for vlan in port.vlans))
        uplinks = self.edges.upstream(self.edges.reached_from(segments))
        return next((edge.port.title for edge in uplinks if edge.tag is not None), "")


class GuestVlans:
    """Compares the VLANs of the nodes' bridges. The subnets cover those in which a host has an address."""

    def __init__(self, old: SiteState, new: SiteState) -> None:
        vlans = (mentioned_vlans(old) | mentioned_vlans(new)) - new.setting.vlans - {DEFAULT_VLAN}
        self._old, self._new = GuestPaths(old, vlans), GuestPaths(new, vlans)
        self._vlans = vlans
        self._changed = [vlan for vlan in sorted(vlans) if self._old.by_node(vlan) != self._new.by_node(vlan)]

    def outcomes(self) -> Iterator[tuple[int, ConnectionOutcome]]:
        """Yield each VLAN whose reach changes, and its state in NEW. A fault of OLD does not count."""
        for vlan in self._changed:
            before, after = self._old.by_node(vlan), self._new.by_node(vlan)
            is_new = not any(reach.segments for reach in before.values())
            faults = [self._fault(node, vlan, before, after) for node in after]
            if not self._old.missing_link(vlan):
                faults.append(self._new.missing_link(vlan))
            if fault := next(filter(None, faults), ""):
                yield vlan, ConnectionOutcome(Health.BROKEN, fault)
            elif is_new:
                yield vlan, self._new_vlan_outcome(vlan, after)
            else:
                yield vlan, ConnectionOutcome()

    def unknown_port_outcomes(self) -> Iterator[tuple[str, ConnectionOutcome]]:
        """Yield each node whose guests would send a new VLAN to an unknown port."""
        old, new = self._old.state, self._new.state
        on_ports = _port_vlans(new) - _port_vlans(old)
        remedy = f"add the switch with a description of the node's port, or add --ignore-need {GUEST_VLANS}"
        for host in configured_nodes(new):
            old_host = old.hosts.get(host.name, host)
            listed = {vlan for vlan in _listed_vlans(host) if not _tagged_attachments(old_host, vlan)}
            for vlan in sorted((listed | on_ports) & self._vlans):
                if self._new.reach(host.name, _tagged_attachments(host, vlan)) is None:
                    reason = f"the unknown switch port of {host.name} may lack the new VLAN {vlan}"
                    yield host.name, ConnectionOutcome(Health.UNKNOWN, reason, remedy=remedy)
                    break

    def new_bridge_outcomes(self) -> Iterator[tuple[str, ConnectionOutcome]]:
        """Yield each new bridge without VLAN filtering that several nodes have, and whether they agree."""
        vlans_by_bridge: dict[str, dict[str, set[int]]] = {}
        added = set()
        for host in configured_nodes(self._new.state):
            old_host = self._old.state.hosts.get(host.name)
            for name, bridge in host.device.bridges.items():
                attachments = host.tracer.from_guest(name)
                reach = self._new.reach(host.name, attachments)
                if bridge.vlan_aware or name in host.exits or not attachments or reach is None:
                    continue
                vlans_by_bridge.setdefault(name, {})[host.name] = {each.vlan for each in reach.segments}
                if old_host is None or name not in old_host.device.bridges:
                    added.add(name)
        for name in sorted(added):
            by_node = vlans_by_bridge[name]
            usual = max(filter(None, by_node.values()), key=list(by_node.values()).count, default=set[int]())
            outcome = ConnectionOutcome()
            for node, vlans in by_node.items():
                if vlans != usual:
                    reason = f"{name} of {node} is not in VLAN {min(usual)}, unlike that of the other nodes"
                    outcome = ConnectionOutcome(Health.BROKEN, reason)
            yield name, outcome

    def _fault(
        self, node: str, vlan: int, before: dict[str, GuestReach], after: dict[str, GuestReach]
    ) -> str:
        """Return why a node lacks a VLAN that it needs only in NEW, or had in OLD."""
        lacked_vlan = node in before and _lacks_vlan(node, before)
        begins_to_lack = _lacks_vlan(node, after) and not lacked_vlan
        if not begins_to_lack and not self._lists_in_vain(node, vlan, after[node]):
            return ""
        if ports := after[node].dropping_ports:
            return f"{ports[0]} does not forward VLAN {vlan} for the guests of {node}"
        return f"no bridge of {node} reaches VLAN {vlan}, unlike those of the other nodes"

    def _lists_in_vain(self, node: str, vlan: int, reach: GuestReach) -> bool:
        """Return whether a bridge begins to list a VLAN that its switch port drops."""
        old_host = self._old.state.hosts.get(node)
        if old_host is None or _tagged_attachments(old_host, vlan):
            return False
        return bool(reach.dropping_ports) and vlan in _listed_vlans(self._new.state.hosts[node])

    def _new_vlan_outcome(self, vlan: int, reaches: dict[str, GuestReach]) -> ConnectionOutcome:
        """Evaluate the uplinks of a VLAN that no guest had in OLD."""
        paths, state = self._new, self._new.state
        segments: set[Segment] = set()
        for reach in reaches.values():
            segments |= reach.segments
        is_on_all_nodes = bool(segments) and all(reach.segments for reach in reaches.values())
        if not is_on_all_nodes or paths.has_exit(segments) or _is_internal(state, vlan):
            return ConnectionOutcome()
        if uplink := paths.tagged_uplink():
            return ConnectionOutcome(
                Health.UNKNOWN,
                f"the new VLAN {vlan} connects only the nodes, because {uplink} lacks it",
                remedy=f"add it to the uplink, or add --ignore-need {GUEST_VLANS} if it needs no router",
            )
        return ConnectionOutcome()


def _lacks_vlan(node: str, reaches: dict[str, GuestReach]) -> bool:
    """Return whether a node lacks a VLAN on a part of its bond, or although half of the nodes have it."""
    if reaches[node].segments:
        return bool(reaches[node].dropping_ports)
    return 2 * sum(bool(reach.segments) for reach in reaches.values()) >= len(reaches)


def _is_internal(state: SiteState, vlan: int) -> bool:
    """Return whether a VLAN is only prepared for the nodes. A bridge that lists it indicates guests."""
    if any(vlan in _listed_vlans(host) for host in configured_nodes(state)):
        return False
    return has_internal_name(state, vlan)


def has_internal_name(state: SiteState, vlan: int) -> bool:
    """Return whether the name of a VLAN suggests that it needs no router."""
    declarations = [switch.device.vlans.get(vlan) for switch in state.switches.values()]
    return any(_INTERNAL_NAME.search(declared.name) for declared in declarations if declared)


def _tagged_attachments(host: Host, vlan: int) -> set[Attachment]:
    """Return the cards through which the guests of any bridge can send frames with a VLAN's tag."""
    attachments: set[Attachment] = set()
    for bridge in host.device.bridges:
        attachments |= host.tracer.from_guest(bridge) | host.tracer.from_guest(bridge, (vlan,))
    return {attachment for attachment in attachments if attachment.tags == (vlan,)}


def _listed_vlans(host: Host) -> set[int]:
    """Return the VLANs that the bridges of a host select through a VLAN interface or a short list."""
    vlans: set[int] = set()
    bounds = sorted({1, MAX_VLAN_ID + 1} | host.tracer.vlan_bounds())
    for bridge in host.device.bridges:
        for attachment in host.tracer.from_guest(bridge):
            vlans.update(attachment.tags[:1])
        passed: list[int] = []
        for start, stop in pairwise(bounds):
            if host.tracer.from_guest(bridge, (start,)):
                passed += range(start, stop)
        if len(passed) <= _MAX_LISTED:
            vlans.update(passed)
    return vlans


def mentioned_vlans(state: SiteState) -> set[int]:
    """Return the VLANs that a switch declares, or that a node's bridge or port lists."""
    vlans: set[int] = set()
    for switch in state.switches.values():
        vlans.update(switch.device.vlans)
    for host in configured_nodes(state):
        vlans |= _listed_vlans(host)
    return vlans | _port_vlans(state)


def _port_vlans(state: SiteState) -> set[int]:
    """Return the VLANs in the short lists of the known and guessed ports of the hosts."""
    vlans: set[int] = set()
    for cable in state.cables.values():
        if cable.port and cable.switch in state.switches:
            carried = carried_vlans(state.switches[cable.switch].group(cable.port))
            if len(carried) <= _MAX_LISTED:
                vlans.update(carried)
    return vlans
