"""The causes of a lab's failures cite the settings that a ``configure`` step has changed on live ports."""

import pytest
import yaml

from _mcast.analysis.verdicts.judge import judge
from _mcast.review.stored_runs import load
from multicast_harness import run_scenario

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel"), pytest.mark.xdist_group("live-ports")]

CHANGES = {
    "a ports.Gi2.vlan": ({"Gi2": {"vlan": 20}}, {"Gi2": {"vlan": 10}}),
    "a ports.Gi2.state": ({"Gi2": {"state": "down"}}, {"Gi2": {"state": "up"}}),
    "a ports.Gi1.acl_in": ({"Gi1": {"acl_in": "NONE"}}, {"Gi1": {"acl_in": None}}),
    "a ports.Gi2.mode": ({"Gi2": {"mode": "routed", "vlan": None}}, {"Gi2": {"mode": None, "vlan": 10}}),
}
"""The setting that must be cited, with the changes that break and repair the ports."""


def linux_host(number):
    address = f"10.50.0.{number}/24"
    commands = ["ip link set e1 up", f"ip address add {address} dev e1"]
    nics = {"e1": {"on": f"a:Gi{number}", "address": address}}
    return {"nics": nics, "linux": {"managed": False, "commands": commands}}


def test_lost_datagrams_and_failed_connections_cite_the_changed_port(tmp_path):
    timeline, expect = [], []
    for number, (fault, repair) in enumerate(CHANGES.values()):
        start_s = 10 + 30 * number
        for at_s, ports in ((start_s, fault), (start_s + 20, repair)):
            timeline.append({"at": f"{at_s}s", "configure": {"switches": {"a": {"ports": ports}}}})
        window = {"from": f"{start_s + 2}s", "until": f"{start_s + 8}s"}
        expect.append({"deliver": "beat", "by": "unicast", "result": "all"} | window)
        expect.append({"connects": "ssh", "at": f"{start_s + 5}s"})
    switch = {
        "profile": "cisco-catalyst",
        "vlans": [10, 20],
        "acls": {"NONE": [{"action": "deny"}]},
        "ports": {"Gi1": {"vlan": 10}, "Gi2": {"vlan": 10}},
    }
    content = {
        "scenario": "Changes",
        "source": "a test",
        "speed": 1,
        "network": {"switches": {"a": switch}, "nodes": {"n1": linux_host(1), "n2": linux_host(2)}},
        "traffic": {
            "beat": {"mesh": "all", "group": "239.1.1.1", "interval": "1s"},
            "ssh": {"connections": {"n1": "10.50.0.1", "n2": "10.50.0.2"}, "protocol": "tcp", "port": 22},
        },
        "timeline": timeline,
        "expect": expect,
    }
    file = tmp_path / "a.scenario.yaml"
    file.write_text(yaml.safe_dump(content, sort_keys=False))
    outcome = run_scenario(file, backend="virtual", folder=tmp_path)
    assert outcome.error is None
    stored = load(outcome.folder)
    causes = [verdict.cause for verdict in judge(stored.outcome.plan, stored.records)]
    assert causes == [verdict.cause for verdict in outcome.verdicts]
    for number, setting in enumerate(CHANGES):
        lost, unreachable = causes[2 * number : 2 * number + 2]
        assert setting in lost
        assert setting in unreachable
