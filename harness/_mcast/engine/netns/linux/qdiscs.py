"""Read the backlog of the queueing disciplines (tc(8)) in the current thread's network namespace."""

import struct
from dataclasses import dataclass

from _mcast.net.sockets.rtnetlink import HEADER, parse_attributes
from .netlink import NLM_F_DUMP, NetlinkSocket, encode_request

_RTM_GETQDISC = 38
_TCA_KIND, _TCA_OPTIONS, _TCA_STATS = 1, 2, 3
_BODY = struct.Struct("=4xiII4x")
"""struct tcmsg: the interface index, the handle and the parent."""
_STATISTICS = struct.Struct("=Q24xI")
"""struct tc_stats: the bytes that have been sent, and the bytes in the queue."""
_NETEM_OPTIONS = struct.Struct("=I16xI")
"""struct tc_netem_qopt: the delay and the jitter, in ticks."""
_TICK_S = 64e-9
_MAX_DEVIATIONS = 4
"""The largest multiple of the jitter in a distribution table of netem."""
_PORT = 0x7F000004
"""A netlink port ID above all process IDs. A random ID would change the random timers of a seeded lab."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Qdisc:
    """The state of a queueing discipline. ``longest_delay_s`` is 0 unless it is a netem with a delay."""

    sent_bytes: int
    backlog_bytes: int
    longest_delay_s: float


def read_qdiscs() -> dict[tuple[int, int, int], Qdisc]:
    """Return all queueing disciplines, keyed by interface index, handle and parent."""
    found = {}
    with NetlinkSocket(port=_PORT) as netlink:
        for message in netlink.dump(encode_request(_RTM_GETQDISC, NLM_F_DUMP, bytes(_BODY.size))):
            values = parse_attributes(message[HEADER.size + _BODY.size :])
            sent, backlog = _STATISTICS.unpack_from(values[_TCA_STATS])
            delay_s = 0.0
            if values[_TCA_KIND] == b"netem\0":
                delay, jitter = _NETEM_OPTIONS.unpack_from(values[_TCA_OPTIONS])
                delay_s = (delay + _MAX_DEVIATIONS * jitter) * _TICK_S
            key = _BODY.unpack_from(message, HEADER.size)
            found[key] = Qdisc(sent_bytes=sent, backlog_bytes=backlog, longest_delay_s=delay_s)
    return found
