"""Turn the commands of a ticket into the steps of a rehearsal.

Consecutive commands for one switch form one step. A command also ends a step if it makes a need worse than
it is both before and after these commands, so that the replica shows the effect of a pause there.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import groupby

from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.tickets.check import CommandFile, read_change
from _mcast_site.changes.tickets.planner import Planner
from _mcast_site.ingest.bundles import InputFileError
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.tickets.editor import Command
from ..procedures.ordering.assessments import assessment_of
from ..procedures.ordering.procedures import RolloutProcedure
from ..procedures.ordering.steps import Operation, RolloutStep, StepAction, StepTransition, perform
from .given_steps import MAX_STEPS


@dataclass(frozen=True, slots=True, kw_only=True)
class TicketChange:
    """A command that changes the active configuration of ``switch``, and the state that it leads to."""

    command: Command
    switch: str
    state: SiteState

    @property
    def step(self) -> RolloutStep:
        """The step that enters the commands for the switch up to this one."""
        operation = Operation(action=StepAction.SWITCH, device=self.switch, source=self.state)
        text = f"apply {self.switch} up to {self.command.file}:{self.command.line}"
        return RolloutStep(text=text, operations=(operation,))


def apply_ticket(site: Site, files: Sequence[CommandFile]) -> list[tuple[Command, Site]]:
    """Return each command that changes a switch, with the site after it. Raises InputFileError."""
    planner = Planner(site)
    versions: list[tuple[Command, Site]] = []
    for command in planner.activations(read_change(site, files).commands):
        if len(versions) == MAX_STEPS:
            raise InputFileError(
                f"{command.file} makes more than {MAX_STEPS} changes; give the new configurations instead"
            )
        site = planner.with_active_file(site, command.device, f"after {command.file}:{command.line}")
        versions.append((command, site))
    return versions


def list_changes(
    commands: Sequence[Command], old: SiteState, states: Sequence[SiteState]
) -> list[TicketChange]:
    """Pair the commands that ``apply_ticket`` returns with the states of its sites."""
    changes = []
    before = old
    for command, after in zip(commands, states, strict=True):
        for name, switch in after.switches.items():
            earlier = before.switches.get(name)
            if earlier is None or earlier.configuration is not switch.configuration:
                changes.append(TicketChange(command=command, switch=name, state=after))
        before = after
    return changes


def ticket_procedure(old: SiteState, changes: Sequence[TicketChange]) -> RolloutProcedure:
    """Return the steps that enter a ticket from its first line to its last."""
    transitions: list[StepTransition] = []
    state = old
    for _switch, consecutive_changes in groupby(changes, key=lambda change: change.switch):
        *earlier_changes, last_change = consecutive_changes
        transitions += _with_harmful_commands(state, earlier_changes, last_change.step)
        state = transitions[-1].after
    return RolloutProcedure(title="your ticket", transitions=tuple(transitions))


def with_ticket_commands(
    given: RolloutProcedure, old: SiteState, changes: Sequence[TicketChange]
) -> RolloutProcedure:
    """Add the harmful commands of a ticket to each of the user's steps that applies a whole switch."""
    transitions: list[StepTransition] = []
    state = old
    for transition in given.transitions:
        entered_changes = []
        for operation in transition.step.operations:
            if _enters_ticket(operation, state, old):
                switch_changes = [change for change in changes if change.switch == operation.device]
                entered_changes += switch_changes[:-1]  # The step itself stands for the last command.
        transitions += _with_harmful_commands(state, entered_changes, transition.step)
        state = transitions[-1].after
    return replace(given, transitions=tuple(transitions))


def _enters_ticket(operation: Operation, state: SiteState, old: SiteState) -> bool:
    """Return whether an operation in a state stands for all commands of the ticket for one switch."""
    is_whole_switch = operation.action is StepAction.SWITCH and operation.subjects is None
    is_revert = operation.source is old
    if not is_whole_switch or is_revert or operation.device not in old.switches:
        return False
    # The commands of the ticket apply only to a switch that still has its old configuration.
    return state.switches[operation.device] is old.switches[operation.device]


def _with_harmful_commands(
    state: SiteState, changes: Sequence[TicketChange], step: RolloutStep
) -> list[StepTransition]:
    """Perform a step, preceded by a step for each of its commands that interrupts a need."""
    final = Assessment(perform(state, step).after)
    current = assessment_of(state)
    transitions = []
    for change in changes:
        transition = perform(current.state, change.step)
        after = assessment_of(transition.after)
        if _interrupts_a_need(current, after, final):
            transitions.append(transition)
            current = after
    return [*transitions, perform(current.state, step)]


def _interrupts_a_need(before: Assessment, during: Assessment, after: Assessment) -> bool:
    for name, need in during.needs.items():
        if need.is_worse_than(before.needs.get(name)) and need.is_worse_than(after.needs.get(name)):
            return True
    return False
