"""The broadcast domains of a switched network."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from ipaddress import ip_address

from _mcast.algorithms import group_by
from _mcast.config.link_rules import Segment, VlanMembership, segment_of
from _mcast.plan.resolve.reachability import breadth_first_search
from _mcast_site.model.devices import Device, Port, RoutedInterface
from _mcast_site.model.port_index import carried_vlans, routed_segment, untagged_vlan

JUMBO = 9000
"""The MTU that hosts use for jumbo frames. A switch's MTU may vary above this size without any effect."""
End = tuple[str, str]
"""A switch, and one of its LAGs or of its ports that are in no LAG."""
Tag = int | None
"""The VLAN tag of a frame, or None for an untagged frame."""


@dataclass(frozen=True, slots=True)
class AttachedPort:
    """An enabled port or LAG, with the platform's defaults applied."""

    switch: str
    port: Port

    @property
    def vlans(self) -> frozenset[int]:
        """The VLANs that the port carries, including the tagged voice VLAN of an access port."""
        return carried_vlans(self.port)

    @property
    def bridge(self) -> str:
        """The port's bridge, if the platform allows several."""
        return self.port.bridge

    @property
    def membership(self) -> VlanMembership:
        """The tagged and untagged VLANs of the port."""
        return VlanMembership(untagged=untagged_vlan(self.port), allows=self.vlans.__contains__)

    def tag(self, vlan: int) -> Tag:
        """Return the tag that frames of a VLAN would have on the port."""
        return None if vlan == untagged_vlan(self.port) else vlan


class Fabric:
    """Finds the segments that are joined by links, assuming that the spanning tree blocks only loops.

    ``attachments`` contains the enabled ports, and ``links`` maps each end of a link to its other end.
    ``known_vlans`` contains the VLANs that any configuration mentions.
    """

    def __init__(
        self,
        devices: Mapping[str, Device],
        attachments: Mapping[End, AttachedPort],
        links: Mapping[End, End],
        known_vlans: frozenset[int],
    ) -> None:
        self.devices, self.attachments, self.links = devices, attachments, links
        self._known_vlans = known_vlans
        attached_ends = (end for end in links if end in attachments)
        self._link_ends = group_by(attached_ends, lambda end: attachments[end].switch)
        self._domains: dict[Segment, frozenset[Segment]] = {}

    def has_vlan(self, switch: str, vlan: int) -> bool:
        """Return whether a VLAN may be active on a switch.

        A configuration that cannot show this, such as that of a VTP client, has every VLAN that any
        configuration mentions. If it declares no VLANs at all, it may have any VLAN.
        """
        device = self.devices[switch]
        if vlan in device.vlans:
            return not device.vlans[vlan].is_down
        exists = device.has_vlan(vlan)
        if exists is not None:
            return exists
        declares_no_vlans = not device.vlans
        return vlan in self._known_vlans or declares_no_vlans

    def segment(self, end: End, tag: Tag) -> Segment | None:
        """Return the segment that a port exchanges frames with, or None if the port drops such frames."""
        attachment = self.attachments.get(end)
        if attachment is None:
            return None
        return self._if_active(segment_of(attachment, tag))

    def interface_segment(self, switch: str, interface: RoutedInterface) -> Segment | None:
        """Return the segment of a VLAN interface, or None if the interface is not in an active VLAN."""
        return self._if_active(routed_segment(switch, self.devices[switch], interface))

    def _if_active(self, segment: Segment | None) -> Segment | None:
        if segment is None or not self.has_vlan(segment.switch, segment.vlan):
            return None
        return segment

    def far_segment(self, end: End, segment: Segment) -> Segment | None:
        """Return the segment that a link joins to ``segment``, or None if the link does not carry it."""
        if end not in self.links or end not in self.attachments:
            return None
        tag = self.attachments[end].tag(segment.vlan)
        if self.segment(end, tag) != segment:
            return None
        return self.segment(self.links[end], tag)

    def domain(self, segment: Segment) -> frozenset[Segment]:
        """Return the segments that form one broadcast domain with a segment."""
        if segment in self._domains:
            return self._domains[segment]
        domain = frozenset(breadth_first_search(segment, self._neighbours))
        for member in domain:
            self._domains[member] = domain
        return domain

    def _neighbours(self, segment: Segment) -> Iterator[Segment]:
        """Yield the segments that one link joins to a segment."""
        for end in self._link_ends.get(segment.switch, ()):
            neighbour = self.far_segment(end, segment)
            if neighbour is not None:
                yield neighbour


def is_enabled(ports: Mapping[str, Port], name: str) -> bool:
    """Return whether a port or LAG is enabled. A LAG needs an enabled member, if its members are known."""
    port = ports.get(name)
    if port is None or port.is_down:
        return False
    if not port.members:
        return True
    disabled_members = [member for member in port.members if member in ports and ports[member].is_down]
    return len(disabled_members) < len(port.members)


def addresses(device: Device) -> dict[str, RoutedInterface]:
    """Map the addresses of a switch's enabled interfaces, without their prefix lengths, to the interfaces.

    An address that is not unique is identified together with its interface, as in "dhcp in VLAN 10". An
    interface without an address is listed as "unnumbered" if it runs IPv6 or borrows an address.
    """
    by_address = {}
    for interface in (*device.management.values(), *device.routed.values()):
        if interface.is_down:
            continue
        configured = [text for text in (*interface.addresses, *interface.ipv6_addresses) if text != "none"]
        if not configured and (interface.has_ipv6 or interface.is_unnumbered):
            configured = ["unnumbered"]
        for address in configured:
            by_address[_address_key(address, interface)] = interface
    return by_address


def _address_key(address: str, interface: RoutedInterface) -> str:
    """Return an address in canonical form, with the scope within which it is unique."""
    host = address.partition("/")[0].lower()
    with suppress(ValueError):  # a keyword such as "dhcp"
        host = str(ip_address(host))
    is_keyword = host.isalpha()
    is_link_local = host.startswith("fe80:")
    if is_keyword or is_link_local:
        if interface.vlan:
            return f"{host} in VLAN {interface.vlan}"
        return f"{host} on {interface.name}"
    if interface.vrf:
        return f"{host} in VRF {interface.vrf}"
    return host
