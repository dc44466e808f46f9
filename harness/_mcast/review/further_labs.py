"""Find a pass of a lab that depends on LACP's timers or on a random delay, where the model cannot.

The model can run neither programs nor the bonds that a host creates itself. Further labs carry out the
planned reactions of the bonds, at the extremes of their timers. Labs with other seeds vary the random delays,
and the phase of an indispensable kernel bond.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from itertools import islice

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.outcome import Outcome
from _mcast.plan.lacp_phases import PHASES
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.bonds import BondCase
from .bond_cases import lacp_cases, lacp_counterexample, may_time_out, plan_cases
from .other_seeds import find_untried_races, seed_counterexample
from .variations import LAB_EXPECTATIONS, Variations

_MAX_REPLAYS = 8

StartLabs = Callable[[Iterable[Plan]], None]
RunLab = Callable[[Plan], Outcome]


def needs_further_labs(outcome: Outcome) -> bool:
    """Return whether the pass of a lab may still need further labs. A withheld pass needs none."""
    plan = outcome.plan
    if outcome.status is not Status.PASSED or outcome.counterexamples:
        return False
    has_lacp = outcome.has_silent_lacp or (may_time_out(plan) and _exceeds_model(plan))
    return has_lacp or outcome.review.needs_other_seeds


def with_further_labs(
    outcome: Outcome, variant: LoadedVariant, start: StartLabs, run: RunLab, *, is_partial: bool = False
) -> Outcome:
    """Run further labs until one withholds the pass. Raises KeyboardInterrupt.

    ``start`` queues labs, and ``run`` waits for the outcome of one lab. A partial plan lacks programs.
    """
    if not needs_further_labs(outcome):
        return outcome
    plan = outcome.plan
    needs_kernel_bond = outcome.has_silent_lacp
    if replays := _plan_replays(Variations(variant, plan)):
        usual = replace(plan, replays_bonds=True)
        start((usual, *replays.values()))
        replayed = run(usual)
        if replayed.interrupted:
            return outcome.as_interrupted()
        if replayed.status is Status.PASSED:
            outcome = _with_labs(outcome, replays, run)
        else:  # a program or command needs the kernel's bond, for example to read its state
            needs_kernel_bond = True
    if not (needs_kernel_bond or outcome.review.needs_other_seeds) or not needs_further_labs(outcome):
        return outcome
    others = {seed: replace(plan, seed=seed) for seed in range(plan.seed + 1, plan.seed + PHASES)}
    start(others.values())
    if is_partial and all(run(other).status is not Status.PASSED for other in others.values()):
        return outcome  # the pass needs the omitted programs
    return _with_labs(outcome, others, run)


def _exceeds_model(plan: Plan) -> bool:
    return bool(plan.live_ports) or any(isinstance(item, LAB_EXPECTATIONS) for item in plan.expectations)


def _plan_replays(variations: Variations) -> dict[BondCase, Plan]:
    if not _exceeds_model(variations.plan) or not may_time_out(variations.plan):
        return {}
    cases = islice(plan_cases(variations, lacp_cases(variations)), _MAX_REPLAYS)
    return {case: replace(varied, replays_bonds=True) for case, varied in cases}


def _with_labs[Case: BondCase | int](outcome: Outcome, labs: Mapping[Case, Plan], run: RunLab) -> Outcome:
    """Add a counterexample for each expectation that a lab does not meet, until one withholds the pass."""
    for case, plan in labs.items():
        varied = run(plan)
        if varied.interrupted:
            return outcome.as_interrupted()
        if varied.status is None:
            return replace(outcome, status=None, error=varied.error)
        unmet = [verdict for verdict in varied.verdicts if verdict.status is not Status.PASSED]
        if varied.has_silent_lacp or may_time_out(plan):
            found = [lacp_counterexample(plan, case, verdict) for verdict in unmet]
        else:
            found = [seed_counterexample(varied, verdict) for verdict in unmet]
        if not found and varied.has_silent_lacp and varied.folder is not None:
            found += find_untried_races(varied, History(read(varied.folder), plan), None)
        outcome = replace(outcome, review=replace(outcome.review, doubts=(*outcome.review.doubts, *found)))
        if outcome.counterexamples:
            break
    return outcome
