"""Select the phase of LACP's timers from the seed, and compute the delays that another phase can cause."""

from collections.abc import Sequence

from _mcast.net.protocols.link_aggregation import (
    FAST_INTERVAL_S,
    FAST_TIMEOUT_S,
    LACP_TICK_S,
    LONGEST_TICK,
    RETRY_S,
    SLOW_INTERVAL_S,
)
from .resolve.device_names import is_cable
from .types.model import End, Plan

PHASES = 8
"""The number of consecutive seeds whose labs have different phases."""

type LacpLink = tuple[End, End]


def unplanned_lacp_links(plan: Plan) -> list[LacpLink]:
    """Return the links that can be LACP members of a host's own bond, which the planner cannot vary."""
    ports = (port for port in plan.live_ports_ever if port.runs_lacp)
    adapters = {member.host for port in ports for member in port.members}
    return [
        (End(device=host.name, port="eth0"), End(device=host.switch, port=host.port))
        for host in plan.hosts
        if host.name in adapters or is_cable(host.switch)
    ]


def phase_delay_s(seed: int) -> float:
    """Return the time by which a lab delays its start after its kernel bonds have negotiated.

    The delay of the default seed is 0. Its lab sends an LACPDU just before each silence instead.
    """
    return (seed - 1) % PHASES * SLOW_INTERVAL_S / PHASES


def longest_lacpdu_wait_s(silent_s: float, deaf_rates: Sequence[bool], *, are_both_fast: bool) -> float:
    """Return the wait for an LACPDU in the phase in which a silence ends just after both ends have sent one.

    Return 0 if no phase has that coincidence at the slow rate. ``deaf_rates`` specifies for each end that has
    received nothing whether it uses the fast rate.
    """
    if all(deaf_rates) and not are_both_fast:
        return 0.0  # the other end never expires, and keeps sending every second
    interval_s = FAST_INTERVAL_S if are_both_fast else SLOW_INTERVAL_S
    # An end gives up 2 to 3 intervals after the start of the silence, plus the time for which it retries.
    earliest_s, latest_s = 2 * interval_s + FAST_TIMEOUT_S + LACP_TICK_S, 3 * interval_s + FAST_TIMEOUT_S
    wait_s = SLOW_INTERVAL_S
    if are_both_fast and len(deaf_rates) == 1:  # after each slow LACPDU, the other end sends every second
        burst_s = RETRY_S - FAST_INTERVAL_S
        earliest_s, latest_s, wait_s = earliest_s + burst_s, latest_s + RETRY_S, wait_s - burst_s
    periods = (silent_s - earliest_s) // SLOW_INTERVAL_S
    can_coincide = periods >= 0 and silent_s <= (latest_s + periods * SLOW_INTERVAL_S) * LONGEST_TICK
    return wait_s * LONGEST_TICK if can_coincide else 0.0
