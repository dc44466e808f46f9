"""The one-sentence conclusion of a failed expectation about delivery."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum, auto
from typing import TYPE_CHECKING

from multicast_harness.analysis.verdicts import phrases
from multicast_harness.analysis.verdicts.pairs import Pair, Selection

if TYPE_CHECKING:
    from multicast_harness.analysis.verdicts.finding import Violation


class _Pattern(Enum):
    """The pattern of a pair's losses within the evaluated window."""

    STOPS = auto()
    """Datagrams arrive at first, and all later ones are lost."""
    OUTAGE = auto()
    """Any other single run of lost datagrams, which may cover the whole window."""
    INTERMITTENT = auto()


def delivery_conclusion(selection: Selection, violations: Sequence[Violation]) -> str:
    """Describe the losses or the unexpected deliveries of the stream with the earliest violation."""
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
    traffic = _traffic(selection, pairs)
    if first.arrived:
        return f"More {traffic} reaches {hosts} than expected."
    return _losses(traffic[0].upper() + traffic[1:], hosts, pairs)


def _losses(traffic: str, hosts: str, pairs: Sequence[Pair]) -> str:
    """Describe the losses in terms that hold for all the pairs."""
    from_s = min(pair.stream.sent_at(pair.first_missing() or 0) for pair in pairs)
    until_s = max(pair.stream.sent_at(pair.last_missing() or 0) for pair in pairs)
    when = phrases.window(from_s, until_s) if from_s < until_s else f"at {phrases.format_time(from_s)}"
    patterns = {_pattern(pair) for pair in pairs}
    if patterns == {_Pattern.STOPS}:
        return f"{traffic} stops reaching {hosts} after {phrases.elapsed(from_s)}."
    if patterns == {_Pattern.OUTAGE}:
        return f"{traffic} does not reach {hosts} {when}."
    if not all(map(_starts_complete, pairs)):
        return f"{traffic} to {hosts} suffers packet loss {when}."
    effect = "suffers packet loss" if _Pattern.INTERMITTENT in patterns else "is interrupted"
    return f"{traffic} to {hosts} {effect} after {phrases.elapsed(from_s)}."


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
    """Name the traffic of these pairs, and its senders unless the receivers are affected for all of them."""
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
    traffic = f'{stream.cast.value} traffic of stream "{stream.name}"'
    if not other_senders:
        return traffic
    senders = [pair.sender for pair in pairs]
    return (
        f"{traffic} from {phrases.listed(senders) if other_senders.isdisjoint(senders) else 'some senders'}"
    )
