"""A userspace relay in the middle of a link, which delays frames and forwards them between the link's two
halves.

The relay uses packet sockets in the ``RelayedLinks`` namespace, served by the lab's event loop. A frame's
delay is measured from the kernel's receive timestamp, so reading the frame late adds no delay. Frames are
sent in order of their departure times, which ``LinkQueue`` computes. They keep the kernel's offload header
(PACKET_VNET_HDR, packet(7)) so that offloaded checksums remain valid.
"""

from __future__ import annotations

import heapq
import socket
from collections.abc import Iterable
from itertools import count
from random import Random

from multicast_harness._internal.engine.common.link_queue import LinkQueue
from multicast_harness._internal.engine.netns.links.fabric import Fabric
from multicast_harness._internal.engine.netns.linux.namespaces import inside
from multicast_harness._internal.net.sockets.bpf import MAX_FRAME
from multicast_harness._internal.net.sockets.loop import Alarm, Loop
from multicast_harness._internal.net.sockets.packet import (
    ANCILLARY_BYTES,
    ETH_P_ALL,
    PACKET_IGNORE_OUTGOING,
    SOL_PACKET,
    ReceiveTimestamps,
    grow_buffer,
    newly_dropped,
)
from multicast_harness._internal.plan.types.impairment import Impairment
from multicast_harness._internal.plan.types.model import End

PACKET_VNET_HDR, _PACKET_QDISC_BYPASS = 15, 20  # linux/if_packet.h
VNET_HEADER = 10  # struct virtio_net_hdr
_LARGEST = VNET_HEADER + MAX_FRAME
_READ_AT_ONCE = 256
"""The maximum number of frames that the relay reads from one interface before it sends the frames that are
due.
"""


class _Inner:
    """A packet socket on one of the delay relay's interfaces.

    The socket exchanges frames with the host or switch port that is connected to that interface.
    """

    def __init__(self, namespace: int, device: str) -> None:
        with inside(namespace):
            self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK, 0)
        for option in (PACKET_VNET_HDR, _PACKET_QDISC_BYPASS, PACKET_IGNORE_OUTGOING):
            self.socket.setsockopt(SOL_PACKET, option, 1)
        ReceiveTimestamps.enable(self.socket)
        grow_buffer(self.socket)
        self.socket.bind((device, ETH_P_ALL))

    def send(self, data: bytes) -> None:
        """Send a frame with its offload header. The frame is lost if the link has gone down."""
        try:
            self.socket.send(data)
        except OSError:
            return


class Relay:
    """Delays and forwards frames on all relayed links of a lab until ``close`` is called."""

    def __init__(
        self, cables: Iterable[tuple[End, End]], fabric: Fabric, loop: Loop, *, speed: float, seed: int
    ) -> None:
        self._loop = loop
        self._queues: dict[End, LinkQueue] = {}
        self._inner: list[_Inner] = []
        self._due: list[tuple[float, int, _Inner, bytes]] = []
        self._order = count()
        self._alarm = Alarm(loop, lambda _: self._send_due())
        self._stamps = ReceiveTimestamps()
        for number, cable in enumerate(cables):
            ends = [_Inner(*fabric.inner_end(end.device, end.port)) for end in cable]
            for side, end in enumerate(cable):
                queue = self._queues[end] = LinkQueue(Random(f"{seed} {number} {side}"), speed)  # noqa: S311
                self._watch(ends[side], ends[1 - side], queue)
            self._inner += ends

    def impair(self, end: End, impairments: tuple[Impairment, ...]) -> None:
        """Replace the egress impairments of a link end.

        Do nothing if the link does not pass through the relay.
        """
        if (queue := self._queues.get(end)) is not None:
            queue.impair(impairments)

    def last_due_s(self) -> float | None:
        """Return the departure time of the last queued frame, or None if no frame is queued."""
        return max(self._due)[0] if self._due else None

    def newly_dropped(self) -> int:
        """Return the number of frames dropped since the last call because the relay did not read them in
        time.
        """
        return sum(newly_dropped(inner.socket) for inner in self._inner)

    def _watch(self, source: _Inner, sink: _Inner, queue: LinkQueue) -> None:
        self._loop.watch(source.socket.fileno(), lambda: self._read(source, sink, queue))

    def _read(self, source: _Inner, sink: _Inner, queue: LinkQueue) -> None:
        for _ in range(_READ_AT_ONCE):
            try:
                data, ancillary, _, _ = source.socket.recvmsg(_LARGEST, ANCILLARY_BYTES)
            except BlockingIOError:
                break
            except OSError:  # ENETDOWN is reported once when the end goes down
                continue
            for due_s in queue.take(data[VNET_HEADER:], self._stamps.at_s(ancillary)):
                heapq.heappush(self._due, (due_s, next(self._order), sink, data))
        self._send_due()

    def _send_due(self) -> None:
        now = self._loop.now()
        while self._due and self._due[0][0] <= now:
            _, _, sink, data = heapq.heappop(self._due)
            sink.send(data)
        if self._due:
            self._alarm.set(self._due[0][0])

    def close(self) -> None:
        """Close all sockets and discard any queued frames."""
        for inner in self._inner:
            self._loop.unwatch(inner.socket.fileno())
            inner.socket.close()
        self._inner, self._due, self._queues = [], [], {}
