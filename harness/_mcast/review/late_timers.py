"""Vary a plan as if the timers of its Linux bridges expired late.

The kernel rounds a timer up to a granularity that grows with its interval (kernel/time/timer.c). The factors
cover the default intervals of a bridge at 100 and 250 Hz.
"""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.plan.snooping_settings import change_linux_bridges
from _mcast.plan.types.model import Plan

_LATE_QUERY = 1 + 1 / 24
_LATE_TIMEOUT = 1 + 1 / 16


def with_late_timers(plan: Plan) -> Iterator[tuple[str, Plan]]:
    """Yield each variation that differs from the plan, with a clause that describes the difference."""
    for condition, delay in (
        ("if a Linux bridge sends its queries late", _delay_queries),
        ("if the timeouts of a Linux bridge expire late", _delay_timeouts),
    ):
        if (late := change_linux_bridges(plan, delay)) != plan:
            yield condition, late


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
