"""Resolve the host names in a cluster's node list with each node's own /etc/hosts.

A node without that file is assumed to resolve each name to the address that the named node uses.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace

from _mcast.assumptions import AssumptionCode
from _mcast.config.cluster import ClusterConfig, ClusterNode
from _mcast.config.etc_hosts import HOSTS_FILE, HostsEntry, effective_entries
from _mcast.scenario.sections.tools import CorosyncUse
from ..types.tool_use import Use
from .cluster_links import find_interface, match_nodes
from .corosync_fields import CorosyncFields, ResolvedName

_Resolver = Mapping[tuple[str, int], HostsEntry]


def _resolvers(use: Use[CorosyncUse]) -> dict[str, _Resolver]:
    """Return the entries of /etc/hosts for each interface whose node has that file."""
    texts = {host.owner: text for host in use.devices for path, text in host.files if path == HOSTS_FILE}
    entries = {owner: effective_entries(text.splitlines()) for owner, text in texts.items()}
    return {host.name: entries[host.owner] for host in use.devices if host.owner in entries}


def with_addresses(use: Use[CorosyncUse], entries: Mapping[str, ClusterNode]) -> dict[str, ClusterNode]:
    """Replace each name with an address of its node that an /etc/hosts lists, the node's own file first."""
    resolvers = _resolvers(use)
    owners = {device.name: device.owner for device in use.devices}
    resolved = {}
    for host, node in entries.items():
        own = tuple(device for device in use.devices if device.owner == owners.get(host))
        listed = [entry for file in (resolvers.get(host, {}), *resolvers.values()) for entry in file.values()]
        links = dict(node.links)
        for number, name in node.names_by_link:
            addresses = (str(entry.address) for entry in listed if entry.name == name)
            links[number] = next((address for address in addresses if find_interface(own, address)), name)
        resolved[host] = replace(node, links=tuple(links.items())) if resolvers else node
    return resolved


def resolve_ring_names(
    use: Use[CorosyncUse], cluster: CorosyncFields, configs: Mapping[str, ClusterConfig | None]
) -> Iterator[ResolvedName]:
    """Yield each name that a node finds in its /etc/hosts. ``configs`` holds each node's configuration."""
    devices = {device.name: device for device in use.devices}
    links = {link.number: link for link in cluster.knet.links}
    for host, resolver in _resolvers(use).items():
        for node, entry in match_nodes(use, configs.get(host), cluster.hosts).items():
            for number, name in entry.names_by_link:
                interfaces = cluster.endpoints(links[number]) if number in links else ()
                interface = devices.get(dict(zip(cluster.hosts, interfaces, strict=False)).get(node, ""))
                if interface is None:
                    continue
                planned = interface.address if cluster.version == 4 else interface.address6
                found = [resolver[name, version] for version in (4, 6) if (name, version) in resolver]
                if planned is not None and [item.address.version for item in found] == [cluster.version]:
                    yield ResolvedName(
                        host=host,
                        node=node,
                        link=number,
                        name=name,
                        address=found[0].address,
                        planned=planned,
                        is_ambiguous=bool(found[0].alternatives),
                    )
                elif host not in dict(cluster.file_ids):
                    problem = "has addresses of another IP version" if found else "has no entry"
                    reason = f"{HOSTS_FILE} of {host} {problem} for {name}, so {planned} is assumed"
                    use.errors.assume(
                        ("traffic", cluster.name, "config"), AssumptionCode.CLUSTER_SETTING, reason
                    )
