"""The need ``mlag``: the two switches of a node's bond must act as one (docs/reference/change-rules.md)."""

import pytest

from _mcast_site.changes.needs.end_state.mlag_pairs import mlag_outcomes, tagging_outcomes
from _mcast_site.changes.needs.end_state.results import end_state_needs
from support.sites.editing import sub, write
from support.tables import row
from tests.unit.changes.needs.end_state.site_edits import N3, stanza
from tests.unit.changes.needs.three_nodes import BROKEN, HEALTHY, combined, remove

NEXUS = """\
version 9.3(10)
hostname {name}
feature lacp
feature vpc
vlan 1,10,20,30
vpc domain 5
interface port-channel1
  switchport mode trunk
  switchport trunk allowed vlan 10,20,30
  vpc peer-link
interface Ethernet1/49
  channel-group 1 mode active
interface Ethernet1/50
  channel-group 1 mode active
interface Ethernet1/1
  description {node} eno1
  switchport access vlan 10
interface Ethernet1/2
  description {node} eno2
  switchport access vlan 20
interface port-channel13
  description n3
  switchport mode trunk
  switchport trunk allowed vlan 10,30
  vpc 13
interface Ethernet1/3
  channel-group 13 mode active
"""
PAIR = combined(
    remove("sw.cfg"),
    write("a.cfg", NEXUS.format(name="a", node="n1")),
    write("b.cfg", NEXUS.format(name="b", node="n2")),
    write(N3, ""),
    stanza(N3, "bond0", "inet manual", "bond-slaves eno1 eno2", "bond-mode 802.3ad", "bond-miimon 100"),
    stanza(N3, "bond0.10", "inet static", "address 10.0.10.13/24"),
    stanza(N3, "bond0.30", "inet static", "address 10.0.30.13/24"),
)
"""Only n3 has a bond to both switches. It uses the VLANs 10 and 30."""
USED = {("a", 10), ("a", 30), ("b", 10), ("b", 30)}


def shut_down(interface: str):
    return sub("b.cfg", f"^interface {interface}\n", "\\g<0>  shutdown\n")


def peer_link_allows(vlans: str):
    return sub("b.cfg", "allowed vlan 10,20,30", f"allowed vlan {vlans}")


def native_vlan(file: str, vlan: int):
    return sub(file, "  vpc 13\n", f"  switchport trunk native vlan {vlan}\n\\g<0>")


@pytest.mark.parametrize(
    ("new", "broken"),
    [
        row("unchanged", [], set()),
        row("the domains differ", [sub("b.cfg", "domain 5", "domain 6")], USED),
        row("the peer link is shut down", [shut_down("port-channel1")], {("b", 10), ("b", 30)}),
        row("both of its members are shut down", [shut_down("Ethernet1/(49|50)")], {("b", 10), ("b", 30)}),
        row("one member remains", [shut_down("Ethernet1/49")], set()),
        row("the peer link loses a VLAN of the bond", [peer_link_allows("10,20")], {("b", 30)}),
        row(
            "the bond has an address in a VLAN that its ports drop",
            [stanza(N3, "bond0.20", "inet static", "address 10.0.20.13/24")],
            set(),
        ),
    ],
)
def test_pair_needs_one_domain_and_a_peer_link_for_each_vlan_of_a_bond(shared_cluster, new, broken):
    _, after = shared_cluster.change([PAIR], new)
    found = {(switch, vlan): outcome.health for switch, vlan, outcome in mlag_outcomes(after)}
    assert found == {key: BROKEN if key in broken else HEALTHY for key in USED}


@pytest.mark.parametrize(
    ("native", "broken"),
    [row("one leg stops tagging a VLAN", 30, {30}), row("the native VLAN of one leg is unused", 20, set())],
)
def test_both_legs_must_tag_each_vlan_of_a_bond_alike(shared_cluster, native, broken):
    before, after = shared_cluster.change([PAIR], [native_vlan("b.cfg", native)])
    found = {vlan: outcome.health for _, vlan, outcome in tagging_outcomes(after)}
    assert found == {vlan: BROKEN if vlan in broken else HEALTHY for vlan in (10, 30)}
    assert end_state_needs(before, after)[1]["mlag"].health is (BROKEN if broken else HEALTHY)


def test_old_tagging_fault_does_not_hide_a_new_fault_of_the_peer_link(shared_cluster):
    change = shared_cluster.change([PAIR, native_vlan("b.cfg", 30)], [peer_link_allows("10,20")])
    before, after = end_state_needs(*change)
    assert after["mlag"].is_worse_than(before["mlag"])


def test_fault_of_the_second_switch_is_an_outage_of_the_need(shared_cluster):
    before, after = end_state_needs(*shared_cluster.change([PAIR], [peer_link_allows("10,20")]))
    assert before["mlag"].health is HEALTHY
    assert after["mlag"].is_outage


def test_pair_without_a_configured_peer_link_is_not_blamed(shared_cluster):
    assessment, _ = shared_cluster.change([PAIR, sub("b.cfg", "  vpc peer-link\n", "")], [])
    assert {outcome.health for _, _, outcome in mlag_outcomes(assessment)} == {HEALTHY}
