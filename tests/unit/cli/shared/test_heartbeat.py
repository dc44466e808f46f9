import io
import os
import signal
import sys
import threading

import pytest

from _mcast.cli.shared import heartbeat, progress
from _mcast.cli.shared.heartbeat import HEARTBEAT
from _mcast.engine.child_process import call_in_child

LIMIT_S = 30


class Stream(io.StringIO):
    """A stream that signals when the heartbeat's thread has written to it."""

    def __init__(self) -> None:
        super().__init__()
        self.has_beaten = threading.Event()
        self.blocked: set[int] = set()

    def flush(self) -> None:
        if threading.current_thread() is not threading.main_thread():
            self.blocked = set(signal.pthread_sigmask(signal.SIG_BLOCK, []))
            self.has_beaten.set()


@pytest.fixture
def _progress_is_silent(monkeypatch: pytest.MonkeyPatch) -> None:
    """Replace the fixture that silences all other tests with short intervals."""
    monkeypatch.setattr(heartbeat, "_TICK_S", 0.001)
    monkeypatch.setattr(heartbeat, "MAX_SILENCE_S", 0.0)
    monkeypatch.setattr(progress, "_SILENT_S", 0.0)
    monkeypatch.setattr(progress, "_PLAIN_EVERY_S", 0.0)


def test_heartbeat_repeats_the_activity_while_the_main_thread_is_blocked() -> None:
    stream = Stream()
    with HEARTBEAT.running("rehearse"):
        progress.ProgressLine(stream, 1).set_activity("searching")
        assert stream.has_beaten.wait(LIMIT_S)

    assert stream.getvalue().count("searching\n") > 1
    assert signal.SIGINT in stream.blocked


def test_heartbeat_names_a_command_without_a_progress_line(monkeypatch: pytest.MonkeyPatch) -> None:
    stream = Stream()
    monkeypatch.setattr(sys, "stderr", stream)
    with HEARTBEAT.running("doctor"):
        assert stream.has_beaten.wait(LIMIT_S)

    assert "mcast doctor" in stream.getvalue()


def test_muted_heartbeat_writes_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    stream = Stream()
    with HEARTBEAT.running("up"), HEARTBEAT.muted(), monkeypatch.context() as patch:
        patch.setattr(sys, "stderr", stream)
        assert not stream.has_beaten.wait(0.05)


def test_forked_child_can_draw_and_has_no_heartbeat() -> None:
    def in_child() -> tuple[bool, int]:
        return HEARTBEAT.lock.acquire(timeout=LIMIT_S), threading.active_count()

    with HEARTBEAT.running("run"):
        assert call_in_child(in_child) == (True, 1)


def test_full_pipe_counts_as_a_waiting_reader(monkeypatch: pytest.MonkeyPatch) -> None:
    reader, writer = os.pipe()
    os.set_blocking(writer, False)
    with os.fdopen(reader), os.fdopen(writer, "w") as pipe, monkeypatch.context() as patch:
        patch.setattr(sys, "stdout", pipe)
        assert not heartbeat._is_waiting_for_reader()
        os.write(writer, bytes(1 << 21))
        assert heartbeat._is_waiting_for_reader()
