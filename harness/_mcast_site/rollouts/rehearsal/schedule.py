"""The times at which a rehearsal performs and checks its steps."""

import math
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, replace

from _mcast_site.changes.needs.predicted_health import forms_ring, possibly_excluded
from _mcast_site.changes.needs.state import SiteState
from ..procedures.ordering.assessments import assessment_of, link_needs
from ..procedures.ordering.steps import (
    Operation,
    RolloutStep,
    StepAction,
    StepTransition,
    final_state,
    perform,
    perform_all,
)
from ..procedures.ordering.transients import TransientPhase, list_phases, negotiation_s
from .multicast_timers import MulticastTimers

PROBE_S = 2
"""The time that the connection probes need."""
_START_S = 18
"""The time that kronosnet needs to start, and to reach its normal ping timeout."""
_PACEMAKER_S, _DEVICE_S = 12, 12
"""The further times until Pacemaker has elected a coordinator, and until a quorum device votes."""
_MARGIN_S = 5
SMALL_CLUSTER = 6
"""The number of nodes above which a rehearsal saves time with less load and fewer final restarts."""
NETWORK_ACTIONS = (
    StepAction.NETWORK,
    StepAction.CABLES,
    StepAction.DUPLICATES,
    StepAction.SWITCH,
    StepAction.POWER_OFF,
    StepAction.POWER_ON,
)
FIREWALL_ACTIONS = (StepAction.FIREWALL, StepAction.SHARED_FIREWALL)
_CONFIGURING_ACTIONS = (
    StepAction.NETWORK,
    StepAction.CABLES,
    StepAction.SWITCH,
    StepAction.COPY,
    StepAction.DISTRIBUTE,
    *FIREWALL_ACTIONS,
)
_COROSYNC_ACTIONS = (
    StepAction.DISTRIBUTE,
    StepAction.RELOAD,
    StepAction.RESTART,
    StepAction.START,
    StepAction.STOP,
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Slot:
    """A step that is performed at ``at_s``, and whose result is checked at ``check_s``.

    ``is_final_restart`` is true for the restarts that end a rehearsal. ``is_cut_short`` is true if the step
    specifies a duration that ends before its multicast timers have expired.
    """

    transition: StepTransition
    at_s: int
    check_s: int
    phases: tuple[TransientPhase, ...] = ()
    is_final_restart: bool = False
    is_cut_short: bool = False
    ageing_s: int = 0
    """In the first slot, the time for which the nodes' memberships age before corosync starts."""
    cycle_s: int = 0
    """In the first slot, the period of an intermittent fault, for all of which the cluster is observed."""

    @property
    def end_s(self) -> int:
        """The time at which the next step begins."""
        return self.check_s + PROBE_S


def schedule(
    start: SiteState,
    transitions: Sequence[StepTransition],
    timers: MulticastTimers,
    *,
    ends_with_restarts: bool,
) -> list[Slot]:
    """Return a slot for the start of the cluster, and one for each step."""
    slots = _rollout_slots(start, transitions, timers)
    if ends_with_restarts and not _has_link_outage(final_state(start, transitions)):
        for transition in _final_restarts(start, transitions):
            slot = _next_slot(slots[-1], transition, expiry_s=0.0)
            slots.append(replace(slot, is_final_restart=True))
    return slots


def _rollout_slots(
    start: SiteState, transitions: Sequence[StepTransition], timers: MulticastTimers
) -> list[Slot]:
    """Return the slots up to the last step of a rollout.

    Joining a group makes multicast work until the membership expires, even in a faulty network. So the
    schedule waits for the timers after a node's first join, and at the end if any node has joined again.
    """
    slots = [_first_slot(start, timers)]
    tested_members = _group_members(start)
    has_recent_joins = True
    for number, transition in enumerate(transitions, 1):
        if transition.step.devices(StepAction.START, StepAction.RESTART):
            has_recent_joins = True
        members = _group_members(transition.after)
        has_untested_member = not members.issubset(tested_members)
        ends_with_recent_joins = has_recent_joins and number == len(transitions)

        # An operator may pause after any step, so each state must outlast the timers that the step affects.
        expiry_s = 0.0
        if timers.are_affected_by(transition) or has_untested_member or ends_with_recent_joins:
            expiry_s = timers.settling_s(transition.before, transition.after)
        slot = _step_slot(slots[-1], transition, expiry_s)
        slots.append(slot)

        have_timers_expired = expiry_s > 0 and not slot.is_cut_short
        if have_timers_expired:
            tested_members = members
            has_recent_joins = False
    return slots


def _step_slot(previous: Slot, transition: StepTransition, expiry_s: float) -> Slot:
    """Return a slot that outlasts ``expiry_s``, unless the step has a fixed duration, as a reboot does."""
    step = transition.step
    has_fixed_duration = bool(step.hold_s and step.operations)
    awaited_s = 0.0 if has_fixed_duration else expiry_s
    slot = _next_slot(previous, transition, expiry_s=awaited_s)
    length_s = slot.check_s - slot.at_s
    return replace(slot, is_cut_short=length_s < expiry_s)


def _has_link_outage(state: SiteState) -> bool:
    """Return whether a state fails regardless of the lab's result, so that restarts would show nothing."""
    links = link_needs(assessment_of(state).needs)
    return any(link.is_outage for link in links)


def _first_slot(start: SiteState, timers: MulticastTimers) -> Slot:
    """Return the slot in which the cluster reaches the state that it has before the rollout."""
    start_s = _START_S + _device_vote_s(start)
    if _has_pacemaker(start):
        start_s += _PACEMAKER_S
    ageing_s = cycle_s = 0
    if not assessment_of(start).membership.is_whole:  # A repair begins when the fault has had its effect.
        ageing_s = math.ceil(timers.settling_s(start, start))
        cycle_s = math.ceil(assessment_of(start).loss_cycle_s)
    check_s = ageing_s + cycle_s + math.ceil(start_s + _token_s(start))
    no_change = perform(start, RolloutStep(text=""))
    return Slot(transition=no_change, at_s=0, check_s=check_s, ageing_s=ageing_s, cycle_s=cycle_s)


def _next_slot(previous: Slot, transition: StepTransition, expiry_s: float) -> Slot:
    """Return the slot of a step. ``expiry_s`` is the time that its multicast timers need, or 0."""
    phases = tuple(list_phases(transition))
    length_s = _settling_s(transition, phases)
    if expiry_s:
        length_s = max(length_s, new_ring_s(transition.after)) + expiry_s
    length_s = max(length_s, transition.step.hold_s - PROBE_S)
    at_s = previous.end_s
    return Slot(transition=transition, at_s=at_s, check_s=at_s + math.ceil(length_s), phases=phases)


def _group_members(state: SiteState) -> set[Hashable]:
    """Return each node that runs corosync over multicast, together with its group."""
    members: set[Hashable] = set()
    for node, config in state.running.items():
        if config.transport.needs_multicast:
            members.add((node, config.rings[0].group))
    return members


def _final_restarts(start: SiteState, transitions: Sequence[StepTransition]) -> Iterator[StepTransition]:
    """Restart each node that has not started since the last change.

    Until a node restarts, its tracked connections can hide a fault.
    """
    state = final_state(start, transitions)
    nodes = _running_since_last_change(state, transitions)
    is_large = len(state.running) > SMALL_CLUSTER
    if is_large and not any(state.firewall(host) for host in state.hosts):
        nodes = nodes[:1]  # No connection is tracked, so one restart shows whether the files work.
    restarts = (Operation(action=StepAction.RESTART, device=node) for node in nodes)
    steps = (RolloutStep(text=f"restart corosync on {each.device}", operations=(each,)) for each in restarts)
    return perform_all(state, steps)


def _running_since_last_change(final: SiteState, transitions: Sequence[StepTransition]) -> list[str]:
    """Return the nodes whose corosync has not started since the last change, or none without a change."""
    started_later: set[str] = set()
    for transition in reversed(transitions):
        step = transition.step
        started_later.update(step.devices(StepAction.START, StepAction.RESTART))
        if step.devices(*_CONFIGURING_ACTIONS):
            return [node for node in final.running if node not in started_later]
    return []


def _settling_s(transition: StepTransition, phases: Sequence[TransientPhase]) -> float:
    """Return the time after which the cluster has either recovered from a step, or is visibly impaired."""
    before, after, step = transition.before, transition.after, transition.step
    if not after.running:
        phases_s = max((phase.until_s for phase in phases), default=0.0)
        return phases_s + _MARGIN_S

    settling_s = _fault_detection_s(transition)
    starts_cluster = bool(step.devices(StepAction.START)) and not before.running
    if starts_cluster and _has_pacemaker(after):
        settling_s += _PACEMAKER_S
    if phases or step.devices(StepAction.POWER_OFF):  # The nodes may form a new ring after the interruption.
        phase_ends_s = [phase.until_s + negotiation_s(phase, after) for phase in phases]
        outage_s = max(phase_ends_s, default=0.0)
        settling_s = max(settling_s, new_ring_s(before), new_ring_s(after)) + outage_s
    previous = assessment_of(before)
    if not forms_ring(previous) or possibly_excluded(previous):  # The partitions may need to merge.
        settling_s += new_ring_s(after) + _device_vote_s(after)
    return settling_s


def _fault_detection_s(transition: StepTransition) -> float:
    """Return the time within which a fault shows that the operations of a step have caused."""
    step = transition.step
    # A fault shows only when the token timeout expires.
    token_s = max(_token_s(transition.before), _token_s(transition.after))
    if step.devices(*_COROSYNC_ACTIONS):
        return token_s + _MARGIN_S + PROBE_S + _device_vote_s(transition.after)
    if step.devices(*NETWORK_ACTIONS, *FIREWALL_ACTIONS):
        return token_s + _MARGIN_S
    return 1.0


def new_ring_s(state: SiteState) -> float:
    """Return the time within which the nodes form a new ring after a failure."""
    consensus_s = max((config.consensus_s for config in state.running.values()), default=0.0)
    return _token_s(state) + consensus_s + _MARGIN_S


def _token_s(state: SiteState) -> float:
    return max((config.token_s for config in state.running.values()), default=0.0)


def _device_vote_s(state: SiteState) -> int:
    """Return the time until the quorum device votes, or 0 if no running node uses a device."""
    has_device = any(config.quorum.device for config in state.running.values())
    return _DEVICE_S if has_device else 0


def _has_pacemaker(state: SiteState) -> bool:
    return state.setting.policy in {"pacemaker", "sbd"}
