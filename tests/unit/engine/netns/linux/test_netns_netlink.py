"""Framing and refusals of the netlink socket, in the namespace in which the test runs."""

import errno

import pytest

from _mcast.engine.netns.linux import link_states, messages
from _mcast.engine.netns.linux.netlink import NetlinkSocket, RefusedError, attributes, split

ABSENT_INDEX = 0x7FFFFFF0


def test_attribute_iteration_skips_padding() -> None:
    data = b"\x05\0\x01\0a\0\0\0" + b"\x08\0\x02\x80bcde"
    assert [(kind, data[start:end]) for kind, start, end in attributes(data, 0, len(data))] == [
        (1, b"a"),
        (2, b"bcde"),
    ]


def test_malformed_attribute_stops_iteration() -> None:
    assert list(attributes(b"\x02\0\x01\0" + bytes(8), 0, 12)) == []


def test_a_datagram_is_split_into_messages() -> None:
    one = b"\x12\0\0\0\x10\0\x02\0\x07\0\0\0\0\0\0\0ab"
    assert [part[:3] for part in split(one + b"\0\0" + one)] == [(16, 2, 7), (16, 2, 7)]


def test_a_dump_needs_no_privilege() -> None:
    with NetlinkSocket() as netlink:
        states = [link_states.link_state(message) for message in netlink.dump(link_states.get_links())]
        lo = link_states.link_state(netlink.ask(link_states.get_link(1)))
    assert "lo" in [state.name for state in states]
    assert (lo.index, lo.name, lo.port_state) == (1, "lo", None)


def test_netlink_error_includes_message_and_reason() -> None:
    with NetlinkSocket() as netlink, pytest.raises(RefusedError) as refused:
        netlink.request([messages.set_link(ABSENT_INDEX)] * 2, ["the first", "the second"])
    assert refused.value.index == 0
    assert refused.value.errno in {errno.ENODEV, errno.EPERM}
    assert "message 1 of 2 (the first)" in str(refused.value)


def test_request_for_missing_object_raises_error() -> None:
    with NetlinkSocket() as netlink, pytest.raises(RefusedError, match="No such device"):
        netlink.ask(link_states.get_link(ABSENT_INDEX))


def test_receive_returns_nothing_without_subscription() -> None:
    with NetlinkSocket() as netlink:
        assert netlink.receive() == ()
