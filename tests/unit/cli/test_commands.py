import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

import multicast_harness
from _mcast.cli import _COMMANDS, _SIMILAR_COMMANDS
from _mcast.errors import ExitCode

Mcast = Callable[..., Any]
Scenario = Callable[..., Path]


def test_check_prints_ok_and_warns_of_unverified_values(mcast: Mcast, scenario: Scenario) -> None:
    file = scenario("a", "good", "lost")
    file.write_text(file.read_text("utf-8").replace("class-a", "brocade-icx"), "utf-8")

    result = mcast("check", str(file))

    assert result.code is ExitCode.PASSED
    assert result.out == "a.scenario.yaml: ok (good, lost)\n"
    assert "profile brocade-icx has unverified values" in result.err


def test_check_reports_every_error_in_every_file(mcast: Mcast, scenario: Scenario) -> None:
    scenario("good", "good")
    file = scenario("bad", "good")
    file.write_text(
        file.read_text("utf-8").replace("on: sw1", "on: sw9").replace("ring\n", "rang\n"), "utf-8"
    )
    scenario("fast", "good", speed=1000)

    result = mcast("check", "--backend", "fake", ".")

    assert result.code is ExitCode.BAD_INPUT
    assert "good.scenario.yaml: ok" in result.out
    places = [line.split(": ")[0] for line in result.err.splitlines() if "warning" not in line]
    assert places == ["bad.scenario.yaml:9:23", "bad.scenario.yaml:16:18", "fast.scenario.yaml:3:8"]


def test_check_warns_once_about_typographic_dash(mcast: Mcast, scenario: Scenario) -> None:
    file = scenario("a", "good", "lost")
    dash = "\u2013"
    walled = f"{{on: sw1, firewall: {{iptables: -A INPUT {dash}j DROP}}"
    file.write_text(
        file.read_text("utf-8").replace("{on: sw1", walled).replace("{count: 3, on: sw1", walled), "utf-8"
    )

    result = mcast("check", "--backend", "fake", str(file))

    assert result.code is ExitCode.PASSED, result.err
    warnings = [line for line in result.err.splitlines() if "typographic" in line]
    assert warnings == [
        (
            f'a.scenario.yaml:9:39: warning: "{dash}j" contains a typographic dash (U+2013); '
            'it is interpreted as "-j"'
        )
    ]


def test_check_of_empty_folder_exits_5(mcast: Mcast, tmp_path: Path) -> None:
    assert mcast("check", str(tmp_path)).code is ExitCode.NOTHING


def test_plan_describes_each_variant(mcast: Mcast, scenario: Scenario) -> None:
    result = mcast("plan", str(scenario("a", "good", "lost")))

    assert result.code is ExitCode.PASSED
    assert "a::good" in result.out
    assert "a::lost" in result.out
    assert "239.192.0.1" in result.out


def test_plan_as_json_is_one_document(mcast: Mcast, scenario: Scenario) -> None:
    file = scenario("a", "good", "lost")

    assert json.loads(mcast("plan", "--json", f"{file}::good").out)["variant"] == "good"
    assert [plan["variant"] for plan in json.loads(mcast("plan", "--json", str(file)).out)] == [
        "good",
        "lost",
    ]


def test_judge_reproduces_result_from_copied_folder(mcast: Mcast, scenario: Scenario, tmp_path: Path) -> None:
    file = scenario("a", "lost")
    first = mcast("run", "--backend", "fake", str(file))
    shutil.copytree(".harness/a-lost-fake-1", tmp_path / "copy")
    shutil.rmtree(".harness")
    file.unlink()

    again = mcast("judge", str(tmp_path / "copy"))

    assert again.code is first.code is ExitCode.FAILED
    assert _but_folder(again.out) == _but_folder(first.out)


def test_judge_uses_expectations_of_another_variant(mcast: Mcast, scenario: Scenario) -> None:
    file = scenario("a", "good")
    text = file.read_text("utf-8")
    other = (
        text.partition("variants:\n")[2].replace("good:", "nobody:").replace("result: all", "result: none")
    )
    file.write_text(text + other, "utf-8")
    mcast("run", "--backend", "fake", f"{file}::good")

    assert mcast("judge", ".harness/a-good-fake-1").code is ExitCode.PASSED
    result = mcast("judge", ".harness/a-good-fake-1", "--as", "nobody", "--json")
    assert result.code is ExitCode.FAILED
    assert json.loads(result.out)["variant"] == "nobody"
    assert mcast("judge", ".harness/a-good-fake-1", "--as", "god").code is ExitCode.BAD_INPUT


def test_judge_uses_edited_scenario_file(mcast: Mcast, scenario: Scenario) -> None:
    mcast("run", "--backend", "fake", str(scenario("a", "good")))
    edited = scenario("edited", "good", result="none")

    assert mcast("judge", ".harness/a-good-fake-1", "--scenario", str(edited)).code is ExitCode.FAILED


def test_judge_reports_killed_run(mcast: Mcast, scenario: Scenario) -> None:
    mcast("run", "--backend", "fake", str(scenario("a", "good")))
    records = Path(".harness/a-good-fake-1/run.jsonl")
    lines = records.read_text("utf-8").splitlines(keepends=True)
    records.write_text("".join(lines[: len(lines) // 2]), "utf-8")

    result = mcast("judge", ".harness/a-good-fake-1")

    assert result.code is ExitCode.FAILED
    assert "INCONCLUSIVE" in result.out
    assert "the run was killed" in result.out


def test_judge_of_non_run_folder_exits_4(mcast: Mcast, tmp_path: Path) -> None:
    result = mcast("judge", str(tmp_path))

    assert result.code is ExitCode.BAD_INPUT
    assert "plan.json is missing" in result.err


def test_every_command_has_help_with_examples(mcast: Mcast) -> None:
    for name in ("examples", "run", "check", "plan", "judge", "doctor"):
        result = mcast(name, "--help")
        assert result.code is ExitCode.PASSED
        assert f"mcast {name}" in result.out.partition("Examples:")[2]
    assert mcast("--version").out == f"mcast, version {multicast_harness.__version__}\n"


def test_help_starts_with_the_main_commands(mcast: Mcast) -> None:
    opening = "\n".join(mcast("--help").out.splitlines()[:16])

    commands = re.findall(r"mcast ([a-z][a-z-]+)", opening)

    assert " ".join(commands) == "examples run predict collect diagnose import check-change rehearse"


def test_help_fits_in_40_lines_of_80_columns(mcast: Mcast, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "80")

    lines = mcast("--help").out.splitlines()

    assert len(lines) <= 40
    assert max(map(len, lines)) <= 80


def test_advice_on_similar_commands_covers_existing_commands() -> None:
    for names, advice in _SIMILAR_COMMANDS.items():
        assert set(names) <= set(_COMMANDS) & set(advice.split())


@pytest.mark.parametrize("command", ["run", "predict"])
def test_help_distinguishes_similar_commands(mcast: Mcast, command: str) -> None:
    assert _SIMILAR_COMMANDS["predict", "run"] in " ".join(mcast(command, "--help").out.split())


def test_help_describes_ten_commands_and_names_each_other_command_once(mcast: Mcast) -> None:
    main, others = mcast("--help").out.partition("Main commands:\n")[2].split("Other commands:\n")

    described = re.findall(r"^  (\S+)", main, re.MULTILINE)
    named = re.sub(r"(?m)^  \S.*?  ", " ", others).replace(",", " ").split()

    assert len(described) == 10
    assert sorted(described + named) == sorted(_COMMANDS)


def test_an_unknown_command_exits_4(mcast: Mcast) -> None:
    assert mcast("frobnicate").code is ExitCode.BAD_INPUT


@pytest.mark.lab
def test_doctor_exit_code_and_hints_match_its_findings(mcast: Mcast) -> None:
    plain, as_json = mcast("doctor"), mcast("doctor", "--json")

    found = {finding["name"]: finding for finding in json.loads(as_json.out)}
    assert plain.code is as_json.code
    assert found["Linux"]["ok"]
    assert (plain.code is ExitCode.PASSED) == all(
        finding["ok"] for finding in found.values() if finding["needed"]
    )
    assert all(finding["cure"] and finding["cost"] for finding in found.values() if not finding["ok"])


def test_help_imports_nothing_heavy() -> None:
    script = "\n".join(
        (
            "import sys, _mcast.cli",
            "_mcast.cli.execute(['--help'])",
            "heavy = {'pydantic', 'pyroute2', 'networkx', 'yaml'} & set(sys.modules)",
            "sys.exit(f'imported {sorted(heavy)}' if heavy else 0)",
        )
    )
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, check=False)

    assert done.returncode == 0, done.stderr


def test_internal_error_exits_3_with_traceback(tmp_path: Path) -> None:
    script = "\n".join(
        (
            "import _mcast.cli",
            "_mcast.cli.execute = lambda arguments: 1 // 0",
            "_mcast.cli.main()",
        )
    )
    environment = os.environ | {"TMPDIR": str(tmp_path)}
    done = subprocess.run(
        [sys.executable, "-c", script], capture_output=True, text=True, check=False, env=environment
    )

    assert done.returncode == ExitCode.INTERNAL
    assert "Traceback" not in done.stderr
    assert "internal error in <string>:2: ZeroDivisionError" in done.stderr
    (kept,) = tmp_path.glob("mcast-error-*.txt")
    assert "Traceback" in kept.read_text("utf-8")
    environment["MCAST_DEBUG"] = "1"
    done = subprocess.run(
        [sys.executable, "-c", script], capture_output=True, text=True, check=False, env=environment
    )
    assert "Traceback" in done.stderr


def _but_folder(text: str) -> list[str]:
    return [line for line in text.splitlines() if not line.strip().startswith("run:")]
