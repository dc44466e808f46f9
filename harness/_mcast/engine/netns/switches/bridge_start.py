"""Enable snooping on the Linux bridges of a lab."""

import time
from collections.abc import Iterable

from _mcast.net.sockets.loop import Loop
from .kernel_bridge import KernelBridge

_CLOCK_MONOTONIC_COARSE = 6
"""CLOCK_MONOTONIC_COARSE from linux/time.h, which advances once per kernel tick."""
_TICKS_UNTIL_FIRED = 2
"""The number of kernel ticks to wait until a timer that was set for the next tick has certainly fired.

Two ticks are needed because a tick may be imminent when the timer is set.
"""


def start_snooping(drivers: Iterable[object], loop: Loop) -> None:
    """Enable snooping on all Linux bridges before any querier starts. Other switches already snoop.

    Enabling snooping arms the bridge's own query timer for the next kernel tick, even if its querier is
    disabled. The bridge rejects every MLD querier until that timer has fired
    (br_ip6_multicast_select_querier).
    """
    bridges = [driver for driver in drivers if isinstance(driver, KernelBridge)]
    for bridge in bridges:
        bridge.listen()
    tick_s = time.clock_getres(_CLOCK_MONOTONIC_COARSE)
    # End the wait halfway between two ticks, so that rounding cannot affect its length.
    fired_s = time.clock_gettime(_CLOCK_MONOTONIC_COARSE) + (_TICKS_UNTIL_FIRED - 0.5) * tick_s
    while bridges and time.clock_gettime(_CLOCK_MONOTONIC_COARSE) < fired_s:
        loop.poll(tick_s)
