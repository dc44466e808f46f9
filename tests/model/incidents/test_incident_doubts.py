"""A remedy that survives a replay is verified only if the replay lacks nothing that could affect it."""

import json
from dataclasses import replace

import pytest

import multicast_harness as mcast
from _mcast.assumptions import AssumptionCode
from _mcast_site.case.incident import experiment, result
from support.sites.past_incidents import NODES, carrier, isolation, write_blocked_flap, write_site

pytestmark = pytest.mark.slow
RULES = "0:\tfrom all lookup local\n{}32766:\tfrom all lookup main\n32767:\tfrom all lookup default\n"
ROUTE = "10.44.0.0/24 dev eno2 proto kernel scope link src 10.44.0.2{}\n"
QDISC = "qdisc netem 8001: dev {} root refcnt 2 limit 1000 delay 200ms\n"
SPARE_CARD = """9: eno9: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc mq state UP group default
    link/ether 02:5a:10:00:09:09 brd ff:ff:ff:ff:ff:ff
"""
FOLDERS = {"journalctl": "logs", "tc qdisc show": "state", "ip rule": "state", "sysctl -a": "state"}
SLOW_ARP = "net.ipv4.ip_default_ttl = 64\nnet.ipv4.neigh.eno2.retrans_time_ms = 60000\n"
FIREWALL = "*filter\n:INPUT {} [0:0]\n:FORWARD ACCEPT [0:0]\n:OUTPUT ACCEPT [0:0]\n{}\nCOMMIT\n"


@pytest.fixture(autouse=True)
def agreeing_lab(monkeypatch):
    """Replace the lab with one that has corosync, and that confirms every prediction."""

    def confirm(self, _within_s):
        self.fault = replace(self.fault, backend="virtual")
        if self.chosen is not None:
            self.chosen.confirmed = replace(self.chosen.predicted, backend="virtual")

    monkeypatch.setattr(experiment.ReplayExperiment, "confirm", confirm)
    monkeypatch.setattr(result, "has_corosync", lambda: True)


def as_archives(site, outputs):
    """Turn the pasted outputs of each node into an archive, with further outputs."""
    for node in NODES:
        folder = site / node
        _, status, addresses = (folder / "state.txt").read_text().split(f"root@{node}:~# ")
        addresses = addresses.partition("\n")[2] + SPARE_CARD
        commands = {
            "corosync-quorumtool -s": status.partition("\n")[2],
            "ip -d address": addresses.replace("ff:ff\n", "ff:ff promiscuity 0\n"),
            "ip route show table all": ROUTE.format(node[-1]),
            "journalctl": (folder / "journal.txt").read_text(),
            **outputs,
        }
        (folder / "state.txt").unlink()
        (folder / "journal.txt").unlink()
        (folder / "corosync.conf").write_text((site / "corosync.conf").read_text())
        items = [{"path": "corosync.conf", "file": "/etc/corosync/corosync.conf", "status": "ok"}]
        for number, (command, text) in enumerate(commands.items()):
            path = f"{FOLDERS.get(command, 'commands')}/{number}"
            (folder / path).parent.mkdir(exist_ok=True)
            (folder / path).write_text(text)
            items.append({"path": path, "command": command, "status": "ok"})
        manifest = {"format": "mcast-collect", "version": 1, "host": node, "items": items}
        (folder / "manifest.json").write_text(json.dumps(manifest))
    (site / "corosync.conf").unlink()
    return site


def write_long_outage(folder):
    """Write an incident that only a second link survives."""
    return write_site(folder, carrier("app2", 0, 50) + isolation(53))


def omitted(case):
    return [entry for entry in case.report.assumptions if entry.code is AssumptionCode.STATE_NOT_RESTORED]


def test_omitted_state_on_the_path_leaves_the_remedy_unverified(tmp_path):
    outputs = {
        "tc qdisc show": QDISC.format("eno2"),
        "ip rule": RULES.format("100:\tfrom 10.44.0.1/24 lookup 7\n"),
        "sysctl -a": SLOW_ARP,
    }
    case = mcast.diagnose_case(as_archives(write_blocked_flap(tmp_path), outputs))
    remedy = case.report.incident.remedies[0]
    assert (remedy.kind, remedy.survives, remedy.is_verified) == ("portfast", True, False)
    assert not case.report.fix.is_verified
    assert len(omitted(case)) == len(NODES) * len(outputs)


def test_state_beside_the_path_leaves_the_remedy_verified(tmp_path):
    outputs = {
        "tc qdisc show": QDISC.format("eno9"),
        "ip rule": RULES.format("100:\tfrom 192.0.2.0/24 lookup 7\n"),
        "sysctl -a": "net.ipv4.ip_default_ttl = 64\nnet.ipv4.conf.eno2.rp_filter = 2\n",
    }
    case = mcast.diagnose_case(as_archives(write_blocked_flap(tmp_path), outputs))
    assert (case.report.fix.is_verified, omitted(case)) == (True, [])


@pytest.mark.parametrize(
    ("outputs", "is_verified"),
    [
        ({"sysctl -a": SLOW_ARP}, True),
        ({"iptables-save": FIREWALL.format("ACCEPT", "-A INPUT ! -i eno2 -p udp -j DROP")}, False),
    ],
    ids=["timer on the old link", "rule for other interfaces"],
)
def test_new_link_depends_only_on_state_that_it_can_meet(tmp_path, outputs, is_verified):
    case = mcast.diagnose_case(as_archives(write_long_outage(tmp_path), outputs))
    assert case.replay.remedy.candidate.kind.value == "independent-link"
    assert (case.replay.fix.is_verified, len(omitted(case))) == (
        is_verified,
        0 if is_verified else len(NODES),
    )


def test_pasted_qdisc_and_routing_rule_leave_the_remedy_unverified(tmp_path):
    site = write_blocked_flap(tmp_path)
    with (site / "app2" / "state.txt").open("a") as state:
        state.write("root@app2:~# tc qdisc show\n" + QDISC.format("eno2"))
        state.write("root@app2:~# ip rule\n" + RULES.format("100:\tfrom all lookup 7\n"))
    replay = mcast.diagnose_case(site).replay
    assert not replay.fix.is_verified
    codes = {entry.code for entry in replay.assumptions}
    assert {AssumptionCode.STATE_NOT_RESTORED, AssumptionCode.LINE_NOT_PARSED} <= codes


def test_built_in_node_verifies_no_remedy(tmp_path, monkeypatch):
    monkeypatch.setattr(result, "has_corosync", lambda: False)
    report = mcast.diagnose_case(write_blocked_flap(tmp_path)).report
    assert (report.incident.remedies[0].survives, report.fix.is_verified) == (True, False)


def test_new_link_keeps_the_firewalls_and_gets_a_rule(tmp_path):
    rules = FIREWALL.format("DROP", "-A INPUT -p udp -m udp --dport 5405 -j ACCEPT")
    case = mcast.diagnose_case(as_archives(write_long_outage(tmp_path), {"iptables-save": rules}))
    nodes = case.replay.remedy.setup.network.audited.variant.scenario.network.nodes
    assert all(node.firewall for node in nodes.values())
    (step,) = case.replay.fix.steps
    assert step.commands == ("iptables -I INPUT -p udp --dport 5406 -j ACCEPT",)
    assert case.replay.fix.is_verified
