"""Checks for delayed multicast, multicast that stops early, and unanswered membership queries."""

from __future__ import annotations

from _mcast_site.diagnosis.fact_index import FactIndex, ProbePair
from _mcast_site.diagnosis.findings import (
    RuleFinding,
    facts_of_pairs,
    format_path,
    format_transition_time,
    make_finding,
)
from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.host_multicast import GroupJoined
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.patterns import EXPIRY_RANGE_S, NEGLIGIBLE_LOSS, LossShape
from _mcast_site.facts.probes import Pinged
from _mcast_site.facts.snooping import Family
from _mcast_site.facts.traffic import QueriesUnanswered
from ..corosync.cluster_findings import find_isolated_nodes
from ..corosync.log_findings import cite, events_of
from .host_findings import find_corosync_retransmits
from .probe_findings import find_total_loss, find_total_loss_on_all_nodes
from .switch_findings import find_querier_not_configured

_SLOW_FACTOR = 10
_SLOW_MARGIN_S = 0.02
"""The margin, in seconds, above which multicast counts as slower than unicast.

The mean multicast round-trip time must exceed the mean unicast round-trip time both by this margin and by the
factor ``_SLOW_FACTOR``.
"""
_SHORTEST_MEMBERSHIP_S = 20.0
_SAME_TIME_S = 3.0
_MIN_RECOVERIES = 8
_MANY_RECOVERIES = 30
_LOSS = (EventKind.RETRANSMIT, EventKind.RECEIVE_FAILED)


def describe_slow_multicast(pair: ProbePair) -> str:
    """Describe the round-trip times if multicast is much slower than unicast.

    Otherwise, return an empty string.
    """
    multicast_s, unicast_s = pair.multicast.mean_s, pair.unicast.mean_s if pair.unicast else None
    if multicast_s is None or unicast_s is None:
        return ""
    if multicast_s < max(unicast_s * _SLOW_FACTOR, unicast_s + _SLOW_MARGIN_S):
        return ""
    return (
        f"the mean round-trip time to {pair.peer} is {multicast_s * 1000:.1f} ms for multicast, but "
        f"{unicast_s * 1000:.1f} ms for unicast"
    )


def find_slow_multicast(case: FactIndex) -> list[RuleFinding | None]:
    """Find peers whose multicast replies take far longer than their unicast replies."""
    return [make_finding(text, pair.facts) for pair in case.pairs if (text := describe_slow_multicast(pair))]


def find_common_early_stop(case: FactIndex) -> RuleFinding | None:
    """Detect that multicast from several peers stopped after the same time, before the default timeout."""
    pairs = case.only_multicast_lost(LossShape.SOME_LOST, LossShape.STOPPED)
    times_s = [pair.pattern.turned_s for pair in pairs if pair.has_outage and pair.pattern.turned_s]
    if len(times_s) < max(2, len(case.pairs)) or max(times_s) - min(times_s) > _SAME_TIME_S:
        return None
    if not _SHORTEST_MEMBERSHIP_S <= times_s[0] < EXPIRY_RANGE_S[0]:
        return None
    duration = format_transition_time(pairs).removeprefix("after ")
    return make_finding(f"multicast {format_path(pairs)} lasted {duration} each", facts_of_pairs(pairs))


def find_loss_after_join(case: FactIndex) -> RuleFinding | None:
    """Detect that omping received nothing on any node, although no switch is known to snoop.

    omping joins its group when it starts, so its memberships cannot have expired.
    """
    is_omping = all(pair.multicast.tool == "omping" for pair in case.pairs)
    has_snooping_switch = any(not switch.linux for switch in case.snooping_switches)
    return find_total_loss_on_all_nodes(case) if is_omping and not has_snooping_switch else None


def find_loss_without_queries(case: FactIndex) -> RuleFinding | None:
    """Find peers whose multicast never arrived, unless ``find_loss_after_join`` describes that loss."""
    return None if find_loss_after_join(case) else find_total_loss(case)


def find_filtered_queries(case: FactIndex) -> RuleFinding | None:
    """Detect that the nodes receive no queries, and no multicast for a group that they have just joined."""
    if not find_loss_after_join(case):
        return None
    return make_finding("the nodes did not receive any query either", case.missing_queriers)


def find_lossy_pings(case: FactIndex) -> list[RuleFinding | None]:
    """Find peers with partial ping loss."""
    return [
        make_finding(f"{ping.peer} answered only {ping.received} of {ping.sent} pings", (ping,))
        for ping in case.all(Pinged)
        if ping.received and ping.sent - ping.received > max(1, NEGLIGIBLE_LOSS * ping.sent)
    ]


def find_retransmits_of_unknown_transport(case: FactIndex) -> RuleFinding | None:
    """Detect retransmissions in a cluster that is not known to use multicast or unicast."""
    is_unknown = case.traffic.uses_multicast is None and not case.snooping_switches
    return find_corosync_retransmits(case) if is_unknown else None


def find_recovered_retransmits(case: FactIndex) -> RuleFinding | None:
    """Detect that corosync keeps losing single messages, whose retransmissions then arrive."""
    events = [event for event in case.timeline.faults if event.kind in _LOSS]
    moving = [event for event in events if _keeps_recovering(event)]
    if not moving or any(event.kind is EventKind.RECEIVE_FAILED for event in events):
        return None
    count = max(event.recoveries for event in moving)
    return make_finding(f"corosync lost messages and recovered them at least {count} times", cite(moving))


def _keeps_recovering(event: LogEvent) -> bool:
    """Return whether the lists move on too often for a total loss, under which they change a few times."""
    return event.recoveries >= min(max(_MIN_RECOVERIES, event.count / 4), _MANY_RECOVERIES)


def find_failure_to_form(case: FactIndex) -> RuleFinding | None:
    """Detect that the nodes of a multicast cluster are each alone, and were so before memberships expired."""
    events = case.timeline.events if case.traffic.transport == "udp" else ()
    starts = [event for event in events if event.kind is EventKind.STARTED and event.time_s]
    times_s = [event.time_s or 0.0 for event in starts]
    has_formed = any(len(event.members or ()) > 1 for event in events)
    if len({event.where for event in starts}) < 2 or has_formed or not find_isolated_nodes(case):
        return None
    if max(times_s) - min(times_s) >= EXPIRY_RANGE_S[0]:
        return None
    return make_finding("the nodes did not find each other even directly after they started", cite(starts))


def _first_loss(case: FactIndex) -> tuple[list[float], tuple[Fact, ...]]:
    """Return each node's corosync uptime at the start of the current multicast loss, with the evidence."""
    incidents = case.timeline.current if case.traffic.transport == "udp" else ()
    losses = [event for incident in incidents for event in events_of(incident, *_LOSS) if event.time_s]
    if not losses or find_recovered_retransmits(case):
        return [], ()
    first = min(losses, key=lambda event: event.time_s or 0.0)
    starts = {
        event.where: event
        for event in case.timeline.events
        if event.kind is EventKind.STARTED and event.time_s and event.time_s < (first.time_s or 0.0)
    }
    ages_s = [(first.time_s or 0.0) - (start.time_s or 0.0) for start in starts.values()]
    return ages_s, tuple(cite((first, *starts.values())))


def uptime_at_loss_s(case: FactIndex) -> float | None:
    """Return the longest uptime of any node's corosync at the start of the current multicast loss.

    The result is 0 if the nodes never found each other, and None if the logs do not show every start.
    """
    if find_failure_to_form(case):
        return 0.0
    ages_s, _ = case.derived(_first_loss)
    return max(ages_s) if len(ages_s) >= max(2, len(case.traffic.nodes)) else None


def find_cluster_loss_at_expiry(case: FactIndex) -> RuleFinding | None:
    """Detect that corosync began to lose multicast one membership interval after a node started."""
    ages_s, facts = case.derived(_first_loss)
    age_s = next((age_s for age_s in ages_s if EXPIRY_RANGE_S[0] <= age_s <= EXPIRY_RANGE_S[1]), None)
    return (
        None if age_s is None else make_finding(f"the loss began {age_s:.0f} s after corosync started", facts)
    )


def find_cluster_loss_before_expiry(case: FactIndex) -> RuleFinding | None:
    """Detect that corosync lost multicast before any default membership could expire.

    The check does not apply if the input shows that a querier is missing, because the timers may be shorter.
    """
    ages_s, facts = case.derived(_first_loss)
    if len(ages_s) < 2 or max(ages_s) >= EXPIRY_RANGE_S[0]:
        return None
    if case.missing_queriers or find_querier_not_configured(case):
        return None
    return make_finding(f"the loss began at most {max(ages_s):.0f} s after the nodes started", facts)


def find_unanswered_queries(case: FactIndex) -> list[RuleFinding | None]:
    """Find captures in which a host that has joined a group sends no report after several queries."""
    return [
        make_finding(
            f"{silence.describe()}, although {silence.where or 'the host'} has joined {joined[0].group}",
            (silence, *joined),
        )
        for silence in case.all(QueriesUnanswered)
        if (joined := _memberships(case, silence))
    ]


def _memberships(case: FactIndex, silence: QueriesUnanswered) -> list[GroupJoined]:
    return [
        joined
        for joined in case.all(GroupJoined)
        if case.may_be_same_host(joined.where, silence.where)
        and (":" in joined.group) == (silence.family is Family.MLD)
        and (not silence.interface or joined.interface == silence.interface)
    ]
