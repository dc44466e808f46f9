"""Merge shard records into one result, and check that every scenario ran on some machine.

The worst case is a scenario that no machine runs, because then nothing fails. The expected runs are therefore
taken from the recorded partitions, and a run without a result is reported as missing or interrupted.
"""

import shlex
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from dataclasses import dataclass

from _mcast.errors import ExitCode
from _mcast.reporting.results import Result
from _mcast.scenario.file_names import scenario_stem
from .messages import overwritten_failures, scenarios
from .partition import Shard, ShardAssignment
from .record import Record, RunResult, Settings
from .selections import labelled, latest, results, selections


@dataclass(frozen=True, slots=True, kw_only=True)
class MergedResults:
    """The merged results of all shards.

    ``made`` holds the runs that were executed, and ``lost`` holds the runs that were not. ``problems``
    explains why runs were not executed, and suggests fixes.
    """

    made: tuple[RunResult, ...]
    lost: tuple[RunResult, ...]
    problems: tuple[str, ...]
    warnings: tuple[str, ...] = ()
    """Warnings about earlier failures that have been superseded. They do not affect the exit code."""

    @property
    def ran(self) -> tuple[RunResult, ...]:
        """All selected runs, sorted by name."""
        return tuple(sorted((*self.made, *self.lost), key=_order))

    @property
    def exit_codes(self) -> tuple[ExitCode, ...]:
        """The exit codes of the merged runs. The most severe code is the overall result.

        A skipped run does not contribute a passing exit code.
        """
        wrong = (ExitCode.BAD_INPUT,) if self.problems else ()
        runs = (run for run in self.ran if run.state != "skipped" or run.exit_code is not ExitCode.PASSED)
        return (*wrong, *(run.exit_code for run in runs))


def merge(records: Iterable[Record]) -> MergedResults:
    """Merge shard records into one result.

    The records may come from jobs that selected different scenarios.
    """
    made: list[RunResult] = []
    lost: list[RunResult] = []
    problems: list[str] = []
    warnings: list[str] = []
    groups = selections(records)
    for selection in groups:
        last = latest(selection)
        counted, replaced = results(selection, last)
        made += counted
        warnings += _warnings(last, replaced)
        missing = _lost(last)
        present = {record.shard for record in last}
        settings = {name: values for record in last for name, values in record.settings.items()}
        lost += (_never_ran(name, shard, present, settings.get(name, ())) for name, shard in missing.items())
        found = list(_problems(last, missing))
        if set(missing.values()) - {None, *present}:
            found += _duplicate_shards(selection)
        prefix = _distinction(settings, groups) if found else ""
        problems += (prefix + problem for problem in found)
    runs = labelled([*made, *lost])
    return MergedResults(
        made=tuple(sorted(runs[: len(made)], key=_order)),
        lost=tuple(runs[len(made) :]),
        problems=tuple(problems),
        warnings=tuple(warnings),
    )


def _order(run: RunResult) -> tuple[str, str]:
    return run.name, run.label


def _warnings(last: Sequence[Record], replaced: Sequence[RunResult]) -> Iterator[str]:
    if names := sorted({run.name for run in replaced}):
        yield f"{scenarios(names)} did not pass in an earlier attempt; only the last attempt counts"
    for record in last:
        if record.overwritten:
            yield overwritten_failures(record.file.parent, record.overwritten)


def _distinction(settings: Mapping[str, Settings], groups: Sequence[Sequence[Record]]) -> str:
    """Return a message prefix that identifies a job's settings, such as "with seed=2: ".

    The prefix is needed only if other CI jobs ran the same scenarios with different settings.
    """
    for record in (record for group in groups for record in group):
        for name, others in record.settings.items():
            if different := [setting for setting in settings.get(name, ()) if setting not in others]:
                return f"with {' '.join(different)}: "
    return ""


def _lost(records: Sequence[Record]) -> dict[str, Shard | None]:
    """Map each run that has no result to its assigned shard, or to None if it was not assigned to
    any shard.
    """
    present = {record.shard: record for record in records}
    known = {name for record in records for name in record.ran}
    found: dict[str, Shard | None] = {}
    for record in records:
        for number, part in enumerate(record.cut, 1):
            shard = Shard(number=number, of=record.shard.of)
            is_its_own = shard not in present or present[shard].cut == record.cut
            for name in part:
                if name not in known and (is_its_own or name not in found):
                    found[name] = shard if is_its_own else None
    return found


def _problems(records: Sequence[Record], lost: dict[str, Shard | None]) -> Iterator[str]:
    """Yield a message with a suggested fix for each inconsistency between the shard records."""
    if len({record.cut for record in records}) > 1:
        yield _partition_mismatch(records, [name for name, shard in lost.items() if shard is None])
    present = {record.shard for record in records}
    by_shard: dict[Shard, list[str]] = {}
    # Every shard runs the tests that control a lab, even if it has no scenarios.
    totals = {record.shard.of for record in records for run in record.ran.values() if run.result.is_test}
    expected = {Shard(number=number + 1, of=total) for total in totals for number in range(total)}
    for absent in sorted(expected - present - set(lost.values())):
        yield f"shard {absent} is missing, so its lab tests have no result; run that job again"
    for name, shard in lost.items():
        if shard is not None:
            by_shard.setdefault(shard, []).append(name)
    for shard, names in sorted(by_shard.items()):
        if shard in present:
            yield f"shard {shard} ended early and has no result for {scenarios(names)}; run that job again"
        else:
            yield (
                f"shard {shard} is missing, so there is no result for {scenarios(names)}; "
                "run that job again, "
                "and keep its folder even if the job fails"
            )


def _duplicate_shards(selection: Sequence[Record]) -> Iterator[str]:
    """Yield a message for each shard that ran more than once, which may explain why other shards
    are missing.
    """
    for shard, count in sorted(Counter(record.shard for record in selection).items()):
        if count > 1:
            yield f"shard {shard} ran {count} times; give each job a different shard number"


def _partition_mismatch(records: Sequence[Record], missing: Sequence[str]) -> str:
    """Return a message that the machines used different partitions, with the consequences and a fix."""
    groups: dict[ShardAssignment, list[Shard]] = {}
    for record in records:
        groups.setdefault(record.cut, []).append(record.shard)
    groups_text = " versus ".join(" and ".join(map(str, shards)) for shards in groups.values())
    times = Counter(name for record in records for name in record.ran)
    twice = sorted(name for name, count in times.items() if count > 1)
    followed = "".join(
        f"; {scenarios(names)} {result}"
        for names, result in ((missing, "did not run"), (twice, "ran more than once"))
        if names
    )
    return (
        f"the shards partitioned the scenarios differently ({groups_text}){followed}; {_remedy(list(groups))}"
    )


def _remedy(cuts: Sequence[ShardAssignment]) -> str:
    if len({len(cut) for cut in cuts}) > 1:
        return (
            "the records specify different shard totals, so remove any records left over from an earlier run"
        )
    names = [{name for part in cut for name in part} for cut in cuts]
    only_some = sorted(set.union(*names) - set.intersection(*names))
    if only_some:
        return (
            f"only some shards selected {scenarios(only_some)}, "
            "so run all shards with the same files and options, "
            "from the same project folder"
        )
    return (
        "the shards used different durations, so run them all again with the same --durations file, "
        "ideally one that is committed to the repository"
    )


def _missing_reason(shard: Shard | None, present: Set[Shard]) -> str:
    """Return the reason why a run was not executed, worded to be understood from the report alone."""
    if shard is None:
        return (
            "the scenario did not run because the shards used different partitions, "
            "and none of them included it"
        )
    state = "ended early" if shard in present else "is missing"
    return f"the scenario did not run because shard {shard} {state}; run that job again"


def _never_ran(name: str, shard: Shard | None, present: Set[Shard], settings: Settings) -> RunResult:
    """Return a placeholder result for a run that was not executed."""
    why = _missing_reason(shard, present)
    path, _, run = name.rpartition("::")
    variant, _, backend = run.removesuffix("]").rpartition("[")
    options = [f"--{setting}" for setting in settings if not setting.startswith("file=")]
    result = Result(
        name=f"{scenario_stem(path.rpartition('/')[2])}::{variant}",
        title=path,
        backend=backend,
        state="interrupted" if shard in present else "missing",
        reason=why,
        again=shlex.join(("mcast", "run", f"{path}::{variant}", "--backend", backend, *options)),
    )
    return RunResult(
        name=name, exit_code=ExitCode.INTERRUPTED, real_s=0.0, result=result, text=why, settings=settings
    )
