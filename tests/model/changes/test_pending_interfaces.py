"""Proxmox VE installs interfaces.new at the next boot, so a change check must evaluate that file."""

import pytest

from _mcast.errors import ExitCode
from multicast_harness import check_change
from support.changes.booted_changes import RULES, write_cluster

INTERFACES = "n1/etc/network/interfaces"
PROXMOX = {RULES: None, "etc/pve/datacenter.cfg": "keyboard: en-us\n"}


def write(folder, *, pending_in, edit):
    sites = {name: write_cluster(folder / name, PROXMOX) for name in ("old", "new")}
    for name in pending_in:
        (sites[name] / f"{INTERFACES}.new").write_text(edit((sites[name] / INTERFACES).read_text()))
    return sites["old"], sites["new"]


def renumber(text):
    return text.replace("10.0.0.1/", "10.0.9.1/")


@pytest.mark.parametrize("pending_in", [["new"], ["old", "new"]])
def test_harmful_pending_change_fails(tmp_path, pending_in):
    assert check_change(*write(tmp_path, pending_in=pending_in, edit=renumber)).exit_code is ExitCode.FAILED


def test_discarded_pending_change_passes(tmp_path):
    assert check_change(*write(tmp_path, pending_in=["old"], edit=renumber)).exit_code is ExitCode.PASSED


def test_harmless_pending_change_passes(tmp_path):
    sites = write(tmp_path, pending_in=["new"], edit=lambda text: f"{text}\niface eth7 inet manual\n")
    assert check_change(*sites).exit_code is ExitCode.PASSED


def test_change_that_a_pending_file_would_overwrite_is_unverified(tmp_path):
    old, new = write(tmp_path, pending_in=["old", "new"], edit=lambda text: text)
    (new / INTERFACES).write_text((new / INTERFACES).read_text() + "\niface eth7 inet manual\n")
    assert check_change(old, new).exit_code is ExitCode.UNVERIFIED
