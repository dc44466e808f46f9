"""Tracks when each host is a member of each stream's multicast group, as ranges of datagram numbers.

Membership reflects what the host requested, regardless of the switches' tables. It starts with the plan's
initial receivers and follows the recorded joins and leaves.

A datagram that is scheduled while its receiver is joining or leaving is classed as ``changing``, and the
receiver counts as neither a member nor a non-member for that datagram. A join or leave lasts from its
scheduled time until it completes, plus a guard interval at both ends. A host that starts late joins shortly
before its start time, and counts as a member from its start time.
"""

import math
from collections.abc import Iterable

from _mcast.plan.types.model import Action, ActionKind, Cast, Plan, PlanStream
from .model import Membership
from .schedule import due, near
from .spans import Spans, normalise

INTERFACE_CHANGED = "interface changed"
"""The error of a ``Membership`` record for a socket that has joined on another interface than the current."""
_CHANGES = (ActionKind.JOIN, ActionKind.LEAVE)


class MembershipLog:
    """A log of when each node was a member of each stream's multicast group.

    A stream that the plan does not list starts without members.
    """

    def __init__(
        self, plan: Plan, streams: Iterable[PlanStream], records: Iterable[Membership], guard_s: float
    ) -> None:
        self._streams = {stream.number: stream for stream in streams}
        self._guard_s = guard_s
        self._starts = {host.name: host.starts_s for host in plan.hosts if host.starts_s}
        self._actions = [action for action in plan.actions if action.kind in _CHANGES]
        self._intervals: dict[tuple[int, str], tuple[tuple[float, float], ...]] = {}
        self._changing: dict[tuple[int, str], Spans] = {}
        self._spans: dict[tuple[int, str], Spans] = {}
        self._refused: dict[tuple[int, str], list[Membership]] = {}
        changes: dict[tuple[int, str], list[Membership]] = {}
        for record in records:
            if record.stream in self._streams:
                changes.setdefault((record.stream, record.node), []).append(record)
                if record.error:
                    self._refused[record.stream, record.node] = changes[record.stream, record.node]
        self._first = dict.fromkeys(self._streams, frozenset[str]())
        self._first.update((stream.number, frozenset(stream.receivers)) for stream in plan.streams)
        initial = [(stream.number, host) for stream in plan.streams for host in stream.receivers]
        for key in dict.fromkeys((*initial, *changes)):
            self._follow(key, changes.get(key, ()))
        for tool in plan.tools:  # a program may join on another interface than its node's default
            for interface, _ in tool.ports:
                if interface not in tool.parties:
                    joined = self.intervals(tool.number, plan.host(interface).owner)
                    self._intervals.setdefault((tool.number, interface), joined)

    def _follow(self, key: tuple[int, str], changes: Iterable[Membership]) -> None:
        stream = self._streams[key[0]]
        member = key[1] in self._first[stream.number]
        since_s = -math.inf
        intervals: list[tuple[float, float]] = []
        changing: list[tuple[int, int]] = []
        for change in sorted(changes, key=lambda record: record.at_s):
            if change.joined == member or stream.cast is Cast.UNICAST:
                continue
            if member:
                intervals.append((since_s, change.at_s))
            since_s, member = max(change.at_s, self._starts.get(key[1], 0.0)), change.joined
            began_s = self._wanted_s(change)
            changing += near(stream, began_s - self._guard_s, since_s + self._guard_s)
        if member:
            intervals.append((since_s, math.inf))
        self._intervals[key] = tuple(intervals)
        self._changing[key] = normalise(changing)
        self._spans[key] = normalise(span for start, end in intervals for span in _due_in(stream, start, end))

    def _wanted_s(self, change: Membership) -> float:
        """Return the time for which a join or leave was scheduled, which may be earlier than its
        actual time.
        """

        def asks_for_it(action: Action) -> bool:
            kind = ActionKind.JOIN if change.joined else ActionKind.LEAVE
            return (action.kind, action.target, action.stream) == (kind, change.node, change.stream)

        wanted = (action.at_s for action in self._actions if asks_for_it(action))
        return max((at_s for at_s in wanted if at_s <= change.at_s), default=change.at_s)

    def intervals(self, stream: int, node: str) -> tuple[tuple[float, float], ...]:
        """Return the half-open time intervals, in seconds, in which a node was a member of a stream.

        An interval without a start or an end has an infinite bound.
        """
        return self._intervals.get((stream, node), ())

    def is_member(self, stream: int, node: str, at_s: float) -> bool:
        """Return whether a node was a member of a stream at ``at_s``."""
        return any(start_s <= at_s < end_s for start_s, end_s in self.intervals(stream, node))

    def is_refused(self, stream: int, node: str, at_s: float) -> bool:
        """Return whether the kernel rejected the node's most recent join as of ``at_s``."""
        return self.join_error(stream, node, at_s) != ""

    def join_error(self, stream: int, node: str, at_s: float) -> str:
        """Return the error that keeps a node's join from working at ``at_s``, or an empty string."""
        before = [record for record in self._refused.get((stream, node), ()) if record.at_s <= at_s]
        return before[-1].error if before else ""

    def left_s(self, stream: int, node: str) -> float:
        """Return the time at which a node first left a stream's group, or infinity if it never left."""
        intervals = self.intervals(stream, node)
        return intervals[0][1] if intervals else math.inf

    def spans(self, stream: int, node: str) -> Spans:
        """Return the ranges of datagrams that were scheduled while the node was a member of the stream."""
        return self._spans.get((stream, node), ())

    def changing(self, stream: int, node: str) -> Spans:
        """Return the ranges of datagrams that were scheduled while the node was joining or
        leaving the group.
        """
        return self._changing.get((stream, node), ())


def _due_in(stream: PlanStream, start_s: float, end_s: float) -> Spans:
    return due(stream, max(start_s, stream.start_s), end_s)
