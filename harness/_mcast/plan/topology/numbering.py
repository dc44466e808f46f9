"""Assign a number, MAC address and IP address to every device, before links are resolved."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from ipaddress import IPv4Address, IPv4Network
from itertools import chain, islice, takewhile

from _mcast.scenario.sections.network import Network, Nodes, Router
from _mcast.scenario.sections.switches import Switch
from ..resolve import addresses
from ..resolve.addresses import AddressPlan
from ..resolve.device_names import domain_name
from ..resolve.names import ErrorCollector, Names
from .interfaces import list_node_interfaces
from .numbered_device import NumberedDevice
from .routers import list_router_interfaces
from .shared_numbers import SharedNumbers
from .subnets import find_subnets, longest_match, with_prefix_length
from .vlans import written_address

_SPARE_ADDRESSES = IPv4Network("198.18.0.0/15")
"""The address range for switches that do not fit in the scenario's subnet.

RFC 2544 reserves this range for test networks.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class NumberedDevices:
    """All devices of a network, each paired with its entry in the scenario file."""

    switches: tuple[tuple[NumberedDevice, Switch], ...]
    """The switches, each paired with its definition. A switch with VLANs appears once per VLAN."""
    nodes: tuple[tuple[NumberedDevice, Nodes], ...]
    routers: tuple[tuple[NumberedDevice, Router], ...]


def number_devices(
    network: Network,
    names: Names,
    errors: ErrorCollector,
    used: Collection[str] | None = None,
    shared: SharedNumbers | None = None,
) -> NumberedDevices:
    """Number the devices in scenario file order and validate their addresses.

    ``used`` names the broadcast domains that hosts reach, if the domains were derived from port settings. The
    user does not control the number of derived domains, so these domains are assigned any free addresses.
    With ``shared``, those addresses are the same in all states of the network.
    """
    room = AddressPlan(
        subnet=network.subnet,
        nodes=len(names.nodes) + len(names.interfaces),
        routers=len(names.routers),
        switches=len(names.domains) if used is None else 0,
    )
    found = NumberedDevices(
        switches=_switches(network, names, room),
        nodes=_nodes(network, names, room),
        routers=_routers(network, room),
    )
    found = _with_subnets(found, errors)
    room = replace(
        room, nodes=max((node.number for node, _ in found.nodes if not node.prefix_length), default=0)
    )
    if room.fits:
        if used is not None:
            found = _with_free_addresses(found, room, used, shared)
        devices = [device for device, _ in found.nodes]
        devices += [device for device, _ in found.routers]
        devices += [device for device, _ in found.switches]
        # Derived VLANs may have the addresses of their own subnets.
        anywhere = {device.name for device, _ in found.switches if used is not None}
        _check_addresses(devices, room, anywhere, errors)
    else:
        each_vlan = " (each VLAN counts as a switch)" if names.vlans and used is None else ""
        errors.add(
            ("network", "subnet"),
            f"the subnet {network.subnet} is too small for the number of devices: nodes {room.nodes}, "
            f"routers {room.routers}, switches {room.switches}{each_vlan}",
        )
    return found


def _with_subnets(found: NumberedDevices, errors: ErrorCollector) -> NumberedDevices:
    """Add a prefix length to each device that is in a subnet other than ``network.subnet``."""
    nodes = [(device, entry.address) for device, entry in found.nodes]
    subnets = find_subnets([*nodes, *((device, entry.address) for device, entry in found.routers)], errors)
    if not subnets:
        return found

    def placed(device: NumberedDevice, switch: Switch) -> NumberedDevice:
        subnet = longest_match(subnets, device.address) if has_written_address(switch, device.vlan) else None
        return device if subnet is None else replace(device, prefix_length=subnet.prefixlen)

    return NumberedDevices(
        switches=tuple((placed(device, entry), entry) for device, entry in found.switches),
        nodes=tuple(
            (with_prefix_length(device, entry.address, subnets), entry) for device, entry in found.nodes
        ),
        routers=tuple(
            (with_prefix_length(device, entry.address, subnets), entry) for device, entry in found.routers
        ),
    )


def _with_free_addresses(
    found: NumberedDevices, room: AddressPlan, used: Collection[str], shared: SharedNumbers | None
) -> NumberedDevices:
    """Assign a free IP address to each switch that has no address in the scenario file.

    If the subnet is full, the address is taken from outside the subnet.
    """
    automatic = [each.name for each, switch in found.switches if not has_written_address(switch, each.vlan)]
    movable = set(automatic)
    taken = {
        each.address
        for each, _ in (*found.nodes, *found.routers, *found.switches)
        if each.name not in movable
    }
    if shared is not None:  # a switch that has an address in this state may have none in another state
        automatic = [each.name for each, _ in found.switches]
        taken |= shared.written_addresses
        used = shared.used_domains
    inside = takewhile(
        lambda address: address in room.subnet, map(room.switch, range(1, room.subnet.num_addresses))
    )
    free = list(islice((each for each in inside if room.usable(each) and each not in taken), len(automatic)))
    if len(free) < len(automatic):
        automatic.sort(key=lambda name: name not in used)
    spare = (
        address for address in _SPARE_ADDRESSES.hosts() if address not in room.subnet and address not in taken
    )
    offered = zip(automatic, chain(free, spare), strict=False)
    chosen = {name: address for name, address in offered if name in movable}
    switches = (
        (replace(each, address=chosen.get(each.name, each.address)), switch)
        for each, switch in found.switches
    )
    return replace(found, switches=tuple(switches))


def written_switch_addresses(network: Network, names: Names) -> set[IPv4Address]:
    """Return the addresses that the scenario file gives to the broadcast domains in ``names``."""
    room = AddressPlan(subnet=network.subnet, nodes=0, routers=0, switches=0)
    switches = _switches(network, names, room)
    return {device.address for device, switch in switches if has_written_address(switch, device.vlan)}


def has_written_address(switch: Switch, vlan: int | None) -> bool:
    """Return whether the scenario file specifies the address of a switch, or of one of its VLANs."""
    entry = (switch.vlans or {}).get(vlan or 0)
    return switch.address is not None or (entry is not None and entry.address is not None)


def device_names(name: str, count: int | None) -> tuple[str, ...]:
    """Expand a device definition's name and count to device names.

    For example, sw with count 3 gives sw1, sw2 and sw3.
    """
    return (name,) if count is None else tuple(f"{name}{number}" for number in range(1, count + 1))


def _offset_address(address: IPv4Address, steps: int) -> IPv4Address:
    """Return the IPv4 address that is ``steps`` above ``address``, but at most 255.255.255.255."""
    return IPv4Address(min(int(address) + steps, 2**32 - 1))


def _switches(network: Network, names: Names, room: AddressPlan) -> tuple[tuple[NumberedDevice, Switch], ...]:
    found: list[tuple[NumberedDevice, Switch]] = []
    for section, written_name, switch in network.switch_entries():
        for index, name in enumerate(device_names(written_name, switch.count)):
            vlans = names.vlans.get(name, ())
            for vlan in vlans or (None,):
                number = len(found) + 1
                own, steps = written_address(switch, vlan, index, vlans)
                device = NumberedDevice(
                    name=domain_name(name, vlan),
                    number=number,
                    loc=("network", section, written_name),
                    mac=addresses.switch_mac(number),
                    address=room.switch(number) if own is None else _offset_address(own, steps),
                    mtu=switch.mtu or network.mtu,
                    vlan=vlan,
                )
                found.append((device, switch))
    return tuple(found)


def _nodes(network: Network, names: Names, room: AddressPlan) -> tuple[tuple[NumberedDevice, Nodes], ...]:
    found: list[tuple[NumberedDevice, Nodes]] = []
    for number, interface in enumerate(list_node_interfaces(network, names), start=1):
        written = interface.entry.address
        device = NumberedDevice(
            name=interface.name,
            number=number,
            loc=interface.loc,
            mac=addresses.node_mac(number),
            address=room.node(number) if written is None else _offset_address(written, interface.index),
            mtu=interface.entry.mtu or network.mtu,
            interface=interface.interface,
            node=interface.node,
            turn=interface.turn,
        )
        found.append((device, interface.entry))
    return tuple(found)


def _routers(network: Network, room: AddressPlan) -> tuple[tuple[NumberedDevice, Router], ...]:
    return tuple(
        (
            NumberedDevice(
                name=interface.name,
                number=number,
                loc=interface.loc,
                mac=addresses.router_mac(number),
                address=IPv4Address(int(interface.entry.address or room.router(number))),
                mtu=interface.entry.mtu or network.mtu,
                interface=interface.interface,
                node=interface.node,
            ),
            interface.entry,
        )
        for number, interface in enumerate(list_router_interfaces(network), start=1)
    )


def _check_addresses(
    devices: Iterable[NumberedDevice], room: AddressPlan, anywhere: set[str], errors: ErrorCollector
) -> None:
    """Check that the devices' IP addresses are unique and inside their subnets.

    The devices named in ``anywhere`` may have addresses outside the subnet.
    """
    holders: dict[IPv4Address, str] = {}
    for device in devices:
        vlan = () if device.vlan is None else ("vlans", str(device.vlan))
        loc = (*device.loc, *vlan, "address")
        is_elsewhere = device.name in anywhere and room.is_in_other_subnet(device.address)
        own = room
        if device.prefix_length:
            own = replace(room, subnet=IPv4Network((device.address, device.prefix_length), strict=False))
        if not is_elsewhere and not own.usable(device.address):
            errors.add(loc, own.describe_invalid_address(device.name, device.address))
        elif device.address in holders:
            errors.add(
                loc, f"{holders[device.address]} and {device.name} have the same address, {device.address}"
            )
        holders.setdefault(device.address, device.name)
