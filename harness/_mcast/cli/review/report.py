"""``mcast report``: render run folders as one HTML file."""

import os
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import click

from _mcast.engine.runner.attempts import is_superseded
from _mcast.engine.runner.folder import RECORDS
from _mcast.errors import ExitCode, ScenarioError
from _mcast.output import PAGE, check_output, without_earlier_report, write_output
from _mcast.reporting.html.grid import result_of
from _mcast.reporting.html.masking import Mask
from _mcast.reporting.html.report import Run, customer_report, report
from _mcast.reporting.results import load_test_result
from _mcast.review.stored_runs import folders, load
from _mcast.site_tools import advice_for, declared_advice
from ..shared import common
from ..shared.inputs import beside, run_inputs
from ..shared.progress import ProgressLine
from ..shared.reports import ReportPath, discard_earlier_reports
lazy from . import merge

_MERGE = "merge"
_MAX_IN_MEMORY = 2
"""The maximum number of runs whose records are kept in memory for an HTML report.

A report with more runs shows only a grid of results, which does not need the records.
"""

_EXAMPLES = """Write a report of one or more runs as a single HTML file that opens in any browser, even
offline.

RUN is a run folder, or a folder that contains run folders, such as .harness. A single run is shown as a
timeline. A fault and its fix are shown side by side. Larger sets of runs are shown as a grid of scenarios by
backend, starting with the runs that did not pass. A retried run is shown once, with its last attempt.

\b
Examples:
  mcast report .harness/lost-as-shipped-netns-1
  mcast report .harness/lost-as-shipped-netns-1 .harness/lost-querier-on-netns-1 -o before-and-after.html
  mcast report .harness -o all.html
  mcast report .harness/lost-as-shipped-netns-1 --reader customer --mask -o for-you.html
  mcast report merge runs/                      merge sharded runs; see mcast report merge --help
"""


class _Report(click.Command):
    """The ``mcast report`` command, which runs ``mcast report merge`` if its first argument is "merge".

    The word "merge" is treated as a path instead if a folder of that name contains runs and none of the other
    folders contains the results file of a shard.
    """

    def make_context(
        self, info_name: str | None, args: list[str], parent: click.Context | None = None, **extra: Any
    ) -> click.Context:
        if args[:1] != [_MERGE]:
            return super().make_context(info_name, args, parent, **extra)
        if any(folders(Path(_MERGE))) and not merge.has_records(map(Path, args[1:])):
            return super().make_context(info_name, args, parent, **extra)
        if parent is not None:
            discard_earlier_reports(parent, merge.command, args[1:])
        return merge.command.make_context(f"{info_name} {_MERGE}", args[1:], parent, **extra)


@click.command(name="report", cls=_Report, help=_EXAMPLES)
@click.argument(
    "runs",
    metavar="RUN...",
    nargs=-1,
    required=True,
    type=click.Path(exists=True, file_okay=False, path_type=Path),
)
@common.output_option(
    type=ReportPath(PAGE), help="File to write. Defaults to report.html in the folder that contains the runs."
)
@click.option(
    "--reader",
    "--for",
    "reader",
    type=click.Choice(("engineer", "customer")),
    default="engineer",
    show_default=True,
    help="Intended reader. A customer report describes the fault, the fix, and the impact until then.",
)
@click.option(
    "--mask", "wants_mask", is_flag=True, help="Replace names, addresses and free text with placeholders."
)
@common.quiet_option()
def command(runs: tuple[Path, ...], output: Path | None, reader: str, wants_mask: bool) -> ExitCode:
    """Write an HTML report for the given run folders."""
    file = output or beside(runs, "report.html")
    click.get_current_context().with_resource(without_earlier_report(file, PAGE))
    check_output(file, PAGE, inputs=(path for run in runs for path in run_inputs(run)), option="-o")
    mask = Mask() if wants_mask else None
    found = tuple(_loaded(runs, mask))
    if not found:
        raise click.UsageError(f"no run folders were found in {', '.join(map(str, runs))}")
    page = _for_customer(found, mask) if reader == "customer" else report(found, mask, declared_advice)
    write_output(file, page, PAGE, option="-o")
    click.echo(file)
    return ExitCode.PASSED


def _for_customer(found: tuple[Run, ...], mask: Mask | None) -> str:
    page = customer_report(found, advice_for, mask)
    if page is None:
        raise click.UsageError(
            f"cannot create a customer report from these {len(found)} runs; specify a single run, "
            "or a fault and its fix"
        )
    return page


def _current_folders(runs: tuple[Path, ...]) -> Iterator[Path]:
    """Yield the run folders to report. A superseded attempt is included only if the user named its folder."""
    for run in runs:
        for entry in run.iterdir():
            if entry.is_dir() and not os.access(entry, os.R_OK):
                click.echo(f"skipping {entry}: only its owner can read it", err=True)
        for folder in folders(run):
            if folder in runs or not is_superseded(folder):
                yield folder
            else:
                click.echo(f"skipping {folder}: a later attempt supersedes it", err=True)


def _loaded(runs: tuple[Path, ...], mask: Mask | None) -> Iterator[Run]:
    """Load the runs from their folders. An unreadable folder is reported on stderr and skipped."""
    run_folders = tuple(dict.fromkeys(_current_folders(runs)))
    line = ProgressLine(total=len(run_folders))
    for number, folder in enumerate(run_folders):
        line.set_progress(number, folder.name)
        try:
            run = _load_run(folder)
        except ScenarioError as error:
            line.clear()
            click.echo(f"skipping unreadable run: {error}", err=True)
            continue
        if mask is not None and run.finished is not None:
            mask.learn(run.finished.outcome.plan)
        yield run if len(run_folders) <= _MAX_IN_MEMORY else replace(run, finished=None)
    line.clear()


def _load_run(folder: Path) -> Run:
    """Load the run of a scenario or a test. A test that was skipped, for example, has only a result."""
    test = load_test_result(folder)
    if test is not None and not (folder / RECORDS).exists():
        return Run(result=test, folder=None)
    found = load(folder)
    return Run(result=test or result_of(found.outcome), folder=folder, finished=found)
