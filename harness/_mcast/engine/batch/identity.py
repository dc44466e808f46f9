"""Identify the harness by a digest of its source code.

The version number is not enough, because checkouts and installations of the same version may differ.
"""

import hashlib
import os
import sys
from collections.abc import Iterable
from functools import cache
from pathlib import Path

import multicast_harness
from multicast_harness import shipped


@cache
def identity() -> str:
    """Return a string that identifies this build of the harness.

    The string contains the harness version, the Python version and a digest of the source files that affect
    predictions.
    """
    source = source_digest(shipped.source_folders())
    python = ".".join(map(str, sys.version_info[:2]))
    return f"{multicast_harness.__version__} on Python {python}, source {source}"


def source_digest(packages: Iterable[Path]) -> str:
    """Return a digest of the modules and YAML data in the folders of some packages.

    The bundled scenarios are omitted, because an installed package contains them and a checkout does not.
    """
    digest = hashlib.blake2b(digest_size=8)
    for package in packages:
        for here, folders, files in os.walk(package):
            folders[:] = sorted(set(folders) - {"__pycache__", "shipped"})  # same order on all systems
            folder = Path(here)
            prefix = folder.relative_to(package.parent).as_posix()
            for name in sorted(files):
                if name.endswith((".py", ".yaml")):
                    text = (folder / name).read_bytes()
                    digest.update(f"{prefix}/{name} {len(text)}\n".encode() + text)
    return digest.hexdigest()
