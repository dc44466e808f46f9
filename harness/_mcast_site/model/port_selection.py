"""Select the switch ports of one bond or card. ``cards.placement`` applies this to a whole site."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Network, IPv6Network
from typing import NamedTuple

from _mcast.config.link_rules import is_lacp_mismatch
from .cabling import Candidate
from .descriptions import INTERFACE, Certainty, contains_name, link_labels

_LINK_OF_LABEL = {label: number for number in range(8) for label in link_labels(number)}
Subnet = IPv4Network | IPv6Network


class SubnetTraffic(NamedTuple):
    """The frames of one subnet on an uplink. ``tag`` is 0 if they are untagged, and None means unknown."""

    tag: int | None
    subnet: Subnet | None


class Misfit(NamedTuple):
    """The number of an uplink's VLANs that a port lacks, and that it tags differently than the host."""

    missing: int
    mistagged: int


@dataclass(frozen=True, slots=True, kw_only=True)
class PortRequest:
    """A bond or a single card that needs switch ports. Without ``cards``, it adapts to the best port.

    ``lacp`` is "active" for an LACP bond, "off" for a bond that needs a static LAG, and otherwise empty.
    ``names`` holds the interfaces, addresses and link labels by which a description may refer to the bond or
    card. ``other_names`` holds those of the host's other interfaces.
    """

    name: str = ""
    cards: tuple[str, ...] = ()
    lacp: str = ""
    names: frozenset[str] = frozenset()
    other_names: frozenset[str] = frozenset()
    traffic: tuple[SubnetTraffic, ...] = ()

    @property
    def card_names(self) -> tuple[str, ...]:
        """The cards. A request without cards counts as one card, which has the name of the request."""
        return self.cards or (self.name,)

    def for_cards(self, cards: Sequence[str]) -> PortRequest:
        """Return the request of some members of a bond. A request without cards stays as it is."""
        return replace(self, cards=tuple(cards)) if self.cards else self

    def named_ports(self, candidates: Sequence[Candidate]) -> list[Candidate]:
        """Return the ports whose description or neighbour entry refers to this bond or card."""
        own, _ = self._reliable_names(candidates)
        return [candidate for candidate in candidates if candidate.names_any(own)]

    def plausible_ports(self, candidates: Sequence[Candidate]) -> list[Candidate]:
        """Return the named ports. If they are too few, add the ports that refer to no other interface."""
        own, others = self._reliable_names(candidates)
        named = [candidate for candidate in candidates if candidate.names_any(own)]
        if len(physical_links(named)) >= len(self.card_names):
            return named
        plausible = []
        for candidate in candidates:
            # If some descriptions use the host's interface names, an unknown interface name is reliable too.
            is_foreign = candidate.names_any(others) or (bool(named) and INTERFACE.search(candidate.said))
            if candidate in named or not is_foreign:
                plausible.append(candidate)
        return plausible

    def suits_lag(self, candidate: Candidate) -> bool:
        """Return whether a port has the link aggregation that the host requires."""
        if candidate.lag is None or not self.lacp:
            return not self.cards or (candidate.lag is None and not self.lacp)
        return not is_lacp_mismatch(self.lacp, candidate.lag.lacp or self.lacp)

    def _reliable_names(self, candidates: Sequence[Candidate]) -> tuple[frozenset[str], frozenset[str]]:
        """Return the own and the other names, without the link labels that could mislead."""
        own, others = self.names, self.other_names - self.names
        labels = frozenset(_LINK_OF_LABEL)
        used = {_LINK_OF_LABEL[label] for label in (own | others) & labels}
        if not used:
            return own, others
        described = set()
        for label, number in _LINK_OF_LABEL.items():
            if any(candidate.names_any([label]) for candidate in candidates):
                described.add(number)
        # The descriptions have another numbering if they count ring1 and ring2 for the links 0 and 1.
        if described - used and used - described:
            return own - labels, others - labels
        if any(candidate.names_any(own - labels) for candidate in candidates):
            return own - labels, others
        return own, others


@dataclass(frozen=True, slots=True)
class PortLink:
    """A physical link. ``port`` is the name of a LAG without known members, or empty for an unknown port."""

    candidate: Candidate
    port: str

    @property
    def end(self) -> tuple[str, str]:
        """The switch and the port."""
        return self.candidate.switch, self.port

    def names(self, card: str) -> bool:
        """Return whether the evidence for this port names a card."""
        is_own = self.candidate.port is None or self.candidate.port.name == self.port
        return is_own and contains_name(self.candidate.said, card)


@dataclass(frozen=True, slots=True)
class Selection:
    """The link of each card of a request, or None. ``is_guess`` is true if other ports are as likely."""

    links: Sequence[PortLink | None]
    is_guess: bool = False


def physical_links(candidates: Iterable[Candidate]) -> list[PortLink]:
    """Return the links of some ports, followed by the other members of their LAGs."""
    links: dict[tuple[str, str], PortLink] = {}
    members: dict[tuple[str, str], PortLink] = {}
    for candidate in candidates:
        switch, lag = candidate.switch, candidate.lag
        if candidate.port is not None or lag is None:
            links.setdefault((switch, candidate.name or candidate.why), PortLink(candidate, candidate.name))
        if lag is not None:
            members |= {(switch, name): PortLink(candidate, name) for name in lag.members or [lag.name]}
    return [*links.values(), *(link for end, link in members.items() if end not in links)]


def pair_cards(cards: Sequence[str], links: Sequence[PortLink]) -> list[PortLink | None]:
    """Return the first link that names each card, or else the next remaining link, or else None."""
    remaining = list(links)
    named = {}
    for card in cards:
        if link := next((link for link in remaining if link.names(card)), None):
            named[card] = link
            remaining.remove(link)
    # A second port that names a card is not the port of another card, unless there is no better one.
    others = iter(sorted(remaining, key=lambda link: any(map(link.names, named))))
    return [named.get(card) or next(others, None) for card in cards]


def select_ports(
    request: PortRequest,
    candidates: Sequence[Candidate],
    compare_vlans: Callable[[Candidate], Misfit],
    *,
    taken: Collection[tuple[str, str]] = (),
    must_fit: bool = False,
) -> Selection:
    """Select the ports of a request among its plausible ports, which are ordered by their certainty.

    A port that the evidence names ranks first, even if it is misconfigured. Further ports are ranked by
    their VLANs, and then by their link aggregation. With ``must_fit``, an unnamed port that lacks a VLAN is
    not selected.
    """
    named = request.named_ports(candidates)

    def misfit(candidate: Candidate) -> tuple[bool, Misfit, bool]:
        return candidate not in named, compare_vlans(candidate), not request.suits_lag(candidate)

    # A doubtful port may lead to another device, so it must fit better than every reliable port.
    reliable = [misfit(each)[:2] for each in candidates if each.certainty > Certainty.DOUBTFUL]
    ranked = sorted(candidates, key=misfit)
    if reliable:
        to_beat = min(reliable)
        ranked = [
            each for each in ranked if each.certainty > Certainty.DOUBTFUL or misfit(each)[:2] < to_beat
        ]
    links = [link for link in physical_links(ranked) if link.end not in taken]
    if not links:
        return Selection([None] * len(request.cards))

    best = min((link.candidate for link in links), key=ranked.index)
    # The members of a LAG belong together, even if one peer of an MLAG pair lacks a VLAN.
    bundle = [link for link in links if _is_same_lag(best, link.candidate)]
    others = [link for link in links if link not in bundle]
    others.sort(key=lambda link: (misfit(link.candidate), -link.candidate.certainty))
    if must_fit:
        fitting = [each for each in ranked if each in named or not compare_vlans(each).missing]
        others = [link for link in others if link.candidate in fitting]
        if best not in fitting:
            bundle = []
    chosen = pair_cards(request.cards, [*bundle, *others]) if request.cards else list(bundle)

    used = [link.candidate for link in chosen if link is not None]
    if request.cards and all(chosen) and len(set(map(misfit, used))) == 1:
        # The primary card gets the better port, but equal ports are usually cabled in the order of the cards.
        cards = sorted(request.cards)
        paired = pair_cards(cards, [link for link in (*bundle, *others) if link in chosen])
        chosen = [paired[cards.index(card)] for card in request.cards]
    unused = (link.candidate for link in (*bundle, *others) if link not in chosen)
    is_tied = not set(map(misfit, used)).isdisjoint(map(misfit, unused))
    return Selection(chosen, is_tied or any(each.certainty <= Certainty.DOUBTFUL for each in used))


def _is_same_lag(first: Candidate, second: Candidate) -> bool:
    """Return whether two candidates are one port, belong to one LAG, or are the legs of an MLAG."""
    if first.lag is None or second.lag is None:
        return first is second
    if first.switch == second.switch:
        return first.group == second.group
    # The input may omit the MLAG settings, so similar LAGs on different switches also count.
    return first.lag.mlag == second.lag.mlag and bool(first.lag.mlag or first.lag.vlan == second.lag.vlan)
