"""What a router does to a frame that it passes on."""

from ipaddress import IPv4Address, IPv6Address

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.net.wire import ethernet, ipv4, ipv6
from _mcast.net.wire.ethernet import EthernetFrame
from _mcast.net.wire.malformed import Malformed
from _mcast.net.wire.routed import destination_and_hops, forwarded

SENDER, ROUTER = bytes.fromhex("020000000001"), bytes.fromhex("020a00000002")
UDP = 17


def frame4(ttl, group="239.1.2.3", tos=0, payload=b"some data"):
    packet = ipv4.Ipv4Packet(
        source=IPv4Address("10.77.0.1"),
        destination=IPv4Address(group),
        protocol=UDP,
        ttl=ttl,
        tos=tos,
        payload=payload,
    )
    mac = ethernet.multicast_mac(packet.destination)
    return ethernet.encode(
        EthernetFrame(
            destination=mac,
            source=SENDER,
            ethertype=ethernet.ETHERTYPE_IPV4,
            payload=ipv4.encode(packet),
        )
    )


@given(
    ttl=st.integers(2, 255),
    group=st.integers(0xE0000000, 0xEFFFFFFF),
    tos=st.integers(0, 255),
    payload=st.binary(max_size=40),
)
def test_forwarding_decrements_ttl_and_keeps_header_valid(ttl, group, tos, payload):
    before = frame4(ttl, str(IPv4Address(group)), tos, payload)
    after = ethernet.decode(forwarded(before, ROUTER))
    assert (after.source, after.destination) == (ROUTER, before[:6])
    packet = ipv4.decode(after.payload)  # which checks the checksum
    assert (packet.ttl, packet.payload, int(packet.destination)) == (ttl - 1, payload, group)


def test_ipv6_forwarding_decrements_hop_limit():
    header = ipv6.HEADER.size
    packet = bytearray(header + 4)
    packet[0], packet[7] = 0x60, 64
    packet[24:40] = IPv6Address("ff15::2").packed
    frame = bytes.fromhex("333300000002") + SENDER + bytes.fromhex("86dd") + bytes(packet)
    assert destination_and_hops(frame) == (IPv6Address("ff15::2"), 64)
    after = forwarded(frame, ROUTER)
    assert destination_and_hops(after) == (IPv6Address("ff15::2"), 63)
    assert after[6:12] == ROUTER
    assert [at for at in range(12, len(frame)) if frame[at] != after[at]] == [14 + 7]


@pytest.mark.parametrize("ttl", [0, 1])
def test_packet_with_expired_ttl_cannot_be_forwarded(ttl):
    with pytest.raises(ValueError, match=f"a TTL of {ttl} cannot be forwarded"):
        forwarded(frame4(ttl), ROUTER)


@pytest.mark.parametrize("frame", [b"", frame4(5)[:33], SENDER * 2 + bytes.fromhex("0806") + bytes(60)])
def test_invalid_packet_is_malformed(frame):
    with pytest.raises(Malformed):
        destination_and_hops(frame)
