"""The property: an edit changes the parsed result, is marked as unsupported, or is listed as irrelevant."""

import re
import tomllib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from fnmatch import fnmatch
from functools import cache, lru_cache
from pathlib import Path

from tests.tokens.formats import Parsed, Parser
from tests.tokens.mutations import NONSENSE, Mutation


@dataclass(frozen=True)
class IrrelevantTokens:
    """An entry of ``irrelevant.toml``, which describes the fields."""

    formats: list[str]
    reason: str
    statements: list[str] = field(default_factory=list)
    tokens: list[str] = field(default_factory=list)
    within: str = ""
    means: str = ""
    synonyms: list[str] = field(default_factory=list)


@cache
def irrelevant_tokens(name: str) -> list[IrrelevantTokens]:
    """Return the entries of the table that apply to a format."""
    table = tomllib.loads(Path(__file__).with_name("irrelevant.toml").read_text(encoding="utf-8"))
    found = []
    for entry in (IrrelevantTokens(**fields) for fields in table["irrelevant"]):
        patterns = [pattern for group in entry.formats for pattern in table["groups"].get(group, [group])]
        if any(fnmatch(name, pattern) for pattern in patterns):
            found.append(entry)
    return found


def lost_tokens(name: str, parse: Parser, mutations: Iterable[Mutation]) -> Iterator[Mutation]:
    """Yield the edits that violate the property."""
    parse_sample = cache(parse)
    for mutation in mutations:
        if not _is_irrelevant(name, mutation):
            before, after = parse_sample(mutation.sample), parse(mutation.mutant)
            if not _is_accounted_for(mutation, before, after):
                yield mutation


def _is_accounted_for(mutation: Mutation, before: Parsed, after: Parsed) -> bool:
    if after.unsupported.keys() - before.unsupported.keys():
        return True
    if NONSENSE in mutation.line and mutation.index + 1 not in after.ignored:
        # A parser that replaces an invalid value with a default changes its result, but loses the token.
        return NONSENSE in repr(after).lower()
    return before != after


def _is_irrelevant(name: str, mutation: Mutation) -> bool:
    if _usual_spelling(name, mutation.original) == _usual_spelling(name, mutation.line):
        return True
    context = f"{mutation.sample.name} > {mutation.sample.context(mutation.index)}"
    essence, edited = (_essence(name, context, line) for line in (mutation.original, mutation.line))
    if essence is None or essence == edited:
        return True
    # An edit that leaves only an irrelevant statement equals the removal of the line, which is also tested.
    return edited is None


def _usual_spelling(name: str, line: str) -> str:
    """Replace each synonym in a line with the first one of its group."""
    for entry in irrelevant_tokens(name):
        for group in entry.synonyms:
            line = _compile(rf"(?<![\w-])(?:{group})(?![\w-])").sub(group.split("|")[0], line)
    return line


@lru_cache(maxsize=64)
def _essence(name: str, context: str, line: str) -> str | None:
    """Return a line without the tokens that the table lists, or None if it lists the whole statement."""
    text = " ".join(line.split())
    for entry in irrelevant_tokens(name):
        if _compile(entry.within).search(context):
            if any(_compile(pattern).match(text) for pattern in entry.statements):
                return None
            for pattern in entry.tokens:
                text = " ".join(_compile(pattern).sub(entry.means, text).split())
    return text


_compile = cache(re.compile)
