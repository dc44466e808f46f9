"""Determines the cluster's subnet and the addresses in use, and assigns addresses to the remaining nodes."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from ipaddress import IPv4Address, IPv4Interface, IPv4Network
from itertools import chain
from pathlib import Path

from _mcast.errors import Problem, ScenarioError
from _mcast.net.addresses import try_parse
from _mcast_site.model.devices import Device
from ..configs.read import Configuration
from .hosts.uplinks import is_in_subnet
from .model import DraftNode

_DEFAULT_PREFIX = 24
_RESERVED_ADDRESSES = 3
"""The network address, the broadcast address and the address that the planner reserves for a router."""
_FIRST_ASSIGNED_HOST = 101
"""The first host number that is assigned automatically in a large subnet.

The value avoids both ends of the subnet, where administrators tend to allocate addresses.
"""


def subnet_of(found: Sequence[Configuration], vlan: int | None, nodes: Iterable[str]) -> str:
    """Return the subnet of the cluster's VLAN.

    The subnet is taken from a routed interface, a node address or a querier address, in that order of
    preference. ``nodes`` contains an address or an empty string for each node. Raises ScenarioError if a
    node's address is invalid.
    """
    nodes = list(nodes)
    known = [_checked(address, found) for address in nodes if address]
    in_vlan = [
        address
        for configuration in found
        for routed in configuration.device.routed.values()
        if vlan is not None and routed.vlan == vlan
        for address in routed.addresses
        if _is_valid(address)
    ]
    # A VLAN can carry several subnets, and switching between the nodes does not depend on the switch's.
    matching = [address for address in in_vlan if any(is_in_subnet(node, address) for node in known)]
    chosen = next(iter(matching if known else in_vlan), "")
    if not chosen and (address := next(iter(known), "") or next(_queriers(found, vlan), "")):
        written = (own for configuration in found for own in configured_addresses(configuration.device))
        chosen = next((own for own in written if is_in_subnet(address, own)), f"{address}/{_DEFAULT_PREFIX}")
    if not chosen:
        return ""
    # A transfer network such as a /30 has no room for the addresses that the nodes and switches are assigned.
    subnet = IPv4Interface(chosen).network
    devices = len(nodes) + sum(1 + len(configuration.device.bridges) for configuration in found)
    while len(known) < len(nodes) and subnet.num_addresses < devices + _RESERVED_ADDRESSES:
        subnet = subnet.supernet()
    return str(subnet)


def switch_addresses(devices: Mapping[str, Device], vlan: int | None, subnet: str) -> frozenset[str]:
    """Return the switch addresses in the VLAN, omitting shared addresses such as those of gateways."""
    routed = [
        interface
        for device in devices.values()
        for interface in device.routed.values()
        if interface.vlan == vlan
    ]
    found = Counter(interface.address.partition("/")[0] for interface in routed)
    return frozenset(
        address for address, count in found.items() if count == 1 and is_in_subnet(address, subnet)
    )


def with_addresses(
    nodes: Sequence[DraftNode], found: Sequence[Configuration], vlan: int | None, subnet: str
) -> tuple[DraftNode, ...]:
    """Assign an unused address to each node that has no address.

    The addresses are assigned explicitly because the next address in sequence might belong to a querier.
    """
    if not subnet:
        return tuple(nodes)
    taken = {node.address for node in nodes}
    taken.update(
        written.partition("/")[0]
        for configuration in found
        for written in configured_addresses(configuration.device)
    )
    taken.update(_queriers(found, vlan))
    free = (address for address in _hosts(IPv4Network(subnet)) if address not in taken)
    return tuple(
        node if node.address else replace(node, address=next(free, ""), has_made_up_address=True)
        for node in nodes
    )


def _is_valid(address: str) -> bool:
    """Return whether a string is an IPv4 address, with or without a prefix length."""
    return try_parse(IPv4Interface, address) is not None


def _checked(address: str, found: Sequence[Configuration]) -> str:
    """Validate a node's IPv4 address and return it unchanged.

    If the address is invalid, raise a ScenarioError that points to the configuration line containing the
    address.
    """
    if _is_valid(address):
        return address
    ordered = sorted(found, key=lambda configuration: configuration.device.cluster is None)
    places = (
        (configuration.coverage.source, line.number, line.text.index(address) + 1)
        for configuration in ordered
        for line in configuration.coverage.lines
        if address in line.text
    )
    file, line, column = next(places, (ordered[0].coverage.source if ordered else "cluster", 1, 1))
    message = f"{address} is not a valid IPv4 address; correct the node's address"
    raise ScenarioError((Problem(file=Path(file), line=line, column=column, message=message),))


def configured_addresses(device: Device) -> Iterator[str]:
    """Yield the valid addresses of a device's routed interfaces, management ports and bridges."""
    interfaces = (*device.routed.values(), *device.management.values())
    of_routed = (address for interface in interfaces for address in interface.addresses)
    for address in (*of_routed, *(bridge.address for bridge in device.bridges.values())):
        if _is_valid(address):
            yield address


def _queriers(found: Sequence[Configuration], vlan: int | None) -> Iterator[str]:
    """Yield the source addresses of the switch queriers in a VLAN."""
    for configuration in found:
        querier = configuration.device.querier
        for feature in (querier, *(of for number, of in querier.vlans.items() if number == vlan)):
            address = str(feature.settings.get("address", ""))
            if _is_valid(address) and not IPv4Interface(address).ip.is_unspecified:
                yield address


def _hosts(network: IPv4Network) -> Iterator[str]:
    """Yield the host addresses of a subnet in the order in which they are assigned to nodes.

    A large subnet starts at host number 101. The highest addresses come last because the planner assigns them
    to switches.
    """
    first = int(network.network_address)
    count = network.num_addresses - 1
    begins = _FIRST_ASSIGNED_HOST if count > 2 * _FIRST_ASSIGNED_HOST else 1
    ends = max(begins, count * 3 // 4)
    numbers = chain(range(begins, ends), range(1, begins), range(ends, count))
    return (str(IPv4Address(first + number)) for number in numbers)
