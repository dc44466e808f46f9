"""The interruptions while a step takes effect: links that restart, and ports that block afterwards."""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from dataclasses import dataclass, replace

from multicast_harness._internal.ingest.draft.site_network.hosts import Bundling, Host
from multicast_harness._internal.ingest.draft.site_network.wiring import Card
from multicast_harness._internal.workflows.rollout.needs.state import SiteState
from multicast_harness._internal.workflows.rollout.needs.switching import Outage, PortKey
from multicast_harness._internal.workflows.rollout.ordering.steps import Transition

LINK_RESTART_S = 2.0
"""The assumed time for which a card has no carrier after it gets another bond, bridge, MTU or cable."""
BOND_RESTART_DEFAULTS = {"lacp_rate": "slow", "xmit_hash_policy": "layer2", "min_links": 0}
"""The options for which ifupdown2 takes a Linux bond down, as it does for its mode, with their defaults."""
_NEGOTIATION_S = 3.0
"""The time that LACP needs to bring up a LAG."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Phase:
    """A state that lasts from ``from_s`` until ``until_s`` after the start of a step."""

    from_s: float
    until_s: float
    state: SiteState
    cause: str


def list_phases(transition: Transition) -> list[Phase]:
    """Return the states between the start of a step and its final state."""
    before, after = transition.before, transition.after
    if all(getattr(before, part) is getattr(after, part) for part in ("hosts", "switches", "cables", "off")):
        return []
    restarting = frozenset(card for card in after.switching.port_of if _restarts(before, after, card))
    earlier = before.switching.ports
    ends_s: dict[tuple[PortKey, int], float] = {}
    causes: dict[float, str] = {}
    for key, port in after.switching.ports.items():
        is_down = bool(port.cards) and restarting.issuperset(port.cards)
        has_worked = key in earlier and not earlier[key].fault and not is_down
        gained = port.vlans - earlier[key].vlans if has_worked else port.vlans
        if gained and port.delay_s:
            until_s = port.delay_s + (LINK_RESTART_S if is_down else 0.0)
            ends_s |= {(key, vlan): until_s for vlan in gained}
            causes.setdefault(until_s, f"the spanning tree blocks {port.title} for {port.delay_s:g} s")
    if restarting:
        card = min(restarting)
        causes.setdefault(LINK_RESTART_S, f"the link of {card.name} on {card.host} restarts")
    phases, from_s = [], 0.0
    for until_s, cause in sorted(causes.items()):
        outage = Outage(
            cards=restarting if from_s < LINK_RESTART_S else frozenset(),
            blocked=frozenset(place for place, end_s in ends_s.items() if end_s > from_s),
        )
        phases.append(Phase(from_s=from_s, until_s=until_s, state=replace(after, outage=outage), cause=cause))
        from_s = until_s
    return phases


def negotiation_s(phase: Phase, after: SiteState) -> float:
    """Return the further time that the ports need after a phase, before they forward frames."""
    ports = (after.switching.port_of[card] for card in phase.state.outage.cards)
    return _NEGOTIATION_S if any(port.bundling is Bundling.LACP for port in ports) else 0.0


def _restarts(before: SiteState, after: SiteState, card: Card) -> bool:
    return card not in before.switching.port_of or restarts_link(before, after, card)


def restarts_link(before: SiteState, after: SiteState, card: Card) -> bool:
    """Return whether a card gets another cable, LAG, bond, bridge or MTU, or whether its bond restarts."""
    cable = after.cables[card]
    if before.cables[card] != cable:
        return True
    if cable.port and cable.switch in before.switches and cable.switch in after.switches:
        groups = {state.switches[cable.switch].group(cable.port).name for state in (before, after)}
        if len(groups) > 1:
            return True
    old, new = before.hosts.get(card.host), after.hosts.get(card.host)
    if old is None or new is None or old is new:
        return False
    return list(_role(old, card.name)) != list(_role(new, card.name))


def _role(host: Host, card: str) -> Iterator[Hashable]:
    """Yield the MTU of a card, and the bond and the bridge above it. An unused card yields nothing."""
    if card not in host.tracer.interfaces:
        return
    yield host.tracer.mtu(card)
    name = card
    for _ in ("bond", "bridge"):
        name = next(iter(host.tracer.masters(name)), "")
        bond = host.device.lags.get(name)
        yield name, bond and bond.bundling
        if bond is not None and not host.tracer.interfaces[name].is_ovs_bond:
            yield from (bond.settings.get(key, default) for key, default in BOND_RESTART_DEFAULTS.items())
