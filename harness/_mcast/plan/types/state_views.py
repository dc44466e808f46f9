"""Derive the view of one network state from a plan that has ``configure`` steps."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace

from .actions import Action
from .devices import End, ImpairedEnd, PlanHost, PlanSwitch
from .network_states import NetworkState


class StateView:
    """The switches and hosts of the last of some states, with the names that its link ends have there."""

    def __init__(self, states: Sequence[NetworkState], host_named: Callable[[str], PlanHost]) -> None:
        state = states[-1]
        latest: dict[str, PlanSwitch] = {}
        for earlier in states:
            latest.update((switch.name, switch) for switch in earlier.changed_switches)
        self.switches = tuple(latest[name] for name in state.switch_names)
        self.hosts = tuple(
            replace(host_named(place.host), switch=place.switch, port=place.port, up=place.up)
            for place in state.places
        )
        self._ends = _own_ends(state, self.switches)
        self._devices = {"", *state.switch_names, *(host.name for host in self.hosts)}

    def actions(self, actions: Iterable[Action]) -> tuple[Action, ...]:
        """Return the actions for the devices of the state."""
        return tuple(_own_action(action, self._ends) for action in actions if action.target in self._devices)

    def impairments(self, impaired: Iterable[ImpairedEnd]) -> tuple[ImpairedEnd, ...]:
        """Return the impairments of the links that exist in the state."""
        return _own_impairments(impaired, self._ends)

    def links(self, pairs: Iterable[tuple[End, End]]) -> tuple[tuple[End, End], ...]:
        """Return the links that exist in the state."""
        ends = self._ends
        return tuple((ends[a], ends[b]) for a, b in pairs if a in ends and b in ends)


def _own_ends(state: NetworkState, switches: Iterable[PlanSwitch]) -> dict[End, End]:
    """Map each link end of the plan that exists in a state to the name that it has there."""
    own = [End(device=place.host, port="eth0") for place in state.places]
    for switch in switches:
        own += (End(device=switch.name, port=port.name) for port in switch.ports)
    renamed = dict(state.planned_ends)
    found = {end: end for end in own if end not in renamed}
    return found | {planned: end for end, planned in renamed.items()}


def _own_action(action: Action, ends: Mapping[End, End]) -> Action:
    if not (action.ends or action.impaired or action.block or action.switches):
        return action
    block = action.block
    if block is not None:
        blocked = tuple(ends[end] for end in block.ends if end in ends)
        block = replace(block, ends=blocked) if blocked else None
    return replace(
        action,
        ends=tuple(ends[end] for end in action.ends if end in ends),
        impaired=_own_impairments(action.impaired, ends),
        block=block,
        switches=(),
        live_ports=(),
    )


def _own_impairments(impaired: Iterable[ImpairedEnd], ends: Mapping[End, End]) -> tuple[ImpairedEnd, ...]:
    return tuple(replace(entry, end=ends[entry.end]) for entry in impaired if entry.end in ends)
