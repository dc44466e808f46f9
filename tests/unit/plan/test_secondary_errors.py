"""An error in the network is reported with its remedy, and causes neither a crash nor further errors."""

from pathlib import Path

import pytest

from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all

HEAD = "scenario: A mistake\nduration: 20s\n"
STREAM = "traffic: {feed: {group: 239.1.1.1}}\nexpect: [{deliver: feed, result: all}]\n"


def errors(text):
    with pytest.raises(ScenarioError) as caught:
        build_all(Path("a.scenario.yaml"), text=HEAD + text)
    return [problem.message for problem in caught.value.problems]


def test_switch_with_vlans_cannot_also_be_a_bridge():
    (message,) = errors(f"""{STREAM}
network:
  switches: {{vmbr0: {{vlans: [1, 20], vlan_snooping: off}}}}
  bridges: {{vmbr0: {{querier: on}}}}
  nodes: {{n: {{count: 2, on: vmbr0, vlan: 20}}}}
""")
    assert "vmbr0 is already used" in message


@pytest.mark.parametrize("vlan", ["99", "5000"])
def test_wrong_vlan_causes_no_errors_about_the_interfaces_of_its_node(vlan):
    messages = errors(f"""
network:
  switches: {{sw1: {{profile: class-d, vlans: [10, 20]}}, sw2: {{profile: unmanaged}}}}
  nodes:
    n1: {{bond: {{mode: active-backup, on: [sw1, sw1]}}, vlan: {vlan}}}
    n2: {{nics: {{eth0: {{on: sw2}}, eth1: {{on: sw1, vlan: {vlan}}}}}}}
traffic: {{pve: {{corosync: [n2], transport: knet, links: [eth0, eth1]}}}}
timeline: [{{at: 5s, link_down: n1.eno1}}]
expect: [{{cluster: pve, at: 19s, ring: whole}}]
""")
    assert [vlan in message for message in messages] == [True, True]


def test_misplaced_host_of_a_bridge_names_the_forward_firewall():
    (message,) = errors(STREAM + "network: {bridges: {br0: {host: n1}}, nodes: {n: {count: 2, on: br0}}}")
    assert '"forward_firewall"' in message


def test_node_that_only_the_node_list_has_gets_a_remedy_that_works():
    nodes = "".join(
        f"node {{\\nring0_addr: 10.77.0.{number}\\nnodeid: {number}\\n}}\\n" for number in (1, 2, 3)
    )
    config = f"totem {{\\nversion: 2\\ncluster_name: a\\n}}\\nnodelist {{\\n{nodes}}}\\n"
    text = f"""
network: {{switches: {{sw: {{profile: unmanaged}}}}, nodes: {{n: {{count: COUNT, on: sw}}}}}}
traffic: {{ha: {{corosync: n, config: "{config}"}}}}
expect: [{{cluster: ha, at: 19s, quorate: all}}]
"""
    (message,) = errors(text.replace("COUNT", "2"))
    assert '"stop_corosync" step at 0s' in message
    corrected = HEAD + text.replace("COUNT", "3") + "timeline: [{at: 0s, stop_corosync: n3}]"
    (plan,) = build_all(Path("a.scenario.yaml"), text=corrected)
    assert plan.tools[0].expected_votes == 3
