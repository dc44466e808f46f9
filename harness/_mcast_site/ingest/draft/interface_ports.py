"""Describe the interfaces of a draft to ``place_cards``, and return its result for each interface."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Network

from _mcast_site.model.cabling import Cabling
from _mcast_site.model.cards.placement import Card, CardPorts, End, HostRequest, SubnetPlaces, place_cards
from _mcast_site.model.cards.uplinks import ConfiguredHost
from _mcast_site.model.descriptions import link_labels
from _mcast_site.model.devices import Device
from _mcast_site.model.port_selection import PortRequest, Subnet, SubnetTraffic, physical_links
from .attachment_points import AttachmentPoint, in_vlan
from .hosts.uplinks import Uplink, ipv4_addresses
from .model import NodeCable
from .reimport.earlier_cabling import kept_ports

ANY_SUBNET = IPv4Network("0.0.0.0/0")
"""Stands for a subnet that the input does not show."""


@dataclass(frozen=True, eq=False, slots=True, kw_only=True)
class InterfaceRequest:
    """An interface of a draft that needs switch ports.

    ``names`` holds the name of its host, followed by aliases and addresses. ``vlan`` is None if the ports
    must show it. ``link`` is the number of its corosync link, and ``earlier`` its cables in an earlier draft.
    """

    names: tuple[str, ...]
    way: Uplink | None
    vlan: int | None
    address: str = ""
    subnet: IPv4Network = ANY_SUBNET
    link: int | None = None
    earlier: Sequence[NodeCable] = ()

    @property
    def host(self) -> str:
        """The name of the host, or its address if the name is unknown."""
        return next(filter(None, self.names), "")


@dataclass(frozen=True, slots=True, kw_only=True)
class InterfacePorts:
    """The switch ports of an interface. ``vlan`` is the requested VLAN, or else that of most ports."""

    possible: Sequence[AttachmentPoint] = ()
    selected: Sequence[AttachmentPoint] = ()
    vlan: int | None = None
    is_named: bool = False
    """Whether the evidence names the interface, and not only its host."""
    is_guess: bool = False


def find_ports(
    cabling: Cabling, requests: Sequence[InterfaceRequest], taken: Iterable[End] = ()
) -> dict[InterfaceRequest, InterfacePorts]:
    """Return the ports of some interfaces. The ``taken`` ports belong to other hosts."""
    hosts: dict[str, HostRequest] = {}
    uplinks: dict[InterfaceRequest, PortRequest] = {}
    for name in dict.fromkeys(request.host for request in requests):
        hosts[name], own_uplinks = _describe_host(cabling, [each for each in requests if each.host == name])
        uplinks |= own_uplinks

    kept, unavailable = {}, set(taken)
    cabled: dict[Card, End] = {}
    for request, uplink in uplinks.items():
        found = uplink.plausible_ports(hosts[request.host].candidates) if request.earlier else []
        if ports := kept_ports(request.earlier, found, node=request.host, cabling=cabling, vlan=request.vlan):
            plausible = uplink.plausible_ports(ports) or ports
            kept[request] = [port for port in ports if port in plausible]
            unavailable.update(link.end for link in physical_links(ports))
            for card in uplink.card_names:
                cabled[Card(request.host, card)] = ports[0].switch, ports[0].name

    subnets = SubnetPlaces(routed_places(cabling.devices))
    subnets.places |= {request.subnet: ("", request.vlan) for request in requests if request.vlan}
    placements = place_cards(cabling.index, list(hosts.values()), subnets, cabled=cabled, taken=unavailable)
    result = {}
    for request, uplink in uplinks.items():
        vlan = subnets.vlan_of(SubnetTraffic(0, request.subnet))
        if request in kept:
            result[request] = InterfacePorts(possible=kept[request], selected=kept[request], vlan=vlan)
        else:
            cards = [placements[Card(request.host, card)] for card in _member_order(request.way, uplink)]
            result[request] = replace(_interface_ports(cabling, cards, request.vlan), vlan=vlan)
    return result


def routed_places(devices: Mapping[str, Device]) -> dict[Subnet, tuple[str, int]]:
    """Return the switch and the VLAN of each subnet in which a VLAN interface has an address."""
    places: dict[Subnet, tuple[str, int]] = {}
    for name, device in devices.items():
        for interface, address in ipv4_addresses(device):
            routed = device.routed.get(interface) or device.management.get(interface)
            if routed is not None and routed.vlan and not routed.parent:
                places.setdefault(address.network, (name, routed.vlan))
    return places


def _describe_host(
    cabling: Cabling, requests: Sequence[InterfaceRequest]
) -> tuple[HostRequest, dict[InterfaceRequest, PortRequest]]:
    """Return the request of one host, and the uplink below each of its interfaces."""
    names = dict.fromkeys(name for request in requests for name in (*request.names, request.address))
    candidates = cabling.candidates(list(names))
    host = HostRequest(name=requests[0].host, candidates=candidates, uplinks=())
    if way := next((request.way for request in requests if request.way), None):
        host = ConfiguredHost(name=host.name, device=way.host.device).request_ports(candidates, {})

    uplinks, uplink_names = {uplink.name: uplink for uplink in host.uplinks}, {}
    for request in requests:
        way = request.way
        # The layers of a draft can end above the card, and the files may lack the interface.
        below = (each for each in host.uplinks if way is not None and way.port in each.names)
        uplink = next(below, PortRequest(name=f"link{request.link}"))
        uplink = uplinks.get(uplink.name, uplink)
        tag = (way.vlan or 0) if way is not None and (way.address or way.vlan) else None
        labels = () if request.link is None else link_labels(request.link)
        uplinks[uplink.name] = replace(
            uplink,
            names=uplink.names.union([request.address], labels),
            traffic=(SubnetTraffic(tag, request.subnet), *uplink.traffic),
        )
        uplink_names[request] = uplink.name
    host = HostRequest.of_uplinks(host.name, candidates, uplinks.values(), host.cards)
    uplinks = {uplink.name: uplink for uplink in host.uplinks}
    return host, {request: uplinks[name] for request, name in uplink_names.items()}


def _member_order(way: Uplink | None, uplink: PortRequest) -> Sequence[str]:
    """Return the cards of an uplink in the order in which a scenario lists the links of its bond."""
    members = way.bond.members if way is not None and way.bond is not None else []
    return [card for card in members if card in uplink.cards] or uplink.card_names


def _interface_ports(cabling: Cabling, cards: Sequence[CardPorts], vlan: int | None) -> InterfacePorts:
    """Combine the ports of the cards below an interface."""
    possible = [port for port in cards[0].host.candidates if any(port in card.possible for card in cards)]
    groups = list(dict.fromkeys(link.candidate.group for card in cards for link in card.preferred))
    selected = sorted(
        (port for port in possible if port.group in groups), key=lambda port: groups.index(port.group)
    )
    return InterfacePorts(
        possible=[in_vlan(cabling, port, vlan) for port in possible],
        selected=[in_vlan(cabling, port, vlan) for port in selected],
        is_named=any(card.is_named for card in cards),
        is_guess=any(card.is_guess for card in cards),
    )
