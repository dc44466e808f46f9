import json
import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from _mcast.engine.batch import processes
from _mcast.engine.runner import backends
from _mcast.errors import ExitCode
from support.fakes import fake_lab

Mcast = Callable[..., Any]
Scenario = Callable[..., Path]


@pytest.fixture(autouse=True)
def _faked_model(monkeypatch: pytest.MonkeyPatch) -> None:
    """The command asks for the model; here it is one that does as the variant's name says."""
    monkeypatch.setitem(backends._FACTORIES, backends.MODEL, fake_lab.VirtualBackend)


def test_predict_prints_run_report_without_creating_folder(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast("predict", str(scenario("a", "good", "lost")))

    assert result.code is ExitCode.FAILED
    lines = result.out.splitlines()
    assert lines[0].startswith("a::good [fake-virtual seed=1]  PASSED  1 expectation in ")
    assert lines[-1].strip() == "replay: mcast predict a.scenario.yaml::lost --seed 1 --speed 100"
    assert result.err.startswith("1 passed, 1 failed in ")
    assert not Path(".harness").exists()


def test_seed_and_speed_options_are_applied(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast("predict", f"{scenario('a', 'lost')}::lost", "--seed", "9", "--speed", "50")

    assert result.out.splitlines()[-1].endswith("--seed 9 --speed 50")


def test_slow_predictions_run_in_parallel_and_print_in_order(
    mcast: Mcast, scenario: Scenario, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(processes, "PARALLEL_AFTER_S", -1.0)
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: {0, 1})
    files = [str(scenario(name, "good", "lost")) for name in "abc"]
    result = mcast("predict", *files)

    assert result.code is ExitCode.FAILED
    heads = [line.split()[0] for line in result.out.splitlines() if "[fake-virtual" in line]
    assert heads == [f"{name}::{variant}" for name in "abc" for variant in ("good", "lost")]
    assert result.err.startswith("3 passed, 3 failed in ")


def test_run_folders_are_written_only_on_request(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast("predict", str(scenario("a", "good")), "--folder", "runs", "--json")

    assert result.code is ExitCode.PASSED
    found = json.loads(result.out)
    assert (found["status"], found["kernel"]) == ("passed", "")
    assert (Path(found["folder"]) / "run.jsonl").exists()
    assert mcast("judge", found["folder"]).code is ExitCode.PASSED


def test_errors_in_all_files_are_reported_before_predicting(mcast: Mcast, scenario: Scenario) -> None:
    scenario("a", "good")
    scenario("b", "good", result="al")

    result = mcast("predict", ".")

    assert result.code is ExitCode.BAD_INPUT
    assert result.out == ""
    assert "b.scenario.yaml:18:17" in result.err


def test_ctrl_c_reports_partial_results(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast("predict", str(scenario("a", "good", "stopped", "other")))

    assert result.code is ExitCode.INTERRUPTED
    assert [line.split()[0] for line in result.out.splitlines() if "seed=1]" in line] == [
        "a::good",
        "a::stopped",
    ]
    assert "1 passed, 1 interrupted" in result.err


def test_run_in_virtual_time_needs_no_process(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast("run", "--backend", "fake-virtual", str(scenario("a", "lost")))

    assert result.code is ExitCode.FAILED
    assert result.out.splitlines()[-1].strip() == (
        "replay: mcast run a.scenario.yaml::lost --backend fake-virtual --seed 1 --speed 100"
    )
    assert Path(".harness/a-lost-fake-virtual-1/run.jsonl").exists()
    again = mcast("judge", ".harness/a-lost-fake-virtual-1")
    assert not again.out.splitlines()[-1].endswith("--hold")


@pytest.mark.parametrize("option", [("--hold",), ("--pcap", "sw1:p1")])
def test_lab_only_options_are_rejected(mcast: Mcast, scenario: Scenario, option: tuple[str, ...]) -> None:
    result = mcast("run", "--backend", "fake-virtual", str(scenario("a", "good")), *option)

    assert result.code is ExitCode.BAD_INPUT
    assert option[0] in result.err
    assert "the fake-virtual backend does not build one; use --backend netns" in result.err
    assert not Path(".harness").exists()
