"""``mcast tools``: bundle the probe tools into a single file that runs on cluster nodes."""

import shlex
from pathlib import Path

import click

from _mcast.errors import ExitCode
from _mcast.output import OutputKind, write_output
from _mcast_site.collect.tools_file import SHEBANG, build_tools_file

_EXAMPLES = """Bundle the probe tools (collect, listen, omping, ssmping and others) into a single file.

To run the file, a node needs only Python 3.11 or newer. It needs no other packages and no root access,
although listen requires packet capture privileges. The same version always produces an identical file.

\b
Examples:
  mcast tools mcast-tools.pyz
  scp mcast-tools.pyz node1: && ssh node1 python3 mcast-tools.pyz omping node1 node2 node3
"""

_KIND = OutputKind(name="probe tool archive", starts=(SHEBANG,), checksum_after=1)


@click.command(name="tools", help=_EXAMPLES)
@click.argument("file", metavar="FILE", type=click.Path(dir_okay=False, path_type=Path))
def command(file: Path) -> ExitCode:
    """Write the single-file archive of the probe tools atomically."""
    content = build_tools_file()
    write_output(file, content, _KIND, executable=True)
    command_line = shlex.join(["python3", str(file)])
    click.echo(
        f"{file}: {len(content) // 1024} KiB; to list the bundled tools, run: {command_line}", err=True
    )
    return ExitCode.PASSED
