"""``mcast diagnose``: find the cause of a fault, reproduce the fault, and suggest a fix."""

import gc
import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import click

from _mcast.cli.shared import common
from _mcast.cli.shared.bundled import InputPath
from _mcast.cli.shared.notices import REPLICA_LIMITS, note_missing_kernel, show_preliminary
from _mcast.cli.shared.progress import ProgressLine
from _mcast.cli.shared.value_types import Duration
from _mcast.errors import ExitCode
from _mcast.output import PAGE, check_output, check_output_folder, is_same_file, write_output
from _mcast.scenario.file_names import SUFFIX, SUFFIXES
from _mcast_site.api.diagnosing import DEFAULT_WITHIN_S, diagnose_case
from _mcast_site.case.presentation.text import case_lines
from _mcast_site.case.regression import SCENARIO, NoScenarioError
from _mcast_site.case.run import Case, CaseInterrupt
from ..shared.site_options import diagnosed_flow_option, site_options
from ..shared.write_fix_option import print_next_step, write_fix_folder, write_fix_option
from .read import file_lines, painter, report_unrecognised

_HELP = """Diagnose a cluster fault from the archives of mcast collect and the switch configurations.

The answer fits on one screen. It gives the impact, the cause and the action, the commands of the fix, the
main evidence, and the assumptions that can change the result. Its last line names what --all adds.

If the model verifies no fix, the hosts and switches are restored in a lab, and the cause is found by
experiment. This can take minutes, so a preliminary result appears on standard error first. Ctrl-C prints the
findings so far.

A BUNDLE is an archive of mcast collect, a sosreport, a pvereport, a folder, a tar or zip archive, a packet
capture, or any file that mcast read accepts. Use "-" to read standard input.

The exit code is 0 if no fault was found, 1 if a cause matches, and 4 if nothing was recognised. It is 7
(unverified) if no cause matches but some input is unexplained or unreadable. It is 5 instead of 0, 1 or 7 if
--write-fix or --write-scenario has nothing to write, even if the other output is written.

\b
Examples:
  mcast diagnose mcast-*.tar.gz switches/
  mcast diagnose mcast-*.tar.gz switches/ --html case.html
  mcast diagnose mcast-*.tar.gz switches/ --write-fix planned
  mcast diagnose site.zip --write-scenario tests/site.scenario.yaml
  mcast diagnose site.zip --json | jq -r '.causes[0].key'
"""


@click.command(name="diagnose", help=_HELP)
@click.argument("files", type=InputPath(readable=False), metavar="BUNDLE...", nargs=-1, required=True)
@diagnosed_flow_option(has_needs=True)
@site_options("platform", "network_tool", "vlan", "profile", "fencing", "ignore_needs", "image", "multicast")
@common.html_option()
@common.write_scenario_option(
    help="Write a scenario with the fault and the fix as variants, for a verified fix or a hypothesis."
)
@write_fix_option
@click.option(
    "--within",
    "within_s",
    type=Duration(),
    default=f"{DEFAULT_WITHIN_S:g}s",
    show_default=True,
    help="Processor time for the predictions and the search for a fix. The replay of a past incident "
    "may use 24 times as much. 0 skips the model.",
)
@click.option(
    "--lab-within",
    "lab_within_s",
    type=Duration(),
    show_default="15m, or 20m without virtual time",
    help="Time for the experiments on a replica. The report then contains the findings so far.",
)
@click.option("--no-lab", is_flag=True, help="Do not restore the site in a replica.")
@common.json_option()
@common.all_option(help="Show all causes, evidence, commands, events, assumptions and facts.")
@common.quiet_option()
def command(  # noqa: PLR0913  one parameter per option
    *,
    files: tuple[str, ...],
    html: Path | None,
    scenario: Path | None,
    within_s: float,
    wants_json: bool,
    show_all: bool,
    no_lab: bool = False,
    lab_within_s: float | None = None,
    fix_folder: Path | None = None,
    **site: Any,
) -> ExitCode:
    """Diagnose the inputs, print the diagnosis, and write the requested files."""
    inputs = [Path(name) for name in files]
    _check_outputs(html, scenario, inputs)
    if fix_folder is not None:
        check_output_folder(fix_folder, inputs=inputs, option="--write-fix")
    gc.enable()  # parsing and simulation need the garbage collector
    progress = ProgressLine()

    def on_preliminary(predicted: Case) -> None:
        progress.clear()
        summary = predicted.report.summary
        show_preliminary(
            (f"Impact: {summary.impact}", f"Cause:  {summary.cause}", f"Action: {summary.action}")
        )
        note_missing_kernel(REPLICA_LIMITS)
        progress.set_activity("starting a lab")

    try:
        with progress:
            case = diagnose_case(
                files,
                within_s=within_s,
                lab=not no_lab,
                lab_within_s=lab_within_s,
                **site,
                on_progress=progress.set_activity,
                on_preliminary=on_preliminary,
            )
    except CaseInterrupt as interrupt:
        _print(interrupt.case, wants_json=wants_json, show_all=show_all)
        raise
    is_missing = False
    if fix_folder is None:
        _print(case, wants_json=wants_json, show_all=show_all)
    else:
        is_missing = not _print_and_write_fix(case, fix_folder, wants_json=wants_json, show_all=show_all)
    report_unrecognised(case.exit_code)
    if html is not None and case.exit_code is not ExitCode.BAD_INPUT:
        write_output(html, case.as_html(), PAGE, inputs=inputs, option="--html")
        click.echo(f"wrote {html}", err=True)
    is_missing |= scenario is not None and not _write_scenario(case, scenario, inputs)
    return ExitCode.NOTHING if is_missing and case.exit_code is not ExitCode.BAD_INPUT else case.exit_code


def _print(case: Case, *, wants_json: bool, show_all: bool) -> None:
    if wants_json:
        click.echo(json.dumps(case.as_data(), indent=2))
        return
    click.echo("\n".join(case_lines(case.report, painter(), wants_all=show_all)))
    if show_all:
        click.echo("\n".join(("", *file_lines(case.reading, wants_all=True))))


def _print_and_write_fix(case: Case, folder: Path, *, wants_json: bool, show_all: bool) -> bool:
    """Print the diagnosis, even if the fix cannot be written. Return whether the fix was written."""
    if not wants_json:
        requested = replace(case, report=replace(case.report, is_fix_requested=True))
        _print(requested, wants_json=False, show_all=show_all)
    written = None
    try:
        written = write_fix_folder(case.change, folder)
    finally:
        if wants_json:
            data = case.as_data() | {"written_fix": None if written is None else written.as_data()}
            click.echo(json.dumps(data, indent=2))
    if written is not None and not wants_json:
        print_next_step(written)
    return written is not None


def _check_outputs(html: Path | None, scenario: Path | None, inputs: list[Path]) -> None:
    if html is not None:
        check_output(html, PAGE, inputs=inputs, option="--html")
    if scenario is None:
        return
    if not scenario.name.endswith(SUFFIXES):
        message = f"pytest collects only files whose names end in {SUFFIX}; use a name such as case{SUFFIX}"
        raise click.BadParameter(message, param_hint="--write-scenario")
    if html is not None and (html.absolute() == scenario.absolute() or is_same_file(html, scenario)):
        raise click.BadParameter(
            "--html names the same file; choose another name", param_hint="--write-scenario"
        )
    check_output(scenario, SCENARIO, inputs=inputs, option="--write-scenario")


def _scenario_text(case: Case) -> str:
    warnings: list[str] = []
    try:
        with ProgressLine() as progress:
            return case.as_scenario(on_progress=progress.set_activity, on_warning=warnings.append)
    finally:
        for warning in warnings:
            click.echo(f"warning: {warning}", err=True)


def _write_scenario(case: Case, path: Path, inputs: list[Path]) -> bool:
    """Write the regression scenario. Return False, after printing the reason, if the case has none."""
    try:
        text = _scenario_text(case)
    except NoScenarioError as error:
        common.report_unwritten(path, "scenario", error)
        return False
    write_output(path, text, SCENARIO, inputs=inputs, option="--write-scenario")
    click.echo(f"wrote {path}", err=True)
    return True
