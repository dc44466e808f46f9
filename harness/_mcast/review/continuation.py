"""Continue a run in the model until the timers of its switches and clusters have elapsed.

A run is continued at most once, and all checks of the review share the result.
"""

from dataclasses import replace
from functools import cached_property

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Record
from _mcast.engine.runner.predict import predict_or_interrupt
from _mcast.errors import ScenarioError
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.plan.build import build
from _mcast.plan.controls import with_duration
from _mcast.plan.snooping_settings import snooping_configurations
from _mcast.plan.types.model import Cast, Plan
from _mcast.scenario.loader import LoadedVariant
lazy from .clusters import reaction_s

MARGIN_S = 60.0
"""The time for which the run continues after the timers. It allows for delayed reports and a visible loss."""
MIN_PERIOD_S = 1.0
"""The shortest send interval in the continued run. A higher rate or bursts would only cost CPU time."""


class Continuation:
    """The longer run of a variant whose own run has the plan ``plan``. It is simulated on first use.

    Unless that run ``is_reproduced`` by the model, the longer run has no records.
    """

    def __init__(self, variant: LoadedVariant, plan: Plan, *, is_reproduced: bool = True) -> None:
        self._is_reproduced = is_reproduced
        self._variant = variant
        self._own_plan = plan

    def of(self, changed: LoadedVariant) -> Continuation:
        """Return the longer run of a changed form of the variant."""
        return Continuation(changed, self._own_plan, is_reproduced=self._is_reproduced)

    @cached_property
    def until_s(self) -> float:
        """The time by which every timer has elapsed and shown its effect."""
        plan = self._own_plan
        ends_s = [plan.duration_s, *(fault.scenario.duration or 0.0 for fault in self._variant.faults)]
        if _has_multicast(plan) and (timers_s := timers_end_s(plan)):
            ends_s.append(timers_s + MARGIN_S)
        if plan.actions and any(stream.cast is Cast.MULTICAST for stream in plan.streams):
            ends_s.append(last_change_s(plan) + MARGIN_S)
        if has_cluster(plan):
            ends_s.append(last_change_s(plan) + reaction_s(plan) + MARGIN_S / 2)
        return float(round(max(ends_s)))

    @cached_property
    def plan(self) -> Plan | None:
        """The plan of the longer run, or None if the variant cannot run for that long."""
        try:
            longer = build(with_duration(self._variant, self.until_s))
        except ScenarioError:
            return None
        streams = tuple(
            replace(item, period_s=max(item.period_s, MIN_PERIOD_S), burst=1) for item in longer.streams
        )
        return replace(longer, seed=self._own_plan.seed, streams=streams)

    @cached_property
    def records(self) -> tuple[Record, ...]:
        """The records of the longer run. They are empty if the model cannot evaluate the network."""
        if self.plan is None or not self._is_reproduced:
            return ()
        prediction = predict_or_interrupt(replace(self.plan, expectations=()))
        return prediction.records if prediction.outcome.error is None else ()

    @cached_property
    def history(self) -> History | None:
        """The history of the longer run, or None without records. Raises KeyboardInterrupt."""
        return History(self.records, self.plan) if self.plan is not None and self.records else None


def has_cluster(plan: Plan) -> bool:
    """Return whether a plan runs corosync."""
    return any(tool.program == "corosync" for tool in plan.tools)


def last_change_s(plan: Plan) -> float:
    """Return the time of the last planned action, or of the last start of a stream or tool."""
    times_s = [action.at_s for action in plan.actions if not action.is_unplanned]
    times_s += [stream.start_s for stream in plan.streams]
    times_s += [tool.start_of(host) for tool in plan.tools for host in tool.hosts]
    return max(times_s, default=0.0)


def timers_end_s(plan: Plan) -> float:
    """Return the time by which the last change has outlasted every timer, or 0 without snooping."""
    timers_s = snooping_timers_s(plan)
    if not timers_s:
        return 0.0
    longest_s = max(timers_s)
    for querier in queriers_of(plan):
        # An entry can expire before each query of a slow querier. Two such cycles show that the loss recurs.
        if querier.query_interval_s + querier.max_response_s > min(timers_s):
            startup_s = (querier.startup_query_count - 1) * querier.startup_query_interval_s
            longest_s = max(longest_s, startup_s + 2 * querier.query_interval_s)
    changes_s = [*(action.at_s for action in plan.actions), *(tool.start_s for tool in plan.tools)]
    return max(changes_s, default=0.0) + longest_s


def snooping_timers_s(plan: Plan) -> list[float]:
    """Return the lifetimes of the memberships and router ports on all switches that snoop."""
    timers_s = []
    for _, config in snooping_configurations(plan):
        if config.snooping:
            timers_s += [config.membership_interval_s, config.router_port_interval_s]
    return [timer_s for timer_s in timers_s if timer_s > 0]


def queriers_of(plan: Plan) -> list[QuerierConfig]:
    """Return the settings of all queriers on hosts and switches."""
    queriers = [own.config for host in plan.hosts for own in host.querier.values()]
    for _, config in snooping_configurations(plan):
        if (querier := config.effective_querier()) is not None:
            queriers.append(querier)
    return queriers


def _has_multicast(plan: Plan) -> bool:
    streams = list(plan.streams)
    for tool in plan.tools:
        if tool.program != "corosync":
            return True
        streams += tool.answers()
    return any(stream.cast is Cast.MULTICAST for stream in streams)
