"""Follow the layers of a recorded host's interfaces, from an address down to the adapters."""

from collections.abc import Iterator

from _mcast.net.wire.membership import Address
from _mcast.plan.resolve.reachability import breadth_first_search
from .kernel_state.model import HostState, RecordedInterface


def stack_of(host: HostState, name: str) -> list[RecordedInterface]:
    """Return an interface and all interfaces below it."""
    by_name = {interface.name: interface for interface in host.interfaces}
    layers = breadth_first_search(name, lambda upper: by_name[upper].lower if upper in by_name else ())
    return [by_name[layer] for layer in layers if layer in by_name]


def owners_of(host: HostState, address: Address) -> list[RecordedInterface]:
    """Return the interfaces that have an address."""
    owners = []
    for interface in host.interfaces:
        ips = [assigned.ip for assigned in interface.addresses]
        if address in ips:
            owners.append(interface)
    return owners


def adapters_of(host: HostState) -> dict[str, RecordedInterface]:
    """Return the interfaces that the lab creates, by name."""
    return {interface.name: interface for interface in host.interfaces if not interface.kind}


def adapters_below(host: HostState, name: str) -> list[str]:
    """Return the names of the adapters in an interface's stack."""
    return [interface.name for interface in stack_of(host, name) if not interface.kind]


def vlan_tag(host: HostState, name: str) -> int | None:
    """Return the VLAN ID with which an interface's frames are tagged, or None if they are untagged."""
    for interface in stack_of(host, name):
        if interface.vlan:
            return interface.vlan
    return None


def uplinks_of(host: HostState, port: str) -> list[str]:
    """Return the other adapters that a bridge port reaches, directly or through veth pairs."""
    adapters: list[str] = []
    for _, bridge in _reached_bridges(host, port):
        adapters += adapters_below(host, bridge.name)
    distinct_adapters = dict.fromkeys(adapters)
    return [name for name in distinct_adapters if name != port]


def guest_tag(host: HostState, port: str) -> int | None:
    """Return the VLAN ID that a hypervisor adds to the frames from a guest's port, or None."""
    by_name = {interface.name: interface for interface in host.interfaces}
    for entry_port, bridge in _reached_bridges(host, port):
        for bridge_port in bridge.lower:
            # Only the adapters that lead to guests have a cable.
            adapters = adapters_below(host, bridge_port)
            is_uplink = any(by_name[adapter].cable is None for adapter in adapters)
            if not is_uplink:
                continue
            if tag := vlan_tag(host, bridge_port):
                return tag
            # A bridge that filters VLANs sends the frames untagged only in the uplink's own PVID.
            guest_vlan = by_name[entry_port].pvid
            if guest_vlan == by_name[bridge_port].pvid:
                return None
            return guest_vlan
    return None


def _reached_bridges(host: HostState, port: str) -> Iterator[tuple[str, RecordedInterface]]:
    """Yield the bridges that the frames from a port reach, each with the port at which they enter it."""
    entries = [port]
    for entry in entries:  # The list grows during the loop.
        bridges = [interface for interface in host.interfaces if entry in interface.lower]
        for bridge in bridges:
            yield entry, bridge
            for lower in stack_of(host, bridge.name):
                if lower.peer and lower.peer not in entries:
                    entries.append(lower.peer)
