"""Give each network its own default subnet, as programs expect on a host with several interfaces.

The first network keeps ``network.subnet``, and the others take the following subnets of that size. A device
keeps its position, so the node 10.77.0.3 becomes 10.78.0.3. Specified addresses never change.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from ipaddress import IPv4Address, IPv4Interface, IPv4Network

from _mcast.scenario.sections.network import Nodes, Router
from .next_hops import find_networks
from .numbered_device import NumberedDevice
from .numbering import NumberedDevices, has_written_address
from .ports import NetworkWiring


@dataclass(frozen=True, slots=True, kw_only=True)
class _Members:
    """The devices of one network. Only those in ``fixed`` have an address that must not change."""

    fixed: list[NumberedDevice] = field(default_factory=list)
    hosts: list[NumberedDevice] = field(default_factory=list)
    switches: list[NumberedDevice] = field(default_factory=list)


def with_default_subnets(
    devices: NumberedDevices, wiring: NetworkWiring, common: IPv4Network, assigned: dict[str, IPv4Interface]
) -> NumberedDevices:
    """Return the devices with their default addresses in the subnets of their networks.

    Nothing changes unless a host has several interfaces. ``assigned`` receives the new addresses. If it is
    not empty, it holds those of the network's initial state, which a ``configure`` step does not change.
    """
    if not any(host.node for host, _ in (*devices.nodes, *devices.routers)):
        return devices
    if not assigned:
        assigned.update(_assign(_members_of_networks(devices, wiring), common))

    def moved(device: NumberedDevice) -> NumberedDevice:
        if (address := assigned.get(device.name)) is None:
            return device
        return replace(device, address=address.ip, prefix_length=address.network.prefixlen)

    return NumberedDevices(
        switches=tuple(
            (switch if has_written_address(entry, switch.vlan) else moved(switch), entry)
            for switch, entry in devices.switches
        ),
        nodes=tuple((moved(node), entry) for node, entry in devices.nodes),
        routers=tuple((moved(router), entry) for router, entry in devices.routers),
    )


def _members_of_networks(devices: NumberedDevices, wiring: NetworkWiring) -> list[_Members]:
    """Return the networks that have hosts, in the order of their first hosts."""
    links = [link for link, _ in wiring.links]
    links += [link for bond in wiring.bonds for link in bond.all_links]
    network_of = find_networks((switch for switch, _ in wiring.places.values()), links)
    found: dict[str, _Members] = {}
    hosts: list[tuple[NumberedDevice, Nodes | Router]] = [*devices.nodes, *devices.routers]
    for host, entry in hosts:
        if host.name in wiring.places:
            members = found.setdefault(network_of[wiring.places[host.name][0]], _Members())
            configures_itself = entry.linux is not None and not entry.linux.managed
            (members.fixed if entry.address or configures_itself else members.hosts).append(host)
    for switch, written in devices.switches:
        if (own := found.get(network_of.get(switch.name, ""))) is not None:
            (own.fixed if has_written_address(written, switch.vlan) else own.switches).append(switch)
    return list(found.values())


def _assign(networks: Sequence[_Members], common: IPv4Network) -> Iterator[tuple[str, IPv4Interface]]:
    """Yield the names and new addresses of the devices. Networks that must share ``common`` are omitted."""
    fixed = [device for members in networks for device in members.fixed]
    in_common = [members for members in networks if any(not each.prefix_length for each in members.fixed)]
    unused = _unused_subnets(common, [_subnet_of(device, common) for device in fixed])
    taken = {device.address for device in fixed}
    for members in networks:
        written = next((device for device in members.fixed if device.prefix_length), None)
        if written is not None:
            subnet = _subnet_of(written, common)
            free = (address for address in subnet.hosts() if address not in taken)
            for host, address in zip(members.hosts, free, strict=False):
                taken.add(address)
                yield host.name, IPv4Interface((address, subnet.prefixlen))
        elif not members.fixed or len(in_common) == 1:
            subnet = common if members.fixed else next(unused)
            shift = int(subnet.network_address) - int(common.network_address)
            for device in (*members.fixed, *members.hosts, *members.switches):
                if device.address in common:
                    yield device.name, IPv4Interface((device.address + shift, subnet.prefixlen))


def _subnet_of(device: NumberedDevice, common: IPv4Network) -> IPv4Network:
    return (
        IPv4Network((device.address, device.prefix_length), strict=False) if device.prefix_length else common
    )


def _unused_subnets(first: IPv4Network, used: Sequence[IPv4Network]) -> Iterator[IPv4Network]:
    """Yield the unicast subnets of the size of ``first``, beginning with it and wrapping around."""
    for offset in range(0, 2**32, first.num_addresses):
        start = IPv4Address((int(first.network_address) + offset) % 2**32)
        subnet = IPv4Network((start, first.prefixlen))
        is_special = start.is_loopback or start.is_multicast or start.is_reserved or start.packed[0] == 0
        if not is_special and not any(map(subnet.overlaps, used)):
            yield subnet
