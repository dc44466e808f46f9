"""Input that looks healthy does not pass if it was cut, skipped, or is contradicted by another node."""

import json

import pytest

from multicast_harness import diagnose_case

QUORUM = "Quorum information\nNodes: 2\nRing ID: 1.a\nQuorate: Yes\nExpected votes: 2\nTotal votes: 2\n\n"
DAEMONS = "\nDaemon Status:\n  pacemaker: active/enabled\n"
LOOPBACK = "1: lo: <LOOPBACK,UP,LOWER_UP> mtu 65536 state UNKNOWN\n    inet 127.0.0.1/8 scope host lo\n"


def pcs(host, *, dc="a", vip="a", promoted="a", time="10:00:00"):
    return (
        f"root@{host}:~# pcs status\nCluster name: web\nCluster Summary:\n"
        f"  * Current DC: {dc} (version 2.1.5) - partition with quorum\n"
        f"  * Last updated: Mon Mar  3 {time} 2025 on {host}\n"
        "  * 2 nodes configured\n  * 3 resource instances configured\n\nNode List:\n  * Online: [ a b ]\n\n"
        f"Full List of Resources:\n  * vip\t(ocf:heartbeat:IPaddr2):\t Started {vip}\n"
        f"  * Clone Set: db-clone [db] (promotable):\n    * Promoted: [ {promoted} ]\n"
        f"    * Unpromoted: [ {'b' if promoted == 'a' else 'a'} ]\n{DAEMONS}"
    )


def xml(host, dc):
    return (
        f'root@{host}:~# crm_mon -X\n<crm_mon>\n<current_dc present="true" name="{dc}" with_quorum="true"/>\n'
        '<nodes_configured number="2"/>\n<node name="a" online="true"/>\n<node name="b" online="true"/>\n'
        "</crm_mon>\n"
    )


def router(number, *, configured="eth0", actual="eth0", command="ip a"):
    return (
        f"root@lb{number}:~# cat /etc/keepalived/keepalived.conf\nvrrp_instance web {{\n"
        f"  interface {configured}\n  virtual_router_id 7\n"
        "  virtual_ipaddress {\n    10.1.0.9/24\n  }\n}\n"
        f"root@lb{number}:~# {command}\n{LOOPBACK}"
        f"2: {actual}: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 state UP\n"
        f"    inet 10.1.0.{number}/24 scope global {actual}\n"
    ) + f"    inet 10.1.0.9/24 scope global secondary {actual}\n" * (number == 1)


def processes(number, *names, root=True):
    identity = {"host": f"lb{number}", "boot_id": "", "root": root, "processes": names}
    return f"root@lb{number}:~# cat node.json\n{json.dumps(identity)}\n"


PAIR = router(1) + router(2)


@pytest.fixture
def diagnose(tmp_path):
    def run(text):
        (tmp_path / "paste.txt").write_text(text)
        return diagnose_case(tmp_path / "paste.txt", within_s=0).report

    return run


@pytest.mark.parametrize(
    "text",
    [
        pcs("a") + pcs("b"),
        pcs("a") + pcs("a", vip="b", time="10:01:00"),
        pcs("a") + pcs("b", dc="b", vip="b", time="11:00:00"),
        pcs("a").removesuffix(DAEMONS),
        pcs("a").partition("Full")[0].replace("pcs status", "pcs cluster status"),
        xml("a", "a") + xml("b", "a"),
        QUORUM + "root@b:~# pvecm status | grep Quorate\nQuorate: Yes\n",
        PAIR,
        PAIR + "(END)\n",
        PAIR.replace("2: eth0", "--More--\n2: eth0"),
        QUORUM + "corosync.service - Corosync\n   Active: active (running) since Mon\nlines 1-2\n",
        router(1) + router(2, configured="ens3", actual="ens3"),
        PAIR + processes(1, "keepalived") + processes(2, "keepalived"),
        PAIR + processes(2, root=False),
    ],
)
def test_consistent_input_passes(diagnose, text):
    assert diagnose(text).exit_code == 0


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (pcs("a") + pcs("b", dc="b"), "DC is a according to a and b according to b"),
        (xml("a", "a") + xml("b", "b"), "Pacemaker's DC"),
        (pcs("a") + pcs("b", vip="b", time="10:00:20"), "location of the resource vip"),
        (pcs("a") + pcs("b", promoted="b"), "location of the resource db-clone"),
        (pcs("a").partition("Full")[0], "lacks the resources"),
        (pcs("a").partition("    * Unpromoted")[0], "lacks some resources"),
        (pcs("a") + pcs("b").partition("  * Current")[0], "lacks the quorum state"),
        (QUORUM + "root@b:~# pvecm status\nQuorum information\n", "lacks the quorum state"),
        (router(1) + router(2, configured="ens3"), "the interface ens3, which lb2 does not list"),
        (router(1) + router(2, configured="ens3").replace(LOOPBACK, ""), "whether the cluster works"),
        (PAIR + "--More--\n", "pager prompt"),
        (PAIR + "> \x1b[7mlines 1-4\x1b[m\r\n\r\nThanks, I hope this helps.\r\n", "pager prompt"),
        (router(2) + "--More--" + router(1), "pager prompt"),
        (router(1) + router(2, command="ip a | head -4"), "only some lines of the address listing"),
        (PAIR + "root@lb2:~# pgrep -a keepalived\nroot@lb2:~#\n", "search for a keepalived process"),
        (PAIR + "root@lb2:~# ps ax | grep keepalived | grep -v grep\n", "search for a keepalived process"),
        (PAIR + processes(1, "keepalived") + processes(2), "lb2 has a keepalived.conf, but no keepalived"),
    ],
)
def test_a_hidden_fault_is_unverified(diagnose, text, reason):
    report = diagnose(text)
    assert report.exit_code == 7
    assert any(reason in entry.reason for entry in report.assumptions)


@pytest.mark.parametrize(
    "sentence",
    [
        "The other node says Quorate: No.",
        "I also get Total votes: 1 over there",
        "# Activity blocked",
        "Our cluster has lost quorum since then.",
        "The web interface shows that b is offline.",
        "We see 40% loss.",
    ],
)
def test_a_state_in_a_sentence_prevents_a_pass(diagnose, sentence):
    report = diagnose(f"{QUORUM}{sentence}\n")
    assert report.exit_code == 7
    assert any("mentions the cluster's state" in entry.reason for entry in report.assumptions)


def test_other_sentences_are_listed_as_not_checked(diagnose):
    report = diagnose(f"Here is the status of our nodes:\n\n{QUORUM}")
    assert report.exit_code == 0
    assert any(topic.endswith("paste.txt:1") for topic in report.not_checked)
