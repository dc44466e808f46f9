"""``mcast emit``: print the configuration commands for a scenario's switch settings."""

import json

import click

from _mcast.cli.shared import common
from _mcast.cli.shared.selection import variants
from _mcast.cli.shared.value_types import PlatformChoice
from _mcast.errors import ExitCode
from _mcast.plan.build import build
from _mcast.scenario.source import closest
from _mcast.terminal import terminal_width
from _mcast_site.emit import data
from _mcast_site.emit.network import commands_from_defaults, switch_names
from _mcast_site.emit.rollout import format_precautions
from _mcast_site.emit.text import as_data, format_commands, wrap_instructions

_EXAMPLES = """Print the configuration commands for a scenario's switch settings.

The commands take a switch from its platform defaults to the settings in the scenario, in an order that avoids
traffic loss. Each step includes the commands to undo and verify it, and any caveats. Settings that have no
known command are listed. Commands that were not found in any document, configuration or test are marked
"unverified". The commands are only printed, never executed.

\b
Examples:
  mcast emit customer.scenario.yaml --switch sw1
  mcast emit lost.scenario.yaml::querier-on
  mcast emit lost.scenario.yaml::querier-on --switch sw1 --syntax dell-os10
"""


@click.command(name="emit", help=_EXAMPLES)
@click.argument("file", metavar="FILE[::VARIANT]")
@click.option("--switch", "only", metavar="NAME", default="", help="Print the commands for this switch only.")
@click.option(
    "--syntax",
    "--platform",
    "platform",
    type=PlatformChoice(data.switches),
    help="Use this platform's command syntax.",
)
@common.json_option(help="Print the steps as JSON.")
def command(file: str, only: str, platform: str | None, wants_json: bool) -> ExitCode:
    """Print the configuration commands for each variant."""
    chosen = variants((file,), ())
    found = {}
    plans = {variant.name: build(variant) for variant in chosen}
    for variant in chosen:
        network = variant.scenario.network
        names = switch_names(network)
        if only and only not in names:
            available = ", ".join(names) or "none"
            message = (
                f"variant {variant.name} has no switch {only!r}{closest(only, names)} (available switches: "
                f"{available})"
            )
            raise click.BadParameter(message, param_hint="--switch")
        if steps := plans[variant.name].configure_steps:
            note = "the commands create the initial configuration, and do not include the configure steps"
            click.echo(f"{plans[variant.name].file}:{steps[0].line}: warning: {note}", err=True)
        found[variant.name] = commands_from_defaults(network, only, platform or "")
    if wants_json:
        click.echo(json.dumps({name: as_data(parts) for name, parts in found.items()}, indent=2))
        return ExitCode.PASSED if found else ExitCode.NOTHING
    for number, (name, parts) in enumerate(found.items()):
        if len(found) > 1:
            click.echo(f"{'' if number == 0 else chr(10)}=== {name}")
        lines = (*format_precautions(parts, None, plans[name]), *format_commands(parts))
        for line in wrap_instructions(lines, terminal_width()):
            click.echo(line)
    return ExitCode.PASSED if found else ExitCode.NOTHING
