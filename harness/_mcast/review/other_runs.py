"""Search the model for another run of a scenario that contradicts its pass."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Record
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.runner.backends import MODEL
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import Prediction, predict_or_interrupt
from _mcast.engine.runner.sensitivity import is_predictable
from _mcast.verdict.acceptance import subjects_of, unaccepted
from _mcast.verdict.counterexamples import as_counterexample
lazy from _mcast.plan.vxlan_assumptions import LINUX_PORT
from .bond_cases import find_failing_bond_timers, find_failing_peers
from .older_kernels import find_failing_kernels
from .other_defaults import find_failing_defaults
from .other_seeds import find_failing_seeds, find_untried_races, needs_other_seeds
from .stp_ports import find_omitted_stp_effects
from .variations import Variations, without_command, without_software
lazy from .repetitions import with_repetitions


def reproduce(outcome: Outcome, records: Sequence[Record]) -> Prediction | None:
    """Return the model's run of a passing outcome. Raises KeyboardInterrupt.

    Return None if the model does not pass. The lab is then usually the better evidence.
    """
    if outcome.backend == MODEL and outcome.other is None:
        return Prediction(outcome=outcome, records=tuple(records))
    prediction = predict_or_interrupt(outcome.plan)
    return prediction if prediction.outcome.status is Status.PASSED else None


def with_failing_run(
    outcome: Outcome, history: History, prediction: Prediction | None, variations: Variations | None
) -> Outcome:
    """Add the first counterexample that another default or seed provides. Raises KeyboardInterrupt.

    Nothing is tried if the pass is already withheld. Without ``variations``, only the records are examined.
    """
    if outcome.counterexamples or outcome.review.refutes_fix:
        return outcome
    needs_labs = False
    if variations is None:
        findings = find_untried_races(outcome, history, None)
    elif prediction is not None and is_predictable(outcome):
        findings = _find_failing_runs(outcome, history, prediction, variations)
    else:
        simpler = predict_or_interrupt(without_software(variations.plan))
        needs_labs = prediction is None and needs_other_seeds(outcome, history, simpler.outcome)
        findings = _find_without_software(outcome, history, simpler, variations.for_model())
    found: dict[object, Assumption] = {}
    for finding in findings:
        shown = finding if variations and variations.planner is None else without_command(finding)
        found.setdefault((finding.code, subjects_of(finding)), shown)
        if unaccepted((finding,), outcome.plan.accepted):
            break
    doubts = (*outcome.review.doubts, *found.values())
    return replace(outcome, review=replace(outcome.review, doubts=doubts, needs_other_seeds=needs_labs))


def _find_without_software(
    lab: Outcome, observed: History, simpler: Prediction, variations: Variations
) -> Iterator[Assumption]:
    """Yield the counterexamples for a lab that the model cannot reproduce."""
    yield from find_omitted_stp_effects(lab.plan, observed)
    yield from find_failing_bond_timers(variations)
    passed = simpler.outcome if simpler.outcome.status is Status.PASSED else None
    if passed is not None:  # the software is not needed for the pass
        yield from map(without_command, find_failing_seeds(passed, History(simpler.records, passed.plan)))
    elif not observed.programs.executions:  # the model may only have had an unlucky seed
        repeated = with_repetitions(lab).assumptions
        yield from (as_counterexample(item) for item in repeated if item not in lab.assumptions)
    yield from find_untried_races(lab, observed, passed)


def _find_failing_runs(
    outcome: Outcome, observed: History, prediction: Prediction, variations: Variations
) -> Iterator[Assumption]:
    history = History(prediction.records, outcome.plan)
    yield from find_failing_defaults(outcome, history, variations)
    yield from _find_failing_ports(outcome, variations)
    yield from find_failing_bond_timers(variations)
    yield from find_failing_peers(variations)
    yield from find_failing_seeds(prediction.outcome, history)
    yield from find_failing_kernels(outcome.plan)
    if observed.programs.executions:  # the commands of a test can have changed the network
        yield from find_untried_races(outcome, observed, prediction.outcome)


def _find_failing_ports(outcome: Outcome, variations: Variations) -> Iterator[Assumption]:
    """Yield a counterexample for each VXLAN without a port that fails with the default port of Linux."""
    for item in outcome.plan.assumptions:
        if item.code is AssumptionCode.VXLAN_PORT:
            path = ("network", "vxlans", item.parameter("vxlan"), "port")
            if command := variations.failing_command({path: str(LINUX_PORT)}):
                failing = replace(item, reason=f"{item.reason}; with port {LINUX_PORT}, the scenario fails")
                yield as_counterexample(failing, reversed_by=f"port: {LINUX_PORT}", reproduce=command)
