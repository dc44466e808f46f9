"""Messages that are printed both when running a shard and when merging shard results."""

from collections.abc import Sequence
from pathlib import Path

from _mcast.text import abbreviate, count

_MAX_NAMED = 3


def scenarios(names: Sequence[str]) -> str:
    """Return the number of scenarios, with the first few names."""
    return f"{count(len(names), 'scenario')} ({abbreviate(names, _MAX_NAMED)})"


def overwritten_failures(folder: Path, names: Sequence[str]) -> str:
    """Return the warning that a command overwrote the shard record of a different command, and that the old
    record contained failures.
    """
    return (
        f"the shard record in {folder} overwrote the record of a command with different files or options, "
        f"in which {scenarios(names)} did not pass; to merge the results of several commands, "
        "give each command a separate folder"
    )
