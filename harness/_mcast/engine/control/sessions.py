"""Handle user requests that reach a lab through a multiplexer, with one process per connection.

Requests are forwarded to the lab unchanged. Namespace descriptors in a response cannot cross the
multiplexer, so the user's program is run in those namespaces here and its standard streams are relayed to the
client.
"""

import fcntl
import os
import pickle
import select
import signal
import socket
import sys
import termios
import traceback
from collections.abc import Iterable, Mapping
from contextlib import closing, suppress
from typing import NoReturn

from _mcast import streams
from _mcast.errors import HarnessError
from ..child_process import close_all_but
from . import addresses, local_exec, messages
from .frames import CHUNK, ExecRequest, Frames, Kind, Signals, Size, ready
from .signals import HANDED_ON

_RESPONSE_TIMEOUT_S = 20.0
_STDIN, _STDOUT, _STDERR = range(3)
_TERMINAL_SIGNALS = (signal.SIGINT, signal.SIGQUIT, signal.SIGCONT)
"""The signals that a terminal or shell sends to the whole process group of a command."""


def fork_session(lab: str) -> socket.socket:
    """Start a process that serves one connection to a lab, and return the other end of that connection."""
    here, there = socket.socketpair()
    if not os.fork():
        _run_session(there, lab)
    there.close()
    return here


def _run_session(sock: socket.socket, lab: str) -> NoReturn:
    """Serve one connection. Inherited descriptors are closed so that other connections can see EOF."""
    try:
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        close_all_but(sock.fileno())
        serve(sock, lab)
    except BaseException:  # noqa: BLE001  the process exits here regardless
        traceback.print_exc()
    finally:
        sys.stderr.flush()
        os._exit(0)


def serve(sock: socket.socket, lab: str) -> None:
    """Handle the single request on a connection, then run any program that the client requested."""
    request = messages.receive(sock)
    if request is None:
        return
    with closing(addresses.connect(lab, _RESPONSE_TIMEOUT_S)) as inner:
        messages.send(inner, request[0])
        if request[0].get("do") == "end":  # the client waits until the lab is gone
            ready({sock.fileno(): select.POLLIN})
            return
        found = messages.receive(inner)
    if found is None:
        return
    response, descriptors = found
    if not descriptors:
        messages.send(sock, response)
        return
    namespaces = dict(zip(response["kinds"], descriptors, strict=True))
    messages.send(sock, {**response, "kinds": [messages.KERNEL]})
    with Signals((signal.SIGCHLD,)) as signals:
        _Session(Frames(sock), signals, namespaces).run()


class _Session:
    """A program running in a lab's namespaces, with its relayed standard streams."""

    def __init__(self, frames: Frames, signals: Signals, namespaces: Mapping[str, int]) -> None:
        self._frames = frames
        self._signals = signals
        self._namespaces = namespaces
        self._child = 0
        self._input = -1
        self._unread = b""
        """Input that has been received but not yet written to the program."""
        self._is_asked = False
        self._outputs: dict[int, int] = {}
        """Maps each file descriptor that carries program output to its stream number (stdout or stderr)."""
        self._terminal = -1

    def run(self) -> None:
        """Run a program until it exits or the client disconnects."""
        while not self._frames.has_ended:
            self._poll_once()
            if self._child and (status := self._ended()) is not None:
                while self._read_outputs(self._outputs):
                    pass
                self._frames.send(Kind.ENDED, status)
                while self._frames.has_unsent_data and not self._frames.has_ended:
                    ready({self._frames.fileno(): select.POLLOUT})
                    self._frames.flush()
                self._drain_background_output()
                return
        if self._child:
            os.kill(self._child, signal.SIGKILL)  # the client was killed, so its program must end too

    def _poll_once(self) -> None:
        is_behind = self._frames.has_unsent_data
        wanted = {
            self._signals.fileno(): select.POLLIN,
            self._frames.fileno(): select.POLLIN | (select.POLLOUT if is_behind else 0),
        }
        if not is_behind:
            wanted |= dict.fromkeys(self._outputs, select.POLLIN)
        if self._input >= 0 and not self._is_asked:
            wanted[self._input] = wanted.get(self._input, 0) | select.POLLOUT
        found = ready(wanted)
        self._signals.taken()
        self._frames.flush()
        if found.get(self._input, 0) & (select.POLLOUT | select.POLLERR):
            self._feed()
        self._read_outputs(
            [descriptor for descriptor in self._outputs if found.get(descriptor, 0) & ~select.POLLOUT]
        )
        if found.get(self._frames.fileno(), 0) & ~select.POLLOUT:
            for kind, payload in self._frames.receive():
                self._handle_frame(kind, payload)

    def _handle_frame(self, kind: Kind, payload: bytes) -> None:
        match kind:
            case Kind.BEGIN:
                self._begin(pickle.loads(payload))  # noqa: S301  from a command of this lab's user
            case Kind.INPUT:
                self._is_asked = False
                self._unread = payload
                if not payload:
                    self._close_input()
            case Kind.UNREAD:
                for descriptor, number in tuple(self._outputs.items()):
                    if number == int(payload) and descriptor != self._terminal:
                        self._close_output(descriptor)
            case Kind.SIGNAL:
                number = signal.Signals(int(payload))
                with suppress(ProcessLookupError):
                    (os.killpg if number in _TERMINAL_SIGNALS else os.kill)(self._child, number)
            case Kind.SIZE:
                rows, columns = map(int, payload.split())
                termios.tcsetwinsize(self._terminal, (rows, columns))
            case _:
                raise ValueError(f"unexpected {kind.name} frame from the client")

    # --- streams ------------------------------------------------------------------------------------------

    def _feed(self) -> None:
        """Write pending input to the program. Once all input is written, request more from the client."""
        if self._unread:
            try:
                self._unread = self._unread[os.write(self._input, self._unread) :]
            except BlockingIOError:
                return
            except OSError:  # the program has closed its input
                self._close_input()
                return
        if not self._unread:
            self._is_asked = True
            self._frames.send(Kind.ASK)

    def _close_input(self) -> None:
        if self._input not in {-1, self._terminal}:
            os.close(self._input)
        self._input = -1

    def _read_outputs(self, descriptors: Iterable[int]) -> bool:
        """Send the program's available output to the client. Return whether any output was available."""
        found = False
        for descriptor in tuple(descriptors):
            number = self._outputs[descriptor]
            if data := self._read(descriptor):
                self._frames.send(Kind.OUTPUT, bytes((number,)) + data)
                found = True
        return found

    def _read(self, descriptor: int) -> bytes:
        """Return the available data, and close the descriptor at end of file."""
        try:
            data = os.read(descriptor, CHUNK)
        except BlockingIOError:
            return b""
        except OSError:  # the other end of the terminal is closed
            data = b""
        if not data:
            self._close_output(descriptor)
        return data

    def _close_output(self, descriptor: int) -> None:
        del self._outputs[descriptor]
        if descriptor != self._terminal:
            os.close(descriptor)

    def _drain_background_output(self) -> None:
        """Read and discard the output of background processes until they close their streams.

        Closing the streams earlier would terminate those processes.
        """
        while self._outputs:
            ready(dict.fromkeys(self._outputs, select.POLLIN))
            for descriptor in tuple(self._outputs):
                self._read(descriptor)

    # --- the program --------------------------------------------------------------------------------------

    def _begin(self, wanted: ExecRequest) -> None:
        """Start the program, with a terminal or with pipes."""
        slave = -1 if wanted.size is None else self._open_terminal(wanted.size)
        theirs: list[int] = []
        for number in (_STDIN, _STDOUT, _STDERR):
            if wanted.size is not None and not (number == _STDERR and wanted.errors_apart):
                theirs.append(slave)
                continue
            reader, writer = os.pipe()
            theirs.append(writer if number else reader)
            if number:
                self._outputs[reader] = number
            else:
                self._input = writer
        for descriptor in {self._input, *self._outputs}:
            os.set_blocking(descriptor, False)
        self._child = os.fork()
        if not self._child:
            self._run_child(wanted, theirs)
        for descriptor in {*theirs, *self._namespaces.values()}:
            os.close(descriptor)

    def _open_terminal(self, size: Size) -> int:
        """Open a pseudo-terminal as this session's controlling terminal.

        Return the file descriptor of the terminal side that the user's program will use.
        """
        self._terminal, slave = os.openpty()
        termios.tcsetwinsize(self._terminal, size)
        os.setsid()
        fcntl.ioctl(slave, termios.TIOCSCTTY, 0)
        self._input = self._terminal
        self._outputs[self._terminal] = _STDOUT
        return slave

    def _run_child(self, wanted: ExecRequest, theirs: list[int]) -> NoReturn:
        """Run the requested program in the forked child and exit with its status."""
        code = 1
        try:
            signal.set_wakeup_fd(-1)
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            os.setpgid(0, 0)
            for number, descriptor in enumerate(theirs):
                os.dup2(descriptor, number)
            if self._terminal >= 0:
                local_exec.take_terminal(_STDIN)
            for descriptor in {*theirs, self._input, *self._outputs, self._frames.fileno()} - {0, 1, 2}:
                os.close(descriptor)
            sys.stdout, sys.stderr = streams.best_effort_stream(_STDOUT), streams.best_effort_stream(_STDERR)
            with suppress(OSError):
                os.chdir(wanted.folder)
            code = local_exec.run(
                self._namespaces,
                wanted.act,
                [number for number in HANDED_ON if number not in _TERMINAL_SIGNALS],
            )
        except HarnessError as error:
            print(error, file=sys.stderr)  # noqa: T201
            code = error.exit_code
        finally:
            os._exit(code)

    def _ended(self) -> int | None:
        """Return the program's exit status, or None if the program has not exited.

        Notify the client if the program has been suspended.
        """
        process, status = os.waitpid(self._child, os.WNOHANG | os.WUNTRACED)
        if not process:
            return None
        if os.WIFSTOPPED(status):
            self._frames.send(Kind.STOPPED)
            return None
        return os.waitstatus_to_exitcode(status) if os.WIFEXITED(status) else 128 + os.WTERMSIG(status)
