"""Vary a plan as if the timers of its Linux bridges or hosts expired late.

The kernel rounds a timer up to a granularity that grows with its interval (kernel/time/timer.c). The factors
cover the default intervals of a bridge at 100 and 250 Hz.
"""

import math
from bisect import bisect
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.plan.snooping_settings import change_linux_bridges, has_snooping
from _mcast.plan.types.actions import SPANNING_TREE_PREFIX, PortBlock
from _mcast.plan.types.model import Action, ActionKind, Plan
from _mcast.plan.types.native_tree import PortTimer
from _mcast.scenario.profiles import DataPlane

_LATE_QUERY = 1 + 1 / 24
_LATE_TIMEOUT = 1 + 1 / 16
_REPORTING = frozenset({ActionKind.JOIN, ActionKind.RESTART_NODE, ActionKind.LINK_UP, ActionKind.ADD_ADDRESS})
_LAST_REPETITIONS_S = ((0.8, 1.2), (8.0, 10.7))
"""The periods after a join in which a host can repeat its report, but few seeds or none let it do so."""


def with_late_timers(plan: Plan) -> Iterator[tuple[str, Plan]]:
    """Yield each variation that differs from the plan, with a clause that describes the difference."""
    for condition, delay in (
        ("if a Linux bridge sends its queries late", _delay_queries),
        ("if the timeouts of a Linux bridge expire late", _delay_timeouts),
    ):
        if (late := change_linux_bridges(plan, delay)) != plan:
            yield condition, late


def with_late_repetitions(plan: Plan) -> Iterator[tuple[str, Plan]]:
    """Yield a variation if only the latest repetition of a join can follow another step."""
    times_s = sorted({action.at_s for action in plan.actions})
    joins_s = (action.at_s for action in plan.actions if action.kind in _REPORTING)
    periods = ((at_s + from_s, at_s + until_s) for at_s in joins_s for from_s, until_s in _LAST_REPETITIONS_S)
    if has_snooping(plan) and any(bisect(times_s, start) < bisect(times_s, end) for start, end in periods):
        yield "if a host repeats its report as late as possible", replace(plan, repeats_late=True)


def with_late_forwarding(plan: Plan) -> Iterator[tuple[str, Plan]]:
    """Like ``with_late_timers``, but for the forward delays of the bridges' spanning tree."""
    late_s: dict[float, float] = {}
    for block in (action.block for action in plan.actions):
        if block is None or block.until_s is None or block.is_only_negotiation:
            continue
        if plan.switch(block.ends[0].device).data_plane is DataPlane.LINUX_BRIDGE:
            late_s[block.until_s] = block.since_s + (block.until_s - block.since_s) * _LATE_TIMEOUT
    if not late_s:
        return
    bridges = tuple(
        replace(bridge, port_timers=tuple(_delay_end(timer, late_s) for timer in bridge.port_timers))
        for bridge in plan.stp_bridges
    )
    late = replace(plan, actions=_delay_actions(plan.actions, late_s), stp_bridges=bridges)
    yield "if the forward delay of a Linux bridge expires late", late


def _delay_actions(actions: Sequence[Action], late_s: Mapping[float, float]) -> tuple[Action, ...]:
    """Delay the actions of the spanning tree. None overtakes a link change, which could close a loop."""
    delayed = []
    limit_s = math.inf
    for action in reversed(actions):
        is_by_tree = action.text.startswith(SPANNING_TREE_PREFIX)
        at_s = min(limit_s, late_s.get(action.at_s, action.at_s)) if is_by_tree else action.at_s
        limit_s = at_s if is_by_tree or action.ends or action.impaired or action.switches else limit_s
        delayed.append(replace(action, at_s=at_s, block=action.block and _delay_end(action.block, late_s)))
    return tuple(sorted(reversed(delayed), key=lambda action: action.at_s))  # noqa: C414  a stable sort


def _delay_end[Period: (PortBlock, PortTimer)](period: Period, late_s: Mapping[float, float]) -> Period:
    until_s = period.until_s
    return period if until_s is None else replace(period, until_s=late_s.get(until_s, until_s))


def _delay_queries(config: SnoopingConfig) -> SnoopingConfig:
    if (querier := config.querier) is None:
        return config
    late = replace(
        querier,
        query_interval_s=querier.query_interval_s * _LATE_QUERY,
        startup_interval_s=querier.startup_query_interval_s * _LATE_QUERY,
        other_querier_interval_s=querier.other_querier_present_interval_s,
    )
    return replace(config, querier=late)


def _delay_timeouts(config: SnoopingConfig) -> SnoopingConfig:
    if (querier := config.querier) is not None:
        timeout_s = querier.other_querier_present_interval_s * _LATE_TIMEOUT
        querier = replace(querier, other_querier_interval_s=timeout_s)
    return replace(
        config,
        querier=querier,
        membership_interval_s=config.membership_interval_s * _LATE_TIMEOUT,
        router_port_interval_s=config.router_port_interval_s * _LATE_TIMEOUT,
        other_querier_interval_s=config.other_querier_interval_s * _LATE_TIMEOUT,
    )
