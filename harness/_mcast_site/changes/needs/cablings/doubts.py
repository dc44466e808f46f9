"""Find the question about unknown ports or missing switches on which a verdict depends."""

from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from _mcast.assumptions import AssumptionCode
from _mcast.text import join_names
from _mcast_site.ingest.draft.neighbours.netbox import format_cables
from _mcast_site.ingest.site_network.wiring import STAND_IN, Card, SwitchLink
from _mcast_site.model.devices import STANDARD_MTU
from _mcast_site.model.port_index import member_vlans
from ..assessment import Assessment
from ..crossings import NewCrossing, ProvenPaths, TrafficAspect
from ..hops import HostHop
from ..state import SiteState
from ..switching import ActivePort
from .open_links import End
from .port_history import PortHistory
from .search import UNMANAGED, Alternative, Cablings
from .snooping import question_about_snooping
from .stated_multicast import vlans_to_flood

MAX_ALTERNATIVES = 48
"""The limit on the cablings that are evaluated for one change or procedure."""
_UNKNOWN_SWITCH, _UNKNOWN_PORT = "missing-switch", "unknown"
_STATE_CABLING = "correct the guessed cabling, and save it in OLD as cables.csv"
_ADD_SWITCH = f'add the configuration of the switch, or name it "{UNMANAGED}" in the cabling if it has none'


@dataclass(frozen=True, slots=True, kw_only=True)
class Evaluation:
    """A command's result for one cabling. ``ranks`` rates each part of the result, and 0 is the best rank."""

    is_harmful: bool
    ranks: Mapping[Hashable, int]

    def is_worse_than(self, other: Evaluation) -> bool:
        """Return whether any part of the result has a worse rank than in another result."""
        return any(rank > other.ranks.get(part, 0) for part, rank in self.ranks.items())


@dataclass(frozen=True, slots=True, kw_only=True)
class CablingDoubt:
    """A question and the next step. ``table`` holds the lines of the guessed cabling, if it is to be stated.

    ``harmless`` is a cabling with which the change does no harm, if it does harm with the chosen cabling.
    """

    reason: str
    remedy: str
    code: AssumptionCode = AssumptionCode.NODE_PLACEMENT
    table: tuple[str, ...] = ()
    harmless: Alternative | None = None
    leaves_known_port: bool = False
    """Whether a node gives up a known port for a card that may not exist, as after a typing error."""

    def table_lines(self) -> list[str]:
        """Return the guessed cabling with a title, or nothing."""
        if not self.table:
            return []
        return ["Guessed cabling (a NetBox cable list):", *(f"  {line}" for line in self.table)]


def find_cabling_doubt(
    cablings: Cablings, states: Sequence[SiteState], evaluate: Callable[[Alternative | None], Evaluation]
) -> CablingDoubt | None:
    """Return the doubt about a change, or None if the result holds for every cabling that is considered.

    ``states`` holds OLD and the later states of the change. ``evaluate`` returns the result of the change
    for an alternative, and for the chosen cabling if it receives None.
    """
    return _DoubtSearch(cablings, states, evaluate).run()


class _DoubtSearch:
    def __init__(
        self,
        cablings: Cablings,
        states: Sequence[SiteState],
        evaluate: Callable[[Alternative | None], Evaluation],
    ) -> None:
        self._cablings, self._states, self._evaluate = cablings, states, evaluate
        self._old = states[0]

    def run(self) -> CablingDoubt | None:
        chosen = self._evaluate(None)
        if chosen.is_harmful:
            return self._excuse() or self._disagreement(chosen)
        return (
            self._guess_about_snooping(is_harmful=False)
            or self._untested_crossing()
            or self._changed_uplink()
            or self._disagreement(chosen)
            or self._changed_feeder()
            or self._unsuitable_port()
        )

    def _doubt(self, question: str, step: str = _STATE_CABLING) -> CablingDoubt:
        return CablingDoubt(reason=question, remedy=step, table=tuple(self._table()))

    # --- other cablings -------------------------------------------------------------------------------------

    def _excuse(self) -> CablingDoubt | None:
        """Return a doubt if the change does no harm if the input lacks a switch, or if a default is wrong."""
        for find_alternative in (self._with_missing_switch, self._cablings.with_retagged_ports):
            alternative = find_alternative()
            if alternative is not None and not self._evaluate(alternative).is_harmful:
                question = f"the change is harmful with some cablings: {alternative.question}"
                doubt = self._doubt(question, _STATE_CABLING if self._old.switches else _ADD_SWITCH)
                return replace(doubt, harmless=alternative)
        return self._guess_about_snooping(is_harmful=True)

    def _with_missing_switch(self) -> Alternative | None:
        """Return the cabling with a missing switch, unless nothing in the input suggests such a switch."""
        cablings = self._cablings
        has_other_port = False
        for link in cablings.possibly_outside:
            port = cablings.placement.get(link)
            if port is None or (link.subnet is not None and cablings.open.known_vlan(link.subnet) is None):
                return cablings.with_missing_switch()
            # A spare port that is like the nodes' ports in all states is no sign of an uplink.
            for spare in cablings.spare_ports:
                if cablings.vlans_of(link) <= member_vlans(spare.settings):
                    has_other_port |= self._history.kind(spare) != self._history.kind(port)
        # If the cluster's VLAN lacks a querier, the question is whether multicast works, and not the port.
        if has_other_port and not vlans_to_flood(self._old):
            return cablings.with_missing_switch()
        return None

    def _guess_about_snooping(self, *, is_harmful: bool) -> CablingDoubt | None:
        """Return a doubt if a guess breaks the multicast of OLD, and the result is the opposite without it.

        ``is_harmful`` is the result with that guess. A broken start can also hide the harm of a change.
        """
        old = self._old
        if not old.config.transport.needs_multicast or Assessment(old).membership.is_whole:
            return None
        if self._cablings.is_start_known:
            return None
        flooded = Alternative(question="", setting=replace(old.setting, simulates_snooping=False), moves={})
        if self._evaluate(flooded).is_harmful == is_harmful:
            return None
        question = question_about_snooping(self._states, self._cablings.old_site, is_harmful=is_harmful)
        if question is None:
            return None
        harmless = flooded if is_harmful else None
        return CablingDoubt(
            reason=question.text, remedy=question.remedy, code=question.code, harmless=harmless
        )

    def _disagreement(self, chosen: Evaluation) -> CablingDoubt | None:
        """Return a doubt if another cabling gives another result, or if there are too many cablings."""
        worse = None
        for number, alternative in enumerate(self._cablings.alternatives(self._states)):
            if number == MAX_ALTERNATIVES:
                return self._doubt(f"there are too many possible cablings: {alternative.question}")
            if not self._cablings.is_possible(alternative.apply(self._old)):
                continue
            result = self._evaluate(alternative)
            question = f"the result depends on the cabling: {alternative.question}"
            if chosen.is_harmful and not result.is_harmful:
                return replace(self._doubt(question), harmless=alternative)
            if worse is None and result.is_worse_than(chosen):
                worse = self._doubt(question)
                if not chosen.is_harmful:
                    break
        return worse

    def _unsuitable_port(self) -> CablingDoubt | None:
        """Return a doubt if the input has too few suitable ports, and it matters whether OLD has a fault."""
        for alternative in self._cablings.with_unsuitable_ports():
            if self._evaluate(alternative).is_harmful:
                return self._doubt(alternative.question)
        return None

    # --- ports whose settings are unknown -------------------------------------------------------------------

    @cached_property
    def _unknown_cards(self) -> set[Card]:
        """The cards whose port may have any settings, because it is in no file or was not identified."""
        cards = {card for link in self._cablings.possibly_outside for card in link.cards}
        for state in self._states:
            for card, cable in state.cables.items():
                if cable.is_guess and not cable.port and card.host in self._cablings.open.participants:
                    cards.add(card)
        return cards - self._old.setting.direct_cables.keys()

    @cached_property
    def _unknown_links(self) -> list[SwitchLink]:
        """The links between switches in the input that have an unknown port."""
        links = [link for link in self._old.setting.links if STAND_IN not in link.switches]
        return [link for link in links if not all(port for _, port in link.ends)]

    def _untested_crossing(self) -> CablingDoubt | None:
        """Return a doubt if traffic crosses an unknown port in a way that such a port often rejects."""
        if not self._unknown_cards and not self._unknown_links:
            return None
        proven = ProvenPaths(self._old)
        for state in self._distinct_networks():
            crossings = proven.new_crossings(state)
            for at_card in crossings.cards:
                card = at_card.hop.card
                if card in self._unknown_cards and (demand := self._demand(at_card, state)):
                    subject = f"the unknown switch port of {card.name} of {card.host}"
                    question = f"{at_card.need} needs {demand}: does {subject} allow that?"
                    doubt = self._doubt(question, self._step_for(card, state))
                    left = self._abandoned_cards(card.host, state)
                    return replace(doubt, leaves_known_port=bool(left - self._unknown_cards))
            for at_port in crossings.ports:
                is_untested = not at_port.aspects.isdisjoint(
                    {TrafficAspect.PORT, TrafficAspect.VLAN, TrafficAspect.SIZE}
                )
                if is_untested and _is_unknown_link_end(at_port.hop.port):
                    question = f"which port of {at_port.hop.port.switch} leads to the other switch?"
                    return self._doubt(f"{at_port.describe()}: {question}")
        return None

    def _distinct_networks(self) -> Iterator[SiteState]:
        """Yield the later states, except for those that only start or stop nodes."""
        seen = set()
        for state in self._states:
            configs = frozenset(map(id, state.running.values()))
            key = id(state.hosts), id(state.switches), id(state.cables), configs, id(state.ceph)
            off = frozenset(state.off & state.switches.keys())
            if (key, off) not in seen and state is not self._old:
                yield state
            seen.add((key, off))

    def _demand(self, crossing: NewCrossing[HostHop], state: SiteState) -> str:
        """Return what a new crossing demands of the card's port, or an empty string if any port allows it."""
        hop, aspects = crossing.hop, crossing.aspects
        host = state.hosts[hop.card.host]
        is_new_card = TrafficAspect.PORT in aspects
        if is_new_card and not hop.is_standby and self._abandoned_cards(hop.card.host, state):
            return "a failover"
        if is_new_card and state.cables[hop.card].switch != STAND_IN:
            return "a port that it does not use today"
        if TrafficAspect.VLAN in aspects and (hop.tag or not is_new_card):
            return f"VLAN {hop.tag}" if hop.tag else "untagged frames"
        mtu = min(host.tracer.mtu(name) for name in hop.layers)
        if TrafficAspect.SIZE in aspects and mtu > STANDARD_MTU:
            return f"an MTU of {mtu}"
        sends_multicast = any(config.transport.needs_multicast for config in state.running.values())
        if (
            TrafficAspect.ADDRESS in aspects
            and sends_multicast
            and not self._old.config.transport.needs_multicast
        ):
            return "multicast"
        return ""

    def _abandoned_cards(self, host: str, state: SiteState) -> set[Card]:
        """Return the cards of a host that are active in OLD, but no longer in a state."""
        if host not in self._old.hosts:
            return set()
        return {card for card, _ in _active_cards(self._old, host) - _active_cards(state, host)}

    def _step_for(self, card: Card, state: SiteState) -> str:
        if not state.switches or card in self._cablings.missing_switches:
            return _ADD_SWITCH
        return _STATE_CABLING

    def _changed_uplink(self) -> CablingDoubt | None:
        """Return a doubt if a step restricts a spare port that may lead to a node or to a switch."""
        cablings = self._cablings
        open_switches = {switch for link in self._unknown_links for switch, port in link.ends if not port}
        missing = set(cablings.missing_switches.values())
        if not (open_switches or missing or self._guessed_stand_ins):
            return None
        for port in cablings.spare_ports:
            if not self._history.loses_traffic(port, self._used_vlans, counts_power=False):
                continue
            affected = f"the change affects {port.title}"
            if hosts := sorted(port.hosts & self._guessed_stand_ins):
                return self._doubt(f"{affected}: does {hosts[0]} use it?")
            if port.switch in open_switches and not port.hosts and self._spans_switches:
                return self._doubt(f"{affected}: does it lead to another switch?")
            if missing and port.hosts <= missing:
                question = f"{affected}: does it lead to {join_names(sorted(missing))}?"
                return self._doubt(question, _ADD_SWITCH if port.hosts else _STATE_CABLING)
        return None

    def _changed_feeder(self) -> CablingDoubt | None:
        """Return a doubt if a step restricts a spare port behind which the switch of a link may be."""
        for link in self._cablings.possibly_outside:
            has_files = self._old.hosts[link.host].configuration is not None
            chosen = self._cablings.placement.get(link)
            # Behind another switch, a bond would keep its carrier and might not fail over.
            is_single_card = has_files and len(link.uplink.cards) == 1
            for port in self._cablings.spare_ports:
                if is_single_card and chosen and self._history.kind(port) == self._history.kind(chosen):
                    continue  # The result already includes the same loss on the chosen port.
                vlans = self._cablings.vlans_of(link)
                if not has_files and not vlans:
                    vlans = member_vlans(port.settings)  # Such a host may use any tag and any bond.
                is_possible = port.hosts <= {link.host} and (port.settings.mode == "trunk" or not link.tags)
                if is_possible and self._history.loses_traffic(port, vlans, counts_power=True):
                    return self._doubt(f"the change affects {port.title}: does it lead to {link.host}?")
        return None

    @cached_property
    def _history(self) -> PortHistory:
        return PortHistory(self._states)

    @cached_property
    def _guessed_stand_ins(self) -> set[str]:
        """The nodes without files that have one of several ports that name them."""
        hosts = set()
        for card, cable in self._old.cables.items():
            host = self._old.hosts.get(card.host)
            if cable.is_guess and cable.port and host is not None and host.configuration is None:
                hosts.add(card.host)
        return hosts

    @cached_property
    def _used_vlans(self) -> frozenset[int]:
        """The VLANs in which the nodes have addresses in OLD."""
        vlans: set[int] = set()
        for node in self._old.running:
            for paths in self._old.hosts[node].exits.values():
                for path in paths:
                    vlans.update(vlan for _, vlan in self._old.switching.port_vlans(node, path))
        return frozenset(vlan for vlan in vlans if vlan)

    @property
    def _spans_switches(self) -> bool:
        """Whether the cluster may depend on a link between switches, for its traffic or for its querier."""
        switches = {port.switch for port in self._old.switching.port_of.values()} - {STAND_IN}
        return len(switches) > 1 or self._old.config.transport.needs_multicast

    # --- the guessed cabling --------------------------------------------------------------------------------

    def _table(self) -> list[str]:
        """Return the chosen cables of the hosts that take part in a need, and those between the switches."""
        cablings, old = self._cablings, self._old
        rows = []
        for card, cable in sorted(old.cables.items()):
            if card.host not in cablings.open.participants or card in old.setting.direct_cables:
                continue
            if cable.port:
                rows.append((*card, cable.switch, cable.port))
            else:
                switch = cablings.missing_switches.get(card, _UNKNOWN_SWITCH)
                rows.append((*card, switch, str(len(rows) + 1)))
        used: set[End] = set()
        for link in old.setting.links:
            if STAND_IN not in link.switches:
                near, far = (self._likely_end(end, used) for end in link.ends)
                used.update((near, far))
                rows.append((*near, *far))
        return format_cables(rows)

    def _likely_end(self, end: End, used: set[End]) -> End:
        """Return the end of a link between switches. An unknown end gets a spare trunk of its switch."""
        switch, name = end
        if name:
            return end
        for port in self._cablings.spare_ports:
            is_trunk = port.settings.mode == "trunk" and self._used_vlans & member_vlans(port.settings)
            if is_trunk and port.switch == switch and not port.hosts and port.ends[0] not in used:
                return port.ends[0]
        return switch, _UNKNOWN_PORT


def _is_unknown_link_end(port: ActivePort) -> bool:
    _, name = port.key
    return not port.members and not port.cards and STAND_IN not in {port.switch, name.removeprefix("to ")}


def _active_cards(state: SiteState, host: str) -> set[tuple[Card, Hashable]]:
    """Return the active card of each uplink of a host, with its cable."""
    cards: set[tuple[Card, Hashable]] = set()
    for uplink in state.hosts[host].uplinks.values():
        for card, _ in state.switching.carriers(host, uplink)[:1]:
            cards.add((card, state.cables[card]))
    return cards
