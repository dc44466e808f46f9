"""The options that many commands have. A command may replace their ``help``."""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import click

from _mcast.output import JUNIT, MARKDOWN, PAGE
from .reports import ReportPath

QUIET = "mcast.is_quiet"
"""The key in the context's ``meta`` that stores ``--quiet``."""
OUTPUT_FILE = click.Path(dir_okay=False, path_type=Path)
OUTPUT_FOLDER = click.Path(file_okay=False, path_type=Path)


def _store_quiet(context: click.Context, _option: click.Parameter, value: bool) -> None:
    context.meta[QUIET] = value


def is_quiet() -> bool:
    """Return whether the running command has received ``--quiet``."""
    context = click.get_current_context(silent=True)
    return context is not None and bool(context.meta.get(QUIET))


quiet_option = partial(
    click.option,
    "-q",
    "--quiet",
    is_flag=True,
    expose_value=False,
    callback=_store_quiet,
    help="Do not print progress.",
)
json_option = partial(click.option, "--json", "wants_json", is_flag=True, help="Print the result as JSON.")
all_option = partial(
    click.option,
    "--all",
    "--all-assumptions",
    "show_all",
    is_flag=True,
    help="List every assumption instead of a summary.",
)
strict_option = partial(
    click.option,
    "--strict",
    is_flag=True,
    is_eager=True,  # the conversion of a missing path depends on this flag
    help="Exit with code 7 if a result passes but depends on assumptions.",
)
output_option = partial(click.option, "-o", "--output", type=OUTPUT_FILE)
html_option = partial(click.option, "--html", type=ReportPath(PAGE), help="Write the result as an HTML page.")
junit_option = partial(
    click.option, "--junit", type=ReportPath(JUNIT), help="Write the result as a JUnit file."
)
markdown_option = partial(
    click.option,
    "--markdown",
    type=ReportPath(MARKDOWN),
    help="Write the result as Markdown for a pull request.",
)
write_scenario_option = partial(click.option, "--write-scenario", "--scenario", "scenario", type=OUTPUT_FILE)
variant_option = partial(
    click.option, "--variant", "names", multiple=True, help="Select only this variant. Can be repeated."
)
seed_option = partial(click.option, "--seed", type=int, help="Override the scenario's random seed.")
speed_option = partial(
    click.option,
    "--speed",
    type=click.FloatRange(1, 1000),
    help="Override the scenario's time compression factor.",
)
folder_option = partial(click.option, "--folder", type=OUTPUT_FOLDER, help="Where to create the run folders.")


@contextmanager
def as_bad_parameter(error_type: type[Exception], parameter: str) -> Iterator[None]:
    """Report an error of the given type as an invalid value of an option or an argument."""
    try:
        yield
    except error_type as error:
        raise click.BadParameter(str(error), param_hint=parameter) from error


def report_unwritten(path: Path, content: str, reason: object) -> None:
    """Print why an output was not written, and warn if its path still holds an earlier ``content``."""
    is_stale = path.is_file() or (path.is_dir() and any(path.iterdir()))
    stale = f", and still holds an earlier {content}" if is_stale else ""
    click.echo(f"{path} was not written{stale}: {reason}", err=True)
