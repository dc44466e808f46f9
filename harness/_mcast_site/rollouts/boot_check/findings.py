"""Revise the predicted result of a change with the measurements of its booted hosts."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace

from _mcast.analysis.verdicts.assumptions import Selector
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.secrets.files import is_hook
from _mcast_site.changes.change_check.check_result import CheckResult
from _mcast_site.changes.change_check.comparison import NetworkComparison
from _mcast_site.changes.change_check.hosts.boot_result import BootResult, BootStage
from _mcast_site.changes.change_check.line_diff import BootDoubt, Downtime, UnparsedFile, Unverified
from _mcast_site.changes.change_check.needs_check import NeedChange
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.ingest.bundles.catalogue import file_kind
from _mcast_site.ingest.load import Site
from _mcast_site.replica.plans import SOURCE
from ..procedures.ordering.kernel_state import NetworkChange
from ..rehearsal.coverage import without_applied
from ..rehearsal.network import uses_multicast
from ..rehearsal.token_limits import PACED_TOKEN
from .evaluation import BootEvaluation, changed_scripts
from .gaps import file_assumptions
from .listed_state import with_listed_state
from .measurement import BootMeasurement
from .side_effects import state_findings, sysctl_assumptions
from .system_additions import system_assumptions

_UNEVALUATED = (
    AssumptionCode.FILE_NOT_READ,
    AssumptionCode.FIREWALL_INPUT,
    AssumptionCode.FIREWALL_NOT_PARSED,
    AssumptionCode.FIREWALL_RULE,
    AssumptionCode.RULES_NOT_LOADED,
)
_UNUSED = "the booted hosts have not used this file, so its effect is not tested"
_UNUSED_REMEDY = "add the link, the script or the package that uses the file"
_UNKNOWN_SWITCH = Unverified(
    file="",
    reason="the hosts have booted on a stand-in for the switch, which may snoop differently",
    code=AssumptionCode.GENERIC_SWITCH,
    remedy="add the configuration of the switch",
)


def with_measurements(result: CheckResult, evaluation: BootEvaluation, sites: Sequence[Site]) -> CheckResult:
    """Return the result for a run. An inconclusive run replaces only the needs that it still decides."""
    prediction = result
    if evaluation.is_conclusive:
        result = _revise(result, evaluation, sites)
    else:
        assert result.needs is not None
        changes = []
        for change in result.needs.changes:
            is_certain = change.latest.name in evaluation.faults or evaluation.corrects_model(change)
            changes.append(_revise_need(change, evaluation, overrules=False) if is_certain else change)
        summary = replace(evaluation.measurement.summary, mismatched=tuple(evaluation.mismatched))
        result = replace(result, needs=replace(result.needs, changes=tuple(changes)), boot=summary)
    if evaluation.culprits:
        result = _with_culprits(result, prediction, evaluation)
    doubts = [_with_cause(evaluation.without_repair(doubt), evaluation.unused) for doubt in result.unverified]
    return replace(
        result,
        rejections=(*evaluation.rejections[:1], *result.rejections),
        unverified=tuple(doubts),
        assumptions=tuple(dict.fromkeys((*evaluation.assumptions(), *result.assumptions))),
    )


def _with_culprits(result: CheckResult, prediction: CheckResult, evaluation: BootEvaluation) -> CheckResult:
    """Attribute the unpredicted failures to the changed files. The hosts' listings cannot name those."""
    assert result.needs is not None
    needs, culprits = result.needs, evaluation.culprits
    if evaluation.has_regression and not needs.responsible:
        needs = replace(needs, responsible=culprits)
    rejections = [
        rejection if rejection in prediction.rejections else replace(rejection, responsible=culprits)
        for rejection in result.rejections
    ]
    losses = [
        loss if loss in prediction.losses else replace(loss, responsible=culprits) for loss in result.losses
    ]
    return replace(result, needs=needs, rejections=tuple(rejections), losses=tuple(losses))


def _revise(result: CheckResult, evaluation: BootEvaluation, sites: Sequence[Site]) -> CheckResult:
    """Replace the prediction and its doubts wherever a conclusive run has shown more."""
    assert result.needs is not None
    measurement, tested = evaluation.measurement, evaluation.tested
    scenario = measurement.scenario
    unapplied = without_applied(result, sites, (scenario.old, scenario.new)).unverified
    settled = {doubt for doubt in result.unverified if _is_settled(doubt, tested, unapplied)}
    summary = _conclusive_summary(evaluation, settled)
    # If the model has evaluated all files, its fault stands, because it covers the worst timing and load.
    unknown = [need.latest.place for need in result.needs.changes if need.latest.health is Health.UNKNOWN]
    knows_more = bool(settled or summary.unmodelled) or any(place[0] in tested for place in unknown if place)
    overrules = knows_more and not (
        evaluation.lacks_software or _may_miss_fault(result.needs.changes, measurement, settled)
    )
    outdated = set(map(str, result.needs.changes))
    result = with_listed_state(result, measurement, sites, overrules=overrules)
    assert result.needs is not None
    outdated.update(map(str, result.needs.changes))
    changes = [_revise_need(change, evaluation, overrules=overrules) for change in result.needs.changes]
    outdated.difference_update(map(str, changes))
    unverified = [
        doubt for doubt in result.unverified if doubt not in settled and doubt.reason not in outdated
    ]
    unverified += [finding for finding in state_findings(measurement) if isinstance(finding, Unverified)]
    unverified += _reload_doubts(measurement)
    if summary.unmodelled and uses_multicast(scenario.new) and not scenario.new.switches:
        unverified.append(_UNKNOWN_SWITCH)

    def is_current(entry: Assumption) -> bool:
        is_settled = entry.code in _UNEVALUATED and entry.file in tested
        return not is_settled and not entry.reason.startswith(tuple(outdated))

    needs = replace(
        result.needs, changes=tuple(changes), assumptions=tuple(filter(is_current, result.needs.assumptions))
    )
    comparisons = result.comparisons
    if overrules:
        needs = replace(needs, cause="", advice="", fenced=() if needs.keeps_quorum else needs.fenced)
        if scenario.new.switches and not scenario.changes_switches:
            comparisons = tuple(each for each in comparisons if not _is_measured(each))
    assumptions = (*_assumptions(measurement), *filter(is_current, result.assumptions))
    return replace(
        result,
        comparisons=comparisons,
        needs=needs,
        unverified=tuple(unverified),
        assumptions=tuple(dict.fromkeys(assumptions)),
        boot=summary,
    )


def _may_miss_fault(
    changes: Sequence[NeedChange], measurement: BootMeasurement, settled: Collection[Unverified]
) -> bool:
    """Return whether the lab may lack a predicted fault for another reason than the files that it has run."""
    scenario, faults = measurement.scenario, measurement.summary.faults[BootStage.OLD]
    lacks_old_fault = any(
        need.before and need.before.is_outage and need.before.name not in faults
        for need in changes
        if need.is_faulty and need.latest.name in measurement.summary.measured
    )
    if any(rules and rules.has_rate_limit for rules in map(scenario.new.firewall, scenario.disks)):
        return lacks_old_fault or any(need.is_worse and need.is_faulty for need in changes)
    old_doubts = {doubt.file for doubt in settled if doubt.change != "added"}
    for disks in scenario.disks.values():
        for path, file in disks.files():
            if path in disks.old and (file.name in old_doubts or file.is_executable):
                return False  # This file may already remove the fault in OLD.
    return lacks_old_fault


def _is_measured(comparison: NetworkComparison) -> bool:
    """Return whether the run replaces a simulation. It does not include the restart of a switch."""
    steady, *_ = comparison.differences
    return comparison.network.is_cluster and bool(steady.planned.losses)


def _with_cause(doubt: Unverified, unused: Collection[str]) -> Unverified:
    """State why a boot has left the doubt about a changed file open, if the nodes have not used the file."""
    if isinstance(doubt, BootDoubt) and doubt.file in unused:
        return replace(doubt, reason=_UNUSED, remedy=_UNUSED_REMEDY)
    return doubt


def _conclusive_summary(evaluation: BootEvaluation, settled: Collection[Unverified]) -> BootResult:
    measurement = evaluation.measurement
    doubted = {doubt.file for doubt in settled}
    unmodelled = changed_scripts(measurement) - evaluation.unused
    for disks in measurement.scenario.disks.values():
        unmodelled |= doubted & {file.name for path, file in disks.files() if path in disks.changed}
    return replace(
        measurement.summary,
        is_conclusive=True,
        settled=frozenset((doubt.file, doubt.line) for doubt in settled if doubt.file),
        unmodelled=tuple(sorted(unmodelled - {""})),
    )


def _is_settled(doubt: Unverified, tested: Mapping[str, str], unapplied: Collection[Unverified]) -> bool:
    """Return whether the run settles a doubt. ``unapplied`` are those that a rehearsal would leave open."""
    if isinstance(doubt, BootDoubt):
        return not doubt.file or doubt.file in tested
    if doubt.file not in tested or type(doubt) not in {Unverified, UnparsedFile}:
        return False
    if doubt.remedy:  # It reports a known problem, such as a pending file, and not an unknown effect.
        return False
    # An option of a bond or of corosync may matter only during a failure, which the run does not include.
    is_option = file_kind(tested[doubt.file]) is not None and not is_hook(doubt.text)
    return not is_option or doubt not in unapplied


def _revise_need(change: NeedChange, evaluation: BootEvaluation, *, overrules: bool) -> NeedChange:
    """Return the measured states of a need, or the predicted ones if the run cannot replace them."""
    name, predicted = change.latest.name, change.after
    before, after = evaluation.states(name)
    if after is None or predicted is None:
        return change
    if after.health is Health.BROKEN:
        names_cause = predicted.health is Health.BROKEN and not overrules
        reason = predicted.reason if names_cause else after.reason
        return NeedChange(before=before, after=replace(after, reason=reason, is_guess=predicted.is_guess))
    overrules |= evaluation.corrects_model(change)
    # A working connection does not show that its path is redundant.
    is_replaced = predicted.health is Health.HEALTHY or (
        overrules and predicted.health is not Health.DEGRADED
    )
    return NeedChange(before=before, after=after) if is_replaced else change


def _reload_doubts(measurement: BootMeasurement) -> Iterator[Downtime]:
    """Yield the needs that are met today and after the reboot, but not between the reload and the reboot."""
    faults = measurement.summary.faults
    for name, fault in faults[BootStage.RELOADED].items():
        if name not in faults[BootStage.OLD] and name not in faults[BootStage.REBOOTED]:
            yield Downtime(
                file="",
                reason=f"a reload breaks {name} until the reboot: {fault}",
                code=AssumptionCode.UNKNOWN_EFFECT,
                remedy="correct the change",
            )


def _assumptions(measurement: BootMeasurement) -> Iterator[Assumption]:
    yield AssumptionCode.CLUSTER_TRAFFIC_ONLY.assumption(
        file=SOURCE,
        reason="the boot has carried only the cluster's traffic, and the unused cards were unplugged",
    )
    yield AssumptionCode.REPLICA_STAND_IN.assumption(
        file=SOURCE,
        reason="the image and a stand-in for corosync's key replace the files that the input lacks",
    )
    yield PACED_TOKEN
    if measurement.scenario.fabric:
        reason = "the cards on which FRR runs are assumed to connect the hosts directly"
        yield AssumptionCode.REPLICA_STAND_IN.assumption(file=SOURCE, reason=reason)
    scenario = measurement.scenario
    for host, disks in scenario.disks.items():
        yield from file_assumptions(disks)
        yield from system_assumptions(
            disks, NetworkChange(scenario.old.hosts[host], scenario.new.hosts[host])
        )
    yield from sysctl_assumptions(measurement)
    yield from measurement.scenario.network.assumptions
    for entry in Selector(measurement.history).defaults_of_run():
        if entry.code is AssumptionCode.PROFILE_VALUE:
            yield entry
    for entry in measurement.history.plan.assumptions:
        if entry.code is AssumptionCode.BOOT_SETTING:  # A changed setting is a gap instead.
            yield AssumptionCode.HOST_SETTING.assumption(file=SOURCE, reason=entry.reason)
