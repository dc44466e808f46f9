"""Fixtures for the tests of ``check-change``."""

import shutil
from pathlib import Path

import pytest

from _mcast_site.api import changes
from _mcast_site.api.changes import check_change
from _mcast_site.changes.change_check.gate import ChangeCheck
from support.sites.editing import Files
from support.sites.layouts import LAYOUTS


@pytest.fixture(autouse=True)
def skip_loading(monkeypatch):
    """Test the comparison alone. tests/lab/firewalls/test_rule_loading.py tests the real nft and iptables."""
    monkeypatch.setattr(changes, "load_in_namespace", lambda _: [])


@pytest.fixture
def check_switches(tmp_path, monkeypatch):
    """Compare two sets of files without simulating multicast. A string stands for the file rack.cfg."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(ChangeCheck, "networks", ())

    def run(old, new, **options):
        for side, files in (("old", old), ("new", new)):
            Path(side).mkdir(exist_ok=True)
            for name, text in ({"rack.cfg": files} if isinstance(files, str) else files).items():
                Path(side, name).write_text(text, encoding="utf-8")
        return check_change("old", "new", **options)

    return run


@pytest.fixture
def check_hosts(tmp_path, monkeypatch):
    """Compare two sets of files. A string stands for a single interfaces file."""
    monkeypatch.chdir(tmp_path)

    def run(old, new, **options):
        for side, files in (("old", old), ("new", new)):
            for name, text in ({"interfaces": files} if isinstance(files, str) else files).items():
                Path(side, name).parent.mkdir(parents=True, exist_ok=True)
                Path(side, name).write_text(text, encoding="utf-8")
        return check_change("old", "new", **options)

    return run


@pytest.fixture
def edit_cluster(tmp_path, monkeypatch):
    """Write OLD and NEW as edited copies of a cluster with two links, whose networks are not simulated."""
    monkeypatch.setattr(ChangeCheck, "networks", ())

    def write(old=(), new=()):
        for side, edits in (("old", old), ("new", new)):
            shutil.copytree(LAYOUTS / "two-links-catalyst", tmp_path / side)
            for edit in edits:
                edit(Files(tmp_path / side))
        return tmp_path / "old", tmp_path / "new"

    return write
