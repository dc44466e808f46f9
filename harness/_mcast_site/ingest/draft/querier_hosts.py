"""Finds the Linux bridges that run a querier for the cluster's VLAN on hosts that are not cluster nodes."""

from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace

from _mcast_site.model.cabling import Cabling
from _mcast_site.model.devices import State
from ..configs.read import Configuration
from .hosts.path import HostPath
from .hosts.uplinks import Uplink, bridge_uplink, possible_host_names
from .hosts.vlan_bridges import HostBridge, host_bridge
from .interface_ports import InterfaceRequest, find_ports
from .model import DraftNode
from .nodes import draft_interface


def find_querier_bridges(
    hosts: Iterable[Configuration], cabling: Cabling, vlan: int | None, taken: Collection[tuple[str, str]]
) -> Iterator[tuple[Configuration, HostBridge]]:
    """Yield each bridge whose queries reach ``vlan`` through known switch ports, with its host.

    ``taken`` lists the switch ports that the draft already uses.
    """
    used = {(switch, cabling.index.group(switch, port).name) for switch, port in taken if port}
    for host in hosts:
        for bridge in host.device.bridges.values():
            if bridge.querier is not State.ENABLED:
                continue
            way = bridge_uplink(host, bridge)
            node = _attach(way, cabling, vlan)
            if node is None:
                continue
            ports = {(switch, cabling.index.group(switch, port).name) for switch, port in node.ends}
            found = host_bridge(node, HostPath(way))
            if found is not None and used.isdisjoint(ports):
                used |= ports
                yield host, found


def _attach(way: Uplink, cabling: Cabling, vlan: int | None) -> DraftNode | None:
    """Return a node on the switch ports of a bridge's uplink. Return None unless it is in ``vlan``."""
    names = possible_host_names(way.host)
    if not names:
        return None
    identity = (names[0], way.address)
    (ports,) = find_ports(cabling, [InterfaceRequest(names=identity, way=way, vlan=vlan)]).values()
    if not ports.selected:
        return None
    node = draft_interface(identity, way, replace(ports, vlan=vlan), "", cabling.index)
    # A bridge without an address is placed as if it tagged its frames, but its queries are untagged.
    is_tagged = way.vlan is not None
    if node.vlan != vlan or node.tagged != is_tagged or not all(port for _, port in node.ends):
        return None
    return node
