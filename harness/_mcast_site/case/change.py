"""Present the edits of a change as the steps of a fix, with the switch commands that have been tested."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from ..changes.planned.apply import apply_change
from ..changes.planned.description import changed_lines
from ..diagnosis.cause_types import FaultSite
from ..emit.site_change import describe_test
from ..ingest.load import Site
from ..model.changes import CommandStatus, FilePatch, SiteChange, SiteEdit, SwitchCommands
from .presentation.content import CaseFix, FixStep
from .proposals import Proposal


def with_applied_change(fix: CaseFix, site: Site) -> CaseFix:
    """Return a fix whose switch commands are tested, and whose change has the patches for the hosts."""
    return with_tested_steps(fix, apply_change(fix.change, site))


def with_tested_steps(fix: CaseFix, change: SiteChange) -> CaseFix:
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


def propose(text: str, edits: Iterable[SiteEdit], origin: FaultSite | None = None) -> Proposal:
    """Return a proposal that no simulation has tested."""
    change = SiteChange(edits=tuple(edits))
    fix = CaseFix(text=text, is_verified=False, steps=tuple(patch_steps(change)), change=change)
    return Proposal(fix=fix, origin=origin)


def patch_steps(change: SiteChange) -> Iterator[FixStep]:
    """Yield a step with the changed lines of each file that a change patches."""
    for patch in change.edits:
        if not isinstance(patch, FilePatch):
            continue
        text = f"edit {patch.path or patch.file}, and apply the configuration"
        yield FixStep(device=patch.device, text=text, persist=changed_lines([patch]))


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
