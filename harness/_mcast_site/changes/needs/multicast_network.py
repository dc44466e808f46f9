"""Describe a state of a site as a scenario's network, with modelled hosts, to simulate its multicast."""

from collections.abc import Mapping
from dataclasses import replace
from ipaddress import IPv4Network, IPv6Network
from typing import Any

from _mcast_site.ingest.draft.hosts import uplinks
from _mcast_site.ingest.draft.hosts.path import HostPath
from _mcast_site.ingest.draft.hosts.vlan_bridges import HostBridge, host_bridge
from _mcast_site.ingest.draft.model import DraftNode
from _mcast_site.ingest.draft.text import node_data
from _mcast_site.ingest.site_network.builder import build_network
from _mcast_site.ingest.site_network.hosts import Bundling, Host, OwnAddress, PhysicalUplink
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.devices import State
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from _mcast_site.model.vlan_ranges import MAX_VLAN_ID
from .state import SiteState
from .switching import ActivePort, Outage, outer_tag

_BOND_MODES = {Bundling.LACP: "802.3ad", Bundling.STATIC: "balance-xor"}


def describe_network(
    state: SiteState, subnet: IPv4Network | IPv6Network, members: Mapping[str, OwnAddress]
) -> dict[str, Any]:
    """Return the ``network`` section for the devices that have power, after all links have come up.

    It has a node for each of the ``members`` whose frames reach a switch, and each Linux bridge that carries
    these frames or runs a querier.
    """
    powered = {name: switch for name, switch in state.switches.items() if name not in state.off}
    writer = _NetworkWriter(replace(state, switches=powered, outage=Outage()))
    for name, own_address in members.items():
        writer.add_member(state.hosts[name], own_address)
    for host in state.powered_hosts.values():
        writer.add_queriers(host)
    return writer.finish(subnet)


class _NetworkWriter:
    def __init__(self, state: SiteState) -> None:
        self._state = state
        self._network = build_network(state.layout())
        self._nodes: dict[str, object] = {}
        self._used_uplinks: set[tuple[str, str]] = set()

    def add_member(self, host: Host, own_address: OwnAddress) -> None:
        """Add a host through the first of its uplinks that a switch port accepts."""
        for path in host.exits[own_address.interface]:
            node = self._attach(host, path.uplink, outer_tag(path))
            if node is not None:
                self._add_node(host, own_address, node)
                return

    def _add_node(self, host: Host, own_address: OwnAddress, node: DraftNode) -> None:
        """Add an attached node to the network, behind the bridge of its host if there is one."""
        address = str(own_address.value.ip)
        is_ipv4 = own_address.value.version == 4
        if is_ipv4:
            node = replace(node, address=address)
        # A Linux bridge between the address and the card may snoop, so it becomes a switch.
        if host.configuration is not None:
            find_uplink = uplinks.uplink_at if is_ipv4 else uplinks.ipv6_uplink
            stack = find_uplink([host.configuration], address)
            bridge = None if stack is None else self._add_bridge(node, stack)
            if bridge is not None:
                node = bridge.node
        self._nodes[host.name] = node_data(node)

    def add_queriers(self, host: Host) -> None:
        """Add the bridges of a host that run a querier, and that do not carry a member's frames."""
        if host.configuration is None:
            return
        for bridge in host.device.bridges.values():
            if bridge.querier is not State.ENABLED or bridge.name in host.down:
                continue
            stack = uplinks.bridge_uplink(host.configuration, bridge)
            uplink = host.uplinks.get(stack.port)
            if uplink is None or (host.name, uplink.name) in self._used_uplinks:
                continue
            node = self._attach(host, uplink, stack.vlan)
            if node is not None:
                self._add_bridge(replace(node, address=stack.address), stack)

    def finish(self, subnet: IPv4Network | IPv6Network) -> dict[str, Any]:
        network = self._network
        switches, _ = self._state.apply_switch_behaviour(network.switches)
        section: dict[str, Any] = {"switches": switches, "links": network.links, "nodes": self._nodes}
        if subnet.version == 4:
            section["subnet"] = str(subnet)
        if network.has_loop:
            section["spanning_tree"] = True
        return section

    def _attach(self, host: Host, uplink: PhysicalUplink, tag: int | None) -> DraftNode | None:
        """Return a node on the ports of an uplink, and record the uplink as used.

        Return None if these ports do not accept the node's frames.
        """
        carriers = self._state.switching.carriers(host.name, uplink)
        if not carriers:
            return None
        card, active_port = carriers[0]
        vlan = active_port.vlan(tag)
        if vlan is None:
            return None
        self._used_uplinks.add((host.name, uplink.name))
        switch, _, port = self._network.ports[card].partition(":")
        node = DraftNode(name=host.name, on=switch, port=port, vlan=vlan, tagged=tag is not None)
        # Unless the switch aggregates the links, a bond sends and receives multicast on its active card.
        if active_port.bundling is Bundling.NONE or uplink.bundling is Bundling.NONE:
            return node
        ends = self._bond_ends(host, active_port)
        return replace(node, bond={"mode": _BOND_MODES[active_port.bundling], "on": ends})

    def _bond_ends(self, host: Host, active: ActivePort) -> tuple[str, ...]:
        """Return ``switch:port`` for each link of a host's bond to a LAG."""
        cards: list[Card] = [card for card in active.cards if card.host == host.name]
        ends = tuple(self._network.ports[card] for card in cards)
        if len(ends) > 1:
            return ends
        # A bond in a scenario needs two ends, and naming the LAG twice stands for all of its members.
        switch, _, port = ends[0].partition(":")
        for name, entry in self._network.switches[switch]["ports"].items():
            if port in entry.get("members", ()):
                lag = f"{switch}:{name}"
                return lag, lag
        return ends

    def _add_bridge(self, node: DraftNode, stack: uplinks.Uplink) -> HostBridge | None:
        """Insert the bridge of a host between a node and its switch. Return None if there is no bridge."""
        switch = self._state.switches.get(node.on)
        port = None if switch is None else switch.group(node.port)
        is_on_trunk = port is not None and port.mode == "trunk"
        # A bridge without VLAN filtering needs a VLAN for its untagged frames that no tagged frame uses.
        untagged = DEFAULT_VLAN
        if port is not None and is_on_trunk and port.native != DEFAULT_VLAN:
            untagged = port.native or MAX_VLAN_ID
        bridge = host_bridge(node, HostPath(stack), is_on_trunk=is_on_trunk, untagged_vlan_id=untagged)
        if bridge is None:
            return None
        # The queries of other VLANs matter, because a Linux bridge has one querier state for all of them.
        drafted = bridge.with_vlans({untagged, *self._state.setting.vlans})
        entry = dict(drafted.settings)
        if drafted.bond:
            entry["bond"] = drafted.bond
        self._network.switches[drafted.name] = entry
        if bridge.link is not None:
            self._network.links.append([f"{name}:{end}" for name, end in bridge.link.ends])
        return bridge
