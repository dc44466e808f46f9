"""A change of a file's permissions withholds the pass if a program may reject the file or fail to read it."""

import json
import shutil

import pytest

from _mcast_site.changes.change_check.hosts.permissions import changes_access
from support.properties.answers import PASSED, UNVERIFIED, mcast
from support.properties.whole_etc import add_host_files
from support.sites.layouts import LAYOUTS


@pytest.mark.parametrize(
    ("old", "new", "matters"),
    [
        pytest.param(0o600, 0o644, True, id="a key is no longer private"),
        pytest.param(0o600, 0o640, True, id="the group can read a key"),
        pytest.param(0o644, 0o640, True, id="a daemon can no longer read the file"),
        pytest.param(0o644, 0o664, True, id="cron ignores a file that the group can write"),
        pytest.param(0o644, 0o646, True, id="sudo ignores a file that all users can write"),
        pytest.param(0o664, 0o644, False, id="a copy applies the umask"),
        pytest.param(0o644, 0o444, False, id="root writes the file regardless"),
        pytest.param(0o644, 0o644, False, id="unchanged"),
    ],
)
def test_only_changes_of_access_matter(old, new, matters):
    assert changes_access(old, new) is matters


@pytest.mark.slow
@pytest.mark.parametrize(
    ("path", "old_mode", "new_mode", "verdict"),
    [
        ("ssh/ssh_host_ed25519_key", 0o600, 0o644, UNVERIFIED),
        ("passwd", 0o644, 0o600, UNVERIFIED),
        ("hosts", 0o644, 0o600, UNVERIFIED),
        ("hosts", 0o664, 0o644, PASSED),
        ("motd", 0o644, 0o600, PASSED),
    ],
)
def test_changed_mode_is_reported(tmp_path, monkeypatch, path, old_mode, new_mode, verdict):
    monkeypatch.chdir(tmp_path)
    for version, mode in (("old", old_mode), ("new", new_mode)):
        shutil.copytree(LAYOUTS / "two-links-catalyst", version)
        add_host_files(tmp_path / version / "pve1")
        file = tmp_path / version / "pve1/etc" / path
        file.parent.mkdir(exist_ok=True)
        file.touch()
        file.chmod(mode)

    output = mcast("check-change", "old", "new", "--json", "--no-lab", "--no-cache", "--jobs=1")

    assert output.verdict == verdict
    reported = [entry["file"] for entry in json.loads(output.text)["unverified"]]
    assert reported == ([f"new/pve1/etc/{path}"] if verdict == UNVERIFIED else [])
