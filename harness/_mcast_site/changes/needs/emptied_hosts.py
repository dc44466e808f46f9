"""Find the hosts whose network file remains after a change, but is empty or no longer identifies them."""

from collections.abc import Collection, Mapping

from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.hosts.uplinks import is_host
from _mcast_site.ingest.load import Site


def emptied_hosts(
    old: Site, old_hosts: Mapping[str, Configuration], new: Site, new_hosts: Collection[str]
) -> dict[str, Configuration]:
    """Return the new configuration of each host of OLD whose file remains, but defines no interface.

    ``new_hosts`` names the hosts that have interfaces in ``new``, possibly in other files than before.
    """
    missing = {host.coverage.source: name for name, host in old_hosts.items() if name not in new_hosts}
    new_files = {file.name: file for file in new.files}
    emptied = {}
    for old_file in old.files:
        new_file = new_files.get(old_file.name)
        if new_file is None:
            continue
        for before, after in zip(old_file.configurations, new_file.configurations, strict=False):
            name = missing.get(before.coverage.source)
            if name and is_host(before) and not is_host(after) and not after.platform.profile:
                emptied[name] = after
    return emptied


def with_renumbered_nodes(
    old: Site,
    old_hosts: Mapping[str, Configuration],
    new: Site,
    new_hosts: Mapping[str, Configuration],
    nodes: Collection[str],
) -> dict[str, Configuration]:
    """Return ``new_hosts``, in which a node keeps its file even if that has lost the node's ring address.

    Only that address identifies a host whose name differs from the name of its node.
    """
    # A file with several configurations does not show which of them belongs to the node.
    old_names = {file.member.name: file.name for file in old.files if len(file.configurations) == 1}
    successors = {file.name: file.configurations[0] for file in new.files if len(file.configurations) == 1}
    names_by_source = {host.coverage.source: name for name, host in new_hosts.items()}
    hosts = dict(new_hosts)
    for node, before in old_hosts.items():
        if node not in nodes or node in new_hosts:
            continue
        after = successors.get(old_names.get(before.coverage.source, ""))
        if after is None or not is_host(after):
            continue
        own_name = names_by_source.get(after.coverage.source, "")
        if own_name not in nodes:
            hosts.pop(own_name, None)
            hosts[node] = after
    return hosts
