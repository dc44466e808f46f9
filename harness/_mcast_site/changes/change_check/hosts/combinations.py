"""Find the interface settings that are valid on their own, but that the kernel rejects in combination.

The checks use the resolved interfaces, so they apply to every configuration format.
"""

from collections.abc import Iterator
from typing import NamedTuple

from _mcast.algorithms import reachable
from _mcast.net.wire import ipv6
from _mcast_site.ingest.configs.linux.bonds import is_bond_mode
from _mcast_site.ingest.configs.linux.links import OVS
from _mcast_site.model.attachments import FrameTracer
from _mcast_site.model.devices import Device
from _mcast_site.model.host_settings.table import BOND_OPTIONS
from _mcast_site.model.hosts import HostInterface, HostNetwork

VLAN_MTU = "VLAN MTU"
_MAX_VNI = (1 << 24) - 1


class _Problem(NamedTuple):
    """A combination that the kernel rejects. ``description`` is a clause."""

    interface: str
    subject: str
    description: str


def rejected_combinations(device: Device) -> Iterator[_Problem]:
    """Yield the interfaces of a host that the kernel cannot create as they are configured."""
    network, tracer = device.network, FrameTracer(device)
    yield from _duplicates(device)
    for interface in network.interfaces.values():
        yield from _stacking_problems(device, interface)
        if interface.kind == "vlan":
            yield from _vlan_problems(tracer, interface)
        has_ipv6 = any(":" in address for address in interface.addresses or ())
        if has_ipv6 and interface.mtu and interface.mtu < ipv6.MIN_MTU:
            yield _Problem(
                interface=interface.name,
                subject="IPv6 MTU",
                description=f"{interface.name} has an IPv6 address and an MTU below 1280",
            )
    yield from _tunnel_problems(device)
    yield from _bond_problems(device)


def _duplicates(device: Device) -> Iterator[_Problem]:
    """Yield the interfaces that claim a VLAN ID or a VNI that another interface also claims."""
    claims: dict[str, set[str]] = {}
    for interface in device.network.interfaces.values():
        if interface.kind == "vlan" and interface.parent and interface.vlan is not None:
            claims.setdefault(f"VLAN {interface.vlan} on {interface.parent}", set()).add(interface.name)
    for tunnel in device.tunnels.values():
        if tunnel.vni:
            claims.setdefault(f"the VNI {tunnel.vni}", set()).add(tunnel.name)
    for claim, names in claims.items():
        if len(names) > 1:
            yield _Problem(
                interface=max(names),
                subject=claim,
                description=f"{' and '.join(sorted(names))} share {claim}",
            )


def _vlan_problems(tracer: FrameTracer, vlan: HostInterface) -> Iterator[_Problem]:
    parent = tracer.interfaces.get(vlan.parent)
    if parent is None or vlan.vlan is None:
        yield _Problem(
            interface=vlan.name,
            subject="incomplete VLAN",
            description=f"{vlan.name} lacks a parent or a VLAN ID",
        )
    elif vlan.mtu and vlan.mtu > (limit := tracer.mtu(parent.name)):
        yield _Problem(
            interface=vlan.name,
            subject=VLAN_MTU,
            description=f"{vlan.name} has a larger MTU than its parent ({parent.name} has {limit})",
        )


def _lower_interfaces(network: HostNetwork[HostInterface], interface: HostInterface) -> list[HostInterface]:
    """Return all ports, members or the parent of an interface, including the ports that lead to guests."""
    if interface.kind == "vlan":
        return [network.interfaces[interface.parent]] if interface.parent in network.interfaces else []
    return network.members(interface)


def _is_below_itself(network: HostNetwork[HostInterface], top: HostInterface) -> bool:
    """Return whether the interfaces below an interface lead back to it."""
    if top.kind == "vlan":
        parent = network.interfaces.get(top.parent)
        if parent is not None and parent.kind != "vlan":
            return False  # The search from the parent finds any loop.

    def lower_names(name: str) -> list[str]:
        return [lower.name for lower in _lower_interfaces(network, network.interfaces[name])]

    return top.name in reachable(lower_names(top.name), lower_names)


def _stacking_problems(device: Device, interface: HostInterface) -> Iterator[_Problem]:
    name, network = interface.name, device.network
    if name in device.bridges and device.bridges[name].kind == OVS:
        return  # Open vSwitch has its own rules, and each of its bridges is also its own port.
    if _is_below_itself(network, interface):
        yield _Problem(interface=name, subject="loop", description=f"{name} is stacked on itself")
    for lower in _lower_interfaces(network, interface):
        is_linux_bridge = lower.name in device.bridges and device.bridges[lower.name].kind != OVS
        if lower.name == "lo" and interface.kind != "vrf":
            yield _Problem(
                interface=name,
                subject="lower device",
                description=f"{name} is stacked on the loopback interface",
            )
        elif interface.kind == "bridge" and is_linux_bridge:
            yield _Problem(
                interface=name,
                subject="lower device",
                description=f"the bridge {lower.name} is a port of the bridge {name}",
            )


def _tunnel_problems(device: Device) -> Iterator[_Problem]:
    for name, tunnel in device.tunnels.items():
        if tunnel.vni and tunnel.vni > _MAX_VNI:
            yield _Problem(
                interface=name, subject="VNI", description=f"the VNI of {name} has more than 24 bits"
            )
        if tunnel.group and not tunnel.over:
            yield _Problem(
                interface=name,
                subject="group",
                description=f"{name} has a multicast group but no underlying device",
            )
        endpoints = [address for address in (tunnel.local, tunnel.remote, tunnel.group) if address]
        has_ipv6 = any(":" in address for address in endpoints)
        has_ipv4 = any(":" not in address for address in endpoints)
        if has_ipv4 and has_ipv6:
            yield _Problem(
                interface=name, subject="IP version", description=f"{name} has both IPv4 and IPv6 endpoints"
            )


def _bond_problems(device: Device) -> Iterator[_Problem]:
    for name, bond in device.lags.items():
        if bond.bundling and not is_bond_mode(bond.bundling):
            yield _Problem(
                interface=name, subject="invalid mode", description=f"{name} has the mode {bond.bundling}"
            )
        for option, row in BOND_OPTIONS.items():
            # Generated files often contain the default values for every mode.
            is_set = str(bond.settings.get(option, row.default)) != row.default
            if is_set and row.is_rejected_in_other_modes and bond.bundling not in {"", *row.modes}:
                yield _Problem(
                    interface=name,
                    subject=option,
                    description=f"{name} sets {option} in the mode {bond.bundling}",
                )
