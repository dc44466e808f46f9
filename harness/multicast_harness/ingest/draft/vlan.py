"""Detects the cluster's VLAN and records the reason for the choice."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from multicast_harness.ingest.configs.base.model import Device
from multicast_harness.ingest.configs.read import Configuration
from multicast_harness.ingest.draft._port_index import PortIndex
from multicast_harness.ingest.draft.attachment_points import find_attachment_points
from multicast_harness.ingest.draft.cabling import DiscoveredLinks
from multicast_harness.ingest.draft.model import GUESSED_VLAN
from multicast_harness.ingest.draft.ports import access_ports
from multicast_harness.ingest.draft.uplinks import is_in_subnet, uplink

_CLUSTER_VLAN_NAME = re.compile(r"cluster|corosync|heart-?beat|\bha\b|ring|pve|ceph|ipmi", re.IGNORECASE)


def cluster_vlan(
    devices: Mapping[str, Device],
    hosts: Sequence[Configuration],
    cables: DiscoveredLinks,
    nodes: Mapping[str, str],
) -> tuple[int | None, str]:
    """Return the cluster's VLAN and the reason for choosing it. ``nodes`` maps node names to addresses."""
    known = _by_address(devices, hosts, nodes) or _by_ports(devices, cables, nodes)
    if known is not None:
        return known
    declared = {vlan.number: vlan.name for device in devices.values() for vlan in device.vlans.values()}
    called = [number for number, name in declared.items() if _CLUSTER_VLAN_NAME.search(name)]
    if called:
        return called[0], f'it is named "{declared[called[0]]}"'
    used = Counter(port.vlan for device in devices.values() for port in access_ports(device))
    del used[None]
    if used:
        number, count = used.most_common(1)[0]
        return number, f"{GUESSED_VLAN}it has the most access ports ({count})"
    if declared:
        return next(iter(declared)), f"{GUESSED_VLAN}it is the first VLAN in the configuration"
    return None, "no VLAN is declared"


def _by_address(
    devices: Mapping[str, Device], hosts: Sequence[Configuration], nodes: Mapping[str, str]
) -> tuple[int, str] | None:
    """Find the cluster's VLAN from a switch interface in the nodes' subnet, or from a node's VLAN tag."""
    for name, device in devices.items():
        for interface in device.routed.values():
            if interface.vlan is not None and any(
                is_in_subnet(address, interface.address) for address in nodes.values()
            ):
                port = f"{interface.name} on {name}"
                reason = f"{port} has the address {interface.address}, in the cluster nodes' subnet"
                return interface.vlan, reason
    for name, address in nodes.items():
        way = uplink(hosts, "", address) if address else None
        if way is not None and way.vlan is not None:
            return way.vlan, f"the host configuration of {name} puts {address} in this VLAN"
    return None


def _by_ports(
    devices: Mapping[str, Device], cables: DiscoveredLinks, nodes: Mapping[str, str]
) -> tuple[int, str] | None:
    """Find the cluster's VLAN from the nodes' switch ports, provided that all those ports are in the same
    VLAN.
    """
    found = set(_vlans_of_ports(devices, cables, nodes))
    number = found.pop() if len(found) == 1 else None
    return None if number is None else (number, "the switch ports of the cluster nodes are in this VLAN")


def _vlans_of_ports(
    devices: Mapping[str, Device], cables: DiscoveredLinks, nodes: Mapping[str, str]
) -> Iterator[int | None]:
    index = PortIndex(devices)
    for name, address in nodes.items():
        for place in find_attachment_points(devices, cables, None, (name, address), index=index):
            if not place.is_down and index.group(place.switch, place.name).mode != "routed":
                yield place.vlan
