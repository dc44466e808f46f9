"""The further flows that the user names as needs."""

import re
from dataclasses import dataclass
from ipaddress import IPv4Network, IPv6Network, ip_network

from _mcast.net.protocols.firewall.packet import TCP, UDP
from _mcast.scenario.values import LARGEST_MTU, SMALLEST_MTU
from _mcast_site.model.flows import invalid_flow

SYNTAX = "tcp|udp:ADDRESS|SUBNET:PORT[,from=NODE][,size=BYTES]"
_DESTINATION = re.compile(
    r"(?P<protocol>tcp|udp):(?:\[(?P<ipv6>[^]]+)]|(?P<ipv4>[^:]+)):(?P<port>\d{1,5})", re.IGNORECASE
)
_SETTING = re.compile(r"from=(?P<sender>\S+)|size=(?P<size>\d{1,5})")
_MAX_PORT = 65535


@dataclass(frozen=True, slots=True, kw_only=True)
class NamedFlow:
    """Connections from ``senders``, or from all nodes, to an address or to the nodes in a subnet."""

    text: str
    protocol: int
    destination: IPv4Network | IPv6Network
    port: int
    senders: tuple[str, ...] = ()
    size: int = 0

    @property
    def is_mesh(self) -> bool:
        """Whether the destination is a subnet rather than one address."""
        return self.destination.num_addresses > 1


def parse_named_flow(text: str) -> NamedFlow:
    """Parse a flow in the ``SYNTAX``, in which ``from`` may be repeated. Raises ArgumentError."""
    first, *settings = (part.strip() for part in text.split(","))
    match = _DESTINATION.fullmatch(first)
    if match is None or not 1 <= int(match["port"]) <= _MAX_PORT:
        raise invalid_flow(
            text, "it must start like tcp:10.0.0.5:3260, tcp:10.0.0.0/24:7789 or udp:[fd00::5]:53"
        )
    try:
        destination = ip_network(match["ipv6"] or match["ipv4"], strict=False)
    except ValueError:
        raise invalid_flow(text, "the destination is not an IP address or a subnet") from None
    if destination.is_multicast:
        raise invalid_flow(text, "the destination must be a unicast address")
    senders, size = _parse_settings(text, settings)
    return NamedFlow(
        text=first,
        protocol=TCP if match["protocol"].lower() == "tcp" else UDP,
        destination=destination,
        port=int(match["port"]),
        senders=tuple(senders),
        size=size,
    )


def _parse_settings(text: str, settings: list[str]) -> tuple[list[str], int]:
    """Return the senders of the flow ``text``, and its packet size or 0. Raises ArgumentError."""
    senders = []
    size = 0
    for setting in settings:
        match = _SETTING.fullmatch(setting)
        if match is None:
            raise invalid_flow(text, f"{setting!r} is not a valid setting; the syntax is {SYNTAX}")
        if match["sender"]:
            senders.append(match["sender"])
            continue
        size = int(match["size"])
        if not SMALLEST_MTU <= size <= LARGEST_MTU:
            raise invalid_flow(text, f"the size must be between {SMALLEST_MTU} and {LARGEST_MTU}")
    return senders, size
