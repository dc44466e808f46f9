"""Edits that exchange the keywords which the source of the switch parsers lists as alternatives.

A pattern such as ``"tagged" | "untagged"`` is the usual place at which a parser accepts a token without
storing it. The seeded edits rarely find such a place: they draw one replacement from the samples, and change
only one token. These edits try every alternative, also after replacing a list with ``all`` or ``none``.
"""

import ast
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path

from _mcast_site.ingest.configs import switches
from tests.tokens.formats import Parsed, Parser
from tests.tokens.mutations import Mutation, Sample, distinct_statements

_KEYWORD = re.compile(r"(?<![\w./:-])[a-z][a-z-]*(?![\w./:-])")
_ALTERNATION = re.compile(r"[a-z][a-z-]*(?:\|[a-z][a-z-]*)+")
_NUMBER_LIST = re.compile(r"(?<=[ =])\d+(?:(?:[,-]| to | )\d+)*(?![\w./:-])")
_LIST_KEYWORDS = ("all", "none")


@cache
def alternatives() -> dict[str, list[str]]:
    """Return the keywords that share a pattern, a set or a regular expression with each keyword."""
    found: dict[str, set[str]] = {}
    for path in Path(switches.__file__).parent.rglob("*.py"):
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            for group in _keyword_groups(node):
                for keyword in group:
                    found.setdefault(keyword, set()).update(group - {keyword})
    return {keyword: sorted(others) for keyword, others in found.items()}


def _keyword_groups(node: ast.AST) -> Iterator[set[str]]:
    if isinstance(node, ast.MatchOr):
        yield _keywords([option.value for option in node.patterns if isinstance(option, ast.MatchValue)])
    elif isinstance(node, ast.Set | ast.Dict):
        yield _keywords(node.elts if isinstance(node, ast.Set) else node.keys)
    elif isinstance(node, ast.Constant) and isinstance(node.value, str):
        yield from (set(words.split("|")) for words in _ALTERNATION.findall(node.value))


def _keywords(nodes: list[ast.expr | None]) -> set[str]:
    texts = [str(node.value) for node in nodes if isinstance(node, ast.Constant)]
    return set(filter(_KEYWORD.fullmatch, texts))


def keyword_mutations(samples: list[Sample], parse: Parser) -> Iterator[Mutation]:
    """Yield the exchanges of keywords in each distinct statement that a parser claims to store."""
    parse = cache(parse)
    for sample, index, _ in distinct_statements(samples):
        if not _is_stored(sample, index, parse):
            continue
        for variant in (sample, *_with_list_keywords(sample, index)):
            exchanges = list(_exchanges(variant.lines[index]))
            if exchanges and _is_stored(variant, index, parse):
                yield from (
                    Mutation(variant, index, line) for line in _accepted(variant, index, exchanges, parse)
                )


def _accepted(sample: Sample, index: int, lines: list[str], parse: Parser) -> list[str]:
    """Return the replacements of a line that a parser claims to store. One parse tests all of them."""
    if sample.lines[index].endswith(("{", "\\")):
        return lines  # Several such lines would nest.
    parsed = parse(Sample(sample.name, (*sample.lines[:index], *lines, *sample.lines[index + 1 :])))
    return [line for number, line in enumerate(lines, index + 1) if _stores_line(parsed, number)]


def _is_stored(sample: Sample, index: int, parse: Parser) -> bool:
    return _stores_line(parse(sample), index + 1)


def _stores_line(parsed: Parsed, number: int) -> bool:
    return number not in parsed.unsupported and number not in parsed.ignored


def _with_list_keywords(sample: Sample, index: int) -> Iterator[Sample]:
    line = sample.lines[index]
    for numbers in _NUMBER_LIST.finditer(line):
        for keyword in _LIST_KEYWORDS:
            yield Mutation(sample, index, line[: numbers.start()] + keyword + line[numbers.end() :]).mutant


def _exchanges(line: str) -> Iterator[str]:
    for keyword in _KEYWORD.finditer(line):
        for other in alternatives().get(keyword[0], ()):
            yield line[: keyword.start()] + other + line[keyword.end() :]
