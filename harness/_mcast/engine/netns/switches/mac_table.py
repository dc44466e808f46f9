"""Read and flush the MAC addresses that the kernel bridge of a lab switch has learned."""

import socket
import struct
from collections.abc import Iterable

from _mcast.net.sockets.rtnetlink import (
    LINK_BODY,
    RTM_GETNEIGH,
    RTM_NEWNEIGH,
    RTM_SETLINK,
    dump,
    parse_attributes,
)
from _mcast.plan.types.devices import PeerKind, Port
from ..linux.namespaces import inside
from ..linux.netlink import NLM_F_ACK, NetlinkSocket, encode_request
from ..linux.nft import attribute

_NESTED_PROTINFO = 0x8000 | 12
_IFLA_BRPORT_FLUSH = 24
_NDA_LLADDR = 2
_ENTRY = struct.Struct("=B3xi4x")
"""struct ndmsg: the address family and the interface index."""


def learned_ports(namespace: int, mac: bytes) -> set[str]:
    """Return the ports to which the bridges of a namespace send the frames for a MAC address."""
    ports = set()
    with inside(namespace):
        for message in dump(RTM_GETNEIGH, _ENTRY.pack(socket.AF_BRIDGE, 0), RTM_NEWNEIGH, "MAC addresses"):
            if parse_attributes(message[_ENTRY.size :]).get(_NDA_LLADDR) == mac:
                ports.add(socket.if_indextoname(_ENTRY.unpack_from(message)[1]))
    return ports


def flush_switch_ports(namespace: int, ports: Iterable[Port]) -> None:
    """Remove the addresses learned on the ports that lead to other switches.

    Only these entries can become stale after a topology change, because a host stays on its port.
    """
    names = [port.name for port in ports if port.peer_kind is PeerKind.SWITCH]
    if not names:
        return
    with inside(namespace), NetlinkSocket() as netlink:
        messages = [_flush_message(socket.if_nametoindex(name)) for name in names]
        netlink.request(messages, "flush the MAC address table")


def _flush_message(index: int) -> bytes:
    body = LINK_BODY.pack(socket.AF_BRIDGE, 0, index, 0, 0)
    body += attribute(_NESTED_PROTINFO, attribute(_IFLA_BRPORT_FLUSH, b""))
    return encode_request(RTM_SETLINK, NLM_F_ACK, body)
