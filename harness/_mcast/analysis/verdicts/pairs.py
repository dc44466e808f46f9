"""Selects the sender/receiver pairs to evaluate, and the datagrams that count for each pair.

A datagram is assigned to a time window by its scheduled send time, and is evaluated only if it was actually
sent. It counts for the receivers that the expectation selects at that time. For group members, delivery is
checked at the socket. So it is for a named host that has left the group. For all other hosts, it is checked
at the interface. A sender is never its own receiver.

Two kinds of datagrams are excluded: datagrams scheduled within one millisecond (real time) of a timeline
step, because their order relative to the step is unknown, and datagrams scheduled while the receiver was
joining or leaving.
"""

import math
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import assert_never

from _mcast.plan.types.model import Audience, Cast, Plan, PlanStream, Subject
from ..observations.flows import Flow
from ..observations.history import History
from ..observations.schedule import due
from ..observations.spans import Spans, intersect, normalise, size, subtract

Part = tuple[bytes | bytearray, int, int]
"""An array of delivery counts, indexed by datagram number, with the start and end of the range to evaluate.

The end of the range is exclusive.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Pair:
    """The datagrams of one stream from one sender to one receiver.

    ``parts`` contains the evaluated ranges of datagrams in chronological order.
    """

    stream: PlanStream
    sender: str
    receiver: str
    parts: tuple[Part, ...]
    judged: int
    overflow: Mapping[int, int] | None = None
    """The copies of each datagram that exceed the maximum count in ``parts``."""

    def covers(self, number: int) -> bool:
        """Return whether a datagram is evaluated."""
        return any(start <= number < end for _, start, end in self.parts)

    def duplicates(self) -> int:
        """Return the number of copies that arrived after the first copy of each evaluated datagram."""
        if not self.duplicated():
            return 0
        copies = sum(sum(row[start:end]) for row, start, end in self.parts)
        copies += sum(count for number, count in (self.overflow or {}).items() if self.covers(number))
        return copies - (self.judged - self.missing())

    def missing(self) -> int:
        """Return the number of evaluated datagrams that were lost."""
        return sum(row.count(0, start, end) for row, start, end in self.parts)

    def duplicated(self) -> int:
        """Return the number of evaluated datagrams that arrived more than once."""
        once = sum(row.count(1, start, end) for row, start, end in self.parts)
        return self.judged - self.missing() - once

    def first_duplicate(self) -> int:
        """Return the sequence number of the first datagram that arrived more than once, or 0."""
        for row, start, end in self.parts:
            if rest := row[start:end].lstrip(b"\0\1"):
                return end - len(rest)
        return 0

    def first_missing(self) -> int | None:
        """Return the sequence number of the first evaluated datagram that was lost, or None."""
        found = (row.find(0, start, end) for row, start, end in self.parts)
        return next((number for number in found if number >= 0), None)

    def first_received(self) -> int | None:
        """Return the sequence number of the first evaluated datagram that arrived, or None."""
        for row, start, end in self.parts:
            zeros = end - start - len(row[start:end].lstrip(b"\0"))
            if start + zeros < end:
                return start + zeros
        return None

    def last_received(self) -> int | None:
        """Return the sequence number of the last evaluated datagram that arrived, or None."""
        for row, start, end in reversed(self.parts):
            length = len(row[start:end].rstrip(b"\0"))
            if length:
                return start + length - 1
        return None

    def last_missing(self) -> int | None:
        """Return the sequence number of the last evaluated datagram that was lost, or None."""
        found = (row.rfind(0, start, end) for row, start, end in reversed(self.parts))
        return next((number for number in found if number >= 0), None)

    def first_evaluated(self) -> int:
        """Return the sequence number of the first evaluated datagram."""
        return self.parts[0][1]

    def last_evaluated(self) -> int:
        """Return the sequence number of the last evaluated datagram."""
        return self.parts[-1][2] - 1

    def narrowed(self, start: int, end: int) -> Pair:
        """Return a copy of this sender/receiver pair that covers only the datagram numbers in
        [start, end).
        """
        cut = ((row, max(first, start), min(last, end)) for row, first, last in self.parts)
        parts = tuple(part for part in cut if part[1] < part[2])
        return replace(self, parts=parts, judged=sum(last - first for _, first, last in parts))


@dataclass(frozen=True, slots=True, kw_only=True)
class SilentSender:
    """A sender that did not send any of the datagrams scheduled in the evaluated time window.

    ``error`` is the kernel's error, if any.
    """

    stream: PlanStream
    sender: str
    error: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Selection:
    """The sender/receiver pairs and datagrams that were selected for evaluating an expectation.

    ``pairs`` is ordered by stream, sender and host, and each pair has at least one evaluated datagram.
    ``due`` and ``sent`` count the datagrams scheduled and actually sent in the time window, across all
    senders. ``hosts`` lists all hosts in plan order.
    """

    hosts: tuple[str, ...]
    pairs: tuple[Pair, ...]
    silent: tuple[SilentSender, ...]
    due: int
    sent: int


def select(
    history: History, subject: Subject, *, unasked: bool = False, with_unsent: bool = False
) -> Selection:
    """Select the sender/receiver pairs and the datagrams that an expectation evaluates.

    With ``unasked``, consider only datagrams sent while a host was not a member, regardless of which
    receivers the expectation selects. ``Audience.MEMBERS`` then means the hosts that are members of any of
    the streams at any time. ``with_unsent`` also evaluates the scheduled datagrams that were not sent.
    """
    pairs: list[Pair] = []
    silent: list[SilentSender] = []
    due_count = sent_count = 0
    for number in subject.streams:
        stream = history.plan.stream(number)
        wanted = due(stream, subject.from_s, min(subject.until_s, history.plan.duration_s))
        chooser = _ReceiverSelector(history, stream, subject, unasked=unasked)
        for sender in subject.senders:
            if sender not in stream.senders:
                continue
            flow = history.flow(number, sender)
            sent = intersect(wanted, flow.sent)
            due_count += size(wanted)
            sent_count += size(sent)
            if wanted and not sent:
                silent.append(_silent(stream, sender, wanted, flow))
            judged = subtract(wanted if with_unsent else sent, history.contested(number))
            pairs.extend(chooser.pairs_of(sender, flow, judged))
    return Selection(
        hosts=tuple(host.name for host in history.plan.hosts),
        pairs=tuple(pairs),
        silent=tuple(silent),
        due=due_count,
        sent=sent_count,
    )


def member_pairs(history: History, stream: PlanStream, until_s: float = math.inf) -> tuple[Pair, ...]:
    """Return the datagrams from each sender of a stream to each member, from the start of the run."""
    members = Subject(
        streams=(stream.number,),
        senders=stream.senders,
        audience=Audience.MEMBERS,
        names=(),
        from_s=0.0,
        until_s=until_s,
    )
    return select(history, members).pairs


def _silent(stream: PlanStream, sender: str, wanted: Spans, flow: Flow) -> SilentSender:
    errors = (error for start, end, error in flow.refused if intersect(normalise([(start, end)]), wanted))
    return SilentSender(stream=stream, sender=sender, error=next(errors, ""))


class _ReceiverSelector:
    """Selects the hosts to evaluate as receivers of one stream.

    Intermediate results that do not depend on the sender are cached.
    """

    def __init__(self, history: History, stream: PlanStream, subject: Subject, *, unasked: bool) -> None:
        self._history = history
        self._stream = stream
        self._audience = Audience.NON_MEMBERS if unasked else subject.audience
        self._hosts = tuple(_candidates(history.plan, subject))
        if subject.only is not None:
            only = frozenset(subject.only)
            self._hosts = tuple(host for host in self._hosts if host in only)
        if unasked and subject.audience is Audience.MEMBERS:
            members = history.members
            self._hosts = tuple(
                host for host in self._hosts if any(members.spans(n, host) for n in subject.streams)
            )
        self._watched = frozenset(stream.watchers) if stream.cast is Cast.MULTICAST else frozenset()
        self._found: dict[tuple[str, Spans], tuple[Spans, Spans]] = {}

    def pairs_of(self, sender: str, flow: Flow, judged: Spans) -> Iterator[Pair]:
        if not judged:
            return
        nothing = bytes(flow.count)
        for host in self._hosts:
            if host == sender:
                continue
            by_socket, by_interface = self._split(host, judged)
            if not by_socket and not by_interface:
                continue
            parts = [(flow.heard.get(host, nothing), start, end) for start, end in by_socket]
            parts += [(flow.flooded.get(host, nothing), start, end) for start, end in by_interface]
            if by_socket and by_interface:
                parts.sort(key=lambda part: part[1])
            judged_count = size(by_socket) + size(by_interface)
            yield Pair(
                stream=self._stream,
                sender=sender,
                receiver=host,
                parts=tuple(parts),
                judged=judged_count,
                overflow=flow.overflow.get(host),
            )

    def _split(self, host: str, judged: Spans) -> tuple[Spans, Spans]:
        """Split datagrams into two sets: those checked at the host's socket and those checked at the host's
        interface.
        """
        key = (host, judged)
        if key not in self._found:
            members = self._history.members
            number = self._stream.number
            steady = subtract(judged, members.changing(number, host))
            mine = intersect(steady, members.spans(number, host))
            others = subtract(steady, mine) if host in self._watched else ()
            match self._audience:
                case Audience.MEMBERS:
                    others = ()
                case Audience.NON_MEMBERS | Audience.ROUTER_PORTS:
                    mine = ()
                case Audience.NAMED:
                    left = intersect(others, since_leave(self._history, self._stream, host))
                    mine, others = normalise((*mine, *left)), subtract(others, left)
                case _:
                    assert_never(self._audience)
            self._found[key] = (mine, others)
        return self._found[key]


def since_leave(history: History, stream: PlanStream, host: str) -> Spans:
    """Return the datagrams that were scheduled after a host first left the stream's group."""
    left_s = history.members.left_s(stream.number, host)
    return () if left_s == math.inf else due(stream, left_s, math.inf)


def _candidates(plan: Plan, subject: Subject) -> Iterable[str]:
    match subject.audience:
        case Audience.MEMBERS | Audience.NON_MEMBERS:
            return (host.name for host in plan.nodes)
        case Audience.ROUTER_PORTS:
            return (host.name for host in plan.routers)
        case Audience.NAMED:
            named = frozenset(subject.names)
            return (host.name for host in plan.hosts if host.name in named)
        case _:
            assert_never(subject.audience)


@dataclass(frozen=True, slots=True, kw_only=True)
class Violation:
    """A sender/receiver pair whose deliveries contradict the expectation, and the first offending datagram.

    ``arrived`` is True if the datagram was delivered unexpectedly, and False if it was lost.
    """

    pair: Pair
    number: int
    arrived: bool
    what: str
    is_late: bool = False
    """Whether the offence is the datagram's delay or its order."""

    @property
    def at_s(self) -> float:
        """Return the scheduled send time of the offending datagram."""
        return self.pair.stream.sent_at(self.number)
