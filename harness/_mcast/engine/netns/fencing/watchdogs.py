"""The driver of /dev/watchdog in virtual time, which gives each node a separate timer.

It behaves like the kernel's softdog driver (Documentation/watchdog/watchdog-api.rst).
"""

import errno
import struct
from collections.abc import Callable
from dataclasses import dataclass
from enum import IntEnum
from functools import partial
from itertools import count

from _mcast.net.sockets.loop import Alarm, Loop

DEFAULT_TIMEOUT_S = 60
MAX_TIMEOUT_S = 65535
_MAGIC_CLOSE = b"V"
_INTEGER = struct.Struct("=i")
_INFO = struct.Struct("=II32s")
_CAN_SET_TIMEOUT, _HAS_MAGIC_CLOSE, _HAS_KEEPALIVE = 0x80, 0x100, 0x8000
_DISABLE, _ENABLE = 1, 2


class Command(IntEnum):
    """The ioctl commands of linux/watchdog.h."""

    GET_SUPPORT = 0x80285700
    GET_STATUS = 0x80045701
    GET_BOOT_STATUS = 0x80045702
    SET_OPTIONS = 0x80045704
    KEEPALIVE = 0x80045705
    SET_TIMEOUT = 0xC0045706
    GET_TIMEOUT = 0x80045707
    GET_TIME_LEFT = 0x8004570A


_ARGUMENT_SIZES: dict[int, tuple[int, int]] = {
    Command.GET_SUPPORT: (0, _INFO.size),
    Command.GET_STATUS: (0, _INTEGER.size),
    Command.GET_BOOT_STATUS: (0, _INTEGER.size),
    Command.SET_OPTIONS: (_INTEGER.size, 0),
    Command.KEEPALIVE: (0, 0),
    Command.SET_TIMEOUT: (_INTEGER.size, _INTEGER.size),
    Command.GET_TIMEOUT: (0, _INTEGER.size),
    Command.GET_TIME_LEFT: (0, _INTEGER.size),
}


@dataclass(slots=True, kw_only=True)
class _Watchdog:
    alarm: Alarm
    timeout_s: int = DEFAULT_TIMEOUT_S
    expires_s: float | None = None
    """The time at which the node is reset, or None if the watchdog is disabled."""
    is_open: bool = False
    may_close: bool = False


class Watchdogs:
    """The watchdogs of all nodes.

    ``node_of`` returns the node on which a process runs, or None. ``on_expiry`` receives the name of a node.
    """

    def __init__(
        self, loop: Loop, node_of: Callable[[int], str | None], on_expiry: Callable[[str], None]
    ) -> None:
        self._loop = loop
        self._node_of = node_of
        self._on_expiry = on_expiry
        self._nodes: dict[str, _Watchdog] = {}
        self._handles: dict[int, _Watchdog] = {}
        self._numbers = count()

    def power_off(self, node: str) -> None:
        """Discard the state of a node's watchdog."""
        self._nodes.pop(node, None)

    def open(self, process: int) -> int:
        """Start the watchdog of the process's node, and return a handle."""
        node = self._node_of(process)
        if node is None:
            raise OSError(errno.ENODEV, "the process does not run on a node")
        if node not in self._nodes:
            self._nodes[node] = _Watchdog(alarm=Alarm(self._loop, partial(self._check, node)))
        watchdog = self._nodes[node]
        if watchdog.is_open:
            raise OSError(errno.EBUSY, "the watchdog is in use")
        watchdog.is_open, watchdog.may_close = True, False
        self._start(watchdog)
        handle = next(self._numbers)
        self._handles[handle] = watchdog
        return handle

    def write(self, handle: int, data: bytes) -> None:
        """Feed a watchdog. The magic character allows the next close to disable it."""
        watchdog = self._handles[handle]
        watchdog.may_close = _MAGIC_CLOSE in data
        self._feed(watchdog)

    def argument_sizes(self, command: int) -> tuple[int, int]:
        """Return the numbers of bytes that an ioctl command reads from its argument and writes to it."""
        if command not in _ARGUMENT_SIZES:
            raise OSError(errno.ENOTTY, "unknown command")
        return _ARGUMENT_SIZES[command]

    def control(self, handle: int, command: int, data: bytes) -> bytes:
        """Execute an ioctl command, and return its result."""
        watchdog = self._handles[handle]
        match command:
            case Command.GET_SUPPORT:
                return _INFO.pack(_CAN_SET_TIMEOUT | _HAS_MAGIC_CLOSE | _HAS_KEEPALIVE, 0, b"Lab Watchdog")
            case Command.SET_OPTIONS:
                self._set_options(watchdog, _INTEGER.unpack(data)[0])
                return b""
            case Command.KEEPALIVE:
                self._feed(watchdog)
                return b""
            case Command.SET_TIMEOUT:
                self._set_timeout(watchdog, _INTEGER.unpack(data)[0])
                value = watchdog.timeout_s
            case Command.GET_TIMEOUT:
                value = watchdog.timeout_s
            case Command.GET_TIME_LEFT if watchdog.expires_s is not None:
                value = int(watchdog.expires_s - self._loop.now())
            case _:
                value = 0
        return _INTEGER.pack(value)

    def release(self, handle: int) -> None:
        """Close a watchdog. It keeps running unless the last write contained the magic character."""
        watchdog = self._handles.pop(handle)
        watchdog.is_open = False
        if watchdog.may_close:
            watchdog.expires_s = None
        self._feed(watchdog)

    def _set_options(self, watchdog: _Watchdog, options: int) -> None:
        if options & _DISABLE:
            watchdog.expires_s = None
        elif options & _ENABLE and watchdog.expires_s is None:
            self._start(watchdog)

    def _set_timeout(self, watchdog: _Watchdog, timeout_s: int) -> None:
        if not 1 <= timeout_s <= MAX_TIMEOUT_S:
            raise OSError(errno.EINVAL, "the timeout is out of range")
        watchdog.timeout_s = timeout_s
        self._feed(watchdog)

    def _feed(self, watchdog: _Watchdog) -> None:
        if watchdog.expires_s is not None:
            self._start(watchdog)

    def _start(self, watchdog: _Watchdog) -> None:
        watchdog.expires_s = self._loop.now() + watchdog.timeout_s
        watchdog.alarm.set(watchdog.expires_s)

    def _check(self, node: str, due_s: float) -> None:
        watchdog = self._nodes.get(node)
        if watchdog is None or watchdog.expires_s is None:
            return
        if watchdog.expires_s <= due_s:
            self._on_expiry(node)
        else:
            watchdog.alarm.set(watchdog.expires_s)
