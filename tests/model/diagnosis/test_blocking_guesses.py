"""A guess blocks a diagnosis only if it could be wrong, and the report then names the missing input."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.case.regression import NoScenarioError
from multicast_harness import diagnose_case
from support.sites.pasted_sessions import CONF, KNET_CONF, NODES, interfaces, status, switch, write

SPLIT = {f"status-{n}.txt": f"root@n{n}:~# corosync-quorumtool -s\n" + status(n, (1, 2)) for n in (1, 2)}
SPLIT["status-3.txt"] = "root@n3:~# corosync-quorumtool -s\n" + status(3, (3,))
FIREWALL = "root@n3:~# iptables-save\n*filter\n:INPUT DROP [0:0]\n:OUTPUT ACCEPT [0:0]\nCOMMIT\n"


def node_files(folder="n{}"):
    return {f"{folder.format(n)}/etc/network/interfaces": interfaces(n) for n in NODES}


def codes(case):
    return {entry.code for entry in case.report.assumptions}


@pytest.mark.parametrize(("folder", "is_guessed"), [("n{}", False), ("server{}", True)])
def test_folder_that_is_named_after_a_node_identifies_it(tmp_path, folder, is_guessed):
    case = diagnose_case(write(tmp_path, node_files(folder) | {"corosync.conf": KNET_CONF}), within_s=0)
    assert (AssumptionCode.HOST_IDENTITY in codes(case)) is is_guessed


def link_down(folder, node_count, prefix="n"):
    """Diagnose a site whose second link lacks its VLAN on the port of n3. Some nodes have no files."""
    files = {"corosync.conf": KNET_CONF, "sw1.cfg": switch("20,30", "20,30", "20")}
    for n in NODES:
        address = f"ring0_addr: 10.0.0.{n}\n"
        files["corosync.conf"] = files["corosync.conf"].replace(
            address, f"{address}  ring1_addr: 10.0.1.{n}\n"
        )
        text = f"root@n{n}:~# corosync-cfgtool -s\nLocal node ID {n}, transport knet\n"
        for link in (0, 1):
            text += f"LINK ID {link} udp\n\taddr\t= 10.0.{link}.{n}\n\tstatus:\n"
            for peer in NODES:
                state = "disconnected" if link and 3 in {n, peer} else "connected"
                text += f"\t\tnodeid:          {peer}:\t{'localhost' if peer == n else state}\n"
        files[f"links-{n}.txt"] = text
        if n <= node_count:
            second = f"auto vmbr0.30\niface vmbr0.30 inet static\n\taddress 10.0.1.{n}/24\n\n"
            files[f"{prefix}{n}/etc/network/interfaces"] = interfaces(n).replace("source", f"{second}source")
    return diagnose_case(write(folder, files), lab=False, within_s=600)


@pytest.mark.slow
def test_cause_is_verified_without_hostname_files(tmp_path):
    report = link_down(tmp_path, node_count=3).report
    assert (report.causes[0].key, report.causes[0].certainty) == ("trunk-lacks-vlan", "probable")
    assert report.fix.is_verified


@pytest.mark.slow
@pytest.mark.parametrize(
    ("node_count", "prefix", "status", "missing"),
    [(2, "n", "not-reproduced", "the network files of n3 "), (3, "server", "reproduced", "/etc/hostname")],
)
def test_report_requests_the_files_that_would_settle_a_guess(tmp_path, node_count, prefix, status, missing):
    case = link_down(tmp_path, node_count, prefix)
    assert case.report.reproduction.status == status
    assert missing in case.report.summary.action
    if status == "not-reproduced":
        with pytest.raises(NoScenarioError, match=missing):
            case.as_scenario()


@pytest.mark.slow
def test_scenario_assumes_the_transport_under_which_dropped_igmp_is_harmless(tmp_path):
    files = SPLIT | node_files() | {"corosync.conf": CONF, "sw1.cfg": switch(20, 20, 20), "fw.txt": FIREWALL}
    case = diagnose_case(write(tmp_path, files), lab=False, within_s=600)
    assert "host-firewall-igmp" in {cause.key for cause in case.reading.assessment.faults}
    assert "code: transport" in case.as_scenario()
