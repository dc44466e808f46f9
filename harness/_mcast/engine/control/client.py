"""The client for persistent labs, which selects a lab and sends requests to its daemon."""

import os
import select
import signal
from collections.abc import Sequence
from contextlib import closing, suppress
from dataclasses import dataclass

from _mcast.errors import ExitCode, HarnessError, LabError
from _mcast.name_matching import format_names, resolve_name
from . import addresses, messages
from .addresses import NoLabError
from .messages import Message

_RESPONSE_TIMEOUT_S = 20.0
_EXIT_TIMEOUT_S = 20.0


class RequestRejectedError(HarnessError):
    """Raised when the lab daemon rejects a request. It carries the daemon's message and exit code."""

    def __init__(self, message: str, exit_code: int) -> None:
        self.exit_code = ExitCode(exit_code)
        super().__init__(message)


@dataclass(frozen=True, slots=True, kw_only=True)
class Response:
    """A response from the lab daemon.

    The caller must close any file descriptors that accompany the response.
    """

    said: Message
    descriptors: Sequence[int] = ()

    @property
    def namespaces(self) -> dict[str, int]:
        """The namespace file descriptors that the lab daemon sent, keyed by namespace type."""
        return dict(zip(self.said["kinds"], self.descriptors, strict=True))


def select_lab(name: str | None) -> str:
    """Return the lab whose name is or starts with ``name``, or the only lab if ``name`` is None.

    Raises NoLabError or UnknownNameError.
    """
    if name and addresses.lab_exists(name):
        return name
    there = addresses.names()
    if not there:
        raise NoLabError("no lab is running; start one with: mcast up FILE")
    if name is not None:
        return resolve_name(name, there, "lab")
    if len(there) > 1:
        raise NoLabError(f"several labs are running; select one with --lab NAME: {format_names(there)}")
    return there[0]


def send_request(lab: str, do: str, **details: object) -> Response:
    """Send a request to a lab daemon and return the response.

    Raises NoLabError if the lab does not exist, RequestRejectedError if the daemon rejects the request, and
    LabError if the daemon does not respond.
    """
    with closing(addresses.connect(lab, _RESPONSE_TIMEOUT_S)) as sock:
        try:
            messages.send(sock, {"do": do, **details})
            found = messages.receive(sock)
            if found is not None and found[0].get("kinds") == [messages.KERNEL]:
                found = found[0], [os.dup(sock.fileno())]
            if (
                found is not None and "process" in found[0]
            ):  # a lab with a separate kernel reports a PID from that kernel
                found[0]["process"] = addresses.credentials(sock)[0] or found[0]["process"]
        except TimeoutError:
            raise LabError(
                f'the lab "{lab}" is not responding; stop it with: mcast down --lab {lab}'
            ) from None
        except OSError:
            found = None
    if found is None:
        raise NoLabError(f'the lab "{lab}" is no longer running')
    response, descriptors = found
    if "error" in response:
        raise RequestRejectedError(str(response["error"]), int(response["exit_code"]))
    return Response(said=response, descriptors=descriptors)


def enter(lab: str, node: str) -> tuple[str, dict[str, int]]:
    """Resolve the name of a node or switch in a persistent lab.

    Return the device name and the file descriptors of the device's namespaces, keyed by namespace type.
    """
    answer = send_request(lab, "enter", device=node)
    return answer.said["device"], answer.namespaces


def resolve_capture_point(lab: str, place: str) -> tuple[str, str, dict[str, int]]:
    """Resolve a capture point, such as ``n1`` or ``sw1:p3``, to its device, interface and namespaces."""
    answer = send_request(lab, "look", place=place)
    return answer.said["device"], answer.said["port"], answer.namespaces


def end(lab: str) -> None:
    """Stop a lab and wait for its daemon to exit. The daemon is killed if it does not exit in time."""
    with closing(addresses.connect(lab, _EXIT_TIMEOUT_S)) as sock:
        process, _ = addresses.credentials(sock)
        with suppress(OSError):
            messages.send(sock, {"do": "end"})
        if _wait_for_close(sock.fileno()):
            return
        if not process:
            raise LabError(
                f'the lab "{lab}" did not shut down and cannot be killed from one of its own nodes; run '
                "mcast down outside the lab"
            )
        with suppress(ProcessLookupError):
            os.kill(process, signal.SIGKILL)
        _wait_for_close(sock.fileno())


def _wait_for_close(descriptor: int) -> bool:
    """Wait for the peer to close the connection. Return False on timeout."""
    poll = select.poll()
    poll.register(descriptor, select.POLLRDHUP)
    return bool(poll.poll(_EXIT_TIMEOUT_S * 1000))
