"""Run the change check on the interfaces, routes and rules that the booted hosts have listed.

This finds the effects of a script that no probe measures, such as a lost bond member or a blocked DNS server.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from itertools import product

from _mcast.assumptions import AssumptionCode
from _mcast.engine.batch.coordinator import Batch
from _mcast.net.wire.membership import Address
from _mcast_site.changes.change_check.check_result import CheckResult
from _mcast_site.changes.change_check.gate import ChangeCheck
from _mcast_site.changes.change_check.hosts.addressing import parse_interface_address
from _mcast_site.changes.change_check.hosts.boot_result import BootStage
from _mcast_site.changes.change_check.line_diff import BootDoubt, EndangeredNeed, Unverified
from _mcast_site.changes.change_check.needs_check import (
    CheckScope,
    NeedChange,
    NeedOptions,
    cluster_file_name,
)
from _mcast_site.changes.needs.catalogue import MEMBERSHIPS, QUORUM
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.state import SiteState, link_addresses
from _mcast_site.ingest.bundles import Inputs, Member, MemberKind, Snapshot
from _mcast_site.ingest.bundles.content import from_bytes
from _mcast_site.ingest.draft.evidence import Evidence, HostRules
from _mcast_site.ingest.draft.firewall.rule_texts import listing_of
from _mcast_site.ingest.file_parser import InputFile
from _mcast_site.ingest.load import Site, site_of
from _mcast_site.model.attachments import FrameTracer
from _mcast_site.model.devices import Device
from _mcast_site.model.firewall import IP_TOOLS, Table
from _mcast_site.model.scripts.boot_files import affects_only_multicast
from _mcast_site.model.scripts.kernel_commands import parse_shell_line
from ..procedures.ordering.assessments import assessment_of
from ..rehearsal.network import uses_multicast
from . import scripts
from .measurement import BootMeasurement


def with_listed_state(
    result: CheckResult, measurement: BootMeasurement, sites: Sequence[Site], *, overrules: bool
) -> CheckResult:
    """Add the findings about the booted hosts. With ``overrules``, they replace those about rule files."""
    old = _booted_site(sites[0], measurement, BootStage.OLD)
    new = _booted_site(sites[1], measurement, BootStage.REBOOTED)
    options = NeedOptions(require_healthy=True, lists_old_faults=True, scope=CheckScope.STATES)
    listed = ChangeCheck(old, new, fencing=old.options.fencing, needs=options).run(Batch(), lambda *_: None)
    assert result.needs is not None
    assert listed.needs is not None
    of_listings = [_with_old_rule_counted(need) for need in listed.needs.changes]
    measured = measurement.summary.measured
    needs = _combine_needs(result.needs.changes, of_listings, measured, overrules=overrules)

    # The second check repeats the question about flooding if it still applies.
    doubts = [doubt for doubt in result.unverified if not (overrules and _is_about_flooding(doubt))]
    known = {doubt.reason for doubt in doubts}
    known.update(rejection.reason for rejection in result.rejections)
    known.update(loss.reason for loss in result.losses)
    unused = {str(need) for need in of_listings if need not in needs}
    given = {member.name for member in (*old.given, *new.given)}
    cluster_file = cluster_file_name(old, new)
    unloaded = _unloaded_filters(old, new)
    tested = _multicast_interfaces((old, new), measurement.scenario.new)
    crossed = _crossed_listings(new, measurement)
    for doubt in listed.unverified:
        if doubt.file in unloaded:  # This drops no traffic, and a lost firewall has a separate check.
            continue
        if doubt.file in crossed and doubt.line and doubt.needs_input and not doubt.change:
            continue  # The needs' new traffic may depend on this unchanged line, which the run has tested.
        is_repeated = doubt.file in given and bool(doubt.line or doubt.reason in known)
        if not (is_repeated or doubt.reason in unused or _is_measured(doubt, cluster_file, tested)):
            doubts.append(doubt)
    # The lost paths of a cluster without quorum only repeat that failure.
    losses = () if QUORUM in measurement.summary.faults[BootStage.REBOOTED] else listed.losses
    return replace(
        result,
        needs=replace(result.needs, changes=needs),
        unverified=tuple(dict.fromkeys(doubts)),
        rejections=(*result.rejections, *(each for each in listed.rejections if each.reason not in known)),
        losses=(*result.losses, *(each for each in losses if each.reason not in known)),
    )


def _crossed_listings(site: Site, measurement: BootMeasurement) -> set[str]:
    """Return the names of the hosts' interface and route listings, if the run has measured every need."""
    needs = {need.name for need in assessment_of(measurement.scenario.new).catalogue if need.connections}
    if not needs.issubset(measurement.summary.measured):
        return set()
    return {file.member.name for file in site.files if file.name in measurement.scenario.disks}


def _unloaded_filters(old: Site, new: Site) -> set[str]:
    """Return the names of the old listings whose tool no longer has any rules, unless they include NAT."""
    remaining = {(rules.host, rules.tool) for rules in new.evidence.rules}
    unloaded, with_nat = set(), set()
    for rules in old.evidence.rules:
        if (rules.host, rules.tool) not in remaining:
            unloaded.add(rules.source)
        for table in listing_of(rules).tables:
            if any(chain.translates for chain in table.chains.values()):
                with_nat.add(rules.source)
    return unloaded - with_nat


def _is_about_flooding(doubt: Unverified) -> bool:
    return isinstance(doubt, EndangeredNeed) and doubt.code is AssumptionCode.PROFILE_VALUE


def _multicast_interfaces(sites: Sequence[Site], state: SiteState) -> set[tuple[str, str]]:
    """Return the file and the name of each interface whose multicast options the cluster has tested."""
    if not uses_multicast(state):
        return set()
    addresses: list[Address] = []
    for node in state.files:
        addresses += filter(None, link_addresses(state.resolved_file(node), node).values())
    tested: set[tuple[str, str]] = set()
    for site in sites:
        for configuration in site.devices:
            layers = _layers_in_subnet(configuration.device, addresses)
            tested.update((configuration.coverage.source, name) for name in layers)
    return tested


def _layers_in_subnet(device: Device, addresses: Sequence[Address]) -> Iterator[str]:
    """Yield the interfaces that share a subnet with any of some addresses, and the interfaces below them."""
    tracer = FrameTracer(device, set())
    for name, interface in device.network.interfaces.items():
        own = filter(None, map(parse_interface_address, interface.addresses or ()))
        if any(address in assigned.network for assigned, address in product(own, addresses)):
            for attachment in tracer.from_host(name):
                yield from attachment.layers


def _is_measured(doubt: Unverified, cluster_file: str, tested: Collection[tuple[str, str]]) -> bool:
    """Return whether the lab's corosync settles a doubt. ``tested`` holds its multicast interfaces."""
    if isinstance(doubt, BootDoubt) or doubt.is_model_limit:
        return True
    if doubt.line:
        commands = filter(affects_only_multicast, parse_shell_line(doubt.text))
        return any(command.network or (doubt.file, command.interface) in tested for command in commands)
    return doubt == Unverified(file=cluster_file, reason=doubt.reason)  # It has no code and no remedy.


def _with_old_rule_counted(need: NeedChange) -> NeedChange:
    """Let an old fault fail the check if a rule causes it, because no routing daemon explains that fault."""
    if need.after is None or not _is_broken_by_rule(need):
        return need
    return replace(need, after=replace(need.after, tolerates_old_faults=False))


def _is_broken_by_rule(need: NeedChange) -> bool:
    return need.is_faulty and need.latest.place is not None


def _combine_needs(
    predicted: Sequence[NeedChange], listed: Sequence[NeedChange], measured: Sequence[str], *, overrules: bool
) -> tuple[NeedChange, ...]:
    """Choose between the state of each need that the files predict, and its state in the listings."""
    needs = {}
    for need in predicted:
        depends_on_rules = need.latest.place is not None or need.latest.name == MEMBERSHIPS
        if need.latest.name in measured or not (overrules and depends_on_rules):
            needs[need.latest.name] = need
    for need in listed:
        name = need.latest.name
        if name not in needs:
            # Omit the gateways that only a routing daemon uses. The model would list them as unreachable.
            is_decisive = not need.is_only_listed or any(each.latest.name == name for each in predicted)
        elif name in measured:  # A probe shows everything except for a loss of redundancy.
            is_decisive = need.latest.health is Health.DEGRADED and (overrules or not needs[name].is_faulty)
        else:
            is_relevant = need.is_worse or _is_broken_by_rule(need)
            is_decisive = is_relevant and need.latest.is_worse_than(needs[name].after)
        if is_decisive:
            needs[name] = need
    return tuple(needs.values())


def _booted_site(site: Site, measurement: BootMeasurement, stage: BootStage) -> Site:
    """Return a copy of a site in which the listings replace the network and firewall files of the hosts."""
    scenario, files = measurement.scenario, site.files
    for host, disks in scenario.disks.items():
        names = {file.name for _, file in disks.files()}
        if configuration := scenario.state(stage).hosts[host].configuration:
            names.add(configuration.coverage.source)
        files = [file for file in files if not _is_replaced(file, host, names)]
        files.append(_listed_file(host, measurement, stage))
    booted = replace(site)
    booted.files = files
    return booted


def _is_replaced(file: InputFile, host: str, names: set[str]) -> bool:
    is_own = file.member.host == host or file.member.name in names
    has_front_end = any(rules.tool not in IP_TOOLS for rules in file.evidence.rules)
    return is_own and not (file.cluster or file.is_switch or file.evidence.neighbours or has_front_end)


def _listed_file(host: str, measurement: BootMeasurement, stage: BootStage) -> InputFile:
    """Parse the listings of a host into one file, so that both versions exist even if one has no rules."""
    snapshot = Snapshot(name=f"{host}@{stage}", format="boot", host=host)
    members = []
    for command in scripts.LISTINGS:
        member = Member(
            name=f"{snapshot.name}[{command}]",
            opener=from_bytes(b""),
            kind=MemberKind.OUTPUT,
            host=host,
            command=command,
            snapshot=snapshot,
        )
        members.append(member.with_text(measurement.output(host, stage, command)))
    listed = site_of(Inputs(members=tuple(members), snapshots=(snapshot,)))
    running_state = listed.files[0]
    return replace(
        running_state,
        name=host,
        member=running_state.member.with_text("".join(file.text for file in listed.files)),
        evidence=Evidence(rules=list(_without_copies(listed.evidence.rules))),
    )


def _without_copies(listings: Sequence[HostRules]) -> Iterator[HostRules]:
    """Yield the rules of each table, except for nft's view of the tables of iptables."""
    tables: list[tuple[HostRules, Table]] = []
    for rules in listings:
        tables += [(rules, table) for table in listing_of(rules).tables]
    for rules, table in tables:
        if not any(table.is_copy_of(other) for _, other in tables):
            lines = tuple(rule.text for rule in table.rules)
            yield replace(rules, lines=lines, numbers=tuple(rule.line for rule in table.rules))
