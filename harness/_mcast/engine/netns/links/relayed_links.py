"""Links that are split into two veth pairs, so that a relay between the pairs can delay their frames.

A relayed link behaves like a direct link. The relay interface that is connected to a device is up only while
the device at the far end of the link is administratively up, so carrier changes propagate as usual.
``Cabling`` defines the two halves and ``Relay`` forwards the frames.
"""

import os
from collections.abc import Mapping

from ..linux import messages
from ..linux.netlink import NetlinkSocket
from .cabling import InnerEnd
from .wiring import End


class RelayedLinks:
    """The network namespace of the delay relay, and the relay's interfaces in that namespace.

    The object owns the namespace descriptor until ``close`` is called.
    """

    def __init__(self, namespace: int, inner: Mapping[End, InnerEnd]) -> None:
        self.fd = namespace
        self._inner = inner
        self._socket = NetlinkSocket(namespace=namespace)

    def name(self, outer: End) -> str:
        """Return the name of the relay interface that is connected to the given host or switch port.

        Raises KeyError if the port's link does not pass through the relay.
        """
        return self._inner[outer].name

    def follow(self, outer: End, *, up: bool) -> None:
        """Propagate a port's up or down state to the carrier at the far end of its link.

        Do nothing if the link does not pass through the relay.
        """
        if (inner := self._inner.get(outer)) is not None:
            self._socket.request(
                (messages.set_link(inner.peer_index, up=up),), f"set the carrier at the far end of {outer}"
            )

    def close(self) -> None:
        """Release the namespace, which makes the kernel remove its interfaces."""
        self._socket.close()
        os.close(self.fd)
