"""Terminal output: line wrapping, and protection against control characters in untrusted text.

A terminal executes escape sequences (ECMA-48): they can change its title, write to the clipboard or erase a
verdict. The YAML reader removes them from every value. The standard streams escape any that come from another
source, such as a file name.
"""

from __future__ import annotations

import os
import re
import shutil
import sys
import textwrap
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

MAX_PROSE_WIDTH = 108
_CONTROLS = r"\x00-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069\udc80-\udc9f"
"""The characters that are unsafe to print on a terminal, as regular expression ranges.

The ranges cover the C0 controls except tab and newline, DEL, the C1 controls, bidirectional overrides, and
the C1 bytes of an undecodable file name.
"""
_SEQUENCES = (
    r"(?:\x1b\[|\x9b)[0-?]*[ -/]*[@-~]"  # control sequence
    r"|(?:\x1b[\]PX^_]|[\x90\x98\x9d-\x9f])[^\x00-\x1f\x80-\x9f]*(?:\x07|\x1b\\|\x9c)"  # control string
    r"|\x1b[ -/]*[0-~]"  # any other escape sequence
)
_SEQUENCE = re.compile(_SEQUENCES)
_SEQUENCE_OR_CONTROL = re.compile(f"{_SEQUENCES}|[{_CONTROLS}]")
_OWN_OR_CONTROL = re.compile(rf"(?P<own>\x1b\[3[1-3]m[^{_CONTROLS}]*\x1b\[0m|\A\r\x1b\[K|\r\n)|[{_CONTROLS}]")
"""Matches either a control character or an escape sequence that the harness itself prints.

The harness uses escape sequences to colour single words and to erase the progress line at the start of a
write.
"""
_CONTROL = re.compile(f"[{_CONTROLS}]")
_CONTROL_IN_NAME = re.compile(r"[\x00-\x1f\x7f-\x9f]")
_LABELS = re.compile(r" *(?:\S+ {2,}|\w+: |- )*")
_UNBREAKABLE = re.compile(r"""`[^`]*`|"[^"]*"|\bmcast [a-z][^,;()]*|(?<!\S)--[a-z-]+ (?:'[^']*'|\S+)""")
"""Matches text that the user may paste: a quotation, an mcast command, or an option with its value."""
_KEPT_SPACE = "\0"
_IS_RAW: ContextVar[bool] = ContextVar("is_raw", default=False)


def uses_colour() -> bool:
    """Return whether standard output is a terminal, and the user has not set ``NO_COLOR``."""
    return sys.stdout.isatty() and not os.environ.get("NO_COLOR")


def terminal_width(*, err: bool = False) -> int | None:
    """Return the width of the terminal, or None if standard output (or standard error) is not a terminal."""
    return shutil.get_terminal_size().columns if (sys.stderr if err else sys.stdout).isatty() else None


def fit_terminal(text: str, *, err: bool = False) -> str:
    """Wrap each line of a text if standard output (or standard error) is a terminal."""
    return "\n".join(wrap_lines(text.split("\n"), terminal_width(err=err)))


def wrap_lines(lines: Iterable[str], width: int | None) -> Iterator[str]:
    """Wrap long lines at spaces, unless ``width`` is None. Do not pass command lines or tables.

    A command, option or setting that a sentence quotes stays on one line.
    """
    for line in lines:
        if width is None or len(strip_sequences(line)) <= width:
            yield line
            continue
        # Continue below the text that follows the labels, unless that leaves too little space.
        indent = len(line) - len(line.lstrip())
        labels = len(_LABELS.findall(line)[0])
        hanging = " " * (labels if indent < labels <= width // 3 else indent + 2)
        joined = _UNBREAKABLE.sub(lambda match: match[0].replace(" ", _KEPT_SPACE), line)
        parts = textwrap.wrap(
            joined, width, subsequent_indent=hanging, break_long_words=False, break_on_hyphens=False
        )
        yield from (part.replace(_KEPT_SPACE, " ") for part in parts)


def wrap(start: str, text: str) -> list[str]:
    """Wrap text after a label, and indent the continuation lines to the label's width."""
    return textwrap.wrap(
        text,
        width=min(MAX_PROSE_WIDTH, terminal_width() or MAX_PROSE_WIDTH),
        initial_indent=start,
        subsequent_indent=" " * len(start),
        break_long_words=False,
        break_on_hyphens=False,
    )


def strip_controls(text: str) -> str:
    """Remove escape sequences and control characters. Tabs remain, and line breaks become newlines."""
    if text.isprintable():
        return text
    return _SEQUENCE_OR_CONTROL.sub("", text.replace("\r\n", "\n").replace("\r", "\n"))


def strip_sequences(text: str) -> str:
    """Remove escape sequences, such as colour codes. Other control characters remain."""
    return _SEQUENCE.sub("", text)


def replace_unprintable(text: str, replacement: str = " ") -> str:
    """Replace each unprintable character, including tabs and line breaks, so that the text is one line."""
    if text.isprintable():
        return text
    return "".join(character if character.isprintable() else replacement for character in text)


def escape_name(name: str) -> str:
    """Escape the control characters in a name, including tabs and line breaks.

    Unlike ``replace_unprintable``, this keeps names that differ only in such characters distinct.
    """
    return _CONTROL_IN_NAME.sub(_unicode_escape, name)


def _unicode_escape(match: re.Match[str]) -> str:
    return f"\\u{ord(match[0]):04x}"


def escape_controls(text: str) -> str:
    """Escape each control character in the text as a JSON-style Unicode escape sequence.

    Text that is valid JSON remains valid.
    """
    if _IS_RAW.get() or _CONTROL.search(text) is None:
        return text
    return _OWN_OR_CONTROL.sub(lambda match: match["own"] or _unicode_escape(match), text)


@contextmanager
def raw_output() -> Iterator[None]:
    """Disable ``escape_controls`` for a full-screen display, which must sanitise its own text."""
    token = _IS_RAW.set(True)
    try:
        yield
    finally:
        _IS_RAW.reset(token)
