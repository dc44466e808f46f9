"""A receive-only sniffer for IGMP, MLD, PIM and multicast data on one interface (packet(7)).

One socket captures complete control messages and a second captures only the headers of data, so a data flood
cannot push a query out of the buffer. PACKET_MR_ALLMULTI makes the interface accept all groups while the
sockets are open. The kernel reference-counts this mode and restores it when the last user is gone, even if
the process is killed. No group is joined, so no report is sent and switches are unaffected.

Requires CAP_NET_RAW. Kernel errors are raised as OSError.
"""

from __future__ import annotations

import socket
import struct
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from ..wire import ethernet
from .bpf import CONTROL_AND_TAGGED, DATA_TO_GROUPS, MAX_FRAME, Instruction
from .packet import (
    PACKET_AUXDATA,
    PACKET_MR_ALLMULTI,
    SOL_PACKET,
    ReceiveTimestamps,
    newly_dropped,
    open_packet_socket,
    set_receive_mode,
)

_AUX = struct.Struct("=IIIHHHH")
_TAG_IS_VALID, _TAG_TYPE_IS_VALID = 1 << 4, 1 << 6  # linux/if_packet.h: TP_STATUS_VLAN_VALID, _TPID_VALID
_ANCILLARY_BYTES = 256
_READ_BATCH = 256
"""The maximum number of frames read from a socket per wakeup.

The limit ensures that timers and the other capture socket are also served.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class CapturedFrame:
    """A frame including its VLAN tag.

    ``at_s`` is the kernel's timestamp on the monotonic clock. ``here`` is true for outgoing frames.
    """

    at_s: float
    frame: bytes
    here: bool


class Sniffer:
    """Captures frames on one interface of the current network namespace until the sniffer is closed.

    If ``all_groups`` is false, the interface is not put into all-multicast mode. Use that setting for a
    bridge. A bridge has no multicast address filter, and all-multicast mode would make the bridge deliver
    traffic to the local host that it otherwise only forwards.
    """

    def __init__(self, interface: str, *, all_groups: bool = True) -> None:
        self._stamps = ReceiveTimestamps()
        self.messages = _open(interface, CONTROL_AND_TAGGED, all_groups)
        try:
            self.data = _open(interface, DATA_TO_GROUPS, all_groups)
        except OSError:
            self.messages.close()
            raise
        self.lost_messages = 0
        self.lost_data = 0

    def read_frames(self, sock: socket.socket) -> Iterator[CapturedFrame]:
        """Yield the frames queued on the control or data capture socket, up to one batch.

        Raises OSError if the interface has been removed. An interface that only went down may come up again.
        """
        for _ in range(_READ_BATCH):
            try:
                data, ancillary, _, address = sock.recvmsg(MAX_FRAME, _ANCILLARY_BYTES)
            except BlockingIOError:
                return
            yield CapturedFrame(
                at_s=self._stamps.at_s(ancillary),
                frame=_with_tag(data, ancillary),
                here=address[2] == socket.PACKET_OUTGOING,
            )

    def count_lost(self) -> None:
        """Update the loss counters with the number of frames that the kernel dropped because a buffer was
        full.
        """
        self.lost_messages += newly_dropped(self.messages)
        self.lost_data += newly_dropped(self.data)

    def close(self) -> None:
        """Close both sockets, which restores the interface's multicast filter."""
        self.messages.close()
        self.data.close()


def _open(interface: str, program: Iterable[Instruction], all_groups: bool) -> socket.socket:
    """Open a packet socket on an interface and attach a BPF filter."""
    sock = open_packet_socket(interface, program, (PACKET_AUXDATA,))
    try:
        if all_groups:
            set_receive_mode(sock, interface, PACKET_MR_ALLMULTI)
    except OSError:
        sock.close()
        raise
    return sock


def _with_tag(frame: bytes, ancillary: Iterable[tuple[int, int, bytes]]) -> bytes:
    """Reinsert the VLAN tag that the kernel stripped and reported in the ancillary data."""
    for level, kind, value in ancillary:
        if level == SOL_PACKET and kind == PACKET_AUXDATA and len(value) >= _AUX.size:
            status, _, _, _, _, control, ethertype = _AUX.unpack_from(value)
            if status & _TAG_IS_VALID:
                known = ethertype if status & _TAG_TYPE_IS_VALID else ethernet.VLAN_ETHERTYPES[0]
                return ethernet.tagged(frame, control, known)
    return frame
