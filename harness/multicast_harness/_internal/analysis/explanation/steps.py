"""The timeline steps of a run, as explanations cite them."""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from multicast_harness._internal.plan.types.actions import SPANNING_TREE_PREFIX
from multicast_harness._internal.plan.types.bonds import describe_failover
from multicast_harness._internal.plan.types.model import (
    Action,
    ActionKind,
    End,
    Plan,
)
from ..observations.history import History
from ..observations.phrases import format_time


@dataclass(frozen=True, slots=True, kw_only=True)
class Step:
    """A timeline step and the time at which it was actually carried out."""

    at_s: float
    action: Action
    configure_number: int = 0
    """The number of the ``configure`` step that the action is part of, counted from 1, or else 0."""

    def __str__(self) -> str:
        """Format the step: ``"r1: querier off" at 60.0 s (line 14)``."""
        if self.configure_number:
            return f"the configure step at {format_time(self.at_s)} (line {self.action.line})"
        return f'"{self.action.text}" at {format_time(self.at_s)} (line {self.action.line})'

    @property
    def when(self) -> str:
        """The time of a timeline step and its location in the scenario file: ``60.0 s ("r1: querier off",
        line 14)``.
        """
        if self.configure_number:
            return f"{format_time(self.at_s)} (configure step, line {self.action.line})"
        return f'{format_time(self.at_s)} ("{self.action.text}", line {self.action.line})'


def executed_steps(history: History, network: Plan) -> tuple[Step, ...]:
    """Return the actions that a run executed, in chronological order and with their actual times.

    ``network`` is the run's plan or one of its states, and determines the link ends of the actions.
    """
    done = {(acted.at_s, acted.text): acted.at_s + acted.late_s for acted in history.steps}
    numbers = {(step.at_s, step.line): number for number, step in enumerate(history.plan.configure_steps, 1)}
    steps = []
    for action in network.actions:
        if (action.at_s, action.text) in done:
            is_reaction = action.text.startswith(SPANNING_TREE_PREFIX)
            number = 0 if is_reaction else numbers.get((action.at_s, action.line), 0)
            steps.append(Step(at_s=done[action.at_s, action.text], action=action, configure_number=number))
    steps += _observed_failovers(history, network, tuple(steps))
    return tuple(sorted(steps, key=lambda step: step.at_s))


def _observed_failovers(history: History, plan: Plan, executed: Sequence[Step]) -> Iterator[Step]:
    """Yield the failovers of kernel bonds as steps. Each one cites the line of the step before it."""
    bonds = {bond.far_end.device: bond for bond in plan.bonds if bond.partner is None}
    for state in history.port_states:
        bond = bonds.get(state.port)
        if bond is None:
            continue
        lines = [step.action.line for step in executed if step.at_s <= state.at_s]
        failover = Action(
            at_s=state.at_s,
            kind=ActionKind.CHANGE_OVER,
            text=describe_failover(state.port, state.member),
            line=lines[-1] if lines else 0,
            target=state.port,
            ends=(End(device=state.port, port=state.member),) if state.member else (),
        )
        yield Step(at_s=state.at_s, action=failover)
        if state.member and bond.options.resend_igmp:
            text = f"{bond.owner} resends its membership reports"
            report = replace(
                failover, kind=ActionKind.REPORT_AGAIN, text=text, target=bond.end.device, ends=()
            )
            yield Step(at_s=state.at_s, action=report)


def describe_power_loss(steps: Iterable[Step], chassis: Container[str]) -> str:
    """Return a subordinate clause that names the switches that the steps leave without power, or ""."""
    last = {}
    for step in steps:
        if step.action.kind in {ActionKind.POWER_OFF, ActionKind.POWER_ON} and step.action.target in chassis:
            last[step.action.target] = step.action.kind
    off = [name for name, kind in last.items() if kind is ActionKind.POWER_OFF]
    return f", because {' and '.join(off)} lost power" if off else ""


def configure_times(history: History) -> tuple[float, ...]:
    """Return the time at which each executed ``configure`` step began to change the network."""
    if not history.plan.states:
        return ()
    steps = executed_steps(history, history.plan)
    began: dict[int, float] = {}
    for step in steps:
        began.setdefault(step.configure_number, step.at_s)
    return tuple(began[step.configure_number] for step in steps if step.action.kind is ActionKind.RECONFIGURE)
