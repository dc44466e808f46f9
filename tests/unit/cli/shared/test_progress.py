import io

import click
import pytest

from _mcast.cli.shared import progress
from _mcast.cli.shared.common import QUIET
from _mcast.cli.shared.heartbeat import HEARTBEAT
from _mcast.cli.shared.progress import ProgressLine
from _mcast.engine.runner.events import PhaseEntered, Progress


@pytest.fixture
def _progress_is_silent() -> None:
    """Override the fixture that silences progress lines in all other tests."""


class Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """The time that progress sees."""
    now_s = [100.0]
    monkeypatch.setattr(progress.time, "monotonic", lambda: now_s[0])
    monkeypatch.setenv("TERM", "xterm")
    return now_s


def test_the_first_second_is_silent(clock: list[float]) -> None:
    stream = Terminal()
    line = ProgressLine(stream, 1)
    clock[0] += 0.9
    line.listen(PhaseEntered(key="a", phase="build", real_s=0.0))

    assert stream.getvalue() == ""


def test_terminal_progress_rewrites_one_line(clock: list[float]) -> None:
    stream = Terminal()
    line = ProgressLine(stream, 2)
    line.listen(PhaseEntered(key="a", phase="build", real_s=0.0))
    for at_s in (10.0, 20.0):
        clock[0] += 1.5
        line.listen(Progress(key="a", at_s=at_s, of_s=30.0))
    line.clear()

    assert stream.getvalue() == (
        "\r\033[K2 s: 0 of 2 done, a: 10 of 30 s\r\033[K3 s: 0 of 2 done, a: 20 of 30 s\r\033[K"
    )


def test_context_manager_erases_the_line_after_an_error(clock: list[float]) -> None:
    stream = Terminal()
    line = ProgressLine(stream)
    clock[0] += 2.0
    line.set_activity("building")

    with pytest.raises(KeyboardInterrupt), line:
        raise KeyboardInterrupt

    assert stream.getvalue() == "\r\033[K2 s: building\r\033[K"


def test_non_terminal_progress_prints_periodic_plain_lines(clock: list[float]) -> None:
    stream = io.StringIO()
    line = ProgressLine(stream, 1)
    for _ in range(12):
        clock[0] += 1.0
        line.listen(Progress(key="a", at_s=clock[0] - 100, of_s=30.0))

    assert stream.getvalue().splitlines() == ["1 s: a: 1 of 30 s", "6 s: a: 6 of 30 s", "11 s: a: 11 of 30 s"]


def test_long_task_prints_one_plain_line_per_minute(clock: list[float]) -> None:
    stream = io.StringIO()
    line = ProgressLine(stream, 1)
    for _ in range(160):
        clock[0] += 1.0
        line.set_activity("rehearsing")

    assert [text.split()[0] for text in stream.getvalue().splitlines()[-3:]] == ["31", "91", "151"]


def test_quiet_shows_nothing(clock: list[float]) -> None:
    stream = Terminal()
    with click.Context(click.Command("run")) as context:
        context.meta[QUIET] = True
        line = ProgressLine(stream, 1)
    clock[0] += 9.0
    line.listen(Progress(key="a", at_s=1.0, of_s=30.0))

    assert stream.getvalue() == ""


def test_progress_without_events_shows_completed_count(clock: list[float]) -> None:
    stream = Terminal()
    line = ProgressLine(stream, 300)
    clock[0] += 1.5
    line.set_progress(20, "querier=on count=4")

    assert stream.getvalue() == "\r\033[K2 s: 20 of 300 done, querier=on count=4: predict"


def test_seconds_count_from_the_start_of_the_command(clock: list[float]) -> None:
    stream = io.StringIO()
    with HEARTBEAT.running("rehearse"), HEARTBEAT.muted():
        clock[0] += 31.0
        line = ProgressLine(stream, 1)
        clock[0] += 3.0
        line.set_activity("reading")

    assert stream.getvalue() == "34 s: reading\n"
