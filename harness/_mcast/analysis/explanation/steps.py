"""The timeline steps of a run, as explanations cite them."""

from collections.abc import Container, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from _mcast.plan.types.actions import SPANNING_TREE_PREFIX, PortBlock
from _mcast.plan.types.bonds import describe_failover
from _mcast.plan.types.model import Action, ActionKind, End, Plan
from _mcast.plan.types.outages import find_interface_faults
from ..observations.history import History
from ..observations.phrases import format_time

BLOCKED_BY_TREE = "blocked by spanning tree"
"""The start of the description of every link that the spanning tree blocks."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ExecutedStep:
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


def executed_steps(history: History, network: Plan) -> tuple[ExecutedStep, ...]:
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
            steps.append(
                ExecutedStep(at_s=done[action.at_s, action.text], action=action, configure_number=number)
            )
    steps += _observed_failovers(history, network, tuple(steps))
    return tuple(sorted(steps, key=lambda step: step.at_s))


def _observed_failovers(
    history: History, plan: Plan, executed: Sequence[ExecutedStep]
) -> Iterator[ExecutedStep]:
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
        yield ExecutedStep(at_s=state.at_s, action=failover)
        if state.member and bond.options.resend_igmp:
            text = f"{bond.owner} resends its membership reports"
            report = replace(
                failover, kind=ActionKind.REPORT_AGAIN, text=text, target=bond.end.device, ends=()
            )
            yield ExecutedStep(at_s=state.at_s, action=report)


def describe_down_since(step: ExecutedStep) -> str:
    """Describe since when a link has been down. The step is quoted only if it says more than that."""
    text, since = step.action.text, f"since {format_time(step.at_s)} (line {step.action.line})"
    if text.startswith(SPANNING_TREE_PREFIX):
        return f"{BLOCKED_BY_TREE} {since}"
    return (
        f"down {since}" if text.startswith("link ") and text.endswith(" down") else f"down since {step.when}"
    )


def describe_interface_fault(
    history: History, interface: str, at_s: float, *, needs_address: bool = True
) -> str:
    """Name the step that keeps an interface down or without its address at ``at_s``, or else return "".

    The result is a clause whose subject is the host.
    """
    plan = history.plan
    for action, period in find_interface_faults(plan.actions, interface) if plan.changed_interfaces else ():
        is_down = action.kind is ActionKind.INTERFACE_DOWN
        if period.covers(at_s) and (is_down or needs_address):
            name = plan.host(interface).interface
            state = f"its interface {name} down" if is_down else f"no address on {name}"
            when = ExecutedStep(at_s=action.at_s, action=action).when
            if period.until_s < plan.duration_s:
                return f"had {state} from {when} until {format_time(period.until_s)}"
            return f"has had {state} since {when}"
    return ""


def describe_block(block: PortBlock, at_s: float) -> str:
    """Describe since when and why a port with a carrier does not forward."""
    since = "the start" if block.since_s <= 0 else format_time(block.since_s)
    until = ""
    if block.until_s is not None and at_s < block.until_s:
        until = f" and does not forward until {format_time(block.until_s)}"
    if block.negotiated_s is not None and (at_s < block.negotiated_s or block.is_only_negotiation):
        return f"port {block.name} has been waiting for its bond to negotiate LACP since {since}{until}"
    return f"port {block.name} has been blocked by spanning tree since {since}{until}, because {block.reason}"


def find_power_losses(steps: Iterable[ExecutedStep], chassis: Container[str]) -> dict[str, ExecutedStep]:
    """Return those of some switches that the steps leave without power, each with the responsible step."""
    last = {}
    for step in steps:
        if step.action.kind in {ActionKind.POWER_OFF, ActionKind.POWER_ON} and step.action.target in chassis:
            last[step.action.target] = step
    return {name: step for name, step in last.items() if step.action.kind is ActionKind.POWER_OFF}


def describe_power_loss(steps: Iterable[ExecutedStep], chassis: Container[str]) -> str:
    """Return a subordinate clause that names the switches that the steps leave without power, or ""."""
    off = find_power_losses(steps, chassis)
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
