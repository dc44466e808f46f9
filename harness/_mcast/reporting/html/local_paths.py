"""Remove the user's local directory names from the text of a report."""

import re
from collections.abc import Callable, Iterable

_ARCHIVE = re.compile(r"[^/\\]*\.(?:tar(?:\.\w+)?|t[gx]z|zip)(?:[/\\]|$)")
_DIRECTORY = re.compile(r"(?:.*[/\\])?")


def make_path_shortener(paths: Iterable[str]) -> Callable[[str], str]:
    """Return a function that removes the local directories of ``paths`` from a text.

    The path of an archive member then starts at the archive. Other paths become relative to their common
    parent directory, because the subdirectories may identify a host.
    """
    directories = set()
    plain = set()
    for path in set(paths):
        if found := _ARCHIVE.search(path):
            directories.add(path[: found.start()])
        elif directory := _directory_of(path):
            plain.add(directory)
    shared = _common_directory(plain)
    directories |= {shared} if shared.strip("/\\") else plain
    longest_first = sorted((name for name in directories if name.strip("/\\")), key=len, reverse=True)
    if not longest_first:
        return str
    pattern = re.compile(rf"(?<![\w./\\-])(?:{'|'.join(map(re.escape, longest_first))})")
    return lambda text: pattern.sub("", text)


def _common_directory(directories: set[str]) -> str:
    """Return the longest directory that contains all the directories, which may use either separator."""
    shared = min(directories, default="")
    for directory in directories:
        while not directory.startswith(shared):
            shared = _directory_of(shared[:-1])
    return shared


def _directory_of(path: str) -> str:
    found = _DIRECTORY.match(path)
    return found[0] if found else ""
