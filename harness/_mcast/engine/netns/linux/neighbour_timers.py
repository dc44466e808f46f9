"""Shorten the ARP and neighbour discovery timers of an interface in the current thread's namespace.

The timers are set through netlink, because the sysctl for the probe delay accepts only whole seconds.
"""

import socket
import struct
from pathlib import Path

from .netlink import NLM_F_ACK, NetlinkSocket, encode_request
from .nft import attribute

_RTM_SETNEIGHTBL = 67
_NDTA_NAME, _NDTA_PARMS = 1, 6
_NDTPA_IFINDEX = 1
_TABLES = (("ipv4", socket.AF_INET, b"arp_cache\0"), ("ipv6", socket.AF_INET6, b"ndisc_cache\0"))
_TIMERS = (
    ("base_reachable_time_ms", 4, 30_000, 1),
    ("retrans_time_ms", 5, 1000, 1),
    ("delay_first_probe_time", 7, 5, 1000),
    ("locktime", 15, 100, 10),
)
"""The sysctl, the NDTPA attribute, the default value and the unit in milliseconds of each timer (arp(7))."""


def scale_neighbour_timers(interface: str, speed: float) -> None:
    """Divide the timers that still have their default values by ``speed``. Raises RefusedError.

    Other values come from the host's own commands, or have already been scaled.
    """
    batch = []
    for protocol, family, table in _TABLES:
        folder = Path("/proc/sys/net", protocol, "neigh", interface)
        if not folder.exists():  # an interface with a small MTU has no IPv6
            continue
        parameters = attribute(_NDTPA_IFINDEX, struct.pack("=I", socket.if_nametoindex(interface)))
        for name, kind, default, unit_ms in _TIMERS:
            if int((folder / name).read_bytes()) == default:
                parameters += attribute(kind, struct.pack("=Q", round(default * unit_ms / speed)))
        body = struct.pack("=B3x", family) + attribute(_NDTA_NAME, table) + attribute(_NDTA_PARMS, parameters)
        batch.append(encode_request(_RTM_SETNEIGHTBL, NLM_F_ACK, body))
    with NetlinkSocket() as netlink:
        netlink.request(batch, f"set the neighbour timers of {interface}")
