"""Explains the path of a routed datagram: the networks it crosses and the decisions of the routers.

Each network is traced separately. The datagram enters a network through a router interface with its remaining
TTL, and its destination in that network is the next router or the final receiver.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import permutations

from _mcast.net.protocols.dialect import Dialect, source_specific
from _mcast.plan.types.model import Cast, PlanHost, PlanStream
from _mcast.plan.types.routing import following_interfaces, proxy_upstreams, stays_on_link
from .firewalls import describe_changers, describe_programs, drops_routed_datagram
from .members import trace_missing_reports
from .model import Hop, HopKind
from .network_state import DirectedLink
from .queriers import (
    describe_querier_change,
    trace_ignored_any_source_join,
    trace_no_query_since,
    trace_older_querier,
    trace_silent_querier,
)
from .reasons import Evidence, cause_of_drop, consequence, is_transient, root_cause, root_causes
from .receiver_groups import downstream_interfaces, explain_not_reported, has_member
from .subject import TracedDatagram
from .vxlans import outer_datagrams

LINK_SCOPE_RULES = {"igmp": "RFC 5771 section 4", "mld": "RFC 4291 section 2.7"}
MEMBERSHIP_RULE = "RFC 7761 section 3.1"
PROXY_RULE = "RFC 4605 section 3"
_TTL = "RFC 1812 section 5.3.1"


@dataclass(frozen=True, slots=True, kw_only=True)
class RouterCrossing:
    """A router on a datagram's path, with its ingress interface (``heard``) and egress interface
    (``out``).
    """

    heard: PlanHost
    out: PlanHost


def networks(case: TracedDatagram) -> tuple[tuple[TracedDatagram, RouterCrossing | None], ...]:
    """Split a traced datagram into one trace for each network that the datagram crosses.

    Each trace is paired with the router through which the datagram leaves that network. The router is None
    for the last network.
    """
    found: list[tuple[TracedDatagram, RouterCrossing | None]] = []
    here = case
    for crossing in _crossings(case):
        found.append((replace(here, receiver=crossing.heard.name, destination=case.receiver), crossing))
        stream = here.stream if case.stream.cast is Cast.UNICAST else _decrement_ttl(here)
        here = replace(here, stream=stream, enters_at=crossing.out.name)
    return (*found, (here, None))


def crossed_links(case: TracedDatagram) -> Iterator[tuple[TracedDatagram, DirectedLink]]:
    """Yield each link on a datagram's path with its packet, which is the outer packet in an underlay."""
    for within, _ in networks(case):
        path = within.path_between()
        yield from ((within, link) for link in path)
        for outer in outer_datagrams(within, path, to_many=case.stream.cast is Cast.MULTICAST):
            yield from crossed_links(outer)


def _decrement_ttl(case: TracedDatagram) -> PlanStream:
    return replace(case.stream, ttl=max(case.stream.ttl - 1, 0))


def _crossings(case: TracedDatagram) -> tuple[RouterCrossing, ...]:
    """Return the routers between the sender and the receiver.

    The path follows the group's multicast routes if those routes reach the receiver. Otherwise, the shortest
    path is used.
    """
    network = case.network
    if case.stream.cast is not Cast.UNICAST:
        static = _static_crossings(case)
        for crossings in (static, [*static, *_possible_crossings(case)]):
            if crossings and (found := _by_routes(case, crossings)) is not None:
                return found
    if not any(host.forwards for host in network.plan.routers):
        return ()
    routers = network.next_hops.path(network.hosts[case.sender].switch, network.hosts[case.receiver].switch)
    return tuple(RouterCrossing(heard=ingress, out=egress) for ingress, egress in routers)


def has_other_route(case: TracedDatagram, crossing: RouterCrossing) -> bool:
    """Return whether the receiver can be reached without a program's multicast route for a crossing."""
    if case.stream.cast is Cast.UNICAST:
        return False
    ingress = case.network.domain(crossing.heard.switch)
    others = []
    for other in _possible_crossings(case):
        is_reentry = other.heard.owner == crossing.heard.owner and other.heard.switch not in ingress
        if other != crossing and not is_reentry:
            others.append(other)
    return _by_routes(case, [*_static_crossings(case), *others]) is not None


def _static_crossings(case: TracedDatagram) -> list[RouterCrossing]:
    """Return the crossings for which the scenario specifies a multicast route."""
    hosts = case.network.hosts
    routes = (route for route in case.network.plan.routes if route.includes(case.stream.group))
    return [RouterCrossing(heard=hosts[route.came_in], out=hosts[route.goes_out]) for route in routes]


def _possible_crossings(case: TracedDatagram) -> Iterator[RouterCrossing]:
    """Yield the crossings for which a program such as smcroute may have installed a multicast route.

    A node can route too, but only between different subnets, and not its own datagrams.
    """
    plan = case.network.plan
    ends = {case.network.hosts[name].owner for name in (case.sender, case.receiver)}
    for owner in dict.fromkeys(host.node for host in plan.hosts if host.node):
        if owner not in ends and describe_programs(case, owner):
            for ingress, out in permutations((host for host in plan.hosts if host.owner == owner), 2):
                if ingress.forwards or plan.address_of(ingress).network != plan.address_of(out).network:
                    yield RouterCrossing(heard=ingress, out=out)


def _by_routes(case: TracedDatagram, routes: list[RouterCrossing]) -> tuple[RouterCrossing, ...] | None:
    """Return the routers that a datagram crosses when it follows multicast routes to the receiver's network.

    The first path found is used. Return None if the multicast routes do not reach that network.
    """
    network = case.network
    goal = network.domain(network.hosts[case.receiver].switch)
    waiting: list[tuple[str, tuple[RouterCrossing, ...]]] = [(network.hosts[case.sender].switch, ())]
    seen: set[str] = set()
    for switch, way in waiting:
        domain = network.domain(switch)
        if goal == domain:
            return way
        for route in routes:
            if route.heard.switch in domain and route.out.name not in seen:
                seen.add(route.out.name)
                waiting.append((route.out.switch, (*way, route)))
    return None


def router_hop(case: TracedDatagram, crossing: RouterCrossing, receiver: str = "") -> Hop:
    """Return a router's forwarding decision for a datagram.

    ``case`` is the trace of the datagram in the router's ingress network, and ``receiver`` is its final
    destination.
    """
    ingress, out = crossing.heard, crossing.out
    router = ingress.node or ingress.name
    between = f"from {ingress.interface} to {out.interface}"
    why, rule, unknown = "", "", ""
    if case.stream.cast is Cast.MULTICAST:
        why, rule = _why_not_forwarded(case, crossing, between)
    # Only a drop that follows from the static routes has no rule, and a routing daemon can prevent it.
    if why and not rule and (programs := describe_programs(case, router)):
        why, unknown = (
            "",
            f"the scenario does not route {case.group} {between}, and any routes from {programs} are unknown",
        )
    if case.stream.cast is Cast.UNICAST:
        why, unknown = _missing_unicast_route(case, out, receiver or case.receiver)
    onward = replace(case, receiver=receiver or case.receiver, destination="", enters_at=out.name)
    if not why and case.stream.cast is Cast.MULTICAST and receiver == out.name:
        why = f"can only send the datagram on {out.interface}, and does not receive it there"
    if not why and case.stream.cast is Cast.MULTICAST and (hop := _hop_without_receiver(onward, out)):
        return hop
    if not why and (firewall_rule := drops_routed_datagram(case, ingress, out, receiver or case.receiver)):
        why = f"drops the datagram {between} in its firewall (rule: {firewall_rule})"
    is_bypassed = case.stream.cast is Cast.MULTICAST and router in case.network.history.userspace_routers
    if not why and case.packet > out.mtu and (is_bypassed or not case.is_fragmented_by_routers):
        why = (
            f"drops the packet because its {case.packet} bytes exceed the MTU of {out.mtu} on {out.interface}"
        )
    return Hop(
        kind=HopKind.ROUTER,
        device=router,
        port=out.interface,
        passes=not why,
        why=why or (f"may route the datagram: {unknown}" if unknown else f"routes the datagram {between}"),
        unknown=unknown,
        rule=rule,
        cause=f"The router {router} {why}." if why else "",
    )


def _missing_unicast_route(case: TracedDatagram, out: PlanHost, receiver: str) -> tuple[str, str]:
    """Explain why a router has no static route to a receiver behind another router.

    Return the reason for the drop, or as the second value the reason why its other routes are unknown. Both
    strings are empty if the router has a route.
    """
    way = case.network.next_hops.over(out.switch, case.network.hosts[receiver].switch)
    if way is None or out.keeps_unicast_routes:
        return "", ""
    missing = f"has no route to {receiver} through {way[0].owner}"
    if not out.has_unicast_routes:
        why = f"{missing} (unicast_routes: off)"
        changers = describe_changers(case, out.name)
        return ("", f"{out.owner} {why}, unless {changers} added one") if changers else (why, "")
    if programs := describe_programs(case, out.name):
        return (
            "",
            f'{out.owner} {missing}, unless {programs} added one; "unicast_routes: on" keeps the routes',
        )
    return "", ""


def _hop_without_receiver(case: TracedDatagram, out: PlanHost) -> Hop | None:
    """Return the hop of a router that lacks a join, or of a proxy that is not the querier, or else None."""
    is_proxy = out.name in proxy_upstreams(case.network.plan.routes)
    if is_proxy and (reason := _why_not_querier(case, out)):
        why = f"does not forward to {out.interface}, because a proxy must be the querier there"
        reasons: tuple[Evidence, ...] = (reason,)
    elif _lacks_join(case, out):
        why = f"has no usable join for {case.group} on {out.interface}"
        reasons = tuple(_trace_missing_join(case, out))
    else:
        return None
    decision = f"the router {out.owner} {why}"
    return Hop(
        kind=HopKind.ROUTER,
        device=out.owner,
        port=out.interface,
        passes=False,
        why=why,
        because=tuple(map(str, reasons)),
        rule=PROXY_RULE if is_proxy else MEMBERSHIP_RULE,
        cause=cause_of_drop(case.network, decision, (*reasons, consequence(decision, statement=decision))),
        is_transient=is_transient(reasons),
    )


def _why_not_querier(case: TracedDatagram, interface: PlanHost) -> Evidence:
    """Explain why a router interface is not the elected querier. Return an empty string if it is."""
    name = interface.name
    if case.network.querier_of(name, case.at_s, case.protocol) is None:
        return root_cause(f"the querier on {name} was {describe_querier_change(case, name)}")
    return trace_silent_querier(case, name)


def _why_not_forwarded(case: TracedDatagram, crossing: RouterCrossing, between: str) -> tuple[str, str]:
    """Return the reason why a router does not forward a datagram, and a citation of the applicable rule.

    Both strings are empty if the router forwards the datagram.
    """
    group, ttl = case.stream.group, case.stream.ttl
    hops = "TTL" if group.version == 4 else "hop limit"
    if stays_on_link(group):
        why = f"does not forward {group}, regardless of the {hops}, because the group has link-local scope"
        return why, LINK_SCOPE_RULES[case.protocol]
    if ttl < 1:
        return f"does not receive the datagram, because its {hops} has expired", _TTL
    if ttl == 1:
        return f"drops the datagram because it arrives with a {hops} of {ttl}", _TTL
    routes = [
        route
        for route in case.network.plan.routes
        if (route.came_in, route.goes_out) == (crossing.heard.name, crossing.out.name)
        and route.includes(group)
    ]
    if not routes:
        return f"has no multicast route for {group} {between}", ""
    threshold = min(route.ttl_threshold for route in routes)
    if ttl <= threshold:
        why = f"drops the datagram because its {hops} of {ttl} does not exceed the threshold of {threshold}"
        return f"{why} for the route {between}", ""
    return "", ""


def _lacks_join(case: TracedDatagram, egress: PlanHost) -> bool:
    """Return whether an interface needs a join for the traced datagram, and has none.

    The loss is attributed to the last router, so the result is False if the receiver is behind another router
    that follows memberships.
    """
    network = case.network
    if egress.name not in following_interfaces(network.plan.routes):
        return False
    is_last_hop = network.hosts[case.receiver].switch in network.domain(egress.switch)
    if not is_last_hop and any(
        route.downstream for route in network.plan.routes if route.goes_out == egress.name
    ):
        return False
    return not has_member(case, egress.name)


def trace_missing_proxy_join(case: TracedDatagram) -> Iterator[Evidence]:
    """Explain why the traced receiver, which is the upstream interface of a proxy, has not joined."""
    proxy = case.network.hosts[case.receiver].owner
    final = replace(case, receiver=case.destination or case.receiver, destination="", enters_at="")
    yield consequence(
        f"the proxy {proxy} has not joined {case.group} upstream, because it has no member downstream",
        PROXY_RULE,
        statement=f"the proxy {proxy} has not joined {case.group} upstream",
    )
    for _, crossing in networks(final):
        if crossing is not None and crossing.heard.name == case.receiver:
            yield from _trace_missing_join(replace(final, enters_at=crossing.out.name), crossing.out)


def _trace_missing_join(case: TracedDatagram, egress: PlanHost) -> Iterator[Evidence]:
    """Explain why no report of the receiver has created or renewed a membership on a router's interface."""
    network = case.network
    if network.hosts[case.receiver].switch not in network.domain(egress.switch):
        traces = (within for within, _ in networks(replace(case, enters_at="")))
        proxy = next((within for within in traces if within.enters_at == egress.name), case)
        if not downstream_interfaces(proxy):
            is_proxy = egress.name in proxy_upstreams(network.plan.routes)
            why = "which sends no membership reports" if is_proxy else "whose static routes send no joins"
            yield root_cause(f"{case.receiver} is behind another router, {why}")
            return
        case = proxy
        if explain_not_reported(case):
            yield from trace_missing_proxy_join(case)
            return
    if why := explain_not_reported(case):
        yield root_cause(why)
        return
    if source_specific(case.stream.group) and (reasons := tuple(_trace_omitted_sources(case, egress))):
        yield from reasons
        yield trace_ignored_any_source_join(case, egress.owner)
        return
    reasons = tuple(trace_missing_reports(case, egress.name))
    yield from reasons
    if not root_causes(network, reasons) and (queries := case.queries(egress.name)):
        yield from trace_no_query_since(case, egress.name, queries[-1])


def _trace_omitted_sources(case: TracedDatagram, egress: PlanHost) -> Iterator[Evidence]:
    dialect = Dialect(case.protocol)
    version = case.network.hosts[case.receiver].forced_version.get(dialect, dialect.records_version)
    if not case.stream.source_specific:
        yield root_cause(f"{case.receiver} joins {case.group} without a source")
    elif version < dialect.records_version:
        yield root_cause(f"{case.receiver} uses {dialect.name}v{version}, whose reports have no sources")
    elif older_querier := trace_older_querier(case, egress.switch):
        yield older_querier
