"""Capture the traffic of one port in both directions and stream it to a pcap file."""

import time
from pathlib import Path

from _mcast.errors import reporting_write_errors
from _mcast.net.sockets.loop import Loop
from _mcast.net.sockets.packet import Tap
from _mcast.net.wire.pcap import PcapWriter


class Capture:
    """Writes every frame on a switch port to a pcap file.

    The object must be created inside the switch's network namespace.
    """

    def __init__(self, port: str, path: Path, loop: Loop) -> None:
        self._loop = loop
        self._path = path
        with reporting_write_errors(path):
            self._file = path.open("wb")
        self._writer = PcapWriter(self._file)
        self._tap = Tap(port, outgoing=True)
        self._wall_clock_s = time.time() - time.monotonic()
        loop.watch(self._tap.fileno(), self._read)

    def _read(self) -> None:
        with reporting_write_errors(self._path):
            for frame in self._tap.frames():
                self._writer.write(frame.data, frame.at_s + self._wall_clock_s)

    def flush(self) -> None:
        """Make the frames so far readable in the file. Raises HostError if writing fails."""
        self._read()
        with reporting_write_errors(self._path):
            self._file.flush()

    def close(self) -> None:
        """Write the remaining frames and close the file. Raises HostError if writing fails."""
        try:
            self._read()
        finally:
            self._loop.unwatch_and_close(self._tap)
            with reporting_write_errors(self._path):
                self._file.close()
