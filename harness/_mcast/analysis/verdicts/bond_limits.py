"""Find the passes that a simplified bond, MLAG pair or neighbour table cannot justify."""

from _mcast.plan.neighbours import can_stop_resolution
from _mcast.plan.types.filters import SwitchFilter
from _mcast.plan.types.mlag_filters import member_states, members_up
from _mcast.plan.types.model import Expectation, Plan, Subject
from ..observations.history import History
from .assumptions import requires_loss
from .balancing_bonds import describe_unmodelled_balancing
lazy from .unresolved_neighbours import describe_unresolved_neighbour


def describe_bond_limit(history: History, expectation: Expectation) -> str:
    """State why real bonds or neighbour entries could reverse a pass. Return "" if they cannot."""
    limit = describe_unmodelled_balancing(history, expectation) or _describe_peer_acl(
        history.plan, expectation
    )
    if limit or (history.has_resolved_neighbours and not history.plan.routers):
        return limit
    impairments = (item for end in history.plan.impaired_ever for item in end.impairments)
    needs_multicast = history.plan.vxlans or any(host.address6 for host in history.plan.hosts)
    if not needs_multicast and not any(map(can_stop_resolution, impairments)):
        return ""
    return describe_unresolved_neighbour(history, expectation)


def _describe_peer_acl(plan: Plan, expectation: Expectation) -> str:
    """Name an ACL that drops more than the real ACL of one MLAG peer, if the expectation requires a loss."""
    subject: Subject | None = getattr(expectation, "subject", None)
    if subject is None or not requires_loss(expectation):
        return ""
    for switch in plan.network_at(subject.from_s).switches:
        for item in switch.filters:
            if item.mlag_port and _covers_some_members(plan, switch.name, item, subject):
                return (
                    f"the traffic on the other MLAG peer would bypass the ACL {item.name} on "
                    f"{item.mlag_port} (use the same ACL on both peers)"
                )
    return ""


def _covers_some_members(plan: Plan, switch: str, item: SwitchFilter, subject: Subject) -> bool:
    """Return whether members with and without an ACL are up at any time in the evaluated period."""
    later = (action.at_s for action in plan.actions if subject.from_s < action.at_s < subject.until_s)
    for at_s in (subject.from_s, *later):
        states = member_states(action for action in plan.actions if action.at_s <= at_s)
        positions = members_up(switch, item, states)
        if positions is None or set() < positions.intersection(item.members) < positions:
            return True
    return False
