"""``mcast audit``: simulate each single failure, and report those that stall, split or fence a cluster."""

import json
import re
import shlex
from dataclasses import replace
from pathlib import Path
from typing import Any

import click

from _mcast.cli.shared import common
from _mcast.cli.shared.bundled import InputPath
from _mcast.cli.shared.prediction_options import PredictionOptions, prediction_options
from _mcast.cli.shared.progress import ProgressLine
from _mcast.cli.shared.selection import variants
from _mcast.cli.shared.value_types import Duration
from _mcast.engine.runner.folder import DEFAULT_PARENT, make_parent
from _mcast.errors import ExitCode, reporting_write_errors
from _mcast.output import PAGE, OutputKind, check_output, check_output_folder, write_output
from _mcast.scenario.file_names import SUFFIX, scenario_stem
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.variant_merging import BASE
from _mcast.terminal import uses_colour
from _mcast_site.api.auditing import audit
from _mcast_site.api.site_options import parse_site_options
from _mcast_site.search.audit import reproduction
from _mcast_site.search.audit.model import AuditResult
from ..shared.site_options import site_options
from .audit_report import Report, format_data, format_html, format_text
from .fix_inputs import scenario_argument, without_temporary_paths

_SCENARIO = OutputKind(name="scenario written by mcast audit", mark=reproduction.MARK)
_HELP = """Try every single failure, and list those that stall, split or fence a corosync cluster.

FILE is a scenario (FILE[::VARIANT]), or the configuration files that mcast import reads. The model takes
down each link and bond member, makes each of them silent while it keeps its carrier, and stops each switch,
querier, router, node and quorum device. The loss of a crashed node itself is not a finding.

Each finding has a remedy and a scenario file that reproduces the failure in a lab.

\b
Examples:
  mcast audit site.scenario.yaml --fencing proxmox
  mcast audit corosync.conf *.interfaces *.cfg --html audit.html
  mcast audit site.scenario.yaml --pairs --json

\b
Exit codes:
  0 no failure harms the cluster
  1 a failure harms the cluster, or it is unhealthy before any failure
  7 no harm was found, but a guess or an approximation could hide some
"""


@click.command(name="audit", help=_HELP)
@click.argument("files", type=InputPath(readable=False), metavar="FILE...", nargs=-1, required=True)
@site_options("fencing", "platform", "network_tool", "vlan", "profile")
@click.option(
    "--max-pause",
    "max_pause_s",
    type=Duration(),
    help="The longest harmless delivery pause. Defaults to 3 s more than a crashed node causes, at most 45s.",
)
@click.option("--pairs", is_flag=True, help="Also try each pair of failures that are harmless alone.")
@click.option("--cluster", metavar="NAME", help="The cluster to audit, if the scenario has several.")
@click.option(
    "--format",
    "form",
    type=click.Choice(["text", "json"]),
    default="text",
    show_default=True,
    help="Output format.",
)
@common.json_option()
@common.html_option()
@click.option(
    "--write-scenarios",
    "--scenarios",
    "folder",
    type=common.OUTPUT_FOLDER,
    metavar="DIR",
    help="The folder for the scenarios that reproduce the findings. Defaults to .harness/audit/NAME.",
)
@common.strict_option()
@common.all_option()
@common.quiet_option()
@prediction_options
def command(  # noqa: PLR0913  one parameter per option
    *,
    files: tuple[str, ...],
    fencing: str | None,
    max_pause_s: float | None,
    pairs: bool,
    cluster: str | None,
    form: str,
    wants_json: bool,
    html: Path | None,
    folder: Path | None,
    strict: bool,
    show_all: bool,
    predicting: PredictionOptions,
    **site: Any,
) -> ExitCode:
    """Audit a cluster and print the report."""
    inputs = [Path(name) for name in files]
    if html is not None:
        check_output(html, PAGE, inputs=inputs, option="--html")
    if folder is not None:
        check_output_folder(folder, inputs=inputs, option="--write-scenarios", replaces=False)
    line = ProgressLine(total=0)
    # Unlike the other site options, --fencing also applies to a scenario.
    with scenario_argument(files, parse_site_options(**site)) as argument, predicting.campaign() as batch:
        variant = _only_variant(argument)
        with line:
            result = audit(
                variant,
                cluster=cluster,
                fencing=fencing,
                max_pause_s=max_pause_s,
                pairs=pairs,
                strict=strict,
                executor=batch,
                on_progress=lambda done, total, doing: line.set_progress(done, doing, total=total),
            )
    doubts, others = without_temporary_paths(result.doubts), without_temporary_paths(result.assumptions)
    result = replace(result, doubts=doubts, assumptions=others)
    kind = _SCENARIO if folder else replace(_SCENARIO, unedited_starts=(b"#",))  # .harness belongs to mcast
    commands = _write_scenarios(result, folder or _default_folder(variant), kind, [*inputs, variant.file])
    report = Report(result=result, commands=commands)
    if wants_json or form == "json":
        click.echo(json.dumps(format_data(report), indent=2))
    else:
        click.echo(format_text(report, colour=uses_colour(), all_assumptions=show_all))
    if html is not None:
        write_output(html, format_html(report), PAGE, inputs=inputs, option="--html")
    return result.exit_code


def _only_variant(argument: str) -> LoadedVariant:
    found = variants((argument,), ())
    if len(found) != 1:
        names = ", ".join(f"{variant.file}::{variant.name}" for variant in found[:4])
        hint = f"; select one, such as: {names}" if found else ""
        raise click.UsageError(f"an audit needs one network, but {argument} has {len(found)} variants{hint}")
    return found[0]


def _default_folder(variant: LoadedVariant) -> Path:
    name = scenario_stem(variant.file.name) + ("" if variant.name == BASE else f"-{variant.name}")
    return DEFAULT_PARENT / "audit" / re.sub(r"[^\w.-]+", "-", name)


def _write_scenarios(
    result: AuditResult, folder: Path, kind: OutputKind, inputs: list[Path]
) -> tuple[str, ...]:
    """Write the scenario of each finding, and return the command that runs it, or "" if it has none."""
    commands = []
    for finding in result.findings:
        path = folder / f"{finding.failure.name}{SUFFIX}"
        with reporting_write_errors(folder, option="--write-scenarios DIR"):
            make_parent(folder)
        if text := finding.scenario:
            write_output(path, text, kind, inputs=inputs, option="--write-scenarios")
        else:
            common.report_unwritten(path, "scenario", "no expectation can express the predicted effect")
        commands.append(shlex.join(("mcast", "run", path.as_posix())) if text else "")
    return tuple(commands)
