"""``mcast check-change``: check a configuration change before it is rolled out."""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

import click

from multicast_harness._output import Kind, check_output, write_output
from multicast_harness.cli.shared.prediction_options import PredictionOptions, prediction_options
from multicast_harness.cli.shared.progress import ProgressLine
from multicast_harness.engine.runner.events import PhaseEntered
from multicast_harness.errors import ExitCode

if TYPE_CHECKING:
    from multicast_harness.cli.configs._change_report import Report
    from multicast_harness.workflows.rollout._line_diff import Unverified

_FILE = click.Path(dir_okay=False, path_type=Path)
_ACCEPTED = re.compile(r"(?P<file>.+?)(?::(?P<first>\d{1,9})(?:-(?P<last>\d{1,9}))?)?", re.DOTALL)
_HELP = """Check whether a configuration change makes any host lose traffic within its VLAN.

OLD and NEW are single files, or folders that contain the files of all devices. Subfolders are also read.
Every changed line is either simulated, known to be irrelevant (such as descriptions, NTP, SNMP, AAA, logging
and banners), or listed as not evaluated. The simulation covers one hour in every affected VLAN, with and
without switch restarts, and uses the cluster's own transport, group, port and packet size. A failure names
the responsible lines. Brief loss while the change is applied is reported, but does not fail the check.

\b
Examples:
  mcast check-change running/ planned/
  mcast check-change sw1.cfg sw1-new.cfg
  mcast check-change --vlan 44 running/ planned/
  mcast check-change --markdown comment.md --junit report.xml running/ planned/
  mcast check-change --accept planned/sw1.cfg:14 running/ planned/

\b
Exit codes:
  0  passed: no host loses more traffic than before the change
  1  failed: a host loses more traffic than before the change
  7  unverified: a change may matter and was not evaluated
"""


@dataclass(frozen=True, slots=True)
class _Acceptance:
    """A parsed ``--accept`` option, which names either a whole file or a range of lines in a file."""

    option: str
    files: tuple[Path, ...]
    lines: range | None

    def covers(self, item: Unverified) -> bool:
        return Path(item.file).absolute() in self.files and (self.lines is None or item.line in self.lines)


@dataclass(frozen=True, slots=True)
class _Output:
    """A requested report file, with its format and the command-line option that specifies its path."""

    option: str
    path: Path
    kind: Kind
    format: Callable[[Report], str]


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
@click.option("--markdown", type=_FILE, help="Write the result as Markdown for a pull request.")
@click.option("--junit", type=_FILE, help="Write the result as a JUnit file.")
@click.option("--html", type=_FILE, help="Write the result as an HTML page.")
@prediction_options
def command(  # noqa: PLR0913  one parameter for each option
    old: Path,
    new: Path,
    vlan: int | None,
    predicting: PredictionOptions,
    accept: Sequence[str] = (),
    *,
    strict: bool = False,
    show_all: bool = False,
    wants_json: bool = False,
    markdown: Path | None = None,
    junit: Path | None = None,
    html: Path | None = None,
) -> ExitCode:
    """Compare the old and new configuration files, simulate the differences and print the result."""
    acceptances = [_acceptance(option, old, new) for option in accept]
    click.echo("check-change: reading the configurations", err=True)
    # These imports take most of a second, so they come after the first progress message.
    from multicast_harness.cli.configs._change_report import Report  # noqa: PLC0415
    from multicast_harness.ingest.input_files import InputFileError  # noqa: PLC0415
    from multicast_harness.workflows.rollout._gate import ChangeCheck  # noqa: PLC0415
    from multicast_harness.workflows.rollout._snapshot_files import read_snapshots  # noqa: PLC0415

    outputs = _outputs(markdown, junit, html)
    progress = ProgressLine(sys.stderr, 1)

    def announce(step: str) -> None:
        progress.listen(PhaseEntered(key="check-change", phase=step, real_s=0.0))

    try:
        before, after = read_snapshots(old, new, lambda name: announce(f"reading {name}"))
        inputs = [file.path for file in (*before, *after)]
        for output in outputs:
            check_output(output.path, output.kind, inputs=inputs, option=output.option)
        check = ChangeCheck(before, after, vlan)
        if vlan is not None and not check.has_vlan(vlan):
            raise click.BadParameter(f"no switch configuration mentions VLAN {vlan}", param_hint="--vlan")
        announce("finding the affected VLANs")
        total = len(check.networks)
        with predicting.campaign() as campaign:
            result = check.run(
                campaign,
                lambda done, step: announce(f"network {done + 1} of {total}, {step}"),
            )
    except InputFileError as error:
        raise click.BadParameter(str(error), param_hint="OLD NEW") from error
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
    for output in outputs:
        write_output(output.path, output.format(report), output.kind, option=output.option)
    return report.exit_code


def _outputs(markdown: Path | None, junit: Path | None, html: Path | None) -> list[_Output]:
    """Return the report files that the user requested with ``--markdown``, ``--junit`` and ``--html``."""
    if not (markdown or junit or html):
        return []
    from multicast_harness.cli.configs import _change_formats as formats  # noqa: PLC0415  slow to import

    choices = (
        ("--markdown", markdown, formats.MARKDOWN, formats.format_markdown),
        ("--junit", junit, formats.JUNIT, formats.format_junit),
        ("--html", html, formats.HTML, formats.format_html),
    )
    outputs = [_Output(option, path, kind, write) for option, path, kind, write in choices if path]
    if len({output.path.resolve() for output in outputs}) < len(outputs):
        raise click.UsageError("two reports have the same file name; give each report its own file")
    return outputs


def _acceptance(option: str, old: Path, new: Path) -> _Acceptance:
    """Parse an ``--accept`` option.

    If the given path does not exist, it is looked up in the NEW folder. An option without a line number also
    covers the file in the OLD folder.
    """
    match = _ACCEPTED.fullmatch(option)
    if match is None:
        raise click.BadParameter("the value is empty; write FILE or FILE:LINE", param_hint="--accept")
    file = Path(match["file"])
    folders = (Path(),) if file.exists() else (new,) if match["first"] else (old, new)
    lines = range(int(match["first"]), int(match["last"] or match["first"]) + 1) if match["first"] else None
    return _Acceptance(option, tuple((folder / file).absolute() for folder in folders), lines)
