"""Determine the scope of an incident, and describe the failure and its impact."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from itertools import combinations

from _mcast.text import join_names
from _mcast_site.facts.event_kinds import FENCING_FAILED, MEMBER_LOST, EventKind
from _mcast_site.facts.logs import LogEvent, describe_event
from _mcast_site.facts.text import name_nodes
from .merge import Coverage, MergedLogs
from .tracker import HOST_RESET
from .types import Incident, LinkOutage, Scope

NO_EFFECT = "no node is logged as having left the cluster"
_Pair = frozenset[str]
_SIGNS_OF_LIFE = frozenset(
    {
        EventKind.LINK_DOWN,
        EventKind.NO_LINKS,
        EventKind.TOKEN_LOST,
        EventKind.QUORUM_LOST,
        EventKind.PAUSE,
        EventKind.RECEIVE_FAILED,
        EventKind.WATCHDOG_EXPIRED,
        EventKind.SOCKET_ERROR,
        EventKind.JOIN_LIMIT,
        EventKind.CONFIG_ERROR,
        EventKind.LOOPBACK,
    }
)
"""The events which show that a node noticed a problem before it stopped."""
_SILENCE_S = 5.0
"""How long a node's log must continue after an incident began for its silence to be significant."""
_PAUSE_LEAD_S = 15.0
_PROGRAMS = frozenset({"corosync", "pmxcfs"})


def localise(incident: Incident, logs: MergedLogs) -> Incident:
    """Return an unplanned incident with its scope, suspected nodes, summary and impact filled in."""
    faults = [event for event in incident.events if not event.planned]
    pairs = _failed_pairs(incident, faults, logs)
    links = {outage.link for outage in incident.outages}
    link = links.pop() if len(links) == 1 else None
    scope, nodes = _find_scope(incident, faults, pairs, logs)
    located = replace(incident, scope=scope, nodes=nodes, link=link)
    summary = _summarise(located, pairs, logs)
    if fencing := explained_fencing(faults):
        summary = describe_event(replace(fencing[0], count=1))
    return replace(located, summary=summary, impact=_describe_impact(faults, located, logs))


def _failed_pairs(incident: Incident, faults: Sequence[LogEvent], logs: MergedLogs) -> list[_Pair]:
    """Return the pairs of nodes that lost contact, preferring link events to membership changes."""
    pairs = lost_pairs(incident.outages, faults)
    alone = [event.where for event in faults if event.kind is EventKind.NOT_JOINED]
    pairs += [frozenset((name, other)) for name in alone for other in logs.nodes]
    return [pair for pair in dict.fromkeys(pairs) if len(pair) > 1]


def lost_pairs(outages: Sequence[LinkOutage], events: Sequence[LogEvent]) -> list[_Pair]:
    """Return the pairs of nodes that lost a link, or else their common membership."""
    pairs = [frozenset((outage.node, outage.peer)) for outage in outages if outage.peer]
    faults = [event for event in events if not event.planned]
    return pairs or [frozenset((event.where, name)) for event, name in departures(faults)]


def departures(events: Sequence[LogEvent]) -> list[tuple[LogEvent, str]]:
    """Return each membership change with each node that left in it.

    A node can leave and join in the same change. That happens at random while the nodes try to agree on a
    ring, so it counts only if no other node has left.
    """
    found = [(event, name) for event in events for name in event.left]
    return [(event, name) for event, name in found if name not in event.joined] or found


def _find_scope(
    incident: Incident, faults: Sequence[LogEvent], pairs: Sequence[_Pair], logs: MergedLogs
) -> tuple[Scope, tuple[str, ...]]:
    involved = tuple(name for name in logs.nodes if any(name in pair for pair in pairs))
    common = tuple(name for name in involved if all(name in pair for pair in pairs))
    if paused := _paused_nodes(faults, pairs):
        return Scope.PAUSE, paused
    exited = tuple(dict.fromkeys(event.where for event in faults if event.kind is EventKind.EXITED))
    # For its peers, a node that is switched off on purpose has crashed. The network is intact.
    fenced = _deliberately_fenced(faults)
    for name in sorted(common, key=lambda name: name not in fenced) if pairs else exited:
        if name in fenced or _has_crashed(name, incident, faults, logs.coverage.get(name)):
            return Scope.CRASH, (name,) if pairs else exited
    if not pairs:
        return Scope.UNKNOWN, tuple(dict.fromkeys(event.where for event in faults))
    if common:
        return (Scope.NODE, common) if len(common) == 1 else _single_pair(common, faults, logs)
    if len(pairs) == len(involved) * (len(involved) - 1) // 2 and incident.outages:
        return Scope.LINK, involved
    return (Scope.PARTITION if len(_groups(involved, pairs)) > 1 else Scope.UNKNOWN), involved


def _paused_nodes(faults: Sequence[LogEvent], pairs: Sequence[_Pair]) -> tuple[str, ...]:
    """Return the paused nodes, if their pauses began before the first failure and explain every failure."""
    failures = {EventKind.LINK_DOWN, EventKind.TOKEN_LOST, EventKind.RECEIVE_FAILED}
    first = next((event for event in faults if event.kind in failures or event.left), None)
    pauses = [event for event in faults if event.kind is EventKind.PAUSE]
    if first is not None and first.time_s is not None:
        failed_s = first.time_s
        # A pause is logged when it ends.
        pauses = [
            pause
            for pause in pauses
            if failed_s - _PAUSE_LEAD_S <= (pause.time_s or 0) <= failed_s + pause.pause_s + 1
        ]
    nodes = tuple(dict.fromkeys(pause.where for pause in pauses))
    return nodes if all(not pair.isdisjoint(nodes) for pair in pairs) else ()


def _has_crashed(name: str, incident: Incident, faults: Sequence[LogEvent], log: Coverage | None) -> bool:
    """Return whether a node stopped without noticing a fault. An isolated node logs the loss of its peers."""
    for event in faults:
        if event.where == name and (event.kind in _SIGNS_OF_LIFE or event.left or _is_fenced(event)):
            return False
        if event.where == name and event.kind in {EventKind.EXITED, EventKind.PANIC}:
            return True
    if log is None or not log.is_collected or log.last_s is None or log.first_s is None:
        return False
    lost_s = min((event.time_s or 0 for event in faults if name in event.left), default=0)
    if any(
        e.where == name and e.kind is EventKind.RETRANSMIT and (e.last_s or 0) >= lost_s - 1 for e in faults
    ):
        return False  # The node still handled the token when the others dropped it.
    has_left = any(name in event.left for event in faults)
    was_observed = log.first_s <= (incident.start_s or 0) <= log.last_s - _SILENCE_S
    return has_left and was_observed and incident.ongoing


def explained_fencing(events: Sequence[LogEvent]) -> list[LogEvent]:
    """Return the fencing events that state their reason or their failure, and precede any loss of contact.

    After a loss of contact, a request or a failed resource is more likely a result of that loss.
    """
    found = []
    for event in events:
        if event.kind in _SIGNS_OF_LIFE or event.left or event.detail == MEMBER_LOST:
            break
        if event.kind is EventKind.FENCING and event.peer and event.detail and not event.planned:
            found.append(event)
    return found


def is_deliberate_fencing(incident: Incident) -> bool:
    """Return whether all losses of an incident follow from the deliberate fencing of a node."""
    return incident.scope is Scope.CRASH and set(incident.nodes) <= set(_deliberately_fenced(incident.events))


def _deliberately_fenced(events: Sequence[LogEvent]) -> tuple[str, ...]:
    """Return the nodes that were fenced on request or for a failed resource, before any loss of contact."""
    fencing = [event for event in explained_fencing(events) if event.detail != FENCING_FAILED]
    return tuple(dict.fromkeys(event.peer for event in fencing))


def race_winners(events: Sequence[LogEvent], restarted: Collection[str] = ()) -> set[str]:
    """Return the nodes that kept running, although a peer that they fenced had also tried to fence them.

    ``restarted`` holds the nodes that are known to have restarted, in addition to those in the events.
    """
    reset = {*restarted, *(event.where for event in events if event.detail == HOST_RESET)}
    requests = {
        (event.where, event.peer) for event in events if event.kind is EventKind.FENCING and event.peer
    }
    winners = {node for node, peer in requests if (peer, node) in requests and peer in reset}
    return winners - reset


def _is_fenced(event: LogEvent) -> bool:
    return event.kind is EventKind.FENCING and not event.peer


def _single_pair(
    pair: tuple[str, ...], faults: Sequence[LogEvent], logs: MergedLogs
) -> tuple[Scope, tuple[str, ...]]:
    """Decide whether a failure between two nodes affects only that pair or isolates one of the nodes.

    Only the membership seen by a third node can distinguish the two cases.
    """
    if all(name in pair for name in logs.coverage):
        for event in faults:
            if len(event.left) == 1 and len(event.members or ()) > 1:
                return Scope.NODE, event.left
    return Scope.PAIR, pair


def _groups(nodes: Sequence[str], pairs: Sequence[_Pair]) -> list[list[str]]:
    """Return the groups of nodes that remained connected, directly or through other nodes."""
    failed = set(pairs)
    groups = {name: [name] for name in nodes}
    for first, second in combinations(nodes, 2):
        if frozenset((first, second)) not in failed and groups[first] is not groups[second]:
            merged = [*groups[first], *groups[second]]
            groups.update(dict.fromkeys(merged, merged))
    return list({id(group): group for group in groups.values()}.values())


def _summarise(incident: Incident, pairs: Sequence[_Pair], logs: MergedLogs) -> str:
    nodes = name_nodes(incident.nodes)
    link = "the connection" if incident.link is None else f"link {incident.link}"
    has_worked = any(event.kind is EventKind.LINK_DOWN or event.left for event in incident.events)
    failed = "failed" if has_worked else "did not come up"
    others = [name for name in logs.nodes if name not in incident.nodes and any(name in p for p in pairs)]
    peers = name_nodes(others) if len(others) == 1 else f"{len(others)} other nodes"
    # Without a logged exit, the process may only be suspended.
    has_exited = any(event.kind in {EventKind.EXITED, EventKind.PANIC} for event in incident.events)
    texts = {
        Scope.PAUSE: f"corosync on {nodes} was not scheduled",
        Scope.CRASH: f"corosync on {nodes} stopped {'without a shutdown' if has_exited else 'responding'}",
        Scope.NODE: f"{link} between {nodes} and {peers} {failed}",
        Scope.PAIR: f"{link} between {nodes} {failed}",
        Scope.LINK: f"{link} {failed} between all of {nodes}",
    }
    if incident.scope is Scope.PARTITION:
        groups = "; ".join(map(name_nodes, _groups(incident.nodes, pairs)))
        return f"{link} {failed} between groups of nodes ({groups})"
    if incident.scope is Scope.UNKNOWN:
        if pairs:
            return f"{link} {failed} between several pairs of {nodes}"
        if incident.trigger.kind is EventKind.QUORUM_LOST:
            return f"{nodes} had too few votes for a reason that the logs do not show"
        return _describe_trigger(incident.trigger)
    reporters = {outage.node for outage in incident.outages}
    is_one_sided = len(reporters) == 1 and all(name in logs.coverage for pair in pairs for name in pair)
    if is_one_sided and incident.scope in {Scope.NODE, Scope.PAIR}:
        return f"{texts[incident.scope]}, which only {name_nodes([*reporters])} noticed"
    return texts[incident.scope]


def _describe_trigger(event: LogEvent) -> str:
    """Describe an event as a clause that names the node, if the node is known."""
    if event.kind is EventKind.RING_REFORMED:
        return "the ring was re-forming repeatedly"
    text = describe_event(replace(event, count=1))
    if not event.where:
        return text
    node = name_nodes([event.where])
    if event.kind is EventKind.SERVICE_ERROR:
        return f"a cluster service on {node} reported an error"
    if event.kind is EventKind.SERVICE_FAILED:
        return f"a cluster service on {node} failed ({event.detail})"
    program, _, rest = text.partition(" ")
    return f"{program} on {node} {rest}" if program in _PROGRAMS else f"{node} logged that {text}"


def _describe_impact(faults: Sequence[LogEvent], incident: Incident, logs: MergedLogs) -> str:
    """Describe the effects, naming each group of nodes once: "n3 left the cluster and lost quorum"."""
    effects: dict[str, list[str]] = {}
    for nodes, effect in _effects(faults, incident, logs):
        if nodes:
            effects.setdefault(name_nodes(sorted(nodes)), []).append(effect)
    clauses = [f"{nodes} {join_names(verbs)}" for nodes, verbs in effects.items()]
    is_unformed = any(o.link is None for o in incident.outages) or any(
        e.kind is EventKind.NOT_JOINED for e in faults
    )
    if is_unformed and not any(event.left for event in faults):
        clauses.insert(0, "the cluster did not form completely")
    has_exited = (
        any(event.kind is EventKind.EXITED for event in faults)
        and incident.trigger.kind is not EventKind.EXITED
    )
    if not clauses and has_exited and incident.scope is Scope.UNKNOWN:
        return "corosync exited"
    return join_names(clauses, ", and ") or NO_EFFECT


def _effects(
    faults: Sequence[LogEvent], incident: Incident, logs: MergedLogs
) -> Iterator[tuple[set[str], str]]:
    def nodes(*kinds: EventKind) -> set[str]:
        return {event.peer or event.where for event in faults if event.kind in kinds}

    if changes := [event for event, _ in departures(faults)]:
        largest = max(changes, key=lambda event: (len(event.members or ()), -len(event.left)))
        if len(largest.members or ()) == 1 and len(largest.left) > 1:
            yield {event.where for event in changes}, "lost all other members"
        else:
            is_known = incident.scope in {Scope.NODE, Scope.CRASH, Scope.PAUSE}
            yield set(incident.nodes if is_known else largest.left), "left the cluster"
    yield nodes(EventKind.QUORUM_LOST), "lost quorum"
    fenced = nodes(EventKind.WATCHDOG_EXPIRED, EventKind.FENCING) - race_winners(faults)
    pending = (
        {unfinished.start.target for unfinished in logs.unfinished} - {""} - nodes(EventKind.WATCHDOG_EXPIRED)
    )
    yield fenced - pending, "was fenced" if len(fenced - pending) == 1 else "were fenced"
    yield fenced & pending, "awaited fencing with no logged success"
    yield {event.where for event in faults if event.detail == HOST_RESET} - fenced, "restarted"
