"""Derives node MTUs from the host configurations and port MTUs from the switch configurations."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from _mcast_site.model.devices import STANDARD_MTU, Device, Port
from .attachment_points import AttachmentPoint
from .hosts.uplinks import Uplink
from .model import DraftNode


def with_mtus(
    nodes: Sequence[DraftNode],
    ways: Mapping[str, Uplink | None],
    spots: Mapping[str, Sequence[AttachmentPoint]],
    devices: Mapping[str, Device],
) -> Iterator[DraftNode]:
    """Yield each node with its MTU set.

    The MTU of the node's switch port is also set if it differs from the default MTU of the switch.
    """
    for node in nodes:
        way = ways[node.name]
        cables = spots[node.name] if node.bond else spots[node.name][:1]
        ports = [(place.switch, place.port or place.lag) for place in cables]
        own = way.mtu_of(way.interface) if way is not None else None
        yield replace(node, mtu=own if own != STANDARD_MTU else None, port_mtu=_smallest_mtu(devices, ports))


def switch_mtu(device: Device, nodes: Sequence[DraftNode]) -> int | None:
    """Return the default port MTU of a switch.

    Return None if the MTU is not configured and does not matter for the packet sizes that the nodes send.
    """
    size = device.max_packet_size()
    matters = size != STANDARD_MTU and any(node.mtu is not None and node.mtu > STANDARD_MTU for node in nodes)
    return size if device.mtu is not None or matters else None


def link_mtus(
    devices: Mapping[str, Device], between: tuple[str, str], ports: Sequence[tuple[str, Port | None]]
) -> tuple[int, int] | None:
    """Return the MTUs of both ends of a link between switches, or None if both use the switch default."""
    here, there = (_smallest_mtu(devices, [end for end in ports if end[0] == name]) for name in between)
    if here is None and there is None:
        return None
    return here or devices[between[0]].max_packet_size(), there or devices[between[1]].max_packet_size()


def remarks(nodes: Sequence[DraftNode], ways: Mapping[str, Uplink | None]) -> Iterator[str]:
    """Yield a remark for each host interface whose MTU is larger than the MTU of its underlying port."""
    for node in nodes:
        way = ways[node.name]
        if way is None or way.port in {"", way.interface} or node.mtu is None:
            continue
        below = way.mtu_of(way.port)
        if node.mtu > below:
            yield (
                f"{way.interface} on {node.name} has an MTU of {node.mtu}, but the underlying interface "
                f"{way.port} has an MTU of {below}, so the node cannot send larger packets"
            )


def _smallest_mtu(devices: Mapping[str, Device], ports: Sequence[tuple[str, Port | None]]) -> int | None:
    """Return the smallest MTU of the given switch ports, or None if every port uses its switch's
    default MTU.
    """
    sizes = {devices[name].max_packet_size(port) for name, port in ports if port is not None}
    usual = {devices[name].max_packet_size() for name, port in ports if port is not None}
    return min(sizes) if sizes != usual else None
