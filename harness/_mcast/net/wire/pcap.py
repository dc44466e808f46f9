"""Read and write capture files in the classic pcap format (draft-ietf-opsawg-pcap).

Every packet analyser supports this format. The writer produces little-endian Ethernet captures with
nanosecond timestamps. The reader accepts either byte order, and also microsecond timestamps. The caller
opens and closes the binary files. Times are in seconds from an epoch of the caller's choice.
"""

from __future__ import annotations

import shlex
import struct
from collections.abc import Iterator
from dataclasses import dataclass
from typing import BinaryIO

from .malformed import Malformed

_NANOSECONDS = 10**9
_MAGIC = {10**6: 0xA1B2C3D4, _NANOSECONDS: 0xA1B23C4D}
_PCAPNG_MAGIC = b"\x0a\x0d\x0d\x0a"
_VERSION = (2, 4)
_SNAP_LENGTH = 262144
_LINKTYPE_ETHERNET = 1
_FILE = "IHHiIII"
_RECORD = "IIII"
_WRITER = int.from_bytes(b"mcst", "little")
"""The second reserved field of a signed capture. Readers ignore it, and editors reset it."""
SIGNATURE = struct.pack("<IHHiI", _MAGIC[_NANOSECONDS], *_VERSION, 0, _WRITER)
"""The first bytes of a signed capture with nanosecond timestamps."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PcapRecord:
    """A captured frame and its timestamp."""

    time_s: float
    frame: bytes


class PcapWriter:
    """Writes frames to a binary file, in the order in which they are given."""

    def __init__(self, file: BinaryIO, *, is_signed: bool = False) -> None:
        self._file = file
        self._record = struct.Struct("<" + _RECORD)
        writer = _WRITER if is_signed else 0
        head = struct.pack(
            "<" + _FILE, _MAGIC[_NANOSECONDS], *_VERSION, 0, writer, _SNAP_LENGTH, _LINKTYPE_ETHERNET
        )
        file.write(head)

    def write(self, frame: bytes, time_s: float) -> None:
        """Append a frame, truncated to the snap length of 262144 bytes."""
        seconds, fraction = divmod(round(time_s * _NANOSECONDS), _NANOSECONDS)
        kept = frame[:_SNAP_LENGTH]
        self._file.write(self._record.pack(seconds, fraction, len(kept), len(frame)) + kept)


def read(file: BinaryIO) -> Iterator[PcapRecord]:
    """Yield the frames of a capture. Raises Malformed for another format or a truncated file."""
    order, units = _read_head(file)
    record = struct.Struct(order + _RECORD)
    while head := file.read(record.size):
        if len(head) < record.size:
            raise Malformed("the capture file is truncated in the middle of a record header")
        seconds, fraction, kept, _ = record.unpack(head)
        if kept > _SNAP_LENGTH:
            msg = f"a capture record of {kept} bytes exceeds the maximum frame size"
            raise Malformed(msg)
        frame = file.read(kept)
        if len(frame) < kept:
            raise Malformed("the capture file is truncated in the middle of a frame")
        yield PcapRecord(time_s=seconds + fraction / units, frame=frame)


def reject_pcapng(file: BinaryIO, name: str, error_type: type[Exception]) -> None:
    """Raise ``error_type`` with the commands that convert a file if it is in pcapng format.

    The function consumes the first bytes of the file.
    """
    if file.read(len(_PCAPNG_MAGIC)) != _PCAPNG_MAGIC:
        return
    # The new name must differ, and pcapng files often already have the suffix ".pcap".
    suffix = ".converted.pcap" if name.endswith(".pcap") else ".pcap"
    old, new = shlex.quote(name), shlex.quote(name.removesuffix(".pcapng").removesuffix(".pcap") + suffix)
    raise error_type(
        f"{name} is a pcapng file, but only pcap is supported; convert it with editcap -F pcap {old} {new}, "
        f"or tcpdump -r {old} -w {new}"
    )


def _read_head(file: BinaryIO) -> tuple[str, int]:
    """Read the file header, and return the byte order and the number of timestamp units per second."""
    head = file.read(struct.calcsize("<" + _FILE))
    if len(head) < struct.calcsize("<" + _FILE):
        raise Malformed("the file is too short to be a pcap capture")
    for order in "<>":
        magic, *_, linktype = struct.unpack(order + _FILE, head)
        for units, known in _MAGIC.items():
            if magic == known:
                if linktype != _LINKTYPE_ETHERNET:
                    msg = f"unsupported link type {linktype}: only Ethernet captures can be read"
                    raise Malformed(msg)
                return order, units
    raise Malformed("the file is not a pcap capture")
