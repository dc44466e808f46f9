"""Repeat a prediction to find the passes that depend on random delays or on the order of simultaneous events.

The rules in ``analysis.verdicts.races`` read the records of one run, so they miss a race that leaves no trace
in that run. Repetitions find such races, but multiply the CPU time. The default review therefore tries other
seeds only after a sign of a race, and only strict mode repeats every run.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from itertools import product

from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.backends import MODEL
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import Prediction, predict_or_interrupt
from _mcast.engine.runner.sensitivity import is_predictable
from _mcast.errors import HarnessError
from _mcast.plan.snooping_settings import has_snooping
from _mcast.plan.types.model import Cast, Plan
from _mcast.plan.workloads.probe_replies import all_reply_streams
from .late_timers import with_late_timers
from .other_seeds import MAX_SEEDS, random_outcome

_FAST_CLOCK = 1 - 1e-6
"""The factor for a stream's period that moves each datagram ahead of a simultaneous timer."""
_BRIDGE_TIMER = "bridge-timer"
_LATE_TIMER_SEEDS = 6
"""The number of seeds for each late timer, whose effect can depend on the order of the hosts' reports."""


def with_repetitions(outcome: Outcome, batch: Batch | None = None) -> Outcome:
    """Return an outcome in which each pass that a repetition reverses has an assumption.

    Raises KeyboardInterrupt.
    """
    if not _depends_on_snooping(outcome.plan):
        return outcome
    batch = batch or Batch()
    if outcome.backend != MODEL or outcome.other is not None:
        return _with_predicted_seeds(outcome, batch)
    verdicts = list(outcome.verdicts)
    for condition, plan in _variations(outcome.plan):
        if not any(map(_is_undoubted_pass, verdicts)):
            break
        problem = f"is not met {condition}"
        try:
            failures = batch.answer(_failures_of, plan)
        except HarnessError:  # for example, this repetition reaches a limit of the model
            failures = (True,) * len(verdicts)
            problem = f"cannot be predicted {condition}"
        for index, verdict in enumerate(verdicts):
            if failures[index] and _is_undoubted_pass(verdict):
                verdicts[index] = _with_doubt(outcome.plan, verdict, problem)
    return _with_late_timers(replace(outcome, verdicts=tuple(verdicts)), batch)


def _with_late_timers(outcome: Outcome, batch: Batch) -> Outcome:
    """Doubt each pass that late timers of a Linux bridge reverse, compared with the same seed."""
    verdicts = list(outcome.verdicts)
    seeds = range(outcome.plan.seed, outcome.plan.seed + _LATE_TIMER_SEEDS)
    for (condition, late), seed in product(with_late_timers(outcome.plan), seeds):
        undecided = [index for index, item in enumerate(verdicts) if _is_undoubted_pass(item, _BRIDGE_TIMER)]
        if not undecided:
            break
        with suppress(HarnessError):  # the repetitions with other seeds report a limit of the model
            failures = batch.answer(_failures_of, replace(late, seed=seed))
            for index in undecided:
                if (
                    failures[index]
                    and not batch.answer(_failures_of, replace(outcome.plan, seed=seed))[index]
                ):
                    verdicts[index] = _with_doubt(
                        outcome.plan, verdicts[index], f"is not met {condition}", _BRIDGE_TIMER
                    )
    return replace(outcome, verdicts=tuple(verdicts))


def _with_predicted_seeds(outcome: Outcome, batch: Batch) -> Outcome:
    """Doubt each pass of a lab that the model passes with some seeds and fails with others.

    If the model always fails, the lab is the better evidence. Clusters and tools are too slow to repeat.
    """
    plan = outcome.plan
    if plan.tools or not is_predictable(outcome) or not any(map(_is_undoubted_pass, outcome.verdicts)):
        return outcome
    try:
        samples = {condition: batch.answer(_failures_of, seeded) for condition, seeded in _other_seeds(plan)}
    except HarnessError:  # only a lab can run this plan
        return outcome
    verdicts = list(outcome.verdicts)
    for index, verdict in enumerate(verdicts):
        failing = [condition for condition, failures in samples.items() if failures[index]]
        if 0 < len(failing) < len(samples) and _is_undoubted_pass(verdict):
            verdicts[index] = _with_doubt(plan, verdict, f"is not met in the model {failing[0]}")
    return replace(outcome, verdicts=tuple(verdicts))


def repetition_assumptions(plan: Plan, batch: Batch) -> tuple[Assumption, ...]:
    """Predict a plan, and return the assumptions that its repetitions add. Raises KeyboardInterrupt."""
    outcome = predict_or_interrupt(plan).outcome
    known = set(outcome.assumptions)
    return tuple(item for item in with_repetitions(outcome, batch).assumptions if item not in known)


def _depends_on_snooping(plan: Plan) -> bool:
    streams = (*plan.streams, *all_reply_streams(plan))
    has_multicast = any(stream.cast is Cast.MULTICAST for stream in streams)
    return has_multicast and has_snooping(plan)


def _other_seeds(plan: Plan) -> Iterator[tuple[str, Plan]]:
    for seed in range(plan.seed + 1, plan.seed + 1 + MAX_SEEDS):
        yield f"with the random delays of seed {seed}", replace(plan, seed=seed)


def _variations(plan: Plan) -> Iterator[tuple[str, Plan]]:
    """Yield other possible runs of a plan, each with a clause that describes the difference."""
    yield from _other_seeds(plan)
    if not plan.streams:
        return
    reordered = tuple(replace(stream, receivers=stream.receivers[::-1]) for stream in plan.streams)
    yield "if the receivers join in reverse order", replace(plan, streams=reordered)
    early = tuple(replace(stream, period_s=stream.period_s * _FAST_CLOCK) for stream in plan.streams)
    yield "if a datagram overtakes a simultaneous query or timeout", replace(plan, streams=early)


def _is_undoubted_pass(verdict: Verdict, cause: str = "") -> bool:
    """Return whether a verdict passes without a random outcome of the given cause, or else of any cause."""
    doubts = (item for item in verdict.assumptions if item.code is AssumptionCode.RANDOM_OUTCOME)
    is_doubted = any(not cause or item.parameter("cause") == cause for item in doubts)
    return verdict.status is Status.PASSED and not is_doubted


def _failures_of(prediction: Prediction) -> tuple[bool, ...]:
    return tuple(verdict.status is Status.FAILED for verdict in prediction.outcome.verdicts)


def _with_doubt(plan: Plan, verdict: Verdict, problem: str, cause: str = "repetition") -> Verdict:
    doubt = random_outcome(
        plan, verdict, f"this expectation {problem}, so a real network may not meet it", cause
    )
    return replace(verdict, assumptions=(*verdict.assumptions, doubt))
