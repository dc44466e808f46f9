"""Formats steps for the user, with their commands, undo commands, verification and caveats."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import asdict

from _mcast.terminal import wrap_lines
from .model import ChangeKind
from .network import DeviceCommands
from .steps import ChangeStep
from .substitution import fill_placeholders

_WAIT = "   wait for the querier's next query and verify the previous step before you continue"
_COMMAND_LINE = re.compile(r" {7}| {5}(?:undo|verify): ")
"""The layout of a line with a command, in the steps of this module and in the precautions before them."""
_RESTRICTING = frozenset(
    {
        ChangeKind.SNOOPING_ON,
        ChangeKind.ALL_SNOOPING_ON,
        ChangeKind.UNREGISTERED_RESTRICTED,
        ChangeKind.FAST_LEAVE_ON,
    }
)


def format_commands(parts: Iterable[DeviceCommands]) -> Iterator[str]:
    """Yield the text lines that show the configuration commands for all devices.

    Upper-case placeholders in the commands are explained once, at the end.
    """
    names: dict[str, str] = {}
    for number, part in enumerate(parts):
        if number:
            yield ""
        yield from _part(part)
        for step in part.steps.steps:
            names |= step.names
            for other in step.others:
                names |= other.names
    if names:
        yield ""
        yield "Replace these placeholders, whose values the scenario does not specify:"
        yield from (f"  {name}: {meaning}" for name, meaning in names.items())


def wrap_instructions(lines: Iterable[str], width: int | None) -> Iterator[str]:
    """Wrap the sentences of formatted instructions, and leave the commands intact."""
    for line in lines:
        yield from wrap_lines([line], None if _COMMAND_LINE.match(line) else width)


def _part(part: DeviceCommands) -> Iterator[str]:
    if part.platform is None:
        yield f"{part.device}:"
    else:
        yield f"{part.device}: {part.title}"
        if part.steps.steps:
            yield f"  make these changes {fill_placeholders(part.platform.typed)}"
    has_querier = False
    for number, step in enumerate(part.steps.steps, 1):
        if has_querier and step.kind in _RESTRICTING:
            yield _WAIT
            has_querier = False
        has_querier = has_querier or step.kind is ChangeKind.QUERIER_ON
        yield from _step(part, number, step)
    yield from (f"  {reason}" for reason in part.steps.without)
    if part.shipped:
        yield f"  no command is needed for these default settings: {', '.join(part.shipped)}"
    if not (part.steps.steps or part.steps.without or part.shipped):
        yield "  no commands are needed; this device uses its factory defaults"
    if len(part.steps.steps) > 1:
        yield "  to roll back, undo the steps in reverse order"


def _step(part: DeviceCommands, number: int, step: ChangeStep) -> Iterator[str]:
    yield f"{number:2}. {step.what}{_qualifiers(step)}"
    yield from (f"       {line}" for line in step.lines)
    if step.keep and part.platform is not None:
        where = part.platform.kept_in.replace("{bridge}", part.bridge or "{bridge}")
        yield f"     to make the change persistent, add this {fill_placeholders(where)}:"
        yield from (f"       {line}" for line in step.keep)
    yield "     undo:" + (f" {step.undo[0]}" if len(step.undo) == 1 else "")
    yield from (f"       {line}" for line in step.undo if len(step.undo) > 1)
    yield f"     verify: {step.verification}"
    if step.watch:
        yield f"     note: {step.watch}"
    for other in step.others:
        yield f"     or{_qualifiers(other)}:"
        yield from (f"       {line}" for line in other.lines)
        if other.watch:
            yield f"     note: {other.watch}"


def _qualifiers(step: ChangeStep) -> str:
    clicks = ", in the web interface" if step.by_clicks else ""
    return clicks if step.verified else f"{clicks} (unverified)"


def as_data(parts: Iterable[DeviceCommands]) -> list[dict[str, object]]:
    """Return the configuration commands for all devices as JSON-compatible data."""
    return [
        {
            "device": part.device,
            "platform": part.platform.name if part.platform is not None else None,
            "steps": [asdict(step) for step in part.steps.steps],
            "without_line": list(part.steps.without),
            "as_delivered": list(part.shipped),
        }
        for part in parts
    ]
