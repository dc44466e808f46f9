"""``mcast watch``: show a run in the terminal, either live or replayed from its folder."""

import os
import shlex
import sys
from pathlib import Path

import click

from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.judge import judge
from _mcast.api.inspecting import inspector_for
from _mcast.engine.lab_choice import with_chosen_lab
from _mcast.engine.runner import backends, plan_file
from _mcast.engine.runner.folder import DEFAULT_PARENT, PLAN, RECORDS, check_folder, is_locked
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import ExitCode
from _mcast.plan.types.model import Plan
from _mcast.reporting.timeline.builder import build_timeline
from _mcast.reporting.timeline.model import RunTimeline
from _mcast.reporting.tui.keyboard import Keyboard
from _mcast.reporting.tui.lines import printable
from _mcast.review.assess import assess
from _mcast.scenario.loader import LoadedVariant
lazy from _mcast.reporting.tui import watch
lazy from _mcast.reporting.tui.feeds import Feed, FolderFeed, LabFeed
from ..shared import common
from ..shared.kernel_option import backend_option, kernel_option
from ..shared.results import Results
from ..shared.selection import Overrides, check_backend_exists, plans, variants, warn

_EXAMPLES = """Watch a run: the state of each switch, the queries and reports, and which hosts receive from
which senders.

With FILE, the command starts a run, like mcast run, and shows it live. With RUN, which is a run folder, it
follows a run that is in progress or replays a finished run. If the output is not a terminal, it prints one
line per event.

\b
Examples:
  mcast watch lost.scenario.yaml::as-shipped
  mcast watch lost.scenario.yaml::as-shipped --backend model    watch a prediction, without a lab
  mcast watch .harness/lost-as-shipped-netns-1
  mcast watch .harness/lost-as-shipped-netns-1 --plain | grep "no longer"
"""


@click.command(name="watch", help=_EXAMPLES)
@click.argument("what", metavar="FILE[::VARIANT]|RUN")
@backend_option(backends.NETNS)
@kernel_option
@common.seed_option()
@common.speed_option()
@click.option(
    "--pace",
    type=click.FloatRange(0.1, 1000),
    help="Playback speed, in seconds of the recorded run per real second.",
)
@common.folder_option(default=DEFAULT_PARENT, show_default=True)
@click.option("--plain", is_flag=True, help="Print one line per event, even when output is a terminal.")
def command(
    what: str,
    backend: str | None,
    seed: int | None,
    speed: float | None,
    pace: float | None,
    folder: Path,
    plain: bool,
) -> ExitCode:
    """Watch a run."""
    plain = plain or not (sys.stdin.isatty() and sys.stdout.isatty()) or os.environ.get("TERM") == "dumb"
    plain = plain or sys.platform == "win32"  # reading single keys needs termios
    if any((Path(what) / name).exists() for name in (PLAN, RECORDS)):
        return _watch_folder(Path(what), plain=plain, pace=pace)
    check_backend_exists(backend)
    variant, plan = _one_plan(what, Overrides(seed=seed, speed=speed))
    backend = backends.requested(backend, plan, backends.NETNS)
    if backends.is_simulated(backend):
        return _watch_prediction(variant, plan, backend, plain=plain, pace=pace)
    request = RunRequest(plan=plan, backend=backend, parent=folder, inspector=inspector_for(plan))
    return _watch_lab(variant, with_chosen_lab(request), plain=plain)


def _one_plan(argument: str, overrides: Overrides) -> tuple[LoadedVariant, Plan]:
    """Return the selected scenario variant, or else the first variant, with its plan."""
    chosen = variants((argument,), ())
    if not chosen:
        raise click.UsageError(f"{argument} contains no scenarios to watch")
    if len({variant.file for variant in chosen}) > 1:
        raise click.UsageError(f"{argument} contains several scenarios; select one with FILE::VARIANT")
    if len(chosen) > 1:
        others = ", ".join(variant.name for variant in chosen[1:])
        click.echo(f"watching {chosen[0].name}; other variants: {others}", err=True)
    found = plans(chosen[:1], overrides)
    warn(found)
    return chosen[0], found[0]


def _watch_folder(run: Path, *, plain: bool, pace: float | None) -> ExitCode:
    check_folder(run)
    plan = plan_file.load(run / PLAN)
    if is_locked(run):
        _follow(FolderFeed(plan, run), plain=plain)
        return ExitCode.PASSED
    records = read(run)
    _show(plan, build_timeline(plan, records, judge(plan, records)), plain=plain, pace=pace)
    return ExitCode.PASSED


def _watch_prediction(
    variant: LoadedVariant, plan: Plan, backend: str, *, plain: bool, pace: float | None
) -> ExitCode:
    prediction = predict(plan, backend=backend)
    outcome = prediction.outcome
    if outcome.error is None and not outcome.interrupted:
        _show(plan, build_timeline(plan, prediction.records, outcome.verdicts), plain=plain, pace=pace)
    results = Results(wants_json=False, quiet=False)
    results.add(assess(outcome, prediction.records, variant))
    return results.finish()


def _watch_lab(variant: LoadedVariant, request: RunRequest, *, plain: bool) -> ExitCode:
    with LabFeed(request) as run:
        if not _follow(run, plain=plain) or run.outcome is None:
            raise KeyboardInterrupt
    results = Results(wants_json=False, quiet=False)
    records = read(run.outcome.folder) if run.outcome.folder and run.outcome.status else ()
    results.add(assess(run.outcome, tuple(records), variant))
    if run.outcome.folder is not None:
        click.echo(f"to replay this run: {shlex.join(('mcast', 'watch', str(run.outcome.folder)))}", err=True)
    return results.finish()


def _follow(feed: Feed, *, plain: bool) -> bool:
    """Show a run in progress. Return False if the user quit before it ended."""
    if plain:
        watch.follow_as_text(feed, click.echo)
        return True
    with Keyboard(sys.stdin.fileno()) as keyboard:
        return watch.follow(feed, keyboard)


def _show(plan: Plan, story: RunTimeline, *, plain: bool, pace: float | None) -> None:
    """Replay a finished run, or print its events in plain mode."""
    if plain:
        watch.print_remaining(story, click.echo)
        click.echo(printable(story.answer))
        return
    with Keyboard(sys.stdin.fileno()) as keyboard:
        watch.play(plan, story, keyboard, pace or watch.pace_for(story.duration_s))
