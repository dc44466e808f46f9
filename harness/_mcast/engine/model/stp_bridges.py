"""The effects of the kernel's STP on the snooping of Linux bridges (br_port_state_selection).

The plan takes a blocked link down. A Linux bridge, however, keeps the memberships of a blocked port, and
sends no query when a port starts forwarding. It restarts its queries whenever a carrier changes, and whenever
it receives a BPDU from the root. A port that listens or learns already sends the bridge's own queries, and a
port that learns also snoops the messages that it receives (br_handle_frame_finish).
"""

from collections.abc import Mapping
from enum import IntEnum
from functools import partial

from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.types.actions import SPANNING_TREE_PREFIX, PortBlock
from _mcast.plan.types.devices import BLOCKING_PORT
from _mcast.plan.types.model import Action, ActionKind, End, Plan
from _mcast.plan.types.native_tree import PortTimer, StpBridge
from .cables import LinkEnd
from .event_queue import EventQueue, Receive
from .switches import SimulatedSwitch

_HELLO_TIME_S = 2.0
_SOURCE_MAC = slice(6, 12)

_Port = tuple[str, str]


class _PortState(IntEnum):
    BLOCKING = 0
    LISTENING = 1
    LEARNING = 2
    FORWARDING = 3


def _state_at(timer: PortTimer | None, at_s: float) -> _PortState:
    if timer is None or (timer.until_s is not None and at_s >= timer.until_s):
        return _PortState.FORWARDING
    if timer.until_s is None or at_s < timer.since_s:
        return _PortState.BLOCKING
    return _PortState.LISTENING if at_s < (timer.since_s + timer.until_s) / 2 else _PortState.LEARNING


class StpBridges:
    """Notifies the Linux bridges with STP of carrier changes and BPDUs, and tracks their port states."""

    def __init__(
        self,
        plan: Plan,
        events: EventQueue,
        switches: Mapping[str, SimulatedSwitch],
        ends: Mapping[_Port, LinkEnd],
    ) -> None:
        self._plan = plan
        self._events = events
        self._switches = switches
        self._ends = ends
        self._zero_s = 0.0
        self._tree_timers: dict[_Port, PortTimer] = {}
        self._block_timers: dict[_Port, PortTimer] = {}
        """The last timer that a restart, or the link of a device outside the tree, has started on a port."""
        names = {bridge.switch for bridge in plan.stp_bridges}
        ports = (end for link in plan.links for end in (link.a, link.b))
        self.ports = frozenset(end for end in ports if end[0] in names)
        """The ports that lead to other switches. The bridges see only their carriers."""

    def start(self, zero_s: float) -> None:
        """Give the blocked ports their carrier, and schedule the port timers and the BPDUs of the root."""
        self._zero_s = zero_s
        for link in self._plan.links:
            if link.blocked:
                for device, port in (link.a, link.b):
                    self._set_carrier(End(device=device, port=port), up=True)
        for bridge in self._plan.stp_bridges:
            self._events.at(zero_s, partial(self._receive_hello, bridge, 0))
            for timer in bridge.port_timers:
                self._events.at(
                    zero_s + timer.since_s, partial(self._set_timer, self._tree_timers, bridge.switch, timer)
                )

    def follow(self, action: Action) -> None:
        """Notify the bridges of the carriers that an action changes, and of the ports that it blocks."""
        if action.kind is ActionKind.SILENCE and action.block is not None:
            self._follow_block(action.block)
        is_link_change = action.kind in {ActionKind.LINK_UP, ActionKind.LINK_DOWN}
        if is_link_change and not action.text.startswith(SPANNING_TREE_PREFIX):
            for end in (*action.ends, *action.blocked_ends):
                self._set_carrier(end, up=action.kind is ActionKind.LINK_UP)

    def _set_carrier(self, end: End, *, up: bool) -> None:
        if (end.device, end.port) in self.ports:
            self._switches[end.device].port_changed(end.port, up=up)

    def _follow_block(self, block: PortBlock) -> None:
        for end in block.ends:
            is_linux_bridge = self._plan.switch(end.device).restart_delay is not None
            # Any other switch is assumed to block completely until the port forwards.
            since_s = (block.negotiated_s or block.since_s) if is_linux_bridge else block.until_s
            assert since_s is not None
            timer = PortTimer(port=end.port, since_s=since_s, until_s=block.until_s)
            self._set_timer(self._block_timers, end.device, timer)

    def _set_timer(self, timers: dict[_Port, PortTimer], switch: str, timer: PortTimer) -> None:
        timers[switch, timer.port] = timer
        near = self._ends[switch, timer.port]
        far = self._ends[near.far_device, near.far_port]
        near.stp_gate, far.stp_gate = partial(self._recipient, near, far), partial(self._recipient, far, near)

    def _state_of(self, end: LinkEnd) -> _PortState:
        port, at_s = (end.device, end.port), self._events.now - self._zero_s
        if end.up:
            state = _PortState.FORWARDING
        elif port in self._tree_timers or (end.far_device, end.far_port) in self._tree_timers:
            state = (
                _state_at(self._tree_timers.get(port), at_s) if port in self.ports else _PortState.BLOCKING
            )
        else:
            state = _PortState.BLOCKING
        if BLOCKING_PORT in end.impairments:
            return min(state, _state_at(self._block_timers.get(port), at_s))
        return state

    def _recipient(self, near: LinkEnd, far: LinkEnd, frame: bytes) -> Receive | None:
        """Return the function that receives a control frame on a link that does not forward yet.

        Return None if the ports drop the frame, or if both of them forward.
        """
        sending, receiving = self._state_of(near), self._state_of(far)
        if sending is _PortState.BLOCKING or receiving < _PortState.LEARNING:
            return None
        if sending is not _PortState.FORWARDING and not self._is_sender(near.device, frame):
            return None
        if receiving is _PortState.LEARNING:
            return self._switches[far.device].snoop
        return None if sending is _PortState.FORWARDING or near.far is None else near.far.receive

    def _is_sender(self, switch: str, frame: bytes) -> bool:
        """Return whether a frame is a bridge's own query, or the Done message that precedes its restart."""
        return frame[_SOURCE_MAC] == mac_bytes(self._plan.switch(switch).mac)

    def _receive_hello(self, bridge: StpBridge, at_s: float) -> None:
        if bridge.receives_hellos(at_s):
            self._switches[bridge.switch].restart_queries()
        next_s = at_s + _HELLO_TIME_S
        self._events.at(self._zero_s + next_s, partial(self._receive_hello, bridge, next_s))
