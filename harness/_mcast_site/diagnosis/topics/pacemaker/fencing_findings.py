"""Checks for fenced nodes, for races during their fencing, and for the settings of SBD."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from _mcast.algorithms import group_by
from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.diagnosis.graded_findings import shell
from _mcast_site.diagnosis.incidents.scope import explained_fencing, race_winners
from _mcast_site.diagnosis.incidents.tracker import HOST_RESET
from _mcast_site.diagnosis.incidents.types import Incident, Scope
from _mcast_site.facts.event_kinds import (
    FENCED_ON_REQUEST,
    FENCING_FAILED,
    QDEVICE_DISTRUSTED,
    SURVIVED_FENCING,
    EventKind,
)
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.text import name_node, name_nodes
from ..corosync.log_findings import Findings, describe, events_of, site_of, when


def find_expired_watchdogs(case: FactIndex) -> Findings:
    """Find nodes whose watchdog expired."""
    for incident in reversed(case.timeline.current):
        for expiry in events_of(incident, EventKind.WATCHDOG_EXPIRED):
            node = name_nodes([expiry.where])
            losses = [
                event for event in events_of(incident, EventKind.QUORUM_LOST) if event.where == expiry.where
            ]
            before = (
                f"{node} lost quorum{when(case.timeline, losses[-1])}, and its" if losses else f"{node}'s"
            )
            yield make_finding(
                f"{before} watchdog expired{when(case.timeline, expiry)}",
                (*losses[-1:], expiry),
                site=FaultSite(host=name_node(expiry.where)),
                title=f"{node}{' lost quorum and' * bool(losses)} was reset by its watchdog",
            )


def find_fencing(case: FactIndex) -> Findings:
    """Find nodes that restarted after losing quorum, or that the cluster manager fenced."""
    pending = {unfinished.start.target for unfinished in case.timeline.unfinished} - {""}
    for incident in reversed(case.timeline.current):
        losses = {event.where: event for event in events_of(incident, EventKind.QUORUM_LOST)}
        explained = {event.peer for event in explained_fencing(incident.events)}
        for event in events_of(incident, EventKind.EXITED, EventKind.FENCING):
            node = event.peer or event.where
            if node in explained or node in race_winners(incident.events):
                continue
            if event.kind is EventKind.FENCING:
                outcome = "was to be fenced, with no logged success" if node in pending else "was fenced"
                text, title = describe(case.timeline, event), f"{name_nodes([node])} {outcome}"
            elif event.detail == HOST_RESET and node in losses:
                text = (
                    f"{name_nodes([node])} lost quorum{when(case.timeline, losses[node])}, and then restarted"
                )
                title = f"{name_nodes([node])} lost quorum and was reset"
            else:
                continue
            yield make_finding(text, (event,), site=FaultSite(host=name_node(node)), title=title)


def find_fencing_races(case: FactIndex) -> Findings:
    """Find nodes that fenced each other, or that were running when their own fencing succeeded."""
    for incident in reversed(case.timeline.current):
        fencing = events_of(incident, EventKind.FENCING)
        requests = {(event.where, event.peer): event for event in reversed(fencing) if event.peer}
        for (node, peer), request in requests.items():
            counter_request = requests.get((peer, node))
            if node < peer and counter_request is not None and not race_winners(incident.events):
                yield _mutual_fencing(case, request, counter_request)
        for event in fencing:
            if event.detail == SURVIVED_FENCING:
                yield _survived_fencing(case, incident, event)


def _mutual_fencing(case: FactIndex, request: LogEvent, counter_request: LogEvent) -> RuleFinding:
    return RuleFinding(
        text=f"{describe(case.timeline, request)}, and {name_node(request.peer)} did the same in return",
        facts=(request, counter_request),
        title=f"{name_nodes([request.where, request.peer])} each tried to fence the other",
        remedy=(
            "let one node win with a fencing delay (pcmk_delay_base or pcmk_delay_max on the fence device, "
            "or priority-fencing-delay) or add a quorum device, and find out why the nodes lost contact"
        ),
    )


def _survived_fencing(case: FactIndex, incident: Incident, notice: LogEvent) -> RuleFinding:
    node = name_nodes([notice.where])
    joins = [event for event in incident.events[: incident.events.index(notice)] if event.joined]
    title = f"{node} was still running when its fencing was reported as complete"
    if joins:
        title = f"{node} rejoined before its fencing had completed, so Pacemaker stopped there"
    return RuleFinding(
        text=f"{title}{when(case.timeline, notice)}",
        facts=(*joins[-1:], notice),
        title=title,
        remedy=(
            f"start Pacemaker on {node}; if the node had rebooted, delay the start of corosync after a boot "
            "(or set SBD_DELAY_START) for longer than the fencing takes, and otherwise check that the fence "
            "device resets the right host"
        ),
    )


def find_distrusted_quorum_device(case: FactIndex) -> Findings:
    """Find nodes on which SBD ignores quorum, because the quorum device reacts too slowly."""
    latest = {event.where: event for event in case.timeline.faults if event.detail == QDEVICE_DISTRUSTED}
    for node, event in latest.items():
        yield make_finding(describe(case.timeline, event), (event,), site=FaultSite(host=name_node(node)))


def find_isolation_before_fencing(case: FactIndex) -> Findings:
    """Find past incidents in which a fenced node and its peers lost each other, without a link message."""
    for incident in reversed(case.timeline.current):
        if incident.ongoing or incident.outages or incident.scope not in {Scope.NODE, Scope.PAIR}:
            continue
        fencing = events_of(incident, EventKind.FENCING, EventKind.WATCHDOG_EXPIRED)
        fenced = {event.peer or event.where for event in fencing}
        own = [event for event in incident.events if event.left and event.where in fenced]
        of_peers = [event for event in incident.events if not fenced.isdisjoint(event.left)]
        if own and of_peers:
            text = incident.summary + when(case.timeline, own[0])
            yield make_finding(text, (own[0], of_peers[0]), site=site_of(incident), title=incident.summary)


def find_explained_fencing(case: FactIndex) -> Iterator[RuleFinding]:
    """Find fencing that was requested, that followed the failure of a resource, or that failed."""
    pending = {unfinished.start.target for unfinished in case.timeline.unfinished}
    # A cause has one remedy, and the advice for a lost node is the more important.
    has_lost_node = any(find_fencing(case))
    for incident in reversed(case.timeline.current):
        if events_of(incident, EventKind.WATCHDOG_EXPIRED) and not explained_fencing(incident.events):
            has_lost_node = True
    for incident in reversed(case.timeline.current):
        for node, events in group_by(explained_fencing(incident.events), lambda event: event.peer).items():
            finding = _finding(case, events, is_pending=node in pending)
            yield replace(finding, command="", remedy="") if has_lost_node else finding


def _finding(case: FactIndex, events: list[LogEvent], *, is_pending: bool) -> RuleFinding:
    first = events[0]
    node = name_nodes([first.peer])
    has_failed = any(event.detail == FENCING_FAILED for event in events)
    outcome = "was to be fenced" if is_pending else "was fenced"
    title = f"{node} {outcome} because {first.detail}"
    if first.detail == FENCING_FAILED or (has_failed and is_pending):
        title = f"an attempt to fence {node} failed"
        command = shell("stonith_admin --list {0}; stonith_admin --history {0} --verbose", first.peer)
        tells = "at least one fence device must be listed, and the history shows the result of each attempt"
        remedy = f"configure or repair a fence device for {node}, as the logged error indicates"
    elif first.detail == FENCED_ON_REQUEST:
        command = shell("stonith_admin --history {0} --verbose", first.peer)
        tells = "the history shows the client and the node that requested the fencing"
        remedy = f"find out who requested the fencing, and start the cluster on {node} if it is not running"
    else:
        command = "crm_mon -1 -r -f; journalctl -u pacemaker -n 200"
        tells = "the failed action names the resource; by default, a failed stop leads to fencing"
        remedy = "correct the failure of the resource, then run `crm_resource --cleanup`"
    return RuleFinding(
        text=describe(case.timeline, first),
        facts=tuple(events),
        site=FaultSite(host=name_node(first.peer)),
        title=title,
        command=command,
        at="on a surviving node",
        tells=tells,
        remedy=remedy,
    )
