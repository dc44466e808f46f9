"""Find the rows of the table of effects that apply to a step, and the ports that they interrupt."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import lru_cache

from _mcast.config.tree_timers import FORWARD_DELAY_S
from _mcast_site.changes.change_check.switches.port_delays import restart_reason
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.needs.switching import ActivePort, PortKey
from _mcast_site.emit.effects import EffectTable
from _mcast_site.emit.model import OutageScope, SwitchEffect
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.model.port_trees import port_tree
from .switch_settings import moving_lines

End = tuple[str, str]
"""A switch and one of its physical ports. The name of an unknown port is empty."""
_PAUSE_S = 15.0
"""The assumed time from one restart to the next, if the commands wait in between until the links are up."""


@dataclass(frozen=True, slots=True, kw_only=True)
class AppliedEffect:
    """A row that applies to a change, with the ports and VLANs of its statements.

    ``ports`` holds the physical ports that the row concerns. It includes the unknown ports, as an empty name,
    if the row concerns a whole bridge or switch.
    """

    row: SwitchEffect
    subjects: frozenset[str]
    ports: frozenset[str]


@dataclass(frozen=True, slots=True, kw_only=True)
class StoppedPort:
    """A port that keeps its carrier, but does not forward some VLANs from the start of a step."""

    vlans: frozenset[int]
    until_s: float
    cause: str


@dataclass(slots=True)
class SwitchOutages:
    """The interruptions that the switch commands of a step cause.

    ``restarts`` holds the times after the start of the step at which each link restarts.
    """

    restarts: dict[End, set[float]] = field(default_factory=dict)
    stopped: dict[PortKey, StoppedPort] = field(default_factory=dict)
    reloading: list[str] = field(default_factory=list)
    rows: list[tuple[str, SwitchEffect]] = field(default_factory=list)
    """The switch and the row of each effect that interrupts a link in use."""

    def restarts_at(self, end: End, at_s: float) -> bool:
        """Return whether a link restarts at a time after the start of the step."""
        return at_s in self.restarts.get(end, ())


@lru_cache(maxsize=256)  # The search performs the same step from many states.
def applied_effects(old: SiteSwitch, new: SiteSwitch) -> tuple[AppliedEffect, ...]:
    """Return the rows for the statements that change between two states of a switch."""
    if old is new:
        return ()
    table = EffectTable.of(old.configuration)
    subjects_by_row: dict[SwitchEffect, set[str]] = {}
    ports_by_row: dict[SwitchEffect, set[str]] = {}
    for line, subjects in moving_lines(old, new):
        clause = line.change.setting.clause
        for row in table.rows(clause, subjects):
            subjects_by_row.setdefault(row, set()).update(subjects)
            bridge = clause.context[-1] if row.interrupts is OutageScope.BRIDGE else ""
            ports_by_row.setdefault(row, set()).update(_ports(row, old, new, subjects, bridge))
    effects = []
    for row, ports in ports_by_row.items():
        effects.append(
            AppliedEffect(row=row, subjects=frozenset(subjects_by_row[row]), ports=frozenset(ports))
        )
    return tuple(effects)


def _ports(
    row: SwitchEffect, old: SiteSwitch, new: SiteSwitch, subjects: frozenset[str], bridge: str
) -> set[str]:
    """Return the physical ports that one statement concerns."""
    if row.interrupts in {None, OutageScope.LINK}:
        ports: set[str] = set()
        for name in subjects & new.ports.keys():
            ports.update(new.port(name).members or (name,))
        return ports
    if bridge and bridge not in old.device.bridges:
        return set()  # A new bridge has no traffic yet.
    names = {name for name in new.ports if not bridge or new.group(name).bridge == bridge}
    return {"", *names}


def restarted_ports(old: SiteSwitch, new: SiteSwitch) -> set[str]:
    """Return the ports whose own statements restart their links."""
    ports: set[str] = set()
    for effect in applied_effects(old, new):
        if effect.row.interrupts is OutageScope.LINK:
            ports |= effect.ports
    return ports


def ends_of(port: ActivePort) -> tuple[End, ...]:
    """Return the physical ports of a port or LAG."""
    return port.members or ((port.switch, ""),)


@lru_cache(maxsize=64)
def switch_outages(before: SiteState, after: SiteState) -> SwitchOutages:
    """Return the interruptions of the links in use between two states. The result must not be modified."""
    outages = SwitchOutages()
    if before.switches is after.switches:
        return outages
    for name, new in after.switches.items():
        old = before.switches.get(name)
        if old is None or name in after.off:
            continue
        for effect in applied_effects(old, new):
            if effect.row.interrupts is not None and _add_outages(outages, name, effect, before, after):
                outages.rows.append((name, effect.row))
    return outages


def _add_outages(
    outages: SwitchOutages, name: str, effect: AppliedEffect, before: SiteState, after: SiteState
) -> bool:
    """Add the interruptions by one row, and return whether there are any."""
    row = effect.row
    if row.interrupts is OutageScope.SWITCH:
        outages.reloading.append(name)
        return True
    is_interrupting = False
    ports = list(_ports_with_delays(after))
    interval_s = _PAUSE_S + max((delay_s for _, delay_s in ports), default=0.0)
    for port, delay_s in ports:
        members = [member for switch, member in ends_of(port) if switch == name and member in effect.ports]
        if not members:
            continue
        if row.interrupts in {OutageScope.LINK, OutageScope.ALL_LINKS}:
            for position, member in enumerate(members):
                # The commands shut down the members of a LAG in turn, unless they shut down the LAG itself.
                turns = [position if row.needs_shutdown and member in effect.subjects else 0]
                if row.interrupts is OutageScope.ALL_LINKS:  # The command for each port restarts them again.
                    turns = list(range(len(effect.subjects) or 1))
                times_s = outages.restarts.setdefault((name, member), set())
                times_s.update(turn * interval_s for turn in turns)
            is_interrupting = True
            continue
        switches = before.switches[name], after.switches[name]
        stopped = _stopped_port(row, port, members[0], delay_s, switches)
        if stopped.vlans:
            earlier = outages.stopped.get(port.key, stopped)
            longest = max(earlier, stopped, key=lambda each: each.until_s)
            outages.stopped[port.key] = StoppedPort(
                vlans=earlier.vlans | stopped.vlans, until_s=longest.until_s, cause=longest.cause
            )
            is_interrupting = True
    return is_interrupting


def _ports_with_delays(state: SiteState) -> Iterator[tuple[ActivePort, float]]:
    """Yield each port in use with the time for which it blocks. The slower end of a trunk decides."""
    for port in state.switching.ports.values():
        if port.cards:
            yield port, port.delay_s
    for near, far in state.switching.trunks:
        delay_s = max(near.delay_s, far.delay_s)
        yield near, delay_s
        yield far, delay_s


def _stopped_port(
    row: SwitchEffect, port: ActivePort, member: str, delay_s: float, switches: tuple[SiteSwitch, SiteSwitch]
) -> StoppedPort:
    """Return how a port stops forwarding when its bridge or its spanning tree restarts."""
    old, new = switches
    if row.interrupts is OutageScope.BRIDGE:
        cause = f"the bridge of {new.name} stops its ports when {row.setting} changes"
        return StoppedPort(vlans=port.vlans, until_s=row.length_s + delay_s, cause=cause)
    # An unknown port may be any port of the switch, and its delay is that of the default timers.
    candidates = [member] if member else [name for name in new.ports if new.is_enabled(name)]
    until_s = max(delay_s, row.length_s) if member else 2 * FORWARD_DELAY_S
    vlans = set()
    for vlan in port.vlans:
        if any(_restarts_tree(row, old, new, name, vlan) for name in candidates):
            vlans.add(vlan)
    title = port.title_on(new.name)
    cause = f"the spanning tree of {new.name} restarts, and blocks {title} for {until_s:g} s"
    return StoppedPort(vlans=frozenset(vlans), until_s=until_s, cause=cause)


def _restarts_tree(row: SwitchEffect, old: SiteSwitch, new: SiteSwitch, name: str, vlan: int) -> bool:
    """Return whether a port blocks a VLAN because its spanning tree starts again. An edge port does not."""
    new_tree = port_tree(new.device, new.group(name), (vlan,))
    if not new_tree.blocks:
        return False
    old_tree = port_tree(old.device, old.group(name), (vlan,))
    return not row.only_if_modelled or bool(restart_reason(name, old_tree, new_tree))
