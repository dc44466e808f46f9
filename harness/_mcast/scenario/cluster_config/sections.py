"""Parse the syntax of corosync.conf: sections in braces and ``key: value`` lines, with positions.

The parser follows corosync's own (exec/coroparse.c), including its restrictions: a brace must end its line,
and a comment must be on a separate line.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from _mcast.errors import Problem
from ..source.reader import MAX_DEPTH

MAX_LINE_BYTES = 510
"""The maximum length of a line in corosync.conf, because corosync reads lines into a 512-byte buffer."""
_TOO_DEEP = (
    f'sections are nested more than {MAX_DEPTH} levels deep; a closing "}}" is missing above this line'
)


@dataclass(frozen=True, slots=True, kw_only=True)
class ConfigEntry:
    """A ``key: value`` line."""

    key: str
    value: str
    line: int
    column: int


@dataclass(slots=True, kw_only=True)
class Section:
    """A section with its entries and subsections. The whole file is a section with an empty name."""

    name: str
    line: int
    column: int
    entries: list[ConfigEntry] = field(default_factory=list)
    sections: list[Section] = field(default_factory=list)

    def named(self, name: str) -> Iterator[Section]:
        """Yield the direct subsections with the given name."""
        yield from (section for section in self.sections if section.name == name)

    def walk(self, path: str = "") -> Iterator[tuple[str, Section]]:
        """Yield the dotted path and the content of each section below this one, in the order of the file."""
        for child in self.sections:
            child_path = f"{path}.{child.name}" if path else child.name
            yield child_path, child
            yield from child.walk(child_path)

    def last(self, key: str) -> ConfigEntry | None:
        """Return the last entry for a key, which is the one that corosync uses, or None."""
        return next((entry for entry in reversed(self.entries) if entry.key == key), None)


def parse(text: str, file: Path, problems: list[Problem]) -> Section:
    """Parse a file into sections. Anything that corosync would reject is appended to ``problems``."""
    root = Section(name="", line=1, column=1)
    opened = [root]
    for number, line in enumerate(text.splitlines(), 1):
        words = line.strip()
        column = len(line) - len(line.lstrip()) + 1
        if not words or words.startswith("#"):
            continue
        refusal = _read(words, opened, number, column)
        if len(line.encode()) > MAX_LINE_BYTES:
            refusal = f"the line is longer than corosync's limit of {MAX_LINE_BYTES} bytes"
        if refusal:
            problems.append(Problem(file=file, line=number, column=column, message=refusal))
        if refusal == _TOO_DEEP:
            return root
    for section in opened[1:]:
        message = f'the section {section.name} is never closed; add a line with "}}"'
        problems.append(Problem(file=file, line=section.line, column=section.column, message=message))
    return root


def _read(words: str, opened: list[Section], number: int, column: int) -> str:
    """Parse one line. Return an error message if corosync would reject it, or "" otherwise."""
    if "{" in words:
        return _open(words, opened, number, column)
    if ":" in words:
        key, _, value = words.partition(":")
        opened[-1].entries.append(
            ConfigEntry(key=key.strip(), value=value.strip(), line=number, column=column)
        )
        return ""
    if words != "}":
        return (
            'expected "key: value" or the start or end of a section; a closing "}" must be on a separate line'
        )
    if len(opened) == 1:
        return 'unexpected "}": no section is open'
    opened.pop()
    return ""


def _open(words: str, opened: list[Section], number: int, column: int) -> str:
    """Parse a section header. Return an error message if corosync would reject it, or "" otherwise."""
    if len(opened) > MAX_DEPTH:
        return _TOO_DEEP
    name, _, rest = words.partition("{")
    name = name.rstrip(" \t:")
    section = Section(name=name, line=number, column=column)
    opened[-1].sections.append(section)
    opened.append(section)
    if rest.strip():
        return 'unexpected text after "{"; move it to a separate line'
    return "" if name else "this section has no name"
