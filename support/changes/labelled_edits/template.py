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
        for names, negated in _terms(condition):  # noqa: SIM110  a generator takes twice as long
            if self.flags.isdisjoint(names) != negated:
                return False
        return True

    def substitute(self, text: str) -> str:
        return _format_string(text).format_map(self.variables) if "$" in text else text


@dataclass(frozen=True)
class _Statement:
    """A line of output, or a block whose ``text`` is the keyword that opens it."""

    text: str
    condition: str = ""
    body: tuple[_Statement, ...] | None = None


@cache
def _format_string(text: str) -> str:
    """Convert a text with ``$name`` variables to a format string, which is much faster to fill in."""
    template = Template(text)
    marked = template.substitute({name: f"\0{name}\1" for name in template.get_identifiers()})
    return marked.translate(str.maketrans({"{": "{{", "}": "}}", "\0": "{", "\1": "}"}))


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
    for line in takewhile(lambda line: line != "@stop", _expand(_statements(name), scope)):
        if line.startswith("@file "):
            lines = files.setdefault(line.removeprefix("@file "), [])
        else:
            lines.append(f"{line}\n")
    return {path: "".join(text) for path, text in files.items()}


def _expand(statements: tuple[_Statement, ...], scope: Scope) -> Iterator[str]:
    for statement in statements:
        if statement.condition and not scope.holds(statement.condition):
            continue
        if statement.body is None:
            yield scope.substitute(statement.text)
        else:
            for inner in {"@if": [scope], "@ports": scope.ports, "@uplinks": scope.uplinks}[statement.text]:
                yield from _expand(statement.body, inner)


@cache
def _statements(name: str) -> tuple[_Statement, ...]:
    return tuple(_parse(iter(source(name).splitlines())))


def _parse(lines: Iterator[str]) -> Iterator[_Statement]:
    for line in lines:
        keyword, _, argument = line.partition(" ")
        if keyword in {"@if", "@ports", "@uplinks"}:
            yield _Statement(keyword, argument, tuple(_parse(_block(lines))))
        elif keyword == "@stop":
            yield _Statement(keyword, argument)
        else:
            text, _, condition = line.partition(" @ ")
            yield _Statement(text, condition)


def _block(lines: Iterator[str]) -> Iterator[str]:
    """Consume lines up to the matching ``@end``."""
    depth = 1
    for line in lines:
        depth += line.startswith(("@if ", "@ports", "@uplinks")) - (line == "@end")
        if depth == 0:
            return
        yield line
    raise ValueError("a template block is not closed; add @end")
