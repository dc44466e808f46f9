"""The lines for what a fix changes: each move that administrators have, on switches, hosts and clusters."""

import textwrap

import pytest

from _mcast.plan.build import build
from _mcast.scenario.loader import load
from _mcast_site.emit.hosts import commands_between
from _mcast_site.search.fix.candidates import candidate_changes
from _mcast_site.search.fix.search import apply_changes

NETWORK = """\
    scenario: much that can be changed
    source: made up
    speed: 100
    duration: 300s
    network:
      switches:
        sw1: {profile: cisco-nxos, mtu: 9216, vlans: {44: {}, 45: {}}}
        sw2: {profile: cisco-catalyst, vlans: {44: {storm_control: 100/s}, 45: {}}}
      nodes:
        n:
          count: 2
          on: [sw1, sw2]
          vlan: 44
          mtu: 9000
          igmp_version: 2
          firewall: {iptables: [-P INPUT DROP, '-A INPUT -p tcp -m comment --comment "their own" -j ACCEPT']}
        m: {nics: {eth0: {on: sw1, vlan: 44}, eth1: {on: sw1, vlan: 45}}, rp_filter: 1}
      links: [{between: [sw1, sw2], vlans: [45]}]
    traffic:
      ring: {corosync: [n1, n2], netmtu: 8000}
    expect: [{cluster: ring, at: 60s, ring: whole, quorate: all}]
    """


@pytest.fixture(scope="module")
def lines(tmp_path_factory):
    """Of each move by its words: the lines and the undo for each device."""
    path = tmp_path_factory.mktemp("changes") / "x.scenario.yaml"
    path.write_text(textwrap.dedent(NETWORK), encoding="utf-8")
    (variant,) = load(path).variants
    found = {}
    for move in candidate_changes(variant, build(variant)):
        parts = commands_between(variant.scenario, apply_changes(variant, (move,)).scenario)
        found[move.text] = {
            part.device: [(step.lines, step.undo) for step in part.steps.steps] for part in parts
        }
    return found


def test_every_candidate_change_has_commands(lines):
    assert [text for text, devices in lines.items() if not any(devices.values())] == []


def test_a_trunk_is_changed_at_both_ends(lines):
    of_trunk = lines["allow all VLANs on the link sw1 - sw2"]
    for device, port in (("sw1", "PORT-SW2"), ("sw2", "PORT-SW1")):
        ((typed, undo),) = of_trunk[device]
        assert typed == (f"interface {port}", " switchport trunk allowed vlan add 44")
        assert undo == (f"interface {port}", " switchport trunk allowed vlan remove 44")


def test_global_mtu_change_applies_to_switches_and_hosts(lines):
    of_mtu = lines["set the MTU to 9216 on every port and node"]
    assert set(of_mtu) == {"sw2", "n1 to n2", "m"}
    assert of_mtu["sw2"] == [(("system mtu jumbo 9216",), ("no system mtu jumbo",))]
    assert of_mtu["n1 to n2"] == [
        (("ip link set dev INTERFACE mtu 9216",), ("ip link set dev INTERFACE mtu 9000",))
    ]


def test_only_added_firewall_rules_are_emitted(lines):
    steps = lines["allow IGMP and the cluster's multicast in the firewall of n"]["n1 to n2"]
    assert steps == [
        ((f"iptables -I INPUT {match} -j ACCEPT",), (f"iptables -D INPUT {match} -j ACCEPT",))
        for match in ("-m addrtype --dst-type MULTICAST -p udp --dport 5405", "-p igmp")
    ]


def test_cluster_change_emits_corosync_conf_fragment(lines):
    ((typed, _),) = lines["set netmtu to 1500 for ring"]["the cluster ring"]
    assert typed == ("totem {", "  netmtu: 1500", "}")
    ((typed, undo),) = lines["switch ring to unicast (transport udpu)"]["the cluster ring"]
    assert typed == ("totem {", "  transport: udpu", "}")
    assert undo == ("totem {", "  transport: udp", "}")


def test_existing_switch_address_is_not_set_again(tmp_path):
    path = tmp_path / "x.scenario.yaml"
    text = textwrap.dedent(NETWORK)
    old = "sw1: {profile: cisco-nxos, mtu: 9216, vlans: {44: {}, 45: {}}}"
    new = "sw1: {profile: juniper-ex, vlans: {44: {address: 10.77.0.99}, 45: {}}}"
    assert old in text
    path.write_text(text.replace(old, new), encoding="utf-8")
    (variant,) = load(path).variants
    (move,) = (
        candidate
        for candidate in candidate_changes(variant, build(variant))
        if candidate.text == "enable a querier on sw1 in VLAN 44"
    )
    (part,) = commands_between(variant.scenario, apply_changes(variant, (move,)).scenario)
    assert [step.lines for step in part.steps.steps] == [("set protocols igmp interface vlan.44",)]
