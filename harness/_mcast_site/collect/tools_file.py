"""The standalone tools file, a zip application with the packages that run on cluster nodes."""

from __future__ import annotations

import io
import zipfile
from collections.abc import Iterator
from importlib.resources import files
from importlib.resources.abc import Traversable

_CONTENTS = {
    "multicast_harness": ("__init__.py",),
    "_mcast": (
        "algorithms.py",
        "assumptions.py",
        "config",
        "errors.py",
        "files.py",
        "net",
        "platform_names.py",
        "secrets",
        "streams.py",
        "terminal.py",
        "text.py",
    ),
    "_mcast_site": ("collect", "diagnosis", "facts", "model", "probes", "site_options.py"),
}
"""The contents of the file by package. An import contract limits them to the standard library."""
_MAIN = """\
import sys

if sys.version_info < (3, 11):  # this check must parse in old versions of Python too
    sys.stderr.write("%s needs Python 3.11 or newer; found %s\\n" % (sys.argv[0], sys.version.split()[0]))
    sys.exit(6)

from _mcast_site.probes.__main__ import main

sys.exit(main())
"""
SHEBANG = b"#!/usr/bin/env python3\n"
_DATE = (1980, 1, 1, 0, 0, 0)


def build_tools_file() -> bytes:
    """Return the content of the tools file. This also works when running from a tools file."""
    sources: dict[tuple[str, ...], bytes] = {}
    for package, names in _CONTENTS.items():
        sources[package, "__init__.py"] = b""  # zipimport would not find a namespace package
        for name in names:
            sources.update(_sources(files(package) / name, (package,)))
    output = io.BytesIO()
    output.write(SHEBANG)
    with zipfile.ZipFile(output, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr(_entry("__main__.py"), _MAIN)
        for parts in sorted(sources):
            archive.writestr(_entry("/".join(parts)), sources[parts])
    return output.getvalue()


def _entry(name: str) -> zipfile.ZipInfo:
    entry = zipfile.ZipInfo(name, _DATE)
    entry.compress_type = zipfile.ZIP_DEFLATED
    entry.external_attr = 0o644 << 16
    return entry


def _sources(entry: Traversable, parents: tuple[str, ...]) -> Iterator[tuple[tuple[str, ...], bytes]]:
    """Yield the path components and the content of each module in or below an entry."""
    parts = (*parents, entry.name)
    if entry.is_dir():
        for child in entry.iterdir():
            yield from _sources(child, parts)
    elif entry.name.endswith(".py"):
        yield parts, entry.read_bytes()
