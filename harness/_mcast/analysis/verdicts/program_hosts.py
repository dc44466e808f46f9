"""Assumptions about the hosts on which a user's programs have run, where the lab is not a plain network."""

from __future__ import annotations

from collections.abc import Iterator

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.plan.topology.static_routes import StaticRoutes, configured_prefix_length
from _mcast.plan.types.model import Plan, PlanHost
from ..observations.history import History


def program_host_assumptions(history: History, until_s: float) -> Iterator[Assumption]:
    """Yield an assumption for each host whose programs depend on routes or addresses that the lab chose."""
    plan = history.plan
    started = (execution.started for execution in history.programs.executions)
    hosts = [plan.host(name) for name in dict.fromkeys(one.host for one in started if one.at_s <= until_s)]
    if routers := [host.name for host in hosts if host.forwards]:
        for router in filter(StaticRoutes(plan).routes_between_routers, routers):
            reason = (
                f"a program runs on {router}, which reaches the hosts behind other routers through the lab's "
                'static routes; set "unicast_routes: off" on the router to test a routing daemon'
            )
            yield AssumptionCode.LAB_ROUTES.assumption(file=str(plan.file), reason=reason, router=router)
    for host in hosts:
        if names := [one.interface for one in plan.interfaces_of(host.name) if _lacks_subnet(one, plan)]:
            reason = (
                f"{host.name} has only a /32 address on {', '.join(names)}, so a program that looks for "
                'neighbours in its subnet finds none; give each network a subnet with "address", such as '
                "10.1.0.1/24"
            )
            yield AssumptionCode.MISSING_SUBNET.assumption(file=str(plan.file), reason=reason, node=host.name)


def _lacks_subnet(host: PlanHost, plan: Plan) -> bool:
    return host.managed and configured_prefix_length(host, plan, is_plain=True) == host.address.max_prefixlen
