"""The commands that are run depend on the node's kernel modules, programs and logs."""

import shlex
from concurrent.futures import ThreadPoolExecutor

import pytest

from _mcast_site.collect.firewall import collect_firewall
from _mcast_site.collect.logs import LogLimits, collect_logs
from _mcast_site.collect.probes import ProbeOptions, collect_probes
from _mcast_site.collect.rendezvous import Rendezvous
from _mcast_site.collect.state import collect_network
from tests.unit.collect.fake_node import make_node

RULES = "*filter\n:INPUT DROP [0:0]\nCOMMIT\n"
TABLES = {"/proc/net/ip_tables_names": "filter\n"}


class Agent:
    """Answers each request with the first reply whose key is part of the command line or path."""

    def __init__(self, replies):
        self.replies = replies
        self.requests = {}

    def __call__(self, requests):
        return [self.answer(request) for request in requests]

    def answer(self, request):
        line = request.get("path") or shlex.join(request["arguments"])
        self.requests[line] = request
        for key, reply in self.replies.items():
            if key in line:
                return {"status": "ok", "text": "", **({"text": reply} if isinstance(reply, str) else reply)}
        return {"status": "absent", "detail": "No such file or directory"}


def by_name(items):
    return {item.path.partition("/")[2]: item for item in items}


@pytest.mark.parametrize(
    ("node", "commands"),
    [
        (make_node(), []),
        (make_node(modules="nf_tables"), ["nft list ruleset"]),
        (make_node(built_in_modules="kernel/net/netfilter/nf_tables.ko\n"), ["nft list ruleset"]),
        (make_node(modules="nf_tables nft_compat"), ["iptables-nft-save -c", "nft list ruleset"]),
        (make_node(modules="ip_set", files=TABLES), ["iptables-legacy-save -c", "ipset save"]),
        (make_node(files=TABLES, programs={"iptables-save": "/sbin/xtables-multi"}), ["iptables-save -c"]),
        (make_node(files=TABLES, programs={"iptables-save": "/sbin/xtables-nft-multi"}), []),
    ],
)
def test_no_firewall_command_can_load_a_module(node, commands):
    agent = Agent({})
    list(collect_firewall(agent, node))
    assert list(agent.requests) == commands


def test_rules_that_may_exist_but_were_not_read_are_gaps():
    for node, name in (
        (make_node(built_in_modules=None), "nft-ruleset.txt"),
        (make_node(modules="nf_tables"), "nft-ruleset.txt"),
        (make_node(files=TABLES, programs={}), "iptables-save.txt"),
        (make_node(denied=frozenset(TABLES)), "iptables-save.txt"),
    ):
        assert by_name(collect_firewall(Agent({}), node))[name].is_gap


@pytest.mark.parametrize(
    ("nft", "names"),
    [("# Warning\n", ["iptables-save.txt"]), (RULES, ["iptables-save.txt", "iptables-legacy-save.txt"])],
)
def test_both_iptables_back_ends_are_collected(nft, names):
    agent = Agent({"iptables-nft": nft, "iptables-legacy": RULES})
    items = by_name(collect_firewall(agent, make_node(modules="nf_tables nft_compat", files=TABLES)))
    assert [name for name, item in items.items() if item.text == RULES] == names


def test_old_iproute2_falls_back_to_text_and_ss_avoids_its_module():
    rejected = {"code": 255, "errors": 'Option "-j" is unknown'}
    agent = Agent({"ip -j route": "default via 10.0.0.1\n", "ip -j": rejected, "-j": "[]", "": "text\n"})
    items = by_name(collect_network(agent, make_node()))
    assert {"ip-link.txt", "ip-route.txt", "bridge-link.json"} <= set(items)
    assert not any(item.is_gap for item in items.values())
    assert "PROC_ROOT" in agent.requests["ss -uanpm"]["environment"]


def logs(replies, **properties):
    limits = LogLimits(period_s=86400, max_bytes=1000)
    return by_name(collect_logs(Agent(replies), make_node(**properties), limits))


def test_a_journal_is_stored_oldest_first():
    newest_first = {"status": "truncated", "detail": "size", "text": "c\n-- Boot 1f --\nb\n  b2\na\n"}
    item = logs({"_TRANSPORT=kernel": newest_first}, has_persistent_journal=True)["kernel.log"]
    assert (item.status, item.text) == ("truncated", "a\nb\n  b2\n-- Reboot --\nc\n")


def test_syslog_is_preferred_to_volatile_journal_and_trimmed_across_new_year():
    recent = "Dec 31 23:00:00 n1 corosync[1]: b\nJan  1 01:00:00 n1 corosync[1]: c\n"
    replies = {"/var/log/messages": f"Dec 30 23:00:00 n1 corosync[1]: a\n{recent}", "journalctl": "x\n"}
    item = logs(replies, has_volatile_journal=True)["corosync.log"]
    assert (item.file, item.text) == ("/var/log/messages", recent)


def test_a_journal_that_hides_system_messages_is_unreadable():
    hidden = {"errors": "Hint: You are currently not seeing messages from other users and the system."}
    items = logs({"journalctl": hidden, "dmesg": "[1.0] line\n"}, has_persistent_journal=True)
    assert (items["corosync.log"].status, items["kernel.log"].status) == ("unreadable", "truncated")


def test_an_old_node_uses_its_own_omping_and_cannot_listen():
    options = ProbeOptions(listen_s=1, omping_s=1, interfaces=("eth0",))
    agent = Agent({"omping -T 1 n1 n2": "result\n"})
    items = by_name(
        collect_probes(agent, make_node(programs={"omping": ""}), options, lambda _: ["n1", "n2"])
    )
    assert items["omping.txt"].text == "result\n"
    assert "Python 3.11" in items["listen-eth0.txt"].detail


def test_omping_peers_are_nodes_that_reach_rendezvous():
    rendezvous = Rendezvous(["a", "root@b", "unreachable", "late"])
    with ThreadPoolExecutor() as pool:
        results = [
            pool.submit(rendezvous.meet, "a", "10.0.0.1"),
            pool.submit(rendezvous.meet, "root@b", None),
        ]
        rendezvous.withdraw("unreachable")
        rendezvous.withdraw("late")
    assert [result.result() for result in results] == [["10.0.0.1", "b"]] * 2
    assert rendezvous.meet("late", None) == []
