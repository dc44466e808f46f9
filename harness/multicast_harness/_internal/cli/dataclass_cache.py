"""Cache the bytecode of the methods that ``dataclasses`` generates.

``@dataclass`` writes each method as source text and compiles it on every start, which takes about a quarter
of the time of a short command. This module stores the compiled code in ``__pycache__``, like a ``.pyc`` file.
The cache key is the complete source text, so a cache entry can never be out of date.

The cache works by shadowing ``exec`` in the ``dataclasses`` module, so only the ``mcast`` entry point enables
it. If a Python version stops calling ``exec`` there, the cache stays empty and nothing else changes.
"""

from __future__ import annotations

import dataclasses
import marshal
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from importlib.util import MAGIC_NUMBER, cache_from_source
from pathlib import Path
from typing import Any
from zlib import crc32

_MAX_ENTRIES = 20_000
"""The maximum number of entries in the cache of compiled dataclass methods.

The limit is several times the number of generated methods. A larger cache would consist mostly of obsolete
entries.
"""


@contextmanager
def cached_dataclasses(path: Path | None = None) -> Iterator[None]:
    """Cache the bytecode of the dataclasses that are defined within the ``with`` block.

    ``path`` is the cache file. Newly compiled methods are saved to this file.
    """
    path = path or Path(cache_from_source(__file__)).with_suffix(".marshal")
    compiled = _read(path)
    count = len(compiled)

    def execute(source: str, global_names: dict[str, Any], local_names: dict[str, Any]) -> None:
        if source not in compiled:
            compiled[source] = marshal.dumps(compile(source, "<string>", "exec", dont_inherit=True))
        exec(marshal.loads(compiled[source]), global_names, local_names)  # noqa: S102, S302

    vars(dataclasses)["exec"] = execute
    try:
        yield
    finally:
        del vars(dataclasses)["exec"]
        if len(compiled) > count and not sys.dont_write_bytecode:
            _write(path, compiled if len(compiled) <= _MAX_ENTRIES else {})


def _header(body: bytes) -> bytes:
    return MAGIC_NUMBER + crc32(body).to_bytes(4)


def _read(path: Path) -> dict[str, bytes]:
    """Return the entries of a bytecode cache file.

    Return an empty dictionary if the file is missing, is damaged or was written by another Python version.
    """
    try:
        data = path.read_bytes()
    except OSError:
        return {}
    header, body = data[:8], data[8:]
    return marshal.loads(body) if header == _header(body) else {}  # noqa: S302


def _write(path: Path, compiled: dict[str, bytes]) -> None:
    """Replace the cache file atomically. An installation that is not writable runs without a cache."""
    body = marshal.dumps(compiled)
    temporary = path.with_suffix(f".{os.getpid()}")
    try:
        temporary.write_bytes(_header(body) + body)
        temporary.replace(path)
    except OSError:
        with suppress(OSError):
            temporary.unlink()
