"""Give this process the capabilities that labs need and isolate it from the host's network namespace.

If the process already has the capabilities, a new network namespace is sufficient. Otherwise it moves,
without re-executing, into a new user namespace in which it is root (user_namespaces(7)). The kernel only
allows this for a single-threaded process, and it cannot be undone.
"""

import errno
import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

from _mcast.errors import HostError
from _mcast.net.sockets.system_calls import CLONE_NEWNET, CLONE_NEWNS, CLONE_NEWUSER
from . import error_hints
from .namespaces import create_namespace, current_namespace, setns

CAP_NET_ADMIN = 12
CAP_NET_RAW = 13
CAP_SYS_ADMIN = 21
_NEEDED = 1 << CAP_NET_ADMIN | 1 << CAP_NET_RAW | 1 << CAP_SYS_ADMIN

Read = Callable[[str], str | None]
"""A function that returns a file's text, or None if the file is missing.

Tests substitute their own function to simulate other hosts.
"""


_TRIAL = """\
from _mcast.engine.netns.linux.userns import isolate
from _mcast.errors import HostError
try:
    isolate()
except HostError as error:
    print(error.missing, error.cure, sep="\\0", end="")
"""


def read_text(path: str) -> str | None:
    """Return a file's text, or None when it cannot be read."""
    try:
        return Path(path).read_text(encoding="utf-8", errors="replace")
    except OSError:
        return None


def has_capabilities(read: Read = read_text) -> bool:
    """Return whether this process holds the capabilities that labs need, in its own user namespace."""
    effective = _status_field("CapEff", read)
    return effective is not None and int(effective, 16) & _NEEDED == _NEEDED


def isolate() -> None:
    """Move this process out of the host's network namespace.

    A user namespace is used if the process lacks the required capabilities. Afterwards the process can build
    labs, and even a bug in a lab cannot affect the host's interfaces. Raises HostError with a suggested fix
    if the host does not allow the isolation.
    """
    if not has_capabilities():
        enter_user_namespace()
        return
    try:
        os.unshare(CLONE_NEWNET)
    except OSError as error:
        raise explain_refusal(error.errno or 0) from error


def check_isolation() -> None:
    """Raise HostError with a suggested fix if ``isolate`` would fail. This process is not affected."""
    if has_capabilities() and _can_reenter_namespace():
        os.close(create_namespace())
        return
    try:
        found = subprocess.run(  # noqa: S603  our own interpreter and script
            (sys.executable, "-c", _TRIAL), capture_output=True, text=True, check=True
        ).stdout
    except OSError as error:
        message = f"the current user cannot run {sys.executable} ({error.strerror})"
        raise HostError(
            message, "use a Python interpreter that all users can run, outside any home directory"
        ) from error
    if found:
        raise HostError(*found.split("\0"))


def _can_reenter_namespace() -> bool:
    """Return whether this process is permitted to re-enter its current network namespace.

    Even root in a user namespace lacks this permission if the network namespace belongs to another user
    namespace.
    """
    home = current_namespace()
    try:
        setns(home)
    except PermissionError:
        return False
    finally:
        os.close(home)
    return True


def enter_user_namespace() -> None:
    """Move this process into new user, network and mount namespaces, in which it is root.

    Raises HostError naming the obstacle: multiple threads, a sysctl, AppArmor or a container's filter.
    """
    uid, gid = os.geteuid(), os.getegid()
    threads = int(_status_field("Threads", read_text) or 1)
    if threads != 1:
        raise HostError(
            f"cannot enter a user namespace from a process with {threads} threads",
            "run as root, or call _mcast.engine.netns.linux.userns.isolate() before any thread starts",
        )
    try:
        os.unshare(CLONE_NEWUSER | CLONE_NEWNET | CLONE_NEWNS)
        Path("/proc/self/setgroups").write_text("deny", encoding="utf-8")
        Path("/proc/self/uid_map").write_text(f"0 {uid} 1", encoding="utf-8")
        Path("/proc/self/gid_map").write_text(f"0 {gid} 1", encoding="utf-8")
    except OSError as error:
        raise explain_refusal(error.errno or 0) from error
    if not has_capabilities():
        raise explain_refusal(errno.EPERM)


def explain_refusal(number: int, read: Read = read_text) -> HostError:
    """Return an error with the most specific reason why this host forbids unprivileged user namespaces."""
    reasons = (
        (read("/proc/self/status") is None, "/proc is not mounted", "mount -t proc proc /proc"),
        (
            _is_number("/proc/sys/user/max_user_namespaces", 0, read),
            "user namespaces are disabled",
            "sysctl -w user.max_user_namespaces=15000",
        ),
        (
            _is_number("/proc/sys/kernel/unprivileged_userns_clone", 0, read),
            "only root can create user namespaces on this host",
            "sysctl -w kernel.unprivileged_userns_clone=1",
        ),
        (
            _status_field("Seccomp", read) == "2",
            "this container lacks the privileges that labs need",
            error_hints.CONTAINER,
        ),
        (
            _is_number("/proc/sys/kernel/apparmor_restrict_unprivileged_userns", 1, read),
            "AppArmor denies capabilities to unprivileged user namespaces (Ubuntu 23.10 and later)",
            "sysctl -w kernel.apparmor_restrict_unprivileged_userns=0",
        ),
        (
            number == errno.ENOSPC,
            "the maximum number of user or network namespaces has been reached",
            "sysctl -w user.max_user_namespaces=15000 user.max_net_namespaces=65536",
        ),
        (
            number == errno.EPERM,
            "creating a user namespace is not permitted (this is always the case in a chroot)",
            "run as root",
        ),
    )
    for applies, missing, cure in reasons:
        if applies:
            return HostError(missing, cure)
    return HostError(f"cannot create a user namespace: {os.strerror(number)}", "run as root")


def _is_number(path: str, number: int, read: Read) -> bool:
    text = read(path)
    return text is not None and text.strip() == str(number)


def _status_field(name: str, read: Read) -> str | None:
    for line in (read("/proc/self/status") or "").splitlines():
        key, _, value = line.partition(":")
        if key == name:
            return value.strip()
    return None
