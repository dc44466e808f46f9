"""No token of a firewall rule, and no limit of the comparison, hides a change from ``check-change``."""

from ipaddress import ip_address

import pytest

from _mcast.net.protocols.firewall import packet_sets
from _mcast.net.protocols.firewall.outcomes import outcome
from _mcast.net.protocols.firewall.packet import Packet
from _mcast.net.protocols.firewall.pasted import iptables_tables
from _mcast.net.protocols.firewall.ruleset import Ruleset
from _mcast_site.changes.change_check.hosts.firewall_lines import firewall_findings
from _mcast_site.changes.change_check.line_diff import Unverified
from _mcast_site.changes.change_check.losses import ConnectivityLoss
from _mcast_site.ingest.draft.outputs import outputs
from _mcast_site.ingest.outputs.base.text import Line

PASSES, FAILS, UNVERIFIED = set(), {ConnectivityLoss}, {Unverified}


def iptables(*rules, policy="DROP"):
    return "\n".join(["*filter", f":INPUT {policy} [0:0]", *(f"-A INPUT {rule}" for rule in rules), "COMMIT"])


def nft(*rules, policy="drop", objects=""):
    hook = f"type filter hook input priority 0; policy {policy};"
    return "\n".join(["table inet f {", objects, "chain c {", hook, *rules, "}", "}"])


def findings(old, new, has_cluster=False):
    sides = ([Line(number=n, text=line) for n, line in enumerate(text.split("\n"), 1)] for text in (old, new))
    rules = (outputs(lines, "host").evidence.rules for lines in sides)
    return list(firewall_findings(*rules, has_cluster=has_cluster))


def kinds(old, new, has_cluster=False):
    return set(map(type, findings(old, new, has_cluster)))


@pytest.mark.parametrize(
    ("write", "old", "new", "expected"),
    [
        (iptables, "-p tcp --tcp-flags ALL NONE -j DROP", "-p tcp -j DROP", FAILS),
        (iptables, "-p tcp -j DROP", "-p tcp ! --syn -j DROP", PASSES),
        (iptables, "-p tcp --tcp-option 4 -j DROP", "-p tcp --tcp-option 5 -j DROP", UNVERIFIED),
        (iptables, "-m set --match-set a src -j DROP", "-p udp -m set --match-set a src -j DROP", PASSES),
        (iptables, "-m set --match-set a src -j DROP", "-m set ! --match-set a src -j DROP", UNVERIFIED),
        (iptables, "-s 0.0.0.0/24 -j DROP", "-s 0.0.0.0/0.0.0.255 -j DROP", UNVERIFIED),
        (iptables, "-m dscp --dscp 46 -j DROP", "-m dscp --dscp-class EF -j DROP", PASSES),
        (nft, "tcp flags & (fin|syn) == fin|syn drop", "tcp flags syn drop", FAILS),
        (nft, "tcp flags syn / syn,ack drop", "tcp flags & (syn | ack) == syn drop", PASSES),
        (nft, "ct state new,invalid,untracked drop", "ct state != established,related drop", FAILS),
        (nft, "reject with tcp reset", "reject", FAILS),
        (nft, "limit rate over 10/second drop", "limit rate over 1/second drop", UNVERIFIED),
        (nft, "tcp dport vmap { 22 : drop }", "tcp dport vmap { 22 : drop, 23 : drop }", FAILS),
    ],
)
def test_every_token_of_a_drop_rule_counts(write, old, new, expected):
    policy = "ACCEPT" if write is iptables else "accept"
    assert kinds(write(old, policy=policy), write(new, policy=policy)) == expected


@pytest.mark.parametrize(
    "write",
    [
        lambda ports: nft("tcp dport {", *ports, "} accept"),
        lambda ports: nft(
            "tcp dport @s accept",
            objects="set s { type inet_service; elements = {\n" + "\n".join(ports) + "\n} }",
        ),
        lambda ports: "\n".join(["define ports = {", *ports, "}", nft("tcp dport $ports accept")]),
    ],
    ids=["anonymous", "named", "variable"],
)
def test_set_over_several_lines_is_compared_as_a_whole(write):
    narrow, wide = write(["22, # ssh", "443"]), write(["22, # ssh", "80,", "443"])
    assert (kinds(narrow, wide), kinds(wide, narrow)) == (PASSES, FAILS)


@pytest.mark.parametrize(
    "new",
    [
        nft("tcp dport 6800:7300 accept"),
        nft("tcp dprot 22 accept"),
        nft("tcp dport {", "22", "80", "} accept"),
        nft("ct state NEW accept"),
        nft("tcp dport SSH accept"),
        nft("log prefix web: accept"),
        nft(f'log prefix "{"x" * 128}" accept'),
        nft("tcp dport 22 accept counter"),
        nft(objects="set s { type ipv4_addr; elements = { 10.0.0.0/8 } }"),
        iptables("-m conntrak --ctstate NEW -j ACCEPT"),
        iptables("-p udp -m tcp --dport 22 -j ACCEPT"),
        iptables("-j REJECT --reject-with tcp-reset"),
    ],
)
def test_addition_that_the_tool_rejects_is_unverified(new):
    assert kinds(iptables() if new.startswith("*") else nft(), new) == UNVERIFIED


def test_wider_set_over_several_lines_passes():
    old = nft("icmp type {", "echo-request", "} accept")
    assert kinds(old, old.replace("echo-request", "echo-request,\ntime-exceeded")) == PASSES


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("add element inet f s { 443 }", PASSES),
        ("delete element inet f s { 22 }", FAILS),
        ("insert rule inet f c tcp dport 22 drop", FAILS),
        ("add rule inet f c tcp dport 22 drop", PASSES),
        ("flush chain inet f c", FAILS),
    ],
)
def test_commands_after_a_table_are_applied(command, expected):
    old = nft("tcp dport @s accept", objects="set s { type inet_service; elements = { 22, 80 } }")
    assert kinds(old, f"{old}\n{command}") == expected


def test_waking_a_dormant_table_fails():
    assert kinds(nft(objects="flags dormant"), nft()) == FAILS


def test_accept_rule_before_a_list_of_scanners_passes():
    ban = "-p tcp -m recent --update --seconds 60 -j DROP", "-p tcp -m recent --set -j DROP"
    assert kinds(iptables(*ban), iptables("-p tcp --dport 80 -j ACCEPT", *ban)) == PASSES


@pytest.mark.parametrize(
    ("rule", "expected"),
    [
        ("-p tcp --dport 5432 -j DROP", FAILS),
        ("-p udp --dport 514 -j DROP", FAILS),
        ("-p igmp -j DROP", FAILS),
        ("-s 192.0.2.1 -p tcp --dport 22 -j DROP", FAILS),
        ("-m conntrack --ctstate INVALID -j DROP", UNVERIFIED),
    ],
)
@pytest.mark.parametrize("has_cluster", [False, True])
def test_cluster_never_excuses_a_new_drop(rule, expected, has_cluster):
    assert kinds(iptables("-j ACCEPT"), iptables(rule, "-j ACCEPT"), has_cluster) == expected


@pytest.mark.slow
def test_large_firewall_is_compared_completely():
    bans = [f"-s 11.{number % 250}.{number // 250}.1 -j DROP" for number in range(1200)]
    assert kinds(iptables(*bans, "-p tcp --dport 443 -j ACCEPT"), iptables(*bans), ["10.0.0.1"]) == FAILS


@pytest.mark.parametrize("has_cluster", [False, True])
def test_reaching_a_limit_is_unverified_and_names_the_size(monkeypatch, has_cluster):
    monkeypatch.setattr(packet_sets, "_MAX_STEPS", 1)
    [line] = findings(iptables(), iptables("-p tcp --dport 80 -j ACCEPT", "-i lo -j ACCEPT"), has_cluster)[:1]
    assert isinstance(line, Unverified)
    assert "2 rules" in line.reason


@pytest.mark.parametrize("name", ["cluster_netblock", "nodes"])
def test_name_of_an_ip_set_decides_nothing(name):
    ruleset = Ruleset(
        iptables_tables("iptables", iptables(f"-m set --match-set {name} src -j ACCEPT").split("\n"))
    )
    packet = Packet(protocol=17, source=ip_address("10.0.0.2"), destination=ip_address("10.0.0.3"))
    assert outcome(ruleset, packet).passes is None
