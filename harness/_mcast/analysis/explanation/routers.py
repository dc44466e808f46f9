"""Explains why a switch port is not a router port: queries on the port are absent, ignored or too old.

A switch forwards traffic for groups without known members to its router ports. More importantly, it forwards
membership reports there, and upstream switches depend on these reports (RFC 4541 section 2.1.1 (1), and
section 3 for MLD).
"""

from collections.abc import Iterator

from _mcast.net.protocols.causes import UNEXPLAINED, CauseKind
from _mcast.plan.types.model import ActionKind, End
from _mcast.scenario.source.duration import text as seconds
from ..observations.causes import in_brackets
from ..observations.model import Igmp, TableUpdate
from ..observations.phrases import format_time
from . import rules
from .queriers import trace_never_queried, trace_no_query_since
from .reasons import Evidence, consequence, root_cause, transient_cause
from .shared_querier import explain_lost_election, explain_pruning_without_queries, explain_untagged_queries
from .subject import UNSPECIFIED, TracedDatagram
from .versions import describe_unsupported_queries


def trace_missing_router_port(case: TracedDatagram, switch: str, port: str) -> Iterator[Evidence]:
    """Explain why a switch port is not a router port when the traced datagram is sent."""
    line = case.last_router_line(switch, port)
    if line is not None and line.present:
        return
    here = case.queries(switch, port=port)
    if line is not None:
        yield from _explain_removal(case, switch, line, here)
        if not here:  # the port was learned from the queries of another VLAN
            yield from explain_pruning_without_queries(case, switch)
    elif not here:
        yield from _no_query_there(case, switch, port)
    else:
        yield from _queries_that_do_not_count(case, switch, port, here)


def _explain_removal(
    case: TracedDatagram, switch: str, line: TableUpdate, here: tuple[Igmp, ...]
) -> Iterator[Evidence]:
    place, config = case.towards(switch, line.port), case.behaviour(switch)
    aged = line.cause.kind is CauseKind.ROUTER_PORT_AGED or line.cause.kind in UNEXPLAINED
    if (
        aged
        and here
        and _is_recent(case, switch, here[-1])
        and (why := explain_lost_election(case, switch, here[-1]))
    ):
        yield why
        return
    if line.cause.kind is not CauseKind.ROUTER_PORT_AGED or config is None or not here:
        lost = f"port {place} on {switch} stopped being a router port at {format_time(line.at_s)}"
        cable = case.network.link_at(switch, line.port)
        if line.cause.kind is CauseKind.CONFIGURED:
            changed = case.cite(switch, "router_ports")
        else:
            changed = case.network.cite_link_change(cable, line.at_s)
        yield consequence(
            f"{lost}{in_brackets(case.network.cause_of(line))}{changed}", statement=lost + changed
        )
        if cable is not None and (down := case.network.down(cable, case.at_s)):
            yield root_cause(f"the link {cable} has been {down}")
        elif here:
            yield from trace_no_query_since(case, switch, here[-1])
        return
    last = [query for query in here if query.at_s <= line.at_s] or list(here)
    lives_s = config.router_port_interval_s
    yield consequence(
        f"router port {place} on {switch} expired at {format_time(line.at_s)} "
        f"after {seconds(lives_s)} without a "
        f"query; the last query arrived at {format_time(last[-1].at_s)} from {case.named(last[-1].source)}",
        statement=f"router port {place} on {switch} expired after {seconds(lives_s)}",
    )
    device = case.network.device_with(last[-1].source)
    querier = case.querier_of(device or switch)
    if querier is not None and 0 < lives_s < querier.query_interval_s:
        rule = rules.setting(
            case.network.switches[switch], config, "router_port_interval", "router_port_interval_s"
        )
        sender = f"the querier on {device}" if device else "the querier"
        yield root_cause(
            f"{sender} sends a query every {seconds(querier.query_interval_s)}, but {switch} expires its "
            f"router port after {seconds(lives_s)}"
            + case.cite(device, "querier")
            + case.cite(switch, "router_port_interval"),
            rule,
            includes_effect=True,
        )
        return
    yield from trace_no_query_since(case, switch, last[-1])


def _is_recent(case: TracedDatagram, switch: str, query: Igmp) -> bool:
    """Return whether a query is recent enough that the router port learned from it has not yet timed out."""
    config = case.behaviour(switch)
    return config is not None and case.at_s - query.at_s < config.router_port_interval_s


def _no_query_there(case: TracedDatagram, switch: str, port: str) -> Iterator[Evidence]:
    queries = case.queries(switch)
    place = case.towards(switch, port)
    if not queries:
        yield f"{switch} has never received a query from which to learn a router port"
        yield from trace_never_queried(case, switch)
        return
    last = queries[-1]
    if last.sent and (untagged := explain_untagged_queries(case, switch, case.network.peer(switch, port))):
        yield untagged
    if last.sent:
        yield root_cause(
            f"{switch} is the querier itself and has never received a query on port {place}, so that port is "
            "not a router port"
        )
        return
    elsewhere = (
        f"the last query from {case.named(last.source)} arrived on port {case.towards(switch, last.port)} "
        f"at {format_time(last.at_s)}"
    )
    opened = case.last_step_at(End(device=switch, port=port), ActionKind.LINK_UP)
    if opened is not None and opened.at_s > last.at_s:
        yield transient_cause(
            f"port {place} has received no query since it started forwarding at {opened.when}; {elsewhere}",
            statement=f"port {place} on {switch} started forwarding at "
            f"{format_time(opened.at_s)} and has not "
            f"received a query yet{case.network.cite_step(opened, case.network.link_at(switch, port))}",
        )
        yield from trace_no_query_since(case, switch, last)
    else:
        yield f"port {place} has never received a query; {elsewhere}"
        yield from map(
            str, trace_no_query_since(case, switch, last)
        )  # evidence only: it concerns another port


def _queries_that_do_not_count(
    case: TracedDatagram, switch: str, port: str, here: tuple[Igmp, ...]
) -> Iterator[Evidence]:
    config = case.behaviour(switch)
    nowhere = all(query.source in UNSPECIFIED for query in here)
    if nowhere and config is not None and not config.learn_router_from_zero:
        source = here[-1].source
        yield root_cause(
            f"all queries on port {case.network.label(switch, port)} since {format_time(here[0].at_s)} "
            f"have had the source address {source}, "
            f"and {switch} does not learn router ports from such queries",
            rules.NO_ROUTER_AT_ZERO[case.protocol],
            statement=f"the querier sends from {source}, and {switch} does not learn router ports from "
            "queries with that source address"
            + case.network.changes.cite_snooping(sorted(case.network.domain(switch)), "querier", "address"),
        )
        return
    if lost := explain_lost_election(case, switch, here[-1]):
        yield lost
        return
    device = case.network.device_with(here[-1].source)
    if device and config is not None and (unsupported := describe_unsupported_queries(case, switch, device)):
        yield root_cause(
            (
                f"{unsupported}, which {switch} does not support, so port "
                f"{case.network.label(switch, port)} does not become a router port"
            ),
            rules.UNKNOWN_MESSAGES[case.protocol],
        )
        return
    at, querier = format_time(here[-1].at_s), case.named(here[-1].source)
    label = case.network.label(switch, port)
    yield f"port {label} has received queries, most recently at {at} from {querier}"
