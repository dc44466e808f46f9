"""Expand the variables of an nft script, so that each table can be parsed by itself."""

from __future__ import annotations

import re
from bisect import bisect
from collections.abc import Container, Sequence
from dataclasses import replace
from itertools import accumulate

from multicast_harness._internal.ingest.outputs.base.text import Line

_DEFINITION = re.compile(
    r"^[ \t]*(?:re)?define +(?P<name>\w+) *= *(?P<value>\{[^{}]*\}|[^\n;{]+)", re.MULTILINE
)
_REFERENCE = re.compile(r"\$(\w+)")
_COMMENT = re.compile(r"#.*")
_OTHER_USE = re.compile(r"[^#]*\$")
_INCLUDE = re.compile(r"^\s*include\b", re.MULTILINE)
_MAX_LENGTH = 20_000
"""The length up to which a text is expanded. Variables that refer to each other can grow exponentially."""


def expand_variables(lines: Sequence[Line], earlier: Sequence[Line]) -> list[Line]:
    """Replace the variables in ``lines`` that the ``earlier`` lines define. Other variables remain."""
    if not any("$" in line.text for line in lines):
        return list(lines)
    values: dict[str, str] = {}
    for match in _DEFINITION.finditer("\n".join(_COMMENT.sub("", line.text) for line in earlier)):
        values[match["name"]] = _expand(" ".join(match["value"].split()), values)
    return [replace(line, text=_expand(line.text, values)) for line in lines]


def expanded_definitions(lines: Sequence[Line], parsed: Container[int]) -> set[int]:
    """Return the numbers of the lines that define variables, if only the ``parsed`` lines can use them."""
    text = "\n".join(_COMMENT.sub("", line.text) for line in lines)
    starts = list(accumulate((len(line) + 1 for line in text.split("\n")), initial=0))
    numbers = {
        line.number
        for match in _DEFINITION.finditer(text)
        for line in lines[bisect(starts, match.start()) - 1 : bisect(starts, match.end())]
        if line.number not in parsed
    }
    others = (line.text for line in lines if line.number not in parsed and line.number not in numbers)
    return set() if any(_OTHER_USE.match(other) for other in others) or _INCLUDE.search(text) else numbers


def _expand(text: str, values: dict[str, str]) -> str:
    if not 0 < sum(len(values.get(name, "")) for name in _REFERENCE.findall(text)) <= _MAX_LENGTH:
        return text

    def value(reference: re.Match[str]) -> str:
        found = values.get(reference[1], reference[0])
        # A set inside a set contributes its elements.
        is_element = text[: reference.start()].rstrip().endswith(("{", ","))
        return found.strip("{} ,") if is_element else found

    return _REFERENCE.sub(value, text)
