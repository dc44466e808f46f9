"""A standalone script that runs the installed corosync and a test application on one lab host.

Run it as ``unshare --mount python3 FILE PERIOD SIZE [ADDRESS CONFIG]...`` in the host's network namespace,
passing the address and corosync.conf of every node. corosync writes only to private temporary file systems,
so the real host is not modified. Its log goes to standard output, together with the messages that the
application receives, in omping's output format. The script uses only the standard library.
"""

from __future__ import annotations

import ctypes
import fcntl
import os
import select
import signal
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from types import FrameType

_GROUP = b"harness"
_OK, _ALL, _AGREED = 1, 2, 2
_START_TIMEOUT_S = 20.0
_EXIT_TIMEOUT_S = 2.0
_RETRY_INTERVAL_S = 0.1
_PRIVATE = ("/run", "/dev/shm", "/var/lib/corosync", "/etc/corosync")  # noqa: S108  replaced by private mounts
_NUMBER_BYTES = 4
_SIOCSIFFLAGS, _IFF_UP = 0x8914, 1


class _Name(ctypes.Structure):
    _fields_ = (("length", ctypes.c_uint32), ("value", ctypes.c_char * 128))


class _Part(ctypes.Structure):
    _fields_ = (("base", ctypes.c_char_p), ("length", ctypes.c_size_t))


_Deliver = ctypes.CFUNCTYPE(
    None,
    ctypes.c_uint64,
    ctypes.POINTER(_Name),
    ctypes.c_uint32,
    ctypes.c_uint32,
    ctypes.c_void_p,
    ctypes.c_size_t,
)
_Change = ctypes.CFUNCTYPE(
    None,
    ctypes.c_uint64,
    ctypes.POINTER(_Name),
    *(ctypes.c_void_p, ctypes.c_size_t) * 3,
)


class _Callbacks(ctypes.Structure):
    _fields_ = (("deliver", _Deliver), ("change", _Change))


class Application:
    """Sends messages to a closed process group (libcpg) and reports the messages received from each node."""

    def __init__(self, heard: Callable[[int, int, int], None]) -> None:
        self._library = ctypes.CDLL("libcpg.so.4")
        self._handle = ctypes.c_uint64()
        self._heard = heard
        self._callbacks = _Callbacks(deliver=_Deliver(self._deliver), change=_Change(lambda *_: None))
        self.sent = 0

    def connect(self) -> bool:
        """Connect to corosync and join the group. Return whether both succeeded."""
        handle = ctypes.byref(self._handle)
        if self._library.cpg_initialize(handle, ctypes.byref(self._callbacks)) != _OK:
            return False
        name = _Name(length=len(_GROUP), value=_GROUP)
        return bool(self._library.cpg_join(self._handle, ctypes.byref(name)) == _OK)

    def descriptor(self) -> int:
        """Return a file descriptor that becomes readable when messages are pending."""
        found = ctypes.c_int()
        self._library.cpg_fd_get(self._handle, ctypes.byref(found))
        return found.value

    def dispatch(self) -> None:
        """Dispatch all pending messages."""
        self._library.cpg_dispatch(self._handle, _ALL)

    def send(self, size: int) -> None:
        """Send a message to the closed process group.

        If corosync rejects the message, the message is lost, whereas a real application would wait.
        """
        self.sent += 1
        data = self.sent.to_bytes(_NUMBER_BYTES, "little").ljust(size, b"\0")
        part = _Part(base=data, length=len(data))
        self._library.cpg_mcast_joined(self._handle, _AGREED, ctypes.byref(part), 1)

    def _deliver(
        self, handle: int, group: object, node: int, process: int, message: int, length: int
    ) -> None:
        del handle, group, process
        number = int.from_bytes(ctypes.string_at(message, min(length, _NUMBER_BYTES)), "little")
        self._heard(node, number, length)


def main(arguments: list[str]) -> int:
    """Run until interrupted. Return corosync's exit status if it exits by itself, otherwise 0."""
    period, size, *nodes = arguments
    addresses = nodes[::2]
    own = next(address for address in addresses if _is_own(address))
    _make_private(nodes[nodes.index(own) + 1])
    _loop_back()
    signal.signal(signal.SIGINT, _interrupt)
    counts = dict.fromkeys(range(1, len(addresses) + 1), 0)

    def heard(node: int, number: int, length: int) -> None:
        if node in counts and addresses[node - 1] != own:
            counts[node] += 1
            print(f"{addresses[node - 1]} : multicast, seq={number}, size={length} bytes", flush=True)  # noqa: T201

    with_this = ("setpriv", "--pdeathsig", "KILL")
    program = subprocess.Popen((*with_this, "corosync", "-f"), stderr=subprocess.STDOUT)  # noqa: S603
    application = Application(heard)
    status: int | None = None
    try:
        status = _work(program, application, float(period), int(size))
    except KeyboardInterrupt:
        program.terminate()
    for node, count in counts.items():
        if addresses[node - 1] != own:
            sent = application.sent
            loss = round(100 * (1 - count / sent)) if sent else 0
            print(f"{addresses[node - 1]} : multicast, xmt/rcv/%loss = {sent}/{count}/{loss}%", flush=True)  # noqa: T201
    try:
        program.wait(_EXIT_TIMEOUT_S)
    except subprocess.TimeoutExpired:
        program.kill()
    return status or 0


def _is_own(address: str) -> bool:
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with socket.socket(family, socket.SOCK_DGRAM) as probe:
        try:
            probe.bind((address, 0))
        except OSError:
            return False
    return True


def _make_private(config: str) -> None:
    mount = ("mount", "-t", "tmpfs", "-o", "size=32m", "tmpfs")
    for folder in _PRIVATE:
        subprocess.run((*mount, folder), check=True)  # noqa: S603
    Path("/etc/corosync/corosync.conf").write_text(config, encoding="utf-8")


def _loop_back() -> None:
    """Bring up the loopback interface (netdevice(7)).

    A corosync node that is alone in its ring needs the interface to send the token to its own address.
    """
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
        fcntl.ioctl(sock, _SIOCSIFFLAGS, struct.pack("16sH14x", b"lo", _IFF_UP))


def _interrupt(number: int, frame: FrameType | None) -> None:
    del number, frame
    raise KeyboardInterrupt


def _work(program: subprocess.Popen[bytes], application: Application, period_s: float, size: int) -> int:
    """Connect to corosync, then send and receive messages until corosync exits.

    Return corosync's exit status.
    """
    until_s = time.monotonic() + _START_TIMEOUT_S
    while not application.connect():
        if program.poll() is not None or time.monotonic() > until_s:
            return program.poll() or 1
        time.sleep(_RETRY_INTERVAL_S)
    descriptor = application.descriptor()
    period_ns = round(period_s * 1e9)  # float rounding would depend on the kernel's uptime
    due_ns = time.monotonic_ns() + period_ns
    while program.poll() is None:
        ready, _, _ = select.select([descriptor], [], [], max(0, due_ns - time.monotonic_ns()) / 1e9)
        if ready:
            application.dispatch()
        if time.monotonic_ns() >= due_ns:
            due_ns += period_ns
            application.send(size)
    return program.returncode


if __name__ == "__main__":
    os.environ["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin"
    sys.exit(main(sys.argv[1:]))
