"""Kronosnet and quorum settings reach the plan from scenario keys and from an embedded corosync.conf."""

import pytest

from _mcast.config.cluster import LinkMode
from _mcast.engine.runner import plan_file
from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all
from tests.unit.plan.embedded_config import embedded

HEAD = """\
scenario: Two links and an arbiter
source: a test
network:
  switches: {sw: {count: 2, profile: class-d}}
  nodes:
    n1: {nics: {eth0: {on: sw1, address: 10.77.0.1}, eth1: {on: sw2, address: 10.77.0.101}}}
    n2: {nics: {eth0: {on: sw1, address: 10.77.0.2}, eth1: {on: sw2, address: 10.77.0.102}}}
    arbiter: {on: sw1, address: 10.77.0.9}
expect: [{cluster: ring, at: 10s, ring: whole}]
traffic:
  ring:
    corosync: [n1, n2]
"""
CONFIG = """\
totem {
  version: 2
  cluster_name: c
  secauth: on
  key: a-secret-zebra
  link_mode: active
  token: 5000
  interface {
    linknumber: 1
    knet_link_priority: 20
    mcastport: 5415
  }
}
nodelist {
  node {
    name: second
    nodeid: 7
    quorum_votes: 2
    ring0_addr: 10.77.0.102
    ring1_addr: 10.77.0.2
  }
  node {
    name: first
    nodeid: 9
    ring0_addr: 10.77.0.101
    ring1_addr: 10.77.0.1
  }
}
quorum {
  provider: corosync_votequorum
  device {
    model: net
    votes: 1
    net {
      host: 10.77.0.9
      tie_breaker: highest
    }
  }
}
"""


@pytest.fixture
def plan_of(tmp_path):
    def build(text):
        path = tmp_path / "cluster.scenario.yaml"
        path.write_text(HEAD + text, encoding="utf-8")
        return build_all(path)[0]

    return build


def test_nodes_and_links_are_matched_by_address(plan_of):
    plan = plan_of(embedded(CONFIG))
    (tool,) = plan.tools
    assert (tool.node_ids, tool.votes) == ((9, 7), (1, 2))
    assert [(tool.endpoints(link), tool.port_of(link), link.priority) for link in tool.knet.links] == [
        (("n1.eth1", "n2.eth1"), 5405, 1),
        (("n1", "n2"), 5415, 20),
    ]
    assert (tool.qnetd_host, tool.quorum.device.tie_breaker) == ("arbiter", "highest")
    assert plan.assumptions == ()


def test_scenario_keys_override_the_file_also_for_the_installed_corosync(plan_of):
    keys = "    link_mode: rr\n    links: {1: {priority: 3}}\n    quorum_device: off\n"
    (tool,) = plan_of(keys + embedded(CONFIG)).tools
    assert tool.knet.link_mode is LinkMode.ROUND_ROBIN
    assert (tool.knet.links[1].priority, tool.knet.links[1].port, tool.quorum.device) == (3, 5415, None)
    assert {key for key, _ in tool.verbatim} == {
        "totem.version",
        "totem.cluster_name",
        "totem.secauth",
        "totem.token",
        "quorum.provider",
        "totem.interface.1.linknumber",
        "totem.interface.1.mcastport",
    }


def test_cluster_can_be_configured_without_corosync_conf(plan_of):
    keys = "    transport: knet\n    links: [eth0, eth1]\n    quorum_device: {on: arbiter, tie_breaker: n2}\n"
    (tool,) = plan_of(keys).tools
    assert tool.endpoints(tool.knet.links[1]) == ("n1.eth1", "n2.eth1")
    assert (tool.quorum.device.votes, tool.quorum.device.tie_breaker) == (1, 2)


def test_a_different_key_is_planned_without_storing_it(plan_of, tmp_path):
    own = embedded(CONFIG.replace("a-secret", "another"), 8)
    plan = plan_of(f"{embedded(CONFIG)}    except:\n      n2:\n{own}")
    assert plan.tools[0].on("n2").knet.key_number != plan.tools[0].on("n1").knet.key_number
    stored = tmp_path / "plan.json"
    stored.write_text(plan_file.dump(plan), encoding="utf-8")
    assert "zebra" not in stored.read_text(encoding="utf-8")
    assert plan_file.load(stored).tools == plan.tools


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ("links: [eth0, eth1]", "udp supports only one link"),
        ("transport: knet\nlinks: [eth0, eht1]", "n1 has no interface eht1"),
        ("transport: knet\nlinks: {1: {priority: 2}}", "link 1 has no interface"),
        ("transport: knet\nhash: none", "a cipher also requires a hash"),
        ("quorum_device: arbitr", 'did you mean "arbiter"'),
        ("quorum_device: {algorithm: lms}", "no node runs qnetd"),
        ("quorum_device: arbiter\ntwo_node: on", "two_node cannot be combined with a quorum device"),
        ("auto_tie_breaker: [arbiter]", "unknown node"),
    ],
)
def test_invalid_keys_are_rejected(plan_of, keys, message):
    with pytest.raises(ScenarioError, match=message):
        plan_of("".join(f"    {line}\n" for line in keys.splitlines()))
