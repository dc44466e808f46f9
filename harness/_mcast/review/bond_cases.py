"""Find a pass that depends on the phase of a bond's timers, or on the merged settings of two MLAG peers.

The planner decides how bonds react, so each other behaviour is planned again and then predicted.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import cache, partial
from itertools import combinations, product

from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.assumptions import Assumption
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict_or_interrupt
from _mcast.errors import HarnessError
from _mcast.plan.types.bonds import MERGED_SETTINGS
from _mcast.plan.types.model import (
    ActionKind,
    Expectation,
    ExpectDelivery,
    ExpectHeal,
    ExpectLoad,
    ExpectMatrix,
    ExpectSilence,
    ExpectStop,
    Plan,
)
from _mcast.scenario.sections.bonds import MAX_MEMBER_LINKS, BondCase
from _mcast.verdict.counterexamples import as_counterexample
from .other_seeds import random_outcome
from .variations import Variations, failed_expectations

_RETURNS = frozenset({ActionKind.LINK_UP, ActionKind.RESTART_NODE})
_POSITIONS = frozenset(range(MAX_MEMBER_LINKS))
_MAX_COMBINED_MEMBERS = 6
"""Above this number of silent members, the cases cover the phases of each bond, and of any three members."""
_LATE_LACP = BondCase(early_members=frozenset())
_LACP_CONDITIONS = {
    BondCase(early_members=_POSITIONS): "LACP reacts sooner",
    BondCase(early_members=_POSITIONS, late_sides=(0, 1)): "a recovered member rejoins later",
    _LATE_LACP: "LACP reacts later",
}
_HANDSHAKES = tuple(BondCase(early_members=_POSITIONS, late_sides=(side,)) for side in (0, 1))
"""The cases that drop a repaired member's frames at all times at which its brief handshake can occur."""
_HANDSHAKE_LOSS_S = 0.3
_HANDSHAKE_REASON = (
    "this expectation fails if the two ends of a repaired LACP member do not resume at the same time; Linux "
    "can drop its frames for about 0.3 s within 34 s of the repair, so allow some loss or narrow the window"
)
_OTHER_ORDER = "LACP removes the silent members in another order"
_LACP_REASON = (
    "this expectation fails if {} ({}); Linux removes a silent member after 60 to 99 s, or after 2 to 3.3 s "
    "at the fast rate, and can take 34 s to use it again, so widen the bound or the time window"
)
_MONITOR_REASON = (
    "this expectation fails if a bond loses the first report after its links return, before its link monitor "
    "has run ({}); widen the bound or the time window"
)
_MLAG_REASON = (
    "the MLAG peers differ in their VLANs or MTU, and {} if the traffic takes a member that forwards it; "
    "use the same settings on both peers"
)


def find_failing_bond_timers(variations: Variations) -> Iterator[Assumption]:
    """Yield a counterexample for each failure with another phase of a timer. Raises KeyboardInterrupt."""
    plan = variations.plan
    if may_time_out(plan):
        for case, verdict in _failures(variations, lacp_cases(variations)):
            yield lacp_counterexample(plan, case, verdict)
        for _, verdict in _failures(variations, _HANDSHAKES):
            if _fails_with_handshake(verdict.expectation):
                yield as_counterexample(random_outcome(plan, verdict, _HANDSHAKE_REASON, "lacp-timer"))
    if _may_restart_static_bond(plan):
        for _, verdict in _failures(variations, (BondCase(has_late_monitor=True),)):
            reason = _MONITOR_REASON.format(verdict.got)
            yield as_counterexample(random_outcome(plan, verdict, reason, "link-monitor"))


def lacp_counterexample(plan: Plan, case: BondCase | int, verdict: Verdict) -> Assumption:
    """Return the counterexample for a verdict that fails in one of the ``lacp_cases``, or with a seed."""
    if isinstance(case, int):
        condition = f"LACP's timers have the phase of seed {case}"
    else:
        condition = _LACP_CONDITIONS.get(case, _OTHER_ORDER)
    reason = _LACP_REASON.format(condition, verdict.got)
    return as_counterexample(random_outcome(plan, verdict, reason, "lacp-timer"))


def find_failing_peers(variations: Variations) -> Iterator[Assumption]:
    """Yield a counterexample for each failure with one MLAG peer's settings. Raises KeyboardInterrupt."""
    plan = variations.plan
    if merged := [item for item in plan.assumptions if item.parameter("subject") == MERGED_SETTINGS]:
        for effect in _describe_peer_failures(variations):
            reason = _MLAG_REASON.format(effect)
            yield from (as_counterexample(replace(item, reason=reason)) for item in merged)


def may_time_out(plan: Plan) -> bool:
    """Return whether a plan has LACP, and a step that drops all frames on some link."""
    has_lacp = any(bond.options.runs_lacp for bond in plan.bonds)
    if not has_lacp and not any(port.lacp for switch in plan.switches_ever for port in switch.ports):
        return False
    return any(end.is_silent for end in plan.impaired_ever)


def _fails_with_handshake(expectation: Expectation) -> bool:
    """Return whether an expectation tolerates less loss than one handshake can cause."""
    if isinstance(expectation, ExpectDelivery):
        window_s = expectation.subject.until_s - expectation.subject.from_s
        return expectation.loss_at_most * window_s < _HANDSHAKE_LOSS_S
    if isinstance(expectation, ExpectSilence):
        return expectation.at_most_s < _HANDSHAKE_LOSS_S
    return isinstance(expectation, ExpectMatrix | ExpectHeal | ExpectStop)


def lacp_cases(variations: Variations) -> Iterator[BondCase]:
    """Yield the extremes of LACP's timers, and then each set of silent members that can be removed first."""
    yield from _LACP_CONDITIONS
    impairments = (item for end in variations.plan.impaired_ever for item in end.impairments)
    names = sorted({item.cable.name for item in impairments if item.cable and item.effective_loss == 1})
    if len(names) < 2:
        return
    max_opposite = len(names) // 2 if len(names) <= _MAX_COMBINED_MEMBERS else 1
    for count, others in product(range(1, max_opposite + 1), (frozenset[int](), _POSITIONS)):
        for opposite in combinations(names, count):  # they can be in different bonds
            yield BondCase(early_members=others, opposite_members=frozenset(opposite))
    late = _plan_case(variations, _LATE_LACP)
    alone = {position: BondCase(early_members=frozenset({position})) for position in _POSITIONS}
    silent = [position for position, case in alone.items() if _plan_case(variations, case) != late]
    for count in range(1, len(silent)):
        yield from (BondCase(early_members=frozenset(early)) for early in combinations(silent, count))


def _plan_case(variations: Variations, case: BondCase) -> Plan:
    return variations.plan_like(replace(variations.variant, bond_case=case))


def _may_restart_static_bond(plan: Plan) -> bool:
    """Return whether a plan has a balance-rr or balance-xor bond, and a step that can bring it up."""
    is_static = any(bond.partner is not None and not bond.options.runs_lacp for bond in plan.bonds)
    return is_static and any(action.kind in _RETURNS for action in plan.actions)


def _failures(variations: Variations, cases: Iterable[BondCase]) -> Iterator[tuple[BondCase, Verdict]]:
    """Yield each verdict that fails in one of the cases, unless the model fails it in every phase."""
    never_met = cache(partial(_never_met, variations))
    for case, outcome in _predict_cases(variations, cases):
        for index in sorted(_failed_indexes(outcome)):
            if index not in never_met():
                yield case, outcome.verdicts[index]


def _never_met(variations: Variations) -> set[int]:
    """Return the indexes of the expectations that fail with the nominal timers and with LACP's extremes."""
    failed = _failed_indexes(predict_or_interrupt(variations.plan, verdicts_only=True).outcome)
    if failed:
        for _, outcome in _predict_cases(variations, _LACP_CONDITIONS):
            failed &= _failed_indexes(outcome)
    return failed


def _failed_indexes(outcome: Outcome) -> set[int]:
    return {index for index, verdict in enumerate(outcome.verdicts) if verdict.status is Status.FAILED}


def _describe_peer_failures(variations: Variations) -> Iterator[str]:
    """State what happens if the MLAG ports forward more. They can then form a loop, for example."""
    # The queries can take a member that drops them, so that the switches behind it flood the data.
    if any(isinstance(item, ExpectLoad) and item.share_at_most < 1 for item in variations.plan.expectations):
        yield "a switch that misses the queries can flood multicast"
    try:
        for _, outcome in _predict_cases(variations, (BondCase(deciding_peer=0), BondCase(deciding_peer=1))):
            if failed := failed_expectations(outcome):
                yield f"the expectation in line {failed[0].where.line} fails"
            elif outcome.status is not Status.PASSED:
                yield "the model cannot confirm the pass"
    except HarnessError:
        yield "the scenario becomes invalid"


def _predict_cases(variations: Variations, cases: Iterable[BondCase]) -> Iterator[tuple[BondCase, Outcome]]:
    """Yield the outcome of each case that changes the plan. Raises ScenarioError."""
    for case, plan in plan_cases(variations, cases):
        yield case, predict_or_interrupt(plan, verdicts_only=True).outcome


def plan_cases(variations: Variations, cases: Iterable[BondCase]) -> Iterator[tuple[BondCase, Plan]]:
    """Yield each case that leads to a new plan, with that plan. Raises ScenarioError."""
    tried = [variations.plan]
    for case in cases:
        plan = _plan_case(variations, case)
        if plan not in tried:
            tried.append(plan)
            yield case, plan
