"""Lay out the timeline of a run, with one track per device, bands for intervals and marks for events.

Positions are percentages of the run's duration, so the tracks scale to the available width. This module has
no side effects.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from itertools import pairwise

from multicast_harness.analysis.verdicts.model import Reception
from multicast_harness.reporting.diagram.model import Diagram
from multicast_harness.reporting.timeline.model import (
    Event,
    Lane,
    LaneKind,
    Pair,
    ReceptionInterval,
    RunTimeline,
    StateInterval,
    SwitchStateKind,
)

_MAX_NODE_TRACKS = 24
"""The maximum number of nodes that each get a separate track (row) in the HTML timeline.

If there are more nodes, nodes with similar tracks are merged into one track.
"""
_COMPARISON_STEPS = 100
"""The number of time steps into which a run is divided when timeline tracks are compared for similarity."""
_NAMES = {Reception.ALL: "all", Reception.SOME: "some", Reception.NOTHING: "nothing"}


@dataclass(frozen=True, slots=True, kw_only=True)
class Band:
    """A time interval drawn as a bar in one row of the HTML timeline.

    ``name`` is the CSS class of the bar.
    """

    name: str
    x: float
    width: float


@dataclass(frozen=True, slots=True, kw_only=True)
class Mark:
    """A marker for an event in one row of the HTML timeline.

    ``number`` is the index of the event in the run's list of events.
    """

    number: int
    name: str
    x: float
    width: float


@dataclass(frozen=True, slots=True, kw_only=True)
class Track:
    """One row of the timeline.

    ``others`` names the nodes that share the row because their tracks are similar.
    """

    lane: str
    title: str
    kind: str
    bands: tuple[Band, ...]
    marks: tuple[Mark, ...]
    others: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Timeline:
    """The layout of the HTML timeline: its tracks (rows), and the positions and labels of the time axis
    ticks.
    """

    tracks: tuple[Track, ...]
    ticks: tuple[tuple[float, str], ...]

    def track_for(self, node: str) -> Track | None:
        """Return the timeline track (row) that shows a node. The track may be shared with other nodes."""
        return next((track for track in self.tracks if node == track.lane or node in track.others), None)


def timeline_of(story: RunTimeline, picture: Diagram) -> Timeline:
    """Lay out the HTML timeline of a run.

    The network diagram ``picture`` is used to determine which planned devices are VLANs of the same switch.
    """
    drawn = _TrackBuilder(story, picture)
    tracks = [drawn.track(lane) for lane in story.lanes]
    if any(not event.lane for event in story.events):
        tracks.insert(0, drawn.track(Lane(name="", title="whole network", kind=LaneKind.SWITCH)))
    return Timeline(tracks=tuple(_merge_similar(tracks)), ticks=tuple(_ticks(story.duration_s)))


def by_stream(story: RunTimeline) -> dict[tuple[str, str], list[Pair]]:
    """Return the sender-receiver pairs, grouped by stream and group address."""
    found: dict[tuple[str, str], list[Pair]] = defaultdict(list)
    for pair in story.pairs:
        found[pair.stream, pair.group].append(pair)
    return found


class _TrackBuilder:
    def __init__(self, story: RunTimeline, picture: Diagram) -> None:
        self._duration_s = story.duration_s or 1.0
        self._groups = {pair.group for pair in story.pairs}
        self._marks: dict[str, list[Mark]] = defaultdict(list)
        for number, event in enumerate(story.events):
            self._marks[event.lane].append(self._mark(number, event))
        lane_of = {device: box.name for box in picture.boxes for device in box.devices}
        self._known: dict[str, list[StateInterval]] = defaultdict(list)
        for known in story.known:
            self._known[lane_of.get(known.switch, known.switch)].append(known)
        self._receptions: dict[str, dict[tuple[ReceptionInterval, ...], None]] = defaultdict(dict)
        for pair in story.pairs:
            self._receptions[pair.receiver][pair.spans] = None

    def track(self, lane: Lane) -> Track:
        return Track(
            lane=lane.name,
            title=lane.title,
            kind=lane.kind.value,
            bands=tuple(self._bands(lane.name)),
            marks=tuple(self._marks[lane.name]),
        )

    def _bands(self, lane: str) -> Iterator[Band]:
        for name, fact in (("members", SwitchStateKind.MEMBER), ("querier", SwitchStateKind.QUERIER)):
            spans = (
                (known.from_s, known.until_s)
                for known in self._known.get(lane, ())
                if known.fact is fact
                and (fact is SwitchStateKind.QUERIER or not self._groups or known.what in self._groups)
            )
            yield from (self._band(name, *span) for span in _merge_intervals(spans))
        for from_s, until_s, reception in _combined_reception(tuple(self._receptions.get(lane, ()))):
            yield self._band(_NAMES[reception], from_s, until_s)

    def _band(self, name: str, from_s: float, until_s: float) -> Band:
        x = self._place(from_s)
        return Band(name=name, x=x, width=round(self._place(until_s) - x, 2))

    def _mark(self, number: int, event: Event) -> Mark:
        x = self._place(event.at_s)
        width = 0.0 if event.last_s is None else round(self._place(event.last_s) - x, 2)
        return Mark(number=number, name=event.kind.value.replace(" ", "-"), x=x, width=width)

    def _place(self, at_s: float) -> float:
        return round(100 * min(max(at_s / self._duration_s, 0), 1), 2)


def _merge_intervals(spans: Iterable[tuple[float, float]]) -> list[tuple[float, float]]:
    """Merge overlapping time intervals."""
    found: list[tuple[float, float]] = []
    for from_s, until_s in sorted(spans):
        if found and from_s <= found[-1][1]:
            found[-1] = (found[-1][0], max(found[-1][1], until_s))
        else:
            found.append((from_s, until_s))
    return found


def _combined_reception(
    patterns: tuple[tuple[ReceptionInterval, ...], ...],
) -> Iterator[tuple[float, float, Reception]]:
    """Yield the intervals of a receiver's overall reception, combining its reception from all senders."""
    moments = sorted({at_s for spans in patterns for span in spans for at_s in (span.from_s, span.until_s)})
    last: tuple[float, float, Reception] | None = None
    for from_s, until_s in pairwise(moments):
        receptions = {
            span.reception for spans in patterns for span in spans if span.from_s <= from_s < span.until_s
        } - {Reception.NOT_JUDGED}
        if not receptions:
            continue
        reception = receptions.pop() if len(receptions) == 1 else Reception.SOME
        if last is not None and last[1:] == (from_s, reception):
            last = (last[0], until_s, reception)
            continue
        if last is not None:
            yield last
        last = (from_s, until_s, reception)
    if last is not None:
        yield last


def _merge_similar(tracks: list[Track]) -> Iterator[Track]:
    """Yield the timeline tracks (rows), merging the tracks of similar nodes if there are many nodes."""
    if sum(track.kind == LaneKind.NODE.value for track in tracks) <= _MAX_NODE_TRACKS:
        yield from tracks
        return
    alike: dict[object, list[Track]] = defaultdict(list)
    for track in tracks:
        alike[_signature(track) if track.kind == LaneKind.NODE.value else track.lane].append(track)
    for first, *others in alike.values():
        yield Track(
            lane=first.lane,
            title=first.title,
            kind=first.kind,
            bands=first.bands,
            marks=first.marks,
            others=tuple(track.title for track in others),
        )


def _signature(track: Track) -> object:
    things: tuple[Band | Mark, ...] = (*track.bands, *track.marks)
    return tuple(
        (item.name, round(item.x * _COMPARISON_STEPS / 100), round(item.width * _COMPARISON_STEPS / 100))
        for item in things
    )


def _ticks(duration_s: float) -> Iterator[tuple[float, str]]:
    """Yield about eight axis ticks at round times."""
    if duration_s <= 0:
        return
    step = next(
        (
            candidate
            for candidate in (0.1, 0.5, 1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600)
            if duration_s / candidate <= 8
        ),
        duration_s / 8,
    )
    for number in range(int(duration_s / step) + 1):
        yield round(100 * number * step / duration_s, 2), f"{number * step:g} s"
