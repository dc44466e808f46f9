"""Infer the multicast groups of user programs from the switches' membership tables."""

import math

from .history import History
from .model import TableUpdate

_SOLICITED_NODE = "ff02::1:ff"


def groups_of_programs(history: History) -> dict[str, set[str]]:
    """Map each multicast group to the hosts that ran a user program and joined the group during the run.

    The groups of IPv6 neighbour discovery are left out. The groups of the plan's streams are included,
    because the tables do not show whether a program or a stream joined a group.
    """
    plan = history.plan
    owners = {run.started.host for run in history.programs.executions}
    hosts = {plan.place_of(host): host.name for host in plan.hosts if host.owner in owners}
    members: dict[str, set[str]] = {}
    for switch in dict.fromkeys(switch for switch, _ in hosts):
        for event in history.switches.until(switch, math.inf):
            if isinstance(event, TableUpdate) and event.table == "member" and (switch, event.port) in hosts:
                members.setdefault(event.group, set()).add(hosts[switch, event.port])
    return {group: joined for group, joined in members.items() if not group.startswith(_SOLICITED_NODE)}
