"""``mcast down``: stop a persistent lab."""

import click

from _mcast.engine.control import addresses, client
from _mcast.errors import ExitCode
from ..shared.lab_options import lab_option


@click.command(name="down")
@lab_option
@click.option("--all", "every", is_flag=True, help="Stop all of your persistent labs.")
def command(lab: str | None, every: bool) -> ExitCode:
    """Stop a persistent lab and every program running in it."""
    names = addresses.names() if every else (client.select_lab(lab),)
    if not names:
        click.echo("no persistent labs are running", err=True)
    for name in names:
        client.end(name)
        click.echo(f"{name} is down")
    return ExitCode.PASSED
