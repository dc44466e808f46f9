"""Synchronisation of the probes on several nodes."""

from __future__ import annotations

import threading
from collections.abc import Iterable

_MAX_WAIT_S = 90.0


class Rendezvous:
    """A barrier at which the nodes wait for each other and exchange their addresses.

    omping reports a peer as unresponsive unless the peer runs omping at the same time. Only the nodes that
    reach the barrier in time are therefore used as peers.
    """

    def __init__(self, destinations: Iterable[str]) -> None:
        self._expected = set(destinations)
        self._addresses: dict[str, str] = {}
        self._is_closed = False
        self._changed = threading.Condition()

    def meet(self, destination: str, address: str | None) -> list[str]:
        """Wait for the other nodes, and return the addresses of the nodes that reached the barrier.

        Return no addresses if this node arrives too late. A node without a cluster address is identified by
        the host name in its SSH destination.
        """
        with self._changed:
            if self._is_closed:
                return []
            self._addresses[destination] = address or destination.rpartition("@")[2]
            self.withdraw(destination)
            self._changed.wait_for(lambda: self._is_closed or not self._expected, _MAX_WAIT_S)
            self._is_closed = True
            self._changed.notify_all()
            return sorted(set(self._addresses.values()))

    def withdraw(self, destination: str) -> None:
        """Stop waiting for a node."""
        with self._changed:
            self._expected.discard(destination)
            self._changed.notify_all()
