"""Suppress the kernel's own IGMP or MLD messages on an emulated host, using the netdev egress hook.

The hook runs before the AF_PACKET taps of the interface, so a capture there does not show the dropped
messages.
"""

import struct
from collections.abc import Iterable, Mapping

from _mcast.net.protocols.dialect import Dialect
from ..linux.error_hints import EGRESS_HOOK
from ..linux.matches import IGMP, MLD
from ..linux.netlink import NETLINK_NETFILTER, NetlinkSocket
from ..linux.nft import DROP, Cmp, Meta, Rule, compare, egress_table, meta, verdict

OWN_MARK = 0x4D43
"""The SO_MARK value of the harness's packet sockets, which distinguishes their frames from frames that the
kernel generates.
"""


_PROTOCOL_MATCHES: Mapping[Dialect, tuple[Rule, ...]] = {Dialect.IGMP: (IGMP,), Dialect.MLD: MLD}


def mute_kernel(device: str, dialects: Iterable[Dialect]) -> None:
    """Drop a device's outgoing IGMP or MLD messages, as selected by ``dialects``, unless they carry
    ``OWN_MARK``.

    The device must be in the current thread's namespace. The rules are permanent. They are independent of the
    link's packet loss rules, which also apply to marked frames.
    """
    unmarked = (meta(Meta.NFT_META_MARK), compare(struct.pack("=I", OWN_MARK), Cmp.NFT_CMP_NEQ))
    rules = []
    for dialect in dialects:
        rules += [(*unmarked, *condition, verdict(DROP)) for condition in _PROTOCOL_MATCHES[dialect]]
    with NetlinkSocket(NETLINK_NETFILTER) as socket:
        purpose = f"block the kernel's membership reports on {device}"
        socket.transaction(egress_table(f"mute-{device}", device, rules), purpose, needs=EGRESS_HOOK)
