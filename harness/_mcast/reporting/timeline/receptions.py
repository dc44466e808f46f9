"""Condense the per-datagram delivery records into a few time intervals for each sender and group member."""

import re
from collections.abc import Iterable, Iterator

from _mcast.analysis.observations.cluster_startup import count_startup_messages
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.schedule import first_due
from _mcast.analysis.observations.spans import Spans, normalise, subtract
from _mcast.analysis.verdicts import pairs as judged
from _mcast.analysis.verdicts.model import Reception
from _mcast.analysis.verdicts.pairs import Part
from _mcast.plan.types.model import Cast, Plan, PlanStream
from _mcast.plan.workloads.probe_replies import all_reply_streams, unicast_stream_number
from .model import PairTimeline, ReceptionInterval

_LOST = re.compile(rb"\0+")
_MAX_GLITCH = 3
"""The maximum number of consecutive lost or received datagrams that counts as a brief glitch.

A longer sequence counts as a change in reception.
"""
_MIN_GLITCHES = 3
"""The minimum number of closely spaced glitches that are merged into an interval of partial reception.

A glitch is a short sequence of lost or received datagrams.
"""
_NEAR = 50
"""The threshold, in datagrams, for merging brief losses or recoveries into one interval.

Glitches that are fewer than this number of datagrams apart count as closely spaced.
"""
_MAX_SPANS = 24
"""The maximum number of reception intervals for a sender-receiver pair.

If a pair has more intervals, its reception is summarised more coarsely.
"""

_Run = tuple[int, int, Reception]
"""A range of datagrams with uniform reception, as a (start, exclusive end, reception) tuple."""


def pairs_of(history: History) -> tuple[PairTimeline, ...]:
    """Return the reception intervals for every pair of sender and group member.

    The pairs are ordered by stream, sender and receiving host.
    """
    return (*_stream_pairs(history), *_tool_pairs(history))


def stream_of(plan: Plan, pair: PairTimeline) -> PlanStream:
    """Return the stream that a sender-receiver pair belongs to."""
    streams = (*plan.streams, *all_reply_streams(plan))
    return next(
        stream for stream in streams if _names(plan, stream, pair.receiver) == (pair.stream, pair.group)
    )


def _names(plan: Plan, stream: PlanStream, receiver: str) -> tuple[str, str]:
    """Return a stream's display name and the destination address of its datagrams for a receiver."""
    if stream.cast is Cast.MULTICAST:
        return stream.name, str(stream.group)
    return f"{stream.name} (unicast)", str(plan.host(receiver).unicast_for(stream.group))


def _timeline(
    plan: Plan, stream: PlanStream, sender: str, receiver: str, spans: tuple[ReceptionInterval, ...]
) -> PairTimeline:
    name, group = _names(plan, stream, receiver)
    is_unicast = stream.cast is Cast.UNICAST
    return PairTimeline(
        stream=name, group=group, sender=sender, receiver=receiver, spans=spans, is_unicast=is_unicast
    )


def _tool_pairs(history: History) -> Iterator[PairTimeline]:
    """Yield the reception of probe tool replies for each sender-receiver pair."""
    plan = history.plan
    known_s = min(plan.duration_s, history.known_until_s)
    for stream in all_reply_streams(plan):
        tool = next(
            candidate
            for candidate in plan.tools
            if stream.number in {candidate.number, unicast_stream_number(candidate.number)}
        )
        settled = first_due(stream, known_s - tool.period_s - tool.uneven_s)
        for sender in stream.senders:
            flow = history.flow(stream.number, sender)
            for receiver in stream.receivers:
                requests = _requests(history, tool.number, stream, receiver, sender)
                if early := count_startup_messages(history, tool.number, sender, receiver):
                    requests = subtract(requests, ((1, early + 1),))
                row = flow.heard.get(receiver, bytes(flow.count))
                parts = [
                    (row, first - 1, min(end - 1, settled)) for first, end in requests if first <= settled
                ]
                if receiver != sender and parts:
                    yield _timeline(plan, stream, sender, receiver, _spans(stream, parts))


def _requests(history: History, tool: int, stream: PlanStream, receiver: str, sender: str) -> Spans:
    """Return the sequence numbers of the requests that a probe tool sent from a host, starting at 1.

    An installed tool reports only the number of requests, so the sequence numbers are derived from that
    count.
    """
    if requests := history.tools.requests(tool, receiver, sender):
        return requests
    reception = history.tools.heard(tool, receiver, stream.cast.value).get(sender)
    figures = None if reception is None else reception.figures
    return () if figures is None else normalise([(1, figures.sent + 1)])


def _stream_pairs(history: History) -> Iterator[PairTimeline]:
    plan = history.plan
    for stream in plan.streams:
        known: dict[tuple[tuple[bytes, int, int], ...], tuple[ReceptionInterval, ...]] = {}
        for pair in judged.member_pairs(history, stream, history.known_until_s):
            key = tuple((bytes(row[start:end]), start, end) for row, start, end in pair.parts)
            if (spans := known.get(key)) is None:
                spans = known[key] = _spans(stream, pair.parts)
            yield _timeline(plan, stream, pair.sender, pair.receiver, spans)


def _spans(stream: PlanStream, parts: Iterable[Part]) -> tuple[ReceptionInterval, ...]:
    runs = _smoothed(_runs(parts))
    spans = []
    for index, (start, end, reception) in enumerate(runs):
        until = runs[index + 1][0] if index + 1 < len(runs) else end
        spans.append(
            ReceptionInterval(
                from_s=stream.sent_at(start), until_s=stream.sent_at(until), reception=reception
            )
        )
    return tuple(spans)


def _runs(parts: Iterable[Part]) -> tuple[_Run, ...]:
    """Return the sequences of consecutive datagrams that were either all received or all lost."""
    runs: list[_Run] = []
    for row, start, end in parts:
        at = start
        for lost in (*_LOST.finditer(row, start, end), None):
            first, until = (end, end) if lost is None else lost.span()
            for run in ((at, first, Reception.ALL), (first, until, Reception.NOTHING)):
                if run[0] >= run[1]:
                    continue
                if runs and runs[-1][2] is run[2]:
                    runs[-1] = (runs[-1][0], run[1], run[2])
                else:
                    runs.append(run)
            at = until
    return tuple(runs)


def _smoothed(runs: tuple[_Run, ...]) -> tuple[_Run, ...]:
    """Merge sequences of isolated datagram losses into intervals of partial reception."""
    near, found = _NEAR, runs
    while len(found) > 1:
        found = _chained(runs, near)
        if len(found) <= _MAX_SPANS or near > runs[-1][1]:
            return found
        near *= 2
    return found


def _chained(runs: tuple[_Run, ...], near: int) -> tuple[_Run, ...]:
    found: list[_Run] = []
    chain: list[_Run] = []
    for run in (*runs, None):
        if run is not None and run[1] - run[0] < near:
            chain.append(run)
            continue
        glitches = sum(end - start <= _MAX_GLITCH for start, end, _ in chain)
        if glitches >= _MIN_GLITCHES:
            found.append((chain[0][0], chain[-1][1], Reception.SOME))
        else:
            found += chain
        chain = []
        if run is not None:
            found.append(run)
    return tuple(found)
