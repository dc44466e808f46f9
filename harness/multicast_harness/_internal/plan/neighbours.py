"""Decide whether a lab's hosts resolve their neighbours, or use permanent neighbour entries.

The lab and the selection of assumptions both call ``resolves_neighbours``, so they cannot disagree. They call
it with the plan that runs, because the speed can change after planning.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import product

from .topology.next_hops import NextHops
from .types.conditional import AssumptionCondition
from .types.implementations import Made
from .types.model import Cast, Plan, PlanHost

MAX_LEARNED_ENTRIES = 256
"""The number of neighbour entries that one lab may learn, which is enough for a mesh of 16 nodes.

All namespaces of a machine share a limit of 1024 (gc_thresh3), and several labs run at the same time.
"""
MAX_SCALED_SPEED = 100
"""The highest speed for the neighbour timers, because the kernel repeats a request after 10 ms at the
earliest.
"""
_AVOIDABLE = frozenset({AssumptionCondition.PERMANENT_NEIGHBOURS, AssumptionCondition.UNPLANNED_STEPS})


def resolves_neighbours(plan: Plan) -> bool:
    """Return whether all hosts of a lab use ARP and neighbour discovery for the hosts on their network.

    Otherwise, only the hosts with Linux state and their peers do. Built-in traffic on a network that the
    planner fully knows uses permanent entries, so that a lab and the model give the same result.
    """
    if plan.speed > MAX_SCALED_SPEED or plan.real_ports:
        return False
    is_wanted = takes_unplanned_steps(plan) or has_unknown_behaviour(plan) or _affects_installed_tool(plan)
    return is_wanted and _fits_neighbour_table(plan)


def takes_unplanned_steps(plan: Plan) -> bool:
    """Return whether a test or a user controls the lab, so that its steps are not known in advance."""
    return any(item.condition is AssumptionCondition.UNPLANNED_STEPS for item in plan.conditional_assumptions)


def has_unknown_behaviour(plan: Plan) -> bool:
    """Return whether a device can change a path, move an address or filter ARP without a planned action."""
    if plan.linux_hosts or plan.programs or plan.live_ports or plan.native_trees or plan.has_address_moves:
        return True
    firewalls = {host.firewall for host in plan.hosts if any(rule.tool == "nft" for rule in host.firewall)}
    if not firewalls:
        return False
    from ..net.protocols.firewall.loading import filters_link_layer  # noqa: PLC0415  most hosts have no rules

    return any(map(filters_link_layer, firewalls))


def unicast_traffic(plan: Plan) -> dict[str, int]:
    """Return the IP version of each traffic entry that sends unicast, keyed by the entry's name."""
    streams = {stream.name: stream.group.version for stream in plan.streams if stream.cast is Cast.UNICAST}
    return streams | {tool.name: tool.version for tool in plan.tools if tool.unicasts}


def crosses_router(plan: Plan, traffic: str) -> bool:
    """Return whether the unicast packets of a traffic entry have a router as their next hop.

    Such entries are always permanent on a managed host, because the host has no gateway routes.
    """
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


def _fits_neighbour_table(plan: Plan) -> bool:
    versions = unicast_traffic(plan)
    routers = [host.name for host in plan.hosts if host.forwards and not host.node]
    entries: set[tuple[str, str, bool]] = set()
    for name, sender, receiver in _unicast_pairs(plan):
        # The receiver of a request learns the sender's address. IPv6 also learns link-local addresses.
        for is_link_local in (False, True) if versions[name] == 6 else (False,):
            entries.update((owner, receiver.name, is_link_local) for owner in (sender.owner, *routers))
            entries.add((receiver.owner, sender.name, is_link_local))
        if len(entries) > MAX_LEARNED_ENTRIES:
            return False
    return True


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
