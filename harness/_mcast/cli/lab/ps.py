"""``mcast ps``: list the current user's persistent labs."""

import json
from contextlib import suppress
from typing import Any

import click

from _mcast.engine.control import addresses, client
from _mcast.engine.control.addresses import NoLabError
from _mcast.errors import ExitCode
from _mcast.name_matching import format_names
from ..shared import common

_HEAD = ("LAB", "SCENARIO", "AGE", "SPEED", "NODES", "SWITCHES")


@click.command(name="ps")
@common.json_option(help="Print the result as a JSON list.")
def command(wants_json: bool) -> ExitCode:
    """List your persistent labs, including those started by `mcast up` and those left running after a run."""
    found: list[dict[str, Any]] = []
    for name in addresses.names():
        with suppress(NoLabError):  # the lab has just exited
            found.append(client.send_request(name, "about").said)
    if wants_json:
        click.echo(json.dumps(found, indent=2))
    elif found:
        rows = [_HEAD, *map(_row, found)]
        widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
        for row in rows:
            click.echo("  ".join(f"{text:{width}}" for text, width in zip(row, widths, strict=True)).rstrip())
    else:
        click.echo("no persistent labs are running; start one with: mcast up FILE", err=True)
    return ExitCode.PASSED


def _row(lab: dict[str, Any]) -> tuple[str, ...]:
    names = (
        format_names(lab[kind]) if len(lab[kind]) <= 4 else str(len(lab[kind]))
        for kind in ("nodes", "switches")
    )
    return lab["name"], lab["scenario"], _age(lab["real_s"]), f"{lab['speed']:g}", *names


def _age(seconds: float) -> str:
    """Format an age coarsely, for example ``12 s``, ``5 min``, ``3 h`` or ``2 d``."""
    for unit, length in (("d", 86400), ("h", 3600), ("min", 60)):
        if seconds >= 2 * length:
            return f"{seconds / length:.0f} {unit}"
    return f"{seconds:.0f} s"
