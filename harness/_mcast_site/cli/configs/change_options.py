"""The options that ``mcast check-change`` and ``mcast rehearse`` share."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import click

from _mcast.cli.shared import common
from _mcast.errors import ArgumentError
from _mcast.output import OutputKind, check_output, write_output
lazy from _mcast_site.ingest.bundles import InputFileError
from ..shared.site_options import site_options

_OPTIONS = (
    click.option(
        "--accept",
        metavar="FILE[:LINE[-LINE]]|CODE",
        multiple=True,
        help="Accept a reviewed change or assumption, as the report names it. Can be repeated.",
    ),
    click.option(
        "--accept-loss",
        metavar="PORT|DEVICE:PORT|DEVICE:|vlan:LIST",
        multiple=True,
        help="Accept an intended loss of connectivity on a port, a device or a VLAN. Can be repeated.",
    ),
    click.option(
        "--accept-degraded",
        is_flag=True,
        help="Accept a loss of redundancy, such as one of two corosync links, but not an outage.",
    ),
    click.option(
        "--boot",
        is_flag=True,
        help="Boot the hosts from their files, install the change, and require a healthy cluster after a "
        "reboot. Needs --allow-programs.",
    ),
    common.strict_option(),
    common.all_option(help="List all unverified lines and assumptions."),
    common.json_option(),
    common.quiet_option(),
    common.markdown_option(),
    common.junit_option(),
    common.html_option(),
)


def change_options[F: Callable[..., object]](command: F) -> F:
    """Add the site options, and the options for accepted findings and for reports."""
    for option in reversed(_OPTIONS):
        command = option(command)
    return site_options(
        "platform", "network_tool", "profile", "fencing", "flows", "ignore_needs", "multicast"
    )(command)


@dataclass(frozen=True)
class ReportFile[Result]:
    """A requested report file, with the option that names it and the function that formats it."""

    option: str
    path: Path
    kind: OutputKind
    format: Callable[[Result], str]

    def write(self, result: Result) -> None:
        """Write the report of a result. Raises HostError."""
        write_output(self.path, self.format(result), self.kind, option=self.option)


def check_reports[Result](reports: Sequence[ReportFile[Result]], inputs: Sequence[Path]) -> None:
    """Raise UsageError or HostError unless all reports can be written."""
    if len({report.path.resolve() for report in reports}) < len(reports):
        raise click.UsageError("two reports have the same file name; give each report its own file")
    for report in reports:
        check_output(report.path, report.kind, inputs=inputs, option=report.option)


def warn_of_unused_acceptances(unmatched: Iterable[str], unmatched_losses: Iterable[str]) -> None:
    """Print a warning for each ``--accept`` and ``--accept-loss`` that has no effect."""
    for option in unmatched:
        click.echo(f"warning: --accept {option} matches no unverified change", err=True)
    for option in unmatched_losses:
        click.echo(f"warning: --accept-loss {option} matches no loss", err=True)


@contextmanager
def usage_errors() -> Iterator[None]:
    """Report unreadable input and invalid arguments as errors of the corresponding options."""
    try:
        yield
    except InputFileError as error:
        raise click.BadParameter(str(error), param_hint="OLD NEW") from error
    except ArgumentError as error:
        raise click.BadParameter(str(error), param_hint=_flag_of(error.parameter)) from error


def _flag_of(parameter: str) -> str:
    """Return the main flag of the current command's option for a parameter of the Python API."""
    for option in click.get_current_context().command.params:
        if option.name == parameter and isinstance(option, click.Option):
            return option.opts[0]
    return f"--{parameter.replace('_', '-')}"
