"""Probes of TCP, UDP and VRRP connections while addresses, firewalls and MTUs change."""

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner import plan_file
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all
from _mcast.review.runs import Runs

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel")]
SCENARIO = """\
scenario: Connections
source: a test
duration: 30s
network:
  switches: {sw: {profile: class-d}}
  nodes:
    n1: {on: sw, address: 10.0.0.1/24, linux: {commands: [ip address add fd00::1/64 dev eth0 nodad]}}
    n2: {on: sw, address: 10.0.0.2/24, linux: {commands: [ip address add fd00::2/64 dev eth0 nodad]}}
    n3: {on: sw, address: 10.0.0.3/24}
traffic:
  ssh: {connections: ALL, protocol: tcp, port: 22, at: TIMES}
  big: {connections: ALL, protocol: tcp, port: 22, size: 1500, at: TIMES}
  udp: {connections: ALL, protocol: udp, port: 53, size: 1500, at: TIMES}
  jumbo: {connections: {n1: 10.0.0.1}, from: [n2], protocol: udp, port: 53, size: 1501, at: [3s]}
  bulk: {connections: {n1: 10.0.0.1, n2: 10.0.0.2}, protocol: tcp, port: 23, size: 9000, at: [3s, 27s, 29s]}
  vrrp: {connections: ALL, protocol: vrrp, group: 224.0.0.18, at: TIMES}
  six: {connections: {n1: "fd00::1", n2: "fd00::2"}, protocol: udp, port: 53, size: 1500, at: TIMES}
  moved: {connections: {n1: 10.0.0.2}, from: [n3], protocol: tcp, port: 22, at: TIMES}
timeline:
  - at: 5s
    linux: {node: n3, commands: [iptables -A INPUT -s 10.0.0.1 -m length --length 999:9999 -j DROP]}
  - {at: 10s, linux: {node: n3, commands: [iptables -F, iptables -A INPUT -p 112 -j DROP]}}
  - {at: 15s, linux: {node: n3, commands: [iptables -F, ip address flush dev eth0]}}
  - {at: 20s, crash: n3}
  - {at: 25s, boot: n3}
  - {at: 26s, linux: {node: n1, commands: [ip link set eth0 mtu 9000]}}
  - {at: 28s, linux: {node: n2, commands: [ip link set eth0 mtu 9000]}}
expect:
  - {connects: ssh, at: 30s}
  - {connects: big, at: 5s}
  - {connects: big, at: 5s, except: [[n1, n3], [n3, n1]]}
""".replace("ALL", "{n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3}").replace(
    "TIMES", "[3s, 5s, 5.5s, 10s, 15s, 21s, 30s]"
)


def test_probes_record_exactly_the_failed_pairs(tmp_path):
    file = tmp_path / "a.scenario.yaml"
    file.write_text(SCENARIO)
    (plan,) = build_all(file)
    with Runs(jobs=1) as runs:
        runs.submit("run", RunRequest(plan=plan, backend="virtual", parent=tmp_path))
        outcome = runs.wait("run")
    assert not outcome.fault
    assert plan_file.load(outcome.folder / "plan.json").connections == plan.connections
    failed = History(read(outcome.folder), plan).connections.failed
    large, inbound = {("n1", "n3"), ("n3", "n1")}, {("n1", "n3"), ("n2", "n3")}
    isolated = {*inbound, ("n3", "n1"), ("n3", "n2")}
    expected = {
        "ssh": {15: isolated, 21: isolated},
        "big": {5: large, 5.5: large, 15: isolated, 21: isolated, 30: {("n1", "n2"), ("n2", "n1")}},
        "udp": {5: large, 5.5: large, 15: isolated, 21: isolated},
        "vrrp": {10: inbound, 15: isolated, 21: isolated},
        "six": {},
        "bulk": {29: {("n1", "n2"), ("n2", "n1")}},
        "jumbo": {3: {("n2", "n1")}},
        "moved": {at_s: {("n3", "n1")} for at_s in plan.connections[0].times_s},
    }
    for entry in plan.connections:
        found = {at_s: failed(entry.name, at_s) for at_s in entry.times_s}
        assert found == dict.fromkeys(entry.times_s, frozenset()) | expected[entry.name], entry.name
    assert failed("ssh", 4) is None
    assert [verdict.status for verdict in outcome.verdicts] == [Status.PASSED, Status.FAILED, Status.PASSED]
