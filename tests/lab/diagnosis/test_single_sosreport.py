"""``mcast diagnose`` builds a replica from the sosreport of one node."""

import pytest

from _mcast.engine.netns.linux.tools import find_tool
from _mcast.engine.netns.linux.userns import has_capabilities
from multicast_harness import diagnose_case
from support.sites.sosreports import RULES, write_sosreport

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
    pytest.mark.skipif(
        not all(map(find_tool, ("corosync", "nft", "iptables-nft"))),
        reason="corosync is not installed; fix: apt-get install corosync nftables iptables",
    ),
]


def test_rule_is_found_with_stand_ins_for_the_peers(tmp_path):
    report = diagnose_case(write_sosreport(tmp_path, rules=RULES), within_s=0).report
    assert report.replica.status == "reproduced"
    assert [(cause.host, cause.line) for cause in report.replica.causes] == [("n3", 5)]
    assert report.fix.is_verified
    assert report.fix.steps[0].commands == (
        "iptables-nft -I INPUT -s 10.0.0.1,10.0.0.13,10.0.0.2 -p udp --dport 5405 -j ACCEPT",
    )
    assert any("no archive from n1" in entry.reason for entry in report.assumptions)


def test_healthy_replica_asks_for_the_missing_archives(tmp_path):
    report = diagnose_case(write_sosreport(tmp_path), within_s=0).report
    assert report.replica.status == "healthy"
    assert "Run `mcast collect` on n1 and n2" in report.replica.text


def test_fix_is_not_verified_beside_a_rule_that_was_not_restored(tmp_path):
    rules = RULES.replace("# handle 2\n", '# handle 2\n\t\txt match "set" drop # handle 3\n')
    report = diagnose_case(write_sosreport(tmp_path, rules=rules), within_s=0).report
    assert report.replica.status == "reproduced"
    assert report.fix.steps[0].commands
    assert not report.fix.is_verified
