"""Converts the frames and datagrams of a simulated network to the packets that the firewall model evaluates.

The frames come from the harness's own state machines or from a lab's kernel, so they are not validated again.
"""

from __future__ import annotations

from collections.abc import Sequence
from ipaddress import IPv4Address, IPv6Address, ip_address

from _mcast.net.wire.datagrams import UDP_HEADER, parse_fragment
from _mcast.net.wire.membership import Address
from .packet import TCP, UDP, ConntrackState, Packet

EPHEMERAL_PORT = 40000
"""The UDP source port used for a sender that did not bind to a port.

Linux would pick a port from 32768 to 60999.
"""
_ETHERTYPE_IPV4 = b"\x08\x00"
_ETHERNET_HEADER = 14
_IPV4_HEADER, _IPV6_HEADER, _FRAGMENT_HEADER = 20, 40, 8


def packet_from_frame(frame: bytes) -> Packet:
    """Convert an Ethernet frame that carries IGMP or MLD to a ``Packet`` for firewall evaluation."""
    if frame[12:14] == _ETHERTYPE_IPV4:
        header = 14 + (frame[14] & 0x0F) * 4
        return Packet(
            protocol=frame[23],
            source=IPv4Address(frame[26:30]),
            destination=IPv4Address(frame[30:34]),
            message_type=frame[header],
            hops=frame[22],
            size=int.from_bytes(frame[16:18], "big"),
        )
    hop_by_hop = frame[20] == 0
    start = 54 + (frame[55] + 1) * 8 if hop_by_hop else 54
    return Packet(
        protocol=frame[54] if hop_by_hop else frame[20],
        source=IPv6Address(frame[22:38]),
        destination=IPv6Address(frame[38:54]),
        message_type=frame[start],
        message_code=frame[start + 1],
        hops=frame[21],
        size=40 + int.from_bytes(frame[18:20], "big"),
        hop_by_hop=hop_by_hop,
    )


def datagram_from_frame(frame: bytes) -> Packet | None:
    """Convert the frame of a datagram, or of its first fragment, to a ``Packet`` for firewall evaluation.

    The sizes of the other fragments follow from the UDP header. Return None for a later fragment.
    """
    first = parse_fragment(bytes(frame[_ETHERNET_HEADER:]))
    if first is None or first.offset:
        return None
    source_port, port, length = UDP_HEADER.unpack_from(first.payload.ljust(UDP_HEADER.size, b"\0"))
    header, carried = first.header_length, first.length
    sizes = [header + carried]
    if first.protocol == UDP and 0 < carried < length:
        sizes = [header + min(carried, length - start) for start in range(0, length, carried)]
    source, target = ip_address(first.source), ip_address(first.destination)
    return udp_packet(
        source, target, port, first.ttl, sizes, source_port=source_port, protocol=first.protocol
    )


def udp_packet(
    source: Address,
    destination: Address,
    port: int,
    hops: int,
    sizes: Sequence[int],
    *,
    source_port: int = EPHEMERAL_PORT,
    state: ConntrackState | None = None,
    protocol: int = UDP,
) -> Packet:
    """Build a ``Packet`` for evaluating a UDP datagram against a firewall.

    ``sizes`` contains the size of each IP fragment, in bytes. Only UDP and TCP use the ports.
    """
    header = _IPV4_HEADER if destination.version == 4 else _IPV6_HEADER
    repeated = header if destination.version == 4 else header + _FRAGMENT_HEADER
    fragments = tuple(sizes) if len(sizes) > 1 else ()
    return Packet(
        protocol=protocol,
        source=source,
        destination=destination,
        source_port=source_port if protocol in (UDP, TCP) else None,
        destination_port=port if protocol in (UDP, TCP) else None,
        hops=hops,
        size=header + sum(size - repeated for size in fragments) if fragments else sizes[0],
        fragments=fragments,
        state=state,
    )
