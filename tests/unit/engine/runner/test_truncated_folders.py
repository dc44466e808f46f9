"""A run folder that was written or copied only in part never counts as a pass."""

import os
import shutil
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode, ScenarioError
from _mcast.review import stored_runs

SCENARIO = """\
scenario: the run continues after its last expectation
source: a test
duration: 12s
network: {switches: {sw1: {profile: class-d}}, nodes: {n: {count: 2, on: sw1}}}
traffic: {one: {group: 239.192.0.1, rate: 1/s}}
expect: [{deliver: one, result: all, until: 3s}]
"""
RUN = ["run", "a.scenario.yaml", "--backend", "model"]
FOLDER = Path(".harness/a-base-model-1")


@pytest.fixture(autouse=True)
def passed_run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("a.scenario.yaml").write_text(SCENARIO, encoding="utf-8")
    assert execute(RUN) is ExitCode.PASSED
    assert execute(["judge", str(FOLDER)]) is ExitCode.PASSED


def is_pass(folder):
    try:
        return stored_runs.load(folder).outcome.exit_code is ExitCode.PASSED
    except ScenarioError:
        return False


@pytest.mark.parametrize("name", ["run.jsonl", "plan.json"])
def test_no_truncated_file_passes(name):
    content = (FOLDER / name).read_bytes().rstrip()
    line_ends = [offset + 1 for offset, byte in enumerate(content) if byte == ord("\n")]
    for size in (0, len(content) // 2, len(content) - 1, *line_ends):
        (FOLDER / name).write_bytes(content[:size])

        assert execute(["judge", str(FOLDER)]) in {ExitCode.FAILED, ExitCode.BAD_INPUT}, size
        assert not is_pass(FOLDER), size


def test_judge_explains_why_met_expectations_are_not_a_pass(capsys):
    records = FOLDER / "run.jsonl"
    records.write_bytes(b"".join(records.read_bytes().splitlines(keepends=True)[:-1]))
    capsys.readouterr()

    assert execute(["judge", str(FOLDER)]) is ExitCode.FAILED

    out = capsys.readouterr().out
    assert "INCONCLUSIVE" in out
    assert "the records of this run are incomplete" in out


def test_a_plan_that_cannot_be_written_leaves_no_partial_file_and_a_visible_run(monkeypatch):
    def fail(descriptor):
        raise OSError(28, "No space left on device")

    shutil.rmtree(FOLDER)
    monkeypatch.setattr(os, "fsync", fail)

    assert execute(RUN) is ExitCode.HOST_CANNOT

    assert [path.name for path in FOLDER.iterdir()] == ["run.jsonl"]
    assert list(stored_runs.folders(FOLDER.parent)) == [FOLDER]
    assert not is_pass(FOLDER)
