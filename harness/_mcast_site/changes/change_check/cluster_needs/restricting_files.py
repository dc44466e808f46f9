"""Search the files that no check evaluates for settings that restrict what a change begins to use.

Such a file may be an access list, a list of listening addresses or a list of disabled modules. Its format is
unknown, so a hit withholds the pass but never fails the change.
"""

import re
from collections.abc import Iterator, Mapping, Sequence

from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.end_state.subnets import configured_nodes
from _mcast_site.ingest.address_references import (
    AddressRange,
    address_ranges,
    lines_matching,
    migration_network,
    setting_files,
)
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.service_files import etc_path
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.model.scripts.startup_lines import is_sysctl_file
from ..line_diff import EndangeredNeed
from ..needs_check import NeedsCheck
from .stale_references import searched_files

_MIGRATION = "migration"
_MODULES = {"bond": "bonding", "vlan": "8021q", "bridge": "bridge", "vxlan": "vxlan"}
"""The kernel module of each kind of interface."""
_DISABLED_MODULE = r"^\s*(?:blacklist|install)\s+{0}\b|blacklist=\S*\b{0}\b|^\s*alias\s+{0}\s+off"
_DISABLED_FAMILY = {
    "ipv4": r"AddressFamily\s+inet6",
    "ipv6": (
        r"AddressFamily\s+inet\b|net-pf-10\s+off|ipv6\W*=\W*(?:no|false|off)\b"
        r"|(?:ipv6.{0,40}disable|disable.?ipv6)(?!\w*\W*=\W*(?:0|no|false))"
    ),
}
_Endpoints = Mapping[tuple[str, str], Address]
"""The address with which a host takes part in a need, by the names of the need and the host."""
_Moves = Mapping[tuple[Address, Address], Sequence[str]]
"""The names of the needs that move from one address to another."""


def restriction_findings(needs: NeedsCheck, old: Site, new: Site) -> Iterator[EndangeredNeed]:
    """Yield the lines that distinguish the old and the new address of a need, or disable a new protocol."""
    before, after = _endpoints(needs.before, old), _endpoints(needs.after, new)
    if moves := _moves(before, after):
        for member in searched_files(new):
            yield from _unequal_treatment(member, moves)
    for host in configured_nodes(needs.new):
        earlier = needs.old.hosts.get(host.name)
        added = _configured_protocols(host) - (_configured_protocols(earlier) if earlier else set())
        added |= _used_protocols(host.name, needs.after, after) - _used_protocols(
            host.name, needs.before, before
        )
        if added:
            members = searched_files(new, host.name)
            for protocol in sorted(added):
                yield from _disabling_lines(protocol, members)


def _endpoints(assessment: Assessment, site: Site) -> _Endpoints:
    endpoints = {}
    for need in assessment.catalogue:
        for connection in need.connections:
            endpoints[need.name, connection.receiver] = connection.destination
    if assessment.state.setting.is_proxmox:
        network = next(filter(None, map(migration_network, setting_files(site.inputs))), None)
        for host in configured_nodes(assessment.state):
            in_network = (own.value.ip for own in host.addresses if network and own.value.ip in network)
            if address := next(in_network, assessment.state.management_address(host.name)):
                endpoints[_MIGRATION, host.name] = address
    return endpoints


def _moves(before: _Endpoints, after: _Endpoints) -> _Moves:
    """Return the needs that move. A new corosync link is compared with the first link."""
    moves: dict[tuple[Address, Address], list[str]] = {}
    for (need, host), address in after.items():
        earlier = before.get((need, host))
        if earlier is None and need.startswith("link"):
            earlier = before.get(("link0", host))
        if earlier is not None and earlier != address:
            moves.setdefault((earlier, address), []).append(need)
    return moves


def _unequal_treatment(member: Member, moves: _Moves) -> Iterator[EndangeredNeed]:
    """Yield the first setting of a file that covers only one of the two addresses of a need."""
    ranges = address_ranges(member)
    if not ranges:
        return
    for (old, new), names in moves.items():
        with_old, with_new = _settings_covering(old, ranges), _settings_covering(new, ranges)
        if with_old.keys() == with_new.keys():
            continue
        only_old = [line for context, line in with_old.items() if context not in with_new]
        only_new = [line for context, line in with_new.items() if context not in with_old]
        covered, other = (old, new) if only_old else (new, old)
        reason = (
            f"this line covers {covered} but not {other}, and the change uses {new} for {', '.join(names)}"
        )
        line = min(only_old or only_new)
        yield EndangeredNeed(
            file=member.name,
            line=line,
            reason=reason,
            remedy="add the missing address or subnet",
            needs_input=True,
        )
        return


def _settings_covering(address: Address, ranges: Sequence[AddressRange]) -> dict[str, int]:
    """Return a line for each kind of setting that covers an address. "allow" and "deny" are two kinds."""
    return {entry.context: entry.line for entry in reversed(ranges) if entry.covers(address)}


def _configured_protocols(host: Host) -> set[str]:
    kinds = {interface.kind for interface in host.device.network.interfaces.values()}
    families = {f"ipv{address.value.version}" for address in host.addresses}
    return families | {module for kind, module in _MODULES.items() if kind in kinds}


def _used_protocols(node: str, assessment: Assessment, endpoints: _Endpoints) -> set[str]:
    protocols = {f"ipv{address.version}" for (_, host), address in endpoints.items() if host == node}
    if config := assessment.state.running.get(node):
        protocols.update(link.transport for link in config.knet.links)
    return protocols


def _disabling_lines(protocol: str, members: Sequence[Member]) -> Iterator[EndangeredNeed]:
    patterns = [_DISABLED_MODULE.format(re.escape(protocol))]
    if protocol in _DISABLED_FAMILY:
        patterns.append(_DISABLED_FAMILY[protocol])
    pattern = re.compile("|".join(patterns), re.IGNORECASE | re.MULTILINE)
    for member in members:
        if is_sysctl_file(etc_path(member)):
            continue  # The needs evaluate these files in their order.
        for line in lines_matching(member, pattern)[:1]:
            reason = f"this line may disable {protocol}, which the change begins to use"
            remedy = f"enable {protocol} in an earlier change"
            yield EndangeredNeed(file=member.name, line=line, reason=reason, remedy=remedy, needs_input=True)
