"""Make a private copy of the host's tree the root directory of a mount namespace.

The new root starts without any of the host's mounts, and only the shared paths and the kernel's folders are
attached as they are. Every other part becomes the lower layer of an overlay, or else is attached read-only.
An overlay does not include the mounts below it, so a mount that this module misses is invisible.

Without root, the kernel rejects an overlay of a folder that has mounts below it. Such a folder has the
entries that existed when the node was first used, and its large files are read-only. An entry of an emptied
folder stays as a private copy if it contains a shared path, Python or a directory in PATH.
"""

import errno
import os
import stat
from collections.abc import Collection, Iterable
from contextlib import suppress
from pathlib import Path

from _mcast.engine.control.mount_table import HOST_COPY, LOCKED_FLAGS, list_mounts
from _mcast.net.sockets import system_calls as kernel
from . import image_root, kernel_folders

MAX_EXPOSED_ENTRIES = 500
"""The size of the largest folder that is rebuilt from its entries. Each entry may need a mount."""
_MAX_COPIED_BYTES = 1 << 18
_ROOT = Path("/")
NEW_ROOT = "root"
"""The mount point of the new root while it is built, relative to the folder of the layers."""
_KERNEL_FOLDERS = (Path("/proc"), Path("/sys"), Path("/dev/pts"))
_DEVICE_FOLDERS = (kernel_folders.DEV, kernel_folders.DEV / "net")


class HostRoot:
    """A private copy of the host's tree.

    Writes reach the host only in ``shared``. The ``emptied`` folders keep only those entries that lead to
    a path in ``visible``. No path may contain a symbolic link.
    """

    def __init__(self, shared: Iterable[Path], emptied: Iterable[Path], visible: Collection[Path]) -> None:
        self._mounts = {mount.point: mount.kind for mount in list_mounts().values()}
        self._shared = {*shared, *_KERNEL_FOLDERS}
        self._emptied = set(emptied).difference(visible)
        self._visible = visible
        self._layers = 0
        self.overlays: set[int] = set()
        """The device numbers of the overlays."""
        self.rebuilt: set[int] = set()
        """The device numbers of the folders in memory that replace an overlay."""
        self.empty: set[int] = set()
        """The device numbers of the emptied folders."""

    def enter(self) -> None:
        """Build the copy, and make it the root directory. Raises OSError."""
        layers = kernel.anonymous_mount("tmpfs")
        try:
            # Absolute paths still lead to the host, because a mount on / does not change a process's root.
            kernel.attach_mounts(layers, "/")
            os.fchdir(layers)
        finally:
            os.close(layers)
        Path(NEW_ROOT).mkdir()
        self._add(_ROOT, {*self._mounts, *self._shared, *self._emptied, kernel_folders.DEV})
        # A process that enters the namespace gets the last mount on /. Docker would forbid pivot_root.
        os.chdir(NEW_ROOT)
        kernel.mount(".", "/", None, kernel.MS_MOVE)
        os.chroot(".")

    def _add(self, path: Path, points: Collection[Path]) -> None:
        """Add a path whose mount point exists. ``points`` includes those below it that need a mount."""
        prefix = os.path.join(path, "")  # noqa: PTH118  comparing strings is much faster
        below = {point for point in points if point != path and str(point).startswith(prefix)}
        if path in self._shared:
            kernel.mount(str(path), _target(path), None, kernel.MS_BIND | kernel.MS_REC)
            self._add_outermost(below & self._emptied, below)
        elif path in self._emptied:
            self.empty.add(self._rebuild(path, entries_towards(path, self._visible), below))
        elif path == kernel_folders.DEV and kernel_folders.is_host_protected():
            kept = kernel_folders.HARMLESS_ENTRIES | entries_towards(path, self._visible)
            self.rebuilt.add(self._rebuild(path, kept, below))
            Path(_target(path)).chmod(0o755)  # a sticky folder would deny O_CREAT for the host's devices
            kernel_folders.create_terminal_multiplexer(Path(_target(path)))
        elif self._mounts.get(path) == "autofs":  # an overlay cannot look up the entries of an automounter
            self.rebuilt.add(self._rebuild(path, entries_towards(path, below), below))
        elif self._copy_file(path) or self._overlay(path):
            self._add_outermost(below, below)
        elif below and (names := _list_small_folder(path)):
            # In a user namespace, the kernel rejects an overlay of a folder with mounts below it.
            self.rebuilt.add(self._rebuild(path, names, below))
        else:
            _attach_read_only(path, below.intersection(self._mounts))
            self._add_outermost(below & (self._shared | self._emptied), below)

    def _add_outermost(self, paths: Collection[Path], points: Collection[Path]) -> None:
        # A path may be missing, inaccessible, or covered by a later mount that has a link in its place.
        present = {path for path in paths if os.access(path, os.F_OK) and path.resolve() == path}
        for path in sorted(present):
            if present.isdisjoint(path.parents):
                self._add(path, points)

    def _overlay(self, path: Path) -> bool:
        """Mount an overlay of a folder, and return whether that was possible."""
        if path in _DEVICE_FOLDERS and not image_root.has_all_users():
            return False  # the devices would not work
        if not os.access(path, os.R_OK | os.X_OK) or not path.is_dir():
            return False
        self._layers += 1
        try:
            flags = os.statvfs(path).f_flag & LOCKED_FLAGS
            image_root.mount_overlay(HOST_COPY, path, Path(str(self._layers)), _target(path), flags)
        except OSError:
            return False
        copy_attributes(path.stat(), Path(_target(path)))
        self.overlays.add(Path(_target(path)).stat().st_dev)
        return True

    def _copy_file(self, path: Path) -> bool:
        """Copy a small regular file, and return whether that was possible."""
        status, copy = path.stat(), Path(_target(path))
        if not stat.S_ISREG(status.st_mode) or status.st_size > _MAX_COPIED_BYTES:
            return False
        try:
            copy.write_bytes(path.read_bytes())
        except OSError:
            return False
        copy_attributes(status, copy)
        os.utime(copy, ns=(status.st_atime_ns, status.st_mtime_ns))
        return True

    def _rebuild(self, folder: Path, names: Iterable[str], points: Collection[Path]) -> int:
        """Mount a tmpfs with some entries of a folder, and return its device number."""
        target = Path(_target(folder))
        kernel.mount("tmpfs", str(target), "tmpfs")
        copy_attributes(folder.stat(), target)
        for name in sorted(names):
            if create_mount_point(folder / name, target / name):
                self._add(folder / name, points)
        return target.stat().st_dev


def entries_towards(folder: Path, paths: Iterable[Path]) -> set[str]:
    """Return the names of those entries of a folder that are or contain one of some paths."""
    depth = len(folder.parts)
    return {path.parts[depth] for path in paths if path != folder and path.parts[:depth] == folder.parts}


def create_mount_point(source: Path, target: Path) -> bool:
    """Create an entry on which ``source`` can be mounted.

    Return False if no mount is needed, because the source is inaccessible or is a link that has been copied.
    """
    try:
        mode = source.lstat().st_mode
    except OSError:
        return False
    if stat.S_ISLNK(mode):
        target.symlink_to(source.readlink())
    elif stat.S_ISDIR(mode):
        target.mkdir()
    else:
        os.mknod(target)
    return not stat.S_ISLNK(mode)


def copy_attributes(status: os.stat_result, path: Path) -> None:
    """Give a path the mode and, if possible, the owner of another."""
    set_attributes(path, stat.S_IMODE(status.st_mode), status.st_uid, status.st_gid)


def set_attributes(path: Path, mode: int, uid: int, gid: int) -> None:
    """Set the mode and, if possible, the owner of a new path."""
    if uid or gid:
        with suppress(OSError):  # a user namespace with one user cannot name other owners
            os.chown(path, uid, gid)
    path.chmod(mode)


def _target(path: Path) -> str:
    return f"{NEW_ROOT}{path}"


def _list_small_folder(folder: Path) -> list[str]:
    """Return the names in a folder, or none if it is large, unreadable or /dev."""
    try:
        names = [entry.name for entry in folder.iterdir()]
    except OSError:
        return []
    # /dev/ptmx works only beside pts on its own mount.
    return names if len(names) <= MAX_EXPOSED_ENTRIES and folder != kernel_folders.DEV else []


def _attach_read_only(path: Path, mounts: Iterable[Path]) -> None:
    kernel.mount(str(path), _target(path), None, kernel.MS_BIND | kernel.MS_REC)
    # A mount that the host adds later would arrive writable.
    kernel.mount(None, _target(path), None, kernel.MS_PRIVATE | kernel.MS_REC)
    kernel_folders.remount_read_only(_target(path))
    for point in mounts:
        try:
            kernel_folders.remount_read_only(_target(point))
        except OSError as error:
            if error.errno not in {errno.ENOENT, errno.EINVAL, errno.EACCES}:  # no program can reach it
                raise
