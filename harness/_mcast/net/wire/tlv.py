"""Type-length-value options, which follow the first byte of omping and ssmping messages.

The type and length are 16-bit big-endian fields, and the length covers only the value (RFC 6450 section 3.1
and its earlier drafts).
"""

from __future__ import annotations

import struct
from collections.abc import Iterable, Iterator

from .malformed import Malformed

_HEAD = struct.Struct("!HH")
Option = tuple[int, bytes]
"""A TLV option, as a (type, value) pair."""


def pack(options: Iterable[Option]) -> bytes:
    """Encode a sequence of options. Raises struct.error if a value is longer than 65535 bytes."""
    return b"".join(pack_one(kind, value) for kind, value in options)


def pack_one(kind: int, value: bytes) -> bytes:
    """Encode one option. Raises struct.error if the value is longer than 65535 bytes."""
    return _HEAD.pack(kind, len(value)) + value


def parse(data: bytes) -> Iterator[Option]:
    """Yield the options that follow the first byte. Raises Malformed on reaching a truncated option."""
    at, end = 1, len(data)
    while at < end:
        if at + _HEAD.size > end:
            msg = f"truncated option header: only {end - at} bytes remain"
            raise Malformed(msg)
        kind, length = _HEAD.unpack_from(data, at)
        at += _HEAD.size
        if at + length > end:
            msg = f"truncated option {kind}: expected {length} bytes, got {end - at}"
            raise Malformed(msg)
        yield kind, data[at : at + length]
        at += length
