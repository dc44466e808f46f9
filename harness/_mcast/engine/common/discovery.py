"""Support for peer discovery as a tool in scenarios. This module creates the program for each host."""

import random

from _mcast.net.protocols.probes.discovery import Discovery, DiscoveryConfig
from _mcast.plan.types.model import Plan, PlanHost
from _mcast.plan.workloads.discovery import PlanDiscovery
from .host_programs import ToolKind, address_of


def _program(plan: Plan, tool: PlanDiscovery, host: PlanHost, chance: random.Random) -> Discovery:
    del chance
    return Discovery(
        DiscoveryConfig(
            own=address_of(host, tool),
            peers=tuple(address_of(plan.host(name), tool) for name in tool.peers_of(host.name)),
            group=tool.group,
            port=tool.port,
            hops=tool.hops,
            size=tool.size,
            period_s=tool.interval_s,
            count=tool.count,
            first=tool.first_request(host.name),
            by_route=host.lacks_route_to(tool.group),
        )
    )


DISCOVERY = ToolKind(program=_program)
