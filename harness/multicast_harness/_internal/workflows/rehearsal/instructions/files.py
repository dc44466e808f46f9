"""The shell commands that install a file on a host, and that restore the previous file."""

from __future__ import annotations

import shlex
from dataclasses import dataclass

from multicast_harness._internal.workflows.rehearsal.instructions.model import StepFile


@dataclass(frozen=True, slots=True, kw_only=True)
class FileChange:
    """The text of a file before and after a step. None stands for a file that does not exist.

    ``source`` names the user's own copy of the new file. The new file is written to ``draft_path`` and then
    renamed, if a program reacts to each write.
    """

    path: str
    old: str | None
    new: str | None
    mode: int = 0o644
    source: str = ""
    draft_path: str = ""


def guard_lines(change: FileChange) -> list[str]:
    """Return the commands that fail unless the host has the expected file."""
    return [f"test {'! ' if change.old is None else ''}-e {shlex.quote(change.path)}"]


def install_lines(change: FileChange) -> list[str]:
    """Return the commands that install or remove the file."""
    path = shlex.quote(change.path)
    if change.new is None:
        return [f"rm {path}"]
    return [f"cat > {path} <<'END_OF_FILE'", *change.new.splitlines(), "END_OF_FILE"]


def restore_lines(change: FileChange) -> list[str]:
    """Return the commands that restore the previous file, or that remove an added file."""
    return install_lines(FileChange(path=change.path, old=change.new, new=change.old, mode=change.mode))


def check_lines(change: FileChange) -> list[str]:
    """Return the commands that fail unless the host has the new file."""
    return guard_lines(FileChange(path=change.path, old=change.new, new=change.old))


def step_file(change: FileChange) -> StepFile:
    """Describe the file for the report and for the folder of the step."""
    return StepFile(path=change.path, mode=change.mode, content=change.new, source=change.source)
