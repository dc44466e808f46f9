"""A changed sysctl is not tested if a stand-in for Proxmox VE overrides it."""

import pytest

from _mcast_site.rollouts.boot_check.disks import DiskFile, HostDisks
from _mcast_site.rollouts.boot_check.system_additions import overridden_sysctls

STAND_INS = {
    "/usr/lib/sysctl.d/10-pve.conf": DiskFile(b"net.ipv4.igmp_link_local_mcast_reports = 0\n"),
    "/usr/lib/sysctl.d/pve-firewall.conf": DiskFile(b"net.ipv4.conf.all.rp_filter = 2\n"),
}
OFF, STRICT, LOOSE = (f"net.ipv4.conf.all.rp_filter = {mode}\n" for mode in range(3))
REPORTS = "net.ipv4.igmp_link_local_mcast_reports = 1\n"


def overridden(old, new, stand_ins):
    disks = []
    for version, files in {"old": old, "new": new}.items():
        disk = dict(stand_ins)
        for name, text in files.items():
            disk[f"/etc/sysctl.d/{name}.conf"] = DiskFile(text.encode(), name=f"{version}/{name}")
        disks.append(disk)
    return [f"{file.name}:{line}" for file, line, _ in overridden_sysctls(HostDisks(*disks))]


@pytest.mark.parametrize(
    ("old", "new", "lines"),
    [
        pytest.param({}, {"90-a": REPORTS + OFF}, ["new/90-a:2"], id="added"),
        pytest.param({"90-a": OFF}, {"90-a": STRICT}, ["new/90-a:1"], id="edited"),
        pytest.param({"90-a": OFF}, {}, ["old/90-a:1"], id="removed"),
        pytest.param({}, {"90-a": STRICT.replace("all", "eth0")}, ["new/90-a:1"], id="one-interface"),
        pytest.param({}, {"05-a": REPORTS}, ["new/05-a:1"], id="before-the-first-stand-in"),
        pytest.param({"90-a": REPORTS}, {}, [], id="removal-restores-the-default"),
        pytest.param({"90-a": OFF}, {"90-a": OFF + REPORTS}, [], id="unchanged-line"),
        pytest.param({}, {"90-a": LOOSE}, [], id="same-value"),
        pytest.param({}, {"zz-a": OFF}, [], id="later-file"),
        pytest.param({}, {"90-a": OFF, "pve-firewall": ""}, [], id="replaced-stand-in"),
    ],
)
def test_changed_line_is_reported_if_a_stand_in_decides_its_value(old, new, lines):
    assert overridden(old, new, STAND_INS) == lines


def test_host_without_stand_ins_has_no_overridden_lines():
    assert overridden({}, {"90-a": OFF}, {}) == []
