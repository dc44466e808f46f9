"""The switches and cables of a rehearsal, and the timeline steps that change them.

All settings come from the site's configurations through the builder. The conclusions of the needs are not
used here, so an error in the needs cannot make a lab pass.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from ipaddress import IPv4Network
from typing import Any

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.testing.scenario_data import CITATIONS, OneLine, Section, variant_changes, without_citations
from _mcast.text import abbreviate
from _mcast_site.changes.needs.state import SiteState, link_addresses
from _mcast_site.ingest.site_network.builder import SiteNetwork, build_network, stand_in_switch
from _mcast_site.ingest.site_network.queriers import queried_vlans
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.ingest.site_network.wiring import STAND_IN, Card
from _mcast_site.replica.plans import SOURCE

LinkName = str | tuple[str, ...]
_PLACEHOLDERS = IPv4Network("198.19.0.0/16")
"""The addresses that the scenario gives to the cards. The hosts' commands assign the real addresses."""
_MAX_PREFIX_LENGTH = 24
_MAX_NAMED = 3


def uses_multicast(state: SiteState) -> bool:
    """Return whether the corosync.conf of any node specifies a transport that needs multicast."""
    configs = (*state.files.values(), *state.running.values())
    return any(config.transport.needs_multicast for config in configs)


def placeholder_address(index: int) -> str:
    """Return the address and prefix length that the scenario gives to the card with an index."""
    return f"{_PLACEHOLDERS[index + 1]}/{_PLACEHOLDERS.prefixlen}"


class RehearsalNetwork:
    """The network section for each state of a rollout.

    Every section has the same devices, and lacks the ``omitted`` cards. A switch that a state lacks is
    powered off.
    """

    def __init__(self, states: Sequence[SiteState], omitted: Collection[Card] = ()) -> None:
        setting = states[0].setting
        self._switches = _earliest_switches(states)
        self._peers = setting.direct_cables
        self.cards: dict[Card, None] = {}
        """The cards that any state uses, as an ordered set."""
        for state in states:
            self.cards |= dict.fromkeys(card for card in state.layout().uplinks if card not in omitted)
        self.hosts = list(dict.fromkeys(card.host for card in self.cards))

        self.vlans = setting.vlans
        """The VLANs that the switches and the hosts' bridges carry."""
        # Multicast also depends on the queriers, which may be in other VLANs and need an address.
        multicast_states = [state for state in states if uses_multicast(state)]
        for state in multicast_states:
            self.vlans |= queried_vlans(state.switches, state.cables.values(), state.setting.vlans)
        self._subnet = _cluster_subnet(multicast_states[0]) if multicast_states else _PLACEHOLDERS

        self._networks: dict[tuple[int, ...], SiteNetwork] = {}
        for state in states:
            key = _key(state)
            if key not in self._networks:
                self._networks[key] = self._build(state)

    @property
    def assumptions(self) -> Iterator[Assumption]:
        """The guesses of the builder for all states, and the inferred direct cables."""
        for network in self._networks.values():
            yield from network.assumptions
        cables = []
        for near, far in self._peers.items():
            if near < far:  # Each cable appears once for each of its ends.
                cables.append(f"{near.host} {near.name} to {far.host} {far.name}")
        if cables:
            reason = (
                f"direct cables are assumed to lead from {abbreviate(cables, _MAX_NAMED)}, because these "
                "cards are configured as a mesh and have no known switch port"
            )
            yield AssumptionCode.REPLICA_STAND_IN.assumption(file=SOURCE, reason=reason)

    def section(self, state: SiteState) -> Section:
        """Return the network of a state, without the hosts' own configuration."""
        network = self._networks[_key(state)]
        # A step cannot add a switch or a spanning tree, so all states get them if any state needs them.
        all_networks = self._networks.values()
        switches = dict(network.switches)
        needs_stand_in = any(STAND_IN in built.switches for built in all_networks)
        if needs_stand_in:
            switches.setdefault(STAND_IN, stand_in_switch(self.vlans))
        section: Section = {"subnet": str(self._subnet), "switches": switches, "nodes": self._nodes(network)}
        if network.links:
            section["links"] = network.links
        if any(built.has_loop for built in all_networks):
            section["spanning_tree"] = True
        return section

    def _nodes(self, network: SiteNetwork) -> Section:
        """Return the hosts with their cards. Each card has a placeholder address."""
        nodes: Section = {host: {"nics": {}} for host in self.hosts}
        for index, card in enumerate(self.cards):
            peer = self._peers.get(card)
            far_end = network.ports[card] if peer is None else _interface(peer)
            nic = OneLine(on=far_end, address=placeholder_address(index))
            nodes[card.host]["nics"][card.name] = nic
        return nodes

    def changes(self, before: SiteState, after: SiteState) -> Section:
        """Return the value of the ``configure`` step between two states. It is empty if nothing changes."""
        if _key(before) == _key(after):
            return {}
        old = self.section(before)
        return variant_changes(old, _with_old_citations(old, self.section(after)))

    def switches_off(self, state: SiteState) -> list[str]:
        """Return the switches that have no power in a state, or that are not installed."""
        return [name for name in self._switches if name in state.off or name not in state.switches]

    def link(self, card: Card) -> LinkName:
        """Return the name by which timeline steps refer to a card's cable."""
        if card in self._peers:
            return tuple(sorted((_interface(card), _interface(self._peers[card]))))
        return _interface(card)

    def _build(self, state: SiteState) -> SiteNetwork:
        """Build the network of a state, with the switches and cards of all other states too."""
        with_all_switches = replace(state, switches={**self._switches, **state.switches})
        layout = with_all_switches.layout()
        cards_on_switches = [card for card in self.cards if card not in self._peers]
        cables = {card: layout.cables[card] for card in cards_on_switches}
        network = build_network(replace(layout, cables=cables, vlans=self.vlans))
        switches, assumptions = state.apply_switch_behaviour(network.switches)
        return replace(network, switches=switches, assumptions=[*network.assumptions, *assumptions])


def _earliest_switches(states: Sequence[SiteState]) -> dict[str, SiteSwitch]:
    """Return the earliest version of each switch that any state has."""
    switches: dict[str, SiteSwitch] = {}
    for state in states:
        switches = {**state.switches, **switches}  # The version that is already there has priority.
    return switches


def _interface(card: Card) -> str:
    return f"{card.host}.{card.name}"


def _key(state: SiteState) -> tuple[int, ...]:
    """Return a value that is equal for states that share their devices and cables."""
    return id(state.switches), id(state.cables), id(state.hosts)


def _with_old_citations(old: Any, new: Any) -> Any:
    """Return the new settings, but with the old line numbers for the parts that are otherwise unchanged."""
    if without_citations(old) == without_citations(new):
        return old
    if not (isinstance(old, dict) and isinstance(new, dict)):
        return new
    merged = dict(new)
    for key in new:
        if key in old and key not in CITATIONS:
            merged[key] = _with_old_citations(old[key], new[key])
    return merged


def _cluster_subnet(state: SiteState) -> IPv4Network:
    """Return the subnet of the first corosync link, in which a querier without a known address gets one."""
    for node, config in state.files.items():
        host = state.hosts.get(node)
        if host is None:
            continue
        for address in link_addresses(config, node).values():
            assigned = host.find(address) if address else None
            if assigned is None:
                continue
            subnet = assigned.value.network
            if isinstance(subnet, IPv4Network):
                # The planner needs enough addresses for all devices.
                prefix_length = min(subnet.prefixlen, _MAX_PREFIX_LENGTH)
                return subnet.supernet(new_prefix=prefix_length)
    return _PLACEHOLDERS
