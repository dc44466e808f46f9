"""Classification of a probe's replies: all, none, stopped, began late, or with gaps.

This module is independent of causes. It defines all thresholds, each with its rationale.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum

from multicast_harness.diagnostics.diagnosis.facts import ProbeFigures

GOOD_LOSS = 0.01
"""The fraction of loss that is considered negligible. The Proxmox VE multicast test accepts less than 1%."""
LITTLE_LOSS = 0.1
"""The maximum loss attributed to a rate limit or a faulty cable. A multicast outage causes more loss."""
OUTWEIGHS = 5
"""The ratio of multicast loss to unicast loss at which the two are assumed to have different causes.

A fault that drops unicast drops multicast at about the same rate.
"""
OFTEN_S = 0.1
"""Requests sent at this interval or faster may exceed a rate limit."""
MANY = 1000
"""If the interval is unknown, a run with at least this many requests is assumed to be a high-rate test."""
FIRST_LOST_S = 3.0
"""The initial period in which loss is ignored.

A join takes effect shortly after the first request, and IGMPv3 repeats its report within a second.
"""
FEW = 3
"""The minimum number of lost replies that indicates a stop or a late start rather than random loss."""
MEMBERSHIP_S = 260.0
"""The membership timeout of most switches (RFC 9776 section 8.4: 2 x 125 s + 10 s)."""
AGES_S = (240.0, 330.0)
"""The range of typical membership timeouts.

Memberships expire after 260 s (RFC 9776) to 300 s (Open vSwitch, FortiSwitch). IGMPv2 reports are repeated
for 10 s, and a probe may start shortly after its join.
"""


class Shape(Enum):
    """The pattern in which replies arrived during a run."""

    COMPLETE = "complete"
    NEVER = "never"
    STOPPED = "stopped"
    BEGAN_LATE = "began late"
    ON_AND_OFF = "on and off"
    SCATTERED = "scattered"
    SOME_LOST = "some lost"
    """Some replies were lost, at unknown times."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Pattern:
    """A shape, and the request number and time at which multicast stopped or began.

    ``turned`` and ``turned_s`` are None if there is no such point or if it is unknown.
    """

    shape: Shape
    turned: int | None = None
    turned_s: float | None = None


def pattern(figures: ProbeFigures) -> Pattern:
    """Classify the arrival pattern of the replies in ``figures``."""
    if not figures.received:
        return Pattern(shape=Shape.NEVER if figures.sent else Shape.COMPLETE)
    lost = figures.sent - figures.received
    if figures.loss < GOOD_LOSS or lost == 1:
        return Pattern(shape=Shape.COMPLETE)
    # A stop can be detected only if the number of the last reply is known.
    if figures.last is not None and figures.gaps is not None:
        return _classify_gaps(figures, figures.last, figures.gaps)
    if (
        figures.first is not None
        and _last(figures) - figures.first + 1 - figures.received <= GOOD_LOSS * lost
    ):
        return _late_start(figures, figures.first)
    return Pattern(shape=Shape.SOME_LOST, turned_s=_estimated_stop_s(figures))


def _classify_gaps(figures: ProbeFigures, last: int, gaps: tuple[tuple[int, int], ...]) -> Pattern:
    between = sum(end - start + 1 for start, end in gaps)
    after = _last(figures) - last
    before = (figures.first or 1) - 1 - figures.skipped
    lost = between + after + before
    if after >= FEW and after >= 0.8 * lost:
        return Pattern(shape=Shape.STOPPED, turned=last, turned_s=_seconds(figures, last))
    if before >= FEW and before >= 0.8 * lost:
        return _late_start(figures, figures.skipped + before + 1)
    longest = max((end - start + 1 for start, end in gaps), default=0)
    if longest >= FEW and sum(1 for start, end in gaps if end - start + 1 >= FEW) + (after >= FEW) >= 1:
        in_blocks = sum(end - start + 1 for start, end in gaps if end - start + 1 >= FEW)
        if in_blocks + after + before >= 0.8 * lost:
            return Pattern(shape=Shape.ON_AND_OFF)
    return Pattern(shape=Shape.SCATTERED)


def _late_start(figures: ProbeFigures, first: int) -> Pattern:
    seconds = _seconds(figures, first - 1)
    if seconds is not None and seconds <= FIRST_LOST_S:
        return Pattern(shape=Shape.COMPLETE)
    return Pattern(shape=Shape.BEGAN_LATE, turned=first, turned_s=seconds)


def _estimated_stop_s(figures: ProbeFigures) -> float | None:
    """Return when multicast would have stopped if all losses were at the end of the run."""
    return _seconds(figures, figures.skipped + figures.received)


def _last(figures: ProbeFigures) -> int:
    """Return the number of the last request."""
    return figures.skipped + figures.sent


def _seconds(figures: ProbeFigures, requests: int) -> float | None:
    return None if figures.interval_s is None else requests * figures.interval_s
