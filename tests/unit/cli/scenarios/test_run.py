import json
import shlex
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from _mcast.engine.runner.pool import Pool
from _mcast.errors import ExitCode

Mcast = Callable[..., Any]
Scenario = Callable[..., Path]

FAKE = ("run", "--backend", "fake")


def test_passing_run_prints_one_line_and_exits_0(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*FAKE, str(scenario("a", "good")))

    assert result.code is ExitCode.PASSED
    (line,) = result.out.splitlines()
    assert line.startswith("a::good [fake seed=1]  PASSED")
    assert result.err == ""


def test_failing_run_ends_with_replay_command(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*FAKE, str(scenario("a", "lost")), "--seed", "9", "--speed", "50")

    assert result.code is ExitCode.FAILED
    assert result.out.splitlines()[-1].strip() == (
        "replay: mcast run a.scenario.yaml::lost --backend fake --seed 9 --speed 50"
    )
    assert Path(".harness/a-lost-fake-9/run.jsonl").exists()


@pytest.mark.slow
@pytest.mark.parametrize("name", ["two words", "it's", "-dash", "a::b", "größe", "$HOME;[1]"])
def test_the_replay_command_works_as_pasted(mcast: Mcast, scenario: Scenario, name: str) -> None:
    scenario(name, "lost")
    first = mcast(*FAKE, ".", "--folder", "my runs", "--pcap", "sw1:p2", "--compare", "fake-virtual")
    again = first.out.splitlines()[-1].strip().removeprefix("replay: ")

    assert "--hold" not in again
    command, *arguments = shlex.split(again)
    second = mcast(*arguments)

    assert command == "mcast"
    assert second.code is first.code is ExitCode.FAILED
    assert second.out.splitlines()[-1] == first.out.splitlines()[-1]
    assert {"--pcap", "sw1:p2", "--folder", "my runs", "--compare"} <= set(arguments)


def test_runs_are_counted_and_worst_result_sets_exit_code(mcast: Mcast, scenario: Scenario) -> None:
    scenario("a", "good", "lost")
    scenario("b", "good")

    result = mcast(*FAKE, ".")

    assert result.code is ExitCode.FAILED
    assert result.err.startswith("2 passed, 1 failed in ")
    assert [line.split()[0] for line in result.out.splitlines() if "::" in line and "[" in line] == [
        "a::good",
        "a::lost",
        "b::good",
    ]


def test_quiet_prints_only_non_passing_runs(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*FAKE, "-q", str(scenario("a", "good", "lost")))

    assert "a::good" not in result.out
    assert "a::lost" in result.out


def test_variant_is_selected_by_suffix_or_option(mcast: Mcast, scenario: Scenario) -> None:
    file = scenario("a", "good", "lost")

    assert mcast(*FAKE, f"{file}::good").code is ExitCode.PASSED
    assert mcast(*FAKE, f"{file}::good[fake]").code is ExitCode.PASSED
    assert mcast(*FAKE, str(file), "--variant", "good").code is ExitCode.PASSED


def test_unknown_variant_is_usage_error_with_suggestion(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*FAKE, f"{scenario('a', 'good', 'lost')}::god")

    assert result.code is ExitCode.BAD_INPUT
    assert 'did you mean "good"?' in result.err
    assert not Path(".harness").exists()


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (("nowhere.yaml",), "nowhere.yaml: no such file or folder"),
        (("a.scenario.yaml", "--pcap", "sw1"), "SWITCH:PORT"),
        (("a.scenario.yaml", "--pcap", "sw1:p9"), "has no port sw1:p9"),
        (("a.scenario.yaml", "--hold"), "--hold needs a single variant, but 2 are selected"),
        (("a.scenario.yaml", "--backend", "nets"), "unknown backend 'nets'"),
        (("a.scenario.yaml", "--jobs", "0"), "--jobs"),
        (("--frobnicate",), "--frobnicate"),
    ],
)
def test_wrong_usage_exits_4_and_builds_nothing(
    mcast: Mcast, scenario: Scenario, arguments: tuple[str, ...], words: str
) -> None:
    scenario("a", "good", "lost")

    result = mcast(*FAKE, *arguments)

    assert result.code is ExitCode.BAD_INPUT
    assert words in result.err
    assert not Path(".harness").exists()


def test_errors_in_all_files_are_reported_before_running(mcast: Mcast, scenario: Scenario) -> None:
    scenario("good", "good")
    for name in ("bad", "worse"):
        file = scenario(name, "good")
        file.write_text(file.read_text("utf-8").replace("traffic:", "trafic:"), "utf-8")

    result = mcast(*FAKE, ".")

    assert result.code is ExitCode.BAD_INPUT
    assert "bad.scenario.yaml:10:1: " in result.err
    assert "worse.scenario.yaml:10:1: " in result.err
    assert not Path(".harness").exists()


def test_unsupported_speed_exits_4_with_line_number(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*FAKE, str(scenario("a", "good", speed=1000)))

    assert result.code is ExitCode.BAD_INPUT
    assert "a.scenario.yaml:3:8: every node: a timer is too short at speed 1000" in result.out


def test_unsupported_host_exits_6_with_hint(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast("run", "--backend", "fake-hostless", str(scenario("a", "good")))

    assert result.code is ExitCode.HOST_CANNOT
    assert "network namespaces are missing; fix: run as root" in result.out
    assert "without a lab: mcast predict a.scenario.yaml::good\n" in result.out


def test_broken_lab_exits_3_with_its_error_message(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*FAKE, str(scenario("a", "broken")))

    assert result.code is ExitCode.INTERNAL
    assert "netlink: the kernel refused it" in result.out
    assert "Traceback" not in result.out + result.err


@pytest.mark.parametrize("command", [FAKE, ("predict",), ("check",)])
def test_an_empty_folder_is_named_and_exits_5(mcast: Mcast, tmp_path: Path, command: tuple[str, ...]) -> None:
    (tmp_path / "empty").mkdir()

    result = mcast(*command, str(tmp_path / "empty"))

    assert result.code is ExitCode.NOTHING
    assert result.err == f"{tmp_path / 'empty'}: this folder has no files named *.scenario.yaml\n"


@pytest.mark.parametrize("command", [FAKE, ("predict",)])
def test_warnings_are_printed_once_before_run(
    mcast: Mcast, scenario: Scenario, command: tuple[str, ...]
) -> None:
    file = scenario("a", "good", "lost")
    file.write_text(file.read_text("utf-8").replace("{profile: class-a}", "{}"), "utf-8")

    result = mcast(*command, str(file))
    warnings = [line for line in result.err.splitlines() if "warning" in line]
    assert [line.partition(": warning: ")[0] for line in warnings] == [f"{file}:7:10"]
    assert "warning" not in mcast(*command, "-q", str(file)).err


def test_json_is_one_document(mcast: Mcast, scenario: Scenario) -> None:
    file = scenario("a", "good", "lost")

    single = json.loads(mcast(*FAKE, "--json", f"{file}::good").out)
    many = json.loads(mcast(*FAKE, "--json", str(file)).out)

    assert single["status"] == "passed"
    assert single["folder"] == ".harness/a-good-fake-1"
    assert [document["status"] for document in many] == ["passed", "failed"]
    assert many[1]["replay"].startswith("mcast run a.scenario.yaml::lost")


def test_ctrl_c_tears_down_reports_and_exits_2(
    mcast: Mcast, scenario: Scenario, monkeypatch: pytest.MonkeyPatch
) -> None:
    poll = Pool.poll
    calls: list[str] = []

    def interrupted(self: Pool, key: str, timeout_s: float) -> Any:
        calls.append(key)
        if len(calls) == 1:
            raise KeyboardInterrupt
        return poll(self, key, timeout_s)

    monkeypatch.setattr(Pool, "poll", interrupted)

    result = mcast(*FAKE, str(scenario("a", "slow", speed=1)))

    assert result.code is ExitCode.INTERRUPTED
    assert "tearing down" in result.err
    assert "a::slow [fake seed=1]  INTERRUPTED" in result.out
    assert "replay: mcast run" in result.out


def test_the_summary_counts_retries_even_in_quiet_mode(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*FAKE, "--quiet", str(scenario("a", "late")))

    assert "1 passed (1 retry) in " in result.err


def test_no_retry_keeps_the_first_result(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*FAKE, "--no-retry", str(scenario("a", "late")))

    assert result.code is ExitCode.FAILED
    assert "INCONCLUSIVE" in result.out
    assert "--no-retry" in result.out.splitlines()[-1]


def test_retry_is_always_reported(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast(*FAKE, str(scenario("a", "late")))

    assert result.code is ExitCode.PASSED
    assert "retried at speed 25 because this host dropped 7 frames (backlog)" in result.out
