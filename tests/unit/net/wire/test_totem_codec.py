"""Totem's messages as bytes: laid out as corosync lays them out, read in either byte order, never trusted."""

import random
from contextlib import suppress

import pytest

from _mcast.net.wire import totem
from _mcast.net.wire.malformed import Malformed, UnknownType
from _mcast.net.wire.totem import (
    CommitToken,
    HoldCancel,
    Join,
    MergeDetect,
    Multicast,
    OldState,
    RingId,
    Token,
)

RING = RingId(1, 9)
MESSAGES = {
    "multicast": Multicast(sender=2, ring=RING, sequence=7, number=3, data=b"hello"),
    "old": Multicast(sender=2, ring=RING, sequence=7, data=b"wrapped", encapsulated=True),
    "token": Token(
        sender=3,
        ring=RING,
        sequence=6,
        rotation=20,
        all_received_up_to=-1,
        held_back_by=2,
        sent=1,
        backlog=4,
        recovering=True,
        retransmit=[(RING, 1), (RING, 4)],
    ),
    "join": Join(sender=3, nodes=frozenset({1, 2, 3}), failed=frozenset({2}), ring_sequence=5),
    "leave": Join(sender=3, nodes=frozenset({1}), failed=frozenset({3}), ring_sequence=5, leaving=True),
    "merge": MergeDetect(sender=1, ring=RING),
    "cancel": HoldCancel(sender=2, ring=RING),
    "commit": CommitToken(
        sender=1,
        ring=RING,
        rotation=1,
        nodes=(1, 2),
        states=(
            OldState(ring=RingId(1, 5), all_received_up_to=3, delivered_up_to=2, complete=True),
            OldState(),
        ),
        visited=1,
    ),
}


@pytest.mark.parametrize("message", MESSAGES.values(), ids=MESSAGES)
def test_messages_round_trip(message):
    assert totem.parse(totem.pack(message)) == message


@pytest.mark.parametrize(
    ("message", "size"),
    [
        ("multicast", 45 + 5),
        ("token", 57 + 2 * 16),
        ("join", 33 + 4 * 4),
        ("merge", 29),
        ("cancel", 25),
        ("commit", 41 + 2 * 28),
    ],
)
def test_message_lengths_match_corosync(message, size):
    assert len(totem.pack(MESSAGES[message])) == size


def test_join_layout_matches_corosync():
    packed = totem.pack(Join(sender=2, nodes=frozenset({2}), failed=frozenset(), ring_sequence=1))
    assert packed == bytes.fromhex(
        "70c0 03 03 00 02000000 00000000"  # magic, version, type, not wrapped, from node 2, to nobody
        "02000000 01000000 00000000 0100000000000000 02000000"  # node 2 wants one node, itself, after ring 1
    )


def test_big_endian_message_is_parsed():
    data = bytes.fromhex("c070 03 02 00 00000001 00000000 00000001 00000001 0000000000000009")
    assert totem.parse(data) == MergeDetect(sender=1, ring=RING)


@pytest.mark.parametrize(
    ("data", "what"),
    [
        (b"", Malformed),
        (b"\x70\xc0\x03", Malformed),
        (b"\x70\xc0\x02" + bytes(20), UnknownType),
        (b"\x70\xc0\x03\x09" + bytes(20), UnknownType),
        (bytes(64), UnknownType),
    ],
)
def test_invalid_message_is_rejected(data, what):
    with pytest.raises(what):
        totem.parse(data)


def test_counts_past_end_of_message_are_rejected():
    token = bytearray(totem.pack(MESSAGES["token"]))
    token[53:57] = (31).to_bytes(4, "little")
    join = bytearray(totem.pack(MESSAGES["join"]))
    join[17:21] = (0xFFFFFFFF).to_bytes(4, "little")
    commit = bytearray(totem.pack(MESSAGES["commit"]))
    commit[33:37] = (3).to_bytes(4, "little")
    for damaged in (token, join, commit):
        with pytest.raises(Malformed):
            totem.parse(bytes(damaged))


def test_damaged_messages_are_parsed_or_rejected():
    chance = random.Random(5)
    for packed in map(totem.pack, MESSAGES.values()):
        for _ in range(300):
            damaged = bytearray(packed)
            for _ in range(chance.randint(1, 4)):
                damaged[chance.randrange(len(damaged))] = chance.randrange(256)
            with suppress(Malformed):
                totem.pack(totem.parse(bytes(damaged[: chance.randint(0, len(damaged))])))
