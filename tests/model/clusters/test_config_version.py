"""A corosync node exits if the first peers that it joins have a higher config_version."""

import json

import pytest

from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from support.scenarios.predicted import history_of, plan_of, records_of

CASES = {
    "older-node-starts-last": ((8, 8, 7), {"n3": "6s"}, ["n1", "n2"]),
    "older-node-starts-first": ((8, 8, 7), {"n1": "6s", "n2": "6s"}, ["n1", "n2"]),
    "newer-node-joins-a-running-ring": ((8, 8, 9), {"n3": "6s"}, ["n1", "n2", "n3"]),
    "node-without-a-version": ((8, 8, 0), {"n3": "6s"}, ["n1", "n2", "n3"]),
}
"""The versions and start times of three nodes, and the nodes that end with quorum in corosync 3.1.7."""


def scenario(case, transport="knet"):
    versions, starts, quorate = CASES[case]
    configs = [
        f"totem {{\nversion: 2\ncluster_name: c\ntransport: {transport}\nconfig_version: {version}\n}}\n"
        "quorum {\nprovider: corosync_votequorum\n}\n"
        for version in versions
    ]
    ring = {"corosync": "n", "starts": starts, "config": configs[0], "except": {"n3": {"config": configs[2]}}}
    return json.dumps(
        {
            "scenario": "Different configuration versions",
            "source": "corosync.conf(5)",
            "network": {
                "switches": {"sw": {"profile": "class-d"}},
                "nodes": {"n": {"count": 3, "on": "sw"}},
            },
            "traffic": {"ring": ring},
            "expect": [{"cluster": "ring", "at": "20s", "quorate": quorate}],
        }
    )


@pytest.mark.parametrize("transport", ["knet", "udpu", "udp"])
@pytest.mark.parametrize("case", CASES)
def test_model_matches_corosync_for_different_config_versions(tmp_path, case, transport):
    plan = plan_of(tmp_path, scenario(case, transport))
    assert [verdict.status for verdict in judge(plan, records_of(plan))] == [Status.PASSED]
    has_race = transport != "knet" and case != "node-without-a-version"
    assert any("config_version" in assumption.reason for assumption in plan.assumptions) is has_race


def test_outdated_node_exits_with_status_1(tmp_path):
    plan = plan_of(tmp_path, scenario("older-node-starts-last"))
    (end,) = history_of(plan).clusters.failures(plan.tools[0].number, 20)
    assert (end.host, end.status) == ("n3", 1)
