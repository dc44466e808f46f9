"""The driver for a real switch, which relays frames between the lab's ports and interfaces of the host.

The lab's end of each link is an unbridged veth interface, so captures and impairments work as usual.
"""

from collections.abc import Mapping
from contextlib import suppress
from functools import partial

from _mcast.analysis.observations.model import HostDisturbance
from _mcast.engine.common.base import Emit
from _mcast.net.sockets.loop import Loop
from _mcast.net.sockets.packet import PACKET_VNET_HDR, SOL_PACKET, VNET_HEADER, Tap
from _mcast.plan.types.model import PlanSwitch
from ..external.ports import ExternalPort
from ..linux.namespaces import inside
from ..recording.clock import Clock
from .passthrough import PassthroughSwitch


class RealSwitchRelay(PassthroughSwitch):
    """Connects the ports of one VLAN of a real switch. ``external`` is keyed by the names of the ports."""

    def __init__(
        self,
        switch: PlanSwitch,
        namespace: int,
        external: Mapping[str, ExternalPort],
        loop: Loop,
        clock: Clock,
        emit: Emit,
    ) -> None:
        self.name = switch.name
        self._loop = loop
        self._clock = clock
        self._emit = emit
        with inside(namespace):
            self._links = [(Tap(port.name), external[port.name]) for port in switch.ports]
        for tap, port in self._links:
            tap.socket.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
            loop.watch(tap.fileno(), partial(_relay_to_switch, tap, port))
            loop.watch(port.fileno(), partial(_relay_to_lab, port, tap))

    def report_drops(self) -> None:
        """Emit records for the frames that were lost on this host, including those above the rate limit."""
        now_s = self._clock.now()
        for tap, port in self._links:
            if count := tap.drops():
                self._emit(HostDisturbance(at_s=now_s, what="socket", count=count, host=self.name))
            for loss, count in port.losses().items():
                self._emit(HostDisturbance(at_s=now_s, what=f"frames on {port.name} {loss}", count=count))

    def close(self) -> None:
        """Stop relaying. The caller closes the external ports."""
        for tap, port in self._links:
            self._loop.unwatch(port.fileno())
            self._loop.unwatch_and_close(tap)


def _relay_to_switch(tap: Tap, port: ExternalPort) -> None:
    for frame in tap.frames():
        port.send(frame.data[VNET_HEADER:])


def _relay_to_lab(port: ExternalPort, tap: Tap) -> None:
    for frame in port.frames():
        if not frame.vlan:  # tagged frames belong to other VLANs
            with suppress(OSError):  # the link is down or impaired
                tap.socket.send(frame.offload + frame.data)
