"""Compare the /etc/hosts of each host before and after a change.

The needs trace corosync's links with each node's own file. This module reports the other effects.
"""

from collections.abc import Iterator

from _mcast.assumptions import Assumption
from _mcast.config.cluster import ClusterNode
from _mcast.config.etc_hosts import HOSTS_FILE, HostsEntry, effective_entries
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.cluster_inputs.hosts_files import host_addresses
from _mcast_site.ingest.draft.progress import quote
from _mcast_site.ingest.edited_archives import unchanged_outputs
from _mcast_site.ingest.file_keys import file_key
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.model.names import match_device_name
from ..line_diff import Unverified

_ONE_SIDED = "only one version has the /etc/hosts of this host; add the file to the other version"


def name_findings(old: Site, new: Site) -> Iterator[Unverified | Assumption]:
    """Yield a finding for each changed name, unless it leads to the node that it stands for."""
    before, after = _hosts_files(old), _hosts_files(new)
    old_hosts, new_hosts = ({member.host for member in site.inputs.members} for site in (old, new))
    for key, member in (before | after).items():
        is_in_both_versions = key in before and key in after
        if not is_in_both_versions and member.host in old_hosts & new_hosts:
            yield Unverified(file=member.name, reason=_ONE_SIDED, is_new_file=key in after, needs_input=True)
        elif key in after:
            yield from _compare_files(before.get(key), member, old, new)


def _hosts_files(site: Site) -> dict[str, Member]:
    """Return the copies of /etc/hosts by the key that pairs their two versions."""
    members = [member for member in site.inputs.members if member.path == HOSTS_FILE]
    return {file_key(site, member.name): member for member in members}


def _compare_files(
    old: Member | None, new: Member, old_site: Site, site: Site
) -> Iterator[Unverified | Assumption]:
    """Yield at most one finding for each changed line. ``old`` is None for a new host."""
    before = {} if old is None else effective_entries(old.lines())
    after = effective_entries(new.lines())
    findings: dict[tuple[str, int], Unverified] = {}
    additions: dict[tuple[str, int], Unverified] = {}
    for key, entry in after.items():
        known = before.get(key)
        if known is not None and known.address == entry.address and entry.alternatives <= known.alternatives:
            continue
        place = new.name, entry.line
        if node := _node_with_name(entry.name, site):
            if doubt := _doubt_about_node(entry, node, old_site, site):
                findings[place] = _finding(new, entry, "added", doubt)
        elif key in before or _is_server(entry, site):
            reason = f"programs that use the name {entry.name} may reach another host"
            findings.setdefault(place, _finding(new, entry, "added", reason))
        elif old is not None:
            reason = f"{entry.name} is assumed to be a new name, or to have the same address in DNS"
            additions.setdefault(place, _finding(new, entry, "added", reason))

    for key, entry in before.items():
        if old is None or key in after:
            continue
        is_leaving_node = _node_with_name(entry.name, old_site) and not _node_with_name(entry.name, site)
        if not (is_leaving_node and site.cluster):
            reason = f"programs that use the name {entry.name} now depend on DNS"
            findings.setdefault((old.name, entry.line), _finding(old, entry, "removed", reason))
    yield from findings.values()
    yield from (finding.out_of_scope() for place, finding in additions.items() if place not in findings)


def _finding(file: Member, entry: HostsEntry, change: str, reason: str) -> Unverified:
    text = quote(f"{entry.address} {entry.name}")
    return Unverified(file=file.name, line=entry.line, change=change, text=text, reason=reason)


def _node_with_name(name: str, site: Site) -> ClusterNode | None:
    """Return the node that has a host name as its own name or as the address of a link."""
    for node in site.cluster.nodes if site.cluster else ():
        is_link_name = any(name == link_name for _, link_name in node.names_by_link)
        if is_link_name or match_device_name(name, [node.name or node.address]):
            return node
    return None


def _common_address(name: str, old: Site, new: Site) -> str | None:
    """Return the address of a name on all hosts of NEW, or None if the hosts may disagree.

    A lookup that was collected before the change is outdated if it only repeats the host's previous file.
    """
    outdated = set()
    unchanged = unchanged_outputs(old, new)
    for file in _hosts_files(old).values():
        previous = host_addresses([file]).get(name)
        for member in new.inputs.members:
            is_old_output = member.host == file.host and not member.path and member.name in unchanged
            if is_old_output and host_addresses([member]).get(name) == previous:
                outdated.add(member.name)
    return host_addresses(member for member in new.inputs.members if member.name not in outdated).get(name)


def _doubt_about_node(entry: HostsEntry, node: ClusterNode, old: Site, site: Site) -> str:
    """Return the reason why the new address of a name may not lead to its node, or an empty string."""
    title = node.name or node.address
    common = site.host_addresses.get(entry.name) or _common_address(entry.name, old, site)
    if common != str(entry.address):
        return f"the hosts may not all resolve {entry.name} to {entry.address}"
    configurations = {host.device.host: host for host in site.hosts}
    configuration = configurations.get(match_device_name(title, configurations))
    if configuration is not None and Host(name=title, device=configuration.device).find(entry.address):
        return ""
    named_links = dict(node.names_by_link)
    literals = [text for number, text in node.addresses if number not in named_links]
    if configuration is None and str(entry.address) in literals:
        return ""
    return f"the input does not show that {title} has the address {entry.address}"


def _is_server(entry: HostsEntry, site: Site) -> bool:
    """Return whether an entry names the server of the quorum device."""
    device = site.cluster.quorum.device if site.cluster else None
    return device is not None and device.host.lower() == entry.name
