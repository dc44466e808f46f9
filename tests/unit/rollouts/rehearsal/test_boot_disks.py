"""The hosts of collected archives boot with the files in those archives."""

import pytest

from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.rollouts.boot_check.disks import read_disks
from tests.unit.rollouts.rehearsal.node_archives import NAT, OPEN, RULES, write_archives


@pytest.mark.slow
def test_disks_have_both_versions_of_an_edited_rule_file(tmp_path):
    write_archives(tmp_path / "old")
    write_archives(tmp_path / "new", {(2, RULES): OPEN + NAT})
    sites = read_snapshots(tmp_path / "old", tmp_path / "new")

    disks = read_disks(sites, Cablings(sites).versions.states)["n2"]

    assert (disks.old[RULES].text, disks.new[RULES].text) == (OPEN, OPEN + NAT)
