"""Select the commands of a host that a change affects, and make each of them record that it has run.

A shell command gets a redirection that empties a file and closes it again, so that its arguments, its exit
status and its line number stay the same. A udev rule gets a further program.
"""

import hashlib
import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace
from functools import cached_property

from _mcast.config.boot_limits import has_condition
from _mcast.config.boot_software import without_comments
from _mcast_site.model.patches import find_hunks
from _mcast_site.model.scripts.boot_files import SCRIPT_PATH
from _mcast_site.model.scripts.file_commands import UdevRule, parse_embedded_commands, parse_program
from _mcast_site.model.scripts.indirect_files import interpreted_files, sourced_files
from _mcast_site.model.scripts.shell_syntax import ShellCommand, ShellScript
from . import scripts
from .disks import DiskFile, HostDisks, is_applied_at_once

_Disk = dict[str, DiskFile]
_REDIRECTION = re.compile(rf" \d>\|{scripts.MARKS}/[\w-]+ \d>&-")
_DESCRIPTOR = re.compile(rb"\b([3-9])[<>]|&([3-9])\b|-u ?([3-9])\b|flock [^\n]*\b([3-9])\b")


@dataclass(frozen=True)
class TracedFile:
    """One version of a file, with the ``commands`` that must run before the change counts as tested."""

    path: str
    file: DiskFile
    commands: tuple[ShellCommand, ...]
    causes: frozenset[str]
    """The names of the changed files that affect the commands."""
    is_removal: bool = False
    """Whether the file is that of OLD, and the change removes the commands."""
    opaque_line: int = 0
    """The first affected line whose commands cannot be traced, if there is one."""

    def mark_of(self, command: ShellCommand) -> str:
        """Return the name of the file that a command empties. Hosts with the same script use one name."""
        return f"{self._digest}-{command.slot}"

    @cached_property
    def _digest(self) -> str:
        return hashlib.sha256(self.path.encode() + b"\0" + self.file.content).hexdigest()[:10]

    def marked(self) -> DiskFile:
        """Return the file with the marks of its commands."""
        content = self.file.content
        used = {b"".join(digits).decode() for digits in _DESCRIPTOR.findall(content)}
        descriptor = next((digit for digit in "7654389" if digit not in used), "7")
        parts, position = [], 0
        for slot, command in sorted({command.slot: command for command in self.commands}.items()):
            mark = f"{scripts.MARKS}/{self.mark_of(command)}"
            if isinstance(command, UdevRule):
                addition = f', RUN+="/usr/bin/truncate -s 0 {mark}"'
            else:
                addition = f" {descriptor}>|{mark} {descriptor}>&-"  # ">" would fail after "set -C".
            parts += [content[position:slot], addition.encode()]
            position = slot
        return replace(self.file, content=b"".join(parts) + content[position:])


def without_marks(message: str) -> str:
    """Restore the commands that an error message quotes."""
    return _REDIRECTION.sub("", message)


@dataclass(frozen=True, slots=True, kw_only=True)
class _Edit:
    """The line numbers in which two versions of a file differ."""

    added: set[int]
    replaced: set[int]
    deleted: set[int]
    """The lines of the old version in whose place the new version has nothing."""


class HostTrace:
    """The traced ``files`` of a host."""

    def __init__(self, disks: HostDisks) -> None:
        self._disks = disks
        self._edits = {}
        for path, file in disks.changed.items():
            if file.name:
                self._edits[path] = _compare(disks.old.get(path), disks.new.get(path))
        self.files = [*self._removals(), *self._additions()] if self._edits else []

    @property
    def marks(self) -> list[str]:
        """The names of the files that the commands empty."""
        names: set[str] = set()
        for traced in self.files:
            names.update(map(traced.mark_of, traced.commands))
        return sorted(names)

    def marked_disks(self) -> tuple[_Disk, _Disk]:
        """Return the files of OLD and NEW with the marks. Versions with the same content share them."""
        old, new = dict(self._disks.old), dict(self._disks.new)
        for traced in self.files:
            content = traced.marked().content
            for disk in (old, new):
                file = disk.get(traced.path)
                if file is not None and file.content == traced.file.content:
                    disk[traced.path] = replace(file, content=content)
        return old, new

    def _removals(self) -> Iterator[TracedFile]:
        for path, edit in self._edits.items():
            if edit.deleted and path in self._disks.old:
                file = self._disks.old[path]
                for traced in _trace(path, file, self._parse(path, file), edit.deleted, {file.name}):
                    yield replace(traced, is_removal=True)

    def _additions(self) -> Iterator[TracedFile]:
        dependencies = self._dependencies()
        for path, file in self._disks.new.items():
            if path not in self._edits and path not in dependencies:
                continue
            script, causes, lines = self._parse(path, file), dependencies.get(path, set()), None
            if path in self._edits:
                if not causes and not self._changes_control(path, script):
                    lines = self._edits[path].added
                causes = causes | {file.name}
            yield from _trace(path, file, script, lines, causes)

    def _changes_control(self, path: str, script: ShellScript) -> bool:
        """Return whether the edit of a script can also affect the commands in its unchanged lines."""
        edit, old = self._edits[path], self._disks.old.get(path)
        if old is None:
            return True
        if old.is_executable != self._disks.new[path].is_executable and self._is_program(path):
            return True
        old_lines = self._parse(path, old).control_lines
        return bool(edit.added & script.control_lines or (edit.replaced | edit.deleted) & old_lines)

    def _dependencies(self) -> dict[str, set[str]]:
        """Return the programs that a changed line calls or no longer calls, or that read a changed file.

        Each path has the names of the changed files on which it depends.
        """
        old, new = self._disks.old, self._disks.new
        pending = []
        for path, edit in self._edits.items():
            targets = list(self._readers.get(path, ()))
            if path in old:
                targets += self._callees(path, old[path], edit.deleted)
            if path in new:
                targets += self._callees(path, new[path], edit.added)
            pending += [(target, self._disks.changed[path].name) for target in targets]
        causes: dict[str, set[str]] = {}
        while pending:
            path, name = pending.pop()
            if name not in causes.setdefault(path, set()):
                causes[path].add(name)
                pending += [(target, name) for target in self._callees(path, new[path])]
        return causes

    def _callees(self, path: str, file: DiskFile, lines: Collection[int] | None = None) -> list[str]:
        """Return the target of a link, or the programs that some ``lines`` of a file name."""
        disk = self._disks.new
        if file.is_link:
            targets = [file.link_target(path)]
        else:
            targets = [target for target in _named_paths(file, lines) if self._is_program(target)]
        return [target for target in targets if target != path and target in disk and disk[target].name]

    @cached_property
    def _readers(self) -> dict[str, list[str]]:
        """The programs of NEW that may take their settings from a file, by the path of that file."""
        readers: dict[str, list[str]] = {}
        for path, file in self._disks.new.items():
            if not (file.name and self._is_program(path)):
                continue
            for target in set(_named_paths(file)) - {path}:
                if target in self._interpreted or not (
                    self._is_program(target) or is_applied_at_once(target)
                ):
                    readers.setdefault(target, []).append(path)
        return readers

    @cached_property
    def _sourced(self) -> set[str]:
        """The paths of the files that a shell reads, although they may not name an interpreter."""
        return sourced_files([(path, file.text) for path, file in self._disks.files() if file.name])

    @cached_property
    def _interpreted(self) -> set[str]:
        """The paths of the files that may be code, although they name no interpreter."""
        files = [(path, file) for path, file in self._disks.files() if file.name]
        executables = {path for path, file in files if file.is_executable}
        paths = interpreted_files([(path, file.text) for path, file in files], executables)
        return self._sourced | {path for path in paths if not is_applied_at_once(path)}

    def _is_program(self, path: str) -> bool:
        file = self._disks.new.get(path)
        return path in self._interpreted or bool(file and file.content.startswith((b"#!", b"\x7fELF")))

    def _parse(self, path: str, file: DiskFile) -> ShellScript:
        if file.is_link or has_condition(path, file.text):  # Such a condition is a gap.
            return ShellScript()
        program = parse_program(file.content, is_sourced=path in self._sourced)
        return program or parse_embedded_commands(path, file.content, may_be_code=path in self._interpreted)


def _named_paths(file: DiskFile, lines: Collection[int] | None = None) -> Iterator[str]:
    for number, line in enumerate(file.text.split("\n"), 1):
        if lines is None or number in lines:
            yield from SCRIPT_PATH.findall(without_comments(line))


def _compare(old: DiskFile | None, new: DiskFile | None) -> _Edit:
    edit, shift = _Edit(added=set(), replaced=set(), deleted=set()), 0
    for hunk in find_hunks(old.text if old else "", new.text if new else ""):
        first = hunk.start + 1
        edit.added.update(range(first + shift, first + shift + len(hunk.added)))
        has_code = any(without_comments(line).strip() for line in hunk.added)
        (edit.replaced if has_code else edit.deleted).update(range(first, first + len(hunk.removed)))
        shift += len(hunk.added) - len(hunk.removed)
    return edit


def _trace(
    path: str, file: DiskFile, script: ShellScript, lines: set[int] | None, causes: set[str]
) -> Iterator[TracedFile]:
    """Yield a file if it has a command in one of the ``lines``. None stands for all lines."""
    commands = [
        command for command in script.commands if lines is None or not lines.isdisjoint(command.lines)
    ]
    opaque = script.opaque_lines if lines is None else script.opaque_lines & lines
    if commands or opaque:
        yield TracedFile(path, file, tuple(commands), frozenset(causes), opaque_line=min(opaque, default=0))
