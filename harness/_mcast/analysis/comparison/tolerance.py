"""The time tolerance for comparing two runs of one plan. Shorter differences are not significant.

Hosts respond to a query at a random time within its maximum response time (RFC 9776 section 5.2) and repeat a
join within the Unsolicited Report Interval (section 8.11). A table entry can therefore last that much longer
in one run than in the other. Queriers also send queries up to one response time before time 0. A lab adds the
test host's scheduling delays and the coarseness of kernel timers. These delays are summed, because each delay
can postpone the effect of the previous delay.
"""

from collections.abc import Iterator

from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.wire.membership import Query
from _mcast.plan.settings import hosts as host_settings
from _mcast.plan.types.model import Plan
from _mcast.scenario.profiles import DataPlane
from ..observations.history import History
from ..verdicts.host_load import lateness_s
from .model import Tolerance

_TIMER_WHEEL_SLACK = 1 / 8
"""Linux rounds a timer up by at most an eighth of its interval (kernel/time/timer.c)."""
_NOTABLE_S = 1e-3
SETTLES_IN_REAL_S = 0.03
"""The real time, in seconds, that a lab needs to reach a steady state, excluding host response times.

If the lab takes longer, the extra time is reported as a delay.
"""
TICK_REAL_S = 0.01
"""The maximum length of a kernel timer tick, which is 10 ms at HZ=100.

The clock of Open vSwitch in a lab advances in steps of the same length.
"""


def tolerance_of(plan: Plan, left: History, right: History) -> Tolerance:
    """Return the length of time for which two runs may differ, and the reasons for this tolerance."""
    parts = (
        (max_report_delay_s(plan), "hosts send and repeat their reports after random delays"),
        (
            host_settings.longest_response_s(plan),
            "queries and reports may have been sent up to that long before the scenario started",
        ),
        (SETTLES_IN_REAL_S * plan.speed, "a lab takes time to settle"),
        (TICK_REAL_S * plan.speed, "kernel timers expire only on clock ticks"),
        (left.guard_s + right.guard_s, "frames take time to cross a lab"),
        (_late_s(plan, left) + _late_s(plan, right), "this host had scheduling delays"),
        (
            _open_vswitch_lateness_s(plan),
            "Open vSwitch timers have a resolution of one second and its tables are polled",
        ),
        (
            _bridge_lateness_s(plan),
            "Linux bridge timers can expire late by up to an eighth of their interval",
        ),
        (_jitter_s(plan), "link delays have jitter"),
    )
    return Tolerance(parts=tuple((round(seconds, 3), why) for seconds, why in parts if seconds >= _NOTABLE_S))


def max_report_delay_s(plan: Plan) -> float:
    """Return the longest random delay before any host in the plan sends a report."""
    queriers = (*host_settings.queriers_at_start(plan), *_later_queriers(plan))
    old = [querier.version < querier.dialect.records_version for querier in queriers]
    for host in plan.nodes:
        old += [version < dialect.records_version for dialect, version in host.forced_version.items()]
        old += [config.newest_version < dialect.records_version for dialect, config in host.emulated.items()]
    forged = (action.forgery.message for action in plan.actions if action.forgery is not None)
    response_times = [querier.max_response_s for querier in queriers]
    response_times += [message.max_response_s for message in forged if isinstance(message, Query)]
    interval_s = host_settings.UNSOLICITED_V2_S if any(old) else host_settings.UNSOLICITED_V3_S
    return max((interval_s, *response_times))


def _later_queriers(plan: Plan) -> Iterator[QuerierConfig]:
    behaviours = (config for action in plan.actions for config in action.behaviour.values())
    yield from (found for config in behaviours if (found := config.effective_querier()))
    yield from (querier.config for host in plan.hosts for querier in host.querier.values())


def _late_s(plan: Plan, history: History) -> float:
    steps = (step.late_s for step in history.steps)
    return max((lateness_s(history, plan.duration_s), *steps))


def _bridge_lateness_s(plan: Plan) -> float:
    """Return the maximum time, in seconds, by which the snooping timers of a real Linux bridge expire late.

    This covers the membership, router port and querier timers.
    """
    longest_s = 0.0
    for switch in plan.switches:
        if switch.data_plane is not DataPlane.LINUX_BRIDGE:
            continue
        for config in switch.behaviour.values():
            times = (
                config.membership_interval_s,
                config.router_port_interval_s,
                config.other_querier_interval_s,
            )
            longest_s = max(longest_s, *times)
    return longest_s * _TIMER_WHEEL_SLACK


def _open_vswitch_lateness_s(plan: Plan) -> float:
    """Return the maximum delay with which a table entry of a real Open vSwitch is seen to expire.

    The delay results from the resolution of the switch's clock and from polling.
    """
    genuine = any(switch.data_plane is DataPlane.OPENVSWITCH for switch in plan.switches)
    return 1.0 + 2 * TICK_REAL_S * plan.speed if genuine else 0.0


def _jitter_s(plan: Plan) -> float:
    """Return the largest random variation of a link's delay. A reordered frame skips the whole delay."""
    impairments = (impairment for end in plan.impaired_ever for impairment in end.impairments)
    return max((item.delay_s if item.reorder else item.jitter_s for item in impairments), default=0.0)
