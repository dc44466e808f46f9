"""Lay out the plots of the streams' latencies. Positions are percentages of a plot's width and height."""

from collections.abc import Iterator
from dataclasses import dataclass

from _mcast.analysis.observations.phrases import format_time
from _mcast.scenario.source.duration import text as seconds
from ..timeline.latency import INTERVALS
from ..timeline.model import LatencyBound, LatencyTimeline, RunTimeline, TimelineEventKind
from .chart import Axis

_MAX_PLOTS = 8
_HEADROOM = 1.15
"""The height of a plot as a multiple of its highest value, which leaves room for a label."""
_MIN_HEIGHT = 2.0
"""The height of a bar whose latencies are all equal."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Shape:
    """A bar or a line, with its description."""

    x: float
    y: float = 0.0
    width: float = 0.0
    height: float = 0.0
    text: str


@dataclass(frozen=True, slots=True, kw_only=True)
class LatencyPlot:
    """The plot of one stream. ``highest`` marks its highest latency on the vertical axis."""

    stream: str
    highest: Shape
    bars: tuple[Shape, ...]
    bounds: tuple[Shape, ...]
    steps: tuple[Shape, ...]


def latency_plots(story: RunTimeline) -> list[LatencyPlot]:
    """Return the plots of a run, starting with the streams that have bounds."""
    ordered = sorted(story.latencies, key=lambda latency: not latency.bounds)
    return [_plot(story, latency) for latency in ordered[:_MAX_PLOTS]]


def _plot(story: RunTimeline, latency: LatencyTimeline) -> LatencyPlot:
    axis = Axis(duration_s=story.duration_s)
    highest_s = max(high_s for _, _, high_s in latency.ranges)
    top_s = _HEADROOM * max((highest_s, *(bound.limit_s for bound in latency.bounds))) or 1.0
    steps = (event for event in story.events if event.kind is TimelineEventKind.STEP)
    return LatencyPlot(
        stream=latency.stream,
        highest=Shape(x=0, y=_level(highest_s, top_s), text=seconds(highest_s)),
        bars=tuple(_bars(latency, axis, top_s)),
        bounds=tuple(_bound_line(bound, axis, top_s) for bound in latency.bounds),
        steps=tuple(
            Shape(x=axis.place(step.at_s), text=f"{format_time(step.at_s)}: {step.text}") for step in steps
        ),
    )


def _level(latency_s: float, top_s: float) -> float:
    return round(100 * (1 - latency_s / top_s), 2)


def _bars(latency: LatencyTimeline, axis: Axis, top_s: float) -> Iterator[Shape]:
    for interval, low_s, high_s in latency.ranges:
        at_s, y = interval * axis.duration_s / INTERVALS, _level(high_s, top_s)
        height = max(_MIN_HEIGHT, round(_level(low_s, top_s) - y, 2))
        text = f"{format_time(at_s)}: {seconds(low_s)} to {seconds(high_s)}"
        yield Shape(x=axis.place(at_s), y=y, width=100 / INTERVALS, height=height, text=text)


def _bound_line(bound: LatencyBound, axis: Axis, top_s: float) -> Shape:
    text = f"{'at most' if bound.is_upper else 'at least'} {seconds(bound.limit_s)}"
    text += "" if bound.percentile is None else f" (percentile {bound.percentile:g})"
    band = axis.band("", bound.from_s, bound.until_s)
    return Shape(x=band.x, y=_level(bound.limit_s, top_s), width=band.width, text=text)
