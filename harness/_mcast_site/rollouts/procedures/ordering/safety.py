"""Predict whether quorum holds during and after a step."""

from dataclasses import replace
from itertools import pairwise
from typing import NamedTuple

from _mcast.text import join_names
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.membership import ClusterMembership
from _mcast_site.changes.needs.state import link_addresses
from .assessments import assessment_of
from .restarts import decide_restarts
from .steps import StepAction, StepTransition, perform_in_turn
from .transients import list_phases, spare_time_s


class Harm(NamedTuple):
    """The effect of a step that is not safe, and its cause. Both are clauses."""

    effect: str
    cause: str = ""
    outage_s: float = 0.0
    """The length of the interruption that causes a temporary loss of quorum, or 0 for any other harm."""

    def __str__(self) -> str:
        return f"{self.effect} ({self.cause})" if self.cause else self.effect


def predict_harm(
    transition: StepTransition, before: Assessment, after: Assessment, outsiders: frozenset[str]
) -> Harm | None:
    """Describe how a step makes the cluster worse, or return None if it is safe.

    A step is not safe if a node loses quorum, if a node that it starts gets no quorum, or if it causes a
    split brain. ``outsiders`` names the nodes that had no quorum before the rollout. They may remain without
    quorum, even across a restart, so that a broken cluster can be repaired.
    """
    if transition.is_impossible or transition.exited:
        return Harm(effect="the step fails", cause=transition.remarks[-1])
    # The step is not to blame for a node that already lacks quorum.
    running_or_outside = outsiders.union(before.state.running)
    excused = running_or_outside - before.membership.quorate
    if _is_harmed(before.membership, after.membership, excused):
        effects = [clause for clause in (after.membership.problem, after.membership.consequence) if clause]
        return Harm(effect="; ".join(effects), cause=after.cause)
    return (
        _reset_harm(transition, before.membership)
        or _restart_harm(transition, before.membership, excused)
        or _transient_harm(transition, before.membership, excused)
        or predict_lost_group(transition)
        or predict_pause_harm(transition, outsiders)
    )


def _reset_harm(transition: StepTransition, before: ClusterMembership) -> Harm | None:
    """Describe the harm if SBD resets a node that keeps its quorum."""
    for state in (transition.interim, transition.after):
        if state is None or state.setting.policy != "sbd":
            continue
        membership = assessment_of(state).membership
        for node in membership.fenced:
            if node in membership.quorate and node not in before.fenced:
                cause = "with two_node, diskless SBD treats the loss of the only peer as a loss of quorum"
                return Harm(effect=f"{node} resets itself", cause=cause)
    return None


def _restart_harm(
    transition: StepTransition, before: ClusterMembership, excused: frozenset[str]
) -> Harm | None:
    """Describe the harm if the remaining nodes lose quorum while a step restarts corosync on others."""
    if transition.interim is None:
        return None
    meanwhile = assessment_of(transition.interim).membership
    stops_cluster = bool(before.quorate) and not transition.interim.running
    if not (stops_cluster or _is_harmed(before, meanwhile, excused)):
        return None
    restarting = join_names(transition.step.devices(StepAction.RESTART))
    return Harm(
        effect="all nodes lose quorum", cause=f"too few nodes run while corosync restarts on {restarting}"
    )


def predict_lost_group(transition: StepTransition) -> Harm | None:
    """Describe the harm if a step may delete the device on which a running corosync has joined its group.

    Corosync does not join again on the new device, and it still reports quorum while the ring is stalled.
    """
    for node in transition.step.devices(StepAction.NETWORK):
        if not _keeps_running_over_multicast(transition, node):
            continue
        if interface := _deleted_link_interface(transition, node):
            return Harm(
                effect=f"{node} leaves the multicast group, and the ring stalls",
                cause=f"the commands may delete {interface} and create it again while corosync runs",
            )
    return None


def _keeps_running_over_multicast(transition: StepTransition, node: str) -> bool:
    config = transition.after.running.get(node)
    if config is None or not config.transport.needs_multicast:
        return False
    # A daemon that starts in this step joins the group on the new device.
    starting_nodes = transition.step.devices(StepAction.START, StepAction.RESTART)
    return node in transition.before.running and node not in starting_nodes


def _deleted_link_interface(transition: StepTransition, node: str) -> str:
    """Return an interface with a corosync address that a step may delete, or an empty string."""
    before, after = transition.before, transition.after
    deleted = decide_restarts(before.hosts[node], after.hosts[node], before).deleted
    for address in link_addresses(after.running[node], node).values():
        if address is None:
            continue
        assigned = before.hosts[node].find(address)
        if assigned is not None and assigned.interface in deleted:
            return assigned.interface
    return ""


def predict_pause_harm(transition: StepTransition, outsiders: frozenset[str]) -> Harm | None:
    """Describe the harm of a pause within a step, whose commands are entered on one device at a time."""
    if not transition.before.running and not transition.after.running:
        return None
    parts = perform_in_turn(transition)
    for part, following in pairwise(parts):
        harm = predict_harm(part, Assessment(part.before), Assessment(part.after), outsiders)
        if harm is None:
            continue
        # An operation on the whole cluster names no device.
        next_device = following.step.operations[0].device or "the next node"
        pause = f"the commands are entered one device at a time, and before those for {next_device}"
        return Harm(effect=f"{pause}, {harm.effect}", cause=harm.cause)
    return None


def _transient_harm(
    transition: StepTransition, before: ClusterMembership, excused: frozenset[str]
) -> Harm | None:
    """Describe the harm of an interruption that lasts long enough for a new membership to form."""
    state = transition.after
    # A booting node starts corosync only when its links are up.
    booting = transition.step.devices(StepAction.POWER_ON)
    steady = {node: config for node, config in state.running.items() if node not in booting}
    for phase in reversed(list_phases(transition)):
        if spare_time_s(phase, state) > 0:
            continue
        membership = Assessment(replace(phase.state, running=steady)).membership
        if _is_harmed(before, membership, excused):
            outage_s = phase.until_s - phase.since_s
            return Harm(effect=f"{membership.problem} for a while", cause=phase.cause, outage_s=outage_s)
    return None


def _is_harmed(before: ClusterMembership, after: ClusterMembership, excused: frozenset[str]) -> bool:
    """Return whether a split brain begins, or a running node that is not ``excused`` has no quorum."""
    if after.is_split_brain and not before.is_split_brain:
        return True
    return not excused.issuperset(after.without_quorum)
