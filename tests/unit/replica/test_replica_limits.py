"""A replica proves nothing about the rules that it cannot test, or with a stand-in that works too well."""

from ipaddress import ip_address, ip_interface
from pathlib import Path as FilePath
from types import SimpleNamespace

import pytest

from _mcast.engine.netns.workloads.paths import Path
from _mcast.scenario.cluster_config.read import read
from _mcast_site.health.symptom import Symptom, View
from _mcast_site.model.firewall import parse_rule_lines
from _mcast_site.replica.application import Application
from _mcast_site.replica.kernel_state.model import HostState, RecordedInterface
from _mcast_site.replica.matching import can_explain, has_unexplained_quorum
from _mcast_site.replica.testable_rules import find_untestable_rule, worst_case

ADDRESSES = {f"n{number}": ip_address(f"10.0.0.{number}") for number in (1, 2, 3)}


def application(quorum="", **fields):
    paths = []
    for sender, source in ADDRESSES.items():
        for receiver, target in ADDRESSES.items():
            ends = {"source": source, "destination": target, "receiver_address": target}
            paths.append(Path(sender=sender, receiver=receiver, source_port=5405, port=5405, **ends))
    nodes = "".join(f"node {{\nnodeid: {n}\nring0_addr: 10.0.0.{n}\n}}\n" for n in (1, 2, 3))
    text = (
        f"totem {{\nversion: 2\ncluster_name: c\ntransport: udpu\n}}\nnodelist {{\n{nodes}}}\n"
        f"quorum {{\nprovider: corosync_votequorum\n{quorum}\n}}\n"
    )
    return Application(
        name="corosync",
        addresses={name: {0: address} for name, address in ADDRESSES.items()},
        paths=tuple(paths),
        daemon_hosts=tuple(ADDRESSES),
        cluster=read(text, FilePath("corosync.conf")),
        **fields,
    )


def rings(*groups, is_quorate=None):
    views = {}
    for group in groups:
        members = frozenset(group.split())
        views |= dict.fromkeys(members, View(members=members, count=len(members), is_quorate=is_quorate))
    return Symptom(size=3, views=views)


def test_timing_does_not_explain_a_stand_in_that_stays_in_the_ring():
    cluster = application(stand_ins={"n3": "n3"})
    lost = [path for path in cluster.paths if (path.sender == "n1") != (path.receiver == "n1")]
    assert can_explain(rings("n1", "n2 n3"), rings("n1", "n2 n3"), cluster, lost)
    assert not can_explain(rings("n1", "n2"), rings("n1", "n2 n3"), cluster, lost)


@pytest.mark.parametrize(("quorum", "expected"), [("", True), ("last_man_standing: 1", False)])
def test_quorum_of_an_equal_membership_depends_on_timing_only_with_certain_options(quorum, expected):
    observed, replica = rings("n1", is_quorate=True), rings("n1", is_quorate=False)
    assert has_unexplained_quorum(observed, replica, application(quorum)) is expected


@pytest.mark.parametrize(
    ("family", "rule", "is_testable"),
    [
        ("ip", "ip ttl set 64", True),
        ("ip", "tcp dport 22 limit rate over 5/second drop", True),
        ("ip", "limit rate 5/second accept", True),
        ("ip", "udp dport 5405 limit rate over 5000/second drop", False),
        ("ip", "meta length > 2000 drop", True),
        ("ip", "limit rate over 5000/second counter packets 0 bytes 0 drop", True),
        ("ip", "limit rate over 5000/second counter packets 9 bytes 900 drop", False),
        ("ip", "meta length 600-700 drop", False),
        ("ip", "queue num 1 bypass", False),
        ("arp", "meta length > 576 drop", True),
    ],
)
def test_rule_is_untestable_only_if_it_can_treat_real_traffic_differently(family, rule, is_testable):
    lines = [f"table {family} t {{", "chain c {", "type filter hook input priority 0;", rule, "}", "}"]
    assert untestable_rule("nft", lines) == ("" if is_testable else "rules:4")


@pytest.mark.parametrize(("target", "expected"), [("LOG", ""), ("DROP", "rules:4")])
def test_rate_limit_matters_only_before_a_chain_that_decides(target, expected):
    lines = [
        "*filter",
        ":INPUT DROP [0:0]",
        ":limited - [0:0]",
        "-A INPUT -m limit --limit 3/min -j limited",
        "-A INPUT -p udp -m udp --dport 5405 -j ACCEPT",
        "-A limited -m limit --limit 3/min -j RETURN",
        f"-A limited -j {target}",
        "COMMIT",
    ]
    assert untestable_rule("iptables", lines) == expected


@pytest.mark.parametrize(
    ("rule", "expected"),
    [
        ("numgen inc mod 100 < 90 ip ttl < 32 reject with icmp port-unreachable", "ip ttl < 32 drop"),
        ('iifname != "e0" ip dscp cs1 queue flags bypass to 1', 'iifname != "e0" ip dscp cs1 drop'),
        ("udp sport 30000-40000 ct state new accept", "ct state new drop"),
        ("limit rate over 5/second counter packets 1 bytes 3 drop", "drop"),
        ("ip ttl set 5 ip ttl < 32 queue to 1", "drop"),
    ],
)
def test_worst_case_of_an_nft_rule_keeps_only_its_repeatable_matches(rule, expected):
    (line,) = parse_rule_lines("nft", ["table inet t {", "chain c {", rule, "}", "}"])
    assert worst_case(line).text == expected


def test_worst_case_of_an_iptables_rule_keeps_its_chain_and_negations():
    rule = "[3:4] -A INPUT ! -i e0 -m limit --limit 10/sec -m mark ! --mark 0x2 -j NFQUEUE --queue-num 3"
    (line,) = parse_rule_lines("iptables", ["*filter", rule])
    assert worst_case(line).text == "-A INPUT ! -i e0 -m mark ! --mark 0x2 -j DROP"


def untestable_rule(tool, lines):
    host = HostState(
        name="n1",
        interfaces=(RecordedInterface(name="e0", addresses=(ip_interface("10.0.0.1/24"),)),),
        listings={"rules": parse_rule_lines(tool, lines)},
    )
    network = SimpleNamespace(router=None)
    replica = SimpleNamespace(hosts={"n1": host}, application=application(), network=network)
    return find_untestable_rule(replica, "n1")
