"""The digest that invalidates cached predictions when the harness changes."""

from pathlib import Path

import pytest

import multicast_harness
from _mcast import errors
from _mcast.engine.batch import identity
from _mcast_site import site_options
from multicast_harness import shipped


@pytest.mark.parametrize(
    ("name", "matters"),
    [
        ("_mcast/plan/build.py", True),
        ("_mcast/scenario/profiles/class-a.yaml", True),
        ("_mcast_site/changes/needs/delivery_check.py", True),
        ("multicast_harness/extend.py", True),
        ("_mcast/plan/__pycache__/build.pyc", False),
        ("multicast_harness/shipped/scenarios/small.scenario.yaml", False),
    ],
)
def test_identity_covers_only_modules_and_their_data(tmp_path, monkeypatch, name, matters):
    monkeypatch.setattr(shipped, "source_folders", lambda: [tmp_path / each for each in shipped.PACKAGES])
    uncached_identity = identity.identity.__wrapped__
    file = tmp_path / name
    file.parent.mkdir(parents=True)
    file.write_text("old")
    before = uncached_identity()
    file.write_text("new")

    assert (uncached_identity() != before) is matters


def test_source_folders_are_those_of_the_imported_modules():
    folders = {Path(module.__file__).parent for module in (multicast_harness, errors, site_options)}
    assert folders <= set(shipped.source_folders())


def test_repeated_entry_in_the_import_path_adds_no_source_folder(tmp_path, monkeypatch):
    folders = [folder.resolve() for folder in shipped.source_folders()]
    (tmp_path / "link").symlink_to(folders[0].parent)
    monkeypatch.syspath_prepend(tmp_path / "link")

    assert [folder.resolve() for folder in shipped.source_folders()] == folders
