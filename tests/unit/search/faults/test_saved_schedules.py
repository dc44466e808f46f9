"""A failed write of a regression test leaves no file."""

import errno
import os

import pytest

from _mcast.errors import HostError
from _mcast.search.faults.schedule import save_schedule


def test_full_disk_leaves_no_file(tmp_path, monkeypatch):
    def fail(_descriptor):
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    monkeypatch.setattr(os, "fsync", fail)
    with pytest.raises(HostError):
        save_schedule((), "scenario: saved", tmp_path, "ring-", ".scenario.yaml")
    assert not list(tmp_path.iterdir())
