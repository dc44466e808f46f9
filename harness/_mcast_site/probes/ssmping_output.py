"""Start-up, output and error handling shared by the ssmping tools.

As in the original ssmping programs, an error message goes to standard error. The message contains the failed
operation, the reason, and ``errno=`` followed by the error number.
"""

from __future__ import annotations

import errno
import gc
import json
import os
import sys
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from _mcast.net.protocols.probes.kernel_errors import socket_error_lines
from _mcast.net.protocols.probes.program import Event, OutputLine, PeerStatistics, ProbeProgram
from _mcast.net.sockets.groups import InterfaceSelector
from _mcast.net.sockets.platform import require_linux_for_tool
from .runner import run, write
from .ssmping_arguments import EXIT_ERROR, Arguments, CommandError, CommandSyntax, parse_arguments


def run_tool(form: CommandSyntax, words: Sequence[str] | None, do: Callable[[Arguments], int]) -> int:
    """Parse a tool's command line, call ``do`` with the parsed arguments, and return the exit status.

    ``words`` defaults to the process's arguments.
    """
    gc.enable()  # `mcast` disables it for short commands
    try:
        args = parse_arguments(form, sys.argv[1:] if words is None else words)
        require_linux_for_tool(form.tool)
        return do(args)
    except CommandError as error:
        for line in str(error).splitlines():
            write(f"{form.tool}: {line}" if error.usage else line, error=True)
        if error.usage:
            write(error.usage, error=True)
        return EXIT_ERROR
    except BrokenPipeError:  # the reader closed the pipe
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return EXIT_ERROR


def report_os_error(doing: str, error: OSError) -> int:
    """Report a failed system call and return the corresponding exit status."""
    for line in socket_error_lines(doing, error.errno or errno.EIO):
        write(line.text, error=True)
    return EXIT_ERROR


class ToolOutput:
    """An event listener that prints the output lines of probe programs and collects their statistics.

    With ``as_json``, the lines go to standard error and ``print_json`` writes to standard output.
    """

    def __init__(self, as_json: bool) -> None:
        self._as_json = as_json
        self.figures: list[PeerStatistics] = []

    def __call__(self, effect: Event, at_s: float, /) -> None:
        """Handle an event from a probe program by printing its output line or storing its statistics."""
        del at_s
        if isinstance(effect, OutputLine):
            write(effect.text, error=effect.error or self._as_json)
        elif isinstance(effect, PeerStatistics):
            self.figures.append(effect)

    def run(self, program: ProbeProgram, via: InterfaceSelector, opens: str, joins: str) -> int:
        """Run a probe program on this host and return its exit status.

        ``opens`` is the error message for a failure to open a socket, and ``joins`` is the error message for
        a failure to join a group.
        """
        doing = opens

        def note_opened() -> None:
            nonlocal doing
            doing = joins

        try:
            return run(program, via, self, opened=note_opened)
        except BrokenPipeError:
            raise
        except OSError as error:
            return report_os_error(doing, error)

    def print_json(self, found: Mapping[str, Any]) -> None:
        """Print the result as JSON, if JSON output was requested."""
        if self._as_json:
            write(json.dumps(found))
