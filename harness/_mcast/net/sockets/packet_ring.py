"""A packet socket that writes packets to a ring in shared memory (TPACKET_V3, see linux/if_packet.h).

Reading needs no system call, and the socket becomes readable only when the kernel closes a block of the ring.
A process can therefore follow a slow flow without waking up for each packet.
"""

from __future__ import annotations

import mmap
import socket
import struct
from collections.abc import Iterable, Iterator

from .bpf import Instruction, install
from .packet import ETH_P_ALL, SOL_PACKET, newly_dropped

_PACKET_RX_RING, _PACKET_VERSION, _TPACKET_V3 = 5, 10, 2
_BLOCK_BYTES, _BLOCKS = 1 << 16, 16
_BLOCK_TIMEOUT_MS = 60_000
_BLOCK = struct.Struct("=8xIII")
"""The status, the number of packets and the offset of the first packet in struct tpacket_block_desc."""
_STATUS_OFFSET = 8
_USED_BYTES = struct.Struct("=20xI")
_PACKET = struct.Struct("=IIII4xIHH24xi2xB")
"""The fields of struct tpacket3_hdr and of the following struct sockaddr_ll that ``packets`` uses."""
_STATUS_USER, _STATUS_VLAN_VALID = 0x01, 0x10


class PacketRing:
    """Captures the packets that a filter accepts, in both directions on all interfaces of a namespace."""

    def __init__(self, program: Iterable[Instruction]) -> None:
        self._socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
        try:
            install(self._socket, program)
            self._socket.setsockopt(SOL_PACKET, _PACKET_VERSION, _TPACKET_V3)
            request = struct.pack("=5I8x", _BLOCK_BYTES, _BLOCKS, _BLOCK_BYTES, _BLOCKS, _BLOCK_TIMEOUT_MS)
            self._socket.setsockopt(SOL_PACKET, _PACKET_RX_RING, request)
            self._ring = mmap.mmap(self._socket.fileno(), _BLOCK_BYTES * _BLOCKS)
        except OSError:
            self._socket.close()
            raise
        self._block = 0
        self._packets_read = 0
        self._next_offset = 0

    def fileno(self) -> int:
        """Return the file descriptor, for use with a selector."""
        return self._socket.fileno()

    def packets(self) -> Iterator[tuple[int, int, bool, bytes]]:
        """Yield each new packet as its time in nanoseconds, its interface index, its direction and its data.

        The direction is true for an outgoing packet, and the data starts with the network header. A packet
        that arrives with a VLAN tag is reported only on its VLAN interface.
        """
        ring = self._ring
        for _ in range(_BLOCKS):  # a fast sender must not keep the caller here
            start = self._block * _BLOCK_BYTES
            status, count, first_offset = _BLOCK.unpack_from(ring, start)
            while self._packets_read < count:
                at = self._next_offset if self._packets_read else start + first_offset
                step, seconds, nanoseconds, length, flags, link, network, index, kind = _PACKET.unpack_from(
                    ring, at
                )
                if not index:  # the kernel is still writing this packet, and writes the index last
                    return
                self._packets_read += 1
                self._next_offset = at + step
                is_outgoing = kind == socket.PACKET_OUTGOING
                if is_outgoing or not flags & _STATUS_VLAN_VALID:
                    data = ring[at + network : at + link + length]
                    yield seconds * 10**9 + nanoseconds, index, is_outgoing, data
            if not status & _STATUS_USER:
                return
            self._release_block(start)

    def drops(self) -> int:
        """Return the number of packets dropped since the last call because the ring was full."""
        return newly_dropped(self._socket)

    def close(self) -> None:
        """Close the socket and free the ring."""
        self._ring.close()
        self._socket.close()

    def _release_block(self, start: int) -> None:
        """Clear a block, so that its old packets cannot appear to be new, and return it to the kernel."""
        status, content = start + _STATUS_OFFSET, start + _STATUS_OFFSET + 4
        end = start + _USED_BYTES.unpack_from(self._ring, start)[0]
        self._ring[content:end] = bytes(end - content)
        self._ring[status:content] = bytes(4)
        self._block = (self._block + 1) % _BLOCKS
        self._packets_read = 0
