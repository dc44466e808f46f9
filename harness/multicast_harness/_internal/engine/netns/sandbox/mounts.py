"""Give a node's sandbox private directories and files without changing the host's file system.

All functions must be called inside the sandbox's mount namespace.
"""

from __future__ import annotations

import errno
import os
import re
import stat
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from multicast_harness._internal.net.sockets import system_calls as kernel
from . import image_root

OWN_FILES = Path("/run/mcast")
_ROOT = Path("/")


class PrivateMounts:
    """The private file systems of one sandbox. The host paths in ``shared`` remain visible."""

    def __init__(self, shared: Iterable[Path]) -> None:
        self._shared = tuple(shared)
        self._devices: set[int] = set()
        """The device numbers of the file systems that belong to this sandbox."""
        self._files = 0
        self._own_mounts: set[bytes] = set()
        """The IDs of the mounts that survive a boot."""
        self._overlays: set[int] = set()
        """The device numbers of the sandbox's images."""
        self._run_folders: list[tuple[Path, os.stat_result]] = []

    def enter_image(self, root: Path, shared: Iterable[Path], system: image_root.BootedSystem | None) -> None:
        """Make an image the root of a new mount namespace. Only the host paths in ``shared`` stay visible."""
        self._shared = image_root.enter_image(root, shared, system)
        for path in self._shared:
            if not any(parent in self._shared for parent in path.parents):
                # A private path inside a shared folder is a mount, which must reach the running container.
                kernel.mount(None, str(path), None, kernel.MS_SHARED | kernel.MS_REC)
        self._overlays.add(_ROOT.stat().st_dev)
        self._devices |= self._overlays
        self._run_folders = []
        for name, children, _ in os.walk("/run"):
            children[:] = [child for child in children if Path(name, child) not in self._shared]
            self._run_folders.append((Path(name), Path(name).stat()))

    def restore_run_folders(self) -> None:
        """Create the folders that the image has in /run, where its programs expect them after each boot."""
        for folder, status in self._run_folders:
            if not os.path.lexists(folder):
                folder.mkdir()
                folder.chmod(stat.S_IMODE(status.st_mode))
                os.chown(folder, status.st_uid, status.st_gid)

    def keep_current_mounts(self) -> None:
        """Exclude all current mounts from ``remove_other_mounts``."""
        self._own_mounts = set(_list_mounts())

    @contextmanager
    def keeping_new_mounts(self) -> Iterator[None]:
        """Exclude the mounts that a ``with`` block creates from ``remove_other_mounts``."""
        before = _list_mounts()
        try:
            yield
        finally:
            self._own_mounts |= _list_mounts().keys() - before

    def remove_other_mounts(self) -> None:
        """Unmount everything that has not been kept, such as the mounts of programs, newest first."""
        for number, point in reversed(_list_mounts().items()):
            if number not in self._own_mounts:
                with suppress(OSError):  # it was below a mount that is already gone
                    kernel.detach_mount(point)

    def empty_directory(self, directory: Path) -> None:
        """Delete the contents of a private directory, except for mount points and the lab's own files.

        Shared paths are other file systems, which are never entered.
        """
        if not directory.is_dir() or not self._is_private(directory):
            return
        device = directory.stat().st_dev
        for entry in directory.iterdir():
            status = entry.lstat()
            is_shared = any(path.is_relative_to(entry) for path in self._shared)
            if status.st_dev != device or is_shared or entry == OWN_FILES:
                continue
            with suppress(OSError):  # the entry is or contains a mount point
                if stat.S_ISDIR(status.st_mode):
                    self.empty_directory(entry)
                    entry.rmdir()
                else:
                    entry.unlink()

    def replace_directory(self, directory: Path) -> None:
        """Mount an empty file system on an existing directory, unless the directory itself is shared."""
        directory = Path(os.path.realpath(directory))
        if directory.is_dir() and directory not in self._shared:
            below = (path.relative_to(directory) for path in self._shared if path.is_relative_to(directory))
            self._cover(directory, {path.parts[0] for path in below})

    def add_directory(self, directory: Path) -> None:
        """Make a directory private to the sandbox, creating it if necessary.

        A directory that is already private keeps its contents.
        """
        directory = Path(os.path.realpath(directory))
        if not directory.exists():
            self._create_directory(directory)
        elif not directory.is_dir():
            raise OSError(errno.ENOTDIR, os.strerror(errno.ENOTDIR), str(directory))
        elif directory in self._shared or directory == _ROOT:
            raise OSError(errno.EINVAL, "this directory must stay shared with the host", str(directory))
        elif not self._is_private(directory):
            self.replace_directory(directory)

    def add_file(self, file: Path, content: bytes) -> None:
        """Create a file that is visible only in this sandbox."""
        file = Path(os.path.realpath(file))
        if not file.exists():
            self._create_directory(file.parent)
        elif not self._is_private(file):
            self._files += 1
            copy = OWN_FILES / f"{self._files}-{file.name}"
            copy.write_bytes(content)
            kernel.mount(str(copy), str(file), None, kernel.MS_BIND)
            return
        file.write_bytes(content)

    def _is_private(self, path: Path) -> bool:
        if path not in self._shared and path.is_file() and path.parent.stat().st_dev in self._overlays:
            return True  # a file in an overlay reports the device of its layer
        return path.stat().st_dev in self._devices

    def _create_directory(self, directory: Path) -> None:
        """Make sure that a directory exists, and that new entries in it are private."""
        existing = next(path for path in (directory, *directory.parents) if path.exists())
        if not self._is_private(existing):
            if existing == _ROOT:
                reason = "cannot add an entry to the root directory; use a path below /etc, /run or /var/lib"
                raise OSError(errno.EINVAL, reason, str(directory))
            self._cover(existing, [entry.name for entry in existing.iterdir()])
        directory.mkdir(parents=True, exist_ok=True)

    def _cover(self, directory: Path, kept: Iterable[str]) -> None:
        """Mount a tmpfs on a directory, and keep the named entries of the old directory visible."""
        with ExitStack() as stack:
            old = os.open(directory, os.O_PATH | os.O_DIRECTORY)
            stack.callback(os.close, old)
            mode = stat.S_IMODE(os.fstat(old).st_mode)
            kernel.mount("tmpfs", str(directory), "tmpfs", options=f"mode={mode:o}")
            self._devices.add(directory.stat().st_dev)
            for name in sorted(kept):
                _expose(Path(f"/proc/self/fd/{old}/{name}"), directory / name)


def _list_mounts() -> dict[bytes, str]:
    """Return the mount point of each mount ID, in the order of creation (proc_pid_mountinfo(5))."""
    mounts = {}
    for line in Path("/proc/self/mountinfo").read_bytes().splitlines():
        number, _, _, _, point, *_ = line.split(b" ")
        mounts[number] = os.fsdecode(re.sub(rb"\\([0-7]{3})", lambda code: bytes([int(code[1], 8)]), point))
    return mounts


def _expose(source: Path, target: Path) -> None:
    try:
        mode = source.lstat().st_mode
    except (FileNotFoundError, PermissionError):
        return
    if stat.S_ISLNK(mode):
        target.symlink_to(source.readlink())
        return
    if stat.S_ISDIR(mode):
        target.mkdir()
    else:
        os.mknod(target)
    kernel.mount(str(source), str(target), None, kernel.MS_BIND | kernel.MS_REC)
