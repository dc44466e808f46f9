"""Datagrams that are read in batches are those that would be read one by one."""

import select
import socket

import pytest

from _mcast.engine.netns.workloads import batch_receive


@pytest.fixture
def sock():
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) as opened:
        opened.bind(("127.0.0.1", 0))
        yield opened


@pytest.mark.parametrize("count", [0, 1, 3, 4, 5, 8, 9])
def test_queued_datagrams_are_read_in_order_with_correct_lengths(monkeypatch, count):
    monkeypatch.setattr(batch_receive, "BATCH_SIZE", 4)
    reader = batch_receive.BatchReader(6)
    sent = [bytes([number]) * (8 - number) for number in range(count)]
    here, there = socket.socketpair(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
    with here, there:
        for datagram in sent:
            there.send(datagram)
        assert reader.read(here) == [datagram[:6] for datagram in sent]
        assert reader.read(here) == []


def test_pending_socket_error_does_not_hide_datagrams(sock):
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as peer:
        peer.connect(sock.getsockname())
        sock.connect(peer.getsockname())
        peer.send(b"last words")
    sock.send(b"to a closed port")
    errors = select.poll()
    errors.register(sock, select.POLLERR)
    assert errors.poll(10_000)
    assert batch_receive.BatchReader(16).read(sock) == [b"last words"]
