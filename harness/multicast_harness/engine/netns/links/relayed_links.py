"""Links that are split into two veth pairs ("cut links"), so that a relay can delay their frames.

A cut link behaves like a direct link. The inner end that faces a device is up only while the device at the
far end is administratively up, so carrier changes propagate as usual. ``Cabling`` defines the halves and
``Relay`` forwards the frames.
"""

from __future__ import annotations

import os
from collections.abc import Mapping

from multicast_harness.engine.netns.links.cabling import InnerEnd
from multicast_harness.engine.netns.links.wiring import End
from multicast_harness.engine.netns.linux import messages
from multicast_harness.engine.netns.linux.namespaces import inside
from multicast_harness.engine.netns.linux.netlink import NetlinkSocket


class RelayedLinks:
    """The relay namespace and the inner link ends in it. Owns the namespace descriptor until ``close``."""

    def __init__(self, namespace: int, inner: Mapping[End, InnerEnd]) -> None:
        self.fd = namespace
        self._inner = inner
        with inside(namespace):
            self._socket = NetlinkSocket()

    def name(self, outer: End) -> str:
        """Return the name of the inner end that faces an outer end. Raises KeyError for an uncut link."""
        return self._inner[outer].name

    def follow(self, outer: End, *, up: bool) -> None:
        """Set the carrier of the far end. Does nothing for an uncut link."""
        if (inner := self._inner.get(outer)) is not None:
            self._socket.request(
                (messages.set_link(inner.peer_index, up=up),), f"set the carrier at the far end of {outer}"
            )

    def close(self) -> None:
        """Release the namespace, which makes the kernel remove its interfaces."""
        self._socket.close()
        os.close(self.fd)
