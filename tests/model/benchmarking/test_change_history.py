"""Tests of the scoring in ``benchmarks/accuracy/change_history.py``, with invented commits."""

import json
import subprocess
from pathlib import Path

import pytest

from benchmarks.accuracy.change_history import (
    Case,
    Result,
    build_cases,
    load_case,
    main,
    score,
    unmet_requirements,
)

SWITCH = """\
hostname alder
vlan 10
interface GigabitEthernet1/0/1
 description otter1
 switchport mode access
 switchport access vlan 10
interface GigabitEthernet1/0/2
 description otter2
 switchport mode access
 switchport access vlan 10
"""


def write_case(folder: Path, label: str, added: str) -> None:
    for side, text in (("old", SWITCH), ("new", f"{SWITCH}{added}\n")):
        (folder / side).mkdir(parents=True)
        (folder / side / "alder.cfg").write_text(text)
    lines = [{"side": "new", "file": "alder.cfg", "line": 11}] if label == "disruptive" else []
    (folder / "label.json").write_text(json.dumps({"label": label, "reason": "Invented.", "lines": lines}))


def make_case(label: str) -> Case:
    return Case(folder=Path("case"), label=label, reason="", lines=frozenset({("old/alder.cfg", 6)}))


@pytest.mark.slow
def test_correctly_checked_commits_meet_the_requirements(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    write_case(tmp_path / "port-shut", "disruptive", " shutdown")
    write_case(tmp_path / "vlan-added", "harmless", "vlan 20")
    code = main([str(tmp_path), "--jobs", "2"])
    output = capsys.readouterr().out
    assert code == 0, output
    assert "disruptive commits that fail with the right line: 1 of 1 (100.0%)" in output


def test_cases_are_built_from_a_list_and_a_clone(tmp_path: Path) -> None:
    clone = tmp_path / "clones/owner/site"
    (clone / "configs").mkdir(parents=True)
    git = ("git", "-C", str(clone), "-c", "user.name=test", "-c", "user.email=test@example.org")
    subprocess.run((*git, "init", "-q"), check=True)
    (clone / "notes.txt").write_text("Not a configuration.")
    for text in (SWITCH, f"{SWITCH} shutdown\n"):
        (clone / "configs/alder.cfg").write_text(text)
        subprocess.run((*git, "add", "."), check=True)
        subprocess.run((*git, "commit", "-q", "-m", "Edit"), check=True)
    sample = tmp_path / "sample.tsv"
    sample.write_text(
        "repository\tcommit\tpaths\tlabel\tlines\treason\n"
        "owner/site\tHEAD\tconfigs/.*\tdisruptive\tnew/configs/alder.cfg:11\tInvented.\n"
    )

    build_cases(sample, tmp_path / "clones", tmp_path / "cases")

    case = load_case(tmp_path / "cases/owner-site-HEAD")
    assert case.lines == {("new/configs/alder.cfg", 11)}
    assert (case.folder / "old/configs/alder.cfg").read_text() == SWITCH
    assert (case.folder / "new/configs/alder.cfg").read_text() == f"{SWITCH} shutdown\n"
    assert not (case.folder / "new/notes.txt").exists()


def test_missing_clone_is_rejected(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit):
        main([str(tmp_path / "cases"), "--clones", str(tmp_path / "clones")])
    assert str(tmp_path / "clones") in capsys.readouterr().err


def test_unknown_label_is_rejected(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    write_case(tmp_path / "port-shut", "harmful", " shutdown")
    with pytest.raises(SystemExit):
        main([str(tmp_path)])
    assert 'unknown label "harmful"' in capsys.readouterr().err


@pytest.mark.parametrize(
    ("file", "line", "outcome"),
    [("old/alder.cfg", 6, "failed"), ("new/alder.cfg", 6, "wrong line"), ("old/alder.cfg", 0, "wrong line")],
)
def test_nested_responsible_line_must_match_side_and_number(file: str, line: int, outcome: str) -> None:
    report = {"status": "failed", "networks": [{"responsible": [{"file": file, "line": line}]}]}
    assert score(make_case("disruptive"), report, 0).outcome == outcome


@pytest.mark.parametrize(
    ("disruptive", "harmless", "met"),
    [
        (["failed"] * 4 + ["unverified"], ["passed"] * 17 + ["failed"] * 3, True),
        (["failed"] * 3 + ["wrong line"], ["passed"], False),
        (["failed"] * 9 + ["passed"], ["passed"], False),
        (["failed"] * 9 + ["error"], ["passed"], False),
        (["failed"], ["passed"] * 5 + ["unverified"], False),
        (["failed"], [], False),
    ],
)
def test_requirements_exclude_cosmetic_commits(disruptive: list[str], harmless: list[str], met: bool) -> None:
    results = []
    for label, outcomes in (
        ("disruptive", disruptive),
        ("harmless", harmless),
        ("cosmetic", ["passed"] * 50),
    ):
        results += [Result(case=make_case(label), outcome=name, detail="", elapsed_s=0) for name in outcomes]
    assert (not list(unmet_requirements(results))) == met
