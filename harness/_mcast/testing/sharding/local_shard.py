"""The shard of the selected scenarios that this machine runs.

The shard's results are recorded so that they can later be merged with the results of the other shards.
"""

import hashlib
from collections.abc import Mapping
from pathlib import Path

from _mcast.plan.types.model import Plan
from .durations import Durations
from .messages import overwritten_failures
from .partition import Shard, partition_by_duration
from .record import Recorder, Settings


class LocalShard:
    """The runs assigned to a shard, available after ``assign``. ``folder`` contains its run folders."""

    def __init__(self, shard: Shard, parent: Path, *, compare: str = "", strict: bool = False) -> None:
        self._options = (*([f"compare={compare}"] if compare else []), *(["strict"] if strict else []))
        self.shard = shard
        self.folder = parent / shard.folder
        self.own: frozenset[str] = frozenset()
        self.told = ""
        """A message for the user that states the size of this shard and the source of the run durations."""
        self.recorder = Recorder(self.folder)

    def assign(
        self, selection: Mapping[str, tuple[Plan, str]], durations: Durations, *, records: bool = True
    ) -> None:
        """Partition the selected runs into shards and start writing this shard's record.

        ``selection`` maps each run's name to its plan and backend. Raises HostError if the record cannot be
        written.
        """
        expected_s = {name: durations.expected_s(name, *run) for name, run in selection.items()}
        parts = partition_by_duration(expected_s, self.shard.of)
        self.own = frozenset(parts[self.shard.number - 1])
        self.told = self._summary(expected_s, durations)
        if records:
            self.recorder.begin(self.shard, parts, self._settings(selection))
        if overwritten := self.recorder.overwritten:
            self.told += f"\nwarning: {overwritten_failures(self.folder, overwritten)}"

    def _settings(self, selection: Mapping[str, tuple[Plan, str]]) -> dict[str, Settings]:
        digests = {file: _digest(file) for file in {plan.file for plan, _ in selection.values()}}
        return {
            name: (f"seed={plan.seed}", f"speed={plan.speed:.15g}", *self._options, digests[plan.file])
            for name, (plan, _) in selection.items()
        }

    def _summary(self, expected_s: Mapping[str, float], durations: Durations) -> str:
        count = len(expected_s)
        if not self.own:
            return (
                f"shard {self.shard} is empty, "
                f"because all selected scenarios ({count}) are assigned to other shards"
            )
        return (
            f"shard {self.shard} runs {len(self.own)} of {count} scenarios; "
            f"{_durations_source(expected_s, durations)}"
        )


def _digest(file: Path) -> str:
    """Return a hash of a scenario file's contents that does not depend on its line endings."""
    try:
        content = file.read_bytes() if file.is_file() else b""
    except OSError:
        content = b""
    return "file=" + hashlib.sha256(content.replace(b"\r\n", b"\n")).hexdigest()[:12]


def _durations_source(expected_s: Mapping[str, float], durations: Durations) -> str:
    """Describe the source of the durations, which must be the same for all shards."""
    if durations.problem:
        return f"durations are estimated because {durations.problem}"
    known = len(durations.seconds.keys() & expected_s.keys())
    if not known:
        return f"durations are estimated because {durations.file} has no entries for these scenarios"
    rest = f" ({known} of {len(expected_s)}; the rest are estimated)" if known < len(expected_s) else ""
    return f"durations were read from {durations.file}{rest}; all shards must use the same file"
