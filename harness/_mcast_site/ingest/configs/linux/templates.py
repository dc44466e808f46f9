"""Expansion of Mako loops in ifupdown2 interfaces files, without executing any template code.

The supported form is ``%for a, b in zip(range(2, 20), range(2004, 2022)):`` with ``${a}`` in the lines up to
``%endfor``. A loop may have one or more variables, and a list of numbers or quoted strings may replace a
range. Functions, conditions and expressions are marked as not understood, as are the lines that depend on
them.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from _mcast_site.ingest.outputs.base.text import Line
from ..base.line_coverage import LineCoverage

_FOR = re.compile(r"^\s*% ?for (?P<names>\w+(?: ?, ?\w+)*) in (?P<what>.{1,400}?)\s*:?$")
_RANGE = re.compile(r"range\( ?(\d{1,7}) ?(?:, ?(\d{1,7}) ?)?\)")
_LIST = re.compile(r"\[([\w\s,.\"'-]*)\]")
_NAME = re.compile(r"\$\{ ?(\w+) ?\}")
_TEMPLATE = re.compile(r"^\s*(?:%|</?%|\$\{)")
_MAX_LINES = 40_000
"""The maximum number of lines that template expansion may generate per file.

The limit allows a thousand ports with several lines each.
"""
_NOTE = "this Mako template could not be expanded"


def expand_templates(coverage: LineCoverage, lines: Sequence[Line]) -> Iterator[Line]:
    """Yield the lines with all loops expanded. Generated lines keep their source line numbers."""
    left, at = _MAX_LINES, 0
    while at < len(lines):
        line = lines[at]
        at += 1
        if not _TEMPLATE.match(line.text):
            yield line
            continue
        if line.text.lstrip().startswith("%%") or line.text.lstrip().startswith("##"):
            coverage.mark_irrelevant(line)
            continue
        end = _end(lines, line, at)
        body = lines[at:end]
        loop = _loop(line.text)
        lines_made = 0 if loop is None else loop.turns * len(body)
        if loop is None or lines_made > left or any(_TEMPLATE.match(body_line.text) for body_line in body):
            for skipped in lines[at - 1 : end + 1]:
                if skipped.text.strip():
                    coverage.mark_not_understood(skipped, _NOTE)
        else:
            left -= lines_made
            for skipped in (line, *lines[end : end + 1]):
                coverage.mark_used(skipped)
            yield from loop.written_out(body)
        at = end + 1


def _end(lines: Sequence[Line], first: Line, at: int) -> int:
    """Return the index of the line that ends a Mako construct, such as a loop.

    The construct starts on the line before index ``at``.
    """
    text = first.text.lstrip()
    if text.startswith("%"):
        opened = 1 if re.match(r"% ?(?:for|if|while|try)\b", text) else 0
    elif text.startswith("<%"):
        opened = 0 if ("%>" in text and not text.startswith("<%def")) or text.endswith("/>") else 1
    else:
        opened = 0
    if not opened:
        return at - 1
    for index in range(at, len(lines)):
        text = lines[index].text.lstrip()
        if re.match(r"% ?(?:for|if|while|try)\b", text):
            opened += 1
        elif re.match(r"% ?end\w+\s*$|</%|%>", text):
            opened -= 1
            if not opened:
                return index
    return len(lines) - 1


@dataclass(frozen=True, slots=True, kw_only=True)
class _Loop:
    """The variables of a Mako ``%for`` loop and the values that each variable takes."""

    names: Sequence[str]
    columns: Sequence[Sequence[int | str]]

    @property
    def turns(self) -> int:
        return min(len(column) for column in self.columns)

    def written_out(self, body: Sequence[Line]) -> Iterator[Line]:
        for values in zip(*self.columns, strict=False):
            turn = dict(zip(self.names, values, strict=True))
            for line in body:
                yield Line(number=line.number, text=_with_values(line.text, turn))


def _with_values(text: str, turn: Mapping[str, int | str]) -> str:
    return _NAME.sub(lambda name: str(turn.get(name[1], name[0])), text) if "$" in text else text


def _loop(text: str) -> _Loop | None:
    """Parse the header of a Mako ``%for`` loop. Return None if the loop's values cannot be determined."""
    match = _FOR.match(text)
    if match is None:
        return None
    names = [name.strip() for name in match["names"].split(",")]
    iterable = match["what"].strip()
    if len(names) > 1:
        if not (iterable.startswith("zip(") and iterable.endswith(")")):
            return None
        iterable = iterable[4:-1]
    columns: list[Sequence[int | str]] = []
    while iterable:
        found = _RANGE.match(iterable) or _LIST.match(iterable)
        if found is None:
            return None
        columns.append(_values(found))
        iterable = iterable[found.end() :].lstrip(", ")
    return _Loop(names=names, columns=columns) if len(columns) == len(names) else None


def _values(found: re.Match[str]) -> Sequence[int | str]:
    if found[0].startswith("["):
        return [item.strip(" \"'") for item in found[1].split(",") if item.strip()]
    return range(int(found[1])) if found[2] is None else range(int(found[1]), int(found[2]))
