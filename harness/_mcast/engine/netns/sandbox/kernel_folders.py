"""Create a node's /dev, /proc and /sys, in which it cannot change the host's devices and settings."""

import os
import stat
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from _mcast.engine.common.guest import is_guest_kernel
from _mcast.engine.control import host_protection
from _mcast.engine.control.mount_table import LOCKED_FLAGS
from _mcast.engine.node_programs.isolation import WATCHDOG, is_virtual_time
from _mcast.net.sockets import system_calls as kernel

DEV = Path("/dev")
_DEVICES = ("null", "zero", "full", "random", "urandom", "tty", "net/tun")
_FOLDERS = ("mqueue", "net", "pts", "shm")
_LINKS = {
    "fd": "/proc/self/fd",
    "stdin": "/proc/self/fd/0",
    "stdout": "/proc/self/fd/1",
    "stderr": "/proc/self/fd/2",
    "ptmx": "pts/ptmx",
}
HARMLESS_ENTRIES = frozenset(
    {*(Path(name).parts[0] for name in _DEVICES), *_FOLDERS, *_LINKS, "fuse", "kvm", "ppp", "vhost-net"}
) - {"ptmx"}
"""The entries of the host's /dev that a node without an image keeps. None of them reaches other programs."""
_TERMINAL_MULTIPLEXER = os.makedev(5, 2)
_NODE_SETTINGS = (
    "/proc/sys/net",
    "/sys/devices/virtual/net",
    "/proc/sys/fs/mqueue",
    *(f"/proc/sys/kernel/{name}" for name in ("domainname", "hostname", "msgmax", "msgmnb", "msgmni", "sem")),
    *(f"/proc/sys/kernel/{name}" for name in ("shm_rmid_forced", "shmall", "shmmax", "shmmni")),
)
_GLOBAL_NETWORK_SETTINGS = (Path("/proc/sys/net/netfilter/nf_hooks_lwtunnel"),)
"""The settings that every network namespace can write, although they apply to the whole kernel."""


def node_devices(*, is_booted: bool) -> list[Path]:
    """Return those of the lab's devices that a node may use."""
    devices = [DEV / name for name in _DEVICES]
    if is_virtual_time():
        devices.append(WATCHDOG)
    elif host_protection.has_host_control() and not is_booted:
        devices += [file for file in host_protection.host_files() if file.parent == DEV]
    return devices


def mount_dev(devices: Mapping[Path, int]) -> None:
    """Mount a new /dev. ``devices`` has an unattached bind mount of each device."""
    DEV.mkdir(exist_ok=True)
    kernel.mount("tmpfs", str(DEV), "tmpfs", kernel.MS_NOSUID, "mode=755")
    for name in _FOLDERS:
        (DEV / name).mkdir()
    (DEV / "shm").chmod(0o1777)
    for name, target in _LINKS.items():
        (DEV / name).symlink_to(target)
    _mount_terminals(DEV)
    for path, tree in devices.items():
        status = os.fstat(tree)
        try:
            os.mknod(path, status.st_mode, status.st_rdev)
            path.chmod(stat.S_IMODE(status.st_mode))
        except PermissionError:  # a user namespace cannot create devices
            path.touch()
            kernel.attach_mounts(tree, str(path))
            remount_read_only(path)  # the device still works, but the host's file keeps its owner and mode


def create_terminal_multiplexer(folder: Path) -> None:
    """Add ptmx to a new /dev. The device works only beside pts on its own mount, so it cannot be attached."""
    try:
        os.mknod(folder / "ptmx", stat.S_IFCHR, _TERMINAL_MULTIPLEXER)
        (folder / "ptmx").chmod(0o666)
    except PermissionError:  # a user namespace cannot create devices
        _mount_terminals(folder)
        (folder / "ptmx").symlink_to(_LINKS["ptmx"])


def _mount_terminals(folder: Path) -> None:
    kernel.mount("devpts", f"{folder}/pts", "devpts", kernel.MS_NOSUID, "newinstance,ptmxmode=666,mode=620")


def is_host_protected() -> bool:
    """Return whether the lab runs in the host's kernel, and the user has not lifted its protection."""
    return not is_guest_kernel() and not host_protection.has_host_control()


def mount_for_sandbox(*, has_image: bool) -> None:
    """Mount a /proc and a /sys that show this process's namespaces."""
    with host_protection.keeping_files_hidden():
        for kind, folder in (("proc", "/proc"), ("sysfs", "/sys")):
            with suppress(OSError):  # not allowed in a container that masks parts of them
                kernel.mount(kind, folder, kind)
    if is_host_protected() and not has_image:  # the programs of an image get other mounts
        _protect_global_settings()


def clean_dev() -> None:
    """Delete the sockets, links and files that programs have added to /dev, as a boot does."""
    for entry in DEV.iterdir():
        mode = entry.lstat().st_mode
        if entry.name not in _LINKS and not stat.S_ISCHR(mode) and not stat.S_ISDIR(mode):
            with suppress(OSError):  # the entry is a mount point
                entry.unlink()


def mount_for_container(*, is_booted: bool) -> None:
    """Continue in a copy of the mount namespace, whose kernel folders show this process's namespaces."""
    os.unshare(kernel.CLONE_NEWNS)
    with host_protection.keeping_files_hidden():
        _replace_mounts("proc", "/proc")
        _replace_mounts("sysfs", "/sys")
    with suppress(OSError):  # message queues are optional in the kernel
        kernel.mount("mqueue", "/dev/mqueue", "mqueue", LOCKED_FLAGS)
    if is_booted or not host_protection.has_host_control():
        _protect_global_settings()
    if is_booted:
        kernel.mount("cgroup2", "/sys/fs/cgroup", "cgroup2", LOCKED_FLAGS)
        Path("/run/lock").mkdir(exist_ok=True)  # Debian's systemd exits if it cannot mount this folder
        kernel.mount("tmpfs", "/run/lock", "tmpfs", LOCKED_FLAGS, "mode=1777")


def make_read_only(path: Path | str) -> None:
    """Protect a file or folder from changes in this mount namespace. The mounts below it stay writable."""
    kernel.mount(str(path), str(path), None, kernel.MS_BIND | kernel.MS_REC)
    remount_read_only(path)


def remount_read_only(path: Path | str) -> None:
    """Make one mount read-only."""
    flags = kernel.MS_BIND | kernel.MS_REMOUNT | kernel.MS_RDONLY | os.statvfs(path).f_flag & LOCKED_FLAGS
    kernel.mount(None, str(path), None, flags)


def _replace_mounts(kind: str, folder: str) -> None:
    try:
        tree = kernel.anonymous_mount(kind)  # in a user namespace, this requires that the old mount exists
    except PermissionError as error:
        problem = f"this host forbids mounting {folder}, which an image needs; use virtual time"
        raise OSError(error.errno, problem) from error
    while os.path.ismount(folder):
        kernel.detach_mount(folder)
    kernel.attach_mounts(tree, folder)
    os.close(tree)


def _protect_global_settings() -> None:
    """Make all kernel settings read-only, except those of the node's namespaces and processes."""
    for path in filter(os.path.exists, _NODE_SETTINGS):
        kernel.mount(path, path, None, kernel.MS_BIND)
    remount_read_only("/sys")
    for entry in os.scandir("/proc"):
        is_global = not entry.name.isdigit() and not entry.is_symlink()
        if is_global and (entry.is_dir() or entry.stat().st_mode & stat.S_IWUSR):
            make_read_only(entry.path)
    for file in filter(Path.exists, _GLOBAL_NETWORK_SETTINGS):
        make_read_only(file)
