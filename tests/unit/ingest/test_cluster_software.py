"""One decision identifies Proxmox VE for the needs, the fencing policy and the boot."""

from dataclasses import replace

import pytest

from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.ingest.bundles import Snapshot
from _mcast_site.ingest.draft.fencing import StackSign, identify_stack
from _mcast_site.ingest.host_systems import host_system, is_proxmox
from _mcast_site.ingest.load import load_site
from _mcast_site.ingest.valid_draft import draft_site
from _mcast_site.site_options import SiteOptions

COROSYNC, INTERFACES = "etc/corosync/corosync.conf", "etc/network/interfaces"
NODES = "nodelist {\n node {\n  name: n1\n  nodeid: 1\n  ring0_addr: 10.0.0.1\n }\n}\n"
PLAIN = {
    "etc/hostname": "n1\n",
    COROSYNC: "totem {\n version: 2\n}\n" + NODES,
    INTERFACES: "auto eth0\niface eth0 inet static\n address 10.0.0.1/24\n",
}
VERSION = {COROSYNC: "totem {\n version: 2\n config_version: 3\n}\n" + NODES}
BRIDGE = {INTERFACES: "auto vmbr0\niface vmbr0 inet static\n address 10.0.0.1/24\n bridge-ports eth0\n"}
NETPLAN = {
    INTERFACES: None,
    "etc/netplan/a.yaml": "network:\n  version: 2\n  ethernets:\n    eth0:\n      addresses: [10.0.0.1/24]\n",
}
PVE = {"etc/pve/datacenter.cfg": "keyboard: de\n"}
PACEMAKER = {"etc/default/pacemaker": "PCMK_logfacility=daemon\n"}


def write_site(folder, files, units=(), fencing=None):
    for name, text in (PLAIN | files).items():
        if text is not None:
            (folder / "n1" / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / "n1" / name).write_text(text)
    for unit in units:
        link = folder / "n1/etc/systemd/system/multi-user.target.wants" / unit
        link.parent.mkdir(parents=True, exist_ok=True)
        link.symlink_to(f"/lib/systemd/system/{unit}")
    return load_site([folder], SiteOptions(fencing=fencing))


@pytest.mark.parametrize(
    ("files", "units", "fencing", "expected"),
    [
        pytest.param({}, (), None, False, id="no sign"),
        pytest.param(VERSION, (), None, True, id="only config_version"),
        pytest.param(VERSION, (), "none", False, id="config_version without fencing"),
        pytest.param(VERSION | NETPLAN, (), None, False, id="config_version with netplan"),
        pytest.param(VERSION | PACEMAKER, (), None, False, id="file of Pacemaker"),
        pytest.param(VERSION, ("pcsd.service",), None, False, id="unit of Pacemaker"),
        pytest.param(VERSION, ("cron.service",), None, True, id="unrelated unit"),
        pytest.param(BRIDGE, (), None, True, id="bridge without /etc/pve"),
        pytest.param(BRIDGE, (), "none", True, id="bridge without fencing"),
        pytest.param(BRIDGE, ("pacemaker.service",), None, False, id="Pacemaker outranks the bridge"),
        pytest.param(PVE, (), None, True, id="/etc/pve without a bridge"),
        pytest.param({}, ("pve-cluster.service",), None, True, id="unit of Proxmox VE"),
        pytest.param(PVE | PACEMAKER, (), None, True, id="/etc/pve outranks Pacemaker"),
        pytest.param(PACEMAKER, (), "proxmox", True, id="the user specifies Proxmox VE"),
        pytest.param(PVE, (), "sbd", False, id="the user specifies another policy"),
    ],
)
def test_needs_boot_and_import_agree_on_proxmox(tmp_path, files, units, fencing, expected):
    site = write_site(tmp_path, files, units, fencing)
    setting = resolve_versions([site, site]).states[0].setting
    assert setting.is_proxmox is expected
    assert host_system(site, "n1").is_proxmox is expected
    if fencing != "none":
        assert (setting.policy == "proxmox") is expected
        assert draft_site(site, None, ()).fencing == setting.policy


@pytest.mark.parametrize(
    ("absent", "expected"),
    [({"pvecm status", "cat /etc/pve/corosync.conf"}, False), ({"cat /etc/pve/corosync.conf"}, True)],
)
def test_archive_without_the_programs_of_proxmox_outranks_the_bridge(tmp_path, absent, expected):
    site = write_site(tmp_path, BRIDGE)
    snapshot = Snapshot(name="n1.tar.gz", format="mcast collect", host="n1", absent=frozenset(absent))
    assert is_proxmox(replace(site, inputs=replace(site.inputs, snapshots=(snapshot,)))) is expected


def test_site_without_any_file_is_not_proxmox():
    assert identify_stack(None, []) is StackSign.NONE
