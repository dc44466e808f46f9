"""A datagram counts only when all of its fragments have been seen."""

import struct
from itertools import permutations

import pytest
from scapy.layers.inet6 import UDP, IPv6, IPv6ExtHdrDestOpt, IPv6ExtHdrHopByHop, PadN

from _mcast.net.wire import ipv4
from _mcast.net.wire.datagrams import DatagramAssembler


def fragment(offset, length, *, has_more):
    header = ipv4.HEADER.pack(
        0x45, 0, 20 + length, 7, has_more << 13 | offset // 8, 3, 17, 0, b"from", b"dest"
    )
    return header + (bytes(8) if offset else struct.pack("!HH4x", 4000, 5000))


FRAGMENTS = (
    fragment(0, 1480, has_more=True),
    fragment(1480, 1480, has_more=True),
    fragment(2960, 48, has_more=False),
)


@pytest.mark.parametrize("order", list(permutations(range(3))))
def test_the_last_missing_fragment_completes_a_datagram(order):
    assembler = DatagramAssembler()
    *early, datagram = (assembler.add(FRAGMENTS[index], "eth0") for index in order)
    assert early == [None, None]
    assert (datagram.source_port, datagram.port, datagram.ttl, datagram.size) == (4000, 5000, 3, 3000)


def test_fragments_at_different_places_are_not_combined():
    assembler = DatagramAssembler()
    assert not any(assembler.add(packet, place) for place, packet in enumerate(FRAGMENTS))


def test_truncated_headers_are_ignored():
    packet = fragment(0, 100, has_more=False)
    assert not any(DatagramAssembler().add(packet[:length], "eth0") for length in range(len(packet)))


def test_ipv6_extension_headers_are_skipped():
    options = IPv6ExtHdrHopByHop() / IPv6ExtHdrDestOpt(options=[PadN(optdata=bytes(12))])
    packet = IPv6(src="fd00::1", dst="ff15::1") / options / UDP(dport=5000) / bytes(100)
    datagram = DatagramAssembler().add(bytes(packet), "eth0")
    assert (datagram.protocol, datagram.port, datagram.size) == (17, 5000, 100)
