"""omping keeps running among hostile peers and unknown senders, and does not amplify their traffic.

Replies are what a received datagram brought about; what a client asks by its own clock is not one.
"""

import random
from ipaddress import IPv4Address

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.protocols.probes.omping import Omping
from _mcast.net.protocols.probes.omping_config import OmpingConfig, Peer
from _mcast.net.protocols.probes.omping_remote import ALLOWANCE_BYTES
from _mcast.net.protocols.probes.program import (
    AnswerReceived,
    Endpoint,
    IncomingDatagram,
    ProbeExited,
    Transmit,
)
from _mcast.net.wire import omping as wire
from _mcast.net.wire import tlv
from _mcast.net.wire.omping import Message, MessageType, Option, Prefix, Stamp
from tests.unit.net.protocols.probes.omping_bench import Network, mesh

OWN, PEER, OTHER = (IPv4Address(f"10.77.0.{n}") for n in (1, 2, 3))
STRANGER = IPv4Address("192.0.2.66")
GROUP = IPv4Address("232.43.211.234")
THEIR_ID = b"h" * 24
STOP_BYTES = 34
ALL = Prefix(address=GROUP, length=32)


class Attacked:
    """An omping, all that it was sent, and all that it replied."""

    def __init__(self, **config):
        peers = tuple(Peer(name=str(address), address=address) for address in (PEER, OTHER))
        self.omping = Omping(OmpingConfig(local=OWN, peers=peers, **config), random.Random(1))
        self.now = 0.0
        self.received: dict[IPv4Address, int] = {}
        self.replied: dict[IPv4Address, int] = {}
        self.to_group: list[Transmit] = []
        self.ended = False
        self.own_id = b""
        self.session = b"?" * 16
        self._note(self.omping.start(0.0, 4321))

    def _note(self, effects):
        for effect in effects:
            self.ended |= isinstance(effect, ProbeExited)
            if isinstance(effect, Transmit):
                message = wire.parse(effect.payload)
                if effect.to.address == PEER and message.kind in (MessageType.INIT, MessageType.QUERY):
                    self.own_id = message.client_id
                if effect.to.address == PEER and message.kind is MessageType.RESPONSE and message.session:
                    self.session = message.session

    def wait(self, seconds):
        end_s = self.now + seconds
        while (due_s := self.omping.next_deadline()) is not None and due_s <= end_s:
            self.now = max(self.now, due_s)
            self._note(self.omping.tick(self.now))
        self.now = end_s

    def get(self, payload, sender=PEER, port=4321, by_group=False):
        """Give it a datagram; return what it sent because of it."""
        datagram = IncomingDatagram(
            payload=payload, sender=Endpoint(address=sender, port=port), by_group=by_group, hops=64
        )
        effects = list(self.omping.receive(datagram, self.now))
        self._note(effects)
        sent = [effect for effect in effects if isinstance(effect, Transmit)]
        if not by_group:
            self.received[sender] = self.received.get(sender, 0) + len(payload)
        for effect in sent:
            if effect.to.address == GROUP:
                self.to_group.append(effect)
            else:
                assert effect.to.address == sender, "somebody else was sent something"
                self.replied[sender] = self.replied.get(sender, 0) + len(effect.payload)
        return sent


def init(**fields):
    return wire.pack(Message(kind=MessageType.INIT, client_id=THEIR_ID, prefixes=(ALL,), **fields))


def query(session, sequence=1):
    return wire.query(THEIR_ID, sequence, 0, GROUP, session)


# --- any story --------------------------------------------------------------------------------------------

_GARBAGE = st.one_of(
    st.binary(max_size=60),
    st.lists(st.tuples(st.integers(0, 13), st.binary(max_size=30)), max_size=6).map(tlv.pack),
)
_MOVES = st.one_of(
    st.tuples(st.just("wait"), st.sampled_from([0.0, 0.01, 0.3, 1.0, 1.5])),
    st.tuples(st.just("init"), st.sampled_from([(), (6,), (6, 12)])),
    st.tuples(st.just("query"), st.sampled_from([(), (6, 12)])),
    st.tuples(st.just("stop"), st.none()),
    st.tuples(st.just("session"), st.binary(min_size=1, max_size=80)),
    st.tuples(st.just("any"), st.tuples(st.sampled_from([b"I", b"S", b"Q", b"A", b"x", b""]), _GARBAGE)),
)


def _crafted(attacked, move, value):
    """What a peer would send that knows all that is said to it."""
    match move:
        case "init":
            return init(requested=value)
        case "query":
            return wire.pack(
                Message(
                    kind=MessageType.QUERY,
                    client_id=THEIR_ID,
                    sequence=1,
                    client_time=Stamp(seconds=0, microseconds=0),
                    group=GROUP,
                    requested=value,
                    session=attacked.session,
                )
            )
        case "stop":
            return wire.pack(Message(kind=MessageType.RESPONSE, client_id=attacked.own_id))
        case "session":
            return wire.pack(
                Message(kind=MessageType.RESPONSE, client_id=attacked.own_id, group=GROUP, session=value)
            )
    kind, rest = value
    return kind + rest


@pytest.mark.slow
@settings(max_examples=150, deadline=None)
@given(st.lists(st.tuples(_MOVES, st.sampled_from([PEER, PEER, PEER, OTHER, STRANGER])), max_size=60))
def test_reply_bytes_are_bounded_by_bytes_received_from_sender(story):
    attacked = Attacked(rate_s=0.0)
    for (move, value), sender in story:
        if move == "wait":
            attacked.wait(value)
            continue
        data = _crafted(attacked, move, value)
        sent = attacked.get(data, sender)
        by_unicast = [effect for effect in sent if effect.to.address == sender]
        assert len(by_unicast) <= 1
        assert all(len(effect.payload) <= len(data) for effect in sent if effect.to.address == GROUP)
        assert len(sent) - len(by_unicast) <= 1
    for sender, size in attacked.replied.items():
        allowance = 0 if sender == STRANGER else ALLOWANCE_BYTES
        assert size <= attacked.received[sender] + allowance
    assert not attacked.ended


# --- floods -----------------------------------------------------------------------------------------------


def test_a_flood_of_inits_is_answered_once_a_second():
    attacked = Attacked()
    answered = sum(len(attacked.get(init())) for _ in range(1000))
    assert answered == 1
    attacked.wait(1.0)
    assert len(attacked.get(init())) == 1


def test_repeated_inits_without_queries_are_answered_within_byte_budget():
    attacked = Attacked()
    answered = []
    for _ in range(300):
        attacked.wait(1.0)
        answered.append(len(attacked.get(init())))
    assert sum(answered[-99:]) in (66, 67, 68, 69, 70), "45 bytes of each buy one of 64 in two of three"
    assert attacked.replied[PEER] <= attacked.received[PEER] + ALLOWANCE_BYTES


def test_query_microseconds_early_is_not_rate_limited():
    """Every query comes twice, so that the burst is used up; then one in time is answered, and no copy."""
    attacked = Attacked()
    attacked.get(init())
    answered = []
    for late_s in [0.0005, 0.0004, 0.0003, 0.0002, 0.0001] * 10:
        attacked.now = round(attacked.now) + 1 + late_s
        before = len(attacked.to_group)
        attacked.get(query(attacked.session))
        attacked.get(query(attacked.session))
        answered.append(len(attacked.to_group) - before)
    assert answered[10:] == [1] * 40


def test_query_flood_is_answered_at_rate_limit():
    attacked = Attacked()
    attacked.get(init())
    for _ in range(1000):
        attacked.get(query(attacked.session))
    assert len(attacked.to_group) == 6, "one that was due, and a burst of five"
    for _ in range(1000):
        attacked.wait(0.01)
        attacked.get(query(attacked.session))
    assert 14 <= len(attacked.to_group) <= 17


def test_unknown_senders_get_only_rate_limited_stop_messages():
    attacked = Attacked()
    replies = []
    for number in range(5000):
        sender = IPv4Address(int(STRANGER) + number % 100)
        data = (init(requested=(6,)), query(b"s" * 16))[number % 2]
        replies += attacked.get(data, sender)
        attacked.wait(0.001)
    assert {len(effect.payload) for effect in replies} == {STOP_BYTES}
    assert wire.parse(replies[0].payload) == Message(kind=MessageType.RESPONSE, client_id=THEIR_ID)
    assert 50 <= len(replies) <= 62, "ten each second, and a burst of ten"


@pytest.mark.parametrize(
    "data",
    [
        b"",
        b"I",
        b"Q" * 60,
        b"X" * 60,
        b"A" + wire.pack(Message(kind=MessageType.INIT, client_id=THEIR_ID))[1:],
        b"S" + wire.pack(Message(kind=MessageType.INIT, client_id=THEIR_ID))[1:],
        wire.pack(Message(kind=MessageType.INIT)),
        wire.pack(Message(kind=MessageType.INIT, version=None, client_id=THEIR_ID)),
        wire.pack(Message(kind=MessageType.INIT, client_id=b"l" * 25)),
    ],
    ids=range(9),
)
def test_invalid_message_from_unknown_sender_gets_no_reply(data):
    assert Attacked().get(data, STRANGER) == []


# --- lies -------------------------------------------------------------------------------------------------


def test_spoofed_session_gets_stop_message():
    attacked = Attacked()
    attacked.get(init())
    assert [len(effect.payload) for effect in attacked.get(query(b"x" * 16))] == [STOP_BYTES + 8]
    assert [len(effect.payload) for effect in attacked.get(query(attacked.session))] == [69, 69]
    assert attacked.get(query(attacked.session), STRANGER)[0].to.address == STRANGER
    assert len(attacked.to_group) == 1


def test_query_before_init_gets_stop_message():
    (stop,) = Attacked().get(query(bytes(16)))
    assert wire.parse(stop.payload).group is None


@pytest.mark.parametrize("missing", ["sequence", "group", "session"])
def test_incomplete_query_gets_stop_message(missing):
    attacked = Attacked()
    attacked.get(init())
    fields = {"sequence": 1, "group": GROUP, "session": attacked.session} | {missing: None}
    (stop,) = attacked.get(wire.pack(Message(kind=MessageType.QUERY, client_id=THEIR_ID, **fields)))
    assert stop.to.address == PEER
    assert wire.parse(stop.payload).kind is MessageType.RESPONSE


def test_unsupported_version_gets_stop_message():
    (stop,) = Attacked().get(wire.pack(Message(kind=MessageType.INIT, version=3, client_id=THEIR_ID)))
    assert wire.parse(stop.payload) == Message(kind=MessageType.RESPONSE, client_id=THEIR_ID)


def test_init_for_other_group_is_rejected_with_served_prefix():
    other = Prefix(address=IPv4Address("239.1.2.3"), length=32)
    (refusal,) = Attacked().get(
        wire.pack(Message(kind=MessageType.INIT, client_id=THEIR_ID, prefixes=(other,)))
    )
    assert wire.parse(refusal.payload) == Message(
        kind=MessageType.RESPONSE, client_id=THEIR_ID, prefixes=(ALL,)
    )


def test_server_sends_version_and_timestamp_on_request():
    attacked = Attacked()
    (response,) = attacked.get(init(requested=(6,)))
    assert wire.parse(response.payload).server_info == b"omping 0.0.5"
    attacked.wait(2.5)
    data = wire.pack(
        Message(
            kind=MessageType.QUERY,
            client_id=THEIR_ID,
            sequence=1,
            group=GROUP,
            requested=(Option.SERVER_TIME,),
            session=attacked.session,
        )
    )
    answer = attacked.get(data)[0]
    assert wire.parse(answer.payload).server_time == Stamp(seconds=2, microseconds=500000)


def test_oversized_query_is_ignored():
    attacked = Attacked()
    attacked.get(init())
    data = query(attacked.session) + tlv.pack([(99, bytes(60000))])
    assert attacked.get(data) == []


def test_answers_with_unsent_sequence_numbers_are_ignored():
    nodes = mesh(2)
    network = Network(nodes)
    network.start()
    network.run(2.5)
    client_id = wire.parse(network.sent[0][2].payload).client_id
    sender = Endpoint(address=PEER, port=4321)
    for sequence in (0, 4, 10**9, wire.MAX_SEQUENCE):
        data = wire.answer(wire.query(client_id, sequence, 0, GROUP, bytes(16)), 64)
        for by_group in (True, False):
            datagram = IncomingDatagram(payload=data, sender=sender, by_group=by_group)
            assert list(nodes[0].omping.receive(datagram, network.now)) == []


def test_arbitrary_timestamp_is_accepted():
    nodes = mesh(2)
    network = Network(nodes)
    network.start()
    network.run(0.5)
    client_id = wire.parse(network.sent[0][2].payload).client_id
    data = wire.pack(
        Message(
            kind=MessageType.ANSWER,
            client_id=client_id,
            sequence=1,
            client_time=Stamp(seconds=wire.MAX_SEQUENCE, microseconds=wire.MAX_SEQUENCE),
            ttl=255,
        )
    )
    datagram = IncomingDatagram(payload=data, sender=Endpoint(address=PEER, port=4321), by_group=True, hops=1)
    answered = [
        effect
        for effect in nodes[0].omping.receive(datagram, network.now)
        if isinstance(effect, AnswerReceived)
    ]
    assert [(effect.cast, effect.distance, effect.duplicate) for effect in answered] == [
        (AnswerCast.MULTICAST, 254, True)
    ]


def test_message_from_port_0_gets_no_reply():
    assert Attacked().get(init(), port=0) == []


def test_inits_and_queries_to_group_are_ignored():
    attacked = Attacked()
    attacked.get(init())
    assert attacked.get(init(), by_group=True) == []
    assert attacked.get(query(attacked.session), by_group=True) == []
