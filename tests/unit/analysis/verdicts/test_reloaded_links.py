"""``links: up`` refers to the links in the files that the nodes have applied by that time."""

import json
from pathlib import Path

import pytest

from _mcast.analysis.observations.model import ClusterLink, ClusterReload
from _mcast.analysis.verdicts.judge import judge
from _mcast.plan.build import build_all
from support.scenarios.corosync_files import files, step, write
from tests.unit.analysis.verdicts.recorded_runs import FAILED, INCONCLUSIVE, PASSED, lab_run

ONE_LINK = files()
TWO_LINKS = files(links=((0, 0), (1, 1)))


def link_up(at_s, number):
    pairs = (("n1", "n2"), ("n2", "n1"))
    return [
        ClusterLink(at_s=at_s, tool=1, host=host, peer=peer, link=number, up=True) for host, peer in pairs
    ]


def status_of(timeline, records):
    nodes = {}
    for node in (1, 2):
        linux = {"files": {"/etc/hostname": f"pve{node}", **ONE_LINK}}
        nodes[f"n{node}"] = {"on": "sw", "address": f"10.0.0.{node}/24", "linux": linux}
    scenario = {
        "scenario": "Reloads",
        "duration": "60s",
        "network": {"switches": {"sw": {"profile": "unmanaged"}}, "nodes": nodes},
        "traffic": {"ring": {"corosync": list(nodes), "tool": "system"}},
        "timeline": timeline,
        "expect": [{"cluster": "ring", "at": "55s", "links": "up"}],
    }
    (plan,) = build_all(Path("a.scenario.yaml"), text=json.dumps(scenario, indent=1))
    return judge(plan, lab_run(plan, [*link_up(1, 0), *records]))[0].status


@pytest.mark.parametrize(
    ("reloads", "records", "status"),
    [
        ({10: TWO_LINKS}, link_up(12, 1), PASSED),
        ({10: TWO_LINKS}, link_up(12, 1)[:1], FAILED),
        ({10: TWO_LINKS, 20: ONE_LINK}, [], PASSED),
        ({10: TWO_LINKS, 20: ONE_LINK, 30: TWO_LINKS}, link_up(12, 1), FAILED),
        ({10: TWO_LINKS, 20: files(nodes=(1,)), 30: ONE_LINK}, [], FAILED),
    ],
    ids=["added", "added in one direction", "removed", "link added again", "node added again"],
)
def test_link_must_come_up_after_it_was_last_added(reloads, records, status):
    timeline, received = [], []
    for at_s, new in reloads.items():
        timeline += write(at_s, (1, 2), new) + step(at_s, "reload", 1)
        received += [ClusterReload(at_s=at_s + 0.1, tool=1, host=host) for host in ("n1", "n2")]
    assert status_of(timeline, [*received, *records]) is status


def test_links_do_not_pass_after_a_restart_with_another_transport():
    unicast = write(11, (1, 2), files(totem="transport: udpu;"))
    assert status_of([*step(10, "stop", 1, 2), *unicast, *step(12, "start", 1, 2)], []) is INCONCLUSIVE
