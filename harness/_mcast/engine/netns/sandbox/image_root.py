"""Make an image the root directory of a mount namespace.

The image is the lower layer of an overlay, so all nodes share one copy, and their changes stay in memory.
Nothing is created in the image until it is the root, because its symbolic links would lead to the host.
"""

import os
import stat
from collections.abc import Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from _mcast.net.sockets import system_calls as kernel
from . import kernel_folders

_KERNEL_FOLDERS = (Path("/proc"), Path("/sys"))
"""These folders are bound with their mounts, so the files that the lab has hidden stay hidden."""
_STANDARD_FOLDERS = {"/etc": 0o755, "/run": 0o755, "/var": 0o755, "/tmp": 0o1777, "/var/tmp": 0o1777}  # noqa: S108


@dataclass(frozen=True, slots=True)
class NodeFile:
    """A regular file, a folder, or a symbolic link whose ``content`` is its target."""

    path: str
    mode: int
    content: bytes = b""


@dataclass(frozen=True, slots=True)
class BootedSystem:
    """The ``files`` that override the image of a booted node, and the only host paths that the node sees."""

    files: tuple[NodeFile, ...]
    shared: tuple[Path, ...]


def enter_image(
    root: Path, shared: Iterable[Path] = (), system: BootedSystem | None = None
) -> tuple[Path, ...]:
    """Replace the root directory with a writable view of an image. Raises OSError.

    Return those of the host's ``shared`` paths that remain visible. A path is left out if it would hide files
    of the image. Python cannot import further modules afterwards.
    """
    with (
        cloned_mounts(_KERNEL_FOLDERS) as kernel_trees,
        cloned_mounts(kernel_folders.node_devices(is_booted=system is not None)) as devices,
        cloned_mounts(shared if system is None else system.shared) as shared_trees,
    ):
        _replace_root(_mount_image(root))
        for name, mode in _STANDARD_FOLDERS.items():
            if not os.path.lexists(name):
                Path(name).mkdir()
                Path(name).chmod(mode)
        if not os.path.lexists("/var/run"):
            Path("/var/run").symlink_to("/run")
        # Only the overlay is mounted, so a symbolic link cannot lead these files to the host.
        for file in () if system is None else system.files:
            _write(file)
        if not os.path.lexists("/etc/resolv.conf"):
            Path("/etc/resolv.conf").touch()
        attach_all(kernel_trees)
        kernel_folders.mount_dev(devices)
        # An init system cleans folders such as /tmp, so it gets none of its own folders from the host.
        is_occupied = _has_entries if system is None else Path.exists
        visible = {path: tree for path, tree in shared_trees.items() if not is_occupied(path)}
        attach_all(visible)
    return tuple(path.resolve() for path in visible)


@contextmanager
def cloned_mounts(paths: Iterable[Path]) -> Iterator[dict[Path, int]]:
    """Yield an unattached bind mount of each path that exists, for ``attach_all``."""
    with ExitStack() as stack:
        trees = {}
        for path in filter(Path.exists, paths):
            trees[path] = kernel.clone_mounts(str(path))
            stack.callback(os.close, trees[path])
        yield trees


def attach_all(trees: Mapping[Path, int]) -> None:
    """Attach bind mounts at their paths, and create the mount points if necessary."""
    for path, tree in trees.items():
        if any(parent in trees for parent in path.parents):
            continue  # the parent's mount contains it
        target = Path(os.path.realpath(path))
        if os.path.isdir(tree):  # noqa: PTH112  a descriptor
            target.mkdir(parents=True, exist_ok=True)
        elif not target.exists():
            target.parent.mkdir(parents=True, exist_ok=True)
            target.touch()
        kernel.attach_mounts(tree, str(target))


def mount_overlay(source: str, lower: Path, layers: Path, target: str, flags: int) -> None:
    """Mount a writable view of a folder, whose changes are stored in the new folder ``layers``."""
    for folder in (layers, layers / "upper", layers / "work"):
        folder.mkdir()
    # Renaming a folder needs a redirect. A user namespace can set neither those nor the default attributes.
    attributes = "redirect_dir=on" if has_all_users() else "userxattr"
    descriptor = os.open(lower, os.O_PATH)  # a path in the options could contain a comma or a colon
    try:
        options = f"lowerdir=/proc/self/fd/{descriptor},upperdir={layers}/upper,workdir={layers}/work"
        kernel.mount(source, target, "overlay", flags, f"{options},{attributes}")
    finally:
        os.close(descriptor)


def can_remove_folders() -> bool:
    """Return whether the overlays of a lab that this process starts can remove a folder of the lower layer.

    In a user namespace, they need user attributes on tmpfs.
    """
    if os.geteuid() == 0 and has_all_users():
        return True
    with os.fdopen(kernel.memfd_create("probe"), "rb") as file:
        try:
            os.setxattr(file.fileno(), "user.probe", b"")
        except OSError:
            return False
    return True


def has_all_users() -> bool:
    """Return whether this process is outside any user namespace."""
    return Path("/proc/self/uid_map").read_bytes().split() == [b"0", b"0", b"4294967295"]


def _write(file: NodeFile) -> None:
    path = Path(file.path)
    path.parent.mkdir(parents=True, exist_ok=True)
    if stat.S_ISDIR(file.mode) and path.is_dir():
        return  # a folder such as /tmp keeps its mode, and a link such as /lib keeps its target
    path.unlink(missing_ok=True)
    if stat.S_ISLNK(file.mode):
        path.symlink_to(os.fsdecode(file.content))
        return
    if stat.S_ISDIR(file.mode):
        path.mkdir()
    else:
        path.write_bytes(file.content)
        os.utime(path, (0, path.stat().st_mtime))  # A later access time shows that the node has read it.
    path.chmod(stat.S_IMODE(file.mode))


def _has_entries(path: Path) -> bool:
    return path.is_dir() and any(path.iterdir())


def _replace_root(mount_point: str) -> None:
    try:
        kernel.replace_root(mount_point)
    except PermissionError as error:
        # The overlay is mounted, so the process has the capability, and a seccomp filter is the likely cause.
        remedy = "in Docker, add --security-opt seccomp=unconfined"
        raise OSError(error.errno, f"this host forbids pivot_root, which an image needs; {remedy}") from error


def _mount_image(root: Path) -> str:
    """Mount an overlay of an image, and return its mount point."""
    os.chdir(root)  # the image may be below /run
    kernel.mount("tmpfs", "/run", "tmpfs")  # any folder will do, because the old root is unmounted
    Path("/run/root").mkdir()
    try:
        # Without nodev, a device file in the image would give access to the host's watchdog or clock.
        mount_overlay("overlay", Path(), Path("/run/layers"), "/run/root", kernel.MS_NODEV)
    except OSError as error:
        problem = f"cannot mount an overlay of the image ({error.strerror})"
        raise OSError(
            error.errno, f"{problem}; without root, this needs Linux 5.11 or virtual time"
        ) from error
    return "/run/root"
