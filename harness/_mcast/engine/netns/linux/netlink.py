"""A thin netlink socket wrapper that sends encoded requests and reads acknowledgements and dumps.

It handles the netlink header (netlink(7), RFC 3549), errors with extended acknowledgements, and nfnetlink
batches. Payloads are encoded and decoded elsewhere. The kernel processes a request during send(2), so the
response is already queued when send returns and only notifications (``receive``) arrive later. A socket
remains in the namespace in which it was opened.
"""

import errno
import os
import socket
import struct
from collections.abc import Iterable, Iterator, Sequence
from contextlib import nullcontext
from typing import Self

from _mcast.errors import LabError
from _mcast.net.sockets.packet import grow_buffer
from _mcast.net.sockets.rtnetlink import HEADER
from .error_hints import ANOTHER_KERNEL, NETWORKS, SystemCallError
lazy from .namespaces import inside

NETLINK_ROUTE = 0
NETLINK_NETFILTER = 12

NLM_F_REQUEST = 0x1
NLM_F_ACK = 0x4
NLM_F_DUMP_INTR = 0x10
NLM_F_DUMP = 0x300
NLM_F_REPLACE = 0x100
NLM_F_EXCL = 0x200
NLM_F_CREATE = 0x400
NLM_F_APPEND = 0x800


MAX_BATCH_MESSAGES = 64
"""The maximum number of netlink requests that are sent in one batch.

The acknowledgements of a batch, about 1 KiB each, must fit in the default receive buffer of 208 KiB.
"""
MAX_BATCH_BYTES = 64 * 1024
NOTIFICATION_BUFFER = 8 << 20

U32 = struct.Struct("=I")
_NLMSG_ERROR = 2
_NLMSG_DONE = 3
_SOL_NETLINK = 270
_NETLINK_ADD_MEMBERSHIP = 1
_NETLINK_CAP_ACK = 10
_NETLINK_EXT_ACK = 11
_NLM_F_ACK_TLVS = 0x200
_NLMSGERR_ATTR_MSG = 1
_SO_SNDBUFFORCE = 32
_SEND_OVERHEAD = 32
"""The part of the send buffer that the kernel reserves (netlink_sendmsg in net/netlink/af_netlink.c)."""
_NFNL_BATCH_BEGIN = 0x10
_NFNL_BATCH_END = 0x11
_NFNL_SUBSYS_NFTABLES = 10
_DUMP_TRIES = 16
_RECEIVE_BYTES = 1 << 18

RequestDescription = str | Sequence[str]
"""A description of a batch of netlink requests, for use in error messages.

The description is either one phrase for the whole batch, or one phrase per request.
"""


class RefusedError(SystemCallError):
    """Raised when the kernel rejects a netlink request with the error ``errno``.

    ``index`` is the position of the rejected message in its batch, or None if the kernel rejected the whole
    batch.
    """

    def __init__(self, text: str, number: int, index: int | None = None, needs: str = ANOTHER_KERNEL) -> None:
        self.errno = number
        self.index = index
        super().__init__(text, number, needs)


class NotificationsLostError(LabError):
    """The receive buffer overflowed and notifications were lost. A new dump is needed to resynchronise."""


def encode_request(kind: int, flags: int, body: bytes) -> bytes:
    """Prefix a message body with its header. NLM_F_REQUEST is always set."""
    return HEADER.pack(HEADER.size + len(body), kind, NLM_F_REQUEST | flags, 0, 0) + body


def attributes(data: bytes, start: int, end: int) -> Iterator[tuple[int, int, int]]:
    """Yield the netlink attributes in ``data[start:end]``.

    Each item contains the attribute type without its flag bits, and the start and end offsets of the payload.
    """
    while start + 4 <= end:
        length, kind = struct.unpack_from("=HH", data, start)
        if length < 4:
            return
        yield kind & 0x3FFF, start + 4, min(start + length, end)
        start += (length + 3) & ~3


def split(data: bytes) -> Iterator[tuple[int, int, int, bytes]]:
    """Split a received datagram into netlink messages.

    Each item contains the message's type, flags and sequence number, and the complete message including its
    header.
    """
    start = 0
    while start + HEADER.size <= len(data):
        length, kind, flags, sequence, _ = HEADER.unpack_from(data, start)
        if length < HEADER.size:
            return
        yield kind, flags, sequence, data[start : start + length]
        start += (length + 3) & ~3


class NetlinkSocket:
    """A socket of one netlink family, opened in ``namespace`` or else in the calling thread's namespace.

    Without a ``port`` ID, the kernel chooses a random one if the process already has such a socket.
    """

    def __init__(self, family: int = NETLINK_ROUTE, *, namespace: int | None = None, port: int = 0) -> None:
        with nullcontext() if namespace is None else inside(namespace):
            self._socket = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_CLOEXEC, family)
        self._socket.setsockopt(_SOL_NETLINK, _NETLINK_CAP_ACK, 1)
        self._socket.setsockopt(_SOL_NETLINK, _NETLINK_EXT_ACK, 1)
        if port:
            self._socket.bind((port, 0))
        self._sequence = 0

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def fileno(self) -> int:
        """Return the file descriptor, for use with a selector."""
        return self._socket.fileno()

    def close(self) -> None:
        """Close the socket. Safe to call more than once."""
        self._socket.close()

    def request(self, messages: Sequence[bytes | bytearray], what: RequestDescription = "") -> None:
        """Send messages that have NLM_F_REQUEST and NLM_F_ACK set, and read their acknowledgements.

        Messages are sent in batches of at most MAX_BATCH_MESSAGES. Raises RefusedError for the first message
        that the kernel rejects, using ``what`` to describe it. Earlier messages have already taken effect.
        """
        start = 0
        while start < len(messages):
            stop, size = start, 0
            while stop < len(messages) and stop - start < MAX_BATCH_MESSAGES and size < MAX_BATCH_BYTES:
                size += len(messages[stop])
                stop += 1
            first = self._send(messages[start:stop])
            self._collect(first, stop - start, start, len(messages), what)
            start = stop

    def transaction(
        self,
        messages: Sequence[bytes | bytearray],
        what: RequestDescription = "",
        *,
        needs: str = ANOTHER_KERNEL,
    ) -> None:
        """Send nftables messages as one atomic nfnetlink batch.

        The messages do not need NLM_F_ACK, because errors are always reported. Raises RefusedError for the
        first rejected message. ``needs`` names the required kernel feature, and appears in the error as the
        suggested fix.
        """
        begin, end = _batch_frame(_NFNL_BATCH_BEGIN), _batch_frame(_NFNL_BATCH_END)
        first = self._send((begin, *messages, end))
        # Drain all responses, or the next transaction would mistake the leftovers for its own.
        refused = [answer for answer in self._answers() if answer[1]]
        if refused:
            sequence, number, text = refused[0]
            index = sequence - first - 1
            known = 0 <= index < len(messages)
            raise _refusal(number, text, index if known else None, len(messages), what, needs)

    def portions(self, messages: Sequence[bytes]) -> list[Sequence[bytes]]:
        """Split netlink messages into as few transactions as possible, each of which fits the send buffer.

        The order of the messages is preserved.
        """
        frames = 2 * len(_batch_frame(_NFNL_BATCH_BEGIN))
        room = self._room_for(frames + sum(map(len, messages)))
        found: list[Sequence[bytes]] = []
        first, size = 0, frames
        for index, message in enumerate(messages):
            if size + len(message) > room and index > first:
                found.append(messages[first:index])
                first, size = index, frames
            size += len(message)
        return [*found, messages[first:]] if messages else []

    def ask(self, message: bytes) -> bytes:
        """Send a request and return its single response message. Raises RefusedError."""
        first = self._send((message,))
        answer: bytes | None = None
        for kind, _, sequence, reply in self._queued():
            if sequence != first:
                continue
            if kind != _NLMSG_ERROR:
                answer = reply
            else:
                number, text = _error_of(reply)
                if number:
                    raise _refusal(number, text, 0, 1, "")
        if answer is None:
            raise LabError("netlink: no response from the kernel")
        return answer

    def dump(self, message: bytes) -> Iterator[bytes]:
        """Yield each message of a consistent dump, including its header.

        ``message`` must have NLM_F_REQUEST | NLM_F_DUMP set. A dump that is interrupted by a change is
        retried a limited number of times. Raises RefusedError or LabError.
        """
        for _ in range(_DUMP_TRIES):
            found = self._dump_once(message)
            if found is not None:
                yield from found
                return
        raise LabError(
            f"netlink: the dump was interrupted by concurrent changes {_DUMP_TRIES} times in a row"
        )

    def subscribe(self, *groups: int) -> None:
        """Subscribe to netlink notification groups (RTNLGRP_*).

        Use a dedicated socket for notifications.
        """
        grow_buffer(self._socket, NOTIFICATION_BUFFER)
        if self._socket.getsockname()[0] == 0:
            # The kernel skips a socket that has no port ID, because it mistakes it for the sender.
            self._socket.bind((0, 0))
        for group in groups:
            self._socket.setsockopt(_SOL_NETLINK, _NETLINK_ADD_MEMBERSHIP, group)

    def receive(self) -> tuple[bytes, ...]:
        """Return all pending netlink notifications, including their headers.

        Raises NotificationsLostError if the kernel dropped any notifications. The queued notifications are
        then discarded too, because a new dump supersedes them.
        """
        try:
            return tuple(message for _, _, _, message in self._queued())
        except OSError as error:
            if error.errno != errno.ENOBUFS:
                raise
            self._discard_queued()
            raise NotificationsLostError("netlink: notifications were lost; dump the state again") from error

    def _discard_queued(self) -> None:
        """Empty the socket's receive queue after an overflow.

        The kernel keeps dropping notifications until the queue is empty.
        """
        while True:
            try:
                self._socket.recv(1, socket.MSG_DONTWAIT)
            except BlockingIOError:
                return
            except OSError as error:
                if error.errno != errno.ENOBUFS:
                    raise

    def _room_for(self, size: int) -> int:
        """Return the maximum number of bytes that the netlink socket can send at once.

        If the send buffer is smaller than ``size``, first try to enlarge the buffer.
        """
        room = self._socket.getsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF) - _SEND_OVERHEAD
        if room >= size:
            return room
        try:
            self._socket.setsockopt(socket.SOL_SOCKET, _SO_SNDBUFFORCE, size)
        except PermissionError:
            # Without CAP_NET_ADMIN in the initial user namespace, wmem_max is the limit.
            self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, size)
        return self._socket.getsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF) - _SEND_OVERHEAD

    def _send(self, messages: Iterable[bytes | bytearray]) -> int:
        first = self._sequence + 1
        data = bytearray().join(messages)
        start, sequence = 0, first
        while start < len(data):
            U32.pack_into(data, start + 8, sequence)
            start += (U32.unpack_from(data, start)[0] + 3) & ~3
            sequence += 1
        self._sequence = sequence - 1
        self._socket.send(data)
        return first

    def _queued(self) -> Iterator[tuple[int, int, int, bytes]]:
        while True:
            try:
                data = self._socket.recv(_RECEIVE_BYTES, socket.MSG_DONTWAIT)
            except BlockingIOError:
                return
            yield from split(data)

    def _answers(self) -> Iterator[tuple[int, int, str]]:
        for kind, _, sequence, message in self._queued():
            if kind == _NLMSG_ERROR:
                number, text = _error_of(message)
                yield sequence, number, text

    def _collect(
        self, first: int, count: int, offset: int, total: int, description: RequestDescription
    ) -> None:
        refused: RefusedError | None = None
        answered = 0
        for sequence, number, text in self._answers():
            if not first <= sequence < first + count:
                continue
            answered += 1
            if number and refused is None:
                refused = _refusal(number, text, offset + sequence - first, total, description, NETWORKS)
        if refused is not None:
            raise refused
        if answered != count:
            raise LabError(f"netlink: only {answered} of {count} messages were acknowledged")

    def _dump_once(self, message: bytes) -> list[bytes] | None:
        sequence = self._send((message,))
        found: list[bytes] = []
        interrupted = False
        while True:
            for kind, flags, answer_to, reply in split(self._socket.recv(_RECEIVE_BYTES)):
                if answer_to != sequence:
                    continue
                interrupted |= bool(flags & NLM_F_DUMP_INTR)
                if kind == _NLMSG_ERROR or (kind == _NLMSG_DONE and _done_error(reply)):
                    number = _done_error(reply)
                    raise _refusal(number, "", 0, 1, "dump")
                if kind == _NLMSG_DONE:
                    return None if interrupted else found
                found.append(reply)


def _batch_frame(kind: int) -> bytes:
    return encode_request(kind, 0, struct.pack(">BBH", 0, 0, _NFNL_SUBSYS_NFTABLES))


def _done_error(message: bytes) -> int:
    return -int(struct.unpack_from("=i", message, HEADER.size)[0]) if len(message) >= HEADER.size + 4 else 0


def _error_of(message: bytes) -> tuple[int, str]:
    """Return the errno (0 for success) and the extended error text of an NLMSG_ERROR."""
    flags = HEADER.unpack_from(message)[2]
    number = _done_error(message)
    if not number or not flags & _NLM_F_ACK_TLVS:
        return number, ""
    # With NETLINK_CAP_ACK, only the request's header is echoed before the attributes.
    for kind, start, end in attributes(message, HEADER.size + 4 + HEADER.size, len(message)):
        if kind == _NLMSGERR_ATTR_MSG:
            return number, message[start:end].rstrip(b"\0").decode("utf-8", "replace")
    return number, ""


def _refusal(
    number: int,
    text: str,
    index: int | None,
    total: int,
    description: RequestDescription,
    needs: str = ANOTHER_KERNEL,
) -> RefusedError:
    which = "the netlink request" if index is None else f"netlink message {index + 1} of {total}"
    phrase = description if isinstance(description, str) or index is None else description[index]
    subject = f"{which} ({phrase})" if phrase else which
    reason = os.strerror(number) + (f": {text}" if text else "")
    return RefusedError(f"the kernel rejected {subject}: {reason}", number, index, needs)
