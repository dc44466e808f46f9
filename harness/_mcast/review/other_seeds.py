"""Find a seed with which the model fails a scenario that has passed."""

import math
from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import partial
from itertools import filterfalse, pairwise, product

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Igmp
from _mcast.analysis.verdicts.assumptions import Selector
from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.analysis.verdicts.races.member_entries import DEFAULT_RESPONSE_S, MemberEntries
from _mcast.analysis.verdicts.races.random_outcomes import lossy_periods
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict_or_interrupt
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.fragmented_flows import fragmented_flows
from _mcast.plan.snooping_settings import snooping_configurations
from _mcast.plan.traffic_changes import checked_traffic
from _mcast.plan.types.model import ActionKind, Plan
from _mcast.scenario.model import VariantRole
from _mcast.verdict.counterexamples import as_counterexample
from .bond_timing import with_other_negotiations, with_reversed_failovers
from .continuation import queriers_of
from .late_timers import with_late_forwarding, with_late_repetitions, with_late_timers
from .table_limits import with_other_table_sizes
from .variations import LAB_EXPECTATIONS

MAX_SEEDS = 24
_MIN_SEEDS = 3
_MAX_EVENTS = 20_000
"""The simulated events after which no further seed is tried. Unlike CPU time, they do not vary."""
_RANDOM_REGIMES = frozenset({"lossy-link", "short-outage"})
"""The subjects of ``built-in-program`` in which chance decides whether a cluster loses its token."""
_DECIDED_BY_KERNEL = frozenset({"bridge-timer", "older-report"})
"""The causes that describe a doubt about the model's Linux bridge, which a lab does not use."""
_WIDEN = "widen its bound or its time window"
_ONE_QUERIER = "use one querier, or start one of them later"
_SEND_JITTER_S = 0.001
"""The time by which a program on an idle host can be late."""


def find_failing_seeds(predicted: Outcome, history: History) -> Iterator[Assumption]:
    """Yield a counterexample for each failure with another seed, or with another timing or table size.

    Raises KeyboardInterrupt.
    """
    plan = predicted.plan
    # Only the model's verdicts have this counterexample, but it applies to the pass of a lab too.
    yield from (item for item in predicted.assumptions if item.parameter("cause") == "postponed-report")
    if _may_depend_on_seed(predicted, history):
        yield from _try_seeds(predicted)
        yield from _try_variations(plan, with_late_timers(plan), "bridge-timer", _WIDEN)
    yield from _try_variations(plan, with_late_forwarding(plan), "bridge-timer", _WIDEN)
    yield from _try_variations(plan, with_late_repetitions(plan), "response-time", _WIDEN)
    yield from _try_variations(plan, with_other_negotiations(predicted), "bond-return", _WIDEN)
    yield from _try_variations(plan, with_reversed_failovers(plan), "link-monitor", _WIDEN)
    yield from _try_variations(plan, _with_querier_orders(plan), "querier-order", _ONE_QUERIER)
    yield from _try_variations(plan, _with_send_jitter(history), "sender-timing", _WIDEN)
    yield from _try_variations(plan, with_other_table_sizes(plan), "table-limit", 'change "most_groups"')


def find_untried_races(lab: Outcome, history: History, predicted: Outcome | None) -> Iterator[Assumption]:
    """Yield a counterexample for each race in a lab that the model's passing run lacks, if it has one.

    The seeds of the model cannot decide such a race. Programs and tools need further labs instead.
    """
    selector = Selector(history)
    tried = {item.expectation: item.assumptions for item in predicted.verdicts} if predicted else {}
    for verdict in filterfalse(partial(_is_about_software, lab), lab.verdicts):
        for race in selector.random_outcomes(verdict.expectation):
            cause = race.parameter("cause")
            if cause not in _DECIDED_BY_KERNEL and race not in tried.get(verdict.expectation, ()):
                yield as_counterexample(random_outcome(lab.plan, verdict, race.reason, cause))


def needs_other_seeds(lab: Outcome, history: History, predicted: Outcome) -> bool:
    """Return whether a lab's pass can depend on its seed, and the model cannot confirm all of that pass."""
    if predicted.status is Status.PASSED and predicted.plan.expectations == lab.plan.expectations:
        return False
    return any(lossy_periods(lab.plan)) or _may_depend_on_seed(lab, history)


def with_untried_seeds(lab: Outcome) -> Outcome:
    """Withhold the passes of programs and tools that need other seeds, in a lab that cannot be repeated."""
    reason = "random delays can decide this expectation, and a held lab or a real switch tries only one seed"
    untried = filter(partial(_is_about_software, lab), lab.verdicts) if lab.review.needs_other_seeds else ()
    found = (as_counterexample(random_outcome(lab.plan, item, reason, "repetition")) for item in untried)
    return replace(lab, review=replace(lab.review, doubts=(*lab.review.doubts, *found)))


def _is_about_software(lab: Outcome, verdict: Verdict) -> bool:
    return isinstance(verdict.expectation, LAB_EXPECTATIONS) or bool(lab.plan.tool_of(verdict.expectation))


def _with_querier_orders(plan: Plan) -> Iterator[tuple[str, Plan]]:
    """Yield a variation for each other order of simultaneous queries, at the start or when a link returns.

    Hosts answer the first query in its version, and a Linux bridge floods for its max response time.
    A host's querier yields to a bridge only if it has started before the bridge's first query arrives.
    """
    configs = snooping_configurations(plan)
    bridges = dict.fromkeys(name for name, config in configs if config.is_linux_bridge and config.querier)
    has_return = any(action.kind is ActionKind.LINK_UP for action in plan.actions)
    if has_return and len({plan.switch(name).chassis for name in bridges}) > 1:
        yield "if the queries of two bridges cross when a link returns", replace(plan, queries_cross=True)
    for dialect in Dialect:
        started = {}
        for host in plan.querying_hosts:
            querier = host.querier.get(dialect)
            if querier is not None and querier.on and not querier.config.start_delay_s:
                started[host.name] = querier.config
        are_unlike = len({(config.version, config.max_response_s) for config in started.values()}) > 1
        names = list(started) if are_unlike else []
        for name in (*names, *(bridges if started else ())):
            yield f"if {name} starts just after the other queriers", replace(plan, late_querier=name)


def _with_send_jitter(history: History) -> Iterator[tuple[str, Plan]]:
    """Yield a variation if a queue has dropped fragments.

    An exactly periodic sender meets a full queue in the same phase each time. The queue can then drop one
    small fragment of most datagrams, whereas any jitter makes it drop a large fragment of a few datagrams.
    """
    plan = history.plan
    streams = {number for load in history.queue_loads if load.dropped for number in load.streams}
    if streams and any(flow.stream.number in streams for flow in fragmented_flows(plan)):
        condition = "if the senders are up to 1 ms late, so that a full queue drops other fragments"
        yield condition, replace(plan, send_jitter_s=_SEND_JITTER_S)


def _try_variations(
    plan: Plan, variations: Iterable[tuple[str, Plan]], cause: str, remedy: str
) -> Iterator[Assumption]:
    seeds = range(plan.seed, plan.seed + _MIN_SEEDS)
    for (condition, varied), seed in product(variations, seeds):
        for verdict in predict_or_interrupt(replace(varied, seed=seed), verdicts_only=True).outcome.verdicts:
            if verdict.status is Status.FAILED:
                reason = f"this expectation fails {condition} ({verdict.got}); {remedy}"
                yield as_counterexample(random_outcome(plan, verdict, reason, cause))


def _try_seeds(predicted: Outcome) -> Iterator[Assumption]:
    plan, events = predicted.plan, 0
    for count, seed in enumerate(range(plan.seed + 1, plan.seed + 1 + MAX_SEEDS)):
        if events > _MAX_EVENTS and count >= _MIN_SEEDS:
            return
        prediction = predict_or_interrupt(replace(plan, seed=seed), verdicts_only=True)
        events += prediction.events
        for passed, verdict in zip(predicted.verdicts, prediction.outcome.verdicts, strict=False):
            # A report's delay can also decide whether neighbour discovery works.
            if verdict.status in {Status.FAILED, Status.INCONCLUSIVE}:
                races = (item for item in passed.assumptions if item.code is AssumptionCode.RANDOM_OUTCOME)
                yield seed_counterexample(prediction.outcome, verdict, next(races, None))


def seed_counterexample(other: Outcome, failed: Verdict, race: Assumption | None = None) -> Assumption:
    """Return the counterexample for a pass that the run with another seed does not repeat."""
    plan, runner = other.plan, "the model" if other.virtual else "a lab"
    reason = f"this expectation passes only by chance, and {runner} fails it with seed {plan.seed}"
    cause = race.parameter("cause") if race else "repetition"
    finding = random_outcome(plan, failed, f"{reason} ({failed.got}); {_WIDEN}", cause)
    return as_counterexample(finding, seed=str(plan.seed), reproduce=other.replay)


def random_outcome(plan: Plan, verdict: Verdict, reason: str, cause: str) -> Assumption:
    """Return the assumption that a repetition of a run reverses a verdict."""
    where = verdict.expectation.where
    names = checked_traffic(replace(plan, expectations=(verdict.expectation,)))
    traffic = {"traffic": min(names)} if names else {}
    return AssumptionCode.RANDOM_OUTCOME.assumption(
        file=str(where.file), line=where.line, reason=reason, cause=cause, **traffic
    )


def _may_depend_on_seed(predicted: Outcome, history: History) -> bool:
    """Return whether a run has drawn a random number that can matter."""
    for item in predicted.assumptions:
        if item.code is AssumptionCode.RANDOM_OUTCOME or item.parameter("subject") in _RANDOM_REGIMES:
            return True
    plan = predicted.plan
    if _has_random_delays(plan):
        return True
    unplanned_s = 0.0 if history.is_predicted else DEFAULT_RESPONSE_S  # a program can be the querier
    queriers = queriers_of(plan)
    response_s = max((querier.max_response_s for querier in queriers), default=unplanned_s)
    if plan.role == VariantRole.FAULT or not response_s:
        return False
    # Only the host that answered the last query sends a leave, so the tables may show no sign of one.
    has_leave = any(action.kind is ActionKind.LEAVE for action in plan.actions)
    for name, config in dict.fromkeys(snooping_configurations(plan)):
        if not config.snooping:
            continue
        is_tight = 0 < config.membership_interval_s < longest_query_gap_s(history, name) + 2 * response_s
        if has_leave or (is_tight and name not in plan.real_switches):
            return True
        if MemberEntries(history, name, config.dialect, queriers).has_uncertainty:
            return True
    return False


def _has_random_delays(plan: Plan) -> bool:
    """Return whether an expectation checks delays that jitter, reordering or competing senders can vary."""
    if not any(getattr(expectation, "checks_timing", False) for expectation in plan.expectations):
        return False
    impairments = (impairment for end in plan.impaired_ever for impairment in end.impairments)
    return any(item.jitter_s or item.reorder or item.rate_bit_s for item in impairments)


def longest_query_gap_s(history: History, switch: str) -> float:
    """Return the longest time after a general query in which a switch has seen no other general query."""
    events = (item for item in history.switches.until(switch, math.inf) if isinstance(item, Igmp))
    times_s = [item.at_s for item in events if item.what == "query" and not item.group]
    return max((b - a for a, b in pairwise((*times_s, history.plan.duration_s))), default=0.0)
