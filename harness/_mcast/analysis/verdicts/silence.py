"""Evaluation of the longest period in which a receiver got no datagrams from any sender.

A datagram counts at its scheduled send time plus its measured delay. All senders of a stream send
simultaneously, so a stream with a period of one second has one-second gaps even without loss. A gap ends when
the time window or the stream ends, or when the receiver leaves the group. Datagrams that were never sent also
cause gaps, but the transit time of the stream's first datagram does not.
"""

import math
from bisect import bisect_left
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import compress, pairwise

from _mcast.plan.types.model import UNBOUNDED, Audience, Cast, ExpectSilence, PlanStream, Subject
from _mcast.plan.workloads.transit import longest_transit_s
from ..observations.history import History
from ..observations.schedule import first_due
from ..observations.spans import Spans, intersect, normalise, subtract
from . import phrases
from .delivery import LATE
from .finding import Finding, compose, describe_unevaluated_hosts, finding_without_data
from .host_load import describe_resolution, longest_delay_s
from .pairs import Pair, Selection, Violation, select, since_leave

_ROUNDING_S = 1e-6
_TICKS = 1_000_000
"""The number of microseconds in a second.

Times are counted in microseconds so that time intervals can be stored as integer ranges.
"""

_Arrival = tuple[int, int]
"""The arrival time and the scheduled send time of a datagram, in microseconds."""
ReceptionKey = tuple[str, Cast, str, str]
"""Identifies the datagrams of one stream at one receiver: stream name, addressing mode, group and receiver.

Senders that start later have a separate stream in the plan, but share the same key.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Silence:
    """An interval in which a receiver got no datagrams."""

    key: ReceptionKey
    from_s: float
    until_s: float
    sent_s: tuple[float, float]
    """The scheduled send times of the datagrams before and after the gap, or else the ends of the gap."""

    @property
    def length_s(self) -> float:
        return self.until_s - self.from_s

    @property
    def receiver(self) -> str:
        return self.key[3]


def evaluate_silence(history: History, expectation: ExpectSilence) -> Finding:
    """Check that each receiver's longest period without datagrams is within the expected bounds."""
    until_s = expectation.subject.until_s
    if not history.is_real_time:
        return _evaluate(history, expectation, history.resolution_s)
    finding = _evaluate(history, expectation, history.resolution_s + longest_delay_s(history, until_s))
    # A smaller change of the delay can come from the test host, but also from a link.
    may_delay = longest_transit_s(history.plan) or history.plan.linux_hosts or history.plan.real_ports
    if may_delay and _evaluate(history, expectation, history.guard_s).status is not finding.status:
        return replace(finding, doubt=describe_resolution(history, until_s))
    return finding


def _evaluate(history: History, expectation: ExpectSilence, resolution_s: float) -> Finding:
    """Evaluate an expectation, ignoring the changes of the delay that do not exceed ``resolution_s``."""
    subject = expectation.subject
    least_s, most_s = expectation.at_least_s, expectation.at_most_s
    expected = f"{_bounds(least_s, most_s)} {phrases.window(subject.from_s, subject.until_s)}"
    selection = select(history, subject)
    if nothing := finding_without_data(selection, subject, expected, demands=False):
        return nothing
    pairs = _by_reception(selection)
    if selection.sent < selection.due:  # a receiver has no pair if none of its senders has sent anything
        for key, unsent in _by_reception(select(history, subject, with_unsent=True)).items():
            pairs.setdefault(key, unsent)
    longest = [_longest_silence(history, subject, key, own, resolution_s) for key, own in pairs.items()]
    too_long = [gap for gap in longest if gap.length_s > most_s + _ROUNDING_S]
    too_short = [gap for gap in longest if gap.length_s < least_s - _ROUNDING_S]
    violations = [_violation(violation, pairs[violation.key], arrived=False) for violation in too_long]
    violations += [_violation(violation, pairs[violation.key], arrived=True) for violation in too_short]
    finding = compose(
        selection,
        violations,
        expected=expected,
        got=_got(longest, too_long, too_short),
        rests_on_absence=least_s > 0,
        unjudged=describe_unevaluated_hosts(selection, subject, demands=False),
    )
    return replace(finding, conclusion=_conclusion(too_long, too_short)) if violations else finding


def _by_reception(selection: Selection) -> dict[ReceptionKey, list[Pair]]:
    pairs: dict[ReceptionKey, list[Pair]] = {}
    for pair in selection.pairs:
        stream = pair.stream
        key = (stream.name, stream.cast, str(stream.group), pair.receiver)
        pairs.setdefault(key, []).append(pair)
    return pairs


def _conclusion(too_long: Sequence[_Silence], too_short: Sequence[_Silence]) -> str:
    hosts = phrases.listed(silence.receiver for silence in too_long or too_short)
    if not too_long:
        return f"The longest gap in traffic to {hosts} is shorter than expected."
    longest_s = max(silence.length_s for silence in too_long)
    return (
        f"Traffic to {hosts} is interrupted for too long; the longest gap lasts {phrases.elapsed(longest_s)}."
    )


def _bounds(least_s: float, most_s: float) -> str:
    least, most = phrases.format_time(least_s), phrases.format_time(most_s)
    if most_s >= UNBOUNDED:
        return f"each receiver has a gap in traffic of at least {least}"
    if least_s:
        return f"the longest gap in traffic at each receiver is between {least} and {most}"
    return f"no receiver has a gap in traffic longer than {most}"


def _got(longest: Sequence[_Silence], too_long: Sequence[_Silence], too_short: Sequence[_Silence]) -> str:
    wrong = too_long or too_short
    pick = min if wrong is too_short and too_short else max
    worst = pick(wrong or longest, key=lambda gap: gap.length_s)
    many = len(dict.fromkeys(gap.receiver for gap in wrong))
    total = phrases.count(len({gap.receiver for gap in longest}), "receiver")
    failed = f"{many} of {total} failed; " if wrong else ""
    silence = f"{worst.receiver} received nothing for {phrases.format_time(worst.length_s)}"
    return f"{failed}{silence}, {phrases.window(worst.from_s, worst.until_s)}"


def _longest_silence(
    history: History, subject: Subject, key: ReceptionKey, pairs: Sequence[Pair], resolution_s: float
) -> _Silence:
    """Return the first of the longest intervals in which a receiver got no datagrams."""
    streams = tuple({pair.stream.number: pair.stream for pair in pairs}.values())
    arrivals: set[_Arrival] = set()
    for stream in streams:
        arrivals.update(_arrivals(history, subject, stream, key[3], _ticks(resolution_s)))
    ordered = sorted(arrivals)
    gaps: list[tuple[_Arrival, _Arrival]] = []
    for start, end in _listening_spans(history, subject, streams, key[3]):
        within = ordered[bisect_left(ordered, (start,)) : bisect_left(ordered, (end,))]
        first = (start, start)
        if within and not _has_sent_before(history, pairs, start / _TICKS):
            arrived, sent = within[0]
            first = (start + arrived - max(sent, start), start)
        gaps.append(max(pairwise((first, *within, (end, end))), key=_length))
    before, after = max(gaps, key=_length)
    sent_s = (before[1] / _TICKS, after[1] / _TICKS)
    return _Silence(key=key, from_s=before[0] / _TICKS, until_s=after[0] / _TICKS, sent_s=sent_s)


def _length(gap: tuple[_Arrival, _Arrival]) -> int:
    return gap[1][0] - gap[0][0]


def _has_sent_before(history: History, pairs: Sequence[Pair], at_s: float) -> bool:
    for pair in pairs:
        sent = history.flow(pair.stream.number, pair.sender).sent
        if sent and sent[0][0] < first_due(pair.stream, at_s):
            return True
    return False


def _arrivals(
    history: History, subject: Subject, stream: PlanStream, receiver: str, resolution: int
) -> Iterator[_Arrival]:
    """Yield the datagrams that the receiver got from any sender."""
    undelayed, size = 0, 0
    for sender in subject.senders:
        if sender not in stream.senders or sender == receiver:
            continue
        flow = history.flow(stream.number, sender)
        size = flow.count
        received = int.from_bytes(flow.heard.get(receiver, b""), "little")
        if subject.audience is not Audience.MEMBERS:
            flooded = flow.flooded.get(receiver, b"")
            if subject.audience is Audience.NAMED and (left := since_leave(history, stream, receiver)):
                flooded = flooded[: left[0][0]]
            received |= int.from_bytes(flooded, "little")
        delays, delay = flow.delays_us.get(receiver), 0
        if delays is None or max(delays) <= resolution:
            undelayed |= received
            continue
        for number in compress(range(size), received.to_bytes(size, "little")):
            if abs(delays[number] - delay) > resolution:
                delay = delays[number]
            sent = _ticks(stream.sent_at(number))
            yield sent + delay, sent
    first = first_due(stream, subject.from_s)
    for number in compress(range(first, size), undelayed.to_bytes(size, "little")[first:]):
        sent = _ticks(stream.sent_at(number))
        yield sent, sent


def _listening_spans(
    history: History, subject: Subject, streams: Sequence[PlanStream], receiver: str
) -> Spans:
    """Return the time intervals in which a receiver is checked for gaps in reception.

    Each interval starts at the scheduled send time of its first datagram.
    """
    until_s = min(subject.until_s, history.plan.duration_s, max(stream.stop_s for stream in streams))
    whole = _from_first(streams, subject.from_s, until_s)
    if streams[0].cast is Cast.UNICAST or subject.audience in {Audience.NAMED, Audience.ROUTER_PORTS}:
        return whole
    intervals = history.members.intervals(streams[0].number, receiver)
    member = normalise(
        span
        for start_s, end_s in intervals
        for span in _from_first(streams, max(start_s, subject.from_s), min(end_s, until_s))
    )
    return intersect(whole, member) if subject.audience is Audience.MEMBERS else subtract(whole, member)


def _from_first(streams: Sequence[PlanStream], from_s: float, until_s: float) -> Spans:
    first_s = min(stream.sent_at(first_due(stream, from_s)) for stream in streams)
    return normalise([(_ticks(first_s), _ticks(until_s))])


def _ticks(at_s: float) -> int:
    return round(at_s * _TICKS)


def _violation(silence: _Silence, pairs: Sequence[Pair], *, arrived: bool) -> Violation:
    """Return a violation for the first datagram that should have ended a gap in reception.

    With ``arrived``, use the datagram that actually ended the gap.
    """
    found: list[tuple[float, int, Pair]] = []
    for pair in pairs:
        stream = pair.stream
        start, end = (first_due(stream, sent_s) for sent_s in silence.sent_s)
        judged = pair.narrowed(end, end + 1) if arrived else pair.narrowed(start, end)
        number = judged.first_received() if arrived else judged.first_missing()
        if number is not None:
            found.append((stream.sent_at(number), number, pair))
    if not arrived and (
        late := _late_datagram(silence, pairs, min((entry[0] for entry in found), default=math.inf))
    ):
        return late
    description = "received" if arrived else "lost"
    _, number, pair = min(
        found, key=lambda entry: entry[0], default=(0.0, pairs[0].first_evaluated(), pairs[0])
    )
    return Violation(pair=pair, number=number, arrived=arrived, what=description)


def _late_datagram(silence: _Silence, pairs: Sequence[Pair], lost_s: float) -> Violation | None:
    """Return a violation for a datagram that was in transit for most of a gap, or None if there is none.

    ``lost_s`` is the time of the first datagram that was lost in the gap.
    """
    middle_s = (silence.from_s + silence.until_s) / 2
    for pair in pairs:
        start = first_due(pair.stream, silence.sent_s[0] + _ROUNDING_S)
        number = pair.narrowed(start, first_due(pair.stream, min(middle_s, lost_s))).first_received()
        if number is not None:
            return Violation(pair=pair, number=number, arrived=False, what=LATE, is_late=True)
    return None
