"""The instructions for the steps that change a switch."""

from __future__ import annotations

from collections.abc import Sequence

from multicast_harness._internal.workflows.rehearsal.instructions.model import (
    CommandKind,
    Commands,
    Instructions,
)
from multicast_harness._internal.workflows.rehearsal.switch_commands import switch_commands
from multicast_harness._internal.workflows.rollout.ordering.steps import (
    Action,
    Transition,
)


def switch_instructions(transition: Transition) -> Instructions:
    """Return the instructions for a step that only changes switches."""
    found = Instructions()
    before, after = transition.before, transition.after
    for operation in transition.step.operations:
        name = operation.device
        devices = (name or next(iter(before.running), before.setting.nodes[0]),)
        commands = Commands(
            devices,
            tuple(switch_commands(before.switches.get(name), after.switches.get(name))),
            CommandKind.SWITCH,
        )
        undo = Commands(
            devices,
            tuple(switch_commands(after.switches.get(name), before.switches.get(name))),
            CommandKind.SWITCH,
        )
        found = found.then(Instructions(commands=(commands,), undo=(undo,)))
    return found


def save_commands(transitions: Sequence[Transition]) -> tuple[Commands, ...]:
    """Return the commands that save the configuration of each switch that the steps change."""
    names: dict[str, None] = {}
    for transition in transitions:
        names.update(dict.fromkeys(transition.step.devices(Action.SWITCH)))
    return (
        (Commands(tuple(names), ("Save the running configuration.",), CommandKind.MANUAL),) if names else ()
    )
