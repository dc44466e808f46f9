"""Suggested fixes for operations that the host's kernel rejects, shared by labs and ``mcast doctor``."""

import errno
import traceback

from _mcast.errors import HostRefusedError

NETWORKS = (
    "use a kernel with CONFIG_NET_NS, CONFIG_VETH and CONFIG_BRIDGE_IGMP_SNOOPING (modprobe veth bridge)"
)
DATA_PLANE = "use a kernel with CONFIG_NF_TABLES_BRIDGE (modprobe nf_tables nft_meta_bridge)"
REASSEMBLY = "load br_netfilter or nf_conntrack_bridge (modprobe br_netfilter), or use --backend virtual"
EGRESS_HOOK = (
    "use Linux 5.16 or newer with CONFIG_NETFILTER_EGRESS, CONFIG_NF_TABLES_NETDEV and CONFIG_NFT_NUMGEN"
)
FORWARDING = f"{EGRESS_HOOK}, as well as CONFIG_NFT_FWD_NETDEV (modprobe nft_fwd_netdev)"
BRIDGE_QUERIER = "use a newer kernel that supports IFLA_BR_MCAST_QUERIER_STATE"
ANOTHER_KERNEL = (
    "use a newer kernel or load the missing module; mcast doctor checks the kernel features that labs need"
)
CONTAINER = (
    "docker run --cap-add NET_ADMIN --cap-add SYS_ADMIN --security-opt apparmor=unconfined "
    "--security-opt systempaths=unconfined, or podman run --security-opt unmask=ALL"
)
"""The suggested fix for running labs in a container.

By default, Docker and Podman containers lack the required privileges and a writable /proc/sys.
"""

_MEMORY = "free some memory, or use a smaller lab"
_PRIVILEGES = "run as root; mcast doctor shows which privilege is missing"
_FILES = "ulimit -n 65536 (or set LimitNOFILE= in the systemd unit)"
_BY_ERRNO = {
    errno.EPERM: _PRIVILEGES,
    errno.EACCES: _PRIVILEGES,
    errno.ENOMEM: _MEMORY,
    errno.ENOBUFS: _MEMORY,
    errno.EMFILE: _FILES,
    errno.ENFILE: _FILES,
    errno.ENOSPC: "free some disk space",
    errno.EROFS: CONTAINER,
}
_NOT_SKIPPABLE = frozenset(
    {errno.ENOMEM, errno.EMFILE, errno.ENFILE, errno.ENOSPC, errno.EAGAIN, errno.EEXIST}
)
"""The errors that show an exhausted resource or a fault of the lab, rather than a missing feature."""


class SystemCallError(HostRefusedError):
    """Raised when the kernel rejects an operation of a lab. ``needs`` is the remedy for an unknown errno."""

    def __init__(self, text: str, number: int | None, needs: str = ANOTHER_KERNEL) -> None:
        self.is_skippable = number not in _NOT_SKIPPABLE
        super().__init__(text, hint_for_errno(number, needs))


def hint_for_errno(number: int | None, needs: str = ANOTHER_KERNEL) -> str:
    """Return the suggested fix for an errno.

    If no fix is known for the errno, return ``needs``, which names the required kernel feature.
    """
    return _BY_ERRNO.get(number or 0, needs)


def refused(error: OSError) -> HostRefusedError:
    """Convert a failed system call to a HostRefusedError, and print its traceback to the lab's log."""
    traceback.print_exception(error)
    path = f" ({error.filename})" if error.filename else ""
    return SystemCallError(f"a system call failed in the lab{path}: {error.strerror}", error.errno)
