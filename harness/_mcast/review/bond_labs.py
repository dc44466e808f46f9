"""Find a program whose pass depends on the phase of LACP's timers.

The model cannot run programs, and the phase of a kernel bond cannot be chosen. Further labs therefore carry
out the planned reactions of the bonds, at the extremes of their timers.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import islice

from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.engine.runner.outcome import Outcome
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.bonds import BondCase
from .bond_cases import lacp_cases, lacp_counterexample, may_time_out, plan_cases
from .variations import LAB_EXPECTATIONS, Variations

_MAX_LABS = 8


def plan_timer_labs(variant: LoadedVariant, outcome: Outcome) -> dict[BondCase, Plan]:
    """Return the labs that the pass of a lab still needs. A withheld pass needs none."""
    plan = outcome.plan
    if outcome.status is not Status.PASSED or outcome.counterexamples or not may_time_out(plan):
        return {}
    if not any(isinstance(item, LAB_EXPECTATIONS) for item in plan.expectations):
        return {}
    variations = Variations(variant, plan)
    cases = islice(plan_cases(variations, lacp_cases(variations)), _MAX_LABS)
    return {case: replace(varied, replays_bonds=True) for case, varied in cases}


def with_timer_labs(outcome: Outcome, labs: dict[BondCase, Plan], run: Callable[[Plan], Outcome]) -> Outcome:
    """Use ``run`` for the labs until one withholds the pass. Raises KeyboardInterrupt.

    A program or command that needs the kernel's bond fails in all these labs, so a failure counts only if
    such a lab does not have it with the usual phase.
    """
    for case, plan in labs.items():
        varied = run(plan)
        if varied.status is Status.PASSED:
            continue
        usual = run(replace(outcome.plan, replays_bonds=True))
        if varied.interrupted or usual.interrupted:
            return outcome.as_interrupted()
        if varied.status is None and usual.status is not None:
            return replace(outcome, status=None, error=varied.error)
        found = [lacp_counterexample(outcome.plan, case, item) for item in _changed_verdicts(varied, usual)]
        outcome = replace(outcome, review=replace(outcome.review, doubts=(*outcome.review.doubts, *found)))
        if outcome.counterexamples:
            break
    return outcome


def _changed_verdicts(varied: Outcome, usual: Outcome) -> Iterator[Verdict]:
    """Yield the verdicts that the model cannot review, and that only the other phase keeps from passing."""
    failing = {verdict.expectation for verdict in usual.verdicts if verdict.status is Status.FAILED}
    for verdict in varied.verdicts:
        is_of_lab = isinstance(verdict.expectation, LAB_EXPECTATIONS)
        if is_of_lab and verdict.status is not Status.PASSED and verdict.expectation not in failing:
            yield verdict
