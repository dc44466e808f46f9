"""Detect plans that the model cannot simulate, before the run starts."""

from collections.abc import Iterator

from _mcast.algorithms import group_by
from _mcast.name_matching import format_names
from _mcast.net.protocols.bridge_table import MAX_BRIDGE_SOURCES
from _mcast.net.protocols.firewall.packet import LOOPBACK
from _mcast.net.wire.membership import Address
from _mcast.plan.snooping_settings import has_snooping, snooping_configurations
from _mcast.plan.types.model import ActionKind, Cast, Plan, PlanStream
from _mcast.scenario.sections.bonds import BondMode
lazy from _mcast.plan.workloads.corosync import PlanCorosync
lazy from . import router_firewalls
lazy from .firewall_limits import ip_versions, unsupported_rules

_USE_LAB = "run the scenario in a lab with --backend netns or --backend virtual"


def refusals(plan: Plan) -> tuple[str, ...]:
    """Return a message for each part of the plan that the model cannot evaluate."""
    return (
        *_programs(plan),
        *_competing_sources(plan),
        *_linux_state(plan),
        *_unrouted_routers(plan),
        *_reloads(plan),
        *_connections(plan),
        *_congestion(plan),
        *_spanning_tree(plan),
        *_balanced_multicast(plan),
        *_firewalls(plan),
        *_underlay_bonds(plan),
        *_vxlan_addresses(plan),
    )


def _programs(plan: Plan) -> Iterator[str]:
    if names := ", ".join(dict.fromkeys(program.name for program in plan.programs)):
        yield (
            f"the model cannot run programs ({names}); run the scenario in a lab with "
            "mcast run --backend virtual --allow-programs"
        )


def _competing_sources(plan: Plan) -> Iterator[str]:
    """Yield a message if the order of the reports may decide which sources a Linux bridge ignores.

    The model reports the sources of a stream in the order of their addresses, and Linux in the order listed.
    """
    requested: dict[Address, list[list[Address]]] = {}
    for stream in plan.streams:
        if stream.source_specific:
            sources = [plan.host(name).address_for(stream.group) for name in stream.senders]
            requested.setdefault(stream.group, []).append(sources)
    for group, lists in requested.items():
        ordered = sorted(set().union(*lists), key=int)
        if len(ordered) <= MAX_BRIDGE_SOURCES or all(sources == ordered for sources in lists):
            continue
        if any(item.is_linux_bridge and item.source_filtering for _, item in snooping_configurations(plan)):
            yield (
                f"the model cannot predict which {MAX_BRIDGE_SOURCES} sources of {group} a Linux bridge "
                f"keeps for a port; {_USE_LAB}"
            )


def _linux_state(plan: Plan) -> Iterator[str]:
    if plan.booted_nodes:
        yield (
            f"the model cannot boot {format_names(plan.booted_nodes)}; run the scenario in a lab with "
            "mcast run --backend virtual --allow-programs"
        )
        return
    if others := [name for name in plan.linux_hosts if not router_firewalls.is_simulated(plan, name)]:
        names = format_names(others)
        yield f'the model cannot evaluate the "linux" commands and files of {names}; {_USE_LAB}'
        return
    ports = {(vlan.switch, vlan.port) for port in plan.live_ports_ever for vlan in port.vlans}
    is_filtered = any(switch.filters for switch in plan.switches_ever)
    if ports and (is_filtered or ports - {(host.switch, host.port) for host in plan.hosts}):
        yield f'the model cannot evaluate the VLANs and filters of a port to a "linux" host; {_USE_LAB}'
    for router in plan.linux_hosts:
        for problem in router_firewalls.find_problems(plan, router):
            yield f"{router}: the model {problem}; {_USE_LAB}"


def _unrouted_routers(plan: Plan) -> Iterator[str]:
    if plan.unrouted_routers:
        names = format_names(plan.unrouted_routers)
        yield f'the model cannot simulate "unicast_routes: off" on {names}; {_USE_LAB}'


def _reloads(plan: Plan) -> Iterator[str]:
    if plan.has_reloads:
        yield f'the model cannot simulate "reload_corosync"; {_USE_LAB}'


def _connections(plan: Plan) -> Iterator[str]:
    if plan.has_address_moves:
        yield f'the model cannot simulate "move_address"; {_USE_LAB}'
    if names := ", ".join(entry.name for entry in plan.connections):
        yield f"the model cannot probe connections ({names}); {_USE_LAB}"


def _congestion(plan: Plan) -> Iterator[str]:
    if plan.bulk:
        names = ", ".join(flow.name for flow in plan.bulk)
        yield f"the model cannot simulate bulk traffic ({names}); {_USE_LAB}"
    elif plan.has_congestion:
        yield f'the model cannot simulate queues with a "priority"; {_USE_LAB}'


def _spanning_tree(plan: Plan) -> Iterator[str]:
    if storm := next((action.storm for action in plan.actions if action.storm is not None), None):
        loop = f"the loop through {', '.join(storm.switches)}"
        if storm.one_way_link:
            loop += f", which STP forms with the unidirectional link {storm.one_way_link}"
        alternative = "" if storm.one_way_link else 'set "spanning_tree: on", or '
        yield f"the model cannot simulate the broadcast storm in {loop}; {alternative}{_USE_LAB}"
    if plan.native_trees:
        yield f'the model cannot run a native spanning tree; remove "native", or {_USE_LAB}'


def _balanced_multicast(plan: Plan) -> Iterator[str]:
    """Yield a message for each balance-alb bond whose standby members can disturb a multicast stream.

    The load of the last 10 s decides which member carries a group (bond_xmit_alb_slave_get). A bridge then
    receives its own datagrams again, and an MLD report moves the membership to a standby member.
    If a sender's members lead to different switches, its datagrams can meet other snooping tables.
    """
    if not plan.bonds:
        return
    affected: set[str] = set()
    senders: set[str] = set()
    for stream in plan.streams:
        if stream.cast is Cast.MULTICAST:
            senders.update(stream.senders)
            affected.update(switch.name for switch in plan.switches if _may_send(plan, switch.name, stream))
            affected.update(stream.receivers if stream.group.version == 6 else ())
    for bond in plan.bonds:
        if bond.options.mode != BondMode.BALANCE_ALB:
            continue
        switches = {link.b[0] for link in plan.links if link.a[0] == bond.far_end.device}
        has_other_path = bond.end.device in senders and len(switches) > 1
        if bond.end.device in affected or (has_other_path and has_snooping(plan)):
            yield (
                f"{bond.owner}: the model cannot predict which member of a balance-alb bond sends multicast; "
                "run the scenario in a lab with --backend virtual"
            )


def _may_send(plan: Plan, bridge: str, stream: PlanStream) -> bool:
    """Return whether a bridge can send a stream, or MLD for it, over its bond. IGMP is not balanced."""
    if stream.group.version == 6 or plan.states or plan.routes or plan.vxlans:
        return True
    links = sum(bridge in {link.a[0], link.b[0]} for link in plan.links)  # a guest's bond adds a link
    return links > 1 or any(plan.host(sender).switch == bridge for sender in stream.senders)


def _firewalls(plan: Plan) -> Iterator[str]:
    """Yield a message for each firewall rule that the model does not support.

    If several hosts share a rule set, only the first host is named.
    """
    carriers = group_by((host for host in plan.hosts if host.firewall), lambda host: host.firewall)
    if not carriers:
        return
    protocols = tuple({stream.protocol for stream in plan.streams if not stream.is_udp})
    for commands, hosts in carriers.items():
        interfaces = tuple(sorted({host.interface for host in hosts}))
        if any(_sends_token_to_itself(plan, host.name) for host in hosts):
            interfaces += (LOOPBACK,)
        for problem in unsupported_rules(commands, protocols, interfaces, ip_versions(plan)):
            yield f"{hosts[0].name}: the model {problem}; run the scenario in a lab with --backend netns"


def _sends_token_to_itself(plan: Plan, host: str) -> bool:
    if not plan.tools:
        return False
    clusters = (tool for tool in plan.tools if isinstance(tool, PlanCorosync))
    return any(host in cluster.hosts and cluster.on(host).transmits_own_token for cluster in clusters)


def _vxlan_addresses(plan: Plan) -> Iterator[str]:
    endpoints = {host for vxlan in plan.vxlans for _, host in vxlan.endpoints}
    for action in plan.actions:
        if action.kind is ActionKind.REMOVE_ADDRESS and action.target in endpoints:
            yield f"{action.target}: the model cannot remove the address of a VXLAN endpoint; {_USE_LAB}"


def _underlay_bonds(plan: Plan) -> Iterator[str]:
    """Yield messages for faulty bond members in an underlay, whose hash can use a random source port."""
    if not plan.vxlans:
        return
    members: dict[str, None] = {}
    for impaired in plan.impaired_ever:
        if plan.is_in_underlay(impaired.end.device):
            members.update((item.cable.name, None) for item in impaired.impairments if item.cable is not None)
    for member in members:
        yield f"{member}: the model cannot simulate a faulty bond member in a VXLAN underlay; {_USE_LAB}"
