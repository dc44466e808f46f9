"""``check-change`` evaluates a cluster's links, quorum device and settings."""

from pathlib import Path

import pytest

from _mcast.errors import ArgumentError
from _mcast_site.api.changes import check_change

SWITCH = """\
hostname sw1
vlan 40
vlan 41
interface GigabitEthernet1/0/1
 description n1
 switchport access vlan 40
interface GigabitEthernet1/0/2
 description n2
 switchport access vlan 40
interface GigabitEthernet1/0/3
 description qnetd 10.40.0.9
 switchport access vlan 40
"""
CLUSTER = """\
totem {
  version: 2
  cluster_name: c
  config_version: 2
  transport: knet
}
nodelist {
  node {
    name: n1
    nodeid: 1
    ring0_addr: 10.40.0.11
  }
  node {
    name: n2
    nodeid: 2
    ring0_addr: 10.40.0.12
  }
}
quorum {
  provider: corosync_votequorum
}
"""
DEVICE = "device {\n model: net\n votes: 1\n net {\n host: 10.40.0.9\n algorithm: ffsplit\n }\n }"
FIREWALL = "*filter\n:INPUT ACCEPT [0:0]\n{}COMMIT\n"


def cluster(totem="", quorum="", *, second_link=False):
    text = CLUSTER.replace("knet\n", f"knet\n{totem}\n").replace("votequorum\n", f"votequorum\n{quorum}\n")
    for host in ("11", "12") if second_link else ():
        text = text.replace(f"10.40.0.{host}\n", f"10.40.0.{host}\n    ring1_addr: 10.41.0.{host}\n")
    return {"corosync.conf": text}


def weighted(*votes, totem="", quorum=""):
    """Return the files of a cluster on one switch, with one node for each number of votes."""
    nodes = "".join(
        f"node {{\nname: n{n}\nnodeid: {n}\nquorum_votes: {count}\nring0_addr: 10.40.0.1{n}\n}}\n"
        for n, count in enumerate(votes, 1)
    )
    text = cluster(totem, quorum)["corosync.conf"]
    text = f"{text[: text.index('nodelist')]}nodelist {{\n{nodes}}}\n{text[text.index('quorum {') :]}"
    return {"corosync.conf": text, "sw1.cfg": switch("sw1", [f"n{n + 1}" for n in range(len(votes))])}


def switch(name, neighbours):
    ports = "".join(
        f"interface GigabitEthernet1/0/{n}\n description {neighbour}\n switchport access vlan 40\n"
        for n, neighbour in enumerate(neighbours, 1)
    )
    return f"hostname {name}\nvlan 40\n{ports}"


@pytest.fixture
def check(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(old, new, version="config_version: 3", **options):
        new = old | new
        new["corosync.conf"] = new["corosync.conf"].replace("config_version: 2", version)
        for side, files in (("old", old), ("new", new)):
            Path(side).mkdir(exist_ok=True)
            for name, text in ({"sw1.cfg": SWITCH} | files).items():
                Path(side, name).write_text(text, encoding="utf-8")
        return check_change("old", "new", **options)

    return run


def blamed(report):
    return [line.text for line in report.responsible]


def test_a_token_that_outlasts_the_watchdog_fails(check):
    report = check(cluster(quorum="auto_tie_breaker: 1"), cluster("token: 30000", "auto_tie_breaker: 1"))
    assert (report.status, blamed(report)) == ("failed", ["token: 30000"])
    assert "n1 would be fenced" in report.verdict
    assert any(
        assumption.kind == "guess" and "Proxmox" in assumption.reason
        for assumption in report.result.assumptions
    )


def test_a_setting_that_permits_split_brain_fails(check):
    report = check(cluster(), cluster(quorum="expected_votes: 1"), fencing="none")
    assert (report.status, blamed(report)) == ("failed", ["expected_votes: 1"])
    assert "two parts" in report.verdict


@pytest.mark.slow
def test_a_tie_breaker_passes(check):
    votes = (1, 1, 1, 1)

    assert check(weighted(*votes), weighted(*votes, quorum="auto_tie_breaker: 1")).status == "passed"


def test_a_tie_breaker_for_two_nodes_is_unverified_because_its_restart_loses_quorum(check):
    assert check(cluster(), cluster(quorum="auto_tie_breaker: 1")).status == "unverified"


def test_a_switch_port_that_cuts_off_the_quorum_device_fails(check):
    report = check(cluster(quorum=DEVICE), {"sw1.cfg": f"{SWITCH} shutdown\n"})
    assert report.status == "failed"
    assert "quorum device" in "".join(report.as_data()["cluster"]["worse"])


def test_a_blocked_port_of_the_second_link_fails(check):
    old = cluster(second_link=True) | {
        "n1.iptables": FIREWALL.format("-A INPUT -p udp --dport 5999 -j DROP\n")
    }
    new = cluster("interface {\n linknumber: 1\n mcastport: 5999\n}", second_link=True)
    report = check(old, new)
    assert report.status == "failed"
    assert "mcastport: 5999" in blamed(report)


def test_an_unknown_policy_is_rejected(check):
    with pytest.raises(ArgumentError):
        check(cluster(), {}, fencing="stonith")


@pytest.mark.parametrize(("old", "new"), [((1, 1, 1), (1, 3, 1)), ((1, 2, 1, 1), (1, 3, 1, 1))])
def test_vote_change_of_middle_node_is_checked_against_its_failure(check, old, new):
    report = check(weighted(*old), weighted(*new))
    assert (report.status, blamed(report)) == ("failed", ["quorum_votes: 3"])
    assert "if n2 fails" in report.verdict
    assert [item for item in report.unverified if item.change == "moved"] == []


@pytest.mark.slow
def test_vote_change_is_checked_against_failure_of_each_switch(check):
    switches = {
        "sw1.cfg": switch("sw1", ["n1", "n3", "n5", "uplink to sw2"]),
        "sw2.cfg": switch("sw2", ["n2", "n4", "uplink to sw1"]),
    }
    report = check(weighted(1, 1, 1, 1, 1) | switches, weighted(1, 2, 1, 2, 1) | switches)
    assert report.status == "failed"
    assert "if switch sw2 fails" in report.verdict


@pytest.mark.slow
def test_harmless_votes_pass(check):
    assert check(weighted(1, 1, 1, 1), weighted(1, 2, 1, 1)).status == "passed"


@pytest.mark.parametrize(
    ("version", "totem", "status"),
    [
        ("config_version: 1", "", "failed"),
        ("config_version: 2", "token: 4000", "unverified"),
        ("config_version: 2", "# reviewed", "passed"),
        ("config_version: 0", "", "unverified"),
        ("", "", "unverified"),
    ],
)
def test_a_changed_file_needs_a_higher_version(check, version, totem, status):
    report = check(cluster(), cluster(totem), version)
    assert report.status == status
    assert ("set config_version to 3" in "".join(report.lines(show_all=True))) == (status != "passed")


def test_a_token_that_outgrows_the_consensus_timeout_is_unverified(check):
    old, new = (weighted(1, 1, 1, totem=f"{token}\nconsensus: 5000") for token in ("", "token: 10000"))
    (item,) = check(old, new).unverified
    assert item.text == "token: 10000"
    assert "minimum of 12.78 s" in item.reason


@pytest.mark.slow
@pytest.mark.parametrize(
    ("more", "status"),
    [("12000", "passed"), ("11000", "unverified"), ("12000\ntoken_coefficient: 2500", "unverified")],
)
def test_consensus_may_disregard_the_coefficient_if_it_exceeds_the_total_token_timeout(check, more, status):
    new = weighted(1, 1, 1, totem=f"token: 10000\nconsensus: {more}")

    assert check(weighted(1, 1, 1), new).status == status


@pytest.mark.parametrize(("address", "status"), [("10.41.0.12", "passed"), ("10.41.0.11", "failed")])
def test_new_link_passes_only_if_it_connects_all_nodes(check_hosts, address, status):
    new = cluster(second_link=True)["corosync.conf"].replace("config_version: 2", "config_version: 3")
    assert check_hosts(cluster(), {"corosync.conf": new.replace("10.41.0.12", address)}).status == status


@pytest.mark.slow
def test_sync_timeout_above_the_sbd_watchdog_timeout_is_unverified(check):
    old, new = (DEVICE.replace("votes: 1", f"votes: 1\n sync_timeout: {ms}") for ms in (5000, 6000))
    report = check(cluster(quorum=old), cluster(quorum=new), fencing="sbd")
    assert report.status == "unverified"
    assert all("(6 s)" in item.reason for item in report.result.unverified)
