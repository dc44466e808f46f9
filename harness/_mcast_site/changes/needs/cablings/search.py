"""Choose a cabling with which OLD works, and list the other cablings that the evidence allows.

The alternatives differ from the chosen cabling in the port of one link, or in the VLAN of one subnet. That
suffices to show a disagreement, because any port that can harm a link impairs one of the link's needs.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial

from _mcast.algorithms import group_by
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.wiring import STAND_IN, Cable, Card, Subnet, tagged_addresses
from _mcast_site.model.changes import NO_CONDITIONS
from _mcast_site.model.names import match_device_name
from _mcast_site.model.port_index import member_vlans
from ..assessment import Assessment
from ..flows import NamedFlow
from ..start_state.start_comparison import agrees_with_evidence, observed_pattern
from ..state import RolloutSetting, SiteState
from ..versions import Versions, resolve_versions
from .fault_conditions import choose_conditions, with_conditions
from .open_links import End, FreePort, OpenLink, OpenLinks
from .port_history import PortHistory
from .stated_multicast import with_stated_multicast

UNMANAGED = "unmanaged"
"""In a cabling file, this word in the name of a switch states that the switch forwards every frame."""
_MISSING_SWITCH = Cable(switch=STAND_IN, is_guess=True)
_Assumed = Mapping[Card, Cable | None]
_Placement = dict[OpenLink, FreePort]


def _is_as_healthy(candidate: SiteState, reference: SiteState) -> bool:
    """Return whether no need is worse with one cabling of OLD than with another."""
    reference_needs = Assessment(_without_snooping(reference)).needs
    for name, need in Assessment(_without_snooping(candidate)).needs.items():
        if need.is_worse_than(reference_needs.get(name)):
            return False
    return True


def _without_snooping(state: SiteState) -> SiteState:
    """Return a state whose multicast is flooded. Its querier is a separate unknown, and slow to simulate."""
    if not state.config.transport.needs_multicast:
        return state
    return state.without_snooping()


@dataclass(frozen=True, slots=True, kw_only=True)
class Alternative:
    """A cabling that differs from the chosen one. ``question`` asks whether it is the real cabling.

    ``moves`` holds the chosen and the alternative cable of each card that differs.
    """

    question: str
    setting: RolloutSetting
    moves: Mapping[Card, tuple[Cable, Cable]]

    def apply(self, state: SiteState) -> SiteState:
        """Return a version of the site with this cabling. A cable that the version moves stays moved."""
        cables = dict(state.cables)
        for card, (chosen, alternative) in self.moves.items():
            if cables[card] == chosen:
                cables[card] = alternative
        return replace(state, setting=self.setting, cables=cables)


class Cablings:
    """The versions of a site with the chosen cabling. The arguments are those of ``resolve_versions``."""

    def __init__(
        self,
        sites: Sequence[Site],
        fencing: str | None = None,
        flows: Sequence[NamedFlow] = (),
        ignored: Sequence[str] = (),
    ) -> None:
        self._resolve_versions: Callable[[_Assumed], Versions] = partial(
            resolve_versions, sites, fencing, flows, ignored
        )
        self._conditions = NO_CONDITIONS
        self.old_site = sites[0]
        self.versions = self._resolve({})
        self.missing_switches = _stated_missing_switches(self.old_site, self.versions)
        """The name of the switch of each card that a cabling file connects to a switch without a file."""
        self._assumed: dict[Card, Cable | None] = {}
        for card, name in self.missing_switches.items():
            self._assumed[card] = replace(_MISSING_SWITCH, is_guess=UNMANAGED not in name.lower())
        if self._assumed:
            self.versions = self._resolve(self._assumed)
        self.open = OpenLinks(self.versions, self._assumed.keys())
        self.placement: _Placement = {}
        """The chosen port of each open link. The other open links have a matching port."""
        self._vlans: dict[Subnet | None, int | None] = {}
        if self.open.links:
            self._choose()
        self._conditions = choose_conditions(self.versions, self.old_site, diagnosed=sites[1].conditions)
        self.versions = with_conditions(self.versions, self.old_site, self._conditions)
        self.versions = with_stated_multicast(self.versions, self.old_site)

    def _resolve(self, assumed: _Assumed) -> Versions:
        """Return the versions with some assumed cables, under the conditions of the fault."""
        return with_conditions(self._resolve_versions(assumed), self.old_site, self._conditions)

    @property
    def old(self) -> SiteState:
        """The state of OLD with the chosen cabling."""
        return self.versions.states[0]

    @property
    def is_start_known(self) -> bool:
        """Whether the user states the health of OLD's multicast, or command output or logs show a fault."""
        if self.old_site.options.multicast:
            return True
        observed = observed_pattern(self.old, self.old_site)
        return bool(self.old_site.faults) or not all(observed.holds.values())

    def is_possible(self, candidate: SiteState) -> bool:
        """Return whether OLD can have another cabling than the chosen one.

        The evidence decides if it agrees with only one of them. Otherwise, a guess must not impair any need.
        """
        agrees = agrees_with_evidence(candidate, self.old_site)
        if agrees != agrees_with_evidence(self.old, self.old_site):
            return agrees
        return _is_as_healthy(candidate, self.old)

    @cached_property
    def possible_ports(self) -> dict[Card, list[End]]:
        """The ports that each card of an open link may be connected to."""
        ports: dict[Card, list[End]] = {}
        for link in self.open.links:
            ends: list[End] = []
            for vlan in self.open.possible_vlans(link.subnet):
                for port in self.open.fitting_ports(link, vlan):
                    ends += port.ends
            ports |= dict.fromkeys(link.cards, ends)
        return ports

    @cached_property
    def _links_by_subnet(self) -> dict[Subnet | None, list[OpenLink]]:
        """The open links by the subnet of their untagged frames. Links with fewer choices come first."""
        links = sorted(self.open.links, key=lambda link: (-len(link.cards), -len(link.tags)))
        return group_by(links, lambda link: link.subnet)

    def _choose(self) -> None:
        """Start without any guess, and place the links of each subnet if OLD then still works."""
        for link in self.open.links:
            # A known member of a LAG keeps its port.
            self._assumed |= {card: None for card in link.cards if self.old.cables[card].is_guess}
        self.versions = self._resolve(self._assumed)
        for subnet in self._links_by_subnet:
            placements = self._placements(subnet, self.placement)
            # Ports that name the hosts are better evidence than the number of ports in a VLAN.
            for vlan, placement in sorted(placements, key=lambda entry: -_count_named(entry[1])):
                # If ports name a host, but none of them suits a link, the link's switch is probably missing.
                likely = {
                    link: port
                    for link, port in placement.items()
                    if port.hosts or not self.open.is_named(link.host)
                }
                if likely and self._try_placement(likely):
                    self._vlans[subnet] = vlan
                    break

    def _try_placement(self, placement: _Placement) -> bool:
        """Add a placement to the chosen cabling if it agrees with the evidence."""
        assumed = self._assumed | _cables_of(placement)
        candidate = self._resolve(assumed)
        if not self.is_possible(candidate.states[0]):
            return False
        self._assumed, self.versions = assumed, candidate
        self.placement |= placement
        return True

    def _placements(
        self, subnet: Subnet | None, others: _Placement
    ) -> Iterator[tuple[int | None, _Placement]]:
        """Yield a placement of a subnet's links for each VLAN that has enough ports besides ``others``."""
        links = self._links_by_subnet[subnet]
        is_vlan_known = subnet is None or self.open.known_vlan(subnet) is not None
        vlans_of_others = {vlan for other, vlan in self._vlans.items() if other != subnet}
        for vlan in self.open.possible_vlans(subnet):
            placement: _Placement = {}
            for link in links:
                used = [*others.values(), *placement.values()]
                ports = [port for port in self.open.fitting_ports(link, vlan) if port not in used]
                if ports:
                    placement[link] = min(ports, key=partial(self._unlikeliness, link, placement))
            has_all_hosts = {link.host for link in placement} == {link.host for link in links}
            is_plausible = has_all_hosts and vlan not in vlans_of_others
            if is_vlan_known or is_plausible or _count_named(placement):
                yield vlan, placement

    def _unlikeliness(self, link: OpenLink, placement: _Placement, port: FreePort) -> tuple[bool, ...]:
        """Rank a fitting port. A later version may describe the ports, and a bond usually spans switches."""
        later = self.versions.states[1].cables[link.cards[0]]
        is_named_later = (later.switch, later.port) in port.ends and not later.is_guess
        siblings = [other for other in placement if (other.host, other.uplink) == (link.host, link.uplink)]
        settings = port.settings
        return (
            not is_named_later,
            settings.protected or bool(settings.acl_in or settings.acl_out),
            settings.mode == "trunk" and not link.tags,
            any(placement[sibling].switch == port.switch for sibling in siblings),
        )

    # --- alternatives ---------------------------------------------------------------------------------------

    def vlans_of(self, link: OpenLink) -> frozenset[int]:
        """Return the VLANs of a link in the chosen cabling, as far as the switches in the input have them."""
        vlan = self._vlan_of(link.subnet)
        return link.tags | {vlan} if vlan else link.tags

    def _vlan_of(self, subnet: Subnet | None) -> int | None:
        if subnet is None:
            return None
        return self._vlans.get(subnet) or self.open.known_vlan(subnet)

    @property
    def varies_all_guesses(self) -> bool:
        """Whether each guessed cable has a port from the input, so that the alternatives cover it."""
        placed = {card for link in self.placement for card in link.cards}
        for card, cable in self.versions.states[-1].cables.items():
            is_varied = card in placed and bool(cable.port)
            if cable.is_guess and not is_varied and card not in self.old.setting.direct_cables:
                return False
        return bool(placed)

    @cached_property
    def spare_ports(self) -> list[FreePort]:
        """The free ports that the chosen cabling does not use."""
        return [port for port in self.open.free_ports if port not in self.placement.values()]

    @cached_property
    def possibly_outside(self) -> list[OpenLink]:
        """The open links that may lead to a switch that is not in the input."""
        links = []
        for link in self.open.links:
            port = self.placement.get(link)
            if port is not None and port.hosts:
                continue
            # If the link's VLAN is known to be on these switches, a further switch needs a port in it.
            is_vlan_known = link.subnet is None or self.open.known_vlan(link.subnet) is not None
            vlans = self.vlans_of(link)
            has_uplink = any(vlans <= member_vlans(spare.settings) for spare in self.spare_ports)
            if port is None or has_uplink or not is_vlan_known:
                links.append(link)
        return links

    def with_missing_switch(self) -> Alternative | None:
        """Return the cabling in which as many links as possible are on a switch that is not in the input."""
        if not self.possibly_outside:
            return None
        assumed = dict(self._assumed)
        for link in self.possibly_outside:
            assumed |= {card: _MISSING_SWITCH for card in link.cards if card in assumed}
        question = f"which switch port does {self.possibly_outside[0].title} use?"
        return self._resolved_alternative(assumed, question)

    def with_retagged_ports(self) -> Alternative | None:
        """Return the cabling whose unknown ports follow their hosts, if a subnet gains or loses a tag."""
        tags: dict[Subnet, set[int]] = {}
        cards: dict[Subnet, set[Card]] = {}
        for state in self.versions.states:
            for host in state.hosts.values():
                for uplink in host.uplinks.values():
                    for tag, address in tagged_addresses(host, uplink):
                        tags.setdefault(address.network, set()).add(tag)
                        below = [Card(host.name, name) for name in uplink.cards]
                        cards.setdefault(address.network, set()).update(below)
        moves = {}
        for subnet, used_tags in tags.items():
            for card in sorted(cards[subnet]) if 0 in used_tags and len(used_tags) == 2 else ():
                cable = self.old.cables[card]
                if cable.is_guess and not cable.port:
                    moves[card] = cable, replace(cable, vlan=max(used_tags), follows_host=True)
        if not moves:
            return None
        card = next(iter(moves))
        question = f"does the unknown switch port of {card.name} of {card.host} change with its host?"
        return Alternative(question=question, setting=self.old.setting, moves=moves)

    def with_unsuitable_ports(self) -> Iterator[Alternative]:
        """Yield a cabling for each link that lacks a suitable port, although another host's link has one.

        Nodes are usually cabled alike, so the link may use a spare port with wrong settings.
        """
        for link in self.open.links:
            peer_ports = [port for other, port in self.placement.items() if other.is_like(link)]
            spare_ports = [port for port in self.spare_ports if port.hosts <= {link.host}]
            if link in self.placement or self.open.is_named(link.host) or not (peer_ports and spare_ports):
                continue
            spare = max(spare_ports, key=peer_ports[0].similarity)
            question = f"no port in the input suits {link.title}: is it connected to {spare.title}?"
            alternative = self._resolved_alternative(self._assumed | spare.cables(link), question)
            if self._has_support_like_old(alternative.apply(self.old)):
                yield alternative

    def _has_support_like_old(self, candidate: SiteState) -> bool:
        """Return whether the evidence agrees with another cabling of OLD at least as well."""
        return agrees_with_evidence(candidate, self.old_site) >= agrees_with_evidence(self.old, self.old_site)

    def _resolved_alternative(self, assumed: _Assumed, question: str) -> Alternative:
        other = with_stated_multicast(self._resolve(assumed), self.old_site).states[0]
        moves = {card: (cable, other.cables[card]) for card, cable in self.old.cables.items()}
        return Alternative(question=question, setting=other.setting, moves=moves)

    def alternatives(self, states: Sequence[SiteState]) -> Iterator[Alternative]:
        """Yield the cablings that may behave differently in some states. Alike ports yield only one."""
        history = PortHistory(states)
        for subnet, links in self._links_by_subnet.items():
            chosen_vlan = self._vlan_of(subnet)
            if subnet is None or chosen_vlan is not None:
                chosen = Alternative(question="", setting=self.old.setting, moves={})
                yield from self._moves(links, chosen_vlan, self.placement, chosen, history)
            others = {link: port for link, port in self.placement.items() if link not in links}
            seen = []
            for vlan, placement in self._placements(subnet, others):
                ports = [port for link in links for port in self.open.fitting_ports(link, vlan)]
                kinds = history.distinct(ports), history.multicast_settings(vlan)
                if vlan == chosen_vlan or kinds in seen or not history.may_matter(links, ports, vlan):
                    continue
                seen.append(kinds)
                assumed = dict(self._assumed)
                for link in links:
                    assumed |= {card: None for card in link.cards if card in assumed}
                link, port = next(iter(placement.items()))
                moved = self._resolved_alternative(assumed | _cables_of(placement), _question(link, port))
                yield moved
                yield from self._moves(links, vlan, others | placement, moved, history)

    def _moves(
        self,
        links: Sequence[OpenLink],
        vlan: int | None,
        placement: _Placement,
        start: Alternative,
        history: PortHistory,
    ) -> Iterator[Alternative]:
        """Yield the cablings in which one link has another kind of port, which it may take from a link."""
        users = {port: link for link, port in placement.items()}
        cables = start.apply(self.old).cables
        for link in links:
            present = placement.get(link)
            seen = [history.kind(present)] if present else []
            for port in self.open.fitting_ports(link, vlan):
                kind = history.kind(port)
                compared = [port, present] if present else [port]
                is_elsewhere = port.switch != cables[link.cards[0]].switch
                if kind in seen or not history.may_matter([link], compared, is_elsewhere=is_elsewhere):
                    continue
                seen.append(kind)
                changed = port.cables(link)
                if user := users.get(port):
                    changed |= dict(zip(user.cards, map(cables.get, link.cards), strict=False))
                moves = {card: (self.old.cables[card], cable) for card, cable in changed.items() if cable}
                yield replace(start, question=_question(link, port), moves={**start.moves, **moves})


def _question(link: OpenLink, port: FreePort) -> str:
    return f"is {link.title} connected to {port.title}?"


def _count_named(placement: _Placement) -> int:
    return sum(bool(port.hosts) for port in placement.values())


def _cables_of(placement: _Placement) -> dict[Card, Cable | None]:
    cables: dict[Card, Cable | None] = {}
    for link, port in placement.items():
        cables |= port.cables(link)
    return cables


def _stated_missing_switches(site: Site, versions: Versions) -> dict[Card, str]:
    """Return the far device of each card without a known port, if a cabling file names an unknown device."""
    old = versions.states[0]
    switches = {}
    for entry in site.evidence.neighbours:
        if not entry.is_stated:
            continue
        for near, port, far in (
            (entry.host, entry.port, entry.name),
            (entry.name, entry.far_port, entry.host),
        ):
            card = Card(match_device_name(near, old.hosts), port)
            is_open = card in old.cables and old.cables[card].is_guess
            if is_open and not match_device_name(far, [*old.switches, *old.hosts]):
                switches[card] = far
    return switches
