"""The sites in benchmarks/layouts, and edits of their files."""

from __future__ import annotations

from pathlib import Path

from benchmarks.accuracy.rollout_cases.model import Edit, sub

LAYOUTS = Path(__file__).parents[1] / "layouts"
NAMES = tuple(sorted(path.name for path in LAYOUTS.iterdir() if path.is_dir()))


def append(pattern: str, text: str) -> Edit:
    """Return the edit that appends text to every file that matches a pattern."""
    return sub(pattern, r"\Z", text)


def write(name: str, text: str) -> Edit:
    """Return the edit that creates or replaces a file."""
    return lambda files: files.write(name, text)
