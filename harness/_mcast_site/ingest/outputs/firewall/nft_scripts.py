"""Rearrange an nft script, so that each table can be parsed by itself."""

import re
from collections.abc import Container, Iterator, Sequence
from dataclasses import replace

from _mcast.config.rule_files import count_open_braces
from _mcast.net.protocols.firewall.nft_statements import expand_variables, statements
from _mcast.net.protocols.firewall.rules import UnsupportedRuleError
from ..base.text import Line

_TABLE = re.compile(r"(?:add |create )?(?=table )")
FLUSH_RULESET = re.compile(r"\s*flush\s+ruleset[\s;]*(?:#.*)?")
INCLUDE = re.compile(r"\s*include\s")
_OTHER_USE = re.compile(r"[^#]*\$|\s*include\b")


def table_lines(lines: Sequence[Line], earlier: Sequence[Line]) -> list[Line]:
    """Return the lines of a script with each command after the block of its table, and without variables.

    The ``earlier`` lines may define variables. References to undefined variables remain.
    """
    if any("$" in line.text for line in lines):
        try:
            texts = expand_variables("\n".join(line.text for line in (*earlier, *lines))).text.split("\n")
        except UnsupportedRuleError:
            return list(lines)
        lines = [replace(line, text=text) for line, text in zip(lines, texts[len(earlier) :], strict=True)]
    blocks: list[list[Line]] = []
    latest: dict[str, list[Line]] = {}
    for first, *rest in _commands(lines):
        table, opening = _table_of(first.text), _TABLE.match(first.text)
        if opening is not None:
            blocks.append([replace(first, text=first.text[opening.end() :]), *rest])
            latest[table] = blocks[-1]
        elif FLUSH_RULESET.fullmatch(first.text):
            for name, block in latest.items():
                block.append(replace(first, text=f"delete table {name}"))
            latest = {}
        elif table and table not in latest:
            blocks.append([replace(first, text=f"table {table}"), first, *rest])
            latest[table] = blocks[-1]
        elif table or blocks:
            (latest[table] if table else blocks[-1]).extend((first, *rest))
    return [line for block in blocks for line in block]


def _commands(lines: Sequence[Line]) -> Iterator[list[Line]]:
    """Yield the lines of each block or command."""
    command: list[Line] = []
    depth = 0
    for line in lines:
        command.append(line)
        depth += count_open_braces(line.text)
        if depth <= 0 and not line.text.endswith("\\"):
            yield command
            command = []
    if command:
        yield command


def _table_of(text: str) -> str:
    """Return the family and the table that the first line of a command names, or an empty string."""
    try:
        found = statements(text.partition("{")[0].rstrip("\\"))
    except UnsupportedRuleError:
        return ""
    return f"{found[0].family} {found[0].table}" if found and found[0].table else ""


def expanded_definitions(lines: Sequence[Line], parsed: Container[int]) -> set[int]:
    """Return the numbers of the lines that define variables, if only the ``parsed`` lines can use them."""
    try:
        positions = expand_variables("\n".join(line.text for line in lines)).definitions
    except UnsupportedRuleError:
        return set()
    numbers = {lines[position - 1].number for position in positions}
    others = (line.text for line in lines if line.number not in parsed and line.number not in numbers)
    return set() if any(map(_OTHER_USE.match, others)) else numbers
