"""The parts of a draft that belong to a cluster's additional links and to its quorum device."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.plan.resolve.reachability import adjacency_lists, breadth_first_search
from _mcast.text import join_names
from _mcast_site.model.names import mentions
from ..configs.read import Configuration
from .extra_interfaces import PlacedNetwork
from .firewall.node_rules import with_interface
from .guesses import node_guesses
from .hosts.assumptions import host_assumptions
from .hosts.path import HostPath
from .hosts.uplinks import Uplink
from .hosts.vlan_bridges import HostBridge, host_bridge
from .model import Draft, DraftLink, DraftNode
from .progress import DraftProgress, quote
from .quorum_server import PlacedServer


@dataclass(frozen=True, slots=True, kw_only=True)
class OtherNetworks:
    """A cluster's qnetd host and all of its networks except the network of the first link.

    ``default_nic`` is the name of the interface that has the default route on each node. It is empty if the
    first interface has the default route.
    """

    placed: Sequence[PlacedNetwork] = ()
    server: PlacedServer | None = None
    default_nic: str = ""

    @property
    def interfaces(self) -> tuple[DraftNode, ...]:
        """All additional interfaces, attached directly to the cluster's switches."""
        of_nodes = (interface for network in self.placed for interface in network.interfaces.values())
        return (*of_nodes, *(() if self.server is None else (self.server.attached,)))

    @property
    def hosts(self) -> Iterator[Configuration]:
        """The host configurations that the additional interfaces were taken from."""
        yield from (way.host for placed in self.placed for way in placed.network.uplinks.values())
        if self.server is not None and self.server.uplink is not None:
            yield self.server.uplink.host

    def tags_on(self, node: str, way: Uplink) -> bool:
        """Return whether another interface of a node sends tagged frames through the bridge of ``way``."""
        return any(
            placed.interfaces[node].tagged and all(port for _, port in placed.interfaces[node].ends)
            for placed in self.placed
            if (other := placed.network.uplinks.get(node)) is not None and other.bridge is way.bridge
        )

    def behind_bridges(
        self, site: DraftProgress, first: Mapping[str, HostBridge]
    ) -> tuple[dict[str, list[DraftNode]], list[HostBridge]]:
        """Return each node's additional interfaces, moved to their host bridges, and the bridges to add.

        ``first`` holds the bridges that the nodes' first interfaces use.
        """
        known = {bridge.switch.name: bridge for bridge in first.values()}
        interfaces: dict[str, list[DraftNode]] = {}
        added: list[HostBridge] = []
        for placed in self.placed:
            for name, interface in placed.interfaces.items():
                way, bridge = placed.network.uplinks.get(name), None
                if way is not None:
                    ports = (site.index.group(*end) for end in interface.ends if end[1])
                    is_on_trunk = any(port.mode == "trunk" for port in ports) or self.tags_on(name, way)
                    bridge = host_bridge(interface, HostPath(way), is_on_trunk=is_on_trunk)
                if bridge is not None and bridge.switch.name not in known:
                    bridge = bridge.with_firewall(site.forward_rules.get(name, {}))
                    added.append(known.setdefault(bridge.switch.name, bridge))
                moved = interface if bridge is None else _on_bridge(bridge.node, known[bridge.switch.name])
                origin = "" if way is None else f"{way.interface}; "
                interfaces.setdefault(name, []).append(replace(moved, why=moved.why and origin + moved.why))
        return interfaces, added

    def add_to(
        self, draft: Draft, interfaces: Mapping[str, Sequence[DraftNode]], prefix_length: int
    ) -> Draft:
        """Return a copy of the draft that includes the additional interfaces and the qnetd host.

        ``prefix_length`` is the prefix length of the address on each node's first interface.
        """
        if not self.placed and self.server is None:
            return draft
        nodes = tuple(
            replace(
                self._with_rules_renamed(node),
                nics=tuple(interfaces[node.name]),
                prefix_length=prefix_length,
                default_nic=self.default_nic,
            )
            if node.name in interfaces
            else node
            for node in draft.nodes
        )
        draft = replace(draft, nodes=nodes)
        if (server := self.server) is None:
            return draft
        return replace(
            draft,
            switches=(*draft.switches, *filter(None, (server.switch,))),
            servers=(server.node,),
            routers=tuple(filter(None, (server.router,))),
        )

    def _with_rules_renamed(self, node: DraftNode) -> DraftNode:
        for network in (placed.network for placed in self.placed):
            if (way := network.uplinks.get(node.name)) is not None:
                node = with_interface(node, way.interface, network.nic)
        return node

    def needed_links(self, links: Sequence[DraftLink], nodes: Sequence[DraftNode]) -> list[DraftLink]:
        """Return the inter-switch links, omitting guessed links that no network needs.

        Different corosync links often use switches that are deliberately isolated from each other.
        """
        if not self.placed:
            return list(links)
        networks = [list(nodes), *(list(placed.interfaces.values()) for placed in self.placed)]
        if self.server is not None:
            own = self.server.attached
            networks = [
                [*members, own] if own.vlan == members[0].vlan and own.why else members
                for members in networks
            ]
        groups = [{switch for member in members for switch, _ in member.ends} for members in networks]
        kept = list(links)
        for link in (link for link in links if not link.why):
            rest = [other for other in kept if other is not link]
            neighbours = adjacency_lists(other.between for other in rest).__getitem__
            if all(group.issubset(breadth_first_search(min(group), neighbours)) for group in groups):
                kept = rest
        return kept

    def assumptions(self, site: DraftProgress) -> Iterator[Assumption]:
        """Yield an assumption for each guess and simplification in the additional networks."""
        for placed in self.placed:
            network = placed.network
            address = "host" if network.link is None else next(iter(network.addresses.values()))
            yield from (
                _at(site, address, AssumptionCode.NETWORK_PLACEMENT, reason) for reason in placed.guesses
            )
            own = replace(
                site,
                connected=replace(site.connected, cluster_vlan=placed.vlan),
                places=placed.places,
                uplinks=dict.fromkeys(network.addresses) | dict(network.uplinks),
            )
            for name, interface in placed.interfaces.items():
                if name in placed.places:
                    yield from node_guesses(own, interface, None)
                if (way := network.uplinks.get(name)) is not None:
                    yield from host_assumptions(interface, way, placed.vlan, subnet=str(network.subnet))
            renamed = {
                node.name
                for node in site.nodes
                if node.name in network.uplinks and not node.has_interface_patterns
                if (first := site.uplinks[node.name])
                and first.interface != network.uplinks[node.name].interface
            }
            if guarded := [node.name for node in site.nodes if node.firewall and node.name not in renamed]:
                reason = (
                    f"{network.title}: the firewall rules of {join_names(guarded)} that name its interface "
                    "are left out"
                )
                yield _at(site, address, AssumptionCode.FIREWALL_RULE, reason)
        if self.server is not None:
            yield from (
                _at(site, "host", AssumptionCode.QUORUM_DEVICE_PLACEMENT, reason)
                for reason in self.server.guesses
            )


def _on_bridge(interface: DraftNode, bridge: HostBridge) -> DraftNode:
    """Return a copy of an interface with its VLAN settings adjusted to match a host bridge.

    The bridge may have been drafted for another interface of the same node.
    """
    if "vlans" not in bridge.switch.settings:
        return replace(interface, vlan=None, tagged=False)
    if not interface.tagged and not bridge.node.tagged:
        return replace(interface, vlan=bridge.node.vlan)
    return interface if interface.vlan is not None else replace(interface, vlan=bridge.node.vlan)


def _at(site: DraftProgress, word: str, code: AssumptionCode, reason: str) -> Assumption:
    """Return an assumption that cites the first line of the cluster configuration with the given word."""
    coverage = next(
        (found for found in site.files if found.device.cluster is not None), site.files[0]
    ).coverage
    line = next((line for line in coverage.lines if mentions(line.text, word)), None)
    if line is None:
        return code.assumption(file=coverage.source, reason=reason)
    return code.assumption(file=coverage.source, line=line.number, text=quote(line.text), reason=reason)
