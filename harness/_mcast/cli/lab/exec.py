"""``mcast exec``: run a program on a node of a persistent lab, as if it had been started there."""

import click

from _mcast.engine.control import client
from ..shared.lab_options import lab_option, run_program

_EXAMPLES = """Run a program on a node, or in a switch's network namespace.

The program uses this command's standard streams and receives its signals, and this command exits with the
program's exit code. The program is terminated when the lab stops.

\b
Examples:
  mcast exec n1 -- ip maddr show eth0
  mcast exec n1 -- mcast omping n1 n2 n3
  mcast exec sw1 -- bridge -d mdb show
"""


@click.command(name="exec", help=_EXAMPLES, context_settings={"allow_interspersed_args": False})
@lab_option
@click.argument("node")
@click.argument("argv", metavar="COMMAND...", nargs=-1, required=True, type=click.UNPROCESSED)
def command(lab: str | None, node: str, argv: tuple[str, ...]) -> None:
    """Run a program and exit with its status."""
    argv = argv[1:] if argv[0] == "--" else argv
    if not argv:
        raise click.UsageError(
            f"no command given; specify the program to run, for example: mcast exec {node} -- ip addr"
        )
    entered = client.send_request(client.select_lab(lab), "enter", device=node)
    raise SystemExit(run_program(entered, argv, {}))
