"""The command-line options that control how commands handle the assumptions that a result depends on."""

import click

from _mcast.engine.runner.sensitivity import STRICT_ALTERNATIVES

alternatives_option = click.option(
    "--alternatives",
    metavar="N",
    type=click.IntRange(0),
    help="Also predict up to N combinations of other values for the undocumented vendor defaults, to find "
    f"out which of them matter. Defaults to 0, or to {STRICT_ALTERNATIVES} with --strict.",
)
no_cache_option = click.option("--no-cache", is_flag=True, help="Do not read or write the prediction cache.")
