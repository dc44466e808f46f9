"""Reject changes to cluster settings that meet the expectations without making the cluster healthy.

A longer timeout, for example, only delays the removal of an unreachable node from the ring. The changed
scenario is therefore extended until every timeout has expired, and is compared with the unchanged scenario.
A longer stall is accepted as the cost of a change only if the change prevents fencing.
"""

from dataclasses import dataclass, field, replace

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.availability import Availability
from _mcast.analysis.verdicts.fencing import assess_cluster
from _mcast.analysis.verdicts.model import Status
from _mcast.analysis.verdicts.outages import STALL_S
from _mcast.analysis.verdicts.phrases import format_length
from _mcast.analysis.verdicts.races.cluster_races import DETECTION_TOKENS
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.predict import Prediction
from _mcast.plan.types.model import ExpectCluster, Plan
from _mcast.review.clusters import clusters_of

_TOLERANCE_S = 3.0
_RANDOM_SEEDS = 3


@dataclass(frozen=True, slots=True, kw_only=True)
class Health:
    """The state of a scenario's clusters after an extended run."""

    is_passed: bool
    longest_pause_s: float
    has_split_brain: bool
    """Whether two parts have quorum at the same time, and fencing does not select a survivor."""
    endangered: frozenset[str]
    """The nodes that are fenced or may be fenced."""


def measure_health(found: Prediction) -> Health:
    """Return the health of the clusters in a prediction."""
    plan = found.outcome.plan
    history = History(found.records, plan)
    longest_pause_s, has_split_brain = 0.0, False
    endangered: set[str] = set()
    for tool in clusters_of(plan):
        assessment = assess_cluster(history, tool)
        longest_pause_s = max([longest_pause_s, *(pause.length_s for pause in assessment.pauses)])
        endangered.update(assessment.fenced, assessment.at_risk)
        # With two_node, both nodes keep quorum by design, and the winner of the fencing race survives.
        has_winner = len(tool.hosts) == 2 and len(assessment.fenced) == 1 and not assessment.at_risk
        if Availability(history, tool).has_split_brain() and not has_winner:
            has_split_brain = True
    return Health(
        is_passed=found.outcome.status is Status.PASSED,
        longest_pause_s=longest_pause_s,
        has_split_brain=has_split_brain,
        endangered=frozenset(endangered),
    )


@dataclass(frozen=True)
class ClusterGuard:
    """Checks fixes that change the cluster settings of the plan ``before``."""

    before: Plan
    batch: Batch
    _measured: list[tuple[Plan, Health]] = field(default_factory=list, init=False)

    def objection(self, after: Plan) -> str:
        """Return the reason for rejecting a fix, or an empty string. Raises HarnessError."""
        for cluster in clusters_of(after):
            if cluster.fencing_conflict:
                return cluster.fencing_conflict
        is_random = any(
            0 < item.effective_loss < 1 for end in after.impaired_ever for item in end.impairments
        )
        for offset in range(_RANDOM_SEEDS if is_random else 1):
            seeded = replace(after, seed=after.seed + offset)
            health = self._health(seeded)
            if health.has_split_brain:
                return "two parts of the cluster have quorum at the same time"
            if not health.is_passed:
                return "only by chance" if offset else "the failure is only postponed"
            if (cost := self.cost(seeded)) and not health.endangered < self._health(self.before).endangered:
                return cost
        return ""

    def cost(self, after: Plan) -> str:
        """Describe the longer stall that a fix causes, or return an empty string. Raises HarnessError."""
        pairs = zip(clusters_of(self.before), clusters_of(after), strict=True)
        if not any(new.token_s > old.token_s for old, new in pairs):
            return ""
        old_s, new_s = (self._health(plan).longest_pause_s for plan in (self.before, after))
        if new_s <= old_s + _TOLERANCE_S:
            return ""
        return f"the cluster stalls for {format_length(new_s)} instead of {format_length(old_s)}"

    def _health(self, plan: Plan) -> Health:
        """Return the health after an extended run, predicting each plan only once."""
        for known, health in self._measured:
            if known == plan:
                return health
        health = self.batch.answer(measure_health, _extended(plan))
        self._measured.append((plan, health))
        return health


def _extended(plan: Plan) -> Plan:
    """Return a longer plan, in which the cluster expectations after the last step are checked again."""
    running = {tool.number: tool for tool in clusters_of(plan) if tool.stop_s >= plan.duration_s}
    if not running:
        return plan
    extra_s = STALL_S + _TOLERANCE_S + DETECTION_TOKENS * max(tool.token_s for tool in running.values())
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
