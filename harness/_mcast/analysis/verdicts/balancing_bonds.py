"""Find the predictions that a balance-tlb or balance-alb bond could reverse.

The model uses only the active member of such a bond. The kernel also sends on every other member that it
considers up, so the two differ while one of several members cannot deliver.
"""

import math
from collections.abc import Iterator

from _mcast.plan.types.bonds import PlanBond
from _mcast.plan.types.model import (
    ActionKind,
    Cast,
    End,
    Expectation,
    ExpectQueries,
    ExpectTables,
    Plan,
    Subject,
)
from _mcast.scenario.sections.bonds import BondMode
from ..observations.history import History
from .host_load import end_time_s


def describe_unmodelled_balancing(history: History, expectation: Expectation) -> str:
    """State which bond makes the prediction for an expectation unreliable. Return "" if no bond does."""
    plan = history.plan
    if not history.is_predicted or isinstance(expectation, ExpectTables | ExpectQueries):
        return ""
    subject: Subject | None = getattr(expectation, "subject", None)
    from_s = 0.0 if subject is None else subject.from_s  # the state of a tool depends on all earlier losses
    modes = {BondMode.BALANCE_TLB, BondMode.BALANCE_ALB}
    multicast = {stream.number for stream in plan.streams if stream.cast is Cast.MULTICAST}
    if subject is not None and multicast.issuperset(subject.streams):
        modes.remove(BondMode.BALANCE_TLB)  # this mode sends all multicast on the active member
    for bond in plan.bonds:
        if bond.options.mode not in modes:
            continue
        for member, since_s, until_s in _faulty_periods(plan, bond):
            if max(since_s, from_s) < min(until_s, end_time_s(expectation)):
                return (
                    f"the {bond.options.mode} bond of {bond.owner} balances traffic while {member} is "
                    "faulty or blocked, which only a kernel bond can show (use --backend virtual)"
                )
    return ""


def _faulty_periods(plan: Plan, bond: PlanBond) -> Iterator[tuple[str, float, float]]:
    """Yield the member, start and end of each period in which the bond uses a faulty member."""
    links = [link for link in plan.links if link.a[0] == bond.far_end.device]
    if len(links) < 2:
        return
    for link in links:
        member = link.a[1]
        ends = {End(device=link.a[0], port=member)}
        if bond.options.mode == BondMode.BALANCE_ALB:  # only this mode also receives on all members
            ends.add(End(device=link.b[0], port=link.b[1]))
        impairments = {entry.end: entry.impairments for entry in plan.impaired if entry.end in ends}
        used_from_s = 0.0 if link.up else math.inf
        since_s = 0.0
        for action in (*plan.actions, None):
            until_s = math.inf if action is None else action.at_s
            if any(impairments.values()):
                yield member, max(since_s, used_from_s), until_s
            if action is None:
                break
            since_s = until_s
            impairments.update((item.end, item.impairments) for item in action.impaired if item.end in ends)
            if ends.isdisjoint(action.ends):
                continue
            if action.kind is ActionKind.LINK_UP:
                used_from_s = min(used_from_s, since_s + bond.options.updelay_s)
            elif action.kind is ActionKind.LINK_DOWN:
                yield member, max(since_s, used_from_s), since_s + bond.options.downdelay_s
                used_from_s = math.inf
