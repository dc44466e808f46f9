"""``mcast explain``: trace a datagram hop by hop, using a prediction or the records of a run."""

import json
from pathlib import Path

import click

from _mcast.analysis.explanation import lines
from _mcast.api.explaining import explain_run
from _mcast.engine.runner import backends, plan_file
from _mcast.engine.runner.folder import PLAN, check_folder
from _mcast.errors import ArgumentError, ExitCode
from _mcast.plan.types.model import Plan
from _mcast.reporting.text import explanation_data
from _mcast.scenario.variant_path import split
from _mcast.terminal import terminal_width, wrap_lines
from ..shared import common
from ..shared.kernel_option import kernel_option
from ..shared.selection import Overrides, plans, variants
from ..shared.value_types import Duration

_OPTIONS = {"sender": "--from", "receiver": "--to"}
_EXAMPLES = """Trace a datagram hop by hop, and explain why each hop did or did not forward it.

The command traces the last datagram that was due at or before --at, using the tables that each switch had at
that time. Without --run, it first predicts the scenario, or runs it in a lab if you pass --backend netns.

Each hop is marked "ok" (forwards the datagram), "STOP" (does not forward it), "LOSS" (forwards it only
sometimes) or "--" (never reached). The exit code is 0 for every explanation, whether or not the datagram
arrived.

\b
Examples:
  mcast explain lost.scenario.yaml::as-shipped --from n1 --to n3 --at 300s
  mcast explain lost.scenario.yaml::as-shipped --from n1 --to n3 --group 239.192.3.20 --json
  mcast explain --run .harness/lost-as-shipped-netns-1 --from n1 --to guest1
"""


@click.command(name="explain", help=_EXAMPLES)
@click.argument("file", metavar="[FILE[::VARIANT]]", required=False)
@click.option("--from", "sender", metavar="HOST", required=True, help="The sending host.")
@click.option("--to", "receiver", metavar="HOST", required=True, help="The receiving host.")
@click.option("--group", metavar="ADDRESS", help="The multicast group. Required only if there are several.")
@click.option("--stream", metavar="NAME", help="Name of the stream or probe tool in the scenario.")
@click.option("--unicast", is_flag=True, help="Explain the unicast datagrams of a mesh or a probe tool.")
@click.option("--at", type=Duration(), help="Time to explain, such as 300s. Defaults to the end of the run.")
@click.option(
    "--backend",
    default=backends.MODEL,
    show_default=True,
    help="Backend that runs the scenario.",
)
@kernel_option
@common.seed_option()
@click.option(
    "--run",
    "folder",
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    help="Explain the run in this folder.",
)
@common.json_option()
def command(  # noqa: PLR0913, PLR0917  one parameter for each option
    file: str | None,
    sender: str,
    receiver: str,
    group: str | None,
    stream: str | None,
    unicast: bool,
    at: float | None,
    backend: str,
    seed: int | None,
    folder: Path | None,
    wants_json: bool,
) -> ExitCode:
    """Explain why one datagram was or was not delivered."""
    plan = _plan(file, folder, seed)
    try:
        found, ran_on = explain_run(
            plan,
            folder,
            sender,
            receiver,
            at=at,
            group=group,
            stream=stream,
            unicast=unicast,
            backend=backend,
        )
    except ArgumentError as error:
        option = _OPTIONS.get(error.parameter, f"--{error.parameter}")
        raise click.BadParameter(
            str(error).replace(f"{error.parameter}=", option), param_hint=option
        ) from error
    if wants_json:
        head = {"name": plan.name, "file": str(plan.file), "variant": plan.variant}
        data = {**head, "backend": ran_on, "seed": plan.seed, **explanation_data(found)}
        click.echo(json.dumps(data, indent=2))
    else:
        click.echo(f"{plan.file}::{plan.variant} [{ran_on} seed={plan.seed}]")
        click.echo("\n".join(wrap_lines(lines(found), terminal_width())))
    return ExitCode.PASSED


# --- the run to explain -------------------------------------------------------------------------------------


def _plan(file: str | None, folder: Path | None, seed: int | None) -> Plan:
    if folder is None:
        if file is None:
            raise click.UsageError("nothing to explain; specify a scenario file, or a run folder with --run")
        return _planned(file, seed)
    check_folder(folder)
    plan = plan_file.load(folder / PLAN)
    if file is not None:
        path, variant = split(file)
        if path.name != plan.file.name or variant not in {None, plan.variant}:
            raise click.UsageError(f"--run {folder} is a run of {plan.name}, not of {file}")
    return plan


def _planned(file: str, seed: int | None) -> Plan:
    found = plans(variants((file,), ()), Overrides(seed=seed))
    if len(found) != 1:
        path, _ = split(file)
        several = ", ".join(plan.variant for plan in found) or "none"
        example = f"; select one, for example {found[0].file}::{found[0].variant}" if found else ""
        raise click.UsageError(f"{path} has {len(found)} variants ({several}){example}")
    return found[0]
