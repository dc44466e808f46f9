"""Start a lab that a test controls step by step, in a child process or in a kernel with virtual time."""

import pickle
import select
import socket
from contextlib import suppress
from dataclasses import replace
from typing import Any

from _mcast.analysis.observations.model import Record
from _mcast.errors import HarnessError, LabError
from _mcast.net.sockets.system_calls import memfd_create
from _mcast.plan.types.model import Plan
lazy from _mcast.net.sockets.loop import Loop
from ..common.base import Backend, Emit, Options
from ..common.processor_watch import ProcessorWatch
from ..common.programs import Advance, Call, Finish, LabConnection, Reply, Request
from . import backends
from .detach import outlive_parent
from .folder import LOG
from .pool import grace_period_s
from .workers import MESSAGE_HEADER, Worker, check_host

_TEARDOWN_LIMIT_S = 20.0
_LOG_LINES = 20


def connect(backend: Backend, plan: Plan, options: Options, emit: Emit) -> LabConnection:
    """Start building a lab, and return the connection to it. ``options.programs`` must be set."""
    if (own := getattr(backend, "connect", None)) is not None:
        connection: LabConnection = own(plan, options, emit)
        return connection
    check_host()
    backends.preload(backend.name)
    return _ChildConnection(backend, plan, options, emit)


class _ChildConnection:
    """The connection to a lab in a child process. The lab keeps running between requests."""

    def __init__(self, backend: Backend, plan: Plan, options: Options, emit: Emit) -> None:
        self._emit = emit
        self._grace_s = grace_period_s(plan)
        self._is_idle = self._is_disowned = False
        self._processors = ProcessorWatch(memfd_create("stalls"))
        options = replace(options, stall_log=self._processors.log)
        self._socket, theirs = socket.socketpair()
        with theirs:
            self._worker = Worker(
                lambda _: _run_lab(backend, plan, options, theirs),
                options.folder / LOG,
                plan,
                "",
                needs=(theirs.fileno(), self._processors.log),
            )

    def exchange(self, request: Request | None) -> Reply:
        """Send a request and wait for the reply."""
        self._is_idle = False
        duration_s = request.duration_s if isinstance(request, Advance | Call) else 0
        timeout_s = self._grace_s + duration_s
        self._socket.settimeout(timeout_s)
        try:
            if request is not None:
                with suppress(ConnectionError):  # the lab may have sent an error before it exited
                    _send(self._socket, request)
            records, outcome = _receive(self._socket)
        except TimeoutError:
            raise LabError(f"the lab did not respond within {timeout_s:.0f} s") from None
        except EOFError, ConnectionError:
            tail = "\n".join(self._worker.last_log_lines(_LOG_LINES))
            raise LabError(f"the lab process exited unexpectedly\n{tail}".strip()) from None
        for record in records:
            self._emit(record)
        if isinstance(outcome, HarnessError):
            raise outcome
        self._is_idle = True
        reply: Reply = outcome
        return reply

    def prepare_handover(self) -> tuple[int, ...]:
        """Let the lab outlive this process, and return the descriptors with which a fork can control it."""
        self.exchange(Call(function=_outlive_parent, duration_s=0))
        return self._socket.fileno(), self._worker.pidfd

    def disown(self) -> None:
        """Leave the lab to a fork of this process."""
        self._is_disowned = True
        self._socket.close()
        self._worker.leave()
        self._processors.close()

    def close(self) -> None:
        """Tear the lab down and wait until its process has exited."""
        if self._is_disowned:
            return
        try:
            if self._is_idle:
                self.exchange(Finish())
            else:
                self._worker.interrupt()
            self._socket.close()
            poll = select.poll()
            poll.register(self._worker.pidfd, select.POLLIN)
            poll.poll(_TEARDOWN_LIMIT_S * 1000)
        finally:
            self._socket.close()
            self._worker.kill()
            with suppress(ChildProcessError):  # the lab has been handed over to this fork
                self._worker.reap()
            self._processors.close()


class _SocketController:
    """The lab's end of a ``_ChildConnection``."""

    def __init__(self, sock: socket.socket) -> None:
        self._socket = sock
        self.records: list[Record] = []

    def exchange(self, reply: Reply, loop: Loop) -> Request:
        """Send a reply, and run the lab until the next request arrives."""
        self.send(reply)
        requests: list[Request] = []
        loop.watch(self._socket.fileno(), lambda: requests.append(_receive(self._socket)))
        try:
            loop.wait_until(lambda: bool(requests), float("inf"))
        finally:
            loop.unwatch(self._socket.fileno())
        return requests[0]

    def send(self, outcome: Reply | HarnessError) -> None:
        """Send the new records with a reply, or with the error that ended the lab."""
        _send(self._socket, (self.records, outcome))
        self.records.clear()


def _outlive_parent(_loop: Loop) -> None:
    outlive_parent()


def _run_lab(backend: Backend, plan: Plan, options: Options, sock: socket.socket) -> None:
    controller = _SocketController(sock)
    with suppress(KeyboardInterrupt, EOFError, ConnectionError):  # the test has abandoned the lab
        try:
            backend.run(plan, replace(options, controller=controller), controller.records.append)
        except HarnessError as error:
            controller.send(error)
        else:
            controller.send(Reply(at_s=0.0))


def _send(sock: socket.socket, message: object) -> None:
    data = pickle.dumps(message)
    sock.sendall(MESSAGE_HEADER.pack(len(data)) + data)


def _receive(sock: socket.socket) -> Any:
    (length,) = MESSAGE_HEADER.unpack(_read(sock, MESSAGE_HEADER.size))
    return pickle.loads(_read(sock, length))  # noqa: S301  the other end is our parent or our child


def _read(sock: socket.socket, length: int) -> bytearray:
    data = bytearray()
    while len(data) < length:
        if not (chunk := sock.recv(length - len(data))):
            raise EOFError
        data += chunk
    return data
