"""The interruptions while a step takes effect: links that restart, and ports that block afterwards."""

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import chain

from _mcast.plan.topology.aggregates import NEGOTIATION_S
from _mcast.text import join_names
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.needs.switching import Outage, PortKey
from _mcast_site.emit.model import BRIEF_INTERRUPTION_S, SWITCH_RESTART_S
from _mcast_site.ingest.site_network.hosts import Bundling, Host
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.hosts import OVS_INTERNAL
from .restarts import decide_restarts
from .steps import StepTransition
from .switch_effects import SwitchOutages, ends_of, switch_outages

LINK_RESTART_S = BRIEF_INTERRUPTION_S
"""The assumed time for which an interface that restarts is down."""
_LINK_RECOVERY_S = 3.0
"""The time that kronosnet needs to bring a link up again."""


@dataclass(frozen=True, slots=True, kw_only=True)
class TransientPhase:
    """A state that lasts until ``until_s`` after the start of a step.

    Its interruptions have lasted since ``since_s``.
    """

    until_s: float
    state: SiteState
    cause: str
    since_s: float = 0.0


@dataclass(slots=True)
class _Blocking:
    """The times, counted from the start of a step, at which its interruptions end.

    ``ends_s`` holds the time for each VLAN of a port, and ``causes`` has one cause for each time.
    """

    ends_s: dict[tuple[PortKey, int], float] = field(default_factory=dict)
    causes: dict[float, str] = field(default_factory=dict)

    def blocked_at(self, at_s: float) -> frozenset[tuple[PortKey, int]]:
        """Return the ports and VLANs that are still blocked at a time."""
        return frozenset(port_vlan for port_vlan, end_s in self.ends_s.items() if end_s > at_s)

    def extend(self, port: PortKey, vlans: frozenset[int], until_s: float, cause: str) -> None:
        """Block some VLANs of a port at least until a time."""
        for vlan in vlans:
            self.ends_s[port, vlan] = max(until_s, self.ends_s.get((port, vlan), 0.0))
        self.causes.setdefault(until_s, cause)


def list_phases(transition: StepTransition) -> list[TransientPhase]:
    """Return the states between the start of a step and its final state."""
    before, after = transition.before, transition.after
    if _has_same_network(before, after):
        return []
    restarting = frozenset(card for card in after.switching.port_of if _restarts(before, after, card))
    blocking = _all_blocking(before, after, restarting)
    outages = switch_outages(before, after)
    if outages.reloading:
        return _reload_phases(after, outages.reloading)

    # A phase ends whenever an interruption does, and it includes all interruptions that last longer.
    phases = []
    from_s = 0.0
    for until_s, cause in sorted(blocking.causes.items()):
        cards_down = restarting if from_s < LINK_RESTART_S else frozenset()
        outage = Outage(cards=cards_down, blocked=blocking.blocked_at(from_s))
        state = replace(after, outage=outage)
        phases.append(TransientPhase(until_s=until_s, state=state, cause=cause))
        from_s = until_s
    return [*phases, *_later_restart_phases(after, outages)]


def _reload_phases(after: SiteState, names: Sequence[str]) -> list[TransientPhase]:
    """Return the state while some switches restart, and then the states in which their ports block."""
    while_off = replace(after, off=after.off.union(names), lasts_s=SWITCH_RESTART_S)
    cause = f"{join_names(names)} must restart for the change"
    phases = [TransientPhase(until_s=SWITCH_RESTART_S, state=while_off, cause=cause)]
    blocking = _blocking_by_spanning_tree(while_off, after, restarting=frozenset())
    from_s = 0.0
    for until_s, cause in sorted(blocking.causes.items()):
        phases.append(
            TransientPhase(
                since_s=SWITCH_RESTART_S,
                until_s=SWITCH_RESTART_S + until_s,
                state=replace(after, outage=Outage(blocked=blocking.blocked_at(from_s))),
                cause=cause,
            )
        )
        from_s = until_s
    return phases


def _later_restart_phases(after: SiteState, outages: SwitchOutages) -> Iterator[TransientPhase]:
    """Yield a state for each restart that follows a pause, such as that of the second member of a LAG."""
    for at_s in sorted(set().union(*outages.restarts.values()) - {0.0}):
        cards = set()
        for card, cable in after.cables.items():
            if outages.restarts_at((cable.switch, cable.port), at_s):
                cards.add(card)
        yield TransientPhase(
            since_s=at_s,
            until_s=at_s + LINK_RESTART_S,
            state=replace(after, outage=Outage(cards=frozenset(cards & after.switching.port_of.keys()))),
            cause="a further command restarts a link",
        )


def spare_time_s(phase: TransientPhase, after: SiteState) -> float:
    """Return how much longer a phase could last before the nodes that it separates form a new membership."""
    # A new membership forms when both the token timeout and the consensus timeout have expired.
    timeouts_s = [config.token_s + config.consensus_s for config in after.running.values()]
    interruption_s = phase.until_s - phase.since_s + negotiation_s(phase, after) + _LINK_RECOVERY_S
    return min(timeouts_s, default=0.0) - interruption_s


def _has_same_network(before: SiteState, after: SiteState) -> bool:
    # A step replaces only the parts of a state that it changes, so comparing their identities is enough.
    has_same_devices = before.hosts is after.hosts and before.switches is after.switches
    return has_same_devices and before.cables is after.cables and before.off is after.off


def _all_blocking(before: SiteState, after: SiteState, restarting: frozenset[Card]) -> _Blocking:
    """Combine the interruptions by the spanning tree with those by restarting VLAN interfaces and links."""
    by_tree = _blocking_by_spanning_tree(before, after, restarting)
    by_vlans = _blocking_by_restarted_vlans(before, after)
    # The spanning tree has priority where both have an entry.
    ends_s = by_vlans.ends_s | by_tree.ends_s
    causes = by_vlans.causes | by_tree.causes
    if restarting:
        card = min(restarting)
        causes[LINK_RESTART_S] = f"the link of {card.name} on {card.host} restarts"
    blocking = _Blocking(ends_s=ends_s, causes=causes)
    _add_switch_outages(blocking, after, switch_outages(before, after))
    return blocking


def _add_switch_outages(blocking: _Blocking, after: SiteState, outages: SwitchOutages) -> None:
    """Add the ports that a switch's commands stop, and the links between switches that they restart."""
    for key, stopped in outages.stopped.items():
        blocking.extend(key, stopped.vlans, stopped.until_s, stopped.cause)
    if not outages.restarts:
        return
    for near, far in after.switching.trunks:
        for port in (near, far):
            restarting = [outages.restarts_at(end, 0.0) for end in ends_of(port)]
            if not any(restarting):
                continue
            # A LAG keeps forwarding unless all its members restart together.
            vlans = port.vlans if all(restarting) else frozenset()
            until_s = LINK_RESTART_S + max(near.delay_s, far.delay_s)
            if port.bundling is Bundling.LACP:
                until_s += NEGOTIATION_S
            blocking.extend(port.key, vlans, until_s, f"the link of {port.title} restarts")


def _blocking_by_spanning_tree(before: SiteState, after: SiteState, restarting: frozenset[Card]) -> _Blocking:
    """Return the times for which the switch ports block the VLANs that they gain."""
    blocking = _Blocking()
    for key, port in after.switching.ports.items():
        earlier = before.switching.ports.get(key)
        loses_carrier = bool(port.cards) and restarting.issuperset(port.cards)
        # A port that comes up blocks all its VLANs, whereas a working port blocks only the new ones.
        blocked_vlans = port.vlans
        if earlier is not None and not earlier.fault and not loses_carrier:
            blocked_vlans = port.vlans - earlier.vlans
        if not blocked_vlans or not port.delay_s:
            continue
        until_s = port.delay_s
        if loses_carrier:
            until_s += LINK_RESTART_S
        cause = f"the spanning tree blocks {port.title} for {port.delay_s:g} s"
        blocking.extend(key, blocked_vlans, until_s, cause)
    return blocking


def _blocking_by_restarted_vlans(before: SiteState, after: SiteState) -> _Blocking:
    """Represent each VLAN interface that restarts on a host as a blocked VLAN on the host's switch ports."""
    blocking = _Blocking()
    for name, host in after.powered_hosts.items():
        for interface in sorted(restarted_vlans(before, after, name)):
            blocking.causes.setdefault(LINK_RESTART_S, f"{interface} on {name} restarts")
            for port_vlan in port_vlans(after, host, interface):
                blocking.ends_s[port_vlan] = LINK_RESTART_S
    return blocking


def negotiation_s(phase: TransientPhase, after: SiteState) -> float:
    """Return the further time that the ports need after a phase, before they forward frames."""
    for card in phase.state.outage.cards:
        if after.switching.port_of[card].bundling is Bundling.LACP:
            return NEGOTIATION_S
    return 0.0


def _restarts(before: SiteState, after: SiteState, card: Card) -> bool:
    """Return whether a card that has a carrier after a step gains or regains it during the step."""
    had_carrier = card in before.switching.port_of
    return not had_carrier or restarts_link(before, after, card)


def restarts_link(before: SiteState, after: SiteState, card: Card) -> bool:
    """Return whether a card loses its carrier at the start of a step.

    It does if it gets another cable, LAG, bond, bridge or MTU, or if a tool or its switch restarts it.
    """
    cable = after.cables[card]
    if before.cables[card] != cable:
        return True
    if switch_outages(before, after).restarts_at((cable.switch, cable.port), 0.0):
        return True
    return _port_changes_lag(before, after, card) or _host_restarts_card(before, after, card)


def _port_changes_lag(before: SiteState, after: SiteState, card: Card) -> bool:
    """Return whether the switch port of a card joins or leaves a LAG."""
    cable = after.cables[card]
    old, new = before.switches.get(cable.switch), after.switches.get(cable.switch)
    if not cable.port or old is None or new is None:
        return False
    return old.group(cable.port).name != new.group(cable.port).name


def restarted_cards(before: SiteState, after: SiteState) -> Iterator[Card]:
    """Yield the cards that their hosts restart, including those that carry only guests."""
    for name, host in after.hosts.items():
        cards = (Card(name, card) for card, interface in host.tracer.interfaces.items() if not interface.kind)
        yield from (card for card in cards if _host_restarts_card(before, after, card))


def _host_restarts_card(before: SiteState, after: SiteState, card: Card) -> bool:
    """Return whether a host's network tool restarts a card, or gives it another bond, bridge or MTU."""
    old, new = before.hosts.get(card.host), after.hosts.get(card.host)
    if old is None or new is None or old is new:
        return False
    if card.name in decide_restarts(old, new, before).interrupted:
        return True
    return _role(old, card.name) != _role(new, card.name)


def restarted_vlans(before: SiteState, after: SiteState, name: str) -> set[str]:
    """Return the VLAN interfaces and internal ports of a host that restart. Their cards keep the carrier."""
    old, new = before.hosts.get(name), after.hosts.get(name)
    if old is None or new is None or old is new:
        return set()
    restarted = set()
    for interface in decide_restarts(old, new, before).interrupted:
        if new.tracer.interfaces[interface].kind in {"vlan", OVS_INTERNAL}:
            restarted.add(interface)
    return restarted


def port_vlans(state: SiteState, host: Host, interface: str) -> Iterator[tuple[PortKey, int]]:
    """Yield the switch ports and VLANs that carry the frames which pass through an interface."""
    for path in chain.from_iterable(host.exits.values()):
        if interface not in path.layers:
            continue
        for port, vlan in state.switching.port_vlans(host.name, path):
            if vlan:
                yield port.key, vlan


def _role(host: Host, card: str) -> list[Hashable]:
    """Return the MTU of a card, and the names and bonding modes of the two masters above it.

    Two levels cover a bond in a bridge. The result is empty for an unused card.
    """
    if card not in host.tracer.interfaces:
        return []
    role: list[Hashable] = [host.tracer.mtu(card)]
    name = card
    for _level in range(2):
        masters = host.tracer.masters(name)
        name = masters[0] if masters else ""
        bond = host.device.lags.get(name)
        bonding_mode = None if bond is None else bond.bundling
        role.append((name, bonding_mode))
    return role
