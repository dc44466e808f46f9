"""Partition a selection of scenarios into shards.

The partition is deterministic: the same names and durations give the same result on any machine. Scenarios
are assigned longest first to the least loaded shard, so no two shards differ by more than the longest
scenario.
"""

import heapq
import re
from collections.abc import Mapping
from dataclasses import dataclass

MAX_SHARDS = 1000
"""The maximum number of shards.

It exceeds the number of machines that CI services allow per job (GitHub 256, GitLab 200).
"""

ShardAssignment = tuple[tuple[str, ...], ...]
"""The run names in each shard."""


@dataclass(frozen=True, slots=True, kw_only=True, order=True)
class Shard:
    """One of several shards, numbered from 1."""

    of: int
    number: int

    def __str__(self) -> str:
        return f"{self.number}/{self.of}"

    @property
    def folder(self) -> str:
        """The name of the shard's folder. Each shard has a separate folder so that artifacts never mix."""
        return f"shard-{self.number}-of-{self.of}"


def parse_shard(text: str) -> Shard:
    """Parse a shard such as ``3/10``. Raises ValueError with a message for the user."""
    found = re.fullmatch(r"([0-9]{1,9})/([0-9]{1,9})", text.strip())
    if found is not None:
        number, of = int(found[1]), int(found[2])
        if 1 <= number <= of <= MAX_SHARDS:
            return Shard(number=number, of=of)
    raise ValueError(
        f"invalid shard {text!r}: expected NUMBER/TOTAL, such as 3/10 for the third of ten shards; "
        f"NUMBER starts at 1, and TOTAL can be at most {MAX_SHARDS}"
    )


def partition_by_duration(durations_s: Mapping[str, float], of: int) -> ShardAssignment:
    """Partition the names into ``of`` parts of about equal duration. Ties are broken by name."""
    parts: list[list[str]] = [[] for _ in range(of)]
    taken = [(0, number) for number in range(of)]
    in_ms = {name: max(1, round(1000 * duration_s)) for name, duration_s in durations_s.items()}
    for name in sorted(in_ms, key=lambda name: (-in_ms[name], name)):
        load_ms, number = taken[0]
        parts[number].append(name)
        heapq.heapreplace(taken, (load_ms + in_ms[name], number))
    return tuple(map(tuple, parts))
