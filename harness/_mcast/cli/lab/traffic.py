"""``mcast traffic``: start and stop the streams of a persistent lab, and show which hosts receive them."""

from typing import Any

import click

from _mcast.analysis.verdicts.model import Matrix, Reception
from _mcast.engine.control import client
from _mcast.errors import ExitCode
from _mcast.name_matching import format_names
from _mcast.reporting.text import grid
from _mcast.scenario.source.duration import text as seconds
from ..shared.lab_options import lab_option

_LOST = ".+"
"""The symbols that indicate packet loss in a reception table.

A large table shows only the rows and columns that contain these symbols.
"""
_EXAMPLES = """Show which hosts received each sender's last ten datagrams, or start and stop the scenario's
streams.

Each row of the table is a sender. "#" means that a host received all of the datagrams, "+" some, and "."
none. Below the table, the output shows where the snooping switches have learned members of the group.

This command does not start the scenario's probe tools. Run them yourself, for example with `mcast exec n1 --
mcast omping n1 n2 n3`.

\b
Examples:
  mcast traffic start           start all streams
  mcast traffic                 show the current reception
  mcast traffic stop totem      stop one stream
"""


@click.command(name="traffic", help=_EXAMPLES)
@lab_option
@click.argument("act", type=click.Choice(("show", "start", "stop")), default="show")
@click.argument("streams", metavar="[STREAM]...", nargs=-1)
def command(lab: str | None, act: str, streams: tuple[str, ...]) -> ExitCode:
    """Start or stop streams, and print a reception table for each active stream."""
    found = client.send_request(client.select_lab(lab), "traffic", act=act, streams=streams).said["streams"]
    if not found:
        click.echo("the scenario has no streams", err=True)
    for stream in found:
        click.echo(_head(stream))
        if skipped := stream.get("skipped"):
            click.echo(
                f"  the lab could not keep up and skipped {skipped} of each sender's datagrams; "
                "start it with a lower --speed"
            )
        if any(row.strip() for row in stream["rows"]):
            for line in grid.lines(_matrix(stream), str):
                click.echo(f"  {line}".rstrip())
        for switch, ports in stream["members"].items():
            click.echo(f"  {switch} has {f'members on {format_names(ports)}' if ports else 'no members'}")
    return ExitCode.PASSED


def _head(stream: dict[str, Any]) -> str:
    to = (
        f"{stream['group']} port {stream['port']}"
        if stream["cast"] == "multicast"
        else "each receiver by unicast"
    )
    state = f"one datagram every {seconds(stream['period_s'])}" if stream["runs"] else "not running"
    return f"{stream['name']} to {to}: {state}"


def _matrix(stream: dict[str, Any]) -> Matrix:
    senders, receivers = tuple(stream["senders"]), tuple(stream["receivers"])
    rows = tuple(tuple(Reception(sign) for sign in row) for row in stream["rows"])
    wrong = tuple(
        (sender, receiver)
        for sender, row in zip(senders, stream["rows"], strict=True)
        for receiver, sign in zip(receivers, row, strict=True)
        if sign in _LOST
    )
    return Matrix(senders=senders, receivers=receivers, rows=rows, wrong=wrong)
