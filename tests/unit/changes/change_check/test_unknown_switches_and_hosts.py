"""The assumed behaviour of an unknown host or switch is never the only reason for a failure."""

import json
from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.cli import execute
from _mcast.errors import ExitCode

NUMBERS = (1, 2)
NODES = "".join(f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.0.0.{n}\n}}\n" for n in NUMBERS)
QUORUM = "quorum {\nprovider: corosync_votequorum\n}\n"
UNICAST_ONLY = "-A INPUT -d 10.0.0.0/24 -j ACCEPT\n"
COROSYNC_PORTS = "-A INPUT -p udp -m multiport --dports 5404,5405 -j ACCEPT\n"
IGMP = "-A INPUT -p igmp -j ACCEPT\n"
QUERIER = "ip igmp snooping querier\ninterface Vlan10\n ip address 10.0.0.254/24\n"


def cluster(transport):
    totem = f"totem {{\nversion: 2\ncluster_name: c\ntransport: {transport}\n}}\n"
    return {"corosync.conf": f"{totem}nodelist {{\n{NODES}}}\n{QUORUM}"}


def on_nodes(path, text):
    return {f"n{n}/{path}": text.replace("N", str(n)) if "iface" in text else text for n in NUMBERS}


def firewalls(rules):
    return on_nodes("etc/iptables/rules.v4", f"*filter\n:INPUT DROP [0:0]\n{UNICAST_ONLY}{rules}COMMIT\n")


def bridges(port="eno1", more=""):
    bridge = f"auto vmbr0\niface vmbr0 inet static\n address 10.0.0.N/24\n bridge-ports {port}\n"
    return on_nodes("etc/network/interfaces", bridge + more)


def bonds(mode="802.3ad"):
    bond = (
        f"auto bond0\niface bond0 inet manual\n bond-slaves eno1 eno2\n bond-miimon 100\n bond-mode {mode}\n"
    )
    return bridges("bond0", bond)


def switch(*, lag_mode="", cards=("eno1",), more=""):
    trunk = " switchport mode trunk\n switchport trunk native vlan 10\n switchport trunk allowed vlan 10,20\n"
    text = "version 15.2\nhostname sw\nvlan 10\nvlan 20\n"
    for n in NUMBERS:
        if lag_mode:
            text += f"interface Port-channel{n}\n{trunk}"
        for slot, card in enumerate(cards):
            text += f"interface GigabitEthernet1/{slot}/{n}\n description n{n} {card}\n{trunk}"
            if lag_mode:
                text += f" channel-group {n} mode {lag_mode}\n"
    return {"sw.cfg": text + more.replace("/24", " 255.255.255.0")}


def assumption_codes(report):
    return {assumption.code for assumption in report.result.assumptions}


@pytest.mark.slow
def test_repair_on_an_unknown_switch_passes_with_an_assumption_about_snooping(check_hosts):
    site = cluster("udp") | bridges()

    report = check_hosts(site | firewalls(""), site | firewalls(COROSYNC_PORTS), require_healthy=True)

    assert report.exit_code is ExitCode.PASSED
    assert AssumptionCode.SNOOPING_STATE in assumption_codes(report)


@pytest.mark.slow
@pytest.mark.parametrize(("rules", "is_doubted"), [(COROSYNC_PORTS, True), (COROSYNC_PORTS + IGMP, False)])
def test_new_firewall_that_drops_queries_is_unverified_on_an_unknown_switch(check_hosts, rules, is_doubted):
    site = cluster("udp") | bridges()

    report = check_hosts(site, site | firewalls(rules))

    assert (AssumptionCode.QUERIER in {doubt.code for doubt in report.unverified}) is is_doubted


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rules", "expected"), [(COROSYNC_PORTS, ExitCode.FAILED), (COROSYNC_PORTS + IGMP, ExitCode.PASSED)]
)
def test_repair_on_a_known_snooping_switch_must_accept_igmp(check_hosts, rules, expected):
    site = cluster("udp") | bridges() | switch(more=QUERIER)

    report = check_hosts(site | firewalls(""), site | firewalls(rules), require_healthy=True)

    assert report.exit_code is expected


@pytest.mark.slow
def test_loss_that_needs_a_snooping_switch_is_unverified_if_the_switch_is_unknown(check_hosts):
    report = check_hosts(cluster("udpu") | bridges(), cluster("udp") | bridges(), accept=["corosync.conf:4"])

    assert not report.worse
    assert report.result.comparisons[0].snooping_risk in {item.reason for item in report.unverified}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("hosts", "lag_mode", "is_passed"),
    [(bonds(), "active", True), (bonds(), "on", False), (bonds("active-backup"), "active", False)],
)
def test_move_to_a_lag_passes_only_if_the_bonds_match(check_hosts, hosts, lag_mode, is_passed):
    cards = ("eno1", "eno2")
    old = cluster("knet") | bridges() | switch()
    new = cluster("knet") | hosts | switch(lag_mode=lag_mode, cards=cards)
    # Two nodes lose quorum in every order, which is not the subject here.
    report = check_hosts(old, new)

    doubts = [item for item in report.unverified if item.line]
    assert (not doubts and report.exit_code is not ExitCode.FAILED) is is_passed


@pytest.mark.slow
def test_diagnosis_ranks_dropped_datagrams_before_dropped_igmp(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    for name, text in (cluster("udp") | bridges() | firewalls("")).items():
        Path("site", name).parent.mkdir(parents=True, exist_ok=True)
        Path("site", name).write_text(text, encoding="utf-8")

    execute(["diagnose", "site", "--no-lab", "--json"])

    keys = [cause["key"] for cause in json.loads(capsys.readouterr().out)["causes"]]
    assert keys[:2] == ["host-firewall-multicast", "host-firewall-igmp"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("sources", "expected"),
    [("10.0.5.1,10.0.5.2", ExitCode.UNVERIFIED), ("10.0.5.1", ExitCode.FAILED)],
    ids=["all nodes", "one node"],
)
def test_narrowed_rule_for_a_subnet_without_a_gateway_fails_only_for_a_known_host(
    check_hosts, sources, expected
):
    storage = " gateway 10.0.0.254\nauto eno2\niface eno2 inet static\n address 10.0.5.N/24\n"
    site = cluster("knet") | bridges(more=storage)
    old, new = (
        site | on_nodes("etc/pve/firewall/cluster.fw", f"[OPTIONS]\nenable: 1\n[RULES]\n{rule}\n")
        for rule in ("IN Ceph(ACCEPT) -source 10.0.5.0/24", f"IN Ceph(ACCEPT) -i eno2 -source {sources}")
    )

    assert check_hosts(old, new).exit_code is expected
    assert check_hosts(old, new, accept_loss=["n1:firewall", "n2:firewall"]).exit_code is ExitCode.PASSED
