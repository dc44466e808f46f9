"""Explanations of where the receiver's reports are lost on their way to a switch.

Reports travel along the datagram's path in reverse. A link may lose them, and an intermediate switch may drop
them, not forward them, or have no entry for the receiver.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.snooping_config import FloodUntil, RelayTo
from _mcast.plan.types.model import End
from . import rules
from .filters import explain_filtered_reports
from .hosts import trace_failed_header_check
from .network_state import DirectedLink, format_end
from .path import path_between, reverse_path
from .reasons import Evidence, consequence, possible_cause, root_cause
from .routers import trace_missing_router_port
from .subject import TracedDatagram, link_effect
from .vxlans import trace_loss_on_vxlan

_RELAY_KEYS = ("relay_reports_to", "relay_records_to")


@dataclass(frozen=True, slots=True, kw_only=True)
class ReportLoss:
    """The point at which the receiver's membership reports are lost on their way to a switch.

    The loss is described either by a list of ``reasons`` or by ``unlisted``, a switch port on the path that
    should be a member port for the receiver but is not.
    """

    reasons: tuple[Evidence, ...] = ()
    unlisted: End | None = None


def report_path(case: TracedDatagram, switch: str) -> tuple[DirectedLink, ...]:
    """Return the links from the receiver to a switch, starting with the receiver's own link."""
    return reverse_path(path_between(case.network, switch, case.receiver, case.at_s))


def lost_reports(case: TracedDatagram, switch: str) -> Iterator[ReportLoss]:
    """Yield the points where the receiver's reports are lost before reaching a switch, if any.

    The most recently seen report format is checked first. The other format is checked too, since it may have
    been the one that mattered.
    """
    cables = report_path(case, switch)
    has_records = _has_records(case, cables)
    for records in (has_records, not has_records):
        lost = _lost(case, switch, cables, records)
        if lost is not None:
            yield lost


def _lost(
    case: TracedDatagram, switch: str, cables: tuple[DirectedLink, ...], records: bool
) -> ReportLoss | None:
    for index, cable in enumerate(cables):
        passes, words = link_effect(case, cable, case.reports(records=records))
        if passes is not True:
            mark, outcome = (possible_cause, "can be lost") if passes is None else (root_cause, "are lost")
            return ReportLoss(reasons=(mark(f"the reports from {case.receiver} {outcome} because {words}"),))
        here = cable.far.device
        why = explain_filtered_reports(case, cables, index, records=records)
        if why := why or trace_failed_header_check(case, here):
            return ReportLoss(reasons=(why,))
        if here == switch:
            return None
        member = case.last_member_line(here, cable.far.port)
        if _snoops(case, here) and (member is None or not member.present):
            return ReportLoss(unlisted=cable.far)
        onward = cables[index + 1]
        lost = trace_loss_on_vxlan(case, here, cable.far.port, onward.near.port)
        if lost or not _relays(case, here, onward.near.port, records):
            return ReportLoss(
                reasons=lost or tuple(_explain_not_relayed(case, cable.far, onward, cables[-1]))
            )
    return None


def _has_records(case: TracedDatagram, cables: tuple[DirectedLink, ...]) -> bool:
    """Return whether the receiver's recorded membership reports are IGMPv3 or MLDv2 reports."""
    newest = "report v3" if case.protocol == "igmp" else "report v2"
    edge = next(cable.far for cable in cables if not case.network.switches[cable.far.device].is_bond)
    reports = case.messages_at(edge.device, edge.port, "report")
    if reports:
        return reports[-1].what == newest
    version = case.network.hosts[case.receiver].forced_version.get(Dialect(case.protocol))
    return version is None or f"report v{version}" == newest


def _snoops(case: TracedDatagram, switch: str) -> bool:
    mode = case.tables(switch).mode
    return mode is not None and mode.snooping


def _relays(case: TracedDatagram, switch: str, port: str, records: bool) -> bool:
    """Return whether a switch forwards membership reports through a port when the traced datagram is sent."""
    config = case.behaviour(switch)
    if config is None or not _snoops(case, switch):
        return True
    to = config.relay_records_to if records else config.relay_reports_to
    waits = config.flood_until is FloodUntil.QUERIER and not case.tables(switch).querier
    if to is RelayTo.ALL or (config.floods_reports and waits):
        return True
    return port in case.tables(switch).router_ports


def _explain_not_relayed(
    case: TracedDatagram, ingress: End, onward: DirectedLink, last: DirectedLink
) -> Iterator[Evidence]:
    """Explain that a switch does not forward membership reports because the egress port is not a
    router port.

    ``last`` is the link to the device that lacks the reports.
    """
    switch, inward, far = ingress.device, ingress.port, onward.far
    yield consequence(
        f"{switch} has {case.receiver} as a member on port {case.network.label(switch, inward)}, but "
        f"forwards reports only to router ports, and {case.towards(switch, onward.near.port)} is not a "
        "router port",
        rules.REPORTS_TO_ROUTERS[case.protocol],
        statement=f"{switch} has no router port towards {far.device} and does not forward the membership "
        f"reports from {case.receiver} to {far.device}{case.cite(switch, 'snooping', *_RELAY_KEYS)}",
    )
    # Only a switch can make up for the missing reports with a router port in the opposite direction.
    goal, neighbour = last.far, last.near.device
    queries = case.queries(switch) if goal.device in case.network.switches else ()
    if queries and queries[-1].port != onward.near.port and not _is_down(case, switch, queries[-1].port):
        if goal.port in case.tables(goal.device).router_ports:
            return
        querier = switch if queries[-1].sent else case.named(queries[-1].source)
        yield consequence(
            f"the querier {querier} is behind {format_end(goal)}, so that port should be a router port, "
            "but it is not one",
            statement=f"{goal.device} has no router port towards {neighbour} and does not forward the group "
            f"to {neighbour}",
        )
        yield from trace_missing_router_port(case, goal.device, goal.port)
        return
    yield from trace_missing_router_port(case, switch, onward.near.port)


def _is_down(case: TracedDatagram, switch: str, port: str) -> bool:
    """Return whether the link on a switch port is down.

    A query that the switch itself sent has no ingress port, and therefore no link that could be down.
    """
    cable = case.network.link_at(switch, port)
    return cable is not None and bool(case.network.down(cable, case.at_s))


def _has_other_members(case: TracedDatagram) -> bool:
    """Return whether another host may have reported the group, for a stream or for a program."""
    history = case.network.history
    others = [host for host in case.network.hosts if host != case.receiver]
    for stream in (case.stream, *history.plan.streams):
        if stream.group == case.stream.group and any(
            history.members.intervals(stream.number, host) for host in others
        ):
            return True
    return bool(history.programs.executions)


def trace_report_suppression(case: TracedDatagram, switch: str) -> Iterator[Evidence]:
    """Yield the reason, if any, why the receiver suppresses its own membership reports.

    Hosts that use older protocol versions suppress their report when they receive another member's report
    (RFC 2236 section 3).
    """
    cables = report_path(case, switch)
    if _has_records(case, cables) or not _has_other_members(case):
        return
    for cable in cables:
        here = cable.far.device
        config = case.behaviour(here)
        if config is None or config.report_suppression:
            continue  # a switch with report suppression does not forward reports to other hosts
        if config.relay_reports_to is RelayTo.ALL and _snoops(case, here):
            rule = rules.setting(case.network.switches[here], config, "relay_reports_to")
            yield root_cause(
                f"{here} forwards membership reports to every port, so {case.receiver} receives the reports "
                f"of other members and suppresses its own{case.cite(here, *_RELAY_KEYS)}",
                f"{rules.LEAVES[case.protocol]}; {rule}",
            )
            return
