"""``check-change`` distinguishes a LAG or an MLAG that loses redundancy from one that loses connectivity."""

from pathlib import Path

import pytest

from _mcast_site.api.changes import check_change
from _mcast_site.changes.change_check.gate import ChangeCheck

NXOS = """\
version 9.3(10)
hostname {name}
feature lacp
feature vpc
vlan 1,31,32
vpc domain 5
interface port-channel1
  switchport mode trunk
  vpc peer-link
interface Ethernet1/49
  channel-group 1 mode active
interface Ethernet1/5
  description nas-{name}
  switchport access vlan 31
interface port-channel11
  description hv1
  switchport access vlan 31
  vpc 11
interface Ethernet1/1
  channel-group 11 mode active
"""
EOS = """\
! device: {name} (DCS-7050SX3-48YC8, EOS-4.28.3M)
hostname {name}
vlan 31
interface Port-Channel1
   switchport mode trunk
interface Ethernet49
   channel-group 1 mode active
mlag configuration
   domain-id rack1
   peer-link Port-Channel1
interface Port-Channel11
   description hv1
   switchport access vlan 31
   mlag 11
interface Ethernet1
   channel-group 11 mode active
"""
AOS_CX = """\
!Version ArubaOS-CX GL.10.10.1000
hostname {name}
vlan 1,31
interface lag 1
    no shutdown
    no routing
    vlan trunk native 1
    vlan trunk allowed all
    lacp mode active
interface lag 11 multi-chassis
    no shutdown
    description hv1
    no routing
    vlan access 31
    lacp mode active
interface 1/1/49
    no shutdown
    lag 1
vsx
    inter-switch-link lag 1
interface 1/1/1
    no shutdown
    lag 11
"""
OS10 = """\
! Version 10.5.4.0
hostname {name}
interface vlan31
 no shutdown
vlt-domain 1
 discovery-interface ethernet1/1/49
interface port-channel11
 description hv1
 no shutdown
 switchport access vlan 31
 vlt-port-channel 11
interface ethernet1/1/1
 no shutdown
 channel-group 11 mode active
"""
JUNOS = """\
set system host-name {name}
set vlans v31 vlan-id 31
set switch-options service-id 1
set interfaces ae1 description {peer}
set interfaces ae1 aggregated-ether-options lacp active
set interfaces ae1 unit 0 family ethernet-switching interface-mode trunk
set interfaces ae1 unit 0 family ethernet-switching vlan members v31
set interfaces xe-0/0/47 ether-options 802.3ad ae1
set interfaces ae11 description hv1
set interfaces ae11 aggregated-ether-options lacp active
set interfaces ae11 aggregated-ether-options mc-ae mc-ae-id 11
set interfaces ae11 unit 0 family ethernet-switching vlan members v31
set interfaces xe-0/0/1 ether-options 802.3ad ae11
"""
RACK = """\
version 15.2
hostname rack
interface Port-channel1
 description hv1
 switchport access vlan 31
interface GigabitEthernet1/0/1
 description hv1 eno1
 channel-group 1 mode active
interface GigabitEthernet1/0/2
 description hv1 eno2
 channel-group 1 mode active
"""
BOND = """\
auto bond0
iface bond0 inet static
	address 10.31.0.1/24
	bond-slaves eno1 eno2
	bond-mode 802.3ad
"""
HOST = "hv1/etc/network/interfaces"
SHUT = "  shutdown\n"
MTU = "interface port-channel11\n  mtu 9216\n"


@pytest.fixture(autouse=True)
def skip_simulation(monkeypatch):
    monkeypatch.setattr(ChangeCheck, "networks", ())


def pair(template, elm="", oak=""):
    """Return the files of an MLAG pair, each with additional lines."""
    return {
        "elm.cfg": template.format(name="elm", peer="oak") + elm,
        "oak.cfg": template.format(name="oak", peer="elm") + oak,
    }


def outcome(report):
    """Return the status, or "redundancy" if the only findings are losses of redundancy."""
    if report.status == "unverified" and all(item.is_lost_redundancy for item in report.unverified):
        return "redundancy"
    return report.status


@pytest.mark.parametrize(
    ("template", "shutdown"),
    [
        (NXOS, SHUT),
        (NXOS, "interface port-channel11\n" + SHUT),
        (EOS, "   shutdown\n"),
        (AOS_CX, "    shutdown\n"),
        (OS10, " shutdown\n"),
        (JUNOS, "set interfaces xe-0/0/1 disable\n"),
    ],
    ids=["nxos", "nxos-lag", "eos", "aos-cx", "os10", "junos"],
)
def test_one_drained_leg_loses_only_redundancy(check_hosts, template, shutdown):
    assert outcome(check_hosts(pair(template), pair(template, shutdown))) == "redundancy"
    assert outcome(check_hosts(pair(template), pair(template, shutdown, shutdown))) == "failed"


@pytest.mark.parametrize(
    ("oak", "expected"),
    [
        (SHUT, "failed"),
        ("interface port-channel11\n  switchport access vlan 32\n", "failed"),
        ("interface port-channel11\n  vpc 12\n", "failed"),
        ("interface port-channel11\n  lacp min-links 2\n", "failed"),
        ("interface port-channel1\n  switchport trunk allowed vlan 32\n", "failed"),
        ("interface port-channel1\n" + SHUT, "failed"),
        ("interface port-channel11\n  switchport protected\n", "unverified"),
    ],
)
def test_drained_leg_needs_an_equivalent_leg_on_the_peer(check_hosts, oak, expected):
    assert outcome(check_hosts(pair(NXOS, "", oak), pair(NXOS, SHUT, oak))) == expected


def test_members_may_leave_only_one_leg(check_hosts):
    leaves = "  no channel-group\n"
    assert outcome(check_hosts(pair(NXOS), pair(NXOS, leaves))) == "redundancy"
    assert outcome(check_hosts(pair(NXOS), pair(NXOS, leaves, leaves))) == "unverified"


def test_drained_leg_fails_if_the_peer_link_goes_down_too(check_hosts):
    new = pair(EOS, "   shutdown\ninterface Port-Channel1\n   shutdown\n")
    assert outcome(check_hosts(pair(EOS), new)) == "failed"


def test_drained_leg_fails_if_the_peer_is_not_in_the_input(check_hosts):
    old = pair(NXOS)["elm.cfg"]
    assert outcome(check_hosts({"elm.cfg": old}, {"elm.cfg": old + SHUT})) == "failed"


def test_drained_leg_may_be_the_only_link_of_the_host(check_hosts):
    host = {HOST: BOND.replace(" eno2", "")}
    assert outcome(check_hosts(pair(NXOS) | host, pair(NXOS, SHUT) | host)) == "unverified"


def test_ticket_drains_a_leg(check_hosts):
    check_hosts(pair(NXOS), pair(NXOS))
    Path("ticket.txt").write_text("! elm\ninterface Ethernet1/1\n  shutdown\n", encoding="utf-8")
    report = check_change("old", commands="ticket.txt", steps=True)
    assert outcome(report) == "redundancy"
    assert [(item.file, item.line) for item in report.unverified] == [("ticket.txt", 3)]


def shut(number):
    return f"interface GigabitEthernet1/0/{number}\n shutdown\n"


def leave(number):
    return f"interface GigabitEthernet1/0/{number}\n no channel-group\n"


@pytest.mark.parametrize(
    ("old", "added", "expected"),
    [
        (RACK, shut(1), "redundancy"),
        (RACK, leave(1), "redundancy"),
        (RACK.replace("active", "on"), shut(1), "redundancy"),
        (RACK.replace("active", "on"), leave(1), "unverified"),
        (RACK, "interface GigabitEthernet1/0/1\n channel-group 2 mode active\n", "unverified"),
        (RACK + "interface Port-channel1\n port-channel min-links 2\n", shut(1), "unverified"),
        (RACK + shut(2), shut(1) + "interface GigabitEthernet1/0/2\n no shutdown\n", "unverified"),
        (RACK, shut(1) + shut(2), "failed"),
        # The same line also shuts down a port whose peers are unknown.
        (
            RACK + "interface GigabitEthernet1/0/3\n switchport access vlan 40\n",
            "interface range GigabitEthernet1/0/2-3\n shutdown\n",
            "unverified",
        ),
    ],
    ids=["down", "leaves", "static", "leaves-static", "moves", "min-links", "swapped", "all", "range"],
)
def test_lag_member_loses_only_redundancy_if_the_lag_keeps_working(check_hosts, old, added, expected):
    assert outcome(check_hosts({"rack.cfg": old}, {"rack.cfg": old + added})) == expected


def test_both_ends_of_a_lag_may_give_up_different_links(check_hosts):
    template = RACK.replace("rack", "{name}").replace("hv1", "{peer}")
    assert outcome(check_hosts(pair(template), pair(template, shut(1)))) == "redundancy"
    assert outcome(check_hosts(pair(template), pair(template, shut(1), shut(2)))) == "unverified"


@pytest.mark.parametrize(
    ("bond", "expected"),
    [
        (BOND, "redundancy"),
        (BOND.replace("802.3ad", "active-backup"), "redundancy"),
        (BOND.replace("802.3ad", "balance-xor"), "unverified"),
        (BOND + "\tbond-min-links 2\n", "unverified"),
    ],
    ids=["lacp", "active-backup", "static", "min-links"],
)
def test_removed_bond_member_loses_only_redundancy_if_the_bond_keeps_working(check_hosts, bond, expected):
    assert outcome(check_hosts(bond, bond.replace(" eno2", ""))) == expected


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [("", shut(2), "redundancy"), ("", shut(1), "unverified"), (shut(1), shut(1), "unverified")],
    ids=["same-link", "other-link", "already-down"],
)
def test_removed_bond_member_needs_the_switch_port_of_another_member(check_hosts, before, after, expected):
    old = {"rack.cfg": RACK + before, HOST: BOND}
    new = {"rack.cfg": RACK + after, HOST: BOND.replace(" eno2", "")}
    assert outcome(check_hosts(old, new)) == expected


@pytest.mark.parametrize(
    ("template", "mtu"),
    [
        (NXOS, MTU),
        (AOS_CX, "    mtu 9198\n"),
        (JUNOS, "set interfaces ae11 mtu 9216\n"),
    ],
    ids=["nxos", "aos-cx-member", "junos"],
)
def test_larger_mtu_of_an_mlag_passes_only_on_both_peers(check_hosts, template, mtu):
    both = check_hosts(pair(template), pair(template, mtu, mtu))
    assert (both.status, len(both.notes)) == ("passed", 1)
    one = check_hosts(pair(template), pair(template, mtu))
    assert [loss.device for loss in one.losses] == ["elm"]
    assert [line.text for line in one.responsible] == [mtu.splitlines()[-1].strip()]


def test_mtu_that_catches_up_with_the_peer_passes_without_a_note(check_hosts):
    report = check_hosts(pair(NXOS, MTU), pair(NXOS, MTU, MTU))
    assert (report.status, report.notes) == ("passed", [])


def test_leg_that_comes_up_with_another_mtu_fails(check_hosts):
    assert check_hosts(pair(NXOS, SHUT + MTU), pair(NXOS, MTU)).status == "failed"
    assert check_hosts(pair(NXOS, SHUT), pair(NXOS)).status == "passed"


def test_mtu_of_an_mlag_is_unverified_without_the_peer(check_hosts):
    old = pair(NXOS)["elm.cfg"]
    assert outcome(check_hosts({"elm.cfg": old}, {"elm.cfg": old + MTU})) == "unverified"
