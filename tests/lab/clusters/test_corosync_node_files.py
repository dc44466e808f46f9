"""The installed corosync with the configuration files of a scenario's nodes."""

import json
import shutil

import pytest

from _mcast.analysis.observations.model import ToolEnded
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from multicast_harness import run_scenario

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(
        not shutil.which("corosync"), reason="corosync is not installed; fix: apt-get install corosync"
    ),
]
CONFIG, KEY, HOSTS = "/etc/corosync/corosync.conf", "/etc/corosync/authkey", "/etc/hosts"
TEMPLATE = """\
totem {{
  version: 2
  cluster_name: pve
  token: 1000
  token_coefficient: 0
  {totem}
}}
quorum {{
  provider: corosync_votequorum
}}
nodelist {{
{nodes}}}
"""


def run(folder, totem, nodes, files, expectation):
    """Run a node for each entry of ``files``, with a node list that has the given entries."""
    entries = "".join(f"node {{\n{node}\n}}\n" for node in nodes)
    config = {CONFIG: TEMPLATE.format(totem=totem, nodes=entries)}
    hosts = {
        f"n{n}": {"on": "sw", "address": f"10.0.0.{n}/24", "linux": {"files": config | own}}
        for n, own in enumerate(files, 1)
    }
    scenario = {
        "scenario": "Nodes with files",
        "source": "a test",
        "duration": f"{expectation['at'] + 1}s",
        "network": {"switches": {"sw": {"profile": "class-d"}}, "nodes": hosts},
        "traffic": {"ring": {"corosync": "all", "tool": "system"}},
        "expect": [{"cluster": "ring", **expectation, "at": f"{expectation['at']}s"}],
    }
    path = folder / "a.scenario.yaml"
    path.write_text(json.dumps(scenario))
    return run_scenario(path, backend="netns", folder=folder)


def test_ring_is_evaluated_with_own_ids_names_and_keys_and_a_node_that_cannot_start(tmp_path):
    nodes = [f"nodeid: {50 - n}\nring0_addr: pve{n}\nquorum_votes: {5 - n}" for n in (1, 2, 3, 4)]
    usual = {HOSTS: "".join(f"10.0.0.{n} pve{n}\n" for n in (1, 2, 3, 4)), KEY: "a" * 128}
    files = [usual, usual, usual | {KEY: "b" * 128}, usual | {KEY: "too short"}]
    expectation = {"at": 9, "ring": {"n1": ["n2"], "n3": "n3"}, "quorate": ["n1", "n2"], "links": "down"}
    outcome = run(tmp_path, "secauth: on", nodes, files, expectation)
    assert (outcome.status, outcome.fault) == (Status.PASSED, ""), outcome.verdicts
    ends = [record for record in read(outcome.folder) if isinstance(record, ToolEnded)]
    assert [end.host for end in ends if end.status] == ["n4"]
    assert any(remark.startswith("corosync on n4 exited with status") for remark in outcome.remarks)


def test_node_that_the_plan_cannot_find_in_the_node_list_prevents_a_pass(tmp_path):
    """Corosync finds n2 through the address of its loopback interface, which the plan does not consider."""
    nodes = ["nodeid: 1\nname: n1\nring0_addr: 10.0.0.1", "nodeid: 2\nring0_addr: 127.0.0.1"]
    outcome = run(tmp_path, "transport: udpu", nodes, [{}, {}], {"at": 4, "ring": "split"})
    assert outcome.status is not Status.PASSED
    assert "corosync on n2 exited unexpectedly" in outcome.fault
