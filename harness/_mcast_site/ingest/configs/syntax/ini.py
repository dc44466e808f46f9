"""Syntax parser for INI-style files: systemd units (systemd.syntax(7)) and NetworkManager keyfiles.

Sections and keys may be repeated, and every occurrence is significant.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from _mcast_site.ingest.outputs.base.text import Line
from ..base.line_coverage import LineCoverage
from .continuation_lines import join_continuations

_REMARK = re.compile(r"\s[#;]\s*[A-Za-z]")
_FREE = frozenset({"id", "description"})
"""The INI keys whose values are free text."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Entry:
    """A ``key = value`` line."""

    line: Line
    key: str
    value: str


@dataclass(slots=True, kw_only=True)
class IniSection:
    """A section of an INI file and its ``key = value`` entries."""

    line: Line
    name: str
    entries: list[Entry] = field(default_factory=list)

    def last(self, key: str) -> str:
        """Return the last value of a single-valued key, or an empty string if the key is missing."""
        return next((entry.value for entry in reversed(self.entries) if entry.key == key), "")


def sections(
    coverage: LineCoverage, lines: Sequence[Line], *, is_keyfile: bool = False
) -> Iterator[IniSection]:
    """Yield the sections of an INI file.

    Lines that are neither section headers nor ``key = value`` entries are marked as not understood. Unlike
    a systemd unit, a keyfile has no continuation lines, and only ``#`` starts a comment.
    """
    section: IniSection | None = None
    for line in lines if is_keyfile else join_continuations(coverage, lines):
        text = line.text.strip()
        if not text:
            continue
        if is_keyfile and text[0] == ";":
            coverage.mark_not_understood(line, "NetworkManager may reject the file; start a comment with #")
        elif text[0] in "#;":
            coverage.mark_irrelevant(line)
        elif text[0] == "[" and text[-1] == "]":
            if section is not None:
                yield section
            section = IniSection(line=line, name=text[1:-1] if is_keyfile else text[1:-1].strip())
        elif "=" not in text:
            coverage.mark_not_understood(line, "expected a [section] header or a key=value pair")
        elif section is None:
            coverage.mark_not_understood(line, "this setting is not inside any section")
        else:
            key, _, value = text.partition("=")
            if _REMARK.search(value) and key.strip().lower() not in _FREE:
                coverage.mark_not_understood(
                    line, "inline comments are not supported, so this comment becomes part of the value"
                )
            else:
                section.entries.append(Entry(line=line, key=key.strip(), value=value.strip()))
    if section is not None:
        yield section
