"""Predict whether quorum holds during and after a step."""

from __future__ import annotations

from dataclasses import replace
from typing import NamedTuple

from multicast_harness._internal.text import join_names
from multicast_harness._internal.workflows.rollout.needs.assessment import Assessment
from multicast_harness._internal.workflows.rollout.needs.membership import Membership
from multicast_harness._internal.workflows.rollout.ordering.steps import Action, Transition
from multicast_harness._internal.workflows.rollout.ordering.transients import list_phases, negotiation_s

_LINK_RECOVERY_S = 3.0
"""The time that kronosnet needs to bring a link up again."""


class Harm(NamedTuple):
    """The effect of a step that is not safe, and its cause. Both are clauses."""

    effect: str
    cause: str = ""

    def __str__(self) -> str:
        return f"{self.effect} ({self.cause})" if self.cause else self.effect


def predict_harm(
    transition: Transition, before: Assessment, after: Assessment, outsiders: frozenset[str]
) -> Harm | None:
    """Describe how a step costs a node its quorum, or return None if it is safe.

    ``outsiders`` names the nodes that had no quorum before the rollout.
    """
    if transition.is_impossible or transition.exited:
        return Harm("the step fails", transition.remarks[-1])
    if _is_harmed(before.membership, after.membership, outsiders):
        return Harm(
            "; ".join(filter(None, (after.membership.problem, after.membership.consequence))), after.cause
        )
    state = transition.after
    if restarting := transition.step.devices(Action.RESTART):
        others = {node: config for node, config in state.running.items() if node not in restarting}
        membership = Assessment(replace(state, running=others)).membership
        if not others or _is_harmed(before.membership, membership, outsiders):
            return Harm(
                "all nodes lose quorum",
                f"too few nodes run while corosync restarts on {join_names(restarting)}",
            )
    limit_s = min((config.token_s + config.consensus_s for config in state.running.values()), default=0.0)
    # A booting node starts corosync only when its links are up.
    booting = transition.step.devices(Action.POWER_ON)
    steady = {node: config for node, config in state.running.items() if node not in booting}
    for phase in reversed(list_phases(transition)):
        if phase.until_s + negotiation_s(phase, state) + _LINK_RECOVERY_S >= limit_s:
            membership = Assessment(replace(phase.state, running=steady)).membership
            if _is_harmed(before.membership, membership, outsiders):
                return Harm(f"{membership.problem} for a while", phase.cause)
    return None


def _is_harmed(before: Membership, after: Membership, outsiders: frozenset[str]) -> bool:
    running = {node for members in after.partitions for node in members}
    return (
        bool(running - after.quorate - (outsiders - before.quorate))
        or after.is_split_brain > before.is_split_brain
    )
