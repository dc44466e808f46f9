"""Derive the view of one network state from a plan that has ``configure`` steps."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace

from multicast_harness._internal.plan.types.actions import Action
from multicast_harness._internal.plan.types.devices import End, ImpairedEnd, PlanSwitch
from multicast_harness._internal.plan.types.model import Plan
from multicast_harness._internal.plan.types.network_states import NetworkState


def view_of_state(plan: Plan, number: int) -> Plan:
    """Return the result of ``Plan.network_after``."""
    state = plan.states[number]
    latest: dict[str, PlanSwitch] = {}
    for earlier in plan.states[: number + 1]:
        latest.update((switch.name, switch) for switch in earlier.changed_switches)
    switches = tuple(latest[name] for name in state.switch_names)
    hosts = tuple(
        replace(plan.host(place.host), switch=place.switch, port=place.port, up=place.up)
        for place in state.places
    )
    ends = _own_ends(state, switches)
    devices = {"", *state.switch_names, *(host.name for host in hosts)}
    actions = (_own_action(action, ends) for action in plan.actions if action.target in devices)
    return replace(
        plan,
        switches=switches,
        hosts=hosts,
        links=state.links,
        live_ports=state.live_ports,
        disconnections=state.disconnections,
        impaired=_own_impairments(plan.impaired, ends),
        relayed=tuple((ends[a], ends[b]) for a, b in plan.relayed if a in ends and b in ends),
        actions=tuple(actions),
        states=(),
    )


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
