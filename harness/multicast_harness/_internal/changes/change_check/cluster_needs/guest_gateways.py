"""Find the switch addresses that the guests of a broadcast domain may use as their gateway."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass, field

from multicast_harness._internal.changes.needs.state import SiteState, parse_address
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.site.link_rules import Segment
from multicast_harness._internal.site.port_index import routed_segment


@dataclass(frozen=True, slots=True)
class DomainAddresses:
    """The ``active`` switch addresses in a broadcast domain.

    ``virtual`` holds the anycast and virtual addresses among them. ``routing`` holds the addresses of the
    switches that have another interface to route to.
    """

    active: set[Address] = field(default_factory=set)
    virtual: set[Address] = field(default_factory=set)
    routing: set[Address] = field(default_factory=set)

    @property
    def gateways(self) -> set[Address]:
        """The likely gateways. Hosts use a virtual address rather than the address of a single router."""
        return self.virtual or self.routing


def domain_addresses(state: SiteState, segments: Collection[Segment]) -> DomainAddresses:
    """Return the addresses of the enabled VLAN interfaces that some segments reach."""
    domain = state.switching.domain(segments)
    found = DomainAddresses()
    for name, switch in state.switches.items():
        interfaces = switch.device.routed.values()
        for interface in interfaces:
            if routed_segment(name, switch.device, interface) not in domain:
                continue
            own = _parse((*interface.addresses, *interface.ipv6_addresses))
            virtual = _parse(interface.virtual_addresses)
            found.active.update(own, virtual)
            found.virtual.update(own if interface.is_anycast else virtual)
            others = [other for other in interfaces if other is not interface and not other.is_down]
            if any(other.address != "none" or other.has_ipv6 for other in others):
                found.routing.update(own)
    return found


def _parse(texts: Iterable[str]) -> set[Address]:
    """Parse addresses with optional prefix lengths, and skip keywords such as ``dhcp``."""
    addresses = (parse_address(text.partition("/")[0]) for text in texts)
    return {address for address in addresses if address is not None}
