"""A run that this machine spoilt is made again in virtual time where that can be, and else alone."""

import shutil
from collections.abc import Callable, Iterator
from dataclasses import replace

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.cli import execute
from _mcast.engine.runner import backends, retry
from _mcast.engine.runner.attempts import is_superseded
from _mcast.engine.runner.events import Event, Queued
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.runner.retry import is_final, plan_retry
from _mcast.engine.runner.session import run_plan
from _mcast.errors import LabError
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import load
from support.fakes.fake_lab import HostlessBackend, InVirtualTime

MakePlan = Callable[..., Plan]


@pytest.fixture
def seen() -> list[Event]:
    return []


@pytest.fixture
def pool(seen: list[Event], monkeypatch: pytest.MonkeyPatch) -> Iterator[Pool]:
    """A pool of labs whose spoilt runs can be made again in virtual time."""
    monkeypatch.setattr(retry, "NETNS", "fake")
    monkeypatch.setitem(backends._FACTORIES, "virtual", InVirtualTime)
    with Pool(listen=seen.append) as made:
        yield made


def request_of(plan: Plan, **changes: object) -> RunRequest:
    request = RunRequest(plan=plan, backend="fake", parent=plan.file.parent / "runs")
    return replace(request, **changes)  # type: ignore[arg-type]


def queued(seen: list[Event]) -> list[bool]:
    return [event.alone for event in seen if isinstance(event, Queued)]


def test_invalidated_run_is_retried_in_virtual_time_with_remark(
    pool: Pool, make_plan: MakePlan, seen: list[Event]
) -> None:
    pool.submit("a", request_of(make_plan("late")))

    outcome = pool.wait("a")

    assert (outcome.status, outcome.backend, outcome.plan.speed) == (Status.PASSED, "virtual", 1.0)
    (remark,) = outcome.remarks
    assert remark.startswith("retried in virtual time because this host dropped 7 ")
    assert "small-late-fake-7" in remark
    assert "--backend virtual" in outcome.replay
    assert queued(seen) == [False, False]


def test_retry_of_an_undisturbed_run_does_not_blame_the_host(make_plan: MakePlan) -> None:
    first = Outcome(plan=make_plan(), backend="netns", status=Status.INCONCLUSIVE)

    remark = retry.remark([first], replace(first, backend="virtual", status=Status.PASSED))

    assert remark == "retried in virtual time because a check was inconclusive during the first run"


def test_retry_in_virtual_time_preserves_comparison(pool: Pool, make_plan: MakePlan) -> None:
    plan = replace(make_plan("late"), expectations=make_plan("late").expectations)
    pool.submit("a", request_of(plan, compare="fake-virtual"))

    outcome = pool.wait("a")

    assert (outcome.backend, outcome.status) == ("virtual", Status.PASSED)
    assert outcome.other is not None
    assert outcome.other.backend == "fake-virtual"
    assert outcome.comparison is not None


@pytest.mark.parametrize(
    ("backend", "repeated"), [("fake", True), ("virtual", False), ("virtual:6.12", False)]
)
def test_virtual_time_run_is_not_retried(make_plan: MakePlan, backend: str, repeated: bool) -> None:
    plan = make_plan("late")
    outcome = Outcome(plan=plan, backend=backend, lost=True)

    assert (retry.plan_retry(request_of(plan, backend=backend), outcome) is not None) is repeated


def test_a_run_in_which_corosync_aborted_at_the_start_is_retried(pool: Pool, make_plan: MakePlan) -> None:
    pool.submit("a", request_of(make_plan("aborted")))

    outcome = pool.wait("a")

    assert outcome.status is Status.PASSED
    (remark,) = outcome.remarks
    assert "because corosync on n2 crashed in a known start-up race" in remark


def test_run_is_retried_alone_if_no_kernel_is_available(
    pool: Pool, make_plan: MakePlan, seen: list[Event], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(backends._FACTORIES, "virtual", HostlessBackend)
    pool.submit("a", request_of(make_plan("late")))

    outcome = pool.wait("a")

    assert (outcome.status, outcome.backend, outcome.plan.speed) == (Status.PASSED, "fake", 25.0)
    assert queued(seen) == [False, True]


def test_run_is_retried_alone_if_virtual_kernel_fails(
    pool: Pool, make_plan: MakePlan, seen: list[Event], monkeypatch: pytest.MonkeyPatch
) -> None:
    class Broken(InVirtualTime):
        def run(self, *given: object) -> None:
            raise LabError("the guest kernel exited")

    monkeypatch.setitem(backends._FACTORIES, "virtual", Broken)
    pool.submit("a", request_of(make_plan("late")))

    outcome = pool.wait("a")

    assert (outcome.status, outcome.backend, outcome.plan.speed) == (Status.PASSED, "fake", 25.0)
    assert outcome.remarks[0].startswith("retried at speed 25 because this ")
    assert outcome.remarks[0].endswith("a retry in virtual time failed: the guest kernel exited")
    assert queued(seen) == [False, False, True]


@pytest.mark.parametrize(
    "changes",
    [
        pytest.param(
            {"hold_failed": True}, id="whoever wants to stand in a failed lab needs this machine's time"
        ),
        pytest.param({"backend": "mininet"}, id="another backend's network is another"),
    ],
)
def test_some_requests_are_retried_on_original_backend(
    pool: Pool, make_plan: MakePlan, changes: dict[str, object]
) -> None:
    request = request_of(make_plan("late"), **changes)
    spoilt = Outcome(plan=request.plan, backend=request.backend, status=Status.PASSED, lost=True)

    repeated = plan_retry(request, spoilt)

    assert repeated is not None
    assert (repeated.backend, repeated.suffix) == (request.backend, "-retry")
    assert not is_final(request, spoilt)


@pytest.mark.parametrize(("max_delay_s", "retried"), [(None, False), (20.0, False), (10.0, True)])
def test_a_run_without_expectations_is_retried_if_its_delay_exceeds_the_requested_limit(
    make_plan: MakePlan, max_delay_s: float | None, retried: bool
) -> None:
    request = request_of(make_plan(), max_delay_s=max_delay_s)
    delayed = Outcome(plan=request.plan, backend=request.backend, status=Status.PASSED, delay_s=20.0)

    assert (plan_retry(request, delayed) is not None) is retried


def test_plan_with_many_deliveries_is_not_retried_in_virtual_time(pool: Pool, make_plan: MakePlan) -> None:
    plan = make_plan("late")
    busy = replace(plan, streams=(replace(plan.streams[0], period_s=0.00001),))
    spoilt = Outcome(plan=plan, backend="fake", status=Status.PASSED, lost=True)

    backend_of = [plan_retry(request_of(one), spoilt) for one in (plan, busy)]

    assert [one.backend for one in backend_of if one is not None] == ["virtual", "fake"]


def test_run_requested_in_virtual_time_is_final(make_plan: MakePlan) -> None:
    plan = make_plan()
    unsure = Outcome(plan=plan, backend="virtual", status=Status.PASSED, lost=True)

    assert plan_retry(request_of(plan, backend="virtual"), unsure) is None


def test_a_failed_run_is_retried_only_if_the_host_disturbed_it(make_plan: MakePlan) -> None:
    request = request_of(make_plan("lost"))
    failed = run_plan(request)
    assert (failed.status, failed.impairments) == (Status.FAILED, "")
    disturbed = replace(failed, impairments="this host was delayed by 10 ms")

    assert plan_retry(request, failed) is None
    assert is_final(request, failed)
    assert plan_retry(request, disturbed) is not None
    assert not is_final(request, disturbed)


def plan_without_querier(folder, profile):
    file = folder / f"{profile}.scenario.yaml"
    file.write_text(
        "scenario: No querier\nsource: a test\nspeed: 100\n"
        f"network: {{switches: {{sw: {{profile: {profile}}}}}, nodes: {{n: {{count: 2, on: sw}}}}}}\n"
        "traffic: {probe: {group: 239.9.8.7, rate: 1/s}}\n"
        "expect: [{deliver: probe, until: 600s, result: all}]\n"
    )
    return build(load(file).variants[0])


@pytest.mark.parametrize(
    ("profile", "lost", "retried"),
    [("class-c", False, False), ("class-c", True, True), ("class-d", False, True)],
    ids=["model fails too", "host dropped frames", "model passes"],
)
def test_delayed_failure_is_final_only_if_the_model_confirms_it(tmp_path, profile, lost, retried):
    failed = predict(plan_without_querier(tmp_path, "class-c")).outcome
    assert failed.status is Status.FAILED
    plan = plan_without_querier(tmp_path, profile)
    delayed = replace(failed, plan=plan, virtual=False, delay_s=1.9, lost=lost, impairments="a delay")

    assert (plan_retry(request_of(plan), delayed) is not None) is retried


@pytest.mark.parametrize(
    ("delay_s", "lost", "retried"), [(0.05, False, False), (0.05, True, True), (1.0, False, True)]
)
def test_failure_of_the_installed_corosync_is_final_after_a_short_delay(tmp_path, delay_s, lost, retried):
    failed = predict(plan_without_querier(tmp_path, "class-c")).outcome
    file = tmp_path / "cluster.scenario.yaml"
    file.write_text(
        "scenario: A cluster\nsource: a test\nduration: 60s\n"
        "network: {switches: {sw: {profile: class-c}}, nodes: {n: {count: 2, on: sw}}}\n"
        "traffic: {ring: {corosync: all, tool: system, token: 3s}}\n"
    )
    plan = build(load(file).variants[0])
    delayed = replace(failed, plan=plan, virtual=False, delay_s=delay_s, lost=lost, impairments="a delay")

    assert (plan_retry(request_of(plan), delayed) is not None) is retried


@pytest.fixture
def attempts(pool, make_plan):
    """Return the folders of a disturbed run and of its retry."""
    pool.submit("a", request_of(make_plan("late")))
    last = pool.wait("a").folder
    return last.with_name("small-late-fake-7"), last


def test_report_omits_a_superseded_attempt_unless_it_is_named(attempts, tmp_path):
    def report(*folders):
        page = tmp_path / "report.html"
        assert execute(["report", *map(str, folders), "-o", str(page)]) == 0
        return page.read_text()

    first, last = attempts
    assert report(first.parent) == report(last) != report(first, last)


def test_new_run_supersedes_the_retry_of_an_earlier_run(attempts, make_plan):
    first, last = attempts
    assert run_plan(request_of(make_plan("late"))).folder == first

    assert (is_superseded(first), is_superseded(last)) == (False, True)


@pytest.mark.parametrize("removed", [0, 1])
def test_only_remaining_attempt_is_not_superseded(attempts, removed):
    shutil.rmtree(attempts[removed])

    assert not is_superseded(attempts[1 - removed])


def stalled(outcome, plan):
    return replace(
        outcome, plan=plan, virtual=False, delay_s=plan.speed, impairments="a stall", is_pass_doubtful=True
    )


def test_stalled_run_is_repeated_unchanged_before_it_is_slowed_down(tmp_path):
    failed = predict(plan_without_querier(tmp_path, "class-c")).outcome
    request = request_of(plan_without_querier(tmp_path, "class-d"))
    retries = []
    while request := plan_retry(request, stalled(failed, request.plan)):
        retries.append(request)

    assert [(item.plan.speed, item.alone) for item in retries] == [
        *[(100, False)] * 3,
        (25, False),
        (6.25, False),
        (pytest.approx(5, rel=0.05), True),
    ]
    assert len({item.suffix for item in retries}) == len(retries)


@pytest.mark.parametrize(("profile", "is_doubted"), [("class-d", False), ("class-c", True)])
def test_pass_during_a_stall_is_doubted_unless_the_model_passes(tmp_path, profile, is_doubted):
    passed = predict(plan_without_querier(tmp_path, "class-d")).outcome
    outcome = stalled(passed, plan_without_querier(tmp_path, profile))

    codes = {item.code for item in retry.with_stall_assumption(outcome).assumptions}

    assert (plan_retry(request_of(outcome.plan), outcome) is not None) is is_doubted
    assert ("host-load" in codes) is is_doubted


def test_run_with_constant_delays_is_slowed_down_at_once(tmp_path):
    failed = predict(plan_without_querier(tmp_path, "class-c")).outcome
    request = request_of(plan_without_querier(tmp_path, "class-d"))
    overloaded = replace(stalled(failed, request.plan), real_s=6.0, delay_count=40)

    assert plan_retry(request, overloaded).plan.speed == 25
