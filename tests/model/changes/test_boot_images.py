"""The image and the system files of booted hosts follow the hosts' own files. No lab runs."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from _mcast.config.boot_software import missing_programs, needed_software
from _mcast.errors import LabError
from _mcast_site.changes.change_check.hosts.boot_result import BootStage
from _mcast_site.ingest.host_systems import host_system
from _mcast_site.ingest.load import load_site
from _mcast_site.replica.plans import DEFAULT_MEMBERSHIP_S
from _mcast_site.rollouts.boot_check import gaps, workflow
from _mcast_site.rollouts.boot_check.image_choice import BASE_PACKAGES
from multicast_harness import check_change
from support.changes.booted_changes import RULES, write_cluster
from support.scenarios.booted_sites import bridge, corosync_conf

PROXMOX_SOURCE = "deb http://download.proxmox.com/debian/pve trixie pve-no-subscription\n"
LINK = "usr/local/lib/systemd/network/50-pve-eth0.link"
PIN = "[Match]\nMACAddress=02:5e:00:00:01:00\nType=ether\n[Link]\nName=eth0\n"
FIREWALL = "etc/pve/firewall/cluster.fw"
TTL = "net.ipv4.ip_default_ttl=65\n"


@pytest.fixture
def plan_boot(monkeypatch, tmp_path):
    """Return a function that returns the scenario for two versions of some files, and the doubts."""
    scenarios = []

    def measure(_check, scenario, _backend):
        scenarios.append(scenario)
        raise LabError("no lab")

    def plan(old, new, **options):
        sites = [
            write_cluster(tmp_path / name, {RULES: None} | files)
            for name, files in (("old", old), ("new", new))
        ]
        report = check_change(*sites, boot=True, allow_programs=True, **options)
        return scenarios.pop(), [doubt for doubt in report.result.unverified if doubt.code]

    monkeypatch.setattr(workflow.BootCheck, "_measure", measure)
    monkeypatch.setattr(workflow, "choose_backend", lambda: "virtual")
    monkeypatch.setattr(workflow, "prepare", lambda *_: SimpleNamespace(root=tmp_path))
    monkeypatch.setattr(gaps, "is_file", lambda *_: True)
    return plan


@pytest.mark.parametrize(
    ("files", "release"),
    [
        ({}, None),
        ({"etc/debian_version": "13.1\n"}, 13),
        ({"etc/debian_version": "trixie/sid\n"}, None),
        ({"etc/os-release": 'PRETTY_NAME="Debian GNU/Linux 12 (bookworm)"\n'}, 12),
        ({"etc/apt/sources.list.d/pve.list": PROXMOX_SOURCE}, 13),
        ({"etc/apt/sources.list.d/debian.sources": "Types: deb\nSuites: trixie trixie-updates\n"}, 13),
        ({"etc/apt/sources.list": PROXMOX_SOURCE, "etc/debian_version": "12.11\n"}, 12),
        ({"pveversion.txt": "pve-manager/9.0.3/025864202ebb6109 (running kernel: 6.14.8-2-pve)\n"}, 13),
    ],
)
def test_release_follows_the_most_reliable_file(tmp_path, files, release):
    assert host_system(load_site([write_cluster(tmp_path, files)]), "n1").release == release


@pytest.mark.parametrize("has_link", [False, True])
def test_debian_13_ignores_sysctl_conf_without_a_link(tmp_path, has_link):
    files = {"etc/debian_version": "13.1\n", "etc/sysctl.conf": TTL}
    files["etc/sysctl.d/99-sysctl.conf"] = Path("../sysctl.conf") if has_link else None
    system = host_system(load_site([write_cluster(tmp_path, files)]), "n1")
    assert system.ignores("/etc/sysctl.conf") is not has_link


@pytest.mark.parametrize(
    ("version", "release", "codes"), [("13.1\n", "trixie", []), (None, "bookworm", ["image"])]
)
def test_change_to_sysctl_conf_needs_the_release(plan_boot, version, release, codes):
    files = {"etc/debian_version": version}
    scenario, doubts = plan_boot(files, files | {"etc/sysctl.conf": TTL})
    assert scenario.image.location == release
    assert list({doubt.code for doubt in doubts}) == codes


def test_packages_are_added_to_the_default_image(plan_boot):
    scenario, _ = plan_boot({}, {}, image="debian:trixie,smcroute")
    assert scenario.image.packages == (*BASE_PACKAGES, "smcroute")


@pytest.mark.parametrize(
    ("path", "text", "packages"),
    [
        ("/etc/network/interfaces", " up route add -net 10.1.0.0/24 gw 10.0.0.1\n", {"net-tools"}),
        ("/etc/network/interfaces", " up ip route add 10.1.0.0/24 via 10.0.0.1\n", set()),
        ("/etc/frr/frr.conf", "log syslog informational\n", set()),
        ("/etc/frr/frr.conf", "router openfabric 1\n", {"frr"}),
    ],
)
def test_files_imply_packages(path, text, packages):
    assert {software.package for software in needed_software(path, text)} - {""} == packages


def test_missing_programs_are_found_in_errors():
    message = "/bin/sh: 1: wg: not found; a.service: Failed to locate executable /usr/bin/b: No such file"
    assert missing_programs(message) == ["wg", "/usr/bin/b"]


def test_renamed_card_keeps_its_cable(plan_boot):
    renamed = {LINK: PIN.replace("eth0", "lan0")}
    scenario, doubts = plan_boot({LINK: PIN}, renamed)
    assert {card.name for card in scenario.network.cards} == {"eth0"}
    assert not doubts


def test_frr_is_disabled_if_the_enabled_units_lack_it(plan_boot):
    wants = "etc/systemd/system/multi-user.target.wants"
    files = {f"{wants}/corosync.service": Path("/lib/systemd/system/corosync.service")}
    scenario, _ = plan_boot(files | {f"{wants}/frr.service": Path("/lib/systemd/system/frr.service")}, files)
    disks = scenario.disks["n1"]
    targets = [disk[f"/{wants}/frr.service"].text for disk in (disks.old, disks.new)]
    assert targets == ["/lib/systemd/system/frr.service", "/dev/null"]


def test_changed_mac_address_stays_unverified(plan_boot):
    _, doubts = plan_boot({LINK: PIN}, {LINK: PIN.replace("01:00", "01:07")})
    assert {doubt.code for doubt in doubts} == {"boot-setting"}


def test_proxmox_host_boots_with_its_firewall_and_without_its_pending_file(plan_boot):
    files = {FIREWALL: "[OPTIONS]\nenable: 1\n", "etc/network/interfaces.new": bridge(1)}
    scenario, _ = plan_boot(
        files, files | {FIREWALL: files[FIREWALL] + "[RULES]\nIN DROP -p tcp -dport 22\n"}
    )
    disks = scenario.disks["n1"]
    assert "/etc/network/interfaces.new" in disks.new.keys() - disks.old.keys()
    old, new = (disk["/var/lib/mcast/pve-firewall/iptables"].text for disk in (disks.old, disks.new))
    added = set(new.splitlines()) - set(old.splitlines())
    assert added == {"-A pve-firewall-in -p 6 -m multiport --dports 22 -j DROP"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("files", "transport", "waits"),
    [
        ({"etc/sysctl.d/80-ttl.conf": TTL}, "udpu", False),
        ({"etc/sysctl.d/80-ttl.conf": TTL}, "udp", True),
        ({"etc/network/interfaces.d/spare": "iface eth7 inet manual\n mtu 9000\n"}, "udpu", False),
        ({"etc/network/interfaces.d/spare": "iface eth7 inet manual\n up sleep 200 &\n"}, "udpu", True),
        ({"etc/rc.local": "#!/bin/sh\n"}, "udpu", True),
        ({"etc/systemd/system/corosync.service.d/a.conf": "[Service]\nNice=1\n"}, "udpu", True),
    ],
)
def test_rebooted_hosts_wait_only_for_multicast_or_a_changed_program(plan_boot, files, transport, waits):
    cluster = {"etc/corosync/corosync.conf": corosync_conf(2, f"transport: {transport}")}
    scenario, _ = plan_boot(cluster, cluster | files)
    period = scenario.periods[BootStage.REBOOTED]
    assert (period.since_s - period.start_s > DEFAULT_MEMBERSHIP_S) is waits


@pytest.mark.parametrize(
    ("command", "is_masked"), [("logger booted", True), ("loginctl enable-linger", False)]
)
def test_login_manager_is_masked_unless_a_file_uses_it(plan_boot, command, is_masked):
    scenario, _ = plan_boot({}, {"etc/rc.local": f"#!/bin/sh\n{command}\n"})
    disks = scenario.disks["n1"]
    for disk in (disks.old, disks.new):
        assert ("/etc/systemd/system/systemd-logind.service" in disk) is is_masked
