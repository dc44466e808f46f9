"""A probe's reply statistics and their loss pattern: no loss, total loss, a stop, a late start, or gaps.

The classification does not consider the possible causes of the loss. This module defines all classification
thresholds and gives the rationale for each threshold.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum
from typing import ClassVar, assert_never

from _mcast.net.protocols.probes.cast import AnswerCast
from .observation import Fact

NEGLIGIBLE_LOSS = 0.01
"""The fraction of loss that is considered negligible. The Proxmox VE multicast test accepts less than 1%."""
MINOR_LOSS = 0.1
"""The highest loss ratio that is attributed to a rate limit or a faulty link.

A multicast outage causes more loss.
"""
DOMINANT_LOSS_RATIO = 5
"""The minimum ratio of multicast loss to unicast loss at which the multicast loss is attributed to a separate
cause.

A fault that drops unicast also drops multicast at about the same rate.
"""
HIGH_RATE_INTERVAL_S = 0.1
"""The probe request interval, in seconds, at or below which the requests may exceed a rate limit."""
HIGH_RATE_REQUESTS = 1000
"""The minimum number of requests for which a probe run with an unknown interval is assumed to be a high-rate
test.
"""
JOIN_GRACE_S = 3.0
"""The time, in seconds, at the start of a probe run during which packet loss is ignored.

A join takes effect shortly after the first request, and IGMPv3 repeats its report within a second.
"""
MIN_OUTAGE_REPLIES = 3
"""The minimum number of lost replies that indicates an outage rather than random loss.

In such an outage, multicast either stopped or started late.
"""
QUERY_INTERVAL_S = 125.0
"""The default query interval (RFC 9776 section 8.2)."""
MEMBERSHIP_S = 260.0
"""The membership timeout of most switches (RFC 9776 section 8.4: 2 x 125 s + 10 s)."""
EXPIRY_RANGE_S = (240.0, 330.0)
"""The range of times, in seconds, in which a stop of multicast is attributed to membership expiry.

Memberships expire after 260 s (RFC 9776) to 300 s (Open vSwitch, FortiSwitch). The range is wider because
IGMPv2 reports are repeated for 10 s, and because a probe may start shortly after it joins the group.
"""


class LossShape(Enum):
    """The kind of loss pattern that the replies of a probe run show."""

    COMPLETE = "complete"
    NEVER = "never"
    STOPPED = "stopped"
    BEGAN_LATE = "began late"
    ON_AND_OFF = "on and off"
    SCATTERED = "scattered"
    SOME_LOST = "some lost"
    """Some replies were lost, at unknown times."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LossPattern:
    """The kind of loss pattern in a probe run, and the point at which multicast stopped or began.

    ``turned`` is the request number at that point, and ``turned_s`` is the time. Both are None if there is no
    such point or if it is unknown.
    """

    shape: LossShape
    turned: int | None = None
    turned_s: float | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class ProbeFigures(Fact):
    """The statistics of the unicast, multicast or broadcast probe replies that one node (``where``) received
    from one peer.

    Requests are numbered from 1 and sent every ``interval_s`` seconds. ``first`` and ``last`` are the numbers
    of the first and last reply received. ``gaps`` lists the missing ranges between them as (first, last).
    Each of these four fields is None if unknown.

    If the input starts in the middle of a run, ``skipped`` counts the earlier requests, which ``sent``
    excludes. ``size`` is the UDP payload size in bytes. ``source_specific`` means that the group was joined
    for this peer only. ``received`` excludes duplicates. ``mean_s`` is the mean round-trip time.
    """

    subject: ClassVar[str] = "loss and duplicates in probe results"

    tool: str
    peer: str
    cast: AnswerCast
    sent: int
    received: int
    duplicates: int = 0
    first: int | None = None
    last: int | None = None
    gaps: tuple[tuple[int, int], ...] | None = None
    interval_s: float | None = None
    group: str = ""
    size: int | None = None
    source_specific: bool = False
    skipped: int = 0
    mean_s: float | None = None

    @property
    def loss(self) -> float:
        """The fraction of probe replies that were lost, from 0 to 1.

        The value is 0 if no requests were sent.
        """
        return max(0.0, 1 - self.received / self.sent) if self.sent else 0.0

    @property
    def loss_percent(self) -> int:
        """The loss as omping and ssmping print it: a percentage, rounded down."""
        return max(0, self.sent - self.received) * 100 // self.sent if self.sent else 0

    @property
    def duration_s(self) -> float | None:
        """The duration of the probe run in seconds, or None if the request interval is unknown."""
        return None if self.interval_s is None else (self.skipped + self.sent) * self.interval_s

    def describe(self) -> str:
        """Return the reply counts and the loss pattern."""
        seen = classify_loss(self)
        counted = f"{self.received} of {self.sent} {self.cast.value} replies"
        counted += f" starting at sequence number {self.skipped + 1}" if self.skipped else ""
        duplicated = f", {self.duplicates} duplicated" if self.duplicates else ""
        at = f"{seen.turned_s:.0f} s" if seen.turned_s is not None else f"reply {seen.turned}"
        match seen.shape:
            case LossShape.STOPPED:
                when = f", stopped after {at}"
            case LossShape.BEGAN_LATE:
                when = f", started at {at}"
            case LossShape.ON_AND_OFF:
                when = " in long outages"
            case LossShape.SCATTERED:
                when = " sporadically"
            case LossShape.COMPLETE | LossShape.NEVER | LossShape.SOME_LOST:
                when = ""
            case _:
                assert_never(seen.shape)
        return f"{self.peer}: {counted}, {self.loss_percent}% lost{when}{duplicated}"

    @property
    def is_abnormal(self) -> bool:
        """Whether replies were lost, or no request was sent."""
        return not self.sent or classify_loss(self).shape is not LossShape.COMPLETE


def classify_loss(figures: ProbeFigures) -> LossPattern:
    """Classify the arrival pattern of the replies in ``figures``."""
    if not figures.received:
        return LossPattern(shape=LossShape.NEVER if figures.sent else LossShape.COMPLETE)
    lost = figures.sent - figures.received
    if figures.loss < NEGLIGIBLE_LOSS or lost == 1:
        return LossPattern(shape=LossShape.COMPLETE)
    # A stop can be detected only if the number of the last reply is known.
    if figures.last is not None and figures.gaps is not None:
        return _classify_gaps(figures, figures.last, figures.gaps)
    if (
        figures.first is not None
        and _last(figures) - figures.first + 1 - figures.received <= NEGLIGIBLE_LOSS * lost
    ):
        return _late_start(figures, figures.first)
    return LossPattern(shape=LossShape.SOME_LOST, turned_s=_estimated_stop_s(figures))


def _classify_gaps(figures: ProbeFigures, last: int, gaps: tuple[tuple[int, int], ...]) -> LossPattern:
    between = sum(end - start + 1 for start, end in gaps)
    after = _last(figures) - last
    before = (figures.first or 1) - 1 - figures.skipped
    lost = between + after + before
    if after >= MIN_OUTAGE_REPLIES and after >= 0.8 * lost:
        return LossPattern(shape=LossShape.STOPPED, turned=last, turned_s=_seconds(figures, last))
    if before >= MIN_OUTAGE_REPLIES and before >= 0.8 * lost:
        return _late_start(figures, figures.skipped + before + 1)
    outages = [end - start + 1 for start, end in gaps if end - start + 1 >= MIN_OUTAGE_REPLIES]
    if outages and sum(outages) + after + before >= 0.8 * lost:
        return LossPattern(shape=LossShape.ON_AND_OFF)
    return LossPattern(shape=LossShape.SCATTERED)


def _late_start(figures: ProbeFigures, first: int) -> LossPattern:
    seconds = _seconds(figures, first - 1)
    if seconds is not None and seconds <= JOIN_GRACE_S:
        return LossPattern(shape=LossShape.COMPLETE)
    return LossPattern(shape=LossShape.BEGAN_LATE, turned=first, turned_s=seconds)


def _estimated_stop_s(figures: ProbeFigures) -> float | None:
    """Estimate when multicast stopped, assuming that all losses occurred at the end of the probe run."""
    return _seconds(figures, figures.skipped + figures.received)


def _last(figures: ProbeFigures) -> int:
    """Return the sequence number of the last request in a probe run."""
    return figures.skipped + figures.sent


def _seconds(figures: ProbeFigures, requests: int) -> float | None:
    return None if figures.interval_s is None else requests * figures.interval_s
