"""Checks on the memberships, sockets and routes that an application's flow needs."""

from __future__ import annotations

from collections.abc import Callable, Container, Iterable, Iterator
from dataclasses import replace
from ipaddress import ip_address

from _mcast.net.protocols.firewall.conditions import Field
from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding
from _mcast_site.diagnosis.flow_inference import LINK_LOCAL, WILDCARDS, application_ports
from _mcast_site.diagnosis.graded_findings import Check, Graded, shell
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.facts.canonical import is_group, parse_ip_address
from _mcast_site.facts.flows import MembershipList, MulticastRoute
from _mcast_site.facts.host_multicast import STRICT_RP_FILTER, GroupJoined, HostAddress
from _mcast_site.facts.hosts import RouteLookup, UdpSocket
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Fact
from _mcast_site.model.flows import FlowOrigin
from ..firewall.host_firewall import host_firewalls
from ..hosts.endpoints import Endpoint, flow_endpoints

_ALL_HOSTS = {4: "224.0.0.1", 6: "ff02::1"}
_Fix = tuple[str, str]
"""A command and the command that reverts it."""


def at_endpoints(check: Callable[[FactIndex, Endpoint], Iterable[Graded]]) -> Check:
    """Return a check that examines each flow on each host."""
    return lambda case: (found for end in case.derived(flow_endpoints) for found in check(case, end))


def _finding(
    end: Endpoint, text: str, facts: Iterable[Fact], remedy: str, fix: _Fix | None = None
) -> RuleFinding:
    return RuleFinding(
        text=text,
        facts=tuple(facts),
        site=FaultSite(host=end.host.name),
        title=text,
        remedy=f"{remedy}: {fix[0]}" if fix else remedy,
        commands=fix[:1] if fix else (),
        undo=fix[1:] if fix else (),
    )


def _certainty(case: FactIndex, end: Endpoint) -> Weight:
    """Return the weight of a receiver's fault, which depends on how well the host's role is known."""
    if end.is_assumed:
        return Weight.SUGGESTS if len(case.traffic.flows) == 1 or end.flow.is_specified else Weight.FITS
    return Weight.PROVES if end.is_specified("receivers") else Weight.POINTS


def find_missing_join(case: FactIndex, end: Endpoint) -> Iterator[Graded]:
    """Find a receiver that has not joined the group."""
    # Every interface joins the all-hosts group, so a listing with that group has not been filtered.
    listings, all_hosts = end.host.all(MembershipList), _ALL_HOSTS[end.flow.version]
    listed = {name for listing in listings for group, name in listing.entries if group == all_hosts}
    is_complete = listed.issuperset(end.incoming) if end.incoming else "lo" in listed
    if end.receives and is_complete and not end.joined:
        on = f" on {join_names(end.incoming)}" if end.incoming else ""
        text = f"{end.host.label} has not joined {end.flow.group}{on}"
        remedy = f"start the receiving application on {end.host.label}, and make it join {end.flow.group}{on}"
        yield _certainty(case, end), _finding(end, text, (*listings, *end.arrivals), remedy)


def find_misplaced_join(_: FactIndex, end: Endpoint) -> Iterator[Graded]:
    """Find a receiver that has joined the group only on interfaces on which the flow does not arrive."""
    if not (end.receives and end.joined and end.incoming) or set(end.joined) & set(end.incoming):
        return
    group, right = end.flow.group, end.incoming[0]
    text = f"{end.host.label} has joined {group} on {join_names(end.joined)}, but the flow uses {right}"
    joins: list[Fact] = [join for join in end.host.all(GroupJoined) if join.group == group]
    remedy = f"make the application join on {right}, or route the group through {right} and restart it"
    facts = (*(joins or [*end.host.all(MembershipList)]), *end.arrivals)
    yield Weight.POINTS, _finding(end, text, facts, remedy, _group_route(end, right))


def _group_route(end: Endpoint, interface: str) -> _Fix:
    """Return the commands that route a group. IPv6 has a route for all groups in the local table."""
    route = shell("{} dev {}" + " table local" * (end.flow.version == 6), end.flow.group, interface)
    return f"ip route add {route}", f"ip route del {route}"


def find_wrong_socket(case: FactIndex, end: Endpoint) -> Iterator[Graded]:
    """Find a receiver whose sockets are bound to another address or port than the flow uses."""
    flow, sockets = end.flow, end.host.all(UdpSocket)
    on_port = [socket for socket in sockets if socket.port == flow.port]
    if not end.receives or not flow.port or any(s.address in {flow.group, *WILDCARDS} for s in on_port):
        return
    # A socket that is bound to another group belongs to another stream.
    wrong = [socket for socket in on_port if not is_group(socket.address)]
    weight = max(_certainty(case, end), Weight.POINTS)
    if not wrong:
        # A host may need only some of the streams to a group.
        sent = (other for other in case.traffic.flows if other.origins.get("port") is not FlowOrigin.SOCKET)
        used = {other.port for other in sent if other.group == flow.group}
        if any(socket.port in used for socket in sockets):
            return
        wrong = [socket for socket in sockets if socket.address == flow.group]
    if not wrong and end.joined:
        # The listing may be an excerpt, and these sockets may belong to other programs.
        wrong, weight = [socket for socket in sockets if application_ports([socket])], Weight.SUGGESTS
    if wrong:
        bound = join_names(f"{socket.address} port {socket.port}" for socket in wrong)
        text = f"{end.host.label} listens on {bound}, and so does not receive {flow.name}"
        remedy = f"bind the receiving socket to port {flow.port} and to the wildcard address or {flow.group}"
        yield weight, _finding(end, text, wrong, remedy)


def find_reverse_path_failure(_: FactIndex, end: Endpoint) -> Iterator[Graded]:
    """Find a receiver or a router whose route to the sender does not use the flow's incoming interface."""
    interfaces = {route.incoming for route in end.routes if route.incoming} or set(end.incoming or end.joined)
    if not (end.receives or end.routes) or end.sends or end.flow.version == 6 or len(interfaces) != 1:
        return
    name, source = interfaces.pop(), end.source
    through, fact = _route_to(end, source) if source else ((), None)
    setting = end.host.setting("rp_filter", name)
    # Loose mode accepts any route, but drops a packet whose source is unreachable.
    is_accepted = setting is not None and (
        not setting.value or (setting.value != STRICT_RP_FILTER and (through or not fact))
    )
    if name in through or is_accepted or not source:
        return
    if fact is not None:
        route = f"is routed through {join_names(through)}" if through else "has no route"
    elif end.arrivals and end.may_route_elsewhere(name):
        route = "may be routed through another interface"
    else:
        return
    is_certain = setting is not None and fact is not None
    text = (
        f"rp_filter on {end.host.label} {'drops' if is_certain else 'may drop'} {end.flow.name}, because it "
        f"arrives on {name} but its source {source} {route}"
    )
    remedy = f"route {source} through {name}, or set rp_filter to 0 for both all and {name}"
    finding = _finding(end, text, (*filter(None, (fact, setting)), *end.arrivals), remedy)
    command = shell("ip route get {}; sysctl -a | grep -w rp_filter", source)
    tells = f"the route must use {name} unless rp_filter is 0 or 2; with 2, any route is sufficient"
    yield Weight.PROVES if is_certain else Weight.SUGGESTS, replace(finding, command=command, tells=tells)


def _route_to(end: Endpoint, address: str) -> tuple[tuple[str, ...], Fact | None]:
    """Return the interfaces of a host's route to an address, and the evidence, which is None if unknown."""
    for lookup in end.host.all(RouteLookup):
        if lookup.address == address:
            return (lookup.interface,), lookup
    found = end.host.route(ip_address(address), None)
    return (found[0].interfaces, found[1]) if found else ((), None)


def find_wrong_group_route(case: FactIndex, end: Endpoint) -> Iterator[Graded]:
    """Find a sender that routes the group away from its receivers, and a host without a route to the group.

    The route applies only if the application does not select an interface, so a capture can refute it.
    """
    flow, receivers = end.flow, set(end.flow.receivers) - {end.host.name}
    addresses = (fact.ip for fact in case.all(HostAddress) if fact.where in receivers)
    right = end.specified_interfaces or end.interfaces_towards(*receivers, *addresses)
    sent = [capture for capture in end.captures if capture not in end.arrivals]
    used = [capture.interface for capture in sent if capture.interface]
    through, fact = _route_to(end, flow.group) if flow.version == 4 else ((), None)
    if end.sends and right and (actual := used or through) and set(actual).isdisjoint(right):
        verb = "sends" if used else "routes"
        text = f"{end.host.label} {verb} {flow.name} through {join_names(actual)} instead of {right[0]}"
    elif fact is not None and not through and not sent and (end.sends or (end.receives and not end.joined)):
        text = f"{end.host.label} has no route to {flow.group}"
    else:
        return
    remedy = "select the interface in the application, or add a route for the group and restart it"
    facts = sent if used else [*filter(None, [fact]), *end.empty_captures]
    finding = _finding(end, text, facts, remedy, _group_route(end, right[0]) if right else None)
    weight = Weight.POINTS if end.sends and (used or end.empty_captures) else Weight.SUGGESTS
    tells = "the output must name the interface that leads to the other hosts"
    yield weight, replace(finding, command=shell("ip route get {}", flow.group), tells=tells)


def find_expiring_ttl(case: FactIndex, end: Endpoint) -> Iterator[Graded]:
    """Find a router that does not forward a flow, because the TTL does not exceed the route's threshold."""
    firewall = case.derived(host_firewalls).get(end.host.name)
    if (firewall and firewall.modifies(Field.HOPS)) or LINK_LOCAL.match(end.flow.group):
        return
    senders = [other for other in case.derived(flow_endpoints) if other.flow == end.flow and other.sends]
    silent = {capture.interface for capture in end.empty_captures}
    for incoming, source, thresholds in _hops(end):
        # A capture behind the router shows a TTL that has already been decremented.
        upstream = [capture for capture in end.arrivals if capture.interface in {"", incoming}]
        upstream += [capture for sender in senders for capture in sender.captures]
        ttls = [capture.ttl for capture in upstream if capture.ttl and source in {"", capture.source}]
        for name, threshold in thresholds.items():
            ttl = max(ttls, default=end.flow.ttl if end.is_specified("ttl") or name in silent else None)
            if ttl is None or ttl > threshold or any(capture.interface == name for capture in end.captures):
                continue
            text = (
                f"{end.flow.name} has a TTL of {ttl}, but {end.host.label} forwards it to {name} only if the "
                f"TTL is greater than {threshold}"
            )
            remedy = f"raise the multicast TTL in the sending application to at least {threshold + 1}"
            facts = (*end.routes, *upstream, *end.empty_captures)
            yield Weight.PROVES if end.routes else Weight.POINTS, _finding(end, text, facts, remedy)


def _hops(end: Endpoint) -> list[tuple[str, str, dict[str, int]]]:
    """Return the incoming interface, the source and the outgoing TTL thresholds of a router's routes."""
    if end.routes or not end.arrivals:
        return [(route.incoming, route.source, dict(route.outgoing)) for route in end.routes]
    # The user looked for the flow on a second interface, so the host is meant to be its router. A router can
    # itself be a member of a link-local group.
    is_member = bool(end.joined) and not LINK_LOCAL.match(end.flow.group)
    silent = {capture.interface: 1 for capture in end.empty_captures if capture.interface}
    return [] if is_member else [(name, "", silent) for name in end.incoming[:1]]


def find_forwarded_link_local(_: FactIndex, end: Endpoint) -> Iterator[Graded]:
    """Find a router that is expected to forward a link-local group, which no router does."""
    outgoing = {name for _, _, thresholds in _hops(end) for name in thresholds}
    missing = outgoing - {capture.interface for capture in end.captures}
    if missing and LINK_LOCAL.match(end.flow.group):
        names = join_names(sorted(missing))
        text = f"{end.flow.name} is link-local, so {end.host.label} does not forward it to {names}"
        facts = (*end.routes, *end.arrivals, *end.empty_captures)
        yield Weight.POINTS, _finding(end, text, facts, f"use a reflector on {end.host.label}")


def find_unroutable_flow(case: FactIndex, end: Endpoint) -> Iterator[Graded]:
    """Find a receiver outside the sender's subnet of a flow that no router may forward."""
    flow, addresses = end.flow, [fact for fact in end.host.all(HostAddress) if "/" in fact.address]
    is_link_local = LINK_LOCAL.match(flow.group) is not None
    # For a flow with a TTL of 1, the finding about the router is more precise.
    has_router = any(other.routes for other in case.derived(flow_endpoints) if other.flow == flow)
    if not end.receives or end.arrivals or not (is_link_local or (flow.ttl == 1 and not has_router)):
        return
    # If no sender is known, the receivers must reach each other, as in service discovery.
    peers = set(flow.senders or flow.receivers) - {end.host.name}
    sources = [flow.source] if flow.source and flow.version == 4 else _global_addresses(case, peers)
    if not sources or not _global_addresses(case, {end.host.name}) or end.interfaces_towards(*sources):
        return
    limit = "is link-local" if is_link_local else "has a TTL of 1"
    other = f"the sender {flow.source}" if flow.source else join_names(sorted(peers))
    text = f"{flow.name} {limit}, but {end.host.label} is not in the subnet of {other}"
    remedy = "use a reflector" if is_link_local else "raise the sender's multicast TTL and route the group"
    facts = (*addresses, *end.empty_captures)
    weight = Weight.SUGGESTS if end.is_assumed and not end.empty_captures else Weight.POINTS
    yield weight, _finding(end, text, facts, f"{remedy}, or connect both hosts to one network")


def _global_addresses(case: FactIndex, hosts: Container[str]) -> list[str]:
    """Return the addresses of some hosts that identify their subnets."""
    own = (fact for fact in case.all(HostAddress) if fact.where in hosts and "/" in fact.address)
    addresses = (address for fact in own for address in parse_ip_address(fact.ip))
    return [str(address) for address in addresses if not (address.is_loopback or address.is_link_local)]


def find_wrong_multicast_route(_: FactIndex, end: Endpoint) -> Iterator[Graded]:
    """Find a router that has no usable multicast route for a flow."""
    usable = [route for route in end.routes if route.is_usable]
    named = {name for route in usable for name in (route.incoming, *dict(route.outgoing))}
    captured = {capture.interface for capture in end.arrivals} - {""}
    is_wanted = bool(end.flow.receivers or end.empty_captures or end.flow.is_specified)
    if usable and captured and named.isdisjoint((*captured, *end.incoming)):
        text = f"{end.flow.name} arrives on {end.incoming[0]}, but {end.host.label} {usable[0].describe()}"
        weight = Weight.POINTS
    # A working router also lists the streams that no receiver has requested.
    elif (
        end.routes
        and not usable
        and (is_wanted or not any(r.is_usable for r in end.host.all(MulticastRoute)))
    ):
        text = f"{end.host.label} {end.routes[0].describe()}"
        weight = Weight.POINTS if is_wanted else Weight.SUGGESTS
    else:
        return
    remedy = f"make the routing daemon forward {end.flow.group} from the sender's to the receivers' interface"
    finding = _finding(end, text, (*end.routes, *end.arrivals, *end.empty_captures), remedy)
    tells = "the entry must name the sender's side as Iif, and the receivers' side as one of its Oifs"
    yield weight, replace(finding, command="ip -s mroute", tells=tells)
