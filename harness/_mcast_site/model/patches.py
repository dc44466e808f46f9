"""Patches of text files. They have no context lines, because an unchanged line may contain a secret."""

from __future__ import annotations

import re
from collections.abc import Iterable
from difflib import SequenceMatcher

from .changes import Hunk

_HEADER = re.compile(r"@@ -(?P<first>\d{1,9}),(?P<count>\d{1,9}) \+\d+,\d+ @@")


def find_hunks(old: str, new: str) -> tuple[Hunk, ...]:
    """Return the hunks that turn one text into another."""
    before, after = old.split("\n"), new.split("\n")
    hunks = []
    for tag, start, end, first, last in SequenceMatcher(None, before, after, autojunk=False).get_opcodes():
        if tag != "equal":
            hunks.append(Hunk(start, tuple(before[start:end]), tuple(after[first:last])))
    return tuple(hunks)


def apply_hunks(text: str, hunks: Iterable[Hunk]) -> str:
    """Return a patched text. Raises ValueError if the text lacks a line that a hunk removes.

    The line endings of the hunks do not matter. Added lines get those of the text's first line.
    """
    lines = text.split("\n")
    ending = "\r" if lines[0].endswith("\r") else ""
    for hunk in sorted(hunks, reverse=True):
        end = hunk.start + len(hunk.removed)
        if end > len(lines) or _without_endings(lines[hunk.start : end]) != _without_endings(hunk.removed):
            raise ValueError(f"the patch does not apply at line {hunk.start + 1}")
        lines[hunk.start : end] = [line + ending for line in _without_endings(hunk.added)]
    # No line feed follows the last element of the list.
    return "\n".join(lines).removesuffix(ending)


def _without_endings(lines: Iterable[str]) -> list[str]:
    return [line.rstrip("\r") for line in lines]


def format_patch(name: str, hunks: Iterable[Hunk]) -> str:
    """Return some hunks as a unified diff."""
    lines = [f"--- {name}", f"+++ {name}"]
    offset = 0
    for start, removed, added in hunks:
        # The position of an empty range is the line before it.
        old_range = f"{start + bool(removed)},{len(removed)}"
        new_range = f"{start + offset + bool(added)},{len(added)}"
        lines.append(f"@@ -{old_range} +{new_range} @@")
        lines += (f"-{line}" for line in removed)
        lines += (f"+{line}" for line in added)
        offset += len(added) - len(removed)
    return "\n".join(lines) + "\n"


def parse_patch(text: str) -> list[Hunk]:
    """Return the hunks of a diff that ``format_patch`` has written. Raises ValueError."""
    hunks: list[Hunk] = []
    for number, line in enumerate(_without_endings(text.removesuffix("\n").split("\n")[2:]), 3):
        if header := _HEADER.fullmatch(line):
            start = int(header["first"]) - bool(int(header["count"]))
            hunks.append(Hunk(start, (), ()))
        elif hunks and line.startswith("-"):
            hunks[-1] = hunks[-1]._replace(removed=(*hunks[-1].removed, line[1:]))
        elif hunks and line.startswith("+"):
            hunks[-1] = hunks[-1]._replace(added=(*hunks[-1].added, line[1:]))
        else:
            raise ValueError(f"line {number} is not part of a patch without context lines")
    return hunks
