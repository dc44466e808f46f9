"""Find the routed multicast that needs a router port which only a program's PIM hellos maintain.

The model cannot repeat such a run with another vendor default, so the run's own tables are the evidence.
"""

import math
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import product

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Igmp
from _mcast.analysis.observations.multicast import FlowSeen
from _mcast.analysis.observations.switch_log import protocol_of
from _mcast.assumptions import Assumption
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.types.conditional import ConditionalAssumption
from _mcast.plan.types.devices import PeerKind, PlanHost
from _mcast.plan.types.multicast_paths import find_domains
from _mcast.verdict.counterexamples import as_counterexample

_FIRST_QUERY_S = 2.0
"""The time that a starting daemon may need for its first query. FRR sends it 1 s after its first hello."""


def with_pim_evidence(
    history: History, used: Sequence[ConditionalAssumption], until_s: float
) -> list[Assumption]:
    """Return the assumptions, with a counterexample in place of a default that a router's traffic needs."""
    decisive = {}
    for item in (item for item in used if item.setting == "learn_router_from_pim"):
        for name, (router, seen) in product(item.subjects, _routed_flows(history, until_s)):
            if protocol_of(seen.group) == item.protocol and _needs_hellos(history, name, router, seen):
                reason = (
                    f"{item.assumption.reason}; otherwise, {name} has no router port towards {router.name}, "
                    f"which routes {seen.group}; measure the default with mcast calibrate, or set the value"
                )
                finding = replace(item.assumption, reason=reason)
                decisive[item.assumption] = as_counterexample(finding, reversed_by=f"{item.setting}: false")
                break
    return [decisive.get(item.assumption, item.assumption) for item in used]


def _routed_flows(history: History, until_s: float) -> Iterator[tuple[PlanHost, FlowSeen]]:
    """Yield the flows that hosts with programs have forwarded, at their ingress and egress interfaces."""
    for name, log in history.multicast.items():
        interfaces = {host.interface: host for host in history.plan.interfaces_of(name)}
        for channel, sent in log.sent.items():
            arrived = log.arrived.get(channel, [])
            sources = {seen.source for seen in sent} & {seen.source for seen in arrived}
            for seen in (*arrived, *sent):
                if seen.source in sources and seen.first_s <= until_s and seen.interface in interfaces:
                    yield interfaces[seen.interface], seen.until(until_s)


def _needs_hellos(history: History, name: str, router: PlanHost, seen: FlowSeen) -> bool:
    """Return whether a switch prunes a group, and only hellos keep a port towards a router a router port."""
    network, protocol = history.plan.network_at(seen.at_s), protocol_of(seen.group)
    place = network.place_of(network.host(router.name))
    tables = history.switches.tables_at(name, seen.at_s, protocol)
    mode, members = tables.mode, tables.groups.get(seen.group, ())
    if mode is None or not mode.snooping or (not members and mode.unregistered == "flood"):
        return False
    if name not in find_domains(place[:1], network.links)[place[0]]:
        return False
    switch = network.switch(name)
    config = switch.behaviour[Dialect[protocol.upper()]]
    ports = {port.name for port in switch.ports if port.peer_kind is PeerKind.SWITCH}
    ports = ({place[1]} if name == place[0] else ports).intersection(tables.router_ports)
    since_s = seen.at_s - (config.router_port_interval_s or math.inf)
    for event in history.switches.until(name, seen.at_s + _FIRST_QUERY_S):
        is_current = event.protocol == protocol and event.at_s > since_s
        if is_current and isinstance(event, Igmp) and event.what.startswith("query"):
            ports.discard(event.port)
    return bool(ports.difference(members, config.static_router_ports))
