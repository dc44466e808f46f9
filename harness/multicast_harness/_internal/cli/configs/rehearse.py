"""``mcast rehearse``: perform a rollout in a replica of the site, and print its runbook."""

from __future__ import annotations

import json
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from multicast_harness._internal.cli.configs.change_options import (
    change_options,
    usage_errors,
    warn_of_unused_acceptances,
)
from multicast_harness._internal.cli.shared.bundled import InputPath
from multicast_harness._internal.cli.shared.progress import ProgressLine
from multicast_harness._internal.errors import ExitCode
from multicast_harness._internal.output import check_output, check_output_folder, write_output
from multicast_harness._internal.terminal import terminal_width

if TYPE_CHECKING:
    from multicast_harness._internal.workflows.rehearsal.result import Rehearsal

_FILE = click.Path(dir_okay=False, path_type=Path)
_HELP = """Rehearse a rollout in a replica of the site, and find an order in which the cluster stays healthy.

OLD and NEW are folders or archives with corosync.conf and the files of the nodes and switches. The command
splits their difference into steps, searches for a safe order, and performs it with the installed corosync
under load and with fencing armed. If the order is safe, it prints a runbook with the commands, the expected
interruption, a check and the way back for each step. It never contacts a real device.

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
  mcast rehearse running/ planned/ --steps steps.txt --rollback
  mcast rehearse running/ --step "restart sw1" --step "restart sw2"
  mcast rehearse running/ planned/ --html runbook.html --scenario rollout.scenario.yaml

\b
Exit codes:
  0  passed: quorum holds, no node is fenced, and the end state meets all needs
  1  failed: your order is not safe, no safe order was found, or the end state is faulty
  6  the report is only a prediction, because this host cannot run the replica
  7  unverified: a step or a change could not be applied in the replica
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
    "--steps",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="Rehearse the steps in this file, one per line, instead of searching for an order.",
)
@click.option("--step", metavar="STEP", multiple=True, help="Rehearse this step. Can be repeated.")
@click.option("--rollback", is_flag=True, help="Also rehearse the way back from each step.")
@change_options
@click.option(
    "--no-lab", is_flag=True, help="Only predict the steps with the model. This never exits with 0."
)
@click.option(
    "--lab-within",
    "lab_within_s",
    type=click.FloatRange(min=0),
    show_default="1800",
    metavar="SECONDS",
    help="Time for all runs of the replica.",
)
@click.option("--all", "show_all", is_flag=True, help="List all assumptions.")
@click.option("--json", "wants_json", is_flag=True, help="Print the result as JSON.")
@click.option("--html", type=_FILE, help="Write the runbook as an HTML page with a timeline.")
@click.option(
    "--write-steps",
    "steps_folder",
    type=click.Path(file_okay=False, path_type=Path),
    metavar="DIR",
    help="Write the commands and files of a safe procedure, with a subfolder for each step.",
)
@click.option("--scenario", type=_FILE, help="Save the rehearsal as a scenario, which pytest can run.")
def command(
    *,
    no_lab: bool,
    show_all: bool,
    wants_json: bool,
    html: Path | None,
    scenario: Path | None,
    steps_folder: Path | None,
    **options: Any,
) -> ExitCode:
    """Rehearse the rollout, and print or write its runbook."""
    if options["new"] is None and not (options["commands"] or options["steps"] or options["step"]):
        raise click.UsageError("Missing argument 'NEW', or option '--commands', '--steps' or '--step'.")
    click.echo("rehearse: reading the configurations", err=True)
    # These imports take most of a second, so they come after the first progress message.
    from multicast_harness._internal.api.rehearsing import rehearse  # noqa: PLC0415
    from multicast_harness._internal.cli.shared import notices  # noqa: PLC0415
    from multicast_harness._internal.reporting.html.target import PAGE  # noqa: PLC0415
    from multicast_harness._internal.scenario.loader import SUFFIX  # noqa: PLC0415
    from multicast_harness._internal.workflows.rehearsal.page import format_page  # noqa: PLC0415
    from multicast_harness._internal.workflows.rehearsal.result import SCENARIO  # noqa: PLC0415

    if scenario is not None and not scenario.name.endswith(SUFFIX):
        raise click.BadParameter(f"the name must end in {SUFFIX}", param_hint="--scenario")

    def check_outputs(inputs: Sequence[Path]) -> None:
        for option, path, kind in (("--html", html, PAGE), ("--scenario", scenario, SCENARIO)):
            if path is not None:
                check_output(path, kind, inputs=inputs, option=option)
        if steps_folder is not None:
            check_output_folder(steps_folder, inputs=inputs, option="--write-steps")

    progress = ProgressLine(sys.stderr, 1)

    def on_preliminary(predicted: Rehearsal) -> None:
        progress.clear()
        remarks = ["The way back is not included."] if options["rollback"] else []
        notices.show_preliminary((*predicted.preliminary_lines(), *remarks))
        notices.note_missing_kernel(notices.REPLICA_LIMITS)

    def print_result(result: Rehearsal) -> None:
        progress.clear()
        warn_of_unused_acceptances(result.unmatched, result.end_state.unmatched_losses)
        _print(result, wants_json=wants_json, show_all=show_all)

    try:
        with usage_errors():
            result = rehearse(
                **options,
                lab=not no_lab,
                on_progress=progress.set_activity,
                on_inputs=check_outputs,
                on_preliminary=on_preliminary,
                on_incomplete=print_result,
            )
    finally:
        progress.clear()
    print_result(result)
    if html is not None:
        write_output(html, format_page(result), PAGE, option="--html")
    if scenario is not None:
        write_output(scenario, result.scenario_text(), SCENARIO, option="--scenario")
    if steps_folder is not None:
        _write_steps(result, steps_folder)
    return result.exit_code


def _write_steps(result: Rehearsal, folder: Path) -> None:
    if result.safe_runbook is None:
        click.echo(f"rehearse: {folder} was not written, because no procedure is safe", err=True)
    else:
        result.write_steps(folder)


def _print(result: Rehearsal, *, wants_json: bool, show_all: bool) -> None:
    if wants_json:
        click.echo(json.dumps(result.as_data(), indent=2))
    else:
        click.echo("\n".join(result.lines(show_all=show_all, width=terminal_width())))
