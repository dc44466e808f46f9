"""Assumptions about routing and queriers, where the harness does not take the behaviour from Linux."""

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from itertools import product

from ..assumptions import Assumption, AssumptionCode
from ..name_matching import format_names
from ..net.protocols.dialect import Dialect, source_specific
from ..net.protocols.firewall.packet import Direction, Packet
from ..net.protocols.fragments import packet_sizes, routers_fragment
from ..scenario.loader import LoadedVariant
from .resolve.names import Names
from .topology.next_hops import NextHops, Routes
from .types.conditional import AssumptionCondition, ConditionalAssumption
from .types.filtering import query_packet, report_packet, report_source
from .types.model import Cast, Plan, PlanHost, PlanStream
from .types.multicast_paths import find_domains, find_ingress_interfaces, routed_streams
from .types.routing import following_interfaces
lazy from ..net.protocols.firewall.loading import load_ruleset
lazy from ..net.protocols.firewall.outcomes import outcome
lazy from .router_rules import command_histories, firewall_commands

PATH_MTU = "path-mtu"
"""The subject of an assumption about packets that Linux would deliver after path MTU discovery."""
_LOOSE = 2


def router_assumptions(plan: Plan) -> Iterator[Assumption]:
    """Yield an assumption for each known difference from Linux that the plan's traffic can encounter."""
    for stream in routed_streams(plan):
        yield from _sources_outside_ssm(plan, stream)
        for switch, mtu in dict.fromkeys((host.switch, host.mtu) for host in map(plan.host, stream.senders)):
            yield from _routing_differences(plan, stream, switch, mtu)
    yield from _unchecked_joins(plan)
    for host in plan.querying_hosts:
        if (host.firewall or host.owner in plan.linux_hosts) and _drops_queries(plan, host):
            reason = (
                f"the querier on {host.name} receives the queries and leaves of other hosts, although the "
                "host's firewall drops incoming queries"
            )
            yield AssumptionCode.FIREWALL_RULE.assumption(file=str(plan.file), reason=reason)


def _sources_outside_ssm(plan: Plan, stream: PlanStream) -> Iterator[Assumption]:
    """Yield an assumption for each PIM router that follows source-specific joins of an any-source group."""
    if not stream.source_specific or source_specific(stream.group):
        return
    routes = (route for route in plan.routes if route.includes(stream.group) and not route.reports_on)
    interfaces = following_interfaces(routes)
    for router in dict.fromkeys(plan.host(name).owner for name in interfaces):
        reason = (
            f"{router} accepts source-specific joins for {stream.group}, but some routers, such as FRR, "
            "ignore them outside the SSM range"
        )
        yield AssumptionCode.ROUTER_FORWARDING.assumption(file=str(plan.file), reason=reason, router=router)


def _unchecked_joins(plan: Plan) -> Iterator[Assumption]:
    """Yield an assumption for each router that follows joins which a rule or a port filter could drop."""
    for host in map(plan.host, following_interfaces(plan.routes)):
        downstream = next(route.downstream for route in plan.routes if route.goes_out == host.name)
        has_rules = any(plan.host(name).owner in plan.linux_hosts for name in (host.name, *downstream))
        if downstream and (has_rules or any(switch.filters for switch in plan.switches)):
            reason = f"{host.name} follows the members of other routers, even if a filter drops PIM messages"
        elif has_rules and _drops_any(plan, host, list(_reports(plan, host))):
            reason = f"{host.name} learns its members, although its firewall drops their reports"
        else:
            continue
        yield AssumptionCode.ROUTER_FORWARDING.assumption(
            file=str(plan.file), reason=reason, router=host.owner
        )


def _reports(plan: Plan, router: PlanHost) -> Iterator[Packet]:
    """Yield the reports for routed groups with which the nodes in a router's network answer its queries."""
    domain = find_domains((router.switch,), plan.links)[router.switch]
    groups = dict.fromkeys(stream.group for stream in routed_streams(plan))
    for node, group in product(plan.nodes, groups):
        if node.switch in domain:
            records = router.querier[Dialect.of(group)].config.supports_sources
            yield report_packet(report_source(node, group), group, records=records)


def path_mtu_assumptions(plan: Plan) -> Iterator[ConditionalAssumption]:
    """Yield an assumption for each router that receives unicast packets above the MTU of its next link."""
    next_hops = NextHops(plan.hosts, plan.links)
    if not next_hops:
        return
    streams = list(plan.streams)
    for tool in plan.tools:
        streams += [replace(stream, size=tool.largest_payload) for stream in tool.answers()]
    for stream in streams:
        if stream.cast is not Cast.UNICAST:
            continue
        for router in dict.fromkeys(_narrowing_routers(plan, next_hops, stream)):
            reason = (
                f"the model drops the unicast packets of {stream.name} that exceed the MTU behind {router}, "
                "but Linux delivers them in fragments if path MTU discovery works; run the scenario in a lab"
            )
            yield ConditionalAssumption(
                assumption=AssumptionCode.ROUTER_FORWARDING.assumption(
                    file=str(plan.file), reason=reason, router=router, subject=PATH_MTU, traffic=stream.name
                ),
                condition=AssumptionCondition.PREDICTED,
                subjects=(stream.name,),
            )


def _narrowing_routers(plan: Plan, next_hops: NextHops, stream: PlanStream) -> Iterator[str]:
    """Yield the first router on each path of a unicast stream that cannot forward its packets unchanged."""
    origins = dict.fromkeys((host.switch, host.mtu) for host in map(plan.host, stream.senders))
    targets = dict.fromkeys(plan.host(name).switch for name in stream.receivers)
    for (switch, mtu), target in product(origins, targets):
        sizes = packet_sizes(stream.size, mtu, stream.group.version)
        if routers_fragment(stream.group.version, sizes):
            continue
        hop = next_hops.over(switch, target)
        while hop is not None:
            ingress, egress = hop
            if egress.mtu < sizes[0] <= ingress.mtu:
                yield egress.owner
                break
            hop = next_hops.over(egress.switch, target)


def loose_reverse_paths(variant: LoadedVariant, plan: Plan, names: Names) -> Iterator[Assumption]:
    """Yield an assumption for each loose reverse path filter that would drop the packets of another host.

    The model applies that filter only to an interface without an address, on a node with a default route.
    """
    for name, node in variant.scenario.network.nodes.items():
        hosts = [plan.host(member) for member in names.several.get(name, (name,))]
        loses_routes = any(plan.has_interface_steps(host.name) for host in hosts)
        if node.rp_filter == _LOOSE:
            routes = Routes(plan.hosts, plan.switches, plan.links)
            lacks_route = any(routes.lacks_route(host, other) for host in hosts for other in plan.hosts)
            is_inexact = lacks_route or (
                loses_routes and (len(node.nics or ()) > 1 or not node.has_default_route)
            )
        else:
            is_inexact = node.rp_filter is None and loses_routes and not node.has_default_route
        if is_inexact:
            loc = ("network", "nodes", name, "rp_filter")
            reason = (
                "a loose reverse path filter is not applied, but it would drop packets from the hosts to "
                f'which {name} has no route; set it with a "linux" sysctl command instead'
            )
            yield variant.assumption_at(loc, AssumptionCode.HOST_SETTING, reason)


def _routing_differences(plan: Plan, stream: PlanStream, switch: str, mtu: int) -> Iterator[Assumption]:
    """Yield the assumptions for the datagrams of the senders on a switch that have the given MTU."""
    largest = max(packet_sizes(stream.size, mtu, stream.group.version))
    for router, interfaces in find_ingress_interfaces(plan, switch, stream.group).items():
        assume = partial(AssumptionCode.ROUTER_FORWARDING.assumption, file=str(plan.file), router=router)
        if len(interfaces) > 1:
            reason = (
                f"{stream.name} can reach {router} on {format_names(interfaces)}; Linux forwards a source "
                "only from the first interface that receives it, but the model forwards it from each"
            )
            yield assume(reason=reason)
        exit_mtus = [plan.host(route.goes_out).mtu for route in plan.routes if route.came_in in interfaces]
        if stream.group.version == 6 and any(exit_mtu < largest for exit_mtu in exit_mtus):
            reason = (
                f"Linux delivers {stream.name} in fragments if it discovers the smaller MTU behind {router}, "
                "but the model and a kernel without multicast routing drop it; use --backend virtual"
            )
            yield assume(reason=reason, subject=PATH_MTU, traffic=stream.name)


def _drops_queries(plan: Plan, host: PlanHost) -> bool:
    """Return whether a host's firewall drops the queries of another querier at any time."""
    return _drops_any(plan, host, [query_packet(querier.config.address) for querier in host.querier.values()])


def _drops_any(plan: Plan, host: PlanHost, packets: list[Packet]) -> bool:
    """Return whether a host's firewall drops one of some incoming packets at any time."""
    for _, commands in command_histories(plan, host.owner):
        ruleset, _ = load_ruleset((*firewall_commands(commands), *host.firewall))
        for packet in packets:
            if outcome(ruleset, replace(packet, interface=host.interface), Direction.IN).passes is False:
                return True
    return False
