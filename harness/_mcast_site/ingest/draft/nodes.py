"""Determines the cluster nodes from the cluster configuration.

Without a cluster configuration, the nodes are inferred from the switch ports and the host configuration
files.
"""

import itertools
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from _mcast.config.cluster import ClusterConfig
from _mcast.secrets import redact
from _mcast.text import join_names
from _mcast_site.model.descriptions import INTERFACE, SPARE, is_controller
from _mcast_site.model.devices import Device
from _mcast_site.model.names import to_scenario_name
from _mcast_site.model.neighbours import DiscoveredLinks
from _mcast_site.model.port_index import PortIndex, untagged_vlan
from _mcast_site.model.port_vlans import DEFAULT_VLAN, access_ports
from ..configs.read import Configuration
from .attachment_points import missing_vlan_remark, vlan_mismatch_warning, with_tags
from .bonds import HASHING_MODES, bond, is_bond_port
from .hosts.uplinks import Uplink, is_in_subnet, possible_host_names
from .interface_ports import InterfacePorts
from .model import DraftNode, ScenarioValue
from .mtus import with_mtus

_IPV4 = re.compile(r"\d+(?:\.\d+){3}")
_GUESSED_NODES = 3

NodeIdentity = tuple[str, str]
"""The name and address of a node. Each string is empty if the value is unknown."""


def known_nodes(hosts: Sequence[Configuration], cluster: ClusterConfig | None) -> dict[str, str]:
    """Map the names of the cluster nodes to their addresses, for matching against neighbour tables.

    If no cluster configuration lists the nodes, use the names of the imported hosts.
    """
    if cluster is not None and cluster.nodes:
        return {node.name or node.address: node.address for node in cluster.nodes}
    return {names[0]: "" for host in hosts if (names := possible_host_names(host))}


def named_nodes(
    devices: Mapping[str, Device],
    hosts: Sequence[Configuration],
    vlan: int | None,
    cables: DiscoveredLinks,
) -> tuple[NodeIdentity, ...]:
    """Return the nodes that the ports and the host files name, without addresses.

    Loss needs a sender and a receiver. If the input mentions fewer than two hosts, nodes with generic names
    are added to make three.
    """
    found = dict.fromkeys(_at_access_ports(devices, vlan, cables))
    known = {name.lower() for name in found}
    for host in hosts:
        names = possible_host_names(host)
        if names and known.isdisjoint(map(str.lower, names)):
            found[to_scenario_name(names[0])] = None
    if len(found) < 2:
        taken = {name.lower() for name in (*found, *devices)}
        generic = (name for number in itertools.count(1) if (name := f"n{number}") not in taken)
        found |= dict.fromkeys(itertools.islice(generic, _GUESSED_NODES - len(found)))
    return tuple((name, "") for name in found)


def draft_nodes(
    named: Sequence[NodeIdentity],
    ways: Mapping[str, Uplink | None],
    ports: Mapping[str, InterfacePorts],
    switches: Sequence[str],
    vlan: int | None,
    subnet: str,
    *,
    index: PortIndex | None = None,
    tags: Mapping[str, bool] | None = None,
) -> tuple[tuple[DraftNode, ...], tuple[str, ...]]:
    """Attach the nodes to their switches, and return the nodes with remarks about their links.

    ``ways`` (the host uplinks) and ``ports`` are keyed by node name. Nodes
    without a known port are distributed round-robin over ``switches``. If a port ``index`` is given, the
    returned nodes include the names of their switch ports. ``tags`` specifies whether a node sends tagged
    frames, for nodes whose host configuration is unknown.
    """
    found: list[DraftNode] = []
    remarks: dict[str, None] = {}
    as_one: dict[tuple[str, ...], list[str]] = {}
    taken: set[tuple[str, str]] = set()
    shared = {place.group for found in ports.values() for place in found.selected}
    turn = 0
    for identity in named:
        name = node_name(identity)
        way = ways[name]
        every = [with_tags(place, way, vlan) for place in ports[name].possible]
        at = [with_tags(place, way, vlan) for place in ports[name].selected]
        at = at or [place for place in every if place.group in shared][:1]
        own = way.address if way is not None and is_in_subnet(way.address, subnet) else ""
        others = (*switches[turn:], *switches[:turn])
        turn = turn if at else (turn + 1) % len(switches)
        node = DraftNode(
            name=name,
            on=at[0].switch if at else others[0],
            vlan=at[0].vlan if at else vlan,
            address=address_of(identity) or own,
            why=at[0].why if at else "",
            is_read=way is not None,
        )
        if (bonded := bond(name, way, at, tuple(dict.fromkeys(others)))) is not None:
            written: dict[str, ScenarioValue] = {"mode": bonded.mode, "on": bonded.ends, **bonded.settings}
            node = replace(node, on=bonded.ends[0], bond=written, why=bonded.why)
            node = replace(node, has_guessed_ports=bonded.has_guessed_ports)
            remarks |= dict.fromkeys(bonded.remarks)
        if index is not None:
            ends = bonded.ports if bonded is not None else ((node.on, at[0].name if at else ""),)
            groups = {(switch, index.group(switch, port).name) for switch, port in ends if port}
            # Several nodes can share a port, such as the uplink of a blade chassis.
            if not (ports[name].selected and taken.isdisjoint(groups)):
                ends = tuple((switch, "") for switch, _ in ends)
            taken |= groups
            node = _on_ports(node, ends, index, way, vlan, (tags or {}).get(name))
        if bonded is not None and not any(port for _, port in node.ends):
            as_one.setdefault(bonded.as_one, []).append(name)
        remarks |= dict.fromkeys(
            filter(None, (vlan_mismatch_warning(place, name, way, vlan) for place in at))
        )
        is_cut_off = not any(place.vlan == vlan or place.is_certain for place in every)
        astray = [place for place in every if place.vlan != vlan and (is_cut_off or is_bond_port(place, way))]
        remarks |= dict.fromkeys(
            missing_vlan_remark(place, name, vlan) for place in astray if place.port or place.lag
        )
        found.append(node)
    return tuple(found), (*remarks, *_multi_chassis_remarks(as_one))


def draft_interface(
    identity: NodeIdentity, way: Uplink | None, ports: InterfacePorts, switch: str, index: PortIndex
) -> DraftNode:
    """Attach one interface to its switch ports, or to ``switch`` if it has none."""
    name = node_name(identity)
    ways = {name: way}
    nodes, _ = draft_nodes((identity,), ways, {name: ports}, (switch,), ports.vlan, "", index=index)
    return next(with_mtus(nodes, ways, {name: ports.selected}, index.devices))


def _on_ports(
    node: DraftNode,
    ends: Sequence[tuple[str, str]],
    index: PortIndex,
    way: Uplink | None,
    vlan: int | None,
    was_tagged: bool | None,
) -> DraftNode:
    """Return a copy of a draft node with its switch port names and VLAN tagging filled in.

    The tagging follows the host configuration. Without a host configuration, the tagging is assumed to match
    the switch port.
    """
    if node.bond.get("mode") in HASHING_MODES and not all(port for _, port in ends):
        ends = [(node.on, "")] * len(ends)
    ports = [index.group(*end) for end in ends if end[1]]
    if vlan is None:
        tag = None
    elif way is not None and (way.address or way.vlan is not None):
        tag = way.vlan
    elif was_tagged is not None:
        tag = vlan if was_tagged else None
    else:
        tag = vlan if ports and ports[0].mode == "trunk" and ports[0].native != vlan else None
    own_vlan = tag or (untagged_vlan(ports[0]) if ports and vlan is not None else None) or node.vlan
    node = replace(node, vlan=own_vlan, tagged=tag is not None)
    if not node.bond:
        return replace(node, port=ends[0][1])
    suffix = f".{own_vlan}" if ports and own_vlan and not tag else ""
    on = tuple(f"{switch}:{port}" if port else f"{switch}{suffix}" for switch, port in ends)
    return replace(node, on=ends[0][0], bond={**node.bond, "on": on})


def _multi_chassis_remarks(found: Mapping[tuple[str, ...], Sequence[str]]) -> Iterator[str]:
    """Yield a remark about the nodes whose bonds require a multi-chassis LAG."""
    for switches, names in found.items():
        if switches:
            yield (
                f"{join_names(names)}: a bond to {join_names(switches)} "
                "requires a multi-chassis LAG (MLAG, vPC); "
                f"this scenario connects all member links to {switches[0]}"
            )


def free_ports(
    devices: Mapping[str, Device], vlan: int | None, cables: DiscoveredLinks, count: int
) -> tuple[str, ...]:
    """Return the switch name for each unused access port in the VLAN.

    A port is unused if it has neither a description nor a known neighbour. If there are fewer unused ports
    than the ``count`` nodes to be placed, return the switches that have the VLAN instead.
    """
    found = tuple(
        switch
        for switch, device in devices.items()
        for port in access_ports(device)
        if port.vlan == vlan and not port.description and not cables.at(switch, port)
    )
    with_vlan = tuple(switch for switch, device in devices.items() if vlan in {DEFAULT_VLAN, *device.named})
    return found if 0 < count <= len(found) else with_vlan or tuple(devices)


def interfaces_of(nodes: Sequence[DraftNode], ways: Mapping[str, Uplink | None]) -> dict[str, str]:
    """Map each node to the interface that has the node's address.

    Nodes are omitted if their host configuration does not identify the interface.
    """
    known = ((node, ways[node.name]) for node in nodes if node.address)
    return {
        node.name: way.interface for node, way in known if way is not None and way.address == node.address
    }


def node_name(named: NodeIdentity) -> str:
    """Return the name of a node in the scenario."""
    return to_scenario_name(named[0] or named[1])


def address_of(named: NodeIdentity) -> str:
    """Return the IPv4 address of a node, or an empty string if its address is given as a host name."""
    return named[1] if _IPV4.fullmatch(named[1]) else ""


def _at_access_ports(devices: Mapping[str, Device], vlan: int | None, cables: DiscoveredLinks) -> list[str]:
    """Return the names of the hosts on a VLAN's access ports, without management controllers."""
    hosts: list[list[str]] = []  # the possible names of each host, best first
    for switch, device in devices.items():
        for port in access_ports(device):
            if port.vlan != vlan:
                continue
            members = [device.ports[name] for name in port.members if name in device.ports]
            description = next((found.description for found in (port, *members) if found.description), "")
            if neighbours := cables.at(switch, port):
                hosts += ([name] for name in neighbours if not is_controller(name))
            elif not SPARE.match(description) and not is_controller(description):
                has_secret = redact(description) != description
                hosts.append(description.split()[: 1 if has_secret else None])
    # A first word that has no number and that many ports share is a label, as in "server pve1".
    first_words = Counter(names[0] for names in hosts if names)
    generic_names = (f"n{index + 1}" for index in range(_GUESSED_NODES))
    found = []
    for first, *others in filter(None, hosts):
        if first.isalpha() and (first_words[first] > 2 or first_words[first] == len(hosts) > 1):
            numbered = (
                name for name in others if re.match(r"[A-Za-z].*\d", name) and not INTERFACE.match(name)
            )
            found.append(to_scenario_name(next(numbered, "")) or next(generic_names, ""))
        else:
            found.append(to_scenario_name(first))
    return [name for name in found if name and name not in devices]
