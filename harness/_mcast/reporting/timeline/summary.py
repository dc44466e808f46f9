"""Summarise the result of a run in a headline, and identify the packet loss that the headline describes."""

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import groupby

from _mcast.analysis.explanation.model import Explanation
from _mcast.analysis.observations.phrases import format_time, names
from _mcast.analysis.verdicts.model import Reception, Status, Verdict
from _mcast.analysis.verdicts.phrases import elapsed
from _mcast.plan.types.model import ExpectProgram, ExpectTables
from _mcast.text import join_names
from .model import PairTimeline, ReceptionInterval
from .transitions import ReceptionChange

_NUMBERED = re.compile(r"(.*?)([0-9]+)", re.ASCII)
_SIMULTANEOUS_S = 1.0
"""The time window, in seconds, within which receivers are reported as losing a stream simultaneously."""
_BEGINNING = 0.02
"""The initial fraction of a run during which packet loss is not reported.

Loss in this period is attributed to receivers that are still joining their groups.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Loss:
    """A description of packet loss in a run, with the first affected sender-receiver pair and
    time interval.
    """

    text: str
    pair: PairTimeline
    span: ReceptionInterval


def loss_of(pairs: Sequence[PairTimeline], turns: Iterable[ReceptionChange]) -> Loss | None:
    """Return the first interruption of a stream in a run.

    If no stream was interrupted, return the packet loss of a stream that was missing from the start. Return
    None if neither kind of loss occurred.
    """
    return _later_loss(pairs, tuple(turn for turn in turns if turn.worse)) or _initial_loss(pairs)


def headline(verdicts: Sequence[Verdict], loss: Loss | None, wrong: Explanation | None) -> str:
    """Return the headline of a run: the conclusion, followed by the cause if it is known.

    ``wrong`` is the explanation of the packet loss or of the failed expectation.
    """
    failed = next((verdict for verdict in verdicts if verdict.status is not Status.PASSED), None)
    if loss is not None and (wrong is None or wrong.stream == loss.pair.stream.partition(" (")[0]):
        return f"{loss.text}." if wrong is None else f"{loss.text}. {wrong.summary}"
    if failed is not None:
        return verdict_summary(failed)
    if verdicts and all(isinstance(verdict.expectation, ExpectProgram) for verdict in verdicts) and not loss:
        return "The programs behaved as expected."
    return "All members received every datagram." if loss is None else f"{loss.text}."


def verdict_summary(verdict: Verdict) -> str:
    """Summarise the verdict of an expectation that did not pass.

    For a failed expectation, the summary gives the conclusion and the cause. For an inconclusive expectation,
    the summary gives the reason why there is no result.
    """
    if verdict.status is not Status.FAILED:
        return verdict.machine or verdict.got
    conclusion = verdict.conclusion or f"Expected {verdict.expected}, got {verdict.got}."
    return f"{conclusion} {proven_cause(verdict)}".rstrip()


def proven_cause(verdict: Verdict) -> str:
    """Return the proven cause of a failed expectation, or an empty string if no cause is proven.

    For an expectation on switch tables, the last change to the table does not count as a proven cause.
    """
    is_proven = verdict.status is Status.FAILED and not isinstance(verdict.expectation, ExpectTables)
    return verdict.cause if is_proven else ""


def _later_loss(pairs: Sequence[PairTimeline], worse: Sequence[ReceptionChange]) -> Loss | None:
    if not worse:
        return None
    first = min(worse, key=lambda turn: (turn.reception is not Reception.NOTHING, turn.at_s))
    alike = [turn for turn in worse if (turn.stream, turn.reception) == (first.stream, first.reception)]
    receivers = format_names({turn.receiver for turn in alike})
    verb = "stopped receiving" if first.reception is Reception.NOTHING else "lost part of"
    is_simultaneous = alike[-1].at_s - first.at_s <= _SIMULTANEOUS_S
    when = f"{'' if is_simultaneous else ', starting'} after {elapsed(first.at_s)}"
    pair, span = next(
        (pair, span)
        for pair in pairs
        if (pair.stream, pair.receiver, pair.sender) == (first.stream, first.receiver, first.senders[0])
        for span in pair.spans
        if span.from_s == first.at_s
    )
    return Loss(text=f'{receivers} {verb} stream "{first.stream}"{when}', pair=pair, span=span)


def _initial_loss(pairs: Sequence[PairTimeline]) -> Loss | None:
    """Describe the packet loss of receivers that missed all or part of a stream from its start.

    Return None if there are no such receivers.
    """
    wrong = [pair for pair in pairs if pair.spans and _misses_beginning(pair)]
    if not wrong:
        return None
    first = wrong[0]
    alike = [pair for pair in wrong if pair.stream == first.stream]
    receivers = format_names({pair.receiver for pair in alike})
    later = min(pair.spans[0].until_s for pair in alike)
    nothing = all(pair.spans[0].reception is Reception.NOTHING for pair in alike)
    verb = "did not receive" if nothing else "lost part of"
    text = f'{receivers} {verb} stream "{first.stream}"'
    if nothing and all(len(pair.spans) > 1 for pair in alike):
        text += f" until {format_time(later).replace('.0 s', ' s')} into the run"
    return Loss(text=text, pair=first, span=first.spans[0])


def _misses_beginning(pair: PairTimeline) -> bool:
    span, last = pair.spans[0], pair.spans[-1]
    long = span.until_s - span.from_s > _BEGINNING * (last.until_s - span.from_s)
    return span.reception is not Reception.ALL and (long or span is last)


def format_names(found: Iterable[str]) -> str:
    """Format names in natural order, collapsing consecutive numbers as in ``n2 to n8``."""
    ordered = sorted(found, key=natural_sort_key)
    keys = []
    for index, name in enumerate(ordered):
        numbered = _NUMBERED.fullmatch(name)
        keys.append((numbered[1], int(numbered[2]) - index) if numbered else (name, -1))
    parts: list[str] = []
    for _, group in groupby(range(len(ordered)), key=lambda index: keys[index]):
        own = [ordered[index] for index in group]
        parts += [f"{own[0]} to {own[-1]}"] if len(own) > 2 else own
    if len(parts) > 4:
        return names(tuple(parts), 4)
    return join_names(parts)


def natural_sort_key(name: str) -> tuple[str, int, str]:
    """Return the natural sort key for a device name, so that n2 sorts before n10."""
    numbered = _NUMBERED.fullmatch(name)
    return (numbered[1], int(numbered[2]), "") if numbered else (name, -1, name)
