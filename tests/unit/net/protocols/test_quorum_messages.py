"""The messages of the built-in quorum service, and the connection to qnetd."""

import pytest

from _mcast.net.protocols.quorum.connection import Connection
from _mcast.net.wire import quorum as wire
from _mcast.net.wire.malformed import Malformed

INFO = wire.NodeInfo(votes=1, expected_votes=3, device_votes=1, quorate=True, synchronised=(7, 12))
MESSAGE = wire.DeviceMessage(wire.QuorumMessageType.MEMBERSHIP, (7, 12), (7, 9))
SEGMENT = wire.Segment(node=7, connection=1, number=2, received=1, message=MESSAGE)


@pytest.mark.parametrize(
    ("value", "pack", "parse"),
    [(INFO, wire.pack_node_info, wire.parse_node_info), (SEGMENT, wire.pack_segment, wire.parse_segment)],
)
def test_messages_survive_packing_and_damaged_messages_are_rejected(value, pack, parse):
    data = pack(value)
    assert parse(data) == value
    for damaged in (b"", data[:-1], b"xx" + data[2:]):
        with pytest.raises(Malformed):
            parse(damaged)


def test_lost_messages_are_retransmitted_and_delivered_once_in_order():
    sender, receiver = Connection(1, 1), Connection(1, 1)
    messages = [wire.DeviceMessage(wire.QuorumMessageType.HELLO), MESSAGE]
    for message in messages:
        sender.send(message)
    _, second = sender.flush(0.0)
    assert receiver.receive(wire.parse_segment(second)) is None
    assert sender.due_s == 1.0
    again = sender.flush(1.0)
    assert sender.due_s == 3.0
    assert [receiver.receive(wire.parse_segment(data)) for data in again * 2] == [*messages, None, None]
    (receipt,) = receiver.flush(1.0)
    sender.receive(wire.parse_segment(receipt))
    assert sender.flush(3.0) == []
