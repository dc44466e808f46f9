"""Predict a procedure with the other cablings that the input allows."""

from collections.abc import Callable, Hashable
from dataclasses import replace

from _mcast_site.changes.needs.cablings.doubts import CablingDoubt, Evaluation, find_cabling_doubt
from _mcast_site.changes.needs.cablings.search import Alternative
from _mcast_site.changes.needs.state import SiteState
from ..procedures.ordering.procedures import RolloutProcedure
from ..procedures.ordering.steps import perform_all
from ..procedures.ordering.syntax import StepParser
from .inputs import Rollout
from .rehearser import ProcedureTrial

Predictor = Callable[[SiteState, RolloutProcedure], ProcedureTrial]
"""Predicts a procedure that begins in a state."""


def find_doubt(rollout: Rollout, trial: ProcedureTrial, predict: Predictor) -> CablingDoubt | None:
    """Return the doubt about the cabling on which the prediction of a procedure depends, or None."""
    procedure = trial.procedure

    def evaluate(alternative: Alternative | None) -> Evaluation:
        if alternative is None:
            return _evaluation(trial)
        start = alternative.apply(rollout.parser.old)
        return _evaluation(predict(start, _performed_again(procedure, start, alternative)))

    states = [rollout.parser.old, *(transition.after for transition in procedure.transitions)]
    return find_cabling_doubt(rollout.cablings, states, evaluate)


def with_cabling(rollout: Rollout, alternative: Alternative) -> Rollout:
    """Return a rollout with another cabling."""
    states = tuple(map(alternative.apply, rollout.states))
    old, new = states[:2]
    folders = {name: alternative.apply(state) for name, state in rollout.folders.items()}
    given = None if rollout.given is None else _performed_again(rollout.given, old, alternative)
    return replace(rollout, states=states, folders=folders, parser=StepParser(old, new, folders), given=given)


def _performed_again(
    procedure: RolloutProcedure, start: SiteState, alternative: Alternative
) -> RolloutProcedure:
    """Perform the steps of a procedure with another cabling. They still change the same switch ports."""
    steps = []
    for transition in procedure.transitions:
        operations = []
        for operation in transition.step.operations:
            source = None if operation.source is None else alternative.apply(operation.source)
            operations.append(replace(operation, source=source))
        steps.append(replace(transition.step, operations=tuple(operations)))
    return replace(procedure, transitions=tuple(perform_all(start, steps)))


def _evaluation(trial: ProcedureTrial) -> Evaluation:
    ranks: dict[Hashable, int] = {}
    for number, result in enumerate(trial.results[1:], 1):
        ranks[number] = int(bool(result.harm))
        for name, need in result.needs.items():
            ranks[number, name] = need.health.rank
    return Evaluation(is_harmful=not trial.is_safe, ranks=ranks)
