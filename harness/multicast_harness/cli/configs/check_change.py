"""``mcast check-change``: checks a change of configurations before it is rolled out."""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import count
from pathlib import Path

import click

from multicast_harness.cli.configs._change_report import Report
from multicast_harness.cli.shared.prediction_options import PredictionOptions, prediction_options
from multicast_harness.cli.shared.progress import ProgressLine
from multicast_harness.errors import ExitCode
from multicast_harness.ingest.input_files import InputFileError
from multicast_harness.workflows.rollout._gate import ChangeCheck
from multicast_harness.workflows.rollout._line_diff import Unverified
from multicast_harness.workflows.rollout._snapshot_files import read_snapshots
from multicast_harness.workflows.rollout.delivery_check import restarts

_ACCEPTED = re.compile(r"(?P<file>.+?)(?::(?P<first>\d{1,9})(?:-(?P<last>\d{1,9}))?)?", re.DOTALL)
_HELP = """Check whether a configuration change makes any host lose traffic within its VLAN.

OLD and NEW are single files, or folders that contain the files of all devices. Subfolders are also read.
Every changed line is either simulated, known to be irrelevant (such as descriptions, NTP, SNMP, AAA, logging
and banners), or listed as not evaluated. The simulation covers one hour in every changed VLAN, with and
without a restart of each switch. Brief loss while the change is applied is reported, but does not fail the
check.

\b
Examples:
  mcast check-change running/ planned/
  mcast check-change sw1.cfg sw1-new.cfg
  mcast check-change --vlan 44 running/ planned/
  mcast check-change --accept planned/sw1.cfg:14 running/ planned/

\b
Exit codes:
  0  passed: no host loses more traffic than before the change
  1  failed: a host loses more traffic than before the change
  7  unverified: a change may matter and was not evaluated
"""


@dataclass(frozen=True, slots=True)
class _Acceptance:
    """An ``--accept`` option: a file, with a range of lines or as a whole."""

    option: str
    files: tuple[Path, ...]
    lines: range | None

    def covers(self, item: Unverified) -> bool:
        return Path(item.file).absolute() in self.files and (self.lines is None or item.line in self.lines)


@click.command(name="check-change", help=_HELP)
@click.argument("old", type=click.Path(exists=True, path_type=Path))
@click.argument("new", type=click.Path(exists=True, path_type=Path))
@click.option("--vlan", type=click.IntRange(1, 4094), help="Check only this VLAN.")
@click.option(
    "--accept",
    metavar="FILE[:LINE[-LINE]]",
    multiple=True,
    help="Accept a change that you have reviewed, using its location in the report. Can be repeated.",
)
@click.option(
    "--strict", is_flag=True, help="Exit with code 7 if a result passes but depends on assumptions."
)
@click.option("--all", "show_all", is_flag=True, help="List all unverified lines and assumptions.")
@click.option("--json", "wants_json", is_flag=True, help="Print the result as JSON.")
@prediction_options
def command(
    old: Path,
    new: Path,
    vlan: int | None,
    predicting: PredictionOptions,
    accept: Sequence[str] = (),
    *,
    strict: bool = False,
    show_all: bool = False,
    wants_json: bool = False,
) -> ExitCode:
    """Compare both sets of files, simulate the differences and print the result."""
    acceptances = [_acceptance(option, old, new) for option in accept]
    try:
        before, after = read_snapshots(old, new)
    except InputFileError as error:
        raise click.BadParameter(str(error), param_hint="OLD NEW") from error
    check = ChangeCheck(before, after, vlan)
    if vlan is not None and not check.has_vlan(vlan):
        raise click.BadParameter(f"no switch configuration mentions VLAN {vlan}", param_hint="--vlan")
    total = sum(
        len(restarts(side)) for network in check.networks for side in (network.today, network.planned)
    )
    progress, done = ProgressLine(sys.stderr, total), count(1)
    try:
        with predicting.campaign() as campaign:
            result = check.run(campaign, lambda step: progress.set_progress(next(done), step))
    finally:
        progress.clear()
    accepted = {
        item: None for item in result.unverified if any(option.covers(item) for option in acceptances)
    }
    for option in acceptances:
        if not any(map(option.covers, accepted)):
            click.echo(f"warning: --accept {option.option} matches no unverified change", err=True)
    unverified = [item for item in result.unverified if item not in accepted]
    report = Report(result=result, unverified=unverified, accepted=list(accepted), is_strict=strict)
    click.echo(
        json.dumps(report.as_data(), indent=2) if wants_json else "\n".join(report.lines(show_all=show_all))
    )
    return report.exit_code


def _acceptance(option: str, old: Path, new: Path) -> _Acceptance:
    """Parse an ``--accept`` option.

    A file that does not exist as written is looked up in NEW. Without a line number, it also covers OLD.
    """
    match = _ACCEPTED.fullmatch(option)
    if match is None:
        raise click.BadParameter("the value is empty; write FILE or FILE:LINE", param_hint="--accept")
    file = Path(match["file"])
    folders = (Path(),) if file.exists() else (new,) if match["first"] else (old, new)
    lines = range(int(match["first"]), int(match["last"] or match["first"]) + 1) if match["first"] else None
    return _Acceptance(option, tuple((folder / file).absolute() for folder in folders), lines)
