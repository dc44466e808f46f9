"""IP fragmentation, and the limits within which Linux reassembles fragments (net/ipv4/inet_fragment.c).

The fragments of an incomplete datagram occupy the receiver's reassembly memory until they time out. While
that memory exceeds its limit, the kernel drops every fragment. IPv4 and IPv6 have separate memories.
"""

from __future__ import annotations

_UDP_HEADER = 8
_IPV4_HEADER, _IPV6_HEADER, _FRAGMENT_HEADER = 20, 40, 8
_FRAGMENT_UNIT = 8

MTU_MARGIN = 4
"""The bytes by which a received frame may exceed an MTU. Linux leaves this room for a VLAN tag."""
REASSEMBLY_LIMIT_BYTES = 4 * 1024 * 1024
"""The default of ``ipfrag_high_thresh`` and ``ip6frag_high_thresh``."""
REASSEMBLY_TIMEOUT_S = {4: 30, 6: 60}
MAX_DISTANCE = 64
"""The default of ``ipfrag_max_dist``. IPv6 has no such limit.

Linux discards the stored fragments of a datagram if its next fragment is not among the next 64 fragments from
the same source (``ip_frag_too_far``).
"""
SYSCTL_PREFIX = {4: "net.ipv4.ipfrag", 6: "net.ipv6.ip6frag"}
QUEUE_BYTES = 200
"""The memory for one incomplete datagram, without its fragments."""
_SK_BUFF_BYTES = 256
_BUFFER_OVERHEAD = 351
"""The headroom and the ``skb_shared_info`` that share an allocation with the packet."""
_SMALL_BUFFER_BYTES = 576


def packet_sizes(payload: int, mtu: int, version: int) -> tuple[int, ...]:
    """Return the sizes of the IP packets for a UDP payload (RFC 791 section 3.2, RFC 8200 section 4.5)."""
    header = _IPV4_HEADER if version == 4 else _IPV6_HEADER
    left = payload + _UDP_HEADER
    if header + left <= mtu:
        return (header + left,)
    header += 0 if version == 4 else _FRAGMENT_HEADER
    most = (mtu - header) // _FRAGMENT_UNIT * _FRAGMENT_UNIT
    sizes = []
    while left > mtu - header:
        sizes.append(header + most)
        left -= most
    return (*sizes, header + left)


def udp_payload(packet_size: int, version: int) -> int:
    """Return the size of the UDP payload that fills an IP packet."""
    return packet_size - _UDP_HEADER - (_IPV4_HEADER if version == 4 else _IPV6_HEADER)


def routers_fragment(version: int, sizes: tuple[int, ...], *, is_outer: bool = False) -> bool:
    """Return whether a router divides the packets of a datagram if they exceed its MTU.

    Linux sets "don't fragment" in IPv4 packets, except in fragments and in the outer packets of a VXLAN.
    """
    return version == 4 and (is_outer or len(sizes) > 1)


def fragment_memory(size: int) -> int:
    """Return the memory that a fragment from a veth interface occupies (its ``truesize``)."""
    needed = size + _BUFFER_OVERHEAD
    if needed <= _SMALL_BUFFER_BYTES:
        return _SK_BUFF_BYTES + _SMALL_BUFFER_BYTES
    return _SK_BUFF_BYTES + (1 << (needed - 1).bit_length())


def scaled_timeout_s(version: int, speed: float) -> int:
    """Return the reassembly timeout of a lab in real time. The kernel accepts only whole seconds."""
    return max(1, round(REASSEMBLY_TIMEOUT_S[version] / speed))
