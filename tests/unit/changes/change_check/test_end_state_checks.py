"""``check-change`` and ``rehearse`` evaluate an end state with the same table of checks."""

from collections import Counter
from random import Random

import pytest

from _mcast.errors import ExitCode
from _mcast_site.changes.change_check import gate
from _mcast_site.changes.change_check.cluster_needs import findings
from _mcast_site.changes.change_check.line_diff import Downtime
from multicast_harness import check_change, rehearse
from support.sites.editing import sub, write

pytestmark = pytest.mark.slow

RULES = """*filter
:INPUT DROP [0:0]
-A INPUT -i lo -j ACCEPT
-A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
-A INPUT -p icmp -j ACCEPT
-A INPUT -p tcp -j ACCEPT
-A INPUT -p udp --dport {} -j ACCEPT
COMMIT
"""
REMOVE_NODE = [
    sub("corosync.conf", r"^  node \{\n    name: pve3\n(?:    .*\n)+  \}\n", ""),
    sub("corosync.conf", "config_version: 3", "config_version: 4"),
    lambda files: files.remove("pve3"),
]


def open_ports(ports):
    return [write(f"pve{number}/etc/iptables/rules.v4", RULES.format(ports)) for number in (1, 2, 3)]


CHANGES = pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        pytest.param([], REMOVE_NODE, ExitCode.FAILED, id="three-nodes-to-two"),
        pytest.param(open_ports("5405:5406"), open_ports("4505:4506"), ExitCode.UNVERIFIED, id="closed-port"),
    ],
)


@CHANGES
def test_both_commands_report_the_same_end_state(edit_cluster, old, new, expected):
    sites = edit_cluster(old, new)

    checked, rehearsed = check_change(*sites, lab=False), rehearse(*sites, lab=False).end_state

    assert checked.exit_code is rehearsed.exit_code is expected
    assert checked.result.losses == rehearsed.result.losses
    assert {doubt for doubt in checked.unverified if not isinstance(doubt, Downtime)} == set(
        rehearsed.unverified
    )


@CHANGES
def test_order_of_the_checks_changes_no_finding(edit_cluster, monkeypatch, old, new, expected):
    results = []

    def run_shuffled(change, scope):
        for seed in range(5):
            monkeypatch.setattr(
                findings, "CHECKS", Random(seed).sample(findings.CHECKS, len(findings.CHECKS))
            )
            results.append(findings.run_checks(change, scope))
        return results[-1]

    monkeypatch.setattr(gate, "run_checks", run_shuffled)

    assert check_change(*edit_cluster(old, new)).exit_code is expected
    assert list(map(Counter, results)) == [Counter(results[0])] * 5
