"""Find faults that miss their target, such as a partition of an unused port or a failed standby link."""

from collections.abc import Container, Iterator
from dataclasses import replace
from itertools import pairwise

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import (
    Arrived,
    Phase,
    PortState,
    Sent,
    Started,
    StepExecuted,
    TableUpdate,
)
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.runner.predict import Prediction, predict_or_interrupt
from _mcast.plan.types.impairment import Impairment
from _mcast.plan.types.model import ActionKind, Plan
from _mcast.scenario.loader import LoadedVariant
from _mcast.verdict.counterexamples import as_counterexample

_FAULT_STEPS = frozenset({"link_down", "silence", "partition", "stop_querier"})
_FAULTS = frozenset({ActionKind.LINK_DOWN, ActionKind.SILENCE, ActionKind.PARTITION, ActionKind.STOP_QUERIER})
_RECOVERIES = frozenset({ActionKind.LINK_UP, ActionKind.RESTORE, ActionKind.HEAL, ActionKind.START_QUERIER})
_BRIEF_FAULT_S = 10.0
"""A shorter fault can hit a cluster without a trace in the records, because corosync retransmits."""
_NEUTRAL_ACTIONS = frozenset({ActionKind.JOIN, ActionKind.LEAVE})
"""The actions that neither are another kind of fault nor react to a fault, as a failover does."""


def find_missed_faults(variant: LoadedVariant, prediction: Prediction | None) -> Iterator[Assumption]:
    """Yield a counterexample if the model records the same run without the faults of the timeline.

    A fix may make its fault harmless, and a fault variant has a symptom. Raises KeyboardInterrupt.
    """
    if prediction is None or variant.role is not None:
        return
    plan = prediction.outcome.plan
    faults = [index for index, step in enumerate(variant.scenario.timeline) if step.action in _FAULT_STEPS]
    silent = set(_long_silent_members(plan))
    others = (action for action in plan.actions if action.line not in silent)
    kept = tuple(action for action in others if action.kind not in _FAULTS | _RECOVERIES)
    if not faults or any(action.kind not in _NEUTRAL_ACTIONS for action in kept):
        return
    for action, following in pairwise(plan.actions):
        is_outage = action.kind in _FAULTS and following.kind in _RECOVERIES
        if is_outage and following.at_s - action.at_s < _BRIEF_FAULT_S:
            return
    undisturbed = predict_or_interrupt(replace(plan, actions=kept, expectations=()))
    stopped = {action.target for action in plan.actions if action.kind is ActionKind.STOP_QUERIER}
    stopped -= {switch.name for switch in plan.switches}
    if _effects(undisturbed, stopped) != _effects(prediction, stopped):
        return
    where = variant.where(("timeline", faults[0]))
    reason = (
        "this fault has no effect: the model delivers the same packets and has the same tables without it; "
        "check that the step names a link, port or querier that is in use"
    )
    yield as_counterexample(
        AssumptionCode.SCENARIO_WARNING.assumption(
            file=str(where.file), line=where.line, reason=reason, key=f"timeline.{faults[0]}"
        )
    )


def _long_silent_members(plan: Plan) -> Iterator[int]:
    """Yield the lines of the steps that silence a bond member long before LACP removes it.

    The hash can happen to place no traffic on that member, so its removal does not prove an effect.
    """
    for action in plan.actions:
        impairments = (item for end in action.impaired for item in end.impairments)
        if action.kind is not ActionKind.SILENCE or not any(map(_silences_member, impairments)):
            continue
        later_s = (other.at_s - action.at_s for other in plan.actions if other.line == action.line)
        if not any(0 < delay_s < _BRIEF_FAULT_S for delay_s in later_s):
            yield action.line


def _effects(prediction: Prediction, stopped: Container[str]) -> list[object]:
    """Return the deliveries and the other events of a run, except the tables of the ``stopped`` routers."""
    plan = prediction.outcome.plan
    history = History(prediction.records, plan)
    flows = [history.flow(stream.number, sender) for stream in plan.streams for sender in stream.senders]
    ignored = Started | Phase | StepExecuted | PortState | Sent | Arrived  # a step splits the last two
    effects: list[object] = [*flows]
    for record in prediction.records:
        is_own_state = isinstance(record, TableUpdate) and record.switch in stopped
        if not (is_own_state or isinstance(record, ignored)):
            effects.append(record)
    return effects


def _silences_member(impairment: Impairment) -> bool:
    """Return whether an impairment drops the frames that a hash assigns to one of several member links."""
    member = impairment.cable
    is_hashed = member is not None and member.count > 1 and not member.takes_turns
    return is_hashed and impairment.effective_loss == 1
