"""What several records come to: nothing that was chosen may vanish, and each gap has its cause and cure."""

from pathlib import Path

from _mcast.errors import ExitCode
from _mcast.reporting.html.grid import Result
from _mcast.testing.sharding.merge import merge
from _mcast.testing.sharding.partition import Shard
from _mcast.testing.sharding.record import Record, RunResult

CUT = (("a", "b"), ("c",), ("d",))


def record(number, *ran, cut=CUT, began="1"):
    """A machine's record; it ran all that was its own if nothing is named."""
    return Record(
        file=Path(f"{number}-{began}"),
        shard=Shard(number=number, of=len(cut)),
        cut=cut,
        began=began,
        ran={name: ran_(name) for name in ran or cut[number - 1]},
    )


def ran_(name, code=ExitCode.PASSED):
    result = Result(name=name, title="", backend="model", state="passed")
    return RunResult(name=name, exit_code=code, real_s=1.0, result=result)


def test_complete_shards_merge_without_problems():
    merged = merge([record(2), record(1), record(3)])
    assert [run.name for run in merged.ran] == ["a", "b", "c", "d"]
    assert (merged.lost, merged.problems) == ((), ())


def test_missing_shard_is_reported_with_its_scenarios():
    merged = merge([record(1), record(3)])
    (lost,) = merged.lost
    assert (lost.name, lost.exit_code) == ("c", ExitCode.INTERRUPTED)
    (problem,) = merged.problems
    assert problem.startswith(
        "shard 2/3 is missing, so there is no result for 1 scenario (c); run that job again, and keep"
    )


def test_incomplete_shard_is_reported_with_remaining_scenarios():
    merged = merge([record(1, "a"), record(2), record(3)])
    assert [run.name for run in merged.lost] == ["b"]
    assert merged.problems == (
        "shard 1/3 ended early and has no result for 1 scenario (b); run that job again",
    )


def test_later_run_of_repeated_shard_is_used():
    merged = merge([record(1, began="2"), record(1, "a", began="1"), record(2), record(3)])
    assert (merged.lost, merged.problems) == ((), ())


def test_jobs_with_same_shard_number_are_reported():
    merged = merge([record(1, began="1"), record(1, began="2"), record(1, began="3")])
    assert [run.name for run in merged.lost] == ["c", "d"]
    assert merged.problems[-1] == "shard 1/3 ran 3 times; give each job a different shard number"


def test_an_empty_shard_may_be_missing():
    cut = (("a",), ("b",), ())
    merged = merge([record(1, cut=cut), record(2, cut=cut)])
    assert (merged.lost, merged.problems) == ((), ())


def test_scenario_selected_by_only_some_shards_is_reported():
    """It was added between two shards."""
    later = (("a", "new"), ("b", "c"), ("d",))
    merged = merge([record(1), record(2), record(3, cut=later)])
    assert [run.name for run in merged.lost] == ["new"]
    (problem,) = merged.problems
    assert (
        "(1/3 and 2/3 versus 3/3); 1 scenario (new) did not run; only some shards selected 1 scenario"
        in problem
    )
    assert ExitCode.BAD_INPUT in merged.exit_codes


def test_different_durations_lose_one_scenario_and_run_another_twice():
    other = (("c",), ("a", "b"), ("d",))
    merged = merge([record(1), record(2, cut=other), record(3)])
    assert [run.name for run in merged.lost] == ["c"]
    (problem,) = merged.problems
    assert (
        "1 scenario (c) did not run; 2 scenarios (a, b) ran more than once; "
        "the shards used different durations" in problem
    )


def test_stale_shards_with_different_total_are_reported():
    merged = merge([record(1), record(2), record(3), record(1, cut=(("a", "b"), ("c", "d")))])
    (problem,) = merged.problems
    assert problem.endswith("different shard totals, so remove any records left over from an earlier run")


def test_two_selections_are_merged_independently():
    """Such as one job for each backend, each of them in shards."""
    other = (("e",), ("f",))
    merged = merge([record(1), record(2), record(3), record(1, cut=other)])
    assert [run.name for run in merged.lost] == ["f"]
    assert len(merged.problems) == 1
