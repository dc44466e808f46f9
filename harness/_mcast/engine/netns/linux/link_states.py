"""Build rtnetlink requests for link state and parse the responses.

Attribute numbers follow include/uapi/linux/if_link.h. This module performs no I/O.
"""

import socket
import sys
from dataclasses import dataclass
from enum import IntEnum

from _mcast.net.sockets.rtnetlink import HEADER, LINK_BODY, RTM_GETLINK, parse_attributes
from .netlink import NLM_F_DUMP, attributes, encode_request


class OperState(IntEnum):
    """RFC 2863 operational state of a link, as IF_OPER_* of linux/if.h."""

    UNKNOWN = 0
    NOTPRESENT = 1
    DOWN = 2
    LOWERLAYERDOWN = 3
    TESTING = 4
    DORMANT = 5
    UP = 6


class PortState(IntEnum):
    """State of a bridge's port (IEEE 802.1D), as BR_STATE_* of linux/if_bridge.h."""

    DISABLED = 0
    LISTENING = 1
    LEARNING = 2
    FORWARDING = 3
    BLOCKING = 4


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkState:
    """A link as reported by the kernel. ``port_state`` is None if the link is not a bridge port."""

    index: int
    name: str
    oper_state: OperState
    port_state: PortState | None

    @property
    def passes(self) -> bool:
        """Whether the link is a bridge port that is up and forwarding."""
        return self.port_state is PortState.FORWARDING and self.oper_state is OperState.UP


def get_ports() -> bytes:
    """Return the request that dumps the ports of all bridges of a namespace."""
    return encode_request(RTM_GETLINK, NLM_F_DUMP, LINK_BODY.pack(socket.AF_BRIDGE, 0, 0, 0, 0))


def get_links() -> bytes:
    """Return the request that dumps all links of a namespace."""
    return encode_request(RTM_GETLINK, NLM_F_DUMP, bytes(LINK_BODY.size))


def get_link(index: int) -> bytes:
    """Return the netlink request for the state of one interface. The response is a single message."""
    return encode_request(RTM_GETLINK, 0, LINK_BODY.pack(0, 0, index, 0, 0))


def link_attribute(message: bytes, *path: int) -> bytes:
    """Return the value of a nested attribute in an RTM_NEWLINK message, or b"" if it is absent."""
    value = message[HEADER.size + LINK_BODY.size :]
    for kind in path:
        value = parse_attributes(value).get(kind, b"")
    return value


def carrier_changes(message: bytes) -> int:
    """Return how often the link of an RTM_NEWLINK message has gone down or come up."""
    return int.from_bytes(link_attribute(message, 35), sys.byteorder)  # IFLA_CARRIER_CHANGES


def link_state(message: bytes) -> LinkState:
    """Decode an RTM_NEWLINK message.

    The function does not use pyroute2, which takes 0.3 ms per message, because starting a lab may involve
    polling a thousand interfaces.
    """
    index = int(LINK_BODY.unpack_from(message, HEADER.size)[2])
    name, oper, port = "", 0, None
    for kind, start, end in attributes(message, HEADER.size + LINK_BODY.size, len(message)):
        match kind:
            case 3:  # IFLA_IFNAME
                name = message[start:end].split(b"\0", 1)[0].decode("ascii", "replace")
            case 16:  # IFLA_OPERSTATE
                oper = message[start]
            case 12:  # IFLA_PROTINFO, in a dump of AF_BRIDGE
                port = _port_state(message, start, end)
            case 18:  # IFLA_LINKINFO, in a dump of any family
                for inner, first, last in attributes(message, start, end):
                    if inner == 4 and message[first:last] != b"bridge\0":  # IFLA_INFO_SLAVE_KIND
                        break
                    if inner == 5:  # IFLA_INFO_SLAVE_DATA
                        port = _port_state(message, first, last)
            case _:
                pass
    return LinkState(index=index, name=name, oper_state=OperState(oper), port_state=port)


def _port_state(message: bytes, start: int, end: int) -> PortState | None:
    for kind, first, _ in attributes(message, start, end):
        if kind == 1:  # IFLA_BRPORT_STATE
            return PortState(message[first])
    return None
