"""``mcast search``: find a sequence of faults that violates a scenario's expectations."""

import json
from typing import Any

import click

from _mcast.api.searching import search_faults
from _mcast.engine.runner.folder import DEFAULT_PARENT
from _mcast.errors import ExitCode
from _mcast.search.faults.loop import DEFAULT_SCHEDULES, Budget
from _mcast.search.faults.space import KINDS, Faults
from ..shared import common
from ..shared.host_control_option import host_control_option
from ..shared.kernel_option import kernel_option
from ..shared.notices import note_missing_kernel
from ..shared.progress import ProgressLine
from ..shared.value_types import Duration

_HELP = """Search for a sequence of faults that violates a scenario's expectations.

The search adds partitions, crashes, pauses, killed programs, link faults and querier failures to the
timeline, first one at a time and then in random combinations. It shrinks the first failure to a minimal
timeline, and saves that as a new scenario file beside FILE. It needs the extra multicast-harness[search].

\b
Examples:
  mcast search ring.scenario.yaml --budget 60s --jobs 4
  mcast search ring.scenario.yaml --kind partition --kind crash --max-faulty 1
  mcast search ring.scenario.yaml --window 30s 400s --fault-durations 10s 300s
  mcast search app.scenario.yaml --allow-programs --exclude client

\b
Exit codes:
  0 every schedule passed
  1 a schedule failed, or the scenario fails without any fault
  7 no schedule failed, but a run had no result, or too few schedules could run
"""
_DURATION = Duration()
_COUNT = click.IntRange(1)


@click.command(name="search", help=_HELP)
@click.argument("scenario", metavar="FILE[::VARIANT]")
@click.option("--budget", type=_DURATION, help="Start no schedule after this real time.")
@click.option(
    "--schedules",
    type=_COUNT,
    metavar="N",
    help=f"Stop after N schedules. The default is {DEFAULT_SCHEDULES}, unless you specify --budget.",
)
@click.option("--jobs", type=_COUNT, metavar="N", default=1, help="Run N schedules in parallel.")
@click.option(
    "--kind",
    "kinds",
    multiple=True,
    metavar="KIND",
    help=f"Inject only this kind of fault: {', '.join(KINDS)}. Can be repeated.",
)
@click.option("--target", "targets", multiple=True, metavar="NAME", help="Let only these devices fail.")
@click.option("--exclude", multiple=True, metavar="NAME", help="Never let these devices fail.")
@click.option(
    "--max-faults",
    type=_COUNT,
    metavar="N",
    default=Faults().max_faults,
    show_default=True,
    help="Maximum number of faults in a schedule.",
)
@click.option("--max-faulty", type=_COUNT, metavar="N", help="Maximum number of faulty nodes at any time.")
@click.option(
    "--window",
    type=_DURATION,
    nargs=2,
    metavar="DURATION DURATION",
    help="When faults start and end. The default is from a tenth to half of the evaluated time.",
)
@click.option(
    "--fault-durations",
    "--durations",
    "durations",
    type=_DURATION,
    nargs=2,
    metavar="DURATION DURATION",
    help="The shortest and the longest time that a fault lasts.",
)
@click.option(
    "--shrink-budget",
    type=_DURATION,
    default=f"{Budget().shrink_seconds}s",
    show_default=True,
    help="Maximum real time for shrinking.",
)
@click.option(
    "--shrink-schedules",
    type=click.IntRange(0),
    metavar="N",
    default=Budget().shrink_schedules,
    show_default=True,
    help="Maximum number of runs for shrinking.",
)
@common.seed_option(help="Override the scenario's seed, which determines the schedules.")
@click.option("--backend", metavar="NAME", help="The default is model, or virtual if there are programs.")
@kernel_option
@click.option("--save/--no-save", default=True, help="Whether to save the minimal failure.")
@common.folder_option(default=DEFAULT_PARENT, show_default=True)
@click.option("--allow-programs", is_flag=True, help="Run the scenario's programs, with your permissions.")
@host_control_option
@common.json_option(help="Print a JSON object.")
@common.strict_option()
@common.all_option()
@common.quiet_option()
def command(*, wants_json: bool, strict: bool, show_all: bool, **options: Any) -> ExitCode:
    """Run the search and print its result."""
    faults = Faults(**{name: options.pop(name) for name in Faults.__dataclass_fields__})
    budget = Budget(
        schedules=options.pop("schedules"),
        seconds=options.pop("budget"),
        jobs=options.pop("jobs"),
        shrink_schedules=options.pop("shrink_schedules"),
        shrink_seconds=options.pop("shrink_budget"),
    )

    def note_real_time() -> None:
        note_missing_kernel("each schedule runs in real time and cannot be replayed exactly")

    with ProgressLine() as line:
        result = search_faults(
            faults=faults,
            budget=budget,
            on_progress=line.set_activity,
            on_real_time=note_real_time,
            **options,
        )
    result.strict = strict
    text = result.text(all_assumptions=show_all)
    click.echo(json.dumps(result.as_data(), indent=2) if wants_json else text)
    return result.exit_code
