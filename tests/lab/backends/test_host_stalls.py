"""Stalls of a processor or a program are disturbances by the host, unless a step has caused them."""

import os
import shutil
import signal
import time

import pytest

from _mcast.analysis.observations.model import LOGGED_PAUSE, STALL, ClusterFormed, HostDisturbance
from _mcast.analysis.observations.record import Reader, read
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.engine.runner import backends
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.runner.retry import plan_retry
from _mcast.plan.build import build_all
from multicast_harness import open_lab, run_scenario
from support.fakes.fake_lab import InVirtualTime
from tests.lab.process_tree import descendants

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_SYS_ADMIN; fix: run as root"),
]
needs_corosync = pytest.mark.skipif(not shutil.which("corosync"), reason="apt-get install corosync")
NETWORK = """\
scenario: Two nodes
source: a test
duration: 10s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
"""
CLUSTER = """\
traffic: {ring: {corosync: n, transport: udpu, token: 1500ms, tool: system}}
expect: [{cluster: ring, at: 9s, ring: split}]
"""


def write(folder, text):
    file = folder / "a.scenario.yaml"
    file.write_text(text)
    return file


def long_stalls(folder):
    """Return the stalls that the tests have injected, without those of a busy host."""
    return [record for record in read(folder) if isinstance(record, HostDisturbance) and record.late_s > 1]


def stalled_nodes(folder):
    """Return the nodes with a long stall. A hypervisor can stall a whole processor at any time."""
    return {record.host for record in long_stalls(folder) if record.host}


def stall(*processes):
    for process in processes:
        os.kill(process, signal.SIGSTOP)
    time.sleep(2)
    for process in processes:
        os.kill(process, signal.SIGCONT)


@needs_corosync
def test_failure_after_a_stall_is_inconclusive_and_retried_in_virtual_time(tmp_path, monkeypatch):
    (plan,) = build_all(write(tmp_path, NETWORK + CLUSTER))
    request = RunRequest(plan=plan, backend="netns", parent=tmp_path)
    with Pool(repeats=False) as pool:
        pool.submit("a", request)
        running = pool._running["a"]
        reader = Reader(running.folder.records)
        while not any(isinstance(item, ClusterFormed) and len(item.members) == 2 for item in reader.new()):
            assert pool.poll("a", 0.1) is None
        stall(*descendants(running.worker.pid, "corosync"), pool._processors._process.pid)
        outcome = pool.wait("a")

    found = {(record.what, record.host) for record in long_stalls(outcome.folder)}
    assert found >= {(STALL, ""), (STALL, "n1"), (LOGGED_PAUSE, "n1")}
    assert outcome.status is Status.INCONCLUSIVE
    assert any(f'"{text}' in outcome.impairments for text in ("Corosync main process", "Process pause"))
    monkeypatch.setitem(backends._FACTORIES, "virtual", InVirtualTime)
    assert plan_retry(request, outcome).backend == "virtual"


@needs_corosync
def test_pause_step_is_not_a_disturbance(tmp_path):
    steps = "timeline: [{at: 4s, pause: n1}, {at: 6s, resume: n1}]\n"
    file = write(tmp_path, NETWORK + CLUSTER + steps)
    outcome = run_scenario(file, backend="netns", folder=tmp_path, retry=False)

    assert "was not scheduled" in (outcome.folder / "ring-n1.txt").read_text()
    assert not stalled_nodes(outcome.folder)
    assert outcome.status is Status.FAILED


def test_lab_of_a_test_reports_only_the_program_that_it_has_not_paused(tmp_path):
    with open_lab(write(tmp_path, NETWORK), backend="netns", folder=tmp_path) as lab:
        lab.nodes["n1"].start("sleep", "60").pause()
        lab.nodes["n2"].start("sh", "-c", "kill -STOP $$")
        # The report names the longest stall, which on a busy host can at first be that of a processor.
        lab.wait_until(lambda: "sh on n2 stalled" in lab.describe(), within=30)
        lab.sleep(1.5)
        lab.describe()

    assert stalled_nodes(lab.folder) == {"n2"}
