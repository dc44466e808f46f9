"""The two forms of a block of shell commands: self-contained, or short with a preamble of functions."""

import hashlib
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace

from .model import CommandBlock, ShellFunction

MISSING_FUNCTIONS = "paste the shell functions first"
DEFAULT_TRIES = 60
AWAIT = ShellFunction(
    usage="await CONDITION [TRIES]: test a condition once per second until it holds.",
    source=f'await() {{ for try in $(seq ${{2:-{DEFAULT_TRIES}}}); do eval "$1" && return; sleep 1; done; '
    'echo "FAILED: $1" >&2; false; }',
)
_MAX_INLINE_LENGTH = 48
"""A single command up to this length shares one line with the beginning and the end of its subshell."""


class _DefinitionLine(str):
    """A line that belongs to the definition of ``function``. It can be combined with any other lines."""

    function: ShellFunction


def define(*functions: ShellFunction) -> list[str]:
    """Return the lines that define some functions, and the functions that these call."""
    lines: list[str] = []
    for function in dict.fromkeys(_with_callees(functions)):
        for text in (f"# {function.usage}", *function.source.splitlines()):
            line = _DefinitionLine(text)
            line.function = function
            lines.append(line)
    return lines


def _with_callees(functions: Iterable[ShellFunction]) -> Iterator[ShellFunction]:
    for function in functions:
        yield from _with_callees(function.calls)
        yield function


def in_subshell(block: CommandBlock) -> CommandBlock:
    """Put a block of several commands into a subshell that stops at a failure, or prints OK.

    The shell reads the whole block before it runs the first command, and a failure does not end the session.
    The subshell begins with one definition of each function.
    """
    if len(block.lines) < 2:
        return block
    functions: dict[ShellFunction, None] = {}
    body = []
    for line in block.lines:
        if isinstance(line, _DefinitionLine):
            functions[line.function] = None
        else:
            body.append(line)
    definitions = [str(line) for line in define(*functions)]
    lines = ("( set -e", *definitions, *body, "echo OK", ")")
    return replace(block, lines=lines, functions=tuple(functions), body=tuple(body))


@dataclass(frozen=True, slots=True)
class Preamble:
    """The functions that an operator pastes once into each shell, so that the blocks can omit them.

    ``waits`` holds a function name for the body of each waiting block that occurs several times.
    """

    functions: tuple[ShellFunction, ...] = ()
    waits: dict[tuple[str, ...], str] = field(default_factory=dict)

    @classmethod
    def of(cls, blocks: Sequence[CommandBlock]) -> Preamble:
        """Return the preamble with the functions that some blocks need."""
        functions: dict[ShellFunction, None] = {}
        for block in blocks:
            functions.update(dict.fromkeys(block.functions))
        counts = Counter(block.body for block in blocks if _only_waits(block))
        waits = {}
        for body, count in counts.items():
            if count > 1 and not _is_inline(body):
                # The checksum keeps another runbook from redefining the function.
                waits[body] = f"await_cluster_{_checksum(body)}"
        return cls(tuple(functions), waits)

    @property
    def lines(self) -> tuple[str, ...]:
        """The lines to paste. If their beginning is missing, the last line is a syntax error."""
        return ("{", *self._definitions, f"{self._marker}=1; echo OK; }}")

    def shorten(self, block: CommandBlock) -> tuple[str, ...]:
        """Return the lines of a block for a shell that has the preamble. In any other shell, they fail."""
        if not block.functions or not set(block.functions) <= set(self.functions):
            return block.lines
        opening = f'( set -e; : "${{{self._marker}?{MISSING_FUNCTIONS}}}"'
        body = (self.waits[block.body],) if block.body in self.waits else block.body
        *commands, last = body
        if "#" in last:  # A comment would swallow the rest of its line.
            return (opening, *body, "echo OK )")
        closing = f"{last}; echo OK )"
        if _is_inline(body):
            return (f"{opening}; {closing}",)
        return (opening, *commands, closing)

    @property
    def _definitions(self) -> list[str]:
        lines = []
        for function in self.functions:
            lines += function.source.splitlines()
        for body, name in self.waits.items():
            calls = " &&\n  ".join(body)
            lines += f"{name}() {{ {calls}; }}".splitlines()
        return lines

    @property
    def _marker(self) -> str:
        """The variable that the preamble sets. Its name differs if another runbook has other functions."""
        return f"mcast_{_checksum(self._definitions)}"


def _is_inline(body: Sequence[str]) -> bool:
    return len(body) == 1 and len(body[0]) <= _MAX_INLINE_LENGTH


def _only_waits(block: CommandBlock) -> bool:
    return AWAIT in block.functions and all(line.startswith("await ") for line in block.body)


def _checksum(lines: Sequence[str]) -> str:
    return hashlib.sha256("\n".join(lines).encode(errors="replace")).hexdigest()[:6]
