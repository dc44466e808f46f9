"""The notices that precede a slow lab on stderr: the preliminary result, and a missing kernel."""

from collections.abc import Iterable

import click

from _mcast.engine.runner import backends
from _mcast.terminal import fit_terminal
from .progress import announce

REPLICA_LIMITS = "the lab runs in real time, which takes minutes, and may lack VLANs and bonds"


def show_preliminary(lines: Iterable[str]) -> None:
    """Print a result that a replica is about to test."""
    heading = "PRELIMINARY result (a prediction that no lab has confirmed):"
    announce(fit_terminal("\n  ".join((heading, *lines)), err=True))


def note_missing_kernel(consequence: str) -> None:
    """Print the consequence and the remedy on stderr, unless the kernel runs on this host."""
    if note := backends.describe_missing_kernel(consequence):
        click.echo(fit_terminal(note, err=True), err=True)
