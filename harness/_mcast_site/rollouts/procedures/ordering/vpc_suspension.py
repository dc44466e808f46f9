"""Find the steps in which the suspension of a vPC leg can cost quorum.

The configurations do not show which peer is the secondary, so each peer is tried in that role.
"""

import math
from collections.abc import Collection, Iterator

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.changes.change_check.switches.vpc_consistency import (
    Parameters,
    consistency_parameters,
    differing,
)
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.needs.switching import Outage, PortKey
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.ingest.site_network.wiring import STAND_IN, Card
from _mcast_site.model.devices import Port
from _mcast_site.model.switch_settings.features import WHOLE_SWITCH
from .possible_outages import may_lose_quorum
from .steps import StepTransition, perform_in_turn


def suspension_assumptions(start: SiteState, transition: StepTransition, label: str) -> Iterator[Assumption]:
    """Yield an assumption if the step that ``label`` names relies on a leg that may be suspended.

    The running site is taken to work with the differences that its peers have at the ``start``.
    """
    switches = transition.after.switches
    for name in sorted(switches.keys() & start.switches.keys()):
        if not consistency_parameters(switches[name].configuration):
            continue
        if any(_depends_on_role(start, part, name) for part in perform_in_turn(transition)):
            reason = (
                f"{label} leaves the vPC settings of {name} different from those of its peer; quorum is lost "
                "if a peer suspends its legs"
            )
            file = switches[name].configuration.coverage.source
            yield AssumptionCode.MLAG_SUSPENSION.assumption(file=file, reason=reason)
            return


def _depends_on_role(start: SiteState, transition: StepTransition, name: str) -> bool:
    """Return whether quorum is lost after a step if a switch or its peer is the secondary."""
    state = transition.after
    if name not in state.switches or not state.off.isdisjoint((name, state.setting.mlag_peers.get(name))):
        return False
    lags = _suspended_lags(start, state, name)
    return any(may_lose_quorum(transition, outage, math.inf) for outage in _outages(state, name, lags))


def _suspended_lags(start: SiteState, state: SiteState, name: str) -> list[Port]:
    """Return the legs and the peer link of a switch that a new difference from its peer concerns."""
    switch = state.switches[name]
    subjects = list(consistency_parameters(switch.configuration))
    lags = [switch.port(subject) for subject in subjects if subject != WHOLE_SWITCH]
    inconsistent = set()
    for subject in subjects:
        if _differences(start, state, name, subject) - _differences(start, start, name, subject):
            inconsistent.add(subject)
    concerned = [lag for lag in lags if lag.name in inconsistent]
    if WHOLE_SWITCH in inconsistent or any(lag.is_peer_link for lag in concerned):
        return lags
    return concerned


def _differences(start: SiteState, state: SiteState, name: str, subject: str) -> set[str]:
    """Return the parameters of a LAG or of a whole switch that have another value on the peer."""
    switch = state.switches[name]
    own = _parameters(switch, subject)
    peer = state.switches.get(state.setting.mlag_peers.get(name, ""))
    if peer is None:  # A peer that is not in the input keeps the settings that both had at the start.
        return differing(own, _parameters(start.switches[name], subject))
    if subject == WHOLE_SWITCH:
        return differing(own, _parameters(peer, subject))
    lag = switch.port(subject)
    for port in peer.ports.values():
        if port.members and (port.mlag, port.is_peer_link) == (lag.mlag, lag.is_peer_link):
            return differing(own, _parameters(peer, port.name))
    return set()


def _parameters(switch: SiteSwitch, subject: str) -> Parameters:
    return consistency_parameters(switch.source(subject)).get(subject, {})


def _outages(state: SiteState, name: str, lags: Collection[Port]) -> Iterator[Outage]:
    """Yield the outage if a switch suspends some LAGs, and the outage if its peer does, or both at once."""
    if not lags:
        return
    keys = {state.switching.key_of(name, lag.name) for lag in lags}
    bonded_cards = _bonded_cards(state, keys)
    peer_links = {(name, lag.name) for lag in lags if lag.is_peer_link}
    others = {*state.switches, STAND_IN} - {name}
    scopes = state.switches[name].configuration.device.scopes
    cases = [{name, *others}] if scopes.suspends_both_vpc_legs else [{name}, others]
    for suspending in cases:
        cards = {card for card in bonded_cards if state.cables[card].switch in suspending}
        blocked: set[tuple[PortKey, int]] = set()
        for port in state.switching.ports.values():
            if port.key not in keys or port.cards:
                continue
            if port.key in peer_links or all(owner in suspending for owner, _ in port.members):
                blocked.update((port.key, vlan) for vlan in port.vlans)
        yield Outage(cards=frozenset(cards), blocked=frozenset(blocked))


def _bonded_cards(state: SiteState, keys: Collection[PortKey]) -> list[Card]:
    """Return the working cards of the bonds on some LAGs, including their cards on a missing peer."""
    cards = []
    for host in state.powered_hosts.values():
        for uplink in host.uplinks.values():
            carriers = state.switching.carriers(host.name, uplink)
            if any(port.key in keys for _, port in carriers):
                cards += [card for card, _ in carriers]
    return cards
