"""Nodes that look for each other, as machines without I/O."""

import errno
from ipaddress import ip_address

import pytest

from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.protocols.probes.discovery import Discovery, DiscoveryConfig
from _mcast.net.protocols.probes.program import (
    AnswerReceived,
    Endpoint,
    IncomingDatagram,
    JoinRequest,
    PeerStatistics,
    ProbeExited,
    RequestSentToAll,
    Transmit,
)
from _mcast.net.wire.discovery import DiscoveryMessage, pack, parse

OWN, PEER, STRANGER = (ip_address(f"10.0.0.{number}") for number in (1, 2, 9))
GROUP = Endpoint(address=ip_address("224.2.2.3"), port=54327)


@pytest.fixture
def node():
    return Discovery(
        DiscoveryConfig(
            own=OWN,
            peers=(PEER,),
            group=GROUP.address,
            port=GROUP.port,
            hops=32,
            size=100,
            period_s=0.5,
            count=2,
        )
    )


def from_node(address, *, is_answer, number=1, by_group=True):
    payload = pack(DiscoveryMessage(is_answer=is_answer, number=number), 100)
    sender = Endpoint(address=address, port=GROUP.port)
    return IncomingDatagram(payload=payload, sender=sender, by_group=by_group, hops=32)


def test_node_joins_and_sends_configured_number_of_requests(node):
    joined, question, asked = node.start(10.0, GROUP.port)
    assert joined == JoinRequest(group=GROUP.address)
    assert (question.to, parse(question.payload)) == (GROUP, DiscoveryMessage(is_answer=False, number=1))
    assert asked == RequestSentToAll(peers=(PEER,), sequence=1)
    assert node.next_deadline() == 10.5
    assert list(node.tick(10.4)) == []
    assert parse(next(iter(node.tick(10.5))).payload).number == 2
    assert node.next_deadline() is None


def test_request_is_answered_to_its_sender(node):
    list(node.start(0.0, GROUP.port))
    heard, answer = node.receive(from_node(PEER, is_answer=False, number=7), 1.0)
    assert heard == AnswerReceived(peer=PEER, cast=AnswerCast.MULTICAST, sequence=7, size=100)
    assert isinstance(answer, Transmit)
    assert answer.to == Endpoint(address=PEER, port=GROUP.port)
    assert parse(answer.payload) == DiscoveryMessage(is_answer=True, number=7)


def test_reply_is_counted_and_not_answered(node):
    list(node.start(0.0, GROUP.port))
    (heard,) = node.receive(from_node(PEER, is_answer=True, by_group=False), 0.1)
    assert heard.cast is AnswerCast.UNICAST
    assert list(node.refused(errno.ENETUNREACH, 0.2)) == []
    assert list(node.interrupt(1.0)) == [
        PeerStatistics(peer=PEER, cast=AnswerCast.UNICAST, sent=1, received=1),
        ProbeExited(status=0),
    ]
    assert list(node.interrupt(1.0)) == list(node.tick(9.0)) == []


def test_unknown_senders_and_unrelated_datagrams_are_ignored(node):
    list(node.start(0.0, GROUP.port))
    assert list(node.receive(from_node(STRANGER, is_answer=False), 0.1)) == []
    other = IncomingDatagram(payload=b"hello", sender=Endpoint(address=PEER, port=1), by_group=True, hops=1)
    assert list(node.receive(other, 0.1)) == []
