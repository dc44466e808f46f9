"""The switches that run their own spanning tree protocol, in a lab or in the model."""

from bisect import bisect_right
from dataclasses import dataclass

from .optional import optional


@dataclass(frozen=True, slots=True, kw_only=True)
class NativeTree:
    """The STP settings of a Linux bridge, or the STP or RSTP settings of an Open vSwitch switch."""

    switch: str
    is_rapid: bool
    priority: int
    forward_delay_s: float
    max_age_s: float
    auto_edge: bool
    edge_ports: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class PortTimer:
    """A port that stops forwarding at ``since_s``. It listens and then learns until ``until_s``.

    ``until_s`` is None if the port is blocking or has no carrier.
    """

    port: str
    since_s: float
    until_s: float | None


@dataclass(frozen=True, slots=True, kw_only=True)
class StpBridge:
    """A Linux bridge whose STP takes part in the computed spanning tree."""

    switch: str
    hello_changes_s: tuple[float, ...]
    """The times at which the bridge alternately starts and stops receiving the BPDUs of a root."""
    port_timers: tuple[PortTimer, ...] = optional(())
    """The timers of the ports in the tree, in chronological order. Each replaces an earlier timer."""

    def receives_hellos(self, at_s: float) -> bool:
        """Return whether the BPDUs of a root reach the bridge at a time."""
        return bisect_right(self.hello_changes_s, at_s) % 2 == 1
