"""The ``--write-fix`` option of ``mcast diagnose`` and ``mcast fix``."""

from pathlib import Path

import click

from _mcast.cli.shared import common
lazy from _mcast_site.api.writing import write_fix
lazy from _mcast_site.changes.planned.folder import UnwritableFixError, WrittenFix
lazy from _mcast_site.model.changes import SiteChange

write_fix_option = click.option(
    "--write-fix",
    "fix_folder",
    type=common.OUTPUT_FOLDER,
    metavar="DIR",
    help="Write the files that the fix changes to DIR, and print the mcast rehearse command for them.",
)


def write_fix_folder(change: SiteChange | None, folder: Path) -> WrittenFix | None:
    """Write a fix. Return None, after printing the reason, if there is no fix that can be written."""
    try:
        return write_fix(change, folder)
    except UnwritableFixError as error:
        common.report_unwritten(folder, "fix", error)
        return None


def print_next_step(written: WrittenFix) -> None:
    """Print the written files, and the command that rehearses them."""
    click.echo()
    for path in written.files:
        click.echo(f"wrote {path}")
    for reason in written.accepted:
        click.echo(f"The command below accepts that {reason}.")
    click.echo(f"To test the fix and get its runbook, run:\n  {written.command}")
