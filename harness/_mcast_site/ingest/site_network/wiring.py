"""Keep the cables of each version of a site: those of the network cards, and the links between the switches.

A card for which ``place_cards`` finds no port gets a *matching port*, which accepts the card's tags, bond and
MTU. That port is in the VLAN of the other hosts in the card's subnet, or else on a stand-in switch.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Interface, IPv6Interface

from _mcast.net.wire.membership import Address
from _mcast_site.model.cabling import Cabling, Candidate
from _mcast_site.model.cards.placement import (
    Card,
    CardPorts,
    HostRequest,
    PortEvidence,
    SubnetPlaces,
    place_cards,
)
from _mcast_site.model.cards.uplinks import HOST_LACP, tagged_addresses
from _mcast_site.model.devices import Port
from _mcast_site.model.names import match_device_name
from _mcast_site.model.neighbours import DiscoveredNeighbour, discover_links
from _mcast_site.model.port_index import member_vlans, untagged_vlan
from _mcast_site.model.port_selection import PortRequest, Subnet, SubnetTraffic
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from _mcast_site.model.vlan_ranges import MAX_VLAN_ID
from ..draft.cables import SwitchCables, mlag_peers
from ..draft.cluster_networks import parse_ipv4
from ..draft.interface_ports import routed_places
from ..draft.vlan import choose_vlan, vlan_by_address
from .hosts import Bundling, Host, PhysicalUplink
from .switches import SiteSwitch, index_ports

__all__ = ["HOST_LACP", "Card", "Subnet", "tagged_addresses"]

STAND_IN = "stand-in"
"""The name of the switch that connects the cards of a subnet in which no port is known."""
InterfaceAddress = IPv4Interface | IPv6Interface
_TaggedAddress = tuple[int, InterfaceAddress]


@dataclass(frozen=True, slots=True, kw_only=True)
class Cable:
    """The far end of a card's cable.

    Without ``port``, it is a matching port whose native VLAN is ``vlan``. With ``follows_host``, that
    port is reconfigured to tag this VLAN whenever the host does.
    """

    switch: str
    port: str = ""
    vlan: int = DEFAULT_VLAN
    is_guess: bool = False
    follows_host: bool = False

    @property
    def is_known(self) -> bool:
        """Whether the cable leads to a named port, and is not a guess."""
        return bool(self.port) and not self.is_guess


@dataclass(frozen=True, slots=True)
class SwitchLink:
    """A cable between two switches. The port of an end is empty if it is unknown."""

    ends: tuple[tuple[str, str], ...]
    is_guess: bool = False

    @property
    def switches(self) -> frozenset[str]:
        """The switches at the two ends."""
        return frozenset(switch for switch, _ in self.ends)


def lag_bundling(port: Port) -> Bundling:
    """Return the link aggregation that a switch port or LAG requires."""
    if not port.members:
        return Bundling.NONE
    return Bundling.STATIC if port.lacp == "off" else Bundling.LACP


class SiteWiring:
    """The cables of one version of a site. The cables of ``earlier`` stay unless this version moves them.

    ``assumed`` replaces the guesses for some cards. A cable to the stand-in switch stands for a port on a
    switch that is not in the input. None stands for a matching port, unless a described port would then
    remain unassigned.
    """

    def __init__(
        self,
        switches: Mapping[str, SiteSwitch],
        neighbours: Sequence[DiscoveredNeighbour],
        nodes: Mapping[str, str],
        earlier: SiteWiring | None,
        assumed: Mapping[Card, Cable | None] | None = None,
    ) -> None:
        devices = {name: switch.device for name, switch in switches.items()}
        self._switches, self._nodes = switches, nodes
        self.cabling = Cabling(devices, discover_links(devices, neighbours, nodes), index_ports(switches))
        self._earlier = earlier
        self._sightings = {(seen.name, seen.port) for seen in neighbours}
        self.cables: dict[Card, Cable] = dict(earlier.cables) if earlier else {}
        self._assumed = assumed or {}
        for card, cable in self._assumed.items():
            if cable is not None and cable.port:
                self.cables.setdefault(card, cable)
        self._feeders: set[str] = set(earlier._feeders) if earlier else set()
        """The switches that have a subnet in common with the stand-in switch, and so a link to it."""
        self.mlag_peers: dict[str, str] = (earlier.mlag_peers if earlier else {}) | mlag_peers(self.cabling)
        self._places: dict[Subnet, tuple[str, int]] = dict(earlier._places) if earlier else {}
        """The switch and the VLAN of each subnet."""
        self._stand_ins: dict[Card, tuple[PhysicalUplink, int]] = dict(earlier._stand_ins) if earlier else {}
        for subnet, place in routed_places(devices).items():
            self._places.setdefault(subnet, place)

    def connect(
        self, hosts: Sequence[Host], labels: Mapping[Address, Sequence[str]], links: Sequence[_TaggedAddress]
    ) -> None:
        """Find the ports of the cards that the input describes.

        ``labels`` holds the words, such as "ring1", by which a description may refer to an address. ``links``
        holds one node's VLAN tag and address on each link of the cluster, and is empty for a mesh.
        """
        requests = []
        for host in hosts:
            candidates = self._candidates([host.name, *(str(own.value.ip) for own in host.addresses)])
            requests.append(host.request_ports(candidates, labels))
        peers = sorted(self._nodes.keys() - {host.name for host in hosts})
        requests += (
            HostRequest(name=name, candidates=self._candidates([name]), uplinks=()) for name in peers
        )
        subnets = SubnetPlaces(self._places)
        if links:
            self._guess_cluster_vlan(requests, subnets, *links[0], is_only_link=len(links) == 1)
        for card, ports in self._place(requests, subnets).items():
            # A card that serves only guests gets a cable only if the evidence names it.
            is_needed = ports.uplink.traffic or (ports.evidence is PortEvidence.CARD and not ports.is_guess)
            if ports.preferred and is_needed:
                (link,) = ports.preferred
                self.cables[card] = Cable(
                    switch=link.candidate.switch, port=link.port, is_guess=ports.is_guess
                )

    def _place(self, hosts: Sequence[HostRequest], subnets: SubnetPlaces) -> dict[Card, CardPorts]:
        cabled = dict.fromkeys(self._stand_ins, ("", ""))
        cabled |= {card: (cable.switch, cable.port) for card, cable in self._assumed.items() if cable}
        cabled |= {card: (cable.switch, cable.port) for card, cable in self.cables.items()}
        return place_cards(self.cabling.index, hosts, subnets, cabled=cabled, optional=self._assumed)

    def connect_remaining(self, hosts: Sequence[Host]) -> None:
        """Give a matching port to each card that has no cable."""
        for host in sorted(hosts, key=self._lacks_ring_address):
            for uplink in host.uplinks.values():
                addresses = list(tagged_addresses(host, uplink))
                if self._has_mistyped_address(host, hosts):
                    # The node's only address is mistyped, but its cable leads to the other nodes.
                    addresses = [(tag, IPv4Interface(self._nodes[host.name])) for tag, _ in addresses]
                for card in self._loose_cards(host, uplink):
                    self._connect_unknown(card, addresses)

    def _connect_unknown(self, card: Card, addresses: Sequence[_TaggedAddress]) -> None:
        """Give a card a matching port, which is on the stand-in switch if the card's switch is missing."""
        cable, assumed = self._matching_port(addresses), self._assumed.get(card)
        if assumed is not None:
            if cable.switch != STAND_IN:
                self._feeders.add(cable.switch)
            cable = replace(assumed, vlan=cable.vlan)
        self.cables[card] = cable

    def _has_mistyped_address(self, host: Host, hosts: Sequence[Host]) -> bool:
        """Return whether a node's only address is neither its ring address nor in a subnet of its peers."""
        if not self._lacks_ring_address(host) or len(host.addresses) != 1:
            return False
        subnet = host.addresses[0].value.network
        for peer in hosts:
            is_in_subnet = any(own.value.network == subnet for own in peer.addresses)
            if is_in_subnet and peer.name in self._nodes and not self._lacks_ring_address(peer):
                return False
        return True

    def _lacks_ring_address(self, host: Host) -> bool:
        address = parse_ipv4(self._nodes.get(host.name, ""))
        return address is not None and host.find(address) is None

    def connect_stand_in(
        self,
        names: Sequence[str],
        addresses: Mapping[str, InterfaceAddress],
        labels: Mapping[Address, Sequence[str]],
    ) -> dict[PhysicalUplink, list[_TaggedAddress]]:
        """Connect a host without files, and return its uplinks with their VLAN tags and addresses.

        ``names`` holds the host's name and its aliases. ``addresses`` is keyed by the name of a card, which
        keeps its port and its tag in later versions.
        """
        candidates = self._candidates([*names, *(str(address.ip) for address in addresses.values())])
        uplinks: dict[PhysicalUplink, list[_TaggedAddress]] = {}
        if self._has_moved(names[0]):
            self.cables = {card: cable for card, cable in self.cables.items() if card.host != names[0]}
            self._stand_ins = {
                card: found for card, found in self._stand_ins.items() if card.host != names[0]
            }
        requests = {}
        for name, address in addresses.items():
            words = frozenset([str(address.ip), *labels.get(address.ip, ())])
            requests[name] = PortRequest(
                name=name, names=words, traffic=(SubnetTraffic(None, address.network),)
            )
        host = HostRequest.of_uplinks(names[0], candidates, requests.values())
        # A trunk does not show the VLAN of a host without files, so nothing is learned here.
        placements = self._place([host], SubnetPlaces(dict(self._places)))
        for name, address in addresses.items():
            card = Card(names[0], name)
            if card not in self._stand_ins and card in self._assumed:
                self._connect_assumed_stand_in(card, address)
            elif card not in self._stand_ins:
                self._stand_ins[card] = self._stand_in_uplink(card, address, placements[card], uplinks)
            uplink, tag = self._stand_ins[card]
            uplinks.setdefault(uplink, []).append((tag, address))
        return uplinks

    def switch_links(self) -> tuple[SwitchLink, ...]:
        """Return the cables between the switches. Call this after all hosts have been connected."""
        taken = {(cable.switch, cable.port) for cable in self.cables.values()}
        paired = SwitchCables(self.cabling, None, (), taken)
        links = [SwitchLink(cable.ends) for cable in paired.cables]
        links += (SwitchLink(link.ends, is_guess=True) for link in paired.links() if not link.why)
        for switch in sorted(self._feeders):
            links.append(SwitchLink(((switch, ""), (STAND_IN, "")), is_guess=True))
        if self._earlier is None:
            return tuple(links)
        # A cable stays in place when its description is removed.
        kept = self._earlier.switch_links()
        used = {end for link in kept for end in link.ends if end[1]}
        pairs = {link.switches for link in kept}
        for link in links:
            has_ports = all(port for _, port in link.ends)
            if used.isdisjoint(link.ends) and (has_ports or link.switches not in pairs):
                kept += (link,)
        return kept

    def has_ports(self, host: str) -> bool:
        """Return whether any switch port is known to lead to a host."""
        return bool(self.cabling.candidates([host]))

    def place_of(self, subnet: Subnet) -> tuple[str, int] | None:
        """Return the switch and the VLAN of a subnet, or None if they are unknown."""
        return self._places.get(subnet)

    def subnet_of(self, address: Address) -> Subnet | None:
        """Return the known subnet that contains an address, or None."""
        return next((subnet for subnet in self._places if address in subnet), None)

    # --- hosts with files -----------------------------------------------------------------------------------

    def _candidates(self, names: Sequence[str]) -> list[Candidate]:
        """Return the ports and LAGs that may lead to a host, if the configurations define their links."""
        found = self.cabling.candidates(names)
        return [each for each in found if each.port is not None or (each.lag and each.lag.members)]

    def _guess_cluster_vlan(
        self,
        hosts: Sequence[HostRequest],
        subnets: SubnetPlaces,
        tag: int,
        address: InterfaceAddress,
        *,
        is_only_link: bool,
    ) -> None:
        """Place the subnet of the first link by the rules with which the importer selects the VLAN.

        The evidence is a switch address or the node's ``tag``. The nodes' ports and the names of the VLANs
        count only if they cannot refer to another link.
        """
        subnet = address.network
        if subnet in self._places:
            return
        choice = vlan_by_address(self.cabling.devices, (), {"": str(address.ip)})
        if choice is None and not tag and is_only_link:
            shown = SubnetPlaces(dict(self._places))
            taken = {vlan for _, vlan in self._places.values()}
            for ports in self._place(hosts, shown).values():
                others = [traffic for traffic in ports.uplink.traffic if traffic.subnet != subnet]
                if others and ports.evidence is PortEvidence.CARD:
                    taken.update(filter(None, map(shown.vlan_of, others)))
            choice = choose_vlan(self.cabling, (), self._nodes, taken)
            if choice.is_guess or choice.vlan in taken:
                return
        vlan = tag if choice is None else choice.vlan or DEFAULT_VLAN

        def unlikeliness(switch: SiteSwitch) -> tuple[int, bool]:
            # Among equals, a switch that declares the VLAN is preferred to one that may have learned it.
            access_ports = sum(port.mode == "access" and port.vlan == vlan for port in switch.ports.values())
            return -access_ports, vlan not in switch.device.vlans

        for switch in sorted(self._switches.values(), key=unlikeliness):
            if vlan and switch.has_vlan(vlan):
                self._places[subnet] = switch.name, vlan
                subnets.tentative.add(subnet)
                return

    def _loose_cards(self, host: Host, uplink: PhysicalUplink) -> list[Card]:
        return [card for name in uplink.cards if (card := Card(host.name, name)) not in self.cables]

    def _group(self, candidate: Candidate) -> Port:
        return self._switches[candidate.switch].group(candidate.name)

    def _matching_port(self, addresses: Sequence[_TaggedAddress]) -> Cable:
        """Return a port that puts some tagged or untagged addresses next to the others in their subnets."""
        if not addresses:  # The card only carries the queries of a bridge.
            return Cable(switch=STAND_IN, is_guess=True)
        for tag, address in addresses:
            # An address with a wrong prefix length is still in the VLAN of its neighbours.
            for subnet, place in list(self._places.items()):
                if not tag and subnet.version == address.version and subnet.overlaps(address.network):
                    self._places.setdefault(address.network, place)
        ranked = sorted(addresses, key=lambda entry: (entry[1].network not in self._places, entry[0]))
        switch = self._places.get(ranked[0][1].network, (STAND_IN, 0))[0]
        native = DEFAULT_VLAN
        for tag, address in ranked:
            used = {vlan for _, vlan in self._places.values()} | {tag for tag, _ in addresses}
            spare = next(vlan for vlan in range(MAX_VLAN_ID, 0, -1) if vlan not in used)
            is_alias = not tag and native != DEFAULT_VLAN
            _, vlan = self._places.setdefault(
                address.network, (switch, tag or (native if is_alias else spare))
            )
            if not tag and not is_alias:
                native = vlan
        return Cable(switch=switch, vlan=native, is_guess=True)

    # --- stand-ins ------------------------------------------------------------------------------------------

    def _has_moved(self, host: str) -> bool:
        """Return whether a neighbour table of this version no longer shows a host on its earlier port."""
        lost = self._earlier._sightings - self._sightings if self._earlier else set()
        return any(match_device_name(name, [host]) for name, _ in lost)

    def _connect_assumed_stand_in(self, card: Card, address: InterfaceAddress) -> None:
        """Connect a single card without a tag to the port that is assumed for it."""
        cable = self.cables.get(card)
        if cable is None:
            self._connect_unknown(card, [(0, address)])
        else:
            vlan = untagged_vlan(self._switches[cable.switch].group(cable.port))
            self._places.setdefault(address.network, (cable.switch, vlan or DEFAULT_VLAN))
        self._stand_ins[card] = PhysicalUplink(name=card.name, cards=(card.name,)), 0

    def _stand_in_uplink(
        self, card: Card, address: InterfaceAddress, ports: CardPorts, existing: Iterable[PhysicalUplink]
    ) -> tuple[PhysicalUplink, int]:
        """Return the uplink and the tag that suit the selected ports, or a trunk that the host has."""
        _, vlan = self._places.get(address.network, ("", None))
        members = ports.preferred
        is_fitting = any(vlan in member_vlans(self._group(link.candidate)) for link in members)
        for uplink in existing:
            cable = self.cables[Card(card.host, uplink.cards[0])]
            port = self._switches[cable.switch].group(cable.port) if cable.port else Port(name="")
            if vlan and not is_fitting and port.mode == "trunk" and vlan in member_vlans(port):
                return uplink, 0 if vlan == untagged_vlan(port) else vlan
        if not members:
            self.cables[card] = self._matching_port([(0, address)])
            return PhysicalUplink(name=card.name, cards=(card.name,)), 0
        switch, port = self._switches[members[0].candidate.switch], self._group(members[0].candidate)
        is_guess = ports.is_guess
        if vlan is None and port.mode == "trunk":
            carried = member_vlans(port) & switch.device.vlans.keys()
            vlan, is_guess = min(carried - {DEFAULT_VLAN}, default=untagged_vlan(port)), True
        names = [card.name]
        if members[0].candidate.lag is not None:
            names = [f"{card.name}m{number}" for number in range(len(members))]
        for name, link in zip(names, members, strict=True):
            self.cables[Card(card.host, name)] = Cable(
                switch=link.candidate.switch, port=link.port, is_guess=is_guess
            )
        tag = vlan if vlan and port.mode == "trunk" and vlan != untagged_vlan(port) else 0
        self._places.setdefault(address.network, (switch.name, tag or untagged_vlan(port) or DEFAULT_VLAN))
        return PhysicalUplink(name=card.name, cards=tuple(names), bundling=lag_bundling(port)), tag


def reachable_vlans(
    hosts: Iterable[Host],
    switches: Mapping[str, SiteSwitch],
    cables: Collection[Cable],
    links: Sequence[SwitchLink],
) -> set[int]:
    """Return the tags of the hosts, and the untagged VLANs of all connected ports."""
    vlans = {DEFAULT_VLAN, *(cable.vlan for cable in cables)}
    for host in hosts:
        for paths in host.exits.values():
            vlans.update(path.tags[0] for path in paths if path.tags)
    ends = [(cable.switch, cable.port) for cable in cables]
    for link in links:
        ends += link.ends
    for switch, name in ends:
        if name and switch in switches:
            port = switches[switch].group(name)
            vlans.add(untagged_vlan(port) or DEFAULT_VLAN)
    return vlans
