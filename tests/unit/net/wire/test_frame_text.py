"""Lines for frames: in tcpdump's words, which ``ingest.outputs.probes.tcpdump`` reads."""

from ipaddress import IPv4Address, IPv6Address, ip_address

import pytest

from _mcast.net.wire import ethernet, igmp, ipv4, mld, pim
from _mcast.net.wire.frame_text import text
from _mcast.net.wire.membership import GroupRecord, Leave, Query, RecordReport, RecordType, Report

MAC = bytes.fromhex("020000000001")
HERE, GROUP = IPv4Address("10.0.0.1"), IPv4Address("239.1.1.1")
HERE6, GROUP6 = IPv6Address("fe80::1"), IPv6Address("ff05::1")


def record(group, kind=RecordType.TO_EX, *sources):
    return GroupRecord(type=kind, group=group, sources=tuple(map(ip_address, sources)))


@pytest.mark.parametrize(
    ("message", "line"),
    [
        (Query(), "IP 10.0.0.1 > 224.0.0.1: igmp query v2 [max resp time 10s]"),
        (
            Query(group=GROUP, max_response_s=1.0, version=3),
            "IP 10.0.0.1 > 239.1.1.1: igmp query v3 [max resp time 1s] [gaddr 239.1.1.1]",
        ),
        (Report(version=2, group=GROUP), "IP 10.0.0.1 > 239.1.1.1: igmp v2 report 239.1.1.1"),
        (Leave(group=GROUP), "IP 10.0.0.1 > 224.0.0.2: igmp leave 239.1.1.1"),
        (
            RecordReport(records=(record(GROUP), record(GROUP, RecordType.ALLOW, "10.0.0.9"))),
            (
                "IP 10.0.0.1 > 224.0.0.22: igmp v3 report, 2 group record(s) "
                "[gaddr 239.1.1.1 to_ex { }] [gaddr 239.1.1.1 allow { 10.0.0.9 }]"
            ),
        ),
    ],
)
def test_igmp_frames_are_formatted_like_tcpdump(message, line):
    assert text(igmp.igmp_frame(message, source=HERE, source_mac=MAC)) == line


@pytest.mark.parametrize(
    ("message", "line"),
    [
        (
            Query(version=2),
            "IP6 fe80::1 > ff02::1: HBH ICMP6, multicast listener query v2 [max resp delay=10000] [gaddr ::]",
        ),
        (
            RecordReport(records=(record(GROUP6),)),
            (
                "IP6 fe80::1 > ff02::16: HBH ICMP6, multicast listener report v2, "
                "1 group record(s) [gaddr ff05::1 to_ex { }]"
            ),
        ),
        (
            Report(version=1, group=GROUP6),
            "IP6 fe80::1 > ff05::1: HBH ICMP6, multicast listener report max resp delay: 0 addr: ff05::1",
        ),
    ],
)
def test_mld_frames_are_formatted_like_tcpdump(message, line):
    assert text(mld.mld_frame(message, source=HERE6, source_mac=MAC)) == line


def frame(payload, ethertype=ethernet.ETHERTYPE_IPV4):
    return ethernet.encode(
        ethernet.EthernetFrame(destination=b"\xff" * 6, source=MAC, ethertype=ethertype, payload=payload)
    )


def packet(protocol, payload):
    return frame(
        ipv4.encode(
            ipv4.Ipv4Packet(source=HERE, destination=GROUP, protocol=protocol, ttl=1, payload=payload)
        )
    )


def test_other_frames_are_formatted_briefly():
    udp = packet(17, bytes.fromhex("151d151d000c0000") + b"data")
    arp = bytes.fromhex("0001080006040001020000000001 0a000001 000000000000 0a000002")

    assert text(udp) == "IP 10.0.0.1.5405 > 239.1.1.1.5405: UDP, length 4"
    assert text(ethernet.tagged(udp, 20)) == "vlan 20, IP 10.0.0.1.5405 > 239.1.1.1.5405: UDP, length 4"
    assert text(packet(1, b"\x08\0\0\0")) == "IP 10.0.0.1 > 239.1.1.1: ICMP, type 8, length 4"
    assert text(packet(89, b"1234")) == "IP 10.0.0.1 > 239.1.1.1: ip-proto-89 4"
    assert text(frame(arp, 0x0806)) == "ARP, Request who-has 10.0.0.2 tell 10.0.0.1, length 28"
    assert text(frame(b"123", 0x88CC)) == "02:00:00:00:00:01 > ff:ff:ff:ff:ff:ff, ethertype 0x88cc, length 17"
    hello = pim.hello_frame(pim.Hello(source=HERE), source_mac=MAC)
    assert text(hello).startswith("IP 10.0.0.1 > 224.0.0.13: PIMv2, Hello, length ")


@pytest.mark.parametrize("length", range(0, 60, 7))
def test_truncated_frame_is_formatted_as_malformed(length):
    whole = igmp.igmp_frame(Query(), source=HERE, source_mac=MAC)
    if length < len(whole):
        assert text(whole[:length]).startswith("malformed frame of ")
