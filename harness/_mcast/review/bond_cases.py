"""Find a pass that depends on the phase of LACP, or on the merged settings of two MLAG peers.

The planner decides how bonds react, so each other behaviour is planned again and then predicted.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.assumptions import Assumption
from _mcast.engine.runner.predict import predict_or_interrupt
from _mcast.plan.types.bonds import MERGED_SETTINGS
from _mcast.plan.types.model import Plan
from _mcast.scenario.sections.bonds import BondCase
from _mcast.verdict.counterexamples import as_counterexample
from .other_seeds import random_outcome
from .variations import Variations

_LACP_CONDITIONS = {
    BondCase.EARLY_LACP: "LACP reacts sooner",
    BondCase.LONG_SUSPENSION: "LACP suspends the bond for longer",
}
_LACP_REASON = (
    "this expectation fails if {} ({}); Linux removes a silent member after 60 to 90 s, or after 2 to 3 s at "
    "the fast rate, so widen the bound or the time window"
)
_MLAG_REASON = (
    "the MLAG peers differ in their VLANs or MTU, and the expectation in line {} fails if the traffic takes "
    "the member that forwards it ({}); use the same settings on both peers"
)


def find_failing_bond_cases(variations: Variations) -> Iterator[Assumption]:
    """Yield a counterexample for each failure with another behaviour of bonds. Raises KeyboardInterrupt."""
    plan = variations.plan
    if _may_time_out(plan):
        for case, verdict in _failures(variations, _LACP_CONDITIONS):
            reason = _LACP_REASON.format(_LACP_CONDITIONS[case], verdict.got)
            yield as_counterexample(random_outcome(plan, verdict, reason, "lacp-timer"))
    if merged := [item for item in plan.assumptions if item.parameter("subject") == MERGED_SETTINGS]:
        for _, verdict in _failures(variations, (BondCase.FIRST_PEER, BondCase.SECOND_PEER)):
            reason = _MLAG_REASON.format(verdict.expectation.where.line, verdict.got)
            yield from (as_counterexample(replace(item, reason=reason)) for item in merged)


def _may_time_out(plan: Plan) -> bool:
    """Return whether a plan has LACP, and a step that drops all frames on some link."""
    switches = (*plan.switches, *(switch for action in plan.actions for switch in action.switches))
    has_lacp = any(bond.options.runs_lacp for bond in plan.bonds)
    if not has_lacp and not any(port.lacp for switch in switches for port in switch.ports):
        return False
    return any(item.effective_loss == 1 for end in plan.impaired_ever for item in end.impairments)


def _failures(variations: Variations, cases: Iterable[BondCase]) -> Iterator[tuple[BondCase, Verdict]]:
    """Yield each verdict that fails in one of the cases. A case that changes nothing is not predicted."""
    tried = [variations.plan]
    for case in cases:
        plan = variations.plan_like(replace(variations.variant, bond_case=case))
        if plan not in tried:
            tried.append(plan)
            for verdict in predict_or_interrupt(plan).outcome.verdicts:
                if verdict.status is Status.FAILED:
                    yield case, verdict
