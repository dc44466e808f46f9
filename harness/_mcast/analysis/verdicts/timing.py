"""Evaluation of when delivery stops and when it resumes.

Delivery from a sender to a receiver stops after the scheduled time of the last datagram received, and no
later than the scheduled time of the next evaluated datagram, which was lost. Nothing was sent in between, so
the stop cannot be located more precisely. This interval must overlap the expected time range. Every datagram
before the stop must arrive, and no datagram may arrive after the stop.
"""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace

from _mcast.plan.types.model import ExpectHeal, ExpectStop
from ..observations.history import History
from ..observations.schedule import first_due
from . import phrases
from .delivery import lost
from .finding import Finding, compose, describe_unevaluated_hosts, finding_without_data
from .pairs import Pair, Selection, Violation, select

_SAME_S = 1e-9
_NEVER = "never arrived"
_STILL = "still arriving at the end"
_GAP = "interrupted before the stop"
_LATE = "stopped late"
_EARLY = "stopped early"
_KINDS = {
    _NEVER: "received nothing",
    _STILL: "never stopped",
    _GAP: "lost datagrams before stopping",
    _LATE: "stopped late",
    _EARLY: "stopped early",
}
"""Maps each way in which a delivery stop can violate the expectation to a descriptive phrase, in display
order.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Stop:
    """The time interval in which delivery from a sender to a receiver stopped.

    Delivery stopped after ``heard_s`` and no later than ``missed_s``.
    """

    heard_s: float
    missed_s: float


def evaluate_stop(history: History, expectation: ExpectStop) -> Finding:
    """Check that delivery for each sender/receiver pair is lossless, then stops within the expected time
    range and does not resume.
    """
    subject = expectation.subject
    between = f"{phrases.format_time(expectation.earliest_s)} and {phrases.format_time(expectation.latest_s)}"
    expected = f"all datagrams arrive until delivery stops between {between}"
    selection = select(history, subject)
    if nothing := finding_without_data(selection, subject, expected, demands=True):
        return nothing
    stops: list[_Stop] = []
    violations: list[Violation] = []
    for pair in selection.pairs:
        found = _stop_of(pair, expectation)
        if isinstance(found, _Stop):
            stops.append(found)
        else:
            violations.append(found)
    return compose(
        selection,
        violations,
        expected=expected,
        got=_got_stop(stops, violations),
        rests_on_absence=True,
        unjudged=describe_unevaluated_hosts(selection, subject, demands=True),
    )


def _stop_of(pair: Pair, expectation: ExpectStop) -> _Stop | Violation:
    due_s = pair.stream.sent_at
    last, gap = pair.last_received(), pair.first_missing()
    if last is None:
        return Violation(pair=pair, number=pair.first_evaluated(), arrived=False, what=_NEVER)
    if gap is None:
        return Violation(pair=pair, number=_first_late(pair, expectation, last), arrived=True, what=_STILL)
    if gap < last:
        return Violation(pair=pair, number=gap, arrived=False, what=_GAP)
    if due_s(last) > expectation.latest_s + _SAME_S:
        return Violation(pair=pair, number=_first_late(pair, expectation, last), arrived=True, what=_LATE)
    if due_s(gap) < expectation.earliest_s - _SAME_S:
        return Violation(pair=pair, number=gap, arrived=False, what=_EARLY)
    return _Stop(heard_s=due_s(last), missed_s=due_s(gap))


def _first_late(pair: Pair, expectation: ExpectStop, last: int) -> int:
    """Return the number of the first datagram that was received after the expected stop time.

    Return ``last`` if no such datagram was received.
    """
    late = pair.narrowed(
        first_due(pair.stream, expectation.latest_s + 2 * _SAME_S), last + 1
    ).first_received()
    return last if late is None else late


def _got_stop(stops: Sequence[_Stop], violations: Sequence[Violation]) -> str:
    total = phrases.count(len(stops) + len(violations), "pair")
    seen = ""
    if stops:
        first, last = min(stop.heard_s for stop in stops), max(stop.missed_s for stop in stops)
        seen = f"stopped between {phrases.format_time(first)} and {phrases.format_time(last)}"
    if not violations:
        return f"{total} {seen}"
    kinds = Counter(violation.what for violation in violations)
    parts = [f"{kinds[kind]} {description}" for kind, description in _KINDS.items() if kinds[kind]]
    extremes = [
        phrases.format_time(_stop_time_s(violation))
        for violation in violations
        if violation.what in {_LATE, _EARLY}
    ]
    first_stop = f" (the first pair at {extremes[0]})" if extremes else ""
    rest = f"; {phrases.count(len(stops), 'pair')} {seen}" if seen else ""
    return f"{len(violations)} of {total} failed: {', '.join(parts)}{first_stop}{rest}"


def _stop_time_s(violation: Violation) -> float:
    """Return the time at which delivery stopped for a violation.

    For a late stop, this is the scheduled time of the last datagram received. For an early stop, it is the
    scheduled time of the first datagram lost.
    """
    number = violation.pair.last_received() if violation.arrived else violation.number
    return violation.pair.stream.sent_at(number or 0)


def evaluate_recovery(history: History, expectation: ExpectHeal) -> Finding:
    """Check that every receiver gets all datagrams that are scheduled from the recovery deadline ``by_s``
    onwards.
    """
    by_s = max(expectation.by_s, expectation.subject.from_s)
    subject = replace(expectation.subject, from_s=by_s)
    expected = f"all datagrams arrive {phrases.window(by_s, subject.until_s)}"
    selection = select(history, subject)
    if nothing := finding_without_data(selection, subject, expected, demands=True):
        return nothing
    violations = [lost(pair) for pair in selection.pairs if pair.first_missing() is not None]
    since_s = min(expectation.since_s, by_s)
    whole = select(history, replace(subject, from_s=since_s))
    return compose(
        selection,
        violations,
        expected=expected,
        got=_got_heal(selection, whole, violations, since_s),
        rests_on_absence=False,
        unjudged=describe_unevaluated_hosts(selection, subject, demands=True),
    )


def _got_heal(selection: Selection, whole: Selection, violations: Sequence[Violation], since_s: float) -> str:
    total = phrases.count(len(selection.pairs), "pair")
    if violations:
        ends = [_recovered_s(violation.pair) for violation in violations]
        later = [at_s for at_s in ends if at_s is not None]
        parts = (
            [f"{len(later)} recovered late (the last at {phrases.format_time(max(later))})"] if later else []
        )
        if len(later) < len(ends):
            parts.append(f"{len(ends) - len(later)} did not recover")
        return f"{len(violations)} of {total} failed: {', '.join(parts)}"
    healed = [at_s for pair in whole.pairs if (at_s := _recovered_s(pair)) is not None]
    broken = [pair for pair in whole.pairs if pair.first_missing() is not None]
    if not broken:
        since = phrases.format_time(since_s)
        return f"{total} received all datagrams from {since} onwards, so no recovery was needed"
    last = phrases.format_time(max(healed))
    return f"{total} received all datagrams; {len(broken)} recovered from an outage, the last at {last}"


def _recovered_s(pair: Pair) -> float | None:
    """Return the scheduled send time from which all further datagrams were received.

    Return None if the last datagram was lost.
    """
    last_lost = pair.last_missing()
    if last_lost is None:
        return pair.stream.sent_at(pair.first_evaluated())
    after = pair.narrowed(last_lost + 1, pair.last_evaluated() + 1)
    return pair.stream.sent_at(after.first_evaluated()) if after.parts else None
