"""Locates the harness's folders in the user's cache directory.

The cached data can be regenerated, so the folders are safe to delete.
"""

from __future__ import annotations

import os
from pathlib import Path


def folder(name: str) -> Path:
    """Return $XDG_CACHE_HOME/multicast-harness/NAME, following the XDG Base Directory Specification."""
    cache = os.environ.get("XDG_CACHE_HOME", "")
    try:
        base = Path(cache) if Path(cache).is_absolute() else Path.home() / ".cache"
    except RuntimeError:  # no home directory: use Debian's placeholder
        base = Path("/nonexistent")
    return base / "multicast-harness" / name
