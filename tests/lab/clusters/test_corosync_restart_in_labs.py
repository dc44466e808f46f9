"""Restarts, replaced files and a quorum device with the installed corosync in virtual time."""

import shutil

import pytest

from _mcast.analysis.observations.model import ToolEnded
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all
from _mcast.review.runs import Runs

pytestmark = [
    pytest.mark.lab,
    pytest.mark.usefixtures("kernel"),
    pytest.mark.skipif(
        not all(map(shutil.which, ("corosync", "corosync-qdevice", "corosync-qnetd"))),
        reason="corosync is not installed; fix: apt-get install corosync corosync-qdevice corosync-qnetd",
    ),
]
CONFIG = (
    "totem {;version: 2;cluster_name: pve;transport: %s;config_version: %d;};nodelist {;"
    "node {;name: n1;nodeid: 1;ring0_addr: 10.0.0.1;};node {;name: n2;nodeid: 2;ring0_addr: 10.0.0.2;};};"
    "quorum {;provider: corosync_votequorum;device {;model: net;votes: 1;"
    "net {;host: 10.0.0.9;port: 5500;algorithm: ffsplit;tls: off;};};};"
).replace(";", r"\n")
SCENARIO = """\
scenario: Restarts
source: a test
duration: 35s
network:
  switches: {sw: {profile: class-d}}
  nodes:
    n1: {on: sw, address: 10.0.0.1/24, linux: {state: new}}
    n2: {on: sw, address: 10.0.0.2/24, linux: {state: invalid}}
    arbiter:
      on: sw
      address: 10.0.0.9/24
      linux: {managed: off, commands: [ip link set eth0 up, ip address add 10.0.0.9/24 dev eth0]}
traffic:
  ring: {corosync: [n1, n2], tool: system, messages: 0.5/s, quorum_device: arbiter}
timeline:
  - {at: 10s, linux: {node: n2, state: [new, firewall]}}
  - {at: 10s, restart_corosync: n2}
  - {at: 18s, linux: {node: n2, state: old}}
  - {at: 22s, restart_corosync: n2}
expect:
  - {cluster: ring, at: 9s, ring: split, quorate: [n1]}
  - {cluster: ring, at: 21s, ring: whole, quorate: all}
  - {cluster: ring, at: 34s, ring: whole}
  - {cluster: ring, at: 34s, quorate: all}
variants:
  restarts: {}
  busy:
    duration: 1h
    timeline: [{at: 0s, linux: {node: n1, state: busy}}]
linux_states:
  firewall:
    commands:
      - {run: iptables-restore, input: "*filter\\n-A INPUT -p udp -j ACCEPT\\nCOMMIT\\n"}
      - {run: nft -f -, input: "table inet f { chain i { type filter hook input priority 0; drop; }; }"}
      - nft --echo --handle insert rule inet f i accept
""" + "".join(
    f'  {name}: {{commands: [{command}], files: {{/etc/corosync/corosync.conf: "{CONFIG % values}"}}}}\n'
    for name, values, command in (
        ("new", ("udpu", 2), ""),
        ("old", ("udpu", 1), ""),
        ("invalid", ("unknown", 2), ""),
        ("busy", ("knet", 2), "ip route add prohibit 10.0.0.2"),
    )
)


def test_restarts_apply_new_files_after_a_busy_lab_was_stopped(tmp_path):
    file = tmp_path / "a.scenario.yaml"
    file.write_text(SCENARIO)
    restarts, busy = build_all(file)
    with Runs(jobs=1) as runs:
        runs.submit("busy", RunRequest(plan=busy, backend="virtual", parent=tmp_path, time_limit_s=3))
        stopped = runs.wait("busy")
        runs.submit("restarts", RunRequest(plan=restarts, backend="virtual", parent=tmp_path))
        outcome = runs.wait("restarts")
    assert (stopped.is_timed_out, stopped.status) == (True, None)
    statuses = [verdict.status for verdict in outcome.verdicts]
    assert (statuses, outcome.fault) == ([Status.PASSED] * 2 + [Status.FAILED] * 2, ""), outcome
    ends = [record for record in read(outcome.folder) if isinstance(record, ToolEnded)]
    assert [bool(end.status) for end in ends if end.host == "n2"] == [True, False, True]
