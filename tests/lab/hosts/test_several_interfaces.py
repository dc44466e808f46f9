"""Nodes with two interfaces in one network: the kernel and the model filter multicast in the same way."""

import pytest

from _mcast.analysis.verdicts.model import Status
from multicast_harness import run_scenario
from tests.lab.model_comparison import run_both

SCENARIO = """\
scenario: two interfaces in one network, which go down and come back
source: made up
speed: 50
network:
  switches: {sw1: {profile: class-c, querier: on}, sw2: {profile: class-c, querier: on}}
  links: [[sw1, sw2]]
  nodes:
    n:
      count: 2
      rp_filter: 1
      firewall: {iptables: [-A INPUT -i eth0 -d 239.192.3.21 -j DROP]}
      nics: {eth0: {on: sw1}, eth1: {on: sw2}}
    m: {on: sw2}
traffic:
  totem: {group: 239.192.3.20, senders: m, receivers: [n1.eth1, n2]}
  other: {group: 239.192.3.21, senders: m, receivers: n2}
  own: {mesh: [n1.eth1, m, n2.eth1], group: 239.1.1.1}
timeline:
  - {at: 20s, link_down: n1.eth1}
  - {at: 25s, link_up: n1.eth1}
  - {at: 30s, restart_node: n1}
expect:
  - {deliver: totem, to: n1.eth1, result: none}
  - {deliver: totem, to: n2, result: all}
  - {deliver: other, result: none}
  - {deliver: own, by: unicast, to: m, until: 29s, result: all}
"""


@pytest.mark.lab
def test_node_with_two_interfaces_matches_model(tmp_path):
    run_both(tmp_path, SCENARIO)


@pytest.mark.lab
def test_unicast_passes_the_reverse_path_filter_because_the_other_interface_answers_arp(tmp_path):
    path = tmp_path / "flux.scenario.yaml"
    path.write_text(SCENARIO + "  - {deliver: own, by: unicast, until: 29s, result: all}\n", encoding="utf-8")

    assert run_scenario(path, backend="netns", folder=tmp_path).status is Status.PASSED
