"""``check-change`` compares host firewalls by the packets that they pass."""

import random
from ipaddress import IPv4Address
from itertools import product

import pytest

from _mcast.net.protocols.firewall import packet_sets
from _mcast.net.protocols.firewall.difference import compare_tables
from _mcast.net.protocols.firewall.packet import ConntrackState, Direction, Packet
from _mcast.net.protocols.firewall.pasted import iptables_tables
from _mcast.net.protocols.firewall.ruleset import Ruleset
from _mcast_site.changes.change_check import load_check
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.content import from_bytes
from _mcast_site.ingest.file_parser import FileParser
from _mcast_site.ingest.rule_files import rule_files
from tests.unit.changes.change_check.host_files import HOST, blamed

REPLIES = "-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n"
JUMP = "-A INPUT -i eno1 -j services\n"
WEB = "-A services -p tcp -m multiport --dports 80,443 -j ACCEPT\n"
DNS = "-A services -s 10.1.0.0/16 -p udp --dport 53 -j ACCEPT\n"
BLOCK = "-A services -s 10.1.9.0/24 -j DROP\n"
IPTABLES = f"*filter\n:INPUT DROP [0:0]\n:services - [0:0]\n{REPLIES}{JUMP}{WEB}{DNS}{BLOCK}COMMIT\n"
OPEN = IPTABLES.replace(":INPUT DROP", ":INPUT ACCEPT")
NFT = """\
table inet filter {
    set admins {
        type ipv4_addr
        elements = { 192.0.2.5, 192.0.2.6 }
    }
    chain input {
        type filter hook input priority filter; policy drop;
        ct state established,related accept
        ip saddr @admins tcp dport 22 accept
        ip6 saddr 2001:db8::/64 tcp dport 9100 accept
        tcp dport { 80, 443 } accept
    }
}
"""


@pytest.fixture
def check(check_hosts):
    def run(old, new, **options):
        return check_hosts({"interfaces": HOST, "rules": old}, {"interfaces": HOST, "rules": new}, **options)

    return run


@pytest.mark.parametrize(
    ("old", "before", "after"),
    [
        (IPTABLES, "10.1.0.0/16", "10.0.0.0/8"),
        (IPTABLES, WEB, WEB.replace("80,443", "80") + WEB.replace("80,443", "443")),
        (IPTABLES, WEB + DNS, DNS + WEB),
        (IPTABLES, "services", "public"),
        (IPTABLES, ":INPUT DROP", ":INPUT ACCEPT"),
        (IPTABLES, "COMMIT", "-A INPUT -m limit --limit 5/min -j LOG\n-A INPUT -j REJECT\nCOMMIT"),
        (IPTABLES.replace(WEB, "-A services -p tcp --dport 22 -m recent --set\n"), "/16", "/8"),
        (NFT, "{ 80, 443 }", "{ 80, 443, 8080 }"),
        (NFT, "192.0.2.6", "192.0.2.6, 192.0.2.7"),
    ],
    ids=[
        "wider",
        "split",
        "reordered",
        "renamed",
        "open policy",
        "final reject",
        "unrelated side effect",
        "more ports",
        "set element",
    ],
)
def test_change_that_drops_no_further_packet_passes(check, old, before, after):
    assert check(old, old.replace(before, after)).status == "passed"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "before", "after", "line", "example"),
    [
        (IPTABLES, "80,443", "443", "old/rules:6", "tcp to port 80 on eno1"),
        (IPTABLES, "10.1.0.0/16", "10.1.0.0/17", "old/rules:7", "udp from 10.1.128.1 to port 53 on eno1"),
        (IPTABLES, JUMP, "", "old/rules:5", "tcp to port 80 on eno1"),
        (IPTABLES, REPLIES, "", "old/rules:4", "IP traffic in state established"),
        (
            IPTABLES,
            JUMP,
            f"-A INPUT -p udp -j DROP\n{JUMP}",
            "new/rules:5",
            "udp from 10.1.0.1 to port 53 on eno1",
        ),
        (NFT, "db8::/64", "db8:1::/64", "old/rules:10", "tcp from 2001:db8::1 to port 9100 (IPv6)"),
    ],
    ids=["port", "narrower", "jump", "replies", "shadowed", "IPv6"],
)
def test_traffic_that_loses_its_accept_rule_fails(check, old, before, after, line, example):
    report = check(old, old.replace(before, after))
    assert (report.status, blamed(report)) == ("failed", {line})
    assert [loss.reason for loss in report.losses] == [f"the firewall of rules no longer accepts {example}"]
    assert check(old, old.replace(before, after), accept_loss=["rules:firewall"]).status == "passed"


@pytest.mark.parametrize(
    ("old", "before", "after"),
    [
        (IPTABLES, DNS + BLOCK, BLOCK + DNS),
        (IPTABLES, JUMP, f"-A INPUT -s 203.0.113.7 -j DROP\n{JUMP}"),
        (OPEN, ":INPUT ACCEPT", ":INPUT DROP"),
        (NFT, ", 192.0.2.6", ""),
        (NFT, "hook input", "hook output"),
    ],
    ids=["order", "ban", "policy", "set element", "hook"],
)
def test_certain_drop_of_ordinary_traffic_fails(check, old, before, after):
    assert check(old, old.replace(before, after)).status == "failed"


@pytest.mark.parametrize(
    ("match", "route", "status"),
    [
        ("-i vmbr0.20 ! -s 10.20.0.0/24", "", "unverified"),
        ("-i vmbr0.20 ! -s 10.20.0.0/25", "", "failed"),
        ("-i vmbr0.20 ! -s 10.20.0.0/24", "  up ip route add 10.21.0.0/24 via 10.20.0.1\n", "failed"),
        ("-i vmbr0.44 ! -s 10.44.0.0/24", "", "failed"),
    ],
    ids=["no route", "part of the subnet", "static route", "default route"],
)
def test_drop_of_other_subnets_fails_only_on_an_interface_with_a_route(check_hosts, match, route, status):
    host = f"{HOST}auto vmbr0.20\niface vmbr0.20 inet static\n  address 10.20.0.11/24\n{route}"
    old = "*filter\n:INPUT ACCEPT [0:0]\nCOMMIT\n"
    new = old.replace("COMMIT", f"-A INPUT {match} -j DROP\nCOMMIT")
    assert (
        check_hosts({"interfaces": host, "rules": old}, {"interfaces": host, "rules": new}).status == status
    )


@pytest.mark.parametrize(
    ("old", "before", "after"),
    [
        (IPTABLES, "-s 10.1.0.0/16", "-m set --match-set clients src"),
        (IPTABLES.replace(":INPUT DROP [0:0]\n", "").replace(BLOCK, ""), WEB, ""),
        (OPEN.replace(BLOCK, "-A services -j MARK --set-mark 1\n"), "-i eno1", "-i eno+"),
        (NFT.replace("type filter hook input priority filter; policy drop;", ""), "80, 443", "80"),
        (NFT.replace(" policy drop;", ""), "80, 443", "80"),
    ],
    ids=["unknown set", "no policy", "marks", "fragment", "no nft policy"],
)
def test_change_that_may_drop_unnamed_traffic_is_unverified(check, old, before, after):
    assert check(old, old.replace(before, after)).status == "unverified"


@pytest.mark.parametrize(("groups", "status"), [("224.0.0.0/4", "unverified"), ("224.0.0.22", "failed")])
def test_narrower_igmp_rule_fails_only_if_it_excludes_a_group(check, groups, status):
    old = IPTABLES.replace(JUMP, f"-A INPUT -p igmp -j ACCEPT\n{JUMP}")
    assert check(old, old.replace("-p igmp", f"-d {groups} -p igmp")).status == status


def test_rule_file_is_unverified_if_only_its_new_version_has_crlf(check):
    crlf = IPTABLES.replace("\n", "\r\n")
    assert check(IPTABLES, crlf).status == "unverified"
    assert check(crlf, crlf.replace("80,443", "80,443,8080")).status == "passed"


@pytest.mark.parametrize(
    "edit",
    [
        ("*filter", "\ufeff*filter"),
        ("COMMIT", " \nCOMMIT"),
        ("COMMIT", " # web\nCOMMIT"),
        ("COMMIT", "COMMIT "),
        ("COMMIT\n", "COMMIT"),
        ("COMMIT", "COMMIT\n-A INPUT -p udp -j ACCEPT"),
    ],
)
def test_new_layout_that_iptables_restore_rejects_is_unverified(check, edit):
    old = "*filter\n:INPUT DROP [0:0]\n-A INPUT -p tcp -j ACCEPT\nCOMMIT\n"

    assert check(old, old.replace(*edit)).status == "unverified"


@pytest.mark.parametrize(
    ("call", "rules", "is_loaded"),
    [
        ("nft -f -", NFT, True),
        ("iptables-restore", IPTABLES, True),
        ("nft -f -", NFT.replace("9100", "$PORT"), False),
        ("iptables-restore", IPTABLES.replace("53", "$PORT"), False),
    ],
)
def test_only_the_literal_rules_of_a_shell_script_are_loaded(call, rules, is_loaded):
    script = f"#!/bin/sh\nPORT=25\n{call} <<EOF\n{rules}EOF\n"
    file = FileParser().file(Member(name="n1/etc/rc.local", opener=from_bytes(script.encode())))

    assert [loaded.lines[0] for loaded in rule_files(file)] == (rules.split("\n")[:1] if is_loaded else [])


@pytest.mark.parametrize(
    ("match", "lines"), [("iif br0", [4]), ('iif { lo, "br0" }', [4]), ("iifname br0", []), ("iif eno1", [])]
)
def test_index_of_an_interface_that_starts_after_nftables_is_unverified(check_hosts, match, lines):
    host = {"interfaces": "auto br0\niface br0 inet dhcp\n  bridge-ports eno1\n"}
    rules = "table inet f {\n chain c {\n  type filter hook input priority 0; policy drop;\n%s\n }\n}\n"

    report = check_hosts(
        host | {"nftables.conf": rules % ""}, host | {"nftables.conf": rules % f"{match} accept"}
    )

    assert [doubt.line for doubt in report.unverified] == lines


@pytest.mark.parametrize(
    ("path", "new_mark", "status"),
    [
        ("n1/etc/iptables/rules.v4", "\ufeff", "unverified"),
        ("n1/etc/iptables/rules.v4", "", "passed"),
        ("rules.v4", "\ufeff", "passed"),
    ],
)
def test_layout_error_of_the_old_file_is_reported(check_hosts, monkeypatch, path, new_mark, status):
    monkeypatch.setattr(load_check, "_file_findings", lambda *_, **__: ())
    rules = "*filter\n:INPUT DROP [0:0]\n-A INPUT -p tcp -j ACCEPT\n%sCOMMIT\n"

    report = check_hosts(
        {path: "\ufeff" + rules % ""}, {path: new_mark + rules % "-A INPUT -p udp -j ACCEPT\n"}
    )

    assert report.status == status
    assert any(entry.code == "rules-not-loaded" for entry in report.limits) is (status == "passed")


@pytest.mark.parametrize("mark", ["", "\ufeff"])
def test_layout_error_of_an_unchanged_file_is_an_assumption(check_hosts, mark):
    files = {"n1/etc/iptables/rules.v4": mark + OPEN}
    assert any(entry.code == "rules-not-loaded" for entry in check_hosts(files, files).limits) is bool(mark)


def test_old_index_of_an_interface_that_starts_after_nftables_is_an_assumption(check_hosts):
    host = {"interfaces": "auto br0\niface br0 inet dhcp\n  bridge-ports eno1\n"}
    rules = "table inet f {\n chain c {\n  type filter hook input priority 0;\n  iif br0 accept\n%s }\n}\n"

    report = check_hosts(
        host | {"nftables.conf": rules % ""}, host | {"nftables.conf": rules % "udp dport 5405 accept\n"}
    )

    assert ("rules-not-loaded", 4) in {(entry.code, entry.line) for entry in report.limits}


def test_added_rule_file_with_crlf_is_an_assumption(check_hosts):
    host = {"interfaces": "auto eno1\niface eno1 inet dhcp\n"}
    report = check_hosts(host, host | {"rules.v4": OPEN.replace("\n", "\r\n")})
    assert "rules-not-loaded" in {entry.code.value for entry in report.result.assumptions}


def test_variables_of_an_nft_script_are_expanded(check):
    variables = "define tls = 443\ndefine web = {\n    80, # redirects\n    $tls,\n}\nflush ruleset\n"
    old = variables + NFT.replace("{ 80, 443 }", "$web")
    assert check(old, old.replace("dport $web", "dport { $web, 8080 }")).status == "passed"
    wider = old.replace("$tls,", "$tls, 8080")
    assert check(old, wider).status == "passed"
    assert check(f'include "more.nft"\n{old}', f'include "more.nft"\n{wider}').status == "unverified"
    [loss] = check(old, old.replace("tls = 443", "tls = 8443")).losses
    assert loss.reason.endswith("no longer accepts tcp to port 443")


def test_undefined_nft_variable_affects_only_the_rules_that_use_it(check):
    old = NFT.replace("@admins", "$admins")
    assert check(old, old.replace("80, 443", "80, 443, 8080")).status == "passed"


@pytest.mark.parametrize(
    "rule", ["-A services --dport 8443 -j ACCEPT", "-A services -s 2001:db8::1 -j ACCEPT"]
)
def test_accept_rule_that_prevents_loading_is_unverified(check, rule):
    old = f"# Generated by iptables-save\n{IPTABLES}"
    [line] = check(old, old.replace("COMMIT", f"{rule}\nCOMMIT")).unverified
    assert (line.text, line.reason.partition(";")[0]) == (rule, "the rule was not understood")


def test_order_of_tables_does_not_matter(check):
    nat = "*nat\n:POSTROUTING ACCEPT [0:0]\n-A POSTROUTING ! -o eno1 -j MASQUERADE\nCOMMIT\n"
    assert check(nat + IPTABLES, IPTABLES + nat).status == "passed"


def test_negated_match_is_not_hidden_as_a_comment(check):
    rule = "-A INPUT ! -s 10.0.0.0/8 -p udp --dport 53 -j DROP"
    old = IPTABLES.replace("-s 10.1.0.0/16 ", "")
    [loss] = check(old, old.replace(JUMP, f"{rule}\n{JUMP}")).losses
    assert [line.text for line in loss.responsible] == [rule]


def test_renamed_interface_that_the_firewall_still_uses_is_unverified(check_hosts):
    old = {"interfaces": HOST, "rules": IPTABLES.replace("eno1", "vmbr0")}
    assert check_hosts(old, old | {"interfaces": HOST.replace("vmbr0", "vmbr7")}).status == "unverified"


def test_firewall_that_is_too_complex_to_compare_is_unverified(check, monkeypatch):
    monkeypatch.setattr(packet_sets, "_MAX_STEPS", 1)
    assert check(IPTABLES, IPTABLES.replace(WEB + DNS, DNS + WEB)).status == "unverified"


def random_rule(rng):
    chain = rng.choice(["INPUT", "INPUT", "first", "second"])
    jumps = {"INPUT": ["-j first", "-g first", "-j second"], "first": ["-j second", "-g second"]}
    matches = [
        rng.choice(["", "", "-i eth0", "! -i eth0", "-i eth+"]),
        rng.choice(["", "", "-s 10.0.0.0/30", "! -s 10.0.0.2/31", "-s 10.0.0.3"]),
        rng.choice(["", "-p tcp", "-p udp --dport 2", "-p tcp ! --dport 1:2", "! -p udp"]),
        rng.choice(["", "", "-m conntrack --ctstate NEW"]),
    ]
    target = rng.choice(["-j ACCEPT", "-j ACCEPT", "-j DROP", "-j RETURN", *jumps.get(chain, ())])
    return " ".join(filter(None, ["-A", chain, *matches, target]))


@pytest.mark.parametrize("seed", range(60))
def test_comparison_agrees_with_evaluating_every_packet(seed):
    rng = random.Random(seed)
    start = ["*filter", f":INPUT {rng.choice(['ACCEPT', 'DROP'])}", ":first -", ":second -"]
    rules = [random_rule(rng) for _ in range(7)]
    versions = rules, rng.sample([*rules, random_rule(rng)], 7)
    old, new = (iptables_tables("iptables", [*start, *lines, "COMMIT"]) for lines in versions)
    packets = (
        Packet(
            protocol=protocol,
            source=IPv4Address(f"10.0.0.{source}"),
            destination=IPv4Address("10.0.0.9"),
            source_port=9,
            destination_port=port,
            interface=interface,
            state=state,
        )
        for protocol, source, port, interface, state in product(
            (6, 17, 132),
            range(1, 5),
            range(1, 4),
            ("eth0", "eth1", "lo"),
            (ConntrackState.NEW, ConntrackState.ESTABLISHED),
        )
    )
    before, after = Ruleset(old), Ruleset(new)
    drops_more = any(
        before.evaluate(Direction.IN, packet).passes and not after.evaluate(Direction.IN, packet).passes
        for packet in packets
    )
    # The changes to a chain that no rule calls have no example.
    found = compare_tables(old, new, removed=(), added=()).unexplained
    assert any(traffic.example for traffic in found.values()) == drops_more


def limited(port, rate=5, target="ACCEPT"):
    return f"-A services -p tcp --dport {port} -m limit --limit {rate}/second -j {target}\n"


@pytest.mark.parametrize(
    ("old", "new", "status"),
    [
        (limited(25) + limited(26), limited(26) + limited(25), "passed"),
        (limited(25), limited(26) + limited(25), "passed"),
        (limited(25) + limited(26), limited(25) + limited(26, rate=1), "unverified"),
        (limited(25) + limited(25), limited(25), "unverified"),
        (limited("25:26"), limited(25) + limited(26), "unverified"),
        (limited(25) + limited(26), limited(25), "failed"),
    ],
    ids=["reordered", "added", "lower rate", "one of two buckets", "other buckets", "removed"],
)
def test_rate_limits_of_separate_rules_remain_independent(check, old, new, status):
    assert check(IPTABLES.replace(WEB, old), IPTABLES.replace(WEB, new)).status == status


@pytest.mark.slow
def test_bans_are_not_copied_for_each_port(monkeypatch):
    rng = random.Random(1)
    rules = [f"-A INPUT -s {IPv4Address(rng.randrange(11 << 24, 126 << 24))} -j DROP" for _ in range(1000)]
    for port in range(2000, 2400):
        client = f"-s 10.{port % 256}.{port // 256}.0/24" if port % 4 else "-m limit --limit 5/second"
        rules.append(f"-A INPUT -p tcp --dport {port} {client} -j ACCEPT")
    versions = [REPLIES.strip(), *rules], rules
    old, new = (iptables_tables("iptables", ["-P INPUT DROP", *lines]) for lines in versions)
    monkeypatch.setattr(packet_sets, "_MAX_STEPS", 1_000_000)
    assert compare_tables(old, new, removed={2}, added=()).removed[2].is_ordinary


def test_new_problem_is_reported_when_its_line_also_has_an_old_problem(check):
    old = IPTABLES.replace(BLOCK, "-A services -j missing\n")
    rule = "-A misspelt -j missing"
    report = check(old, old.replace(JUMP, f"{rule}\n{JUMP}"))
    [line] = [line for line in report.unverified if line.text == rule]
    assert "misspelt" in line.reason
