"""Reloads, stops and starts of the installed corosync in virtual time, with files that change."""

import json
import shutil

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all
from _mcast.review.runs import Runs
from support.scenarios.corosync_files import files, step, write

pytestmark = [
    pytest.mark.lab,
    pytest.mark.usefixtures("kernel"),
    pytest.mark.skipif(
        not all(map(shutil.which, ("corosync", "corosync-qdevice", "corosync-qnetd"))),
        reason="corosync is not installed; fix: apt-get install corosync corosync-qdevice corosync-qnetd",
    ),
]
DEVICE = "device {;model: net;votes: 1;net {;host: 10.0.0.9;algorithm: ffsplit;tls: off;};};"


def run(folder, initial, timeline, expect, duration, **cluster):
    """Run a cluster whose nodes have the given initial files, and return the verdicts and the history."""
    nodes = {"arbiter": {"on": "sw", "address": "10.0.0.9/24"}}
    for node, own in initial.items():
        commands = [f"ip address add 10.0.{subnet}.{node}/24 dev eth0" for subnet in (1, 2)]
        linux = {"commands": commands, "files": {"/etc/hostname": f"pve{node}", **own}}
        nodes[f"n{node}"] = {"on": "sw", "address": f"10.0.0.{node}/24", "linux": linux}
    ring = {"corosync": [f"n{node}" for node in initial], "tool": "system", "messages": "0.5/s", **cluster}
    scenario = {
        "scenario": "Reloads",
        "source": "a test",
        "duration": f"{duration}s",
        "network": {"switches": {"sw": {"profile": "class-d"}}, "nodes": nodes},
        "traffic": {"ring": ring},
        "timeline": timeline,
        "expect": [{"cluster": "ring", "at": f"{at}s", **checks} for at, checks in expect],
    }
    file = folder / "a.scenario.yaml"
    file.write_text(json.dumps(scenario, indent=1))
    (plan,) = build_all(file)
    with Runs(jobs=1) as runs:
        runs.submit("run", RunRequest(plan=plan, backend="virtual", parent=folder))
        outcome = runs.wait("run")
    assert not outcome.fault
    return outcome.verdicts, History(read(outcome.folder), plan)


def failed(verdicts):
    return {
        index: verdict.got for index, verdict in enumerate(verdicts) if verdict.status is not Status.PASSED
    }


HEALTHY = {"ring": "whole", "quorate": "all", "links": "up"}


def test_reloads_add_and_remove_links_nodes_and_a_quorum_device(tmp_path):
    both, second = ((0, 0), (1, 1)), ((1, 1),)
    timeline = [
        *step(0, "stop", 3),
        *write(8, (1,), files(links=both)),
        *step(8, "reload", 2),
        *write(16, (1, 2, 3), files((1, 2, 3), both)),
        *step(16, "reload", 1),
        *step(17, "start", 3),
        *write(28, (1, 2, 3), files((1, 2, 3), ((0, 2), (2, 1)))),
        *step(28, "reload", 1),
        *step(32, "stop", 3),
        *write(35, (1, 2), files(links=second, quorum=DEVICE)),
        *step(35, "reload", 1),
        *write(50, (1, 2), files(links=second, name="other")),
        *step(50, "reload", 1),
    ]
    expect = [
        (7, HEALTHY),
        (15, {"links": "up"}),
        (27, {**HEALTHY, "quorate": ["n1", "n2", "n3"]}),
        (31, HEALTHY),
        (49, {**HEALTHY, "device_vote": "all"}),
        (56, HEALTHY),
    ]
    initial = {1: files(), 2: files(), 3: {}}
    verdicts, history = run(tmp_path, initial, timeline, expect, 57, quorum_device="arbiter")
    assert list(failed(verdicts)) == [1], failed(verdicts)
    rejected = history.clusters.rejected_reloads
    assert {(found.host, int(found.at_s)) for found in rejected if found.is_fatal} == {
        ("n1", 28),
        ("n2", 28),
        ("n3", 28),
    }
    assert [found.is_fatal for found in rejected if found.at_s > 50] == [False, False]
    assert history.clusters.quorum(history.plan.tools[0].number, "n1", 56).votes == 2


def test_joint_restart_changes_the_transport_and_a_lone_restart_expires_the_watchdog(tmp_path):
    old, new = files((1, 2, 3), totem="transport: udpu;"), files((1, 2, 3), ((0, 1),))
    timeline = [
        *write(10, (1, 2, 3), new),
        *step(10, "stop", 1, 2, 3),
        *step(13, "start", 1, 2, 3),
        *write(30, (3,), old),
        *step(30, "restart", 2, 3),
    ]
    expect = [(29, {**HEALTHY, "fenced": "none", "longest_pause": "8s"}), (105, {"fenced": "n3"})]
    fencing = {"policy": "proxmox", "tool": "system"}
    verdicts, history = run(tmp_path, dict.fromkeys((1, 2, 3), old), timeline, expect, 106, fencing=fencing)
    assert not failed(verdicts)
    assert [reset.host for reset in history.resets] == ["n3"]
