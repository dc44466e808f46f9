"""Frames between a command and its program in another kernel."""

import socket

from _mcast.engine.control.frames import Frames, Kind


def test_pending_frames_are_received_after_peer_closes():
    here, there = socket.socketpair()
    program = Frames(there)
    program.send(Kind.ENDED, 0)
    there.close()
    command = Frames(here)

    command.send(Kind.INPUT)

    assert not command.has_ended
    assert command.receive() == [(Kind.ENDED, b"0")]
    assert command.receive() == []
    assert command.has_ended
    here.close()
