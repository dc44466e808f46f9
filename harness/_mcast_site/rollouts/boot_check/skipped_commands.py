"""Report the commands that a change affects, and that the booted hosts have not run.

An unknown program, even ``cp``, must run unless it only supplies a value in ``$(...)``. An assignment must
run if such a command uses its variable. A changed unit counts as skipped if its ``ExecCondition`` or a new
condition fails in the lab.
"""

from collections.abc import Iterator

from _mcast.assumptions import AssumptionCode
from _mcast.text import abbreviate
from _mcast_site.changes.change_check.hosts.boot_result import BootStage
from _mcast_site.changes.change_check.line_diff import Unverified
from _mcast_site.replica.plans import SOURCE
from . import scripts
from .command_trace import TracedFile
from .measurement import BootMeasurement

SAME_CONDITIONS = AssumptionCode.HOST_SETTING.assumption(
    file=SOURCE,
    reason="the conditions and variables in scripts, hooks, udev rules and the programs that they call are "
    "assumed to have the same values on the real hosts",
)
_MAX_NAMED = 3
_REMEDY = "try the change on a spare host"


def skipped_command_doubts(measurement: BootMeasurement, doubted: set[str]) -> Iterator[Unverified]:
    """Yield one doubt for each file with untested commands, if it depends on a ``doubted`` file."""
    listings: set[str] = set()
    for host in measurement.scenario.disks:
        listings |= measurement.listing(host, BootStage.REBOOTED)
    for traced in _used_files(measurement, doubted):
        skipped = [each for each in traced.commands if scripts.RAN + traced.mark_of(each) not in listings]
        if lines := sorted({command.lines.start for command in skipped}):
            line, reason = lines[0], _describe(traced, lines)
        elif line := traced.opaque_line:
            reason = f"the lab cannot trace all commands of {traced.path}, and may have skipped some of them"
        else:
            continue
        code = AssumptionCode.SKIPPED_COMMAND
        yield Unverified(file=traced.file.name, line=line, reason=reason, code=code, remedy=_REMEDY)


def _used_files(measurement: BootMeasurement, doubted: set[str]) -> Iterator[TracedFile]:
    """Yield the traced files on which the verdict depends. An unused file has a doubt already."""
    for host, trace in measurement.scenario.traces.items():
        unused = measurement.unused(host)
        for traced in trace.files:
            if traced.path not in unused and not traced.causes.isdisjoint(doubted):
                yield traced


def _describe(traced: TracedFile, lines: list[int]) -> str:
    place = f"{'lines' if lines[1:] else 'line'} {abbreviate(lines, _MAX_NAMED)} of {traced.path}"
    commands = "removed commands" if traced.is_removal else "commands"
    return f"every booted host has skipped {commands} in {place}, so their effect is not tested"
