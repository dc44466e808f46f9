"""Wait until the kernel has finished setting up the IPv6 addresses of a lab's hosts.

The kernel acknowledges a new address before the address is usable, even without duplicate address detection.
The remaining setup runs later on a work queue that all namespaces share (``addrconf_dad_work``). It joins the
solicited-node group, adds the local route and reports all of the interface's groups again. If other
namespaces keep the queue busy, these reports could arrive during the scenario and extend the memberships.
"""

import time
from collections.abc import Mapping

from _mcast.errors import LabError
from _mcast.net.sockets.memberships import THREAD_PROC_NET
from .namespaces import inside

IFA_F_NODAD = 0x02
"""The address flag that disables duplicate address detection. It marks the addresses that a lab assigns."""

_LIMIT_S = 10.0
_POLL_S = 0.0005
_RTF_LOCAL = 0x8000_0000


def wait_for_ipv6_addresses(namespaces: Mapping[str, int], limit_s: float = _LIMIT_S) -> None:
    """Block until the static IPv6 addresses in the given namespaces are usable.

    ``namespaces`` maps host names to namespace descriptors. Raises LabError after ``limit_s``.
    """
    deadline_s = time.monotonic() + limit_s
    for host, namespace in namespaces.items():
        with inside(namespace):
            while _has_pending_address():
                if time.monotonic() > deadline_s:
                    raise LabError(
                        f"timed out after {limit_s:g} s waiting for the kernel to set up the IPv6 addresses "
                        f"of {host}"
                    )
                time.sleep(_POLL_S)


def _has_pending_address() -> bool:
    """Return whether a static address in the current namespace still lacks its local route."""
    static = {
        (address, interface)
        for address, *_, flags, interface in _rows("if_inet6")
        if int(flags, 16) & IFA_F_NODAD
    }
    usable = {
        (address, interface)
        for address, *_, flags, interface in _rows("ipv6_route")
        if int(flags, 16) & _RTF_LOCAL
    }
    return not static <= usable


def _rows(table: str) -> list[list[bytes]]:
    return [line.split() for line in (THREAD_PROC_NET / table).read_bytes().splitlines()]
