"""A cluster's node as a program: what it opens, whom it hears, how long messages are divided."""

from ipaddress import IPv4Address

import pytest

from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.protocols.probes.program import (
    Endpoint,
    IncomingDatagram,
    JoinRequest,
    PeerStatistics,
    ProbeExited,
    Transmit,
)
from _mcast.net.protocols.totem.config import TotemConfig
from _mcast.net.protocols.totem.packing import Assembler, fragment, payload_capacity
from _mcast.net.protocols.totem.program import ClusterNodeConfig, ClusterProgram, RingFormed
from _mcast.net.wire import totem

NODES = tuple(IPv4Address(f"10.77.0.{number}") for number in (1, 2, 3))
GROUP = IPv4Address("239.192.3.20")


def node(own=0, **changed):
    settings = {
        "own": NODES[own],
        "nodes": NODES,
        "group": GROUP,
        "port": 5405,
        "hops": 1,
        "net_mtu": 1500,
        "period_s": 1.0,
        "size": 200,
        "hop_s": 0.001,
        "ring": TotemConfig.for_cluster(3),
    }
    return ClusterProgram(ClusterNodeConfig(**settings | changed))


def sent(effects):
    return [(one.to.address, totem.parse(one.payload)) for one in effects if isinstance(one, Transmit)]


def test_node_joins_group_and_sends_join_message():
    program = node()
    assert (program.sockets.local, program.sockets.group, program.sockets.group_port) == (
        NODES[0],
        GROUP,
        5405,
    )
    effects = list(program.start(0.0, 5405))
    assert effects[0] == JoinRequest(group=GROUP)
    to, join = sent(effects)[0]
    assert to == GROUP
    assert join == totem.Join(sender=1, nodes=frozenset({1}), failed=frozenset(), ring_sequence=1)


def test_without_a_group_each_node_gets_a_copy():
    effects = list(node(group=None).start(0.0, 5405))
    assert {to for to, _ in sent(effects)} == {NODES[1], NODES[2]}


@pytest.mark.parametrize(
    ("sender", "payload"),
    [
        ("10.77.0.9", totem.pack(totem.MergeDetect(sender=9, ring=totem.RingId(9, 1)))),
        ("10.77.0.2", b"no totem"),
        ("10.77.0.2", b""),
    ],
)
def test_unknown_senders_and_malformed_datagrams_are_ignored(sender, payload):
    program = node()
    program.start(0.0, 5405)
    datagram = IncomingDatagram(
        payload=payload, sender=Endpoint(address=IPv4Address(sender), port=5405), by_group=True
    )
    assert list(program.receive(datagram, 0.1)) == []


def test_single_node_forms_ring_and_announces_leave():
    program = node()
    effects = list(program.start(0.0, 5405))
    while (due_s := program.next_deadline()) is not None and due_s < 10:
        effects += program.tick(due_s)
    assert [one.members for one in effects if isinstance(one, RingFormed)] == [(NODES[0],)]
    end = list(program.interrupt(10.0))
    assert sent(end)[0][1].leaving
    figures = [one for one in end if isinstance(one, PeerStatistics)]
    assert [(one.peer, one.cast, one.sent, one.received) for one in figures] == [
        (NODES[1], AnswerCast.MULTICAST, 9, 0),
        (NODES[2], AnswerCast.MULTICAST, 9, 0),
    ]
    assert end[-1] == ProbeExited(status=0)
    assert program.next_deadline() is None


def test_long_messages_are_fragmented_and_reassembled():
    data = bytes(range(256)) * 30
    size = payload_capacity(1500)
    packets = list(fragment(data, size))
    assert len(packets) == 6
    assert max(map(len, packets)) + totem.MULTICAST_HEADER + 28 == 1483  # as captured from corosync 3.1.7
    assembler = Assembler()
    assert [assembler.unpack(1, packet) for packet in packets] == [()] * 5 + [(data,)]


def test_fragments_without_first_fragment_are_discarded():
    packets = list(fragment(b"x" * 300, 100))
    assembler = Assembler()
    assert [assembler.unpack(1, packet) for packet in packets[1:]] == [(), ()]
    assert assembler.unpack(1, b"") == ()
    assert [assembler.unpack(1, packet) for packet in fragment(b"next", 100)] == [(b"next",)]
