"""Detects the cluster's VLAN and records the reason for the choice."""

import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Interface

from _mcast_site.model.cabling import Cabling, most_certain
from _mcast_site.model.devices import Device, RoutedInterface
from _mcast_site.model.port_index import member_vlans, untagged_vlan
from _mcast_site.model.port_vlans import DEFAULT_VLAN, access_ports
from _mcast_site.model.vlan_ranges import format_ranges
from ..configs.read import Configuration
from .attachment_points import AttachmentPoint, in_vlan
from .hosts.uplinks import is_in_subnet, uplink
from .interface_ports import InterfaceRequest, find_ports

_CLUSTER_VLAN_NAME = re.compile(
    r"cluster|corosync|heart-?beat|\bha\b|(?<![a-z])ring|pve|ceph|ipmi", re.IGNORECASE
)


@dataclass(frozen=True, slots=True)
class VlanChoice:
    """A VLAN and the reason for choosing it. ``is_guess`` is true if the input does not identify the VLAN."""

    vlan: int | None
    reason: str
    is_guess: bool = False

    def __str__(self) -> str:
        return f"a guess: {self.reason}" if self.is_guess else self.reason


def choose_vlan(
    cabling: Cabling, hosts: Sequence[Configuration], nodes: Mapping[str, str], taken: Collection[int] = ()
) -> VlanChoice:
    """Return the cluster's VLAN.

    ``nodes`` maps node names to addresses. ``taken`` lists the VLANs that are known to belong to the
    cluster's other links.
    """
    devices, of_ports = cabling.devices, set(_vlans_of_ports(cabling, nodes))
    known = vlan_by_address(devices, hosts, nodes, of_ports)
    known = known or _by_ports(of_ports.difference(taken) or of_ports)
    known = known or _by_ports({at.vlan for at in _ports_of_uplinks(cabling, hosts, nodes)}.difference(taken))
    if known is not None:
        return known
    declared = {vlan.number: vlan.name for device in devices.values() for vlan in device.vlans.values()}
    declared = {number: name for number, name in declared.items() if number not in taken} or declared
    ports = _count_ports(cabling, (*declared, DEFAULT_VLAN))
    # A VLAN without ports cannot connect any nodes. Only an excerpt has no ports at all.
    usable = [number for number in declared if ports[number] or not ports.total()]
    called = [number for number in usable if _CLUSTER_VLAN_NAME.search(declared[number])]
    if len(called) > 1:
        return VlanChoice(
            called[0], f"it is the first of {len(called)} VLANs with a suitable name", is_guess=True
        )
    if called:
        return VlanChoice(called[0], f'it is named "{declared[called[0]]}"')
    if guess := _guess_by_untagged_ports(cabling, hosts, nodes, taken):
        return guess
    return _by_port_count(usable, ports) if declared else VlanChoice(None, "no VLAN is declared")


def _guess_by_untagged_ports(
    cabling: Cabling, hosts: Sequence[Configuration], nodes: Mapping[str, str], taken: Collection[int]
) -> VlanChoice | None:
    """Guess the VLAN from the nodes' trunks, from all access ports, or from the nodes' disabled ports."""
    # Without a tag in the hosts' files, the nodes on trunks are in the native VLAN.
    described = {name: address for name, address in nodes.items() if address and uplink(hosts, "", address)}
    places = _ports_of_uplinks(cabling, hosts, described)
    if native := _by_ports({untagged_vlan(cabling.index.port(*at.group)) for at in places}.difference(taken)):
        return replace(native, is_guess=True)
    used = Counter(port.vlan for device in cabling.devices.values() for port in access_ports(device))
    for excluded in (None, *taken):
        del used[excluded]
    if used:
        number, count = used.most_common(1)[0]
        return VlanChoice(number, f"it has the most access ports ({count})", is_guess=True)
    # An excerpt of a configuration may contain only the port that is shut down.
    if shut := _by_ports(set(_vlans_of_ports(cabling, nodes, is_down=True))):
        return replace(shut, is_guess=True)
    return None


def _by_port_count(vlans: Sequence[int], ports: Counter[int]) -> VlanChoice:
    """Guess the VLAN that the most ports carry, for switches on which no port has an explicit access VLAN."""
    # Unconfigured ports are often unused, so the default VLAN ranks below any VLAN that joins two ports.
    joining = [number for number in vlans if number != DEFAULT_VLAN and ports[number] > 1]
    number = max(joining or (*vlans, DEFAULT_VLAN), key=lambda number: ports[number])
    reason = f"{ports[number]} ports carry it" if ports[number] > 1 else "no VLAN has more than one port"
    return VlanChoice(number, reason, is_guess=True)


def _count_ports(cabling: Cabling, vlans: Collection[int]) -> Counter[int]:
    """Count the ports and LAGs of all switches that are members of each VLAN, even if they are shut down."""
    counts: Counter[int] = Counter()
    for switch in cabling.devices:
        for port in cabling.index.ports(switch).values():
            counts.update(member_vlans(port).intersection(vlans))
    return counts


def vlan_by_address(
    devices: Mapping[str, Device],
    hosts: Sequence[Configuration],
    nodes: Mapping[str, str],
    of_ports: Collection[int | None] = (),
) -> VlanChoice | None:
    """Find a link's VLAN from a switch address in the nodes' subnet, or from a node's VLAN tag.

    ``of_ports`` lists the VLANs of the nodes' switch ports.
    """
    routed = [(name, found) for name, device in devices.items() for found in device.routed.values()]
    management = [(name, found) for name, device in devices.items() for found in device.management.values()]
    return (
        _by_subnet(routed, nodes, of_ports)
        or _by_tag(hosts, nodes)
        or _by_subnet(management, nodes, of_ports)
    )


def _by_subnet(
    interfaces: Sequence[tuple[str, RoutedInterface]],
    nodes: Mapping[str, str],
    of_ports: Collection[int | None],
) -> VlanChoice | None:
    """Return the VLAN of the switch interface whose subnet best matches the nodes' addresses.

    Candidates are ranked first by the number of matching nodes and then by prefix length. Remaining ties
    favour a VLAN of the nodes' ports, followed by an enabled interface. The result is a guess if several
    VLANs rank equally.
    """
    ranked: dict[tuple[int, int, bool, bool], dict[int, str]] = {}
    for switch, interface in interfaces:
        for address in interface.addresses:
            count = sum(is_in_subnet(node, address) for node in nodes.values())
            if count and interface.vlan is not None:
                length = IPv4Interface(address).network.prefixlen
                rank = (count, length, interface.vlan in of_ports, not interface.is_down)
                reason = f"{interface.name} on {switch} has the address {address}"
                ranked.setdefault(rank, {}).setdefault(interface.vlan, reason)
    if not ranked:
        return None
    best = ranked[max(ranked)]
    vlan, reason = next(iter(best.items()))
    if len(best) > 1:
        return VlanChoice(
            vlan, f"it is one of the VLANs {format_ranges(best)} that have the nodes' subnet", is_guess=True
        )
    return VlanChoice(vlan, f"{reason}, in the cluster nodes' subnet")


def _by_tag(hosts: Sequence[Configuration], nodes: Mapping[str, str]) -> VlanChoice | None:
    for name, address in nodes.items():
        way = uplink(hosts, "", address) if address else None
        if way is not None and way.vlan is not None:
            return VlanChoice(way.vlan, f"the host configuration of {name} puts {address} in this VLAN")
    return None


def _by_ports(found: set[int | None]) -> VlanChoice | None:
    """Return the VLAN of the nodes' switch ports, provided that all those ports are in the same VLAN."""
    number = next(iter(found)) if len(found) == 1 else None
    return (
        None
        if number is None
        else VlanChoice(number, "the switch ports of the cluster nodes are in this VLAN")
    )


def _ports_of_uplinks(
    cabling: Cabling, hosts: Sequence[Configuration], nodes: Mapping[str, str]
) -> Iterator[AttachmentPoint]:
    """Yield the ports that may lead to the cards below the nodes' cluster addresses."""
    requests = []
    for name, address in nodes.items():
        way = uplink(hosts, "", address) if address else None
        requests.append(InterfaceRequest(names=(name, address), way=way, vlan=None))
    for ports in find_ports(cabling, requests).values():
        for place in most_certain(ports.possible):
            if not place.is_down and cabling.index.port(*place.group).mode != "routed":
                yield place


def _vlans_of_ports(
    cabling: Cabling, nodes: Mapping[str, str], *, is_down: bool = False
) -> Iterator[int | None]:
    for identity in nodes.items():
        for place in most_certain(cabling.candidates(identity)):
            if place.is_down == is_down and cabling.index.port(*place.group).mode != "routed":
                yield in_vlan(cabling, place, None).vlan
