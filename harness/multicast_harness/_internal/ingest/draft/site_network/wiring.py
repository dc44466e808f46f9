"""Determine the switch port of each network card, and the links between the switches.

A card whose port is unknown gets a *matching port*, which accepts the card's tags, bond and MTU. That port is
in the VLAN of the other hosts in the card's subnet, or else on a stand-in switch.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Interface, IPv4Network, IPv6Interface, IPv6Network
from typing import NamedTuple

from multicast_harness._internal.ingest.draft.cables import SwitchCables, mlag_peers
from multicast_harness._internal.ingest.draft.hosts.uplinks import ipv4_addresses
from multicast_harness._internal.ingest.draft.site_network.hosts import Bundling, Host, Uplink
from multicast_harness._internal.ingest.draft.site_network.switches import Switch
from multicast_harness._internal.ingest.draft.vlan import choose_vlan, vlan_by_address
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.site.cabling import Cabling, Candidate, for_interface
from multicast_harness._internal.site.descriptions import Certainty, contains_name
from multicast_harness._internal.site.devices import Port
from multicast_harness._internal.site.names import match_device_name
from multicast_harness._internal.site.neighbours import Neighbour, discover_links
from multicast_harness._internal.site.port_index import member_vlans, untagged_vlan
from multicast_harness._internal.site.port_vlans import DEFAULT_VLAN
from multicast_harness._internal.site.vlan_ranges import MAX_VLAN_ID

STAND_IN = "stand-in"
"""The name of the switch that connects the cards of a subnet in which no port is known."""
Subnet = IPv4Network | IPv6Network
_Interface = IPv4Interface | IPv6Interface


class Card(NamedTuple):
    """A network card of a host."""

    host: str
    name: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Cable:
    """The far end of a card's cable.

    Without ``port``, it is a matching port whose native VLAN is ``vlan``.
    """

    switch: str
    port: str = ""
    vlan: int = DEFAULT_VLAN
    is_guess: bool = False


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


class Wiring:
    """The cables of one version of a site. The cables of ``earlier`` stay unless this version moves them."""

    def __init__(
        self,
        switches: Mapping[str, Switch],
        neighbours: Sequence[Neighbour],
        nodes: Mapping[str, str],
        earlier: Wiring | None,
    ) -> None:
        devices = {name: switch.device for name, switch in switches.items()}
        self._switches = switches
        self._cabling = Cabling(devices, discover_links(devices, neighbours, nodes))
        self._earlier = earlier
        self._sightings = {(seen.name, seen.port) for seen in neighbours}
        self.cables: dict[Card, Cable] = dict(earlier.cables) if earlier else {}
        self.mlag_peers: dict[str, str] = (earlier.mlag_peers if earlier else {}) | mlag_peers(self._cabling)
        self._places: dict[Subnet, tuple[str, int]] = dict(earlier._places) if earlier else {}
        """The switch and the VLAN of each subnet."""
        self._tentative: set[Subnet] = set()
        """The subnets whose place changes if most of their ports turn out to be in another VLAN."""
        self._stand_ins: dict[Card, tuple[Uplink, int]] = dict(earlier._stand_ins) if earlier else {}
        for name, device in devices.items():
            for interface, address in ipv4_addresses(device):
                routed = device.routed.get(interface) or device.management.get(interface)
                if routed is not None and routed.vlan and not routed.parent:
                    self._places.setdefault(address.network, (name, routed.vlan))

    def guess_cluster_vlan(self, address: _Interface, tag: int) -> None:
        """Place the subnet of a node's first link by the rules with which the importer selects the VLAN.

        The evidence is a switch address, the node's ``tag``, or the name of a VLAN. Call this before
        ``connect``, where the ports of the hosts take precedence.
        """
        subnet, vlan = address.network, tag
        if subnet in self._places:
            return
        choice = vlan_by_address(self._cabling.devices, (), {"": str(address.ip)})
        if choice is not None or not tag:
            taken = {number for _, number in self._places.values()} if choice is None else set()
            choice = choice or choose_vlan(self._cabling, (), {}, taken)
            if choice.is_guess or choice.vlan in taken:
                return
            vlan = choice.vlan or DEFAULT_VLAN

        def unlikeliness(switch: Switch) -> tuple[int, bool]:
            # Among equals, a switch that declares the VLAN is preferred to one that may have learned it.
            access_ports = sum(port.mode == "access" and port.vlan == vlan for port in switch.ports.values())
            return -access_ports, vlan not in switch.device.vlans

        for switch in sorted(self._switches.values(), key=unlikeliness):
            if switch.has_vlan(vlan):
                self._places[subnet] = switch.name, vlan
                self._tentative.add(subnet)
                return

    def connect(self, hosts: Sequence[Host], labels: Mapping[Address, Sequence[str]]) -> None:
        """Find the ports of the cards that the input describes.

        ``labels`` holds the words, such as "ring1", by which a description may refer to an address.
        """
        candidates = {host.name: self._candidates(host.name, host) for host in hosts}
        for host in hosts:
            self._connect_named_cards(host, candidates[host.name])
        self._learn_places(hosts)
        for needs_name in (True, False):
            for host in hosts:
                # An uplink whose VLAN is known selects its ports first.
                placed = [uplink for uplink in host.uplinks.values() if self._has_place(host, uplink)]
                for uplink in dict.fromkeys((*placed, *host.uplinks.values())):
                    self._connect_uplink(host, uplink, candidates[host.name], labels, needs_name=needs_name)
                self._learn_places(hosts)

    def connect_remaining(self, hosts: Sequence[Host]) -> None:
        """Give a matching port to each card that has no cable."""
        for host in hosts:
            for uplink in host.uplinks.values():
                for card in self._loose_cards(host, uplink):
                    self.cables[card] = self._matching_port(list(_tagged_addresses(host, uplink)))

    def connect_stand_in(
        self,
        names: Sequence[str],
        addresses: Mapping[str, _Interface],
        labels: Mapping[Address, Sequence[str]],
    ) -> dict[Uplink, list[tuple[int, _Interface]]]:
        """Connect a host without files, and return its uplinks with their VLAN tags and addresses.

        ``names`` holds the host's name and its aliases. ``addresses`` is keyed by the name of a card, which
        keeps its port and its tag in later versions.
        """
        candidates = self._physical(
            self._cabling.candidates([*names, *(str(a.ip) for a in addresses.values())])
        )
        uplinks: dict[Uplink, list[tuple[int, _Interface]]] = {}
        if self._has_moved(names[0]):
            self.cables = {card: cable for card, cable in self.cables.items() if card.host != names[0]}
            self._stand_ins = {
                card: found for card, found in self._stand_ins.items() if card.host != names[0]
            }
        for name, address in addresses.items():
            card = Card(names[0], name)
            if card not in self._stand_ins:
                own = [str(address.ip), *labels.get(address.ip, ())]
                others = {word for other in addresses.values() for word in labels.get(other.ip, ())}
                free = for_interface(self._free(candidates), own, others.difference(own))
                self._stand_ins[card] = self._stand_in_uplink(card, address, free, uplinks)
            uplink, tag = self._stand_ins[card]
            uplinks.setdefault(uplink, []).append((tag, address))
        return uplinks

    def switch_links(self) -> tuple[SwitchLink, ...]:
        """Return the cables between the switches. Call this after all hosts have been connected."""
        taken = {(cable.switch, cable.port) for cable in self.cables.values()}
        paired = SwitchCables(self._cabling, None, (), taken)
        links = [SwitchLink(cable.ends) for cable in paired.cables]
        links += (SwitchLink(link.ends, is_guess=True) for link in paired.links() if not link.why)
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
        return bool(self._cabling.candidates([host]))

    def place_of(self, subnet: Subnet) -> tuple[str, int] | None:
        """Return the switch and the VLAN of a subnet, or None if they are unknown."""
        return self._places.get(subnet)

    def subnet_of(self, address: Address) -> Subnet | None:
        """Return the known subnet that contains an address, or None."""
        return next((subnet for subnet in self._places if address in subnet), None)

    # --- hosts with files -----------------------------------------------------------------------------------

    def _candidates(self, name: str, host: Host) -> list[Candidate]:
        return self._physical(
            self._cabling.candidates([name, *(str(own.value.ip) for own in host.addresses)])
        )

    def _physical(self, candidates: Sequence[Candidate]) -> list[Candidate]:
        """Replace each LAG with its members, and omit doubtful ports if there are better ones."""
        reliable = [found for found in candidates if found.certainty > Certainty.DOUBTFUL] or candidates
        ports: dict[tuple[str, str], Candidate] = {}
        for found in sorted(reliable, key=lambda found: found.port is None):
            names = found.lag.members if found.port is None and found.lag is not None else [found.name]
            for name in filter(None, names):
                port = self._switches[found.switch].port(name)
                ports.setdefault((found.switch, name), replace(found, port=port))
        return list(ports.values())

    def _connect_named_cards(self, host: Host, candidates: Sequence[Candidate]) -> None:
        """Connect each card that the evidence for exactly one port names."""
        cards = [name for name, found in host.tracer.interfaces.items() if not found.kind]
        for name in cards:
            named = [found for found in candidates if contains_name(found.said, name)]
            if len(named) == 1 and sum(contains_name(named[0].said, other) for other in cards) == 1:
                self.cables[Card(host.name, name)] = Cable(switch=named[0].switch, port=named[0].name)

    def _connect_uplink(
        self,
        host: Host,
        uplink: Uplink,
        candidates: Sequence[Candidate],
        labels: Mapping[Address, Sequence[str]],
        *,
        needs_name: bool,
    ) -> None:
        """Connect the remaining cards of an uplink to the ports that fit best."""
        loose = self._loose_cards(host, uplink)
        if not loose:
            return
        addresses = list(_tagged_addresses(host, uplink))
        own = {*uplink.cards, *(str(address.ip) for _, address in addresses)}
        own.update(label for _, address in addresses for label in labels.get(address.ip, ()))
        own.update(
            name
            for ways in host.exits.values()
            for way in ways
            if way.uplink == uplink
            for name in way.layers
        )
        free = for_interface(self._free(candidates), own, host.tracer.interfaces.keys() - own, len(loose))
        if needs_name:
            free = [found for found in free if found.names_any(own)]

        def misfit(found: Candidate) -> tuple[int, bool]:
            port = self._group(found)
            missing = 0
            for tag, address in addresses:
                vlan = tag or self._places.get(address.network, ("", None))[1]
                missing += vlan is not None and vlan not in member_vlans(port)
            return missing, lag_bundling(port) is not uplink.bundling

        free.sort(key=misfit)
        is_tied = len(free) > len(loose) and misfit(free[len(loose)]) == misfit(free[len(loose) - 1])
        # A port that does not fit may belong to another uplink of the host.
        has_rival = not needs_name and any(
            self._loose_cards(host, other) for other in host.uplinks.values() if other != uplink
        )
        for card, found in zip(loose, free, strict=False):
            if not (has_rival and misfit(found)[0]):
                self.cables[card] = Cable(switch=found.switch, port=found.name, is_guess=is_tied)

    def _learn_places(self, hosts: Sequence[Host]) -> None:
        """Place each subnet in the VLAN that most of its ports have, because a single port can be wrong."""
        seen: dict[Subnet, list[tuple[str, int]]] = {}
        for host in hosts:
            for subnet, place in self._places_of_ports(host):
                seen.setdefault(subnet, []).append(place)
        for subnet, places in seen.items():
            if subnet in self._tentative or subnet not in self._places:
                votes = Counter(vlan for _, vlan in places)
                # The present VLAN wins a tie.
                _, present = self._places.get(subnet, places[0])
                self._places[subnet] = max(places, key=lambda place: (votes[place[1]], place[1] == present))
                self._tentative.add(subnet)

    def _places_of_ports(self, host: Host) -> Iterator[tuple[Subnet, tuple[str, int]]]:
        """Yield each subnet of a host with the switch and the VLAN to which a known port connects it."""
        for uplink in host.uplinks.values():
            cable = self.cables.get(Card(host.name, uplink.cards[0]))
            if cable is not None and cable.port and cable.switch in self._switches:
                untagged = untagged_vlan(self._switches[cable.switch].group(cable.port))
                for tag, address in _tagged_addresses(host, uplink):
                    if vlan := tag or untagged:
                        yield address.network, (cable.switch, vlan)

    def _has_place(self, host: Host, uplink: Uplink) -> bool:
        """Return whether the VLAN of any address above an uplink is known."""
        return any(tag or address.network in self._places for tag, address in _tagged_addresses(host, uplink))

    def _loose_cards(self, host: Host, uplink: Uplink) -> list[Card]:
        return [card for name in uplink.cards if (card := Card(host.name, name)) not in self.cables]

    def _free(self, candidates: Sequence[Candidate]) -> list[Candidate]:
        taken = {(cable.switch, cable.port) for cable in self.cables.values()}
        return [found for found in candidates if (found.switch, found.name) not in taken]

    def _group(self, candidate: Candidate) -> Port:
        return self._switches[candidate.switch].group(candidate.name)

    def _bundle(self, candidate: Candidate) -> object:
        """Return a value that is equal for the members of a LAG, also across an MLAG pair."""
        group = self._group(candidate)
        return group.mlag or (candidate.switch, group.name)

    def _matching_port(self, addresses: Sequence[tuple[int, _Interface]]) -> Cable:
        """Return a port that puts some tagged or untagged addresses next to the others in their subnets."""
        if not addresses:  # The card only carries the queries of a bridge.
            return Cable(switch=STAND_IN, is_guess=True)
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

    def _stand_in_uplink(
        self, card: Card, address: _Interface, free: Sequence[Candidate], existing: Iterable[Uplink]
    ) -> tuple[Uplink, int]:
        """Return the uplink and the tag that suit a port in the VLAN of an address, or else any free port."""
        vlan = self._places.get(address.network, ("", None))[1]
        fitting = [found for found in free if vlan in member_vlans(self._group(found))]
        for uplink in () if fitting else existing:
            cable = self.cables[Card(card.host, uplink.cards[0])]
            port = self._switches[cable.switch].group(cable.port) if cable.port else Port(name="")
            if vlan and port.mode == "trunk" and vlan in member_vlans(port):
                return uplink, 0 if vlan == untagged_vlan(port) else vlan
        if not free:
            self.cables[card] = self._matching_port([(0, address)])
            return Uplink(name=card.name, cards=(card.name,)), 0
        choices = fitting or free
        switch, port = self._switches[choices[0].switch], self._group(choices[0])
        members = [found for found in choices if self._bundle(found) == self._bundle(choices[0])]
        is_guess = len(members) < len(choices)
        if vlan is None and port.mode == "trunk":
            carried = member_vlans(port) & switch.device.vlans.keys()
            vlan, is_guess = min(carried - {DEFAULT_VLAN}, default=untagged_vlan(port)), True
        names = [f"{card.name}m{number}" for number in range(len(members))] if port.members else [card.name]
        for name, found in zip(names, members, strict=True):
            self.cables[Card(card.host, name)] = Cable(
                switch=found.switch, port=found.name, is_guess=is_guess
            )
        tag = vlan if vlan and port.mode == "trunk" and vlan != untagged_vlan(port) else 0
        self._places.setdefault(address.network, (switch.name, tag or untagged_vlan(port) or DEFAULT_VLAN))
        return Uplink(name=card.name, cards=tuple(names), bundling=lag_bundling(port)), tag


def _tagged_addresses(host: Host, uplink: Uplink) -> Iterator[tuple[int, _Interface]]:
    """Yield the addresses above an uplink, each with its outer VLAN tag or 0."""
    for own in host.addresses:
        for way in host.exits[own.interface]:
            if way.uplink.name == uplink.name:
                yield (way.tags[0] if way.tags else 0), own.value
