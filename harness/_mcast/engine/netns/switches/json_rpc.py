"""A JSON-RPC client for Unix sockets, as used by the Open vSwitch daemons.

The protocol is version 1.0 with no delimiter between messages (RFC 7047 section 4). ``call`` blocks until the
response arrives or a timeout expires. ``ask`` returns immediately, and ``answers`` yields the response later.
The client is not specific to any method.
"""

import codecs
import json
import select
import socket
import time
from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from typing import Any

from _mcast.errors import LabError

_RECEIVE = 1 << 16
_POLL_S = 0.002


@dataclass(frozen=True, slots=True, kw_only=True)
class Answer:
    """A JSON-RPC response. ``request`` is the ID of the request that it answers.

    Exactly one of ``result`` and ``error`` is not None.
    """

    request: int
    result: Any
    error: Any


class JsonRpc:
    """A connection to one daemon. ``name`` identifies the daemon in error messages."""

    def __init__(self, path: Path, name: str, limit_s: float) -> None:
        """Connect to the daemon's socket as soon as the daemon is listening.

        Raises LabError if no connection is established within ``limit_s`` seconds.
        """
        self._name = name
        self._numbers = count(1)
        self._characters = codecs.getincrementaldecoder("utf-8")()
        self._decoder = json.JSONDecoder()
        self._text = ""
        self._answers: deque[Answer] = deque()
        self._socket = _connect(path, name, limit_s)

    def fileno(self) -> int:
        """Return the file descriptor to watch for responses."""
        return self._socket.fileno()

    def ask(self, method: str, *parameters: object) -> int:
        """Send a request and return its ID. Raises LabError if the connection is lost."""
        number = next(self._numbers)
        self._send({"method": method, "params": list(parameters), "id": number})
        return number

    def answers(self) -> Iterator[Answer]:
        """Yield the responses received so far. Raises LabError if the connection is lost."""
        while self._readable(0.0):
            self._receive()
        while self._answers:
            yield self._answers.popleft()

    def call(self, method: str, *parameters: object, limit_s: float) -> Any:
        """Send a request and wait for its result. Responses to earlier requests are kept for ``answers``.

        Raises LabError if the daemon returns an error or does not respond within ``limit_s``.
        """
        number = self.ask(method, *parameters)
        deadline_s = time.monotonic() + limit_s
        while True:
            for answer in self._answers:
                if answer.request == number:
                    self._answers.remove(answer)
                    return self._checked(answer, method)
            left_s = deadline_s - time.monotonic()
            if left_s <= 0 or not self._readable(left_s):
                msg = f"timed out after {limit_s:g} s waiting for {self._name} to respond to {method}"
                raise LabError(msg)
            self._receive()

    def close(self) -> None:
        """Close the connection."""
        self._socket.close()

    def _checked(self, answer: Answer, method: str) -> Any:
        if answer.error is not None:
            msg = f"{self._name} rejected {method}: {answer.error}"
            raise LabError(msg)
        return answer.result

    def _send(self, message: dict[str, object]) -> None:
        try:
            self._socket.sendall(json.dumps(message).encode())
        except OSError as error:
            raise self._connection_lost(error.strerror or "") from error

    def _readable(self, timeout_s: float) -> bool:
        return bool(select.select([self._socket], [], [], timeout_s)[0])

    def _receive(self) -> None:
        try:
            data = self._socket.recv(_RECEIVE)
        except OSError as error:
            raise self._connection_lost(error.strerror or "") from error
        if not data:
            raise self._connection_lost("connection closed by peer")
        self._text += self._characters.decode(data)
        while self._text:
            try:
                message, end = self._decoder.raw_decode(self._text)
            except json.JSONDecodeError:
                return  # the message is incomplete
            self._text = self._text[end:].lstrip()
            self._take(message)

    def _take(self, message: dict[str, Any]) -> None:
        """Handle a JSON-RPC message from the daemon.

        A response is stored. An echo keepalive, which is the only request that the daemons send, is answered.
        """
        if message.get("method") == "echo":
            self._send({"result": message["params"], "error": None, "id": message["id"]})
        elif "result" in message:
            self._answers.append(
                Answer(request=message["id"], result=message["result"], error=message["error"])
            )

    def _connection_lost(self, why: str) -> LabError:
        return LabError(f"lost the connection to {self._name}: {why}")


def _connect(path: Path, name: str, limit_s: float) -> socket.socket:
    deadline_s = time.monotonic() + limit_s
    while True:
        found = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        try:
            found.connect(str(path))
        except OSError as error:
            found.close()
            if time.monotonic() > deadline_s:
                msg = (
                    f"timed out after {limit_s:g} s waiting for {name} to accept connections: "
                    f"{error.strerror}"
                )
                raise LabError(msg) from error
        else:
            return found
        time.sleep(_POLL_S)
