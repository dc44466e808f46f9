"""The shell commands that install a file on a host, and that restore the previous file.

Each change has a backup folder on the host, which holds the files ``old`` and ``new``. The new file is built
from the old one, so the host keeps its secrets and comments. The commands expect ``set -e``.
"""

from __future__ import annotations

import hashlib
import posixpath
import re
import shlex
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from difflib import unified_diff
from functools import cached_property

from multicast_harness._internal.secrets import HIDDEN
from multicast_harness._internal.workflows.procedures.instructions.file_texts import (
    FileLine,
    FileSyntax,
    FileText,
    SettingsEdit,
    edit_program,
    find_edits,
    print_rule,
    show_edits,
)
from multicast_harness._internal.workflows.procedures.instructions.model import ChangedLines, StepFile

BACKUP_FOLDER = "/var/backups/mcast"
UPLOAD_FOLDER = "/root"
PRIVATE_MODE = 0o600
_CLUSTER_FILE_SYSTEM = "/etc/pve/"
_DELIMITER = "END_OF_FILE"
_IS_INSTALLED = 'cmp -s "$file" $backup/new'
_DRAFT = "draft=${file%/*}/.mcast-draft"
"""Names a temporary file in the same folder. Daemons and wildcards skip a name that starts with a dot."""
_DRAFT_OF_TARGET = 'target=$(readlink -f "$file"); draft=${target%/*}/.mcast-draft'
_MAX_NOTED_LINES = 30


@dataclass(frozen=True, kw_only=True)
class FileChange:
    """The text of a file before and after a step. None stands for a file that does not exist.

    The texts may contain secrets, or ``<hidden>`` in their place. ``source`` names the user's own copy of the
    new file. An existing file keeps its mode, unless ``mode`` is 600. In /etc/pve, the new file is written to
    ``draft_path`` and then renamed.
    """

    path: str
    old: str | None
    new: str | None
    mode: int = 0o644
    source: str = ""
    draft_path: str = ""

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
        return f"{BACKUP_FOLDER}/{name}-{identifier}"

    @property
    def upload(self) -> str:
        """The path to which the user copies ``source`` if the file gains a secret, or an empty string."""
        return f"{UPLOAD_FOLDER}/{posixpath.basename(self.backup)}" if self.new_secrets else ""


def change_lines(changes: Sequence[FileChange], validation: Sequence[str] = ()) -> list[str]:
    """Return the commands that install some files, provided that all current files are the expected ones.

    The commands in ``validation`` run when the backup folders hold the new files, before any is installed.
    """
    lines = [
        "# Stop unless the settings have the expected checksum, or an earlier attempt installed the file."
    ]
    for change in changes:
        lines += _guard_lines(change)
    lines.append("# Make a backup, and build the new file. The line numbers skip blank lines and comments.")
    for change in changes:
        lines += _staging_lines(change)
    lines += (*validation, "# Install.")
    for change in changes:
        lines += _commit_lines(change)
    return _without_repeated_selection(lines)


def undo_lines(changes: Sequence[FileChange], preparation: Sequence[str] = ()) -> list[str]:
    """Return the commands that restore some files, unless any of them has changed again since the step.

    The commands in ``preparation`` run when all files have been compared, before any is restored.
    """
    lines = ["# Stop unless the file is the one that the step installed, or the previous one."]
    for change in changes:
        lines += _file_guard(change)
    lines += (*preparation, "# Restore.")
    for change in reversed(changes):
        lines += _rollback_lines(change)
    return _without_repeated_selection(lines)


def _guard_lines(change: FileChange) -> list[str]:
    """Return the commands that fail unless the host has the old file, or the result of an earlier attempt."""
    lines = _file_guard(change)
    if change.upload:
        lines += _digest_test(change.new_version, change.upload)
        lines.append(_failure(f"{change.upload} is missing, or is not the new version of $file"))
    return lines


def install_lines(change: FileChange) -> list[str]:
    """Return the commands that back up the file, and then install or remove it without a comparison."""
    return _without_repeated_selection([*_staging_lines(change), *_commit_lines(change)])


def check_lines(change: FileChange) -> list[str]:
    """Return the commands that fail unless the host has the new file."""
    selection = f"file={quote(change.path)}"
    if change.new is None:
        return [selection, 'test ! -e "$file" ||', _failure("$file still exists")]
    lines = ["# The file must have the new settings.", selection]
    if change.upload:  # A checksum would skip the new secret, so the whole file is compared.
        lines.append(f'{_upload_reader(change)} | cmp -s - "$file" ||')
    else:
        lines += _digest_test(change.new_version, '"$file"')
    return [*lines, _failure("$file is not the new file")]


def file_notes(change: FileChange) -> list[str]:
    """Return the sentences that describe a change, with its first changed lines."""
    path = _printable(change.path)
    if change.new is None:
        return [f"Removes {path}, and keeps it in {change.backup}."]
    notes = []
    if change.upload:
        source = _printable(change.source) or "your new file"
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
    for line in differences[:_MAX_NOTED_LINES]:
        yield _printable(line.replace("\t", "    "))
    if len(differences) > _MAX_NOTED_LINES:
        yield f"... and {len(differences) - _MAX_NOTED_LINES} more lines"


def changed_lines(change: FileChange) -> ChangedLines:
    """Return the settings that a change removes and adds, without the unchanged lines around them."""
    shown = (line.replace("\t", "    ") for line in show_edits(change.old_version, change.edits))
    lines = [_printable(line) for line in shown if line.startswith(("- ", "+ "))]
    return ChangedLines(path=_printable(change.path), lines=tuple(lines))


def file_obstacles(change: FileChange) -> list[str]:
    """Return the reasons why the commands cannot produce the new file."""
    if any(HIDDEN in line.text for line in change.new_secrets):
        name = _printable(change.source or change.path)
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


def _printable(text: str) -> str:
    return "".join(character if character.isprintable() else "?" for character in text)


# --- the parts of the commands ------------------------------------------------------------------------------


def _selection(change: FileChange) -> str:
    return f"file={quote(change.path)} backup={change.backup}"


def _without_repeated_selection(lines: Iterable[str]) -> list[str]:
    """Drop each line that selects the file which is already selected."""
    remaining_lines = []
    current_selection = ""
    for line in lines:
        is_selection = line.startswith("file=") and f" backup={BACKUP_FOLDER}/" in line
        if is_selection:
            if line == current_selection:
                continue
            current_selection = line
        remaining_lines.append(line)
    return remaining_lines


def _upload_reader(change: FileChange) -> str:
    """Return the command that prints the user's file without a byte order mark and carriage returns."""
    return rf"LC_ALL=C sed '1s/^\xef\xbb\xbf//; s/\r$//' {change.upload}"


def _failure(message: str) -> str:
    return f'  {{ echo "{message}" >&2; false; }}'


def _awk(program: Sequence[str], rest: str) -> list[str]:
    """Return the lines of an awk command. ``rest`` follows the quoted program on its last line."""
    lines = [f"LC_ALL=C awk '{program[0]}"]
    lines += [f"  {line}" for line in program[1:]]
    lines[-1] += f"' {rest}"
    return lines


def _digest_test(version: FileText, file: str) -> list[str]:
    """Return a test of a file's settings, which ends with the operator that precedes the alternative."""
    # The checksum covers the error messages, because a missing file would otherwise equal an empty one.
    reader = f"{file} 2>&1 |"
    return [*_awk(version.digest_program(), reader), f"  sha256sum | grep -q ^{version.digest} ||"]


def _file_guard(change: FileChange) -> list[str]:
    """Return the commands that fail unless a file is in its old state, or in the state after the step."""
    if change.old is None:
        return [
            _selection(change),
            f'{_IS_INSTALLED} || test ! -e "$file" ||',
            _failure("$file already exists"),
        ]
    is_done = 'test -d $backup -a ! -e "$file"' if change.new is None else _IS_INSTALLED
    return [
        _selection(change),
        f"{is_done} ||",
        *_digest_test(change.old_version, '"$file"'),
        _failure("$file is not the expected file"),
    ]


def _staging_lines(change: FileChange) -> list[str]:
    """Return the commands that fill the backup folder. A second attempt never backs up the new file."""
    lines = [_selection(change), f"install -d -m 700 {BACKUP_FOLDER} $backup"]
    if change.new is None:
        return lines
    if change.old is not None:
        lines.append(f'{_IS_INSTALLED} || cp -aL "$file" $backup/old')
    return [*lines, *_new_file_lines(change)]


def _new_file_lines(change: FileChange) -> list[str]:
    """Return the commands that build the new file from the upload, from the old file, or from its text."""
    if change.upload:
        return [f"{_upload_reader(change)} > $backup/new"]
    if change.old is not None:
        return _awk(edit_program(change.old_version, change.edits), "$backup/old > $backup/new")
    file_lines = change.new_version.lines
    texts = [line.shown for line in file_lines if line.shown is not None]
    if all(_fits_here_document(text) for text in texts):
        return [f"cat > $backup/new <<'{_DELIMITER}'", *texts, _DELIMITER]
    return _awk(print_rule("BEGIN", file_lines), "> $backup/new")


def _fits_here_document(text: str) -> bool:
    # A tab would start completion in an interactive shell, and old shells expand "!" in a here-document.
    has_only_safe_characters = re.fullmatch(r'[ "-~]*', text) is not None
    return has_only_safe_characters and text != _DELIMITER


def _commit_lines(change: FileChange) -> list[str]:
    """Return the commands that put the new file in place by renaming a draft, or that remove the file."""
    lines = [_selection(change)]
    if change.new is None:
        return [*lines, 'test ! -e "$file" || mv "$file" $backup/old']
    if change.path.startswith(_CLUSTER_FILE_SYSTEM):
        if change.old is None:
            lines.append('mkdir -p "${file%/*}"')
        return [*lines, _replace_shared(change, "new")]
    if change.old is None:
        return [*lines, _DRAFT, f'install -D -m {change.mode:o} $backup/new "$draft"; mv "$draft" "$file"']
    # The copy of the old file provides the owner, the mode and the SELinux label.
    chmod = 'chmod 600 "$draft"; ' if change.mode == PRIVATE_MODE else ""
    write = f'cp -a $backup/old "$draft"; {chmod}cat $backup/new > "$draft"; mv "$draft" "$target"'
    return [*lines, _DRAFT_OF_TARGET, write]


def _rollback_lines(change: FileChange) -> list[str]:
    """Return the commands that restore the old file, if the step has replaced or removed it."""
    lines = [_selection(change)]
    if change.old is None:
        return [*lines, 'rm -f "$file"']
    was_removed = change.new is None
    is_done = 'test ! -e "$file"' if was_removed else _IS_INSTALLED
    if change.path.startswith(_CLUSTER_FILE_SYSTEM):
        restore = _replace_shared(change, "old")
    elif was_removed:
        lines.append(_DRAFT)
        restore = 'cp -a $backup/old "$draft"; mv "$draft" "$file"'
    else:  # The path may be a symbolic link, which must stay in place.
        lines.append(_DRAFT_OF_TARGET)
        restore = 'cp -a $backup/old "$draft"; mv "$draft" "$target"'
    return [*lines, f"if {is_done}; then {restore}; fi"]


def _replace_shared(change: FileChange, version: str) -> str:
    """Return the commands that replace a file in /etc/pve, which has neither modes nor owners to set."""
    draft = quote(change.draft_path) if change.draft_path else '"$file.new"'
    return f'cat $backup/{version} > {draft}; mv {draft} "$file"'
