"""Native commands and files on the hosts of a lab. The tests need no VLAN or bonding support."""

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import ExitCode, HostError
from _mcast.plan.build import build_all
from multicast_harness import explain, open_lab
from tests.lab.node_files import read_text

pytestmark = pytest.mark.lab

HEAD = """\
scenario: Linux hosts
source: a test
speed: 4
network:
  switches: {sw1: {profile: linux-bridge, snooping: off}}
  nodes:
    plain: {on: sw1, address: 10.0.0.1/24}
"""
STATES = """\
    bridged:
      nics: {ens18: {on: sw1, address: 10.0.0.2/24}, ens19: {on: sw1}}
      linux:
        managed: off
        commands:
          - ip link add name vmbr0 address 02:00:00:00:99:02 type bridge mcast_snooping 0
          - ip link set ens18 master vmbr0 up
          - ip link set vmbr0 up
          - ip address add 10.0.0.102/24 dev vmbr0
          - ip address add 10.0.0.2/24 dev vmbr0
    late:
      on: sw1
      address: 10.0.0.3/24
      linux: {managed: off, commands: [ip link set eth0 up]}
    walled: {on: sw1, address: 10.0.0.4/24}
    silenced: {on: sw1, address: 10.0.0.5/24}
    strict:
      on: sw1
      address: 10.0.0.6/24
      linux:
        commands:
          - ip link set eth0 address 02:00:00:00:99:06
          - {run: iptables-restore, input: "*filter\\n-A INPUT -s 10.0.0.102 -j DROP\\nCOMMIT\\n"}
duration: 6s
traffic:
  all: {mesh: [plain, bridged, late, walled, silenced, strict], group: 239.192.0.1, interval: 250ms}
timeline:
  - {at: 0s, silence: {from: silenced, to: sw1}}
  - {at: 2s, linux: {node: late, commands: [ip address add 10.0.0.3/24 dev eth0]}}
  - {at: 2.1s, leave: {node: late, stream: all}}
  - {at: 2.2s, join: {node: late, stream: all}}
  - {at: 2s, linux: {node: walled, commands: [iptables -A OUTPUT -p udp -j DROP]}}
  - {at: 2s, linux: {node: silenced, commands: [nft flush ruleset]}}
expect:
  - {deliver: all, senders: [plain, bridged, strict], to: [plain, bridged, strict], result: all}
  - {deliver: all, by: unicast, senders: [plain, bridged, strict], to: [plain, bridged, strict], result: all}
  - {deliver: all, senders: late, until: 1s, result: none}
  - {deliver: all, senders: plain, to: late, until: 1s, result: none}
  - {deliver: all, senders: [plain, late], to: [plain, late], from: 4s, result: all}
  - {deliver: all, by: unicast, senders: late, to: plain, from: 4s, result: all}
  - {deliver: all, senders: [walled, silenced], from: 4s, result: none}
  - {deliver: all, senders: walled, to: plain, result: {loss: {at_least: 50%, at_most: 80%}}}
"""
ONE_STREAM = "traffic: {one: {group: 239.192.0.1}}\nexpect: [{deliver: one, result: all, until: 2s}]\n"


def write(folder, text, head=HEAD):
    path = folder / "hosts.scenario.yaml"
    path.write_text(head + text, encoding="utf-8")
    return path


def run(folder, text, head=HEAD, **options):
    (plan,) = build_all(write(folder, text, head))
    with Pool(jobs=1) as pool:
        pool.submit("hosts", RunRequest(plan=plan, backend="netns", parent=folder / "runs", **options))
        outcome = pool.wait("hosts")
    if isinstance(outcome.error, HostError):
        pytest.skip(str(outcome.error))
    return outcome


def test_traffic_follows_the_state_of_each_host(tmp_path):
    outcome = run(tmp_path, STATES, compare="model")

    assert outcome.error is None
    assert [verdict.status for verdict in outcome.verdicts] == [Status.PASSED] * 8
    assert '"linux" commands and files of walled' in explain(outcome, "walled", "plain", at=5).summary
    assert "linux" not in explain(outcome, "silenced", "plain", at=5).summary
    assert outcome.other is None
    assert any(remark.startswith("not compared with model") for remark in outcome.remarks)


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("ip link set eth7 up", "hosts.scenario.yaml:8: n1: ip link set eth7 up failed: Cannot find device"),
        ("tc qdisc add dev eth0 root absent", "or use --backend virtual"),
    ],
)
def test_rejected_command_is_reported_with_its_line(tmp_path, command, expected):
    outcome = run(tmp_path, f"    n1: {{on: sw1, linux: {{commands: [{command}]}}}}\n{ONE_STREAM}")

    assert outcome.exit_code is ExitCode.BAD_INPUT
    assert expected in str(outcome.error)


def test_flushing_the_rule_set_of_a_host_keeps_the_acl_of_its_port(tmp_path):
    text = (
        '    n1: {on: "sw2:a", firewall: {nft: flush ruleset}}\n    n2: {on: "sw2:b"}\n'
        "traffic: {one: {group: 239.192.0.1, senders: [n1, n2], receivers: [n1, n2]}}\nduration: 2s\n"
        "expect: [{deliver: one, senders: n1, result: none}, {deliver: one, senders: n2, result: all}]\n"
    )
    switch = "{profile: class-d, acls: {none: [{action: deny}]}, ports: {a: {acl_in: none}, b: {}}}"

    assert run(tmp_path, text, head=HEAD.replace("{sw1:", f"{{sw2: {switch}, sw1:")).status is Status.PASSED


def test_programs_see_files_and_live_steps(tmp_path):
    node = '    n1: {on: sw1, linux: {files: {/etc/corosync/corosync.conf: "first"}}}\n'
    node += "timeline: [{at: 0s, linux: {node: n1, commands: [ip rule add priority 77 lookup 7]}}]\n"
    with open_lab(write(tmp_path, node + ONE_STREAM), backend="netns", folder=tmp_path / "runs") as lab:
        n1 = lab.nodes["n1"]
        assert read_text(n1, "/etc/corosync/corosync.conf") == "first"
        assert "lookup 7" in n1.run("ip", "rule").stdout

        files = {"/etc/hosts": "10.0.0.9 witness\n"}
        lab.do(linux={"node": "n1", "commands": ["ip route add 10.9.0.0/24 dev eth0"], "files": files})
        assert read_text(n1, "/etc/hosts") == "10.0.0.9 witness\n"
        assert "witness" not in read_text(lab.nodes["plain"], "/etc/hosts")

        lab.do(restart_node="n1")
        assert "10.9.0.0/24" in n1.run("ip", "route").stdout
