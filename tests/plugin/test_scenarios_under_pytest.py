"""The plugin as a user meets it: whole pytest runs, with a backend that needs no kernel."""

import json
import os
import signal
import subprocess
import sys
import time
import xml.etree.ElementTree as ET
from collections.abc import Callable
from pathlib import Path

import pytest

# Runs in this process forget what they import; yaml's C part must not be imported twice.
import _mcast.pytest_plugin.items  # noqa: F401
from _mcast.engine.runner.pace import Pace
from _mcast.engine.runner.workers import Worker

pytest_plugins = "pytester"

LIMIT_S = 30.0


HEAD = """scenario: Three nodes on one switch
source: a test
speed: {speed}
duration: {duration}
network:
  switches:
    sw1: {{profile: class-a}}
  nodes:
    n: {{count: 3, on: sw1}}
traffic:
  ring: {{group: 239.192.0.1, rate: 1/s}}
variants:
"""
VARIANT = """  {name}:
    role: {role}
    expect:
      - deliver: ring
        until: 10s
        result: all
"""

Scenario = Callable[..., Path]


@pytest.fixture
def scenario(pytester: pytest.Pytester, fakes: str) -> Scenario:
    """Write scenario files; the names of variants tell the fake backend what goes wrong."""
    options = "--strict-markers --strict-config -p no:hypothesispytest"
    pytester.makeini(f"[pytest]\naddopts = {options}\nfilterwarnings = error\n")

    def write(name: str, *variants: str, speed: int = 100, duration: str = "11s") -> Path:
        file = pytester.path / f"{name}.scenario.yaml"
        file.parent.mkdir(parents=True, exist_ok=True)
        roles = {"lost": "fault"}
        parts = [
            VARIANT.format(name=variant_name, role=roles.get(variant_name, "control"))
            for variant_name in variants
        ]
        file.write_text(HEAD.format(speed=speed, duration=duration) + "".join(parts), encoding="utf-8")
        return file

    return write


def run(pytester: pytest.Pytester, *options: str) -> pytest.RunResult:
    return pytester.runpytest_inprocess("--harness-backend", "fake", *options)


def runs(pytester: pytest.Pytester) -> list[str]:
    """The folders of the labs that were started."""
    folder = pytester.path / ".harness"
    return sorted(path.name for path in folder.glob("[!.]*")) if folder.exists() else []


def test_each_variant_is_an_item_with_a_stable_id(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("querier/lost", "good", "lost")

    result = run(pytester, "--collect-only", "-q")

    result.stdout.fnmatch_lines(
        ["querier/lost.scenario.yaml::good[[]fake]", "querier/lost.scenario.yaml::lost[[]fake]"]
    )
    assert runs(pytester) == []


def test_passes_and_failures_are_reported_each_by_its_own_item(
    pytester: pytest.Pytester, scenario: Scenario
) -> None:
    scenario("a", "good", "lost")
    scenario("b", "good")

    result = run(pytester)

    result.assert_outcomes(passed=2, failed=1)
    assert result.ret == pytest.ExitCode.TESTS_FAILED
    result.stdout.fnmatch_lines(
        ["*a::lost*FAILED*", "*a.scenario.yaml:22*", "*replay: mcast run a.scen*::lost*"]
    )
    result.stdout.no_fnmatch_line("*Traceback*")
    assert runs(pytester) == ["a-good-fake-1", "a-lost-fake-1", "b-good-fake-1"]


def test_simulated_backend_runs_in_process_on_demand(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "good", "lost", "late")

    result = pytester.runpytest_inprocess("--harness-backend", "fake-virtual", "-k", "not late")

    result.assert_outcomes(passed=1, failed=1, deselected=1)
    result.stdout.fnmatch_lines(
        ["*a::lost*FAILED*", "*replay: mcast run a.scen*::lost --backend fake-virtual*"]
    )
    assert runs(pytester) == ["a-good-fake-virtual-1", "a-lost-fake-virtual-1"]
    logs = [path.name for path in (pytester.path / ".harness").rglob("lab.log")]
    assert logs == []


def test_model_runs_on_host_that_cannot_run_labs(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "good", "other")

    result = pytester.runpytest_inprocess(
        "--harness-backend", "model", "--harness-backend", "fake-hostless", "--harness-require"
    )

    result.assert_outcomes(passed=2, failed=2)
    assert runs(pytester) == ["a-good-model-1", "a-other-model-1"]


@pytest.mark.slow
def test_ctrl_c_during_in_process_run_ends_session(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "stopped", "good")

    result = pytester.runpytest_inprocess("--harness-backend", "fake-virtual", no_reraise_ctrlc=True)

    assert result.ret == pytest.ExitCode.INTERRUPTED
    assert runs(pytester) == ["a-stopped-fake-virtual-1"]


@pytest.mark.slow
def test_only_items_selected_by_id_keyword_or_marker_are_started(
    pytester: pytest.Pytester, scenario: Scenario
) -> None:
    scenario("a", "good", "lost", "other")

    run(pytester, "a.scenario.yaml::good[fake]").assert_outcomes(passed=1)
    assert runs(pytester) == ["a-good-fake-1"]
    run(pytester, "-k", "other").assert_outcomes(passed=1, deselected=2)
    assert runs(pytester) == ["a-good-fake-1", "a-other-fake-1"]
    run(pytester, "-m", "fault").assert_outcomes(failed=1, deselected=2)
    run(pytester, "-m", "scenario").assert_outcomes(passed=2, failed=1)


@pytest.mark.slow
def test_last_failed_runs_only_the_failed(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "good", "lost", "other")
    run(pytester)

    run(pytester, "--lf").assert_outcomes(failed=1)


def test_labs_run_concurrently_while_host_is_idle(
    pytester: pytest.Pytester, scenario: Scenario, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Pace, "has_room", lambda self: True)
    labs_at_reap: list[list[str]] = []
    reap = Worker.reap
    monkeypatch.setattr(Worker, "reap", lambda worker: labs_at_reap.append(runs(pytester)) or reap(worker))
    for name in "abcd":
        scenario(name, "good")

    run(pytester).assert_outcomes(passed=4)

    assert labs_at_reap[0] == [f"{name}-good-fake-1" for name in "abcd"]


def test_exit_first_cancels_the_rest(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "lost")
    scenario("b", "slow", speed=1)

    run(pytester, "-x").assert_outcomes(failed=1)

    for records in (pytester.path / ".harness").glob("b-*/run.jsonl"):
        assert '"status":"complete"' not in records.read_text("utf-8")
    # The log is missing or empty if the lab was cancelled before it wrote its process ID.
    for log in (pytester.path / ".harness").glob("b-*/fake.log"):
        for pid in log.read_text("ascii").split()[:1]:
            with pytest.raises(ProcessLookupError):
                os.kill(int(pid), 0)


@pytest.mark.slow
def test_invalid_file_reports_all_errors_and_other_files_are_collected(
    pytester: pytest.Pytester, scenario: Scenario
) -> None:
    scenario("good", "good")
    bad = scenario("bad", "good")
    bad.write_text(
        bad.read_text("utf-8").replace("traffic:", "trafic:").replace("on: sw1", "on: sw9"), "utf-8"
    )

    result = run(pytester, "--continue-on-collection-errors")

    result.assert_outcomes(passed=1, errors=1)
    result.stdout.fnmatch_lines(["bad.scenario.yaml:*:*: *trafic*"])
    assert runs(pytester) == ["good-good-fake-1"]
    assert run(pytester).ret == pytest.ExitCode.INTERRUPTED


THEIRS = {
    "theirs": "name: log in\nsteps: [{click: button}]\n",
    "a-list": "- one\n- two\n",
    "a-template": "{{ title }}: [\n",
}


@pytest.mark.slow
def test_scenario_files_of_other_tools_are_ignored(pytester: pytest.Pytester, scenario: Scenario) -> None:
    pytester.makepyfile(test_mine="def test_one():\n    assert 1 == 1\n")
    for name, text in THEIRS.items():
        pytester.path.joinpath(f"{name}.scenario.yaml").write_text(text, "utf-8")

    result = run(pytester)
    result.assert_outcomes(passed=1)
    result.stdout.no_fnmatch_line("*not multicast-harness scenarios*")

    scenario("mine", "good")
    result = run(pytester)
    result.assert_outcomes(passed=2)
    names = ", ".join(f"{name}.scenario.yaml" for name in sorted(THEIRS))
    result.stdout.fnmatch_lines([f"skipped files that are not multicast-harness scenarios: {names}"])


def test_explicitly_selected_draft_is_a_usage_error(pytester: pytest.Pytester, scenario: Scenario) -> None:
    pytester.path.joinpath("draft.scenario.yaml").write_text("scenario: A title\n", "utf-8")

    result = run(pytester, "draft.scenario.yaml")

    assert result.ret == pytest.ExitCode.USAGE_ERROR
    result.stdout.fnmatch_lines(
        ["skipped files that are not multicast-harness scenarios: draft.scenario.yaml"]
    )


def test_reports_point_at_the_line_of_the_variant(pytester: pytest.Pytester, scenario: Scenario) -> None:
    file = scenario("a", "good", "lost")
    lines = file.read_text("utf-8").splitlines()

    items, _ = pytester.inline_genitems("--harness-backend", "fake")

    places = [item.reportinfo()[1] for item in items]
    assert [lines[place or 0].strip() for place in places] == ["good:", "lost:"]


def test_unsupported_host_fails_with_hint_unless_skips_are_allowed(
    pytester: pytest.Pytester, scenario: Scenario
) -> None:
    scenario("a", "good")

    result = pytester.runpytest_inprocess(
        "--harness-backend", "fake-hostless", "-rs", "--harness-allow-skips"
    )
    result.assert_outcomes(skipped=1)
    result.stdout.fnmatch_lines(["*network namespaces are missing; fix: run as root*"])

    result = pytester.runpytest_inprocess("--harness-backend", "fake-hostless")
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*network namespaces are missing; fix: run as root*"])


@pytest.mark.parametrize(
    ("variant", "words"),
    [("broken", "netlink: the kernel refused it"), ("bug", "*ZeroDivisionError: a mistake in the lab")],
)
def test_broken_lab_fails_with_its_error_message(
    pytester: pytest.Pytester, scenario: Scenario, variant: str, words: str
) -> None:
    scenario("a", variant)

    result = run(pytester)

    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines([words])


def test_run_invalidated_by_host_load_is_retried(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "late")

    result = run(pytester, "--harness-notes")

    result.assert_outcomes(passed=1)
    result.stdout.fnmatch_lines(["a.scenario.yaml::late[[]fake]: retried at speed 25 because *"])
    assert runs(pytester) == ["a-late-fake-1", "a-late-fake-1-retry"]


@pytest.mark.slow
def test_rerunfailures_starts_new_lab_for_each_rerun(
    pytester: pytest.Pytester, scenario: Scenario, monkeypatch: pytest.MonkeyPatch
) -> None:
    labs: list[int] = []
    reap = Worker.reap
    monkeypatch.setattr(Worker, "reap", lambda worker: labs.append(worker.pid) or reap(worker))
    scenario("a", "lost")

    result = run(pytester, "--reruns", "2")

    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*1 failed, 2 rerun*"])
    assert len(set(labs)) == 3


def test_xfail_for_failed_delivery_does_not_hide_a_broken_lab(
    pytester: pytest.Pytester, scenario: Scenario, fakes: str
) -> None:
    scenario("a", "lost", "broken")
    pytester.makeconftest(
        fakes
        + """
import pytest
def pytest_collection_modifyitems(items):
    from _mcast.pytest_plugin.items import DeliveryFailedError
    for item in items:
        item.add_marker(pytest.mark.xfail(raises=DeliveryFailedError))
"""
    )

    run(pytester).assert_outcomes(xfailed=1, failed=1)


def test_a_skipped_item_has_no_lab(pytester: pytest.Pytester, scenario: Scenario, fakes: str) -> None:
    scenario("a", "good")
    pytester.makeconftest(
        fakes
        + """
import pytest
def pytest_collection_modifyitems(items):
    for item in items:
        item.add_marker(pytest.mark.skip(reason="not today"))
"""
    )

    run(pytester).assert_outcomes(skipped=1)
    assert runs(pytester) == []


def test_junit_report_includes_replay_information(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "lost")

    run(pytester, "--junitxml=out.xml", "--harness-seed", "42")

    (case,) = ET.parse(pytester.path / "out.xml").getroot().iter("testcase")
    found = {prop.get("name"): prop.get("value") for prop in case.iter("property")}
    assert found["backend"] == "fake"
    assert found["seed"] == "42"
    assert found["kernel"] == os.uname().release
    assert Path(found["run_folder"] or "").name == "a-lost-fake-42"
    failure = case.find("failure")
    assert failure is not None
    assert "a::lost" in (failure.text or "")


def test_each_backend_gets_a_separate_item(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "good")

    run(pytester, "--harness-backend", "fake-hostless").assert_outcomes(passed=1, failed=1)


def test_an_unknown_backend_is_a_usage_error(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "good")

    result = pytester.runpytest_inprocess("--harness-backend", "nets")

    assert result.ret == pytest.ExitCode.USAGE_ERROR
    result.stderr.fnmatch_lines(["*unknown backend 'nets'*fake*netns*"])


def test_run_folder_location_is_configurable(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "good")

    run(pytester, "--harness-folder", "elsewhere", "--harness-jobs", "1").assert_outcomes(passed=1)

    assert (pytester.path / "elsewhere" / "a-good-fake-1" / "run.jsonl").exists()


def test_other_tests_are_unaffected(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "good")
    pytester.makepyfile(test_mine="def test_one():\n    assert 1 == 1\n")

    run(pytester).assert_outcomes(passed=2)


@pytest.mark.slow
def test_without_scenarios_nothing_heavy_is_imported(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(
        test_mine="""
        import sys

        def test_imports():
            heavy = {"pydantic", "pyroute2", "networkx", "yaml", "click"}
            assert heavy & set(sys.modules) == set()
        """
    )

    result = pytester.runpytest_subprocess("-p", "no:hypothesispytest")

    result.assert_outcomes(passed=1)


@pytest.mark.slow
def test_unselected_lab_tests_start_no_kernel(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "good")
    pytester.makepyfile(
        test_mine="""
        import sys
        import pytest

        @pytest.mark.mcast_lab("a.scenario.yaml", seeds=range(2))
        def test_lab(mcast_lab): pass

        def test_imports():
            assert not {"pydantic", "_mcast.engine.virtual"} & set(sys.modules)
        """
    )

    result = pytester.runpytest_subprocess("-p", "no:hypothesispytest", "test_mine.py", "-k", "imports")

    result.assert_outcomes(passed=1, deselected=2)


@pytest.mark.slow
@pytest.mark.usefixtures("warm_python")
def test_xdist_workers_run_their_items(pytester: pytest.Pytester, scenario: Scenario) -> None:
    for name in ("a", "b"):
        scenario(name, "good", "lost")

    result = pytester.runpytest_subprocess("--harness-backend", "fake", "-n", "2", "-p", "no:cacheprovider")

    result.assert_outcomes(passed=2, failed=2)
    assert runs(pytester) == ["a-good-fake-1", "a-lost-fake-1", "b-good-fake-1", "b-lost-fake-1"]


@pytest.mark.slow
@pytest.mark.usefixtures("warm_python")
def test_html_reports_show_the_run(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "lost")

    pytester.runpytest_subprocess("--harness-backend", "fake", "--html", "out.html", "--self-contained-html")

    assert "replay: mcast run" in (pytester.path / "out.html").read_text("utf-8")


TIMEOUT_PLUGIN = """
import pytest
from _mcast.engine.runner.pool import Pool

poll = Pool.poll

def poll_until_timeout(pool, key, timeout_s):
    '''Fail the waiting test, as the signal handler of pytest-timeout does, once its lab is running.'''
    if any(b'"membership"' in path.read_bytes() for path in Path().glob(".harness/a-slow-*/run.jsonl")):
        Pool.poll = poll
        pytest.fail("Timeout")
    return poll(pool, key, timeout_s)

Pool.poll = poll_until_timeout
"""


@pytest.mark.slow
@pytest.mark.usefixtures("warm_python")
def test_timeout_of_a_test_cancels_its_lab(pytester: pytest.Pytester, scenario: Scenario, fakes: str) -> None:
    scenario("a", "slow", speed=1, duration="600s")
    scenario("b", "good")
    pytester.makeconftest(f"{fakes}from pathlib import Path\n{TIMEOUT_PLUGIN}")

    result = pytester.runpytest_subprocess("--harness-backend=fake", "--harness-jobs=1", timeout=LIMIT_S)

    result.assert_outcomes(failed=1, passed=1)
    assert (pytester.path / ".harness/a-slow-fake-1/fake.log").read_text("ascii").endswith("torn down\n")


@pytest.mark.slow
def test_ctrl_c_tears_down_labs_and_exits(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "slow", speed=1, duration="60s")
    log = pytester.path / ".harness" / "a-slow-fake-1" / "fake.log"
    records_file = log.with_name("run.jsonl")
    command = (sys.executable, "-m", "pytest", "--harness-backend", "fake")
    with subprocess.Popen(command, cwd=pytester.path, stdout=subprocess.PIPE, text=True) as process:
        deadline_s = time.monotonic() + LIMIT_S
        while not (records_file.exists() and '"membership"' in records_file.read_text("utf-8")):
            assert time.monotonic() < deadline_s, "the lab did not start"
            assert process.poll() is None, "pytest ended before its lab started"
            time.sleep(0.01)
        process.send_signal(signal.SIGINT)
        output, _ = process.communicate(timeout=LIMIT_S)

    assert process.returncode == pytest.ExitCode.INTERRUPTED
    assert "KeyboardInterrupt" in output
    assert log.read_text("ascii").endswith("torn down\n")
    records = [json.loads(line) for line in records_file.read_text("utf-8").splitlines()]
    assert records[-1]["status"] == "interrupted"


@pytest.mark.slow
@pytest.mark.parametrize("workers", [(), ("-n", "1")])
@pytest.mark.usefixtures("warm_python")
def test_hold_option_leaves_first_failed_lab_running(
    pytester: pytest.Pytester, scenario: Scenario, workers: tuple[str, ...]
) -> None:
    scenario("a", "good", "lost")
    scenario("b", "lost")

    result = pytester.runpytest_subprocess("--harness-backend", "fake", "--harness-hold", *workers)

    result.assert_outcomes(passed=1, failed=2)
    notes = {
        line
        for line in result.outlines
        if "note: the lab is still running; enter it with mcast shell --lab " in line
    }
    assert len(notes) == 1
    logs = [path.read_text("ascii") for path in (pytester.path / ".harness").glob("*/fake.log")]
    (kept,) = [log for log in logs if not log.endswith("torn down\n")]
    os.kill(int(kept), signal.SIGKILL)  # ProcessLookupError if it had not gone on
