"""Create and enter anonymous network namespaces, which are referenced only by file descriptors.

These namespaces do not appear under /run/netns or in ``ip netns``. A namespace exists as long as a
descriptor, socket or process references it, so it is destroyed when its creator exits for any reason.
Namespaces are a per-thread property (namespaces(7), setns(2)), and all functions here affect only the calling
thread. This module must not use netlink or depend on the purpose of a namespace.
"""

import errno
import os
import resource
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from functools import cache
from pathlib import Path

from _mcast.errors import HostError
from _mcast.net.sockets.system_calls import CLONE_NEWNET

PREFERRED_FD_LIMIT = 65536
"""The preferred limit on open file descriptors for a lab process.

The limit is enough for the largest bridge (1023 ports), including the namespace, sockets and taps of every
host.
"""

_NO_IPV6 = Path("/proc/sys/net/ipv6/conf/default/disable_ipv6")
_BRIDGE_NETFILTER = Path("/proc/sys/net/bridge")
_THIS_NAMESPACE = "/proc/thread-self/ns/net"
_IPV4_SETTINGS = Path("/proc/sys/net/ipv4/conf")
_KERNEL_DEFAULTS = {
    "forwarding": "0",
    "rp_filter": "0",
    "promote_secondaries": "0",
    "force_igmp_version": "0",
    "ignore_routes_with_linkdown": "0",
    "proxy_arp": "0",
    "arp_accept": "0",
    "arp_announce": "0",
    "arp_filter": "0",
    "arp_ignore": "0",
    "arp_notify": "0",
    "accept_redirects": "1",
    "send_redirects": "1",
}
"""The IPv4 settings that a new namespace inherits from the host, and that distributions or servers change.

For example, systemd enables rp_filter and promote_secondaries, and Docker enables forwarding. Forwarding
comes first, because changing it also changes accept_redirects.
"""


Enter = Callable[[str], AbstractContextManager[None]]
"""A function that returns a context manager for entering the network namespace of the named host."""


def setns(fd: int) -> None:
    """Move the calling thread into the network namespace ``fd`` (setns(2)). Raises OSError."""
    os.setns(fd, CLONE_NEWNET)


def current_namespace() -> int:
    """Return a new descriptor of the calling thread's network namespace. Raises HostError."""
    try:
        return os.open(_THIS_NAMESPACE, os.O_RDONLY | os.O_CLOEXEC)
    except OSError as error:
        raise _host_error(error) from error


def create_namespace() -> int:
    """Create a network namespace and return its only descriptor (close-on-exec).

    The calling thread remains in its original namespace. The new namespace contains only ``lo``, which is
    down. It has the kernel's default IPv4 settings, rather than the host's. Raises HostError if the operation
    is not permitted or a system limit is reached.
    """
    with creating_namespaces() as create:
        return create()


@contextmanager
def creating_namespaces() -> Iterator[Callable[[], int]]:
    """Provide a function that creates a network namespace and returns its file descriptor.

    The function leaves the calling thread in the new namespace, and raises HostError on failure. Use this
    context manager to create many namespaces, because a socket can be opened in each namespace without
    switching back and forth. The original namespace is restored when the block exits.
    """

    def create() -> int:
        try:
            os.unshare(CLONE_NEWNET)
        except OSError as error:
            raise _host_error(error) from error
        for path, value in _find_inherited_settings():
            with suppress(OSError):  # the lab reports a read-only /proc/sys when it needs a setting
                path.write_text(value, encoding="ascii")
        return current_namespace()

    with switching_namespaces():
        yield create


@cache
def _find_inherited_settings() -> tuple[tuple[Path, str], ...]:
    """Return the file and the default value of each setting that is changed in the current, new namespace.

    All new namespaces inherit the same values, so only the first namespace is examined.
    """
    changed = []
    for name, default in _KERNEL_DEFAULTS.items():
        for scope in ("all", "default"):
            path = _IPV4_SETTINGS / scope / name
            with suppress(OSError):  # this kernel lacks the setting
                if path.read_text(encoding="ascii").strip() != default:
                    changed.append((path, default))
    return tuple(changed)


@contextmanager
def inside(fd: int) -> Iterator[None]:
    """Run the block in the namespace ``fd``, then return to the original namespace.

    Sockets opened in the block remain in that namespace. Only the calling thread is affected.
    """
    home = current_namespace()
    try:
        setns(fd)
        try:
            yield
        finally:
            setns(home)
    finally:
        os.close(home)


@contextmanager
def switching_namespaces() -> Iterator[Callable[[int], None]]:
    """Provide a function that moves the calling thread into a given network namespace.

    The thread stays in that namespace after the function returns. Use this context manager to visit many
    namespaces in sequence. The original namespace is restored when the block exits.
    """
    home = current_namespace()
    try:
        yield setns
    finally:
        setns(home)
        os.close(home)


def quiet_namespace() -> None:
    """Disable IPv6 and the bridge netfilter hooks in the current thread's namespace."""
    if _NO_IPV6.exists():
        _NO_IPV6.write_text("1", encoding="utf-8")
    set_bridge_netfilter(("iptables", "ip6tables", "arptables"), is_on=False)


def set_bridge_netfilter(tools: Iterable[str], *, is_on: bool) -> bool:
    """Set whether the bridges of the current namespace use the given firewalls.

    Return False if br_netfilter is not loaded.
    """
    if not _BRIDGE_NETFILTER.exists():
        return False
    for tool in tools:
        (_BRIDGE_NETFILTER / f"bridge-nf-call-{tool}").write_text(str(int(is_on)), encoding="utf-8")
    return True


def raise_fd_limit(needed: int = 0) -> int:
    """Raise this process's soft limit on open files as far as allowed, and return the new limit.

    Raises HostError if the limit is still lower than ``needed``.
    """
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if hard == resource.RLIM_INFINITY:
        hard = max(soft, needed, PREFERRED_FD_LIMIT)
    wanted = max(needed, PREFERRED_FD_LIMIT, hard)
    for limit in ((wanted, wanted), (hard, hard)):
        try:
            resource.setrlimit(resource.RLIMIT_NOFILE, limit)
        except PermissionError, ValueError:
            continue
        soft = limit[0]
        break
    if soft < needed:
        raise HostError(
            f"a lab of this size needs {needed} open files, but this process is limited to {soft}",
            f"ulimit -n {needed} (or set LimitNOFILE= in the systemd unit)",
        )
    return soft


def _host_error(error: OSError) -> HostError:
    match error.errno:
        case errno.EPERM:
            return HostError(
                "creating a network namespace is not permitted",
                "run as root, or in a user namespace: unshare --user --map-root-user --net",
            )
        case errno.ENOSPC:
            return HostError(
                "the maximum number of network namespaces has been reached",
                "sysctl -w user.max_net_namespaces=65536",
            )
        case errno.EMFILE | errno.ENFILE:
            return HostError("cannot create a network namespace: too many open files", "ulimit -n 65536")
        case errno.ENOENT:
            return HostError(f"{_THIS_NAMESPACE} is missing", "mount -t proc proc /proc")
        case _:
            return HostError(
                f"cannot create a network namespace: {error.strerror}",
                "use a kernel with CONFIG_NET_NS, and make sure there is enough free memory (about 0.3 MB "
                "per lab host)",
            )


def nsenter_commands(namespaces: Iterable[tuple[str, int]]) -> str:
    """Return one line for each (name, descriptor) pair, with the command that enters the namespace."""
    user = f"--user=/proc/{os.getpid()}/ns/user --preserve-credentials "
    prefix = "" if os.geteuid() == 0 and _in_first_user_namespace() else user
    return "\n".join(f"{name}: nsenter {prefix}--net=/proc/{os.getpid()}/fd/{fd}" for name, fd in namespaces)


def _in_first_user_namespace() -> bool:
    return Path("/proc/self/uid_map").read_text(encoding="ascii").split() == ["0", "0", "4294967295"]
