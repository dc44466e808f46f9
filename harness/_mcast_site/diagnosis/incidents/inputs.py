"""Supply the incident timeline with the node list and the cluster's interfaces from the other facts."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from _mcast.algorithms import group_by, reachable
from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.hosts import Interface
from _mcast_site.facts.log_context import LogContext
from _mcast_site.facts.logs import NodeLog
from _mcast_site.facts.observation import Fact
from ..traffic import Traffic
from .alarms import select_alarming
from .current_state import is_whole_now, without_past_incidents
from .timeline import build_timeline
from .types import Timeline


def find_timeline(facts: Sequence[Fact], traffic: Traffic, contexts: Sequence[LogContext]) -> Timeline:
    """Return the timeline of the logs among the facts."""
    logs = tuple(_with_earlier_lines(fact, contexts) for fact in facts if isinstance(fact, NodeLog))
    if not logs:
        return Timeline()
    aliases = [alias for node in traffic.nodes for alias in (node.nodeid, node.name)]
    aliases += dict.fromkeys(log.where for log in logs)
    names = {alias: traffic.name_of(alias) for alias in aliases if traffic.node(alias) is not None}
    used = dict(cluster_interfaces(facts, traffic))
    timeline = build_timeline(logs, tuple(names.items()), tuple(used.items()))
    on_path = tuple(
        event
        for event in timeline.unrelated
        if not event.interface
        or event.interface in used.get(event.where, {event.interface})
        or event.kind not in {EventKind.CARRIER_LOST, EventKind.BOND_FAILOVER}
    )
    alarming = select_alarming(timeline, used, is_healthy=is_whole_now(facts, traffic))
    return without_past_incidents(replace(timeline, unrelated=on_path, alarming=alarming), facts, traffic)


def _with_earlier_lines(log: NodeLog, contexts: Sequence[LogContext]) -> NodeLog:
    """Extend a pasted log with a boot to its first line, to show for how long corosync was silent before.

    The parser starts such a log at the first line that concerns the cluster.
    """
    if log.is_whole or log.at is None or not any(event.kind is EventKind.BOOT for event in log.events):
        return log
    for context in contexts:
        if (context.source, context.host) == (log.at.source, log.where) and context.first_s and log.first_s:
            return replace(log, first_s=min(context.first_s, log.first_s))
    return log


def cluster_interfaces(
    facts: Sequence[Fact], traffic: Traffic, links: Collection[int] = ()
) -> Iterator[tuple[str, frozenset[str]]]:
    """Yield each node's cluster interfaces: the interfaces with a ring address, and their lower devices.

    If ``links`` is not empty, only these corosync links are considered.
    """
    listed = (fact for fact in facts if isinstance(fact, Interface))
    for host, interfaces in group_by(listed, lambda interface: interface.where).items():
        node = traffic.node(host)
        numbers = [link for link, _ in node.addresses] if node else []
        tops = [traffic.interface(host, link) for link in numbers if not links or link in links]
        if not tops or not all(tops):
            continue
        lower: dict[str, list[str]] = defaultdict(list)
        for interface in interfaces:
            lower[interface.master].append(interface.name)
            lower[interface.name].extend(filter(None, [interface.parent]))
        used = reachable(tops, lower.__getitem__)
        # The ports of an Open vSwitch bridge are not linked to the bridge's own interface.
        if not any(interface.kind == "openvswitch" and interface.name in used for interface in interfaces):
            yield traffic.name_of(host), frozenset(used)
