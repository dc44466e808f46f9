import os
import select
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner import plan_file
from _mcast.engine.runner import pool as pool_module
from _mcast.engine.runner.events import Event, Finished, LabLeftRunning, PhaseEntered, Progress, Queued
from _mcast.engine.runner.pace import Pace
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import ExitCode, HostError, LabError, ScenarioError
from _mcast.net.sockets.system_calls import pidfd_open
from _mcast.plan.types.model import Plan

MakePlan = Callable[..., Plan]
LIMIT_S = 20.0


@pytest.fixture
def request_of(tmp_path: Path) -> Callable[..., RunRequest]:
    def make(plan: Plan, backend: str = "fake", **changes: object) -> RunRequest:
        request = RunRequest(plan=plan, backend=backend, parent=tmp_path / "runs")
        return replace(request, **changes)  # type: ignore[arg-type]

    return make


@pytest.fixture
def seen() -> list[Event]:
    return []


@pytest.fixture
def pool(seen: list[Event]) -> Iterator[Pool]:
    with Pool(listen=seen.append) as made:
        yield made


def test_a_run_passes(pool: Pool, make_plan: MakePlan, request_of: Callable[..., RunRequest]) -> None:
    plan = make_plan()
    pool.submit("a", request_of(plan))

    outcome = pool.wait("a")

    assert outcome.error is None
    assert outcome.status is Status.PASSED
    assert outcome.plan is plan
    assert outcome.exit_code is ExitCode.PASSED
    assert outcome.folder is not None
    assert sorted(path.name for path in outcome.folder.iterdir()) == [
        "fake.log",
        "lab.log",
        "plan.json",
        "run.jsonl",
        "scenario-as-run.yaml",
    ]


def test_lab_runs_in_separate_process(
    pool: Pool, make_plan: MakePlan, request_of: Callable[..., RunRequest]
) -> None:
    pool.submit("a", request_of(make_plan()))

    folder = pool.wait("a").folder

    assert folder is not None
    pid = int((folder / "fake.log").read_text(encoding="ascii").split()[0])
    assert pid != os.getpid()
    with pytest.raises(ProcessLookupError):
        os.kill(pid, 0)


def test_unmet_expectation_fails_run(
    pool: Pool, make_plan: MakePlan, request_of: Callable[..., RunRequest]
) -> None:
    pool.submit("a", request_of(make_plan("lost")))

    outcome = pool.wait("a")

    assert outcome.status is Status.FAILED
    assert outcome.exit_code is ExitCode.FAILED


def test_run_events_are_emitted_in_order(
    pool: Pool, make_plan: MakePlan, request_of: Callable[..., RunRequest], seen: list[Event]
) -> None:
    pool.submit("a", request_of(make_plan("slow", speed=20.0)))
    pool.wait("a")

    assert isinstance(seen[0], Queued)
    assert isinstance(seen[-1], Finished)
    phases = [event.phase for event in seen if isinstance(event, PhaseEntered)]
    assert phases == ["start", "build", "run", "tear down", "judge"]
    assert any(isinstance(event, Progress) and event.of_s == 10.0 for event in seen)


def test_labs_run_concurrently_on_idle_host(
    pool: Pool,
    make_plan: MakePlan,
    request_of: Callable[..., RunRequest],
    seen: list[Event],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(Pace, "has_room", lambda self: True)
    for seed in range(3):
        pool.submit(str(seed), request_of(make_plan("slow", speed=10.0, seed=seed)))

    assert [pool.wait(str(seed)).status for seed in range(3)] == [Status.PASSED] * 3

    names = [(type(event), event.key) for event in seen]
    ended = next(index for index, (kind, _) in enumerate(names) if kind is Finished)
    started = {event.key for event in seen[:ended] if isinstance(event, PhaseEntered)}
    assert len(started) > 1


def test_concurrency_is_limited_by_jobs(
    make_plan: MakePlan, request_of: Callable[..., RunRequest], seen: list[Event]
) -> None:
    with Pool(jobs=1, listen=seen.append) as pool:
        for seed in range(3):
            pool.submit(str(seed), request_of(make_plan(seed=seed)))
        for seed in range(3):
            pool.wait(str(seed))

    alive = 0
    for event in seen:
        if isinstance(event, PhaseEntered) and event.phase == "start":
            alive += 1
        if isinstance(event, Finished):
            alive -= 1
        assert alive <= 1


def test_longest_run_starts_first_and_largest_last(
    make_plan: MakePlan, request_of: Callable[..., RunRequest], seen: list[Event]
) -> None:
    small = make_plan()
    with Pool(jobs=1, listen=seen.append) as pool:
        pool.submit("running", request_of(make_plan("slow", speed=50.0)))
        pool.submit("big", request_of(replace(small, seed=1, hosts=small.hosts * 40)))
        pool.submit("short", request_of(make_plan(seed=2)))
        pool.submit("long", request_of(make_plan(seed=3, duration_s=90.0)))
        for key in ("long", "short", "big"):
            pool.wait(key)

    started = [event.key for event in seen if isinstance(event, PhaseEntered) and event.phase == "start"]
    assert started == ["running", "long", "short", "big"]


def test_long_and_short_labs_start_in_turn(
    make_plan: MakePlan,
    request_of: Callable[..., RunRequest],
    seen: list[Event],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(Pace, "has_room", lambda self: False)
    with Pool(listen=seen.append) as pool:
        for duration_s in (90, 60, 80, 50, 70):
            pool.submit(str(duration_s), request_of(make_plan(duration_s=float(duration_s))))
        monkeypatch.setattr(Pace, "has_room", lambda self: True)
        pool.wait("90")

    started = [event.key for event in seen if isinstance(event, PhaseEntered) and event.phase == "start"]
    assert started == ["90", "50", "80", "60", "70"]


def test_one_measurement_of_the_load_starts_a_run_in_virtual_time(
    make_plan, request_of, pool, seen, monkeypatch
):
    answers = iter([True])
    monkeypatch.setattr(Pace, "has_room", lambda self: next(answers, False))
    monkeypatch.setattr(pool_module.load, "cores", lambda: 2)
    pool.submit("real", request_of(make_plan()))
    monkeypatch.setattr(pool_module, "_is_cpu_bound", lambda backend: True)
    pool.submit("virtual", request_of(make_plan(seed=2)))

    started = [event.key for event in seen if isinstance(event, PhaseEntered) and event.phase == "start"]
    assert started == ["real", "virtual"]


def test_busy_host_starts_no_additional_lab(
    make_plan: MakePlan,
    request_of: Callable[..., RunRequest],
    seen: list[Event],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(Pace, "has_room", lambda self: False)
    with Pool(listen=seen.append) as pool:
        for seed in range(3):
            pool.submit(str(seed), request_of(make_plan(seed=seed)))
        for seed in range(3):
            pool.wait(str(seed))

    order = [type(event) for event in seen if isinstance(event, Finished)]
    started = [
        event for event in seen if isinstance(event, Finished) or getattr(event, "phase", "") == "start"
    ]
    assert len(order) == 3
    assert [type(event) for event in started] == [PhaseEntered, Finished] * 3


def test_lab_error_is_reported_in_outcome(
    pool: Pool, make_plan: MakePlan, request_of: Callable[..., RunRequest]
) -> None:
    pool.submit("a", request_of(make_plan("broken")))

    outcome = pool.wait("a")

    assert isinstance(outcome.error, LabError)
    assert str(outcome.error) == "netlink: the kernel refused it"
    assert outcome.status is None
    assert outcome.folder is not None
    assert '"broken"' in (outcome.folder / "run.jsonl").read_text(encoding="utf-8").splitlines()[-1]


@pytest.mark.parametrize(
    ("variant", "words"), [("crash", "SIGABRT"), ("bug", "ZeroDivisionError: a mistake in the lab")]
)
def test_lab_exit_without_result_shows_last_output(
    pool: Pool, make_plan: MakePlan, request_of: Callable[..., RunRequest], variant: str, words: str
) -> None:
    pool.submit("a", request_of(make_plan(variant)))

    outcome = pool.wait("a")

    assert isinstance(outcome.error, LabError)
    assert "in phase 'build' without producing a result" in str(outcome.error)
    assert words in str(outcome.error)
    assert outcome.exit_code is ExitCode.INTERNAL


def test_unsupported_host_error_includes_hint(
    pool: Pool, make_plan: MakePlan, request_of: Callable[..., RunRequest]
) -> None:
    pool.submit("a", request_of(make_plan(), "fake-hostless"))

    outcome = pool.wait("a")

    assert isinstance(outcome.error, HostError)
    assert (outcome.error.missing, outcome.error.cure) == ("network namespaces are missing", "run as root")
    assert outcome.folder is None
    assert outcome.exit_code is ExitCode.HOST_CANNOT


def test_plan_with_missing_tool_is_rejected_without_affecting_other_runs(
    pool: Pool, make_plan: MakePlan, request_of: Callable[..., RunRequest]
) -> None:
    pool.submit("a", request_of(make_plan("toolless")))
    pool.submit("b", request_of(make_plan()))

    outcome = pool.wait("a")

    assert isinstance(outcome.error, HostError)
    assert outcome.exit_code is ExitCode.HOST_CANNOT
    assert outcome.folder is None
    assert pool.wait("b").status is Status.PASSED


def test_rejected_speed_points_to_its_line_and_builds_no_lab(
    pool: Pool, make_plan: MakePlan, request_of: Callable[..., RunRequest], tmp_path: Path
) -> None:
    pool.submit("a", request_of(make_plan(speed=1000.0)))

    outcome = pool.wait("a")

    assert isinstance(outcome.error, ScenarioError)
    (problem,) = outcome.error.problems
    assert (problem.line, problem.column) == (3, 8)
    assert "speed 1000" in problem.message
    assert not (tmp_path / "runs").exists()


def test_run_invalidated_by_host_load_is_retried_alone_with_remark(
    pool: Pool, make_plan: MakePlan, request_of: Callable[..., RunRequest], seen: list[Event]
) -> None:
    pool.submit("a", request_of(make_plan("late")))

    outcome = pool.wait("a")

    assert outcome.status is Status.PASSED
    (remark,) = outcome.remarks
    assert remark.startswith("retried at speed 25 because this host dropped 7 frames (backlog) and ")
    assert "small-late-fake-7" in remark
    assert [event.alone for event in seen if isinstance(event, Queued)] == [False, True]


def test_failure_under_host_load_counts_if_retry_confirms_it(
    pool: Pool, make_plan: MakePlan, request_of: Callable[..., RunRequest]
) -> None:
    pool.submit("a", request_of(make_plan("disturbed")))

    outcome = pool.wait("a")

    assert outcome.status is Status.FAILED
    assert outcome.impairments == ""
    assert "retried at speed 25 because this host had scheduling delays of up to 10 ms" in outcome.remarks[0]


def test_run_invalidated_on_every_attempt_is_inconclusive(
    pool: Pool, make_plan: MakePlan, request_of: Callable[..., RunRequest], seen: list[Event]
) -> None:
    pool.submit("a", request_of(make_plan("restless")))

    outcome = pool.wait("a")

    assert outcome.status is Status.INCONCLUSIVE
    assert outcome.exit_code is ExitCode.FAILED
    assert outcome.folder is not None
    assert outcome.folder.name == "small-restless-fake-7-retry-2"
    assert outcome.remarks[0].startswith("retried 2 times at speed 6.25 because")
    assert [event.alone for event in seen if isinstance(event, Queued)] == [False, True, True]


@pytest.mark.parametrize(("variant", "runs"), [("", 1), ("disturbed", 1), ("late", 2)])
def test_run_without_expectations_is_retried_only_after_frame_loss(
    pool: Pool,
    make_plan: MakePlan,
    request_of: Callable[..., RunRequest],
    seen: list[Event],
    variant: str,
    runs: int,
) -> None:
    pool.submit("a", request_of(replace(make_plan(variant), expectations=())))

    outcome = pool.wait("a")

    assert outcome.verdicts == ()
    assert len([event for event in seen if isinstance(event, Queued)]) == runs


def test_cancel_tears_down_labs(
    pool: Pool, make_plan: MakePlan, request_of: Callable[..., RunRequest]
) -> None:
    pool.submit("a", request_of(make_plan("slow", speed=1.0)))
    pool.submit("b", request_of(make_plan("slow", speed=1.0, seed=8)))

    pool.cancel("a")
    pool.cancel("b")
    outcomes = pool.wait("a"), pool.wait("b")

    assert all(outcome.interrupted for outcome in outcomes)
    assert all(outcome.exit_code is ExitCode.INTERRUPTED for outcome in outcomes)


def test_close_reaps_all_processes_and_preserves_outcomes(
    make_plan: MakePlan, request_of: Callable[..., RunRequest]
) -> None:
    def listen(event: Event) -> None:
        if isinstance(event, Progress) and event.key == "a":
            raise KeyboardInterrupt  # as Ctrl-C would

    with Pool(listen=listen) as pool, pytest.raises(KeyboardInterrupt):
        pool.submit("a", request_of(make_plan("slow", speed=1.0)))
        pool.submit("b", request_of(make_plan("slow", speed=1.0, seed=8)))
        pool.wait("a")
    outcomes = pool.wait("a"), pool.wait("b")

    assert all(outcome.interrupted for outcome in outcomes)
    assert outcomes[0].folder is not None
    assert (outcomes[0].folder / "fake.log").read_text("ascii").endswith("torn down\n")
    assert '"interrupted"' in (outcomes[0].folder / "run.jsonl").read_text("utf-8").splitlines()[-1]


def test_lab_timeout_terminates_lab_and_reports_phase(
    make_plan: MakePlan, request_of: Callable[..., RunRequest], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(pool_module, "GRACE_S", -7.0)  # the scenario itself takes 10 s
    monkeypatch.setattr(pool_module, "GRACE_PER_HOST_S", 0.0)
    with Pool() as pool:
        pool.submit("a", request_of(make_plan("slow", speed=1.0)))
        outcome = pool.wait("a")

    assert isinstance(outcome.error, LabError)
    assert "timed out after 3 s in phase 'run'" in str(outcome.error)


def test_lab_left_running_is_evaluated_and_stops_on_request(
    make_plan: MakePlan, request_of: Callable[..., RunRequest]
) -> None:
    held: list[LabLeftRunning] = []

    def listen(event: Event) -> None:
        if isinstance(event, LabLeftRunning):
            held.append(event)
            pool.cancel("a")

    with Pool(listen=listen) as pool:
        pool.submit("a", request_of(make_plan(), hold=True))
        outcome = pool.wait("a")

    assert held[0].doors == "nsenter --net=/proc/1/fd/9"
    assert held[0].outcome.status is Status.PASSED
    assert outcome.status is Status.PASSED
    assert not outcome.interrupted


_PARENT = """
import sys, time, pathlib
sys.path[:0] = {paths!r}
from support.fakes import fake_lab
from _mcast.engine.runner import plan_file
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.session import RunRequest
fake_lab.register()
plan = plan_file.load(pathlib.Path({plan!r}))
def listen(event):
    if getattr(event, "phase", "") == "run":
        print("running", flush=True)
pool = Pool(listen=listen)
pool.submit("a", RunRequest(plan=plan, backend="fake", parent=pathlib.Path({runs!r})))
pool.wait("a")
"""


@pytest.mark.slow
def test_a_killed_parent_leaves_no_process(make_plan: MakePlan, tmp_path: Path) -> None:
    plan = tmp_path / "plan.json"
    plan.write_text(plan_file.dump(make_plan("slow", speed=1.0, duration_s=60.0)), encoding="utf-8")
    runs = tmp_path / "runs"
    script = _PARENT.format(paths=sys.path, plan=str(plan), runs=str(runs))
    with subprocess.Popen([sys.executable, "-c", script], stdout=subprocess.PIPE, text=True) as parent:
        assert parent.stdout is not None
        assert parent.stdout.readline() == "running\n"
        child = int((runs / "small-slow-fake-7" / "fake.log").read_text("ascii").split()[0])
        pidfd = pidfd_open(child)
        parent.send_signal(signal.SIGKILL)

    ended, _, _ = select.select([pidfd], [], [], LIMIT_S)
    os.close(pidfd)
    assert ended, f"the lab's process {child} outlived its parent by {LIMIT_S:g} s"
