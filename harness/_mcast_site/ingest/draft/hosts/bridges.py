"""Converts the multicast settings of host bridges, and builds the simplified form of a bridge without VLANs
or port names.
"""

import re
from dataclasses import replace

from _mcast_site.ingest.configs.linux.links import OVS
from _mcast_site.model.devices import STANDARD_MTU, Bridge, Settings, State
from ..model import DraftLink, DraftNode, DraftSwitch, ScenarioValue
from .uplinks import Uplink

_SECONDS = ("query_interval", "max_response", "startup_interval", "other_querier_interval")
_COUNTS = {"startup_count": "startup_count", "igmp_version": "version"}


def attach_to_bridge(
    node: DraftNode, way: Uplink | None
) -> tuple[DraftNode, DraftSwitch | None, DraftLink | None]:
    """Attach a node to its host's snooping bridge, and return the node, the bridge and the bridge's uplink.

    The returned bridge has no VLANs and no named ports. The bridge and the uplink are None if the host has no
    snooping bridge. The uplink is also None if the host uses a bond.
    """
    bridge = way.bridge if way is not None else None
    if way is None or bridge is None or bridge.snooping.is_on is False:
        return node, None, None
    name = scenario_bridge_name(node, bridge)
    bond = dict(node.bond)
    if bond and node.vlan is not None:
        bond["on"] = tuple(f"{switch}.{node.vlan}" for switch in connected_switches(node))
    switch = DraftSwitch(
        name=name,
        title=way.host.platform.title,
        settings=bridge_settings(bridge, node.address) | ({"mtu": node.mtu} if node.mtu is not None else {}),
        bond=bond,
        why=node.why,
        has_guessed_ports=node.has_guessed_ports,
    )
    mtu = (node.port_mtu, node.mtu or STANDARD_MTU) if node.port_mtu is not None else None
    link = None if bond else DraftLink(between=(node.on, name), vlan=node.vlan, mtu=mtu, why=node.why)
    why = f"connected through its local bridge {bridge.name}"
    moved = replace(node, on=name, vlan=None, bond={}, port_mtu=None, why=why)
    return moved, switch, link


def connected_switches(node: DraftNode) -> tuple[str, ...]:
    """Return the switches that a node is connected to."""
    return tuple(switch for switch, _ in node.ends)


def scenario_bridge_name(node: DraftNode, bridge: Bridge) -> str:
    """Return the name of a node's bridge in the scenario."""
    return f"{node.name}-{re.sub(r'[^A-Za-z0-9-]', '-', bridge.name)}"


def bridge_settings(bridge: Bridge, address: str) -> dict[str, ScenarioValue]:
    """Return the scenario settings of a Linux or Open vSwitch bridge."""
    if bridge.kind == OVS:
        return {"profile": "ovs", "snooping": True}  # only snooping bridges get here
    found: dict[str, ScenarioValue] = {"profile": "linux-bridge"}
    if "membership_interval" in bridge.settings:
        found["membership_interval"] = _seconds(bridge.settings, "membership_interval")
    if bridge.querier is State.ENABLED:
        querier: dict[str, ScenarioValue] = {}
        if bridge.settings.get("query_use_ifaddr") and address[:1].isdigit() and ":" not in address:
            querier["address"] = address
        querier |= {name: _seconds(bridge.settings, name) for name in _SECONDS if name in bridge.settings}
        querier |= {key: bridge.settings[name] for name, key in _COUNTS.items() if name in bridge.settings}
        found["querier"] = querier or True
    return found


def _seconds(settings: Settings, name: str) -> str:
    return f"{settings[name]}s"
