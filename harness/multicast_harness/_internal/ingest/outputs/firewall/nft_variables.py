"""Expand the variables of an nft script, so that each table can be parsed by itself."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace

from multicast_harness._internal.ingest.outputs.base.text import Line

_DEFINITION = re.compile(
    r"^[ \t]*(?:re)?define +(?P<name>\w+) *= *(?P<value>\{[^{}]*\}|[^\n;{]+)", re.MULTILINE
)
_REFERENCE = re.compile(r"\$(\w+)")
_COMMENT = re.compile(r"#.*")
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


def _expand(text: str, values: dict[str, str]) -> str:
    if not 0 < sum(len(values.get(name, "")) for name in _REFERENCE.findall(text)) <= _MAX_LENGTH:
        return text

    def value(reference: re.Match[str]) -> str:
        found = values.get(reference[1], reference[0])
        # A set inside a set contributes its elements.
        is_element = text[: reference.start()].rstrip().endswith(("{", ","))
        return found.strip("{} ,") if is_element else found

    return _REFERENCE.sub(value, text)
