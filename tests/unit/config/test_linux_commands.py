"""Tests of the validator for native commands. No command is executed."""

import pytest

from _mcast.config.linux_commands import LinuxCommand, parse_command

ALLOWED = """
ip link add name bond0 type bond mode active-backup
ip l s ens19 up
ip -6 r a default via fe80::1 dev ens19
ip rule add from 10.0.0.1 lookup 100
ip ne replace 10.0.0.2 lladdr 02:00:00:00:00:02 dev ens19
ip xfrm policy add src 10.0.0.0/24 dst 10.0.0.0/24 dir out action block
ip link set ens19 type bridge_slave isolated on
bridge -j vlan show
tc filter add dev ens19 ingress protocol ip u32 match ip dport 5405 0xffff action drop
sysctl -w net.ipv4.conf.bond0/20.rp_filter=1 net/ipv4/conf/bond0.20/arp_ignore=1
nft add chain ip t c { type filter hook input priority -150 ; }
nft add rule ip t c tcp dport > 1024 comment '"do not include this"'
iptables-legacy -t nat -A POSTROUTING -jMASQUERADE
iptables -A INPUT -s 10.0.0.0/8 -m statistic --mode nth --every 2 -j DROP
ebtables -A FORWARD -d Multicast -j DROP
ip6tables-nft-restore --noflush
iptables-save -t nat
ipset -exist add peers 10.0.0.1
"""
REJECTED = """
bash -c true # "bash" is not allowed
/tmp/ip link # "/tmp/ip" is not allowed
ip net e other true # "ip net" is not allowed
ip vrf exec red true # "ip vrf" is not allowed
ip -b commands # "-b" of ip
ip -n other link # "-n" of ip
ip l s ens19 netns 1 # outside the network namespace
ip link add v0 link-n other type vxlan # outside the network namespace
ip link add sim ty netdevsim # link type
ip link set ens19 xdpgeneric obj a.o # BPF
ip route add 10.0.0.0/8 encap bpf in obj a.o dev lo # BPF
ip x s flush # only "policy"
ip link | cat # no shell
tc e bpf import socket run true # "tc e" is not allowed
tc filter add dev lo basic match 'not ipt(-m policy)' # iptables extension
tc qdisc add dev lo root netem delay 1ms 1ms distribution ../../a # file name
sysctl -p # not an assignment
sysctl -w kernel.core_pattern=a # does not belong
sysctl -w net.ipv4.//.//.kernel.sysrq=1 # does not belong
sysctl -w net.core.rmem_max=1 # does not belong
sysctl -w net.netfilter.nf_conntrack_max=1 # does not belong
nft -f rules.nft # must not read a file
nft -af rules.nft # "-af" of nft
nft 'flush ruleset;include"a"' # reads another file
nft add rule ip t c ip saddr example.com drop # host name
iptables --modp=/bin/true -L # another program
iptables -nvM/bin/true -L # another program
iptables -A INPUT --ju=LED # outside the network namespace
iptables -A INPUT -vj IDLETIMER # outside the network namespace
iptables -A INPUT -m bpf --object-pinned a # file
iptables -A INPUT -s example.com # host name
iptables-restore rules.v4 # "rules.v4" of iptables-restore
iptables-save -f out # "-f" of iptables-save
ebtables --atomic-file a --atomic-save # file
ipset save -file out # "-file" of ipset
ipset add peers example.com # host name
ip link set 'ens19 # unclosed quote
"""


@pytest.mark.parametrize("text", ALLOWED.strip().splitlines())
def test_namespace_commands_are_allowed(text: str) -> None:
    assert parse_command(text).argv[0] == text.split(maxsplit=1)[0]


@pytest.mark.parametrize(("text", "reason"), [line.split(" # ") for line in REJECTED.strip().splitlines()])
def test_commands_with_other_effects_are_rejected(text: str, reason: str) -> None:
    with pytest.raises(ValueError, match=reason):
        parse_command(text)


@pytest.mark.parametrize(
    ("text", "rules", "reason"),
    [
        ("nft -f -", 'table ip t { # "\n include "a" }', "reads another file"),
        ("iptables-restore", '*filter\n-A INPUT --mod"probe" /bin/true\nCOMMIT', "another program"),
        ("iptables-restore", "*filter\n-A INPUT -m comment --comment 'a -M b'\nCOMMIT", "another program"),
        ("iptables-restore", "#" * 2000, "more than 1000 bytes"),
        ("ipset restore", "create a hash:ip\nsave -fi out", "file"),
        ("ip link", "set lo up", "does not read input"),
    ],
)
def test_input_is_checked(text: str, rules: str, reason: str) -> None:
    with pytest.raises(ValueError, match=reason):
        parse_command(text, rules)


def test_comments_in_input_can_contain_rejected_words() -> None:
    rules = '*filter\n-A INPUT -m comment --comment "no -M, no -j LED" -j DROP\nCOMMIT\n'
    assert parse_command("iptables-restore", rules) == LinuxCommand(("iptables-restore",), rules)


@pytest.mark.parametrize("separator", ["; ", ";", "\n", " && "])
@pytest.mark.parametrize("text", ["ip link set lo up", "iptables -F", "nft add table t"])
def test_two_commands_in_one_item_are_rejected(text, separator):
    with pytest.raises(ValueError, match=r"one command per item|no shell"):
        parse_command(f"{text}{separator}{text}")


@pytest.mark.parametrize(
    "text",
    [
        "ip link add br0 type\n bridge\n",
        "nft add rule t c\n ip saddr 10.0.0.1 drop",
        "nft add table t; add chain t c",
        "iptables -A INPUT -m comment --comment 'a; ip link show'",
    ],
)
def test_one_command_can_contain_separators(text):
    assert parse_command(text).argv[0] == text.split()[0]
