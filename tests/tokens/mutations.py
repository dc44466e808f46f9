"""Seeded edits that change, add or remove a token in one line of a sample."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from itertools import pairwise
from random import Random

NONSENSE = "qzx"
"""A token that is not a keyword, a number or an address in any format."""
_TOKEN = re.compile(r"""[^\s=,;"'{}\[\]<>]*[^\s=,;"'{}\[\]<>:]""")
_NUMBER = re.compile(r"\d+")
_BRACKETS = re.compile(r"""["'{}\[\]<>;]""")
_NEGATIONS = ("no", "undo")


@dataclass(frozen=True, slots=True)
class Sample:
    """A valid input. ``name`` is its file name, which some parsers need."""

    name: str
    lines: tuple[str, ...]

    @property
    def text(self) -> str:
        return "".join(f"{line}\n" for line in self.lines)

    def context(self, index: int) -> str:
        """Return the last section heading above a line, and the lines above it with less indentation."""
        blocks: list[str] = []
        depth = _indentation(self.lines[index])
        for line in filter(str.strip, reversed(self.lines[:index])):
            if line.startswith(("[", "/")) and not self.lines[index].startswith(("[", "/")):
                return " > ".join((line.strip(), *blocks))
            if line == "#":  # the end of a Comware view
                break
            if _indentation(line) < depth and not line.lstrip().startswith(("#", "!")):
                blocks.insert(0, line.strip())
                depth = _indentation(line)
        return " > ".join(blocks)


@dataclass(frozen=True, slots=True)
class Mutation:
    """A new text for the line of a sample at ``index``."""

    sample: Sample
    index: int
    line: str

    @property
    def original(self) -> str:
        return self.sample.lines[self.index]

    @property
    def mutant(self) -> Sample:
        lines = self.sample.lines
        return Sample(self.sample.name, (*lines[: self.index], self.line, *lines[self.index + 1 :]))

    def __str__(self) -> str:
        return f"{self.sample.name}:{self.index + 1}: {self.original.strip()!r} -> {self.line.strip()!r}"


class Vocabulary:
    """The tokens and options that the samples of one format use, as material for realistic edits."""

    def __init__(self, samples: Iterable[Sample]) -> None:
        followers: dict[str, set[str]] = {}
        options: set[str] = set()
        for line in {line for sample in samples for line in sample.lines}:
            if line.lstrip().startswith(("#", "!", ";")):
                continue
            for previous, token in pairwise(["", *_TOKEN.findall(line)]):
                followers.setdefault(previous, set()).add(token)
            words = line.rstrip(";{ ").split()
            endings = (" ".join(words[-length:]) for length in (1, 2) if len(words) > length)
            options.update(ending for ending in endings if not _BRACKETS.search(ending))
        self._followers = {previous: sorted(tokens) for previous, tokens in followers.items()}
        self._tokens = sorted(set().union(*followers.values()))
        self._options = sorted(options) or self._tokens

    def alternative(self, previous: str, present: set[str], rng: Random) -> str:
        """Return a token that also appears after ``previous`` and is not ``present``, or else any token."""
        others = [other for other in self._followers.get(previous, ()) if other not in present]
        return rng.choice(others or self._tokens)

    def option(self, rng: Random) -> str:
        """Return the last one or two words of a line."""
        return rng.choice(self._options)


def mutations(samples: list[Sample], seed: int) -> Iterator[Mutation]:
    """Yield the edits of each distinct statement in the samples of one format."""
    vocabulary = Vocabulary(samples)
    for sample, index, shape in distinct_statements(samples):
        line = sample.lines[index]
        edited = _edits(line, vocabulary, Random(f"{seed} {shape}"))
        yield from (Mutation(sample, index, text) for text in dict.fromkeys(edited) if text != line)


def distinct_statements(samples: list[Sample]) -> Iterator[tuple[Sample, int, str]]:
    """Yield the sample, the index and the form of each line that differs by more than its numbers."""
    seen = set()
    for sample in samples:
        for index, line in enumerate(sample.lines):
            shape = _NUMBER.sub("0", f"{sample.context(index)} > {line.strip()}")
            if shape not in seen and _TOKEN.search(line):
                seen.add(shape)
                yield sample, index, shape


def _edits(line: str, vocabulary: Vocabulary, rng: Random) -> Iterator[str]:
    yield ""
    previous, present = "", set(_TOKEN.findall(line))
    for token in _TOKEN.finditer(line):
        before, after = line[: token.start()], line[token.end() :]
        yield before + after.removeprefix(" ").removeprefix(",")
        for replacement in (NONSENSE, vocabulary.alternative(previous, present, rng)):
            yield before + replacement + after
        for number in _NUMBER.finditer(token[0]):
            yield f"{before}{token[0][: number.start()]}{int(number[0]) + 1}{token[0][number.end() :]}{after}"
        for addition in (NONSENSE, vocabulary.option(rng)):
            if present.isdisjoint(_TOKEN.findall(addition)):  # a list may repeat an item
                yield f"{before}{token[0]} {addition}{after}"
        previous = token[0]
    indentation = line[: _indentation(line)]
    for negation in _NEGATIONS:
        if line.split(maxsplit=1)[0] not in _NEGATIONS:
            yield f"{indentation}{negation} {line.lstrip()}"


def _indentation(line: str) -> int:
    return len(line) - len(line.lstrip())
