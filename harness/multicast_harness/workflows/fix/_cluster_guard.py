"""Reject changes to cluster settings that meet the expectations without making the cluster healthy.

A longer timeout, for example, only delays the removal of an unreachable node from the ring. The changed
scenario is therefore extended until every timeout has expired, and is compared with the unchanged scenario.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import cached_property

from multicast_harness.analysis.observations.history import History
from multicast_harness.analysis.verdicts._availability import Availability
from multicast_harness.analysis.verdicts._fencing import assess_cluster, format_length
from multicast_harness.analysis.verdicts._outages import STALL_S
from multicast_harness.analysis.verdicts.model import Status
from multicast_harness.engine.batch.coordinator import Batch
from multicast_harness.engine.runner.predict import Prediction
from multicast_harness.plan.types.model import ExpectCluster, Plan
from multicast_harness.plan.workloads.corosync import PlanCorosync

_DETECTION_TOKENS = 2.2
"""The time that corosync needs to drop a silent node, as a multiple of the token timeout."""
_TOLERANCE_S = 3.0
_RANDOM_SEEDS = 3


@dataclass(frozen=True, slots=True, kw_only=True)
class Health:
    """The state of a scenario's clusters after an extended run."""

    is_passed: bool
    longest_pause_s: float
    has_split_brain: bool


def measure_health(found: Prediction) -> Health:
    """Return the health of the clusters in a prediction."""
    plan = found.outcome.plan
    history = History(found.records, plan)
    pauses = [pause for tool in _clusters(plan) for pause in assess_cluster(history, tool).pauses]
    return Health(
        is_passed=found.outcome.status is Status.PASSED,
        longest_pause_s=max((pause.length_s for pause in pauses), default=0.0),
        has_split_brain=any(Availability(history, tool).has_split_brain() for tool in _clusters(plan)),
    )


@dataclass(frozen=True)
class ClusterGuard:
    """Checks fixes that change the cluster settings of the plan ``before``."""

    before: Plan
    batch: Batch

    def objection(self, after: Plan) -> str:
        """Return the reason for rejecting a fix, or an empty string. Raises HarnessError."""
        is_random = any(0 < item.loss < 1 for end in after.impaired_ever for item in end.impairments)
        for offset in range(_RANDOM_SEEDS if is_random else 1):
            health = self.batch.answer(measure_health, _extended(replace(after, seed=after.seed + offset)))
            if health.has_split_brain:
                return "two parts of the cluster have quorum at the same time"
            if not health.is_passed:
                return "only by chance" if offset else "the failure is only postponed"
            if self._has_longer_token(after) and health.longest_pause_s > self._pause_s + _TOLERANCE_S:
                return (
                    f"the cluster stalls for {format_length(health.longest_pause_s)} "
                    f"instead of {format_length(self._pause_s)}"
                )
        return ""

    def _has_longer_token(self, after: Plan) -> bool:
        pairs = zip(_clusters(self.before), _clusters(after), strict=True)
        return any(new.token_s > old.token_s for old, new in pairs)

    @cached_property
    def _pause_s(self) -> float:
        return self.batch.answer(measure_health, _extended(self.before)).longest_pause_s


def _clusters(plan: Plan) -> list[PlanCorosync]:
    return [tool for tool in plan.tools if isinstance(tool, PlanCorosync)]


def _extended(plan: Plan) -> Plan:
    """Return a longer plan, in which the cluster expectations after the last step are checked again."""
    running = {tool.number: tool for tool in _clusters(plan) if tool.stop_s >= plan.duration_s}
    if not running:
        return plan
    extra_s = STALL_S + _TOLERANCE_S + _DETECTION_TOKENS * max(tool.token_s for tool in running.values())
    end_s = plan.duration_s + extra_s
    starts_s = (at_s for tool in running.values() for _, at_s in tool.starts)
    last_s = max((*(action.at_s for action in plan.actions), *starts_s), default=0.0)
    final = [
        found
        for found in plan.expectations
        if isinstance(found, ExpectCluster) and found.tool in running and found.at_s > last_s
    ]
    latest_s = max((found.at_s for found in final), default=0.0)
    again = (replace(found, at_s=end_s - 1) for found in final if found.at_s == latest_s)
    return replace(
        plan,
        duration_s=end_s,
        tools=tuple(replace(tool, stop_s=end_s) if tool.number in running else tool for tool in plan.tools),
        expectations=(*plan.expectations, *again),
    )
