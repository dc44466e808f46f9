"""Locates the harness's folders in the user's cache directory.

The cached data can be regenerated, so the folders are safe to delete.
"""

from pathlib import Path

lazy from platformdirs.unix import Unix

_NAME = "multicast-harness"


def folder(name: str) -> Path:
    """Return $XDG_CACHE_HOME/multicast-harness/NAME, following the XDG Base Directory Specification."""
    try:
        return Unix(_NAME).user_cache_path / name
    except RuntimeError:  # no home directory: use Debian's placeholder
        return Path("/nonexistent", _NAME, name)
