"""``mcast rehearse``: perform a rollout in a replica of the site, and print its runbook."""

import json
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import click

from _mcast.cli.shared import common
from _mcast.cli.shared.bundled import InputPath
from _mcast.cli.shared.progress import ProgressLine, announce
from _mcast.cli.shared.value_types import Duration
from _mcast.errors import ExitCode, HarnessError
from _mcast.output import JUNIT, MARKDOWN, PAGE, check_output_folder
from _mcast.scenario.file_names import SUFFIXES
from _mcast.terminal import terminal_width
lazy from _mcast.cli.shared import notices
lazy from _mcast.scenario.file_names import SUFFIX
lazy from _mcast_site.api.rehearsing import rehearse
lazy from _mcast_site.rollouts.rehearsal.page import format_page
lazy from _mcast_site.rollouts.rehearsal.result import SCENARIO, Rehearsal
from ..shared.site_options import site_options
from .change_options import (
    ReportFile,
    change_options,
    check_reports,
    usage_errors,
    warn_of_unused_acceptances,
)
lazy from . import change_formats as formats

_HELP = """Rehearse a rollout in a replica of the site, and find an order in which the cluster stays healthy.

OLD and NEW are folders or archives with corosync.conf and the files of the nodes and switches. The command
splits their difference into steps, searches for a safe order, and performs it with the installed corosync
under load and with fencing armed. It prints the verdict and the steps. If the order is safe, there is a
runbook with the commands, the expected interruption, a check and the rollback for each step: --all prints it,
and --html, --markdown and --write-steps save it. The command never contacts a real device.

The model's prediction appears first, on standard error. If the lab is unavailable, fails or is interrupted,
the report contains that prediction.

To rehearse your own order, or maintenance that changes no file, give the steps:

\b
  apply DEVICE...           apply SWITCH for HOST       apply corosync.conf
  reload corosync           restart|stop|start corosync on NODE...|all
  stop|start ha             restart DEVICE [for 90s]    wait 30s

\b
Examples:
  mcast rehearse running/ planned/
  mcast rehearse running/ planned/ --write-steps rollout/
  mcast rehearse running/ --commands ticket.txt
  mcast rehearse running/ planned/ --steps-file steps.txt --each-rollback
  mcast rehearse running/ --step "restart sw1" --step "restart sw2"
  mcast rehearse running/ planned/ --html runbook.html --write-scenario rollout.scenario.yaml
  mcast rehearse running/ planned/ --markdown comment.md --junit report.xml

\b
Exit codes:
  0  passed: quorum holds, no node is fenced, and the end state meets all needs
  1  failed: your order is not safe, no safe order was found, or the end state is faulty
  6  the report is only a prediction, because this host cannot run the replica
  7  unverified: a step or a change could not be applied in the replica,
     or --no-lab is set, or --strict is set and an assumption remains
"""


@click.command(name="rehearse", help=_HELP)
@click.argument("old", type=InputPath(exists=True, path_type=Path))
@click.argument("new", type=InputPath(exists=True, path_type=Path), required=False)
@click.option(
    "--commands",
    metavar="[DEVICE=]FILE",
    multiple=True,
    help="Rehearse the switch commands in FILE in their order, instead of reading NEW. Can be repeated.",
)
@click.option(
    "--steps-file",
    "--steps",
    "steps",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="Rehearse the steps in this file, one per line, instead of searching for an order.",
)
@click.option("--step", metavar="STEP", multiple=True, help="Rehearse this step. Can be repeated.")
@click.option(
    "--each-rollback",
    "--rollback",
    "rollback",
    is_flag=True,
    help="Also rehearse the rollback of each step.",
)
@change_options
@site_options("image")
@click.option(
    "--allow-programs",
    is_flag=True,
    help="Run the hosts' files for --boot, or the image of a written fix, with your permissions.",
)
@click.option(
    "--no-lab", is_flag=True, help="Only predict the steps with the model. This never exits with 0."
)
@click.option(
    "--lab-within",
    "lab_within_s",
    type=Duration(),
    show_default="30m",
    help="Time for all runs of the replica.",
)
@click.option(
    "--write-steps",
    "steps_folder",
    type=common.OUTPUT_FOLDER,
    metavar="DIR",
    help="Write the commands and files of a safe procedure, with a subfolder for each step.",
)
@common.write_scenario_option(
    help="Save the rehearsal, or the test of --boot, as a scenario, which pytest can run."
)
def command(
    *,
    no_lab: bool,
    show_all: bool,
    wants_json: bool,
    markdown: Path | None,
    junit: Path | None,
    html: Path | None,
    scenario: Path | None,
    steps_folder: Path | None,
    **options: Any,
) -> ExitCode:
    """Rehearse the rollout, and print or write its runbook."""
    if options["new"] is None and not (options["commands"] or options["steps"] or options["step"]):
        raise click.UsageError("Missing argument 'NEW', or option '--commands', '--steps-file' or '--step'.")
    announce("rehearse: reading the configurations")
    if scenario is not None and not scenario.name.endswith(SUFFIXES):
        raise click.BadParameter(f"the name must end in {SUFFIX}", param_hint="--write-scenario")

    booted_test, scenario = (scenario, None) if options["boot"] else (None, scenario)
    reports = _reports(markdown, junit, html)
    scenarios = []
    if scenario is not None:
        scenarios.append(ReportFile("--write-scenario", scenario, SCENARIO, Rehearsal.scenario_text))

    def check_outputs(inputs: Sequence[Path]) -> None:
        check_reports([*reports, *scenarios], inputs)
        if steps_folder is not None:
            check_output_folder(steps_folder, inputs=inputs, option="--write-steps")

    progress = ProgressLine()

    def on_preliminary(predicted: Rehearsal) -> None:
        progress.clear()
        remarks = ["The rollback is not included."] if options["rollback"] else []
        notices.show_preliminary((*predicted.preliminary_lines(), *remarks))
        notices.note_missing_kernel(notices.REPLICA_LIMITS)

    def report(result: Rehearsal, *, is_complete: bool = True) -> None:
        """Print and write a result. An incomplete one also replaces the reports of an earlier run."""
        progress.clear()
        warn_of_unused_acceptances(result.unmatched, result.end_state.unmatched_losses)
        is_saved = bool(html or markdown or (steps_folder and is_complete and result.safe_runbook))
        click.echo(_format_report(result, wants_json=wants_json, show_all=show_all, is_saved=is_saved))
        with _runbook_on_error(result, is_printed=wants_json or show_all):
            for file in reports:
                file.write(result)

    def on_incomplete(result: Rehearsal) -> None:
        report(result, is_complete=False)
        _report_incomplete(scenario, "scenario")
        _report_incomplete(steps_folder, "runbook")

    with progress, usage_errors():
        result = rehearse(
            **options,
            lab=not no_lab,
            write_scenario=booted_test,
            on_progress=progress.set_activity,
            on_inputs=check_outputs,
            on_preliminary=on_preliminary,
            on_incomplete=on_incomplete,
        )
    report(result)
    with _runbook_on_error(result, is_printed=wants_json or show_all):
        for file in scenarios:
            _write_scenario(result, file)
        if steps_folder is not None:
            _write_steps(result, steps_folder)
    return result.exit_code


@contextmanager
def _runbook_on_error(result: Rehearsal, *, is_printed: bool) -> Iterator[None]:
    """Print the runbook if a file cannot be written, so that the rehearsal need not be repeated."""
    try:
        yield
    except HarnessError:
        if not is_printed:
            click.echo("\n".join(result.procedure_lines(width=terminal_width())))
        raise


def _reports(markdown: Path | None, junit: Path | None, html: Path | None) -> list[ReportFile[Rehearsal]]:
    """Return the report files that the user requested with ``--markdown``, ``--junit`` and ``--html``."""
    if not (markdown or junit or html):
        return []
    choices = (
        ("--markdown", markdown, MARKDOWN, formats.format_rehearsal_markdown),
        ("--junit", junit, JUNIT, formats.format_rehearsal_junit),
        ("--html", html, PAGE, format_page),
    )
    return [ReportFile(option, path, kind, write) for option, path, kind, write in choices if path]


def _report_incomplete(path: Path | None, content: str) -> None:
    if path is not None:
        common.report_unwritten(path, content, "the rehearsal is incomplete")


def _write_scenario(result: Rehearsal, file: ReportFile[Rehearsal]) -> None:
    trial = result.outcome.recommended
    if trial.is_rehearsed and result.scenario_may_hide_failure:
        problem = "its expectations do not detect this failure"
    elif trial.is_safe and result.exit_code is not ExitCode.FAILED and trial.fails_scenario:
        problem = "it fails although the rollout is safe"
    else:
        file.write(result)
        return
    common.report_unwritten(file.path, "scenario", f"{problem}; run mcast rehearse in CI instead")


def _write_steps(result: Rehearsal, folder: Path) -> None:
    if result.safe_runbook is None:
        common.report_unwritten(
            folder,
            "runbook",
            "no procedure is safe" if result.runbooks else "only a boot activates the files",
        )
    else:
        result.write_steps(folder)


def _format_report(result: Rehearsal, *, wants_json: bool, show_all: bool, is_saved: bool) -> str:
    if wants_json:
        return json.dumps(result.as_data(), indent=2)
    if show_all:
        return "\n".join(result.lines(show_all=True, width=terminal_width()))
    return "\n".join(result.short_lines(width=terminal_width(), is_saved=is_saved))
