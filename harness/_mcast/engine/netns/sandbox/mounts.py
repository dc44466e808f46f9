"""Give a node's sandbox private directories and files without changing the host's file system.

All functions must be called inside the sandbox's mount namespace.
"""

import errno
import os
import stat
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from _mcast.engine.common.package_folders import PackageFolder
from _mcast.engine.control.mount_table import list_mounts
from _mcast.net.sockets import system_calls as kernel
from . import host_root, image_root
from .host_root import copy_attributes, set_attributes
from .tmpfiles import find_tmpfiles_folders

OWN_FILES = Path("/run/mcast")
_ROOT = Path("/")
_SYSTEM_FOLDERS = frozenset(map(Path, ("/", "/etc", "/usr", "/var", "/var/lib", "/run", "/dev")))
"""The folders that are not shared as a whole, even if one of them is the working directory."""


class PrivateMounts:
    """The private file systems of one sandbox.

    The host paths in ``visible`` remain visible. Programs can change those that are also ``shared``.
    """

    def __init__(self, visible: Iterable[Path] = (), shared: Iterable[Path] = ()) -> None:
        self._visible = tuple(visible)
        self._shared = tuple(path for path in shared if path not in _SYSTEM_FOLDERS)
        self._devices: set[int] = set()
        """The device numbers of the file systems that belong to this sandbox."""
        self._files = 0
        self._own_mounts: set[bytes] = set()
        """The IDs of the mounts that survive a boot."""
        self._overlays: set[int] = set()
        """The device numbers of the overlays of an image or of the host."""
        self._host_copies: set[int] = set()
        """The device numbers of the private file systems that start with the host's files."""
        self._used_folders: set[Path] = set()
        """The folders that have been created or given a file. They no longer start empty."""
        self._unreadable_folders: set[Path] = set()
        """The folders of the host that have been replaced because the lab's user may not read them."""
        self._run_folders: list[PackageFolder] = []

    def enter_host(self, emptied: Iterable[str]) -> None:
        """Make a copy of the host's tree the root of a new mount namespace, with some folders emptied."""
        root = host_root.HostRoot(self._shared, [Path(name).resolve() for name in emptied], self._visible)
        try:
            root.enter()
        except OSError as error:
            path = str(error.filename or "/").removeprefix(host_root.NEW_ROOT)
            problem = f"cannot protect the host's {path} from the programs ({error.strerror})"
            raise OSError(error.errno, f"{problem}; repair or unmount it, or use virtual time") from error
        self._overlays |= root.overlays
        self._host_copies |= root.overlays | root.rebuilt
        self._devices |= self._host_copies | root.empty

    def enter_image(self, root: Path, shared: Iterable[Path], system: image_root.BootedSystem | None) -> None:
        """Make an image the root of a new mount namespace. Only the host paths in ``shared`` stay visible."""
        shared = [path for path in shared if path not in _SYSTEM_FOLDERS]
        self._visible = self._shared = image_root.enter_image(root, shared, system)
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

    def restore_run_folders(self) -> None:
        """Create the folders that the image has in /run, where its programs expect them after each boot."""
        self._create_missing(self._run_folders)

    def create_folders(self, folders: Iterable[PackageFolder]) -> None:
        """Create the missing folders of the host's packages: those of a list, and those of tmpfiles.d."""
        by_path = {folder.path: folder for folder in find_tmpfiles_folders()}
        for folder in folders:
            if folder != PackageFolder(folder.path) or folder.path not in by_path:  # not a mere parent
                by_path[folder.path] = folder
        self._create_missing(by_path[path] for path in sorted(by_path))

    def _create_missing(self, folders: Iterable[PackageFolder]) -> None:
        """Create the missing folders of a list, in which parents come first. The host is never changed."""
        for folder in folders:
            with suppress(OSError):  # the folder exists, or a program has replaced its parent
                if folder.path.parent.stat().st_dev in self._devices:
                    folder.path.mkdir()
                    set_attributes(folder.path, folder.mode, folder.uid, folder.gid)

    def keep_current_mounts(self) -> None:
        """Exclude all current mounts from ``remove_other_mounts``."""
        self._own_mounts = set(list_mounts())

    @contextmanager
    def keeping_new_mounts(self) -> Iterator[None]:
        """Exclude the mounts that a ``with`` block creates from ``remove_other_mounts``."""
        before = list_mounts()
        try:
            yield
        finally:
            self._own_mounts |= list_mounts().keys() - before

    def remove_other_mounts(self) -> None:
        """Unmount everything that has not been kept, such as the mounts of programs, newest first."""
        for number, mount in reversed(list_mounts().items()):
            if number not in self._own_mounts:
                with suppress(OSError):  # it was below a mount that is already gone
                    kernel.detach_mount(str(mount.point))

    def empty_directory(self, directory: Path) -> None:
        """Delete the contents of a private directory, except for mount points and the lab's own files.

        Shared paths are other file systems, which are never entered.
        """
        if not directory.is_dir() or not self._is_private(directory):
            return
        device = directory.stat().st_dev
        for entry in directory.iterdir():
            status = entry.lstat()
            is_kept = any(path.is_relative_to(entry) for path in self._visible)
            if status.st_dev != device or is_kept or entry == OWN_FILES:
                continue
            with suppress(OSError):  # the entry is or contains a mount point
                if stat.S_ISDIR(status.st_mode):
                    self.empty_directory(entry)
                    entry.rmdir()
                else:
                    entry.unlink()

    def replace_directory(self, directory: Path) -> None:
        """Mount an empty file system on an existing directory, unless the directory must stay visible."""
        directory = Path(os.path.realpath(directory))
        if directory.is_dir() and directory not in self._visible:
            self._cover(directory, host_root.entries_towards(directory, self._visible))

    def bypass_parent(self, directory: Path) -> None:
        """Let all users reach a host directory in a private parent, whose other entries become hidden."""
        if image_root.has_all_users() and directory.is_dir() and not self._is_private(directory):
            self._cover(directory.parent, [directory.name])
            directory.parent.chmod(0o755)
            for folder in directory.parent.parents:
                mode = stat.S_IMODE(folder.stat().st_mode)
                if not mode & stat.S_IXOTH and self._is_writable(folder):
                    folder.chmod(mode | stat.S_IXGRP | stat.S_IXOTH)

    def add_directory(self, directory: Path) -> None:
        """Make a directory private to the sandbox, creating it if necessary.

        A directory that is already private keeps its contents.
        """
        directory = Path(os.path.realpath(directory))
        if not directory.exists():
            self._create_directory(directory)
        elif not directory.is_dir():
            raise OSError(errno.ENOTDIR, os.strerror(errno.ENOTDIR), str(directory))
        elif directory in self._visible or directory == _ROOT:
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
                set_attributes(file, 0o644, folder.stat().st_uid, folder.stat().st_gid)
        elif not self._is_writable(file):
            self._make_private(file)
        file.write_bytes(content)
        if is_executable:
            mode = stat.S_IMODE(file.stat().st_mode)
            file.chmod(mode | (mode & 0o444) >> 2)

    def mount_file(self, file: Path, content: bytes) -> None:
        """Like ``add_file``, but faster in a read-only folder, where the file becomes a mount point.

        A symbolic link is replaced instead of its target, which may be in a folder that a boot empties.
        """
        if file.is_symlink() or (file.exists() and not self._is_writable(file)):
            self._mount_copy(file)
        self.add_file(file, content)

    def _make_private(self, file: Path) -> None:
        """Replace a file of the host with an empty private file that has the same owner and mode."""
        folder, status = file.parent, file.stat()
        if not stat.S_ISREG(status.st_mode) or any(map(file.is_relative_to, self._shared)):
            self._mount_copy(file)
            return
        if folder.stat().st_dev in self._devices - self._overlays:
            kernel.detach_mount(str(file))
        elif folder != _ROOT and len(entries := list(folder.iterdir())) <= host_root.MAX_EXPOSED_ENTRIES:
            self._cover(folder, [entry.name for entry in entries if entry != file])
        else:
            self._mount_copy(file)
            return
        file.touch()
        copy_attributes(status, file)

    def _mount_copy(self, file: Path) -> None:
        self._files += 1
        copy = OWN_FILES / f"{self._files}-{file.name}"
        copy.touch()
        if file.exists():
            copy_attributes(file.stat(), copy)
        with image_root.cloned_mounts([copy]) as trees:
            kernel.attach_mounts(trees[copy], str(file))  # unlike mount(2), this does not follow a link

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
        """Return whether a directory is still an unused part of the copy of the host."""
        return directory.stat().st_dev in self._host_copies and directory not in self._used_folders

    def _is_private(self, path: Path) -> bool:
        if path not in self._shared and path.is_file() and path.parent.stat().st_dev in self._overlays:
            return True  # a file in an overlay reports the device of its layer
        return path.stat().st_dev in self._devices

    def _is_writable(self, path: Path) -> bool:
        """Return whether a path is private and can be changed. An overlay cannot copy every user's files."""
        if not self._is_private(path):
            return False
        try:
            os.utime(path)
        except OSError:
            return False
        return True

    def _create_directory(self, directory: Path) -> None:
        """Make sure that a directory exists, and that new entries in it are private."""
        existing = next(path for path in (directory, *directory.parents) if path.exists())
        if not self._is_writable(existing):
            self._cover(existing, [entry.name for entry in existing.iterdir()])
        directory.mkdir(parents=True, exist_ok=True)
        self._used_folders.update({directory, *directory.parents} - {existing, *existing.parents})

    def _cover(self, directory: Path, kept: Iterable[str]) -> None:
        """Mount a tmpfs on a directory, and keep the named entries of the old directory visible."""
        with ExitStack() as stack:
            old = os.open(directory, os.O_PATH | os.O_DIRECTORY)
            stack.callback(os.close, old)
            kernel.mount("tmpfs", str(directory), "tmpfs")
            copy_attributes(os.fstat(old), directory)
            self._devices.add(directory.stat().st_dev)
            for name in sorted(kept):
                source, target = Path(f"/proc/self/fd/{old}/{name}"), directory / name
                if host_root.create_mount_point(source, target):
                    kernel.mount(str(source), str(target), None, kernel.MS_BIND | kernel.MS_REC)
