"""List, hash and delete root file systems. No function follows a symbolic link out of them."""

import errno
import hashlib
import os
import shutil
import stat
from collections.abc import Iterable, Iterator
from pathlib import Path, PurePosixPath
from typing import NamedTuple

KERNEL_FOLDERS = ("dev", "proc", "sys")
"""The top-level folders that a lab provides, and that may be mount points in a user's folder."""
_MAX_LINKS = 40
"""The number of symbolic links that Linux follows in one path (path_resolution(7))."""


class Entry(NamedTuple):
    """A file, folder or link. ``name`` is its path relative to the root."""

    name: str
    path: str
    status: os.stat_result


def walk(root: Path, excluded: tuple[str, ...] = ()) -> Iterator[Entry]:
    """Yield the entries below a folder in a fixed order, each folder before its content.

    Entries that vanish or are inaccessible are left out, because a tool may still be writing the folder.
    """
    pending = [""]
    while pending:
        prefix = pending.pop()
        try:
            children = sorted(os.scandir(root / prefix), key=lambda child: child.name)
        except OSError:
            continue
        for child in children:
            name = prefix + child.name
            if name in excluded:
                continue
            try:
                status = child.stat(follow_symlinks=False)
            except OSError:
                continue
            yield Entry(name, child.path, status)
            if stat.S_ISDIR(status.st_mode):
                pending.append(f"{name}/")


def resolve(root: Path, path: PurePosixPath) -> Path | None:
    """Return the host's path for a path in an image, or None if its symbolic links form a loop."""
    current, remaining, links = root, list(path.parts), 0
    while remaining and links <= _MAX_LINKS:
        part = remaining.pop(0)
        if part.startswith("/"):
            current = root
        elif part == "..":
            current = root if current == root else current.parent
        elif os.path.islink(current / part):  # noqa: PTH114  must not raise
            remaining[:0] = (current / part).readlink().parts
            links += 1
        else:
            current /= part
    return None if remaining else current


def owner_in_lab(status: os.stat_result) -> tuple[int, int]:
    """Return the user and group of a file. The current user is root in a lab."""
    uid = 0 if status.st_uid == os.geteuid() else status.st_uid
    gid = 0 if status.st_gid == os.getegid() else status.st_gid
    return uid, gid


def fingerprint(entries: Iterable[Entry]) -> str:
    """Return a value that changes whenever one of the entries changes, without reading the files."""
    digest = hashlib.sha256()
    for name, _, status in entries:
        # Unlike the modification time, the change time cannot be reset by a reproducible build.
        digest.update(ascii((name, status.st_ino, status.st_size, status.st_ctime_ns)).encode())
    return digest.hexdigest()


def content_digest(root: Path, settings: bytes = b"") -> str:
    """Return a digest of the names, modes, owners and contents of a folder's files, and of ``settings``."""
    digest = hashlib.sha256(settings)
    for name, path, status in walk(root, KERNEL_FOLDERS):
        content = ""
        if stat.S_ISLNK(status.st_mode):
            content = str(Path(path).readlink())
        elif stat.S_ISREG(status.st_mode):
            with Path(path).open("rb") as file:
                content = hashlib.file_digest(file, "sha256").hexdigest()
        digest.update(ascii((name, status.st_mode, *owner_in_lab(status), content)).encode())
    return f"sha256:{digest.hexdigest()}"


def delete(root: Path) -> None:
    """Delete a folder if it exists, including its read-only subfolders.

    Raises OSError. Nothing is deleted if another file system is mounted below the folder.
    """
    if not root.exists():
        return
    device = root.stat().st_dev
    for entry in walk(root):
        if not stat.S_ISDIR(entry.status.st_mode):
            continue
        if entry.status.st_dev != device:
            raise OSError(errno.EBUSY, "a file system is mounted here; unmount it", entry.path)
        Path(entry.path).chmod(stat.S_IRWXU)
    shutil.rmtree(root)
