"""Evaluate a change that selects another network for the migrations of Proxmox VE."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from ipaddress import IPv4Network

from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.crossings import traced_routes
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.flows import parse_named_flow
from _mcast_site.ingest.address_references import new_migration_network
from _mcast_site.ingest.load import Site
from ..line_diff import FaultyLine, Unverified
from ..losses import Finding
from ..needs_check import NeedsCheck
from ..pairing import pair_files
from .deliberate_moves import Revision
from .dependencies import LineDependencies


def revise_migration(
    findings: Sequence[Finding], needs: NeedsCheck, sites: tuple[Site, Site]
) -> Iterator[Finding | Revision]:
    """Yield the doubts about a new migration network in place of its unevaluated file."""
    old, new = sites
    networks = {}
    for before, after in pair_files(old.files, new.files):
        earlier = before.member if before else None
        if after and (network := new_migration_network(earlier, after.member)):
            networks[str(after.path)] = network
    for finding in findings:
        if isinstance(finding, Unverified) and finding.file in networks:
            yield from _doubts(finding, networks[finding.file], needs, sites)
            yield Revision(finding)


def _doubts(
    finding: Unverified, network: IPv4Network, needs: NeedsCheck, sites: tuple[Site, Site]
) -> Iterator[Finding]:
    """Yield the reasons why the nodes may not reach each other with SSH in a network."""
    for node in needs.new.running:
        addresses = [address for address in needs.new.hosts[node].addresses if address.value.ip in network]
        if len(addresses) != 1:
            host = needs.new.hosts[node]
            kind = FaultyLine if host.configuration and not host.has_unknown_address else Unverified
            reason = f"{node} needs exactly one address in the migration network {network}"
            yield kind(file=finding.file, reason=reason)
            return
    setting = needs.new.setting
    flows = (*setting.flows, parse_named_flow(f"tcp:{network}:22"))
    state = replace(needs.new, setting=replace(setting, flows=flows))
    for name, need in Assessment(state).needs.items():
        if name not in needs.after.needs and need.health is not Health.HEALTHY:
            kind = FaultyLine if need.health is Health.BROKEN and not need.is_guess else Unverified
            yield kind(
                file=finding.file, reason=f"SSH in the migration network is {need.health}: {need.reason}"
            )
    dependencies = LineDependencies((needs.old, state), sites, needs.cablings.possible_ports, traced_routes)
    yield from dependencies.doubts([state])
