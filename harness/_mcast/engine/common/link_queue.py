"""Queueing, delay, reordering, duplication and corruption in one direction of a link, without I/O or a clock.

``LinkQueue.take`` takes a frame and its arrival time and returns its departure times. Randomness comes from
a seeded generator, so the same input always gives the same result. Ordinary packet loss is applied before
this queue. The queue itself only drops frames on overflow, in bursts of loss, or when a bond sends them
over a lossy member link.
"""

import struct
from collections.abc import Callable
from dataclasses import dataclass
from random import Random

from _mcast.net.wire import mld, probe
from _mcast.net.wire.ipv4 import PROTOCOL_IGMP
from _mcast.net.wire.ipv6 import PROTOCOL_FRAGMENT
from _mcast.plan.types.impairment import FrameKind, Impairment, without_redundant_limits
from _mcast.plan.types.overlays import HEADERS
from .rate_queue import BulkFrames, RateQueue, StreamLoad

_ETHERNET_HEADER = 14
_IPV4, _IPV6 = b"\x08\x00", b"\x86\xdd"
_VLAN_TAGS = (b"\x81\x00", b"\x88\xa8")
_WITHOUT_OPTIONS = 0x45
_LENGTH, _PORTS = struct.Struct("!H"), struct.Struct("!HH")
_IPV6_HEADER, _FRAGMENT_HEADER = 40, 8
_PAYLOAD_OFFSETS = tuple(
    outer + _ETHERNET_HEADER + inner for outer in (0, *HEADERS.values()) for inner in probe.PACKET_OFFSETS
)
"""The offset of the UDP payload in a frame with IPv4, with IPv6, and with an IPv6 fragment header.

The frame can be inside a VXLAN packet.
"""
_CHECKSUM_OFFSETS = {6: 16, 17: 6}
"""The offset of the checksum in the TCP header and the UDP header, keyed by IP protocol number."""

BulkPorts = dict[tuple[int, int], BulkFrames]
"""The bulk flows, keyed by IP protocol and port."""


class LinkQueue:
    """Computes the departure times of frames on an impaired link.

    Times are in real seconds. Scenario time runs ``speed`` times faster. ``provide`` returns the queue of a
    rate limit, which other VLANs may share. By default, the queues are not shared.
    """

    def __init__(
        self, random: Random, speed: float, provide: Callable[[Impairment], RateQueue] | None = None
    ) -> None:
        self._provide = provide or (lambda impairment: RateQueue(impairment, speed))
        self._random = random
        self._speed = speed
        self._stages: list[_Stage] = []
        self._turn = 0
        """The number of frames other than IGMP so far, from which a balance-rr bond selects the next link."""

    def impair(self, impairments: tuple[Impairment, ...]) -> None:
        """Replace the link's active impairments.

        An impairment that remains unchanged keeps its queue of frames.
        """
        before = self._stages
        self._stages = []
        for impairment in without_redundant_limits(impairments):
            if impairment.holds_frames:
                unused = (stage for stage in before if stage not in self._stages)
                kept = next((stage for stage in unused if stage.impairment == impairment), None)
                self._stages.append(kept or self._new_stage(impairment))
        has_queue = False
        for stage in self._stages:
            has_queue |= stage.queue is not None
            stage.keeps_order = not has_queue
        for stages, change in ((before, -1), (self._stages, 1)):
            for stage in stages:
                if stage.queue is not None:
                    stage.queue.users += change

    def _new_stage(self, impairment: Impairment) -> _Stage:
        queue = self._provide(impairment) if impairment.rate_bit_s else None
        return _Stage(impairment, self._random, self._speed, queue)

    def take(self, frame: bytes, at_s: float) -> tuple[float, ...]:
        """Return the departure times of a frame that arrived at ``at_s``.

        The result is empty if the frame is dropped, and has several entries if it is duplicated.
        """
        return self.pass_on(traits_of(frame), len(frame), at_s) if self._stages else (at_s,)

    def pass_on(self, traits: FrameTraits, length: int, at_s: float) -> tuple[float, ...]:
        """Return the departure times of a frame whose properties and length in bytes are already known.

        The result has the same meaning as the result of ``take``.
        """
        copies = [at_s]
        self._turn += FrameKind.IGMP not in traits.kinds
        for stage in self._stages:
            if applies_to_traits(stage.impairment, traits, self._turn):
                copies = [out_s for in_s in copies for out_s in stage.take(length, in_s, traits)]
        return tuple(copies)

    def overtaken_in(self, traits: FrameTraits) -> tuple[RateQueue, ...]:
        """Return the queues in which later priority frames can postpone the departure of a frame."""
        return tuple(
            stage.queue
            for stage in self._stages
            if stage.queue is not None
            and stage.impairment.priority
            and traits.dscp not in stage.impairment.priority
            and applies_to_traits(stage.impairment, traits, self._turn)
        )

    def corrupts(self, traits: FrameTraits) -> bool:
        """Decide at random whether the link corrupts a frame with the given properties."""
        return any(
            applies_to_traits(stage.impairment, traits, self._turn)
            and self._random.random() < stage.impairment.corrupt
            for stage in self._stages
            if stage.impairment.corrupt
        )


class _Stage:
    """A stage of a link queue, which applies one impairment to all matching frames."""

    def __init__(self, impairment: Impairment, random: Random, speed: float, queue: RateQueue | None) -> None:
        self.impairment = impairment
        self.queue = queue
        self.keeps_order = True
        """Whether frames leave in the order in which they were taken. A rate queue decides this itself."""
        self._random = random
        self._delay_s = impairment.delay_s / speed
        self._jitter_s = impairment.jitter_s / speed
        self._last_out_s = float("-inf")
        self._next_loss = impairment.loss
        """The probability that a link with bursts of loss drops the next frame."""

    def _loses(self) -> bool:
        """Decide whether a frame is lost. Bursts follow Gilbert's model, which has a good and a bad state."""
        loss, burst = self.impairment.loss, self.impairment.loss_burst
        if not burst:
            return self.impairment.cable is not None and self._random.random() < loss
        is_lost = self._random.random() < self._next_loss
        self._next_loss = 1 - 1 / burst if is_lost else loss / (1 - loss) / burst
        return is_lost

    def take(self, size: int, in_s: float, traits: FrameTraits) -> tuple[float, ...]:
        if self._loses():
            return ()
        queue = self.queue
        sent_s = in_s if queue is None else queue.take(size, in_s, traits.dscp, traits.bulk, traits.load)
        if sent_s is None:
            return ()
        copies = 1 + (self._random.random() < self.impairment.duplicate)
        return tuple(self._out(sent_s) for _ in range(copies))

    def _out(self, sent_s: float) -> float:
        if self.impairment.reorder and self._random.random() < self.impairment.reorder:
            return sent_s  # as in netem, the frame overtakes the frames that are still delayed
        if self._jitter_s:
            return sent_s + self._delay_s + self._random.uniform(-self._jitter_s, self._jitter_s)
        if not self.keeps_order:
            return sent_s + self._delay_s
        self._last_out_s = max(self._last_out_s, sent_s + self._delay_s)
        return self._last_out_s


@dataclass(frozen=True, slots=True, kw_only=True)
class FrameTraits:
    """The frame properties that impairments match on.

    ``size`` is the size of the IP packet, or of the Ethernet payload for other frames.
    """

    kinds: frozenset[FrameKind]
    size: int
    headers: bytes = b""
    """The packet headers that a bond hashes to select a member link.

    For a fragmented datagram, they come from the first fragment.

    If the headers are empty, the impairments of every member link apply.
    """
    dscp: int | None = None
    """The DSCP of an IP packet."""
    bulk: BulkFrames | None = None
    load: StreamLoad | None = None


def applies_to_traits(impairment: Impairment, traits: FrameTraits, turn: int = 0) -> bool:
    """Return whether a link impairment applies to a frame. ``OneCable.takes`` describes ``turn``."""
    cable, is_igmp = impairment.cable, FrameKind.IGMP in traits.kinds
    return (
        impairment.kind in traits.kinds
        and (impairment.larger_than is None or traits.size > impairment.larger_than)
        and (cable is None or not traits.headers or cable.takes(traits.headers, turn, is_igmp=is_igmp))
    )


def traits_of(frame: bytes, flows: BulkPorts | None = None) -> FrameTraits:
    """Extract the properties that link impairments match on from an Ethernet frame.

    VLAN tags are skipped. ``flows`` identifies the frames of bulk flows.
    """
    while frame[12:14] in _VLAN_TAGS:
        frame = frame[:12] + frame[16:]
    dscp, bulk = None, None
    kinds = {FrameKind.ALL}
    size, hops = len(frame) - _ETHERNET_HEADER, 0
    if frame[:3] == b"\x01\x00\x5e" or frame[:2] == b"\x33\x33":
        kinds.add(FrameKind.MULTICAST)
    elif not frame[0] & 1:
        kinds.add(FrameKind.UNICAST)
    if frame[12:14] == _IPV4 and len(frame) >= 34:
        size, hops = _LENGTH.unpack_from(frame, 16)[0], frame[22]
        dscp = frame[15] >> 2
        if flows and len(frame) >= 38 and frame[14] == _WITHOUT_OPTIONS and not _fragment_offset(frame):
            source, destination = _PORTS.unpack_from(frame, 34)
            bulk = flows.get((frame[23], destination)) or flows.get((frame[23], source))
        if frame[23] == PROTOCOL_IGMP:
            kinds.add(FrameKind.IGMP)
    elif frame[12:14] == _IPV6 and len(frame) >= 54:
        size, hops = _LENGTH.unpack_from(frame, 18)[0] + 40, frame[21]
        dscp = _LENGTH.unpack_from(frame, 14)[0] >> 6 & 0x3F
        # RFC 3810 section 5: MLD follows a hop-by-hop header, which is 8 octets with the router alert.
        if frame[20] == 0 and frame[54:56] == b"\x3a\x00" and len(frame) > 62 and frame[62] in mld.TYPES:
            kinds.add(FrameKind.MLD)
    if hops == 1:
        kinds.add(FrameKind.LAST_HOP)
    return FrameTraits(
        kinds=frozenset(kinds), size=size, headers=frame, dscp=dscp, bulk=bulk, load=_stream_load(frame, size)
    )


def _stream_load(frame: bytes, packet_size: int) -> StreamLoad | None:
    for offset in _PAYLOAD_OFFSETS:
        if frame.startswith(probe.MAGIC, offset) and len(frame) >= offset + probe.MINIMUM_SIZE:
            (udp_length,) = _LENGTH.unpack_from(frame, offset - 4)
            return StreamLoad(stream=probe.parse(frame[offset:]).stream, size=max(udp_length, packet_size))
    return None


def _fragment_offset(ipv4_frame: bytes) -> int:
    return int.from_bytes(ipv4_frame[20:22]) & 0x1FFF


def corrupt_frame(frame: bytes) -> bytes | None:
    """Return a copy of an Ethernet frame with an invalid TCP or UDP checksum.

    Return None if the frame has neither header. Such a frame must be dropped, as the frame check sequence
    would ensure on a real link. netem flips a bit anywhere in the frame instead, so that switches and hosts
    learn addresses that do not exist.
    """
    if frame[12:14] == _IPV4 and len(frame) >= 34:
        protocol, start = frame[23], _ETHERNET_HEADER + (frame[14] & 0x0F) * 4
        fragment_offset = _fragment_offset(frame)
    elif frame[12:14] == _IPV6 and len(frame) >= 62:
        protocol, start, fragment_offset = frame[20], _ETHERNET_HEADER + _IPV6_HEADER, 0
        if protocol == PROTOCOL_FRAGMENT:
            protocol, start = frame[54], start + _FRAGMENT_HEADER
            fragment_offset = int.from_bytes(frame[56:58]) >> 3
    else:
        return None
    if fragment_offset or protocol not in _CHECKSUM_OFFSETS:
        return None
    at = start + _CHECKSUM_OFFSETS[protocol]
    # Add 1 in ones' complement. The result is never 0, which means "no checksum" in UDP, and unlike a bit
    # flip, the change cannot be undone by corruption on a later link.
    invalid = int.from_bytes(frame[at : at + 2]) % 0xFFFF + 1
    return frame[:at] + invalid.to_bytes(2) + frame[at + 2 :]
