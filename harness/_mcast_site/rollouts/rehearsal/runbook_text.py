"""Format a runbook as text.

Commands begin in the first column and are never wrapped, so that they can be pasted as they are. The rollback
follows the last step, so that the operator does not paste it together with a step.
"""

from collections.abc import Iterator, Sequence

from _mcast.terminal import wrap_lines
from _mcast.text import count, join_names
from ..procedures.instructions.model import CommandBlock, CommandKind
from ..procedures.instructions.shell import Preamble
from ..procedures.instructions.switches import confirmations
from .broken_needs import broken_needs
from .runbook import Runbook, RunbookStep

COMMANDS_NOT_RUN = "These commands were not run on any device, so review them before you enter them."
PREAMBLE_TITLE = "Shell functions"
PREAMBLE_NOTE = (
    "Paste this into a root shell on each host, and again in every new session. It changes no file."
)
_NO_PREAMBLE = Preamble()


class PastedLine(str):
    """A line of the text that the operator pastes, as opposed to a heading or a note."""


def overview_lines(runbook: Runbook, *, has_effects: bool) -> Iterator[str]:
    """Yield the list of steps. Deadlines and harm are listed even without ``has_effects``."""
    problem = "the new state is faulty" if runbook.trial.is_safe else "not safe"
    yield runbook.title + (":" if runbook.has_commands else f" ({problem}, so the commands are omitted):")
    broken: dict[str, str] = {}
    for step in runbook.steps:
        at_s = step.result.slot.at_s - runbook.all_steps[0].result.slot.at_s
        yield f"  {step.number}. {step.title}" + (f" (at {at_s} s)" if has_effects else "")
        for line in _effect_lines(step) if has_effects else _warning_lines(step):
            yield f"       {line}"
        before, broken = broken, {need.name: need.title for need in broken_needs(runbook.trial, step.number)}
        titles = list(dict.fromkeys(title for name, title in broken.items() if name not in before))
        if titles and runbook.has_commands:
            yield f"       Then broken: {join_names(titles)}"
    if not runbook.has_commands:
        return
    if not runbook.steps:
        yield "  OLD and NEW have the same settings."
    if runbook.save:
        yield f"  Then save the configuration of {join_names([block.devices[0] for block in runbook.save])}."
    if runbook.restarts and runbook.trial.is_rehearsed:
        yield (
            f"  As a final test, the rehearsal restarted corosync on {count(runbook.restarts, 'node')} in "
            "turn, and each one rejoined."
        )


def _effect_lines(step: RunbookStep) -> Iterator[str]:
    if step.title != step.text:
        yield f"Step name: {step.text}"
    yield f"Interruption: {step.interruption}"
    for label, text in step.impaired:
        yield f"{label}: {text}"
    yield from _warning_lines(step)


def _warning_lines(step: RunbookStep) -> Iterator[str]:
    if step.deadline:
        yield f"DEADLINE: {step.deadline}"
    for remark in step.result.remarks:
        yield f"Note: {remark}"
    if step.result.harm:
        yield f"NOT SAFE: {step.result.harm}"


def procedure_lines(runbook: Runbook, width: int | None) -> Iterator[str]:
    """Yield the shell functions, the steps and the rollback. ``width`` applies to the prose."""
    steps = runbook.steps
    if steps:
        yield from wrap_lines(("", COMMANDS_NOT_RUN), width)
    functions = runbook.preamble_block
    if functions:
        yield ""
        yield f"== {PREAMBLE_TITLE} for {join_names(functions.devices)} =="
        yield from wrap_lines([PREAMBLE_NOTE], width)
        yield ""
        yield from map(PastedLine, functions.lines)
    for step in steps:
        yield ""
        yield from step_lines(step, f"Step {step.number} of {len(steps)}", width, runbook.preamble)
    if runbook.save:
        yield ""
        yield "== Save the switch configurations =="
        yield "Do this only when all checks have passed."
        yield from _block_lines(runbook.save, "On", width, runbook.preamble)
    if steps:
        yield ""
        yield from _way_back_lines(runbook, width)


def step_lines(
    step: RunbookStep, label: str, width: int | None = None, preamble: Preamble = _NO_PREAMBLE
) -> Iterator[str]:
    """Yield the effects, the commands and the checks of one step, without the functions in ``preamble``."""
    yield f"== {label}: {step.title} =="
    yield from wrap_lines(_effect_lines(step), width)
    yield from _block_lines(step.commands, "On", width, preamble, step)
    checks, commits = split_checks(step)
    if checks:
        yield from ("", f"Wait {step.wait_s} s before the first check.")
    yield from _block_lines(checks, "Check on", width, preamble, step)
    yield from _block_lines(commits, "Confirm the change on", width, preamble)


def split_checks(step: RunbookStep) -> tuple[list[CommandBlock], list[CommandBlock]]:
    """Return the checks of a step, and the final commits that keep its changes if the checks pass."""
    blocks = step.instructions.checks
    if not blocks:
        return [], []
    commits = {block.lines for block in confirmations(step.result.slot.transition)}
    return (
        [block for block in blocks if block.lines not in commits],
        [block for block in blocks if block.lines in commits],
    )


def _way_back_lines(runbook: Runbook, width: int | None) -> Iterator[str]:
    yield "== Way back =="
    if any(step.rollback for step in runbook.steps):
        # Each rollback is a whole procedure, so their commands would multiply the length of the report.
        prose = ["The commands of these steps are in the output of --write-steps, --html and --json."]
        for step in runbook.steps:
            way_back = "; ".join(step.way_back) or "nothing to undo"
            prose.append(f"From step {step.number} ({step.rollback_status}): {way_back}")
        yield from wrap_lines(prose, width)
        return

    yield from wrap_lines([describe_way_back(runbook)], width)
    for step in reversed(runbook.steps):
        yield from _block_lines(step.undo, f"Undo step {step.number} on", width, runbook.preamble, step)


def describe_way_back(runbook: Runbook) -> str:
    """Return the introduction to the commands that undo the steps."""
    text = "Undo the steps in reverse order, beginning with the last one that you started."
    if runbook.save:
        text += " If you have saved a switch's configuration, save it again afterwards."
    return f"{text} This order was not rehearsed; use --each-rollback to rehearse it."


def _block_lines(
    blocks: Sequence[CommandBlock],
    lead: str,
    width: int | None,
    preamble: Preamble,
    step: RunbookStep | None = None,
) -> Iterator[str]:
    """Yield some blocks. If their ``step`` is given, the tests among them are described."""
    for block in blocks:
        yield ""
        yield f"-- {lead} {join_names(block.devices)}{block_label(block)} --"
        notes = [*(step.describe(block) if step else ()), *block.notes]
        yield from wrap_lines(notes, width)
        if block.kind is CommandKind.MANUAL:
            yield from block.lines
            continue
        if notes:
            yield ""
        yield from map(PastedLine, preamble.shorten(block))
        if block.expected or block.unexpected:
            yield ""
            yield from expectation_lines(block)


def block_label(block: CommandBlock) -> str:
    """Return the qualification that follows the devices in the heading of a block, or an empty string."""
    if block.kind is CommandKind.MANUAL:
        return ", by hand"
    return "" if block.is_tested else ", UNTESTED commands"


def expectation_lines(block: CommandBlock) -> Iterator[str]:
    """Yield the lines that the output of a switch's check must and must not contain."""
    for verb, lines in (("must", block.expected), ("must not", block.unexpected)):
        if lines:
            yield f"The output {verb} contain:"
            for line in lines:
                yield f"    {line}"
