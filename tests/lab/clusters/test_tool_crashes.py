"""Exits of the installed corosync daemons, with and without a cause in the scenario."""

import os
import shutil
import signal

import pytest

from _mcast.analysis.observations.model import ClusterQuorum, ToolCrashed, ToolEnded
from _mcast.analysis.observations.record import Reader, read
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all
from multicast_harness import run_scenario
from tests.lab.process_tree import descendants

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_SYS_ADMIN; fix: run as root"),
    pytest.mark.skipif(
        not all(map(shutil.which, ("corosync", "corosync-qdevice", "corosync-qnetd"))),
        reason="corosync is not installed; fix: apt-get install corosync corosync-qdevice corosync-qnetd",
    ),
]
NETWORK = """\
scenario: Two nodes and a quorum device
source: a test
duration: 12s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}, arbiter: {on: sw1}}
"""
WITH_DEVICE = """\
traffic: {ring: {corosync: n, transport: udpu, token: 1s, quorum_device: arbiter, tool: system}}
expect: [{cluster: ring, at: 11s, ring: whole}]
"""
# n2 starts first, because corosync skips the check of the version if its first ring already contains a peer.
OUTDATED = """\
traffic:
  ring:
    corosync: n
    tool: system
    starts: {n1: 2s}
    config: "totem {\\nversion: 2\\ncluster_name: a\\ntransport: udpu\\nconfig_version: 8\\n}"
    except:
      n2: {config: "totem {\\nversion: 2\\ncluster_name: a\\ntransport: udpu\\nconfig_version: 7\\n}"}
timeline: [{at: 11.5s, crash: n1}]
expect: [{cluster: ring, at: 11s, ring: split}]
"""


def test_killed_daemons_are_recorded_and_prevent_a_pass(tmp_path):
    file = tmp_path / "a.scenario.yaml"
    file.write_text(NETWORK + WITH_DEVICE)
    with Pool() as pool:
        pool.submit("a", RunRequest(plan=build_all(file)[0], backend="netns", parent=tmp_path, retry=False))
        running = pool._running["a"]
        reader = Reader(running.folder.records)
        while not any(isinstance(record, ClusterQuorum) and record.votes == 3 for record in reader.new()):
            assert pool.poll("a", 0.1) is None
        for name in ("corosync-qdevice", "corosync-qnetd"):
            os.kill(descendants(running.worker.pid, name)[0], signal.SIGKILL)
        outcome = pool.wait("a")
    crashes = [record for record in read(running.folder.path) if isinstance(record, ToolCrashed)]
    assert {(crash.program, crash.status) for crash in crashes} == {
        ("corosync-qdevice", -signal.SIGKILL),
        ("corosync-qnetd", -signal.SIGKILL),
    }
    assert outcome.status is not Status.PASSED
    assert "corosync-qnetd on arbiter exited unexpectedly with signal SIGKILL" in outcome.fault


def test_exits_that_the_scenario_causes_are_not_crashes(tmp_path):
    file = tmp_path / "a.scenario.yaml"
    file.write_text(NETWORK + OUTDATED)
    outcome = run_scenario(file, backend="netns", folder=tmp_path)
    ends = {record.host: record.status for record in read(outcome.folder) if isinstance(record, ToolEnded)}
    assert ends == {"n1": -signal.SIGKILL, "n2": 1}
    assert (outcome.status, outcome.fault) == (Status.PASSED, "")
