"""Run a callback on the event loop whenever the links or addresses of a namespace change."""

from collections.abc import Callable, Iterable
from contextlib import suppress

from _mcast.net.sockets.loop import Loop
from .netlink import NetlinkSocket, NotificationsLostError


class ChangeWatcher:
    """Subscribes to rtnetlink notification ``groups`` in the current thread's namespace.

    The notifications are discarded, and may even be lost, so ``on_change`` must read the current state.
    """

    def __init__(self, loop: Loop, groups: Iterable[int], on_change: Callable[[], None]) -> None:
        self._loop = loop
        self._on_change = on_change
        self._socket = NetlinkSocket()
        self._socket.subscribe(*groups)
        loop.watch(self._socket.fileno(), self._read)

    def close(self) -> None:
        """Stop watching."""
        self._loop.unwatch_and_close(self._socket)

    def _read(self) -> None:
        with suppress(NotificationsLostError):
            self._socket.receive()
        self._on_change()
