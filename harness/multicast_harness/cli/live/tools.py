"""``mcast tools``: bundle the probe tools into a single file that runs on cluster nodes."""

from __future__ import annotations

import io
import shlex
import zipfile
from collections.abc import Iterator
from pathlib import Path

import click

import multicast_harness
from multicast_harness._output import Kind, write_output
from multicast_harness.errors import ExitCode

_EXAMPLES = """Bundle the probe tools (omping, ssmping, asmping, mcfirst, listen and others) into a single
file.

To run the file, a node needs only Python 3.11 or newer. It needs no other packages and no root access,
although listen requires packet capture privileges. The same version always produces an identical file.

\b
Examples:
  mcast tools mcast-tools.pyz
  scp mcast-tools.pyz node1: && ssh node1 python3 mcast-tools.pyz omping node1 node2 node3
"""

PARTS = ("diagnostics", "net")
"""The packages that are bundled into the probe tool archive.

These packages depend only on the standard library, as enforced by the import contract.
"""
_MODULES = ("__init__.py", "_files.py", "_secrets.py", "_terminal.py", "assumptions.py", "errors.py")
_MAIN = """\
import sys

if sys.version_info < (3, 11):  # this check must parse in old versions of Python too
    sys.stderr.write("%s needs Python 3.11 or newer; found %s\\n" % (sys.argv[0], sys.version.split()[0]))
    sys.exit(6)

from multicast_harness.diagnostics.tools.__main__ import main

sys.exit(main())
"""
_SHEBANG = b"#!/usr/bin/env python3\n"
_KIND = Kind(name="probe tool archive", starts=(_SHEBANG + b"PK",), suffixes=(".pyz",))
_DATE = (1980, 1, 1, 0, 0, 0)


@click.command(name="tools", help=_EXAMPLES)
@click.argument("file", metavar="FILE", type=click.Path(dir_okay=False, path_type=Path))
def command(file: Path) -> ExitCode:
    """Write the single-file archive of the probe tools atomically."""
    content = _archive()
    write_output(file, content, _KIND, executable=True)
    command_line = shlex.join(["python3", str(file)])
    click.echo(
        f"{file}: {len(content) // 1024} KiB; to list the bundled tools, run: {command_line}", err=True
    )
    return ExitCode.PASSED


def _archive() -> bytes:
    output = io.BytesIO()
    output.write(_SHEBANG)
    with zipfile.ZipFile(output, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr(_entry("__main__.py"), _MAIN)
        for name, source in _sources():
            archive.writestr(_entry(name), source.read_bytes())
    return output.getvalue()


def _entry(name: str) -> zipfile.ZipInfo:
    entry = zipfile.ZipInfo(name, _DATE)
    entry.compress_type = zipfile.ZIP_DEFLATED
    entry.external_attr = 0o644 << 16
    return entry


def _sources() -> Iterator[tuple[str, Path]]:
    """Yield the path in the archive and the source path of each module that the probe tools need.

    The modules are sorted by name.
    """
    root = Path(multicast_harness.__file__).parent
    found = [root / name for name in _MODULES]
    for part in PARTS:
        found += (root / part).rglob("*.py")
    for source in sorted(found):
        yield f"multicast_harness/{source.relative_to(root).as_posix()}", source
