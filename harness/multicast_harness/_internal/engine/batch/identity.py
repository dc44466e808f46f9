"""Identify the harness by a digest of its source code.

The version number is not enough, because checkouts and installations of the same version may differ.
"""

from __future__ import annotations

import hashlib
import sys
from functools import cache
from pathlib import Path

import multicast_harness


@cache
def identity() -> str:
    """Return a string that identifies this build of the harness.

    The string contains the harness version, the Python version and a digest of the source files that affect
    predictions.
    """
    root = Path(multicast_harness.__file__).parent
    source = hashlib.blake2b(digest_size=8)
    files = (*root.rglob("*.py"), *(root / "scenario" / "profiles").rglob("*.yaml"))
    for name in sorted(file.relative_to(root).as_posix() for file in files):  # same order on all systems
        text = (root / name).read_bytes()
        source.update(f"{name} {len(text)}\n".encode() + text)
    python = ".".join(map(str, sys.version_info[:2]))
    return f"{multicast_harness.__version__} on Python {python}, source {source.hexdigest()}"
