"""Determine the IPv4 subnet of each interface whose address the scenario file specifies.

An address with a prefix length defines a subnet, and other specified addresses in that range belong to it. If
the interfaces of one node have addresses without prefix lengths in different /24 blocks, each block is taken
to be a subnet. All remaining interfaces share ``network.subnet``.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from ipaddress import IPv4Address, IPv4Interface, IPv4Network

from _mcast.assumptions import AssumptionCode
from ..resolve.names import ErrorCollector
lazy from .numbered_device import NumberedDevice

_INFERRED_PREFIX = 24

WrittenAddress = tuple["NumberedDevice", IPv4Address | None]
"""An interface and its address as written in the scenario file, if the file specifies one."""


def find_subnets(interfaces: Sequence[WrittenAddress], errors: ErrorCollector) -> tuple[IPv4Network, ...]:
    """Return the subnets that the interfaces define, and record an assumption if any were inferred."""
    explicit = dict.fromkeys(
        IPv4Network((device.address, written.network.prefixlen), strict=False)
        for device, written in interfaces
        if isinstance(written, IPv4Interface)
    )
    by_node: dict[str, list[NumberedDevice]] = {}
    for device, written in interfaces:
        if written is not None:
            by_node.setdefault(device.node or device.name, []).append(device)
    inferred: dict[IPv4Network, NumberedDevice] = {}
    for devices in by_node.values():
        if len(devices) > 1 and len({_block(device.address) for device in devices}) > 1:
            for device in devices:
                if longest_match(explicit, device.address) is None:
                    inferred.setdefault(_block(device.address), device)
    if inferred:
        reason = (
            "the addresses of a host with several interfaces have no prefix length, so these subnets are "
            f"assumed: {', '.join(map(str, inferred))}"
        )
        errors.assume((*next(iter(inferred.values())).loc, "address"), AssumptionCode.SUBNET, reason)
    return (*explicit, *inferred)


def with_prefix_length(
    device: NumberedDevice, written: IPv4Address | None, subnets: Iterable[IPv4Network]
) -> NumberedDevice:
    """Return a copy of the interface with ``prefix_length`` set from its address or its subnet.

    The interface is returned unchanged if it belongs to the default subnet, ``network.subnet``.
    """
    if isinstance(written, IPv4Interface):
        return replace(device, prefix_length=written.network.prefixlen)
    subnet = None if written is None else longest_match(subnets, device.address)
    return device if subnet is None else replace(device, prefix_length=subnet.prefixlen)


def longest_match(subnets: Iterable[IPv4Network], address: IPv4Address) -> IPv4Network | None:
    """Return the most specific subnet that contains an address, or None if no subnet contains it."""
    containing = (subnet for subnet in subnets if address in subnet)
    return max(containing, key=lambda subnet: subnet.prefixlen, default=None)


def _block(address: IPv4Address) -> IPv4Network:
    return IPv4Network((address, _INFERRED_PREFIX), strict=False)
