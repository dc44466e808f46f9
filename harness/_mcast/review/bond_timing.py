"""Vary the order of simultaneous failovers, and the period in which a bond negotiates LACP.

The model drops every frame in that period. In Linux, its length varies, and the first frames can pass.
"""

from collections.abc import Iterator
from dataclasses import replace
from itertools import chain

from _mcast.analysis.verdicts.races.kernel_races import NEGOTIATION_MARGIN_S
from _mcast.engine.runner.outcome import Outcome
from _mcast.plan.snooping_settings import has_snooping, snooping_configurations
from _mcast.plan.types.model import Action, ActionKind, Plan

_FAILOVER = frozenset({ActionKind.CHANGE_OVER, ActionKind.REPORT_AGAIN})
_QUERY_S, _REPORT_S = 1e-6, 0.1
"""The times within which the model's bridges and hosts react to a new carrier."""


def with_other_negotiations(predicted: Outcome) -> Iterator[tuple[str, Plan]]:
    """Yield each variation that can change the snooping tables, with a clause that describes it."""
    plan = predicted.plan
    if not any(map(_is_negotiation, plan.actions)):
        return
    if any(config.is_linux_bridge and config.querier for _, config in snooping_configurations(plan)):
        yield "if a query crosses a bond as its links come up", _shifted(plan, ActionKind.SILENCE, _QUERY_S)
    if any(item.parameter("cause") == "bond-return" for item in predicted.assumptions):
        yield "if a report crosses a bond as its links come up", _shifted(plan, ActionKind.SILENCE, _REPORT_S)
        yield "if a report crosses a bond as its links come up, but the query does not", _with_gaps(plan)
        yield "if LACP converges sooner", _shifted(plan, ActionKind.RESTORE, -NEGOTIATION_MARGIN_S)
        yield "if LACP converges later", _shifted(plan, ActionKind.RESTORE, NEGOTIATION_MARGIN_S)


def with_reversed_failovers(plan: Plan) -> Iterator[tuple[str, Plan]]:
    """Yield a variation if bonds fail over together. One bond can lose the reports that another resends."""
    times_s = [action.at_s for action in plan.actions if action.kind is ActionKind.CHANGE_OVER]
    if len(set(times_s)) < len(times_s) and has_snooping(plan):
        others: list[Action] = []
        failovers: list[list[Action]] = []
        for action in plan.actions:
            if action.kind is ActionKind.CHANGE_OVER:
                failovers.append([])
            (failovers[-1] if failovers and action.kind in _FAILOVER else others).append(action)
        actions = sorted(chain(others, *reversed(failovers)), key=lambda action: action.at_s)
        yield "if the bonds fail over in another order", replace(plan, actions=tuple(actions))


def _is_negotiation(action: Action) -> bool:
    return action.block is not None and action.block.is_only_negotiation


def _shifted(plan: Plan, kind: ActionKind, shift_s: float) -> Plan:
    """Move the action that begins (SILENCE) or ends (RESTORE) each negotiation."""
    actions = list(plan.actions)
    for index, action in enumerate(actions):
        if action.kind is kind and _is_negotiation(action):
            actions[index] = replace(action, at_s=action.at_s + shift_s)
    return replace(plan, actions=tuple(sorted(actions, key=lambda action: action.at_s)))


def _with_gaps(plan: Plan) -> Plan:
    """Let each negotiating bond forward from just after the query until just after the reports."""
    actions = list(plan.actions)
    for action in filter(_is_negotiation, plan.actions):
        assert action.block is not None
        after_s = _QUERY_S if action.kind is ActionKind.RESTORE else _REPORT_S
        actions.append(replace(action, at_s=action.block.since_s + after_s, ends=()))
    return replace(plan, actions=tuple(sorted(actions, key=lambda action: action.at_s)))
