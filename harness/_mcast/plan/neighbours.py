"""Decide whether a lab's hosts resolve their neighbours, or use permanent neighbour entries.

The lab and the first record of its run both call ``resolves_neighbours``, so they cannot disagree. They call
it with the plan that runs, because the speed can change after planning.
"""

from collections.abc import Iterator
from itertools import product

from .snooping_settings import snooping_configurations
from .topology.next_hops import NextHops
from .types.conditional import AssumptionCondition
from .types.impairment import FrameKind, Impairment
from .types.implementations import Made
from .types.model import Cast, Plan, PlanHost
from .types.tools import PlanTool
lazy from ..net.protocols.firewall.loading import filters_link_layer

MAX_LEARNED_ENTRIES = 256
"""The number of neighbour entries that one lab may learn, which is enough for a mesh of 16 nodes.

All namespaces of a machine share a limit of 1024 (gc_thresh3), and several labs run at the same time.
"""
MAX_SCALED_SPEED = 100
"""The highest speed for the neighbour timers, because the kernel repeats a request after 10 ms at the
earliest.
"""
PROBES_S = 2.0
"""The shortest loss that can make an entry fail, because it covers all three unicast probes (arp(7))."""
QUEUED_S = 3.0
"""How long a host queues packets while it resolves an address, which lets them survive an outage."""
HEAVY_LOSS = 0.1
"""The loss in both directions at which about 1% of the checks of an entry lose all three probes."""
_AVOIDABLE = frozenset({AssumptionCondition.PERMANENT_NEIGHBOURS, AssumptionCondition.UNPLANNED_STEPS})


def resolves_neighbours(plan: Plan) -> bool:
    """Return whether all hosts of a lab use ARP and neighbour discovery for the hosts on their network.

    Otherwise, the lab exceeds a limit, and only the hosts with Linux state and their peers do.
    """
    is_possible = plan.speed <= MAX_SCALED_SPEED and not plan.real_ports
    return is_possible and _count_entries(plan) <= MAX_LEARNED_ENTRIES


def resolved_in_earlier_release(plan: Plan) -> bool:
    """Return whether a lab of release 0.10.0 or earlier resolved neighbours, which its run did not record."""
    was_needed = takes_unplanned_steps(plan) or has_unknown_behaviour(plan) or _affects_installed_tool(plan)
    return was_needed and resolves_neighbours(plan)


def expected_entries(plan: Plan) -> int:
    """Estimate the number of unicast entries that a lab learns, up to ``MAX_LEARNED_ENTRIES``."""
    planned = _count_entries(plan) if resolves_neighbours(plan) else 0
    # The remaining traffic never has permanent entries, and can address any interface.
    has_unknown_peers = takes_unplanned_steps(plan) or plan.programs or plan.linux_hosts
    if not (has_unknown_peers or plan.connections or plan.bulk or plan.vxlans or multicast_clusters(plan)):
        return planned
    addresses = sum(1 if host.address6 is None else 2 for host in plan.hosts)
    peers = len({host.owner for host in plan.hosts}) - 1
    return min(max(planned, addresses * peers), MAX_LEARNED_ENTRIES)


def multicast_clusters(plan: Plan) -> list[PlanTool]:
    """Return the clusters whose only unicast packet is the token. A lab always resolves their addresses."""
    return [tool for tool in plan.tools if tool.program == "corosync" and not tool.unicasts]


def takes_unplanned_steps(plan: Plan) -> bool:
    """Return whether a test or a user controls the lab, so that its steps are not known in advance."""
    return any(item.condition is AssumptionCondition.UNPLANNED_STEPS for item in plan.conditional_assumptions)


def has_plain_hosts(plan: Plan) -> bool:
    """Return whether a lab's hosts have ordinary routes, because the user's software can observe them.

    Otherwise, the hosts have the routes of the model, and need no gateways.
    """
    return bool(plan.programs or plan.unrouted_routers) or takes_unplanned_steps(plan)


def may_change_addresses(plan: Plan, host: PlanHost) -> bool:
    """Return whether a step, a command or a program can change the addresses or interfaces of a node."""
    has_steps = plan.has_interface_steps(host.name)
    return has_steps or host.owner in plan.linux_hosts or bool(plan.programs) or takes_unplanned_steps(plan)


def has_unknown_behaviour(plan: Plan) -> bool:
    """Return whether a device can change a path, move an address or filter ARP without a planned action."""
    if plan.linux_hosts or plan.programs or plan.live_ports or plan.native_trees or plan.has_address_moves:
        return True
    firewalls = {host.firewall for host in plan.hosts if any(rule.tool == "nft" for rule in host.firewall)}
    if not firewalls:
        return False
    return any(map(filters_link_layer, firewalls))


def has_packet_filters(plan: Plan) -> bool:
    """Return whether a node has a ``firewall``, or a switch has a filter or storm control at any time."""
    if any(host.firewall for host in plan.hosts) or plan.has_filters:
        return True
    return any(config.storm_control for _, config in snooping_configurations(plan))


def can_stop_resolution(impairment: Impairment) -> bool:
    """Return whether an impairment drops enough small frames to make a neighbour entry fail."""
    has_requests = impairment.kind in {FrameKind.ALL, FrameKind.UNICAST, FrameKind.MULTICAST}
    return has_requests and impairment.larger_than is None and impairment.effective_loss > HEAVY_LOSS


def unicast_traffic(plan: Plan) -> dict[str, int]:
    """Return the IP version of each traffic entry that sends unicast, keyed by the entry's name."""
    streams = {stream.name: stream.group.version for stream in plan.streams if stream.cast is Cast.UNICAST}
    return streams | {tool.name: tool.version for tool in plan.tools if tool.unicasts}


def crosses_router(plan: Plan, traffic: str) -> bool:
    """Return whether the unicast packets of a traffic entry reach a router through a permanent entry.

    A managed host needs such entries unless it has gateways, which only plain hosts have, for IPv4.
    """
    if has_plain_hosts(plan) and unicast_traffic(plan).get(traffic) == 4:
        return False
    next_hops = NextHops(plan.hosts, plan.links_after(0))
    return bool(next_hops) and any(
        name == traffic and sender.managed and next_hops.over(sender.switch, receiver.switch) is not None
        for name, sender, receiver in _unicast_pairs(plan)
    )


def _affects_installed_tool(plan: Plan) -> bool:
    installed = {tool.name for tool in plan.tools if tool.made is Made.SYSTEM}
    return any(
        item.condition in _AVOIDABLE and installed.intersection(item.subjects)
        for item in plan.conditional_assumptions
    )


def _count_entries(plan: Plan) -> int:
    """Count the entries that the unicast traffic needs. The count ends when it exceeds the limit."""
    versions = unicast_traffic(plan)
    routers = [host.name for host in plan.hosts if host.forwards and not host.node]
    entries: set[tuple[str, str, bool]] = set()
    for name, sender, receiver in _unicast_pairs(plan):
        # The receiver of a request learns the sender's address. IPv6 also learns link-local addresses.
        for is_link_local in (False, True) if versions[name] == 6 else (False,):
            entries.update((owner, receiver.name, is_link_local) for owner in (sender.owner, *routers))
            entries.add((receiver.owner, sender.name, is_link_local))
        if len(entries) > MAX_LEARNED_ENTRIES:
            break
    return len(entries)


def _unicast_pairs(plan: Plan) -> Iterator[tuple[str, PlanHost, PlanHost]]:
    """Yield the traffic entry, sending interface and receiving interface of every possible unicast flow."""
    flows = [(item.name, item.senders, item.receivers) for item in plan.streams if item.cast is Cast.UNICAST]
    for tool in plan.tools:
        if tool.unicasts:
            parties = (*tool.parties, *tool.helpers)
            interfaces = tuple(host.name for party in parties for host in plan.interfaces_of(party))
            flows.append((tool.name, interfaces, interfaces))
    for name, senders, receivers in flows:
        for sender, receiver in product(map(plan.host, senders), map(plan.host, receivers)):
            if sender.owner != receiver.owner:
                yield name, sender, receiver
