"""Reject a network that is too large before its groups of devices are expanded, which would take minutes."""

from collections import Counter
from collections.abc import Iterator
from ipaddress import IPv4Interface, IPv4Network

from _mcast.scenario.sections.network import MAX_NODES, Network, Nodes
from _mcast.scenario.sections.nics import Nic
from _mcast.scenario.sections.switches import MAX_PORTS, MAX_SWITCHES


def find_exceeded_limits(network: Network) -> Iterator[tuple[str, str]]:
    """Yield the section and the error message for each limit that a network certainly exceeds."""
    nodes = sum(entry.count or 1 for entry in network.nodes.values())
    interfaces = sum(count for count, _ in _interfaces(network))
    if nodes > MAX_NODES:
        yield "nodes", f"too many nodes: got {nodes}, but the maximum is {MAX_NODES}"
    elif interfaces > MAX_NODES:
        yield "nodes", f"too many interfaces on nodes: got {interfaces}, but the maximum is {MAX_NODES}"
    devices = (*network.switches.values(), *network.bridges.values())
    # With named ports, only the VLANs in use count. They are checked once they are known.
    switches = sum((each.count or 1) * (1 if each.ports else len(each.vlans or (None,))) for each in devices)
    if switches > MAX_SWITCHES:
        problem = f"too many switches: got {switches} (each VLAN counts as a switch)"
        yield "switches" if network.switches else "bridges", f"{problem}, but the maximum is {MAX_SWITCHES}"
    elif interfaces <= MAX_NODES:
        for switch, links in _count_node_links(network).most_common(1):
            if links > MAX_PORTS:
                problem = f"{switch} has at least {links} links to nodes"
                yield "nodes", f"{problem}, but a switch can have at most {MAX_PORTS} ports"
    if MAX_PORTS < interfaces <= MAX_NODES:  # a smaller network soon gets a more specific error
        for subnet, addresses in _count_addresses(network).items():
            if addresses > subnet.num_addresses:
                yield "nodes", f"the subnet {subnet} is too small for {addresses} interfaces"


def _count_addresses(network: Network) -> Counter[IPv4Network]:
    """Return a lower bound for the number of node addresses in each subnet."""
    addresses: Counter[IPv4Network] = Counter()
    for count, interface in _interfaces(network):
        if isinstance(interface.address, IPv4Interface):
            addresses[interface.address.network] += count
        elif interface.address is None:
            addresses[network.subnet] += count
    return addresses


def _count_node_links(network: Network) -> Counter[str]:
    """Return a lower bound for the number of links from nodes to each switch."""
    sizes = {name: each.count for name, each in (network.switches | network.bridges).items() if each.count}
    links: Counter[str] = Counter()
    for count, places in _attachments(network):
        names = [place.partition(":")[0] for place in places]
        share = count // max(sum(sizes.get(name, 1) for name in names), 1)
        for name in names:
            links[name] += share
    for group, size in sizes.items():
        share = links.pop(group, 0)
        for number in range(1, size + 1):
            links[f"{group}{number}"] += share
    return links


def _attachments(network: Network) -> Iterator[tuple[int, tuple[str, ...]]]:
    """Yield each number of links with the switches to which they are assigned in turn."""
    for count, interface in _interfaces(network):
        yield count, interface.on
        if interface.bond:
            for member in interface.bond.on:
                yield count, (member,)


def _interfaces(network: Network) -> Iterator[tuple[int, Nodes | Nic]]:
    """Yield the definition of each interface with the number of nodes that have it."""
    for nodes in network.nodes.values():
        for interface in nodes.nics.values() if nodes.nics else (nodes,):
            yield nodes.count or 1, interface
