"""The control server of a persistent lab, which handles one request per connection on the lab's event loop.

The server listens on the lab's socket address in the user's network namespace. It also listens in every lab
namespace that the user has entered, so commands work from a node's shell too. The server accepts connections
only from the lab's owner. ``LabDaemon`` implements the requests.
"""

import socket
import traceback
from collections.abc import Callable, Mapping
from contextlib import suppress

from _mcast.engine.control import addresses, messages
from _mcast.engine.control.messages import Message
from _mcast.errors import ExitCode, HarnessError
from _mcast.net.sockets.loop import Loop
from ..linux.error_hints import refused

_BACKLOG = 16
_SEND_TIMEOUT_S = 1.0
"""The time, in seconds, that a client is given to read its response.

The limit is short because the lab cannot serve its network while it waits.
"""
_MAX_REQUEST_BYTES = 1 << 20

Answer = tuple[Message, tuple[int, ...]]
RequestHandlers = Mapping[str, Callable[[Message], Answer]]
"""The handler function for each type of control request.

Each handler takes the request, and returns the response and any file descriptors to send with it.
"""


class ControlServer:
    """Serves control connections on the lab's address until it is closed.

    The handlers in ``answers`` may raise HarnessError or OSError, or KeyboardInterrupt to shut down the lab.
    """

    def __init__(self, loop: Loop, answers: RequestHandlers) -> None:
        self._loop = loop
        self._answers = answers
        self._listening: list[socket.socket] = []
        self._asking: dict[int, tuple[socket.socket, bytearray]] = {}

    def listen(self, address: socket.socket) -> None:
        """Listen on an additional socket that is bound to the lab's address in some network namespace."""
        address.setblocking(False)
        address.listen(_BACKLOG)
        self._listening.append(address)
        self._loop.watch(address.fileno(), lambda: self._accept(address))

    def close(self) -> None:
        """Close all sockets, except the connections of clients that are waiting for this process to exit."""
        for sock in (*self._listening, *(sock for sock, _ in self._asking.values())):
            self._loop.unwatch_and_close(sock)
        self._listening.clear()
        self._asking.clear()

    def _accept(self, address: socket.socket) -> None:
        try:
            sock, _ = address.accept()
        except OSError:  # the client has already disconnected
            return
        if not addresses.is_same_user(sock):
            sock.close()
            return
        sock.setblocking(False)
        self._asking[sock.fileno()] = (sock, bytearray())
        self._loop.watch(sock.fileno(), lambda: self._read(sock))

    def _read(self, sock: socket.socket) -> None:
        _, request = self._asking[sock.fileno()]
        try:
            data = sock.recv(_MAX_REQUEST_BYTES)
        except BlockingIOError:
            return
        except OSError:
            data = b""
        request += data
        if data and not request.endswith(b"\n") and len(request) <= _MAX_REQUEST_BYTES:
            return
        self._loop.unwatch(sock.fileno())
        del self._asking[sock.fileno()]
        if data:
            try:
                self._answer(sock, bytes(request))
            except KeyboardInterrupt:
                sock.detach()  # keep it open so the client sees EOF when this process exits
                raise
        sock.close()

    def _answer(self, sock: socket.socket, request: bytes) -> None:
        descriptors: tuple[int, ...] = ()
        try:
            message = messages.read(request)
            response, descriptors = self._answers[message["do"]](message)
        except HarnessError as error:
            response = {"error": str(error), "exit_code": error.exit_code}
        except OSError as error:
            response = {"error": str(refused(error)), "exit_code": ExitCode.HOST_CANNOT}
        except Exception as error:  # noqa: BLE001  a bug must not shut down the user's lab
            traceback.print_exc()
            response = {"error": f"internal error: {error!r}", "exit_code": ExitCode.INTERNAL}
        sock.settimeout(_SEND_TIMEOUT_S)
        with suppress(OSError):
            messages.send(sock, response, descriptors)
