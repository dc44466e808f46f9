"""Follow the layers of a recorded host's interfaces, from an address down to the adapters."""

from __future__ import annotations

from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.workflows.replica.kernel_state.model import HostState, Interface


def stack_of(host: HostState, name: str) -> list[Interface]:
    """Return an interface and all interfaces below it."""
    by_name = {interface.name: interface for interface in host.interfaces}
    found: dict[str, Interface] = {}
    pending = [name]
    while pending:
        if (interface := by_name.get(pending.pop(0))) is not None and interface.name not in found:
            found[interface.name] = interface
            pending += interface.lower
    return list(found.values())


def owners_of(host: HostState, address: Address) -> list[Interface]:
    """Return the interfaces that have an address."""
    return [
        interface for interface in host.interfaces if any(own.ip == address for own in interface.addresses)
    ]


def adapters_of(host: HostState) -> dict[str, Interface]:
    """Return the interfaces that the lab creates, by name."""
    return {interface.name: interface for interface in host.interfaces if not interface.kind}


def adapters_below(host: HostState, name: str) -> list[str]:
    """Return the names of the adapters in an interface's stack."""
    return [interface.name for interface in stack_of(host, name) if not interface.kind]


def vlan_tag(host: HostState, name: str) -> int | None:
    """Return the VLAN ID with which an interface's frames are tagged, or None if they are untagged."""
    return next((interface.vlan for interface in stack_of(host, name) if interface.vlan), None)


def uplinks_of(host: HostState, port: str) -> list[str]:
    """Return the other adapters that a bridge port reaches, directly or through veth pairs."""
    peers = {interface.name: interface.peer for interface in host.interfaces if interface.peer}
    entries = [port]
    found: list[str] = []
    for entry in entries:
        for bridge in (interface for interface in host.interfaces if entry in interface.lower):
            for lower in stack_of(host, bridge.name):
                if not lower.kind and lower.name not in (port, *found):
                    found.append(lower.name)
                elif lower.name in peers and peers[lower.name] not in entries:
                    entries.append(peers[lower.name])
    return found
