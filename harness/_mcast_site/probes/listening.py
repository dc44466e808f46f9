"""Frame sources for ``mcast listen``: a live interface or a capture file.

Both sources feed the same state machine. No packets are sent, because the only open sockets are capture
sockets. This module does not interpret frames, and defines messages and exit codes only for its own errors.
"""

from __future__ import annotations

import errno
import shlex
import socket
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol

from _mcast.errors import ExitCode, HarnessError, HostError
from _mcast.net.protocols.listening import formatting
from _mcast.net.protocols.listening.events import Event
from _mcast.net.protocols.listening.listener import Listener
from _mcast.net.protocols.listening.summary import ListenerSummary, OmittedFrames
from _mcast.net.sockets.interfaces import LocalInterface, upper_interfaces
from _mcast.net.sockets.loop import Alarm, Loop
from _mcast.net.sockets.memberships import memberships
from _mcast.net.sockets.sniffer import Sniffer
from _mcast.net.wire import pcap
from _mcast.net.wire.malformed import Malformed
from _mcast.net.wire.membership import Address
from _mcast.streams import ProgressLine

_MEMBERSHIP_REFRESH_S = 5.0

EventCallback = Callable[[Event], None]


@dataclass(frozen=True, slots=True, kw_only=True)
class ListenOptions:
    """Options that control how long ``mcast listen`` runs and whether it shows progress.

    ``for_s`` is the duration. ``count`` is the number of general queries after which to stop, or None for no
    limit.
    """

    for_s: float
    count: int | None
    progress: bool


class Source(Protocol):
    """A source of Ethernet frames for ``mcast listen``: a live interface or a capture file."""

    @property
    def name(self) -> str:
        """The display name of the interface or capture file."""
        ...

    def own(self) -> tuple[Address, ...] | None:
        """Return the groups that the listening host has joined, or None if they are unknown."""
        ...

    def listen(
        self, listener: Listener, request: ListenOptions, tell: EventCallback
    ) -> tuple[bool, ListenerSummary]:
        """Feed all frames from this source to the listener.

        Return a flag that is true if listening was interrupted, and the summary of the observed traffic.
        """
        ...


class BadCaptureError(HarnessError):
    """Raised when a capture file cannot be read.

    The message gives the reason and explains how to create a valid capture file.
    """

    exit_code = ExitCode.BAD_INPUT


# --- an interface -----------------------------------------------------------------------------------------


class LiveInterface:
    """A live interface in the current network namespace."""

    def __init__(self, interface: LocalInterface, every: tuple[LocalInterface, ...]) -> None:
        self.name = interface.name
        self._kind, self._running = interface.kind, interface.running
        self._ports = [port.name for port in every if port.master == interface.index]
        self._stack = (interface.name, *(upper.name for upper in upper_interfaces(interface, every)))
        if not interface.up:
            raise HostError(
                f"cannot listen on {self.name}: the interface is down", f"ip link set {self.name} up"
            )

    def own(self) -> tuple[Address, ...]:
        """Return the groups joined on the interface and on its upper devices, such as its bridge
        and VLANs.
        """
        by_name = memberships()
        return tuple(group for name in self._stack for group in by_name.get(name, ()))

    def listen(
        self, listener: Listener, request: ListenOptions, tell: EventCallback
    ) -> tuple[bool, ListenerSummary]:
        """Listen for the requested time. Raises HostError if the process lacks capture privileges."""
        session = _Session(self._open(), listener, request, tell, self)
        try:
            interrupted = session.run()
        finally:
            session.close()
        lost = tuple(
            OmittedFrames(
                count=count,
                what=f"dropped by the capture socket because {kind} arrived faster than they could be read",
            )
            for count, kind in (
                (session.ear.lost_messages, "control messages"),
                (session.ear.lost_data, "data packets"),
            )
            if count
        )
        return interrupted, listener.summary(session.listened_s, lost, (*self._notes(), *session.notes))

    def _open(self) -> Sniffer:
        try:
            return Sniffer(self.name, all_groups=self._kind != "bridge")
        except PermissionError as error:
            raise HostError(f"capturing on {self.name} is not permitted", _privileges_hint()) from error
        except OSError as error:
            if error.errno == errno.EAFNOSUPPORT:
                raise HostError(
                    "this kernel does not support packet sockets", "modprobe af_packet"
                ) from error
            raise HostError(
                f"cannot listen on {self.name}: {error.strerror}", "check the interface: ip -d link"
            ) from error

    def _notes(self) -> Iterator[str]:
        if not self._running:
            yield (
                f"{self.name} had no carrier when listening started; no frames can be received while the "
                "link is down"
            )
        if self._kind == "bridge":
            ports = f" ({', '.join(self._ports)})" if self._ports else ""
            yield (
                f"{self.name} is a bridge and passes only some traffic up to this host; to see "
                f"everything that the switch sends, listen on a bridge port{ports}"
            )


class _Session:
    """One listening session, with its sockets, timers and progress display."""

    def __init__(
        self,
        ear: Sniffer,
        listener: Listener,
        request: ListenOptions,
        tell: EventCallback,
        live: LiveInterface,
    ) -> None:
        self.ear = ear
        self.notes: list[str] = []
        self.listened_s = 0.0
        self._listener, self._request, self._on_event, self._live = listener, request, tell, live
        self._loop = Loop()
        self._began_s = self._loop.now()
        self._alarm = Alarm(self._loop, lambda _due_s: self._emit(self._listener.tick(self._now())))
        self._line = ProgressLine(on=request.progress)

    def run(self) -> bool:
        """Capture frames until the time limit or query count is reached.

        Return whether the user interrupted the capture.
        """
        for sock in (self.ear.messages, self.ear.data):
            self._loop.watch(sock.fileno(), lambda sock=sock: self._read(sock))  # type: ignore[misc]
        self._repeat(_MEMBERSHIP_REFRESH_S, lambda: self._listener.add_own_groups(self._live.own()))
        self._repeat(self._line.every_s, self._show)
        self._alarm.set(self._due())
        interrupted = False
        try:
            self._loop.wait_until(self._count_reached, self._began_s + self._request.for_s)
        except KeyboardInterrupt:
            interrupted = True
        self.listened_s = min(self._now(), self._request.for_s) if not interrupted else self._now()
        self._emit(self._listener.tick(self.listened_s))
        self._line.clear()
        self.ear.count_lost()
        return interrupted

    def close(self) -> None:
        """Close the sockets and the event loop."""
        self.ear.close()
        self._loop.close()

    def _now(self) -> float:
        return self._loop.now() - self._began_s

    def _count_reached(self) -> bool:
        return self._request.count is not None and self._listener.general_queries >= self._request.count

    def _repeat(self, every_s: float, do: Callable[[], None]) -> None:
        def ring() -> None:
            do()
            self._loop.call_at(self._loop.now() + every_s, ring)

        self._loop.call_at(self._loop.now() + every_s, ring)

    def _read(self, sock: socket.socket) -> None:
        try:
            for received in self.ear.read_frames(sock):
                at_s = min(max(received.at_s - self._began_s, 0.0), self._now())
                self._emit(self._listener.receive(received.frame, at_s, here=received.here))
                if self._count_reached():
                    break
        except OSError as error:
            note = f"{self._live.name} failed at {formatting.format_time(self._now())}: {error.strerror}"
            if len(self.notes) < 8:
                self.notes.append(note)
        self._alarm.set(self._due())

    def _due(self) -> float | None:
        due_s = self._listener.next_deadline()
        return None if due_s is None else self._began_s + due_s

    def _emit(self, events: list[Event]) -> None:
        if events:
            self._line.clear()
        for event in events:
            self._on_event(event)

    def _show(self) -> None:
        self._line.show(formatting.progress(self._listener, self._now(), self._request.for_s - self._now()))


def _privileges_hint() -> str:
    # The search path of sudo usually lacks the folder of a virtual environment.
    return f"run it as root: `sudo {shlex.join([sys.executable, *sys.orig_argv[1:]])}`"


# --- a capture --------------------------------------------------------------------------------------------


class CaptureFile:
    """A pcap file with Ethernet frames. Times are relative to the first frame."""

    def __init__(self, path: Path) -> None:
        self.name = str(path)
        self._path = path

    @staticmethod
    def own() -> None:
        """Return None, because a capture does not record the memberships of the capturing host."""
        return

    def listen(
        self, listener: Listener, request: ListenOptions, tell: EventCallback
    ) -> tuple[bool, ListenerSummary]:
        """Feed the frames of the capture file to the listener, even if the file is truncated.

        Raises BadCaptureError if the file has an unsupported format.
        """
        notes: list[str] = []
        last_s, interrupted = 0.0, False
        try:
            for at_s, frame in self._frames(notes):
                last_s = max(last_s, at_s)
                for event in listener.receive(frame, at_s):
                    tell(event)
                if request.count is not None and listener.general_queries >= request.count:
                    break
        except KeyboardInterrupt:
            interrupted = True
        return interrupted, listener.summary(last_s, notes=notes)

    def _frames(self, notes: list[str]) -> Iterator[tuple[float, bytes]]:
        began_s = None
        try:
            with self._path.open("rb") as file:
                pcap.reject_pcapng(file, self.name, BadCaptureError)
                file.seek(0)
                for captured in pcap.read(file):
                    if began_s is None:
                        began_s = captured.time_s
                    yield max(captured.time_s - began_s, 0.0), captured.frame
        except OSError as error:
            raise BadCaptureError(f"cannot read {self.name}: {error.strerror}") from error
        except Malformed as error:
            if began_s is None:
                hint = "create a capture with: tcpdump -i IFACE -w FILE"
                raise BadCaptureError(f"{self.name}: {error}; {hint}") from error
            notes.append(f"{error}; the rest of the capture could not be read")
