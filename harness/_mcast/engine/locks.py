"""Advisory locks on folders. The operating system releases a lock when its last descriptor is closed."""

import hashlib
import os
import sys
from pathlib import Path

from .. import caches

try:
    import fcntl
except ImportError:
    _HAS_FLOCK = False
else:
    _HAS_FLOCK = True


def try_lock(folder: Path, *, shared: bool = False) -> int | None:
    """Lock a folder without waiting, and return the descriptor that holds the lock.

    Return None if the folder is already locked or does not exist. Several ``shared`` locks can coexist,
    except on Windows. Raises OSError.
    """
    try:
        descriptor = _open(folder)
    except FileNotFoundError:
        return None
    is_locked = False
    try:
        is_locked = _lock(descriptor, shared=shared)
    finally:
        if not is_locked:
            os.close(descriptor)
    return descriptor if is_locked else None


def _open(folder: Path) -> int:
    """Open the file or folder on which the operating system lock is taken, and return its descriptor.

    Windows can neither open a folder nor rename a folder that contains an open file. On Windows, the lock is
    therefore taken on an empty file in the user's cache, named after the folder's path.
    """
    if sys.platform != "win32" and _HAS_FLOCK:
        return os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
    name = hashlib.sha256(os.fsencode(os.path.normcase(folder.resolve(strict=True)))).hexdigest()
    locks = caches.folder("locks")
    locks.mkdir(parents=True, exist_ok=True)
    return os.open(locks / name, os.O_RDWR | os.O_CREAT, 0o600)


def _lock(descriptor: int, *, shared: bool) -> bool:
    """Try to lock a file descriptor. Return False if the lock is already held through another descriptor."""
    try:
        if sys.platform != "win32" and _HAS_FLOCK:
            mode = fcntl.LOCK_SH if shared else fcntl.LOCK_EX
            fcntl.flock(descriptor, mode | fcntl.LOCK_NB)
        elif sys.platform == "win32":
            import msvcrt  # noqa: PLC0415  exists only on Windows

            msvcrt.locking(descriptor, msvcrt.LK_NBLCK, 1)
    except BlockingIOError, PermissionError:
        return False
    return True
