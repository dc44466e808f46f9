"""The command-line options that control how commands handle the assumptions that a result depends on."""

from __future__ import annotations

import click

strict_option = click.option(
    "--strict", is_flag=True, help="Exit with code 7 if a result passes but depends on assumptions."
)
all_assumptions_option = click.option(
    "--all-assumptions", is_flag=True, help="List every assumption instead of a summary."
)
