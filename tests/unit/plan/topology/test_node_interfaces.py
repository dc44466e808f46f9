"""Nodes with several interfaces: their names, and by which of them they reach whom."""

import textwrap

import pytest

from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all
from _mcast.plan.topology.next_hops import Routes

TWO_LEGS = """\
    scenario: a node with two interfaces
    source: made up
    network:
      switches: {office: {profile: class-c}, cluster: {profile: class-c}}
      nodes:
        n: {count: 2, nics: {ens1: {on: office}, ens2: {on: cluster, mtu: 9000}}}
        clerk: {on: office}
        peer: {on: cluster}
    traffic:
      totem: {group: 239.192.3.20, senders: peer, receivers: [all, n.ens2]}
    expect: [{deliver: totem, to: n.ens2, result: all}]
    """


@pytest.fixture
def planned(tmp_path):
    def build(text=TWO_LEGS, *changes):
        text = textwrap.dedent(text)
        for old, new in changes:
            assert old in text
            text = text.replace(old, new)
        path = tmp_path / "two.scenario.yaml"
        path.write_text(text, encoding="utf-8")
        return build_all(path)[0]

    return build


def routes(plan, name, *others):
    found = Routes(plan.hosts, plan.switches, plan.links)
    return [found.interface(plan.host(name), plan.host(other).address) for other in others]


def test_node_name_refers_to_default_route_interface(planned):
    plan = planned()
    assert [(host.name, host.interface, host.switch) for host in plan.hosts] == [
        ("n1", "ens1", "office"),
        ("n2", "ens1", "office"),
        ("clerk", "eth0", "office"),
        ("peer", "eth0", "cluster"),
        ("n1.ens2", "ens2", "cluster"),
        ("n2.ens2", "ens2", "cluster"),
    ]
    assert plan.host("n1.ens2").mtu == 9000
    moved = planned(TWO_LEGS, ("nics: {ens1", "default_route: ens2, nics: {ens1"), ("n.ens2", "n.ens1"))
    assert (moved.host("n1").switch, moved.host("n1.ens1").switch) == ("cluster", "office")


def test_all_selects_nodes_and_their_additional_interfaces(planned):
    assert planned().streams[0].receivers == ("n1", "n2", "clerk", "peer", "n1.ens2", "n2.ens2")


def test_connected_networks_use_their_interface_and_others_default_route(planned):
    plan = planned()
    assert routes(plan, "n1", "clerk", "peer", "n2.ens2") == ["n1", "n1.ens2", "n1.ens2"]
    assert routes(plan, "clerk", "peer") == ["clerk"]


def test_default_interface_is_preferred_within_one_network(planned):
    plan = planned(TWO_LEGS, ("  nodes:\n", "  links: [[office, cluster]]\n  nodes:\n"))
    assert routes(plan, "n1", "clerk", "peer") == ["n1", "n1"]


@pytest.mark.parametrize(
    ("old", "new", "told"),
    [
        ("n: {count: 2, ", "n: {count: 2, mtu: 9000, ", '"mtu" cannot be set on a device that has "nics"'),
        (
            "n: {count: 2, ",
            "n: {count: 2, default_route: eth0, ",
            "default_route must be one of the node's interfaces: ens1, ens2",
        ),
        ("clerk: {on: office}", "clerk: {on: office, default_route: eth0}", "a node with several interfaces"),
        ("clerk: {on: office}", "clerk: {}", 'missing key "on"'),
        ("to: n.ens2", "to: n.ens3", 'unknown node "n.ens3"; did you mean "n.ens2"?'),
    ],
)
def test_interface_errors_suggest_fix(planned, old, new, told):
    with pytest.raises(ScenarioError, match=told):
        planned(TWO_LEGS, (old, new))
