"""Rules that the evaluator can apply get a doubt unless they are known to load with the real tools."""

from random import Random

import pytest

from _mcast.net.protocols.firewall.loading import load_doubts, load_ruleset
from _mcast.net.protocols.firewall.pasted import parse_rules
from _mcast.plan.settings.firewall import read_rules
from support.sites.rule_samples import TOOLS, generate_rules


def script(*commands):
    return "\n".join(("add table inet t", "add chain inet t c", *commands))


def rule(text):
    return script(f"add rule inet t c {text}")


def is_doubted(tool, text):
    commands = read_rules(tool, text)
    assert load_ruleset(commands)[1] == ()
    return bool(load_doubts(commands))


@pytest.mark.parametrize(
    ("invalid", "valid"),
    [
        ("iif eth7 accept", "iifname eth7 accept"),
        ("oif { lo, eth7 } accept", "oif { lo, eth0 } accept"),
        ("iifname bridge accept", 'iifname "bridge" accept'),
        ("tcp dport ssh-http accept", "tcp dport 22-80 accept"),
        ("tcp dport vmap { 1 : accept, 1 : drop }", "tcp dport vmap { 1 : accept, 2 : drop }"),
        ("meta l4proto { tcp, udp } tcp dport 1", "meta l4proto { tcp, udp } th dport 1"),
        ("limit rate 1/second burst 5 bytes", "limit rate 1/second burst 5 packets"),
        ("log group 1 flags all", "log group 1"),
        ("reject with icmpv6 host-prohibited", "reject with icmp host-prohibited"),
        ("ether daddr 2:0:0 drop", "ether daddr 2:0:0:0:0:1 drop"),
        ("masquerade now", "masquerade random"),
        (f'accept comment "{"x" * 129}"', 'accept comment "x"'),
    ],
)
def test_invalid_nft_rule_is_doubted_although_it_is_unreachable(invalid, valid):
    assert is_doubted("nft", rule(invalid))
    assert not is_doubted("nft", rule(valid))


@pytest.mark.parametrize(
    "commands",
    [
        ("add rule inet t c mark @s", "add set inet t s { type mark; }"),
        ("add rule inet t c tcp dport 22 acept", "flush chain inet t c"),
        ("add set inet t s { type mark }",),
        ("add set inet t s { type mark; }", "add rule inet t c iifname @s"),
        ("add map inet t m { type mark : verdict; elements = { 1 : jump missing }; }",),
        ("add chain inet t table",),
        ("define a = 1", "define a = 2"),
        ("list table inet missing",),
    ],
)
def test_invalid_nft_script_is_doubted(commands):
    assert is_doubted("nft", script(*commands))


@pytest.mark.parametrize(
    ("invalid", "valid"),
    [
        ("-A INPUT -j LOG --log-level warn", "-A INPUT -j LOG --log-level warning"),
        ("-A INPUT -p tcp --dport ntp", "-A INPUT -p udp --dport ntp"),
        ("-A INPUT -m multiport --dports 1 -p udp", "-A INPUT -p udp -m multiport --dports 1"),
        ("-A INPUT -m recent --seconds 5", "-A INPUT -m recent --update --seconds 5"),
        ("-A OUTPUT -m policy --dir in", "-A OUTPUT -m policy --dir out"),
        ("-t nat -A OUTPUT -j DNAT --to 10.0.0.1:80", "-t nat -A OUTPUT -p tcp -j DNAT --to 10.0.0.1:80"),
        (f"-N {'x' * 29}", f"-N {'x' * 28}"),
        ("-A OUTPUT -m mac --mac-source 02:00:00:00:00:01\n-F", "-A OUTPUT -j ACCEPT\n-F"),
        ("*filter\n*nat\nCOMMIT", "*filter\nCOMMIT\n*nat\nCOMMIT"),
        (
            "-A INPUT -m state --state NEW\n-D INPUT -m conntrack --ctstate NEW",
            "-A INPUT -m state --state NEW\n-D INPUT -m state --state NEW",
        ),
    ],
)
def test_invalid_iptables_command_is_doubted(invalid, valid):
    assert is_doubted("iptables", invalid)
    assert not is_doubted("iptables", valid)


def test_table_that_both_tools_change_is_doubted():
    iptables = read_rules("iptables", "-A INPUT -j ACCEPT")
    assert load_doubts((*iptables, *read_rules("nft", "add rule ip filter OUTPUT accept")))
    assert not load_doubts((*iptables, *read_rules("nft", rule("accept"))))


def test_doubt_is_not_a_problem_of_an_imported_file():
    assert parse_rules("nft", [rule("iif eth7 accept")]).problems == []


@pytest.mark.parametrize("seed", range(12))
def test_generated_rule_set_is_not_doubted(seed):
    tool = TOOLS[seed % len(TOOLS)]
    commands = read_rules(tool, generate_rules(tool, Random(seed)))
    assert load_doubts(commands, ("eth0", "eth1")) == ()
