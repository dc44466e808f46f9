"""Joins configuration lines that are continued with a backslash, and finds wrapped keys and certificates.

A continuation line gets the same parse status, such as used or not understood, as the line that it continues.
"""

import re
from collections.abc import Iterator, Sequence

from _mcast_site.ingest.outputs.base.text import Line
from ..base.line_coverage import LineCoverage

_ENCODED = r"(?=[A-Za-z+/]*\d)[A-Za-z0-9+/]{40,}"
_ENDS_ENCODED = re.compile(rf"(?:^|[ \"]){_ENCODED}$")
_KEY_MARKER = re.compile(r"-+ ?(BEGIN|END) [A-Z0-9 ]+-+")
_KEY_BODY = re.compile(r"[\w+/=]*|[\w-]+: .*")
_KEY_LINE = re.compile(rf'{_ENCODED}=*"?(?: \S+)?|{_KEY_MARKER.pattern}')
_KEY_END = re.compile(
    r'[A-Za-z0-9+/]*(?:={1,2}"?(?: \S+)?| ?\S*@\S+)|(?=.*[A-Z])(?=.*[a-z\d])[A-Za-z0-9+/]+"?'
)
"""Matches the short last line of a wrapped key, and the key's comment. Commands do not mix cases."""


def skip_wrapped_keys(coverage: LineCoverage) -> None:
    """Mark the unused lines that contain only a part of a key or certificate as having no influence."""
    enclosed = set(_enclosed_key_lines(coverage.lines))
    is_in_key = False
    for line in coverage.lines:
        text = line.text.strip()
        is_key = line in enclosed or _KEY_LINE.fullmatch(text) or (is_in_key and _KEY_END.fullmatch(text))
        is_in_key = _ENDS_ENCODED.search(text) is not None
        if is_key and not coverage.is_decided(line):
            coverage.clear_clauses(line)
            coverage.mark_irrelevant(line)


def _enclosed_key_lines(lines: Sequence[Line]) -> Iterator[Line]:
    """Yield the lines between the BEGIN and END markers of each complete key.

    Cisco small business switches end the import of a key with a full stop, which is included.
    """
    body: list[Line] | None = None
    follows_key = False
    for line in lines:
        text = line.text.strip()
        if not text:
            continue
        marker = _KEY_MARKER.fullmatch(text)
        if follows_key and text == ".":
            yield line
        follows_key = marker is not None and marker[1] == "END"
        if follows_key:
            yield from body or ()
            body = None
        elif marker is not None:
            body = []
        elif body is not None and _KEY_BODY.fullmatch(text):
            body.append(line)
        else:
            body = None


def join_continuations(coverage: LineCoverage, lines: Sequence[Line]) -> Iterator[Line]:
    """Yield the non-empty lines with continuations joined. Comments cannot be continued."""
    held: list[Line] = []
    for line in lines:
        text = line.text.rstrip()
        if held or text.strip():
            held.append(line)
            if text.endswith("\\") and not (len(held) == 1 and text.lstrip()[0] in "#;"):
                continue
            yield from _joined(coverage, held)
            held = []
    if held:
        yield from _joined(coverage, held)


def _joined(coverage: LineCoverage, held: Sequence[Line]) -> Iterator[Line]:
    first = held[0]
    for other in held[1:]:
        coverage.mark_continuation(other, first)
    text = " ".join(line.text.rstrip("\\").rstrip() for line in held)
    if text.strip():
        yield Line(number=first.number, text=text) if len(held) > 1 else first
    else:
        coverage.mark_irrelevant(first)
