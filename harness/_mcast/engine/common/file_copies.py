"""Read and write the files that a test copies to or from a node, and read the logs of programs."""

import errno
import glob
import os
import stat
from collections.abc import Iterator, Sequence
from pathlib import Path

FileEntry = tuple[str, int, bytes]
"""The path, the ``st_mode`` and the content of a file, a directory or a symbolic link."""
MAX_LOG_BYTES = 1 << 20
_COPIED_PERMISSIONS = 0o1777
"""A copy has another owner, so it loses the set-user-ID and set-group-ID bits."""


def read_tree(source: Path) -> list[FileEntry]:
    """Return a file, or a directory followed by its contents, with paths relative to ``source``.

    Within a directory, links are not followed, and sockets, pipes and devices are omitted. Raises OSError.
    """
    mode = source.stat().st_mode
    if not stat.S_ISREG(mode) and not stat.S_ISDIR(mode):
        raise OSError(errno.EINVAL, "not a regular file or a directory", str(source))
    return list(_read_entries(source, Path(), mode))


def _read_entries(source: Path, name: Path, mode: int) -> Iterator[FileEntry]:
    path = source / name
    if stat.S_ISREG(mode):
        yield str(name), mode, _read_file(path)
    elif stat.S_ISLNK(mode):
        yield str(name), mode, os.fsencode(path.readlink())
    elif stat.S_ISDIR(mode):
        yield str(name), mode, b""
        for child in sorted(path.iterdir()):
            try:
                yield from _read_entries(source, name / child.name, child.lstat().st_mode)
            except FileNotFoundError:  # a running program has deleted it
                continue


def write_tree(target: Path, entries: Sequence[FileEntry]) -> None:
    """Write the result of ``read_tree``, and replace the files that exist. Raises OSError."""
    target = target.resolve()
    target.parent.mkdir(parents=True, exist_ok=True)
    for name, mode, content in entries:
        path = target / name
        if path.is_symlink() or (path.is_file() and not stat.S_ISDIR(mode)):
            path.unlink()
        if stat.S_ISDIR(mode):
            path.mkdir(mode=0o700, exist_ok=True)
        elif stat.S_ISLNK(mode):
            path.symlink_to(os.fsdecode(content))
        else:
            path.touch(mode=0o600, exist_ok=False)
            path.write_bytes(content)
    for name, mode, _ in reversed(entries):  # a read-only directory must be filled first
        if not stat.S_ISLNK(mode):
            set_permissions(target / name, mode)


def set_permissions(copy: Path, mode: int) -> None:
    """Give a copy the permissions of its source."""
    copy.chmod(mode & _COPIED_PERMISSIONS)


def read_logs(pattern: str) -> list[tuple[str, bytes, str]]:
    """Return the path of each regular file that matches, with its end or the reason why it is unreadable."""
    logs = []
    for name in sorted(filter(os.path.isfile, {pattern, *glob.glob(pattern)})):  # noqa: PTH207  absolute
        try:
            logs.append((name, _read_file(Path(name), MAX_LOG_BYTES), ""))
        except OSError as error:
            logs.append((name, b"", str(error.strerror)))
    return logs


def _read_file(path: Path, last_bytes: int | None = None) -> bytes:
    """Read a file or its end, without waiting for a kernel file such as /proc/kmsg."""
    with os.fdopen(os.open(path, os.O_RDONLY | os.O_NONBLOCK), "rb") as file:
        if last_bytes is not None:
            file.seek(max(0, os.fstat(file.fileno()).st_size - last_bytes))
        return file.read(last_bytes) or b""
