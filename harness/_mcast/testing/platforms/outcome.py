"""Summarise the behaviour observed in a platform test, such as ``dies at 260 s`` or ``router ports``.

The summary is derived only from the plan and the records of a run. Effects that last only a few seconds are
omitted, and sender-receiver pairs with the same reception are reported once.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Igmp, Record
from _mcast.plan.types.model import ActionKind, PeerKind, Plan, PlanStream

TOLERANCE_S = 15.0
"""The time resolution of a platform test summary, in seconds.

Shorter intervals are ignored, and changes that are closer together count as simultaneous, because hosts
answer queries after a random delay.
"""
_ALMOST_ALL, _ALMOST_NONE = 0.98, 0.02


@dataclass(frozen=True, slots=True, kw_only=True)
class Interval:
    """An interval [from_s, until_s) in which either everything or nothing was received."""

    heard: bool
    from_s: float
    until_s: float


def columns(situation: str, plan: Plan, records: tuple[Record, ...]) -> tuple[str, ...]:
    """Summarise the run of a platform test case, with one string for each of its columns in the results
    table.
    """
    history = History(records, plan)
    if situation == "groups":
        return tuple(_receivers(history, stream) for stream in plan.streams if stream.name != "registered")
    return (_delivery(history, plan, _last_query_s(plan, records)),)


def _last_query_s(plan: Plan, records: Iterable[Record]) -> float | None:
    """Return the time of the last query sent before the timeline stops the querier.

    Return None if the timeline does not stop a querier.
    """
    stops = [action.at_s for action in plan.actions if action.kind is ActionKind.STOP_QUERIER]
    if not stops:
        return None
    query_times = (
        record.at_s
        for record in records
        if isinstance(record, Igmp) and record.what == "query" and record.at_s <= stops[0]
    )
    return max(query_times, default=stops[0])


def _delivery(history: History, plan: Plan, last_query_s: float | None) -> str:
    """Describe reception between members on the same switch and across switches, and any flooding."""
    (stream,) = plan.streams
    switch_of = {host.name: host.switch for host in plan.nodes}
    same: list[tuple[Interval, ...]] = []
    across: list[tuple[Interval, ...]] = []
    for sender in stream.senders:
        for receiver in stream.receivers:
            if receiver != sender:
                row = history.flow(stream.number, sender).heard.get(receiver)
                pairs = same if switch_of[sender] == switch_of[receiver] else across
                pairs.append(tuple(_intervals(stream, row)))
    phrases = [_pairs_in_words(same, last_query_s)]
    if across:
        beyond = _pairs_in_words(across, last_query_s)
        phrases = phrases if beyond == phrases[0] else [f"same switch {phrases[0]}", f"across {beyond}"]
    return "; ".join((*phrases, *_flooding(history, plan, stream)))


def _intervals(stream: PlanStream, row: bytearray | None) -> Iterator[Interval]:
    """Convert the per-datagram delivery counts of a sender-receiver pair to intervals of
    reception and loss.
    """
    count = stream.sequence_at(stream.stop_s)
    short = TOLERANCE_S / stream.period_s
    received = [row is not None and row[number] > 0 for number in range(count)]
    began, number = 0, 0
    while number < count:
        lasts = next((n for n in range(number, count) if received[n] != received[began]), count)
        back = next((n for n in range(lasts, count) if received[n] == received[began]), count)
        if lasts < count and back - lasts < short and back < count:
            number = back
            continue
        if lasts - began >= short or (began, lasts) == (0, count):
            yield Interval(heard=received[began], from_s=stream.sent_at(began), until_s=stream.sent_at(lasts))
        began = number = lasts


def _pairs_in_words(pairs: list[tuple[Interval, ...]], last_query_s: float | None) -> str:
    """Describe the reception of sender-receiver pairs in words.

    Pairs whose reception changed at about the same times share one phrase.
    """
    groups: list[list[tuple[Interval, ...]]] = []
    for intervals in pairs:
        alike = next((group for group in groups if _alike(group[0], intervals)), None)
        if alike is None:
            groups.append([intervals])
        else:
            alike.append(intervals)
    first_to_change = (min(group, key=lambda pair: pair[0].until_s) for group in groups)
    return " or ".join(dict.fromkeys(_pair_in_words(pair, last_query_s) for pair in first_to_change))


def _alike(first: tuple[Interval, ...], other: tuple[Interval, ...]) -> bool:
    return len(first) == len(other) and all(
        a.heard == b.heard and abs(a.from_s - b.from_s) <= TOLERANCE_S
        for a, b in zip(first, other, strict=True)
    )


def _pair_in_words(intervals: tuple[Interval, ...], last_query_s: float | None) -> str:
    match intervals:
        case (Interval(heard=True),):
            return "works"
        case (Interval(heard=False),):
            return "nothing"
        case (Interval(heard=True, until_s=until_s), Interval()):
            return f"dies {_format_time(until_s, last_query_s)}"
        case (Interval(heard=False, until_s=until_s), Interval()):
            return f"nothing until {_rounded(until_s)}"
        case _:
            gaps = [interval for interval in intervals if not interval.heard]
            lengths = ", ".join(_rounded(gap.until_s - gap.from_s) for gap in gaps)
            return f"{'works' if intervals[0].heard else 'nothing at first'}, gaps of {lengths}"


def _format_time(at_s: float, last_query_s: float | None) -> str:
    if last_query_s is None:
        return f"at {_rounded(at_s)}"
    return f"{_rounded(at_s - last_query_s)} after the last query"


def _rounded(seconds: float) -> str:
    """Format a time, rounded to the nearest 10 s.

    The timing of host reports varies by several seconds, so more precision would be misleading.
    """
    return f"{round(seconds, -1):.0f} s"


def _flooding(history: History, plan: Plan, stream: PlanStream) -> Iterator[str]:
    """Describe flooding to non-members, based on the first and last tenth of the stream."""
    guests = [host.name for host in plan.nodes if host.name not in stream.receivers]
    shares = [_flooded(history, stream, guest) for guest in guests]
    if all(last >= _ALMOST_ALL and first >= _ALMOST_ALL for first, last in shares):
        yield "floods"
    elif any(last > _ALMOST_NONE for _, last in shares):
        yield "floods eventually"
    elif any(first > _ALMOST_NONE for first, _ in shares):
        yield "floods at first"


def _flooded(history: History, stream: PlanStream, guest: str) -> tuple[float, float]:
    rows = [history.flow(stream.number, sender).flooded.get(guest) for sender in stream.senders]
    tenth = max(1, stream.sequence_at(stream.stop_s) // 10)
    total = tenth * len(rows)
    first = sum(tenth - row[:tenth].count(0) for row in rows if row is not None)
    last = sum(tenth - row[-tenth:].count(0) for row in rows if row is not None)
    return first / total, last / total


def _receivers(history: History, stream: PlanStream) -> str:
    """Describe which hosts received the datagrams of a group without members."""
    (sender,) = stream.senders
    flow = history.flow(stream.number, sender)
    reached = {
        host.name
        for host in history.plan.hosts
        if (row := flow.flooded.get(host.name)) is not None and row.count(0) <= _ALMOST_NONE * len(row)
    }
    routers = {host.name for host in history.plan.hosts if host.kind is PeerKind.ROUTER}
    nodes = {host.name for host in history.plan.nodes} - {sender}
    members = {name for other_stream in history.plan.streams for name in other_stream.receivers}
    if nodes <= reached:
        return "all nodes"
    phrases = []
    if members & reached:
        phrases.append("members of the other group")
    if routers & reached:
        phrases.append("router ports")
    return " and ".join(phrases) or "no hosts"
