"""``mcast set``: apply timeline steps to a persistent lab."""

import click

from _mcast.engine.control import client
from _mcast.errors import ExitCode
from _mcast.scenario.source.duration import text as seconds
from ..shared.lab_options import lab_option

_EXAMPLES = """Change a running lab. Each STEP can be any step of a scenario timeline, and uses the same
syntax.

Without STEP, the command prints the steps applied so far, ready to paste into a scenario file.

\b
Examples:
  mcast set sw1.querier=on
  mcast set sw1.fast_leave=on sw1.querier=off
  mcast set link_down=n3
  mcast set 'silence: {between: [n1, sw1]}'
  mcast set 'partition: {between: [n1, [n2, n3]]}'
  mcast set restart_switch=sw1
"""


@click.command(name="set", help=_EXAMPLES)
@lab_option
@click.argument("steps", metavar="[STEP]...", nargs=-1)
def command(lab: str | None, steps: tuple[str, ...]) -> ExitCode:
    """Apply timeline steps to a persistent lab and print their effects."""
    name = client.select_lab(lab)
    if not steps:
        timeline = client.send_request(name, "steps").said["timeline"]
        click.echo(
            f"timeline:\n{timeline}" if timeline else "no changes have been applied yet", nl=not timeline
        )
        return ExitCode.PASSED
    reply = client.send_request(name, "change", steps=steps).said
    for text in reply["done"]:
        click.echo(text)
    for action in reply["later"]:
        click.echo(f"in {seconds(action['in_s'])}: {action['text']}")
    for text in reply["warnings"]:
        click.echo(f"warning: {text}", err=True)
    return ExitCode.PASSED
