"""Build the networks on which a configuration change must be simulated.

These are the cluster's network, and a network of the non-cluster hosts in each changed VLAN.
"""

import re
from collections import Counter
from collections.abc import Collection, Hashable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cached_property
from ipaddress import IPv4Interface, IPv4Network
from typing import NamedTuple

from _mcast_site.ingest.draft.model import Draft, DraftNode, DraftSwitch, ScenarioValue
from _mcast_site.ingest.draft.port_usage import SwitchInterface, interfaces
from _mcast_site.model.names import to_scenario_name
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from _mcast_site.model.vlan_ranges import vlans as listed_vlans
from ..needs.workload import Workload, workload_of
from .draft_slices import (
    bridge_uplinks,
    connected_ports,
    needed_switches,
    trim_switch,
    vlans_in_use,
    with_mtus,
    without_transit,
)
from .grouping import AttachedHost, Grouping, Sample
from .inventory import Inventory
from .network_models import NetworkModel, SimulatedNetwork, as_mapping, freeze
from .site import Deployment

_ADDRESS = re.compile(r"\d+(?:\.\d+){3}")
_DEFAULT_SUBNET = "10.77.0.0/16"


class VlanGroup(NamedTuple):
    """Equivalent VLANs, with a sample of the switches and non-cluster hosts of the first VLAN."""

    vlans: tuple[int, ...]
    sample: Sample


class Networks:
    """Selects the networks that a configuration change affects, and builds draft scenarios for them.

    ``link_ports`` lists the switch ports that connect the nodes to the additional corosync links.
    With ``includes_unchanged``, the cluster's network is selected even if the change does not alter it.
    """

    def __init__(
        self,
        inventory: Inventory,
        today: Deployment,
        planned: Deployment,
        *,
        link_ports: Collection[tuple[str, str]] = (),
        includes_unchanged: bool = False,
    ) -> None:
        if inventory.is_vlan_guessed:
            planned = planned.with_filters_of(today)  # the cluster's traffic may not pass these filters
        self.cluster_vlan = inventory.cluster_vlan
        self._link_ports, self._includes_unchanged = link_ports, includes_unchanged
        self._separate_vlans = {inventory.cluster_vlan, inventory.only_vlan}
        """The VLANs that are never grouped with equivalent VLANs, because they are reported separately."""
        self._inventory, self._today, self._planned = inventory, today, planned
        self.today_cluster = inventory.cluster
        self.planned_cluster = planned.draft(inventory.cluster.vlan, inventory.cluster)
        drafts = (inventory.cluster, self.planned_cluster)
        self._old_bridges = self._bridges_in(self.today_cluster)
        self._new_bridges = self._bridges_in(self.planned_cluster)
        all_bridges = (*self._old_bridges.values(), *self._new_bridges.values())
        self.shares_queriers = any(map(_snoops_across_vlans, all_bridges))
        self._grouping = Grouping(
            today.devices,
            planned.devices,
            (*self.today_cluster.links, *self.planned_cluster.links),
            shares_queriers=self.shares_queriers,
            has_loop=any(side.has_ring for side in drafts),
        )
        self._stand_ins: dict[tuple[int, str], DraftNode] = {}

    @cached_property
    def cluster(self) -> SimulatedNetwork | None:
        """The cluster's network, or None if the change does not alter it."""
        vlan = self._inventory.cluster_vlan
        sample = self._grouping.sample(vlan, self._nodes)
        today = self._model(self._today, self._inventory.cluster, sample, is_cluster=True, vlan=vlan)
        planned = self._model(self._planned, self.planned_cluster, sample, is_cluster=True, vlan=vlan)
        if today.settings == planned.settings and not self._includes_unchanged:
            return None
        if len(today.draft.nodes) < 2:
            return None
        return SimulatedNetwork(vlans=(vlan,), sample=sample, today=today, planned=planned, is_cluster=True)

    @cached_property
    def changed_vlans(self) -> list[VlanGroup]:
        """The VLANs that a configuration change affects, grouped into sets of equivalent VLANs."""
        groups: dict[Hashable, VlanGroup] = {}
        for vlan in sorted(self._inventory.endpoints):
            is_selected = vlan == self._inventory.only_vlan
            if not is_selected and not self._may_change:
                continue
            sample = self._sample(vlan)
            if sample is None or not sample.is_changed:
                continue
            separate_vlan = vlan if vlan in self._separate_vlans else None
            key = (sample.shape, separate_vlan)
            if key in groups:
                group = groups[key]
                groups[key] = VlanGroup(vlans=(*group.vlans, vlan), sample=group.sample)
            else:
                groups[key] = VlanGroup(vlans=(vlan,), sample=sample)
        return list(groups.values())

    def others(self, groups: Sequence[VlanGroup]) -> list[SimulatedNetwork]:
        """Build the networks of non-cluster hosts to simulate, one for each group of equivalent VLANs.

        The first VLAN of a group represents the group. A network is omitted if it is the same before and
        after the configuration change.
        """
        if not groups:
            return []
        hosts: list[DraftNode] = []
        for vlans, sample in groups:
            hosts += self._hosts_of(vlans[0], sample)
        # The traffic of stand-ins is invented, so it cannot show whether a new filter is harmful.
        planned_site = self._planned.with_filters_of(self._today)
        cabled = self._inventory.cluster
        old_draft = self._today.draft(cabled.vlan, cabled, hosts)
        new_draft = planned_site.draft(cabled.vlan, cabled, hosts)

        networks = []
        for vlans, sample in groups:
            today = self._model(self._today, old_draft, sample, is_cluster=False, vlan=vlans[0])
            planned = self._model(planned_site, new_draft, sample, is_cluster=False, vlan=vlans[0])
            if today.settings != planned.settings:
                networks.append(SimulatedNetwork(vlans=vlans, sample=sample, today=today, planned=planned))
        return networks

    def remodel(self, network: SimulatedNetwork, site: Deployment) -> NetworkModel:
        """Rebuild a network's simulation model from the device configurations in ``site``."""
        vlan = network.vlans[0]
        # The new filters apply only to the cluster's traffic, and only if its VLAN is known.
        uses_new_filters = network.is_cluster and not self._inventory.is_vlan_guessed
        if not uses_new_filters:
            site = site.with_filters_of(self._today)
        cabled = self._inventory.cluster
        whole = site.draft(cabled.vlan, cabled, self._hosts_of(vlan, network.sample))

        model = self._model(site, whole, network.sample, is_cluster=network.is_cluster, vlan=vlan)
        if network.is_flooded:
            model = model.without_invented_snooping()
        if network.is_ipv6:
            model = model.with_ipv6_traffic()
        return model

    # --- slicing --------------------------------------------------------------------------------------------

    def _is_bridge(self, switch: DraftSwitch) -> bool:
        """Return whether a drafted switch is the bridge of a host, rather than a switch or a placeholder."""
        return switch.name not in self._today.switches and switch.is_read

    def _bridges_in(self, draft: Draft) -> dict[str, DraftSwitch]:
        return {switch.name: switch for switch in draft.switches if self._is_bridge(switch)}

    def _model(
        self, site: Deployment, whole: Draft, sample: Sample, *, is_cluster: bool, vlan: int
    ) -> NetworkModel:
        """Build a simulation model that contains only the sampled switches and hosts of a draft scenario."""
        names = {host.name for host in sample.hosts}
        nodes = [node for node in whole.nodes if node.name in names]
        if not is_cluster:
            # A firewall may rightly drop the invented traffic of these networks.
            nodes = [replace(node, firewall={}) for node in nodes]

        kept_switches = needed_switches(whole, sample.switches, nodes, site.switches)
        draft = without_transit(_restricted_to(whole, kept_switches, nodes), sample.bypassed)
        if is_cluster:
            workload = workload_of(site.cluster)
            draft = with_mtus(draft, site, self._node_mtu(workload))
        else:
            workload = Workload()
            draft = self._with_addresses(draft, vlan)

        return NetworkModel(
            draft=self._without_unrelated(draft, vlan),
            workload=workload,
            unicast_only=frozenset(host.name for host in sample.hosts if not host.uses_multicast),
            outage=_describe_outages(site, kept_switches, vlan),
        )

    def _node_mtu(self, workload: Workload) -> int:
        """Return the MTU to assume for nodes that have no host configuration file.

        If the current network cannot carry the cluster's packets whole, the nodes are assumed to fragment the
        packets.
        """
        has_new_packet_size = workload.packet != workload_of(self._today.cluster).packet
        if has_new_packet_size:
            return workload.packet
        mtu = workload.packet
        for switch, name in connected_ports(self._inventory.cluster):
            interface = self._inventory.in_use.get(switch, {}).get(name)
            if interface is None:
                continue
            physical_ports = interface.members or (interface.port,)
            for port in physical_ports:
                mtu = min(mtu, interface.device.max_packet_size(port))
        return mtu

    def _with_addresses(self, draft: Draft, vlan: int) -> Draft:
        """Assign unused IP addresses to the placeholder hosts of a VLAN.

        If a switch has an address in the VLAN, the addresses are taken from that subnet.
        """
        subnet = self._subnet_of(draft, vlan)
        # Only the lower half of the subnet is used for hosts, and it must leave room for taken addresses.
        needed_size = 4 * (len(draft.switches) + len(draft.nodes))
        while subnet.prefixlen and subnet.num_addresses < needed_size:
            subnet = subnet.supernet()

        taken = {str(address.ip) for address in self._switch_addresses}
        taken.update(node.address for node in draft.nodes)
        for switch in draft.switches:
            taken.update(_ADDRESS.findall(repr(switch.settings)))  # such as the address of a querier
        free = _free_addresses(subnet, taken)
        nodes = []
        for node in draft.nodes:
            if node.address:
                nodes.append(node)
            else:
                nodes.append(replace(node, address=next(free, "")))
        return replace(draft, subnet=str(subnet), nodes=tuple(nodes))

    def _subnet_of(self, draft: Draft, vlan: int) -> IPv4Network:
        """Return the subnet of a switch's address in a VLAN, or else the subnet of the draft."""
        if vlan != self._inventory.cluster_vlan:
            for address, address_vlan in self._switch_addresses.items():
                if address_vlan == vlan:
                    return address.network
        return IPv4Network(draft.subnet or _DEFAULT_SUBNET)

    @cached_property
    def _switch_addresses(self) -> dict[IPv4Interface, int | None]:
        """Maps each IPv4 address that a switch has before the configuration change to the address's VLAN."""
        vlans = {}
        for device in self._today.devices.values():
            for interface in device.routed.values():
                with suppress(ValueError):  # a keyword such as "dhcp"
                    vlans[IPv4Interface(interface.address)] = interface.vlan
        return vlans

    def _without_unrelated(self, draft: Draft, vlan: int) -> Draft:
        """Return a draft scenario without unconnected ports and without the VLANs that cannot affect
        ``vlan``.
        """
        connected = set(connected_ports(draft))
        # With a shared querier state, every VLAN can affect the simulated one.
        needed_vlans = None if self.shares_queriers else {vlan, *vlans_in_use(draft)}
        switches = []
        for switch in draft.switches:
            if self._is_bridge(switch):
                switches.append(switch)
            else:
                switches.append(trim_switch(switch, connected, needed_vlans))
        return replace(draft, switches=tuple(switches))

    # --- hosts ----------------------------------------------------------------------------------------------

    @cached_property
    def _may_change(self) -> bool:
        """Whether any switch or host bridge changes."""
        old = {name: freeze(bridge.settings) for name, bridge in self._old_bridges.items()}
        new = {name: freeze(bridge.settings) for name, bridge in self._new_bridges.items()}
        return old != new or self._today.devices != self._planned.devices

    @cached_property
    def _nodes(self) -> list[AttachedHost]:
        """The cluster's nodes. A node with several links is listed once per link.

        Without a cluster configuration, invented nodes are needed only if the VLAN has too few ports.
        """
        is_configured = self._today.cluster is not None
        host_ports = self._inventory.endpoints.get(self.cluster_vlan, ())
        has_enough_ports = len(host_ports) > 1
        hosts: list[AttachedHost] = []
        for node in self._inventory.cluster.nodes:
            is_in_input = is_configured or node.why or node.is_read
            if is_in_input or not has_enough_ports:
                hosts += self._attachments(node, is_configured=is_configured)
        return hosts

    def _attachments(self, node: DraftNode, *, is_configured: bool) -> Iterator[AttachedHost]:
        """Yield a node once for each switch port to which it is connected, directly or through its bridge."""
        bridge = ""
        ends: Sequence[tuple[str, str]] = node.ends
        if node.on in self._old_bridges:
            bridge = node.on
            ends = bridge_uplinks(self._inventory.cluster, bridge) or node.ends
        # Another host cannot represent a member of a real cluster, or a node that has settings of its own.
        is_unique = is_configured or bool(node.firewall or node.bond or bridge)
        for switch, port in ends:
            yield AttachedHost(name=node.name, switch=switch, port=port, bridge=bridge, is_unique=is_unique)

    @cached_property
    def _node_ports(self) -> dict[tuple[str, str], AttachedHost]:
        """Maps each (switch, port or LAG) pair to the cluster node that is connected there."""
        nodes = {}
        for host in self._nodes:
            interface = self._inventory.in_use.get(host.switch, {}).get(host.port)
            if interface is not None:
                nodes[host.switch, interface.group.name] = host
        return nodes

    @cached_property
    def _querier_ports(self) -> set[tuple[str, str]]:
        """The switch ports and LAGs that lead to the querying bridge of a host that is not a node."""
        uplinks = []
        for bridge in self._old_bridges:
            uplinks += bridge_uplinks(self.today_cluster, bridge)
        for bridge in self._new_bridges:
            uplinks += bridge_uplinks(self.planned_cluster, bridge)

        ports = set()
        for switch, port in uplinks:
            interface = self._inventory.in_use.get(switch, {}).get(port)
            if interface is not None:
                ports.add((switch, interface.group.name))
        return ports - self._node_ports.keys()

    @cached_property
    def _planned_ports(self) -> dict[str, dict[str, SwitchInterface]]:
        return {name: interfaces(device) for name, device in self._planned.devices.items()}

    def _sample(self, vlan: int) -> Sample | None:
        """Select representative switches and hosts of a VLAN for simulation.

        Return None if the VLAN has no hosts other than cluster nodes, or has only one host.
        """
        hosts = list(self._possible_hosts(vlan))
        inventory = self._inventory
        # If the guess is wrong, the nodes use this VLAN for unknown traffic, which may be multicast.
        may_use_multicast = inventory.is_vlan_guessed and not inventory.cluster_uses_multicast
        is_cluster_vlan = vlan == inventory.cluster_vlan
        if is_cluster_vlan and (hosts or may_use_multicast):
            uses_multicast = inventory.cluster_uses_multicast or may_use_multicast
            hosts += (replace(node, uses_multicast=uses_multicast) for node in self._nodes)
        names = {host.name for host in hosts}
        if len(names) < 2:
            return None
        return self._grouping.sample(vlan, hosts)

    def _possible_hosts(self, vlan: int) -> Iterator[AttachedHost]:
        """Yield a placeholder host for each port in a VLAN, and a guest for each host bridge that carries the
        VLAN.

        A port is skipped if the configuration change removes it from the VLAN, because the comparison of
        reachability reports that removal. Each placeholder is also registered for ``_hosts_of``.
        """
        bridges_with_guest: set[str] = set()
        link_ends = {end for link in self.today_cluster.links for end in link.ends}
        for switch, old_interface in self._inventory.endpoints.get(vlan, ()):
            port = old_interface.port.name
            if not self._grouping.forwards(switch, port, vlan):
                continue
            if (switch, old_interface.group.name) in self._querier_ports:
                continue
            new_interface = self._planned_ports[switch].get(port)
            if new_interface is None or not new_interface.is_up or not new_interface.forwards(vlan):
                continue

            node = self._node_ports.get((switch, port))
            if node is not None and node.bridge:
                # A bridge with several uplinks gets only one guest.
                if node.bridge not in bridges_with_guest and self._may_have_guest(node.bridge, vlan):
                    bridges_with_guest.add(node.bridge)
                    yield self._register_guest(node, switch, port, vlan)
                continue
            if self._is_taken_by_node(switch, old_interface, vlan):
                continue
            if new_interface.port.lag:
                continue  # An invented host cannot show whether the real one gets a bond for the new LAG.
            stand_in = self._stand_in(switch, old_interface, vlan)
            name = self._register_stand_in(vlan, stand_in)
            may_be_link = old_interface.is_trunk and (switch, "") in link_ends
            yield AttachedHost(name=name, switch=switch, port=port, may_be_link=may_be_link)

    def _is_taken_by_node(self, switch: str, interface: SwitchInterface, vlan: int) -> bool:
        """Return whether a port's traffic in a VLAN is that of a cluster node, which needs no placeholder."""
        end = switch, interface.port.name
        if interface.is_trunk:
            return end in self._node_ports and vlan == self._inventory.cluster_vlan
        return end in self._node_ports or end in self._link_ports

    def _register_guest(self, node: AttachedHost, switch: str, port: str, vlan: int) -> AttachedHost:
        """Register and return a placeholder guest on the bridge of a node."""
        name = self._register_stand_in(vlan, DraftNode(name=f"{node.name}-guest", on=node.bridge, vlan=vlan))
        old_traits = _bridge_traits(self._old_bridges[node.bridge])
        new_traits = _bridge_traits(self._new_bridges[node.bridge])
        return AttachedHost(
            name=name, switch=switch, port=port, bridge=node.bridge, traits=(old_traits, new_traits)
        )

    def _may_have_guest(self, bridge: str, vlan: int) -> bool:
        """Return whether a host bridge carries a VLAN that may have guests, before and after the change."""
        # Most trunks carry the default VLAN, so only an access port shows that this VLAN is in use.
        if vlan == DEFAULT_VLAN and all(port.is_trunk for _, port in self._inventory.endpoints[vlan]):
            return False
        for bridges in (self._old_bridges, self._new_bridges):
            if bridge not in bridges or not _passes(bridges[bridge], vlan):
                return False
        return True

    @cached_property
    def _name_counts(self) -> Counter[str]:
        """The number of port descriptions and devices that start with or have each name, in lower case."""
        counts = Counter(name.lower() for name in self._inventory.device_names)
        for interfaces_in_use in self._inventory.in_use.values():
            for interface in interfaces_in_use.values():
                if not interface.port.lag:
                    counts[_first_word(interface).lower()] += 1
        return counts

    def _stand_in(self, switch: str, interface: SwitchInterface, vlan: int) -> DraftNode:
        """Return a placeholder host for a switch port. Both legs of an MLAG get the same host."""
        legs = self._inventory.legs(switch, interface.port)
        switch, interface = legs[0]
        name, port = self._stand_in_name(legs), interface.port
        is_tagged = interface.is_trunk and not self._grouping.is_untagged(switch, port.name, vlan)
        node = DraftNode(name=name, on=switch, port=port.name, vlan=vlan, tagged=is_tagged)
        if not port.members:
            return node
        mode = "balance-xor" if port.bundling == "static" else "802.3ad"
        ends = tuple(f"{owner}:{leg.port.name}" for owner, leg in legs)
        if len(ends) == 1:
            ends *= 2  # A bond needs two ends, and naming the LAG twice stands for all of its members.
        return replace(node, bond={"mode": mode, "on": ends})

    def _stand_in_name(self, legs: Sequence[tuple[str, SwitchInterface]]) -> str:
        """Name a host after the first word of its port's description if it is unique, or after the port."""
        switch, interface = legs[0]
        word = _first_word(interface)
        # The legs of an MLAG share a description. Any further use makes the name ambiguous.
        legs_with_word = [leg for _, leg in legs if _first_word(leg) == word]
        if word and self._name_counts[word.lower()] <= len(legs_with_word):
            return word
        return to_scenario_name(f"{switch}-{interface.port.name}".replace(".", "-"))

    def _register_stand_in(self, vlan: int, node: DraftNode) -> str:
        """Register a placeholder host in a VLAN, and return the host's name.

        If the host may exist in several VLANs, the VLAN ID is appended to its name.
        """
        is_guest = not node.port
        is_shared = is_guest or self._inventory.in_use[node.on][node.port].is_trunk
        name = f"{node.name}-vlan{vlan}" if is_shared else node.name
        self._stand_ins[vlan, name] = replace(node, name=name)
        return name

    def _hosts_of(self, vlan: int, sample: Sample) -> list[DraftNode]:
        """Return the placeholders among the hosts of a VLAN's sample. The cluster's nodes are omitted."""
        distinct_names = dict.fromkeys(host.name for host in sample.hosts)
        stand_ins = []
        for name in distinct_names:
            stand_in = self._stand_ins.get((vlan, name))
            if stand_in is not None:
                stand_ins.append(stand_in)
        return stand_ins


def _restricted_to(draft: Draft, switches: set[str], nodes: Sequence[DraftNode]) -> Draft:
    """Return a draft with only some of its switches and nodes, and the links between these switches."""
    return replace(
        draft,
        switches=tuple(switch for switch in draft.switches if switch.name in switches),
        nodes=tuple(nodes),
        links=tuple(link for link in draft.links if switches.issuperset(link.between)),
    )


def _describe_outages(site: Deployment, switches: Collection[str], vlan: int) -> str:
    """Return the reasons why some switches have taken ports or a VLAN out of service."""
    reasons = []
    for (switch, outage_vlan), reason in site.outages.items():
        if switch in switches and outage_vlan in {None, vlan}:
            reasons.append(reason)
    return "; ".join(reasons)


def _free_addresses(subnet: IPv4Network, taken: Collection[str]) -> Iterator[str]:
    """Yield the unused addresses in the lower half of a subnet, from the highest to the lowest."""
    # The planner assigns addresses to switches from the end of the subnet.
    for index in range(subnet.num_addresses // 2, 0, -1):
        address = str(subnet[index])
        if address not in taken:
            yield address


def _snoops_across_vlans(bridge: DraftSwitch) -> bool:
    """Return whether a host bridge snoops with one querier state for all VLANs."""
    return bridge.settings.get("vlan_snooping") is False and bridge.settings.get("snooping") is not False


def _first_word(interface: SwitchInterface) -> str:
    words = interface.port.description.split()
    first_word = words[0] if words else ""
    return to_scenario_name(first_word.replace(".", "-"))


def _bridge_traits(bridge: DraftSwitch) -> Hashable:
    return freeze({key: value for key, value in bridge.settings.items() if key not in {"vlans", "address"}})


def _passes(bridge: DraftSwitch, vlan: int) -> bool:
    """Return whether a host bridge carries a VLAN's tagged frames on its uplink."""
    if bridge.settings.get("vlan_aware") is False:
        return True
    for entry in as_mapping(bridge.settings.get("ports")).values():
        port = as_mapping(entry)
        if port.get("mode") != "trunk":
            continue
        if _includes_vlan(port.get("vlans", "all"), vlan):
            return True
    return False


def _includes_vlan(allowed: ScenarioValue, vlan: int) -> bool:
    """Return whether the ``vlans`` setting of a trunk, which is "all" or lists IDs and ranges, has a VLAN."""
    parts = allowed if isinstance(allowed, tuple) else (allowed,)
    text = ",".join(str(part) for part in parts)
    if text == "all":
        return True
    numbers = listed_vlans(text)
    return numbers is not None and vlan in numbers
