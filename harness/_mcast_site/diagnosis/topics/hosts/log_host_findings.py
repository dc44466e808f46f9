"""Checks on the logs of the kernel and of keepalived."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace

from _mcast.algorithms import group_by
from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.cluster_ports import ClusterPorts
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.diagnosis.graded_findings import Graded, shell
from _mcast_site.diagnosis.incidents.alarms import subject_of
from _mcast_site.diagnosis.incidents.current_state import ends_with_shutdown, is_whole_now
from _mcast_site.diagnosis.incidents.scope import is_deliberate_fencing
from _mcast_site.diagnosis.incidents.types import Incident, Scope
from _mcast_site.diagnosis.rule_types import Find, Weight
from _mcast_site.facts.canonical import is_loopback
from _mcast_site.facts.cluster import ClusterSeen
from _mcast_site.facts.event_kinds import HOST_EVENTS, NO_USABLE_NODE, EventKind
from _mcast_site.facts.logs import LogEvent, SuspendedCorosync, VrrpMasters, VrrpSoleSender, classify_event
from _mcast_site.facts.text import name_node, name_nodes
from _mcast_site.facts.traffic import NameAddress
from ..corosync.log_findings import (
    Findings,
    cite,
    describe,
    events_of,
    existing_processes,
    when,
    with_name_advice,
)
from ..vrrp.outages import notable_failures
from .host_paths import stopped_hosts

_RESUME = {
    SuspendedCorosync.SIGNALLED: "run `pkill -CONT -x corosync`",
    SuspendedCorosync.TRACED: "detach the debugger",
    SuspendedCorosync.FROZEN: "run `systemctl thaw corosync` or resume the container",
}
_MIN_BACKGROUND = 3
"""A kernel message that occurs at least this often outside any incident is background noise."""
_BACKGROUND_S = 3600.0
_TOGETHER_S = 10.0
_MAX_WARNINGS = 3
_SHARED_FAULTS = frozenset({EventKind.BRIDGE_LOOP})


def find_kernel_events(*kinds: EventKind, is_decisive: bool = True) -> Callable[[FactIndex], Findings]:
    """Return a check that finds kernel messages logged during a current incident.

    A message is decisive if it comes from the suspected node and occurs only during failures. In an excerpt,
    messages outside any incident count as weak evidence.
    """

    def find(case: FactIndex) -> Findings:
        timeline = case.timeline
        found = [
            event
            for incident in reversed(timeline.current)
            for event in events_of(incident, *kinds)
            if _is_decisive(case, incident, event) == is_decisive
        ]
        if not is_decisive:
            found += [
                event
                for event in timeline.unrelated
                if event.kind in kinds and (timeline.is_excerpt(event) or _may_coincide(case, event))
            ]
        for own in group_by(found, lambda event: (event.where, event.interface)).values():
            yield _finding(case, own)

    return find


def find_wrong_interfaces(case: FactIndex) -> Iterator[Graded]:
    """Find packets that kronosnet received on the wrong interface. They alone do not explain an outage."""
    weight = Weight.SUGGESTS if case.has_symptoms or case.timeline.current else Weight.POINTS
    for is_decisive in (True, False):
        for finding in filter(
            None, find_kernel_events(EventKind.WRONG_INTERFACE, is_decisive=is_decisive)(case)
        ):
            yield weight, finding


def _may_coincide(case: FactIndex, event: LogEvent) -> bool:
    """Return whether a message without a date, as in the output of dmesg, comes from a suspected node."""
    return event.time_s is None and any(event.where in incident.nodes for incident in case.timeline.current)


def _is_decisive(case: FactIndex, incident: Incident, event: LogEvent) -> bool:
    if event.kind not in _SHARED_FAULTS and (
        event.where not in incident.nodes or incident.scope in {Scope.LINK, Scope.PARTITION}
    ):
        return False
    if event.interface and incident.scope.is_host_fault:
        return False
    began_s = event.time_s or 0
    failed_s = next(other.time_s or 0 for other in incident.events if other.kind not in HOST_EVENTS)
    similar = sum(
        (other.kind, other.where, other.interface) == (event.kind, event.where, event.interface)
        for other in case.timeline.unrelated
    )
    is_background = similar >= _MIN_BACKGROUND or failed_s - began_s > _BACKGROUND_S
    return event.kind in {EventKind.ADAPTER_HANG, EventKind.CARRIER_LOST} or not is_background


def _finding(case: FactIndex, events: list[LogEvent]) -> RuleFinding:
    first = events[0]
    site = FaultSite(host=name_node(first.where), interface=first.interface)
    finding = RuleFinding(text=describe(case.timeline, first), facts=tuple(cite(events)), site=site)
    name, node = shlex.quote(first.interface), name_nodes([first.where])
    if first.kind is EventKind.BAD_CHECKSUM:
        return replace(
            finding,
            title=f"{node or 'a host'} discards datagrams with a bad checksum",
            remedy="turn off the checksum offload of the sender's interface: ethtool -K INTERFACE tx off",
        )
    if first.kind is not EventKind.ADAPTER_HANG or not first.interface:
        return finding
    return replace(
        finding,
        title=f"the network adapter {first.interface} of {node} or its driver hangs",
        command=f"journalctl _TRANSPORT=kernel | grep -iE 'hang|watchdog|timeout|reset'; ethtool -i {name}",
        at=f"on {node}",
        remedy=(
            "update the driver and the firmware; until then, disabling segmentation offload often avoids "
            f"the hang: ethtool -K {name} tso off gso off"
        ),
    )


def find_carrier_losses(*, is_repeated: bool) -> Find:
    """Return a check for interfaces that lost their carrier once, or repeatedly, when a link failed."""

    def find(case: FactIndex) -> Findings:
        events = [
            event
            for incident in case.timeline.current
            for event in events_of(incident, EventKind.CARRIER_LOST)
            if event.where in incident.nodes and not incident.scope.is_host_fault
        ]
        for place, own in group_by(events, lambda event: (event.where, event.interface)).items():
            # The driver and the bond both report the same loss.
            if ((own[-1].time_s or 0) - (own[0].time_s or 0) > 2) == is_repeated:
                yield make_finding(
                    describe(case.timeline, own[-1]),
                    cite(own),
                    remedy=f"check the cable and the switch port of {place[1]} on {name_nodes([place[0]])}",
                )

    return find


def find_shared_carrier_losses(case: FactIndex) -> Findings:
    """Find incidents in which several nodes lost their carrier together.

    Two nodes are not enough, because they may be the ends of one cable.
    """
    for incident in reversed(case.timeline.current):
        losses = [event for event in events_of(incident, EventKind.CARRIER_LOST) if event.time_s is not None]
        together = [e for e in losses if (e.time_s or 0) - (losses[0].time_s or 0) <= _TOGETHER_S]
        nodes = list(dict.fromkeys(event.where for event in together))
        if len(nodes) > 2 and incident.scope in {Scope.LINK, Scope.PARTITION, Scope.UNKNOWN}:
            names, switch = name_nodes(nodes), _shared_switch(case, together)
            subject = f"the switch {switch}" if switch else f"the switch that {names} share"
            yield make_finding(
                f"{names} lost their carrier within {_TOGETHER_S:g} s{when(case.timeline, together[0])}",
                cite(together),
                site=FaultSite(switch=switch, link="" if incident.link is None else str(incident.link)),
                title=f"{subject} restarted, lost power or disabled its ports",
            )


def _shared_switch(case: FactIndex, losses: Iterable[LogEvent]) -> str:
    """Return the only switch to which the cards lead, if a card of every node is located."""
    cabling = case.derived(ClusterPorts)
    by_node: dict[str, set[str]] = {}
    for loss in losses:
        by_node.setdefault(loss.where, set()).update(cabling.switches_of(loss.where, loss.interface))
    switches = set().union(*by_node.values())
    return switches.pop() if len(switches) == 1 and all(by_node.values()) else ""


def find_absent_after_shutdown(case: FactIndex) -> Findings:
    """Find nodes that were shut down cleanly and that the remaining nodes still lack."""
    timeline = case.timeline
    running = {state.node: state.running for state in timeline.states}
    is_explained = any(incident.ongoing for incident in timeline.current) or bool(stopped_hosts(case))
    if is_explained or is_whole_now(case.facts, case.traffic) or ends_with_shutdown(case.facts, timeline):
        return
    for incident in timeline.incidents:
        if not incident.planned or not incident.ongoing:
            continue
        name, node = incident.nodes[0], name_nodes(incident.nodes)
        was_removed = bool(case.traffic.nodes) and case.traffic.node(name) is None
        if not was_removed and any(name in e.left and running.get(e.where) for e in incident.events):
            yield make_finding(
                f"{incident.summary}{when(timeline, incident.trigger)}, and {incident.impact}",
                (incident.trigger,),
                site=FaultSite(host=name_node(name)),
                title=f"{node} was shut down on purpose and is still absent",
                command="systemctl status corosync",
                at=f"on {node}",
                tells="if corosync is running, the node has started but cannot reach the other nodes",
                remedy=f"start {node} and its corosync when the maintenance is complete",
            )


def find_loopback_ring_addresses(case: FactIndex) -> Findings:
    """Find nodes whose entry in the corosync node list resolves to a loopback address.

    The evidence comes from the log or from /etc/hosts.
    """
    names = [entry for entry in case.all(NameAddress) if is_loopback(entry.address)]
    for event in {(e.where, e.kind, e.detail): e for e in case.timeline.faults}.values():
        text, site = describe(case.timeline, event), FaultSite(host=name_node(event.where))
        if event.kind is EventKind.LOOPBACK and event.detail:
            title = f"a ring address in the node list is, or resolves to, the loopback address {event.detail}"
            yield with_name_advice(make_finding(text, (event,), site=site), title)
        elif event.detail == NO_USABLE_NODE:
            host = event.where.partition(".")[0]
            own = (
                n for n in names if n.name.partition(".")[0] == host and n.where in {"", host, event.where}
            )
            if (entry := next(own, None)) is not None:
                title = f"the node list may use the name {entry.name}, which resolves to {entry.address}"
                finding = make_finding(f"{text}, and {entry.describe()}", (event, entry), site=site)
                yield with_name_advice(finding, title)


def find_suspended_daemons(case: FactIndex) -> Findings:
    """Find corosync processes that are stopped or frozen."""
    for process in case.all(SuspendedCorosync):
        name = case.traffic.name_of(process.where)
        node = name_nodes([name])
        yield make_finding(
            f"on {node}, {process.describe()}",
            (process,),
            site=FaultSite(host=name),
            title=f"corosync on {node} is suspended: its process is {process.how}",
            at=f"on {node}",
            remedy=f"{_RESUME[process.how]} on {node}, and find out what suspended corosync",
        )


def find_unresponsive_daemons(case: FactIndex) -> Findings:
    """Find corosync processes that still exist, although their log ends when their peers lost them."""
    has_answered = {case.traffic.name_of(view.where) for view in case.all(ClusterSeen)}
    for incident in case.timeline.current:
        is_silent = incident.scope is Scope.CRASH and has_answered.isdisjoint(incident.nodes)
        if (
            is_silent
            and not events_of(incident, EventKind.EXITED, EventKind.PANIC)
            and not is_deliberate_fencing(incident)
        ):
            for daemons in existing_processes(case, incident):
                name = case.traffic.name_of(daemons.where)
                yield make_finding(
                    f"the other nodes lost {name}{when(case.timeline, incident.trigger)}, and its corosync "
                    "process still exists but logged nothing",
                    (*cite([event for event in incident.events if event.left]), daemons),
                    site=FaultSite(host=name),
                    title=f"corosync on {name} is suspended or hangs",
                    at=f"on {name}",
                )


def find_log_warnings(case: FactIndex) -> Findings:
    """Find warnings and errors in full logs that are not part of an incident. Known faults come first."""
    timeline = case.timeline
    similar: dict[tuple[object, ...], list[LogEvent]] = {}
    losses = notable_failures(timeline)
    for event in reversed((*losses, *timeline.unrelated)):
        if classify_event(event) == "fault" and not timeline.is_excerpt(event):
            similar.setdefault(subject_of(event), []).append(event)
    others = len(similar) - 1
    more = f"; --json and --html list {others} other kind{'s' * (others > 1)} of warning" * bool(others)
    for events in sorted(similar.values(), key=lambda events: events[0].kind is EventKind.WARNING):
        count = sum(event.count for event in events)
        text = describe(timeline, replace(events[0], count=1))
        text += f" (at least {count} times in total)" * (count > 1)
        yield make_finding(text, events[:_MAX_WARNINGS], title=text + more)


def find_captured_masters(case: FactIndex) -> Findings:
    """Find captures in which two routers keep advertising the same virtual router."""
    for fact in case.all(VrrpMasters):
        yield _lost_advertisements(case, fact) or make_finding(
            f"{fact.describe()}, and both advertisements reach {fact.where or 'the capturing host'}",
            (fact,),
            title=(
                f"virtual router {fact.vrid} has two masters: {fact.senders[-1][0]} discards or does not "
                f"receive the advertisements of {fact.senders[0][0]}"
            ),
            at=f"on {fact.senders[-1][0]}",
            command="iptables-save | grep -iE 'vrrp|112|:INPUT'; journalctl -u keepalived | tail",
            tells=(
                "if the capture was made on this router, the advertisements arrive and the host discards "
                "them: look for a firewall that does not accept protocol 112, and for rejected advertisements"
            ),
        )


def _lost_advertisements(case: FactIndex, masters: VrrpMasters) -> RuleFinding | None:
    """Detect that another host's capture lacks the advertisements of the master with the highest priority."""
    (highest, _), *others = masters.senders
    for capture in case.all(VrrpSoleSender):
        is_same_router = capture.vrid == masters.vrid and capture.sender in dict(others)
        if is_same_router and capture.where not in {"", masters.where}:
            host = capture.where
            return make_finding(
                f"{masters.describe()}, but the capture on {host}, which precedes its firewall, has only "
                f"the advertisements of {capture.sender}",
                (masters, capture),
                title=(
                    f"virtual router {masters.vrid} has two masters: the advertisements of {highest} are "
                    f"lost in the network on their way to {host}"
                ),
                at="on each bridge or hypervisor between the routers",
                command=shell("tcpdump -ni any vrrp and src {}", highest),
                tells="the first device that receives the advertisements but does not send them drops them",
                remedy=(
                    f"let the switches and hypervisors forward VRRP from {highest} to {host}: check their "
                    "multicast filters, port security and anti-spoofing rules"
                ),
            )
    return None
