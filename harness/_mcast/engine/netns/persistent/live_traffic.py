"""Start and stop streams on demand in a live lab, and track which hosts received their latest
datagrams.
"""

import math
from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial
from typing import Any

from _mcast.analysis.observations.model import Arrived, Record, Sent
from _mcast.analysis.observations.schedule import first_due
from _mcast.engine.common.base import Emit
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import Cast, Plan, PlanStream
from ..lab_part import LabContext, LabPart
from ..workloads.traffic import TrafficSockets

_HISTORY_LENGTH = 10
"""The number of recent datagrams per sender that are used to determine which hosts receive a stream."""
_IN_TRANSIT_S = 0.2
"""The time, in real seconds, for which a sent datagram may still be in transit or unreported.

Arrivals are reported ten times a second.
"""
_MAX_BACKLOG_S = 0.25
"""The time, in real seconds, by which a stream may fall behind its schedule.

A stream that is further behind skips its overdue datagrams and pauses for the same time, so that an
overloaded lab still responds to commands.
"""

RecentDatagrams = dict[tuple[int, str], dict[int, tuple[float, set[str]]]]
"""The recent datagrams of each sender, keyed by (stream number, sender).

Each value maps a sequence number to the datagram's timestamp and the set of its receivers.
"""


class Deliveries:
    """Tracks which hosts received the most recent datagrams of each sender."""

    def __init__(self, plan: Plan) -> None:
        self._on_the_way_s = _IN_TRANSIT_S * plan.speed
        self._kept = {
            stream.number: _HISTORY_LENGTH
            + 1
            + stream.burst * math.ceil(self._on_the_way_s / stream.period_s)
            for stream in plan.streams
        }
        self._heard: RecentDatagrams = {}

    def tee(self, emit: Emit) -> Emit:
        """Wrap the ``emit`` callback so that each emitted record also updates the delivery history."""

        def both(record: Record) -> None:
            match record:
                case Sent():
                    for sequence in range(record.first, record.first + record.count)[-_HISTORY_LENGTH:]:
                        self._note(record.stream, record.sender, sequence, record.at_s)
                case Arrived():
                    self._note(record.stream, record.sender, record.sequence, record.at_s).update(
                        record.hosts
                    )
                case _:
                    pass
            emit(record)

        return both

    def _note(self, stream: int, sender: str, sequence: int, at_s: float) -> set[str]:
        sent = self._heard.setdefault((stream, sender), {})
        _, hosts = sent.setdefault(sequence, (at_s, set()))
        if len(sent) > self._kept[stream]:
            del sent[min(sent)]  # on a slow link, this can be the datagram that has just arrived
        return hosts

    def forget(self, stream: PlanStream) -> None:
        """Discard the delivery history of a stream."""
        for sender in stream.senders:
            self._heard.pop((stream.number, sender), None)

    def row(self, stream: PlanStream, sender: str, now_s: float) -> str:
        """Return a string that summarises the recent deliveries from a sender, with one character per
        receiver.

        ``#`` means that all datagrams arrived, ``+`` that some arrived, and ``.`` that no datagram arrived. A
        space means that there is nothing to evaluate.
        """
        sent = self._heard.get((stream.number, sender), {})
        over = [hosts for at_s, hosts in sent.values() if at_s <= now_s - self._on_the_way_s]
        recent = over[-_HISTORY_LENGTH:]
        if not recent:
            return " " * len(stream.receivers)
        all_, some = set.intersection(*recent), set.union(*recent)
        return "".join(
            " " if name == sender else "#" if name in all_ else "+" if name in some else "."
            for name in stream.receivers
        )


class LiveTraffic(LabPart):
    """Sends the streams of a plan on demand."""

    def __init__(
        self,
        lab: LabContext,
        traffic: TrafficSockets,
        deliveries: Deliveries,
        members_of: Callable[[Address], dict[str, list[str]]],
    ) -> None:
        super().__init__(lab)
        self._streams = [stream for stream in lab.plan.streams if stream.senders]
        self._traffic = traffic
        self._deliveries = deliveries
        self._members_of = members_of
        self._next: Counter[int] = Counter()
        """The lowest sequence number of each stream that has not been used here."""
        self._skipped: Counter[int] = Counter()
        """The number of datagrams per sender that each stream has skipped since it was last started."""
        self._runs: dict[int, object] = {}
        """The streams that are currently being sent.

        Each stream number maps to a token object that identifies the current transmission. Restarting a
        stream replaces its token.
        """

    @property
    def names(self) -> tuple[str, ...]:
        """The distinct names of all streams.

        Several streams in a plan can share a name, which is then listed only once.
        """
        return tuple(dict.fromkeys(stream.name for stream in self._streams))

    def start(self, names: Iterable[str]) -> None:
        """Start the named streams. Streams that are already running are not affected."""
        for stream in self._named(names):
            if stream.number not in self._runs:
                self._deliveries.forget(stream)
                self._skipped[stream.number] = 0
                token = self._runs[stream.number] = object()
                self._traffic.open_sender(stream)
                due = first_due(stream, self._clock.now())
                self._schedule(stream, token, max(due, self._next[stream.number]))

    def stop(self, names: Iterable[str]) -> None:
        """Stop the named streams. Their receivers stay in the group."""
        for stream in self._named(names):
            self._runs.pop(stream.number, None)

    def _named(self, names: Iterable[str]) -> list[PlanStream]:
        wanted = frozenset(names)
        return [stream for stream in self._streams if stream.name in wanted]

    def _schedule(self, stream: PlanStream, token: object, sequence: int) -> None:
        """Send a datagram at its planned time, because verdicts derive that time from the sequence number."""
        when_s = self._clock.real(stream.sent_at(sequence))
        self._loop.call_at(when_s, partial(self._send, stream, token, sequence))

    def _send(self, stream: PlanStream, token: object, sequence: int) -> None:
        if self._runs.get(stream.number) is not token:
            return
        for name in stream.senders:
            self._traffic.send_one(stream, name, sequence, stream.sent_at(sequence))
        sequence = self._next[stream.number] = sequence + stream.burst
        limit_s = _MAX_BACKLOG_S * self._clock.speed
        if (late_s := self._clock.now() - stream.sent_at(sequence)) > limit_s:
            skipped = stream.burst * math.ceil((late_s + limit_s) / stream.period_s)
            self._skipped[stream.number] += skipped
            sequence += skipped
        self._schedule(stream, token, sequence)

    def _with_members(self, stream: PlanStream) -> PlanStream:
        """Return a stream whose receivers include the hosts that have joined through a step."""
        receivers = dict.fromkeys((*stream.receivers, *self._traffic.joined_hosts(stream)))
        return replace(stream, receivers=tuple(receivers))

    def stream_states(self) -> list[dict[str, Any]]:
        """Return the state of every stream, with its recent deliveries and the switches' member ports."""
        self._traffic.flush()
        now_s = self._clock.now()
        return [
            {
                "name": stream.name,
                "cast": stream.cast.value,
                "group": str(stream.group),
                "port": stream.port,
                "period_s": stream.period_s,
                "runs": stream.number in self._runs,
                "skipped": self._skipped[stream.number],
                "senders": stream.senders,
                "receivers": stream.receivers,
                "members": self._members_of(stream.group) if stream.cast is Cast.MULTICAST else {},
                "rows": [self._deliveries.row(stream, sender, now_s) for sender in stream.senders],
            }
            for stream in map(self._with_members, self._streams)
        ]
