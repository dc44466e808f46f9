"""Apply the ACL of one MLAG peer only while a bond has a member link on that peer."""

from collections.abc import Iterable, Mapping
from dataclasses import replace

from .devices import End, MemberState
from .filters import SwitchFilter
from .model import Action, Plan

MemberStates = Mapping[End, tuple[MemberState, ...]]


def member_states(actions: Iterable[Action]) -> MemberStates:
    """Return the states of the member links that some actions have changed, keyed by the end of the bond."""
    return {entry.end: entry.members for action in actions for entry in action.impaired if entry.members}


def members_up(switch: str, item: SwitchFilter, states: MemberStates) -> set[int] | None:
    """Return the positions of the members that are up on the port of an MLAG peer's ACL.

    Return None for any other filter, and if no member has changed.
    """
    members = (
        states.get(End(device=switch, port=(*item.ingress, *item.egress)[0])) if item.mlag_port else None
    )
    return None if members is None else {position for position, state in enumerate(members) if state.is_up}


def is_bypassed(switch: str, item: SwitchFilter, states: MemberStates) -> bool:
    """Return whether a filter belongs to an MLAG peer whose member links are all down."""
    positions = members_up(switch, item, states)
    return positions is not None and positions.isdisjoint(item.members)


def has_peer_filters(plan: Plan) -> bool:
    """Return whether the state of a member link can change the filters of a plan."""
    return any(item.mlag_port for switch in plan.switches for item in switch.filters)


def without_bypassed_filters(plan: Plan, states: MemberStates) -> Plan:
    """Return the plan with only the filters that frames can reach."""
    if not states:
        return plan
    switches = []
    for switch in plan.switches:
        filters = tuple(item for item in switch.filters if not is_bypassed(switch.name, item, states))
        switches.append(replace(switch, filters=filters))
    return replace(plan, switches=tuple(switches))
