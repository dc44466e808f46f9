"""The time chart that the run, customer and case reports share: rows of bands and markers on one time axis.

Positions are percentages of the chart's duration. ``chart.js`` reads them from the page to group the markers
and to zoom.
"""

import math
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import groupby

from _mcast.algorithms import group_by
from ..timeline.spans import MembershipSpan, merge_spans
from ..timeline.summary import format_names, natural_sort_key

_MAX_NODE_TRACKS = 24
"""The maximum number of nodes that each get a track. Above this number, similar tracks are merged."""
_DECIMALS = 8
"""The precision of positions, which resolves milliseconds in a chart of several months."""
_STARTING_S = 10.0
"""The grace period after a node starts, during which a node that is still joining is not shown as faulty."""
_LEGEND = {
    "members": "the switch has member ports",
    "querier": "the switch knows a querier",
    "all": "the node receives all datagrams",
    "some": "receives some",
    "unicast-only": "receives unicast, but no multicast",
    "nothing": "receives none",
    "whole": "quorum",
    "partial": "quorum, but members are missing",
    "inquorate": "no quorum",
    "fenced": "would be fenced",
    "undecided": "quorum unknown",
    "stopped": "not running",
    "starting": "starting",
    "paused": "no messages are delivered",
}
_PAINT_ORDER = {name: number for number, name in enumerate(_LEGEND)}
"""Bands for faults are painted last, so that a short fault stays visible in a long chart."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Band:
    """A time interval that is drawn as a bar.

    ``name`` is the CSS class, ``label`` is shown inside the bar if it fits, and ``text`` is the tooltip.
    """

    name: str
    x: float
    width: float
    label: str = ""
    text: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Mark:
    """A marker for an event. ``number`` is the index of the event in the page's list of events."""

    number: int
    name: str
    x: float
    width: float


@dataclass(frozen=True, slots=True, kw_only=True)
class Track:
    """One row of a chart. ``others`` names the nodes that share the row because their tracks are similar."""

    lane: str
    title: str
    kind: str
    bands: tuple[Band, ...]
    marks: tuple[Mark, ...]
    others: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class TrackGroup:
    """A group of tracks under one heading."""

    title: str
    tracks: tuple[Track, ...]

    @property
    def band_legend(self) -> dict[str, str]:
        """The CSS class and the meaning of each kind of band that occurs in the section."""
        used = {band.name for track in self.tracks for band in track.bands}
        return {name: text for name, text in _LEGEND.items() if name in used}

    @property
    def mark_names(self) -> list[str]:
        """The kinds of marker that occur in the section."""
        return list(dict.fromkeys(mark.name for track in self.tracks for mark in track.marks))


@dataclass(frozen=True, slots=True, kw_only=True)
class Axis:
    """The time axis of a chart.

    ``utc_offset_s`` is None for scenario time. Otherwise, times are in seconds since the epoch, and are
    labelled with the date and the time of day at that offset.
    """

    start_s: float = 0.0
    duration_s: float
    utc_offset_s: float | None = None

    def place(self, at_s: float) -> float:
        """Return the position of a time on the axis, as a percentage."""
        return round(100 * min(max((at_s - self.start_s) / (self.duration_s or 1), 0), 1), _DECIMALS)

    def band(self, name: str, from_s: float, until_s: float, label: str = "", text: str = "") -> Band:
        """Return the band for a time interval."""
        x = self.place(from_s)
        return Band(name=name, x=x, width=round(self.place(until_s) - x, _DECIMALS), label=label, text=text)

    def mark(self, number: int, name: str, at_s: float, last_s: float | None = None) -> Mark:
        """Return the marker for an event, or for a series of events that ends at ``last_s``."""
        extent = self.band(name, at_s, at_s if last_s is None else last_s)
        return Mark(number=number, name=name, x=extent.x, width=extent.width)


def membership_section(
    title: str,
    spans: Sequence[MembershipSpan],
    size: int,
    axis: Axis,
    pauses: Iterable[tuple[str, float, float]] = (),
    fenced: Iterable[tuple[str, float]] = (),
) -> TrackGroup:
    """Return one track per node with its membership and quorum in a cluster of ``size`` nodes.

    ``pauses`` holds the node, the start and the end of each period in which no message is delivered.
    ``fenced`` holds each node that would be fenced, with the time from which its quorum no longer counts.
    """
    bands: dict[str, list[Band]] = defaultdict(list)
    by_host = group_by(spans, lambda span: span.host)
    for host in sorted(by_host, key=natural_sort_key):
        bands[host] += _node_bands(merge_spans(by_host[host]), size, axis)
    for host, from_s in fenced:
        bands[host] = list(_with_fencing(bands[host], axis.place(from_s)))
    for host, from_s, until_s in pauses:
        bands[host].append(axis.band("paused", from_s, until_s, text=_LEGEND["paused"]))
    tracks = [
        Track(
            lane=host,
            title=host,
            kind="node",
            bands=tuple(sorted(own, key=lambda band: _PAINT_ORDER[band.name])),
            marks=(),
        )
        for host, own in bands.items()
    ]
    return TrackGroup(title=title, tracks=tuple(merge_similar(tracks)))


def _node_bands(spans: Sequence[MembershipSpan], size: int, axis: Axis) -> Iterator[Band]:
    """Yield the bands of one node. A short wait for quorum after a start is not shown as a fault."""
    started_s = spans[0].start_s if len(spans[0].members) <= 1 else -math.inf
    for is_waiting, group in groupby(spans, lambda span: span.is_running and not span.is_quorate):
        run = list(group)
        is_start = is_waiting and run[-1] is not spans[-1] and run[-1].end_s <= started_s + _STARTING_S
        for span in run:
            band = _membership_band(span, size, axis)
            yield replace(band, name="starting") if is_start else band
        started_s = -math.inf if run[-1].is_running else run[-1].end_s


def _with_fencing(bands: Iterable[Band], fenced_x: float) -> Iterator[Band]:
    """Yield a node's bands, in which each period of quorum after a position is shown as fenced."""
    for band in bands:
        end_x = band.x + band.width
        if band.name not in {"whole", "partial"} or end_x <= fenced_x:
            yield band
            continue
        start_x = max(band.x, fenced_x)
        if band.x < start_x:
            yield replace(band, width=round(start_x - band.x, _DECIMALS))
        label, width = _LEGEND["fenced"], round(end_x - start_x, _DECIMALS)
        yield Band(name="fenced", x=start_x, width=width, label=label, text=f"{label}; otherwise {band.text}")


def _membership_band(span: MembershipSpan, size: int, axis: Axis) -> Band:
    if not span.is_running:
        return axis.band("stopped", span.start_s, span.end_s, "not running", "not running")
    quorum = {True: "quorum", False: "no quorum", None: "quorum unknown"}[span.is_quorate]
    if span.is_quorate:
        name = "partial" if 0 < len(span.members) < size else "whole"
    else:
        name = "undecided" if span.is_quorate is None else "inquorate"
    if not span.members:
        return axis.band(name, span.start_s, span.end_s, quorum, f"{quorum}, members unknown")
    label = f"{len(span.members)}/{size}, {quorum}"
    return axis.band(name, span.start_s, span.end_s, label, f"{quorum}, members {format_names(span.members)}")


def merge_similar(tracks: list[Track]) -> Iterator[Track]:
    """Yield the tracks, merging the tracks of similar nodes if there are many nodes."""
    if sum(track.kind == "node" for track in tracks) <= _MAX_NODE_TRACKS:
        yield from tracks
        return
    similar = group_by(tracks, lambda track: _signature(track) if track.kind == "node" else track.lane)
    for first, *others in similar.values():
        yield replace(first, others=tuple(track.title for track in others))


def _signature(track: Track) -> object:
    """Return a key that is equal for tracks whose bands and markers match within 1% of the duration."""
    items: tuple[Band | Mark, ...] = (*track.bands, *track.marks)
    return (
        tuple((item.name, round(item.x), round(item.width)) for item in items),
        tuple(band.label for band in track.bands),
    )
