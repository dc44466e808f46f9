"""Link the run folders of a retried run, so that reports count the run only once."""

from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from _mcast.files import write_atomically
from .outcome import Outcome

ATTEMPTS = "attempts.txt"
"""The file in each attempt's folder that lists the folder names of all attempts, in order."""


def link_attempts(attempts: Iterable[Outcome | None]) -> None:
    """Record in their folders that the outcomes are successive attempts of one run."""
    folders = [attempt.folder for attempt in attempts if attempt is not None and attempt.folder is not None]
    names = "".join(f"{folder.name}\n" for folder in folders)
    with suppress(OSError):  # reports then list the attempts separately
        for folder in folders:
            write_atomically(folder / ATTEMPTS, names.encode(errors="surrogateescape"))


def is_superseded(folder: Path) -> bool:
    """Return whether a neighbouring folder contains a later result of the same run.

    The later result is either the last retry, or a new run that has replaced the first attempt's folder.
    """
    attempts = _read_attempts(folder)
    if folder not in attempts:
        return False
    first, last = attempts[0], attempts[-1]
    if first.is_dir() and _read_attempts(first) != attempts:
        return True
    return folder != last and last.is_dir()


def _read_attempts(folder: Path) -> list[Path]:
    try:
        names = (folder / ATTEMPTS).read_text("utf-8", "surrogateescape").splitlines()
    except OSError:
        return []
    return [folder.parent / name for name in names]
