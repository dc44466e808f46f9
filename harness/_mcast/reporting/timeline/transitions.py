"""Find the times at which a receiver starts to lose a stream or recovers it."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from _mcast.analysis.observations.phrases import names
from _mcast.analysis.verdicts.model import Reception
from .model import PairTimeline, TimelineEvent, TimelineEventKind

_RANKS = {Reception.NOTHING: 0, Reception.SOME: 1, Reception.ALL: 2}
_SIMULTANEOUS_S = 2.0
"""The interval, in seconds, within which reception changes for different senders count as simultaneous."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ReceptionChange:
    """A change for better or worse in how much of a stream a host receives from one or more senders."""

    at_s: float
    stream: str
    receiver: str
    senders: tuple[str, ...]
    reception: Reception
    worse: bool
    of_all: bool
    """Whether the change in reception affects the traffic from all senders to this receiver."""


def reception_changes(pairs: Iterable[PairTimeline]) -> tuple[ReceptionChange, ...]:
    """Return the reception changes of all receivers, in time order."""
    senders: dict[tuple[str, str], dict[str, None]] = {}
    found: dict[tuple[str, str, Reception, bool], list[tuple[float, str]]] = {}
    for pair in pairs:
        senders.setdefault((pair.stream, pair.receiver), {})[pair.sender] = None
        for before, after in zip(pair.spans, pair.spans[1:], strict=False):
            if before.reception in _RANKS and after.reception in _RANKS:
                worse = _RANKS[after.reception] < _RANKS[before.reception]
                key = (pair.stream, pair.receiver, after.reception, worse)
                found.setdefault(key, []).append((after.from_s, pair.sender))
    turns = [
        ReceptionChange(
            at_s=at_s,
            stream=stream,
            receiver=receiver,
            senders=own,
            reception=reception,
            worse=worse,
            of_all=len(own) == len(senders[stream, receiver]),
        )
        for (stream, receiver, reception, worse), times in found.items()
        for at_s, own in _group_simultaneous(times)
    ]
    return tuple(sorted(turns, key=lambda turn: turn.at_s))


def _group_simultaneous(times: list[tuple[float, str]]) -> Iterator[tuple[float, tuple[str, ...]]]:
    """Group the senders whose reception changed simultaneously, and yield each group with its
    earliest time.
    """
    first_s, own = 0.0, dict[str, None]()
    for at_s, sender in sorted(times, key=lambda change: change[0]):
        if own and at_s - first_s > _SIMULTANEOUS_S:
            yield first_s, tuple(own)
            own = {}
        if not own:
            first_s = at_s
        own[sender] = None
    if own:
        yield first_s, tuple(own)


def event_of(turn: ReceptionChange, lanes: dict[str, str]) -> TimelineEvent:
    """Convert a reception change to an event in the receiver's row of the timeline."""
    of = "" if turn.of_all else f" from {names(turn.senders, 4)}"
    match turn.reception:
        case Reception.NOTHING:
            text = f"no longer receives {turn.stream}{of}"
        case Reception.ALL:
            text = f"receives {turn.stream}{of} again"
        case _:
            text = f"receives only part of {turn.stream}{of}"
    kind = TimelineEventKind.LOST if turn.worse else TimelineEventKind.HEARD
    return TimelineEvent(at_s=turn.at_s, lane=lanes.get(turn.receiver, turn.receiver), kind=kind, text=text)
