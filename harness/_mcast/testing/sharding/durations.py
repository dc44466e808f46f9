"""The durations file, a small JSON file that is used to balance the shards of later runs.

Entries are named like pytest node IDs, relative to the working directory, so they are valid in any checkout.
The file is optional. If it is missing or damaged, durations are estimated from the plans.
"""

import json
import math
import os
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from _mcast.engine.locks import try_lock
from _mcast.engine.runner.load import expected_real_s
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.paths import relative_path
from _mcast.files import write_atomically
from _mcast.plan.types.model import Plan
from _mcast.scenario.source.decoding import decode
from multicast_harness import shipped

MAX_ENTRIES = 10_000
"""The maximum number of entries in the durations file.

Above this limit, the entries of the longest runs are kept, because they matter most for balancing the shards.
"""
_MARKER = "how many seconds runs took, for mcast run --shard"
"""A marker in every durations file, which ensures that no other file is overwritten."""
_MAX_BYTES = 16 << 20
"""The maximum size of a durations file, in bytes. It is far more than ``MAX_ENTRIES`` entries need."""
_LOCK_LIMIT_S = 5.0
_POLL_INTERVAL_S = 0.01


class _UnusableError(Exception):
    """Raised when the file cannot be used. The message gives the reason."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Durations:
    """The contents of a durations file. If no file could be used, ``problem`` gives the reason."""

    file: Path | None
    seconds: Mapping[str, float]
    problem: str = ""

    def expected_s(self, name: str, plan: Plan, backend: str) -> float:
        """Return the last recorded duration of a run, or an estimate if there is none."""
        return self.seconds.get(name, expected_real_s(plan, backend))


def name_of(plan: Plan, backend: str) -> str:
    """Return the pytest node ID of a run, relative to the working directory.

    A bundled file is named ``scenarios/...``.
    """
    path = plan.file.resolve()
    installed = shipped.folder("scenarios").resolve()
    is_shipped = path.is_relative_to(installed) and not path.is_relative_to(Path.cwd())
    shown = path.relative_to(installed.parent) if is_shipped else relative_path(path)
    return f"{shown.as_posix()}::{plan.variant}[{backend}]"


class DurationRecorder:
    """Collects the durations of a command's runs for the durations file."""

    def __init__(self, file: Path) -> None:
        self._file = file
        self._new: dict[str, float] = {}

    def add(self, name: str, outcome: Outcome) -> None:
        """Record the duration of a run, unless it was interrupted or ended with an error."""
        if outcome.status is not None:
            self._new[name] = total_duration_s(outcome)

    def close(self) -> str:
        """Write the collected run durations to the file.

        Return an error message, or an empty string on success.
        """
        return store(self._file, self._new)


def total_duration_s(outcome: Outcome) -> float:
    """Return the duration of a run, including that of its comparison run."""
    return outcome.real_s + (0.0 if outcome.other is None else outcome.other.real_s)


def read(file: Path | None) -> Durations:
    """Read a durations file. The result is empty if ``file`` is None, missing or damaged."""
    if file is None:
        return Durations(file=None, seconds={}, problem="no durations file was specified")
    try:
        return Durations(file=file, seconds=_entries(file))
    except _UnusableError as error:
        return Durations(file=file, seconds={}, problem=str(error))


def _entries(file: Path) -> dict[str, float]:
    """Return the run durations in a file by run name, or an empty dictionary if the file is missing.

    Raises _UnusableError if the file is damaged.
    """
    content = _content(file)
    if not content.strip():
        return {}
    try:
        entries = json.loads(decode(content))["seconds"].items()
        return {name: float(value) for name, value in entries if _is_duration(value)}
    except (ValueError, KeyError, TypeError, AttributeError, RecursionError, OverflowError) as error:
        raise _UnusableError(f"{file} is damaged or is not a durations file in UTF-8") from error


def _content(file: Path) -> bytes:
    """Return the contents of a durations file, or empty bytes if the file is missing.

    Raises _UnusableError if the file cannot be read.
    """
    try:
        with file.open("rb") as stream:
            content = stream.read(_MAX_BYTES + 1)
    except FileNotFoundError:
        return b""
    except OSError as error:
        raise _UnusableError(f"{file} cannot be read: {error.strerror}") from error
    if len(content) > _MAX_BYTES:
        raise _UnusableError(f"{file} is too large for a durations file (over {_MAX_BYTES >> 20} MiB)")
    return content


def store(file: Path, new: Mapping[str, float]) -> str:
    """Merge new durations into the file. Return an error message, or an empty string.

    The file is replaced atomically, and concurrent writers wait for each other.
    """
    try:
        return _enter(file, new) if new else ""
    except _UnusableError as error:
        return str(error)
    except OSError as error:
        return f"{file} cannot be written, so the durations were not saved: {error.strerror}"


def _enter(file: Path, new: Mapping[str, float]) -> str:
    place = file.resolve()  # preserve a symbolic link
    if place.exists() and not (place.is_file() or place.is_dir()):  # /dev/null discards the durations
        return ""
    with _locked(place.parent):
        _require_durations_file(file)
        existing = read(file)
        entries = dict(existing.seconds)
        entries.update({name: round(took_s, 3) for name, took_s in new.items()})
        text = _text(_longest(entries, new))
        write_atomically(place, text.encode("utf-8", errors="backslashreplace"))  # names may be any bytes
    return f"{existing.problem}; it was replaced with a new file" if existing.problem else ""


def _longest(entries: dict[str, float], new: Mapping[str, float]) -> dict[str, float]:
    """Reduce the recorded durations to at most ``MAX_ENTRIES`` entries.

    Newly measured runs are kept first, followed by the longest runs.
    """
    order = sorted(entries, key=lambda name: (name not in new, -entries[name], name))
    return {name: entries[name] for name in order[:MAX_ENTRIES]}


def _text(entries: Mapping[str, float]) -> str:
    """Serialise run durations as JSON with one run per line, sorted by name, so that the file is easy to
    diff.
    """
    data = {"what": _MARKER, "seconds": dict(sorted(entries.items()))}
    return json.dumps(data, indent=1, ensure_ascii=False) + "\n"


def _require_durations_file(file: Path) -> None:
    """Raise _UnusableError if the file is not a durations file. A damaged durations file is accepted."""
    content = decode(_content(file), "replace")
    if content.strip() and _MARKER not in content:
        raise _UnusableError(f"{file} is not a durations file in UTF-8 and was left unchanged")


def _is_duration(value: object) -> bool:
    if isinstance(value, bool) or not isinstance(value, int | float):
        return False
    return math.isfinite(value) and value >= 0


@contextmanager
def _locked(folder: Path) -> Iterator[None]:
    """Lock a folder so that no other process updates its durations file at the same time.

    If the lock cannot be acquired before the timeout, proceed without it.
    """
    folder.mkdir(parents=True, exist_ok=True)
    lock = None
    end_s = time.monotonic() + _LOCK_LIMIT_S
    with suppress(OSError):  # file systems without locks
        while (lock := try_lock(folder)) is None and time.monotonic() < end_s:
            time.sleep(_POLL_INTERVAL_S)
    try:
        yield
    finally:
        if lock is not None:
            os.close(lock)
