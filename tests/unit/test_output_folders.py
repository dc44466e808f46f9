"""Output folders are replaced as a whole, and only if they contain nothing of the user's."""

import errno
from pathlib import Path

import pytest

from _mcast.errors import HostError
from _mcast.output import MANIFEST, FolderFile, OverwriteError, write_output_folder


def write(folder, inputs=(), **files):
    write_output_folder(
        folder, {name: FolderFile(text) for name, text in files.items()}, inputs=inputs, option="-o"
    )


def contents(folder):
    return {path.name: path.read_text() for path in folder.rglob("*") if path.name != MANIFEST}


def test_earlier_output_is_replaced_without_leftovers(tmp_path):
    write(tmp_path / "out", first="1", second="2")

    write(tmp_path / "out", second="two")

    assert contents(tmp_path / "out") == {"second": "two"}
    assert [path.name for path in tmp_path.iterdir()] == ["out"]


@pytest.mark.parametrize("name", ["first", "notes"])
def test_folder_with_an_edited_or_added_file_is_kept(tmp_path, name):
    write(tmp_path / "out", first="1")
    (tmp_path / "out" / name).write_text("mine")

    with pytest.raises(OverwriteError):
        write(tmp_path / "out", first="one")

    assert contents(tmp_path / "out")[name] == "mine"


def test_folder_that_contains_an_input_is_kept(tmp_path):
    write(tmp_path / "out", first="1")

    with pytest.raises(OverwriteError):
        write(tmp_path / "out", inputs=[tmp_path / "out/first"], first="one")


def test_failed_write_keeps_the_previous_folder(tmp_path, monkeypatch):
    write(tmp_path / "out", first="1")

    def fail(*_):
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr(Path, "write_bytes", fail)
    with pytest.raises(HostError):
        write(tmp_path / "out", first="one")

    assert contents(tmp_path / "out") == {"first": "1"}
    assert [path.name for path in tmp_path.iterdir()] == ["out"]


@pytest.mark.parametrize("name", ["../escaped", "inner/../../escaped", "two\nlines"])
def test_file_name_cannot_leave_the_folder(tmp_path, name):
    with pytest.raises(HostError):
        write(tmp_path / "out", **{name: "text"})

    assert list(tmp_path.iterdir()) == []
