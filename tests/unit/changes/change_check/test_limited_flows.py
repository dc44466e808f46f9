"""Cluster traffic that crosses an unchanged limit in a firewall."""

import shutil

import pytest

from _mcast.errors import ExitCode
from _mcast_site.changes.needs.delivery import Health
from multicast_harness import check_change
from support.sites.editing import Files, sub, write
from support.sites.layouts import LAYOUTS

pytestmark = pytest.mark.slow

ONE_LINK = [
    sub("corosync.conf", r"    ring1_addr: .*\n|  interface \{\n    linknumber: 1\n  \}\n", ""),
    sub("corosync.conf", "config_version: 3", "config_version: 2"),
]
LIMIT = "-m limit --limit 1/sec -j ACCEPT"


@pytest.mark.parametrize(
    ("rules", "is_limited"),
    [
        ([f"-i vmbr0.10 -p udp {LIMIT}", "-i vmbr0.10 -p udp -j DROP"], True),
        (["-i vmbr0.10 -p udp -m length --length 1000:65535 -j DROP"], True),
        (["-i vmbr0.10 -p udp -m statistic --mode random --probability 0.5 -j DROP"], True),
        ([f"-i eno3 -p udp {LIMIT}", "-i eno3 -p udp -j DROP"], False),
        ([f"-p icmp {LIMIT}", "-p icmp -j DROP"], False),
        (["-m conntrack --ctstate ESTABLISHED -j ACCEPT", LIMIT, "-j DROP"], False),
    ],
)
def test_new_link_is_unverified_only_if_a_limit_applies_to_it(edit_cluster, rules, is_limited):
    lines = ["*filter", ":INPUT ACCEPT [0:0]", *(f"-A INPUT {rule}" for rule in rules), "COMMIT", ""]
    firewall = write("pve1/etc/iptables/rules.v4", "\n".join(lines))

    report = check_change(*edit_cluster([firewall, *ONE_LINK], [firewall]), require_healthy=True)

    assert report.exit_code is (ExitCode.UNVERIFIED if is_limited else ExitCode.PASSED)
    assert [doubt.line for doubt in report.unverified] == ([3] if is_limited else [])


@pytest.mark.parametrize(("protocol", "health"), [("igmp", Health.UNKNOWN), ("icmp", Health.HEALTHY)])
def test_multicast_is_uncertain_if_a_limit_applies_to_the_queries(tmp_path, protocol, health):
    site = shutil.copytree(LAYOUTS / "pve5-multicast", tmp_path / "site")
    rules = f"-A INPUT -p {protocol} -m limit --limit 1/hour -j ACCEPT\n-A INPUT -p {protocol} -j DROP\n"
    write("pve1/etc/iptables/rules.v4", f"*filter\n:INPUT ACCEPT [0:0]\n{rules}COMMIT\n")(Files(site))

    report = check_change(site, shutil.copytree(site, tmp_path / "new"))

    assert {need.after.name: need.after.health for need in report.needs}["link0"] is health
