"""``mcast audit`` tries the return of a link, switch or node whose port blocks after link-up."""

import json
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast.plan.build import build
from _mcast.scenario.loader import load
from _mcast.search.failures.model import FailureKind
from _mcast_site.search.audit.model import AuditStatus, Severity
from _mcast_site.search.audit.run import audit
from tests.model.audit.catalyst_site import CATALYST, COROSYNC, FAST, HOST, NODE, PORT

FILE = Path("site.scenario.yaml")
RETURNS = {FailureKind.LINK_FLAP, FailureKind.SWITCH_RESTART, FailureKind.NODE_RESTART}
TWO_LINKS = """
  switches: {{sw1: {{profile: class-d, {}}}, sw2: {{profile: class-d}}}}
  nodes:
    n1: {{nics: {{eth0: {{on: "sw1:g1", address: 10.7.0.1/24}}, eth1: {{on: sw2, address: 10.7.1.1/24}}}}}}
    n2: {{nics: {{eth0: {{on: sw1, address: 10.7.0.2/24}}, eth1: {{on: sw2, address: 10.7.1.2/24}}}}}}
    n3: {{nics: {{eth0: {{on: sw1, address: 10.7.0.3/24}}, eth1: {{on: sw2, address: 10.7.1.3/24}}}}}}
"""


@pytest.fixture(autouse=True)
def _in_a_temporary_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def site(network, cluster="", more=""):
    traffic = f"traffic: {{ring: {{corosync: all, transport: knet, {cluster}}}}}"
    FILE.write_text(
        f"scenario: a site\nsource: a test\nnetwork:{network}\n{traffic}\n{more}", encoding="utf-8"
    )
    return load(FILE).variants[0]


def returns(result):
    return {trial.failure.name: trial for trial in result.trials if trial.failure.kinds[0] in RETURNS}


@pytest.mark.slow
def test_imported_port_without_portfast_is_named_with_its_line(capsys):
    files = {"corosync.conf": COROSYNC.format("".join(NODE.format(number) for number in (1, 2, 3)))}
    for name, peer, nic, first in (("left", "right", "eno1", ""), ("right", "left", "eno2", FAST)):
        ports = PORT.format(1, nic, first) + PORT.format(2, nic, FAST) + PORT.format(3, nic, FAST)
        files[f"{name}.cfg"] = CATALYST.format(name, ports, peer)
    files |= {f"n{number}.interfaces": HOST.format(number) for number in (1, 2, 3)}
    for name, text in files.items():
        Path(name).write_text(text, encoding="utf-8")
    code = execute(["audit", *files, "--fencing", "proxmox", "--jobs", "1", "--format", "json"])
    report = json.loads(capsys.readouterr().out)
    assert code == ExitCode.FAILED
    tried = {entry["kinds"][0]: entry for entry in report["failures"] if entry["blocking_ports"]}
    blocking = [{"port": "left:GigabitEthernet1/0/1", "delay_s": 30, "line": "left.cfg:7"}]
    assert all(entry["blocking_ports"] == blocking for entry in tried.values())
    assert {kind: entry["severity"] for kind, entry in tried.items()} == {
        "link-flap": "split",
        "switch-restart": "split",
        "node-restart": "none",
    }
    for kind in ("link-flap", "switch-restart"):
        (finding,) = (found for found in report["findings"] if tried[kind]["name"] in found["failures"])
        assert finding["remedy_simulated"]


@pytest.mark.slow
def test_second_link_tolerates_a_blocking_port():
    result = audit(site(TWO_LINKS.format("ports: {g1: {portfast: off}}"), "links: [eth0, eth1]"))
    assert returns(result).keys() == {"link-flap-n1-sw1-g1", "switch-restart-sw1", "node-restart-n1"}
    assert result.status is AuditStatus.PASSED


@pytest.mark.slow
def test_assumed_absence_of_a_spanning_tree_makes_the_audit_unverified():
    port = "ports: {g1: {lines: {portfast: a.cfg (assumed)}}}"
    result = audit(site(TWO_LINKS.format(port), "links: [eth0, eth1]"))
    assert (result.status, returns(result)) == (AuditStatus.UNVERIFIED, {})


@pytest.mark.parametrize(("steps", "count"), [("", 0), (", {at: 9s, link_up: n1}", 1)])
def test_assumed_delay_is_listed_only_if_a_link_comes_up(steps, count):
    switch = (
        "stp: {mode: rstp, auto_edge: on, lines: {auto_edge: a.cfg (assumed)}}, ports: {g1: {portfast: off}}"
    )
    timeline = f"duration: 20s\ntimeline: [{{at: 5s, link_down: n1}}{steps}]"
    plan = build(site(TWO_LINKS.format(switch), "links: [eth0, eth1]", timeline))
    assert sum(assumption.code == "switch-port" for assumption in plan.assumptions) == count


@pytest.mark.slow
def test_restarted_node_behind_a_blocking_port_can_split_the_brain():
    network = """
  switches: {sw1: {profile: class-d, ports: {g1: {portfast: off}}}}
  nodes: {n1: {on: "sw1:g1"}, n2: {on: sw1}}"""
    result = audit(site(network, "two_node: on, wait_for_all: off"))
    assert returns(result)["node-restart-n1"].severity is Severity.SPLIT_BRAIN


@pytest.mark.parametrize("command", ["audit", "fix"])
def test_loop_without_a_spanning_tree_does_not_pass(command):
    network = """
  switches: {sw: {count: 3, profile: class-d}}
  links: [[sw1, sw2], [sw2, sw3], [sw3, sw1]]
  nodes: {n: {count: 3, on: sw1}}"""
    site(network, more="duration: 60s\nexpect: [{cluster: ring, at: 50s, ring: whole}]")
    assert execute([command, str(FILE)]) != ExitCode.PASSED
