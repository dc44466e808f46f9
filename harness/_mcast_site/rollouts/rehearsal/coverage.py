"""Decide which parts of a change a rehearsal applies, and report the others."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.corosync_keys import ChangeEffect, Trait, has_trait
from _mcast.net.wire.membership import Address
from _mcast.plan.types.fencing import FencingKind, FencingPolicy
from _mcast_site.changes.change_check.check_result import CheckResult
from _mcast_site.changes.change_check.cluster_check import change_effect
from _mcast_site.changes.change_check.line_diff import SettingChange, Unverified, changed_settings
from _mcast_site.changes.change_check.losses import PossibleLoss
from _mcast_site.changes.needs.catalogue import list_needs
from _mcast_site.changes.needs.cluster_versions import has_redundant_ring
from _mcast_site.changes.needs.crossings import traced_routes
from _mcast_site.changes.needs.evidence import has_settled_hooks
from _mcast_site.changes.needs.state import SiteState, link_addresses
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.cluster_inputs.config_copies import cluster_differences
from _mcast_site.ingest.configs.base.line_rules import Impact
from _mcast_site.ingest.configs.linux.cluster import clause_key
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.hosts import Host
from ..procedures.ordering.steps import StepAction, StepTransition
from ..procedures.ordering.transients import restarts_link
from .firewall_coverage import untracking_lines
from .host_coverage import (
    applied_changes,
    is_applied_live,
    live_places,
    runs_ignored_tree,
    unsupported_interfaces,
)
from .switch_coverage import Place, partly_applied_lines, path_lines, traffic_lines

_FAILURE_SETTINGS = frozenset({ChangeEffect.FAILOVER, ChangeEffect.SHRINKING})
"""The settings that matter only when something fails, which a rehearsal does not show."""
_DEVICE_KEYS = frozenset({"{", "model", "host", "port", "tls"})
"""The settings with which the nodes reach their quorum device."""
_WHOLE_FILE = 0
"""The line number of a finding that concerns a whole file."""


def without_applied(
    result: CheckResult,
    sites: Sequence[Site],
    states: Sequence[SiteState],
    *,
    keeps_model_limits: bool = False,
) -> CheckResult:
    """Turn the unverified changes that the replica applies into assumptions.

    ``sites`` and ``states`` both begin with the old and the new version. With ``keeps_model_limits``,
    the changes that the model cannot simulate remain unverified.
    """
    old, new = states[:2]
    applied_lines = _applied_lines(sites, old, new)
    cluster_traffic_lines = traffic_lines(old, new) - applied_lines if result.unverified else set()
    remaining, assumptions = [], []
    for finding in result.unverified:
        place = finding.file, finding.line
        # A replica has neither the missing input nor the unknown hosts that may lose a path.
        is_applied = place in applied_lines and not isinstance(finding, PossibleLoss)
        is_rehearsed = is_applied or place in cluster_traffic_lines
        if finding.is_model_limit:
            is_rehearsed = not keeps_model_limits
        if is_rehearsed and not finding.needs_input:
            assumptions.append(as_rehearsed(finding))
        else:
            remaining.append(finding)
    return replace(result, unverified=tuple(remaining), assumptions=(*assumptions, *result.assumptions))


def as_rehearsed(finding: Unverified) -> Assumption:
    """Return the assumption that remains of a doubt about a change that the replica applies."""
    limited = replace(finding, reason=f"rehearsed only with the cluster's traffic; {finding.reason}")
    return limited.out_of_scope(AssumptionCode.CLUSTER_TRAFFIC_ONLY)


def _applied_lines(sites: Sequence[Site], old: SiteState, new: SiteState) -> set[Place]:
    """Return the lines whose whole effect the replica reproduces."""
    applied = {*path_lines(old), *path_lines(new), *_host_lines(sites, old, new)}
    applied.update(untracking_lines(old, new))
    applied.difference_update(partly_applied_lines(old, new))
    # The replica lacks the second ring of corosync 2, to which any changed line may belong.
    if not (has_redundant_ring(old.config) or has_redundant_ring(new.config)):
        old_site, new_site = sites[:2]
        applied.update(_cluster_lines(old_site, new_site))
    # The files of a node that leaves the cluster disappear with it.
    leaving_nodes = old.running.keys() - new.running.keys()
    for node in leaving_nodes:
        for file in _files_of_node(old, node):
            applied.add((file, _WHOLE_FILE))
    return applied


def _files_of_node(state: SiteState, node: str) -> Iterator[str]:
    """Yield the names of a node's network configuration and firewall files."""
    configuration = state.hosts[node].configuration
    if configuration:
        yield configuration.coverage.source
    firewall = state.firewalls.get(node)
    if firewall:
        for _, name in firewall.files:
            yield name


def _host_lines(sites: Sequence[Site], old: SiteState, new: SiteState) -> Iterator[Place]:
    """Yield the changed lines of the hosts' network files that the replica applies."""
    inputs = _inputs_by_source(sites)
    in_both_versions = old.hosts.keys() & new.hosts.keys()
    replicated_hosts = in_both_versions & _participants((old, new))
    for name in replicated_hosts:
        before, after = old.hosts[name], new.hosts[name]
        if before.configuration is None or after.configuration is None:
            continue
        yield from live_places(before, after)
        if before.configuration is after.configuration or runs_ignored_tree(after):
            continue
        changes = changed_settings(before.configuration, after.configuration)
        applied = applied_changes(changes, before, after) + _moved_with_addresses(changes, before, after)
        for change in changes:
            if is_applied_live(change, before, after, is_settled=has_settled_hooks(name, sites[0])):
                applied.append(change)
        for change in applied:
            yield _cited_place(change, inputs)


def _cited_place(change: SettingChange, inputs: Mapping[str, Member]) -> Place:
    """Return the file and the line that a finding about a changed line cites."""
    file, line_number = change.setting.file, change.setting.line.number
    return inputs[file].locate(line_number) if file in inputs else (file, line_number)


def _inputs_by_source(sites: Sequence[Site]) -> dict[str, Member]:
    """Return the input from which each configuration was parsed, by the name of the configuration."""
    members: dict[str, Member] = {}
    for site in sites:
        for file in site.files:
            for configuration in file.configurations:
                members[configuration.coverage.source] = file.member
    return members


def _moved_with_addresses(changes: Sequence[SettingChange], before: Host, after: Host) -> list[SettingChange]:
    """Return the routing options that move to another interface together with their addresses."""
    # An option has moved if the same text is removed and added on interfaces with the same addresses.
    changes_by_option: dict[object, list[SettingChange]] = {}
    for change in changes:
        setting = change.setting
        host = before if change.kind == "removed" else after
        addresses = set()
        for address in host.addresses:
            if address.interface in setting.subjects:
                addresses.add(address.value)
        if addresses and setting.impact is Impact.ROUTING:
            option = setting.clause.text, frozenset(addresses)
            changes_by_option.setdefault(option, []).append(change)
    moved = []
    for option_changes in changes_by_option.values():
        kinds = {change.kind for change in option_changes}
        if kinds == {"added", "removed"}:
            moved += option_changes
    return moved


def _participants(states: Sequence[SiteState]) -> set[str]:
    """Return the nodes, the routers, the queriers, and the other hosts that any need uses."""
    names = set(states[0].setting.nodes)
    for state in states:
        for need in list_needs(state):
            for connection in need.connections:
                names.update((connection.sender, connection.receiver))
        for name, host in state.hosts.items():
            if host.is_router or host.querier_bridges:
                names.add(name)
    return names


def _cluster_lines(old: Site, new: Site) -> Iterator[Place]:
    """Yield the changed lines of corosync.conf whose effect shows when the replica runs corosync."""
    for change in _cluster_changes(old, new):
        section, key = clause_key(change.setting.clause)
        reaches_device = section.startswith("quorum.device") and key in _DEVICE_KEYS
        is_used_in_lab = has_trait(section, key, Trait.SAFE) and key != "config_version"
        shows_without_failure = is_used_in_lab and change_effect(change) not in _FAILURE_SETTINGS
        if reaches_device or shows_without_failure:
            yield change.setting.file, change.setting.line.number


def _cluster_changes(old: Site, new: Site) -> list[SettingChange]:
    """Return the changes to the cluster's corosync.conf, to its copies, and to the files that differ."""
    changes: list[SettingChange] = []
    old_clusters = [configuration for configuration in old.devices if configuration.device.cluster]
    new_clusters = [configuration for configuration in new.devices if configuration.device.cluster]
    if old_clusters and new_clusters:
        changes += changed_settings(old_clusters[0], new_clusters[0])

    # The replica also gives each node its own file, if that file differs from the others.
    new_files = {file.name: file for file in new.files if file.cluster}
    deviating_names = {difference.file for difference in cluster_differences(old.files)}
    deviating_later = {difference.file for difference in cluster_differences(new.files)}
    for old_file in old.files:
        new_file = new_files.get(old_file.name)
        if new_file is None or not old_file.cluster:
            continue
        deviates = old_file.member.name in deviating_names
        is_copy = not deviates and new_file.member.name not in deviating_later
        if is_copy or (deviates and old_file.member.host):
            changes += changed_settings(old_file.configurations[0], new_file.configurations[0])
    return changes


def obstacles(states: Sequence[SiteState], source: str) -> Iterator[Unverified]:
    """Yield the reasons why no replica can be built. ``source`` is the name of corosync.conf."""
    direct_cables = states[0].setting.direct_cables
    for state in states:
        needed = _needed_addresses(state)
        for host in state.hosts.values():
            file = host.configuration.coverage.source if host.configuration else source
            in_use = {own.interface for own in host.addresses if own.value.ip in needed}
            unneeded = host.exits.keys() - in_use - set(host.querier_bridges)
            for reason in unsupported_interfaces(host, direct_cables, unneeded):
                problem = f"the replica cannot be built, because {reason}"
                yield Unverified(file=file, reason=problem, code=AssumptionCode.NOT_SIMULATED)
        for node, config in state.running.items():
            has_unresolved_name = None in link_addresses(config, node).values()
            if has_unresolved_name:
                reason = (
                    f"the replica cannot be built, because the address of {node} is a host name; add "
                    "/etc/hosts"
                )
                yield Unverified(file=source, reason=reason, code=AssumptionCode.NOT_SIMULATED)


def _needed_addresses(state: SiteState) -> set[Address | None]:
    """Return the addresses from and to which the needs send."""
    addresses: set[Address | None] = set()
    for need in list_needs(state):
        for connection in need.connections:
            addresses.update((connection.source, connection.destination))
    for _, _, route in traced_routes(state):
        addresses.add(route.packet.source)
    return addresses


def unrelated_hosts(
    transitions: Sequence[StepTransition], states: Sequence[SiteState]
) -> Iterator[Unverified]:
    """Yield a finding for each host that a step turns off or changes, although no need depends on it.

    Such a host may be a hypervisor or a router, whose effect on the nodes the replica does not reproduce.
    """
    participants = _participants(states)
    for transition in transitions:
        for name in transition.step.devices(StepAction.POWER_OFF, StepAction.NETWORK, StepAction.CABLES):
            host = transition.before.hosts.get(name)
            if host is None or host.configuration is None:
                continue
            if name not in participants:
                reason = f"{name} is not a node, and its effect as a hypervisor or router is not rehearsed"
                file = host.configuration.coverage.source
                yield Unverified(file=file, reason=reason, code=AssumptionCode.REPLICA_INCOMPLETE)


def blocking_bridges(transitions: Sequence[StepTransition]) -> Iterator[Unverified]:
    """Yield a finding for each running node on which a step restarts a port of a bridge with STP."""
    for transition in transitions:
        before, after = transition.before, transition.after
        for card in after.switching.port_of:
            if card.host not in before.running or card.host not in after.running:
                continue
            if restarts_link(before, after, card) and runs_ignored_tree(after.hosts[card.host], card.name):
                reason = (
                    f"a link of {card.host} restarts, and the replica omits the spanning tree of its bridge, "
                    "which then blocks the link; stop corosync on that node during the step"
                )
                yield Unverified(file="", reason=reason, code=AssumptionCode.REPLICA_INCOMPLETE)


def distrusted_device(old: SiteState, new: SiteState, source: str) -> Iterator[Unverified]:
    """Yield a finding if the quorum device may need a longer watchdog timeout than SBD has on the site."""
    if not old.setting.policy:
        return
    policy = FencingPolicy(kind=FencingKind(old.setting.policy))
    policy = policy.for_working_cluster(old.config.quorum.device_sync_timeout_s)
    conflict = policy.describe_distrust(new.config.quorum.device_sync_timeout_s)
    if conflict:
        reason = f"unless its watchdog timeout has been raised, {conflict}"
        yield Unverified(file=source, reason=reason, code=AssumptionCode.FENCING_TIMEOUT)
