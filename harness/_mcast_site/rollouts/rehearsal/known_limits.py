"""The known limits of a rehearsal that can reverse a pass, as assumptions."""

from collections.abc import Iterator

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.host_load import longest_delay_s, scheduling_delay
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.runner.retry import UNNOTICED_TOKEN_SHARE
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast_site.changes.needs.balancing_bonds import balancing_assumptions
from _mcast_site.changes.needs.state import SiteState, cluster_nodes
from _mcast_site.replica.plans import SOURCE
from ..procedures.ordering.assessments import assessment_of
from ..procedures.ordering.reconvergence import reconvergence_assumptions
from ..procedures.ordering.steps import Operation, RolloutStep, StepAction, perform
from ..procedures.ordering.switch_commands import choose_commands, switch_changes
from ..procedures.ordering.vpc_suspension import suspension_assumptions
from .manual_changes import may_lose_quorum_midway
from .schedule import Slot


def step_limits(start: SiteState, slot: Slot, label: str) -> Iterator[Assumption]:
    """Yield the limits of the step that ``label`` names. ``start`` is the state before the rollout."""
    for name, before, after in switch_changes(slot.transition):
        if name not in before.switches or name not in after.switches:
            continue
        if choose_commands(name, before, after).withheld and may_lose_quorum_midway(name, before, after):
            reason = (
                f"{label} changes {name} by hand, and the states between these changes are not rehearsed; "
                "quorum depends on their order"
            )
            file = after.switches[name].configuration.coverage.source
            yield AssumptionCode.MANUAL_COMMANDS.assumption(file=file, reason=reason)

    yield from suspension_assumptions(start, slot.transition, label)
    yield from reconvergence_assumptions(slot.transition, label)

    # A member whose port still blocks has a carrier, so the bond already uses it.
    for state in (slot.transition.after, *(phase.state for phase in slot.phases)):
        assumptions = list(balancing_assumptions(start, state, label))
        if assumptions:
            yield from assumptions
            return


def absence_assumptions(start: SiteState, end: SiteState) -> Iterator[Assumption]:
    """Yield an assumption for each node that is assumed to be off, if the end state fails while it runs."""
    for node in sorted(start.off & end.off):
        if not any(node in cluster_nodes(config) for config in end.running.values()):
            continue
        boot = (
            Operation(action=StepAction.POWER_ON, device=node),
            Operation(action=StepAction.START, device=node),
        )
        transition = perform(end, RolloutStep(text=f"power on {node}", operations=boot))
        returned = assessment_of(transition.after)
        if node not in returned.state.running or not returned.membership.is_whole:
            cause = "; ".join(transition.remarks) or returned.cause
            reason = f"{node} is assumed to be off, and cannot rejoin after the rollout: {cause}"
            yield AssumptionCode.ABSENT_NODE.assumption(file=SOURCE, reason=reason)


def load_assumptions(history: History, first_step_s: float) -> Iterator[Assumption]:
    """Yield an assumption if this host delayed a run for long enough that corosync can notice it.

    Such a delay can shorten an outage, or stop the timers of all nodes during it. A delay that was recorded
    before the first step, such as a slow set-up of the lab, cannot do so.
    """
    delay_s = longest_delay_s(history, history.plan.duration_s, from_s=first_step_s)
    timeouts_s = [tool.token_s for tool in history.plan.tools if isinstance(tool, PlanCorosync)]
    if delay_s >= UNNOTICED_TOKEN_SHARE * min(timeouts_s):
        reason = f"{scheduling_delay(delay_s)}, which may have shortened an outage in the lab"
        yield AssumptionCode.HOST_LOAD.assumption(file=SOURCE, reason=reason)
