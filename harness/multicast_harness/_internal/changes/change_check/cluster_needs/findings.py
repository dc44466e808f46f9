"""Combine the findings about the changed lines with those about the needs of the cluster."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from multicast_harness._internal.assumptions import AssumptionCode
from multicast_harness._internal.changes.needs.crossings import traced_routes
from multicast_harness._internal.changes.needs.end_state.host_behaviour import (
    reload_assumptions,
    tolerated_mtu_races,
)
from multicast_harness._internal.changes.needs.end_state.limits import limit_assumptions
from multicast_harness._internal.changes.needs.end_state.results import gateway_need, subnet_routes
from multicast_harness._internal.changes.needs.end_state.subnets import configured_nodes
from multicast_harness._internal.changes.needs.start_state.start_comparison import start_mismatches
from multicast_harness._internal.ingest.cluster_inputs import cluster_differences
from multicast_harness._internal.ingest.configs.base.likely_mistakes import correction_for
from multicast_harness._internal.ingest.load import Site
from ..line_diff import EndangeredNeed, FaultyLine, SettingChange, Unverified
from ..losses import ReplacedGateway
from ..needs_check import NeedOptions, NeedsCheck, flooding_doubts
from ..pairing import DevicePair
from .deliberate_moves import DeliberateMoves, Finding
from .dependencies import LineDependencies
from .evaluated_files import revise_files
from .guests import GuestCheck
from .host_services import service_findings
from .migration import revise_migration
from .node_settings import closed_cluster_ports, node_faults, renamed_nodes
from .quorum_device import leftover_two_node, lost_tolerance, new_server_lines
from .replication import replication_findings
from .shared_resources import resource_findings
from .stale_references import stale_references
from .storage_servers import StorageCheck
from .switch_guards import sufficient_limit_lines
from .uncertain_paths import path_doubts
from .vxlan_zones import tunnel_findings


def revise_with_needs(
    findings: Sequence[Finding],
    needs: NeedsCheck,
    sites: tuple[Site, Site],
    hosts: Sequence[DevicePair],
    options: NeedOptions,
) -> list[Finding]:
    """Return the findings without the losses that the needs show to be deliberate, and with their doubts.

    ``sites`` holds OLD and NEW, and ``hosts`` the two versions of each file that does not configure a switch.
    """
    cluster_changes: list[SettingChange] = []
    for pair in hosts:
        if pair.new.device.cluster:
            cluster_changes += pair.changes
    revised = list(DeliberateMoves(needs, sites, cluster_changes).revise(findings))
    revised = list(_revise_port_security(revised, needs))
    revised = list(_revise_mtu_races(revised, needs))
    revised = [_with_gateway_code(finding, needs) for finding in revised]
    revised = [_with_correction(finding) for finding in revised]
    evaluated = new_server_lines(needs, cluster_changes) | _files_of_leaving_nodes(needs, sites[0])
    revised = [finding for finding in revised if _place(finding) not in evaluated]
    revised += list(needs.uncertain_needs(revised))
    revised += StorageCheck(needs, *sites).findings()
    guests = GuestCheck(needs, *sites)
    revised += guests.findings()
    revised += guests.filter_assumptions(findings)
    revised += path_doubts(needs, sites[1])
    if options.simulates_networks:  # An intermediate state of a rollout may contain old addresses.
        revised += stale_references(needs, sites[1])
        revised += replication_findings(needs, *sites)
        revised += leftover_two_node(needs)
        revised += resource_findings(needs, *sites)
    revised += service_findings(needs, *sites)
    revised += tunnel_findings(needs, *sites)
    revised += renamed_nodes(needs, *sites)
    revised += node_faults(needs)
    revised += needs.listed_faults()
    revised += needs.tracking_assumptions()
    revised += limit_assumptions(needs.before, needs.after, needs.source)
    # An address may be idle in OLD, so the paths within the subnets prove nothing about the other needs.
    for trace in (traced_routes, subnet_routes):
        dependencies = LineDependencies((needs.old, needs.new), sites, needs.cablings.possible_ports, trace)
        revised += dependencies.doubts([needs.new])
    revised += flooding_doubts(needs.old, [needs.new], needs.source)
    if options.checks_order:
        old_site, _ = sites
        # No step of a rehearsal installs these files, so they remain doubts there.
        revised = list(revise_files(revised, needs, *sites))
        revised = list(revise_migration(revised, needs, sites))
        revised += _outdated_copies(needs, *sites)
        revised += lost_tolerance(needs)
        revised += closed_cluster_ports(needs)
        revised += needs.precautions()
        revised += reload_assumptions(needs.before, needs.after, needs.source)
        revised += start_mismatches(needs.before, old_site, keeps_connections=needs.comparison.keeps_quorum)
    return revised


def _outdated_copies(needs: NeedsCheck, old_site: Site, new_site: Site) -> Iterator[FaultyLine]:
    """Yield the members whose corosync.conf falls behind that of another member."""
    if any(cluster_differences(old_site.files)):
        return
    copies = [file for file in new_site.files if file.member.host in needs.new.running]
    versions = {file.member: file.cluster.version or 0 for file in copies if file.cluster}
    latest = max(versions.values(), default=0)
    for member, version in versions.items():
        if 0 < version < latest:
            reason = f"{member.host} has config_version {version} instead of {latest}, so it cannot rejoin"
            yield FaultyLine(file=member.name, reason=f"{reason}; give all nodes the same file")


def _files_of_leaving_nodes(needs: NeedsCheck, old_site: Site) -> set[tuple[str, int]]:
    """Return the places of the findings about whole files of the nodes that leave the cluster."""
    leaving = needs.old.running.keys() - needs.new.running.keys()
    places = set()
    for file in old_site.files:
        # Apart from corosync.conf, a file in /etc/pve may be the only copy of a setting of the cluster.
        is_shared = file.member.path.startswith("/etc/pve/") and file.cluster is None
        if file.member.host in leaving and not is_shared:
            places.add((str(file.path), 0))
    return places


def _place(finding: Finding) -> tuple[str, int] | None:
    return (finding.file, finding.line) if isinstance(finding, Unverified) else None


def _revise_port_security(findings: Sequence[Finding], needs: NeedsCheck) -> Iterator[Finding]:
    sufficient = sufficient_limit_lines(needs.new) if findings else set()
    for finding in findings:
        if isinstance(finding, Unverified) and _place(finding) in sufficient:
            reason = "the card on this port is assumed to send only from its own MAC address"
            yield replace(finding, reason=reason).out_of_scope()
        else:
            yield finding


def _revise_mtu_races(findings: Sequence[Finding], needs: NeedsCheck) -> Iterator[Finding]:
    codes = {finding.code for finding in findings if isinstance(finding, Unverified)}
    tolerated = tolerated_mtu_races(needs.before, needs.after) if AssumptionCode.HOST_MTU in codes else set()
    for finding in findings:
        if isinstance(finding, Unverified) and (finding.file, finding.reason) in tolerated:
            yield replace(
                finding, reason=f"{finding.reason}; the needs are met with both MTUs"
            ).out_of_scope()
        else:
            yield finding


def _with_gateway_code(finding: Finding, needs: NeedsCheck) -> Finding:
    """Let one code accept both a new gateway outside the input and the lines that select it."""
    if not isinstance(finding, ReplacedGateway):
        return finding
    unknown = {
        change.latest.name
        for change in needs.comparison.changes
        if change.before is None and not change.is_certain
    }
    for host in configured_nodes(needs.new):
        if host.configuration and host.configuration.ledger.source == finding.host_file:
            old_routes = needs.old.hosts.get(host.name, host).routes
            added = {route.gateway for route in host.routes} - {route.gateway for route in old_routes}
            if added and all(ip and gateway_need(ip).name in unknown for ip in added):
                return replace(finding, code=AssumptionCode.GATEWAY_PLACEMENT)
    return finding


def _with_correction(finding: Finding) -> Finding:
    """Advise the correction of an added line that is probably a mistake, instead of its acceptance."""
    if (
        type(finding) is Unverified
        and finding.change == "added"
        and (remedy := correction_for(finding.reason))
    ):
        return EndangeredNeed.instead_of(finding, remedy)
    return finding
