"""How long datagrams can be in transit, and how precisely a lab measures that time."""

from ..types.model import End, Plan

_LATE_REAL_S = 0.02
_LATE_SCENARIO_S = 0.5
_VIRTUAL_RESOLUTION_S = 50e-6
_VIRTUAL_S_PER_HOST = 1e-6
"""Virtual time advances whenever the lab reads the clock, which it does for each host that receives."""


def longest_transit_s(plan: Plan) -> float:
    """Return an upper bound for the time that a datagram can spend in the plan's links and queues."""
    delays_s: dict[End, float] = {}
    for end in plan.impaired_ever:
        delay_s = sum(item.delay_s + item.jitter_s for item in end.impairments)
        delay_s += sum(8 * item.queue_bytes / item.rate_bit_s for item in end.impairments if item.rate_bit_s)
        delays_s[end.end] = max(delay_s, delays_s.get(end.end, 0.0))
    return sum(delays_s.values())


def real_time_resolution_s(speed: float) -> float:
    """Return the longest scheduling delay, in scenario seconds, that a lab does not report."""
    return min(_LATE_REAL_S * speed, _LATE_SCENARIO_S)


def virtual_time_resolution_s(plan: Plan) -> float:
    """Return the time that reads of the clock can add to a delay in virtual time. See ``exact_time``."""
    return max(_VIRTUAL_RESOLUTION_S, _VIRTUAL_S_PER_HOST * len(plan.hosts))
