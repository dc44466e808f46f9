"""Builds the sentence that summarises why a delivery expectation failed."""

from collections.abc import Sequence
from enum import Enum, auto

from . import phrases
from .pairs import Pair, Selection
lazy from .pairs import Violation


class _Pattern(Enum):
    """The pattern of datagram losses between a sender and a receiver within the evaluated time window."""

    STOPS = auto()
    """Datagrams arrive at first, and all later datagrams are lost."""
    OUTAGE = auto()
    """Datagrams are lost during one continuous period, which may cover the whole evaluated time window.

    This excludes the case in which delivery starts normally and then stops permanently.
    """
    INTERMITTENT = auto()


def delivery_conclusion(selection: Selection, violations: Sequence[Violation]) -> str:
    """Summarise a failed delivery expectation in terms of lost or unexpectedly delivered datagrams.

    The summary covers only the stream with the earliest violation.
    """
    first = min(violations, key=lambda violation: violation.at_s)
    stream = first.pair.stream
    pairs = [
        violation.pair
        for violation in violations
        if (violation.pair.stream.name, violation.pair.stream.cast) == (stream.name, stream.cast)
        and violation.arrived == first.arrived
    ]
    affected = {pair.receiver for pair in pairs}
    hosts = phrases.listed(host for host in selection.hosts if host in affected)
    if first.arrived:
        return f"More {_traffic(selection, pairs)} reaches {hosts} than expected."
    sides = _separated_sides(selection, pairs)
    traffic = _stream(pairs[0]) if sides else _traffic(selection, pairs)
    return _losses(traffic[0].upper() + traffic[1:], hosts, sides, pairs)


def _losses(traffic: str, hosts: str, sides: str, pairs: Sequence[Pair]) -> str:
    """Describe the losses in terms that hold for all the pairs. ``sides`` replaces ``hosts`` if it is set."""
    after = f"after {phrases.elapsed(min(map(_first_lost_s, pairs)))}"
    patterns = {_pattern(pair) for pair in pairs}
    if patterns == {_Pattern.STOPS}:
        return f"{traffic} stops {f'flowing {sides}' if sides else f'reaching {hosts}'} {after}."
    if patterns == {_Pattern.OUTAGE}:
        return f"{traffic} does not {f'flow {sides}' if sides else f'reach {hosts}'} {_period(pairs)}."
    subject = f"{traffic} {sides or f'to {hosts}'}"
    loss = "recurring packet loss" if patterns == {_Pattern.INTERMITTENT} else "packet loss"
    if not all(map(_starts_complete, pairs)):
        return f"{subject} suffers {loss} {_period(pairs)}."
    if _Pattern.INTERMITTENT in patterns:
        return f"{subject} suffers {loss}, starting {after}."
    return f"{subject} is interrupted {after}."


def _period(pairs: Sequence[Pair]) -> str:
    """Describe when datagrams were lost, omitting times that only mark the ends of the evaluated period."""
    earliest = min(pairs, key=_first_lost_s)
    from_s, until_s = _first_lost_s(earliest), max(map(_last_lost_s, pairs))
    if from_s >= until_s:
        return f"at {phrases.format_time(from_s)}"
    if all(pair.first_received() is None for pair in pairs):
        return "at any time in the evaluated period"
    recovers = all(pair.last_missing() != pair.last_evaluated() for pair in pairs)
    if _starts_complete(earliest):
        return phrases.window(from_s, until_s) if recovers else f"from {phrases.format_time(from_s)} onwards"
    return (
        f"until {phrases.format_time(until_s)}" if recovers else "during all or part of the evaluated period"
    )


def _first_lost_s(pair: Pair) -> float:
    return pair.stream.sent_at(pair.first_missing() or 0)


def _last_lost_s(pair: Pair) -> float:
    return pair.stream.sent_at(pair.last_missing() or 0)


def _separated_sides(selection: Selection, pairs: Sequence[Pair]) -> str:
    """Name two sets of hosts that lose each other's traffic in both directions but not their own, if any."""
    stream = pairs[0].stream
    failed = {(pair.sender, pair.receiver) for pair in pairs}
    evaluated = {
        (pair.sender, pair.receiver)
        for pair in selection.pairs
        if (pair.stream.name, pair.stream.cast) == (stream.name, stream.cast)
    }
    far = {receiver for sender, receiver in failed if sender == pairs[0].sender}
    near = {host for ends in evaluated for host in ends} - far
    crossing = {ends for one in near for other in far for ends in ((one, other), (other, one))}
    if failed != crossing or failed == evaluated:
        return ""
    small, large = sorted((near, far), key=len)
    few, many = (phrases.listed(host for host in selection.hosts if host in side) for side in (small, large))
    if len(small) == 1:
        return f"between {few} and the other hosts ({many})"
    return f"between two groups of hosts ({few}; {many})"


def _stream(pair: Pair) -> str:
    return f'{pair.stream.cast.value} traffic of stream "{pair.stream.name}"'


def _starts_complete(pair: Pair) -> bool:
    return pair.first_missing() != pair.first_evaluated()


def _pattern(pair: Pair) -> _Pattern:
    first_lost, last_lost = pair.first_missing() or 0, pair.last_missing() or 0
    if pair.narrowed(first_lost, last_lost + 1).first_received() is not None:
        return _Pattern.INTERMITTENT
    return (
        _Pattern.STOPS if _starts_complete(pair) and last_lost == pair.last_evaluated() else _Pattern.OUTAGE
    )


def _traffic(selection: Selection, pairs: Sequence[Pair]) -> str:
    """Describe the traffic of the given sender/receiver pairs.

    The senders are named only if the receivers lose traffic from some senders but not from all senders.
    """
    stream = pairs[0].stream
    failed = {(pair.sender, pair.receiver) for pair in pairs}
    receivers = {pair.receiver for pair in pairs}
    other_senders = {
        pair.sender
        for pair in selection.pairs
        if pair.stream.name == stream.name
        and pair.receiver in receivers
        and (pair.sender, pair.receiver) not in failed
    }
    traffic = _stream(pairs[0])
    groups = {pair.stream.group for pair in selection.pairs if pair.stream.name == stream.name}
    if len(affected := {pair.stream.group for pair in pairs}) < len(groups):
        traffic += f" ({len(affected)} of {len(groups)} groups)"
    if not other_senders:
        return traffic
    senders = [pair.sender for pair in pairs]
    return (
        f"{traffic} from {phrases.listed(senders) if other_senders.isdisjoint(senders) else 'some senders'}"
    )
