"""Paths across Windows drives, and between operating systems."""

import ntpath
import os
import pickle
from pathlib import Path, PureWindowsPath

from _mcast.engine.batch.dask_cluster import _portable_pickle
from _mcast.engine.runner import paths


class WindowsPath(PureWindowsPath):
    def absolute(self):
        return self


def test_a_path_on_another_drive_stays_absolute(monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(os.path, "relpath", ntpath.relpath)
        patch.setattr(paths, "Path", WindowsPath)
        found = [str(paths.relative_path(r"C:\a\b.yaml", start)) for start in (r"C:\c", r"D:\c")]

    assert found == [r"..\a\b.yaml", r"C:\a\b.yaml"]


def test_paths_for_dask_workers_are_pickled_portably():
    value = ("plan", Path("scenarios/a.scenario.yaml"))

    data = _portable_pickle(value)

    assert b"PosixPath" not in data
    assert pickle.loads(data) == value
