"""Compile each ``configure`` step into the changes that lead from one state of the network to the next."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.assumptions import AssumptionCode
from _mcast.net.protocols.dialect import Dialect
from _mcast.scenario.sections.configure import Configure
from ..resolve.names import ErrorCollector, Loc
from ..settings.behaviour import SwitchConfiguration
from ..steps.bond_actions import bond_actions, carrier_failovers, failover_actions
from ..steps.changes import Change
from ..steps.mii_monitor import CarrierChange
from ..steps.power_steps import PowerSteps
from ..steps.switch_steps import SwitchSteps
from ..steps.tree_actions import TreeActions
from ..topology.bonds import PlannedBond
from ..types.actions import Action, ActionKind
from ..types.by_protocol import ByProtocol
from ..types.network_states import ConfigureStep
from .link_steps import ChangingLinkSteps
from .states import PlannedState
from .union import NetworkUnion

_MAX_LISTED_SETTINGS = 4
_TREE_SETTINGS = (
    "the new spanning tree settings apply from the next link change, but a real switch may block its ports "
    "while its spanning tree restarts"
)


class ConfigureSteps:
    """Resolves the ``configure`` steps of a timeline. Calls must be made in chronological order."""

    def __init__(
        self,
        union: NetworkUnion,
        links: ChangingLinkSteps,
        switches: SwitchSteps,
        power: PowerSteps,
        tree: TreeActions | None,
        errors: ErrorCollector,
    ) -> None:
        self._union = union
        self._links = links
        self._switches = switches
        self._power = power
        self._tree = tree
        self._errors = errors
        self._transitions = {transition.index: transition for transition in union.transitions}
        self._initial_carriers = self._carriers = links.bond_carriers()
        self._carrier_changes: dict[str, list[CarrierChange]] = {}
        self._bypassed: set[tuple[str, str]] = set()

    def changes(self, written: Configure, loc: Loc) -> tuple[Change, ...]:
        """Return the changes of the step at ``loc``, with the link ends of the union."""
        index = loc[1]
        assert isinstance(index, int)
        step, state = self._transitions[index].step, self._transitions[index].state
        before = self._switches.configurations()
        self._power.release_queriers(loc)
        links = self._links.reconfigure(state, loc)
        self._switches.reconfigure(state.names, state.network, written)
        self._power.hold_queriers(loc)
        self._change_tree(step, state, loc)
        reconfigure = Change(
            kind=ActionKind.RECONFIGURE,
            text=_describe(step),
            switches=self._union.switches_in(state),
            live_ports=tuple(state.network.wiring.live_ports),
        )
        snooping = _snooping_changes(before, self._switches.configurations())
        return (*links.down, reconfigure, *links.impaired, *snooping, *links.up)

    def _change_tree(self, step: ConfigureStep, state: PlannedState, loc: Loc) -> None:
        settings = self._union.tree_in(state)
        if self._tree is not None and settings is not None:
            self._tree.reconfigure(settings)
        if any(setting.path[2:4] == ("stp", "mode") for setting in step.settings):
            self._errors.assume(loc, AssumptionCode.RAPID_CONVERGENCE, _TREE_SETTINGS)

    def in_union(self, change: Change) -> Change:
        """Translate the link ends of another step's change from the current state to the union."""
        return self._links.in_union(change)

    def finish_step(self, at_s: float, loc: Loc, line: int) -> None:
        """Record the effects that the latest step, of any kind, has on bonds and MLAG pairs."""
        self._follow_carriers(at_s, line)
        before, self._bypassed = self._bypassed, set(self._links.bypassed_peer_links())
        for own, peer in sorted(self._bypassed - before):
            reason = (
                f"an MLAG member is down while the peer link of {own} and {peer} lacks one of its VLANs, but "
                "the frames on the remaining member bypass the peer link"
            )
            self._errors.assume(loc, AssumptionCode.MLAG_PEER_LINK, reason)

    # --- active-backup bonds ------------------------------------------------------------------------------

    def _follow_carriers(self, at_s: float, line: int) -> None:
        before, self._carriers = self._carriers, self._links.bond_carriers()
        for (node, interface), up in self._carriers.items():
            if up != before[node, interface]:
                change = CarrierChange(at_s=at_s, interface=interface, up=up, line=line)
                self._carrier_changes.setdefault(node, []).append(change)

    def bond_actions(self, actions: Sequence[Action]) -> Iterator[Action]:
        """Yield the failovers of all bonds. A node's bond follows carriers, which VLANs do not affect."""
        union = self._union
        first = union.initial.network
        bridge_bonds = [bond for bond in first.bonds if bond.stem is not None]
        yield from bond_actions(bridge_bonds, first.hosts, actions, union.labels, is_reconfigured=True)
        node_bonds: dict[str, PlannedBond] = {}
        for state in union.states:
            node_bonds.update((bond.host, bond) for bond in state.network.bonds if bond.stem is None)
        for node, bond in node_bonds.items():
            down = [name for name in bond.written.interfaces if not self._initial_carriers[node, name]]
            initial = replace(self._bond_in(union.initial, bond), down=frozenset(down))
            later = [(each.step, self._bond_in(each.state, bond)) for each in union.transitions]
            failovers = carrier_failovers(initial, self._carrier_changes.get(node, []))
            yield from failover_actions(initial, (node,), failovers, union.labels, later)

    def _bond_in(self, state: PlannedState, bond: PlannedBond) -> PlannedBond:
        """Return a bond with the links that carry its VLAN in a state, and their ports in the union."""
        own = next((each.links for each in state.network.bonds if each.host == bond.host), ())
        renamed = self._union.planned_ends(state).items()
        ports = {end.port: planned.port for end, planned in renamed if end.device == bond.device.name}
        return replace(bond, links=own, planned_ports=tuple(ports.items()))


def _describe(step: ConfigureStep) -> str:
    listed = [str(setting) for setting in step.settings[:_MAX_LISTED_SETTINGS]]
    if (more := len(step.settings) - len(listed)) > 0:
        listed.append(f"and {more} more")
    return f"configure {'; '.join(listed)}" if listed else "configure (nothing changes)"


def _snooping_changes(
    before: dict[str, ByProtocol[SwitchConfiguration]], after: dict[str, ByProtocol[SwitchConfiguration]]
) -> Iterator[Change]:
    for name, configured in after.items():
        changes = []
        for dialect, new in configured.items():
            changes += _describe_snooping(dialect, before[name][dialect], new)
        if changes:
            text = f"{name}: {', '.join(changes)}"
            yield Change(kind=ActionKind.CONFIGURE, text=text, target=name, configured=configured)


def _describe_snooping(
    dialect: Dialect, before: SwitchConfiguration, after: SwitchConfiguration
) -> list[str]:
    old, new = before.behaviour, after.behaviour
    prefix = "MLD " if dialect is Dialect.MLD else ""
    changes = []
    if old.snooping != new.snooping:
        changes.append(f"{prefix}snooping {'on' if new.snooping else 'off'}")
    if (old.querier is None) != (new.querier is None):
        changes.append(f"{prefix}querier {'off' if new.querier is None else 'on'}")
    if old != new and not changes:
        changes.append(f"new {dialect.name} settings")
    return changes
