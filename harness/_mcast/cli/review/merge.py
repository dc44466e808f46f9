"""``mcast report merge``: combine the results of shards into one report, JUnit file and exit code."""

import json
import os
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import click

from _mcast.errors import ExitCode
from _mcast.output import JUNIT, PAGE, check_output, is_same_file, without_earlier_report, write_output
from _mcast.reporting.html.report import Run, report
from _mcast.reporting.results import Result
from _mcast.reporting.text.assumptions import overview
from _mcast.testing.sharding import durations
from _mcast.testing.sharding.junit import junit
from _mcast.testing.sharding.merge import MergedResults, merge
from _mcast.testing.sharding.record import NAME, RunResult, files
from _mcast.testing.sharding.search import Search, search
from _mcast.text import abbreviate, count
from ..shared import common
from ..shared.inputs import beside, run_inputs
from ..shared.reports import ReportPath
from ..shared.results import format_counts, most_severe

_HELP = """Merge the results of jobs that ran with --shard into one HTML report and one JUnit file.

DIR is a job's folder (mcast run --folder, pytest --harness-folder), or a folder that contains several job
folders. The exit code is the same as for a single run of all scenarios. It is 2 if a scenario has no result,
4 if a record is damaged or missing, and 7 if a test was skipped. With --allow-skips, it is 5 if every test
was skipped.

If a job was retried, only its last attempt counts. A run with a different seed, speed, backend, kernel or
scenario file is not a retry, so both results count.

To report on a folder of runs that is itself named merge, write its path as ./merge.

\b
Examples:
  mcast report merge runs/
  mcast report merge runs/ -o all.html --junit all.xml --durations durations.json
"""


@click.command(name="merge", help=_HELP)
@click.argument(
    "folders",
    metavar="DIR...",
    nargs=-1,
    required=True,
    type=click.Path(exists=True, file_okay=False, path_type=Path),
)
@common.output_option(type=ReportPath(PAGE), help="HTML report to write. Defaults to report.html in DIR.")
@common.junit_option("xml", help="JUnit file to write. Defaults to junit.xml in DIR.")
@click.option(
    "--durations",
    "durations_file",
    type=click.Path(dir_okay=False, path_type=Path),
    metavar="FILE",
    help="Record the duration of each run in this file, for use with --durations in later sharded runs.",
)
@click.option("--allow-skips", is_flag=True, help="Do not exit with code 7 because a test was skipped.")
@common.strict_option(help="Exit with code 7 if a scenario depends on assumptions.")
@common.all_option()
@common.json_option(help="Print the merged results as one JSON object.")
def command(
    folders: tuple[Path, ...],
    output: Path | None,
    xml: Path | None,
    durations_file: Path | None,
    allow_skips: bool = False,
    strict: bool = False,
    show_all: bool = False,
    wants_json: bool = False,
) -> ExitCode:
    """Merge the shard results in the given folders."""
    page, xml = output or beside(folders, "report.html"), xml or beside(folders, "junit.xml")
    for file, kind in ((page, PAGE), (xml, JUNIT)):
        click.get_current_context().with_resource(without_earlier_report(file, kind))
    found = search(folders)
    _check_outputs(
        page, xml, durations_file, [*found.files, *(p for top in folders for p in run_inputs(top))]
    )
    if not found.files and found.unusable.keys() <= set(folders):
        raise click.UsageError(
            f"no shard record ({NAME}) was found in {', '.join(map(str, folders))}; "
            "to report on runs without --shard, use: mcast report RUN..."
        )
    merged = merge(found.records)
    if not allow_skips:
        merged = replace(merged, made=tuple(map(_reject_skip, merged.made)))
    if strict:
        merged = replace(merged, made=tuple(map(_apply_strict, merged.made)))
    merged = replace(
        merged,
        problems=(*found.unusable.values(), *merged.problems),
        warnings=(*merged.warnings, *_unsharded(found)),
    )
    runs = [*_errors(found.unusable), *merged.ran]
    write_output(page, report(list(map(_for_page, runs))), PAGE, option="-o")
    write_output(xml, junit(runs), JUNIT, option="--junit")
    code = most_severe(merged.exit_codes)
    if wants_json:
        click.echo(json.dumps(_as_data(merged, code) | {"report": str(page), "junit": str(xml)}, indent=2))
    else:
        _print_results(merged, show_all=show_all)
    _print_summary(merged, len(found.unusable))
    if not wants_json:
        click.echo(f"{page}\n{xml}")
    if durations_file is not None:
        problem = _store_durations(merged, durations_file)
        click.echo(problem or durations_file, err=bool(problem) or wants_json)
    return code


def has_records(folders: Iterable[Path]) -> bool:
    """Return whether any of the given folders contains the results file of a shard."""
    return any(True for folder in folders for _ in files(folder))


def _check_outputs(page: Path, xml: Path, durations_file: Path | None, inputs: Sequence[Path]) -> None:
    """Reject output files that would overwrite an input file or another output file.

    The check runs before any file is written.
    """
    options = {"-o": page, "--junit": xml} | ({"--durations": durations_file} if durations_file else {})
    used: dict[str, str] = {}
    for option, file in options.items():
        first = used.setdefault(os.path.realpath(file), option)
        if first != option and (file.is_file() or not file.exists()):
            raise click.UsageError(
                f"{first} and {option} both point to {file}; use a separate file for each option"
            )
    check_output(page, PAGE, inputs=inputs, option="-o")
    check_output(xml, JUNIT, inputs=inputs, option="--junit")
    if durations_file is not None and any(is_same_file(durations_file, file) for file in inputs):
        raise click.UsageError(
            f"--durations: {durations_file} is an input of this command; choose another file"
        )


def _reject_skip(run: RunResult) -> RunResult:
    """Return a run's result with the exit code of an unverified run if it was skipped."""
    if run.exit_code is not ExitCode.PASSED or run.state != "skipped":
        return run
    reason = f"{run.result.reason} (to accept skipped tests, use --allow-skips)"
    return replace(run, exit_code=ExitCode.UNVERIFIED, result=replace(run.result, reason=reason))


def _apply_strict(run: RunResult) -> RunResult:
    """Return a run's result with its state and exit code adjusted for the ``--strict`` option."""
    if run.state == "passed" and run.result.assumptions:
        result = replace(
            run.result, state="unverified", reason="the scenario passed but depends on assumptions"
        )
        return replace(run, exit_code=ExitCode.UNVERIFIED, result=result)
    return run


def _unsharded(found: Search) -> list[str]:
    if not found.unsharded:
        return []
    return [f"runs without --shard are not included: {abbreviate(found.unsharded, 1)}"]


def _errors(unusable: Mapping[Path, str]) -> list[RunResult]:
    """Return an error result for each shard results file that could not be used.

    This prevents the HTML and JUnit reports from showing only passing runs.
    """
    return [
        RunResult(
            name=f"{path.as_posix()}::record",
            exit_code=ExitCode.BAD_INPUT,
            real_s=0.0,
            result=Result(
                name=str(path), title="Shard record", backend="merge", state="error", reason=message
            ),
        )
        for path, message in unusable.items()
    ]


def _for_page(run: RunResult) -> Run:
    """Convert a run's result to an entry of the HTML report.

    A report that contains only one or two runs re-evaluates their run folders. A run folder does not record
    pytest skips, backend comparisons or pytest errors. The folder is therefore included only if the
    scenario's expectations alone determined the result.
    """
    result = replace(run.result, name=run.result.name + run.suffix)
    is_decided = result.state == "passed" or (result.state == "failed" and bool(result.findings))
    return Run(result=result, folder=run.folder if is_decided or result.is_test else None)


def _print_results(merged: MergedResults, *, show_all: bool) -> None:
    """Print one line for each run that did not pass, and a summary of their assumptions."""
    for run in merged.made:
        if run.state != "passed":
            click.echo(f"{run.name}{run.suffix}  {run.state.upper()}: {run.result.reason}")
    listed = [run for run in merged.made if show_all or run.state != "passed"]
    for line in overview(
        {run.name + run.suffix: run.result.assumptions for run in listed}, show_all=show_all
    ):
        click.echo(line)


def _print_summary(merged: MergedResults, unusable: int) -> None:
    """Print the problems and warnings from merging the shards, and the run counts, on stderr."""
    for line in (*merged.problems, *(f"warning: {warning}" for warning in merged.warnings)):
        click.echo(line, err=True)
    not_run = {"skipped", "xfailed", "missing"}
    by_state = Counter(run.state for run in merged.ran if run.result.state in not_run)
    counts = [
        format_counts(run.exit_code for run in merged.ran if run.result.state not in not_run),
        *(f"{number} {state}" for state, number in sorted(by_state.items())),
        count(unusable, "unusable record") if unusable else "",
    ]
    click.echo(", ".join(filter(None, counts)), err=True)


def _as_data(merged: MergedResults, code: ExitCode) -> dict[str, Any]:
    runs = [
        {
            "name": run.name,
            "settings": list(run.settings),
            "status": run.state,
            "exit_code": int(run.exit_code),
            "reason": run.result.reason,
            "accepted": list(run.result.accepted),
            "assumptions": [assumption.as_data() for assumption in run.result.assumptions],
            "real_s": run.real_s,
            "folder": str(run.folder) if run.folder else None,
        }
        for run in merged.ran
    ]
    return {"exit_code": int(code), "runs": runs, "problems": merged.problems, "warnings": merged.warnings}


def _store_durations(merged: MergedResults, file: Path) -> str:
    """Store the durations of the runs that completed. Return an error message, or an empty string."""
    completed = {"passed", "failed", "inconclusive", "unverified"}
    return durations.store(file, {run.name: run.real_s for run in merged.ran if run.state in completed})
