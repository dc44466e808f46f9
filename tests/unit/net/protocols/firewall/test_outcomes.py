"""What pasted rules may do: the same as the kernel where all is known, and open only where it matters."""

from dataclasses import dataclass
from ipaddress import ip_address

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.net.protocols.firewall.frames import udp_packet
from _mcast.net.protocols.firewall.host import HostFirewall, problems
from _mcast.net.protocols.firewall.outcomes import exact_verdict, outcome
from _mcast.net.protocols.firewall.packet import Direction, Packet
from _mcast.net.protocols.firewall.packet_state import FlowContext
from _mcast.net.protocols.firewall.pasted import iptables_tables, nft_tables
from _mcast.net.protocols.firewall.rules import UnsupportedRuleError
from _mcast.net.protocols.firewall.ruleset import Ruleset

QUERY = Packet(
    protocol=2, source=ip_address("10.0.0.9"), destination=ip_address("224.0.0.1"), message_type=0x11, size=32
)
DATAGRAM = Packet(
    protocol=17,
    source=ip_address("10.0.0.2"),
    destination=ip_address("239.192.3.20"),
    source_port=5404,
    destination_port=5405,
    size=128,
)


@dataclass(frozen=True)
class Saved:
    text: str
    tool: str = "iptables-restore"
    arguments: tuple[str, ...] = ()


CONDITIONS = st.sampled_from(
    [
        "",
        "-p udp",
        "-p igmp",
        "-p tcp",
        "-i eth0",
        "-i eth1",
        "-s 10.0.0.0/30",
        "! -s 10.0.0.0/30",
        "-p udp --dport 5405",
        "-m conntrack --ctstate RELATED,DNAT",
        "-m conntrack --ctstate NEW",
        "-m mark --mark 0x2/0x2",
        "-m mark --mark 3",
        "-m addrtype --dst-type MULTICAST",
        "-d 224.0.0.0/24",
    ]
)
TARGETS = st.sampled_from(
    [
        "ACCEPT",
        "DROP",
        "RETURN",
        "REJECT",
        "LOG",
        "one",
        "two",
        "MARK --set-mark 1/2",
        "MARK --or-mark 2",
        "MARK --and-mark 1",
        "MARK --xor-mark 3",
    ]
)
RULES = st.lists(
    st.tuples(st.sampled_from(["INPUT", "INPUT", "one", "two"]), CONDITIONS, TARGETS), max_size=12
)


@given(RULES, st.sampled_from(["ACCEPT", "DROP"]))
def test_supported_rules_give_same_outcome_as_kernel(rules, policy):
    order = {"INPUT": 0, "one": 1, "two": 2}
    lines = ["*filter", f":INPUT {policy} [0:0]", ":one - [0:0]", ":two - [0:0]"]
    lines += [
        f"-A {chain} {condition} -j {target}"
        for chain, condition, target in rules
        if order.get(target, 3) > order[chain]
    ]
    command = Saved("\n".join([*lines, "COMMIT\n"]))
    assert problems((command,)) == ()
    made = HostFirewall.of((command,))
    pasted = Ruleset(iptables_tables("iptables", lines))
    for packet in (QUERY, DATAGRAM):
        assert outcome(pasted, packet).passes is made.evaluate(Direction.IN, packet).passes


@pytest.mark.parametrize(
    ("rules", "passes"),
    [
        (["-A INPUT -m u32 --u32 1 -j ACCEPT"], None),
        (["-A INPUT -m u32 --u32 1 -j DROP"], False),
        (["-A INPUT -m u32 --u32 1 -j ACCEPT", "-A INPUT -p igmp -j ACCEPT"], True),
        (["-A INPUT -m u32 --u32 1 -j RETURN", "-A INPUT -j LOG"], False),
        (["-A INPUT -p tcp -m u32 --u32 1 -j ACCEPT"], False),
        (["-A INPUT -j elsewhere"], None),
        (["-A INPUT -p tcp -j elsewhere"], False),
        (["-A INPUT -j NFQUEUE --queue-num 1"], None),
        (["-A INPUT -j CONNMARK --restore-mark", "-A INPUT -m mark --mark 1 -j ACCEPT"], None),
        (["-A INPUT -j TEE --gateway 10.0.0.1"], False),
        (["-A INPUT -m rpfilter --invert -j DROP", "-A INPUT -j ACCEPT"], True),
        (["-A INPUT --no-such-option -j ACCEPT"], None),
        (['-A INPUT -m comment --comment "never closed -j ACCEPT'], None),
    ],
)
def test_unsupported_match_makes_outcome_unknown_only_if_decisive(rules, passes):
    assert outcome(Ruleset(iptables_tables("iptables", ["-P INPUT DROP", *rules])), QUERY).passes is passes


@pytest.mark.parametrize(
    ("rule", "passes"),
    [
        ("ct status dnat accept", False),
        ("meta nfproto ipv6 fib saddr . mark . iif oif missing accept", False),
        ("tcp flags syn / fin,syn accept", False),
        ("ether saddr 52:54:00:00:00:01 accept", None),
        ("iifname vmap @ports", None),
        ('limit rate 3/minute log prefix "x"', False),
        ("meta l4proto igmp accept", True),
    ],
)
def test_nft_rules_determine_outcome(rule, passes):
    text = f"table inet f {{\nchain c {{\ntype filter hook input priority 0; policy drop;\n{rule}\n}}\n}}\n"
    assert outcome(Ruleset(nft_tables(text)), QUERY).passes is passes


@pytest.mark.parametrize(
    "target",
    ["SNAT --to-source 10.0.0.7-10.0.0.9", "SNAT --random --to-source 10.0.0.7", "NETMAP --to 10.1.0.0/24"],
)
def test_only_masquerading_leaves_the_source_of_own_packets_unchanged(target):
    def verdict(action):
        ruleset = Ruleset(iptables_tables("iptables", ["*nat", f"-A POSTROUTING -j {action}", "COMMIT"]))
        return exact_verdict(ruleset, QUERY, Direction.OUT, FlowContext())

    assert verdict("MASQUERADE").passes
    with pytest.raises(UnsupportedRuleError):
        verdict(target)


def test_input_chain_of_a_router_sees_the_reassembled_datagram():
    ruleset = Ruleset(
        iptables_tables("iptables", ["-P INPUT DROP", "-A INPUT -p udp --dport 5405 -j ACCEPT"])
    )
    packet = udp_packet(DATAGRAM.source, DATAGRAM.destination, 5405, 1, (1500, 548))
    assert packet.fragments
    assert exact_verdict(ruleset, packet, Direction.IN, FlowContext()).passes
