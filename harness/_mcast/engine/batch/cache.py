"""A cache of prediction results, which lets an interrupted batch resume.

Each result is stored in a file named after the digest of its request. The file starts with a digest that
covers the result and identifies the harness's source code, so files that are corrupt, incomplete or from
another harness version are ignored. Several commands can therefore share the directory, and a cache failure
only costs time.
"""

import hashlib
import os
import time
from contextlib import suppress
from pathlib import Path
from typing import Any
lazy import pickle

from _mcast import caches
from _mcast.files import write_atomically
from .identity import identity
from .questions import BatchResult

MAX_BYTES = 200_000_000
CACHE_AFTER_S = 3.0
"""The time, in seconds, after the start of a command during which prediction results are not cached.

Most commands finish within this time, and save the cost of the first entry, which reads the whole source.
"""
_DIGEST_SIZE = hashlib.sha256().digest_size
_MIN_FILE_BYTES = 4096
"""The minimum disk space, in bytes, that a cache file occupies, however small its contents are."""


class Cache:
    """A disk cache of prediction results, keyed by the digest of each request.

    ``has_kept`` is true if this run has written an entry. ``trouble`` holds the error if writing failed.
    """

    def __init__(self, folder: Path | None = None) -> None:
        self.folder = folder or caches.folder("predictions")
        self.is_empty = not os.access(self.folder, os.R_OK)
        self.has_kept = False
        self.trouble = ""
        self._began_s = time.monotonic()
        self._room = 0

    def find(self, question: str) -> BatchResult[Any] | None:
        """Return the result cached by this version of the harness, or None if there is none."""
        try:
            kept = (self.folder / question).read_bytes()
        except OSError:
            return None
        seal, answer = kept[:_DIGEST_SIZE], kept[_DIGEST_SIZE:]
        if seal != _digest(answer):
            return None
        # The file belongs to the user and is as trusted as Python's own bytecode cache.
        wanted, work = pickle.loads(answer)  # noqa: S301
        return BatchResult(question=question, wanted=wanted, work=work, is_earlier=True)

    def store(self, answer: BatchResult[Any]) -> None:
        """Store a prediction result in the cache for later runs."""
        if self.trouble or time.monotonic() - self._began_s < CACHE_AFTER_S:
            return
        kept = pickle.dumps((answer.wanted, answer.work))
        try:
            if self._room <= 0:
                self.folder.mkdir(mode=0o700, parents=True, exist_ok=True)
                self._room = _evict(self.folder)
            write_atomically(self.folder / answer.question, _digest(kept) + kept)
            self._room -= max(len(kept), _MIN_FILE_BYTES)
            self.has_kept = True
        except OSError as error:
            self.trouble = f"{self.folder}: {error.strerror}"


def _digest(answer: bytes) -> bytes:
    return hashlib.sha256(identity().encode() + answer).digest()


def _evict(folder: Path) -> int:
    """Evict the oldest entries until the cache is at most half full.

    Return the remaining capacity of the cache in bytes.
    """
    files: list[tuple[float, int, str]] = []
    for entry in os.scandir(folder):
        with suppress(FileNotFoundError):  # another command may have evicted it
            found = entry.stat()
            files.append((found.st_mtime, max(found.st_size, _MIN_FILE_BYTES), entry.path))
    taken = sum(size for _, size, _ in files)
    for _, size, path in sorted(files):
        if taken <= MAX_BYTES // 2:
            break
        Path(path).unlink(missing_ok=True)
        taken -= size
    return MAX_BYTES - taken
