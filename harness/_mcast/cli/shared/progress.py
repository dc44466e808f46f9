"""Display run progress on stderr, as one updating line on a terminal and as periodic lines otherwise.

The display only listens to run events. It shows nothing during the first second. Between events, the
heartbeat repeats the latest activity. The seconds count from the start of the command.
"""

import os
import shutil
import sys
import time
from typing import Self, TextIO, assert_never

import click

from _mcast.engine.runner.events import Event, Finished, LabLeftRunning, PhaseEntered, Progress, Queued
from .common import is_quiet
from .heartbeat import HEARTBEAT

_SILENT_S = 1.0
_REDRAW_S = 0.1
_PLAIN_EVERY_S = 5.0
_LONG_TASK_S = 30.0
_LONG_TASK_EVERY_S = 60.0
"""The interval between the plain lines of a task that has lasted for ``_LONG_TASK_S``."""
_PHASE_NAMES = {"settle": "waiting for the network", "judge": "evaluating"}


def announce(message: str) -> None:
    """Print a line of progress on stderr at once, unless ``--quiet`` is set."""
    if not is_quiet():
        click.echo(message, err=True)


class ProgressLine:
    """Displays the progress of ``total`` runs. As a context manager, it erases the line on exit."""

    def __init__(self, stream: TextIO | None = None, total: int = 1) -> None:
        self._stream = sys.stderr if stream is None else stream
        self._total = total
        self._quiet = is_quiet()
        self._rewrites = self._stream.isatty() and os.environ.get("TERM") != "dumb"
        self._began_s = time.monotonic()
        self._origin_s = self._began_s if HEARTBEAT.began_s is None else HEARTBEAT.began_s
        self._shown_s = self._began_s
        self._done = 0
        self._doing: dict[str, str] = {}
        self._activity = ""
        self._drawn = False

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.clear()

    def listen(self, event: Event) -> None:
        """Update the progress display in response to a run event."""
        match event:
            case Queued():
                if event.alone:
                    self._doing.pop(event.key, None)
            case PhaseEntered():
                self._doing[event.key] = _PHASE_NAMES.get(event.phase, event.phase)
            case Progress():
                self._doing[event.key] = f"{event.at_s:.0f} of {event.of_s:.0f} s"
            case LabLeftRunning():
                self.clear()
                HEARTBEAT.is_muted = True  # The lab now waits for the user.
                return
            case Finished():
                self._doing.pop(event.key, None)
                self._done += 1
            case _:
                assert_never(event)
        self._show()

    def set_progress(self, done: int, doing: str, *, total: int | None = None) -> None:
        """Set the number of completed runs, the name of the current run and, optionally, a new total.

        This method is for callers that do not produce run events.
        """
        self._total = self._total if total is None else total
        self._done, self._doing = done, {doing: "predict"}
        self._show()

    def set_activity(self, activity: str) -> None:
        """Describe the current stage of a command that consists of a single task."""
        self._doing = {"": activity}
        self._show()

    def clear(self) -> None:
        """Erase the progress line so that other output can be printed."""
        with HEARTBEAT.lock:
            HEARTBEAT.redraw = None
            if self._drawn:
                self._stream.write("\r\033[K")
                self._stream.flush()
                self._drawn = False

    def _show(self) -> None:
        if self._quiet or not self._doing:
            return
        with HEARTBEAT.lock:
            self._activity = self._describe()
            HEARTBEAT.redraw = self._draw
            self._draw()

    def _draw(self) -> None:
        """Write the latest activity if an update is due. The heartbeat calls this too."""
        now_s = time.monotonic()
        plain_s = _PLAIN_EVERY_S if self._shown_s - self._began_s < _LONG_TASK_S else _LONG_TASK_EVERY_S
        every_s = _REDRAW_S if self._rewrites else plain_s
        first = self._shown_s == self._began_s
        due_s = self._began_s + _SILENT_S if first else self._shown_s + every_s
        if now_s < due_s:
            return
        self._shown_s = now_s
        text = f"{now_s - self._origin_s:.0f} s: {self._activity}"
        if not self._rewrites:
            self._stream.write(f"{text}\n")
        else:
            width = shutil.get_terminal_size().columns - 1
            self._stream.write(f"\r\033[K{text[:width]}")
            self._drawn = True
        self._stream.flush()
        HEARTBEAT.note_output()

    def _describe(self) -> str:
        key, doing = next(iter(self._doing.items()))
        others = len(self._doing) - 1
        more = f" and {others} more" if others else ""
        done = f"{self._done} of {self._total} done, " if self._total > 1 else ""
        return f"{done}{key and f'{key}: '}{doing}{more}"
