"""Which runs are retried: never those with a crash, and those with an error only after a suspension."""

import os
import signal
import time
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.analysis.observations.model import HostDisturbance, Record, ToolCrashed
from _mcast.analysis.observations.program_records import ProgramExited, ProgramOutput, ProgramStarted
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner import backends
from _mcast.engine.runner import pool as pool_module
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import ExitCode, LabError
from _mcast.plan.build import build_all
from _mcast.review import stored_runs
from multicast_harness import run_scenario
from support.fakes.fake_lab import FakeBackend

SCENARIO = """\
scenario: A program on one node
source: this test
duration: 10s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
programs:
  app: {on: n1, run: [sh]}
  job: {on: n1, run: [sh], may_exit: true}
expect:
  - {prints: app, line: ready, within: 2s}
"""
NEVER = "  - {never_prints: app, line: PANIC, from: 3s, until: 6s}\n"
EXITS = "  - {exits: job, within: 5s}\n"
CLUSTER = "traffic: {ring: {corosync: all, cluster_name: pve, tool: system}}\n"
DELAY = HostDisturbance(at_s=0.5, what="late", late_s=1.0)
RACE = HostDisturbance(at_s=0.4, what="aborted", host="n2")
CRASH = ToolCrashed(at_s=0.4, tool=1, host="n2", program="corosync", status=134)


def printed(text: str, at_s: float) -> ProgramOutput:
    return ProgramOutput(at_s=at_s, program="app", host="n1", text=text)


def exited(program: str, status: int, at_s: float = 4.0) -> ProgramExited:
    problem = "exited unexpectedly" if program == "app" else ""
    return ProgramExited(at_s=at_s, program=program, host="n1", status=status, problem=problem)


READY, READY_LATE = printed("ready", 1.0), printed("ready", 2.5)


@pytest.fixture
def attempt(tmp_path, monkeypatch):
    """Return a function that runs a scenario with the given first attempt. Later attempts would pass."""

    def run(first: Iterable[Record | LabError], extra: str = "", **options: bool) -> Outcome:
        class Scripted(FakeBackend):
            def run(self, plan, options, emit):
                for program in ("app", "job"):
                    emit(ProgramStarted(at_s=0.0, program=program, host="n1", command="sh"))
                for record in (READY, exited("job", 0)) if "-retry" in options.folder.name else first:
                    if isinstance(record, LabError):
                        raise record
                    emit(record)

        monkeypatch.setitem(backends._FACTORIES, "fake", Scripted)
        file = tmp_path / "a.scenario.yaml"
        file.write_text(SCENARIO + extra, encoding="utf-8")
        (plan,) = build_all(file)
        request = RunRequest(plan=plan, backend="fake", parent=tmp_path, allow_programs=True, **options)
        return finish(request)

    return run


def finish(request: RunRequest) -> Outcome:
    with Pool() as pool:
        pool.submit("a", request)
        return pool.wait("a")


@pytest.mark.parametrize(
    ("first", "extra", "fault"),
    [
        ([READY, exited("app", -11)], "", "app on n1 exited with signal SIGSEGV"),
        ([READY, exited("app", 0)], "", "app on n1 exited with status 0"),
        ([READY_LATE, exited("job", -11)], "", "job on n1 exited with signal SIGSEGV"),
        ([READY, exited("job", 3)], EXITS, "job on n1 exited with status 3"),
        ([READY, printed("PANIC", 4.5)], NEVER, 'app on n1 printed "PANIC"'),
        ([READY, printed("PANIC", 3.1)], NEVER, 'app on n1 printed "PANIC"'),
        ([READY, RACE, exited("app", -6)], CLUSTER, "app on n1 exited with signal SIGABRT"),
        ([READY, CRASH], CLUSTER, "corosync on n2 exited"),
        ([replace(DELAY, late_s=90.0), exited("app", -11), LabError("timed out")], "", "app on n1 exited"),
    ],
    ids=["crash", "exit", "may-exit", "status", "output", "output-near-edge", "race", "tool", "suspended"],
)
def test_a_retry_does_not_cancel_a_crash_or_forbidden_output(attempt, first, extra, fault):
    outcome = attempt([DELAY, *first], extra)
    assert outcome.exit_code is not ExitCode.PASSED
    assert outcome.retries == 0
    assert outcome.remarks[-1].startswith("not retried although ")
    assert f", because {fault}" in outcome.remarks[-1]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("first", "extra"),
    [
        ([READY_LATE], ""),
        ([READY_LATE, exited("job", 1)], ""),
        ([READY_LATE, printed("PANIC", 8.0)], NEVER),
        ([READY, exited("job", 0, at_s=5.5)], EXITS),
        ([READY, RACE, CRASH], CLUSTER),
        ([replace(DELAY, late_s=90.0), LabError("timed out")], ""),
    ],
    ids=["late-line", "permitted-exit", "permitted-output", "late-exit", "start-up-race", "suspended"],
)
def test_a_result_that_the_host_may_have_caused_is_retried(attempt, first, extra):
    outcome = attempt([DELAY, *first], extra)
    assert (outcome.status, outcome.retries) == (Status.PASSED, 1)


def test_an_error_without_a_suspension_is_not_retried(attempt):
    outcome = attempt([DELAY, LabError("timed out")])
    assert (str(outcome.error), outcome.retries, outcome.remarks) == ("timed out", 0, ())


@pytest.mark.parametrize(("retry", "status"), [(True, Status.PASSED), (False, Status.INCONCLUSIVE)])
def test_the_api_can_disable_retries(make_plan, tmp_path, retry, status):
    outcome = run_scenario(make_plan("late"), backend="fake", folder=tmp_path, retry=retry)
    assert (outcome.status, outcome.retries) == (status, int(retry))
    assert outcome.remarks[0].endswith("because retries are disabled") is not retry


@pytest.mark.parametrize("suspended", ["host", "lab"])
def test_a_timeout_after_a_suspension_is_retried(make_plan, tmp_path, monkeypatch, suspended):
    class Hanging(FakeBackend):
        def run(self, plan, options, emit):
            if "-retry" in options.folder.name:
                return super().run(plan, options, emit)
            (tmp_path / "started").touch()
            if suspended == "lab":
                os.kill(os.getpid(), signal.SIGSTOP)
            return time.sleep(600)

    monkeypatch.setitem(backends._FACTORIES, "fake", Hanging)
    skipped_s = 0.0

    class Clock:
        @staticmethod
        def monotonic() -> float:
            return time.monotonic() + skipped_s

    monkeypatch.setattr(pool_module, "time", Clock)
    with Pool() as pool:
        select = pool._selector.select

        def select_and_skip(timeout_s: float):
            """Let 100 s pass in one wait, which overruns its timeout only if the host is suspended."""
            nonlocal skipped_s
            is_due = not skipped_s and (tmp_path / "started").exists()
            if is_due and (suspended == "host" or pool._running["a"].worker.is_stopped()):
                skipped_s = 100.0
                return []
            return select(0.01)

        monkeypatch.setattr(pool._selector, "select", select_and_skip)
        pool.submit("a", RunRequest(plan=make_plan(), backend="fake", parent=tmp_path / "runs"))
        while (outcome := pool.poll("a", 1.0 if suspended == "host" else 200.0)) is None:
            pass

    assert (outcome.status, outcome.retries) == (Status.PASSED, 1)
    assert "because this host was suspended or stalled for " in outcome.remarks[0]
    first = Path(str(outcome.folder).removesuffix("-retry"))
    assert read(first)[-1].status == "broken"
    assert str(stored_runs.load(first).outcome.error).startswith("the lab timed out after ")
