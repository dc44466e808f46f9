"""Lay out the timeline of a run, with one track per device, bands for intervals and marks for events.

Positions are percentages of the run's duration, so the tracks scale to the available width. This module has
no side effects.
"""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise

from _mcast.algorithms import group_by, merged
from _mcast.analysis.verdicts.model import Reception
from ..diagram.model import Diagram
from ..timeline.model import Lane, LaneKind, PairTimeline, ReceptionInterval, RunTimeline, SwitchStateKind
from .chart import Axis, Band, Mark, Track, TrackGroup, membership_section, merge_similar

_NAMES = {Reception.ALL: "all", Reception.SOME: "some", Reception.NOTHING: "nothing"}
_Pattern = tuple[bool, tuple[ReceptionInterval, ...]]
"""Whether a stream is unicast, and its reception from one sender."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Timeline:
    """The layout of the HTML timeline: a track for each device, and a section for each cluster."""

    axis: Axis
    tracks: tuple[Track, ...]
    clusters: tuple[TrackGroup, ...]


def timeline_of(story: RunTimeline, picture: Diagram) -> Timeline:
    """Lay out the HTML timeline of a run.

    The network diagram ``picture`` is used to determine which planned devices are VLANs of the same switch.
    """
    axis = Axis(duration_s=story.duration_s)
    drawn = _TrackBuilder(story, picture, axis)
    tracks = [drawn.track(lane) for lane in story.lanes]
    if any(not event.lane for event in story.events):
        tracks.insert(0, drawn.track(Lane(name="", title="whole network", kind=LaneKind.SWITCH)))
    clusters = tuple(
        membership_section(
            f'Membership and quorum of "{cluster.name}"',
            cluster.spans,
            cluster.size,
            axis,
            cluster.pauses,
            cluster.fenced,
        )
        for cluster in story.clusters
    )
    return Timeline(axis=axis, tracks=tuple(merge_similar(tracks)), clusters=clusters)


def by_stream(story: RunTimeline) -> dict[tuple[str, str], list[PairTimeline]]:
    """Return the sender-receiver pairs, grouped by stream and group address. Unicast has an empty address."""
    return group_by(story.pairs, lambda pair: (pair.stream, "" if pair.is_unicast else pair.group))


class _TrackBuilder:
    def __init__(self, story: RunTimeline, picture: Diagram, axis: Axis) -> None:
        self._axis = axis
        self._groups = {pair.group for pair in story.pairs}
        self._marks: dict[str, list[Mark]] = defaultdict(list)
        for number, event in enumerate(story.events):
            name = event.kind.value.replace(" ", "-")
            self._marks[event.lane].append(axis.mark(number, name, event.at_s, event.last_s))
        lane_of = {device: box.name for box in picture.boxes for device in box.devices}
        self._known = group_by(story.known, lambda known: lane_of.get(known.switch, known.switch))
        self._receptions: dict[str, dict[_Pattern, None]] = defaultdict(dict)
        for pair in story.pairs:
            self._receptions[pair.receiver][pair.is_unicast, pair.spans] = None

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
            yield from (self._axis.band(name, *span) for span in merged(spans))
        for from_s, until_s, name in _combined_reception(tuple(self._receptions.get(lane, ()))):
            yield self._axis.band(name, from_s, until_s)


def _reception_name(patterns: tuple[_Pattern, ...], at_s: float) -> str:
    """Return the band for a receiver's reception at one time, or an empty string without traffic."""
    receptions, of_multicast = set(), set()
    for is_unicast, spans in patterns:
        for span in spans:
            if span.from_s <= at_s < span.until_s and span.reception is not Reception.NOT_JUDGED:
                receptions.add(span.reception)
                if not is_unicast:
                    of_multicast.add(span.reception)
    if len(receptions) <= 1:
        return _NAMES[receptions.pop()] if receptions else ""
    # Probes and clusters also send unicast, which must not make a total loss of multicast look partial.
    return "unicast-only" if of_multicast == {Reception.NOTHING} else _NAMES[Reception.SOME]


def _combined_reception(patterns: tuple[_Pattern, ...]) -> list[tuple[float, float, str]]:
    """Return the intervals of a receiver's overall reception from all senders, with their bands' names."""
    times = sorted({at_s for _, spans in patterns for span in spans for at_s in (span.from_s, span.until_s)})
    intervals: list[tuple[float, float, str]] = []
    for from_s, until_s in pairwise(times):
        reception = _reception_name(patterns, from_s)
        if not reception:
            continue
        if intervals and intervals[-1][1:] == (from_s, reception):
            intervals[-1] = (intervals[-1][0], until_s, reception)
        else:
            intervals.append((from_s, until_s, reception))
    return intervals
