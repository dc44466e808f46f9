"""Send the plan's bulk flows through the kernel's TCP and UDP, from the lab's event loop.

A timer offers the data of each flow at the rate of its current phase, so a flow is bounded even while no link
limits it.
"""

import socket
import struct
from contextlib import suppress
from random import Random

from _mcast.analysis.observations.model import IdleBulkFlow, Remark
from _mcast.engine.common.base import Emit
from _mcast.engine.common.rate_queue import BulkFrames
from _mcast.plan.types.bulk import FRAME_BITS, PACKET_BYTES, PlanBulk
from _mcast.plan.types.impairment import format_bandwidth
from _mcast.plan.types.model import Action, ActionKind
from ..lab_part import LabContext, LabPart
from ..links.relay import Relay
from ..linux.namespaces import Enter

_TCP_HEADERS, _TCP_TIMESTAMPS, _UDP_HEADERS = 40, 12, 28
_SEGMENTS_PER_WRITE = 2
_UNSENT_BYTES = 16384
_TCP_NOTSENT_LOWAT = 25  # linux/tcp.h; some builds of Python lack the constant
_MAX_CATCH_UP = 4
"""The number of overdue writes that a flow makes up for. A longer burst could overflow a queue."""
_READ_EVERY_S = 0.04
_RECONNECT_S = 1.0
_MIN_IDLE_S, _MIN_IDLE_FRAMES = 0.5, 10
"""An interruption of a flow is recorded if it exceeds both this time and this number of offered frames."""
_RESET_ON_CLOSE = struct.pack("ii", 1, 0)
_BUFFER = bytearray(1 << 20)


class BulkFlow(LabPart):
    """The sockets at both ends of one bulk flow."""

    def __init__(self, lab: LabContext, flow: PlanBulk, enter: Enter, relay: Relay) -> None:
        super().__init__(lab)
        plan = lab.plan
        self._flow, self._enter, self._relay = flow, enter, relay
        self._random = Random(f"{plan.seed} {flow.name}")  # noqa: S311  must be reproducible
        self._tos = plan.dscp_of(flow.name) << 2
        receiver = plan.host(flow.receiver)
        self._target = str(receiver.address), flow.port
        self._receiver = receiver.owner
        self._packet = min(
            PACKET_BYTES, receiver.mtu, *(host.mtu for host in plan.interfaces_of(flow.sender))
        )
        if flow.is_tcp:
            self._data = bytes((self._packet - _TCP_HEADERS - _TCP_TIMESTAMPS) * _SEGMENTS_PER_WRITE)
        else:
            self._data = bytes(self._packet - _UDP_HEADERS)
        self._phases = list(flow.phases)
        self._phase = flow.phases[0]
        self._sending: socket.socket | None = None
        self._listening: socket.socket | None = None
        self._receiving: socket.socket | None = None
        self._stopped: set[str] = set()
        self._paused: set[str] = set()
        self._interfaces = ({receiver.name}, {host.name for host in plan.interfaces_of(flow.sender)})
        self._unplugged: set[str] = set()
        self._connect_s = self._read_s = 0.0
        self._idle_from_s = flow.start_s
        self._idle: dict[float, float] = {}
        """The end of each interruption, keyed by its start."""
        self._received_bytes = 0
        self._has_ended = False

    def start(self) -> None:
        """Schedule the flow."""
        self._schedule(self._flow.start_s)
        self._loop.call_at(self._clock.real(self._flow.stop_s), self.close)

    def follow(self, action: Action) -> None:
        """Follow the power and links of the flow's nodes. After a boot, the flow starts a new connection."""
        if action.kind is ActionKind.LINK_DOWN:
            self._unplugged.update(end.device for end in action.ends)
        elif action.kind is ActionKind.LINK_UP:
            self._unplugged.difference_update(end.device for end in action.ends)
        node = action.target
        if node not in {self._flow.sender, self._receiver}:
            return
        if action.kind is ActionKind.PAUSE:
            self._paused.add(node)
        elif action.kind is ActionKind.RESUME:
            self._paused.discard(node)
        elif action.kind in {ActionKind.CRASH, ActionKind.SHUTDOWN}:
            self._stopped.add(node)
        elif action.kind is ActionKind.BOOT:
            self._stopped.discard(node)
            self._paused.discard(node)
            self._close_sockets()

    def _schedule(self, due_s: float) -> None:
        if due_s < self._flow.stop_s:
            self._loop.call_at(self._clock.real(due_s), lambda: self._tick(due_s))

    def _tick(self, due_s: float) -> None:
        if self._has_ended:
            return
        flow = self._flow
        while self._phases and self._phases[0].at_s <= due_s:
            self._phase = self._phases.pop(0)
            frames = BulkFrames(name=flow.name, scale=self._phase.scale, is_tcp=flow.is_tcp)
            self._relay.bulk[socket.IPPROTO_TCP if flow.is_tcp else socket.IPPROTO_UDP, flow.port] = frames
        if self._stopped or self._paused or any(names <= self._unplugged for names in self._interfaces):
            self._idle_from_s = due_s  # the timeline has stopped the flow deliberately
        if self._is_active(self._receiver) and (due_s >= self._read_s or self._listening is None):
            self._read_s = due_s + _READ_EVERY_S
            self._read(due_s)
        if self._is_active(flow.sender) and due_s >= self._connect_s:
            self._write(due_s)
        frames_per_s = self._phase.frames_per_s * FRAME_BITS / ((self._packet + 14) * 8)
        period_s = (_SEGMENTS_PER_WRITE if flow.is_tcp else 1) / frames_per_s
        # A constant period could lock on to a stream, whose datagrams would then all be dropped, or none.
        next_s = due_s + period_s * self._random.uniform(0.5, 1.5)
        self._schedule(max(next_s, self._clock.now() - _MAX_CATCH_UP * period_s))

    def _is_active(self, node: str) -> bool:
        return node not in self._stopped and node not in self._paused

    def _open(self, node: str) -> socket.socket:
        kind = socket.SOCK_STREAM if self._flow.is_tcp else socket.SOCK_DGRAM
        with self._enter(node):
            sock = socket.socket(socket.AF_INET, kind | socket.SOCK_NONBLOCK)
        sock.setsockopt(socket.IPPROTO_IP, socket.IP_TOS, self._tos)
        if self._flow.is_tcp:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _RESET_ON_CLOSE)
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, max(88, self._packet - _TCP_HEADERS))
            sock.setsockopt(socket.IPPROTO_TCP, _TCP_NOTSENT_LOWAT, _UNSENT_BYTES)
            try:  # The host's default may be BBR, which keeps queues short.
                sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"cubic")
            except OSError:
                sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"reno")
        return sock

    def _write(self, now_s: float) -> None:
        try:
            if self._sending is None:
                self._sending = self._open(self._flow.sender)
                if self._flow.is_tcp:
                    self._sending.connect(self._target)
            self._sending.sendto(self._data, socket.MSG_NOSIGNAL, self._target)
        except BlockingIOError:
            pass
        except OSError:  # The connection has failed, or the host has no route.
            if self._flow.is_tcp and self._sending is not None:
                self._sending.close()
                self._sending, self._connect_s = None, now_s + _RECONNECT_S

    def _read(self, now_s: float) -> None:
        if self._listening is None:
            self._listening = self._open(self._receiver)
            with suppress(OSError):  # A program uses the port, and the final remark reports the effect.
                self._listening.bind(("", self._flow.port))
            if self._flow.is_tcp:
                self._listening.listen()
        if self._flow.is_tcp:
            with suppress(OSError):
                accepted = self._listening.accept()[0]
                if self._receiving is not None:
                    self._receiving.close()
                self._receiving = accepted
        sock = self._receiving if self._flow.is_tcp else self._listening
        with suppress(OSError):
            while sock is not None and (size := sock.recv_into(_BUFFER, 0, socket.MSG_DONTWAIT)):
                self._received_bytes += size * self._phase.scale
                self._idle_from_s = now_s
        if now_s - self._idle_from_s > max(_MIN_IDLE_S, _MIN_IDLE_FRAMES / self._phase.frames_per_s):
            self._idle[self._idle_from_s] = now_s + _READ_EVERY_S

    def finish(self, emit: Emit) -> None:
        """End the flow and record its throughput, and the periods in which it delivered no data."""
        self.close()
        flow = self._flow
        rate = float(f"{self._received_bytes * 8 / (flow.stop_s - flow.start_s):.3g}")
        result = f"an average of {format_bandwidth(rate)}" if rate else "no data"
        emit(Remark(at_s=flow.stop_s, text=f"{flow.name} ({flow.description}) delivered {result}"))
        if not rate:
            emit(IdleBulkFlow(at_s=flow.stop_s, name=flow.name))
            return
        for from_s, until_s in self._idle.items():
            emit(IdleBulkFlow(at_s=round(until_s, 6), name=flow.name, from_s=round(from_s, 6)))

    def close(self) -> None:
        """Stop sending, and close all sockets."""
        self._has_ended = True
        self._close_sockets()

    def _close_sockets(self) -> None:
        for sock in (self._sending, self._listening, self._receiving):
            if sock is not None:
                sock.close()
        self._sending = self._listening = self._receiving = None
