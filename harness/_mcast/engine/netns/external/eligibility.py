"""Decide whether an interface of this host is unused, so that test traffic can be sent on it."""

from collections.abc import Sequence

from _mcast.errors import ArgumentError, HostError
from _mcast.net.sockets.interfaces import LocalInterface, interfaces, upper_interfaces
from _mcast.net.sockets.local_addresses import own_addresses

_SHARED_KINDS = ("bridge", "bond", "team", "openvswitch", "macvlan", "macvtap", "ipvlan", "ipvtap")
"""The interface kinds that send their frames through other interfaces, which may be in use."""


def eligible_interfaces(names: Sequence[str]) -> list[LocalInterface]:
    """Return the named interfaces of the current namespace, without changing them.

    Raises ArgumentError if an interface is unknown or in use, and HostError if it has no carrier.
    """
    existing = {interface.name: interface for interface in interfaces()}
    for name in names:
        if name not in existing:
            message = f'interface "{name}" does not exist; available interfaces: {", ".join(existing)}'
            raise ArgumentError("interfaces", message)
        if names.count(name) > 1:
            raise ArgumentError("interfaces", f"{name} is named twice; use one interface per switch port")
        if problem := _problem(existing[name], tuple(existing.values())):
            raise ArgumentError("interfaces", f"{problem}; use a spare Ethernet interface instead of {name}")
    for name in names:
        if not existing[name].up:
            raise HostError(f"{name} is down", f"ip link set {name} up")
        if not existing[name].running:
            raise HostError(f"{name} has no carrier", "connect it to an enabled port of the switch")
    return [existing[name] for name in names]


def _problem(interface: LocalInterface, existing: Sequence[LocalInterface]) -> str:
    """Return the reason why an interface must not be used, or an empty string if there is none."""
    if not interface.is_ethernet:
        return f"{interface.name} is a loopback or other non-Ethernet interface"
    if interface.kind in _SHARED_KINDS:
        return f"{interface.name} is a {interface.kind} device, which sends through other interfaces"
    names = {other.index: other.name for other in existing}
    addresses = [own for own in own_addresses() if not own.address.is_link_local]
    for device in (interface, *upper_interfaces(interface, existing)):
        subject = device.name if device is interface else f"{device.name}, on top of {interface.name},"
        if device.master:
            return f"{subject} belongs to {names[device.master]}"
        for own in addresses:
            if own.index == device.index:
                return f"{subject} has the global address {own.address}"
    # The userspace datapath of Open vSwitch does not enslave its ports. This flag is its only trace.
    if interface.promiscuous:
        return f"{interface.name} is configured as promiscuous, so it may belong to an Open vSwitch bridge"
    return ""
