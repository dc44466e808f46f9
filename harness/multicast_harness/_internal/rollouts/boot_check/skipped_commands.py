"""Report the commands that a change affects, and that the booted hosts have not run."""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness._internal.assumptions import AssumptionCode
from multicast_harness._internal.changes.change_check.hosts.boot_result import BootStage
from multicast_harness._internal.changes.change_check.line_diff import Unverified
from multicast_harness._internal.replica.site_replica import SOURCE
from multicast_harness._internal.text import abbreviate
from . import scripts
from .command_trace import TracedFile
from .measurement import BootMeasurement

SAME_CONDITIONS = AssumptionCode.HOST_SETTING.assumption(
    file=SOURCE,
    reason="the conditions and variables in scripts, hooks and udev rules are assumed to have the same "
    "values on the real hosts",
)
_MAX_NAMED = 3
_REMEDY = "correct the condition that skips the command, or try the change on a spare host"
_UNTRACED = "the lab cannot trace the commands in this file, so it may have skipped some of them"
_UNTRACED_REMEDY = "try the change on a spare host"


def skipped_command_doubts(measurement: BootMeasurement, doubted: set[str]) -> Iterator[Unverified]:
    """Yield one doubt for each file with untested commands, if it depends on a ``doubted`` file."""
    listings: set[str] = set()
    for host in measurement.scenario.disks:
        listings |= measurement.listing(host, BootStage.REBOOTED)
    code = AssumptionCode.SKIPPED_COMMAND
    for traced in _used_files(measurement, doubted):
        skipped = [each for each in traced.commands if scripts.RAN + traced.mark_of(each) not in listings]
        lines = sorted({command.lines.start for command in skipped})
        if lines:
            reason = _describe(lines, is_removal=traced.is_removal)
            yield Unverified(file=traced.file.name, line=lines[0], reason=reason, code=code, remedy=_REMEDY)
        elif not traced.is_complete:
            yield Unverified(file=traced.file.name, reason=_UNTRACED, code=code, remedy=_UNTRACED_REMEDY)


def _used_files(measurement: BootMeasurement, doubted: set[str]) -> Iterator[TracedFile]:
    """Yield the traced files on which the verdict depends. An unused file has a doubt already."""
    for host, trace in measurement.scenario.traces.items():
        unused = measurement.unused(host)
        for traced in trace.files:
            if traced.path not in unused and not traced.causes.isdisjoint(doubted):
                yield traced


def _describe(lines: list[int], *, is_removal: bool) -> str:
    others = [str(line) for line in lines[1:]]
    subject = "a command that the change removes from this line" if is_removal else "a command in this line"
    reason = f"no booted host has run {subject}, so its effect is not tested"
    if others:
        reason += (
            f"; the same applies to {'lines' if others[1:] else 'line'} {abbreviate(others, _MAX_NAMED)}"
        )
    return reason
