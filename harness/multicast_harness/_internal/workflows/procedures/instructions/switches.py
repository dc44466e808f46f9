"""The instructions for the steps that change a switch."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from multicast_harness._internal.ingest.draft.site_network.switches import Switch
from multicast_harness._internal.text import join_names
from multicast_harness._internal.workflows.emit import data
from multicast_harness._internal.workflows.emit.differences import Check, list_checks, supports, write_change
from multicast_harness._internal.workflows.needs.state import SiteState
from multicast_harness._internal.workflows.procedures.instructions.model import (
    CommandBlock,
    CommandKind,
    Instructions,
)
from multicast_harness._internal.workflows.procedures.ordering.assessments import assessment_of
from multicast_harness._internal.workflows.procedures.ordering.steps import StepTransition
from multicast_harness._internal.workflows.procedures.ordering.switch_commands import (
    ChosenCommands,
    choose_commands,
    switch_changes,
)
from multicast_harness._internal.workflows.procedures.ordering.switch_settings import settings_to_change

_NO_COMMANDS = "Enter no commands, because this step changes no line of the configuration."
_IN_PLACE_NOTE = "If a line replaces another, change it in place. Removing it first can interrupt traffic."
_ACCESS_LIST_NOTE = "Ignore the sequence numbers and the counters. The switch may print ports by their names."
_VLAN_LIST_NOTE = "The switch may print a long list of VLANs on several lines."
_VLAN_BLOCK_NOTE = (
    'EOS joins VLANs with the same settings in one block. If the output is empty, use "show vlan".'
)


def switch_instructions(transition: StepTransition) -> Instructions:
    """Return the instructions for a step that only changes switches."""
    instructions = Instructions()
    for name, before, after in switch_changes(transition):
        part = Instructions(
            commands=tuple(_change(name, before=before, after=after)),
            checks=tuple(_checks(name, before.switches.get(name), after.switches.get(name))),
            undo=tuple(_change(name, before=after, after=before)),
        )
        instructions = instructions.then(part)
    return instructions


def save_commands(transitions: Sequence[StepTransition]) -> tuple[CommandBlock, ...]:
    """Return the commands that save the configuration of each switch that the steps change.

    Junos and RouterOS need none, because they save each change at once.
    """
    changed: dict[str, Switch | None] = {}
    for transition in transitions:
        for name, _, after in switch_changes(transition):
            changed[name] = after.switches.get(name)
    blocks: list[CommandBlock] = []
    for name, switch in changed.items():
        if switch is not None:  # A switch that is removed needs no saving.
            blocks += _save(name, switch)
    return tuple(blocks)


def _save(name: str, switch: Switch) -> Iterator[CommandBlock]:
    """Yield the block that saves a configuration, unless the platform saves each change at once."""
    is_tested = supports(switch)
    platform = data.platform_for_profile(switch.configuration.platform.profile)
    if platform is not None and platform.save:
        yield CommandBlock(
            devices=(name,), lines=(platform.save,), kind=CommandKind.SWITCH, is_tested=is_tested
        )
    elif not is_tested:
        yield _manual(name, "Save the running configuration.")


def _manual(name: str, *sentences: str, notes: Sequence[str] = ()) -> CommandBlock:
    return CommandBlock(devices=(name,), lines=sentences, kind=CommandKind.MANUAL, notes=tuple(notes))


def _change(name: str, before: SiteState, after: SiteState) -> Iterator[CommandBlock]:
    """Yield the blocks that take a switch from one state to another."""
    old, new = before.switches.get(name), after.switches.get(name)
    if new is None:
        yield _manual(name, "Disconnect the switch.")
        return
    if old is None:
        yield _manual(name, f"Load {new.configuration.ledger.source}, and connect the switch.")
        return

    chosen = choose_commands(name, before, after)
    script = chosen.script
    # Only the first block carries the warnings.
    warnings = list(_warnings(chosen, before))
    if chosen.withheld:
        sentences = settings_to_change(old, new) or [_NO_COMMANDS]
        reason = f"The commands are withheld, because {chosen.withheld}."
        notes = [reason, *warnings]
        if len(sentences) > 1:
            notes.append(_IN_PLACE_NOTE)
        yield _manual(name, *sentences, notes=notes)
    elif script.lines:
        yield CommandBlock(
            devices=(name,), lines=script.lines, kind=CommandKind.SWITCH, notes=(*script.notes, *warnings)
        )
        if script.manual:
            yield _manual(name, *script.manual)
    else:
        sentences = list(script.manual) or [_NO_COMMANDS]
        yield _manual(name, *sentences, notes=warnings)

    if script.closing:
        yield CommandBlock(devices=(name,), lines=script.closing, kind=CommandKind.SWITCH)
    if chosen.needs_restart:
        yield from _save_and_restart(name, new)


def _save_and_restart(name: str, switch: Switch) -> Iterator[CommandBlock]:
    yield from _save(name, switch)
    note = "The new MTU takes effect only after a restart. Confirm the prompt, and wait for the switch."
    yield CommandBlock(devices=(name,), lines=("reload",), kind=CommandKind.SWITCH, notes=(note,))


def _warnings(chosen: ChosenCommands, state: SiteState) -> Iterator[str]:
    """Yield the warnings about the needs and links that some commands interrupt."""
    if chosen.interruption.harm is not None:
        yield f"These commands are not safe in this state: {chosen.interruption.harm}."
    elif chosen.interruption.needs:
        needs = assessment_of(state).needs
        titles = []
        for name in chosen.interruption.needs:
            need = needs.get(name)  # A need may not exist yet before the change.
            titles.append(name if need is None else need.title)
        yield f"This change interrupts {join_names(titles)} until it is complete."
    if chosen.is_urgent:
        yield "Paste all lines at once, because a link does not work until the last of them."


def _checks(name: str, old: Switch | None, new: Switch | None) -> Iterator[CommandBlock]:
    """Yield the blocks that show whether a switch has its new configuration."""
    if old is None or new is None:
        state = "down" if new is None else "up"
        yield _manual(name, f"Check on the neighbouring devices that the links to the switch are {state}.")
        return
    change = write_change(old, new)
    # If commands are withheld for some ports, the lines that result from them are not known either.
    is_partial_step = bool(old.parts or new.parts)
    is_partly_withheld = is_partial_step and bool(change.withheld)
    are_lines_known = supports(old, new) and not is_partly_withheld
    checks = list_checks(old, new) if are_lines_known else []
    for check in checks:
        yield CommandBlock(
            devices=(name,),
            lines=(check.command,),
            kind=CommandKind.SWITCH,
            notes=tuple(_check_notes(check, new.device.platform)),
            expected=check.expected,
            unexpected=check.unexpected,
        )
    if old.device.platform == "cisco-ios" and old.device.mtu != new.device.mtu:
        size = new.device.max_packet_size()
        yield _manual(name, f'Check that "show system mtu" prints {size} bytes as the current value.')
    if not checks or change.commands.manual:
        yield _manual(name, "Check that the running configuration has each setting that was changed by hand.")


def _check_notes(check: Check, platform: str) -> Iterator[str]:
    """Yield the ways in which the output of a switch may differ from the lines that a check expects."""
    if check.is_ordered:
        yield "The lines must appear in this order."
    if "access-lists" in check.command:
        yield _ACCESS_LIST_NOTE
    if "section ^vlan." in check.command and platform == "arista-eos":
        yield _VLAN_BLOCK_NOTE
    if any(_lists_vlans(line) for line in check.expected):
        yield _VLAN_LIST_NOTE
    if any(_lists_interfaces(line) for line in (*check.expected, *check.unexpected)):
        yield "The switch may list the interfaces in another order."


def _lists_interfaces(line: str) -> bool:
    # A comma marks a list. Only the lines of RouterOS begin with a slash, and their lists name interfaces.
    return "," in line and line.startswith("/")


def _lists_vlans(line: str) -> bool:
    return "," in line and " vlan " in line and not _lists_interfaces(line)
