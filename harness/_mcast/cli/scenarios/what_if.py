"""``mcast what-if``: predict every combination of settings and tabulate the outcomes."""

import json

import click

from _mcast.engine.batch.coordinator import Batch
from _mcast.errors import ExitCode
from _mcast.reporting.text.assumptions import counterexample_lines, overview
from _mcast.terminal import fit_terminal, terminal_width
from _mcast.testing.what_if import table
from _mcast.testing.what_if.answer import Row, answers
from _mcast.testing.what_if.question import OPTION, Question, Setting, read_axes
from ...terminal import uses_colour
from ..shared import common
from ..shared.prediction_options import PredictionOptions, prediction_options
from ..shared.progress import ProgressLine
from ..shared.selection import variants

MAX_COMBINATIONS = 10_000
_MAX_REJECTIONS = 10
_EXAMPLES = """Predict a scenario with every combination of settings, and show which expectations are met.

\b
PATH identifies a setting in the scenario file, as keys joined by dots:
  switches.sw1.querier   a setting of one switch, even if the file does not set it
  switches.*.querier     the same setting on every switch
  nodes.count            the same as nodes.*.count
  timeline.dies.at       the step named dies; timeline.0.at is the first step
  topology.nodes         a parameter of the topology
  speed, duration, seed, traffic.totem.rate, network.links ...

\b
VALUES are separated by commas and use the same syntax as a scenario file:
  on,off       "a, b",c      [p1, p2],[]    null removes the key
  2..64        every number from 2 to 64
  2..64/2      in steps of 2            2..64*2   doubled each time
  100s..300s/50s   with a unit

The table has a row for each combination and a column for each expectation. Without ::VARIANT there is one
table for each variant of the file, because their expectations differ. The values from --vary override the
variant's settings.

\b
Examples:
  mcast what-if lost.scenario.yaml::as-shipped --vary switches.*.querier=on,off
  mcast what-if lost.scenario.yaml --vary switches.*.querier=on,off --vary nodes.count=2..64*2
  mcast what-if lost.scenario.yaml --vary seed=1..100 --format csv >seeds.csv

The exit code is 0 regardless of the predicted results. If a combination is not a valid scenario, its cells
show "refused" and the exit code is 4.
"""


@click.command(name="what-if", help=_EXAMPLES)
@click.argument("file", metavar="FILE[::VARIANT]")
@click.option(
    OPTION,
    "vary",
    metavar="PATH=VALUES",
    multiple=True,
    required=True,
    help="A setting and the values to try. Can be repeated.",
)
@click.option(
    "--format",
    "form",
    type=click.Choice(["text", "csv", "json"]),
    default="text",
    show_default=True,
    help="Output format.",
)
@common.json_option()
@common.quiet_option()
@click.option(
    "--all-assumptions", "show_all", is_flag=True, help="List every assumption instead of a summary."
)
@click.option("--no-limit", is_flag=True, help=f"Allow more than {MAX_COMBINATIONS} combinations.")
@click.option("--all", "wants_all", is_flag=True, help="The same as --all-assumptions --no-limit.")
@prediction_options
def command(
    file: str,
    vary: tuple[str, ...],
    form: str,
    wants_json: bool,
    wants_all: bool,
    predicting: PredictionOptions,
    show_all: bool = False,
    no_limit: bool = False,
) -> ExitCode:
    """Predict every combination of settings."""
    if wants_json and form == "csv":
        raise click.UsageError("--json cannot be combined with --format csv")
    axes = read_axes(vary)
    questions = [Question(variant=variant, axes=axes) for variant in variants((file,), ())]
    if not questions:
        return ExitCode.NOTHING
    for question in questions:
        question.validate()
    size = sum(question.size for question in questions)
    if size > MAX_COMBINATIONS and not (no_limit or wants_all):
        raise click.UsageError(
            f"{size} combinations exceed the limit of {MAX_COMBINATIONS}; "
            "use --no-limit to predict them anyway, or shorten the ranges with steps such as 2..64/2 "
            "or 2..64*2"
        )
    with predicting.campaign() as campaign:
        found, code = _predict_all(questions, ProgressLine(total=size), campaign)
    if not all(answered.is_refused for answered in found):
        _print(found, "json" if wants_json else form, all_assumptions=show_all or wants_all)
    return _report_rejections(found, code)


def _predict_all(
    questions: list[Question], line: ProgressLine, campaign: Batch
) -> tuple[list[table.ResultTable], ExitCode]:
    """Run all predictions. On Ctrl-C, return the results so far."""
    found: list[table.ResultTable] = []
    done = 0
    code = ExitCode.PASSED
    for question in questions:
        rows: list[Row] = []
        try:
            for row in answers(question, by=campaign):
                rows.append(row)
                done += 1
                line.set_progress(done, f"{question.variant.name} {_shown(question, row.setting)}")
        except KeyboardInterrupt:
            code = ExitCode.INTERRUPTED
        found.append(table.ResultTable(question=question, rows=tuple(rows)))
        if code is ExitCode.INTERRUPTED:
            break
    line.clear()
    if code is ExitCode.INTERRUPTED:
        click.echo(
            f"interrupted after {done} of {sum(question.size for question in questions)} combinations",
            err=True,
        )
    return found, code


def _print(found: list[table.ResultTable], form: str, *, all_assumptions: bool) -> None:
    match form:
        case "csv":
            click.echo(table.as_csv(found), nl=False)
            listed = {item.name: item.listed_assumptions(show_all=all_assumptions) for item in found}
            withheld = counterexample_lines(finding for item in found for finding in item.counterexamples)
            for line in (*withheld, *overview(listed, show_all=all_assumptions)):
                click.echo(line, err=True)
        case "json":
            click.echo(json.dumps(table.as_data(found), indent=2))
        case _:
            colour = uses_colour()
            shown = [
                table.text(answered, colour=colour, all_assumptions=all_assumptions, width=terminal_width())
                for answered in found
                if not answered.is_refused
            ]
            click.echo("\n\n".join(shown))


def _report_rejections(found: list[table.ResultTable], code: ExitCode) -> ExitCode:
    """Print each distinct reason why a combination of settings was rejected, and return the exit code."""
    reasons: dict[str, str] = {}
    for answered in found:
        for row in answered.rows:
            if row.refusal:
                reasons.setdefault(row.refusal, _shown(answered.question, row.setting))
    if not reasons:
        return code
    messages = [
        reason if reason.startswith(OPTION) else f"{setting}: {reason}" for reason, setting in reasons.items()
    ]
    more = [f"and {len(messages) - _MAX_REJECTIONS} more"] if len(messages) > _MAX_REJECTIONS else []
    click.echo(fit_terminal("\n".join(("refused:", *messages[:_MAX_REJECTIONS], *more)), err=True), err=True)
    return ExitCode.BAD_INPUT if code is ExitCode.PASSED else code


def _shown(question: Question, setting: Setting) -> str:
    """Format a combination of settings on one line, for example ``switches.*.querier=on nodes.count=8``."""
    pairs = zip(question.axes, setting, strict=True)
    return " ".join(f"{axis.path.text}={value.text}" for axis, value in pairs)
