"""Comments and names do not change decisions about firewall rules and guest interfaces."""

import json

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.protocols.firewall.rules import RuleAction
from _mcast.plan.settings.firewall import uses_legacy
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.diagnosis.topics.firewall.host_firewall import HostFirewalls
from _mcast_site.facts.firewall import FirewallRules
from _mcast_site.ingest.outputs.read import read
from _mcast_site.model.firewall import parse_rule_lines
from _mcast_site.model.hosts import HostInterface

COROSYNC = """totem {
  version: 2
  cluster_name: c
  transport: knet
}
nodelist {
  node {
    name: n1
    nodeid: 1
    ring0_addr: 10.0.0.1
  }
  node {
    name: n2
    nodeid: 2
    ring0_addr: 10.0.0.2
  }
}
"""


def nft(rule, family="inet", hook="input"):
    return f"table {family} t {{\n chain c {{\n  type filter hook {hook} priority 0;\n  {rule}\n }}\n}}\n"


def decisions(text):
    found = read(text)
    firewall = HostFirewalls([fact for fact in found.facts if isinstance(fact, FirewallRules)])
    return firewall.named_ports()[1:], firewall.modifies(Field.HOPS), found.gaps


@pytest.mark.parametrize("comment", ["not tcp", "was port 99", "ttl set", "never drop vrrp"])
@pytest.mark.parametrize("place", [("inet", "input"), ("inet", "forward"), ("bridge", "input")])
def test_comment_does_not_change_diagnosis(comment, place):
    rule = "udp dport 5000 accept"
    assert decisions(nft(f'{rule} comment "{comment}"', *place)) == decisions(nft(rule, *place))


def test_ports_and_ttl_changes_are_taken_from_parsed_rules():
    assert decisions(nft("udp dport { 7, 5000-5010 } ip ttl set 9"))[:2] == ([7, 5000, 5010], True)


def test_rule_with_named_set_keeps_verdict_and_may_match_any_value():
    (rule,) = parse_rule_lines("nft", nft("ip protocol @allowed accept").split("\n"))[1].parsed
    assert rule.action is RuleAction.ACCEPT
    assert rule.unknown_matches
    assert rule.can_match(Field.PROTOCOL, (17,))


def test_only_program_or_header_selects_legacy_back_end():
    assert uses_legacy(["sudo /sbin/iptables-legacy -P INPUT DROP"])
    assert uses_legacy(["# iptables-legacy\n*filter\nCOMMIT"])
    assert not uses_legacy(["# Warning: iptables-legacy tables present", "-N iptables-legacy"])


@pytest.mark.parametrize(
    ("kind", "expected"), [("", True), ("veth", True), ("bond", False), ("vxlan", False)]
)
def test_interface_kind_outranks_guest_name(kind, expected):
    assert HostInterface(name="vnet1", kind=kind).is_guest_port is expected


def test_port_that_is_excluded_from_cluster_path_by_name_is_listed():
    flags = "<BROADCAST,MULTICAST,UP,LOWER_UP>"
    links = (
        f"2: eno1: {flags} mtu 1500 master br0 state UP\n3: vnet1: {flags} mtu 1200 master br0 state UP\n"
        f"4: br0: {flags} mtu 1500 state UP\n    inet 10.0.0.1/24 scope global br0\n"
    )
    facts = (*read(COROSYNC).facts, *read(links, host="n1", command="ip address").facts)
    assert any("vnet1" in subject for subject in review(facts, ()).not_checked)


def test_configuration_alone_is_inconclusive(tmp_path, capsys):
    (tmp_path / "corosync.conf").write_text(COROSYNC)
    assert execute(["read", "--json", str(tmp_path / "corosync.conf")]) is ExitCode.UNVERIFIED
    result = json.loads(capsys.readouterr().out)
    assert result["verdict"].startswith("inconclusive")
    assert "corosync-quorumtool" in result["next_step"]["command"]


@pytest.mark.parametrize(("start", "code"), [("flush ruleset\n", ExitCode.PASSED), ("", ExitCode.UNVERIFIED)])
def test_flush_ruleset_is_reported_only_if_it_changes(tmp_path, capsys, start, code):
    scripts = {"old": start + nft("udp dport 9 drop"), "new": "flush ruleset\n" + nft("udp dport 9 accept")}
    for side, script in scripts.items():
        (tmp_path / side / "n1").mkdir(parents=True)
        (tmp_path / side / "corosync.conf").write_text(COROSYNC)
        (tmp_path / side / "n1" / "nftables.conf").write_text(script)
    assert execute(["check-change", "--json", str(tmp_path / "old"), str(tmp_path / "new")]) is code
    assert "not-parsed" not in capsys.readouterr().out
