"""``mcast platforms``: compare switch platforms by running test scenarios in which their
behaviour differs.
"""

import json
import tempfile
from pathlib import Path

import click

from _mcast.analysis.observations.record import read
from _mcast.engine.runner import backends
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import ExitCode, LabError, reporting_write_errors
from _mcast.platform_names import resolve_platform
from _mcast.reporting.text import outcomes
from _mcast.scenario import profiles
from _mcast.scenario.profiles import Profile
from _mcast.testing.platforms import table
from _mcast.testing.platforms.catalogue import SITUATIONS, Situation, plan_of, write_scenario
from _mcast.testing.platforms.outcome import columns
from ..shared import common
from ..shared.progress import ProgressLine
from .profiles import load_profile

_MAX_DELAY_S = 10.0
"""The longest acceptable scheduling delay, in scenario seconds. It equals the precision of the table."""
_EXAMPLES = f"""Run each platform through the situations in which platforms behave differently, and show the
results.

Snooping is enabled on every switch, and the switches' built-in queriers are disabled. There are four
situations: there is no querier, the querier fails, the querier has no address, and a group has no members.

NAME is a profile name, or the path of a custom profile (ending in {profiles.SUFFIX}). Without NAME, all
profiles are run, which takes a few minutes.

\b
Examples:
  mcast platforms juniper-ex
  mcast platforms ./my{profiles.SUFFIX} class-c
  mcast platforms --keep rows/ dell-n     keep the scenario files and runs in rows/
"""


@click.command(name="platforms", help=_EXAMPLES)
@click.argument("names", metavar="[NAME]...", nargs=-1)
@click.option(
    "--print-markdown",
    "--markdown",
    "wants_markdown",
    is_flag=True,
    help="Print a Markdown table, as in docs/reference/platforms.md.",
)
@common.json_option(help="Print the results as a JSON list of objects.")
@click.option("--jobs", type=click.IntRange(1), help="Maximum number of labs to run in parallel.")
@click.option(
    "--keep",
    type=click.Path(file_okay=False, path_type=Path),
    help="Keep the scenario files and runs in this folder.",
)
@common.quiet_option()
def command(
    names: tuple[str, ...], wants_markdown: bool, wants_json: bool, jobs: int | None, keep: Path | None
) -> ExitCode:
    """Run every platform comparison scenario with every switch profile, and print the results."""
    if wants_markdown and wants_json:
        raise click.UsageError("--print-markdown cannot be combined with --json")
    wanted = {_reference(name): load_profile(name) for name in names or profiles.names()}
    with tempfile.TemporaryDirectory(prefix="mcast-platforms-") as temporary:
        folder = Path(temporary) if keep is None else keep
        with reporting_write_errors(folder, option="--keep DIR"):
            folder.mkdir(parents=True, exist_ok=True)
        rows = _run(wanted, folder, jobs)
    if wants_json:
        click.echo(json.dumps(table.data(rows), indent=2))
    else:
        click.echo(table.markdown(rows) if wants_markdown else table.text(rows))
    return ExitCode.PASSED


def _reference(name: str) -> str:
    """Return a switch profile's name or absolute path, so that a scenario in another folder can refer to the
    profile.
    """
    return str(Path(name).absolute()) if profiles.is_file(name) else resolve_platform(name, profiles.names())


def _run(wanted: dict[str, Profile], folder: Path, jobs: int | None) -> list[table.Row]:
    backend = backends.create(backends.NETNS)
    runs = folder / "runs"
    requests: dict[str, RunRequest] = {}
    for reference, profile in wanted.items():
        for situation in SITUATIONS:
            plan = plan_of(write_scenario(situation, profile, reference, folder), backend)
            requests[_key(profile, situation)] = RunRequest(
                plan=plan, backend=backend.name, parent=runs, max_delay_s=_MAX_DELAY_S
            )
    line = ProgressLine(total=len(requests))
    rows: list[table.Row] = []
    with Pool(jobs=jobs, listen=line.listen) as pool:
        for key, request in requests.items():
            pool.submit(key, request)
        for profile in wanted.values():
            cells = [cell for situation in SITUATIONS for cell in _cells(pool, profile, situation)]
            rows.append(table.Row(profile=profile, cells=tuple(cells)))
    line.clear()
    return rows


def _cells(pool: Pool, profile: Profile, situation: Situation) -> tuple[str, ...]:
    """Return the cells of the platform comparison table for one run.

    If the run ended with an error, raise that error.
    """
    key = _key(profile, situation)
    outcome = pool.wait(key)
    if outcome.error is not None:
        outcome.error.add_note(f"while running {key}")
    outcome.raise_error()
    if outcome.folder is None:
        raise LabError(f"{key}: {outcomes.line(outcome, colour=False)}")
    if outcome.delay_s > _MAX_DELAY_S:
        warning = f"the times may be wrong, because {outcome.impairments}"
        click.echo(f"warning: {key}: {warning}", err=True)
    return columns(situation.name, outcome.plan, tuple(read(outcome.folder)))


def _key(profile: Profile, situation: Situation) -> str:
    return f"{profile.name} {situation.name}"
