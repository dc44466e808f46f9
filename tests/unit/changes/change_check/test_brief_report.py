"""The text report of ``check-change`` states each finding once, and its advice fits what it lists."""

import shutil
from pathlib import Path

import pytest

from _mcast_site.api.changes import check_change
from _mcast_site.changes.change_check.gate import ChangeCheck

pytestmark = pytest.mark.slow

SITE = Path(__file__).parents[4] / "examples/proxmox-ve/running"


@pytest.fixture
def new(tmp_path, monkeypatch):
    monkeypatch.setattr(ChangeCheck, "networks", ())
    return Path(shutil.copytree(SITE, tmp_path / "new"))


def test_unknown_file_in_etc_is_listed_once_for_the_cluster(new):
    for folder in new.glob("pve*/etc/pve"):
        with (folder / "datacenter.cfg").open("a") as file:
            file.write("unknown: 1\n")
    report = check_change(SITE, new)
    lines = list(report.lines(show_all=False))

    assert len(report.as_data()["unverified"]) == 3
    assert lines[lines.index("Not evaluated:") + 1 : -1] == [
        f"  {new}/{{pve1,pve2,pve3}}/etc/pve/datacenter.cfg",
        "      the change to this file is not evaluated",
    ]
    assert report.verdict.endswith(f"--accept '{new}/{{pve1,pve2,pve3}}/etc/pve/datacenter.cfg'")
    assert "  quorum: healthy" not in lines
    assert "  quorum: healthy" in report.lines(show_all=True)


def test_guests_share_a_heading_and_needs_share_a_reason(new):
    switch = new / "sw1.cfg"
    text = switch.read_text().replace("10,40,100", "10,40")
    switch.write_text(
        text.replace("pve3 eno1\n switchport access vlan 20", "pve3 eno1\n switchport access vlan 100")
    )
    report = check_change(SITE, new)

    (guests,) = (section for section in report.sections if section.title == "Guests")
    assert sum(line.startswith("cut off: guest") for line in guests.lines) == 3
    lines = list(report.lines(show_all=False))
    assert "  subnet 10.10.20.0/24: healthy -> broken: see corosync link 0" in lines
