"""The settings in a host's file, and the awk rules that edit them on the host.

The user's copy of a file may differ from the host's in blanks and comments, and may lack its secrets. The
commands therefore count only the lines that contain a setting, and leave all other lines alone.
"""

import hashlib
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from difflib import SequenceMatcher
from itertools import zip_longest
from pathlib import PurePosixPath
from typing import NamedTuple

from _mcast.secrets import FILE_FORMATS, HIDDEN, redact, redact_file, redact_rules, redact_settings

NO_SETTING = "^[^!-~]*([#;]|$)"
"""Matches a blank line or a comment, in Python and in awk."""
CEPH_SETTING = r"^[ \t]*(\[|(public|cluster)[ _-](network|addr)|mon[ _-](host|addr)|ms[ _-])"
"""Matches the lines that the collector keeps of a ceph.conf, in Python and in awk."""
BEFORE_COMMENT = r'^[^"#]*[ \t]#'
"""Matches a setting up to the start of its comment, in Python and in awk."""
_STATEMENT = re.compile(r"((?:.*\\\n)*.*)\n")
_FREE_TEXT = re.compile(
    r'(?:--comment|--log-prefix|\bcomment|\bprefix) +("[^"\n]*"|[\w.:-]+)'
    r"|<description>([^<\n]*)</description>"
)
_RULE_FILE = re.compile(r"ip6?tables|nftables|\.nft$")
_DIGEST_LENGTH = 16
_CONTEXT_LINES = 2
_MAX_RULE_LENGTH = 100


@dataclass(frozen=True, slots=True, kw_only=True)
class FileSyntax:
    """The rules for finding the settings in both versions of a file."""

    path: str
    joins_lines: bool
    """Whether a continued line counts as one line. The collector blanks the rest of a hook that it hides."""
    is_ceph_excerpt: bool

    @classmethod
    def of(cls, path: str, texts: Sequence[str]) -> FileSyntax:
        """Return the syntax for some versions of the file at ``path``."""
        is_collected = any(HIDDEN in text for text in texts)
        return cls(
            path=path,
            joins_lines=is_collected and path.startswith("/etc/network/"),
            is_ceph_excerpt=path.endswith("/ceph.conf") and all(map(_is_ceph_excerpt, texts)),
        )

    @property
    def keeps_indentation(self) -> bool:
        """Whether the indentation of a line has a meaning."""
        return self.path.endswith(".yaml")

    def is_setting(self, line: str) -> bool:
        """Return whether a line counts in comparisons and edits."""
        if self.is_ceph_excerpt:
            return re.match(CEPH_SETTING, line) is not None
        return re.match(NO_SETTING, line) is None

    @property
    def options(self) -> list[str]:
        """The awk variables that make the shell function read_settings number the settings in this way."""
        if self.is_ceph_excerpt:
            return ["ceph=1"]
        return ["continued=1"] if self.joins_lines else []

    def normalise(self, line: str) -> str:
        """Return a setting without its comment and its meaningless blanks."""
        code = _without_comment(line)
        if self.keeps_indentation:
            return code.rstrip(" \t")
        return re.sub(r"[ \t]+", " ", code).strip(" ")


@dataclass(frozen=True, slots=True, kw_only=True)
class FileLine:
    """A line of a file. ``shown`` is the text without secrets, or None for a comment that is not shown."""

    text: str
    shown: str | None
    is_setting: bool
    has_secret: bool

    @property
    def has_free_text(self) -> bool:
        """Whether the line contains a comment or a description. Such text is shown only if it changes."""
        if not self.is_setting:
            return bool(self.text.strip())
        return _without_comment(self.text) != self.text or _FREE_TEXT.search(self.text) is not None


class FileText:
    """One version of a file. ``positions`` holds the index in ``lines`` of each setting."""

    def __init__(self, syntax: FileSyntax, text: str) -> None:
        self.syntax = syntax
        self.lines = list(_parse(syntax, text))
        self.positions = [index for index, line in enumerate(self.lines) if line.is_setting]
        self.settings = [self.lines[index] for index in self.positions]
        self.keys = [syntax.normalise(line.text) for line in self.settings]

    @property
    def digest(self) -> str:
        """The start of the checksum of all settings that contain no secret."""
        checksum = hashlib.sha256()
        for line in self.settings:
            if not line.has_secret:
                plain = re.sub(r"[^\t -~]", "", line.text)
                checksum.update(f"{self.syntax.normalise(plain)}\n".encode())
        return checksum.hexdigest()[:_DIGEST_LENGTH]

    @property
    def digest_options(self) -> list[str]:
        """The awk variables that make the shell function check_file compute ``digest``."""
        options = self.syntax.options
        if self.syntax.keeps_indentation:
            options.append("yaml=1")
        secrets = [str(number) for number, line in enumerate(self.settings, 1) if line.has_secret]
        if secrets:
            options.append(f"secrets=,{','.join(secrets)},")
        return options

    def span(self, start: int, end: int) -> list[FileLine]:
        """Return the settings from ``start`` up to ``end``, with the blank lines and comments around them."""
        # The span lies between the neighbouring settings, or reaches the edge of the file if there is none.
        first, stop = 0, len(self.lines)
        if start > 0:
            first = self.positions[start - 1] + 1
        if end < len(self.positions):
            stop = self.positions[end]
        return self.lines[first:stop]


@dataclass(frozen=True, slots=True, kw_only=True)
class SettingsEdit:
    """The replacement of the old settings from index ``start`` up to ``end`` by ``added``.

    ``old_span`` and ``new_span`` include the blank lines and comments around the settings.
    """

    start: int
    end: int
    added: Sequence[FileLine]
    old_span: Sequence[FileLine]
    new_span: Sequence[FileLine]


class _Run(NamedTuple):
    """An opcode of difflib: consecutive settings that are equal, or are inserted, deleted or replaced."""

    kind: str
    old_start: int
    old_end: int
    new_start: int
    new_end: int


def find_edits(old: FileText, new: FileText) -> list[SettingsEdit]:
    """Return the edits that turn the settings of ``old`` into those of ``new``."""
    edits: list[SettingsEdit] = []
    opcodes = SequenceMatcher(a=old.keys, b=new.keys, autojunk=False).get_opcodes()
    runs = [_Run(*opcode) for opcode in opcodes]
    for run, next_run in zip_longest(runs, runs[1:]):
        if run.kind == "equal":
            continue
        previous_edit = edits[-1] if edits else None
        possible_shifts = _possible_shifts(run, previous_edit, next_run)
        shift = 0
        if run.kind == "insert":
            shift = _best_shift(new, run.new_start, run.new_end, possible_shifts)
        elif run.kind == "delete":
            shift = _best_shift(old, run.old_start, run.old_end, possible_shifts)
        edits.append(_shifted_edit(old, new, run, shift))
    return edits


def _possible_shifts(run: _Run, previous_edit: SettingsEdit | None, next_run: _Run | None) -> range:
    """Return the distances by which a changed run may move within the unchanged settings around it.

    One unchanged setting must remain between two edits.
    """
    earliest_start = 0
    if previous_edit is not None:
        earliest_start = previous_edit.end + 1
    latest_end = run.old_end
    if next_run is not None:
        latest_end = next_run.old_end - 1
    return range(earliest_start - run.old_start, latest_end - run.old_end + 1)


def _shifted_edit(old: FileText, new: FileText, run: _Run, shift: int) -> SettingsEdit:
    """Return the edit for a run of changed settings, moved by ``shift`` settings in both versions."""
    old_start, old_end = run.old_start + shift, run.old_end + shift
    new_start, new_end = run.new_start + shift, run.new_end + shift
    return SettingsEdit(
        start=old_start,
        end=old_end,
        added=new.settings[new_start:new_end],
        old_span=old.span(old_start, old_end),
        new_span=new.span(new_start, new_end),
    )


def _best_shift(version: FileText, start: int, end: int, shifts: range) -> int:
    """Return the distance by which a run of added or removed settings should move to cover a whole block.

    A run can move by one line if its first line equals the line after it, as the braces of two blocks do.
    """

    def has_same_effect(shift: int) -> bool:
        low, high = min(shift, 0), max(shift, 0)
        passed_at_start = version.keys[start + low : start + high]
        passed_at_end = version.keys[end + low : end + high]
        return passed_at_start == passed_at_end

    def rank(shift: int) -> tuple[bool, int, int]:
        # A block begins with its least indented line, and never with a closing brace or tag.
        first_line = version.settings[start + shift].text.expandtabs()
        closes_block = first_line.lstrip().startswith(("}", "</"))
        indentation = len(first_line) - len(first_line.lstrip())
        return closes_block, indentation, abs(shift)

    candidates = [shift for shift in (0, *shifts) if has_same_effect(shift)]
    return min(candidates, key=rank)


def show_edits(old: FileText, edits: Sequence[SettingsEdit]) -> Iterator[str]:
    """Yield the changed settings as a unified diff does, each after the two preceding settings."""
    shown_until = 0
    for edit in edits:
        first = max(edit.start - _CONTEXT_LINES, shown_until)
        if first > shown_until:
            yield "  ..."
        for line in old.settings[first : edit.start]:
            is_private = line.has_secret or line.has_free_text
            yield "  ..." if is_private else f"  {line.shown}"
        for line in old.settings[edit.start : edit.end]:
            yield f"- {line.shown}"
        for line in edit.added:
            yield f"+ {line.shown}"
        shown_until = edit.end


def edit_rules(old: FileText, edits: Sequence[SettingsEdit]) -> list[str]:
    """Return the lines of the awk rules that make some edits. A later rule must copy the remaining lines."""
    rules: list[str] = []
    for edit in edits:
        removes_settings = edit.end > edit.start
        if removes_settings and edit.added:
            rules += _replacement(edit)
        elif removes_settings:
            rules.append(_deletion(edit))
        elif _keeps_gap_in_front(edit):
            rules += _insertion_after_gap(old, edit)
        else:
            rules += _insertion_before_gap(edit)
    return rules


def _keeps_gap_in_front(insertion: SettingsEdit) -> bool:
    """Return whether the new settings follow the blank lines and comments that are already in their place.

    On Proxmox VE, such comments describe the preceding interface.
    """
    gap = _texts(insertion.old_span)
    if not gap:
        return False
    first_new_lines = insertion.new_span[: len(gap)]
    return _texts(first_new_lines) == gap


def _insertion_after_gap(old: FileText, insertion: SettingsEdit) -> list[str]:
    """Return the rule that prints new lines just before the next setting, or at the end of the file."""
    is_last = insertion.start == len(old.settings)
    next_setting = "END" if is_last else f"line == {insertion.start + 1}"
    gap_length = len(insertion.old_span)
    return print_rule(next_setting, insertion.new_span[gap_length:])


def _insertion_before_gap(insertion: SettingsEdit) -> list[str]:
    """Return the rule that prints new lines just after the previous setting, or at the start of the file."""
    gap = _texts(insertion.old_span)
    new_lines = insertion.new_span
    if gap and _texts(new_lines[-len(gap) :]) == gap:
        new_lines = new_lines[: -len(gap)]  # The host's file already has the gap that follows the new lines.
    if not insertion.start:
        return print_rule("BEGIN", new_lines)
    return _rule(f"line == {insertion.start}", ["print", *_print_statements(new_lines), "next"])


def print_rule(condition: str, lines: Sequence[FileLine]) -> list[str]:
    """Return the lines of an awk rule that prints some lines of a file."""
    return _rule(condition, _print_statements(lines))


def _print_statements(lines: Sequence[FileLine]) -> list[str]:
    return [f"print {_awk_string(line.shown)}" for line in lines if line.shown is not None]


def _rule(condition: str, statements: Sequence[str]) -> list[str]:
    """Return the lines of an awk rule, with as many statements on each line as fit."""
    lines = [f"{condition} {{"]
    separator = " "
    for statement in statements:
        if len(lines[-1]) + len(statement) > _MAX_RULE_LENGTH:
            lines.append(f"  {statement}")
        else:
            lines[-1] += separator + statement
        separator = "; "
    lines[-1] += " }"
    return lines


def _replacement(edit: SettingsEdit) -> list[str]:
    """Return the rules that delete the old settings of an edit, and print the new ones in their place."""
    first, last = edit.start + 1, edit.end  # awk numbers the settings from 1.
    positions = _setting_positions(edit.new_span)
    without_outer_gaps = edit.new_span[positions[0] : positions[-1] + 1]
    rules = _rule(f"line == {first}", [*_print_statements(without_outer_gaps), "next"])
    if last > first:
        rules.append(f"{_range('line', first + 1, last)} {{ next }}")
    return rules


def _deletion(edit: SettingsEdit) -> str:
    """Return the rule for an edit that only deletes settings."""
    first, last = edit.start + 1, edit.end  # awk numbers the settings from 1.
    # If the new file keeps only the gap before the deleted settings, the gaps after them go too.
    first_setting = _setting_positions(edit.old_span)[0]
    leading_gap = edit.old_span[:first_setting]
    removes_comments = bool(leading_gap) and _texts(edit.new_span) == _texts(leading_gap)
    # The variable n keeps its value on the blank lines and comments that follow a setting.
    variable = "n" if removes_comments else "line"
    return f"{_range(variable, first, last)} {{ next }}"


def _setting_positions(lines: Sequence[FileLine]) -> list[int]:
    return [index for index, line in enumerate(lines) if line.is_setting]


def _range(variable: str, first: int, last: int) -> str:
    if first == last:
        return f"{variable} == {first}"
    return f"{variable} >= {first} && {variable} <= {last}"


def _texts(lines: Sequence[FileLine]) -> list[str]:
    return [line.text.strip() for line in lines]


def _awk_string(text: str) -> str:
    """Quote a text for an awk program in single quotes, with no character that a terminal would interpret."""
    escapes = {"\t": r"\t", '"': r"\"", "\\": r"\\"}
    parts = []
    for byte in text.encode(errors="replace"):
        character = chr(byte)
        if character in escapes:
            parts.append(escapes[character])
        elif " " <= character <= "~" and character not in "'!":
            parts.append(character)
        else:
            parts.append(f"\\{byte:03o}")
    return f'"{"".join(parts)}"'


def _parse(syntax: FileSyntax, text: str) -> Iterator[FileLine]:
    """Yield the lines of a file, each with the text that may be shown in its place."""
    text = text.removeprefix("\ufeff").replace("\r\n", "\n")
    if text and not text.endswith("\n"):
        text += "\n"
    # The filter hides all free text, so harmless comments are removed first. It keeps the line numbers.
    without_harmless_text = _FREE_TEXT.sub(_drop_if_harmless, text)
    filtered_lines = _redact(syntax.path, without_harmless_text).split("\n")
    statements = _STATEMENT.findall(text) if syntax.joins_lines else text.split("\n")[:-1]
    start = 0
    for statement in statements:
        end = start + statement.count("\n") + 1
        yield _classify(syntax, statement, "\n".join(filtered_lines[start:end]))
        start = end


def _classify(syntax: FileSyntax, text: str, filtered: str) -> FileLine:
    """Describe a line. ``filtered`` is the same line after the filter for secrets."""
    if not syntax.is_setting(text):
        # Within a secret value of several lines, the filter hides even the comment sign.
        is_shown = _is_harmless(text) and filtered.strip() != HIDDEN
        shown_comment = text if is_shown else None
        return FileLine(text=text, shown=shown_comment, is_setting=False, has_secret=False)
    code = _without_comment(text)
    was_hidden_by_collector = HIDDEN in code
    is_hidden_by_filter = HIDDEN in _without_comment(filtered) or not filtered.strip()
    if was_hidden_by_collector or is_hidden_by_filter:
        without_secret = filtered.strip("\n") or HIDDEN
        return FileLine(text=text, shown=without_secret, is_setting=True, has_secret=True)
    comment = text[len(code) :]
    shown = text if _is_harmless(comment) else code.rstrip()
    return FileLine(text=text, shown=shown, is_setting=True, has_secret=False)


def _without_comment(line: str) -> str:
    return line.partition("#")[0] if re.match(BEFORE_COMMENT, line) else line


def _is_harmless(free_text: str) -> bool:
    """Return whether a comment has neither a keyword nor a format that suggests a secret."""
    words = free_text.lstrip(" \t#;").strip('"')
    return HIDDEN not in words and redact(words) == words


def _drop_if_harmless(match: re.Match[str]) -> str:
    """Return a placeholder for a harmless comment or description, or else the matched text."""
    rule_comment, xml_description = match.groups()
    free_text = rule_comment or xml_description
    return "-" if _is_harmless(free_text) else match.group()


def _redact(path: str, text: str) -> str:
    """Hide the secrets in a text, with the filter that suits the file at ``path``."""
    if _RULE_FILE.search(path):
        return redact_rules(text)
    has_own_filter = any(PurePosixPath(path).match(pattern) for pattern in FILE_FORMATS)
    # The filter for ceph.conf would blank every setting that the product does not read.
    if has_own_filter and not path.endswith("/ceph.conf"):
        return redact_file(path, text)
    return redact_settings(text)


def _is_ceph_excerpt(text: str) -> bool:
    """Return whether a ceph.conf has only the lines that the collector keeps."""
    return redact_file("/etc/ceph/ceph.conf", text).split() == text.split()
