"""The file of durations: what people and programs do to such a file, and how little depends on it."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from _mcast.testing.sharding import durations

KNOWN = {"scenarios/größe.scenario.yaml::lost[netns]": 3.25, "b::fine[model]": 0.5}


@pytest.fixture
def file(tmp_path):
    there = tmp_path / "durations.json"
    assert durations.store(there, KNOWN) == ""
    return there


def test_stored_durations_are_read_and_later_runs_override(file):
    assert durations.store(file, {"b::fine[model]": 0.75}) == ""
    assert durations.read(file).seconds == {**KNOWN, "b::fine[model]": 0.75}
    assert [path.name for path in file.parent.iterdir()] == [file.name]


def test_missing_file_gives_empty_durations(tmp_path):
    missing = durations.read(tmp_path / "none.json")
    assert (missing.seconds, missing.problem) == ({}, "")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
@pytest.mark.parametrize("end", ["\n", "\r\n"])
def test_file_saved_by_editor_is_read_identically(file, encoding, end):
    text = file.read_text(encoding="utf-8").replace("\n", end)
    file.write_bytes(text.encode(encoding))
    assert durations.read(file) == durations.Durations(file=file, seconds=KNOWN)
    assert durations.store(file, {"c": 1.0}) == ""
    assert durations.read(file).seconds == {**KNOWN, "c": 1.0}


def test_file_in_unsupported_encoding_is_reported_and_left_unchanged(file):
    content = file.read_text(encoding="utf-8").encode("utf-32")
    file.write_bytes(content)
    assert "UTF-8" in durations.read(file).problem
    assert "UTF-8" in durations.store(file, {"c": 1.0})
    assert file.read_bytes() == content


def test_file_with_sorted_keys_is_still_recognised(file):
    file.write_text(json.dumps(json.loads(file.read_text("utf-8")), sort_keys=True), encoding="utf-8")
    assert durations.store(file, {"c": 1.0}) == ""


def test_corrupt_file_is_reported_and_recreated(file):
    file.write_text(file.read_text(encoding="utf-8")[:-20], encoding="utf-8")
    found = durations.read(file)
    assert found.seconds == {}
    assert found.problem == f"{file} is damaged or is not a durations file in UTF-8"
    assert durations.store(file, {"c": 1.0}) == f"{found.problem}; it was replaced with a new file"
    assert durations.read(file).seconds == {"c": 1.0}


@pytest.mark.parametrize("content", ['{"seconds": {"a": 1}}', "notes of somebody\n", "[]"])
def test_unrelated_file_is_not_overwritten(tmp_path, content):
    file = tmp_path / "mine.json"
    file.write_text(content, encoding="utf-8")
    assert (
        durations.store(file, {"c": 1.0}) == f"{file} is not a durations file in UTF-8 and was left unchanged"
    )
    assert file.read_text(encoding="utf-8") == content


def test_an_empty_file_has_no_durations_yet(tmp_path):
    file = tmp_path / "touched.json"
    file.touch()
    assert durations.read(file).problem == ""
    assert durations.store(file, KNOWN) == ""
    assert durations.read(file).seconds == KNOWN


@pytest.mark.parametrize("value", ["1", None, True, -1, "NaN", 1e999, [1]])
def test_invalid_durations_are_skipped(file, value):
    data = json.loads(file.read_text(encoding="utf-8"))
    data["seconds"]["c"] = value
    file.write_text(json.dumps(data), encoding="utf-8")
    assert durations.read(file) == durations.Durations(file=file, seconds=KNOWN)


def test_oversized_file_is_not_read(tmp_path):
    file = tmp_path / "capture.json"
    with file.open("wb") as there:
        there.truncate(1 << 40)
    assert "too large" in durations.read(file).problem
    assert "too large" in durations.store(file, KNOWN)


def test_write_failure_returns_error_message(tmp_path):
    (tmp_path / "file").touch()
    problem = durations.store(tmp_path / "file" / "durations.json", KNOWN)
    assert "durations.json cannot be written, so the durations were not saved: " in problem


def test_storing_to_dev_null_does_not_replace_it():
    assert durations.store(Path(os.devnull), KNOWN) == ""
    assert Path(os.devnull).is_char_device()


def test_symbolic_link_is_preserved(file):
    link = file.with_name("link.json")
    link.symlink_to(file.name)
    assert durations.store(link, {"c": 1.0}) == ""
    assert link.is_symlink()
    assert durations.read(file).seconds == {**KNOWN, "c": 1.0}


@pytest.mark.slow
def test_concurrent_writers_lose_no_entries(tmp_path):
    file = tmp_path / "durations.json"
    code = (
        "import sys; from pathlib import Path\n"
        "from _mcast.testing.sharding import durations\n"
        "for one in range(20): assert not durations.store(Path(sys.argv[1]), {f'{sys.argv[2]} {one}': 1})"
    )
    writers = [subprocess.Popen([sys.executable, "-c", code, file, name]) for name in "ab"]
    assert [writer.wait(60) for writer in writers] == [0, 0]
    assert len(durations.read(file).seconds) == 40


def test_entry_limit_retains_new_and_longest_durations(tmp_path, monkeypatch):
    monkeypatch.setattr(durations, "MAX_ENTRIES", 3)
    file = tmp_path / "durations.json"
    durations.store(file, {"short": 1, "long": 9, "longer": 10})
    durations.store(file, {"new": 0.1})
    assert set(durations.read(file).seconds) == {"new", "long", "longer"}
