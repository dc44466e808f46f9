"""Find a trunk behind which a querier may exist that the input does not show."""

from __future__ import annotations

from collections.abc import Mapping

from multicast_harness._internal.ingest.draft.site_network.hosts import OwnAddress
from multicast_harness._internal.ingest.draft.switches.settings import vlan_settings
from multicast_harness._internal.site.descriptions import SPARE
from multicast_harness._internal.site.port_index import member_vlans
from multicast_harness._internal.workflows.rollout.needs.state import SiteState


def describe_unknown_querier(state: SiteState, members: Mapping[str, OwnAddress]) -> str:
    """Return a clause that names the missing input, or an empty string.

    The clause is empty if a device in the input is a querier for the VLANs of the ``members``, or if no trunk
    carries these VLANs to an unknown device.
    """
    vlans = _vlans_of(state, members)
    if any(host.querier_bridges for host in state.hosts.values()):
        return ""
    for switch in state.switches.values():
        if any(vlan_settings(switch.device, vlan).get("querier") for vlan in vlans):
            return ""

    ends = [(cable.switch, cable.port) for cable in state.cables.values()]
    for link in state.setting.links:
        ends += link.ends
    for name, switch in state.switches.items():
        connected = {switch.group(port).name for owner, port in ends if owner == name and port}
        for port in switch.ports.values():
            is_trunk = port.mode == "trunk" and not port.lag and switch.is_enabled(port.name)
            is_unknown = port.name not in connected and not SPARE.match(port.description)
            if is_trunk and is_unknown and not vlans.isdisjoint(member_vlans(port)):
                return f"if a device behind {port.name} on {name} is the querier, add its configuration"
    return ""


def _vlans_of(state: SiteState, members: Mapping[str, OwnAddress]) -> set[int]:
    vlans = set()
    for name, own in members.items():
        for path in state.hosts[name].exits[own.interface]:
            for _, port in state.switching.carriers(name, path.uplink):
                if (vlan := port.vlan(path.tags[0] if path.tags else None)) is not None:
                    vlans.add(vlan)
    return vlans
