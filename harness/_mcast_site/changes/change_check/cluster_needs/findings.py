"""Combine the findings about the changed lines with those about the needs of the cluster."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.catalogue import QUORUM
from _mcast_site.changes.needs.crossings import traced_routes
from _mcast_site.changes.needs.end_state.host_behaviour import reload_assumptions, tolerated_mtu_races
from _mcast_site.changes.needs.end_state.limits import limit_assumptions
from _mcast_site.changes.needs.end_state.results import gateway_need, subnet_routes
from _mcast_site.changes.needs.end_state.subnets import configured_nodes
from _mcast_site.changes.needs.filters.omitted_rules import corosync_traffic, needed_traffic, unselected_rules
from _mcast_site.changes.needs.start_state.start_comparison import start_mismatches
from _mcast_site.ingest.cluster_inputs.config_copies import cluster_differences
from _mcast_site.ingest.draft.firewall.node_rules import link_layer_doubts
from _mcast_site.ingest.load import Site
from ..hosts.alternative_names import alternative_name_assumptions
from ..line_diff import FaultyLine, SettingChange, ToolDependence, UninstalledFile, Unverified
from ..losses import Finding, ReplacedGateway
from ..needs_check import CheckScope, NeedsCheck, flooding_doubts
from ..pairing import DevicePair
from .absent_peers import absent_peer_doubts
from .deliberate_moves import DeliberateMoves, Revision
from .dependencies import LineDependencies
from .evaluated_files import revise_files
from .guests import GuestCheck
from .host_services import service_findings
from .migration import revise_migration
from .node_files import files_of_leaving_nodes
from .node_settings import closed_cluster_ports, node_faults, renamed_nodes
from .quorum_device import leftover_two_node, lost_tolerance, new_server_lines
from .replication import replication_findings
from .restricting_files import restriction_findings
from .shared_resources import resource_findings
from .stale_references import stale_references
from .storage_servers import StorageCheck
from .switch_guards import sufficient_limit_lines
from .uncertain_paths import path_doubts
from .untraced_servers import untraced_server_doubts
from .vxlan_zones import tunnel_findings


class CheckedChange(NamedTuple):
    """The input of every check. ``findings`` are those about the changed lines, before any revision.

    ``sites`` holds OLD and NEW, and ``hosts`` the two versions of each file that does not configure a switch.
    """

    findings: Sequence[Finding]
    needs: NeedsCheck
    sites: tuple[Site, Site]
    hosts: Sequence[DevicePair]


class _Check(NamedTuple):
    """A row of ``CHECKS``. It runs within ``scope``."""

    scope: CheckScope
    run: Callable[[CheckedChange], Iterable[Finding | Revision]]
    is_installed: bool = True
    """Whether the steps of a rehearsal install the files whose doubts the check withdraws."""


def run_checks(change: CheckedChange, scope: CheckScope) -> list[Finding]:
    """Return the revised findings about the changed lines, and the findings of the checks in a scope.

    No check receives the results of another, so the order of the checks affects only that of the findings.
    """
    added: list[Finding] = []
    replacements: dict[Finding, list[Finding | None]] = {}
    for check in CHECKS:
        if check.scope not in scope:
            continue
        lacks_step = CheckScope.INSTALLATION in scope and not check.is_installed
        for result in check.run(change):
            if not isinstance(result, Revision):
                added.append(result)
            elif lacks_step and isinstance(result.finding, Unverified):
                replacements.setdefault(result.finding, []).append(UninstalledFile(file=result.finding.file))
            else:
                replacements.setdefault(result.finding, []).append(result.replacement)
    revised: list[Finding] = []
    for finding in change.findings:
        revised += _most_conclusive(replacements.get(finding, [finding]))
    return [*revised, *change.needs.uncertain_needs(revised), *added]


def _most_conclusive(replacements: Sequence[Finding | None]) -> Sequence[Finding]:
    """Combine the revisions of one finding. A check that settles it overrules those that only restate it."""
    if None in replacements:
        return []
    assumptions = [finding for finding in replacements if isinstance(finding, Assumption)]
    return assumptions or list(filter(None, replacements))


def _deliberate_changes(change: CheckedChange) -> Iterator[Revision]:
    """Revise the findings about moved addresses, a new quorum device and the nodes that leave."""
    needs = change.needs
    cluster_changes: list[SettingChange] = []
    for pair in change.hosts:
        if pair.new.device.cluster:
            cluster_changes += pair.changes
    yield from DeliberateMoves(needs, change.sites, cluster_changes).revisions(change.findings)
    evaluated = new_server_lines(needs, cluster_changes)
    evaluated |= {(name, 0) for name in files_of_leaving_nodes(needs, change.sites[0])}
    yield from (Revision(finding) for finding in change.findings if _place(finding) in evaluated)


def _guest_findings(change: CheckedChange) -> Iterator[Finding]:
    guests = GuestCheck(change.needs, *change.sites)
    yield from guests.findings()
    yield from guests.filter_assumptions(change.findings)


def _untested_paths(change: CheckedChange) -> Iterator[Finding]:
    needs = change.needs
    yield from limit_assumptions(needs.before, needs.after, needs.source)
    # An address may be idle in OLD, so the paths within the subnets prove nothing about the other needs.
    for trace in (traced_routes, subnet_routes):
        lines = LineDependencies((needs.old, needs.new), change.sites, needs.cablings.possible_ports, trace)
        yield from lines.doubts([needs.new])
    yield from flooding_doubts(needs.old, [needs.new], needs.source)


def _rollout_findings(change: CheckedChange) -> Iterator[Finding]:
    needs, (old_site, _) = change.needs, change.sites
    yield from needs.precautions()
    yield from reload_assumptions(needs.before, needs.after, needs.source)
    yield from start_mismatches(needs.before, old_site, keeps_connections=needs.comparison.keeps_quorum)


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
            yield FaultyLine(file=member.name, reason=f"{reason}; give all nodes the same file", need=QUORUM)


def _place(finding: Finding) -> tuple[str, int] | None:
    return (finding.file, finding.line) if isinstance(finding, Unverified) else None


def _revise_port_security(change: CheckedChange) -> Iterator[Revision]:
    sufficient = sufficient_limit_lines(change.needs.new) if change.findings else set()
    for finding in change.findings:
        if isinstance(finding, Unverified) and _place(finding) in sufficient:
            reason = "the card on this port is assumed to send only from its own MAC address"
            yield Revision(finding, replace(finding, reason=reason).out_of_scope())


def _revise_mtu_races(change: CheckedChange) -> Iterator[Revision]:
    doubts = [finding for finding in change.findings if isinstance(finding, ToolDependence)]
    races = [doubt for doubt in doubts if doubt.code is AssumptionCode.HOST_MTU]
    tolerated = tolerated_mtu_races(change.needs.before, change.needs.after) if races else set()
    for race in races:
        if (race.file, race.interface) in tolerated:
            reason = f"{race.reason}; the needs are met with both MTUs"
            yield Revision(race, replace(race, reason=reason).out_of_scope())


def _revise_gateways(change: CheckedChange) -> Iterator[Revision]:
    for finding in change.findings:
        if isinstance(finding, ReplacedGateway):
            yield Revision(finding, _with_gateway_code(finding, change.needs))


def _with_gateway_code(finding: ReplacedGateway, needs: NeedsCheck) -> Finding:
    """Let one code accept both a new gateway outside the input and the lines that select it."""
    unknown = {
        change.latest.name
        for change in needs.comparison.changes
        if change.before is None and not change.is_certain
    }
    for host in configured_nodes(needs.new):
        if host.configuration and host.configuration.coverage.source == finding.host_file:
            old_routes = needs.old.hosts.get(host.name, host).routes
            added = {route.gateway for route in host.routes} - {route.gateway for route in old_routes}
            if added and all(ip and gateway_need(ip).name in unknown for ip in added):
                return replace(finding, code=AssumptionCode.GATEWAY_PLACEMENT)
    return finding


def _unevaluated_rules(needs: NeedsCheck, new: Site) -> Iterator[Unverified]:
    """Yield the unevaluated rules that only NEW may match, or all that it may match if it must be healthy."""
    traced = [table for files in needs.new.firewalls.values() if files for table in files.tables]
    searches: list[Callable[[Assessment], Iterable[Assumption]]] = [partial(unselected_rules, new)]
    if new.evidence.rules:
        matching = partial(link_layer_doubts, new.evidence.rules, traced)
        searches.append(lambda assessment: matching(corosync_traffic(assessment)))
        searches.append(lambda assessment: matching(needed_traffic(assessment)))
    untested = []
    for search in searches:
        tested = [] if needs.requires_healthy else list(search(needs.before))
        untested += [rule for rule in search(needs.after) if rule not in tested]
    for rule in dict.fromkeys(untested):
        yield Unverified(file=rule.file, line=rule.line, text=rule.text, reason=rule.reason, needs_input=True)


_EVERY_STATE, _END_STATE, _ORDER = CheckScope.EVERY_STATE, CheckScope.END_STATE, CheckScope.ORDER
CHECKS = (
    _Check(_EVERY_STATE, _deliberate_changes),
    _Check(_EVERY_STATE, _revise_port_security),
    _Check(_EVERY_STATE, _revise_mtu_races),
    _Check(_EVERY_STATE, _revise_gateways),
    _Check(
        _END_STATE,
        lambda change: revise_files(change.findings, change.needs, *change.sites),
        is_installed=False,
    ),
    _Check(
        _END_STATE,
        lambda change: revise_migration(change.findings, change.needs, change.sites),
        is_installed=False,
    ),
    _Check(_EVERY_STATE, lambda change: StorageCheck(change.needs, *change.sites).findings()),
    _Check(_EVERY_STATE, _guest_findings),
    _Check(_EVERY_STATE, lambda change: path_doubts(change.needs, change.sites[1])),
    _Check(_EVERY_STATE, lambda change: absent_peer_doubts(change.needs)),
    _Check(_EVERY_STATE, lambda change: untraced_server_doubts(change.needs, change.sites[1], change.hosts)),
    _Check(_END_STATE, lambda change: stale_references(change.needs, change.sites[1])),
    _Check(_END_STATE, lambda change: restriction_findings(change.needs, *change.sites)),
    _Check(_END_STATE, lambda change: alternative_name_assumptions(change.needs.new)),
    _Check(_END_STATE, lambda change: replication_findings(change.needs, *change.sites)),
    _Check(_END_STATE, lambda change: leftover_two_node(change.needs)),
    _Check(_END_STATE, lambda change: resource_findings(change.needs, *change.sites)),
    _Check(_EVERY_STATE, lambda change: service_findings(change.needs, *change.sites)),
    _Check(_EVERY_STATE, lambda change: tunnel_findings(change.needs, *change.sites)),
    _Check(_EVERY_STATE, lambda change: renamed_nodes(change.needs, *change.sites)),
    _Check(_EVERY_STATE, lambda change: node_faults(change.needs)),
    _Check(_EVERY_STATE, lambda change: change.needs.tracking_assumptions()),
    _Check(_EVERY_STATE, _untested_paths),
    _Check(_END_STATE, lambda change: _unevaluated_rules(change.needs, change.sites[1])),
    _Check(_END_STATE, lambda change: _outdated_copies(change.needs, *change.sites)),
    _Check(_END_STATE, lambda change: lost_tolerance(change.needs)),
    _Check(_END_STATE, lambda change: closed_cluster_ports(change.needs)),
    _Check(_ORDER, _rollout_findings),
)
