"""Take the commands of a fix from the code that writes runbooks."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import groupby

from _mcast.analysis.verdicts.phrases import listed
from _mcast.errors import HarnessError
from _mcast.testing.trial import OnProgress
from ..changes.planned.folder import planned_site
from ..ingest.load import Site
from ..model.changes import SwitchCommands
from ..rollouts.procedures.instructions.model import ONLY_WAITS, CommandBlock, CommandKind, Instructions
from ..rollouts.procedures.instructions.requirements import NeedRequirement, SummarisedRequirement
from ..rollouts.procedures.ordering.assessments import is_link_need
from ..rollouts.procedures.ordering.steps import StepTransition
from ..rollouts.procedures.prediction import predict_instructions
from ..rollouts.rehearsal.multicast_timers import MulticastTimers
from ..rollouts.rehearsal.network import RehearsalNetwork
from ..rollouts.rehearsal.schedule import schedule
from .presentation.content import CaseFix, FixAction, FixLine, FixStep, LineKind

_WAIT = FixLine(LineKind.WAIT, "until the nodes have settled")
_MIN_WAIT_S = 2
"""The shortest wait that the outline shows. A step without an effect on the cluster has a shorter one."""


def with_procedure(fix: CaseFix, site: Site, on_progress: OnProgress) -> CaseFix:
    """Give a writable fix the steps and the outline of its runbook.

    The fix is unchanged if the runbook would lack some of the commands.
    """
    on_progress("ordering the steps of the fix")
    try:
        procedure = predict_instructions(site, planned_site(fix.change, site), on_progress, _find_waits)
    except HarnessError:  # For example, the input describes no cluster.
        return fix
    blocks = [block for step in procedure.steps for block in step.commands]
    is_manual = any(block.kind is CommandKind.MANUAL for block in blocks)
    if not blocks or is_manual or any(step.obstacles for step in procedure.steps):
        return fix
    notes = {edit.device: edit.note for edit in fix.change.edits if isinstance(edit, SwitchCommands)}
    noted_steps = [_with_notes(step, notes) for step in procedure.steps]
    steps: list[FixStep] = []
    for instructions in noted_steps:
        steps += _steps(instructions, fix.text)
    timed: list[tuple[CommandBlock, int]] = []
    undo: list[CommandBlock] = []
    for step, wait_s in zip(noted_steps, procedure.waits_s, strict=True):
        timed += ((block, wait_s if block is step.commands[-1] else 0) for block in step.commands)
        undo[:0] = step.undo
    outline = [*_outline(timed), *_check_actions(procedure.steps[-1].checks)]
    for block in (*procedure.confirm, *procedure.save):
        _add_save(block, steps, outline)
    undo_outline = list(_outline([(block, 0) for block in undo]))
    for block in procedure.save:
        _outline_save(block, undo_outline)
    return replace(fix, steps=tuple(steps), outline=tuple(outline), undo=tuple(undo_outline))


def _with_notes(step: Instructions, notes: Mapping[str, str]) -> Instructions:
    """Add each device's note, such as the warning about an invented address, to the device's commands."""
    commands = []
    for block in step.commands:
        own = filter(None, map(notes.get, block.devices))
        commands.append(replace(block, notes=(*block.notes, *own)))
    return replace(step, commands=tuple(commands))


def _find_waits(transitions: Sequence[StepTransition]) -> list[int]:
    """Return the time after which a rehearsal would check each step."""
    if not transitions:
        return []
    start = transitions[0].before
    network = RehearsalNetwork([start, *(transition.after for transition in transitions)])
    slots = schedule(start, transitions, MulticastTimers(network), ends_with_restarts=False)
    return [slot.check_s - slot.at_s for slot in slots[1:]]


def _check_actions(checks: Sequence[CommandBlock]) -> Iterator[FixAction]:
    for block in checks:
        summarised = [each for each in block.requirements if isinstance(each, SummarisedRequirement)]
        if summarised:
            lines = [FixLine(LineKind.CHECK, requirement.summary) for requirement in summarised]
            needs = [each.name for each in block.requirements if isinstance(each, NeedRequirement)]
            # The votes show a single link, but not the failure of one link among several.
            if len(links := [name.removeprefix("link") for name in needs if is_link_need(name)]) > 1:
                check = f"corosync-cfgtool -s  # must show no disconnected node on links {listed(links)}"
                lines.append(FixLine(LineKind.CHECK, check))
            yield FixAction(devices=block.devices, lines=tuple(lines))


def _add_save(block: CommandBlock, steps: list[FixStep], outline: list[FixAction]) -> None:
    """Add the commands that save a switch's configuration to its last step, and to the end of the outline."""
    position = max(index for index, step in enumerate(steps) if step.device in block.devices)
    steps[position] = replace(steps[position], persist=block.lines)
    _outline_save(block, outline)


def _outline_save(block: CommandBlock, outline: list[FixAction]) -> None:
    lines = tuple(FixLine(LineKind.NOTE, note) for note in block.notes)
    lines += tuple(FixLine(LineKind.SAVE, line) for line in block.lines)
    last = outline[-1]
    if last.devices == block.devices:
        outline[-1] = replace(last, lines=(*last.lines, *lines))
    elif last.lines == lines:
        outline[-1] = replace(last, devices=(*last.devices, *block.devices))
    else:
        outline.append(FixAction(devices=block.devices, lines=lines))


def _steps(instructions: Instructions, text: str) -> list[FixStep]:
    """Return each block once for each of its devices. The last block of a device has its undo and checks."""
    steps = []
    for block in instructions.commands:
        changed = [line.text for line in _lines(block) if line.kind is LineKind.CHANGE]
        for device in block.devices:
            step = FixStep(device=device, text=text, commands=block.lines, notes=block.notes)
            steps.append(replace(step, persist=tuple(changed)))
    last_positions = {step.device: position for position, step in enumerate(steps)}
    for device, position in last_positions.items():
        undo, checks = _commands_for(device, instructions.undo), _commands_for(device, instructions.checks)
        steps[position] = replace(steps[position], undo=undo, verify="\n".join(checks))
    return steps


def _commands_for(device: str, blocks: Sequence[CommandBlock]) -> tuple[str, ...]:
    lines: list[str] = []
    for block in blocks:
        if device in block.devices and block.kind is not CommandKind.MANUAL:
            lines += block.lines
    return tuple(lines)


def _outline(blocks: Sequence[tuple[CommandBlock, int]]) -> Iterator[FixAction]:
    """Join consecutive blocks for the same devices, and then equal actions on different devices.

    Each block comes with the time to wait after it. Equal actions share the longest of their times.
    """
    actions: list[FixAction] = []
    waits_s: list[int] = []
    for block, wait_s in blocks:
        lines = tuple(_lines(block))
        is_continued = bool(actions) and block.devices == actions[-1].devices and waits_s[-1] < _MIN_WAIT_S
        if is_continued or (actions and block.outline == ONLY_WAITS):
            if lines != actions[-1].lines[-1:]:
                actions[-1] = replace(actions[-1], lines=(*actions[-1].lines, *lines))
            waits_s[-1] = max(waits_s[-1], wait_s)
        elif block.outline != ONLY_WAITS:
            actions.append(FixAction(devices=block.devices, lines=lines))
            waits_s.append(wait_s)
    for lines, group in groupby(zip(actions, waits_s, strict=True), key=lambda entry: entry[0].lines):
        equal_actions, equal_waits_s = zip(*group, strict=True)
        devices = dict.fromkeys(device for action in equal_actions for device in action.devices)
        wait = (
            [FixLine(LineKind.WAIT, f"{max(equal_waits_s)} s")] if max(equal_waits_s) >= _MIN_WAIT_S else []
        )
        yield FixAction(devices=tuple(devices), lines=(*lines, *wait), is_in_turn=len(equal_actions) > 1)


def _lines(block: CommandBlock) -> Iterator[FixLine]:
    outline = block.outline
    if outline == ONLY_WAITS:
        yield _WAIT
        return
    if outline is None or not outline.edits:  # The notes of an edit repeat its lines.
        yield from (FixLine(LineKind.NOTE, note) for note in block.notes)
    if outline is None:
        kind = LineKind.NOTE if block.kind is CommandKind.MANUAL else LineKind.RUN
        yield from (FixLine(kind, line) for line in block.lines)
        return
    yield from (FixLine(LineKind.RUN, line) for line in outline.before)
    for edit in outline.edits:
        yield FixLine(LineKind.EDIT, edit.path)
        yield from (FixLine(LineKind.CHANGE, line) for line in edit.lines)
    yield from (FixLine(LineKind.RUN, line) for line in outline.after)
