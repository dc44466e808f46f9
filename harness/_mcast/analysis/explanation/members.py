"""Explains why a switch port is not a member port although a host behind the port wants the group.

Either the snooping entry was removed and no report has renewed it, or no report ever arrived. Each function
yields a chain of sentences in which each sentence explains the previous sentence. The chain ends at the root
cause or where the records give no further evidence.
"""

import math
from collections.abc import Iterable, Iterator

from _mcast.net.protocols.causes import UNEXPLAINED, CauseKind
from _mcast.net.protocols.dialect import source_specific
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.plan.resolve.device_names import bond_name, domain_name
from _mcast.plan.types.model import ActionKind, End
from _mcast.scenario.source.duration import text as seconds
from _mcast.text import count
from ..observations.causes import in_brackets
from ..observations.model import Igmp, TableUpdate
from ..observations.phrases import format_time
from . import rules
from .bonds import find_last_failover
from .filters import describe_port
from .hosts import answer_delay_s, trace_answer_delay, trace_no_reports, trace_unanswered_queries
from .queriers import (
    forgery_of,
    response_time_s,
    trace_ignored_any_source_join,
    trace_lost_queries,
    trace_missing_queries,
    trace_missing_sources,
    trace_no_query_since,
)
from .reasons import Evidence, consequence, is_certain, root_cause, transient_cause
from .receiver_groups import explain_not_reported
from .reports import lost_reports, report_path, trace_report_suppression
from .shared_querier import explain_pruning_without_queries
from .steps import ExecutedStep
from .subject import TracedDatagram
from .versions import trace_unsupported_reports

_AGED = frozenset({CauseKind.MEMBER_AGED, CauseKind.SOURCE_AGED, CauseKind.MEMBER_AGED_IN_TURN})
_UNANSWERED = frozenset({CauseKind.LEAVE_UNANSWERED, CauseKind.SOURCE_UNANSWERED})
_MAX_LEAVE_LATENCY_S = 20.0
"""An upper bound on the time from a leave message to the removal of the snooping entry.

The bound holds for all default querier settings.
"""
_RESTORING_ACTIONS = frozenset({ActionKind.LINK_UP, ActionKind.RESTORE, ActionKind.REPAIR})


def trace_missing_member(case: TracedDatagram, switch: str, port: str) -> Iterator[Evidence]:
    """Explain why a switch port is not a member port for the traced datagram's group."""
    if why := explain_not_reported(case):
        yield root_cause(why)
        return
    line = case.last_member_line(switch, port)
    if line is None:
        yield from _never_learned(case, switch, port)
    elif not line.present:
        yield from _explain_removal(case, switch, line)


# --- removed entries ----------------------------------------------------------------------------------------


def _explain_removal(case: TracedDatagram, switch: str, line: TableUpdate) -> Iterator[Evidence]:
    """Explain why a snooping table entry was removed and has not been restored."""
    config, kind = case.behaviour(switch), line.cause.kind
    place = case.towards(switch, line.port)
    if kind is CauseKind.FAST_LEAVE:
        yield from _explain_fast_leave(case, switch, line)
    elif kind in _UNANSWERED or _may_have_left(case, switch, line):
        yield from _left_without_answer(case, switch, line)
    elif (step := _step_at(case, switch, line)) is not None:
        yield root_cause(
            f"{switch} removed port {place} from {case.group} at {format_time(line.at_s)}, after {step}"
            + _cite_removal(case, switch, line)
        )
        yield from _not_reported_since(case, switch, line.at_s)
    elif config is not None and (kind in _AGED or _may_have_expired(case, switch, line)):
        peer, interval_s = case.network.peer(switch, line.port), config.membership_interval_s
        origin = f"from {peer}" if case.network.is_host(peer) else "on that port"
        after = f", {seconds(interval_s)} after the last report {origin}" if interval_s else ""
        if line.at_s < interval_s:
            after += ", which was sent before time 0"
        timeout = f" after {seconds(interval_s)}" if interval_s else ""
        yield consequence(
            f"the membership of port {place} on {switch} expired at {format_time(line.at_s)}{after}",
            rules.AGEING[case.protocol],
            statement=f"the group membership of {case.receiver} expired on {switch}{timeout}",
        )
        yield from _not_renewed(case, switch, line, interval_s)
    else:
        why = in_brackets(case.network.cause_of(line)) + _cite_removal(case, switch, line)
        yield root_cause(f"{switch} removed port {place} from {case.group} at {format_time(line.at_s)}{why}")
        yield from _not_reported_since(case, switch, line.at_s)


def _cite_removal(case: TracedDatagram, switch: str, line: TableUpdate) -> str:
    """Cite the changed setting that has removed a snooping entry, if there is one."""
    if line.cause.kind is CauseKind.CONFIGURED:
        return case.cite(switch, "static_groups")
    if line.cause.kind in {CauseKind.SNOOPING_SWITCHED_OFF, CauseKind.SNOOPING_SWITCHED_ON}:
        return case.cite(switch, "snooping")
    return case.network.cite_link_change(case.network.link_at(switch, line.port), line.at_s)


def _step_at(case: TracedDatagram, switch: str, line: TableUpdate) -> ExecutedStep | None:
    """Return the timeline step that could have removed a snooping entry from a Linux bridge or Open vSwitch.

    Return None if there is no such step.
    """
    if line.cause.kind not in UNEXPLAINED:
        return None
    ended = case.last_step(switch, ActionKind.RESTART_SWITCH, ActionKind.CONFIGURE)
    down = case.last_step_at(End(device=switch, port=line.port), ActionKind.LINK_DOWN)
    near_s = max(1.0, case.network.history.guard_s)
    steps = [step for step in (ended, down) if step is not None and 0 <= line.at_s - step.at_s <= near_s]
    return max(steps, key=lambda step: step.at_s, default=None)


def _may_have_left(case: TracedDatagram, switch: str, line: TableUpdate) -> bool:
    """Return whether a recent leave message could have removed an entry from a native switch's snooping
    table.
    """
    config = case.behaviour(switch)
    leaves = case.messages_at(switch, line.port, "leave")
    if config is None or not leaves or line.cause.kind not in UNEXPLAINED:
        return False
    takes_s = config.last_member_interval_s * max(config.last_member_count, 1) + 1.0
    return leaves[-1].at_s <= line.at_s <= leaves[-1].at_s + takes_s


def _may_have_expired(case: TracedDatagram, switch: str, line: TableUpdate) -> bool:
    """Return whether an entry that a native switch removed for an unknown reason was old enough to expire.

    An entry that is recorded at time 0 was learned somewhat earlier, so half of the timeout is sufficient.
    """
    config = case.behaviour(switch)
    if config is None or line.cause.kind not in UNEXPLAINED:
        return False
    added = case.at(math.nextafter(line.at_s, -math.inf)).last_member_line(switch, line.port)
    return added is None or line.at_s - added.at_s >= config.membership_interval_s / 2


def _explain_fast_leave(case: TracedDatagram, switch: str, line: TableUpdate) -> Iterator[Evidence]:
    config = case.behaviour(switch)
    rule = "" if config is None else rules.setting(case.network.switches[switch], config, "fast_leave")
    left = line.cause.address
    leaver, place = case.named(left), case.towards(switch, line.port)
    yield root_cause(
        f"{switch} uses fast leave, so a leave from {leaver} removed port {place} from the group at "
        f"{format_time(line.at_s)} without a query for other members"
        + case.cite(switch, "fast_leave", "fast_leave_ports"),
        rule,
        includes_effect=True,
    )
    is_overdue = any(
        line.at_s < query.at_s < case.at_s - response_time_s(case, query.source) - 1
        for query in case.queries(switch)
    )
    if is_overdue:
        yield from _not_reported_since(case, switch, line.at_s)
    elif case.network.device_with(left) != case.receiver:
        yield transient_cause(
            f"{case.receiver} is still a member behind that port, but does not report until it is queried",
            includes_effect=True,
        )


def _left_without_answer(case: TracedDatagram, switch: str, line: TableUpdate) -> Iterator[Evidence]:
    leaver, left_s = _leaver(case, switch, line)
    leave = f"{leaver} left the group at {format_time(left_s)}" if leaver else "a host left the group"
    place = case.towards(switch, line.port)
    yield consequence(
        (
            f"{switch} removed port {place} at {format_time(line.at_s)} "
            f"because no member responded after {leave}"
        ),
        rules.LEAVES[case.protocol],
        statement=f"{switch} stopped forwarding the group to port {place} after {leave}",
    )
    for cable in report_path(case, switch):
        config, here = case.behaviour(cable.far.device), cable.far.device
        if config is not None and config.snooping and not config.group_queries:
            yield root_cause(
                f"{here} does not forward group-specific queries (group_queries), so {case.receiver} "
                f"could not confirm that it is still a member{case.cite(here, 'group_queries')}",
                rules.SET_BY_SCENARIO,
            )
            return
    ends = (end for _, end in case.network.history.members.intervals(case.stream.number, case.receiver))
    if not any(line.at_s - _MAX_LEAVE_LATENCY_S <= end <= line.at_s for end in ends):
        yield from _trace_absent_querier(case, switch)
        yield from trace_unanswered_queries(case, case.tables(switch).querier, case.group)


def _trace_absent_querier(case: TracedDatagram, switch: str) -> Iterator[Evidence]:
    """Explain why no query followed a leave on a Linux bridge that lowers its timers without any query."""
    config, queries = case.behaviour(switch), case.queries(switch)
    if config is None or not (config.is_linux_bridge and config.source_filtering) or not queries:
        return
    device = case.network.device_with(queries[-1].source)
    if device and case.querier_of(device) is None:
        yield from trace_no_query_since(case, switch, queries[-1])
    elif device:
        yield from trace_lost_queries(case, device, switch)


def _leaver(case: TracedDatagram, switch: str, line: TableUpdate) -> tuple[str, float]:
    """Return the host that left a group shortly before a snooping entry was removed, and the time of the
    leave.

    IGMPv3 and MLDv2 hosts send no separate leave message, so their leave is looked up in the run's membership
    history.
    """
    leaves = [leave for leave in case.messages_at(switch, line.port, "leave") if leave.at_s <= line.at_s]
    if leaves:
        return case.network.device_with(leaves[-1].source) or leaves[-1].source, leaves[-1].at_s
    history = case.network.history
    ends = [
        (end, host.name)
        for host in history.plan.nodes
        for _, end in history.members.intervals(case.stream.number, host.name)
        if line.at_s - _MAX_LEAVE_LATENCY_S <= end <= line.at_s
    ]
    at_s, name = max(ends, default=(0.0, ""))
    return name, at_s


# --- queries that should have triggered a report ------------------------------------------------------------


def _not_reported_since(case: TracedDatagram, switch: str, since_s: float) -> Iterator[Evidence]:
    """Explain why the receiver has sent no report since its snooping entry was lost or its path to the switch
    was restored.
    """
    for cable in report_path(case, switch):
        if why := case.network.describe_outage(cable, case.at_s):
            yield root_cause(why)
            return
    changed = trace_last_failover(case.receiver, case.network.until(case.at_s)) or _trace_guest_failover(case)
    if changed is not None and changed[0] > since_s:
        yield from _if_explained(changed[1], _awaits_query(case, switch, changed[0]))
    else:
        yield from _awaits_query(case, switch, since_s)


def trace_last_failover(host: str, steps: Iterable[ExecutedStep]) -> tuple[float, Evidence] | None:
    """Return the time of a host's last bond failover and the failover's effect on membership reports.

    Return None if the bond has never failed over.
    """
    done = tuple(steps)
    last = find_last_failover(bond_name(host), done)
    if last is None:
        return None
    reported = any(
        step.action.kind is ActionKind.REPORT_AGAIN and step.action.target == host and step.at_s >= last.at_s
        for step in done
    )
    silent = "" if reported else " without resending its membership reports (resend_igmp: 0)"
    return last.at_s, root_cause(
        f"the bond on {host} failed over at {last.when}{silent}",
        statement=f"the bond on {host} failed over at {format_time(last.at_s)}{silent}",
    )


def _trace_guest_failover(case: TracedDatagram) -> tuple[float, Evidence] | None:
    """Like ``trace_last_failover``, but for the bond of the bridge on which the receiver is a guest."""
    host = case.network.hosts[case.receiver]
    bridge = case.network.switches[host.switch]
    last = find_last_failover(
        domain_name(bond_name(bridge.chassis), bridge.vlan), case.network.until(case.at_s)
    )
    if last is None or host.owns_bridge:
        return None
    return last.at_s, root_cause(
        f"the bond of {bridge.chassis} failed over at {format_time(last.at_s)}, and {host.owner} is a guest, "
        "which does not resend its membership reports (the host of a bridge NODE-NAME is NODE)"
    )


def _if_explained(event: Evidence, reasons: Iterator[Evidence]) -> Iterator[Evidence]:
    """Yield the description of an event, followed by the reasons why no membership report was sent
    afterwards.

    If there are no such reasons, the event is yielded as plain evidence and is not marked as a cause.
    """
    known = tuple(reasons)
    yield event if known else str(event)
    yield from known


def _awaits_query(case: TracedDatagram, switch: str, since_s: float) -> Iterator[Evidence]:
    """Explain why no query has triggered a membership report from the receiver since ``since_s``."""
    if shared := _pruned_for_another_querier(case, switch):
        yield from shared
        return
    queries = [query for query in case.queries(switch) if query.at_s >= since_s]
    if not queries:
        yield f"{case.receiver} does not report again until it is queried, and {_last_query(case, switch)}"
        yield from trace_missing_queries(case, switch)
        return
    last = queries[-1]
    if reasons := _best_reasons(
        trace_unanswered_queries(case, last.source),
        _lost_exchange(case, switch, last.source),
        _answer_not_due(case, queries),
    ):
        yield from reasons
    elif case.network.configure_count:  # a later step may have stopped the queries
        yield from trace_no_query_since(case, switch, last)


def _answer_not_due(case: TracedDatagram, queries: list[Igmp]) -> Iterator[Evidence]:
    """Yield an explanation if the receiver still has time to answer the first query since the last step.

    If that query has had no effect, waiting for the answer to a later query does not explain the loss.
    """
    changed_s = max((step.at_s for step in case.network.until(case.at_s)), default=0.0)
    query = next((query for query in queries if query.at_s >= changed_s), queries[-1])
    response_s = response_time_s(case, query.source)
    if case.at_s - query.at_s <= response_s + 1:
        yield transient_cause(
            f"{case.receiver} was queried at {format_time(query.at_s)} and may take up to "
            f"{seconds(response_s)} to answer"
        )


def _best_reasons(*candidates: Iterable[Evidence]) -> tuple[Evidence, ...]:
    """Return the first chain of reasons that is certain, or else the first chain that is not empty."""
    possible: tuple[Evidence, ...] = ()
    for candidate in candidates:
        reasons = tuple(candidate)
        if reasons and is_certain(reasons):
            return reasons
        possible = possible or reasons
    return possible


def _lost_exchange(case: TracedDatagram, switch: str, querier: str) -> tuple[Evidence, ...]:
    """Explain where a querier's queries to the receiver, or the receiver's reports to a switch, are lost."""
    device = case.network.device_with(querier) or switch
    if lost := tuple(trace_lost_queries(case, device, case.receiver)):
        return lost
    return next((loss.reasons for loss in lost_reports(case, switch) if loss.reasons), ())


def _pruned_for_another_querier(case: TracedDatagram, switch: str) -> tuple[Evidence, ...]:
    """Explain a missing snooping entry if the cause is a bridge that shares one querier state between VLANs.

    If the switch received queries earlier, the reasons also explain why the queries stopped. Return an empty
    tuple if the shared state is not the cause.
    """
    reasons = explain_pruning_without_queries(case, switch)
    received = [query for query in case.queries(switch) if not query.sent] if reasons else []
    return (*trace_no_query_since(case, switch, received[-1]), *reasons) if received else reasons


def _last_query(case: TracedDatagram, switch: str) -> str:
    queries = case.queries(switch)
    if not queries:
        return f"{switch} has never received a query"
    last = queries[-1]
    querier = f"{switch} itself" if last.sent else case.named(last.source)
    when = "the start of the run" if last.at_s <= 0 else format_time(last.at_s)
    return f"the last query was sent by {querier} at {when}"


def _not_renewed(
    case: TracedDatagram, switch: str, line: TableUpdate, interval_s: float
) -> Iterator[Evidence]:
    """Explain why no membership report refreshed a snooping entry before the entry aged out."""
    if unread := tuple(trace_unsupported_reports(case, switch, line.port)):
        yield from unread
        return
    if shared := _pruned_for_another_querier(case, switch):
        yield from shared
        return
    resumed = [query for query in case.queries(switch) if query.at_s > line.at_s]
    if (
        resumed
        and case.network.configure_count
        and (lost := _lost_exchange(case, switch, resumed[-1].source))
    ):
        yield from lost  # the original cause of the expiry may belong to an earlier configuration
        return
    renewed_s = line.at_s - interval_s
    since_s = max(renewed_s, 0.0)  # events before the scenario began have timestamp 0
    queries = [query for query in case.queries(switch) if since_s < query.at_s < line.at_s]
    genuine = [query for query in queries if forgery_of(case, query) is None]
    if not queries:
        yield f"no report refreshed the membership, and {_last_query(case, switch)}"
        if too_long := _query_interval_too_long(case, switch, interval_s):
            yield from too_long
        elif resumed:
            gap = f"{format_time(since_s)} and {format_time(resumed[0].at_s)}"
            yield root_cause(f"no query reached {switch} between {gap}")
            yield from _awaits_query(case, switch, line.at_s)
        else:
            yield from trace_missing_queries(case, switch)
        return
    if not genuine:
        yield "no report refreshed the membership, and every query since the last report was forged"
        yield from trace_no_query_since(case, switch, queries[-1])
        return
    first = genuine[0]
    response_s = response_time_s(case, first.source)
    if line.at_s - first.at_s < response_s:
        querier = switch if first.sent else case.named(first.source)
        later = seconds(round(first.at_s - renewed_s, 1))
        yield root_cause(
            f"the next query from {querier} was sent {later} after the last report, which is too late "
            f"because hosts may take up to {seconds(response_s)} to answer"
        )
        return
    yield from _query_without_report(case, switch, first.source, interval_s, line.at_s - first.at_s)


def _query_interval_too_long(case: TracedDatagram, switch: str, lives_s: float) -> tuple[Evidence, ...]:
    """Return an explanation if the query interval is at least as long as the timeout of a snooping entry."""
    queries, config = case.queries(switch), case.behaviour(switch)
    device = (switch if queries[-1].sent else case.network.device_with(queries[-1].source)) if queries else ""
    querier = case.querier_of(device)
    if querier is None or config is None or querier.query_interval_s < lives_s:
        return ()
    rule = rules.setting(
        case.network.switches[switch], config, "membership_interval", "membership_interval_s"
    )
    reason = root_cause(
        f"the querier on {device} sends a query every {seconds(querier.query_interval_s)}, but {switch} "
        f"expires group memberships after {seconds(lives_s)}"
        + case.cite(device, "querier")
        + case.cite(switch, "membership_interval"),
        rule,
        includes_effect=True,
    )
    return (reason,)


def _query_without_report(
    case: TracedDatagram, switch: str, querier: str, lives_s: float, left_s: float
) -> Iterator[Evidence]:
    """Explain why a querier's queries produced no membership report, using the first reason that applies.

    The queries may have been lost on the way to the receiver, the receiver may not have responded, or the
    receiver's report may have been suppressed or lost. If none of these reasons applies, the query may have
    been sent only to another port whose link had just come up. ``left_s`` is the time from the first query to
    the expiry of the membership.
    """
    yield from _best_reasons(
        _queries_not_flooded(case, switch, querier),
        trace_lost_queries(case, switch, case.receiver),
        _unanswered_or_suppressed(case, switch, querier, left_s),
        trace_missing_sources(case, switch),
        trace_report_suppression(case, switch),
        trace_missing_reports(case, switch),
        _query_interval_too_long(case, switch, lives_s),
    )


def _unanswered_or_suppressed(
    case: TracedDatagram, switch: str, querier: str, left_s: float
) -> Iterator[Evidence]:
    """Explain why the receiver does not answer general queries.

    A delayed membership report still refreshes the snooping entry if it arrives within ``left_s``. Such a
    delay counts as a cause only in combination with report suppression.
    """
    is_too_late = answer_delay_s(case) + response_time_s(case, querier) > left_s
    for reason in trace_unanswered_queries(case, querier):
        if reason == trace_answer_delay(case) and not is_too_late:
            yield from _if_explained(reason, trace_report_suppression(case, switch))
        else:
            yield reason


def _queries_not_flooded(case: TracedDatagram, switch: str, querier: str) -> Iterator[Evidence]:
    """Yield an explanation if a switch port is excluded from all flooding and therefore misses other devices'
    queries.
    """
    config, path = case.behaviour(switch), report_path(case, switch)
    if (
        config is None
        or not config.spared_all_floods
        or not path
        or case.network.device_with(querier) == switch
    ):
        return
    if (port := path[-1].far.port) in config.no_unregistered_ports:
        yield root_cause(
            f"the queries from {case.named(querier)} do not reach port {case.towards(switch, port)} because "
            f"{switch} excludes that port from all multicast flooding (no_unregistered_ports)"
            + case.cite(switch, "no_unregistered_ports"),
            rules.SET_BY_SCENARIO,
        )


# --- missing reports ----------------------------------------------------------------------------------------


def _never_learned(case: TracedDatagram, switch: str, port: str) -> Iterator[Evidence]:
    config = case.behaviour(switch)
    if unread := tuple(trace_unsupported_reports(case, switch, port)):
        yield from unread
        return
    reports = case.messages_at(switch, port, "report")
    # A switch may receive the first report just after time 0, and then rejects it because of its settings.
    has_reports = bool(reports) or _reports_soon(case, switch, port)
    if has_reports and config is not None and (refused := _why_rejected(case, switch, port, config)):
        yield refused
        return
    if not reports:
        yield consequence(
            f"{switch} has never received a report from {case.receiver} on port {case.towards(switch, port)}",
            statement=f"{switch} has not learned that {case.receiver} is a member of the group",
        )
    yield from trace_missing_reports(case, switch)


def _reports_soon(case: TracedDatagram, switch: str, port: str) -> bool:
    """Return whether a report that the switch rejects arrives within the hosts' response time."""
    later = case.at(case.at_s + response_time_s(case, case.tables(switch).querier))
    return bool(later.messages_at(switch, port, "report")) and later.last_member_line(switch, port) is None


def _why_rejected(case: TracedDatagram, switch: str, port: str, config: SnoopingConfig) -> Evidence:
    """Explain why a switch received a membership report but added no snooping entry.

    Return an empty string if the cause is unknown.
    """
    planned = case.network.switches[switch]
    if (
        not config.any_source_in_ssm
        and source_specific(case.stream.group)
        and not case.stream.source_specific
    ):
        return trace_ignored_any_source_join(case, switch)
    if any(group_filter.includes(case.stream.group, port) for group_filter in config.refused_groups):
        place = describe_port(case, switch, port, "refused_groups")
        return root_cause(
            f"a group filter on {switch} rejects reports for {case.group} on {place} (refused_groups)"
            + case.cite(switch, "refused_groups"),
            rules.SET_BY_SCENARIO,
        )
    if config.no_members_on_router_ports and port in case.tables(switch).router_ports:
        return root_cause(
            f"{switch} does not learn group members on port "
            f"{case.network.label(switch, port)} because it is a router port"
        )
    groups = case.tables(switch).groups
    if config.most_groups and len(groups) >= config.most_groups:
        return root_cause(
            f"the snooping table of {switch} is full (limit: {count(config.most_groups, 'group')}), "
            f"so it cannot add {case.group}{case.cite(switch, 'most_groups')}",
            rules.setting(planned, config, "most_groups"),
        )
    of_port = sum(port in ports for ports in groups.values())
    if config.most_groups_per_port and of_port >= config.most_groups_per_port:
        return root_cause(
            f"port {port} on {switch} has reached its limit of "
            f"{count(config.most_groups_per_port, 'group')}, so it cannot join {case.group}"
            + case.cite(switch, "most_groups_per_port"),
            rules.setting(planned, config, "most_groups_per_port"),
        )
    return ""


def trace_missing_reports(case: TracedDatagram, switch: str) -> Iterator[Evidence]:
    """Explain why the receiver's reports do not reach a switch or a router interface."""
    if why := trace_no_reports(case):
        yield why
        return
    for lost in lost_reports(case, switch):
        reasons = lost.reasons
        if lost.unlisted is not None:
            reasons = tuple(trace_missing_member(case, lost.unlisted.device, lost.unlisted.port))
        if reasons:
            yield from reasons
            return
    yield from _no_report_yet(case, switch)


def _no_report_yet(case: TracedDatagram, switch: str) -> Iterator[Evidence]:
    """Explain when the path to a switch started to carry reports, and why the receiver has sent no report
    since then.
    """
    opened: list[tuple[float, Evidence]] = []
    for index, cable in enumerate(report_path(case, switch)):
        for step in case.network.until(case.at_s):
            ends = {*step.action.ends, *(impaired_end.end for impaired_end in step.action.impaired)}
            if step.action.kind in _RESTORING_ACTIONS and ends & {cable.near, cable.far}:
                late = f"the path from {case.receiver} to {switch} was not available until"
                changed = case.network.cite_step(step, cable)
                statement = f"{late} {format_time(step.at_s)}{changed}"
                reason = root_cause(f"{late} {step.when}{changed}", statement=statement)
                opened.append((step.at_s, reason))
        if index:
            near = cable.near
            line = case.last_router_line(near.device, near.port)
            if line is not None and line.present and line.at_s > 0:
                at = format_time(line.at_s)
                late = f"port {near.port} on {near.device} did not become a router port until {at}"
                opened.append((line.at_s, root_cause(f"{late}{in_brackets(line.cause)}", statement=late)))
    joined = case.last_step(case.receiver, ActionKind.JOIN, ActionKind.RESTART_NODE)
    if joined is not None:
        event = "joined the group" if joined.action.kind is ActionKind.JOIN else "restarted"
        opened.append((joined.at_s, f"{case.receiver} {event} at {joined.when}"))
    since_s, why = max(opened, key=lambda event: (event[0], str(event[1])), default=(0.0, ""))
    reasons = _not_reported_since(case, switch, since_s)
    yield from _if_explained(why, reasons) if why else reasons
