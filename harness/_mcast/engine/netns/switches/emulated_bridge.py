"""An emulated Linux bridge whose VLANs share one querier state, for kernels without VLAN filtering."""

from _mcast.engine.common.base import Emit
from _mcast.net.sockets.loop import Loop
from _mcast.plan.types.model import PlanSwitch
from ..recording.clock import Clock
from .emulated import EmulatedSwitch

_MAX_POLLS = 64
"""The maximum number of event loop polls for processing pending frames before the emulated bridge starts.

Each poll moves a query through at least one switch.
"""


class EmulatedBridgeVlan(EmulatedSwitch):
    """One VLAN of an emulated Linux bridge. Starting any VLAN starts all VLANs of that bridge."""

    def __init__(self, switch: PlanSwitch, namespace: int, loop: Loop, clock: Clock, emit: Emit) -> None:
        super().__init__(switch, namespace, loop, clock, emit)
        self._is_started = False

    def start(self) -> None:
        """Start the emulated bridge after processing the queries from switches that started earlier.

        Without this order, several bridges would send their first queries simultaneously, and each bridge
        would stop its querier on receiving another bridge's query.
        """
        if self._is_started:
            return
        for _ in range(_MAX_POLLS):
            if not self._loop.poll():
                break
        vlans = [vlan for vlan in self._bridge_vlans if isinstance(vlan, EmulatedBridgeVlan)]
        for vlan in vlans:
            vlan._is_started = True
            vlan._started_s = self._loop.now()
            vlan._read()
        for vlan in vlans:
            EmulatedSwitch.start(vlan)
