"""Rehearse a rollout from its first state to its last, and collect the limits of the result."""

import tempfile
import time
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass, replace
from pathlib import Path

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.netns.hosts.commands import has_corosync
from _mcast.engine.netns.linux.tools import find_tool
from _mcast.engine.runner import backends
from _mcast.engine.runner.events import Event, Progress
from _mcast.errors import HarnessError, HostError
from _mcast_site.changes.change_check.line_diff import BootDoubt, Unverified
from _mcast_site.changes.change_check.needs_check import CablingQuestion
from _mcast_site.changes.change_check.report import ChangeReport
from _mcast_site.changes.change_check.uncertain_failures import default_behind_outage
from _mcast_site.changes.needs.cablings.doubts import CablingDoubt
from _mcast_site.changes.needs.catalogue import QUORUM
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.predicted_health import forms_ring, possibly_excluded
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.model.changes import UnknownNetwork
from _mcast_site.replica.budget import Budget
from _mcast_site.replica.lab_corosync import LabCorosync
from _mcast_site.replica.plans import SOURCE
from _mcast_site.replica.scenario_runs import ScenarioRuns
from ..procedures.ordering.assessments import assessment_of
from ..procedures.ordering.differences import with_resolved_names
from ..procedures.ordering.search import Goal, OrderSearch
from ..procedures.ordering.steps import StepAction, final_state
from ..procedures.ordering.syntax import StepParser
from ..procedures.ordering.transients import LINK_RESTART_S
from . import coverage, other_cablings
from .broken_needs import storage_doubts
from .end_state import end_state_report, is_left_to_lab, is_viable
from .inputs import Rollout
from .lab_daemon import describe_missing_ring
from .missing_input import describe_missing_files
from .rehearser import ProcedureTrial, RehearsalOutcome, Rehearser
from .result import NOT_YET_REHEARSED, MissingLab, Rehearsal
from .schedule import Slot
from .start import compare_start
from .step_dependencies import step_dependencies
from .switch_outages import length_assumptions, token_doubts

DEFAULT_WITHIN_S = 1800.0
_NO_REPLICA = "no replica runs"
_REPEAT = "run the command again"
_FENCING_PROGRAMS = {"proxmox": (), "pacemaker": ("pacemakerd",), "sbd": ("pacemakerd", "sbd")}


@dataclass(frozen=True, slots=True, kw_only=True)
class RehearsalRequest:
    """A rollout to rehearse. ``end_state`` is the change check of OLD and NEW."""

    rollout: Rollout
    end_state: ChangeReport
    rollback: bool = False
    lab: bool = True
    within_s: float | None = None
    cabling_doubt: CablingDoubt | None = None
    """The question about the cabling on which the prediction depends. ``run_rehearsal`` sets it."""


def run_rehearsal(
    request: RehearsalRequest,
    on_progress: Callable[[str], None],
    on_preliminary: Callable[[Rehearsal], None],
    on_incomplete: Callable[[Rehearsal], None],
) -> Rehearsal:
    """Predict the given steps or find a safe order, and then rehearse the result.

    ``on_preliminary`` receives the prediction before the first lab starts. If the lab is unavailable, fails
    or is interrupted, ``on_incomplete`` receives the result so far, and then the exception is raised.
    """
    rollout = request.rollout
    lab = _choose_lab(request)
    progress = ProgressReporter(on_progress, is_real_time=lab.backend != backends.VIRTUAL)
    why_derived = _why_fencing_is_derived(rollout, lab.backend)
    request, rehearser, predicted = _predict(
        request, progress.announce, can_fence=not why_derived, is_virtual=lab.backend == backends.VIRTUAL
    )
    if request.cabling_doubt is not None and request.cabling_doubt.harmless is not None:
        cause = "a lab would test only one of the possible sites"
        obstacle = _only_predicted(cause, request.cabling_doubt.remedy)
        lab = replace(lab, backend="", obstacles=(obstacle, *lab.obstacles))
    if not lab.backend:
        if request.rollback:
            predicted.rollbacks = rehearser.rehearse_rollbacks(predicted.recommended)
        prediction = _result(request, predicted, lab.obstacles, why_derived)
        if lab.error is None:
            return prediction
        on_incomplete(prediction)
        raise lab.error

    on_preliminary(_result(request, predicted, [NOT_YET_REHEARSED], why_derived))
    budget = Budget(DEFAULT_WITHIN_S if request.within_s is None else request.within_s)
    outcome = None
    try:
        LabCorosync.of(rollout.inputs.old).prepare_image(progress.announce)
        with (
            tempfile.TemporaryDirectory(prefix="mcast-rehearsal-") as folder,
            closing(ScenarioRuns(lab.backend, Path(folder), budget, progress.show_time)) as runs,
        ):
            rehearser.use_labs(runs)
            outcome = rehearser.run(is_end_state_viable=is_viable(request.end_state))
            if (
                request.cabling_doubt is None
                and outcome.recommended.procedure is not predicted.recommended.procedure
            ):
                # The lab has rejected the predicted procedure, and another one may use other ports.
                trial = rehearser.predict(request.rollout.parser.old, outcome.recommended.procedure)
                doubt = other_cablings.find_doubt(request.rollout, trial, rehearser.predict)
                request = replace(request, cabling_doubt=doubt)
            if request.rollback:
                outcome.rollbacks = rehearser.rehearse_rollbacks(outcome.recommended)
    except (KeyboardInterrupt, HarnessError) as error:
        if outcome is None:
            outcome = rehearser.outcome_so_far(predicted)
        on_incomplete(_result(request, outcome, [_describe_abort(outcome, error)], why_derived))
        raise
    return _result(request, outcome, [], why_derived)


def _predict(
    request: RehearsalRequest, on_progress: Callable[[str], None], *, can_fence: bool, is_virtual: bool
) -> tuple[RehearsalRequest, Rehearser, RehearsalOutcome]:
    """Predict a rollout, and add the doubt about its cabling to the request.

    A guess must not fail a rollout, so a cabling with which the steps are safe replaces the guessed one.
    """

    def predict(rollout: Rollout) -> tuple[Rehearser, RehearsalOutcome]:
        rehearser = Rehearser(
            rollout.parser,
            rollout.given,
            can_fence=can_fence,
            is_virtual=is_virtual,
            accepts_degraded=request.end_state.accepts_degraded,
            on_progress=on_progress,
            image=LabCorosync.of(rollout.inputs.old).image,
        )
        return rehearser, rehearser.run(is_end_state_viable=is_viable(request.end_state))

    rollout = request.rollout
    rehearser, outcome = predict(rollout)
    if not is_viable(request.end_state):
        return request, rehearser, outcome
    doubt = other_cablings.find_doubt(rollout, outcome.main, rehearser.predict)
    if doubt is not None and doubt.harmless is not None:
        rollout = other_cablings.with_cabling(rollout, doubt.harmless)
        rehearser, outcome = predict(rollout)
    elif outcome.offered is not None:
        doubt = other_cablings.find_doubt(rollout, outcome.offered, rehearser.predict)
    return replace(request, rollout=rollout, cabling_doubt=doubt), rehearser, outcome


@dataclass(frozen=True, slots=True, kw_only=True)
class _LabChoice:
    """The backend for the labs. If it is empty, ``obstacles`` holds the reasons why no lab can run."""

    backend: str = ""
    obstacles: tuple[Unverified, ...] = ()
    error: HostError | None = None
    """The error to raise after the prediction, if this host cannot run a lab."""


def _choose_lab(request: RehearsalRequest) -> _LabChoice:
    rollout = request.rollout
    obstacles = list(dict.fromkeys(coverage.obstacles(rollout.states, rollout.source)))
    if not request.lab:
        obstacles.append(_only_predicted("--no-lab is set", "run the command again without --no-lab"))
    if obstacles:
        return _LabChoice(obstacles=tuple(obstacles))
    try:
        return _LabChoice(backend=choose_backend())
    except HostError as error:
        return _LabChoice(obstacles=(_only_predicted(error.missing, error.cure),), error=error)


class ProgressReporter:
    """Reports the current activity, and adds the time that its lab still needs."""

    def __init__(self, on_progress: Callable[[str], None], *, is_real_time: bool = False) -> None:
        self._on_progress, self._is_real_time = on_progress, is_real_time
        self._activity = ""

    def announce(self, activity: str) -> None:
        """Report the start of an activity."""
        self._activity = activity
        self._on_progress(activity)

    def show_time(self, event: Event) -> None:
        """Report the progress of a lab, and ignore its other events."""
        if isinstance(event, Progress):
            # A lab reports its time only with its records, and it can wait for minutes without any.
            left_s = max(event.of_s - event.at_s, 0)
            remainder = f"at most {left_s:.0f} s of scenario time left"
            if self._is_real_time:  # The time of day stays correct while the message is repeated.
                remainder = time.strftime("ends at about %H:%M:%S", time.localtime(time.time() + left_s))
            self._on_progress(f"{self._activity}: {remainder}")


def _describe_abort(outcome: RehearsalOutcome, error: BaseException) -> Unverified:
    """Return the finding for a lab that has failed or has been interrupted."""
    cause = "the lab was interrupted" if isinstance(error, KeyboardInterrupt) else "the lab failed"
    if outcome.main.is_rehearsed:
        return MissingLab(file="", reason=f"the rehearsal is incomplete, because {cause}", remedy=_REPEAT)
    return _only_predicted(cause, _REPEAT)


def _only_predicted(cause: str, remedy: str) -> Unverified:
    return MissingLab(file="", reason=f"the steps were only predicted, because {cause}", remedy=remedy)


def _result(
    request: RehearsalRequest, outcome: RehearsalOutcome, gaps: Sequence[Unverified], why_derived: str
) -> Rehearsal:
    """Return the result for an outcome. ``gaps`` are the reasons why labs have not run all of it."""
    rollout, trial = request.rollout, outcome.recommended
    doubt = request.cabling_doubt
    # If the steps were predicted for a site that may not exist, only the question about it leads further.
    is_hypothetical = doubt is not None and doubt.harmless is not None
    unknown_needs = [] if is_hypothetical else list(_unknown_needs(outcome.main, request.end_state))
    unapplied = (
        *storage_doubts(outcome, rollout.parser),
        *gaps,
        *_unapplied(outcome, rollout.parser, rollout.source),
        *unknown_needs,
        *token_doubts(rollout.inputs.old, trial.scenario.slots),
        *(finding for finding in request.end_state.unverified if not is_left_to_lab(finding)),
        *step_dependencies(rollout, trial, request.end_state),
    )
    end_state = end_state_report(request.end_state, is_confirmed=trial.is_rehearsed and trial.is_safe)
    request = replace(request, end_state=end_state)
    if doubt is not None:
        # The question about the steps replaces that about the new state.
        others = [finding for finding in unapplied if not isinstance(finding, CablingQuestion)]
        unapplied = (CablingQuestion.of(doubt, rollout.source), *others)
    doubts = list(_doubts(outcome.main))
    mismatches = compare_start(trial, rollout.inputs.old)
    if mismatches:
        doubts.append("this result comes from a start that contradicts the output of the nodes")
    if request.lab and not outcome.main.is_rehearsed:
        doubts.append("this is a prediction that no lab has confirmed")
    if not trial.is_rehearsed and not why_derived:
        why_derived = _NO_REPLICA
    rehearsal = Rehearsal(
        outcome=outcome,
        end_state=request.end_state,
        unapplied=tuple(dict.fromkeys(unapplied)),
        doubts=tuple(doubts),
        is_hypothetical=is_hypothetical,
        guessed_cabling=() if doubt is None else tuple(doubt.table_lines()),
        assumptions=tuple(dict.fromkeys((*mismatches, *_assumptions(request, trial, why_derived)))),
    )
    if (number := outcome.main.harmful_step) is not None and is_viable(end_state):
        state = outcome.main.results[number].slot.transition.after
        rehearsal = replace(rehearsal, deciding_default=default_behind_outage(state))
    return rehearsal.with_obstacles()


def choose_backend() -> str:
    """Return the backend for labs that run corosync. Raises HostError."""
    if not has_corosync():
        raise HostError("corosync is not installed", "apt-get install corosync")
    return backends.default_for_replicas()


def _why_fencing_is_derived(rollout: Rollout, backend: str) -> str:  # noqa: PLR0911  one return per reason
    """Return the reason why the fencing software cannot run, or an empty string."""
    start = rollout.parser.old
    for program in _FENCING_PROGRAMS.get(start.setting.policy, ()):
        if rollout.inputs.old.options.image:
            return f"{program} cannot run on a node with an image"
        if find_tool(program) is None:
            return f"{program} is not installed"
    if not backend:
        return _NO_REPLICA
    if backend != backends.VIRTUAL:
        return "the kernel for virtual time is not built"
    if not forms_ring(assessment := assessment_of(start)):
        fault = "the ring loses large packets" if assessment.membership.is_whole else "a node is cut off"
        return f"{fault} before the rollout"
    if possibly_excluded(assessment):
        return "a node is cut off before the rollout"
    if start.files.keys() - start.running.keys():  # Pacemaker would fence that node when the lab starts.
        return "corosync is stopped on a node before the rollout"
    return ""


def _unapplied(outcome: RehearsalOutcome, parser: StepParser, source: str) -> Iterator[Unverified]:
    """Yield the reasons why the rehearsal does not cover the whole rollout."""
    main = outcome.main
    transitions = main.procedure.transitions
    for trial in (main, *outcome.rollbacks.values()):
        if trial.error:
            kind = MissingLab if trial.lacks_lab else Unverified
            yield kind(file="", reason=trial.error)
        yield from _hidden_payloads(trial)
    missing = _missing_steps(parser, final_state(parser.old, transitions))
    if missing and main.harmful_step is None:
        reason = f"the steps do not lead to the new state; these are missing: {'; '.join(missing)}"
        yield Unverified(file="", reason=reason, remedy="add the missing steps")
    yield from coverage.blocking_bridges(transitions)
    yield from coverage.distrusted_device(parser.old, parser.new, source)
    yield from coverage.unrelated_hosts(transitions, (parser.old, parser.new))


def _unknown_needs(trial: ProcedureTrial, end_state: ChangeReport) -> Iterator[Unverified]:
    """Yield a finding for each need whose state is unknown at the end of a procedure."""
    for need in trial.final_needs.values():
        if need.health is not Health.UNKNOWN or need.name == QUORUM:  # The links give the reason.
            continue
        reason, option = f"{need.title} is unknown, because {need.reason}", f"--ignore-need {need.name}"
        if end_state.needs_boot:
            yield BootDoubt(file="", reason=reason)
        elif files := describe_missing_files(need, trial.scenario.assessments[-1].state):
            remedy = f"add {files}, or leave the need out with {option}"
            yield Unverified(file="", reason=f"{reason}; add {files}", remedy=remedy)
        else:
            yield Unverified(file="", reason=f"{reason}; {option} leaves it out", remedy=f"add {option}")


def _missing_steps(parser: StepParser, state: SiteState) -> list[str]:
    """Return the steps that remain until a state equals NEW, with the power restored and fencing armed."""
    missing = OrderSearch(parser, Goal.of(parser.new)).pending(with_resolved_names(state, parser.new.config))
    missing += [f"power on {name}" for name in sorted(state.off - parser.old.off)]
    if not state.is_armed:
        missing.append("start ha")
    return missing


def _hidden_payloads(trial: ProcedureTrial) -> Iterator[Unverified]:
    """Yield the rules that the lab lacks because of their payload patterns, if they may decide any step."""
    for result in trial.results:
        if any(need.health is Health.UNKNOWN for need in result.needs.values()):
            for entry in _payload_rules(trial):
                yield Unverified(file=entry.file, line=entry.line, reason=entry.reason)
            return


def _payload_rules(trial: ProcedureTrial) -> list[Assumption]:
    """Return an assumption for each rule that the scenario lacks, because its payload pattern is hidden."""
    omissions: list[Assumption] = []
    for slot in trial.scenario.slots:
        state = slot.transition.after
        for host in state.hosts:
            firewall = state.firewall(host)
            if firewall:
                omissions += firewall.lab_rules.omissions
    distinct_omissions = dict.fromkeys(omissions)
    return [entry for entry in distinct_omissions if entry.parameter("subject") == "payload"]


def _doubts(trial: ProcedureTrial) -> Iterator[str]:
    """Yield a clause for each guess or limit that may be the only reason why a procedure fails."""
    if trial.is_safe:
        return
    # Without a harmful step, the procedure fails because of its final state.
    result = trial.results[-1]
    if trial.harmful_step is not None:
        result = trial.results[trial.harmful_step]
    broken = [need for need in result.needs.values() if need.health is Health.BROKEN]
    if broken and all(need.is_guess for need in broken):
        yield "this result depends on guessed cabling, so describe the ports or add a neighbour table"
    if clause := describe_missing_ring(result.slot.transition.after):
        yield clause


def _assumptions(request: RehearsalRequest, trial: ProcedureTrial, why_derived: str) -> Iterator[Assumption]:
    """Yield the assumptions of the input, of the replica, of its run and of the change check."""
    for loss in request.end_state.accepted_losses:
        reason = f"accepted: {loss.reason}"
        yield AssumptionCode.CHANGE_OUT_OF_SCOPE.assumption(file=request.rollout.source, reason=reason)
    yield from request.rollout.assumptions
    yield from request.rollout.dependencies.crossed_lines(request.rollout.parser.new)
    for reason in _differences_from_site(request.rollout, trial.scenario.slots, why_derived):
        yield AssumptionCode.REPLICA_STAND_IN.assumption(file=SOURCE, reason=reason)
    setting = request.rollout.parser.old.setting
    if setting.drops_multicast and setting.conditions.network is not UnknownNetwork.DROPS:
        reason = "the network is assumed to drop multicast and to deliver unicast, as reported for OLD"
        yield AssumptionCode.REPLICA_STAND_IN.assumption(file=SOURCE, reason=reason)
    yield from length_assumptions(trial.scenario.slots)
    if trial.is_rehearsed:
        yield from trial.scenario.assumptions
    else:
        yield from _payload_rules(trial)
    if trial.is_rehearsed or trial.error:
        configs = [state.config for state in request.rollout.states]
        yield from LabCorosync.of(request.rollout.inputs.old).assumptions(SOURCE, *configs)
    # The rehearsal has already stated its own assumptions about fencing and interruptions.
    superseded = {
        AssumptionCode.FENCING_POLICY,
        AssumptionCode.FENCING_TIMERS,
        AssumptionCode.INTERRUPTION_LENGTH,
        AssumptionCode.ROOT_TIMERS,
    }
    for entry in (*trial.assumptions, *request.end_state.result.assumptions):
        if entry.code not in superseded:
            yield entry


def _differences_from_site(rollout: Rollout, slots: Sequence[Slot], why_derived: str) -> Iterator[str]:
    """Describe each way in which the replica differs from the real site during some slots."""
    actions: set[StepAction] = set()
    restarts_card = has_quorum_device = False
    for slot in slots:
        actions |= slot.transition.step.actions
        if slot.phases and slot.phases[0].state.outage.cards:
            restarts_card = True
        if any(config.quorum.device for config in slot.transition.after.running.values()):
            has_quorum_device = True

    if restarts_card:
        yield (
            f"a card is assumed to have no link for {LINK_RESTART_S:g} s after its bond, bridge, MTU "
            "or cable changes, or after the host's network tool restarts it"
        )
    if StepAction.DISARM in actions:
        why_derived = "the steps stop the HA services"
    policy = rollout.parser.old.setting.policy
    if policy and why_derived:
        yield f"fencing is derived from documented timers, because {why_derived}"
    elif policy == "proxmox":
        armed = "as if every node ran HA services"
        if rollout.parser.old.idle_nodes:
            armed = "except on the idle nodes, unless a step stops a node"
        yield f"a stand-in with the timers of Proxmox VE feeds the watchdog, {armed}"
    if has_quorum_device:
        yield "the quorum device runs without TLS, so its certificates are assumed to be installed"
    yield from _differences_from_commands(actions)
    if rollout.inputs.has_archives:
        yield "only the interfaces, routing, IP settings and firewalls are restored from the archives"


def _differences_from_commands(actions: Collection[StepAction]) -> Iterator[str]:
    if StepAction.NETWORK in actions or StepAction.FIREWALL in actions:
        yield "the replica applies the hosts' files itself, and does not run the runbook's commands"
    if StepAction.DUPLICATES in actions:
        yield "the recorded neighbour entries stand in for the device that has a duplicate address"
    if StepAction.SWITCH in actions:
        yield "a switch is assumed to apply its commands without any interruption that the runbook omits"
