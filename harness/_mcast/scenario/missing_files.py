"""The error message for a scenario path that does not exist."""

from pathlib import Path

from .file_names import SUFFIXES
from .source.suggestions import closest_match

_ENDINGS = (*SUFFIXES, ".scenario", ".yaml", ".yml")


def describe_missing(path: Path) -> str:
    """State that the path does not exist, and suggest a YAML file or folder beside it with a similar name."""
    return f"no such file or folder{_suggestion(path)}"


def _suggestion(path: Path) -> str:
    try:
        entries = [
            entry for entry in path.parent.iterdir() if entry.name.endswith(_ENDINGS) or entry.is_dir()
        ]
    except OSError, ValueError:
        return ""
    # Names are compared without their endings, which would make all scenario files look alike.
    by_stem: dict[str, Path] = {}
    for entry in sorted(entries, key=lambda entry: (not entry.name.endswith(_ENDINGS[0]), entry.name)):
        if entry.name != path.name:
            by_stem.setdefault(_stem(entry.name), entry)
    stem = closest_match(_stem(path.name), by_stem)
    return f'; did you mean "{by_stem[stem]}"?' if stem else ""


def _stem(name: str) -> str:
    return next((name.removesuffix(ending) for ending in _ENDINGS if name.endswith(ending)), name)
