"""Builds a draft of the network around the cluster's VLAN.

Links are taken from neighbour tables first and from port descriptions second. A device name in a description
is assumed to be the device at the other end. The ports at the ends of these links are transcribed as they are
configured, and the planner derives the broadcast domains. Anything that the input does not specify is guessed
and marked as a guess in the draft.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from ipaddress import IPv4Network
from itertools import chain
from typing import Literal

from _mcast.assumptions import Assumption, AssumptionCode, AssumptionKind, AssumptionTopic
from _mcast.config.cluster import ClusterConfig
from _mcast_site.model.cabling import Cabling
from _mcast_site.model.devices import STANDARD_MTU
from _mcast_site.model.neighbours import discover_links, unattributed_table_remarks
from _mcast_site.model.port_index import PortIndex, untagged_vlan
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from _mcast_site.model.vlan_ranges import MAX_VLAN_ID
from ..configs.read import Configuration
from . import mtus
from .addresses import subnet_of, switch_addresses, with_addresses
from .attachment_points import in_vlan
from .bonds import ignored_option_remarks
from .cables import SwitchCables, match_unknown_lags, mlag_peers
from .cluster_networks import ClusterNetwork, cluster_networks
from .evidence import Evidence
from .extra_interfaces import PlacedNetwork, attach_network, used_ports
from .fencing import StackSign, guess_fencing
from .firewall.node_rules import bridge_filter_rules, firewall_assumptions, with_firewalls
from .guesses import guesses
from .hosts.assumptions import host_assumptions
from .hosts.bridges import attach_to_bridge
from .hosts.path import HostPath
from .hosts.running_state import with_running_state
from .hosts.uplinks import ipv6_uplink, is_host, uplink, with_unique_names
from .hosts.vlan_bridges import HostBridge, host_bridge, is_transparent, sibling_bridges
from .interface_ports import ANY_SUBNET, InterfacePorts, InterfaceRequest, find_ports
from .links import outline_links, trunk_remarks
from .model import Draft, DraftCabling, DraftLink, DraftNode, DraftSwitch, ScenarioValue
from .nodes import address_of, draft_nodes, free_ports, interfaces_of, known_nodes, named_nodes, node_name
from .other_networks import OtherNetworks
from .packet_sizes import with_infiniband_limit, with_largest_packets
from .progress import DraftProgress, named_switches
from .querier_hosts import find_querier_bridges
from .quorum_server import place_server
from .reimport.earlier_cabling import node_cables
from .switches.assumptions import switch_assumptions
from .switches.connected import ConnectedSwitches
from .switches.settings import vlan_settings
from .switches.spanning_tree import LOOP_REASON, TreeTranscriber
from .switches.static_ports import Neighbours, neighbours
from .vlan import VlanChoice, choose_vlan, vlan_by_address
from .vlan_selection import MAX_UNGROUPED, bridged_vlans, group_remarks, joined_vlans

_ONLY_SWITCH = "sw1"
_NOT_GIVEN = "placeholder, because no switch configuration was given; run mcast profiles to list platforms"


def draft(  # noqa: PLR0913  one parameter for each source of the draft
    found: Sequence[Configuration],
    cluster: ClusterConfig | None = None,
    cluster_text: str = "",
    vlan: int | None = None,
    evidence: Evidence | None = None,
    also: Iterable[int] = (),
    *,
    cabling: DraftCabling | None = None,
    hosts: Sequence[DraftNode] = (),
    ports: Iterable[tuple[str, str]] = (),
    network_only: bool = False,
    only_link: Literal[0] | None = None,
    signs: Collection[StackSign] = (),
) -> Draft:
    """Build a draft of the network around the cluster's VLAN, which is detected unless ``vlan`` is given.

    ``evidence`` is the data from the accompanying command output. ``also`` lists additional VLANs to include.
    ``cabling`` contains the connections from an earlier draft, which apply unless the input contradicts them.
    ``hosts`` lists additional nodes, on switch ports or on host bridges, and ``ports`` lists additional
    switch ports that are in use. If ``network_only`` is true, the caller supplies the traffic, so the draft
    does not consider the size of the cluster's packets. If ``only_link`` is 0, each node has only its
    interface for the cluster's first link, to which ``vlan`` always refers. ``signs`` lists the evidence
    about the cluster's software outside the configurations.
    """
    if only_link:
        raise ValueError("only the first link can be drafted alone; omit only_link to draft all links")
    if cluster is None or not cluster.nodes:  # every host then becomes a node
        found = with_unique_names(found)
    placement = _Placement(
        found, cluster, vlan, evidence or Evidence(), cabling or DraftCabling(), is_whole=only_link is None
    )
    others = placement.others
    attached = (*others.interfaces, *hosts)
    site = placement.site(attached, ports)
    interfaces, added = others.behind_bridges(site, site.bridges)
    names = {bridge.switch.name for bridge in added}
    siblings = [bridge for bridge in site.siblings if bridge.switch.name not in names]
    needed = [bridge for bridge in siblings if _is_needed(bridge, site, hosts)]
    omitted, siblings = len(siblings) - len(needed), [*added, *needed]
    omissions = [f"{omitted} host bridges without a node or a querier are left out"] if omitted else []
    bridges = [*site.bridges.values(), *siblings]
    vlans = {
        site.vlan,
        *also,
        *(node.vlan for node in (*site.nodes, *attached, *(bridge.node for bridge in siblings))),
    }
    vlans |= {*joined_vlans(site.index, site.links), *_untagged_vlans(site, attached)}
    listed = {number for number in vlans if number is not None}
    groups = bridged_vlans(site.index, site.transcribers, bridges, listed)
    listed |= groups.keys()
    declared = (device.vlans.get(number) for device in site.devices.values() for number in tuple(listed))
    listed |= {found.primary for found in declared if found is not None and found.primary is not None}
    drafted = Draft(
        vlan=site.vlan,
        why_vlan=str(placement.vlan_choice),
        is_vlan_guessed=placement.vlan_choice.is_guess,
        subnet=placement.subnet,
        switches=(
            *_switches(site, listed, attached, others.interfaces),
            *(bridge.with_vlans(listed) for bridge in bridges),
        ),
        nodes=(*(site.bridges[n.name].node if n.name in site.bridges else n for n in site.nodes), *hosts),
        links=(*site.links, *(bridge.link for bridge in bridges if bridge.link is not None)),
        cluster=cluster_text,
        remarks=(*placement.remarks(), *group_remarks(groups), *omissions),
        assumptions=tuple(dict.fromkeys(placement.assumptions(site, {*groups, *chain(*groups.values())}))),
        cabling=placement.cabling(site),
        cluster_links=placement.cluster_links,
    )
    if not network_only:
        drafted = with_largest_packets(drafted, cluster, found)
        drafted = with_infiniband_limit(drafted, cluster, site.uplinks)
        fencing, guess = guess_fencing(cluster if cluster_text else None, found, signs)
        drafted = replace(drafted, fencing=fencing, assumptions=(*drafted.assumptions, *guess))
    shut = {n.address for n in (*site.nodes, *attached) if not any(site.index.is_up(*end) for end in n.ends)}
    prefix_length = IPv4Network(drafted.subnet).prefixlen if interfaces else 0
    whole = with_running_state(others.add_to(drafted, interfaces, prefix_length), found, shut)
    return replace(whole, outline=placement.outline(drafted, site))


class _Placement:
    """Identifies the cluster's VLAN, subnet and nodes, and attaches the nodes to their switch ports."""

    def __init__(
        self,
        found: Sequence[Configuration],
        cluster: ClusterConfig | None,
        vlan: int | None,
        evidence: Evidence,
        earlier: DraftCabling,
        *,
        is_whole: bool,
    ) -> None:
        self._found, self._evidence = found, evidence
        self._switches = named_switches(found)
        self._devices = devices = {name: switch.device for name, switch in self._switches.items()}
        hosts = [configuration for configuration in found if is_host(configuration)]
        known = known_nodes(hosts, cluster)
        self._cables = discover_links(devices, evidence.neighbours, known)
        self._cabling = Cabling(devices, self._cables)
        self._index = self._cabling.index
        self._networks, server = cluster_networks(found, hosts, cluster)
        self._first_nic = self._networks[0].nic if self._networks else ""
        if self._first_nic and earlier.first_nic not in {"", self._first_nic}:
            earlier, vlan = earlier.with_first_nic(self._first_nic), earlier.vlans.get(self._first_nic)
        self._earlier = earlier
        self._hosts = hosts
        self._named = tuple((node.name, node.address) for node in cluster.nodes) if cluster else ()
        self.vlan_choice = (
            self._detect_vlan(hosts, known) if vlan is None else VlanChoice(vlan, "selected by you")
        )
        detected = self.vlan_choice.vlan
        number = detected if devices else None
        self._named = self._named or earlier.nodes or named_nodes(devices, hosts, number, self._cables)
        subnet = subnet_of(found, number, map(address_of, self._named))
        self._ways = {
            node_name(node): ipv6_uplink(hosts, node[1])
            or uplink(hosts, node[0], address_of(node), subnet, vlan=number)
            for node in self._named
        }
        self._paths = {name: HostPath(way) for name, way in self._ways.items() if way is not None}
        addresses = (way.address if way else "" for way in self._ways.values())
        self.subnet = subnet or subnet_of(found, number, addresses)
        self._vlan = detected if any(map(_tags_above_bridge, self._paths.values())) else number
        placed = [self._further_network(network) for network in self._networks[1:]]
        self._ports, *further_ports = self._find_ports(placed)
        self._nodes, self._node_remarks = self._attach(self._index)
        drafted = [
            PlacedNetwork(network=network, vlan=self._vlan, interfaces={n.name: n for n in self._nodes})
            for network in self._networks[:1]
        ]
        for network, ports in zip(placed, further_ports, strict=True):
            attach_network(self._index, network, ports, drafted)
            drafted.append(network)
        self.others = OtherNetworks(placed=placed)
        foreign = used_ports(self._index, self.others.interfaces) - used_ports(self._index, self._nodes)
        self._spots = {}
        for name, found_ports in self._ports.items():
            self._spots[name] = [place for place in found_ports.possible if place.group not in foreign]
        self._placed, self._is_whole = placed, is_whole
        if not is_whole:
            self.others = OtherNetworks(placed=())
        elif server is not None:
            network = drafted[server.network]
            interfaces = [*self._nodes, *self.others.interfaces]
            self.others = OtherNetworks(
                placed=placed,
                server=place_server(server, network, found, self._cabling, interfaces),
                default_nic=network.network.nic if server.is_routed and server.network else "",
            )

    @property
    def cluster_links(self) -> tuple[int, ...]:
        """The numbers of the cluster's links that can be drafted."""
        return tuple(network.link for network in self._networks if network.link is not None)

    def _detect_vlan(self, hosts: Sequence[Configuration], nodes: Mapping[str, str]) -> VlanChoice:
        """Return the VLAN of the cluster's first link."""
        configured = [vlan_by_address(self._devices, hosts, other.addresses) for other in self._networks[1:]]
        vlans = [choice.vlan if choice else None for choice in configured]
        detected = choose_vlan(self._cabling, hosts, nodes, set(filter(None, vlans)))
        if len(self._networks) < 2 or vlan_by_address(self._devices, hosts, nodes) is not None:
            return detected
        requests = map(self._requests, self._networks, (None, *vlans), strict=False)
        first, *others = (list(ports.values()) for ports in self._place(list(requests)))
        is_named = [any(ports.is_named for ports in network) for network in (first, *others)]
        vlan = first[0].vlan
        if (is_named[0] or all(is_named[1:])) and vlan and (detected.vlan or vlan != DEFAULT_VLAN):
            return VlanChoice(vlan, f"the switch ports of {self._networks[0].title} are in this VLAN")
        return detected

    def _further_network(self, network: ClusterNetwork) -> PlacedNetwork:
        """Return a further network without interfaces. It has a VLAN only if its addresses show that."""
        names = ((*identity, network.addresses[node_name(identity)]) for identity in self._named)
        candidates = chain.from_iterable(map(self._cabling.candidates, names))
        of_ports = {in_vlan(self._cabling, candidate, None).vlan for candidate in candidates}
        choice = vlan_by_address(self._devices, self._hosts, network.addresses, of_ports)
        placed = PlacedNetwork(network=network, vlan=choice.vlan if choice and self._vlan else None)
        if choice and placed.vlan and choice.is_guess:
            placed.guesses.append(f"{network.title}: VLAN {placed.vlan} is assumed because {choice.reason}")
        return placed

    def _find_ports(self, further: Sequence[PlacedNetwork]) -> list[dict[str, InterfacePorts]]:
        """Return the ports of the nodes in each network, and complete the VLANs of the further networks."""
        first = {}
        for identity in self._named:
            name = node_name(identity)
            first[name] = InterfaceRequest(
                names=identity,
                way=self._ways[name],
                vlan=self._vlan,
                address=address_of(identity),
                subnet=IPv4Network(self.subnet or ANY_SUBNET, strict=False),
                link=self._networks[0].link if self._networks else None,
                earlier=self._earlier.node_cables.get(name, ()),
            )
        found = self._place([first, *(self._requests(placed.network, placed.vlan) for placed in further)])
        for placed, ports in zip(further, found[1:], strict=True):
            placed.vlan = self._vlan and (next(iter(ports.values())).vlan or self._vlan)
        return found

    def _requests(self, network: ClusterNetwork, vlan: int | None) -> dict[str, InterfaceRequest]:
        requests = {}
        for identity in self._named:
            name = node_name(identity)
            requests[name] = InterfaceRequest(
                names=identity,
                way=network.uplinks.get(name),
                vlan=vlan,
                address=network.addresses[name],
                subnet=network.subnet,
                link=network.link,
                earlier=self._earlier.node_cables.get(f"{name}.{network.nic}", ()),
            )
        return requests

    def _place(self, networks: Sequence[Mapping[str, InterfaceRequest]]) -> list[dict[str, InterfacePorts]]:
        ports = find_ports(self._cabling, [request for network in networks for request in network.values()])
        return [{name: ports[request] for name, request in network.items()} for network in networks]

    def _switch_links(self, links: Sequence[DraftLink]) -> list[DraftLink]:
        """Return the inter-switch links, omitting guessed links that the cluster does not need.

        If only one corosync link is drafted, guessed links with a known port are kept, because other VLANs
        may depend on them.
        """
        if self._is_whole:
            return self.others.needed_links(links, self._nodes)
        needed = OtherNetworks(placed=self._placed).needed_links(links, self._nodes)
        return [link for link in links if link in needed or any(link.ports)]

    def site(self, hosts: Sequence[DraftNode], ports: Iterable[tuple[str, str]]) -> DraftProgress:
        """Return the draft's nodes, host bridges and links, with the switch ports that they use.

        The result also includes the additional nodes in ``hosts`` and the additional switch ports in
        ``ports``.
        """
        index = self._index
        taken = [end for node in (*self._nodes, *self.others.interfaces) for end in node.ends]
        cables = SwitchCables(self._cabling, self._vlan, self._earlier.switch_cables, taken)
        joined = self._switch_links(cables.links())
        peers: dict[str, dict[str, str]] = {name: {} for name in self._switches}
        uses = [(end, node.name) for node in (*self._nodes, *hosts) for end in node.ends]
        uses += [use for link in joined for use in zip(link.ends, link.between[::-1], strict=True)]
        uses += [(end, "") for end in ports]
        queriers = self._querier_bridges([end for end, _ in uses])
        uses += [(end, bridge.node.name) for _, bridge in queriers for end in bridge.ends]
        for (switch, port), peer in uses:
            if port and switch in peers:
                peers[switch].setdefault(index.group(switch, port).name, peer)
        matched = tuple(match_unknown_lags(index, (*self._nodes, *self.others.interfaces), joined))
        forward = bridge_filter_rules(self._nodes, self._evidence.rules)
        siblings = [
            bridge.with_firewall(forward.get(node.name, {}), has_node=False)
            for node in self._nodes
            if node.name in self._paths
            for bridge in sibling_bridges(node, self._paths[node.name])
        ]
        addresses, pairs = switch_addresses(self._devices, self._vlan, self.subnet), mlag_peers(self._cabling)
        return DraftProgress(
            files=tuple(self._found),
            cabling=self._cabling,
            cables=cables,
            nodes=self._nodes,
            places=self._spots,
            uplinks=self._ways,
            bridges=dict(self._bridges(forward)),
            siblings=[*siblings, *(bridge for _, bridge in queriers)],
            querier_hosts=[host for host, _ in queriers],
            links=joined,
            peers=peers,
            matched_lags=matched,
            forward_rules=forward,
            other_hosts=tuple(self.others.hosts),
            connected=ConnectedSwitches(
                configurations=self._switches,
                index=index,
                connected=peers,
                links=joined,
                mlag_peers=pairs,
                addresses=addresses,
                cluster_vlan=self._vlan,
            ),
        )

    def _querier_bridges(self, taken: Collection[tuple[str, str]]) -> list[tuple[Configuration, HostBridge]]:
        """Return the querying bridges of the hosts that are not nodes, unless their ports are ``taken``."""
        of_nodes = {id(path.way.host) for path in self._paths.values()}
        hosts = [found for found in self._found if is_host(found) and id(found) not in of_nodes]
        if not hosts or not self._devices:
            return []
        return list(find_querier_bridges(hosts, self._cabling, self._vlan, taken))

    def remarks(self) -> Iterator[str]:
        """Yield the comments for the top of the scenario file."""
        yield from trunk_remarks(self._cabling, self._vlan)
        yield from unattributed_table_remarks(self._devices, self._evidence.neighbours)
        yield from self._node_remarks
        yield from ignored_option_remarks(self._ways)
        yield from mtus.remarks(self._nodes, self._ways)

    def assumptions(self, site: DraftProgress, other_vlans: Collection[int]) -> Iterator[Assumption]:
        """Yield an assumption for each part of the input that the draft scenario ignores, guesses or
        approximates.
        """
        zoned = {rules.zones_from for rules in self._evidence.rules}
        for assumption in self._all_assumptions(site, other_vlans):
            if assumption.parameter("subject") != "zone" or assumption.file not in zoned:
                yield assumption

    def _all_assumptions(self, site: DraftProgress, other_vlans: Collection[int]) -> Iterator[Assumption]:
        yield from switch_assumptions(
            site, {*other_vlans, *filter(None, (n.vlan for n in self.others.placed))}
        )
        if loop := TreeTranscriber(site.connected, (site.vlan or DEFAULT_VLAN,)).unprotected_loop():
            yield site.assume(AssumptionCode.SWITCH_PORT, LOOP_REASON, loop[0].between[0])
        for node in site.nodes:
            if (way := self._ways[node.name]) is not None:
                yield from host_assumptions(node, way, site.vlan, subnet=self.subnet)
        bridged = [name for name, path in self._paths.items() if path.way.bridge is not None]
        interfaces = interfaces_of([node for node in site.nodes if not node.has_made_up_address], self._ways)
        yield from firewall_assumptions(site.nodes, self._evidence.rules, interfaces, bridged=bridged)
        for assumption in chain(
            guesses(site, self.vlan_choice, self._evidence.neighbours),
            self.others.assumptions(site),
        ):
            is_guess = assumption.kind is AssumptionKind.GUESS
            yield assumption.with_topic(AssumptionTopic.TOPOLOGY if is_guess else None)

    def cabling(self, site: DraftProgress) -> DraftCabling:
        """Return the draft's physical connections, for reuse when the network is drafted again after a
        configuration change.
        """
        return DraftCabling(
            nodes=tuple(self._named),
            node_cables={n.name: tuple(node_cables(self._spots[n.name], n.ends)) for n in site.nodes}
            | {
                f"{name}.{placed.network.nic}": tuple(node_cables(places, placed.interfaces[name].ends))
                for placed in self._placed
                for name, places in placed.places.items()
            },
            tags={node.name: node.tagged for node in site.nodes if node.why},
            guesses={node.name: node.on for node in site.nodes if not node.why},
            switch_cables=tuple(site.cables.cables),
            first_nic=self._first_nic,
            vlans={placed.network.nic: placed.vlan for placed in self._placed},
        )

    def outline(self, drafted: Draft, site: DraftProgress) -> Draft:
        """Return a simplified copy of a draft, in which the nodes, links and host bridges have no
        port names.
        """
        nodes = self._attach(None)[0]
        placed = [attach_to_bridge(node, self._ways[node.name]) for node in nodes]
        joined = tuple(outline_links(self._cabling, self._vlan))
        seen = [(node, (bridge or node).name) for node, (_, bridge, _) in zip(nodes, placed, strict=True)]
        there = neighbours(self._vlan, seen, self._spots, self._cabling.link_ends, joined)
        physical = (
            switch for switch in drafted.switches if switch.name in self._switches or not switch.is_read
        )
        return replace(
            drafted,
            switches=(
                *(self._by_neighbour(switch, there.get(switch.name, {}), site) for switch in physical),
                *(bridge for _, bridge, _ in placed if bridge is not None),
            ),
            nodes=tuple(node for node, _, _ in placed),
            links=(*joined, *(link for _, _, link in placed if link is not None)),
        )

    def _by_neighbour(self, switch: DraftSwitch, there: Neighbours, site: DraftProgress) -> DraftSwitch:
        """Return a switch whose per-port settings in the cluster's VLAN name neighbours instead of ports."""
        if not there:
            return switch
        named = vlan_settings(site.transcribers[switch.name].device_in(self._vlan), self._vlan, there)
        named.pop("address", None)
        vlans = switch.settings.get("vlans")
        if not isinstance(vlans, Mapping):
            return replace(switch, settings={**switch.settings, **named})
        own = vlans.get(str(self._vlan))
        changed = {str(self._vlan): {**own, **named}} if isinstance(own, Mapping) else {}
        return replace(switch, settings={**switch.settings, "vlans": {**vlans, **changed}})

    def _attach(self, index: PortIndex | None) -> tuple[tuple[DraftNode, ...], tuple[str, ...]]:
        """Attach the nodes to their switches, and return the nodes with remarks for the user.

        The returned nodes include their addresses and firewall rules. If ``index`` is given, they also
        include the names of their switch ports.
        """
        unplaced = [name for name, ports in self._ports.items() if not ports.selected]
        guessed = [self._earlier.guesses.get(name, "") for name in unplaced]
        if not guessed or not self._devices.keys() >= set(guessed):
            guessed = list(free_ports(self._devices, self._vlan, self._cables, len(unplaced))) or [
                _ONLY_SWITCH
            ]
        nodes, about_cables = draft_nodes(
            self._named,
            self._ways,
            self._ports,
            guessed,
            self._vlan,
            self.subnet,
            index=index,
            tags=self._earlier.tags,
        )
        selected = {name: ports.selected for name, ports in self._ports.items()}
        nodes = tuple(mtus.with_mtus(nodes, self._ways, selected, self._devices))
        addressed = [
            replace(node, further_interfaces=self._further_interfaces(node.name))
            for node in with_addresses(nodes, self._found, self._vlan, self.subnet)
        ]
        nodes, about_rules = with_firewalls(addressed, self._evidence.rules, interfaces_of(nodes, self._ways))
        return nodes, (*about_cables, *about_rules)

    def _further_interfaces(self, node: str) -> tuple[str, ...]:
        return tuple(other.uplinks[node].interface for other in self._networks[1:] if node in other.uplinks)

    def _bridges(self, forward: Mapping[str, Mapping[str, str]]) -> Iterator[tuple[str, HostBridge]]:
        has_querier_in_vlan_1 = any(
            vlan_settings(d, DEFAULT_VLAN).get("querier") for d in self._devices.values()
        )
        for node in (node for node in self._nodes if node.name in self._paths):
            trunks = [port for end in node.ends if (port := self._index.group(*end)).mode == "trunk"]
            untagged = DEFAULT_VLAN
            if trunks and has_querier_in_vlan_1:  # queries with tag 1 must not be taken for untagged ones
                is_free = trunks[0].native is not None and not (node.tagged and node.vlan == trunks[0].native)
                untagged = (trunks[0].native if is_free else None) or MAX_VLAN_ID
            path = self._paths[node.name]
            is_on_trunk = bool(trunks) or self.others.tags_on(node.name, path.way)
            bridge = host_bridge(node, path, is_on_trunk=is_on_trunk, untagged_vlan_id=untagged)
            if bridge is not None:
                yield node.name, bridge.with_firewall(forward.get(node.name, {}))


def _is_needed(bridge: HostBridge, site: DraftProgress, hosts: Sequence[DraftNode]) -> bool:
    """Return whether the draft should include a host bridge that has no cluster node.

    If there are many such bridges, a bridge is included only if it has a querier or one of ``hosts`` is
    attached to it.
    """
    is_few = len(site.siblings) <= MAX_UNGROUPED * len(site.nodes)
    return (
        is_few or "querier" in bridge.switch.settings or any(host.on == bridge.switch.name for host in hosts)
    )


def _tags_above_bridge(path: HostPath) -> bool:
    """Return whether the cluster's frames are VLAN-tagged when they pass through the host's Linux bridge."""
    return path.way.vlan is not None and path.way.bridge is not None and is_transparent(path, path.way.bridge)


def _untagged_vlans(site: DraftProgress, hosts: Sequence[DraftNode]) -> Iterator[int | None]:
    """Yield the VLANs to which the switches assign untagged frames from hosts and host bridges."""
    nodes = (node for node in (*site.nodes, *hosts) if not node.tagged)
    yield from (untagged_vlan(site.index.group(*end)) for node in nodes for end in node.ends if end[1])
    for switch, peers in site.peers.items():
        yield from (site.index.port(switch, port).vlan for port, peer in peers.items() if not peer)


def _switches(
    site: DraftProgress,
    vlans: set[int],
    hosts: Sequence[DraftNode],
    interfaces: Sequence[DraftNode],
) -> Iterator[DraftSwitch]:
    """Yield the physical switches. ``interfaces`` is the subset of ``hosts`` that belongs to the cluster."""
    if not site.switches:
        yield _placeholder((*site.nodes, *interfaces), () if site.vlan is None else vlans)
    required = site.unnamed_vlans(hosts)
    used = (site.index.parsed(switch, port) for switch, peers in site.peers.items() for port in peers)
    has_jumbo_ports = any(port.mtu is not None for port in used)
    trees = TreeTranscriber(site.connected, vlans)
    for name in site.switches:
        device = site.devices[name]
        existing = [vlan for vlan in vlans if device.has_vlan(vlan) is not False or (name, vlan) in required]
        mtu = mtus.switch_mtu(device, (*site.nodes, *interfaces))
        if has_jumbo_ports and device.max_packet_size() != STANDARD_MTU:
            mtu = device.max_packet_size()
        settings = trees.entry(name, None if site.vlan is None else existing, site.peers[name], mtu)
        yield DraftSwitch(name=name, title=site.switches[name].platform.title, settings=settings)


def _placeholder(nodes: Sequence[DraftNode], vlans: Iterable[int]) -> DraftSwitch:
    """Return a placeholder for an unknown switch, with an MTU large enough for the nodes."""
    settings: dict[str, ScenarioValue] = {"profile": "class-c"}
    if (longest := max((node.mtu or 0 for node in nodes), default=0)) > STANDARD_MTU:
        settings["mtu"] = longest
    if vlans:
        settings["vlans"] = {str(number): {} for number in sorted(vlans)}
    return DraftSwitch(name=_ONLY_SWITCH, title=_NOT_GIVEN, settings=settings, is_read=False)
