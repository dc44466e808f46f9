"""The commands, files and checks that make up a step of a runbook."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from enum import StrEnum

from .requirements import Requirement

_ENTRY_S = 30
"""The time for an operator to enter a block on one device, including pauses of a few seconds."""


class CommandKind(StrEnum):
    """The way in which an operator uses a block of lines."""

    SHELL = "shell"
    """Commands for a root shell on a host."""
    SWITCH = "switch"
    """Commands for the command line of a switch."""
    MANUAL = "manual"
    """Sentences that describe an action without a command, such as moving a cable."""


@dataclass(frozen=True, slots=True, kw_only=True)
class StepFile:
    """A file that a block of commands installs or removes. ``path`` is its destination on the host.

    ``content`` is the new text, or a unified diff if ``is_patch`` is true. It never contains a secret, and it
    is None if the file is removed. ``source`` names the user's own copy of the file, if there is one.
    If the file gains a secret, the user first copies ``source`` to the path ``upload`` on the host.
    """

    path: str
    mode: int
    content: str | None
    is_patch: bool = False
    source: str = ""
    upload: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class ChangedLines:
    """The lines that a file loses and gains, each after a minus or a plus sign. They contain no secret."""

    path: str
    lines: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Outline:
    """The effect of a block without its guards, backups and waits, as a diagnosis prints it."""

    before: tuple[str, ...] = ()
    """The commands that precede the edits."""
    edits: tuple[ChangedLines, ...] = ()
    after: tuple[str, ...] = ()


ONLY_WAITS = Outline()
"""The outline of a block that changes nothing."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ShellFunction:
    """A function that blocks of shell commands call. ``usage`` is the comment above its definition."""

    usage: str
    source: str
    calls: tuple[ShellFunction, ...] = ()


@dataclass(frozen=True, slots=True)
class CommandBlock:
    """A block of lines, which an operator completes on all ``devices`` before beginning the next block.

    Each item of ``lines`` is one physical line. ``notes`` holds sentences to read beforehand. The output of a
    switch's check must contain the lines in ``expected``, and must not contain those in ``unexpected``.
    ``is_tested`` is false for switch commands that were not applied to the switch's configuration, and for
    shell commands that have never been run with the real program. ``outline`` is None if it equals ``lines``.

    ``lines`` is self-contained. The finished block of a step also has the ``functions`` that its subshell
    defines, and the other commands of the subshell in ``body``.
    """

    devices: tuple[str, ...]
    lines: tuple[str, ...]
    kind: CommandKind = CommandKind.SHELL
    notes: tuple[str, ...] = ()
    files: tuple[StepFile, ...] = ()
    expected: tuple[str, ...] = ()
    unexpected: tuple[str, ...] = ()
    is_tested: bool = True
    outline: Outline | None = None
    functions: tuple[ShellFunction, ...] = ()
    body: tuple[str, ...] = ()
    requirements: tuple[Requirement, ...] = ()
    """The facts that the lines of a check demand."""
    wait_s: int = 0
    """The time after which the lines stop waiting for the network or the cluster."""

    def requiring(self, *requirements: Requirement) -> CommandBlock:
        """Return the block as a check that demands some further facts."""
        return replace(self, requirements=(*self.requirements, *requirements))


def manual_block(devices: Sequence[str], *sentences: str, notes: Sequence[str] = ()) -> CommandBlock:
    """Return a block that describes an action without a command."""
    return CommandBlock(devices=tuple(devices), lines=sentences, kind=CommandKind.MANUAL, notes=tuple(notes))


@dataclass(frozen=True, slots=True, kw_only=True)
class Instructions:
    """The blocks that perform, check and undo a step, each in the order of entry.

    A check on a host exits with a non-zero status if the step has not taken effect. ``obstacles`` holds the
    reasons why the commands cannot perform the whole step, which prevent a pass.
    """

    commands: tuple[CommandBlock, ...] = ()
    checks: tuple[CommandBlock, ...] = ()
    undo: tuple[CommandBlock, ...] = ()
    obstacles: tuple[str, ...] = ()

    def __post_init__(self) -> None:
        for block in self.checks:
            if block.lines and not block.requirements:
                raise ValueError("a check has no requirement, so a rehearsal could not evaluate it")

    @property
    def duration_s(self) -> int:
        """The time for entering the commands and the checks, if each block waits for as long as it may."""
        return sum(block.wait_s + _ENTRY_S * len(block.devices) for block in (*self.commands, *self.checks))

    def then(self, later: Instructions) -> Instructions:
        """Return these instructions followed by others, which are undone first."""
        return Instructions(
            commands=(*self.commands, *later.commands),
            checks=(*self.checks, *later.checks),
            undo=(*later.undo, *self.undo),
            obstacles=(*self.obstacles, *later.obstacles),
        )
