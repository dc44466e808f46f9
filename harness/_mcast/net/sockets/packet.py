"""Packet sockets (AF_PACKET, see packet(7)) for capturing and sending frames on ports.

A BPF program can filter the captured frames. Sockets must be created inside the namespace that they capture
in.
"""

from __future__ import annotations

import socket
import struct
import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from .bpf import MAX_FRAME, Instruction, attach

ETH_P_ALL = 0x0003
SOL_PACKET = 263
PACKET_IGNORE_OUTGOING = 23
"""The socket option that stops a packet socket from capturing outgoing frames.

It is defined in linux/if_packet.h since Linux 4.20.
"""
ANCILLARY_BYTES = 128
"""The ancillary buffer size needed for a frame's timestamp and VLAN tag."""
PACKET_AUXDATA, PACKET_VNET_HDR = 8, 15
VNET_HEADER = 10
"""The size of the offload header (struct virtio_net_hdr) that PACKET_VNET_HDR puts before each frame."""
PACKET_MR_PROMISC, PACKET_MR_ALLMULTI = 1, 2
READ_AT_ONCE = 256
"""The maximum number of frames to read from one interface before other work gets a turn."""

_PACKET_ADD_MEMBERSHIP = 1
_PACKET_MREQ = struct.Struct("=iHH8s")
_PACKET_STATISTICS = 6
_AUXDATA_TAG = struct.Struct("=16xHH")
"""The layout of a frame's VLAN tag (tp_vlan_tci and tp_vlan_tpid) in the kernel's struct tpacket_auxdata."""
_SO_TIMESTAMPNS = 35
_TIMESPEC = struct.Struct("qq")
_BUFFER_BYTES = 4 << 20


def grow_buffer(sock: socket.socket, size: int = _BUFFER_BYTES) -> None:
    """Request a large receive buffer for a socket.

    The size is capped at the host's limit unless the process is privileged.
    """
    try:
        sock.setsockopt(socket.SOL_SOCKET, 33, size)  # SO_RCVBUFFORCE
    except PermissionError:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, size)


def set_receive_mode(sock: socket.socket, interface: str, mode: int) -> None:
    """Put an interface into promiscuous or all-multicast mode until the socket is closed."""
    request = _PACKET_MREQ.pack(socket.if_nametoindex(interface), mode, 0, bytes(8))
    sock.setsockopt(SOL_PACKET, _PACKET_ADD_MEMBERSHIP, request)


def newly_dropped(sock: socket.socket) -> int:
    """Return the number of frames dropped since the last call because the socket's buffer was full."""
    return int(struct.unpack("II", sock.getsockopt(SOL_PACKET, _PACKET_STATISTICS, 8))[1])


class ReceiveTimestamps:
    """Converts the kernel's receive timestamps to the monotonic clock."""

    def __init__(self) -> None:
        self._offset_ns = time.monotonic_ns() - time.time_ns()

    def at_s(self, ancillary: Iterable[tuple[int, int, bytes]]) -> float:
        """Return the receive timestamp from recvmsg's ancillary data.

        Return the current time if the data contains no timestamp.
        """
        for _level, kind, value in ancillary:
            if kind == _SO_TIMESTAMPNS:
                seconds, nanoseconds = _TIMESPEC.unpack(value[: _TIMESPEC.size])
                return float((seconds * 10**9 + nanoseconds + self._offset_ns) / 1e9)
        return time.monotonic()


@dataclass(frozen=True, slots=True, kw_only=True)
class Frame:
    """A frame captured on ``port``. ``at_s`` is the kernel's timestamp on the monotonic clock."""

    port: str
    at_s: float
    data: bytes
    vlan: int = 0
    """The VLAN ID from the tag that the kernel stripped from the captured frame.

    The value is 0 unless VLAN tag reporting has been enabled with ``Tap.report_tags``.
    """
    offload: bytes = b""
    """The kernel's offload header, if it was requested. It describes merged segments and open checksums."""
    outgoing: bool = False


def open_packet_socket(
    interface: str | None,
    program: Iterable[Instruction] | None = None,
    options: Iterable[int] = (),
    *,
    timestamps: bool = True,
) -> socket.socket:
    """Open a non-blocking packet socket on one interface, or on all interfaces if ``interface`` is None.

    ``program`` is a BPF filter, and ``options`` lists the SOL_PACKET options to enable. A socket for one
    interface is created with protocol 0, so that it receives nothing until it is set up and bound.
    """
    protocol = socket.htons(ETH_P_ALL) if interface is None else 0
    sock = socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK, protocol)
    try:
        if timestamps:
            sock.setsockopt(socket.SOL_SOCKET, _SO_TIMESTAMPNS, 1)
        for option in options:
            sock.setsockopt(SOL_PACKET, option, 1)
        if program is not None:
            attach(sock, program)
        grow_buffer(sock)
        if interface is not None:
            sock.bind((interface, ETH_P_ALL))
    except OSError:
        sock.close()
        raise
    return sock


def stripped_tag(ancillary: Iterable[tuple[int, int, bytes]]) -> bytes:
    """Return the VLAN tag that the kernel removed from a frame, or b"" if none. Requires PACKET_AUXDATA."""
    for level, kind, value in ancillary:
        if (level, kind) == (SOL_PACKET, PACKET_AUXDATA):
            control, protocol = _AUXDATA_TAG.unpack_from(value)
            return struct.pack("!HH", protocol, control) if protocol else b""
    return b""


class Tap:
    """Captures frames on one port, or on every port of the namespace in which it is created.

    ``program`` is an optional BPF filter. If ``outgoing`` is true, transmitted frames are captured too.
    """

    def __init__(
        self, port: str | None = None, program: Iterable[Instruction] | None = None, *, outgoing: bool = False
    ) -> None:
        self.socket = open_packet_socket(port, program, () if outgoing else (PACKET_IGNORE_OUTGOING,))
        self._stamps = ReceiveTimestamps()

    def report_tags(self) -> None:
        """Enable VLAN tag reporting, so that frames read from now on carry their VLAN ID in
        ``Frame.vlan``.
        """
        self.socket.setsockopt(SOL_PACKET, PACKET_AUXDATA, 1)

    def fileno(self) -> int:
        """Return the file descriptor of the packet socket, for use with a selector."""
        return self.socket.fileno()

    def frames(self) -> Iterator[Frame]:
        """Yield all frames that are waiting in the packet socket's receive queue."""
        while True:
            try:
                data, ancillary, _, address = self.socket.recvmsg(MAX_FRAME, ANCILLARY_BYTES)
            except BlockingIOError:
                return
            except OSError:  # ENETDOWN is raised once when a port goes down; the tap remains usable
                continue
            vlan = int.from_bytes(stripped_tag(ancillary)) & 0xFFF
            at_s, outgoing = self._stamps.at_s(ancillary), address[2] == socket.PACKET_OUTGOING
            yield Frame(port=address[0], at_s=at_s, data=data, vlan=vlan, outgoing=outgoing)

    def send(self, port: str, frame: bytes) -> bool:
        """Send a frame on a port. Return False if that fails, for example because the port is down."""
        try:
            self.socket.sendto(frame, (port, 0))
        except OSError:
            return False
        return True

    def drops(self) -> int:
        """Return the number of frames dropped since the last call because the buffer was full."""
        return newly_dropped(self.socket)

    def close(self) -> None:
        """Close the socket."""
        self.socket.close()
