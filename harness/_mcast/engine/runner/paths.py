"""Relative paths that also work on Windows, where no relative path leads to another drive."""

import os
from pathlib import Path


def relative_path(path: Path | str, start: Path | str = os.curdir) -> Path:
    """Return ``path`` relative to ``start``, or an absolute path if ``path`` and ``start`` are on different
    Windows drives.
    """
    try:
        return Path(os.path.relpath(path, start))
    except ValueError:
        return Path(path).absolute()
