"""A small template language for configuration files.

A condition is a list of terms that must all hold. ``a|b`` holds if either flag is set, and ``!a|b`` if
neither is. Flags are the names of edits, of site options, of the platform and of roles such as ``core``.

=====================  ===================================================================
``$name``              is replaced with a variable
``text @ condition``   is printed only if the condition holds
``@if condition``      opens a conditional block, which ``@end`` closes
``@ports``             opens a block that is printed for each access port of a switch
``@uplinks``           opens a block that is printed for both members of the LAG
``@stop condition``    ends the output if the condition holds
``@file name``         starts a new file
=====================  ===================================================================
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cache
from itertools import takewhile
from pathlib import Path
from string import Template


@dataclass
class Scope:
    """The flags and variables of one device or port."""

    flags: set[str]
    variables: dict[str, str]
    ports: list[Scope] = field(default_factory=list)
    uplinks: list[Scope] = field(default_factory=list)

    def holds(self, condition: str) -> bool:
        return not condition or all(
            self.flags.isdisjoint(names) == negated for names, negated in _terms(condition)
        )

    def substitute(self, text: str) -> str:
        return Template(text).substitute(self.variables) if "$" in text else text


@cache
def _terms(condition: str) -> list[tuple[list[str], bool]]:
    return [(term.removeprefix("!").split("|"), term.startswith("!")) for term in condition.split()]


@cache
def source(name: str) -> str:
    return (Path(__file__).parent / "templates" / f"{name}.txt").read_text(encoding="utf-8")


def render(name: str, scope: Scope) -> dict[str, str]:
    """Render a template and return the text of its files by name."""
    files: dict[str, list[str]] = {}
    lines: list[str] = []
    for line in takewhile(lambda line: line != "@stop", _expand(iter(source(name).splitlines()), scope)):
        if line.startswith("@file "):
            lines = files.setdefault(line.removeprefix("@file "), [])
        else:
            lines.append(f"{line}\n")
    return {path: "".join(text) for path, text in files.items()}


def _expand(lines: Iterator[str], scope: Scope) -> Iterator[str]:
    for line in lines:
        keyword, _, argument = line.partition(" ")
        if keyword == "@if":
            block = list(_block(lines))
            if scope.holds(argument):
                yield from _expand(iter(block), scope)
        elif keyword in {"@ports", "@uplinks"}:
            block = list(_block(lines))
            for port in scope.ports if keyword == "@ports" else scope.uplinks:
                yield from _expand(iter(block), port)
        elif keyword == "@stop":
            if scope.holds(argument):
                yield keyword
        else:
            text, _, condition = line.partition(" @ ")
            if scope.holds(condition):
                yield scope.substitute(text)


def _block(lines: Iterator[str]) -> Iterator[str]:
    """Consume lines up to the matching ``@end``."""
    depth = 1
    for line in lines:
        depth += line.startswith(("@if ", "@ports", "@uplinks")) - (line == "@end")
        if depth == 0:
            return
        yield line
    raise ValueError("a template block is not closed; add @end")
