"""Sanitises the file and host names from a bundle, and splits paths."""

import re
from collections.abc import Iterator

_ARCHIVE_SUFFIX = re.compile(r"(?:\.tar)?\.(?:gz|xz|bz2|zst)$|\.(?:tar|tgz|txz|tbz2?|zip)$", re.IGNORECASE)
_HOST = re.compile(r"\w[\w.-]{0,252}", re.ASCII)
_ADDRESS = re.compile(r"[\d.]+")


def host_name(text: str) -> str:
    """Return a host name without its domain, or an empty string if the text is not a host name."""
    name = text.strip()
    if not _HOST.fullmatch(name):
        return ""
    return name if _ADDRESS.fullmatch(name) else name.partition(".")[0]


def base_name(name: str) -> str:
    """Return the last component of a path, without the suffix of an archive or a compressed file."""
    return _ARCHIVE_SUFFIX.sub("", name.rpartition("/")[2])


def has_archive_suffix(name: str) -> bool:
    """Return whether a file is named like a tar or zip archive."""
    suffix = _ARCHIVE_SUFFIX.search(name)
    return suffix is not None and suffix[0].lower().startswith((".t", ".zip"))


def splits(name: str) -> Iterator[tuple[str, str]]:
    """Yield each parent folder of a path, innermost first, together with the rest of the path.

    The last folder is the empty string, which represents the working directory.
    """
    at = len(name)
    while (at := name.rfind("/", 0, at)) > 0:
        yield name[:at], name[at + 1 :]
    yield "", name


def join(folder: str, name: str) -> str:
    """Return the path of a file in a folder. An empty folder name represents the working directory."""
    return f"{folder}/{name}" if folder else name
