"""Evaluate expectations about the output and exit statuses of user programs."""

import math
from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import islice

from _mcast.plan.types.model import ActionKind, ExpectProgram
from _mcast.plan.types.programs import ProgramCheck
from _mcast.secrets import hide_known_secrets
from ..observations.history import History
from ..observations.phrases import format_time, names
from ..observations.program_log import Execution, describe_activity, find_output, format_output, format_status
from ..observations.program_records import (
    KILLED_BY_RESET,
    KILLED_WITH_PROCESS_1,
    ProgramExited,
    ProgramOutput,
)
from .finding import Finding
from .model import Status
lazy from ..explanation.programs.losses import describe_other_links, find_losses
lazy from ..explanation.programs.text import describe_hosts, describe_loss

_Result = tuple[Status, str]
"""The status for one host, and a verb phrase whose subject is the program."""
_ENDED_BY_STEP = (-9, -15)
"""The exit statuses for SIGKILL and SIGTERM, with which timeline steps stop a program."""
_ENDING_ACTIONS = frozenset({ActionKind.SHUTDOWN, ActionKind.CRASH})


def evaluate_program(history: History, expectation: ExpectProgram, slack_s: float = 0.0) -> Finding:
    """Evaluate an expectation on each of its hosts. ``slack_s`` is the tolerance for scheduling delays."""
    expected = _describe(expectation)
    if expectation.check is ProgramCheck.NEVER_PRINTS:
        slack_s = -slack_s
    window = replace(
        expectation,
        from_s=expectation.from_s and expectation.from_s - slack_s,
        until_s=expectation.until_s + (slack_s if expectation.until_s < history.plan.duration_s else 0),
    )
    results = {
        host: _EVALUATORS[expectation.check](history, window, _executions(history, expectation.program, host))
        for host in expectation.hosts
    }
    for status in (Status.FAILED, Status.INCONCLUSIVE, Status.PASSED):
        if hosts := tuple(host for host, result in results.items() if result[0] is status):
            break
    got = f"{expectation.program} on {hosts[0]} {results[hosts[0]][1]}"
    also = f" (also {status.value} on {names(hosts[1:])})" if hosts[1:] else ""
    finding = Finding(
        status=status,
        expected=expected,
        got=f"{got}{also}",
        conclusion=f"The program {got}.",
        activity=() if status is Status.PASSED else _activity(history, window, hosts),
    )
    if status is Status.FAILED and history.multicast:
        return _with_losses(finding, history, window, hosts)
    return finding


def _with_losses(
    finding: Finding, history: History, expectation: ExpectProgram, hosts: tuple[str, ...]
) -> Finding:
    """Add the multicast that the hosts were losing when they failed an expectation."""
    runs = _executions(history, expectation.program, hosts[0])
    times_s = [expectation.until_s]
    if expectation.check is ProgramCheck.NEVER_PRINTS:
        times_s += (line.at_s for line in islice(_matches(expectation, runs, math.inf), 1))
    elif expectation.check is not ProgramCheck.PRINTS:
        times_s += (run.exited.at_s for run in runs if run.exited and _is_unexpected(history, run.exited))
    losses = find_losses(history, min(times_s), hosts)
    lines = [*finding.activity, *describe_hosts(history.multicast.values())]
    for loss in losses:
        lines += describe_loss(loss)
    lines += describe_other_links(history, min(times_s))
    # A crash usually has another cause than a loss at the same time.
    is_cause = losses and losses[0].stopped_at and expectation.check is not ProgramCheck.KEEPS_RUNNING
    return replace(finding, activity=tuple(lines), cause=losses[0].summary if is_cause else "")


def _activity(history: History, expectation: ExpectProgram, hosts: tuple[str, ...]) -> tuple[str, ...]:
    """Describe the output on the hosts that did not meet an expectation, and the steps up to its deadline."""
    shown: list[Execution] = []
    focus: list[ProgramOutput] = []
    for host in hosts:
        runs = _executions(history, expectation.program, host)
        started = [run for run in runs if run.started.at_s <= expectation.until_s]
        active = [run for run in started if run.exited is None or run.exited.at_s >= expectation.from_s]
        shown += active or started[-1:]
        # The decisive line is the forbidden line, or else the last line before the deadline.
        if expectation.check is ProgramCheck.NEVER_PRINTS:
            focus += islice(_matches(expectation, started, math.inf), 1)
        else:
            focus += [line for run in started for line in run.lines if line.at_s <= expectation.until_s][-1:]
    steps = [step for step in history.steps if step.at_s <= expectation.until_s]
    return tuple(describe_activity(shown, steps, focus))


def describe_misbehaviour(history: History) -> str:
    """Describe the first unexpected exit or forbidden line of a run, or return an empty string.

    Unlike a missing or late line, such an event counts even if the host was overloaded or the run is
    incomplete.
    """
    for run in history.programs.executions:
        if run.exited is not None and _is_unexpected(history, run.exited):
            return f"{run.exited.program} on {run.exited.host} {_exited(run.exited)}"
    for expectation in history.plan.expectations:
        if isinstance(expectation, ExpectProgram) and expectation.check is ProgramCheck.NEVER_PRINTS:
            finding = evaluate_program(history, expectation)
            if finding.status is Status.FAILED:
                return finding.got
    return ""


def _is_unexpected(history: History, exited: ProgramExited) -> bool:
    """Return whether an exit is a crash, or has a status that the scenario neither expects nor permits."""
    if (expectation := _expectation_for(history, exited)) is not None:
        return exited.status != expectation.status
    return bool(exited.problem) or (exited.status < 0 and not _has_signal_of_step(history, exited))


def _has_signal_of_step(history: History, exited: ProgramExited) -> bool:
    """Return whether a program was killed by a signal that a timeline step can have sent."""
    for action in history.plan.actions:
        control = action.program
        if control and (control.name, action.target) == (exited.program, exited.host):
            is_same_signal = format_status(exited.status) == f"signal SIG{control.signal}"
            if is_same_signal and action.at_s <= exited.at_s:
                return True
    return exited.status in _ENDED_BY_STEP


def _describe(expectation: ExpectProgram) -> str:
    pattern = hide_known_secrets(expectation.pattern)
    what = {
        ProgramCheck.PRINTS: f'a line that matches "{pattern}"',
        ProgramCheck.NEVER_PRINTS: f'no line that matches "{pattern}"',
        ProgramCheck.EXITS: f"an exit with {format_status(expectation.status)}",
        ProgramCheck.KEEPS_RUNNING: "no unexpected exit",
    }[expectation.check]
    return f"{what} on {names(expectation.hosts)} {_window(expectation)}"


def _window(expectation: ExpectProgram) -> str:
    return f"between {format_time(expectation.from_s)} and {format_time(expectation.until_s)}"


def _executions(history: History, program: str, host: str) -> list[Execution]:
    executions = history.programs.executions
    return [run for run in executions if (run.started.program, run.started.host) == (program, host)]


def _matches(expectation: ExpectProgram, runs: list[Execution], until_s: float) -> Iterator[ProgramOutput]:
    return find_output(runs, expectation.pattern, expectation.from_s, until_s)


def _quoted(line: ProgramOutput) -> str:
    return f'"{format_output(line.text)}" at {format_time(line.at_s)}'


def _exited(record: ProgramExited) -> str:
    if record.problem in {KILLED_BY_RESET, KILLED_WITH_PROCESS_1}:
        return f"{record.problem} at {format_time(record.at_s)}"
    return f"exited with {format_status(record.status)} at {format_time(record.at_s)}"


def _last_line(runs: list[Execution], until_s: float) -> str:
    lines = [line for run in runs for line in run.output if line.at_s <= until_s]
    return f"its last line was {_quoted(lines[-1])}" if lines else "it had printed nothing"


def _prints(_: History, expectation: ExpectProgram, runs: list[Execution]) -> _Result:
    if (line := next(_matches(expectation, runs, expectation.until_s), None)) is not None:
        return Status.PASSED, f"printed {_quoted(line)}"
    if (line := next(_matches(expectation, runs, math.inf), None)) is not None:
        return Status.FAILED, f"printed {_quoted(line)}, which is too late"
    return Status.FAILED, f"printed no such line; {_last_line(runs, expectation.until_s)}"


def _never_prints(history: History, expectation: ExpectProgram, runs: list[Execution]) -> _Result:
    # The lab reads the last output just after the end of the scenario.
    until_s = expectation.until_s if expectation.until_s < history.plan.duration_s else math.inf
    if (line := next(_matches(expectation, runs, until_s), None)) is not None:
        return Status.FAILED, f"printed {_quoted(line)}"
    active = [
        run
        for run in runs
        if run.started.at_s < expectation.until_s
        and (run.exited is None or run.exited.at_s > expectation.from_s)
    ]
    if not active:
        return Status.INCONCLUSIVE, f"did not run {_window(expectation)}"
    if any(run.exited is not None and run.exited.exceeded_limit for run in active):
        return Status.INCONCLUSIVE, "exceeded the output limit, so some of its output was not checked"
    for run in active:
        if (
            (exited := run.exited)
            and exited.at_s < until_s
            and _has_failed(history, exited, run.started.at_s)
        ):
            return Status.INCONCLUSIVE, f"{_exited(exited)}, so it did not run for the whole window"
    return Status.PASSED, "printed no such line"


def _has_failed(history: History, exited: ProgramExited, started_s: float) -> bool:
    """Return whether an exit is a failure that neither a step nor an ``exits`` expectation accounts for.

    Any status except 0 counts, because shells and language runtimes report a crash as an exit status.
    """
    expectation = _expectation_for(history, exited)
    if exited.status == 0 or (expectation is not None and expectation.status == exited.status):
        return False
    if exited.status in _ENDED_BY_STEP and not exited.problem:
        started_s = round(started_s, 3)  # a step can end a program whose start was planned for the same time
    for action in history.plan.actions:
        if action.target == exited.host and started_s <= action.at_s <= exited.at_s:
            control = action.program
            is_stopped = control and control.name == exited.program and control.ends_program
            if is_stopped or action.kind in _ENDING_ACTIONS:
                return False
    return True


def _exits(_: History, expectation: ExpectProgram, runs: list[Execution]) -> _Result:
    exits = [run.exited for run in runs if run.exited is not None and run.exited.at_s >= expectation.from_s]
    if not exits:
        return Status.FAILED, f"did not exit {_window(expectation)}"
    passes = exits[0].at_s <= expectation.until_s and exits[0].status == expectation.status
    return Status.PASSED if passes else Status.FAILED, _exited(exits[0])


def _keeps_running(history: History, _: ExpectProgram, runs: list[Execution]) -> _Result:
    for run in runs:
        exited = run.exited
        if exited is not None and exited.exceeded_limit:
            return Status.FAILED, f"{exited.problem} at {format_time(exited.at_s)} and was killed"
        if exited is not None and exited.problem and _expectation_for(history, exited) is None:
            return Status.FAILED, f"{_exited(exited)}; {_last_line([run], math.inf)}"
    return Status.PASSED, "did not exit unexpectedly"


def _expectation_for(history: History, exited: ProgramExited) -> ExpectProgram | None:
    """Return the ``exits`` expectation that evaluates an exit, or None if there is none."""
    for other in history.plan.expectations:
        if (
            isinstance(other, ExpectProgram)
            and (other.check, other.program) == (ProgramCheck.EXITS, exited.program)
            and exited.host in other.hosts
        ):
            exits = (run.exited for run in _executions(history, exited.program, exited.host))
            if next((record for record in exits if record and record.at_s >= other.from_s), None) is exited:
                return other
    return None


_EVALUATORS: dict[ProgramCheck, Callable[[History, ExpectProgram, list[Execution]], _Result]] = {
    ProgramCheck.PRINTS: _prints,
    ProgramCheck.NEVER_PRINTS: _never_prints,
    ProgramCheck.EXITS: _exits,
    ProgramCheck.KEEPS_RUNNING: _keeps_running,
}
