"""Decide which shard records belong together, and which results are replaced when a CI job is rerun.

A selection is the set of scenarios, with their settings, that a job was asked to run. A later result replaces
an earlier result only if both come from the same run. Runs that differ in seed, speed, kernel or scenario
file version count as different runs.
"""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from _mcast.algorithms import group_by
from _mcast.errors import ExitCode
from .partition import Shard
from .record import Record, RunResult, Settings

_Selected = frozenset[tuple[str, Settings]]


def selections(records: Iterable[Record]) -> list[list[Record]]:
    """Group shard records by the set of scenarios and settings that their jobs selected.

    Incomplete groups that overlap are combined, because their jobs were probably meant to select the same
    scenarios. The merge then reports how the selections differ.
    """
    groups = group_by(records, _selected)
    complete = []
    incomplete: list[tuple[dict[str, Settings], list[Record]]] = []
    for selected, group in groups.items():
        if _is_complete(latest(group)):
            complete.append(group)
            continue
        settings, joined, apart = dict(selected), group, []
        for other_settings, other in incomplete:
            if _overlap(settings, other_settings):
                settings, joined = settings | other_settings, [*other, *joined]
            else:
                apart.append((other_settings, other))
        incomplete = [*apart, (settings, joined)]
    return [*complete, *(group for _, group in incomplete)]


def _selected(record: Record) -> _Selected:
    return frozenset((name, record.settings.get(name, ())) for part in record.cut for name in part)


def _is_complete(records: Sequence[Record]) -> bool:
    numbers = {record.shard.number for record in records}
    return all(number in numbers or not part for number, part in enumerate(records[0].cut, 1))


def _overlap(first: Mapping[str, Settings], second: Mapping[str, Settings]) -> bool:
    shared = first.keys() & second.keys()
    return bool(shared) and all(first[name] == second[name] for name in shared)


def latest(records: Iterable[Record]) -> list[Record]:
    """Return the shard record from the last attempt of each CI job, ordered by shard."""
    found: dict[tuple[Shard, _Selected], Record] = {}
    for record in sorted(records, key=lambda record: record.began):
        found[record.shard, _selected(record)] = record
    return sorted(found.values(), key=lambda record: record.shard)


def results(selection: Sequence[Record], last: Sequence[Record]) -> tuple[list[RunResult], list[RunResult]]:
    """Return the effective run results, and the earlier failures that a successful rerun has replaced.

    A rerun is successful if its exit code is 0. ``last`` holds the last attempt of each job in the selection.
    A skipped run replaces only another skipped run.
    """
    counted: dict[str, list[RunResult]] = {}
    for record in last:
        for run in record.ran.values():
            counted.setdefault(run.name, []).append(run)
    replaced = []
    last_ids = set(map(id, last))
    for record in sorted(selection, key=lambda record: record.began, reverse=True):
        if id(record) in last_ids:
            continue
        for run in record.ran.values():
            later = counted.get(run.name, [])
            repetition = next((other for other in later if _repeats(other, run)), None)
            if repetition is None:
                if later or run.exit_code is not ExitCode.PASSED:
                    counted[run.name] = [*later, run]
            elif run.exit_code is not ExitCode.PASSED and repetition.exit_code is ExitCode.PASSED:
                replaced.append(run)
    return [run for runs in counted.values() for run in runs], replaced


def _repeats(later: RunResult, earlier: RunResult) -> bool:
    if later.result.state == "skipped" and earlier.result.state != "skipped":
        return False
    return later.settings == earlier.settings


def labelled(runs: Sequence[RunResult]) -> list[RunResult]:
    """Label runs that have the same name with the settings that distinguish them, keeping their order.

    JUnit viewers identify a test case by its name, and may hide test cases with duplicate names.
    """
    by_name = group_by(runs, lambda run: run.name)
    common = {name: set.intersection(*(set(run.settings) for run in same)) for name, same in by_name.items()}
    used: Counter[tuple[str, str]] = Counter()
    found = []
    for run in runs:
        label = " ".join(setting for setting in run.settings if setting not in common[run.name])
        used[run.name, label] += 1
        if (number := used[run.name, label]) > 1:
            label = f"{label} #{number}".lstrip()
        found.append(replace(run, label=label))
    return found
