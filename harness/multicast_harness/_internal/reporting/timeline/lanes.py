"""Map devices to the lanes (rows) of a run's timeline.

All VLANs of a switch share one lane, as do all interfaces of a host.
"""

from __future__ import annotations

from multicast_harness._internal.plan.resolve.device_names import owner_of
from multicast_harness._internal.plan.types.model import PeerKind, Plan
from multicast_harness._internal.reporting.timeline.model import Lane, LaneKind

_KINDS = {PeerKind.NODE: LaneKind.NODE, PeerKind.ROUTER: LaneKind.ROUTER}


def lanes_of(plan: Plan) -> tuple[Lane, ...]:
    """Return a timeline lane (row) for each switch and then for each host, in the order of the plan."""
    vlans: dict[str, list[int]] = {}
    for switch in plan.switches:
        if not switch.is_bond:
            vlans.setdefault(switch.chassis, []).extend(() if switch.vlan is None else (switch.vlan,))
    found = [
        Lane(name=name, title=f"{name}{_vlan_suffix(own)}", kind=LaneKind.SWITCH)
        for name, own in vlans.items()
    ]
    hosts = (host for host in plan.hosts if host.node in {"", host.name})
    return (*found, *(Lane(name=host.name, title=host.name, kind=_KINDS[host.kind]) for host in hosts))


def lane_names(plan: Plan) -> dict[str, str]:
    """Map the name of every device in the plan to the name of its lane (row) in the timeline."""
    found = {switch.name: switch.chassis for switch in plan.switches}
    found.update({switch.name: owner_of(switch.name) for switch in plan.switches if switch.is_bond})
    return {**found, **{host.name: host.node or host.name for host in plan.hosts}}


def _vlan_suffix(vlans: list[int]) -> str:
    if not vlans:
        return ""
    return f" (VLAN{'s' if len(vlans) > 1 else ''} {', '.join(map(str, vlans))})"
