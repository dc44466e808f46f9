"""The rate limit and the bounded queue of one direction of a physical link, without I/O or a clock.

The queue has a normal band and a priority band. Each band is a byte-limited FIFO with tail drop, and the
normal band waits whenever the priority band has a frame.

A frame of a scaled bulk flow represents several frames, and takes their time and space. All other frames keep
their size, so scaling takes no capacity from them. If the queue would hold only a few scaled frames, it is
stretched for those frames, and the other frames wait for the same fraction of the configured queue.
"""

import math
from collections import Counter
from collections.abc import Callable, Hashable, Iterator
from dataclasses import dataclass, field, replace

from _mcast.analysis.observations.model import QueueLoad
from _mcast.plan.types.impairment import Impairment, physical_link

_MIN_SCALED_FRAMES = 32
"""The number of scaled frames that a queue holds at least. TCP needs this room to keep a queue filled."""
_INTERVAL_S = 1.0
"""The maximum length, in scenario seconds, of the interval that one record covers."""
_RECORDED_WAIT_S = 50e-6
_NAMED_SHARE = 0.1
"""The share of the offered bytes from which a bulk flow or a stream is recorded as a cause of the load."""


@dataclass(frozen=True, slots=True, kw_only=True)
class BulkFrames:
    """The frames of a bulk flow, each of which represents ``scale`` frames."""

    name: str
    scale: int
    is_tcp: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class StreamLoad:
    """The size of a stream's datagram. Only its first fragment identifies the stream."""

    stream: int
    size: int


@dataclass(slots=True, kw_only=True)
class _Interval:
    from_s: float
    until_s: float
    dropped: int = 0
    dropped_bulk: int = 0
    wait_s: float = 0.0
    offered: Counter[str] = field(default_factory=Counter)
    """The offered bytes of each bulk flow. The empty name stands for all other traffic."""
    streams: Counter[int] = field(default_factory=Counter)
    """The offered bytes of each stream, which are a part of the other traffic."""


@dataclass(slots=True, kw_only=True)
class _Band:
    """One band of a queue. Its times are on a clock that stops while a higher band transmits."""

    free_s: float = -math.inf
    unscaled_free_s: float = -math.inf
    stretch: float = 1.0
    flood_scale: int = 1
    flood_until_s: float = -math.inf
    intervals: list[_Interval] = field(default_factory=list)
    is_recorded: bool = False


class RateQueue:
    """Computes when frames have been transmitted. Times are in real seconds."""

    def __init__(self, impairment: Impairment, speed: float) -> None:
        self._impairment = impairment
        self._speed = speed
        self._bytes_s = impairment.rate_bit_s * speed / 8
        self._normal, self._priority = _Band(), _Band()
        self._now_s = -math.inf
        self.users = 0
        """The number of VLANs whose frames currently pass through the queue."""
        self.overtaken_s = 0.0
        """The total transmission time of the priority frames.

        A waiting normal frame leaves later by as much as this value has grown since the frame arrived.
        """

    def take(
        self,
        size: int,
        in_s: float,
        dscp: int | None,
        bulk: BulkFrames | None,
        load: StreamLoad | None = None,
    ) -> float | None:
        """Return the time at which a frame has been transmitted, or None if the queue is full."""
        # The frames of different VLANs are not necessarily read in the order of their arrival.
        in_s = self._now_s = max(self._now_s, in_s)
        has_priority = dscp in self._impairment.priority
        band = self._priority if has_priority else self._normal
        behind_s = 0.0 if has_priority else self.overtaken_s
        now_s = in_s if has_priority else max(in_s, self._priority.free_s) - behind_s
        name, scale = ("", 1) if bulk is None else (bulk.name, bulk.scale)
        interval = self._interval(band, in_s)
        for loaded in (interval, self._interval(self._normal, in_s)) if has_priority else (interval,):
            loaded.offered[name] += size * scale
            if load is not None:
                loaded.streams[load.stream] += load.size
        start_s = self._admit(band, size, now_s, bulk)
        if start_s is None:
            interval.dropped += bulk is None
            interval.dropped_bulk += bulk is not None
            return None
        busy_s = size * scale / self._bytes_s
        band.free_s = max(now_s, band.free_s) + busy_s
        if scale == 1:
            band.unscaled_free_s = start_s + busy_s
        if has_priority:
            self.overtaken_s += busy_s
        wait_s = start_s + behind_s - in_s
        interval.wait_s = max(interval.wait_s, wait_s if scale == 1 else wait_s / band.stretch)
        return start_s + busy_s + behind_s

    def _admit(self, band: _Band, size: int, now_s: float, bulk: BulkFrames | None) -> float | None:
        """Return the time at which a band starts to transmit a frame, or None if the frame does not fit."""
        limit: float = self._impairment.queue_bytes
        start_s, space = max(now_s, band.free_s), float(size)
        if bulk is not None and bulk.scale > 1:
            space *= bulk.scale
            band.stretch = max(band.stretch, _MIN_SCALED_FRAMES * space / limit)
            limit *= band.stretch
            if not bulk.is_tcp:
                band.flood_scale, band.flood_until_s = bulk.scale, start_s
        else:
            if band.stretch > 1:
                start_s = max(now_s + (start_s - now_s) / band.stretch, band.unscaled_free_s)
            if now_s < band.flood_until_s:
                # A flood leaves gaps of up to one frame, so the frame must fit into a scaled gap. TCP backs
                # off after a drop, so this rule would exaggerate the loss that TCP causes.
                space *= max(1.0, band.flood_scale / band.stretch)
        return None if (start_s - now_s) * self._bytes_s + space > limit else start_s

    def record_overtaking(self, now_s: float, wait_s: float) -> None:
        """Record that a normal frame is still waiting for priority frames after ``wait_s``."""
        interval = self._interval(self._normal, now_s)
        interval.wait_s = max(interval.wait_s, wait_s / self._normal.stretch)

    def _interval(self, band: _Band, now_s: float) -> _Interval:
        if not band.intervals or now_s >= band.intervals[-1].from_s + _INTERVAL_S / self._speed:
            band.intervals.append(_Interval(from_s=now_s, until_s=now_s))
        band.intervals[-1].until_s = now_s
        return band.intervals[-1]

    def records(self, link: tuple[str, ...], zero_s: float, now_s: float) -> Iterator[QueueLoad]:
        """Yield the intervals that have ended by ``now_s``, with times relative to ``zero_s``.

        After the first interval of a band, only the intervals with drops or noticeable waits are recorded.
        """
        for band in (self._normal, self._priority):
            ended = [item for item in band.intervals if item.from_s + _INTERVAL_S / self._speed <= now_s]
            del band.intervals[: len(ended)]
            for interval in ended:
                wait_s = interval.wait_s * self._speed
                is_quiet = not (interval.dropped or interval.dropped_bulk) and wait_s < _RECORDED_WAIT_S
                if is_quiet and band.is_recorded:
                    continue
                band.is_recorded = True
                least = interval.offered.total() * _NAMED_SHARE
                flows = {name: size for name, size in interval.offered.items() if name and size >= least}
                streams = {number: size for number, size in interval.streams.most_common() if size >= least}
                other = max(0, interval.offered.total() - sum(flows.values()) - sum(streams.values()))
                yield QueueLoad(
                    at_s=round((interval.until_s - zero_s) * self._speed, 6),
                    from_s=round((interval.from_s - zero_s) * self._speed, 6),
                    sender=link[0],
                    receiver=link[1],
                    rate_bit_s=self._impairment.rate_bit_s,
                    queue_bytes=self._impairment.queue_bytes,
                    priority=band is self._priority,
                    dropped=interval.dropped,
                    dropped_bulk=interval.dropped_bulk,
                    wait_s=round(wait_s, 6),
                    flows=tuple(flows),
                    streams=tuple(streams),
                    other_share=round(other / interval.offered.total(), 2) if other else 0.0,
                )


class RateQueues:
    """The rate queues of a network, which the VLANs of each physical link share."""

    def __init__(self, speed: float) -> None:
        self._speed = speed
        self._current: dict[Hashable, RateQueue] = {}
        self._links: dict[RateQueue, tuple[str, ...]] = {}

    def provider(self, near: tuple[str, str], far: tuple[str, str]) -> Callable[[Impairment], RateQueue]:
        """Return a function that provides the queues for the frames from one (device, port) to another."""
        link = physical_link(near, far)

        def provide(impairment: Impairment) -> RateQueue:
            member = None if impairment.cable is None else impairment.cable.number
            key = link, member, replace(impairment.rate_limit, cable=None)
            if key not in self._current or not self._current[key].users:
                self._current[key] = RateQueue(impairment, self._speed)
                self._links[self._current[key]] = link
            return self._current[key]

        return provide

    def records(self, zero_s: float, now_s: float = math.inf) -> Iterator[QueueLoad]:
        """Yield the load of all queues since the last call. Scenario time begins at ``zero_s``."""
        for queue, link in self._links.items():
            yield from queue.records(link, zero_s, now_s)
