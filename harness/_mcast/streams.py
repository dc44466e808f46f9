"""Set up stdin, stdout and stderr for commands, worker processes and the probe tools.

The setup ensures that all three streams exist, and that a failure to write a result is reported.
"""

from __future__ import annotations

import io
import os
import sys
from typing import TextIO

from .errors import HostError
from .terminal import escape_controls

_HINT = "free up disk space, or redirect the output to another location"
_PROGRESS_EVERY_S = {True: 1.0, False: 10.0}
"""The interval, in seconds, between progress updates, keyed by whether the output is a terminal.

On a terminal, each update overwrites the previous line.
"""


class _Stream(io.TextIOWrapper):
    """A standard stream that reports the first write error and discards all later output."""

    def write(self, text: str, /) -> int:
        try:
            super().write(escape_controls(text))
        except OSError as error:
            self._fail(error)
        return len(text)

    def flush(self) -> None:
        try:
            super().flush()
        except OSError as error:
            self._fail(error)

    def _fail(self, error: OSError) -> None:
        null = os.open(os.devnull, os.O_WRONLY)
        os.dup2(null, self.fileno())
        os.close(null)
        self._report_error(error)

    def _report_error(self, error: OSError) -> None:
        """Ignore a write error, because this stream carries only progress output and not the result."""


class _Stdout(_Stream):
    """A wrapper for standard output that reports write errors.

    It raises BrokenPipeError if the reader has closed the pipe, and HostError for other errors.
    """

    def _report_error(self, error: OSError) -> None:
        if isinstance(error, BrokenPipeError):
            # Drop the errno, or click would handle the error itself and exit with 1.
            raise BrokenPipeError(str(error)) from error
        raise HostError(f"cannot write the output: {error.strerror}", _HINT) from error


def prepare() -> None:
    """Set up the standard streams, including any that were closed when the process started."""
    for number, name in enumerate(("stdin", "stdout", "stderr")):
        if getattr(sys, name) is None:
            # This takes the lowest free descriptor, so that no file opened later gets the number of a
            # standard stream.
            null = os.open(os.devnull, os.O_RDWR)
            setattr(sys, name, os.fdopen(null, "w" if number else "r", encoding="utf-8", closefd=False))
    for name, kind in (("stdout", _Stdout), ("stderr", _Stream)):
        stream = _wrapped(getattr(sys, name), kind)
        setattr(sys, name, stream)
        setattr(sys, f"__{name}__", stream)  # Python restores these at exit


def best_effort_stream(number: int) -> TextIO:
    """Return a line-buffered stream that ignores write errors and leaves its descriptor open."""
    return _wrapped(os.fdopen(number, "w", encoding="utf-8", buffering=1, closefd=False), _Stream)


def _wrapped(stream: TextIO, kind: type[_Stream]) -> TextIO:
    """Wrap the underlying buffer of a text stream in a new stream of the given class."""
    if not isinstance(stream, io.TextIOWrapper):
        return stream
    encoding, errors, line_buffering = stream.encoding, stream.errors, stream.line_buffering
    if sys.platform == "win32" and not os.environ.get("PYTHONIOENCODING"):
        encoding = "utf-8"  # as on the console; pipes and files would get the legacy code page
    if errors == "strict":
        errors = "backslashreplace"
    return kind(stream.detach(), encoding=encoding, errors=errors, line_buffering=line_buffering)


class ProgressLine:
    """A progress display on stderr: one updating line on a terminal, and periodic lines otherwise."""

    def __init__(self, *, on: bool) -> None:
        self._on = on
        self._rewrites = sys.stderr.isatty() and os.environ.get("TERM") != "dumb"
        self._drawn = False
        self.every_s = _PROGRESS_EVERY_S[self._rewrites]

    def show(self, text: str) -> None:
        """Display a progress message on stderr, if progress output is enabled."""
        if self._on:
            sys.stderr.write(f"\r\033[K{text}" if self._rewrites else f"{text}\n")
            sys.stderr.flush()
            self._drawn = self._rewrites

    def clear(self) -> None:
        """Erase the progress line so that other output can be printed."""
        if self._drawn:
            sys.stderr.write("\r\033[K")
            sys.stderr.flush()
            self._drawn = False
