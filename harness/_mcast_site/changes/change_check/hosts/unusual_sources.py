"""Describe the packets that the input gives no reason to expect, so that their loss is not certain.

They concern an interface that no route uses, such as that of a storage network. A packet that arrives there
from another subnet needs an asymmetric path, and so does a packet from its subnet on another interface.
"""

from collections.abc import Iterable, Iterator, Sequence
from ipaddress import IPv4Interface, IPv4Network

from _mcast.net.protocols.firewall.conditions import AnyOf, Field, NameCondition, RangeCondition, exactly
from _mcast.net.protocols.firewall.packet import LOOPBACK
from _mcast.net.protocols.firewall.rules import FirewallRule
from _mcast_site.ingest.draft.hosts.uplinks import ipv4_addresses
from _mcast_site.model.devices import Device

_Match = tuple[NameCondition | RangeCondition, ...]


def unusual_traffic(hosts: Sequence[Device], *, has_cluster: bool) -> dict[int, FirewallRule]:
    """Return a rule that matches these packets, by IP version, given all versions of the hosts.

    In a cluster, the rule also matches the addresses in such a subnet that no host of the input has.
    The result is empty if no host has a route, because the files then do not show where the router is.
    """
    routed = {route.interface for host in hosts for route in (*host.routes, *host.other_routes)}
    if not routed:
        return {}
    addresses: dict[str, set[IPv4Interface]] = {}
    for host in hosts:
        for name, address in ipv4_addresses(host):
            addresses.setdefault(name, set()).add(address)
    options: list[_Match] = []
    for name in sorted(addresses.keys() - routed):
        subnets = {address.network for address in addresses[name]}
        options.append((_arrives_on([name]), _sources(subnets, negated=True)))
        for subnet in sorted(subnets):
            options += _unusual_in_subnet(subnet, addresses, routed, has_cluster=has_cluster)
    return {4: FirewallRule(text="", conditions=(AnyOf(options=tuple(options)),))} if options else {}


def _unusual_in_subnet(
    subnet: IPv4Network, addresses: dict[str, set[IPv4Interface]], routed: set[str], *, has_cluster: bool
) -> Iterator[_Match]:
    """Yield the unusual packets from a subnet, unless a host has a route on an interface in that subnet."""
    names, known = set(), set()
    for name, own in addresses.items():
        for address in own:
            if address.network.overlaps(subnet):
                names.add(name)
                known.add(int(address.ip))
    if not names.isdisjoint(routed):
        return
    # A packet that the host sends has no input interface.
    yield _sources([subnet]), _arrives_on(["", LOOPBACK, *sorted(names)], negated=True)
    if has_cluster:
        yield _sources([subnet]), exactly(Field.SOURCE, *sorted(known), negated=True)


def _arrives_on(names: Iterable[str], *, negated: bool = False) -> NameCondition:
    return NameCondition(field=Field.IN_INTERFACE, names=tuple(names), negated=negated)


def _sources(subnets: Iterable[IPv4Network], *, negated: bool = False) -> RangeCondition:
    ranges = tuple(sorted((int(subnet[0]), int(subnet[-1])) for subnet in subnets))
    return RangeCondition(field=Field.SOURCE, ranges=ranges, negated=negated)
