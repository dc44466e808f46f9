"""Access to the bytes of an input file, whether it is on disk, in memory or compressed."""

import bz2
import gzip
import io
import lzma
import re
import tarfile
import zipfile
import zlib
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import partial
from pathlib import Path
from typing import IO, cast

from . import limits
from .limits import InputFileError, LimitError, format_size

Opener = Callable[[], AbstractContextManager[IO[bytes]]]
"""A function that opens a file for reading from its start."""

CHUNK_BYTES = 1 << 18
HEAD_BYTES = 4096
"""The number of bytes from which the format of a file is detected."""
_DAMAGE = (EOFError, zlib.error, lzma.LZMAError, tarfile.TarError, zipfile.BadZipFile, gzip.BadGzipFile)
_COMPRESSIONS: tuple[tuple[re.Pattern[bytes], Callable[[IO[bytes]], object]], ...] = (
    (re.compile(rb"\x1f\x8b"), gzip.open),
    (re.compile(rb"\xfd7zXZ\x00"), lzma.open),
    (re.compile(rb"BZh[1-9](?:1AY&SY|\x17rE8P)"), bz2.open),
)


@contextmanager
def reading(name: str) -> Iterator[None]:
    """Convert read and decompression errors to an InputFileError that names the file."""
    try:
        yield
    except (*_DAMAGE, OSError) as error:
        if isinstance(error, OSError) and error.strerror:
            raise InputFileError(f"{name}: {error.strerror.lower()}") from error
        raise InputFileError(f"{name} is truncated or corrupt ({error}); copy the file again") from error


def from_disk(path: Path) -> Opener:
    """Return an opener for a regular file."""
    return lambda: path.open("rb")


def from_bytes(data: bytes) -> Opener:
    """Return an opener for data in memory."""
    return partial(io.BytesIO, data)


def is_compressed(head: bytes) -> bool:
    """Return whether a file starts with the signature of gzip, xz or bzip2."""
    return any(signature.match(head) for signature, _ in _COMPRESSIONS)


def decompress(stream: IO[bytes], head: bytes) -> IO[bytes]:
    """Return a stream of the decompressed content of a file that starts with ``head``."""
    return cast("IO[bytes]", next(wrap for signature, wrap in _COMPRESSIONS if signature.match(head))(stream))


class _Rejoined(io.RawIOBase):
    """A stream that replays the bytes already read from another stream, followed by the remainder."""

    def __init__(self, head: bytes, rest: IO[bytes]) -> None:
        self._head, self._rest = head, rest

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: bytearray | memoryview) -> int:  # type: ignore[override]
        data = self._head[: len(buffer)] or self._rest.read(len(buffer))
        self._head = self._head[len(data) :]
        buffer[: len(data)] = data
        return len(data)


def peek(stream: IO[bytes]) -> tuple[bytes, IO[bytes]]:
    """Return the first bytes of a stream, and a new stream with the entire content, without seeking."""
    head = stream.read(HEAD_BYTES)
    return head, io.BufferedReader(_Rejoined(head, stream), HEAD_BYTES * 4)


class Store:
    """Buffers the content of streams that can be read only once. Large files are compressed."""

    def __init__(self) -> None:
        self._used = 0

    def keep(self, name: str, stream: IO[bytes]) -> tuple[Opener, int]:
        """Read a stream to its end, and return an opener for the content and the content's size."""
        chunk = stream.read(CHUNK_BYTES)
        if len(chunk) < CHUNK_BYTES:
            return from_bytes(self._reserve(name, chunk)), len(chunk)
        compressor, parts, size = zlib.compressobj(1, wbits=31), [], 0
        while chunk:
            size += len(chunk)
            check_size(name, size)
            parts.append(self._reserve(name, compressor.compress(chunk)))
            chunk = stream.read(CHUNK_BYTES)
        packed = b"".join((*parts, compressor.flush()))
        return lambda: cast("IO[bytes]", gzip.open(io.BytesIO(packed))), size

    def keep_seekable(self, name: str, stream: IO[bytes]) -> IO[bytes]:
        """Read a stream to its end, and return a copy in memory that allows random access."""
        copy = io.BytesIO()
        while chunk := stream.read(CHUNK_BYTES):
            copy.write(self._reserve(name, chunk))
        return copy

    def _reserve(self, name: str, data: bytes) -> bytes:
        self._used += len(data)
        if self._used > limits.MAX_MEMORY_BYTES:
            raise LimitError(
                f"{name}: the input needs more than {format_size(limits.MAX_MEMORY_BYTES)} of memory; "
                "extract the archive and pass the folder"
            )
        return data


def check_size(name: str, size: int) -> None:
    """Raise LimitError if a file is too large to be read."""
    if size > limits.MAX_FILE_BYTES:
        raise LimitError(
            f"{name} is too large (over {format_size(limits.MAX_FILE_BYTES)}); "
            "pass only the part that covers the incident"
        )
