"""Compare the verdicts of the kernel and of the evaluator on a rule set."""

from ipaddress import ip_address

import pytest

from _mcast.engine.netns.linux.tools import find_tool
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.net.protocols.firewall.host import HostFirewall
from _mcast.net.protocols.firewall.packet import Direction, Packet
from tests.lab.firewall_stage import ADDRESSES

MARKERS = [
    pytest.mark.lab,
    pytest.mark.xdist_group("one host and its firewall"),
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
    pytest.mark.skipif(
        not all(map(find_tool, ("iptables", "ip6tables", "nft"))),
        reason="needs iptables and nftables installed",
    ),
]
"""The markers of every test that compares rules with the kernel."""


def udp(source, destination, port, *, from_port=40000, hops=1, size=128):
    return Packet(
        protocol=17,
        source=ip_address(source),
        destination=ip_address(destination),
        source_port=from_port,
        destination_port=port,
        hops=hops,
        size=size,
    )


def igmp(source, destination, kind, size=48):
    return Packet(
        protocol=2,
        source=ip_address(source),
        destination=ip_address(destination),
        message_type=kind,
        size=size,
    )


def mld(source, destination, kind, size=88):
    return Packet(
        protocol=58,
        source=ip_address(source),
        destination=ip_address(destination),
        message_type=kind,
        hop_by_hop=True,
        size=size,
    )


COMING = (
    udp("10.0.0.1", "239.192.0.1", 5405),
    udp("10.0.0.1", "239.192.0.2", 5404, hops=32, size=1000),
    udp("10.0.0.1", "224.0.0.251", 5353, from_port=5353, hops=255),
    udp("10.0.0.1", "10.0.0.2", 5405, from_port=5404, hops=64),
    udp("10.0.0.1", "10.0.0.255", 698),
    udp("10.0.0.1", "255.255.255.255", 67, from_port=68),
    igmp("10.0.0.1", "224.0.0.1", 0x11),
    igmp("0.0.0.0", "224.0.0.1", 0x11),
    igmp("10.0.0.1", "239.192.0.1", 0x16),
    udp("fd00::1", "ff15::1:2", 5405),
    udp("fe80::1", "ff02::fb", 5353, from_port=5353, hops=255, size=1000),
    udp("fd00::1", "fd00::2", 5405, from_port=5404, hops=64),
    mld("fe80::1", "ff02::1", 130),
    mld("fe80::1", "ff15::1:2", 131),
)
GOING = (
    udp("10.0.0.2", "239.192.0.1", 5405),
    udp("10.0.0.2", "239.192.0.2", 5404, hops=32, size=1000),
    udp("10.0.0.2", "10.0.0.1", 5405, from_port=5403, hops=64),
    udp("10.0.0.2", "10.0.0.255", 698),
    udp("10.0.0.2", "255.255.255.255", 67, from_port=68),
    igmp("10.0.0.2", "224.0.0.22", 0x22),
    igmp("10.0.0.2", "239.192.0.1", 0x16),
    udp("fd00::2", "ff15::1:2", 5405),
    udp("fe80::2", "ff02::fb", 5353, from_port=5353, hops=255, size=1000),
    udp("fd00::2", "fd00::1", 5405, from_port=5403, hops=64),
    mld("fe80::2", "ff02::16", 143),
    mld("fe80::2", "ff15::1:2", 131),
)
PACKETS = {Direction.IN: COMING, Direction.OUT: GOING}


def differences(stage, commands):
    """Packets of which the kernel and the evaluator say different things."""
    stage.set_rules(commands)
    evaluator = HostFirewall.of(commands, ADDRESSES)
    return [
        (direction.value, packet, passed, evaluator.evaluate(direction, packet))
        for direction, packets in PACKETS.items()
        for packet, passed in zip(packets, stage.passed(direction, packets), strict=True)
        if passed is not evaluator.evaluate(direction, packet).passes
    ]


def in_chain(rules, hook="input", family="inet", priority="0", policy="accept", before=""):
    """A table with one base chain."""
    return (
        f"table {family} f {{\n{before}\n chain c {{\n"
        f"  type filter hook {hook} priority {priority}; policy {policy};\n  {rules}\n }}\n}}\n"
    )
