"""``mcast run --compare``: two backends side by side at the command line."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from _mcast.errors import ExitCode

Mcast = Callable[..., Any]
Scenario = Callable[..., Path]

COMPARED = ("run", "--backend", "fake", "--compare", "fake-virtual")


def with_quirk(file: Path) -> Path:
    file.write_text(file.read_text(encoding="utf-8") + "quirk: a measured habit\n", encoding="utf-8")
    return file


def test_matching_runs_pass_with_one_line(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*COMPARED, str(scenario("a", "good")))

    assert result.code is ExitCode.PASSED
    (line,) = result.out.splitlines()
    assert line.startswith("a::good [fake seed=1]  PASSED")
    assert line.endswith("; same result on fake-virtual")
    assert sorted(path.name for path in Path(".harness").glob("*-*")) == [
        "a-good-fake-1",
        "a-good-fake-virtual-1",
    ]


def test_diverging_runs_fail_and_report_location(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*COMPARED, str(scenario("a", "parts")))

    assert result.code is ExitCode.FAILED
    lines = [line.strip() for line in result.out.splitlines()]
    assert lines[0].endswith("; differs unexpectedly from fake-virtual")
    assert lines[1] == "fake and fake-virtual first differ at 5.0 s: between n1 and n2"
    assert lines[2] == "fake delivers 6 of 6 datagrams of ring from n1 to n2 until 10.0 s"
    assert lines[3] == "fake-virtual delivers none"
    assert "run: .harness/a-parts-fake-1/" in lines
    assert "run: .harness/a-parts-fake-virtual-1/" in lines
    assert lines[-1] == (
        "replay: mcast run a.scenario.yaml::parts --backend fake --compare fake-virtual --seed 1 --speed 100"
    )


def test_declared_quirk_explains_difference(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*COMPARED, str(with_quirk(scenario("a", "parts"))))

    assert result.code is ExitCode.PASSED
    assert "; differs from fake-virtual because of a known quirk" in result.out
    assert "a quirk that explains the difference: a measured habit" in result.out


def test_unused_quirk_is_reported(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*COMPARED, str(with_quirk(scenario("a", "good"))))

    assert result.code is ExitCode.PASSED
    assert "agree, although the scenario declares a quirk: a measured habit" in result.out


def test_in_process_backend_can_be_the_primary_backend(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast("run", "--backend", "fake-virtual", "--compare", "fake", str(scenario("a", "parts")))

    assert result.code is ExitCode.FAILED
    assert result.out.startswith("a::parts [fake-virtual seed=1]  FAILED")
    assert "fake-virtual and fake first differ at 5.0 s" in result.out
    assert "fake-virtual delivers none of 6 datagrams" in result.out


def test_failed_run_also_reports_comparison_result(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*COMPARED, str(scenario("a", "lost")))

    assert result.code is ExitCode.FAILED
    assert result.out.startswith("a::lost [fake seed=1]  FAILED")
    assert "; same result on fake-virtual" in result.out.splitlines()[0]


def test_comparison_disturbed_by_host_is_retried_alone(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*COMPARED, str(scenario("a", "uncertain")))

    assert result.code is ExitCode.PASSED
    assert "same result on fake-virtual" in result.out
    assert "retried at speed 25 because this host dropped 7 frames (backlog)" in result.out


def test_a_lab_that_breaks_is_not_compared(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*COMPARED, str(scenario("a", "broken")))

    assert result.code is ExitCode.INTERNAL
    assert not Path(".harness/a-broken-fake-virtual-1").exists()


def test_json_contains_both_runs_and_comparison(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*COMPARED, "--json", str(scenario("a", "parts")))

    found = json.loads(result.out)
    assert found["comparison"]["agreement"] == "parted"
    first = found["comparison"]["partings"][0]
    assert (first["subject"], first["at_s"], first["hosts"]) == ("delivery", 5.0, ["n1", "n2"])
    assert found["other"]["backend"] == "fake-virtual"
    assert found["other"]["status"] == "failed"
    alone = json.loads(mcast("run", "--backend", "fake", "--json", str(scenario("a", "good"))).out)
    assert "comparison" not in alone


@pytest.mark.parametrize(
    ("options", "words"),
    [
        (("--compare", "modell"), "unknown backend 'modell'"),
        (("--compare", "fake"), "cannot compare backend fake with itself"),
        (
            ("--compare", "fake-hostless"),
            "fake-hostless because both build labs; one of the two backends must be model",
        ),
        (("--compare", "model", "--hold"), "--hold cannot be combined with --compare"),
    ],
)
def test_invalid_comparison_is_rejected_before_running(
    mcast: Mcast, scenario: Scenario, options: tuple[str, ...], words: str
) -> None:
    result = mcast("run", "--backend", "fake", *options, str(scenario("a", "good")))

    assert result.code is ExitCode.BAD_INPUT
    assert words in result.err
    assert not Path(".harness").exists()


def test_empty_quirk_is_rejected(mcast: Mcast, scenario: Scenario) -> None:
    file = scenario("a", "good")
    file.write_text(file.read_text(encoding="utf-8") + 'quirk: ""\n', encoding="utf-8")

    result = mcast("check", str(file))

    assert result.code is ExitCode.BAD_INPUT
    assert "a.scenario.yaml:19:8: the value is too short" in result.err
