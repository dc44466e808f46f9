"""``check-change`` traces the needs on one network, and names the place where a path ends."""

import shutil

import pytest

from multicast_harness import check_change
from support.sites.layouts import LAYOUTS
from tests.unit.changes.change_check.small_site import BOND, NODES, cluster, edited

TRUNK = " description {} Gi1/0/24\n switchport mode trunk\n switchport trunk allowed vlan 10,20\n"
UNIT = "[Match]\nName=eno1\n"


def rack(name, peer, cards):
    text = f"version 16.12\nhostname {name}\nvtp mode transparent\nvlan 10,20\n"
    text += f"interface GigabitEthernet1/0/24\n{TRUNK.format(peer)}"
    for number, card in enumerate(cards, 1):
        text += f"interface GigabitEthernet1/0/{number}\n description {card}\n"
        text += " switchport mode access\n switchport access vlan 10\n"
    return {f"{name}.cfg": f"{text}end\n"}


def need_named(report, name):
    return next(need for need in report.as_data()["needs"] if need["name"] == name)


SPLIT = cluster() | rack("tor1", "tor2", ["pve1 eno1", "pve2 eno1"]) | rack("tor2", "tor1", ["pve3 eno1"])
BONDED = (
    cluster(BOND)
    | rack("tor1", "tor2", [f"pve{number} eno1" for number in NODES])
    | rack("tor2", "tor1", [f"pve{number} eno2" for number in NODES])
)


@pytest.mark.parametrize(
    ("old", "health"), [(SPLIT, "broken"), (BONDED, "degraded")], ids=["split", "bonded"]
)
@pytest.mark.parametrize(
    ("replacement", "line"), [("allowed vlan 20", 8), ("allowed vlan 10,20\n shutdown", 9)]
)
def test_failed_need_cites_the_trunk_at_which_its_path_ends(check_hosts, old, health, replacement, line):
    report = check_hosts(old, edited(old, "tor1.cfg", "allowed vlan 10,20", replacement), lab=False)

    link = need_named(report, "link0")
    assert (report.status, link["after"]) == ("failed", health)
    assert f"new/tor1.cfg:{line}" in link["reason"]


def test_node_whose_file_loses_all_interfaces_has_broken_needs(check_hosts):
    old = {"corosync.conf": cluster()["corosync.conf"]}
    for number in NODES:
        old[f"pve{number}.network"] = f"{UNIT}[Network]\nAddress=10.0.10.1{number}/24\n"

    report = check_hosts(old, old | {"pve3.network": UNIT}, lab=False)

    assert report.status == "failed"
    assert [need_named(report, name)["after"] for name in ("quorum", "link0")] == ["broken", "broken"]
    assert {line.file for line in report.responsible} == {"old/pve3.network"}


def test_trunk_change_that_cuts_off_a_node_is_reported_only_as_a_need(check_hosts):
    report = check_hosts(SPLIT, edited(SPLIT, "tor1.cfg", "allowed vlan 10,20", "allowed vlan 20"), lab=False)

    data = report.as_data()
    assert (data["networks"], data["cluster"]) == ([], None)
    assert {(line.file, line.line) for line in report.responsible} == {("new/tor1.cfg", 8)}


@pytest.mark.parametrize(("size", "status"), [(1200, "passed"), (9000, "failed")])
def test_fixed_packet_size_must_fit_the_interfaces_of_the_nodes(check_hosts, size, status):
    new = edited(SPLIT, "corosync.conf", "transport: knet\n", f"transport: knet\nknet_mtu: {size}\n")

    report = check_hosts(SPLIT, new, lab=False)

    assert report.status == status
    assert [line.text for line in report.responsible] == [f"knet_mtu: {size}"] * (status == "failed")


@pytest.mark.parametrize(("require_healthy", "status"), [(False, "passed"), (True, "unverified")])
def test_loss_that_a_querier_outside_the_input_would_prevent_is_unknown(tmp_path, require_healthy, status):
    site = shutil.copytree(LAYOUTS / "centos-multicast", tmp_path / "old")
    (site / "core.cfg").unlink()

    report = check_change(
        site, shutil.copytree(site, tmp_path / "new"), require_healthy=require_healthy, lab=False
    )

    link = need_named(report, "link0")
    assert (report.status, link["before"], link["after"]) == (status, "unknown", "unknown")
    assert all(need.missing_input for need in report.needs[:2])
