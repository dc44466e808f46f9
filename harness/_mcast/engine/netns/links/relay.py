"""A userspace relay in the middle of a link, which delays frames and forwards them between the link's two
halves.

The relay uses packet sockets in the ``RelayedLinks`` namespace, served by the lab's event loop. A frame's
delay is measured from the kernel's receive timestamp, so reading the frame late adds no delay. Frames are
sent in order of their departure times, which ``LinkQueue`` computes. They keep the kernel's offload header
(PACKET_VNET_HDR, packet(7)) so that offloaded checksums remain valid.
"""

import heapq
import selectors
import socket
import sys
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from itertools import count
from random import Random

from _mcast.engine.common.link_queue import BulkPorts, LinkQueue, corrupt_frame, traits_of
from _mcast.engine.common.rate_queue import RateQueue, RateQueues
from _mcast.net.sockets.bpf import MAX_FRAME
from _mcast.net.sockets.loop import Alarm, Loop
from _mcast.net.sockets.packet import (
    ANCILLARY_BYTES,
    PACKET_AUXDATA,
    PACKET_IGNORE_OUTGOING,
    PACKET_VNET_HDR,
    READ_AT_ONCE,
    VNET_HEADER,
    ReceiveTimestamps,
    newly_dropped,
    open_packet_socket,
    stripped_tag,
)
from _mcast.plan.types.impairment import Impairment
from _mcast.plan.types.model import End
from ..linux.namespaces import inside
from .fabric import Fabric
from .relay_bypass import Bypass

_PACKET_QDISC_BYPASS = 20  # linux/if_packet.h
_LARGEST = VNET_HEADER + MAX_FRAME
_CHECKSUM_START, _ETHERTYPE_AT = slice(6, 8), VNET_HEADER + 12


@dataclass(slots=True, kw_only=True)
class _Direction:
    """One direction of a relayed link, from the relay's interface ``source`` to its interface ``sink``.

    ``sock`` is None while the kernel forwards the frames.
    """

    source: str
    sink: str
    queue: LinkQueue
    sock: socket.socket | None = None

    def send(self, data: bytes) -> None:
        """Send a frame with its offload header. The frame is lost if the link has gone down."""
        assert self.sock is not None
        with suppress(OSError):
            self.sock.sendto(data, (self.sink, 0))


@dataclass(slots=True, kw_only=True)
class _Waiting:
    """A frame in the relay. ``queues`` lists the queues in which priority frames can overtake it."""

    direction: _Direction
    data: bytes
    in_s: float
    queues: tuple[RateQueue, ...]
    overtaken_s: float = 0.0

    def newly_overtaken_s(self) -> float:
        """Return the time that priority frames have taken since the last call."""
        before_s, self.overtaken_s = self.overtaken_s, sum(queue.overtaken_s for queue in self.queues)
        return self.overtaken_s - before_s


def member_ends(fabric: Fabric, end: End) -> tuple[End, ...]:
    """Return the member interfaces at one end of a link, or an empty tuple if the link is not a bundle."""
    members = fabric.bundles.members_of(fabric.link_end(end.device, end.port))
    return tuple(End(device=member.device, port=member.veth.name) for member in members)


class Relay:
    """Delays and forwards frames on all relayed links of a lab until ``close`` is called.

    With ``on_demand``, the kernel forwards the frames of each direction until an impairment first needs the
    relay. Only a lab in virtual time can use this, because a frame that arrives during the switch would be
    forwarded twice.
    """

    def __init__(
        self,
        cables: Iterable[tuple[End, End]],
        fabric: Fabric,
        loop: Loop,
        *,
        speed: float,
        seed: int,
        on_demand: bool = False,
    ) -> None:
        self._loop = loop
        self._directions: dict[End, _Direction] = {}
        self.queues = RateQueues(speed)
        self.bulk: BulkPorts = {}
        self._namespace = -1
        self._due: list[tuple[float, int, _Waiting]] = []
        self._order = count()
        self._alarm = Alarm(loop, lambda _: self._send_due())
        for number, cable in enumerate(cables):
            # The members of a bundle share the rate limits of the whole link.
            members = zip(*(member_ends(fabric, end) or (end,) for end in cable), strict=True)
            for position, link in enumerate(members):
                (self._namespace, first), (_, second) = (
                    fabric.inner_end(end.device, end.port) for end in link
                )
                for side, (source, sink) in enumerate(((first, second), (second, first))):
                    near, far = ((end.device, end.port) for end in (cable[side], cable[1 - side]))
                    chance = Random(f"{seed} {number} {side + 2 * position}")  # noqa: S311
                    queue = LinkQueue(chance, speed, self.queues.provider(near, far))
                    self._directions[link[side]] = _Direction(source=source, sink=sink, queue=queue)
        self._bypass: Bypass | None = None
        if on_demand and self._directions:
            peers = {direction.source: direction.sink for direction in self._directions.values()}
            self._bypass = Bypass(self._namespace, peers, loop)
        else:
            for direction in self._directions.values():
                self._listen(direction)

    def impair(self, end: End, impairments: tuple[Impairment, ...]) -> None:
        """Replace the egress impairments of a link end.

        Do nothing if the link does not pass through the relay.
        """
        if (direction := self._directions.get(end)) is None:
            return
        direction.queue.impair(impairments)
        if any(impairment.delay_s or impairment.rate_bit_s for impairment in impairments):
            self._loop.is_precise = True
        if self._bypass and not direction.sock and any(impairment.holds_frames for impairment in impairments):
            self._listen(direction)
            self._bypass.stop_forwarding(direction.source)

    def forward_for(self, duration_s: float) -> None:
        """Block and forward frames, so that protocols can converge before the lab's event loop runs."""
        end_s = self._loop.now() + duration_s
        directions = {each.sock: each for each in self._directions.values() if each.sock is not None}
        with selectors.DefaultSelector() as selector:
            for sock, direction in directions.items():
                selector.register(sock, selectors.EVENT_READ, partial(self._read, sock, direction))
            while (left_s := end_s - self._loop.now()) > 0:
                for key, _ in selector.select(left_s):
                    key.data()

    def last_due_s(self) -> float | None:
        """Return the departure time of the last queued frame, or None if no frame is queued."""
        return max(self._due)[0] if self._due else None

    def newly_dropped(self) -> int:
        """Return the number of frames dropped since the last call because the relay did not read them in
        time.
        """
        return sum(map(newly_dropped, self._sockets()))

    def _sockets(self) -> list[socket.socket]:
        return [direction.sock for direction in self._directions.values() if direction.sock is not None]

    def _listen(self, direction: _Direction) -> None:
        options = (PACKET_AUXDATA, PACKET_VNET_HDR, _PACKET_QDISC_BYPASS, PACKET_IGNORE_OUTGOING)
        with inside(self._namespace):
            sock = direction.sock = open_packet_socket(direction.source, options=options)
        self._loop.watch(sock.fileno(), lambda: self._read(sock, direction))

    def _read(self, sock: socket.socket, direction: _Direction) -> None:
        stamps = ReceiveTimestamps()  # created for each batch, because a program may have set the clock
        for _ in range(READ_AT_ONCE):
            try:
                data, ancillary, _, _ = sock.recvmsg(_LARGEST, ANCILLARY_BYTES)
            except BlockingIOError:
                break
            except OSError:  # ENETDOWN is reported once when the end goes down
                continue
            frame = data[VNET_HEADER:]
            traits, in_s = traits_of(frame, self.bulk), stamps.at_s(ancillary)
            departures = direction.queue.pass_on(traits, len(frame), in_s)
            if direction.queue.corrupts(traits):
                if (corrupted := corrupt_frame(frame)) is None:
                    continue
                data = bytes(VNET_HEADER) + corrupted  # without offload flags, the receiver verifies it
            if tag := stripped_tag(ancillary):
                data = _with_tag(data, tag)
            for due_s in departures:
                queues = direction.queue.overtaken_in(traits)
                waiting = _Waiting(direction=direction, data=data, in_s=in_s, queues=queues)
                waiting.newly_overtaken_s()
                heapq.heappush(self._due, (due_s, next(self._order), waiting))
        self._send_due()

    def _send_due(self) -> None:
        now = self._loop.now()
        while self._due and self._due[0][0] <= now:
            due_s, order, waiting = heapq.heappop(self._due)
            if waiting.queues and (later_s := waiting.newly_overtaken_s()):
                heapq.heappush(self._due, (due_s + later_s, order, waiting))
                for queue in waiting.queues:
                    queue.record_overtaking(now, now - waiting.in_s)
            else:
                waiting.direction.send(waiting.data)
        if self._due:
            self._alarm.set(self._due[0][0])

    def close(self) -> None:
        """Close all sockets and discard any queued frames."""
        for sock in self._sockets():
            self._loop.unwatch_and_close(sock)
        if self._bypass is not None:
            self._bypass.close()
        self._due, self._directions, self._bypass = [], {}, None


def _with_tag(data: bytes, tag: bytes) -> bytes:
    """Insert a VLAN tag into a frame, and move the start of the checksum in its offload header."""
    tagged = bytearray(data[:_ETHERTYPE_AT] + tag + data[_ETHERTYPE_AT:])
    start = int.from_bytes(data[_CHECKSUM_START], sys.byteorder) + len(tag)
    tagged[_CHECKSUM_START] = start.to_bytes(2, sys.byteorder)
    return bytes(tagged)
