"""Disable the offloads of interfaces. Checksum offload is set with the ethtool ioctl (linux/ethtool.h).

A veth leaves the UDP checksum to be completed when the frame leaves the kernel. A userspace switch does not
complete it, so the receiver drops the datagram as corrupt (measured with Open vSwitch 3.1). A receiver
does not verify a checksum that is still offloaded, so a link that corrupts frames also needs complete ones.
"""

import array
import fcntl
import socket
import struct
from collections.abc import Iterable

from _mcast.plan.types.model import PlanHost
from .error_hints import SystemCallError
from .interfaces import send_single_segments
from .namespaces import Enter

_SIOCETHTOOL = 0x8946
_ETHTOOL_STXCSUM = 0x17
_IFREQ = struct.Struct("16sP16x")


def disable_offload(hosts: Iterable[PlanHost], enter: Enter, *, checksums: bool, segmentation: bool) -> None:
    """Disable the selected offloads on the adapters of hosts. ``enter`` enters the namespace of a host."""
    if not checksums and not segmentation:
        return
    for host in hosts:
        with enter(host.name):
            if checksums:
                compute_checksums(host.interface)
            if segmentation:
                send_single_segments(host.interface)


def compute_checksums(interface: str) -> None:
    """Disable transmit checksum offload on an interface in the current thread's namespace.

    This also disables TCP segmentation offload. Raises HostRefusedError if the kernel rejects the request.
    """
    off = array.array("I", (_ETHTOOL_STXCSUM, 0))
    request = _IFREQ.pack(interface.encode(), off.buffer_info()[0])
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
        try:
            fcntl.ioctl(sock, _SIOCETHTOOL, request)
        except OSError as error:
            msg = f"cannot disable checksum offload on {interface}: {error.strerror}"
            raise SystemCallError(msg, error.errno) from error
