"""Connections over one line: none holds up another, and the kernel's end never gets more than it can hold."""

import array
import fcntl
import random
import socket
import termios
from contextlib import suppress

import pytest

from _mcast.engine.control.multiplexer import Multiplexer
from _mcast.errors import LabError

HOLDS = 4096 - 128
"""From here on a terminal tells its line to wait (drivers/tty/n_tty.c)."""


class Both:
    """Both ends of a line, and the sockets that lead to it and away from it."""

    def __init__(self):
        self._made = []
        here, there = self._line = self._pair()
        for end in self._line:
            end.setblocking(False)
        self.notes, self.there, self.most_unread = [], [], 0
        self.outside = Multiplexer(here.fileno(), noted=self.notes.append)
        self.inside = Multiplexer(there.fileno(), opened=self._open)

    def _pair(self):
        made = socket.socketpair()
        self._made += made
        return made

    def _open(self):
        ours, theirs = self._pair()
        self.there.append(ours)
        return theirs

    def connect(self):
        ours, theirs = self._pair()
        self.outside.connect(theirs)
        self.turn()
        return ours, self.there[-1]

    def turn(self, times=1):
        for _ in range(times):
            self.outside.turn({}, 0)
            unread = array.array("i", [0])
            fcntl.ioctl(self._line[1], termios.FIONREAD, unread)
            self.most_unread = max(self.most_unread, unread[0])
            self.inside.turn({}, 0)

    def carried(self, sender, receiver, data):
        """Send data, and return what comes out."""
        sender.setblocking(False)
        receiver.setblocking(False)
        sent, came = 0, b""
        for _ in range(20_000):
            if len(came) == len(data):
                break
            if sent < len(data):
                with suppress(BlockingIOError):
                    sent += sender.send(data[sent : sent + 50_000])
            self.turn()
            with suppress(BlockingIOError):
                came += receiver.recv(1 << 20)
        return came

    def end(self):
        self._line[0].close()

    def close(self):
        for one in self._made:
            one.close()


@pytest.fixture
def both():
    made = Both()
    yield made
    made.close()


@pytest.mark.slow
def test_data_is_relayed_intact_in_both_directions_with_flow_control(both):
    data = random.Random(1).randbytes(300_000)
    ours, theirs = both.connect()

    assert both.carried(ours, theirs, data) == data
    assert both.carried(theirs, ours, data) == data
    assert 0 < both.most_unread < HOLDS


def test_stalled_reader_does_not_block_other_connections(both):
    stuck, unread = both.connect()
    ours, theirs = both.connect()
    for one in (stuck, unread):
        one.setblocking(False)
        with pytest.raises(BlockingIOError):
            for _ in range(10_000):
                one.send(bytes(10_000))
                both.turn()

    assert both.carried(ours, theirs, b"there") == b"there"
    assert both.carried(theirs, ours, b"back") == b"back"


def test_eof_is_delivered_after_pending_data(both):
    ours, theirs = both.connect()
    ours.sendall(b"last words")
    ours.close()
    both.turn(5)

    assert theirs.recv(100) == b"last words"
    assert theirs.recv(100) == b""


def test_lab_notes_arrive_intact_and_channel_eof_is_reported(both):
    both.inside.note(b"ready")
    both.inside.note(b"")
    both.turn()
    both.end()

    assert both.notes == [b"ready", b""]
    with pytest.raises(LabError, match="the serial line between the host and the guest kernel was closed"):
        both.inside.turn({}, 0)
