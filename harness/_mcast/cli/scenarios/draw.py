"""``mcast draw``: draw a diagram of a scenario's network."""

import json
import sys
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

import click

from _mcast.engine.runner import plan_file
from _mcast.engine.runner.folder import PLAN
from _mcast.errors import ExitCode, HostError
from _mcast.output import MARKUP_COMMENT, OutputKind, write_output
from _mcast.plan.types.model import Plan
from _mcast.reporting.diagram.drawio import drawio
from _mcast.reporting.diagram.graphviz import dot
from _mcast.reporting.diagram.layout import lay_out
from _mcast.reporting.diagram.svg import svg
from _mcast.scenario import topology
from _mcast.scenario.file_names import SUFFIX
from _mcast.scenario.variant_path import split
from ..shared import common
from ..shared.inputs import run_inputs
from ..shared.selection import Overrides, plans, variants
from ..shared.value_types import Duration

_EXAMPLES = """Draw a scenario's network: its switches, routers and nodes, and the links between them.

FILE is a scenario file, a topology file or a run folder. If you do not specify a variant, the first variant
is drawn. The extension of the output file selects the format: .svg for browsers, .dot for Graphviz, or
.drawio for a diagram that you can edit in draw.io (diagrams.net).

\b
Examples:
  mcast draw lost.scenario.yaml -o network.svg
  mcast draw lost.scenario.yaml::as-shipped -o network.drawio
  mcast draw lost.scenario.yaml --format dot | dot -Tpdf -o network.pdf
"""
_WRITERS = {"svg": svg, "dot": dot, "drawio": drawio}
_KIND = OutputKind(
    name="diagram written by mcast",
    starts=(b"<svg", b"<mxfile", b"graph network {"),
    checksum_line=MARKUP_COMMENT,
)
_STDOUT = Path("-")


@click.command(name="draw", help=_EXAMPLES)
@click.argument("file", metavar="FILE[::VARIANT]")
@common.output_option(default=_STDOUT, help="Write to this file instead of standard output.")
@click.option(
    "--format", "form", type=click.Choice(list(_WRITERS)), help="Output format. Overrides the file extension."
)
@click.option(
    "--at",
    type=Duration(),
    help="Draw the network that configure steps have produced by this time. Defaults to the initial network.",
)
def command(file: str, output: Path, form: str | None, at: float | None) -> ExitCode:
    """Draw the network of one variant."""
    form = form or _format_of(output)
    if output == _STDOUT and sys.stdout.isatty():
        message = f"cannot show a diagram in a terminal; write it to a file with -o network.{form}"
        raise click.UsageError(message)
    plan = _plan(file)
    if plan is None:
        return ExitCode.NOTHING
    text = _WRITERS[form](lay_out(plan) if at is None else lay_out(plan, at_s=at))
    if output == _STDOUT:
        click.echo(text, nl=False)
        return ExitCode.PASSED
    kind = replace(_KIND, checksum_line=b"// %b") if form == "dot" else _KIND
    with common.as_bad_parameter(HostError, "-o"):
        write_output(output, text, kind, inputs=run_inputs(split(file)[0]), option="-o")
    click.echo(f"{output}: wrote the network diagram of {plan.name}", err=True)
    return ExitCode.PASSED


def _format_of(output: Path) -> str:
    if output == _STDOUT:
        return "svg"
    found = output.suffix.lower().removeprefix(".")
    if found not in _WRITERS:
        endings = ", ".join(f".{form}" for form in _WRITERS)
        message = (
            f"cannot determine the format of {output}; use one of the extensions {endings}, or add --format"
        )
        raise click.BadParameter(message, param_hint="-o")
    return found


def _plan(argument: str) -> Plan | None:
    """Return the plan of a run folder, or the plan of the first selected scenario variant.

    Return None if the argument is an empty folder.
    """
    path, _ = split(argument)
    if (path / PLAN).is_file():
        return plan_file.load(path / PLAN)
    if path.name.endswith(topology.SUFFIX) and path.is_file():
        return _plan_of_topology(path)
    return next(iter(plans(variants((argument,), ())[:1], Overrides())), None)


def _plan_of_topology(path: Path) -> Plan:
    """Return a plan for a topology file by wrapping the topology in an otherwise empty scenario."""
    name = path.name.removesuffix(topology.SUFFIX)
    with TemporaryDirectory() as folder:
        scenario = Path(folder, f"{name}{SUFFIX}")
        keys = {
            "scenario": f"The topology {name}",
            "source": path.name,
            "duration": "1s",
            "topology": str(path.resolve()),
        }
        write_output(scenario, json.dumps(keys))  # JSON is YAML
        return plans(variants((str(scenario),), ()), Overrides())[0]
