"""Checks on the incident timeline: failed links, crashes, fencing, and errors that name their cause."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from statistics import median_low

from _mcast.algorithms import group_by
from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.diagnosis.incidents.scope import is_deliberate_fencing
from _mcast_site.diagnosis.incidents.timeline import FLAP_WINDOW_S
from _mcast_site.diagnosis.incidents.tracker import HOST_RESET, REFORMATION_WINDOW_S
from _mcast_site.diagnosis.incidents.types import Incident, LinkOutage, Scope, Timeline
from _mcast_site.diagnosis.rule_types import Find
from _mcast_site.facts.event_kinds import (
    NO_OWN_NODE,
    NO_USABLE_NODE,
    OTHER_CONFIG_VERSION,
    UNRESOLVED_ADDRESS,
    EventKind,
)
from _mcast_site.facts.host_multicast import HostAddress
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.text import format_duration, name_node, name_nodes
from _mcast_site.facts.traffic import RunningDaemons
from ..hosts.host_paths import ring_paths

Findings = Iterator[RuleFinding | None]
_Path = tuple[str, str, int | None]
_MAX_CITED = 12
_FLAP_S = 120.0
"""The longest typical outage of a link that is described as flapping."""
_CONNECT_S = 30.0
_SUSPENDED_S = 10.0
"""The length from which a pause suggests a suspended process or host, rather than a busy one."""
_STAYS_DOWN_FACTOR = 3
_MIN_CARRIER_CHANGES = 4
_IP_AND_ICMP_HEADERS = 28
_AFTER_RESET = "check the node's hardware log, its power supply, and any crash dump of its kernel"
_NAME_ERRORS = {
    UNRESOLVED_ADDRESS: "corosync cannot resolve a host name in corosync.conf",
    NO_OWN_NODE: (
        "corosync cannot find this host in its node list: no entry has the host's name or resolves to one of "
        "its addresses"
    ),
    NO_USABLE_NODE: (
        "corosync cannot find this host in its node list: its name does not resolve to its cluster address, "
        "or the address or the entry is missing"
    ),
}


def events_of(incident: Incident, *kinds: EventKind) -> list[LogEvent]:
    """Return an incident's unplanned events of the given kinds."""
    return [event for event in incident.events if event.kind in kinds and not event.planned]


def cite(events: Sequence[LogEvent]) -> Sequence[LogEvent]:
    """Return the events to cite as evidence in a finding, limited to a few."""
    return events[:_MAX_CITED]


def when(timeline: Timeline, event: LogEvent) -> str:
    """Format the time of an event for use after a clause, or return an empty string if it is unknown."""
    return "" if event.time_s is None else f" at {timeline.format_time(event.time_s)}"


def describe(timeline: Timeline, event: LogEvent) -> str:
    """Describe an event with its node and time."""
    node = f"on {name_node(event.where)}" if event.where else "in the log"
    return f"{node}{when(timeline, event)}, {event.describe()}"


def site_of(incident: Incident) -> FaultSite:
    """Return the node, node pair or link where an incident occurred, according to the logs."""
    link = "" if incident.link is None else str(incident.link)
    nodes = [name_node(node) for node in incident.nodes]
    if incident.scope is Scope.PAIR:
        first, second = sorted(nodes, key=lambda node: not node)
        return FaultSite(host=first, peer=second, link=link)
    is_one_node = incident.scope is not Scope.UNKNOWN and len(nodes) == 1
    return FaultSite(host=nodes[0] if is_one_node else "", link=link)


def _period(timeline: Timeline, incident: Incident) -> str:
    start = "" if incident.start_s is None else f" at {timeline.format_time(incident.start_s)}"
    if not incident.has_ended:
        return f"{start}, and the logs show no recovery"
    lasted_s = (incident.end_s or 0) - (incident.start_s or 0)
    return f"{start}, and the incident ended" + (f" after {format_duration(lasted_s)}" if lasted_s else "")


def _flapping(case: FactIndex) -> dict[_Path, list[LinkOutage]]:
    """Return the outages of each link that failed briefly several times, up to a current incident."""
    timeline = case.timeline
    current = {id(incident) for incident in timeline.current}
    outages: dict[_Path, list[LinkOutage]] = {}
    affected: dict[_Path, float] = {}
    downs = {event.at for event in timeline.events if event.kind is EventKind.LINK_DOWN}
    for incident in timeline.incidents:
        if incident.scope.is_host_fault:
            continue
        for outage in incident.outages:
            if outage.link is not None and outage.at in downs:
                path = (outage.node, outage.peer, outage.link)
                outages.setdefault(path, []).append(outage)
                if id(incident) in current:
                    affected[path] = outage.start_s or 0
    recent = {
        path: [outage for outage in outages[path] if last_s - (outage.start_s or 0) <= FLAP_WINDOW_S]
        for path, last_s in affected.items()
    }
    return {
        path: found
        for path, found in recent.items()
        if sum(outage.ended for outage in found) > 1
        and median_low(_durations(found) or [0]) <= _FLAP_S
        and not _stays_down(case, found)
    }


def _stays_down(case: FactIndex, outages: Sequence[LinkOutage]) -> bool:
    """Return whether the latest outage is not another flap, because of its length or a disabled interface."""
    last = outages[-1]
    if last.ended:
        return False
    lasted_s = 0.0 if last.start_s is None else (case.timeline.end_s or 0) - last.start_s
    return lasted_s > max(_CONNECT_S, _STAYS_DOWN_FACTOR * max(_durations(outages), default=0)) or any(
        not interface.is_enabled
        for path in ring_paths(case)
        if path.host.name in {last.node, last.peer} and path.link == str(last.link)
        for interface in path.stack[:1]
    )


def find_flapping_carriers(case: FactIndex) -> Findings:
    """Find interfaces on a flapping link whose carrier changed far more often than those of the peers."""
    flapping = case.derived(_flapping)
    cards = [
        (path, card, card.carrier_changes)
        for path in ring_paths(case)
        for card in path.stack
        if card.carrier_changes is not None and not path.host.lower(card)
    ]
    for path, card, changes in cards:
        name = path.host.name
        counts = [len(found) for key, found in flapping.items() if name in key and str(key[2]) == path.link]
        others = [count for other, _, count in cards if other.link == path.link and other.host.name != name]
        if counts and others and changes - median_low(others) >= max(_MIN_CARRIER_CHANGES, min(counts)):
            yield make_finding(
                f"the carrier of {card.name} on {path.host.label} has changed {changes} times",
                (card,),
                site=path.site(card.name),
                title=f"{card.name} on {path.host.label} loses its carrier repeatedly",
                remedy=f"check the cable, transceiver and switch port of {card.name} on {path.host.label}",
            )


def _durations(outages: Iterable[LinkOutage]) -> list[float]:
    return [
        item.end_s - item.start_s for item in outages if item.end_s is not None and item.start_s is not None
    ]


def find_flapping_links(case: FactIndex) -> Findings:
    """Find links that went down several times."""
    flapping = case.derived(_flapping)
    downs = {event.at: event for event in case.timeline.events if event.kind is EventKind.LINK_DOWN}
    for link in dict.fromkeys(path[2] for path in flapping):
        paths = {path: outages for path, outages in flapping.items() if path[2] == link}
        (node, peer, _), worst = max(paths.items(), key=lambda item: len(item[1]))
        common = [name for name in (node, peer) if all(name in path[:2] for path in paths)]
        ends = [name_node(name) for name in common if name]
        place = f"between {name_nodes(common)}" if len(ends) > 1 else f"of {ends[0]}" if ends else ""
        if len(common) > 1 and not node and ends:
            place = f"to {ends[0]}"
        lasted = _durations(worst)
        shortest, longest = (format_duration(pick(lasted, default=0)) for pick in (min, max))
        span = longest if shortest == longest else f"{shortest.removesuffix(longest[-2:])} to {longest}"
        yield make_finding(
            f"link {link} of {name_nodes([node])}{f' to {name_node(peer)}' * bool(peer)} went down "
            f"{'twice' if len(worst) == 2 else f'{len(worst)} times'}{f', for {span}' * bool(lasted)}",
            cite([downs[outage.at] for outage in reversed(worst)]),
            site=FaultSite(host=ends[0] if ends else "", peer=ends[1] if ends[1:] else "", link=str(link)),
            title=f"link {link}{f' {place}' * bool(place)} fails repeatedly",
        )


def find_failed_links(case: FactIndex) -> Findings:
    """Find links that went down or never came up, unless a node crashed or paused, or the link flaps."""
    flapping = case.derived(_flapping)
    for incident in reversed(case.timeline.current):
        lasting = [o for o in incident.outages if not o.ended or (o.node, o.peer, o.link) not in flapping]
        if lasting and not incident.scope.is_host_fault and not _ends_during_start(case.timeline, incident):
            yield make_finding(
                incident.summary + _period(case.timeline, incident),
                cite(events_of(incident, EventKind.LINK_DOWN, EventKind.NO_LINKS)),
                site=site_of(incident),
                title=incident.summary,
            )


def _ends_during_start(timeline: Timeline, incident: Incident) -> bool:
    """Return whether a log excerpt ends before a starting node's links had time to come up."""
    last_s = max((outage.start_s or 0 for outage in incident.outages), default=0)
    has_start = any(event.kind in {EventKind.STARTED, EventKind.BOOT} for event in timeline.events)
    is_short = has_start and (timeline.end_s or 0) - last_s < _CONNECT_S
    is_starting = all(outage.link is None for outage in incident.outages)
    return is_short and is_starting and timeline.is_excerpt(incident.trigger)


def find_lost_members(case: FactIndex) -> Findings:
    """Find nodes that dropped out of the membership, if no log states that a link failed."""
    for incident in reversed(case.timeline.current):
        departures = [event for event in incident.events if event.left and not event.planned]
        departures += events_of(incident, EventKind.NOT_JOINED)
        has_other_reason = incident.scope.is_host_fault or events_of(
            incident, EventKind.RECEIVE_FAILED, EventKind.RETRANSMIT
        )
        is_witnessed = events_of(incident, EventKind.TOKEN_LOST, EventKind.NOT_JOINED)
        if is_witnessed and not incident.outages and not has_other_reason:
            yield make_finding(
                incident.summary + _period(case.timeline, incident), cite(departures), site=site_of(incident)
            )


def find_unicast_departures(case: FactIndex) -> Findings:
    """Find lost members in a cluster that uses only unicast, which rules out the multicast causes."""
    return find_lost_members(case) if case.traffic.is_unicast else iter(())


def find_heavy_retransmits(case: FactIndex) -> Findings:
    """Find retransmissions in a cluster that uses only unicast, while its links stayed up."""
    for incident in case.timeline.current if case.traffic.is_unicast else ():
        events = events_of(incident, EventKind.RETRANSMIT, EventKind.RECEIVE_FAILED)
        if events and not incident.outages and not incident.scope.is_host_fault:
            yield make_finding(
                describe(case.timeline, max(events, key=lambda event: event.count)), cite(events)
            )


def find_reformations(case: FactIndex) -> RuleFinding | None:
    """Find a ring that keeps re-forming with the same members."""
    timeline = case.timeline
    current = [event for event in timeline.faults if event.kind is EventKind.RING_REFORMED]
    if not current:
        return None
    last = current[-1]
    since_s = (last.time_s or 0) - REFORMATION_WINDOW_S
    rings = [
        event
        for event in timeline.events
        if (event.kind, event.where) == (EventKind.RING_REFORMED, last.where)
        and (event.time_s or 0) >= since_s
    ]
    lasted_s = (last.time_s or 0) - (rings[0].time_s or 0)
    period = f" in {format_duration(lasted_s)}, most recently{when(timeline, last)}" if lasted_s else ""
    return make_finding(
        f"{name_nodes([last.where])} formed {len(rings)} new rings with the same members{period}",
        cite([*reversed(current)]),
    )


def find_mtu_problems(kind: EventKind, *, link_failed: bool) -> Find:
    """Return a check that finds paths that drop large packets or whose MTU decreased.

    ``link_failed`` selects only the links that went down in the same incident, or only those that stayed up.
    A link that goes down also loses its small heartbeats, so packet loss or delay can explain failed probes.
    """

    def find(case: FactIndex) -> Findings:
        for incident in case.timeline.current:
            events = events_of(incident, kind)
            failed = {event.link for event in events_of(incident, EventKind.LINK_DOWN)}
            for link, own in group_by(events, lambda event: event.link).items():
                if (link in failed) == link_failed:
                    yield _mtu_finding(case, own)

    return find


def _mtu_finding(case: FactIndex, events: Sequence[LogEvent]) -> RuleFinding | None:
    first = events[0]
    ends = [name for name in (first.peer, first.where) if all(name in (e.peer, e.where) for e in events)]
    ends = [name_node(name) for name in ends if name]
    node = case.traffic.node(first.peer)
    target = shlex.quote((node and node.address(first.link or 0)) or "NODE")
    size = next((int(word) for word in first.detail.split() if word.isdigit()), 1500)
    towards = f" towards {ends[0]}" if ends else ""
    return make_finding(
        describe(case.timeline, first),
        cite(events),
        site=FaultSite(host=ends[0] if ends else "", peer=ends[1] if ends[1:] else "", link=str(first.link)),
        title=f"the path of link {first.link}{towards} has a smaller MTU than the interfaces",
        command=f"ping -c 3 -M do -s {max(size - _IP_AND_ICMP_HEADERS, 0)} {target}",
        at=f"on {name_nodes([first.where])}",
        tells="if this fails while a small ping works, a port or a host on the path has a smaller MTU",
        remedy=f"set the same MTU on all interfaces and switch ports of link {first.link}",
    )


def find_bad_packets(kind: EventKind, *, is_decisive: bool) -> Callable[[FactIndex], Findings]:
    """Return a check that finds packets that corosync discarded.

    Discarded packets are strong evidence if nodes failed to connect at the same time, or if the input is an
    excerpt. Otherwise, the packets may come from a host outside the cluster.
    """

    def find(case: FactIndex) -> Findings:
        for incident in reversed(case.timeline.current):
            if not (events := events_of(incident, kind)):
                continue
            senders = [_owner(case, event.detail) for event in events if event.detail]
            is_outside = bool(senders and case.traffic.nodes) and not any(senders) and not _is_split(incident)
            is_relevant = _is_split(incident) or case.timeline.is_excerpt(events[0])
            if is_decisive == (is_relevant and not is_outside):
                site = site_of(incident)
                if not site.host and len(set(senders)) == 1:
                    site = FaultSite(host=senders[0])
                finding = make_finding(describe(case.timeline, events[-1]), cite(events), site=site)
                is_anonymous = kind is EventKind.CRYPTO_ERROR and not site and not _is_split(incident)
                yield _ask_for_sender(finding) if finding and is_anonymous else finding

    return find


def _ask_for_sender(finding: RuleFinding) -> RuleFinding:
    """Word a finding for packets that may come from outside the cluster, where no key must be copied."""
    return replace(
        finding,
        title=(
            "the packets come from a node with another key, other crypto settings or another major version "
            "of corosync, or from another cluster on the same group and port"
        ),
        command="tcpdump -ni any -c 100 udp portrange 5404-5412",
        at="on the node that logs the error",
        tells=(
            "a sender that is not in the node list belongs to another cluster; for a node of this cluster, "
            "compare `corosync -v`, authkey and the crypto settings"
        ),
        remedy=(
            "identify the sender first; give another cluster its own group or port, and give a node of this "
            "cluster the same corosync version, authkey and corosync.conf as its peers"
        ),
    )


def _is_split(incident: Incident) -> bool:
    """Return whether nodes failed to connect, as opposed to losing a connection that had worked."""
    has_started = events_of(incident, EventKind.NO_LINKS, EventKind.NOT_JOINED, EventKind.CANNOT_FORM)
    return bool(has_started) or (incident.ongoing and incident.scope in {Scope.NODE, Scope.PAIR})


def _owner(case: FactIndex, address: str) -> str:
    """Return the name of the node that has an address, or an empty string if it is unknown."""
    owners = (fact.where for fact in case.all(HostAddress) if fact.ip == address)
    return next(owners, "") or (case.traffic.name_of(address) if case.traffic.node(address) else "")


def _node_finding(case: FactIndex, event: LogEvent, cited: Iterable[LogEvent]) -> RuleFinding | None:
    """Return a finding that describes an event, and locates the fault on the node that logged it."""
    return make_finding(describe(case.timeline, event), cited, site=FaultSite(host=name_node(event.where)))


def find_join_limits(case: FactIndex) -> Findings:
    """Find nodes on which corosync could not join its multicast group because of a kernel limit."""
    for event in case.timeline.faults:
        if event.kind is EventKind.JOIN_LIMIT:
            yield _node_finding(case, event, (event,))


def find_config_errors(case: FactIndex) -> Findings:
    """Find nodes on which corosync rejected its configuration."""
    events = [event for event in case.timeline.faults if event.kind is EventKind.CONFIG_ERROR]
    events = [event for event in events if event.detail != OTHER_CONFIG_VERSION]
    for own in group_by(events, lambda event: event.where).values():
        detailed = next((event for event in reversed(own) if event.detail), own[-1])
        finding = _node_finding(case, detailed, cite(own))
        title = _NAME_ERRORS.get(detailed.detail)
        yield with_name_advice(finding, title) if title else finding


def with_name_advice(finding: RuleFinding | None, title: str) -> RuleFinding | None:
    """Add the title, check and fix for a node list whose names may not resolve correctly."""
    return finding and replace(
        finding,
        title=title,
        command="grep -E 'name:|addr:' /etc/corosync/corosync.conf; uname -n; cat /etc/hosts; ip -br address",
        at="on the affected node",
        tells=(
            "every name in the node list must resolve, and one entry must lead to an address of this host "
            "that is not a loopback address"
        ),
        remedy=(
            "map each node's name to its cluster address, and not to a loopback address, in /etc/hosts, or "
            "list every node with its IP address in corosync.conf; then restart corosync"
        ),
    )


def find_stale_configurations(case: FactIndex) -> Findings:
    """Find nodes on which corosync exited because another node has a higher config_version."""
    stale = {event.where: event for event in case.timeline.faults if event.detail == OTHER_CONFIG_VERSION}
    for event in stale.values():
        node = name_nodes([event.where])
        yield make_finding(
            describe(case.timeline, event),
            (event,),
            site=FaultSite(host=name_node(event.where)),
            title=f"{node} has an older corosync.conf than the other nodes",
            remedy=f"copy the corosync.conf with the highest config_version to {node}, and start corosync",
        )


def find_unresolved_names(case: FactIndex) -> Findings:
    """Find nodes on which pmxcfs did not start because the host name has no usable address."""
    failed = {event.where: event for event in case.timeline.faults if event.kind is EventKind.NAME_UNRESOLVED}
    for event in failed.values():
        yield _node_finding(case, event, (event,))


def find_crashes(*, is_logged: bool) -> Find:
    """Return a check that finds logged crashes or, if ``is_logged`` is false, logs that end abruptly."""

    def find(case: FactIndex) -> Findings:
        for incident in reversed(case.timeline.current):
            exits = [
                event
                for event in events_of(incident, EventKind.EXITED, EventKind.PANIC)
                if event.where in incident.nodes
            ]
            if incident.scope is not Scope.CRASH or bool(exits) != is_logged:
                continue
            if is_deliberate_fencing(incident):
                continue
            nodes = name_nodes(incident.nodes)
            if not exits and existing_processes(case, incident):
                continue
            if killed := [event for event in exits if event.detail == "out of memory"]:
                yield _out_of_memory(case.timeline, killed[0], exits)
                continue
            was_reset = any(event.detail == HOST_RESET or event.kind is EventKind.PANIC for event in exits)
            yield make_finding(
                describe(case.timeline, exits[0])
                if exits
                else f"the other nodes lost {nodes}{when(case.timeline, incident.trigger)}, and {nodes} "
                "logged neither a shutdown nor the loss of its peers",
                cite(exits or [event for event in incident.events if event.left]),
                site=FaultSite(host=name_node(incident.nodes[0]) if len(incident.nodes) == 1 else ""),
                title=f"{nodes} crashed or was reset" if was_reset else incident.summary,
                remedy=_AFTER_RESET if was_reset and not incident.ongoing else "",
            )

    return find


def existing_processes(case: FactIndex, incident: Incident) -> list[RunningDaemons]:
    """Return the process lists which show that corosync still exists on the nodes of an incident."""
    return [
        daemons
        for daemons in case.all(RunningDaemons)
        if "corosync" in daemons.names and case.traffic.name_of(daemons.where) in incident.nodes
    ]


def _out_of_memory(timeline: Timeline, kill: LogEvent, exits: Sequence[LogEvent]) -> RuleFinding | None:
    node = name_nodes([kill.where])
    return make_finding(
        describe(timeline, kill),
        cite(exits),
        site=FaultSite(host=name_node(kill.where)),
        title=f"{node} ran out of memory, and the kernel's OOM killer ended corosync",
        command="journalctl _TRANSPORT=kernel | grep -A 200 'invoked oom-killer'; free -m",
        at=f"on {node}",
        tells="the kernel's process table shows which processes held the memory",
        remedy=(
            f"limit the processes or guests that exhaust the memory of {node}, set OOMScoreAdjust=-1000 for "
            "corosync.service, and start corosync if it is not running"
        ),
    )


def find_pauses(*, is_decisive: bool) -> Find:
    """Return a check that finds scheduling pauses, which are decisive if they explain the whole incident."""

    def find(case: FactIndex) -> Findings:
        for incident in reversed(case.timeline.current):
            if (incident.scope is Scope.PAUSE) != is_decisive:
                continue
            pauses = events_of(incident, EventKind.PAUSE)
            for node in incident.nodes if is_decisive else dict.fromkeys(event.where for event in pauses):
                own = [event for event in pauses if event.where == node]
                longest = max(own, key=lambda event: event.pause_s)
                finding = _node_finding(case, longest, cite(own))
                is_long = longest.pause_s >= _SUSPENDED_S
                yield _as_suspension(finding, longest) if finding and is_long else finding

    return find


def _as_suspension(finding: RuleFinding, pause: LogEvent) -> RuleFinding:
    """Adapt the advice to a pause that is too long to be covered by a longer token timeout."""
    node = name_nodes([pause.where])
    return replace(
        finding,
        title=f"corosync on {node} was suspended or starved for {format_duration(pause.pause_s)}, "
        "and then resumed",
        command="journalctl -u corosync | grep -i schedul; vmstat 1",
        tells="compare the time with snapshots, backups and migrations, and look for swapping",
        remedy=f"find out what paused {node} or its corosync: a snapshot, backup or migration of a virtual "
        "machine, a signal, a frozen cgroup or swapping; stop the cluster services before a planned pause",
    )


def find_lost_quorum_device(*, is_ongoing: bool) -> Find:
    """Return a check that finds ongoing or past failures to connect to the quorum server."""

    def find(case: FactIndex) -> Findings:
        for incident in reversed(case.timeline.current):
            events = events_of(incident, EventKind.QDEVICE_LOST)
            if events and incident.scope is Scope.UNKNOWN and incident.ongoing == is_ongoing:
                yield make_finding(describe(case.timeline, events[-1]), cite(events))

    return find


def without_logs(find: Find) -> Find:
    """Wrap a check so that it runs only if the caller supplied message counts without the logs."""
    return lambda case: None if case.timeline.events else find(case)


def find_planned_restarts(case: FactIndex) -> Findings:
    """Find clean shutdowns, the latest first."""
    for incident in reversed(case.timeline.incidents):
        if incident.planned:
            text = f"{incident.summary}{when(case.timeline, incident.trigger)}, and {incident.impact}"
            yield make_finding(text, (incident.trigger,))


def find_other_incidents(case: FactIndex) -> Findings:
    """Find the unplanned incidents that the diagnosis does not explain, the latest first."""
    current = {id(incident) for incident in case.timeline.current}
    for incident in reversed(case.timeline.incidents):
        if not incident.planned and id(incident) not in current:
            yield make_finding(incident.summary + when(case.timeline, incident.trigger), (incident.trigger,))
