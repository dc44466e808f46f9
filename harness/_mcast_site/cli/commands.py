"""Load the subcommands of ``mcast`` that the site tools implement."""

from importlib import import_module

import click

lazy from .live.probe_tool import probe_tool

_MODULES = {
    "audit": "configs.audit",
    "check-change": "configs.check_change",
    "diagnose": "live.diagnose",
    "emit": "configs.emit",
    "fix": "configs.fix",
    "import": "configs.importing",
    "read": "live.read",
    "rehearse": "configs.rehearse",
    "tools": "live.tools",
}
"""The module of each command. All other commands are probe tools."""


def load_command(name: str) -> click.Command:
    """Import and return a subcommand."""
    if name not in _MODULES:
        return probe_tool(name)
    command: click.Command = import_module(f".{_MODULES[name]}", __package__).command
    return command
