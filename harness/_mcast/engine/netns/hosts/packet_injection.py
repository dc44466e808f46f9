"""Send forged frames from a host's port, bypassing its network stack.

The plan specifies the packet, which is encoded here with scaled timer values. As with any packet socket, the
host's own stack does not receive the frame. Packet loss rules on the port also apply to forged frames.
"""

import socket
from contextlib import suppress

from _mcast.engine.common.forged_frames import frame_of
from _mcast.plan.types.model import Forgery
from .kernel_report_filter import OWN_MARK


class Forger:
    """Sends forged frames from one host. Must be created inside the host's namespace."""

    def __init__(self, interface: str, speed: float) -> None:
        self._interface = interface
        self._speed = speed
        self._socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
        self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, OWN_MARK)

    def send(self, forgery: Forgery) -> None:
        """Send one forged frame.

        If the port is down or a loss rule blocks the port, the frame is dropped without an error.
        """
        frame = frame_of(forgery, self._speed)
        with suppress(OSError):
            self._socket.sendto(frame, (self._interface, 0))

    def close(self) -> None:
        """Close the socket."""
        self._socket.close()
