"""Every switch that can forward the evaluated traffic is found, so that its assumptions are considered."""

import pytest

from _mcast.analysis.verdicts.paths import egress_ports, reachable_switches
from support.scenarios.predicted import plan_of

SCENARIO = """\
scenario: Four switches with one node each
source: this test
network:
  switches: {sw: {count: 4, profile: class-d}}
  nodes: {n: {count: 4, on: [sw1, sw2, sw3, sw4]}}
  %s
traffic: {data: {group: 239.1.1.1}}
expect: [{deliver: data, until: 5s, result: all}]
"""
CHAIN = "links: chain"
RING = "links: [[sw1, sw2], [sw2, sw3], [sw3, sw4], [sw4, sw1]]\n  spanning_tree: {root: sw1}"
ROUTED = (
    "links: [[sw1, sw2], [sw3, sw4]]\n  routers: {r1: {nics: {eth0: {on: sw2}, eth1: {on: sw3}}, routes: on}}"
)


@pytest.mark.parametrize(
    ("network", "senders", "receivers", "port_counts"),
    [
        (CHAIN, {"n1"}, {"n3"}, [1, 1, 1, 0]),
        (CHAIN, {"n2"}, {"n1", "n4"}, [1, 2, 1, 1]),
        (CHAIN, {"n1", "n3"}, {"n1", "n3"}, [2, 2, 2, 0]),
        (RING, {"n1"}, {"n2"}, [2, 3, 2, 2]),
        (ROUTED, {"n1"}, {"n4"}, [2, 3, 3, 2]),
    ],
    ids=["one-way", "branch", "both-ways", "ring", "routed"],
)
def test_ports_towards_the_receivers_are_found(tmp_path, network, senders, receivers, port_counts):
    plan = plan_of(tmp_path, SCENARIO % network)
    switches = [switch.name for switch in plan.switches]
    ports = egress_ports(plan, senders, receivers)
    assert [len(ports.get(name, ())) for name in switches] == port_counts
    assert reachable_switches(plan, {"sw1"}) == set(switches)
