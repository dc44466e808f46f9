"""Choose the procedures to rehearse, and run them in a replica."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.assumptions import Selector
from _mcast.analysis.verdicts.crashes import describe_failed_start
from _mcast.analysis.verdicts.host_load import describe_aborts
from _mcast.analysis.verdicts.judge import judge_history, overall
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption
from _mcast.config.cluster import Program
from _mcast.engine.kernels import cache as kernel_cache
from _mcast.engine.runner import backends
from _mcast.errors import HostError, HostRefusedError, RuleRejectedError, ScenarioError
from _mcast.image_sources import ImageSource
from _mcast.plan.types.expected import ExpectQueries
from _mcast.text import join_names
from _mcast_site.changes.needs.assessment import NeedResult
from _mcast_site.changes.needs.catalogue import QUORUM
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.predicted_health import forms_ring, possibly_excluded
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.replica.budget import OutOfTimeError
from _mcast_site.replica.plans import SOURCE
from _mcast_site.replica.scenario_runs import ScenarioRuns
from _mcast_site.replica.trial_lab import StalledError
from ..procedures.ordering.candidates import AlternativeProcedure, alternatives, best_order
from ..procedures.ordering.procedures import RolloutProcedure, find_rollback
from ..procedures.ordering.steps import StepAction, with_undo_versions
from ..procedures.ordering.syntax import StepParser
from .given_steps import with_shared_copy
from .known_limits import load_assumptions
from .multicast_timers import MulticastTimers
from .network import RehearsalNetwork
from .observation import Observer, StepResult, predict
from .scenario import RehearsalScenario
from .schedule import schedule

_SEEDS = (1, 2, 3)
"""The seeds of a run and of its retries. In virtual time, a race of corosync recurs with the same seed."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ProcedureTrial:
    """A procedure with the results of its steps.

    The first result describes the cluster before the first step.

    The results are predictions unless ``is_rehearsed`` is true. ``error`` states why the lab has given no
    usable result. ``unmet`` holds the needs that are not met at the end.
    """

    procedure: RolloutProcedure
    scenario: RehearsalScenario
    results: tuple[StepResult, ...]
    unmet: tuple[NeedResult, ...] = ()
    is_rehearsed: bool = False
    is_rollback: bool = False
    error: str = ""
    lacks_lab: bool = False
    """Whether the ``error`` is a limit of this host or of the time, and not a problem of the steps."""
    assumptions: tuple[Assumption, ...] = ()
    """The assumptions of the lab, such as unverified defaults of the switches."""
    history: History | None = field(default=None, compare=False, repr=False)

    @property
    def fails_scenario(self) -> bool:
        """Whether a run has violated an expectation of the scenario that a user can save."""
        if self.history is None:
            return False
        # The expectation of queries serves only to record them, and is not saved.
        saved = [each for each in self.history.plan.expectations if not isinstance(each, ExpectQueries)]
        return overall(judge_history(self.history, saved)) is Status.FAILED

    @property
    def final_needs(self) -> dict[str, NeedResult]:
        """The state of the needs at the end."""
        needs = dict(self.results[-1].needs)
        # The operator does not perform the final restarts, so they do not count as a repair.
        performed = [result for result in self.results if not result.slot.is_final_restart]
        quorum = performed[-1].needs[QUORUM]
        if quorum.health is Health.BROKEN:
            needs[QUORUM] = quorum
        return needs

    @property
    def harmful_step(self) -> int | None:
        """The number of the first step that is not safe or cannot be performed, or None."""
        for number, result in enumerate(self.results[1:], 1):
            if result.harm:
                return number
        return None

    @property
    def evaluates_fencing(self) -> bool:
        """Whether a safe result shows that no node is fenced. The fencing of cman is not evaluated."""
        start = self.results[0].slot.transition.before
        return bool(start.setting.policy) or start.config.program is not Program.CMAN

    @property
    def is_safe(self) -> bool:
        """Whether quorum holds at every step, and all needs are met at the end."""
        return self.harmful_step is None and not self.unmet


@dataclass(slots=True, kw_only=True)
class RehearsalOutcome:
    """The rehearsal of a rollout. ``offered`` is a safe procedure, if the ``main`` one is not safe.

    ``rollbacks`` holds the rollback from each step, by the step's number.
    """

    main: ProcedureTrial
    is_given: bool
    offered: ProcedureTrial | None = None
    rollbacks: dict[int, ProcedureTrial] = field(default_factory=dict)

    @property
    def recommended(self) -> ProcedureTrial:
        """The offered procedure if there is one, or else the main one."""
        return self.offered or self.main


class Rehearser:
    """Predicts procedures, and then rehearses them. ``can_fence`` enables real fencing.

    ``is_virtual`` is true if the labs will run in virtual time.

    ``run`` only predicts until ``use_labs`` is called. A second call reuses all searches and predictions.
    """

    def __init__(
        self,
        parser: StepParser,
        given: RolloutProcedure | None,
        *,
        can_fence: bool,
        is_virtual: bool,
        accepts_degraded: bool,
        on_progress: Callable[[str], None],
        image: ImageSource | None = None,
    ) -> None:
        self._parser, self._given, self._on_progress = parser, given, on_progress
        self._can_fence, self._accepts_degraded = can_fence, accepts_degraded
        self._is_virtual = is_virtual
        self._image = image
        self._start = parser.old
        self._runs: ScenarioRuns | None = None
        self._predictions: dict[tuple[str, ...], ProcedureTrial] = {}
        self._trials: dict[tuple[str, ...], ProcedureTrial] = {}
        if given is None:
            on_progress("searching for a safe order")
            self._first_procedure, has_order = best_order(parser)
        else:
            self._first_procedure = with_shared_copy(given)
            has_order = True  # No search has ruled out a safe order.
        self._found_alternatives: list[AlternativeProcedure] = []
        self._further_alternatives = alternatives(parser, has_order=has_order, on_progress=on_progress)

    def use_labs(self, runs: ScenarioRuns) -> None:
        """Rehearse all further procedures in labs."""
        self._runs = runs
        self._trials.clear()

    def outcome_so_far(self, predicted: RehearsalOutcome) -> RehearsalOutcome:
        """Return the outcome of an aborted ``run``. The lab's result for the first procedure has priority."""
        first = self._trials.get(_key(self._first_procedure))
        if first is None or not first.is_rehearsed:
            return predicted
        return RehearsalOutcome(main=first, is_given=predicted.is_given)

    def run(self, *, is_end_state_viable: bool) -> RehearsalOutcome:
        """Rehearse the given steps or the best order. If that fails, look for a procedure that works."""
        given = self._given
        main = self._rehearse(self._first_procedure)
        outcome = RehearsalOutcome(main=main, is_given=given is not None)
        # No other procedure helps if the new state itself is faulty.
        if main.is_safe or not is_end_state_viable:
            return outcome

        # A cluster that has already lost a node or its quorum may be repaired with a stop of all nodes.
        is_repair = _lacks_quorum(main.results[0])
        for alternative in self._each_alternative():
            trial = self._rehearse(alternative.procedure)
            if not trial.is_safe or not alternative.procedure.transitions:
                continue
            if main.is_rehearsed and not trial.is_rehearsed:
                continue  # A mere prediction does not outweigh a failure in the lab.
            # The user's own steps, and a rollout that needs an extra measure, remain failed.
            is_acceptable = alternative.is_order or is_repair
            if given is None and is_acceptable:
                return replace(outcome, main=trial)
            return replace(outcome, offered=_with_omissions(trial, given))
        return outcome

    def rehearse_rollbacks(self, trial: ProcedureTrial) -> dict[int, ProcedureTrial]:
        """Return the rollback from each step of a procedure, up to its first harmful step."""
        transitions = trial.procedure.transitions[: trial.harmful_step]
        # All labs are submitted before the first result is awaited, so that they can run during the searches.
        predicted = {}
        for number, transition in enumerate(transitions, 1):
            self._on_progress(f"searching for the rollback from step {number}")
            way_back = find_rollback(self._parser, transition.after)
            round_trip = replace(way_back, transitions=(*transitions[:number], *way_back.transitions))
            predicted[number] = self.predict(self._start, round_trip, is_rollback=True)
            with suppress(ScenarioError, HostError):  # _observe submits it again, and reports the error.
                self._submit(predicted[number])
        observed = {}
        for number, rollback in predicted.items():
            observed[number] = self._observe(rollback, f"the rollback from step {number}")
        return observed

    def _each_alternative(self) -> Iterator[AlternativeProcedure]:
        """Yield the alternatives that an earlier run has found, and then continue its search."""
        yield from self._found_alternatives
        for alternative in self._further_alternatives:
            self._found_alternatives.append(alternative)
            yield alternative

    def _rehearse(self, procedure: RolloutProcedure) -> ProcedureTrial:
        """Predict and run a procedure, unless the same steps have already been rehearsed."""
        key = _key(procedure)
        if key not in self._predictions:
            self._predictions[key] = self.predict(self._start, procedure)
        if key not in self._trials:
            is_first = not self._trials
            title = "the rollout" if is_first else procedure.title
            self._trials[key] = self._observe(self._predictions[key], title)
        return self._trials[key]

    def predict(
        self, start: SiteState, procedure: RolloutProcedure, *, is_rollback: bool = False
    ) -> ProcedureTrial:
        """Schedule the steps of a procedure, and return the model's results with the scenario for a lab."""
        transitions = with_undo_versions(procedure.transitions)
        later_states = [transition.after for transition in transitions]
        network = RehearsalNetwork([start, *later_states])
        slots = schedule(start, transitions, MulticastTimers(network), ends_with_restarts=not is_rollback)
        # The fencing software runs for the whole scenario or not at all.
        is_always_armed = all(slot.transition.after.can_fence for slot in slots)
        fences = self._can_fence and is_always_armed
        scenario = RehearsalScenario(
            slots, network, fences=fences, is_virtual=self._is_virtual, image=self._image
        )
        results = tuple(predict(slots, scenario.assessments))
        trial = ProcedureTrial(
            procedure=procedure, scenario=scenario, results=results, is_rollback=is_rollback
        )
        return self._with_unmet_needs(trial)

    def _submit(self, trial: ProcedureTrial, seed: int = _SEEDS[0]) -> str:
        """Queue the scenario of a trial, and return the key of its run. Without labs, the key is empty."""
        if self._runs is None:
            return ""
        return self._runs.submit((trial.scenario, seed), lambda: trial.scenario.lab_sections(seed))

    def _observe(self, trial: ProcedureTrial, title: str) -> ProcedureTrial:
        """Run a predicted trial in a lab. If the lab gives no result, the trial keeps its predictions."""
        if self._runs is None:
            return trial
        self._on_progress(f"rehearsing {title}")
        for seed in _SEEDS:
            try:
                history, _ = self._runs.wait(self._submit(trial, seed))
            except (OutOfTimeError, ScenarioError, HostError, RuleRejectedError, StalledError) as error:
                reason = _describe_error(error, self._runs.backend)
                lacks_lab = isinstance(error, OutOfTimeError | HostError)
                return replace(trial, error=backends.without_backend_option(reason), lacks_lab=lacks_lab)
            aborts = describe_aborts(history.impairments)
            if not aborts:
                return self._with_observations(trial, history)
            self._on_progress(f"rehearsing {title} again after a crash of corosync")
        return replace(trial, error=f"{aborts} in each of {len(_SEEDS)} runs")

    def _with_observations(self, trial: ProcedureTrial, history: History) -> ProcedureTrial:
        """Replace the predictions of a trial with the results of its run."""
        results = tuple(Observer(trial.scenario, history).results(trial.results))
        predicted_start, observed_start = trial.results[0], results[0]
        start = trial.scenario.assessments[0]
        may_stall = start.membership.is_whole and not forms_ring(start)
        inquorate = observed_start.inquorate.keys()
        is_as_recorded = bool(inquorate) and inquorate <= possibly_excluded(start)
        # A broken start excuses its nodes, so it must not replace the prediction of a harmful step.
        is_explained = (may_stall or is_as_recorded) and trial.harmful_step is None
        may_lack_quorum = is_explained or _lacks_quorum(predicted_start)
        if _lacks_quorum(observed_start) and not may_lack_quorum:
            # The fault may be that of the replica, and it would excuse the harm of every step.
            failed_start = describe_failed_start(history, 0.0, observed_start.slot.end_s)
            reason = failed_start or observed_start.needs[QUORUM].reason
            return replace(trial, error=f"the replica is not healthy before the first step: {reason}")
        assumptions = (*load_assumptions(history, observed_start.slot.end_s), *_lab_assumptions(history))
        observed_trial = replace(
            trial, results=results, is_rehearsed=True, assumptions=assumptions, history=history
        )
        return self._with_unmet_needs(observed_trial)

    def _with_unmet_needs(self, trial: ProcedureTrial) -> ProcedureTrial:
        """Add the needs that are broken or newly degraded at the end, beginning with the outages."""
        initial_needs = trial.results[0].needs
        outages, lost_redundancy = [], []
        for name, need in trial.final_needs.items():
            if need.health not in {Health.BROKEN, Health.DEGRADED}:
                continue
            # A rollout may leave a need as degraded as it was, and a rollback may even restore a fault.
            may_persist = need.health is Health.DEGRADED or trial.is_rollback
            if may_persist and not need.is_worse_than(initial_needs.get(name)):
                continue
            if need.is_outage:
                outages.append(need)
            elif not self._accepts_degraded:
                lost_redundancy.append(need)
        return replace(trial, unmet=(*outages, *lost_redundancy))


def _with_omissions(offered: ProcedureTrial, given: RolloutProcedure | None) -> ProcedureTrial:
    """Name the devices that the user's steps turn off, but an offered procedure does not, in its title."""
    if given is None:
        return offered
    procedure = offered.procedure
    omitted = sorted(_powered_off(given) - _powered_off(procedure))
    if not omitted:
        return offered
    title = f"{procedure.title}, without turning off {join_names(omitted)}"
    return replace(offered, procedure=replace(procedure, title=title))


def _powered_off(procedure: RolloutProcedure) -> set[str]:
    devices: set[str] = set()
    for transition in procedure.transitions:
        devices.update(transition.step.devices(StepAction.POWER_OFF))
    return devices


def _lacks_quorum(result: StepResult) -> bool:
    return result.needs[QUORUM].health is Health.BROKEN


def _lab_assumptions(history: History) -> Iterator[Assumption]:
    """Yield the assumptions of a run, without references to its temporary scenario file."""
    plan = history.plan
    for entry in (*plan.assumptions, *Selector(history).defaults_of_run()):
        is_temporary = Path(entry.file).name == plan.file.name
        if is_temporary:
            yield replace(entry, file=SOURCE, line=0, text="")
        else:
            yield entry


def _describe_error(error: Exception, backend: str) -> str:
    """Return the reason why a lab has given no result."""
    match error:
        case OutOfTimeError():
            return "the time limit ended the rehearsal; raise it with --lab-within"
        case ScenarioError():
            return f"a lab cannot run these steps: {error.problems[0].message}"
        case HostRefusedError() | RuleRejectedError() if backend != backends.VIRTUAL:
            problem, _, _ = str(error).partition("; fix: ")
            return (
                "the steps were only predicted, because this host's kernel cannot build the replica "
                f"({problem}); {kernel_cache.REMEDY}"
            )
        case HostError():
            return f"the steps were only predicted, because {error.missing}; fix: {error.cure}"
        case _:
            return f"the replica could not apply a step: {error}"


def _key(procedure: RolloutProcedure) -> tuple[str, ...]:
    return tuple(transition.step.text for transition in procedure.transitions)
