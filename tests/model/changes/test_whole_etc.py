"""The input may be each host's whole /etc. Only the files that the network uses, or that change, count."""

import json
import shutil

import pytest

from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.ingest.load import load_site
from _mcast_site.rollouts.boot_check.disks import read_disks
from support.properties.answers import FAILED, PASSED, UNVERIFIED, check_change, mcast
from support.properties.whole_etc import SECRET, add_host_files
from support.sites.editing import Files
from support.sites.layouts import LAYOUTS

pytestmark = pytest.mark.slow

NODES = {"pve1": 11, "pve2": 12, "pve3": 13}
FIREWALL = "[OPTIONS]\nenable: 1\n[RULES]\nIN SSH(ACCEPT)\n"
WIREGUARD_KEY = "A" * 43 + "="


@pytest.fixture
def site(tmp_path, monkeypatch):
    """Write two equal versions of a site to the working directory, and return the files of both."""
    monkeypatch.chdir(tmp_path)
    for version in ("old", "new"):
        shutil.copytree(LAYOUTS / "two-links-catalyst", version)
        for node in NODES:
            Files(tmp_path / version / node).write("etc/pve/datacenter.cfg", "keyboard: de\n")
    return Files(tmp_path)


@pytest.fixture
def whole(site):
    for node in site.folder.glob("*/pve?"):
        add_host_files(node)
    return site


def write_both(site, name, text):
    for version in ("old", "new"):
        site.write(f"{version}/{name}", text)


def link(site, name, target):
    (site.folder / name).parent.mkdir(parents=True, exist_ok=True)
    (site.folder / name).unlink(missing_ok=True)
    (site.folder / name).symlink_to(target)


def unverified_files():
    report = json.loads(mcast("check-change", "old", "new", "--json", "--no-lab").text)
    return {entry["file"] for entry in report["unverified"]}


def names_in_use(path):
    inputs = load_site([path]).inputs
    return {entry.name.partition("/etc/")[2] for entry in (*inputs.members, *inputs.unread)}


def test_whole_etc_gives_the_output_of_the_tidy_site(site):
    site.substitute("new/pve?/etc/network/interfaces", "^\tbridge-fd 0", "\tbridge-fd 0\n\tmtu 1500")
    commands = [("check-change", "old", "new", "--no-lab"), ("diagnose", "new", "--no-lab")]
    tidy = [mcast(*command) for command in commands]

    for node in site.folder.glob("*/pve?"):
        add_host_files(node)

    assert tidy[0].verdict == PASSED
    assert [mcast(*command) for command in commands] == tidy


@pytest.mark.parametrize("form", ["folder", "archive", "clone", "archive of the content"])
def test_each_form_of_a_copy_has_the_same_files_in_use(whole, form):
    paths = {
        "folder": lambda: "old/pve1",
        "archive": lambda: shutil.make_archive("pve1", "gztar", "old/pve1", "etc"),
        "clone": lambda: shutil.copytree("old/pve1/etc", "pve1", symlinks=True),
        "archive of the content": lambda: shutil.make_archive("pve1", "gztar", "old/pve1/etc"),
    }

    assert names_in_use(paths[form]()) == {"hosts", "network/interfaces", "pve/datacenter.cfg"}


def test_changed_unrelated_files_and_links_withhold_the_pass(whole):
    whole.write("new/pve1/etc/modules-load.d/ceph.conf", "br_netfilter\n")
    whole.write("new/pve1/etc/backup-agent/storage.cfg", "retention = 7\n")
    whole.write("new/pve2/etc/vendor/added.conf", "isolate = yes\n")
    whole.remove("new/pve2/etc/iproute2/rt_tables")
    whole.remove("new/pve2/etc/corosync/authkey")
    (whole.folder / "new/pve3/etc/cron.daily/logrotate").chmod(0o755)
    link(whole, "new/pve3/etc/alternatives/awk", "/usr/bin/gawk")
    link(whole, "new/pve3/etc/systemd/system/networking.service", "/dev/null")

    assert unverified_files() == {
        "new/pve1/etc/modules-load.d/ceph.conf",
        "new/pve1/etc/backup-agent/storage.cfg",
        "new/pve2/etc/vendor/added.conf",
        "old/pve2/etc/iproute2/rt_tables",
        "old/pve2/etc/corosync/authkey",
        "new/pve3/etc/cron.daily/logrotate",
        "new/pve3/etc/alternatives/awk",
        "new/pve3/etc/systemd/system/networking.service",
    }


def test_link_to_missing_settings_withholds_the_pass_unlike_a_link_to_a_script(site):
    for version in ("old", "new"):
        link(site, f"{version}/pve1/etc/iptables/rules.v4", "/srv/rules.v4")
        link(site, f"{version}/pve1/etc/network/if-up.d/tune", "/srv/tune")

    assert unverified_files() == {"new/pve1/etc/iptables/rules.v4"}


def test_files_that_the_network_may_use_stay_in_use(site):
    used = {
        "firewall.sh": "#!/bin/sh\n. /etc/site/ports\niptables -P INPUT DROP\n",
        "site/ports": "PORTS=22\n",
        "saved.rules": "*filter\n:INPUT DROP [0:0]\nCOMMIT\n",
        "sysctl.d/ceph.conf": "net.ipv4.conf.all.rp_filter = 1\n",
        "default/networking": "CONFIGURE_INTERFACES=no\n",
        "systemd/system/late.service": "[Service]\nExecStart=/sbin/ifreload -a\n",
        "fstab": "10.51.10.5:/data /mnt nfs defaults 0 0\n",
    }
    for name, text in used.items():
        site.write(f"old/pve1/etc/{name}", text)
    link(site, "old/pve1/etc/systemd/system/corosync.service", "/dev/null")

    assert names_in_use("old/pve1") >= {*used, "systemd/system/corosync.service"}


def test_unrelated_file_with_a_removed_address_is_reported_unlike_a_banner(site):
    write_both(site, "pve2/etc/haproxy/haproxy.cfg", "server pve1 10.51.60.11:80\n")
    write_both(site, "pve2/etc/issue", "https://10.51.60.11:8006/\n")
    site.substitute(
        "old/pve1/etc/network/interfaces", "^\taddress 10.51.50.11/24", r"\g<0>\n\taddress 10.51.60.11/24"
    )

    files = unverified_files()

    assert "new/pve2/etc/haproxy/haproxy.cfg" in files
    assert "new/pve2/etc/issue" not in files


@pytest.mark.parametrize(("subnet", "verdict"), [("10.51.50", FAILED), ("10.51.70", UNVERIFIED)])
def test_firewall_without_a_rule_for_the_monitors_does_not_pass(whole, subnet, verdict):
    """The second subnet is known only to FRR. The list of modules named ceph.conf comes first."""
    monitors = " ".join(f"{subnet}.{number}" for number in NODES.values())
    for node, number in NODES.items():
        write_both(whole, f"{node}/etc/pve/ceph.conf", f"[global]\nmon_host = {monitors}\n")
        write_both(whole, f"{node}/etc/frr/frr.conf", f"interface lo\n ip address 10.51.70.{number}/32\n")
        whole.write(f"new/{node}/etc/pve/firewall/cluster.fw", FIREWALL)

    answer = check_change(whole.folder / "old", whole.folder / "new")

    assert answer.verdict == verdict
    assert ("ceph-monitors", "healthy") not in answer.needs


def test_disks_have_the_network_files_but_no_keys_accounts_or_other_units(whole):
    write_both(whole, "pve1/etc/wireguard/wg0.conf", f"[Interface]\nPrivateKey = {WIREGUARD_KEY}\n")
    write_both(whole, "pve1/etc/default/tune", "LENGTH=2000\n")
    whole.write("new/pve1/etc/rc.local", "#!/bin/sh\n. /etc/default/tune\n")
    whole.write("new/pve1/etc/passwd", "admin:x:1000:1000::/home/admin:/bin/sh\n")
    sites = read_snapshots(whole.folder / "old", whole.folder / "new")

    disks = read_disks(sites, resolve_versions(sites).states)["pve1"]

    assert set(disks.changed) == {"/etc/rc.local"}
    assert {path.removeprefix("/etc/") for path, file in disks.new.items() if file.name} == {
        "hosts",
        "network/interfaces",
        "iproute2/rt_tables",
        "rc.local",
        "default/tune",
        "sysctl.conf",
        "sysctl.d/99-sysctl.conf",
        "pve/datacenter.cfg",
        "pve/local",
        "wireguard/wg0.conf",
    }
    assert not any(SECRET in file.text or WIREGUARD_KEY in file.text for _, file in disks.files())


def test_keys_and_password_files_are_not_opened(whole):
    assert not any(SECRET in member.text() for member in load_site(["old"]).given)
