"""The timers of the spanning tree, and the time for which they block a port after link-up."""

from __future__ import annotations

FORWARD_DELAY_S, MAX_AGE_S = 15.0, 20.0
"""The default timers of IEEE 802.1D, which every supported platform uses."""
MIN_FORWARD_DELAY_S, MAX_FORWARD_DELAY_S = 4.0, 30.0
MIGRATE_TIME_S = 3.0
"""The time without a BPDU after which RSTP treats a port as an edge port (IEEE 802.1D-2004, 17.13.9)."""
ASSUMED = " (assumed)"
"""Follows the file name under a scenario's ``lines`` if the file does not determine a spanning tree key."""


def port_delay_s(root_delay_s: float, *, blocks: bool = True, auto_edge: bool = False) -> float:
    """Return how long a port blocks after link-up.

    The port listens and learns for one forward delay each. That delay is the root bridge's, regardless of the
    timers of the port's own switch (IEEE 802.1D). ``auto_edge`` requires a peer that sends no BPDUs.
    """
    if not blocks:
        return 0.0
    return MIGRATE_TIME_S if auto_edge else 2 * root_delay_s
