"""The name of a file that a fix adds to a host."""

import pytest

from _mcast_site.changes.planned.files import PlannedFiles
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.content import from_bytes
from _mcast_site.ingest.load import load_site


@pytest.mark.parametrize("root", ["", "/", "pve1/", "/srv/site/pve1/"])
def test_added_file_has_the_same_root_as_its_sibling(tmp_path, root):
    (tmp_path / "interfaces").write_text("auto lo\niface lo inet loopback\n")
    sibling = Member(name=f"{root}etc/network/interfaces", opener=from_bytes(b""))
    added = PlannedFiles(load_site([tmp_path])).add(sibling, "/etc/hosts")
    assert (added.name, added.device_path) == (f"{root}etc/hosts", "/etc/hosts")
