"""Find the passes that tested no congestion, because a bulk flow did not load its path."""

from collections.abc import Iterator

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.plan.symptoms import split_by_host, states_harm
from _mcast.plan.types.bulk import PlanBulk
from _mcast.plan.types.model import Expectation, ExpectCluster
from _mcast.verdict.counterexamples import as_counterexample
from ..observations.history import History
from ..observations.phrases import format_time
from .host_load import end_time_s


def idle_flow_assumptions(history: History, expectation: Expectation, from_s: float) -> Iterator[Assumption]:
    """Yield a counterexample for each flow that was idle in most of a time window that opens at ``from_s``.

    An expected symptom needs no load, so only a flow that never delivered any data counts against it.
    """
    plan, until_s = history.plan, end_time_s(expectation)
    if isinstance(expectation, ExpectCluster):
        covers_period = expectation.throughout or expectation.new_rings or expectation.longest_pause_s
        from_s = expectation.since_s if covers_period else until_s
    is_symptom = any(states_harm(part, plan) for part in split_by_host(expectation, plan))
    never_delivered = {idle.name for idle in history.idle_bulk_flows if idle.from_s is None}
    for flow in plan.bulk:
        period = remedy = ""
        if flow.name not in never_delivered:
            start_s, end_s = max(from_s, flow.start_s), min(until_s, flow.stop_s)
            gaps = list(_idle_periods(history, flow, start_s, end_s))
            idle_s = sum(to_s - since_s for since_s, to_s in gaps)
            if is_symptom or not gaps or start_s >= flow.stop_s or 2 * idle_s < end_s - start_s:
                continue
            count = f" in {len(gaps)} periods" if len(gaps) > 1 else ""
            period = f"{count} from {format_time(gaps[0][0])} to {format_time(gaps[-1][1])}"
            remedy = ', or end the flow with "stop"'
        reason = (
            f"the bulk flow {flow.name} delivered no data{period}, so the run may not have tested any "
            f"congestion; check the firewalls and links on its path{remedy}"
        )
        code = AssumptionCode.SCENARIO_WARNING
        yield as_counterexample(
            code.assumption(file=str(plan.file), reason=reason, key=f"traffic.{flow.name}")
        )


def _idle_periods(
    history: History, flow: PlanBulk, start_s: float, end_s: float
) -> Iterator[tuple[float, float]]:
    """Yield the parts of a time window in which a flow loaded no link."""
    for idle in history.idle_bulk_flows:
        if idle.name == flow.name and idle.from_s is not None and idle.from_s < end_s:
            from_s = max(_drained_s(history, flow, idle.from_s, idle.at_s), start_s)
            until_s = min(idle.at_s, end_s)
            if from_s <= until_s:
                yield from_s, until_s


def _drained_s(history: History, flow: PlanBulk, from_s: float, until_s: float) -> float:
    """Return the time at which a flow's path became idle. TCP delivers nothing while it repairs a loss."""
    loads = [load for load in history.queue_loads if load.flows and flow.is_tcp]
    queues = {(load.sender, load.receiver) for load in loads if flow.name in load.flows}
    busy = (load for load in loads if (load.sender, load.receiver) in queues and load.from_s < until_s)
    return max((from_s, *(load.at_s for load in busy)))
