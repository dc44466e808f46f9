"""The file systems of a device, which the init process of a lab creates in the device's mount namespace."""

import os
import stat
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from _mcast.engine.common.programs import ProgramSettings
from _mcast.engine.control.image_process import ImageProcess
from _mcast.net.sockets import system_calls as kernel
from . import image_root, kernel_folders
from .mounts import OWN_FILES, PrivateMounts

_VOLATILE = ("/run", "/dev/shm")  # noqa: S108  replaced by private mounts
"""The directories that are empty again after a boot."""
_PERSISTENT_LAB_STATE = ("/var/lib/corosync",)
_HOST_STATE = ("/tmp", "/var/tmp", "/var/lib", "/var/log", "/var/cache", "/var/spool")  # noqa: S108
_USER_FOLDERS = ("/home", "/root", "/tmp", "/var/tmp", "/mnt", "/media")  # noqa: S108
_RESOLVER = Path("/etc/resolv.conf")


@dataclass(frozen=True, slots=True)
class NodeImage:
    """The root file system of a sandbox, and the settings for its programs."""

    root: Path
    process: ImageProcess
    system: image_root.BootedSystem | None = None


class Disk:
    """The file systems of a device. The added ``directories`` and ``files`` survive a change of the image.

    ``home`` is a descriptor of the mount namespace from which each new root is derived.
    """

    def __init__(self, image: NodeImage | None, settings: ProgramSettings | None, home: int) -> None:
        self.image = image
        if settings is None:
            self.mounts = PrivateMounts(_user_folders(), _user_folders())
        else:
            self.mounts = PrivateMounts(settings.shared, settings.requested)
        self.directories: dict[Path, None] = {}
        self.files: dict[Path, tuple[bytes, bool]] = {}
        """The content of each added file, and whether the file is executable."""
        self._settings = settings
        self._home = home

    @property
    def system(self) -> image_root.BootedSystem | None:
        """The settings of a booted node, or None for any other device."""
        return None if self.image is None else self.image.system

    def add_directory(self, directory: Path) -> None:
        """Make a directory private. In an image, a new directory belongs to the image's user."""
        is_new = not directory.exists()
        self.mounts.add_directory(directory)
        self.directories[directory] = None
        if is_new and self.image is not None:
            os.chown(directory, *self.image.process.owner)

    def add_file(self, file: Path, content: bytes, *, is_executable: bool = False) -> None:
        """Create or replace a private file. In an image, new files and folders belong to its user."""
        created = [path for path in (file, *file.parents) if not os.path.exists(path)]  # noqa: PTH110  may be unreadable
        self.mounts.add_file(file, content, is_executable=is_executable)
        self.files[file] = content, is_executable
        if self.image is not None:
            for path in created:
                os.chown(path, *self.image.process.owner)

    def create(self, device: str, hosts: str) -> None:
        """Continue in a new mount namespace with the initial files of a device."""
        self._enter_new_root()
        if self.image is not None:
            for folder in _VOLATILE:
                self.mounts.replace_directory(Path(folder))
            OWN_FILES.mkdir()
        overridden = {file.path for file in self.system.files} if self.system else set()
        names = {Path("/etc/hosts"): hosts, Path("/etc/hostname"): f"{device}\n"}
        for file, text in names.items():
            if str(file) in overridden:
                continue
            if self.image:
                self.add_file(file, text.encode())
            elif file.exists() or file.name == "hosts":
                self.mounts.mount_file(file, text.encode())
                self.files[file] = text.encode(), False

    def reboot(self) -> None:
        """Remove the mounts and files that do not survive a boot."""
        self.mounts.remove_other_mounts()
        if self.image is not None:
            kernel_folders.clean_dev()
        for folder in _VOLATILE:
            self.mounts.empty_directory(Path(folder).resolve())

    def change_image(self, image: NodeImage | None) -> None:
        """Continue in a new mount namespace with another image."""
        devices = () if self.image is None else (kernel_folders.DEV,)
        self.image = image
        # Running programs stay in the old mount namespace, and share these directories with the new programs.
        with image_root.cloned_mounts((*devices, *map(Path, _VOLATILE), *self.directories)) as kept:
            self._enter_new_root()
            image_root.attach_all(kept)
        for file, (content, is_executable) in self.files.items():
            if kept.keys().isdisjoint(file.parents):
                self.add_file(file, content, is_executable=is_executable)

    def _enter_new_root(self) -> None:
        os.setns(self._home, kernel.CLONE_NEWNS)
        os.unshare(kernel.CLONE_NEWNS)
        if self.image is None:
            self._enter_host()
        else:
            requested = () if self._settings is None else self._settings.requested
            self.mounts.enter_image(self.image.root, _reachable(requested, self.image.process), self.system)
        if self._settings is not None and self._settings.run_folder is not None:
            self.mounts.bypass_parent(self._settings.run_folder)

    def _enter_host(self) -> None:
        resolver = None
        with suppress(OSError):
            if _RESOLVER.is_symlink():  # it usually leads to /run
                resolver = _RESOLVER.read_bytes()
        state = _PERSISTENT_LAB_STATE if self._settings is None else _HOST_STATE
        self.mounts.enter_host((*_VOLATILE, *state))
        OWN_FILES.mkdir(exist_ok=True)
        if resolver is not None:
            self.mounts.mount_file(_RESOLVER, resolver)


def _reachable(shared: Sequence[Path], process: ImageProcess) -> list[Path]:
    """Omit the folders that an image's user cannot enter, if they would block the way to another path."""
    reachable = []
    for path in shared:
        if not process.is_root and any(path in other.parents for other in shared):
            status = path.stat()
            if status.st_uid != process.owner[0] and not status.st_mode & stat.S_IXOTH:
                continue
        reachable.append(path)
    return reachable


@cache
def _user_folders() -> tuple[Path, ...]:
    """Return the shared folders of a lab that starts no user programs itself.

    The first call must precede the first sandbox, which changes the working directory.
    """
    folders = [Path(name).resolve() for name in (*_USER_FOLDERS, os.environ.get("HOME") or "/")]
    with suppress(FileNotFoundError):
        if not any(map(Path.cwd().is_relative_to, ("/etc", *_VOLATILE, *_PERSISTENT_LAB_STATE))):
            folders.append(Path.cwd())
    return tuple(folders)
