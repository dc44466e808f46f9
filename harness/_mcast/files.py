"""Atomic file output: a failed or interrupted write leaves the previous contents in place."""

from __future__ import annotations

import errno
import os
import re
import stat
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import BinaryIO

_DESCRIPTOR = re.compile(r"/dev/std(out|err)|/dev/fd/\d+|/proc/[\w-]+/fd/\d+")
_NAME_LENGTH = 40
"""The maximum number of characters of the target file name to include in a temporary file name.

A file name is limited to 255 bytes, and each character takes up to 4 bytes.
"""


def is_stream(path: Path) -> bool:
    """Return whether a path is a device, a pipe or an open file descriptor.

    Such a path cannot be replaced by another file.
    """
    if _DESCRIPTOR.fullmatch(str(path)):
        return True
    return path.exists() and not path.is_file() and not path.is_dir()


def encode_text(content: str | bytes) -> bytes:
    """Encode text as UTF-8. Bytes are returned unchanged."""
    # A file name that is not valid UTF-8 puts lone surrogates into the text.
    return content.encode("utf-8", "backslashreplace") if isinstance(content, str) else content


def write_atomically(path: Path, content: str | bytes, *, executable: bool = False) -> None:
    """Replace a file with new content, or leave it unchanged. Text is encoded as UTF-8. Raises OSError."""
    with replacing(path, executable=executable) as file:
        file.write(encode_text(content))


@contextmanager
def replacing(path: Path, *, executable: bool = False) -> Iterator[BinaryIO]:
    """Open a temporary file that replaces ``path`` if the block ends without an exception. Raises OSError.

    An existing file keeps its owner and permissions, and a symbolic link keeps pointing to its target. A
    read-only file is not replaced. Devices and pipes, such as /dev/stdout, are written directly.
    """
    if is_stream(path):
        with path.open("ab") as stream:
            yield stream
        return
    target = Path(os.path.realpath(path))
    if target.exists() and not os.access(target, os.W_OK):
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), str(path))
    temporary = target.parent / f".{target.name[:_NAME_LENGTH]}.{os.urandom(6).hex()}.tmp"
    try:
        with temporary.open("xb") as file:
            _copy_permissions(target, temporary)
            if executable:
                mode = stat.S_IMODE(temporary.stat().st_mode)
                temporary.chmod(mode | (mode & 0o444) >> 2)
            yield file
            file.flush()
            os.fsync(file.fileno())
        temporary.replace(target)
    finally:
        with suppress(OSError):
            temporary.unlink()


def _copy_permissions(source: Path, destination: Path) -> None:
    """Copy the owner and mode from the source file to the destination file.

    Nothing is copied if the source does not exist. Changes that the user's privileges or the file system do
    not allow are skipped.
    """
    try:
        status = source.stat()
    except FileNotFoundError:
        return
    if hasattr(os, "chown"):
        for owner, group in ((-1, status.st_gid), (status.st_uid, -1)):
            with suppress(OSError):
                os.chown(destination, owner, group)
    with suppress(PermissionError):  # FAT has no permissions.
        destination.chmod(stat.S_IMODE(status.st_mode))
