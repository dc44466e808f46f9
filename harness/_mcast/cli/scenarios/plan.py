"""``mcast plan``: print a scenario with every name, port, address and time resolved."""

import json

import click

from _mcast.errors import ExitCode
from _mcast.plan.serialize.text import as_json, describe
from ..shared import common
from ..shared.selection import Overrides, plans, variants

_EXAMPLES = """Print the plan of each variant, with every port, MAC address, IP address, group and time
resolved.

\b
Examples:
  mcast plan lost.scenario.yaml
  mcast plan lost.scenario.yaml --variant as-shipped --json | jq '.hosts[].address'
"""


@click.command(name="plan", help=_EXAMPLES)
@click.argument("files", metavar="FILE[::VARIANT]...", nargs=-1, required=True)
@common.variant_option()
@common.json_option(help="Print a JSON object, or a list of objects.")
def command(files: tuple[str, ...], names: tuple[str, ...], wants_json: bool) -> ExitCode:
    """Print the plan of each selected scenario variant."""
    found = plans(variants(files, names), Overrides())
    if not found:
        return ExitCode.NOTHING
    if wants_json:
        documents = [as_json(plan) for plan in found]
        click.echo(json.dumps(documents[0] if len(documents) == 1 else documents, indent=2))
    else:
        click.echo("\n\n".join(describe(plan).rstrip("\n") for plan in found))
    return ExitCode.PASSED
