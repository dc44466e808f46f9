"""Collect the assumptions and warnings of all states of a network."""

from collections.abc import Iterable
from dataclasses import replace

from _mcast.assumptions import Assumption
from ..doubtful_warnings import with_warnings
from ..plan_warnings import warnings_of
from ..settings.firewall import PlanWarning
from ..stand_ins import with_assumptions
from ..types.conditional import ConditionalAssumption
from ..types.model import Plan
from .states import PlannedState
from .union import NetworkUnion


def with_findings(
    plan: Plan, union: NetworkUnion, made: Iterable[Assumption], of_steps: Iterable[PlanWarning]
) -> Plan:
    """Return the plan with the assumptions and warnings of each state, and those of the timeline."""
    numbers: dict[PlannedState, int] = {union.initial: 0}
    for number, transition in enumerate(union.transitions, 1):
        numbers.setdefault(transition.state, number)
    initial = union.initial.variant
    assumptions: list[Assumption] = []
    conditional: list[ConditionalAssumption] = []
    warned = with_warnings(replace(plan, warnings=initial.warnings), initial, of_steps)
    for state, number in numbers.items():
        view = with_assumptions(plan.network_after(number), state.variant, state.names, state.assumptions)
        assumptions += view.assumptions
        conditional += view.conditional_assumptions
        found = (*state.network.warnings, *warnings_of(state.variant, state.names, view))
        warned = with_warnings(warned, state.variant, found)
    return replace(
        warned,
        assumptions=tuple(dict.fromkeys((*assumptions, *made))),
        conditional_assumptions=tuple(dict.fromkeys(conditional)),
    )
