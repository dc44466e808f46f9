"""Checks for VRRP routers that became the master although another master may have been running."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.diagnosis.graded_findings import Graded
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.facts.event_kinds import VRRP_EVENTS, VRRP_LOSSES, EventKind
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.text import format_duration
from ..corosync.log_findings import Findings, describe
from .outages import DAY_S, recent_events, router_of

_ELECTION_S = 10.0
"""The period within which the events of one election occur, with advertisement intervals of up to 3 s."""
_IMMEDIATE_S = 2.0
"""A master that has restarted needs longer than this to take over again with the default interval."""
_HANDOVERS = frozenset(
    {
        *VRRP_LOSSES,
        EventKind.VRRP_STARTED,
        EventKind.VRRP_STOPPED,
        EventKind.VRRP_RESIGNED,
        EventKind.VRRP_FAULT,
        EventKind.BOOT,
    }
)


def _near(
    case: FactIndex, takeover: LogEvent, kinds: Collection[EventKind], from_s: float, to_s: float
) -> Iterator[LogEvent]:
    """Yield the events of all routers in a period relative to a takeover."""
    for event in case.timeline.events:
        if event.kind in kinds and event.time_s is not None and takeover.time_s is not None:
            last_s = event.last_s or event.time_s
            if last_s >= takeover.time_s + from_s and event.time_s <= takeover.time_s + to_s:
                yield event


def find_brief_masters(case: FactIndex) -> Iterator[Graded]:
    """Find backups that took over and stepped down again, although no router restarted or failed."""
    recent = set(recent_events(case.timeline, EventKind.VRRP_MASTER, DAY_S))
    routers = {router_of(event) for event in case.timeline.events if event.kind in VRRP_EVENTS}
    # Without the peer's log, a longer takeover cannot be distinguished from a restart of the peer.
    limit_s = _ELECTION_S if len(routers) > 1 else _IMMEDIATE_S
    takeovers: dict[tuple[str, str], LogEvent] = {}
    for event in case.timeline.events:
        instance = (router_of(event), event.detail)
        if event.kind is EventKind.VRRP_MASTER and event.time_s is not None and event in recent:
            takeovers[instance] = event
        elif event.kind is EventKind.VRRP_BACKUP and (takeover := takeovers.pop(instance, None)):
            held_s = (event.time_s or 0) - (takeover.time_s or 0)
            if held_s <= limit_s and not any(_near(case, takeover, _HANDOVERS, -_ELECTION_S, held_s)):
                text = (
                    f"{describe(case.timeline, takeover)}, and stepped down after {format_duration(held_s)}"
                )
                finding = RuleFinding(text=text, facts=(takeover, event), site=FaultSite(host=event.where))
                yield Weight.POINTS if held_s <= _IMMEDIATE_S else Weight.SUGGESTS, finding


def find_takeovers_after_link_up(case: FactIndex) -> Findings:
    """Find routers that took over as soon as their link returned, with no sign of contact with a peer."""
    for takeover in recent_events(case.timeline, EventKind.VRRP_MASTER, DAY_S):
        router = router_of(takeover)
        kinds = {EventKind.VRRP_INTERFACE_UP, EventKind.VRRP_PREEMPTING, EventKind.VRRP_STARTED}
        own = {e.kind: e for e in _near(case, takeover, kinds, -_ELECTION_S, 0) if router_of(e) == router}
        demotions = _near(case, takeover, {EventKind.VRRP_BACKUP}, -_IMMEDIATE_S, _IMMEDIATE_S)
        if own.keys() == {EventKind.VRRP_INTERFACE_UP} and all(
            router_of(event) == router for event in demotions
        ):
            link_up = own[EventKind.VRRP_INTERFACE_UP]
            delay = format_duration((takeover.time_s or 0) - (link_up.time_s or 0))
            yield make_finding(
                f"{describe(case.timeline, takeover)}, {delay} after {link_up.interface} came up",
                (link_up, takeover),
                site=FaultSite(host=takeover.where, interface=link_up.interface),
            )
