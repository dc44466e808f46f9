"""Decide whether the records of one run can be evaluated in place of another run."""

from dataclasses import replace

from .types.bulk import PlanBulk
from .types.model import (
    Expectation,
    ExpectCluster,
    ExpectConnections,
    ExpectDelivery,
    ExpectHeal,
    ExpectMatrix,
    ExpectProgram,
    ExpectQueries,
    ExpectSilence,
    ExpectStop,
    Plan,
    PlanStream,
)
from .types.tools import PlanTool

_RECORDED_ON_DEMAND = (ExpectConnections, ExpectProgram, ExpectQueries)
"""The expectations for which a lab makes additional observations."""
_INDEPENDENT_OF_END = (ExpectCluster, ExpectDelivery, ExpectHeal, ExpectMatrix, ExpectSilence, ExpectStop)
"""The expectations whose result does not depend on the events after their time window."""


def covers(recorded: Plan, wanted: Plan) -> bool:
    """Return whether a run of ``recorded`` contains a run of ``wanted``, with all its observations.

    The plans may differ in their expectations and speed, and ``recorded`` may last longer.
    """
    if recorded.duration_s > wanted.duration_s:
        if not all(isinstance(item, _INDEPENDENT_OF_END) for item in wanted.expectations):
            return False
        recorded = _shortened(recorded, wanted)
    if not all(item in recorded.expectations for item in _recorded_on_demand(wanted)):
        return False
    # A bound on the delay changes the times at which competing senders transmit.
    return recorded.checks_delays == wanted.checks_delays and _setup(recorded) == _setup(wanted)


def _recorded_on_demand(plan: Plan) -> list[Expectation]:
    return [item for item in plan.expectations if isinstance(item, _RECORDED_ON_DEMAND)]


def _shortened(recorded: Plan, wanted: Plan) -> Plan:
    """Return the part of a plan that takes place until a shorter plan ends."""
    return replace(
        recorded,
        duration_s=wanted.duration_s,
        streams=_stopped_like(recorded.streams, wanted.streams),
        tools=_stopped_like(recorded.tools, wanted.tools),
        bulk=_stopped_like(recorded.bulk, wanted.bulk),
        actions=tuple(action for action in recorded.actions if action.at_s <= wanted.duration_s),
    )


def _stopped_like[Traffic: (PlanStream, PlanTool, PlanBulk)](
    recorded: tuple[Traffic, ...], wanted: tuple[Traffic, ...]
) -> tuple[Traffic, ...]:
    stops = {item.name: item.stop_s for item in wanted}
    return tuple(replace(item, stop_s=min(item.stop_s, stops.get(item.name, 0.0))) for item in recorded)


def _setup(plan: Plan) -> Plan:
    """Remove the parts of a plan that affect only its evaluation or its pace."""
    return replace(
        plan,
        speed=1.0,
        expectations=(),
        warnings=(),
        doubtful_warnings=(),
        assumptions=(),
        conditional_assumptions=(),
    )
