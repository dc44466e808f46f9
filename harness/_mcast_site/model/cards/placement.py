"""Place the network cards of a site's hosts on switch ports.

The importer, the diagnosis, the change check, the replica and the rehearsal all call ``place_cards``.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum, auto
from functools import cached_property, partial
from typing import NamedTuple

from ..cabling import Candidate
from ..descriptions import INTERFACE, Certainty
from ..port_index import PortIndex, member_vlans, untagged_vlan
from ..port_selection import (
    Misfit,
    PortLink,
    PortRequest,
    Subnet,
    SubnetTraffic,
    physical_links,
    select_ports,
)
from ..port_vlans import vlan_of_host

End = tuple[str, str]
"""A switch and one of its physical ports. The port is empty if it is unknown."""


class Card(NamedTuple):
    """A network card of a host."""

    host: str
    name: str


class PortEvidence(Enum):
    """The most specific subject that the descriptions and neighbour tables name for a card's ports."""

    NONE = auto()
    HOST = auto()
    UPLINK = auto()
    """The card's bond, or an interface, address or cluster link above the card."""
    CARD = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class HostRequest:
    """A host that needs switch ports. ``candidates`` holds the ports that may lead to it, best first.

    An uplink without traffic serves only guests. ``cards`` also lists the cards that are not in use.
    """

    name: str
    candidates: Sequence[Candidate]
    uplinks: Sequence[PortRequest]
    cards: Sequence[str] = ()

    @classmethod
    def of_uplinks(
        cls,
        name: str,
        candidates: Sequence[Candidate],
        uplinks: Collection[PortRequest],
        idle: Sequence[str] = (),
    ) -> HostRequest:
        """Return the request of a host whose uplinks exclude each other's names and the ``idle`` cards."""
        names = frozenset(idle).union(*(uplink.names for uplink in uplinks))
        requests = [replace(uplink, other_names=uplink.other_names | names) for uplink in uplinks]
        cards = dict.fromkeys([*(card for uplink in uplinks for card in uplink.cards), *idle])
        return cls(name=name, candidates=candidates, uplinks=requests, cards=list(cards))


@dataclass(frozen=True, kw_only=True)
class CardPorts:
    """The switch ports of one card.

    ``preferred`` holds the selected link, or all links of a LAG if the host's cards are unknown. It is empty
    if the card needs no port, or if no described port is left. ``is_guess`` is true if other ports are as
    likely.
    """

    host: HostRequest
    uplink: PortRequest
    card: str
    preferred: tuple[PortLink, ...] = ()
    is_guess: bool = False

    @cached_property
    def possible(self) -> list[Candidate]:
        """The described ports that may lead to the card, best first."""
        candidates = self.host.candidates
        ports = _naming(candidates, [self.card]) if self.uplink.cards else []
        if not ports:
            siblings = [port for port in _naming(candidates, self.uplink.cards) if port.lag is None]
            ports = [port for port in self.uplink.plausible_ports(candidates) if port not in siblings]
        ports += (link.candidate for link in self.preferred)
        return [port for port in candidates if port in ports]

    @cached_property
    def evidence(self) -> PortEvidence:
        """The subject that the evidence for the possible ports names."""
        if self.uplink.cards and _naming(self.possible, [self.card]):
            return PortEvidence.CARD
        if self.uplink.named_ports(self.possible):
            return PortEvidence.UPLINK
        return PortEvidence.HOST if self.possible else PortEvidence.NONE

    @property
    def is_named(self) -> bool:
        """Whether the evidence names more than the host."""
        return self.evidence in {PortEvidence.CARD, PortEvidence.UPLINK}

    @property
    def is_exhaustive(self) -> bool:
        """Whether the card must use one of the possible ports, because they suffice for all claimants."""
        if self.evidence is PortEvidence.CARD:
            return True
        named = self.uplink.named_ports(self.host.candidates)
        sharing = [
            card for uplink in self.host.uplinks if uplink.named_ports(named) for card in uplink.card_names
        ]
        if named and (any(port.lag for port in named) or len(physical_links(named)) >= len(sharing)):
            return True
        cards = [card for uplink in self.host.uplinks for card in uplink.card_names]
        claimants = [card for card in cards if not _naming(self.host.candidates, [card])]
        anonymous = [port for port in self.possible if not INTERFACE.search(port.text)]
        return len(physical_links(anonymous)) >= len(claimants)


@dataclass(slots=True)
class SubnetPlaces:
    """The switch and the VLAN of each subnet.

    The place of a ``tentative`` subnet changes if most of its ports turn out to be in another VLAN.
    """

    places: dict[Subnet, tuple[str, int]] = field(default_factory=dict)
    tentative: set[Subnet] = field(default_factory=set)

    def vlan_of(self, traffic: SubnetTraffic) -> int | None:
        """Return the VLAN of some traffic, or None if it is unknown."""
        if traffic.tag or traffic.subnet not in self.places:
            return traffic.tag or None
        return self.places[traffic.subnet][1]

    def learn(self, seen: Mapping[Subnet, Sequence[tuple[str, int]]]) -> None:
        """Place each subnet in the VLAN that most of its ports have, because a single port can be wrong."""
        for subnet, places in seen.items():
            if subnet in self.tentative or subnet not in self.places:
                votes = Counter(vlan for _, vlan in places)
                # The present VLAN wins a tie.
                _, present = self.places.get(subnet, places[0])
                self.places[subnet] = max(places, key=lambda place: (votes[place[1]], place[1] == present))
                self.tentative.add(subnet)


def place_cards(
    index: PortIndex,
    hosts: Sequence[HostRequest],
    subnets: SubnetPlaces,
    *,
    cabled: Mapping[Card, End] | None = None,
    optional: Collection[Card] = (),
    taken: Collection[End] = (),
) -> dict[Card, CardPorts]:
    """Return the ports of each card, and add the VLANs that these ports show to ``subnets``.

    A card that carries traffic remains without a port only if each plausible port of its host can belong to
    another card. The ``optional`` cards get a port only if that rule requires it. The ``cabled`` cards keep
    their ports unless the evidence names them, and the ``taken`` ports are not available. A host without
    uplinks only shows how the nodes are cabled.
    """
    placer = _Placer(index, hosts, subnets, cabled or {}, optional, taken)
    placer.place()
    return placer.result


class _Placer:
    def __init__(
        self,
        index: PortIndex,
        hosts: Sequence[HostRequest],
        subnets: SubnetPlaces,
        cabled: Mapping[Card, End],
        optional: Collection[Card],
        taken: Collection[End],
    ) -> None:
        self._index, self._hosts, self._subnets, self._optional = index, hosts, subnets, optional
        self._ends = {card: [end] for card, end in cabled.items()}
        self._unavailable = taken
        self.result: dict[Card, CardPorts] = {}
        for host in hosts:
            unused = [PortRequest(name=card, cards=(card,)) for card in host.cards]
            for uplink in (*unused, *host.uplinks):
                for card in _cards_of(host, uplink):
                    self.result[card] = CardPorts(host=host, uplink=uplink, card=card.name)

    def place(self) -> None:
        """Assign the ports in the order of the strength of their evidence."""
        for host in self._hosts:
            self._place_named_cards(host)
        self._learn_vlans()
        for step in (self._place_named_uplinks, self._place_other_uplinks, self._assign_surplus):
            for host in sorted(self._hosts, key=self._is_miswired):
                step(host)
                self._learn_vlans()

    def _is_miswired(self, host: HostRequest) -> bool:
        """Return whether no port of a host suits one of its uplinks. Such a host must not teach its peers."""
        for uplink in self._addressed(host):
            is_misfit = (self._misfit(host, uplink, port).missing for port in host.candidates)
            if self._loose(host, uplink) and all(is_misfit):
                return True
        return False

    def _place_named_cards(self, host: HostRequest) -> None:
        """Place each card that the evidence for exactly one port names."""
        links = physical_links(_reliable(host.candidates) or host.candidates)
        for name in host.cards:
            named = [link for link in links if link.names(name)]
            if len(named) == 1 and sum(map(named[0].names, host.cards)) == 1:
                self._assign(Card(host.name, name), named, is_guess=False)

    def _place_named_uplinks(self, host: HostRequest) -> None:
        for uplink in (*self._addressed(host), *_for_guests(host)):
            if cards := self._required(host, uplink):
                ports = uplink.for_cards(cards).named_ports(self._free(host))
                self._select(host, uplink, cards, ports, must_fit=False)

    def _place_other_uplinks(self, host: HostRequest) -> None:
        """Select among the ports that name only the host. A port in another VLAN is left to a rival."""
        uplinks = self._addressed(host)
        for uplink in uplinks:
            if cards := self._required(host, uplink):
                ports = uplink.for_cards(cards).plausible_ports(self._free(host))
                has_rival = any(self._loose(host, other) for other in uplinks if other is not uplink)
                if has_rival and 0 < len(physical_links(ports)) <= len(cards):
                    has_rival = self._links_of_peer(host, uplink) < len(physical_links(host.candidates))
                self._select(host, uplink, cards, ports, must_fit=has_rival)

    def _links_of_peer(self, host: HostRequest, uplink: PortRequest) -> int:
        """Return the largest number of ports that suit an uplink on a peer with as many described ports.

        Nodes are usually cabled alike, so the uplink has that many described ports, even if they are wrong.
        """
        if not self._vlans(uplink):
            return 0
        most = 0
        for peer in self._hosts:
            links = physical_links(peer.candidates)
            if peer is not host and len(links) == len(physical_links(host.candidates)):
                most = max(
                    most, sum(not self._misfit(host, uplink, link.candidate).missing for link in links)
                )
        return most

    def _assign_surplus(self, host: HostRequest) -> None:
        """Give the remaining cards the described ports, unless the cards of guests can use all of them."""
        guest_cards = sum(len(self._loose(host, uplink)) for uplink in _for_guests(host))
        ports = {}
        for uplink in self._addressed(host):
            if cards := self._loose(host, uplink):
                plausible = uplink.for_cards(cards).plausible_ports(_reliable(self._free(host)))
                count = len(self._free_links(plausible))
                if count > guest_cards or (
                    count and self._links_of_peer(host, uplink) >= len(uplink.card_names)
                ):
                    ports[uplink] = plausible
        for must_fit in (True, False):
            for uplink, plausible in ports.items():
                if cards := self._loose(host, uplink):
                    self._select(host, uplink, cards, plausible, must_fit=must_fit, is_guess=len(ports) > 1)

    def _select(
        self,
        host: HostRequest,
        uplink: PortRequest,
        cards: Sequence[str],
        ports: Sequence[Candidate],
        *,
        must_fit: bool,
        is_guess: bool = False,
    ) -> None:
        """Assign the best of some ports to some cards of an uplink."""
        misfit = partial(self._misfit, host, uplink)
        if not uplink.cards:
            ports = [port for port in ports if not self._has_better_explanation(host, uplink, port)]
        selection = select_ports(uplink.for_cards(cards), ports, misfit, taken=self._taken, must_fit=must_fit)
        shares = [[link] for link in selection.links] if uplink.cards else [list(selection.links)]
        for name, share in zip(cards, shares, strict=True):
            if links := list(filter(None, share)):
                self._assign(Card(host.name, name), links, is_guess=is_guess or selection.is_guess)

    def _has_better_explanation(self, host: HostRequest, uplink: PortRequest, port: Candidate) -> bool:
        """Return whether a port in another VLAN probably leads to another card of a host without files.

        This applies if the port is labelled for other traffic, or if the uplink can share a known trunk.
        """
        if not self._misfit(host, uplink, port).missing or port in uplink.named_ports(host.candidates):
            return False
        known = [link for other in host.uplinks for link in self.result[_cards_of(host, other)[0]].preferred]
        can_share = any(not self._misfit(host, uplink, link.candidate).missing for link in known)
        return can_share or (bool(known) and port.certainty < Certainty.LIKELY)

    def _assign(self, card: Card, links: Sequence[PortLink], *, is_guess: bool) -> None:
        self._ends[card] = [link.end for link in links]
        self.result[card] = replace(self.result[card], preferred=tuple(links), is_guess=is_guess)

    # --- VLANs ----------------------------------------------------------------------------------------------

    def _misfit(self, host: HostRequest, uplink: PortRequest, candidate: Candidate) -> Misfit:
        """Compare the VLANs of a port with the traffic of an uplink."""
        if not candidate.name:  # The configuration lacks the port.
            return Misfit(0, 0)
        port, device = self._index.port(*candidate.group), self._index.devices[candidate.switch]
        missing: set[int | None] = set()
        mistagged: set[int] = set()
        for traffic in uplink.traffic:
            vlan = self._subnets.vlan_of(traffic)
            if vlan is None:
                # Two uplinks of a host are rarely in the same VLAN.
                others = [self._vlans(other) for other in host.uplinks if other is not uplink]
                if port.mode == "access" and any(port.vlan in vlans for vlans in others):
                    missing.add(vlan)
            elif port.mode == "trunk" and vlan in member_vlans(port):
                if traffic.tag is not None and bool(traffic.tag) == (vlan == port.native):
                    mistagged.add(vlan)
            elif port.mode != "access" or vlan_of_host(device, port, vlan) != vlan:
                missing.add(vlan)
            elif traffic.tag:
                mistagged.add(vlan)
        return Misfit(len(missing), len(mistagged))

    def _vlans(self, uplink: PortRequest) -> set[int]:
        return set(filter(None, map(self._subnets.vlan_of, uplink.traffic)))

    def _learn_vlans(self) -> None:
        seen: dict[Subnet, list[tuple[str, int]]] = {}
        for host in self._hosts:
            for subnet, place in self._places_of_ports(host):
                seen.setdefault(subnet, []).append(place)
        self._subnets.learn(seen)

    def _places_of_ports(self, host: HostRequest) -> Iterator[tuple[Subnet, tuple[str, int]]]:
        """Yield each subnet of a host with the switch and the VLAN to which a known port connects it."""
        for uplink in host.uplinks:
            switch, port = self._ends.get(_cards_of(host, uplink)[0], [("", "")])[0]
            if port and switch in self._index.devices:
                untagged = untagged_vlan(self._index.group(switch, port))
                for tag, subnet in uplink.traffic:
                    if subnet is not None and (vlan := tag or untagged):
                        yield subnet, (switch, vlan)

    # --- cards and ports without a partner ------------------------------------------------------------------

    def _addressed(self, host: HostRequest) -> list[PortRequest]:
        """Return the uplinks that carry the host's own traffic. Those with a known VLAN come first."""
        uplinks = [uplink for uplink in host.uplinks if uplink.traffic]
        return sorted(uplinks, key=lambda uplink: not self._vlans(uplink))

    def _loose(self, host: HostRequest, uplink: PortRequest) -> list[str]:
        return [card.name for card in _cards_of(host, uplink) if card not in self._ends]

    def _required(self, host: HostRequest, uplink: PortRequest) -> list[str]:
        return [name for name in self._loose(host, uplink) if Card(host.name, name) not in self._optional]

    @property
    def _taken(self) -> set[End]:
        return {end for ends in (self._unavailable, *self._ends.values()) for end in ends if end[1]}

    def _free_links(self, candidates: Sequence[Candidate]) -> list[PortLink]:
        taken = self._taken
        return [link for link in physical_links(candidates) if link.end not in taken]

    def _free(self, host: HostRequest) -> list[Candidate]:
        """Return the candidates of a host that have an unused link."""
        links = self._free_links(host.candidates)
        return [found for found in host.candidates if any(link.candidate is found for link in links)]


def _cards_of(host: HostRequest, uplink: PortRequest) -> list[Card]:
    return [Card(host.name, name) for name in uplink.card_names]


def _for_guests(host: HostRequest) -> list[PortRequest]:
    return [uplink for uplink in host.uplinks if not uplink.traffic]


def _reliable(candidates: Sequence[Candidate]) -> list[Candidate]:
    return [candidate for candidate in candidates if candidate.certainty > Certainty.DOUBTFUL]


def _naming(candidates: Sequence[Candidate], interfaces: Sequence[str]) -> list[Candidate]:
    return [candidate for candidate in candidates if candidate.names_any(interfaces)]
