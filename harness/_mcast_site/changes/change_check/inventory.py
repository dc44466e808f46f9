"""Determine which ports and VLANs are in use in the current network.

Changes to unused ports and VLANs cannot affect traffic.
"""

import re
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cached_property

from _mcast.assumptions import AssumptionTopic
from _mcast.config.cluster import ClusterConfig
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.cables import mlag_peers
from _mcast_site.ingest.draft.model import Draft
from _mcast_site.ingest.draft.port_usage import SwitchInterface, interfaces
from _mcast_site.model.cabling import Cabling
from _mcast_site.model.descriptions import SPARE, contains_name
from _mcast_site.model.devices import Device, Port
from _mcast_site.model.neighbours import DiscoveredLinks
from _mcast_site.model.port_index import PortIndex, member_vlans
from _mcast_site.model.port_vlans import DEFAULT_VLAN

_PARKING_VLAN = re.compile(
    r"(?:vlan\d*[_-]?)?(?:unused|spare|parking(?:[_-]?lot)?|black[_-]?hole|disabled)(?:[_-]?(?:ports?|vlan))?",
    re.IGNORECASE,
)
"""Matches the name of a VLAN that holds the ports that are not in service."""
_NAMES_PURPOSE = re.compile(
    r"\W*(?:free|parking|available|empty|vacant|disabled) (?!ports?\b|for\b)[a-z]", re.IGNORECASE
)
"""Matches a description such as "Parking lot camera", which only starts like that of a spare port."""


class Usage(Enum):
    """Whether a device is connected to a switch port."""

    USED = auto()
    UNKNOWN = auto()
    """The port has only default settings, and hosts are known to use the default VLAN."""
    PRESUMED_UNUSED = auto()
    """The port has only default settings, and nothing shows that the default VLAN is in use."""
    SPARE = auto()
    """The description of the port or the name of its VLAN suggests that the port is not in service."""
    UNUSED = auto()
    """The port is shut down, or is a routed port without an address."""

    @property
    def may_have_host(self) -> bool:
        """Whether a change to the port must be evaluated."""
        return self in {Usage.USED, Usage.UNKNOWN}


@dataclass(frozen=True, kw_only=True)
class Inventory:
    """The ports and VLANs in use on the switches before a change.

    ``only_vlan`` restricts the analysis to one VLAN.
    """

    switches: Mapping[str, Configuration]
    hosts: Sequence[Configuration]
    cables: DiscoveredLinks
    cluster: Draft
    config: ClusterConfig | None
    cluster_uses_multicast: bool
    only_vlan: int | None = None
    card_ports: frozenset[tuple[str, str]] = frozenset()
    """The known ports and LAGs of all cards of the nodes, including those without a corosync link."""
    traces_routers: bool = False
    """Whether a switch has the address of a node's gateway."""
    is_on_link: bool = False
    """Whether the needs show that no node sends the cluster's traffic to a router."""
    idle_trunks: Mapping[tuple[str, str], set[int]] = field(default_factory=dict)
    """The VLANs of each port in which nothing indicates a device behind it."""

    @property
    def cluster_vlan(self) -> int:
        """The cluster's VLAN."""
        return self.cluster.vlan or DEFAULT_VLAN

    @cached_property
    def device_names(self) -> tuple[str, ...]:
        """The names of the switches and of the cluster's nodes."""
        return (*self.switches, *(node.name for node in self.cluster.nodes))

    @cached_property
    def cabling(self) -> Cabling:
        """The devices to which descriptions and neighbour tables assign the switch ports."""
        return Cabling(
            {name: configuration.device for name, configuration in self.switches.items()}, self.cables
        )

    @property
    def index(self) -> PortIndex:
        """The ports of all switches, with the defaults of their platforms applied."""
        return self.cabling.index

    @property
    def is_vlan_guessed(self) -> bool:
        """Whether a cluster is configured, and the input does not show its VLAN."""
        return self._has_cluster_config and self.cluster.is_vlan_guessed

    @property
    def has_unplaced_nodes(self) -> bool:
        """Whether a configured cluster has a node whose switch port is unknown."""
        return self._has_cluster_config and self._has_guessed_node

    @property
    def is_cabling_known(self) -> bool:
        """Whether a cluster is configured, and the input shows the ports of all its nodes and links."""
        return self._has_cluster_config and not self._has_guessed_node and not self._has_guessed_link

    @property
    def _has_cluster_config(self) -> bool:
        """Whether the input configures the cluster. Otherwise, the importer has invented it."""
        return bool(self.cluster.cluster)

    @property
    def _has_guessed_node(self) -> bool:
        """Whether the switch port of a node is a guess. ``why`` cites the evidence for a port."""
        return not all(node.why for node in self.cluster.nodes)

    @property
    def _has_guessed_link(self) -> bool:
        """Whether a link between switches is a guess. ``why`` cites the evidence for a link."""
        return not all(link.why for link in self.cluster.links)

    def usage(self, switch: str, name: str) -> Usage:
        """Return whether a device is connected to a port or LAG."""
        usage = self._evident_usage.get((switch, name), Usage.UNUSED)
        if usage is Usage.UNKNOWN and not self._uses_default_vlan:
            return Usage.PRESUMED_UNUSED
        return usage

    def is_selected(self, port: Port) -> bool:
        """Return whether a port carries a VLAN that is being checked."""
        return self.only_vlan is None or self.only_vlan in member_vlans(port)

    @cached_property
    def in_use(self) -> dict[str, dict[str, SwitchInterface]]:
        """The ports and LAGs that are simulated with a device connected, keyed by switch and then by port."""
        simulated = {Usage.USED}
        # A guessed cable may end on any port of the default VLAN.
        has_guessed_cable = self._has_guessed_node or self._has_guessed_link
        if self.cluster_vlan == DEFAULT_VLAN and has_guessed_cable:
            simulated.add(Usage.UNKNOWN)

        in_use: dict[str, dict[str, SwitchInterface]] = {}
        for switch, configuration in self.switches.items():
            in_use[switch] = {}
            for name, port in interfaces(configuration.device).items():
                if self._evident_usage.get((switch, name)) in simulated:
                    in_use[switch][name] = port
        return in_use

    @cached_property
    def link_ports(self) -> frozenset[tuple[str, str]]:
        """The (switch, port) pairs at the ends of inter-switch links."""
        return frozenset((end.switch, end.port.name) for end in self.cabling.link_ends if end.port)

    @cached_property
    def links(self) -> dict[tuple[str, str], tuple[str, str]]:
        """Maps each port or LAG at the end of an inter-switch link to the other end.

        A link is included only if the input shows the ports at both ends. An MLAG is not included, because
        its two halves form one link.
        """
        pairs = set()
        for link in self.cluster.links:
            if not link.why:
                continue  # The link is guessed.
            near, far = (self._group(*end) for end in link.ends)
            if near is not None and far is not None:
                pairs.add((near, far))
                pairs.add((far, near))
        # A LAG with several far ends leads to an MLAG.
        far_end_counts = Counter(near for near, _ in pairs)
        links = {}
        for near_end, far_end in sorted(pairs):
            is_one_to_one = far_end_counts[near_end] == 1 and far_end_counts[far_end] == 1
            if is_one_to_one:
                links[near_end] = far_end
        return links

    def legs(self, switch: str, port: Port) -> list[tuple[str, SwitchInterface]]:
        """Return a port with its counterpart on the MLAG peer, if it has one, sorted by switch."""
        legs = {switch: self.in_use[switch][port.name]}
        counterpart = self.counterpart((switch, port.name)) if port.mlag is not None else None
        if counterpart is not None:
            peer, peer_port = counterpart
            if peer_port in self.in_use[peer]:
                legs[peer] = self.in_use[peer][peer_port]
        return [(name, legs[name]) for name in sorted(legs)]

    def counterpart(self, end: tuple[str, str]) -> tuple[str, str] | None:
        """Return the other leg of an MLAG, or the other end of a peer link.

        Return None for any other port, and if the input does not contain the counterpart.
        """
        switch, port_name = end
        port = self.index.port(switch, port_name)
        peer = self._mlag_peers.get(switch)
        belongs_to_mlag = port.mlag is not None or port.is_peer_link
        if peer is None or not belongs_to_mlag:
            return None
        for name, peer_port in self.index.ports(peer).items():
            if peer_port.mlag == port.mlag and peer_port.is_peer_link == port.is_peer_link:
                return peer, name
        return None

    @cached_property
    def _mlag_peers(self) -> dict[str, str]:
        return mlag_peers(self.cabling)

    @cached_property
    def node_ports(self) -> frozenset[tuple[str, str]]:
        """The ports and LAGs that connect to a cluster node, directly or through the node's bridge."""
        draft = self.cluster
        if not self._has_cluster_config:
            return frozenset()
        bridges = {node.on for node in draft.nodes if node.on not in self.switches}
        ends: list[tuple[str, str]] = []
        for node in draft.nodes:
            ends += node.ends
        # A bridge reaches the switches through a bond, whose ends the bridge lists, or through a link.
        for switch in draft.switches:
            if switch.name in bridges:
                ends += switch.ends
        for link in draft.links:
            if any(name in bridges for name in link.between):
                ends += link.ends
        groups = [self._group(*end) for end in ends]
        return frozenset(group for group in groups if group is not None)

    @cached_property
    def node_access_ports(self) -> frozenset[tuple[str, str]]:
        """The access ports and LAGs that carry nothing but the traffic of a cluster node."""
        access_ports = set()
        for node in self.cluster.nodes:
            for end in node.ends:
                group = self._group(*end)
                if group is None:
                    continue
                switch, name = group
                if not self.in_use[switch][name].is_trunk:
                    access_ports.add(group)
        return frozenset(access_ports)

    def _group(self, switch: str, port: str) -> tuple[str, str] | None:
        """Return the LAG of a port, or the port itself if it has no LAG. Return None if it is not in use."""
        interface = self.in_use.get(switch, {}).get(port)
        if interface is None or interface.group.name not in self.in_use[switch]:
            return None
        return switch, interface.group.name

    @cached_property
    def gateways(self) -> dict[int, list[str]]:
        """Maps each VLAN to the switches that have an IP address in that VLAN."""
        gateways: dict[int, list[str]] = {}
        for switch, configuration in self.switches.items():
            device = configuration.device
            for routed in (*device.routed.values(), *device.management.values()):
                has_active_address = routed.address != "none" and not routed.is_down
                if routed.vlan is not None and has_active_address:
                    gateways.setdefault(routed.vlan, []).append(switch)
        return gateways

    @cached_property
    def known_vlans(self) -> frozenset[int]:
        """The default VLAN, and the VLANs that any switch mentions."""
        devices = [configuration.device for configuration in self.switches.values()]
        return frozenset({DEFAULT_VLAN}).union(*({*device.vlans, *device.named} for device in devices))

    @cached_property
    def endpoints(self) -> dict[int, list[tuple[str, SwitchInterface]]]:
        """Maps each VLAN to the (switch, port) pairs that may be connected to a host in that VLAN."""
        endpoints: dict[int, list[tuple[str, SwitchInterface]]] = {}
        for switch, ports in self.in_use.items():
            for name, port in ports.items():
                if port.port.lag or (switch, name) in self.link_ports:
                    continue
                # A trunk may allow all VLANs, but only those that a switch mentions can have hosts.
                vlans = sorted(self.known_vlans) if port.is_trunk else [port.untagged]
                for vlan in filter(port.forwards, vlans):
                    endpoints.setdefault(vlan, []).append((switch, port))
        return endpoints

    @cached_property
    def active_vlans(self) -> frozenset[int]:
        """The VLANs that may carry traffic: the cluster's VLAN, and every VLAN that has hosts or an IP
        interface.
        """
        if self.only_vlan is not None:
            return frozenset({self.only_vlan})
        return frozenset({self.cluster_vlan, *self.endpoints, *self.gateways})

    @cached_property
    def overlay_switches(self) -> frozenset[str]:
        """The switches that may extend any of their VLANs through VXLAN."""
        return frozenset(name for name, configuration in self.switches.items() if has_overlay(configuration))

    @cached_property
    def is_routed(self) -> bool:
        """Whether cluster traffic may be routed: between subnets, to a quorum device or in an overlay."""
        if self.overlay_switches:
            return True
        for assumption in self.cluster.assumptions:
            if assumption.has_topic(AssumptionTopic.VXLAN):
                return True
        return self.is_routed_without_overlay

    @cached_property
    def is_routed_without_overlay(self) -> bool:
        """Whether cluster traffic may depend on other routes than those between VXLAN tunnel endpoints."""
        if any(switch.device.routing.filters_bridged_traffic for switch in self.switches.values()):
            return True
        if self.is_on_link:
            return False
        # A quorum device or an additional link may use another network.
        if self.config is not None:
            has_other_link = any(dict(node.addresses).keys() - {0} for node in self.config.nodes)
            if has_other_link or self.config.quorum.device:
                return True
        # The node list has no prefix lengths, so addresses in different /24 networks count as routed.
        subnets = set()
        for node in self.cluster.nodes:
            if node.address and not node.has_made_up_address:
                first_three_octets, _, _ = node.address.rpartition(".")
                subnets.add(first_three_octets)
        return len(subnets) > 1

    @cached_property
    def host_addresses(self) -> frozenset[str]:
        """The addresses of the hosts and of the cluster's nodes."""
        addresses = {node.address for node in self.cluster.nodes if not node.has_made_up_address}
        for host in self.hosts:
            addresses.update(address.partition("/")[0] for address in _addresses(host.device))
        return frozenset(addresses)

    @cached_property
    def _evident_usage(self) -> dict[tuple[str, str], Usage]:
        """The usage of each port according to its own settings and the neighbour tables."""
        usage = {}
        for switch in self.switches:
            for name, port in self.index.ports(switch).items():
                usage[switch, name] = self._usage_of(switch, port)
        return usage

    def _usage_of(self, switch: str, port: Port) -> Usage:
        """Return the usage of a port according to its own settings and the neighbour tables."""
        if not self.index.is_up(switch, port.name):
            return Usage.UNUSED
        if self.cables.at(switch, port):
            return Usage.USED
        if self._is_labelled_spare(switch, port):
            # A description such as "spare link of node1" still shows a connected device.
            return Usage.USED if names_any(port.description, self.device_names) else Usage.SPARE

        device = self.switches[switch].device
        has_options = any(key != "name" for key in port.settings)
        has_settings = bool(port.description or port.lag or port.members or has_options)
        if port.mode == "routed" and not has_settings:
            return Usage.USED if _has_address(device, port.name) else Usage.UNUSED
        is_trunk = SwitchInterface(device, self.index.parsed(switch, port.name)).is_trunk
        is_in_default_vlan = not port.vlan or port.vlan == DEFAULT_VLAN
        if has_settings or is_trunk or not is_in_default_vlan:
            return Usage.USED
        return Usage.UNKNOWN

    def _is_labelled_spare(self, switch: str, port: Port) -> bool:
        """Return whether the description of a port or the name of its VLAN suggests that it is unused."""
        group = self.index.group(switch, port.name)
        description = group.description or port.description
        if SPARE.match(description) and not _NAMES_PURPOSE.match(description):
            return True
        declared_vlans = self.switches[switch].device.vlans
        vlan = declared_vlans.get(group.vlan or 0)
        # A port with a description, or a VLAN with a gateway, is in service whatever the VLAN's name.
        if vlan is None or group.description or group.vlan in self.gateways:
            return False
        return _PARKING_VLAN.fullmatch(vlan.name) is not None

    @cached_property
    def _uses_default_vlan(self) -> bool:
        """Whether anything suggests that hosts are connected to ports without any settings."""
        access_vlans = set()
        for (switch, name), usage in self._evident_usage.items():
            if usage is not Usage.USED:
                continue
            port = self.index.port(switch, name)
            if port.mode == "access":
                access_vlans.add(port.vlan)
        # If no access port is known to be in use, nothing shows that the hosts use another VLAN.
        if not access_vlans or DEFAULT_VLAN in access_vlans:
            return True
        if DEFAULT_VLAN in self.gateways:
            return True
        # A node whose port is unknown may be on such a port, unless the cluster is known to use another VLAN.
        may_carry_cluster = self.cluster_vlan == DEFAULT_VLAN or self.cluster.is_vlan_guessed
        return self.has_unplaced_nodes and may_carry_cluster


def has_overlay(switch: Configuration) -> bool:
    """Return whether a switch has any VXLAN setting."""
    return any(switch.coverage.topic(line) is AssumptionTopic.VXLAN for line in switch.coverage.lines)


def _has_address(device: Device, port: str) -> bool:
    """Return whether a routed port or one of its subinterfaces has an address."""
    for interface in device.routed.values():
        is_on_port = port in {interface.name, interface.parent}
        if is_on_port and (interface.address != "none" or interface.ipv6_addresses):
            return True
    return False


def _addresses(device: Device) -> list[str]:
    """Return the static addresses of a host's enabled interfaces and bridges, without words like "dhcp"."""
    addresses: list[str] = []
    for interface in device.routed.values():
        if not interface.is_down:
            addresses += interface.addresses
    addresses += [bridge.address for bridge in device.bridges.values()]
    return [address for address in addresses if address[:1].isdigit()]


def names_any(description: str, names: Collection[str]) -> bool:
    """Whether a port description names one of the devices."""
    return bool(description) and any(contains_name(description, name) for name in names)
