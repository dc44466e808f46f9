"""Both boots get the files of their own version, and the parts of the system that those files imply."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.rollouts.boot_check import gaps
from _mcast_site.rollouts.boot_check.control import Scope
from _mcast_site.rollouts.boot_check.disks import read_disks
from _mcast_site.rollouts.boot_check.pinned_cards import applied_pins, renamed_cards
from _mcast_site.rollouts.boot_check.system_additions import (
    add_system_files,
    disables_firewall,
    system_assumptions,
)
from support.scenarios.booted_sites import corosync_conf
from support.tables import row
from tests.unit.rollouts.boot_check.booted_runs import INTERFACES, SCRIPT, host_disks, read_cluster
from tests.unit.rollouts.rehearsal.node_archives import write_archives

UNITS, PACKAGE_UNITS = "etc/systemd/system", "/usr/lib/systemd/system"
COROSYNC, SHARED = "etc/corosync/corosync.conf", "etc/pve/corosync.conf"
FIREWALL, ENABLED = "etc/pve/firewall/cluster.fw", "[OPTIONS]\nenable: 1\n"
NFTABLES = {"etc/nftables.conf": "table inet a {\n chain b {\n  drop\n }\n}\n"}
LINK, SECOND_LINK = "/etc/systemd/network/50-a.link", "/etc/systemd/network/60-b.link"
MAC, OTHER_MAC = "02:00:00:00:00:01", "02:00:00:00:00:02"


def booted_disks(folder, old=None, new=None):
    sites, states = read_cluster(folder, old, new)
    disks = read_disks(sites, states)
    add_system_files(disks, sites, states)
    return disks["n2"]


def test_host_boots_its_own_files_but_not_its_accounts(tmp_path):
    files = {"etc/fstab": "/dev/sda / ext4\n", "etc/passwd": "root:x:0:0:::\n", "opt/a": SCRIPT}
    host = booted_disks(tmp_path, {"etc/sysctl.d/50-default.conf": "# masked\n"}, files)
    assert set(host.changed) == {"/opt/a"}
    assert all("/n2/" in file.name for _, file in host.files() if file.name)
    assert "/etc/sysctl.d/50-default.conf" in host.old
    assert [host.new[path].as_output().mode for path in (INTERFACES, "/opt/a")] == [0o644, 0o755]


@pytest.mark.parametrize(("files", "edited"), [([], COROSYNC), ([SHARED], COROSYNC), ([SHARED], SHARED)])
def test_corosync_boots_with_the_edited_copy_of_its_file(tmp_path, files, edited):
    old, new = corosync_conf(2), corosync_conf(2, "transport: udpu\ntoken: 5000")
    host = booted_disks(tmp_path, dict.fromkeys(files, old), {edited: new})
    for disk, text in ((host.old, old), (host.new, new)):
        assert disk[f"/{COROSYNC}"].text.startswith(text + "\nlogging")
        assert "/etc/corosync/authkey" in disk


def test_files_enable_their_units_only_in_their_own_version(tmp_path):
    host = booted_disks(tmp_path, {}, NFTABLES | {"etc/systemd/network/a.network": "[Match]\nName=eth7\n"})
    links = sorted(Path(path).stem for path, file in host.changed.items() if file.is_link)
    assert links == ["nftables", "systemd-networkd", "systemd-networkd-wait-online"]
    assert len(host.implied_units) == len(links)


def test_unit_whose_link_the_change_removes_stays_disabled(tmp_path):
    link = f"{UNITS}/sysinit.target.wants/nftables.service"
    host = booted_disks(
        tmp_path, NFTABLES | {link: Path("/lib/systemd/system/nftables.service")}, {link: None}
    )
    assert host.old.keys() - host.new.keys() == {f"/{link}"}


def test_enabled_unit_keeps_its_link(tmp_path):
    link, unit = f"{UNITS}/multi-user.target.wants/a.service", f"{UNITS}/a.service"
    host = booted_disks(
        tmp_path, {link: Path(f"/{unit}"), unit: "[Service]\n"}, {unit: "[Service]\nNice=1\n"}
    )
    assert host.new[f"/{link}"].is_link


def test_debian_13_boots_without_the_link_to_sysctl_conf(tmp_path):
    host = booted_disks(tmp_path, {"etc/debian_version": "13.1\n"})
    assert [disk["/etc/sysctl.d/99-sysctl.conf"].text for disk in (host.old, host.new)] == ["", ""]


def test_proxmox_host_boots_with_the_defaults_of_its_packages(tmp_path):
    host = booted_disks(
        tmp_path, {FIREWALL: ENABLED, "etc/network/if-up.d/mtu": SCRIPT + "ip link set a up\n"}
    )
    for disk in (host.old, host.new):
        texts = "".join(file.text for file in disk.values())
        settings = "rp_filter = 2", "mcast_reports = 0", "vlan_aware_bridge_support=1", "After=network-pre"
        assert [setting for setting in (*settings, "legacy-restore --wait") if setting not in texts] == []
        assert disk["/etc/alternatives/ip6tables-save"].text == "/usr/sbin/ip6tables-legacy-save"
        for link in ("sysinit.target.wants/pvenetcommit", "multi-user.target.wants/pve-firewall"):
            path = f"{PACKAGE_UNITS}/{link}.service"
            assert disk[path].is_link
            assert disk[path].link_target(path) in disk
        assert "/etc/network/if-up.d/mtu" not in disk
    assert [entry.code for entry in system_assumptions(host, SimpleNamespace(new={}))] == [
        "replica-stand-in"
    ] * 2
    assert not disables_firewall(host)


@pytest.mark.parametrize(
    ("files", "line"),
    [
        row("rule", {FIREWALL: ENABLED + "[RULES]\nIN Unknown(DROP)\n"}, 4),
        row("sysctl", {"etc/sysctl.d/90-local.conf": "net.ipv4.conf.all.rp_filter = 1\n"}, 1),
    ],
)
def test_line_that_a_stand_in_for_proxmox_does_not_apply_is_a_gap(tmp_path, files, line):
    sites, states = read_cluster(tmp_path, {FIREWALL: ENABLED}, files)
    disks = read_disks(sites, states)
    add_system_files(disks, sites, states)
    doubts = [gap.doubt for gap in gaps.input_gaps(sites, states, disks, tmp_path) if gap.doubt.line]
    assert [(doubt.code, doubt.line) for doubt in doubts] == [("boot-setting", line)] * 2


@pytest.mark.parametrize(
    ("old", "new"),
    [
        row("link", {}, {"/etc/sysctl.d/a.conf": Path("/opt/a")}),
        row("script after a setting", {}, {"/etc/sysctl.d/a.conf": "a = 1\n", "/opt/a": SCRIPT}),
        row(
            "second hook",
            {INTERFACES: "iface a\n up true\n"},
            {INTERFACES: "iface a\n up true\n up at now\n"},
        ),
    ],
)
def test_change_that_may_start_a_timer_prolongs_the_run(old, new):
    assert host_disks(old, new).may_act_late


def test_collected_archives_lack_the_scripts_and_may_have_other_rules_than_cluster_fw(tmp_path):
    write_archives(tmp_path, more={f"/{FIREWALL}": ENABLED})
    sites = read_snapshots(tmp_path, tmp_path)
    states = Cablings(sites).versions.states
    found = list(gaps.input_gaps(sites, states, read_disks(sites, states), tmp_path))
    assert [gap.disables for gap in found if gap.doubt.code == "boot-setting"] == [True] * 3
    assert [gap.scope for gap in found if gap.doubt.code == "replica-incomplete"] == [Scope.BOOT] * 3


def pin(name, match=f"MACAddress={MAC}", settings=""):
    return f"[Match]\n{match}\n[Link]\nName={name}\n{settings}"


def card_states(wired=("eth0", "eth0")):
    """Return the states of a host with two cards and a bridge, and with one cable in each version."""
    kinds = {"eth0": "", "eth1": "", "vmbr0": "bridge"}
    network = SimpleNamespace(interfaces={name: SimpleNamespace(kind=kind) for name, kind in kinds.items()})
    hosts = {"n2": SimpleNamespace(device=SimpleNamespace(network=network))}
    layouts = [SimpleNamespace(uplinks={Card("n2", name)}) for name in wired]
    return [SimpleNamespace(hosts=hosts, layout=lambda layout=layout: layout) for layout in layouts]


@pytest.mark.parametrize(
    ("old", "new", "names"),
    [
        row("new name", {LINK: pin("eth0")}, {LINK: pin("lan0")}, {"eth0": "lan0"}),
        row("first file", {LINK: pin("eth0")}, {"/lib/systemd/network/10-a.link": pin("a0")}, {"eth0": "a0"}),
        row("file in /etc", {LINK: pin("eth0")}, {LINK.replace("etc", "lib"): pin("a0")}, {"eth0": "eth0"}),
        row("backup", {LINK: pin("eth0")}, {"/etc/systemd/network/10-a.bak": pin("a0")}, {"eth0": "eth0"}),
        row("other folder", {LINK: pin("eth0")}, {"/opt/10-a.link": pin("a0")}, {"eth0": "eth0"}),
        row("removed pin", {LINK: pin("eth0")}, {LINK: None}, {"eth0": "enx020000000001"}),
    ],
)
def test_card_gets_the_name_that_udev_would_choose(old, new, names):
    assert renamed_cards("n2", host_disks(old, new), card_states()) == names


@pytest.mark.parametrize(
    ("old", "new"),
    [
        row("first pin", {}, {LINK: pin("eth0")}),
        row("other property", {LINK: pin("eth0", f"PermanentMACAddress={MAC}")}, {}),
        row("second property", {LINK: pin("eth0", f"MACAddress={MAC}\nDriver=igb")}, {}),
        row("two addresses", {LINK: pin("eth0", f"MACAddress={MAC} {OTHER_MAC}")}, {}),
        row("further setting", {LINK: pin("eth0")}, {LINK: pin("eth0", settings="MTUBytes=9000\n")}),
        row("invalid name", {LINK: pin("eth0")}, {LINK: pin("a name")}),
        row("name in use", {LINK: pin("eth0")}, {LINK: pin("eth1")}),
        row("removed pin", {LINK: pin("eth0")}, {LINK: None}),
        row(
            "file that pins in one version", {LINK: pin("eth0"), SECOND_LINK: pin("eth0")}, {LINK: "[Link]\n"}
        ),
        row("bridge", {LINK: pin("vmbr0")}, {}),
        row("unknown card", {LINK: pin("eth9")}, {}),
        row("shared name", {LINK: pin("eth0"), SECOND_LINK: pin("eth0", f"MACAddress={OTHER_MAC}")}, {}),
        row("unplugged card that gains a cable", {LINK: pin("eth1")}, {LINK: pin("lan0")}),
    ],
)
def test_lab_does_not_apply_a_pin_whose_effect_it_cannot_reproduce(old, new):
    assert LINK not in applied_pins("n2", host_disks(old, new), card_states(("eth0", "lan0")))


def test_cards_that_exchange_their_names_are_both_pinned():
    old = {LINK: pin("eth0"), SECOND_LINK: pin("eth1", f"MACAddress={OTHER_MAC}")}
    new = {LINK: pin("eth1"), SECOND_LINK: pin("eth0", f"MACAddress={OTHER_MAC}")}
    assert applied_pins("n2", host_disks(old, new), card_states(("eth0", "eth1"))) == {LINK, SECOND_LINK}


def test_pinned_card_gets_its_address_before_udev_starts(tmp_path):
    host = booted_disks(tmp_path, {LINK[1:]: pin("eth0")})
    for disk in (host.old, host.new):
        assert f"eth0 address {MAC}" in disk[f"{PACKAGE_UNITS}/mcast-cards.service"].text
        assert "udev-settle" in disk[f"{PACKAGE_UNITS}/networking.service.d/mcast-order.conf"].text
