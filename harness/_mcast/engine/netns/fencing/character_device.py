"""A character device that this process implements, through the kernel's CUSE interface.

The messages are defined in include/uapi/linux/fuse.h.
"""

import errno
import os
import struct
from enum import IntEnum
from typing import Protocol

from _mcast.net.sockets.loop import Loop

_REQUEST = struct.Struct("=IIQQIIII")
_REPLY = struct.Struct("=IiQ")
_INIT_REPLY = struct.Struct("=8I40x")
_OPEN_REPLY = struct.Struct("=QII")
_HANDLE = struct.Struct("=Q")
_WRITE = struct.Struct("=QQIIQII")
_WRITE_REPLY = struct.Struct("=II")
_IOCTL = struct.Struct("=QIIQII")
_IOCTL_REPLY = struct.Struct("=iIII")
_BUFFER = struct.Struct("=QQ")
_VERSION = 7, 31
_UNRESTRICTED_IOCTL = 1
_IOCTL_RETRY = 4
_MAX_TRANSFER = 4096
_READ_SIZE = 1 << 14


class _Operation(IntEnum):
    OPEN = 14
    WRITE = 16
    RELEASE = 18
    INTERRUPT = 36
    IOCTL = 39
    INIT = 4096


class DeviceDriver(Protocol):
    """The operations on a device. Each operation can raise OSError, whose number the caller receives."""

    def open(self, process: int) -> int:
        """Open the device for a process, and return a handle for the other operations."""

    def write(self, handle: int, data: bytes) -> None:
        """Process written data."""

    def argument_sizes(self, command: int) -> tuple[int, int]:
        """Return the numbers of bytes that an ioctl command reads from its argument and writes to it."""

    def control(self, handle: int, command: int, data: bytes) -> bytes:
        """Execute an ioctl command, and return the bytes to write to its argument."""

    def release(self, handle: int) -> None:
        """Close the device after its last file descriptor has been closed."""


class CharacterDevice:
    """The device /dev/NAME, which exists until ``close`` is called. Raises OSError."""

    def __init__(self, name: str, driver: DeviceDriver, loop: Loop) -> None:
        self._name = name
        self._driver = driver
        self._loop = loop
        self._channel = os.open("/dev/cuse", os.O_RDWR | os.O_CLOEXEC | os.O_NONBLOCK)
        self._serve()  # the kernel creates the device when its first request is answered
        loop.watch(self._channel, self._serve)

    def close(self) -> None:
        """Remove the device."""
        self._loop.unwatch(self._channel)
        os.close(self._channel)

    def _serve(self) -> None:
        try:
            request = os.read(self._channel, _READ_SIZE)
        except BlockingIOError:  # the caller was killed
            return
        _, operation, number, _, _, _, process, _ = _REQUEST.unpack_from(request)
        if operation == _Operation.INTERRUPT:  # every request is answered at once anyway
            return
        try:
            status, reply = 0, self._execute(operation, process, request[_REQUEST.size :])
        except OSError as error:
            status, reply = -(error.errno or errno.EIO), b""
        os.write(self._channel, _REPLY.pack(_REPLY.size + len(reply), status, number) + reply)

    def _execute(self, operation: int, process: int, body: bytes) -> bytes:
        match operation:
            case _Operation.INIT:
                limits = _INIT_REPLY.pack(
                    *_VERSION, 0, _UNRESTRICTED_IOCTL, _MAX_TRANSFER, _MAX_TRANSFER, 0, 0
                )
                return limits + f"DEVNAME={self._name}\0".encode()
            case _Operation.OPEN:
                return _OPEN_REPLY.pack(self._driver.open(process), 0, 0)
            case _Operation.WRITE:
                data = body[_WRITE.size :]
                self._driver.write(_HANDLE.unpack_from(body)[0], data)
                return _WRITE_REPLY.pack(len(data), 0)
            case _Operation.IOCTL:
                return self._control(body)
            case _Operation.RELEASE:
                self._driver.release(_HANDLE.unpack_from(body)[0])
                return b""
            case _:
                raise OSError(errno.EINVAL, "unsupported operation")

    def _control(self, body: bytes) -> bytes:
        """Execute an ioctl. The kernel repeats the request once it knows the size of the argument."""
        handle, _, command, address, *given = _IOCTL.unpack_from(body)
        sizes = self._driver.argument_sizes(command)
        if tuple(given) != sizes:
            buffers = b"".join(_BUFFER.pack(address, size) for size in sizes if size)
            return _IOCTL_REPLY.pack(0, _IOCTL_RETRY, *map(bool, sizes)) + buffers
        return _IOCTL_REPLY.pack(0, 0, 0, 0) + self._driver.control(handle, command, body[_IOCTL.size :])
