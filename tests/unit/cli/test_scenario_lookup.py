"""Commands find the bundled scenarios from any folder, and ignore the files of other tools."""

import json
import shutil
import sys
from collections.abc import Callable
from contextlib import redirect_stderr
from pathlib import Path
from typing import Any

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast_site.diagnosis.causes import KNOWN_CAUSES

Mcast = Callable[..., Any]
Scenario = Callable[..., Path]

ROOT = Path(__file__).parents[3]
SHIPPED = "scenarios/querier-missing/short-test-passes.scenario.yaml"


def test_a_shipped_scenario_is_found_from_any_folder(
    mcast: Mcast, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)

    result = mcast("predict", f"{SHIPPED}::as-shipped")

    assert result.code is ExitCode.PASSED
    assert (
        f"{SHIPPED} does not exist in the current folder; using the bundled copy: {ROOT / SHIPPED}\n"
        in result.err
    )


def test_substitution_is_the_last_line(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    with redirect_stderr(sys.stdout):
        execute(["predict", "-q", f"{SHIPPED}::as-shipped"])
    assert capsys.readouterr().out.endswith(f"{ROOT / SHIPPED}\n")


@pytest.mark.parametrize("arguments", [("predict", SHIPPED), ("audit", "examples/querier/old")])
def test_strict_rejects_the_bundled_copy(mcast, tmp_path, monkeypatch, arguments):
    monkeypatch.chdir(tmp_path)
    result = mcast(*arguments, "--strict")
    assert result.code is ExitCode.BAD_INPUT
    assert str(ROOT / arguments[1]) in result.err


def test_local_file_takes_precedence_over_bundled_copy(
    mcast: Mcast, scenario: Scenario, tmp_path: Path
) -> None:
    here = tmp_path / SHIPPED
    here.parent.mkdir(parents=True)
    scenario("mine", "good").rename(here)

    result = mcast("check", SHIPPED)

    assert (result.code, result.out, result.err) == (ExitCode.PASSED, f"{SHIPPED}: ok (good)\n", "")


@pytest.mark.parametrize("path", ["scenarios/nothing.scenario.yaml", "querier-missing", "schema"])
def test_missing_file_is_reported(
    mcast: Mcast, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, path: str
) -> None:
    monkeypatch.chdir(tmp_path)
    result = mcast("check", path)
    assert result.code is ExitCode.BAD_INPUT
    assert f"{path}: no such file or folder" in result.err


def test_scenarios_suggested_by_mcast_read_exist() -> None:
    offered = [f"scenarios/{kind.catalogue}.scenario.yaml" for kind in KNOWN_CAUSES if kind.catalogue]
    assert offered
    assert [path for path in offered if not (ROOT / path).is_file()] == []


def test_shipped_topology_is_found_by_name_from_any_folder(mcast: Mcast, tmp_path: Path) -> None:
    file = tmp_path / "star.scenario.yaml"
    file.write_text(
        "scenario: A star\nsource: a test\ntopology: {use: star, nodes: 4, leaves: 2}\n", encoding="utf-8"
    )
    assert mcast("check", str(file)).code is ExitCode.PASSED


def test_files_of_other_tools_are_skipped_and_listed(
    mcast: Mcast, scenario: Scenario, tmp_path: Path
) -> None:
    scenario("mine", "good")
    Path("theirs.scenario.yaml").write_text("name: log in\nsteps: []\n", encoding="utf-8")

    for command in (("check",), ("predict",), ("run", "--backend", "fake")):
        result = mcast(*command, ".")
        assert result.code is ExitCode.PASSED
        assert "skipped files that are not multicast-harness scenarios: theirs.scenario.yaml\n" in result.err

    result = mcast("check", "theirs.scenario.yaml")
    assert result.code is ExitCode.BAD_INPUT
    assert 'theirs.scenario.yaml:2:1: unknown key "steps"' in result.err


@pytest.mark.parametrize("kind", ["scenario", "topology", "profile"])
def test_schema_command_prints_editor_modeline(mcast: Mcast, kind: str) -> None:
    result = mcast("schema", kind)
    start, _, path = result.out.rstrip("\n").partition("=")
    assert start == "# yaml-language-server: $schema"
    assert json.loads(mcast("schema", kind, "--json").out) == json.loads(Path(path).read_text("utf-8"))


@pytest.mark.parametrize(("command", "path"), [("predict", "scenarios/quorum"), ("run", "scenarios")])
def test_bundled_scenarios_do_not_replace_a_missing_folder(mcast, tmp_path, monkeypatch, command, path):
    monkeypatch.chdir(tmp_path)
    result = mcast(command, path)
    assert result.code is ExitCode.BAD_INPUT
    assert str(ROOT / path) in result.err


@pytest.mark.parametrize("command", [("check",), ("predict",), ("run", "--backend", "fake")])
def test_folder_with_a_misnamed_scenario_is_rejected(mcast, scenario, command):
    scenario("mine", "good")
    shutil.copy(ROOT / "topologies/one-switch.topology.yaml", "one-switch.yaml")
    Path("other-tool.yml").write_text("name: log in\nexpect: [200]\n", encoding="utf-8")
    assert mcast(*command, ".").code is ExitCode.PASSED

    scenario("misnamed", "good").rename("misnamed.yaml")

    result = mcast(*command, ".")
    assert result.code is ExitCode.BAD_INPUT
    assert result.err.startswith("misnamed.yaml:")
    assert mcast(*command, "misnamed.yaml").code is ExitCode.PASSED
