"""An entry with the name of one node changes only that node of its group."""

import pytest

from _mcast.plan.build import build_all
from multicast_harness import ScenarioError
from support.scenarios.missing_querier import DELIVERS, STREAM, write_scenario

SWITCHES = {"sw": {"count": 2, "profile": "unmanaged"}}
NAMED_PORTS = {**SWITCHES, "core": {"profile": "unmanaged", "ports": {"Gi0/1": {}}}}
GROUP = {"count": 3, "on": "sw"}
TWO_NICS = {"count": 3, "nics": {"eth0": {"on": "sw"}, "eth1": {"on": "sw2", "address": "10.9.0.5/24"}}}


def network(group, switches=SWITCHES):
    return {
        "network": {"switches": switches, "links": "chain", "nodes": {"n": group, "other": {"on": "sw1"}}}
    }


def plans(folder, base, nodes):
    variants = {"plain": {}, "changed": {"network": {"nodes": nodes}}}
    traffic = {"totem": {**STREAM, "senders": "n", "receivers": "n"}}
    return build_all(write_scenario(folder, **base, traffic=traffic, expect=[DELIVERS], variants=variants))


@pytest.mark.parametrize(
    "base",
    [
        network(GROUP),
        network(GROUP, NAMED_PORTS),
        network({**GROUP, "on": ["sw2", "sw1"], "address": "10.77.0.50", "address6": "fd77::9"}),
        network(TWO_NICS),
        {"topology": {"use": "two-switches", "nodes": 4}, "network": {}},
    ],
)
def test_empty_change_keeps_the_addresses_ports_and_group_name(tmp_path, base):
    plain, changed = plans(tmp_path, base, {"n2": {}})
    assert (changed.hosts, changed.streams, changed.links) == (plain.hosts, plain.streams, plain.links)
    assert len(changed.warnings) == len(plain.warnings)


@pytest.mark.parametrize(
    ("nodes", "mtus"),
    [
        ({"n2": {"mtu": 1300}}, [1400, 1300, 1400]),
        ({"n2": {"mtu": None}}, [1400, 1500, 1400]),
        ({"n3": {"mtu": 1300}, "n": {"mtu": 1200}}, [1200, 1200, 1300]),
    ],
)
def test_entry_of_a_node_overrides_its_group(tmp_path, nodes, mtus):
    _, changed = plans(tmp_path, network({**GROUP, "mtu": 1400}), nodes)
    assert [changed.host(name).mtu for name in ("n1", "n2", "n3")] == mtus


def test_node_can_have_another_switch_and_address(tmp_path):
    _, changed = plans(tmp_path, network(GROUP), {"n2": {"on": "sw1", "address": "10.77.0.99"}})
    assert (changed.host("n2").switch, str(changed.host("n2").address)) == ("sw1", "10.77.0.99")


def test_change_of_a_node_outside_the_group_is_an_error(tmp_path):
    with pytest.raises(ScenarioError):
        plans(tmp_path, network(GROUP), {"n4": {"mtu": 1300}})
