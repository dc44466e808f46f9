"""``check-change`` reports its doubts by cause, and compares the files of a new node with its peers."""

import shlex
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.api.changes import apply_acceptances, check_change
from _mcast_site.changes.change_check.acceptance import parse_acceptance
from _mcast_site.changes.change_check.causes import group_by_cause, join_places, split_places
from _mcast_site.changes.change_check.check_result import CheckResult
from _mcast_site.changes.change_check.gate import ChangeCheck
from _mcast_site.changes.change_check.line_diff import (
    BOOT_REMEDY,
    BootDoubt,
    Downtime,
    MeasuredChange,
    UnparsedFile,
    Unverified,
)

FILES = {
    "etc/debian_version": "12.9\n",
    "etc/default/grub": 'GRUB_CMDLINE_LINUX_DEFAULT="quiet iommu=pt"\n',
    "etc/corosync/authkey": "not a real key\n",
}


def write_site(side, total, subnet="192.0.2"):
    """Write the folders of a cluster of Proxmox VE nodes, and the switch that connects four of them."""
    numbers = range(1, total + 1)
    nodes = "".join(
        f"  node {{\n    name: n{i}\n    nodeid: {i}\n    ring0_addr: {subnet}.{i}\n  }}\n" for i in numbers
    )
    version = 1 if side == "old" else 2
    corosync = (
        f"totem {{\n  version: 2\n  cluster_name: lab\n  config_version: {version}\n}}\n"
        f"nodelist {{\n{nodes}}}\nquorum {{\n  provider: corosync_votequorum\n}}\n"
    )
    for i in numbers:
        interfaces = f"auto eno1\niface eno1 inet static\n\taddress {subnet}.{i}/24\n"
        own = {"etc/hostname": f"n{i}\n", "etc/network/interfaces": interfaces}
        copies = {"etc/pve/corosync.conf": corosync, "etc/corosync/corosync.conf": corosync}
        for path, text in (FILES | own | copies).items():
            write(f"{side}/n{i}/{path}", text)
    ports = "".join(
        f"interface GigabitEthernet1/0/{i}\n description n{i} eno1\n switchport access vlan 10\n"
        " switchport mode access\n spanning-tree portfast\n!\n"
        for i in range(1, 5)
    )
    write(f"{side}/sw1.cfg", f"version 15.2\nhostname sw1\n!\nvlan 10\n!\n{ports}end\n")


def write(name, text):
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_text(text, encoding="utf-8")


@pytest.fixture(autouse=True)
def without_simulation(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(ChangeCheck, "networks", ())


def report_of(doubts, accept=()):
    result = CheckResult(
        comparisons=(), rejections=(), unverified=tuple(doubts), assumptions=(), skipped_vlans=(), notes=()
    )
    acceptances = [parse_acceptance(value, Path("old"), Path("new"), ()) for value in accept]
    return apply_acceptances(result, acceptances, (), accept_degraded=False)


def printed_values(report):
    values = []
    for line in report.lines(show_all=False):
        values += [shlex.split(part)[0].rstrip(",") for part in line.split("--accept ")[1:]]
    return values


def unread(path, node="n1"):
    return UnparsedFile(file=f"new/{node}/etc/{path}", reason="not evaluated")


@pytest.mark.parametrize(
    ("places", "joined"),
    [
        (["new/n1/etc/a", "new/n2/etc/a"], "new/{n1,n2}/etc/a"),
        (["/new/n1/etc/a:3", "/new/n2/etc/a:4"], "/new/{n1/etc/a:3,n2/etc/a:4}"),
        (["n1/etc/a:3", "n1/etc/a:4"], "n1/etc/{a:3,a:4}"),
    ],
)
def test_joined_places_split_into_the_same_places(places, joined):
    assert join_places(places) == joined
    assert split_places(joined) == places


@pytest.mark.parametrize(
    ("other", "is_merged"),
    [
        (Unverified(file="new/n2/etc/a", line=2, text="x", reason="n2 loses x"), True),
        (Unverified(file="new/n2/etc/a", line=1, text="y", reason="n2 loses x"), False),
        (Unverified(file="new/n2/etc/a", line=1, text="x", reason="n3 loses x"), False),
        (Unverified(file="new/n2/etc/b", line=1, text="x", reason="n2 loses x"), False),
        (Unverified(file="new/n,2/etc/a", line=1, text="x", reason="n,2 loses x"), False),
        (Downtime(file="new/n2/etc/a", line=1, text="x", reason="n2 loses x"), False),
    ],
)
def test_doubts_share_a_cause_only_if_they_differ_in_their_host(other, is_merged):
    first = Unverified(file="new/n1/etc/a", line=1, text="x", reason="n1 loses x")
    assert len(group_by_cause([first, other])) == (1 if is_merged else 2)


def test_option_for_a_cause_accepts_only_the_nodes_that_it_names():
    doubts = [unread("fstab", node) for node in ("n1", "n2", "n3")]
    values = printed_values(report_of(doubts[:2]))

    assert values == ["new/{n1,n2}/etc/fstab"]
    assert report_of(doubts, values).unverified == doubts[2:]


def test_measurement_precedes_other_doubts_and_is_named_in_the_verdict():
    image = Unverified(file="", reason="another release", code=AssumptionCode.IMAGE)
    measured = MeasuredChange(file="", reason="n1 has ip_forward=0", code=AssumptionCode.HOST_SETTING)
    report = report_of([*(unread(f"file{i}") for i in range(100)), image, measured])

    assert report.causes[:2] == [[measured], [image]]
    assert report.verdict.startswith("UNVERIFIED: n1 has ip_forward=0")
    assert len(list(report.lines(show_all=False))) < 25


def test_verdict_advises_a_boot_only_for_the_doubt_that_it_names():
    script = BootDoubt(file="new/n1/etc/rc.local", reason="a script")
    downtime = Downtime(file="new/n1/etc/corosync/corosync.conf", reason="n1 would be fenced")

    assert BOOT_REMEDY in report_of([script]).verdict
    assert BOOT_REMEDY not in report_of([script, downtime]).verdict


@pytest.mark.parametrize("code", [None, AssumptionCode.HOST_SETTING])
def test_printed_options_accept_no_omitted_doubt(code):
    whole_file = Unverified(file="new/n1/etc/a", reason="a whole file", code=code)
    lines = [
        Unverified(file="new/n1/etc/a", line=i, text=f"x{i}", reason="a line", code=code)
        for i in range(1, 15)
    ]
    report = report_of([whole_file, *lines])
    text = "\n".join(report.lines(show_all=False))
    omitted = [doubt for doubt in lines if f"{doubt.text}\n" not in text]

    assert len(omitted) == 5
    assert set(omitted) <= set(report_of([whole_file, *lines], printed_values(report)).unverified)


def test_new_node_with_the_files_of_its_peers_passes():
    write_site("old", 3)
    write_site("new", 4)
    report = check_change("old", "new")

    assert report.status == "passed", report.verdict
    assert "new/n4/etc/default/grub" in report.changed_files
    assert "new/n1/etc/default/grub" not in report.changed_files


@pytest.mark.parametrize("path", ["etc/default/grub", "etc/corosync/authkey", "etc/rc.local"])
def test_file_that_only_the_new_node_has_is_unverified(path):
    write_site("old", 3)
    write_site("new", 4)
    write(f"new/n4/{path}", "GRUB_CMDLINE_LINUX=ipv6.disable=1\n")

    assert {doubt.file for doubt in check_change("old", "new").unverified} == {f"new/n4/{path}"}


def test_file_that_only_the_new_node_lacks_is_unverified():
    write_site("old", 3)
    write_site("new", 4)
    Path("new/n4/etc/default/grub").unlink()

    assert [doubt.file for doubt in check_change("old", "new").unverified] == ["new/n1/etc/default/grub"]


def test_removed_node_leaves_only_its_precaution():
    write_site("old", 4)
    write_site("new", 3)

    assert [step.accept for step in check_change("old", "new").next_steps] == [("downtime",)]
    assert check_change("old", "new", accept=["downtime"]).status == "passed"


def test_only_copy_of_a_shared_file_on_a_removed_node_is_unverified():
    write_site("old", 4)
    write_site("new", 3)
    write("old/n4/etc/pve/datacenter.cfg", "migration: secure,network=192.0.2.0/24\n")
    report = check_change("old", "new", accept=["downtime"])

    assert [doubt.file for doubt in report.unverified] == ["old/n4/etc/pve/datacenter.cfg"]


def test_verdict_names_the_fencing_of_a_rollout():
    write_site("old", 3)
    write_site("new", 3, subnet="198.51.100")
    report = check_change("old", "new")

    assert "would be fenced" in report.verdict
    assert "mcast rehearse" in report.verdict
    assert set(printed_values(report)) == {"downtime"}
    assert check_change("old", "new", accept=["new/n1/etc/corosync/corosync.conf"]).status == "passed"


def test_pass_states_that_nothing_has_changed():
    write_site("old", 3)
    shutil.copytree("old", "new")
    report = check_change("old", "new")

    assert report.as_data()["changed_files"] == []
    assert report.verdict == "PASSED: OLD and NEW do not differ"


def test_line_that_breaks_a_need_is_not_also_listed_as_unevaluated():
    write_site("old", 3)
    shutil.copytree("old", "new")
    file = Path("new/n1/etc/network/interfaces")
    file.write_text(file.read_text() + "\tmtu 9000\n")
    report = check_change("old", "new", flows=["tcp:192.0.2.0/24:3260"])
    (culprit,) = report.responsible
    blamed, other = (Unverified(file=culprit.file, line=line, reason="unknown") for line in (culprit.line, 1))

    assert replace(report, unverified=[blamed, other]).causes == [[other]]


@pytest.mark.parametrize(
    ("rule", "advises_boot"),
    [
        ("POSTROUTING -s 10.99.0.0/24 -o eno1 -j MASQUERADE", False),
        ("PREROUTING -i eno1 -p tcp --dport 443 -j DNAT --to-destination 10.99.0.2", True),
    ],
)
def test_boot_is_not_advised_for_a_new_source_translation(rule, advises_boot):
    write_site("old", 3)
    shutil.copytree("old", "new")
    file = Path("new/n1/etc/network/interfaces")
    file.write_text(file.read_text() + f"\tpost-up iptables -t nat -A {rule}\n")
    report = check_change("old", "new")

    assert report.status == "unverified"
    assert (BOOT_REMEDY in report.verdict) is advises_boot


@pytest.mark.parametrize(("release", "cites_sysctl"), [("13.1", True), ("12.11", False)])
def test_upgrade_that_drops_sysctl_conf_cites_its_settings(release, cites_sysctl):
    write_site("old", 3)
    write("old/n1/etc/sysctl.conf", "net.ipv4.ip_forward=1\n")
    shutil.copytree("old", "new")
    write("new/n1/etc/debian_version", f"{release}\n")

    assert ("new/n1/etc/sysctl.conf:1" in check_change("old", "new").verdict) is cites_sysctl


def test_new_link_with_a_wrong_address_cites_that_address():
    write_site("old", 3)
    write_site("new", 3)
    for i in (1, 2, 3):
        file = Path(f"new/n{i}/etc/network/interfaces")
        file.write_text(f"{file.read_text()}auto eno2\niface eno2 inet static\n\taddress 10.8.0.{i}/24\n")
    for file in Path("new").rglob("corosync.conf"):
        text = file.read_text()
        for i, host in ((1, 1), (2, 2), (3, 33)):
            text = text.replace(f"192.0.2.{i}\n", f"192.0.2.{i}\n    ring1_addr: 10.8.0.{host}\n")
        file.write_text(text)

    assert {culprit.text for culprit in check_change("old", "new").responsible} == {"ring1_addr: 10.8.0.33"}
