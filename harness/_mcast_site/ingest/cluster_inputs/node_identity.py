"""Matches the entries of the cluster's node list with the collected hosts.

An entry need not have a name, and its addresses can be host names. It is named by the first rule that fits:

1. It keeps the name that the cluster configuration specifies.
2. If its first address is a host name that resolves, that host name becomes its name.
3. If exactly one host has its first address, it takes the name of that host.

Otherwise, it stays unnamed. A host belongs to the node with the same name, with or without a domain. Only a
host without such a node is matched by address, because a wrong address may be the fault under investigation.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from _mcast.config.cluster import ClusterConfig, ClusterNode
from _mcast_site.model.names import match_device_name
from ..configs.read import Configuration
from ..draft.hosts.uplinks import uplink_at


def identify_nodes(
    cluster: ClusterConfig, hosts: Sequence[Configuration], addresses: Mapping[str, str]
) -> ClusterConfig:
    """Resolve the nodes' link addresses, and name the unnamed nodes.

    ``addresses`` maps lower-case host names to IP addresses.
    """
    nodes = []
    for node in cluster.nodes:
        address = _resolve(node.address, addresses)
        links = tuple((number, _resolve(text, addresses)) for number, text in node.links)
        name = _node_name(node, address, hosts)
        nodes.append(replace(node, name=name, address=address, links=links, link_names=node.names_by_link))
    return replace(cluster, nodes=tuple(nodes))


def node_aliases(cluster: ClusterConfig, hosts: Sequence[Configuration]) -> Iterator[tuple[str, str]]:
    """Yield the host name and the node name of each host that has a different name in the node list."""
    names = [node.name for node in cluster.nodes if node.name]
    taken = {match_device_name(host.device.host, names) for host in hosts}
    free_nodes = [node for node in cluster.nodes if node.name and node.name not in taken]
    for host in hosts:
        if match_device_name(host.device.host, names):
            continue
        for node in free_nodes:
            if _has_address(host, node.address):
                yield host.device.host, node.name
                break


def link_addresses(node: ClusterNode) -> list[str]:
    """Return the first address of a node and those of its links. This excludes the ``altname`` of cman."""
    return [node.address, *dict(node.links).values()]


def _resolve(text: str, addresses: Mapping[str, str]) -> str:
    return addresses.get(text.lower(), text)


def _node_name(node: ClusterNode, resolved_address: str, hosts: Sequence[Configuration]) -> str:
    if node.name:
        return node.name
    if resolved_address != node.address:
        return node.address
    owners = [host.device.host for host in hosts if _has_address(host, resolved_address)]
    return owners[0] if len(owners) == 1 else ""


def _has_address(host: Configuration, address: str) -> bool:
    return uplink_at([host], address) is not None
