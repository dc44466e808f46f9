"""The fault search: the generated schedules, the search loop and ``mcast search``."""

import json
import os
import re
import signal
import sys
from collections import Counter
from itertools import combinations, islice
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.engine.common.programs import TimeStalledError
from _mcast.errors import ExitCode
from _mcast.search.faults.generation import Generator
from _mcast.search.faults.loop import Search
from _mcast.search.faults.schedule import Trial, save_schedule, timeline
from _mcast.search.faults.space import KINDS, Choice, FaultSpace
from multicast_harness import ArgumentError, Budget, Faults, HostError, LabError, SearchResult, build, load

SCENARIO = """\
scenario: A stream that must recover
source: a test
speed: 10
duration: 100s
network:
  switches: {sw1: {profile: juniper-ex, querier: on}}
  nodes: {n: {count: 3, on: sw1}, client: {on: sw1}}
traffic:
  feed: {group: 224.0.0.100, senders: n1, receivers: n2, rate: 0.5/s}
variants:
  recovers:
    expect: [{deliver: feed, from: 90s, until: 96s, result: all}]
  short-gaps:
    timeline: [{at: 1s, name: early, restart_node: client}]
    expect: [{silence: feed, to: n2, at_most: 10s}]
  broken:
    expect: [{deliver: feed, result: none}]
  no-invariant: {}
  expires:
    network: {switches: {sw1: {querier: off}}}
    traffic: {feed: {group: 239.1.1.1}}
    expect: [{deliver: feed, from: 90s, result: all}]
  heals:
    expect: [{heals: feed, after: 60s, within: 20s}]
"""
VARIANT = load(Path("feed.scenario.yaml"), text=SCENARIO).variant("recovers")


def make_space(**restrictions):
    space = FaultSpace(VARIANT, build(VARIANT), Faults(**restrictions), (0, 60))
    space.set_programs([("n1", "server"), ("client", "writer")])
    return space


def generate(number, seed="1", **restrictions):
    return list(islice(Generator(make_space(**restrictions), seed).schedules(), number))


class FakeSubject:
    """Evaluates a function of the schedule instead of running a lab."""

    def __init__(self, failures, **restrictions):
        self.space = make_space(**restrictions)
        self.failures = failures
        self.runs = []

    def run(self, schedule, label):
        self.runs.append(schedule)
        return Trial(schedule=schedule, failures=tuple(self.failures(schedule)), report="the report")

    def save(self, schedule):
        return Path("saved.json")

    def search(self, **budget):
        result = SearchResult(name="fake", backend="none", seed=1, space=self.space)
        Search(self, result, Budget(**budget), lambda _: None).run("", save=True)
        return result


def crash_during_long_partition(schedule):
    partitions = [
        fault for fault in schedule if fault.kind == "partition" and fault.end_s - fault.start_s > 5
    ]
    crashes = [fault for fault in schedule if fault.kind == "crash"]
    return ["bug"] * any(partition.is_active(crash.start_s) for partition in partitions for crash in crashes)


@pytest.mark.slow
def test_schedules_depend_only_on_the_seed_and_include_every_kind():
    schedules = generate(40)
    assert len(set(schedules)) == 40
    assert schedules[:5] == generate(5) != generate(5, seed="2")
    assert {fault.kind for schedule in schedules for fault in schedule} == set(KINDS)
    pairs = [pair for schedule in schedules for pair in combinations(schedule, 2)]
    assert {first.is_active(second.start_s) for first, second in pairs} == {True, False}


def test_schedules_obey_the_restrictions():
    restrictions = {"max_faults": 3, "max_faulty": 1, "window": (10, 40), "durations": (2, 8)}
    for schedule in generate(40, targets=["n"], exclude="n3", **restrictions):
        assert 1 <= len(schedule) <= 3
        assert not any(name in step for step in timeline(schedule) for name in ("client", "n3", "querier"))
        for fault in schedule:
            assert 10 <= fault.start_s < fault.end_s <= 40
            assert 2 <= round(fault.end_s - fault.start_s, 3) <= 8
            assert (
                len({node for other in schedule if other.is_active(fault.start_s) for node in other.nodes})
                == 1
            )


@pytest.mark.parametrize(
    ("restrictions", "message"),
    [
        ({"kinds": ["crsh"]}, 'did you mean "crash"'),
        ({"exclude": ["clint"]}, 'did you mean "client"'),
        ({"kinds": ["crash", "bridge"], "targets": ["n1", "n2"]}, "allow no faults of bridge"),
        ({"kinds": ["kill"], "targets": ["n2"]}, "allow no faults of kill"),
        ({"durations": (90, 100)}, "no fault of 90 s fits"),
        ({"window": (5, 5)}, "end after its start"),
    ],
)
def test_impossible_restrictions_are_rejected(restrictions, message):
    with pytest.raises(ArgumentError, match=message):
        make_space(**restrictions)


@pytest.mark.slow
def test_failure_shrinks_to_the_necessary_faults_without_repeating_a_run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    subject = FakeSubject(crash_during_long_partition)
    result = subject.search()
    assert len(result.original) > 2
    durations = {fault.kind: round(fault.end_s - fault.start_s, 1) for fault in result.failure.schedule}
    assert durations == {"partition": 5.8, "crash": 1}
    assert (result.is_minimal, result.replayed, result.exit_code) == (True, True, ExitCode.FAILED)
    assert len(set(subject.runs)) == len(subject.runs) - 1  # only the replay repeats a schedule
    assert not list(tmp_path.iterdir())


def test_shrinking_does_not_slip_to_another_failure():
    def failures(schedule):
        return ["many"] if len(schedule) >= 3 else ["few"] if max(map(len, subject.runs)) >= 3 else []

    subject = FakeSubject(failures)
    result = subject.search(shrink_schedules=6)
    assert (len(result.failure.schedule), result.failure.failures) == (3, ("many",))


def test_each_single_fault_runs_for_the_whole_window_before_random_schedules():
    subject = FakeSubject(lambda _: [], exclude="client")
    result = subject.search(schedules=60)
    singles = [fault for (fault,) in result.passed[:29]]
    assert {(fault.start_s, fault.end_s) for fault in singles} == {(0, 60)}
    expected = dict.fromkeys(KINDS, 3) | {"one-way": 6, "kill": 1, "querier": 1}
    assert Counter(fault.kind for fault in set(singles)) == expected
    assert len(result.passed[29]) > 1
    assert {"clock-skew", "unsynced-writes"} <= set(result.as_data()["limits"])


def test_single_faults_use_at_most_half_of_the_budget():
    result = FakeSubject(lambda _: [], exclude="client").search(schedules=6)
    assert result.as_data()["single_faults"] == {"possible": 29, "passed": 3}


def test_long_one_way_fault_is_found_and_shortened():
    def failures(schedule):
        inbound = [fault for fault in schedule if fault.inject == ("partition: {from: [n1, n3], to: [n2]}",)]
        return ["no progress" for fault in inbound if fault.end_s - fault.start_s > 25]

    result = FakeSubject(failures, exclude="client", max_faulty=1).search(schedules=38)
    assert ([fault.end_s for fault in result.failure.schedule], result.is_minimal) == ([33], True)


@pytest.mark.parametrize(("start_s", "kinds"), [(1, ["crash"]), (2.1, ["crash"]), (3, ["crash", "kill"])])
def test_program_is_not_killed_before_its_node_has_booted(start_s, kinds):
    schedule = make_space(targets="n1").schedule([Choice("crash", 0, 2, 0), Choice("kill", 0, 1, start_s)])
    assert [fault.kind for fault in schedule] == kinds


def test_stall_without_faults_is_inconclusive():
    def failures(_):
        raise TimeStalledError("stalled")

    assert FakeSubject(failures).search().exit_code is ExitCode.UNVERIFIED


def test_exhausted_shrink_budget_is_reported():
    result = FakeSubject(crash_during_long_partition).search(shrink_schedules=1)
    assert (result.shrink_runs, result.is_minimal) == (1, False)
    assert "cut short by its budget" in str(result)


def test_failure_that_does_not_replay_still_fails():
    subject = FakeSubject(lambda _: ["once"] * (len(subject.runs) == 2))
    result = subject.search(shrink_schedules=5)
    assert (result.exit_code, result.replayed) == (ExitCode.FAILED, False)
    assert "did NOT occur again" in str(result)


@pytest.mark.parametrize("error", [LabError("the kernel died"), KeyError("the kernel died")])
def test_error_is_neither_a_pass_nor_a_finding(error):
    def failures(_):
        if len(subject.runs) == 3:
            raise error
        return []

    subject = FakeSubject(failures)
    result = subject.search(schedules=4)
    assert (result.exit_code, len(result.passed), result.failure) == (ExitCode.UNVERIFIED, 3, None)
    assert "the kernel died" in str(result)


@pytest.mark.parametrize(("fails", "code"), [(True, ExitCode.FAILED), (False, ExitCode.INTERRUPTED)])
def test_interruption_keeps_the_best_result(fails, code):
    def failures(schedule):
        if len(subject.runs) == 5:
            raise KeyboardInterrupt
        return ["bug"] * (fails and any(fault.end_s > 2 for fault in schedule))

    subject = FakeSubject(failures)
    result = subject.search()
    assert (result.interrupted, result.exit_code, result.saved is not None) == (True, code, fails)
    assert result.failure.schedule[0].end_s < result.original[0].end_s if fails else len(result.passed) == 3


def test_replay_that_ends_with_an_error_is_not_called_unrepeatable():
    def failures(schedule):
        if len(subject.runs) == 3:
            raise LabError("the kernel died")
        return ["bug"] * bool(schedule)

    subject = FakeSubject(failures)
    result = subject.search(shrink_schedules=0)
    assert (result.exit_code, result.replayed) == (ExitCode.FAILED, None)
    assert "the kernel died" in str(result)
    assert "did NOT occur again" not in str(result)


@pytest.mark.parametrize(
    ("one_in", "code", "summary"),
    [(3, ExitCode.PASSED, "2 schedules passed, 4 skipped"), (15, ExitCode.UNVERIFIED, "passed, 19 skipped")],
)
def test_skipped_schedules_are_replaced_unless_nearly_all_are_skipped(one_in, code, summary):
    class ConflictingSubject(FakeSubject):
        def run(self, schedule, label):
            is_skipped = int(label) % one_in > 0
            return Trial(schedule=schedule, problem="a conflict" * is_skipped, is_skipped=is_skipped)

    result = ConflictingSubject(None).search(schedules=2)
    assert result.exit_code is code
    assert summary in result.summary
    assert ("too few schedules ran" in str(result)) is (code is ExitCode.UNVERIFIED)


def test_parallel_search_runs_in_workers_and_has_the_same_result():
    subjects = {jobs: FakeSubject(crash_during_long_partition) for jobs in (1, 3)}
    alone, parallel = (subject.search(jobs=jobs, shrink_schedules=3) for jobs, subject in subjects.items())
    assert alone.passed
    assert (parallel.passed, parallel.as_data()) == (alone.passed, alone.as_data())
    assert len(subjects[3].runs) == len(subjects[1].runs) - alone.schedules


def test_killed_worker_is_an_error():
    parent = os.getpid()

    def failures(_):
        if os.getpid() != parent:
            signal.raise_signal(signal.SIGKILL)
        return []

    with pytest.raises(LabError, match="a worker of the search was killed"):
        FakeSubject(failures).search(jobs=2)


@pytest.mark.slow
def test_search_ends_when_no_other_schedule_exists():
    only = {"kinds": "crash", "targets": "n1", "max_faults": 1, "window": (0, 5), "durations": (5, 5)}
    result = FakeSubject(lambda _: [], **only).search(seconds=1000)
    assert (len(result.passed), result.exhausted) == (1, True)


def test_missing_hypothesis_error_names_the_extra(monkeypatch):
    monkeypatch.delitem(sys.modules, Generator.__module__)
    monkeypatch.setitem(sys.modules, "hypothesis", None)
    with pytest.raises(HostError, match=r"needs hypothesis; fix: pip install 'multicast-harness\[search\]'"):
        FakeSubject(lambda _: []).search()


def test_saving_never_changes_an_existing_file(tmp_path):
    (schedule,) = generate(1)
    first = save_schedule(schedule, "text", tmp_path, "", ".json")
    assert save_schedule(schedule, "text", tmp_path, "", ".json") == first
    first.write_text("edited")
    assert save_schedule(schedule, "text", tmp_path, "", ".json").read_text() == "text"
    assert first.read_text() == "edited"


@pytest.fixture
def search(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    Path("feed.scenario.yaml").write_text(SCENARIO)

    def run(variant, *options):
        code = execute(["search", f"feed.scenario.yaml::{variant}", *options])
        return code, "".join(capsys.readouterr())

    return run


@pytest.mark.slow
def test_command_saves_a_minimal_scenario_that_fails(search):
    code, output = search(
        "short-gaps",
        "--kind",
        "link-down",
        "--kind",
        "partition",
        "--max-faults=4",
        "--shrink-schedules=5",
        "--json",
    )
    failure = json.loads(output[output.index("{") : output.rindex("}") + 1])["failure"]
    assert (code, len(failure["faults"]), failure["replayed"]) == (ExitCode.FAILED, 1, True)
    saved = Path(failure["saved"]).read_text()
    assert all(step in saved for step in (*failure["timeline"], "restart_node: client"))
    assert execute(["predict", failure["saved"]]) is ExitCode.FAILED
    assert Path("feed.scenario.yaml").read_text() == SCENARIO


@pytest.mark.parametrize(("variant", "findings"), [("expires", ["expiry-after-end"]), ("heals", [])])
def test_command_reviews_the_run_without_faults_but_leaves_recoveries_to_the_schedules(
    search, variant, findings
):
    code, output = search(variant, "--kind", "loss", "--schedules", "1")
    assert code is (ExitCode.UNVERIFIED if findings else ExitCode.PASSED), output
    assert re.findall(r"counterexample \((.+?)\)", output) == findings


def test_command_reports_the_coverage_of_a_pass(search):
    code, output = search("recovers", "--schedules", "12", "--jobs=2", "--window", "20s", "80s")
    assert code is ExitCode.PASSED, output
    assert "12 schedules passed (faults: " in output
    assert "between 20 s and 80 s; target nodes: n1, n2, n3, client" in output


@pytest.mark.parametrize(
    ("arguments", "code", "message"),
    [
        (["broken"], ExitCode.FAILED, "does not hold even without faults"),
        (["no-invariant"], ExitCode.BAD_INPUT, 'add an "expect" section'),
        (["recovers", "--window", "1s", "100s"], ExitCode.BAD_INPUT, "must end by 96 s"),
        (["recovers", "--budget", "long"], ExitCode.BAD_INPUT, "not a valid duration"),
    ],
)
def test_command_explains_why_it_cannot_search(search, arguments, code, message):
    result = search(*arguments)
    assert result[0] is code
    assert message in result[1]
