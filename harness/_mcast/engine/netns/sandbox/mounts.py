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

from _mcast.engine.common.package_folders import PackageFolder
from _mcast.net.sockets import system_calls as kernel
from . import image_root

OWN_FILES = Path("/run/mcast")
_ROOT = Path("/")
_ETC = Path("/etc")
_MAX_EXPOSED_ENTRIES = 500
"""The size of the largest folder that is covered to replace a file in it. Each entry needs a mount."""


class PrivateMounts:
    """The private file systems of one sandbox.

    The host paths in ``shared`` remain visible. In those that are also ``requested``, the host must see the
    files that programs create.
    """

    def __init__(self, shared: Iterable[Path], requested: Iterable[Path] = ()) -> None:
        self._shared = tuple(shared)
        self._requested = tuple(requested)
        self._devices: set[int] = set()
        """The device numbers of the file systems that belong to this sandbox."""
        self._files = 0
        self._own_mounts: set[bytes] = set()
        """The IDs of the mounts that survive a boot."""
        self._overlays: set[int] = set()
        """The device numbers of the sandbox's images, or of its copy of the host's /etc."""
        self._etc_device: int | None = None
        self._used_folders: set[Path] = set()
        """The folders that have been created or given a file. They no longer start empty."""
        self._unreadable_folders: set[Path] = set()
        """The folders of the host that have been replaced because the lab's user may not read them."""
        self._run_folders: list[PackageFolder] = []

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
            self._run_folders.append(PackageFolder.from_status(Path(name), Path(name).stat()))

    def copy_etc(self) -> None:
        """Cover /etc with an overlay, so that programs can change it without changing the host.

        A user namespace cannot copy the files of other users, but cannot change them either. There, and if
        the kernel rejects the overlay, only the files of ``add_file`` are private.
        """
        if not image_root.has_all_users() or _ETC in self._shared:
            return
        layers = OWN_FILES / "etc"
        for name in ("upper", "work"):
            (layers / name).mkdir(parents=True)
        # An overlay would hide the mounts below /etc, such as the resolv.conf of a container.
        mounted = [path for path in map(Path, _list_mounts().values()) if _ETC in path.parents]
        kept = [path for path in (*mounted, *self._shared) if _ETC in path.parents]
        with suppress(OSError), image_root.cloned_mounts(kept) as trees:
            files = {
                path: path.read_bytes() for path in mounted if path.is_file() and path not in self._shared
            }
            options = f"lowerdir={_ETC},upperdir={layers}/upper,workdir={layers}/work"
            kernel.mount("overlay", str(_ETC), "overlay", options=options)
            self._etc_device = _ETC.stat().st_dev
            self._overlays.add(self._etc_device)
            self._devices.add(self._etc_device)
            image_root.attach_all({path: tree for path, tree in trees.items() if path not in files})
            for path, content in files.items():
                if path.parent.stat().st_dev == self._etc_device:
                    path.write_bytes(content)

    def restore_run_folders(self) -> None:
        """Create the folders that the image has in /run, where its programs expect them after each boot."""
        self.create_folders(self._run_folders)

    def create_folders(self, folders: Iterable[PackageFolder]) -> None:
        """Create the missing folders of a list, in which parents come first. The host is never changed."""
        for folder in folders:
            with suppress(OSError):  # the folder exists, or a program has replaced its parent
                if self._is_private(folder.path.parent):
                    folder.path.mkdir()
                    _set_attributes(folder.path, folder.mode, folder.uid, folder.gid)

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

    def bypass_parent(self, directory: Path) -> None:
        """Let all users reach a host directory in a private parent, whose other entries become hidden."""
        if image_root.has_all_users() and directory.is_dir() and not self._is_private(directory):
            self._cover(directory.parent, [directory.name])
            directory.parent.chmod(0o755)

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
        elif not self._is_private(directory) or self._has_host_files(directory):
            self.replace_directory(directory)

    def add_file(self, file: Path, content: bytes, *, is_executable: bool = False) -> None:
        """Create a file that is visible only in this sandbox. An existing file keeps its owner and mode.

        A program can replace the file by renaming another file, unless its folder is shared or very large.
        """
        file = Path(os.path.realpath(file))
        self._cover_unreadable_parent(file)
        self._used_folders.add(file.parent)
        if not file.exists():
            self._create_directory(file.parent)
            for folder in self._unreadable_folders.intersection(file.parents):
                file.touch()  # its real owner is unknown, and the folder's owner must be able to write it
                _set_attributes(file, 0o644, folder.stat().st_uid, folder.stat().st_gid)
        elif not self._is_private(file):
            self._make_private(file)
        file.write_bytes(content)
        if is_executable:
            mode = stat.S_IMODE(file.stat().st_mode)
            file.chmod(mode | (mode & 0o444) >> 2)

    def mount_file(self, file: Path, content: bytes) -> None:
        """Like ``add_file``, but faster in a folder of the host, where the file becomes a mount point."""
        file = Path(os.path.realpath(file))
        if file.exists() and not self._is_private(file):
            self._mount_copy(file)
        self.add_file(file, content)

    def _make_private(self, file: Path) -> None:
        """Replace a file of the host with an empty private file that has the same owner and mode."""
        folder, status = file.parent, file.stat()
        if not stat.S_ISREG(status.st_mode) or any(map(file.is_relative_to, self._requested)):
            self._mount_copy(file)
            return
        if self._is_private(folder):
            kernel.detach_mount(str(file))
        elif folder != _ROOT and len(entries := list(folder.iterdir())) <= _MAX_EXPOSED_ENTRIES:
            self._cover(folder, [entry.name for entry in entries if entry != file])
        else:
            self._mount_copy(file)
            return
        file.touch()
        _copy_attributes(status, file)

    def _mount_copy(self, file: Path) -> None:
        self._files += 1
        copy = OWN_FILES / f"{self._files}-{file.name}"
        copy.touch()
        _copy_attributes(file.stat(), copy)
        kernel.mount(str(copy), str(file), None, kernel.MS_BIND)

    def _cover_unreadable_parent(self, file: Path) -> None:
        """Replace a folder of a service's user that the lab's user may not read, such as /etc/frr."""
        for folder in reversed(file.parents):
            try:
                os.close(os.open(folder, os.O_RDONLY | os.O_DIRECTORY))
            except FileNotFoundError:
                return
            except PermissionError:
                if folder == file.parent or not os.access(folder, os.X_OK):
                    self._cover(folder, ())
                    self._unreadable_folders.add(folder)
                    return

    def _has_host_files(self, directory: Path) -> bool:
        """Return whether a directory is still an unused part of the copy of /etc."""
        return directory.stat().st_dev == self._etc_device and directory not in self._used_folders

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
        self._used_folders.update({directory, *directory.parents} - {existing, *existing.parents})

    def _cover(self, directory: Path, kept: Iterable[str]) -> None:
        """Mount a tmpfs on a directory, and keep the named entries of the old directory visible."""
        with ExitStack() as stack:
            old = os.open(directory, os.O_PATH | os.O_DIRECTORY)
            stack.callback(os.close, old)
            kernel.mount("tmpfs", str(directory), "tmpfs")
            _copy_attributes(os.fstat(old), directory)
            self._devices.add(directory.stat().st_dev)
            for name in sorted(kept):
                _expose(Path(f"/proc/self/fd/{old}/{name}"), directory / name)


def _copy_attributes(status: os.stat_result, path: Path) -> None:
    _set_attributes(path, stat.S_IMODE(status.st_mode), status.st_uid, status.st_gid)


def _set_attributes(path: Path, mode: int, uid: int, gid: int) -> None:
    if uid or gid:
        with suppress(OSError):  # a user namespace with one user cannot name other owners
            os.chown(path, uid, gid)
    path.chmod(mode)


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
