"""The instructions for the steps that change a switch."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.text import join_names
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.emit import data
from _mcast_site.emit.differences.checks import Check, list_checks
from _mcast_site.emit.differences.model import ALL_LINKS, Script
from _mcast_site.emit.differences.versions import supports
from _mcast_site.emit.differences.writer import (
    confirmation,
    made_tentative,
    tentative_closing,
    tentative_minutes,
    write_change,
)
from _mcast_site.emit.model import OutageScope, SwitchEffect
from _mcast_site.ingest.site_network.switches import SiteSwitch
from ..ordering.assessments import assessment_of
from ..ordering.multicast_templates import SESSIONS, multicast_steps
from ..ordering.steps import StepTransition
from ..ordering.switch_commands import ChosenCommands, choose_commands, switch_changes
from ..ordering.switch_effects import applied_effects, switch_outages
from ..ordering.switch_settings import settings_to_change
from .model import CommandBlock, CommandKind, Instructions, manual_block
from .requirements import READ_BACK
from .switch_checks import member_check, state_checks

_NO_COMMANDS = "Enter no commands, because this step changes no line of the configuration."
_IN_PLACE_NOTE = (
    "If a line replaces another, change it in place, or add it first with a free sequence number. Removing "
    "the old line first can interrupt traffic."
)
_CONFIRM_NOTE = (
    "Enter these lines only if all checks have passed. The switch reverts the change after {} minutes unless "
    "you enter them."
)
_RECOVERY_NOTE = "First wait until all links are up again, and until the cluster has recovered."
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
            commands=tuple(_change(name, before=before, after=after, is_tentative=True)),
            checks=tuple(_checks(name, before, after)),
            undo=tuple(_change(name, before=after, after=before)),
        )
        instructions = instructions.then(part)
    return instructions


def confirmations(transition: StepTransition, duration_s: int = 0) -> list[CommandBlock]:
    """Return the commands that keep the tentative changes of a step. They follow all checks of the step."""
    blocks = []
    for name, before, after in switch_changes(transition):
        if name not in before.switches or name not in after.switches:
            continue
        has_commands = bool(choose_commands(name, before, after).script.stages)
        if has_commands and (lines := confirmation(after.switches[name])):
            blocks.append(
                CommandBlock(
                    devices=(name,),
                    lines=lines,
                    kind=CommandKind.SWITCH,
                    notes=(_CONFIRM_NOTE.format(tentative_minutes(duration_s)),),
                    requirements=(READ_BACK,),
                )
            )
    return blocks


def with_time_to_confirm(
    instructions: Instructions, transition: StepTransition, duration_s: int
) -> Instructions:
    """Make the switches keep the tentative changes of a step for at least ``duration_s``."""
    confirming = confirmations(transition, duration_s)
    tentative = {block.devices for block in confirming}
    commands = []
    for block in instructions.commands:
        lines = block.lines
        if block.devices[:1] in tentative:
            switch = transition.after.switches[block.devices[0]]
            if lines[-1] == tentative_closing(switch):
                lines = (*lines[:-1], tentative_closing(switch, duration_s))
        commands.append(replace(block, lines=lines))
    notes = {block.lines: block.notes for block in confirming}
    checks = (replace(block, notes=notes.get(block.lines, block.notes)) for block in instructions.checks)
    return replace(instructions, commands=tuple(commands), checks=tuple(checks))


def save_commands(transitions: Sequence[StepTransition]) -> tuple[CommandBlock, ...]:
    """Return the commands that save the configuration of each switch that the steps change.

    Junos and RouterOS need none, because they save each change at once.
    """
    changed: dict[str, SiteSwitch | None] = {}
    for transition in transitions:
        for name, _, after in switch_changes(transition):
            changed[name] = after.switches.get(name)
    blocks: list[CommandBlock] = []
    for name, switch in changed.items():
        if switch is not None:  # A switch that is removed needs no saving.
            blocks += _save(name, switch)
    return tuple(blocks)


def _save(name: str, switch: SiteSwitch) -> Iterator[CommandBlock]:
    """Yield the block that saves a configuration, unless the platform saves each change at once."""
    is_tested = supports(switch)
    platform = data.platform_for_profile(switch.configuration.platform.profile)
    if platform is not None and platform.save:
        yield CommandBlock(
            devices=(name,), lines=(platform.save,), kind=CommandKind.SWITCH, is_tested=is_tested
        )
    elif not is_tested:
        yield manual_block([name], "Save the running configuration.")


def _change(
    name: str, before: SiteState, after: SiteState, *, is_tentative: bool = False
) -> Iterator[CommandBlock]:
    """Yield the blocks that take a switch from one state to another. The first block has the warnings."""
    old, new = before.switches.get(name), after.switches.get(name)
    if new is None:
        yield manual_block([name], "Disconnect the switch.")
        return
    if old is None:
        yield manual_block([name], f"Load {new.configuration.coverage.source}, and connect the switch.")
        return

    chosen = choose_commands(name, before, after)
    rows = [effect.row for effect in applied_effects(old, new)]
    if chosen.withheld:
        first, *others = _without_editor(old, new, chosen.withheld)
    else:
        script = made_tentative(chosen.script, new) if is_tentative else chosen.script
        first, *others = _script_blocks(name, script, before)
    warnings = [*_effect_notes(name, rows, before, after), *_warnings(chosen, before)]
    yield replace(first, notes=(*first.notes, *warnings))
    yield from others
    if any(row.interrupts is OutageScope.SWITCH for row in rows):
        yield from _save(name, new)
        yield CommandBlock(
            devices=(name,),
            lines=("reload",),
            kind=CommandKind.SWITCH,
            notes=("Confirm the prompt, and wait for the switch.",),
            is_tested=supports(new),
        )


def _script_blocks(name: str, script: Script, state: SiteState) -> Iterator[CommandBlock]:
    """Yield the blocks of a verified script. There is at least one."""
    notes = script.notes
    for stage in script.stages:
        if stage.awaited == ALL_LINKS:
            notes = (*notes, _RECOVERY_NOTE)
        elif stage.awaited:
            yield from member_check(name, stage.awaited, state)
        yield CommandBlock(devices=(name,), lines=stage.lines, kind=CommandKind.SWITCH, notes=notes)
        notes = ()
    if script.manual or not script.stages:
        yield manual_block([name], *(script.manual or [_NO_COMMANDS]))
    if script.closing:
        yield CommandBlock(devices=(name,), lines=script.closing, kind=CommandKind.SWITCH)


def _without_editor(old: SiteSwitch, new: SiteSwitch, reason: str) -> Iterator[CommandBlock]:
    """Yield the settings to change by hand, and the untested commands for the multicast settings."""
    steps = multicast_steps(old, new)
    sentences = settings_to_change(old, new, omits_multicast=bool(steps))
    if sentences or not steps:
        notes = [f"The commands are withheld, because {reason}."]
        if len(sentences) > 1:
            notes.append(_IN_PLACE_NOTE)
        yield manual_block([new.name], *(sentences or [_NO_COMMANDS]), notes=notes)
    if steps:
        opening, closing = SESSIONS[new.device.platform]
        commands = [line for step in steps for line in step.lines]
        yield CommandBlock(
            devices=(new.name,),
            lines=(*opening, *commands, *closing),
            kind=CommandKind.SWITCH,
            notes=tuple(dict.fromkeys(_sentence(step.watch) for step in steps if step.watch)),
            is_tested=False,
        )


def _effect_notes(name: str, rows: Sequence[SwitchEffect], before: SiteState, after: SiteState) -> list[str]:
    """Return the interruptions of the links in use, and the preconditions of the commands."""
    clauses = [row.interruption for switch, row in switch_outages(before, after).rows if switch == name]
    clauses += [row.precondition for row in rows if row.precondition]
    return [_sentence(clause) for clause in dict.fromkeys(clauses)]


def _sentence(clause: str) -> str:
    return f"{clause[0].upper()}{clause[1:]}."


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


def _checks(name: str, before: SiteState, after: SiteState) -> Iterator[CommandBlock]:
    """Yield the blocks that show whether a switch has its new configuration, and whether that works."""
    old, new = before.switches.get(name), after.switches.get(name)
    if old is None or new is None:
        state = "down" if new is None else "up"
        yield manual_block(
            [name], f"Check on the neighbouring devices that the links to the switch are {state}."
        ).requiring(READ_BACK)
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
            requirements=(READ_BACK,),
        )
    operational = list(state_checks(name, before, after))
    yield from operational
    is_complete = bool(checks or (operational and are_lines_known)) and not change.commands.manual
    if not is_complete:
        yield manual_block(
            [name], "Check that the running configuration has each setting that was changed by hand."
        ).requiring(READ_BACK)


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
