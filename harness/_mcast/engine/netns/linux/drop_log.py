"""Report the frames that the lab's rules drop on a host's link, which no packet socket can see.

The constants follow include/uapi/linux/netfilter/nfnetlink_log.h.
"""

import struct
from collections.abc import Iterator

from _mcast.net.sockets.rtnetlink import HEADER, parse_attributes
from .netlink import NLM_F_ACK, NetlinkSocket, encode_request
from .nft import attribute, expression

_GROUP = (61803).to_bytes(2)
"""A log group that the host's own rules are unlikely to use."""
_MSG_CONFIG = 0x401
_CFG_CMD, _CFG_MODE, _CFG_QTHRESH = 1, 2, 5
_BIND, _COPY_PACKET, _COPIED_BYTES = b"\x01", 2, 128
_OUTDEV, _PAYLOAD = 5, 9

LOG_DROP = expression("log", _GROUP)


def subscribe_to_drops(netlink: NetlinkSocket) -> None:
    """Make a netfilter socket receive each logged frame at once. Raises RefusedError."""
    body = bytes(2) + _GROUP + attribute(_CFG_CMD, _BIND) + attribute(_CFG_QTHRESH, 1)
    body += attribute(_CFG_MODE, struct.pack(">IBx", _COPIED_BYTES, _COPY_PACKET))
    netlink.subscribe()
    netlink.request([encode_request(_MSG_CONFIG, NLM_F_ACK, body)])


def read_drops(netlink: NetlinkSocket) -> Iterator[tuple[int, bytes]]:
    """Yield the interface index and the start of each dropped frame. Raises NotificationsLostError."""
    for message in netlink.receive():
        values = parse_attributes(message[HEADER.size + 4 :])
        if _OUTDEV in values and _PAYLOAD in values:
            yield int.from_bytes(values[_OUTDEV]), values[_PAYLOAD]
