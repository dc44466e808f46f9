"""Detection of datagram delivery counts that differ between two runs, per stream, sender and host.

A datagram reaches a host's socket or, if the host has not joined, only its interface. It arrives once, never,
or more than once. Only datagrams sent in both runs are compared. The counts for each stream, sender and host
are stored in a byte string. Nearly all of these strings are equal in both runs, which takes only a single
bytes comparison to confirm.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from _mcast.plan.types.model import Plan, PlanStream
from ..observations.flows import Flow
from ..observations.history import History
from ..observations.schedule import due
from ..observations.spans import Spans, intersect, size, subtract
from .series import Span

_ONCE_OR_MORE = bytes(min(number, 1) for number in range(256))
_TIMES = bytes(min(number, 2) for number in range(256))
_DIFFERENT = re.compile(rb"[^\0]+")


@dataclass(frozen=True, slots=True, kw_only=True)
class UnequalRows:
    """The differing delivery counts of one sender's datagrams at one host in two runs.

    ``by_socket`` is True for socket deliveries and False for datagrams flooded to the interface. ``sent``
    contains the datagrams sent in both runs.
    """

    stream: PlanStream
    sender: str
    host: str
    by_socket: bool
    left: bytes
    right: bytes
    sent: Spans

    def differing(self, *, once: bool) -> tuple[tuple[int, int], ...]:
        """Return the ranges of datagrams whose delivery counts differ between the two runs.

        If ``once`` is true, duplicate deliveries are ignored.
        """
        table = _ONCE_OR_MORE if once else _TIMES
        ours, theirs = self.left.translate(table), self.right.translate(table)
        width = len(ours)
        unlike = int.from_bytes(ours, "big") ^ int.from_bytes(theirs, "big")
        runs = tuple((m.start(), m.end()) for m in _DIFFERENT.finditer(unlike.to_bytes(width, "big")))
        return intersect(runs, self.sent)

    def spans(self, *, once: bool) -> tuple[Span, ...]:
        """Return the time spans in which the deliveries of the two runs differ.

        Each span lasts from the scheduled send time of its first datagram to the scheduled send time of its
        last datagram.
        """
        return tuple(
            Span(from_s=self.stream.sent_at(first), until_s=self.stream.sent_at(end - 1))
            for first, end in self.differing(once=once)
        )

    def missing(self, row: bytes) -> int:
        """Count the datagrams that both runs sent but that the delivery counts in ``row`` show as lost."""
        return sum(row.count(0, first, end) for first, end in self.sent)


def unequal_rows(plan: Plan, left: History, right: History, until_s: float) -> Iterator[UnequalRows]:
    """Yield the delivery counts of each sender/host pair whose deliveries differ between two runs."""
    for stream in plan.streams:
        known = due(stream, 0.0, until_s)
        for sender in stream.senders:
            ours, theirs = left.flow(stream.number, sender), right.flow(stream.number, sender)
            sent = intersect(known, intersect(ours.sent, theirs.sent))
            yield from _of_flow(plan, stream, sender, ours, theirs, sent)


def _of_flow(
    plan: Plan, stream: PlanStream, sender: str, left: Flow, right: Flow, sent: Spans
) -> Iterator[UnequalRows]:
    nothing = bytes(left.count)
    for by_socket in (True, False):
        ours = left.heard if by_socket else left.flooded
        theirs = right.heard if by_socket else right.flooded
        for host in plan.hosts:
            if host.name not in ours and host.name not in theirs:
                continue
            mine, other = ours.get(host.name, nothing), theirs.get(host.name, nothing)
            if mine != other:
                yield UnequalRows(
                    stream=stream,
                    sender=sender,
                    host=host.name,
                    by_socket=by_socket,
                    left=bytes(mine),
                    right=bytes(other),
                    sent=sent,
                )


def sent_by_one(
    plan: Plan, left: History, right: History, until_s: float
) -> Iterator[tuple[PlanStream, str, bool, Spans]]:
    """Yield the datagrams that were sent in only one of the two runs.

    Each item contains the stream, the sender, a flag that is true if the left run sent the datagrams, and the
    ranges of datagram numbers.
    """
    for stream in plan.streams:
        known = due(stream, 0.0, until_s)
        for sender in stream.senders:
            ours, theirs = left.flow(stream.number, sender).sent, right.flow(stream.number, sender).sent
            for by_left, more, less in ((True, ours, theirs), (False, theirs, ours)):
                alone = intersect(known, subtract(more, less))
                if size(alone):
                    yield stream, sender, by_left, alone
