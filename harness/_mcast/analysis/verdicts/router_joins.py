"""Find the passes that depend on a static route, because the router had no usable join for the traffic."""

from collections.abc import Iterator, Mapping
from ipaddress import ip_address
from itertools import chain, permutations, product

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.protocols.causes import CauseKind
from _mcast.net.protocols.dialect import Dialect, source_specific
from _mcast.plan.types.model import Cast, Expectation, ExpectReport, Plan, PlanStream, Subject
from _mcast.plan.types.multicast_paths import find_domains, routed_streams
from _mcast.plan.types.routing import Forwarding, PlanRoute
from _mcast.plan.types.tools import PlanTool
from _mcast.verdict.counterexamples import as_counterexample
from ..observations.history import History
from ..observations.model import TableUpdate
from ..observations.schedule import due
from .host_load import end_time_s
from .pairs import Pair, select
from .paths import networks_until

_JOIN_LATENCY_S, _JOIN_LATENCY_REAL_S = 1.0, 0.05
"""The time for which a report may be under way, in scenario time and in real time. The longer one applies."""


def static_route_assumptions(
    history: History, expectation: Expectation, tool: PlanTool | None
) -> Iterator[Assumption]:
    """Yield an assumption for each last-hop router that delivered a group for which it had no usable join."""
    plan, until_s = history.plan, end_time_s(expectation)
    routes = [route for route in plan.routes if route.forwarding is Forwarding.ASSUMED_STATIC]
    if not routes:
        return
    routed = {stream.number for stream in routed_streams(plan)}
    pairs = [pair for pair in _pairs(history, expectation, tool) if pair.stream.number in routed]
    found: dict[tuple[str, str], PlanStream] = {}
    for network in networks_until(plan, until_s):
        domains = find_domains((network.host(route.goes_out).switch for route in routes), network.links)
        for route, pair in product(routes, pairs):
            key = (route.goes_out, pair.stream.name)
            domain = domains[network.host(route.goes_out).switch]
            if key in found or not route.includes(pair.stream.group):
                continue
            if network.host(pair.sender).switch in domain or network.host(pair.receiver).switch not in domain:
                continue
            gaps = _periods_without_join(history, route, pair, until_s)
            if any(_was_delivered(history, pair, tool, *gap) for gap in gaps):
                found[key] = pair.stream
    for (name, traffic), stream in found.items():
        egress = plan.host(name)
        reason = (
            f"{egress.owner} forwards {traffic} to {egress.interface} without a usable join for "
            f'{stream.group}, which a PIM router may not; set "forwarding" to "members" or "static"'
        )
        finding = AssumptionCode.STATIC_ROUTE.assumption(
            file=str(plan.file), reason=reason, router=egress.owner
        )
        yield as_counterexample(finding)


def program_route_assumptions(history: History, until_s: float) -> Iterator[Assumption]:
    """Yield an assumption for each router between programs whose joins are missing or did not last.

    The assumption is a counterexample if a program's datagrams have arrived in another network.
    """
    plan = history.plan
    routes = [route for route in plan.routes if route.forwarding is Forwarding.ASSUMED_STATIC]
    if not routes:
        return
    domains = find_domains((host.switch for host in plan.hosts), plan.links)
    used = {domains[host.switch] for host in plan.nodes if history.programs.started_on(host.owner, until_s)}
    updates: dict[str, list[TableUpdate]] = {}
    for route in routes:
        egress = plan.host(route.goes_out)
        if domains[egress.switch] in used and len(used) > 1:
            events = history.switches.until(egress.name, until_s)
            members = (item for item in events if isinstance(item, TableUpdate) and item.table == "member")
            updates.setdefault(egress.owner, []).extend(members)
    for router, found in updates.items():
        if not found or any(map(_is_unusable, found)):
            reason = (
                f"{router} forwards any multicast of the programs without a usable join, which a PIM router "
                'does not; set "forwarding" to "members" or "static"'
            )
            assumption = AssumptionCode.STATIC_ROUTE.assumption(
                file=str(plan.file), reason=reason, router=router
            )
            yield as_counterexample(assumption) if _has_routed_flow(history, domains) else assumption


def _has_routed_flow(history: History, domains: Mapping[str, object]) -> bool:
    """Return whether a host with programs has received multicast from a host in another network."""
    plan = history.plan
    networks = {
        str(address): domains[host.switch] for host in plan.nodes for address in (host.address, host.address6)
    }
    for name, log in history.multicast.items():
        own = {domains[interface.switch] for interface in plan.interfaces_of(name)}
        for seen in chain.from_iterable(log.arrived.values()):
            if seen.source in networks and networks[seen.source] not in own:
                return True
    return False


def _is_unusable(update: TableUpdate) -> bool:
    """Return whether a membership has expired, or lacks the source that its group requires."""
    if update.present:
        return source_specific(ip_address(update.group)) and not update.filter
    return update.cause.kind in {CauseKind.MEMBER_AGED, CauseKind.SOURCE_AGED}


def _pairs(history: History, expectation: Expectation, tool: PlanTool | None) -> Iterator[Pair]:
    """Yield the senders and receivers of the evaluated traffic, and the tunnel endpoints of all VXLANs."""
    subject: Subject | None = getattr(expectation, "subject", None)
    if subject is not None:
        yield from select(history, subject).pairs
    elif tool is None:
        return
    elif not isinstance(expectation, ExpectReport) or expectation.cast == Cast.MULTICAST.value:
        for stream in tool.answers():
            for sender, receiver in product(stream.senders, stream.receivers):
                row = history.flow(stream.number, sender).heard.get(receiver, b"")
                parts = ((row, 0, len(row)),)
                yield Pair(stream=stream, sender=sender, receiver=receiver, parts=parts, judged=len(row))
    for vxlan in history.plan.vxlans:
        stream = history.plan.stream(vxlan.stream)
        for sender, receiver in permutations(stream.receivers, 2):
            yield Pair(stream=stream, sender=sender, receiver=receiver, parts=(), judged=0)


def _periods_without_join(
    history: History, route: PlanRoute, pair: Pair, until_s: float
) -> Iterator[tuple[float, float]]:
    """Yield the periods before ``until_s`` in which no join at a route's egress covered a pair's sender."""
    plan, group = history.plan, pair.stream.group
    if group.version == 4 and _names_sources(plan, route, pair) != source_specific(group):
        # An SSM group requires a source, and FRR rejects a source for any other group.
        yield 0.0, until_s
    latency_s = max(_JOIN_LATENCY_S, _JOIN_LATENCY_REAL_S * plan.speed)
    source = plan.host(pair.sender).address_for(group)
    for from_s, joined_s in history.switches.periods_without_member(route.goes_out, group, source):
        if from_s < (end_s := min(joined_s - latency_s, until_s)):
            yield from_s, end_s


def _names_sources(plan: Plan, route: PlanRoute, pair: Pair) -> bool:
    """Return whether a receiver's IGMP reports would name sources, if the querier defaulted to IGMPv3."""
    querier = plan.host(route.goes_out).querier[Dialect.IGMP].config
    newest = Dialect.IGMP.records_version
    is_old_host = plan.host(pair.receiver).forced_version.get(Dialect.IGMP, newest) < newest
    is_old_querier = not (route.has_assumed_version or querier.supports_sources)
    return pair.stream.source_specific and not is_old_host and not is_old_querier


def _was_delivered(
    history: History, pair: Pair, tool: PlanTool | None, from_s: float, until_s: float
) -> bool:
    """Return whether a pair's receiver got the sender's traffic in a period."""
    stream = pair.stream
    if not stream.senders:  # The packets of a VXLAN are not recorded.
        return stream.ttl > 1
    if tool is not None and tool.program == "corosync":  # A ring needs its group even without messages.
        clusters = history.clusters
        times_s = (from_s, *clusters.changes(tool.number, pair.receiver, from_s, until_s))
        return any(pair.sender in clusters.members(tool.number, pair.receiver, at_s) for at_s in times_s)
    return any(pair.narrowed(*span).first_received() is not None for span in due(stream, from_s, until_s))
