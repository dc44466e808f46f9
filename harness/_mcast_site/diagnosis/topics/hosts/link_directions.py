"""Derive the delivery in each direction of the kronosnet links from the heartbeat counters.

Both ends of a link send pings at the same rate, even while the link is down, and answer every ping with a
pong. A node that receives more pings than pongs can therefore receive from its peer, but loses what it sends.
The counters are cumulative since each daemon's start, so a direction is omitted if an earlier outage, a
restart or the drift of the timers could account for the difference.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from enum import StrEnum
from typing import NamedTuple

from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.incidents.current_state import collection_time, is_stalled_now
from _mcast_site.facts.hosts import KnetLink
from .host_state import host_states
from .quality_findings import lost_pongs, numeric_setting, token_timeout_s

_IN_FLIGHT = 2
"""The difference between two counters that packets in flight and the order of start-up can cause."""
_MIN_PINGS = 6
_DRIFT = 0.01
"""The largest relative difference between the ping rates of two nodes with the same settings."""
_UNNOTICED_LOSS = 0.05
"""The largest share of pings that a link is assumed to lose without ever going down."""
_TIMER_RESOLUTION_S = 0.2
_RECENT_S = 120.0


class LinkDirection(NamedTuple):
    """One direction of a corosync link between two nodes."""

    link: int
    sender: str
    receiver: str

    def reverse(self) -> LinkDirection:
        """Return the opposite direction of the same link."""
        return LinkDirection(self.link, self.receiver, self.sender)


class Delivery(StrEnum):
    """How many of the packets in one direction arrive."""

    ALL = "all"
    SOME = "some"
    NONE = "none"


@dataclass(frozen=True, slots=True, kw_only=True)
class _End:
    """The counters of one end of a link.

    ``outage_pings`` is the least number of pings sent since the link went down, or 0 if the log does not show
    that time. ``has_recovered`` is True if an outage of the link ended recently.
    """

    status: KnetLink
    sent: int
    answered: int
    received: int
    outage_pings: float
    has_recovered: bool

    @property
    def unanswered(self) -> int:
        return self.sent - self.answered


def link_directions(case: FactIndex) -> dict[LinkDirection, Delivery]:
    """Return the current delivery of small packets, in the directions for which the evidence is clear."""
    ends = dict(_ends(case))
    is_stalled = is_stalled_now(case.timeline, case.facts)
    directions = {}
    for direction, near in ends.items():
        far = ends.get(direction.reverse())
        if far is None:
            is_calm = not (is_stalled or near.has_recovered or lost_pongs(near.status))
            delivery = Delivery.ALL if near.status.connected and is_calm else None
        elif near.status.connected or far.status.connected or near.has_recovered or far.has_recovered:
            delivery = _while_up(near, far, is_stalled=is_stalled)
        else:
            delivery = _while_down(near, far)
        if delivery is not None:
            directions[direction] = delivery
    return directions


def _ends(case: FactIndex) -> Iterator[tuple[LinkDirection, _End]]:
    """Yield the end of each link, together with the direction in which that end sends."""
    now_s = collection_time(case.timeline, case.facts)
    for status in case.all(KnetLink):
        sent, answered, received = status.pings_sent, status.pongs_received, status.pings_received
        if sent is None or answered is None or received is None or status.connected is None:
            continue
        node, peer = case.traffic.name_of(status.where), case.traffic.name_of(status.peer)
        if not node or node == peer or case.traffic.node(status.peer) is None:
            continue
        direction = LinkDirection(int(status.link), node, peer)
        down_s, has_recovered = 0.0, False
        for outage in case.timeline.outages if now_s else ():
            if (outage.link, outage.node, outage.peer) == direction and now_s and outage.start_s:
                down_s = 0.0 if outage.ended else now_s - outage.start_s
                has_recovered |= not outage.planned and now_s - (outage.end_s or 0) <= _RECENT_S
        pings = down_s / _ping_period_s(case, status)
        end = _End(
            status=status,
            sent=sent,
            answered=answered,
            received=received,
            outage_pings=pings,
            has_recovered=has_recovered,
        )
        yield direction, end


def _ping_period_s(case: FactIndex, status: KnetLink) -> float:
    """Return the longest time between two pings; see knet_ping_interval in corosync.conf(5)."""
    host = case.derived(host_states)[status.where]
    interval_ms = numeric_setting(host, f"totem.interface.{status.link}.knet_ping_interval")
    return (interval_ms / 1000 if interval_ms else token_timeout_s(case, host) / 4) + _TIMER_RESOLUTION_S


def _while_up(near: _End, far: _End, *, is_stalled: bool) -> Delivery | None:
    """Return the delivery from ``near`` to ``far`` on a link that is up or flapping."""
    is_flapping = near.has_recovered or far.has_recovered or near.status.connected != far.status.connected
    if _is_lossy(near, far):
        is_current = is_flapping or is_stalled or near.status.times_up == 1
        return Delivery.SOME if is_current else None
    is_complete = abs(near.received - far.answered) <= _IN_FLIGHT
    if is_flapping:
        return Delivery.ALL if is_complete and _is_lossy(far, near) else None
    has_surplus = near.received - near.answered >= max(_MIN_PINGS, _DRIFT * near.answered)
    return Delivery.ALL if is_complete or not (is_stalled or has_surplus) else None


def _is_lossy(near: _End, far: _End) -> bool:
    """Return whether the counters of both ends show that pongs from ``near`` were lost."""
    return bool(lost_pongs(near.status)) and near.received - far.answered >= _MIN_PINGS


def _while_down(near: _End, far: _End) -> Delivery | None:
    """Return the delivery from ``near`` to ``far`` on a link that is down at both ends."""
    if _only_receives(far, near):
        return Delivery.ALL
    if any(end.unanswered < max(_MIN_PINGS, end.outage_pings - _IN_FLIGHT) for end in (near, far)):
        return None  # The outage has only just begun, or some pings are still answered.
    is_silent = abs(_surplus(far, near)) <= _IN_FLIGHT
    return Delivery.NONE if is_silent or _only_receives(near, far) else None


def _surplus(end: _End, other: _End) -> int:
    """Count the pings that ``end`` received while its own packets were lost.

    If both daemons have counted over the same period, the peer's pongs give a result that is free of drift.
    """
    return end.received - (other.answered if _share_period(end, other) else end.answered)


def _share_period(end: _End, other: _End) -> bool:
    is_similar = abs(end.answered - other.answered) <= _MIN_PINGS + _DRIFT * end.answered
    return is_similar and end.status.times_up == other.status.times_up


def _only_receives(end: _End, other: _End) -> bool:
    """Return whether ``end`` received pings during the current outage, while ``other`` received none."""
    surplus = _surplus(end, other)
    # Each lost pong from before the outage is also an unanswered ping from before the outage.
    earlier = max(0.0, end.unanswered - end.outage_pings)
    if end.status.times_up in {0, 1}:
        earlier = min(earlier, _UNNOTICED_LOSS * end.answered)
    drift = 0.0 if _share_period(end, other) else _DRIFT * end.answered
    is_one_sided = abs(_surplus(other, end)) <= surplus / 4
    return is_one_sided and surplus - earlier - drift >= _MIN_PINGS and surplus <= 2 * end.unanswered
