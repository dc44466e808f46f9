"""Read the first bytes of all pending datagrams on a socket with a single recvmmsg(2) call.

Python's socket API reads one datagram per call, and needs an extra call to detect that none are left.
"""

import ctypes
import errno
import socket

BATCH_SIZE = 256
_libc = ctypes.CDLL(None, use_errno=True)


class _Part(ctypes.Structure):
    """The C ``struct iovec``, which describes one receive buffer."""

    _fields_ = (("base", ctypes.c_void_p), ("length", ctypes.c_size_t))


class _Header(ctypes.Structure):
    """The C ``struct msghdr``, which describes the buffers for one datagram."""

    _fields_ = (
        ("name", ctypes.c_void_p),
        ("name_length", ctypes.c_uint32),
        ("parts", ctypes.c_void_p),
        ("part_count", ctypes.c_size_t),
        ("control", ctypes.c_void_p),
        ("control_length", ctypes.c_size_t),
        ("flags", ctypes.c_int),
    )


class _Message(ctypes.Structure):
    """The C ``struct mmsghdr``, which holds one datagram's message header and received length for
    recvmmsg(2).
    """

    _fields_ = (("header", _Header), ("length", ctypes.c_uint))


class BatchReader:
    """Reads the first ``size`` bytes of each datagram. One reader serves any number of sockets."""

    def __init__(self, size: int) -> None:
        self._size = size
        self._buffer = ctypes.create_string_buffer(size * BATCH_SIZE)
        self._parts = (_Part * BATCH_SIZE)()
        self._messages = (_Message * BATCH_SIZE)()
        for number, (part, message) in enumerate(zip(self._parts, self._messages, strict=True)):
            part.base, part.length = ctypes.addressof(self._buffer) + number * size, size
            message.header.parts, message.header.part_count = ctypes.addressof(part), 1
        self._bytes = memoryview(self._buffer).cast("B")
        words = memoryview(self._messages).cast("B").cast("I")
        first, apart = _Message.length.offset, ctypes.sizeof(_Message)
        self._lengths = words[first // words.itemsize :: apart // words.itemsize]

    def read(self, sock: socket.socket) -> list[bytes]:
        """Return all pending datagrams of a non-blocking socket.

        A pending socket error, caused by an ICMP message or by the interface going down, is ignored.
        """
        found: list[bytes] = []
        size, failed = self._size, False
        while True:
            count = _libc.recvmmsg(sock.fileno(), self._messages, BATCH_SIZE, 0, None)
            if count < 0:
                if failed or ctypes.get_errno() == errno.EAGAIN:
                    return found
                failed = True
                continue
            data = self._bytes[: count * size].tobytes()
            places = zip(range(0, len(data), size), self._lengths, strict=False)
            found += [data[start : start + length] for start, length in places]
            if count < BATCH_SIZE:
                return found
