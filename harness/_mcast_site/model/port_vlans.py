"""Helpers for determining which VLANs a switch port carries."""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache

from .devices import Device, Port
from .vlan_ranges import vlans as listed

DEFAULT_VLAN = 1
"""The VLAN of an unconfigured port."""


def active_switch_ports(device: Device) -> Iterator[Port]:
    """Yield the LAGs and ports, including LAG members, that are neither routed nor shut down."""
    for port in (*device.lags.values(), *device.ports.values()):
        if port.mode != "routed" and not port.is_down:
            yield port


def access_ports(device: Device) -> Iterator[Port]:
    """Yield the access ports, counting each LAG as one port."""
    for port in active_switch_ports(device):
        if port.mode not in {"member", "trunk"} and port.vlan is not None:
            yield port


def vlan_of_host(device: Device, port: Port, vlan: int | None) -> int | None:
    """Return the VLAN of a host that is connected to a switch port.

    This is the port's access VLAN, or the cluster's VLAN if the port is a trunk that carries that VLAN.
    """
    if port.mode != "trunk" and port.vlan is not None:
        secondary = device.vlans.get(port.vlan)
        return vlan if vlan is not None and secondary is not None and secondary.primary == vlan else port.vlan
    if vlan is None or port.native == vlan or carries(device, port, vlan):
        return vlan if vlan is not None else port.native
    named = sorted({*device.vlans, *device.named})
    return port.native or next((number for number in named if carries(device, port, number)), DEFAULT_VLAN)


def carries(device: Device, port: Port, vlan: int | None) -> bool:
    """Return whether a port carries a VLAN. A LAG member uses the VLAN list of its LAG."""
    trunk = device.lags.get(port.lag, port)
    if vlan is None or trunk.mode == "routed":
        return vlan is None
    if trunk.mode == "access" and trunk.vlan is not None:
        return trunk.vlan == vlan
    allowed = _allowed(trunk.allowed)
    return allowed is None or vlan in allowed


@lru_cache(maxsize=256)
def _allowed(text: str) -> frozenset[int] | None:
    """Return the VLAN IDs in a trunk's allowed list, or None if the trunk allows all VLANs."""
    numbers = () if text == "none" else listed(text)
    return None if numbers is None else frozenset(numbers)
