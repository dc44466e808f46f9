"""Evaluate changes to the layer 3 interfaces of a switch.

``Reachability`` covers the addresses in the switch's VLANs. This module covers routed ports and
subinterfaces, address conflicts, and the filters and MTUs of all layer 3 interfaces.
"""

import re
from collections.abc import Collection, Iterator
from ipaddress import IPv4Interface, IPv4Network, IPv6Interface, ip_interface
from itertools import product

from _mcast.net.addresses import try_parse
from _mcast_site.ingest.draft.cluster_networks import parse_ipv4
from _mcast_site.model.devices import STANDARD_MTU, Device, InterfaceKind, RoutedInterface
from _mcast_site.model.names import is_management_port
from _mcast_site.model.port_index import switched_vlan, untagged_vlan
from ..line_diff import EndangeredNeed, FaultyLine, Unverified
from ..losses import ConnectivityLoss, Finding
from .access_lists import stricter_lists
from .change import SwitchChange
from .fabric import JUMBO, is_enabled
from .loss_findings import address_cause
from .port_settings import lost_enabling
from .routes import StaticRoutes, tunnel_sources

_UNATTACHED = re.compile(r"(?:irb|vlan)\.\d")
"""Matches the name of a Junos VLAN interface, which carries no traffic unless a VLAN refers to it."""


def routed_findings(switch: SwitchChange, other_addresses: Collection[str]) -> Iterator[Finding]:
    """Yield the potentially harmful differences of a switch's layer 3 interfaces.

    ``other_addresses`` contains the addresses that all other devices have after the change.
    """
    for address, before in switch.old_addresses.items():
        only_vlan = switch.inventory.only_vlan
        if only_vlan is not None and before.vlan != only_vlan:
            continue
        after = switch.new_addresses.get(address)
        if after is not None and _is_on_same_link(switch, before, after):
            yield from _settings(switch, before, after)
            continue
        is_in_switched_vlan = switched_vlan(switch.old, before) is not None
        gets_attached = after is not None and _UNATTACHED.match(before.name)
        if not (is_in_switched_vlan or gets_attached):
            yield from _removal(switch, address, before)
    yield from _conflicts(switch, other_addresses)
    yield from _stray_virtual_addresses(switch)


def _stray_virtual_addresses(switch: SwitchChange) -> Iterator[Finding]:
    """Report the IPv4 virtual gateways that are newly outside the subnets of their interface."""
    for name, interface in switch.new.routed.items():
        before = switch.old.routed.get(name)
        for address in sorted(_outside_subnets(interface) - (_outside_subnets(before) if before else set())):
            reason = f"the virtual address {address} is outside the subnets of {name} on {switch.name}"
            # A virtual address of EOS can have its own prefix length.
            kind = Unverified if switch.new.platform == "arista-eos" else FaultyLine
            yield kind(
                file=switch.pair.new.coverage.source, line=interface.lines.get("port", 0), reason=reason
            )


def _outside_subnets(interface: RoutedInterface) -> set[str]:
    subnets = [prefix.network for prefix in _prefixes(interface) if prefix.version == 4]
    outside = set()
    for text in interface.virtual_addresses:
        ip = parse_ipv4(text)
        if ip is not None and subnets and not any(ip in subnet for subnet in subnets):
            outside.add(text)
    return outside


def _conflicts(switch: SwitchChange, other_addresses: Collection[str]) -> Iterator[Finding]:
    """Yield the new addresses and subnets that conflict with an address, a subnet or a route in use."""
    routes = StaticRoutes(switch.pair.old)
    for address, after in switch.new_addresses.items():
        before = switch.old_addresses.get(address)
        if before is not None and _prefixes(before) == _prefixes(after):
            continue
        is_taken = before is None and (address in other_addresses or address in switch.old.routing.peers)
        is_duplicate = is_taken and not is_shared_address(after)
        overlaps = any(_overlaps(after, interface) for interface in switch.new_addresses.values())
        diverted_route = _diverted_route(routes, after)

        changes = switch.lines_setting([], [after], ("address",)) or switch.lines_about(after.subject)
        if overlaps or is_duplicate:
            reason = f"the address of {after.name} conflicts with an address or subnet in use"
            for finding in switch.unverified(changes, reason):
                yield EndangeredNeed.instead_of(finding, "choose an unused address and subnet")
        elif diverted_route is not None:
            reason = f"the subnet of {after.name} takes traffic from the route to {diverted_route}"
            yield from switch.unverified(changes, reason)
        elif is_taken and _has_static_address(after):
            reason = f"another device has the address of {after.name}, and is assumed to share it on purpose"
            yield switch.assumption(changes, reason)


def _diverted_route(routes: StaticRoutes, interface: RoutedInterface) -> IPv4Network | None:
    """Return a routed prefix that covers a subnet of an interface, except for the default route."""
    for destination, next_hops in routes.next_hops.items():
        if not next_hops or destination.is_default:
            continue
        prefix = destination.prefix
        for address in _prefixes(interface):
            if address.ip in prefix and prefix.prefixlen <= address.network.prefixlen:
                return prefix
    return None


def is_shared_address(interface: RoutedInterface) -> bool:
    """Return whether other switches may have the address of an interface, as with an anycast gateway."""
    if interface.is_anycast or interface.kind is not InterfaceKind.LINK:
        return True
    return not _has_static_address(interface)


def _has_static_address(interface: RoutedInterface) -> bool:
    """Return whether the address of an interface is numeric, and not a keyword such as "dhcp"."""
    return interface.address[:1].isdigit()


def _is_on_same_link(switch: SwitchChange, before: RoutedInterface, after: RoutedInterface) -> bool:
    """Return whether an address stays on the same working port, with the same tag."""
    if switched_vlan(switch.old, before) is not None:
        return True  # ``Reachability`` evaluates the addresses in switched VLANs.
    # A subinterface is on its parent, and a routed port is its own link.
    old_link = before.parent or before.name
    link = after.parent or after.name
    bridged = switch.new_ports.get(old_link)
    if before.vlan is None and bridged is not None and bridged.bridge == link:
        # The port joins a bridge, which takes over its address.
        is_untagged = untagged_vlan(bridged) == switched_vlan(switch.new, after)
        return is_untagged and is_enabled(switch.new_ports, old_link)
    if link != old_link or before.vlan != after.vlan:
        return False
    old_port, new_port = switch.old_ports.get(link), switch.new_ports.get(link)
    if old_port is None or new_port is None:
        link_interface = switch.new.routed.get(link)
        return link_interface is None or not link_interface.is_down
    is_same_kind = (old_port.mode, old_port.bundling) == (new_port.mode, new_port.bundling)
    return is_same_kind and is_enabled(switch.new_ports, link)


def _removal(switch: SwitchChange, address: str, before: RoutedInterface) -> Iterator[Finding]:
    """Report the lost address of a management port, a loopback interface, a routed port or a subinterface."""
    reason, changes = address_cause(switch, address, before)
    if not changes:  # The cause is in the underlying port, or in the members of the underlying LAG.
        link = before.parent or before.name
        port = switch.old_ports.get(link)
        members = port.members if port else ()
        changes = switch.lines_about(before.parent, *members)

    if is_management_port(before.name):
        if switch.old.monitors_mlag_peer:
            reason = f"{reason}, and the MLAG peers may monitor each other there"
            yield from switch.unverified(changes, reason)
    elif before.kind is InterfaceKind.VIRTUAL and not _disables_vxlan(switch, before):
        affects_cluster = _may_carry_checked_traffic(switch, before)
        for change in changes:
            yield change.routed(affects_cluster=affects_cluster)
    elif not switch.pair.is_removed:  # A removed switch is reported once, and not for each address.
        yield ConnectivityLoss(
            device=switch.name,
            port=before.name,
            vlans=(before.vlan,) if before.vlan else (),
            reason=reason,
            responsible=switch.culprits(changes),
        )


def _may_carry_checked_traffic(switch: SwitchChange, interface: RoutedInterface) -> bool:
    """Return whether the routes that depend on a virtual interface may matter to the checked VLANs."""
    inventory = switch.inventory
    underlay_vrfs = {source.vrf for source in tunnel_sources(switch.pair.old)}
    if interface.vrf and interface.vrf not in underlay_vrfs:
        return inventory.is_routed_without_overlay  # The tunnels do not depend on the VRF of a tenant.
    return inventory.is_routed or inventory.only_vlan is None


def _disables_vxlan(switch: SwitchChange, before: RoutedInterface) -> bool:
    """Return whether a switch keeps its VXLAN tunnels, but no longer has an address to send them from."""
    if before not in tunnel_sources(switch.pair.old):
        return False
    if not switch.new.routing.tunnel_sources:
        return False  # The tunnels are removed too.
    new_sources = tunnel_sources(switch.pair.new)
    return all(source.address == "none" or source.is_down for source in new_sources)


def _settings(switch: SwitchChange, before: RoutedInterface, after: RoutedInterface) -> Iterator[Finding]:
    """Report the changed settings of an interface that keeps its address and its link."""
    if is_management_port(before.name):
        return
    for stricter in stricter_lists(switch, before, after):
        yield from stricter.findings(switch)
    yield from lost_enabling(switch, before, after)
    yield from _changed_mtu(switch, before, after)
    yield from _shrunk_subnets(switch, before, after)


def _changed_mtu(switch: SwitchChange, before: RoutedInterface, after: RoutedInterface) -> Iterator[Finding]:
    """Report an MTU that decreases, or that changes although a routing protocol compares it."""
    old_size, new_size = _mtu(switch.old, before), _mtu(switch.new, after)
    if new_size < min(old_size, JUMBO):
        effect = "decreases"
    elif new_size != old_size and switch.new.routing.protocols & {"ospf", "isis"}:
        effect = "changes, and its OSPF or IS-IS neighbours need the same MTU"
    else:
        return
    changes = switch.lines_setting([before], [after], ("mtu",))
    if not changes:
        changes = switch.lines_about(before.subject, before.parent)
    yield from switch.unverified(changes, f"the MTU of {after.name} {effect}")


def _shrunk_subnets(
    switch: SwitchChange, before: RoutedInterface, after: RoutedInterface
) -> Iterator[Finding]:
    """Report each address of an interface that stays, but gets a longer prefix."""
    new_prefixes = _prefixes(after)
    for old_prefix in _prefixes(before):
        new_lengths = [prefix.network.prefixlen for prefix in new_prefixes if prefix.ip == old_prefix.ip]
        if new_lengths and max(new_lengths) > old_prefix.network.prefixlen:
            changes = switch.lines_setting([before], [after], ("address",))
            reason = f"the subnet of {after.name} shrinks, and hosts may use addresses outside it"
            yield from switch.unverified(changes, reason)


def _mtu(device: Device, interface: RoutedInterface) -> int:
    """Return the MTU for the IP packets of an interface. A subinterface inherits the MTU of its parent."""
    configured_mtu = interface.ip_mtu or interface.mtu
    if configured_mtu:
        return configured_mtu
    parent = device.routed.get(interface.parent) or device.ports.get(interface.parent)
    if parent is not None and parent.mtu:
        return parent.mtu
    return STANDARD_MTU


def _prefixes(interface: RoutedInterface) -> list[IPv4Interface | IPv6Interface]:
    """Return the addresses of an interface with their prefix lengths, except for IPv6 link-local ones."""
    prefixes = []
    for text in (*interface.addresses, *interface.ipv6_addresses):
        address, _, _ = text.partition(" ")
        prefix = try_parse(ip_interface, address)
        if prefix is None:
            continue  # a keyword such as "dhcp"
        is_ipv6_link_local = prefix.version == 6 and prefix.is_link_local
        if not is_ipv6_link_local:
            prefixes.append(prefix)
    return prefixes


def _overlaps(interface: RoutedInterface, other: RoutedInterface) -> bool:
    """Return whether two interfaces of a switch are on different links but have overlapping subnets."""
    is_same_vlan = interface.vlan and interface.vlan == other.vlan
    if interface is other or interface.vrf != other.vrf or is_same_vlan:
        return False
    for side in (interface, other):
        if side.kind is InterfaceKind.VIRTUAL or is_management_port(side.name):
            return False
    for first, second in product(_prefixes(interface), _prefixes(other)):
        # A single address adds no route to a subnet.
        are_subnets = first.network.num_addresses > 1 and second.network.num_addresses > 1
        if are_subnets and (first.ip in second.network or second.ip in first.network):
            return True
    return False
