"""Expose the probe tools as ``mcast`` subcommands.

Each subcommand passes all arguments to its tool and exits with the tool's status.
"""

from importlib import import_module

import click

from _mcast.errors import ExitCode
from _mcast_site.probes.__main__ import TOOLS


def probe_tool(name: str) -> click.Command:
    """Return a command that delegates to the named tool."""

    def run_tool(words: tuple[str, ...]) -> ExitCode:
        return ExitCode(import_module(TOOLS[name]).main(words))

    return click.Command(
        name,
        callback=run_tool,
        params=[click.Argument(["words"], nargs=-1, type=click.UNPROCESSED)],
        add_help_option=False,
        context_settings={"ignore_unknown_options": True, "allow_interspersed_args": False},
    )
