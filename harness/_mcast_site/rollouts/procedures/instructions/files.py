"""The shell commands that install a file on a host, and that restore the previous file.

Each change has a backup folder on the host, which holds the files ``old`` and ``new``. The new file is built
from the old one, so the host keeps its secrets and comments. The commands expect ``set -e``, and begin
with the definitions of the functions that they call.
"""

import hashlib
import posixpath
import re
import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from difflib import unified_diff
from functools import cached_property

from _mcast.secrets import HIDDEN
from _mcast.terminal import replace_unprintable
from . import file_functions as functions
from .file_texts import (
    FileLine,
    FileSyntax,
    FileText,
    SettingsEdit,
    edit_rules,
    find_edits,
    print_rule,
    show_edits,
)
from .model import ChangedLines, Outline, ShellFunction, StepFile
from .shell import define

UPLOAD_FOLDER = "/root"
PRIVATE_MODE = 0o600
_CLUSTER_FILE_SYSTEM = "/etc/pve/"
_DELIMITER = "END_OF_FILE"
_MAX_NOTED_LINES = 30


@dataclass(frozen=True, kw_only=True)
class FileChange:
    """The text of a file before and after a step. None stands for a file that does not exist.

    The texts may contain secrets, or ``<hidden>`` in their place. ``source`` names the user's own copy of the
    new file. An existing file keeps its mode, unless ``mode`` is 600.
    """

    path: str
    old: str | None
    new: str | None
    mode: int = 0o644
    source: str = ""

    @property
    def old_version(self) -> FileText:
        """The parsed text before the step."""
        return self.versions[0]

    @property
    def new_version(self) -> FileText:
        """The parsed text after the step."""
        return self.versions[1]

    @cached_property
    def versions(self) -> tuple[FileText, FileText]:
        """The old and the new text. A missing file has no lines."""
        old, new = self.old or "", self.new or ""
        syntax = FileSyntax.of(self.path, (old, new))
        return FileText(syntax, old), FileText(syntax, new)

    @cached_property
    def edits(self) -> list[SettingsEdit]:
        """The changes to the settings."""
        return find_edits(*self.versions)

    @property
    def has_effect(self) -> bool:
        """Whether the versions differ in more than blanks and comments."""
        is_created_or_removed = (self.old is None) != (self.new is None)
        return bool(self.edits) or is_created_or_removed

    @property
    def new_secrets(self) -> list[FileLine]:
        """The added lines that the commands must not print."""
        secrets = []
        for edit in self.edits:
            secrets += [line for line in edit.added if line.has_secret]
        return secrets

    @cached_property
    def backup(self) -> str:
        """The backup folder, whose name differs for each change of the file and needs no quoting."""
        # The checksum covers only the text that may be shown, so the name reveals nothing about a secret.
        shown = [self.path]
        for version in self.versions:
            shown += [line.shown or "" for line in version.settings]
            shown.append("")  # An empty line separates the two versions.
        checksum = hashlib.sha256("\n".join(shown).encode(errors="replace"))
        identifier = checksum.hexdigest()[:8]
        file_name = posixpath.basename(self.path)
        name = re.sub(r"[^A-Za-z0-9.-]", "_", file_name)[:100]
        return f"{functions.BACKUP_FOLDER}/{name}-{identifier}"

    @property
    def upload(self) -> str:
        """The path to which the user copies ``source`` if the file gains a secret, or an empty string."""
        return f"{UPLOAD_FOLDER}/{posixpath.basename(self.backup)}" if self.new_secrets else ""


def change_lines(changes: Sequence[FileChange], validation: Sequence[str] = ()) -> list[str]:
    """Return the commands that install some files, provided that all current files are the expected ones.

    The commands in ``validation`` run when the backup folders hold the new files, before any is installed.
    """
    script = _staging_script(changes)
    script.add(*validation)
    for change in changes:
        _install(script, change)
    return script.lines


def staging_lines(changes: Sequence[FileChange]) -> list[str]:
    """Return the first part of ``change_lines``, which compares the files and fills the backup folders."""
    return _staging_script(changes).lines


def staged_install_lines(changes: Sequence[FileChange], preparation: Sequence[str]) -> list[str]:
    """Return the commands that install the files from ``staging_lines``, unless a file has changed since.

    The commands in ``preparation`` run when all files have been compared, before any is installed.
    """
    script = _Script()
    for change in changes:
        if change.old is None or change.new is None:
            _guard(script, change)
        else:
            script.select(change)
            failure = _failure('"$file"', "has changed since the preparation")
            script.add(f'cmp -s "$file" $backup/old || {functions.IS_INSTALLED} ||', f"  {failure}")
    script.add(*preparation)
    for change in changes:
        _install(script, change)
    return script.lines


def write_lines(path: str, lines: Sequence[str]) -> list[str]:
    """Return the command that writes some lines without secrets to a file."""
    if all(_fits_here_document(line) for line in lines):
        return [f"cat > {quote(path)} <<'{_DELIMITER}'", *map(str, lines), _DELIMITER]
    arguments = [f"  {quote(line)} \\" for line in lines]
    return ["printf '%s\\n' \\", *arguments, f"  > {quote(path)}"]


def undo_lines(changes: Sequence[FileChange], preparation: Sequence[str] = ()) -> list[str]:
    """Return the commands that restore some files, unless any of them has changed again since the step.

    The commands in ``preparation`` run when all files have been compared, before any is restored.
    """
    script = _Script()
    for change in changes:
        _guard(script, change)
    script.add(*preparation)
    for change in reversed(changes):
        _restore(script, change)
    return script.lines


def install_lines(change: FileChange) -> list[str]:
    """Return the commands that back up the file, and then install or remove it without a comparison."""
    script = _Script()
    _stage(script, change)
    _install(script, change)
    return script.lines


def check_lines(change: FileChange) -> list[str]:
    """Return the commands that fail unless the host has the new file."""
    script = _Script()
    path = quote(change.path)
    if change.new is None:
        script.add(f"test ! -e {path} || {_failure(path, 'still exists')}")
    elif change.upload:  # A checksum would skip the new secret, so the whole file is compared.
        script.add(
            f"{_upload_reader(change)} | cmp -s - {path} ||", f"  {_failure(path, 'is not the new file')}"
        )
    else:
        _check_settings(script, change.new_version, path)
    return script.lines


def file_notes(change: FileChange) -> list[str]:
    """Return the sentences that describe a change, with its first changed lines."""
    path = replace_unprintable(change.path, "?")
    if change.new is None:
        return [f"Removes {path}, and keeps it in {change.backup}."]
    notes = []
    if change.upload:
        source = replace_unprintable(change.source, "?") or "your new file"
        notes.append(f"First copy {source} to {change.upload} on the host, because it may contain a secret.")
    if change.old is None:
        # A file in /etc/pve has no mode to set.
        with_mode = "" if change.path.startswith(_CLUSTER_FILE_SYSTEM) else f" with mode {change.mode:o}"
        return [*notes, f"Creates {path}{with_mode}."]
    mode_effect = "sets mode 600" if change.mode == PRIVATE_MODE else "keeps its mode"
    notes.append(f"Edits {path}, {mode_effect}, and saves the previous file in {change.backup}:")
    return [*notes, *_first_differences(change)]


def _first_differences(change: FileChange) -> Iterator[str]:
    """Yield the first lines of the diff, and then the number of lines that are omitted."""
    differences = list(show_edits(change.old_version, change.edits))
    if differences[:1] == ["  ..."]:  # Only an omission between two edits needs a mark.
        del differences[0]
    for line in differences[:_MAX_NOTED_LINES]:
        yield replace_unprintable(line.replace("\t", "    "), "?")
    if len(differences) > _MAX_NOTED_LINES:
        yield f"... and {len(differences) - _MAX_NOTED_LINES} more lines"


def changed_lines(change: FileChange) -> ChangedLines:
    """Return the settings that a change removes and adds, without the unchanged lines around them."""
    shown = (line.replace("\t", "    ") for line in show_edits(change.old_version, change.edits))
    lines = [replace_unprintable(line, "?") for line in shown if line.startswith(("- ", "+ "))]
    return ChangedLines(path=replace_unprintable(change.path, "?"), lines=tuple(lines))


def undo_outline(
    changes: Sequence[FileChange], before: Sequence[str] = (), after: Sequence[str] = ()
) -> Outline:
    """Return the outline of ``undo_lines``. It reverses the edits, because an outline makes no backups."""
    edits = (changed_lines(replace(change, old=change.new, new=change.old)) for change in changes)
    return Outline(before=tuple(before), edits=tuple(edits), after=tuple(after))


def file_obstacles(change: FileChange) -> list[str]:
    """Return the reasons why the commands cannot produce the new file."""
    if any(HIDDEN in line.text for line in change.new_secrets):
        name = replace_unprintable(change.source or change.path, "?")
        return [f"{name} adds, moves or changes a line that contains {HIDDEN}; restore the line's full text"]
    return []


def step_file(change: FileChange) -> StepFile:
    """Describe the file for the report and for the folder of the step."""
    old, new = change.versions
    # The host's file may have secrets and comments that a complete copy would lack.
    has_private_text = any(line.has_free_text or line.has_secret for line in new.lines)
    edits_private_file = change.old is not None and has_private_text
    is_patch = bool(change.upload) or edits_private_file
    if change.new is None:
        content = None
    elif is_patch:
        before = _shown_lines(old, hidden_comment=HIDDEN)
        after = _shown_lines(new, hidden_comment=HIDDEN)
        content = "".join(unified_diff(before, after, fromfile=change.path, tofile=change.path, n=0))
    else:
        content = "".join(_shown_lines(new))
    return StepFile(
        path=change.path,
        mode=change.mode,
        content=content,
        is_patch=is_patch,
        source=change.source,
        upload=change.upload,
    )


def quote(word: str) -> str:
    """Quote a word for the shell, with no character that a terminal would interpret."""
    if word.isprintable():
        return shlex.quote(word)
    # printf restores the other bytes from their octal escapes.
    escaped = ""
    for byte in word.encode(errors="replace"):
        if re.fullmatch(rb"[\w./]", bytes([byte])):
            escaped += chr(byte)
        else:
            escaped += f"\\{byte:03o}"
    return f"\"$(printf '{escaped}')\""


def _shown_lines(version: FileText, hidden_comment: str = "") -> list[str]:
    """Return the lines without secrets. A private comment is omitted, or replaced by ``hidden_comment``."""
    lines = []
    for line in version.lines:
        if line.shown is not None:
            lines.append(f"{line.shown}\n")
        elif hidden_comment:
            lines.append(f"# {hidden_comment}\n")
    return lines


# --- the parts of the commands ------------------------------------------------------------------------------


class _Script:
    """Collects commands, and the functions that they call. Most functions act on the selected file."""

    def __init__(self) -> None:
        self._functions: list[ShellFunction] = []
        self._commands: list[str] = []
        self._selected: FileChange | None = None

    @property
    def lines(self) -> list[str]:
        """The definitions of the functions, followed by the commands."""
        return [*define(*self._functions), *self._commands]

    def add(self, *lines: str) -> None:
        """Append commands that call no function."""
        self._commands += lines

    def call(self, function: ShellFunction, *lines: str) -> None:
        """Append a command that calls a function."""
        self._functions.append(function)
        self.add(*lines)

    def call_selecting(self, change: FileChange, function: ShellFunction, line: str) -> None:
        """Append a command whose function selects a file."""
        self.call(function, line)
        self._selected = change

    def select(self, change: FileChange) -> None:
        """Select a file, unless it is selected already."""
        if change is not self._selected:
            self.call_selecting(change, functions.SELECT_FILE, f"select_file {_file_arguments(change)}")


def _staging_script(changes: Sequence[FileChange]) -> _Script:
    script = _Script()
    for change in changes:
        _guard(script, change)
        if change.upload:
            _check_settings(script, change.new_version, change.upload)
    for change in changes:
        _stage(script, change)
    return script


def _file_arguments(change: FileChange) -> str:
    return f"{quote(change.path)} {posixpath.basename(change.backup)}"


def _digest_arguments(version: FileText) -> str:
    return " ".join([version.digest, *version.digest_options])


def _upload_reader(change: FileChange) -> str:
    """Return the command that prints the user's file without a byte order mark and carriage returns."""
    return rf"LC_ALL=C sed '1s/^\xef\xbb\xbf//; s/\r$//' {change.upload}"


def _failure(quoted_path: str, problem: str) -> str:
    return f'{{ echo {quoted_path} "{problem}" >&2; false; }}'


def _with_rules(command: str, rules: Sequence[str], rest: Sequence[str]) -> list[str]:
    """Return the lines of a command whose first argument is some awk rules. The words in ``rest`` follow."""
    first, *others = rules or [""]
    lines = [f"{command} '{first}"]
    lines += [f"  {line}" for line in others]
    lines[-1] += " ".join(["'", *rest])
    return lines


def _check_settings(script: _Script, version: FileText, quoted_path: str) -> None:
    script.call(functions.CHECK_FILE, f"check_file {quoted_path} {_digest_arguments(version)}")


def _guard(script: _Script, change: FileChange) -> None:
    """Add the commands that fail unless a file is in its old state, or in the state after the step."""
    arguments = _file_arguments(change)
    digest = _digest_arguments(change.old_version)
    if change.old is None:
        script.call_selecting(change, functions.GUARD_NEW_FILE, f"guard_new_file {arguments}")
    elif change.new is None:
        script.select(change)
        script.call(functions.CHECK_FILE, f'test -d $backup -a ! -e "$file" || check_file "$file" {digest}')
    else:
        script.call_selecting(change, functions.GUARD_FILE, f"guard_file {arguments} {digest}")


def _stage(script: _Script, change: FileChange) -> None:
    """Add the commands that fill the backup folder, from the upload, from the old file or from the text."""
    script.select(change)
    if change.new is None:
        script.add(functions.MAKE_BACKUP_FOLDER)
    elif change.upload:
        if change.old is None:
            script.add(functions.MAKE_BACKUP_FOLDER)
        else:
            script.call(functions.BACK_UP_FILE, "back_up_file")
        script.add(f"{_upload_reader(change)} > $backup/new")
    elif change.old is not None:
        rules = edit_rules(change.old_version, change.edits)
        script.call(functions.EDIT_FILE, *_with_rules("edit_file", rules, change.old_version.syntax.options))
    else:
        _stage_text(script, change.new_version.lines)


def _stage_text(script: _Script, lines: Sequence[FileLine]) -> None:
    texts = [line.shown for line in lines if line.shown is not None]
    if all(_fits_here_document(text) for text in texts):
        script.call(functions.WRITE_FILE, f"write_file <<'{_DELIMITER}'", *texts, _DELIMITER)
    else:
        script.add(functions.MAKE_BACKUP_FOLDER)
        script.add(*_with_rules("LC_ALL=C awk", print_rule("BEGIN", lines), ["> $backup/new"]))


def _fits_here_document(text: str) -> bool:
    # A tab would start completion in an interactive shell, and old shells expand "!" in a here-document.
    has_only_safe_characters = re.fullmatch(r'[ "-~]*', text) is not None
    return has_only_safe_characters and text != _DELIMITER


def _install(script: _Script, change: FileChange) -> None:
    """Add the commands that put the new file in place by renaming a draft, or that remove the file."""
    script.select(change)
    if change.new is None:
        script.add('test ! -e "$file" || mv -f "$file" $backup/old')
    elif change.path.startswith(_CLUSTER_FILE_SYSTEM):
        if change.old is None:
            script.add('mkdir -p "${file%/*}"')
        script.call(functions.INSTALL_SHARED_FILE, "install_shared_file new")
    elif change.old is None:
        script.call(functions.INSTALL_NEW_FILE, f"install_new_file {change.mode:o}")
    elif change.mode == PRIVATE_MODE:
        script.call(functions.INSTALL_FILE, f"install_file {change.mode:o}")
    else:
        script.call(functions.INSTALL_FILE, "install_file")


def _restore(script: _Script, change: FileChange) -> None:
    """Add the commands that restore the old file, if the step has replaced or removed it."""
    script.select(change)
    was_removed = change.new is None
    is_done = 'test ! -e "$file"' if was_removed else functions.IS_INSTALLED
    if change.old is None:
        script.add('rm -f "$file"')
    elif change.path.startswith(_CLUSTER_FILE_SYSTEM):
        script.call(functions.INSTALL_SHARED_FILE, f"if {is_done}; then install_shared_file old; fi")
    elif was_removed:
        script.add("draft=${file%/*}/.mcast-draft")
        script.add(f'if {is_done}; then command cp -a $backup/old "$draft"; mv -f "$draft" "$file"; fi')
    else:
        script.call(functions.RESTORE_FILE, "restore_file")
