"""Combine the installation of some files with the commands that load them."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from _mcast_site.model.host_files import HostFile
from .files import (
    FileChange,
    change_lines,
    changed_lines,
    check_lines,
    file_notes,
    file_obstacles,
    staged_install_lines,
    staging_lines,
    step_file,
    undo_lines,
    undo_outline,
    write_lines,
)
from .kernel_checks import with_functions
from .model import ONLY_WAITS, CommandBlock, Instructions, Outline
from .requirements import READ_BACK


@dataclass(frozen=True, slots=True, kw_only=True)
class Loading:
    """The commands that make a host use its files.

    ``probe`` fails unless the host has the tool, and ``guards`` test further conditions. ``validation`` and
    ``before`` run when the files have been compared, but are not installed yet. ``after`` runs when they are
    installed, and ``records`` then stores the running state for the checks.
    """

    probe: str = ""
    guards: Sequence[str] = ()
    validation: Sequence[str] = ()
    before: Sequence[str] = ()
    after: Sequence[str] = ()
    records: Sequence[str] = ()
    notes: tuple[str, ...] = ()
    is_tested: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class SplitBlock:
    """The block ``whole`` in two parts: a ``preparation`` without effect, and a one-line ``activation``."""

    whole: CommandBlock
    preparation: CommandBlock
    activation: CommandBlock


def changed_files(old: Sequence[HostFile], new: Sequence[HostFile]) -> Iterator[FileChange]:
    """Yield the files with known paths whose settings differ between two versions of a host."""
    old_texts = {file.path: file.text for file in old}
    new_files = {file.path: file for file in new}
    for path in sorted({*old_texts, *new_files}):
        if not path:
            continue
        change = FileChange(path=path, old=old_texts.get(path), new=None)
        if path in new_files:
            change = replace(change, new=new_files[path].text, source=new_files[path].name)
        # Comparing the texts first saves parsing the unchanged files.
        if change.old != change.new and change.has_effect:
            yield change


def file_instructions(
    device: str, changes: Sequence[FileChange], forward: Loading, backward: Loading, checks: Sequence[str]
) -> Instructions:
    """Return the instructions that install and load some files. ``checks`` test the running system."""
    notes: list[str] = []
    obstacles: list[str] = []
    file_checks: list[str] = []
    for change in changes:
        notes += file_notes(change)
        obstacles += file_obstacles(change)
        file_checks += check_lines(change)
    commands = CommandBlock(
        devices=(device,),
        lines=_block(forward, change_lines(changes, [*forward.validation, *forward.before])),
        notes=(*notes, *forward.notes),
        files=tuple(map(step_file, changes)),
        is_tested=forward.is_tested,
        outline=Outline(
            before=tuple(forward.before), edits=tuple(map(changed_lines, changes)), after=tuple(forward.after)
        ),
    )
    undo = CommandBlock(
        devices=(device,),
        lines=_block(backward, undo_lines(changes, backward.before)),
        notes=backward.notes,
        is_tested=backward.is_tested,
        outline=undo_outline(changes, backward.before, backward.after),
    )
    check = CommandBlock(devices=(device,), lines=(*file_checks, *with_functions(checks))).requiring(
        READ_BACK
    )
    return Instructions(commands=(commands,), checks=(check,), undo=(undo,), obstacles=tuple(obstacles))


def split_block(whole: CommandBlock, changes: Sequence[FileChange], loading: Loading) -> SplitBlock:
    """Split the block that ``file_instructions`` returns for some changes and their loading."""
    path = f"{changes[0].backup}/apply"
    installation = staged_install_lines(changes, [*loading.validation, *loading.before])
    script = ["set -e", *_block(replace(loading, probe=""), installation), "echo OK"]
    staging = _block(replace(loading, after=()), [*staging_lines(changes), *write_lines(path, script)])
    note = "Prepares the following change while SSH still works. A later command at the console applies it."
    return SplitBlock(
        whole=whole,
        preparation=replace(whole, lines=staging, notes=(note, *whole.notes), files=(), outline=ONLY_WAITS),
        activation=replace(whole, lines=(f"bash {path}",), notes=("Applies the prepared network change.",)),
    )


def _block(loading: Loading, installation: Sequence[str]) -> tuple[str, ...]:
    """Return the lines that test a host, run the commands in ``installation``, and load the files."""
    lines = []
    if loading.probe:
        # The probe either looks up the program or its unit, or runs the program itself.
        without_lookup = re.sub(r"^(?:command -v|systemctl is-active) ", "", loading.probe)
        program = without_lookup.split()[0]
        failure = f'{{ echo "this host does not use {program}" >&2; false; }}'
        lines.append(f"{loading.probe} >/dev/null || {failure}")
    lines += (*loading.guards, *installation)
    if loading.after:
        lines += (*loading.after, *loading.records)
    return tuple(lines)
