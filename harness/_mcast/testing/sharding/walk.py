"""Traverse the output folders of CI jobs."""

import os
from collections.abc import Callable, Iterator
from pathlib import Path

_IGNORED = (".git", ".venv", "node_modules")


def walk(top: Path, on_error: Callable[[OSError], None] | None = None) -> Iterator[tuple[Path, list[str]]]:
    """Yield each folder below ``top`` with the names of its files, parents first.

    Symbolic links are followed, but each folder is visited only once.
    """
    seen: set[str] = set()
    for folder, subfolders, files in os.walk(top, onerror=on_error, followlinks=True):
        real = os.path.realpath(folder)
        if real in seen:
            subfolders.clear()
            continue
        seen.add(real)
        subfolders[:] = sorted(name for name in subfolders if name not in _IGNORED)
        yield Path(folder), files
