"""Describe the result of a replay, and turn the remedy that survives it into the fix of the case."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.netns.hosts.commands import has_corosync
from _mcast.engine.runner.backends import MODEL
from _mcast.terminal import replace_unprintable
from _mcast.testing.trial import edited
from _mcast.verdict import Claim, Context, decide
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.emit.hosts import commands_between
from _mcast_site.ingest.load import Site
from _mcast_site.search.audit.impact import describe
from _mcast_site.search.audit.model import RemedyKind
from _mcast_site.search.audit.remedies import Candidate, remedy_change
from ..change import patch_steps, with_applied_change
from ..presentation.content import (
    CaseFix,
    CaseReport,
    IncidentFactor,
    IncidentReport,
    ReplayRemedy,
    ReplayStatus,
)
from ..proposals import ChosenFix, describe_omissions
from ..repair import command_steps
from .experiment import ReplayExperiment
from .omissions import find_omissions
from .remedies import RemedyTrial, find_weakness, remedy_settings
from .runs import ReplayRun
from .script import LOGGED

SOURCE = "replay"
"""The location label for assumptions about the replay itself."""
_PREDICTED = "the model predicts that this fix survives the replay, but no lab has confirmed it"
_BUILT_IN = "the fix is not verified, because corosync is not installed and the built-in node stood in for it"
_INFERRED = "this fix survives the replay of an inferred trigger, but the real trigger is unknown"


@dataclass(frozen=True, slots=True, kw_only=True)
class Replay:
    """The section of the report about a past incident, and the findings that affect the other sections.

    ``fault`` is None unless a run matches the logs. ``fix`` is None unless its trigger was logged, too.
    ``precaution`` is the remedy that survives an inferred trigger.
    """

    report: IncidentReport
    fix: CaseFix | None = None
    precaution: CaseFix | None = None
    assumptions: tuple[Assumption, ...] = ()
    fault: ReplayRun | None = field(default=None, repr=False)
    remedy: RemedyTrial | None = field(default=None, repr=False)

    @property
    def is_conclusive(self) -> bool:
        """Whether a logged trigger explains the incident."""
        return self.fault is not None and self.fault.setup.script.trigger.origin == LOGGED

    @property
    def is_interrupted(self) -> bool:
        """Whether the user ended the replay with Ctrl-C."""
        return self.report.status is ReplayStatus.INTERRUPTED

    @property
    def ends_search(self) -> bool:
        """Whether no further experiment may follow, because it is needless or the user's time is used up."""
        trigger = self.report.trigger
        has_tried_trigger = bool(self.report.backend) and trigger is not None and trigger.origin == LOGGED
        return has_tried_trigger or self.is_interrupted or self.report.backend not in {"", MODEL}

    def choose_fix(self, earlier: ChosenFix | None, *, is_open: bool) -> ChosenFix | None:
        """Return the fix of the case. ``earlier`` is the remedy of the diagnosed cause.

        ``is_open`` is true if no cause is probable, and no check could still find one.
        """
        if self.fix is None:
            is_verified = earlier is not None and earlier.report.is_verified
            needs_precaution = is_open and not is_verified
            return ChosenFix.of(self.precaution) if self.precaution and needs_precaution else earlier
        if earlier is None:
            return ChosenFix.of(self.fix)
        advice = earlier.report
        if self.fix.change.is_manual and not earlier.change.obstacles:
            # An edit of the files that removes the cause is preferable to new hardware that tolerates it.
            note = f"to survive the same trigger, {self.fix.text} ({_proof(self.fix)})"
            return replace(earlier, report=replace(advice, notes=(*advice.notes, note)))
        commands: list[str] = []
        for step in advice.steps:
            commands += step.commands
        note = f"the general advice for this cause is to {advice.text}"
        if commands:
            note += f" ({'; '.join(commands)})"
        return ChosenFix.of(replace(self.fix, notes=(*self.fix.notes, note), remaining=advice.remaining))

    def remedy_of(self, fix: ChosenFix | None) -> RemedyTrial | None:
        """Return the trial of a case's fix, or None if the case has chosen another fix."""
        return self.remedy if fix is not None and fix.includes(self.fix or self.precaution) else None

    def complete_report(self, report: CaseReport, fix: ChosenFix | None, *, has_cause: bool) -> CaseReport:
        """Add the replay to a report. ``has_cause`` is true if the diagnosis has found a probable cause."""
        report, summary = replace(report, incident=self.report), report.summary
        trigger, weakness = self.report.trigger, self.report.weakness
        if trigger is not None and self.is_conclusive:
            # The congestion of a transfer is assumed, so its replay does not make the diagnosis more certain.
            is_assumed = self.fault is not None and self.fault.setup.script.has_transfer
            cause = summary.cause if has_cause or is_assumed else f"The trigger was that {trigger.text}."
            if weakness is not None:
                cause += f" The weakness is that {weakness.text}."
            summary = replace(summary, cause=cause)
        if fix is None or self.remedy_of(fix) is None:
            return replace(report, summary=summary)
        purpose = "To fix it" if self.is_conclusive else "To survive another such failure"
        remaining = "".join(f" Not covered: {fault}." for fault in fix.report.remaining)
        action = f"{purpose}, {fix.report.text} ({_proof(fix.report)}).{remaining}"
        return replace(report, summary=replace(summary, action=action), distinguish=None)


def describe_experiment(experiment: ReplayExperiment, site: Site, facts: FactIndex, remark: str) -> Replay:
    """Return the result of an experiment that has at least one run. ``remark`` explains a missing lab."""
    fault, chosen = experiment.fault, experiment.chosen
    assert fault is not None
    script, differences = fault.setup.script, experiment.differences(fault)
    status = ReplayStatus.PREDICTED if fault.backend == MODEL else ReplayStatus.REPRODUCED
    fix = precaution = None
    other_version: list[Assumption] = []
    if fault.backend != MODEL and has_corosync():
        other_version += fault.setup.network.corosync.assumptions(SOURCE, site.cluster)
    omissions: tuple[Assumption, ...] = ()
    if chosen is not None and chosen.confirmed is not None:
        context = Context(Claim.REPLAY, uses_multicast=chosen.setup.network.audited.uses_multicast)
        omissions = decide((), (*find_omissions(chosen, site, facts), *other_version), context).doubts
    if chosen is not None and script.trigger.origin == LOGGED:
        fix = _fix(chosen, fault, site, omissions)
    elif chosen is not None:
        notes = tuple(filter(None, (chosen.drawback, _INFERRED)))
        precaution = _fix(chosen, fault, site, omissions)
        precaution = replace(precaution, is_verified=False, tested_in=MODEL, notes=notes)
    remedies: list[ReplayRemedy] = []
    if differences:
        status, weakness = ReplayStatus.DIFFERENT, None
    else:
        weakness = _weakness(experiment, fault)
        for trial in experiment.remedies:
            remedy = _remedy(trial, fault)
            if trial is chosen and fix is not None:
                remedy = replace(remedy, is_verified=fix.is_verified, change=fix.change)
            remedies.append(remedy)
    report = IncidentReport(
        status=status,
        text=" ".join(filter(None, (*_sentences(experiment, fault), remark))),
        backend=fault.backend,
        trigger=script.trigger,
        weakness=weakness,
        steps=script.steps(),
        differences=tuple(differences),
        remedies=tuple(remedies),
    )
    return Replay(
        report=report,
        fix=fix,
        precaution=precaution,
        assumptions=tuple(dict.fromkeys((*omissions, *other_version, *_stand_ins(fault)))),
        fault=None if differences else fault,
        remedy=chosen,
    )


def _proof(fix: CaseFix) -> str:
    return "this fix survives the replay" if fix.is_verified else "this fix has not been verified"


def _where(run: ReplayRun) -> str:
    if run.backend == MODEL:
        return "the model"
    if has_corosync() and run.setup.network.corosync.image is not None:
        return "a lab with the image's corosync"
    return "a lab with the installed corosync" if has_corosync() else "a lab"


def _sentences(experiment: ReplayExperiment, fault: ReplayRun) -> Iterator[str]:
    is_logged = fault.setup.script.trigger.origin == LOGGED
    if not is_logged:
        yield "No logged trigger accounts for the incident, so these steps are a hypothesis."
    if not experiment.is_match:
        yield f"In {_where(fault)}, the steps have another effect than the logs show."
        if is_logged:
            yield "The logged trigger alone does not reproduce the incident, so no remedy was tested."
        return
    within = f"within {experiment.tolerance_s:.0f} s"
    yield f"In {_where(fault)}, the steps cause the logged losses {within}: {fault.effect}."
    if experiment.chosen is None and not fault.is_harmless:
        yield "No remedy that was tried survives the replay, so the trigger itself must be prevented."
        yield experiment.token_limit


def _weakness(experiment: ReplayExperiment, fault: ReplayRun) -> IncidentFactor | None:
    """Return the weakness without which the logged incident would have been harmless."""
    for trial in experiment.remedies:
        # A remedy that lacks only the margin still shows a weakness, unless it merely outlasts the fault.
        is_marginal = trial.confirmed is None and trial.nominal is not None and trial.nominal.is_harmless
        if trial.survives or (is_marginal and trial.candidate.kind is not RemedyKind.LONGER_TOKEN):
            return find_weakness(trial, fault)
    return None


def _clause(candidate: Candidate) -> str:
    """Return the advice of the audit as one clause."""
    sentences = candidate.text.removesuffix(".").split(". ")
    if candidate.kind is RemedyKind.INDEPENDENT_LINK:
        sentences = sentences[-1:]  # Any earlier sentence describes the weakness.
    return ", and ".join(sentence[0].lower() + sentence[1:] for sentence in sentences)


def _remedy(trial: RemedyTrial, fault: ReplayRun) -> ReplayRemedy:
    before, run = fault.setup.network, trial.last_run
    if run is None:
        result = "not tested, because it needs a lab"
    elif trial.survives:
        result = f"survives in {_where(run)}"
    elif trial.depends_on_timing:
        result = "helps, but the token can still time out, and the ring then splits in some runs"
    elif run.setup.has_margin and trial.nominal is not None:
        result = f"fails in {_where(run)} if the fault lasts slightly longer: {describe(run.impact)}"
    else:
        result = f"fails in {_where(run)}: {describe(run.impact)}"
    return ReplayRemedy(
        kind=trial.candidate.kind.value,
        text=_clause(trial.candidate),
        survives=None if run is None else trial.survives,
        result=result,
        settings=remedy_settings(trial, before),
        change=remedy_change(trial.candidate, before.audited, trial.setup.network.audited),
    )


def _doubts(trial: RemedyTrial, fault: ReplayRun, omissions: Sequence[Assumption]) -> Iterator[str]:
    """Yield the reasons why a remedy that survives the replay is not verified."""
    if fault.backend == MODEL or trial.confirmed is None:
        yield _PREDICTED
    elif not has_corosync():
        yield _BUILT_IN
    if omissions:
        yield replace_unprintable(
            "the fix is not verified, because input that the replay omits may affect it: "
            f"{describe_omissions(omissions)}"
        )


def _fix(trial: RemedyTrial, fault: ReplayRun, site: Site, omissions: Sequence[Assumption]) -> CaseFix:
    before, after = fault.setup.network.audited, trial.setup.network.audited
    doubts = tuple(_doubts(trial, fault, omissions))
    fix = CaseFix(
        text=_clause(trial.candidate),
        is_verified=decide((), doubts).is_passed,
        tested_in=MODEL if trial.confirmed is None else "replica",
        notes=tuple(filter(None, (trial.drawback, *doubts))),
        change=remedy_change(trial.candidate, before, after),
    )
    if trial.candidate.change is not None:
        return replace(fix, steps=tuple(patch_steps(fix.change)))
    if fix.change.is_manual:
        # No command adds a link or a host, but the firewall rules that they need have commands.
        rules = [(place, value) for place, value in trial.candidate.edits if place[3:4] == ("firewall",)]
        parts = commands_between(before.variant.scenario, edited(before.variant, rules).scenario)
        return replace(fix, steps=command_steps(parts))
    parts = commands_between(
        before.variant.scenario, after.variant.scenario, "", (before.plan, after.plan), after.variant.profiles
    )
    fix = with_applied_change(replace(fix, steps=command_steps(parts)), site)
    return fix if fix.steps else replace(fix, steps=tuple(patch_steps(fix.change)))


def _stand_ins(fault: ReplayRun) -> Iterator[Assumption]:
    """Yield the differences between the replay and the real site."""
    for reason in _describe_stand_ins(fault):
        yield AssumptionCode.REPLICA_STAND_IN.assumption(file=SOURCE, reason=reason)
    if fault.backend != MODEL and not has_corosync():
        reason = "corosync is not installed on this machine, so the built-in cluster node stands in for it"
        yield AssumptionCode.REPLICA_INCOMPLETE.assumption(file=SOURCE, reason=reason)


def _describe_stand_ins(fault: ReplayRun) -> Iterator[str]:
    setup = fault.setup
    yield "the replay uses the network that mcast import writes, without any other state of the hosts"
    if (policy := setup.network.cluster.fencing) is not None:
        yield f"fencing is derived from the timers of the {policy.kind.value} policy, and no node is reset"
    if setup.assumed_fencing:
        yield setup.assumed_fencing
    if setup.script.has_transfer:
        yield "no log shows the congested queue, so it is assumed to delay frames beyond the timeouts"
    if any(episode.excess_s for episode in setup.script.episodes):
        yield "corosync logs a pause as longer than it was, so the replay shortens some pauses"
    if setup.clock.is_shortened:
        yield "the long periods without any event are shortened"
