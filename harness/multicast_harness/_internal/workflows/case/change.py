"""Show the switch commands of a fix in the report, as their test has left them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from multicast_harness._internal.reporting.case import CaseFix, FixStep
from multicast_harness._internal.site.changes import CommandStatus, SiteChange, SwitchCommands
from multicast_harness._internal.workflows.emit.site_change import describe_test


def with_applied_change(fix: CaseFix, change: SiteChange) -> CaseFix:
    """Return a fix with the result of ``apply_change``, and with steps for the tested switch commands."""
    steps, notes = fix.steps, fix.notes
    for edit in change.edits:
        if not isinstance(edit, SwitchCommands):
            continue
        if edit.commands and not any(step.device == edit.device and step.commands for step in steps):
            # The platform has no template, but the test has derived the commands.
            others = (step for step in steps if step.device != edit.device)
            derived = FixStep(device=edit.device, text=fix.text, commands=edit.commands, undo=edit.undo)
            steps = (derived, *others)
        if edit.status is CommandStatus.TESTED:
            notes = tuple(note for note in notes if not note.startswith(f"{edit.device}: "))
        steps = tuple(_with_result(steps, edit))
    return replace(fix, steps=steps, notes=notes, change=change)


def _with_result(steps: Sequence[FixStep], edit: SwitchCommands) -> Iterator[FixStep]:
    """Yield the steps of a fix, with the commands that the test has completed, replaced or withheld."""
    own = [step for step in steps if step.device == edit.device and step.commands]
    commands: tuple[str, ...] = ()
    undo: tuple[str, ...] = ()
    for step in own:
        commands, undo = (*commands, *step.commands), (*step.undo, *undo)
    is_replaced = (commands, undo) != (edit.commands, edit.undo)
    for step in steps:
        if step not in own or (step is not own[-1] and not is_replaced):
            yield step
        elif step is own[-1] and not is_replaced:
            yield replace(step, notes=(*step.notes, describe_test(edit)))
        elif step is own[-1]:
            # The other notes explain placeholders and commands that are no longer there.
            notes = () if edit.status is CommandStatus.WITHHELD else step.notes[:1]
            yield replace(
                step,
                text="; ".join(each.text for each in own),
                commands=edit.commands,
                undo=edit.undo,
                notes=(*notes, describe_test(edit)),
            )
