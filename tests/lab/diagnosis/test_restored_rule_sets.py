"""Restored rule sets, their repairs and the undo commands, against the real tools and the kernel."""

import os
import re
import select
import socket
from contextlib import ExitStack
from dataclasses import replace
from ipaddress import ip_address

import pytest

from _mcast.config.linux_commands import command
from _mcast.engine.netns.hosts.commands import run_commands
from _mcast.engine.netns.linux.namespaces import create_namespace, inside
from _mcast.engine.netns.linux.tools import find_tool
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.engine.netns.workloads.paths import Path
from _mcast_site.ingest.bundles import Member
from _mcast_site.replica.kernel_state.documents import document_suspects, read_documents
from _mcast_site.replica.kernel_state.model import RecordedInterface
from _mcast_site.replica.kernel_state.rule_sets import drop_rejected

TOOLS = ("ip", "nft", "iptables-nft", "ebtables-nft")
pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
    pytest.mark.skipif(not all(map(find_tool, TOOLS)), reason="needs iptables and nftables installed"),
]
NFT = "nft list ruleset"
PORT = 5405


def run(namespace, *commands):
    with inside(namespace):
        results = run_commands(
            [command(*item.split()) if isinstance(item, str) else item for item in commands]
        )
    assert [result.error for result in results] == [""] * len(results)
    return "".join(result.output for result in results)


@pytest.fixture
def hosts():
    """Two connected namespaces. The addresses of n1 are on a bridge."""
    own, peer = create_namespace(), create_namespace()
    path = f"/proc/{os.getpid()}/fd/{peer}"
    run(own, f"ip link add port type veth peer name eth0 netns {path}", "ip link add eth0 type bridge")
    run(own, "ip link set port master eth0 up")
    for number, namespace in enumerate((own, peer), 1):
        addresses = (f"10.0.0.{number}/24", f"fd00::{number}/64 nodad")
        run(namespace, "ip link set eth0 up", *(f"ip address add dev eth0 {text}" for text in addresses))
    yield {"n1": own, "n2": peer}
    os.close(own)
    os.close(peer)


def member(listing, text):
    return Member(name="listing", opener=None, command=listing).with_text(text)


def nft(family, hook, *rules, policy="accept"):
    lines = "".join(
        f"\t\t{rule}\n" for rule in (f"type filter hook {hook} priority 0; policy {policy};", *rules)
    )
    return member(NFT, f"table {family} t {{\n\tchain c {{\n{lines}\t}}\n}}\n")


def saved(tool, table, chain, rule):
    text = f"*{table}\n:{chain} ACCEPT\n:inner -\n-A {chain} -j inner\n-A inner {rule}\nCOMMIT\n"
    return member(f"{tool}-save", text.replace(" -\n", " RETURN\n") if tool.startswith("eb") else text)


def paths(prefix):
    ends = [("n1", ip_address(f"{prefix}1")), ("n2", ip_address(f"{prefix}2"))]
    return [
        Path(sender=sender, receiver=receiver, source=source, destination=to, receiver_address=to, port=PORT)
        for (sender, source), (receiver, to) in (ends, ends[::-1])
    ]


def arrives(hosts, path, timeout_s):
    family = socket.AF_INET if path.source.version == 4 else socket.AF_INET6
    with ExitStack() as stack:
        with inside(hosts[path.receiver]):
            receiver = stack.enter_context(socket.socket(family, socket.SOCK_DGRAM))
        with inside(hosts[path.sender]):
            sender = stack.enter_context(socket.socket(family, socket.SOCK_DGRAM))
        receiver.bind((str(path.destination), PORT))
        try:
            sender.sendto(b"probe", (str(path.destination), PORT))
        except OSError:
            return False
        return bool(select.select([receiver], [], [], timeout_s)[0])


@pytest.mark.parametrize(
    ("listing", "prefix"),
    [
        (nft("inet", "input", "udp dport 5000-6000 drop"), "10.0.0."),
        (nft("inet", "output", "udp dport 5405 udp dport set 9"), "fd00::"),
        (nft("ip6", "input", "udp dport 5405 accept", policy="drop"), "fd00::"),
        (nft("arp", "input", policy="drop"), "10.0.0."),
        (nft("netdev", 'ingress device "port"', "meta protocol arp drop"), "10.0.0."),
        (nft("bridge", "input", "udp dport 5405 drop"), "10.0.0."),
        (saved("iptables-nft", "nat", "PREROUTING", "-p udp -j DNAT --to-destination 10.9.9.9"), "10.0.0."),
        (saved("ip6tables-nft", "filter", "OUTPUT", "-p udp -j DROP"), "fd00::"),
        (saved("ebtables-nft", "filter", "INPUT", "-p IPv4 --ip-proto udp -j DROP"), "10.0.0."),
    ],
)
def test_narrowest_repair_heals_and_every_undo_restores_the_rules(hosts, listing, prefix):
    state, own, needed = read_documents("n1", [listing]), hosts["n1"], paths(prefix)
    run(own, *state.commands)
    assert not all(arrives(hosts, path, 0.05) for path in needed)
    before = run(own, "nft -s list ruleset")
    (suspect,) = document_suspects(state, [], [listing])
    for index, repair in enumerate(suspect.repairs(needed)):
        handles = iter(re.findall(r"# handle (\d+)", run(own, *repair.commands)))
        if index == 0:
            for namespace in hosts.values():
                run(namespace, "ip neighbour flush all")
            assert all(arrives(hosts, path, 10) for path in needed)
        for undo in repair.undo:
            run(own, command(*(next(handles) if word == "HANDLE" else word for word in undo.argv)))
    # iptables creates the raw table on demand, and never removes it.
    empty_table = r"table ip raw \{(?:\s+chain \w+ \{\s+type [^\n]* policy accept;\s+\})*\s+\}\n"
    assert re.sub(empty_table, "", run(own, "nft -s list ruleset")) == before


@pytest.mark.parametrize(
    ("listing", "lines"),
    [
        (
            nft("inet", "input", 'meta skuid "no-such-user" drop', 'iif "gone" accept', "udp dport 7 drop"),
            [4],
        ),
        (nft("netdev", "ingress devices = { port, gone }", "udp dport 7 drop"), [3]),
        (
            saved("iptables-nft", "filter", "INPUT", "-m nothing -j DROP\n-A inner -p udp --dport 7 -j DROP"),
            [5],
        ),
    ],
)
def test_rejected_lines_are_removed_and_the_other_rules_are_loaded(hosts, listing, lines):
    state = replace(read_documents("n1", [listing]), interfaces=(RecordedInterface(name="port"),))
    (step,) = state.steps
    with inside(hosts["n1"]):
        error = run_commands(state.commands)[0].error
    state = drop_rejected(state, step, error)
    run(hosts["n1"], *state.commands)
    assert [assumption.line for assumption in state.assumptions] == lines
    assert "udp dport 7" in run(hosts["n1"], NFT)
    assert drop_rejected(state, step, "Operation not permitted") is None
