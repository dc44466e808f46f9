"""Write the pasted outputs of a three-node cluster that has recovered from an incident."""

from datetime import UTC, datetime, timedelta

import yaml

from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all

NODES = ("app1", "app2", "app3")
START = datetime(2025, 3, 11, 2, 14, tzinfo=UTC)
_STATE = """root@{node}:~# corosync-quorumtool -s
Quorum information
------------------
Date:             Tue Mar 11 09:10:40 2025
Quorum provider:  corosync_votequorum
Nodes:            3
Node ID:          {number}
Ring ID:          1.48
Quorate:          Yes

Votequorum information
----------------------
Expected votes:   3
Highest expected: 3
Total votes:      3
Quorum:           2
Flags:            Quorate
root@{node}:~# ip address
"""
_CARD = """{index}: eno{index}: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc mq state UP group default
    link/ether 02:5a:10:00:0{number}:0{link} brd ff:ff:ff:ff:ff:ff
    inet 10.44.{link}.2{number}/24 scope global eno{index}
"""


def carrier(node, down_s, up_s, card="eno2"):
    """Return the log entries of a carrier loss."""
    prefix = f"kernel: igb 0000:05:00.0 {card}: igb: {card} NIC Link is"
    return [(node, down_s, f"{prefix} Down"), (node, up_s, f"{prefix} Up 1000 Mbps Full Duplex")]


def link_outage(first, second, down_s, up_s, link=0):
    """Return the log entries of both ends of a kronosnet link."""
    entries = []
    for node, peer in ((first, second), (second, first)):
        host = f"host: {NODES.index(peer) + 1} link: {link}"
        entries.append((node, down_s, f"corosync[9]:   [KNET  ] link: {host} is down"))
        entries.append((node, up_s, f"corosync[9]:   [KNET  ] rx: {host} is up"))
    return entries


def isolation(up_s, links=(0,)):
    """Return the log entries for the isolation of app2 from 0 s until its links return at ``up_s``."""
    entries = []
    for link in links:
        entries += link_outage("app1", "app2", 2, up_s, link) + link_outage("app3", "app2", 2, up_s, link)
    for node in NODES:
        others, members = ("1 3", "[1]: 2") if node == "app2" else ("2", "[2]: 1 3")
        lines = [
            (8, f"[TOTEM ] A new membership (1.44) was formed. Members left: {others}"),
            (8, f"[TOTEM ] Failed to receive the leave message. failed: {others}"),
            (8, f"[QUORUM] Members{members}"),
            (up_s + 1, f"[TOTEM ] A new membership (1.48) was formed. Members joined: {others}"),
            (up_s + 1, "[QUORUM] Members[3]: 1 2 3"),
        ]
        entries += [(node, at_s, f"corosync[9]:   {text}") for at_s, text in lines]
    return entries


def later(entries, delay_s):
    """Return log entries with later times."""
    return [(node, at_s + delay_s, text) for node, at_s, text in entries]


def pause(start_s, length_s, *, logged_s, leaves):
    """Return the log entries for a pause of app2, which corosync logs with the length ``logged_s``."""
    end_s = start_s + length_s
    message = f"[MAIN  ] Corosync main process was not scheduled (@1) for {logged_s * 1000:.4f} ms"
    entries = [("app2", end_s, f"corosync[9]:   {message} (threshold is 2920.0000 ms).")]
    for node, at_s, text in later(isolation(length_s + 1), start_s):
        if "KNET" in text:
            entries += [(node, at_s, text)] * (node != "app2")
        elif leaves:
            entries.append((node, max(at_s, end_s) if node == "app2" else at_s, text))
    return entries


def write_site(folder, entries, *, links=1, portfast=True, transport="knet"):
    """Write a site whose links all use one switch. Without ``portfast``, the port of app2 blocks."""
    folder.mkdir(exist_ok=True)
    switch = "version 15.2\nhostname cedar\nspanning-tree mode rapid-pvst\nvlan 40\nvlan 41\n"
    nodes = ""
    for number, node in enumerate(NODES, 1):
        state = _STATE.format(node=node, number=number)
        nodes += f"  node {{\n    name: {node}\n    nodeid: {number}\n"
        for link in range(links):
            state += _CARD.format(index=link + 2, number=number, link=link)
            nodes += f"    ring{link}_addr: 10.44.{link}.2{number}\n"
            switch += (
                f"interface GigabitEthernet1/0/{10 * link + number}\n description {node} eno{link + 2}\n"
            )
            switch += f" switchport access vlan 4{link}\n switchport mode access\n"
            switch += " spanning-tree portfast\n!\n" if portfast or node != "app2" else "!\n"
        nodes += "  }\n"
        journal = ""
        for host, at_s, text in sorted(entries, key=lambda entry: entry[1]):
            if host == node:
                journal += f"{START + timedelta(seconds=at_s):%Y-%m-%dT%H:%M:%S%z} {node} {text}\n"
        (folder / node).mkdir()
        (folder / node / "state.txt").write_text(state, encoding="utf-8")
        (folder / node / "journal.txt").write_text(journal, encoding="utf-8")
    (folder / "cedar.cfg").write_text(f"{switch}end\n", encoding="utf-8")
    totem = "" if transport == "knet" else f"  transport: {transport}\n"
    config = f"totem {{\n  version: 2\n  cluster_name: app\n{totem}}}\nnodelist {{\n{nodes}}}\n"
    config += "quorum {\n  provider: corosync_votequorum\n}\n"
    (folder / "corosync.conf").write_text(config, encoding="utf-8")
    return folder


def write_blocked_flap(folder):
    """Write the incident in which a flap of one second blocks a port for 30 s."""
    return write_site(folder, carrier("app2", 0, 1) + isolation(34), portfast=False)


def survivors(case):
    """Return the kinds of the remedies that survive the replay of a case."""
    return [remedy.kind for remedy in case.report.incident.remedies if remedy.survives]


def passing_variants(case, folder):
    """Return the variants of a case's scenario, after checking that each of them passes in the model."""
    text = case.as_scenario(shrink=False)
    for plan in build_all(folder / "case.scenario.yaml", text=text):
        assert {verdict.status.value for verdict in predict(plan).outcome.verdicts} == {"passed"}
    return yaml.safe_load(text)["variants"]
