"""A few cases of ``benchmarks/accuracy/change_gate.py``, and checks of the benchmark itself."""

import re
from pathlib import Path

import pytest

from _mcast.cli import execute
from benchmarks.accuracy.change_gate import DEFAULT_SEED, Result, main, run_case, unmet_requirements
from support.changes.labelled_edits.cases import every_edit, generate, make_case
from support.changes.labelled_edits.sites import EDITS, PLATFORMS
from support.changes.labelled_edits.template import source


@pytest.mark.slow
def test_the_quick_cases_of_a_switch_and_a_host_meet_the_requirements(
    capsys: pytest.CaptureFixture[str],
) -> None:
    code = main(["--quick", "--platform", "cisco-ios", "--platform", "netplan"])
    output = capsys.readouterr().out
    assert code == 0, output
    assert "all 4 cases" in output


def test_every_platform_that_can_be_imported_has_cases(capsys: pytest.CaptureFixture[str]) -> None:
    execute(["import", "--help"])
    offered = re.search(r"--platform \[(.*?)\]", capsys.readouterr().out)
    assert offered
    assert set(offered[1].split("|")) <= set(PLATFORMS)


@pytest.mark.slow
def test_every_edit_is_generated_and_changes_a_file() -> None:
    cases = list(every_edit(DEFAULT_SEED, list(PLATFORMS)))
    assert len(cases) >= 300
    assert {case.edits[0].name for case in cases} == set(EDITS)
    assert [case.name for case in cases if case.old == case.new] == []


def test_templates_test_only_flags_that_exist() -> None:
    roles = {"core", "edge", "node", "nodes", "used", "lag", "jumbo", "filtered", "tagged"}
    for platform in PLATFORMS.values():
        conditions = re.findall(r"(?: @|^@if|^@stop) (.*)", source(platform.template), re.MULTILINE)
        assert set(re.findall(r"[\w-]+", " ".join(conditions))) <= {*EDITS, *PLATFORMS, *roles}


def test_a_written_case_is_the_generated_case(tmp_path: Path) -> None:
    *_, case = generate(5, 4, ["junos", "netplan"])
    assert main(["--seed", "5", "--write", case.name, str(tmp_path)]) == 0
    for side, files in (("old", case.old), ("new", case.new)):
        assert {path.name: path.read_bytes().decode() for path in (tmp_path / side).iterdir()} == files


@pytest.mark.slow
def test_is_edited_matches_only_lines_of_harmful_edit() -> None:
    cases = (make_case(1, "cisco-ios", number) for number in range(0, 1000, 2))
    case = next(case for case in cases if case.edits[0].name == "node-shut" and len(case.edits) > 2)
    right = [
        line
        for name, text in case.new.items()
        for number, line in enumerate(text.splitlines(), 1)
        if case.is_edited("new", name, number)
    ]
    assert right == [" shutdown"]


def test_a_crash_is_counted_as_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("benchmarks.accuracy.change_gate.execute", lambda arguments: 1 / 0)
    assert run_case(make_case(1, "cisco-ios", 0)).outcome == "error"


@pytest.mark.parametrize(
    ("harmful", "harmless", "met"),
    [
        (["failed"] * 9 + ["unverified"], ["passed"] * 49 + ["unverified"], True),
        (["failed"] * 8 + ["wrong line"], ["passed"], False),
        (["failed"], ["passed"] * 48 + ["unverified"], False),
        (["failed", "passed"], ["passed"], False),
        (["error"], ["passed"], False),
    ],
)
def test_requirements(harmful: list[str], harmless: list[str], met: bool) -> None:
    results = [
        Result(make_case(1, "cisco-ios", number), outcome)
        for number, outcomes in enumerate((harmful, harmless))
        for outcome in outcomes
    ]
    assert (unmet_requirements(results) == []) == met
