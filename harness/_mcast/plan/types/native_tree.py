"""The settings of a switch that runs its own spanning tree protocol in a lab."""

from __future__ import annotations

from dataclasses import dataclass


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
