"""``check-change`` does not pass a change that can prolong a failover or break a fail-back."""

import pytest

from tests.unit.changes.change_check.rack_files import RACK, port

BOND = """\
auto bond0
iface bond0 inet static
 address 10.44.0.1/24
 bond-slaves eno1 eno2
 bond-mode {}
 bond-miimon 100
"""
KEYFILE = "[connection]\nid=bond0\ntype=bond\n[bond]\nmode=active-backup\n"
SWITCH = """\
version 15.2
hostname rack
spanning-tree mode rapid-pvst
vlan 44
interface GigabitEthernet1/0/1
 description n1 eno1
 switchport access vlan 44
 {}
interface GigabitEthernet1/0/2
 description n1 eno2
 switchport access vlan 44
"""


def bond(*options, mode="active-backup"):
    return BOND.format(mode) + "".join(f" bond-{option}\n" for option in options)


@pytest.mark.parametrize(
    ("safer", "riskier"),
    [
        (bond("updelay 35000"), bond()),
        (bond(), bond("downdelay 9000")),
        (bond(), bond("miimon 20000")),
        (bond(), bond("num-grat-arp 0")),
        ({"bond0.nmconnection": KEYFILE + "resend_igmp=3\n"}, {"bond0.nmconnection": KEYFILE}),
        (bond("lacp-rate 1", mode="802.3ad"), bond(mode="802.3ad")),
    ],
    ids=["updelay", "downdelay", "miimon", "num_grat_arp", "resend_igmp", "lacp_rate"],
)
def test_bond_option_passes_only_in_its_safe_direction(check_hosts, safer, riskier):
    report = check_hosts(safer, riskier)
    assert report.status == "unverified"
    assert all(item.needs_input for item in report.unverified)  # A lab without a failure cannot resolve them.
    assert check_hosts(riskier, safer).status == "passed"


def test_brief_bond_delays_and_defaults_pass(check_hosts):
    usual = bond("updelay 200", "downdelay 200", "fail-over-mac none")
    assert check_hosts(bond(), usual).status == check_hosts(usual, bond()).status == "passed"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "options", "status"),
    [
        ("", (), "unverified"),
        ("spanning-tree portfast", (), "passed"),
        ("", ("updelay 35000",), "passed"),
        ("", ("primary-reselect failure",), "passed"),
    ],
)
def test_new_primary_is_unverified_if_its_port_blocks(check_switches, command, options, status):
    old = {"rack.cfg": SWITCH.format(command), "n1.interfaces": bond()}
    assert check_switches(old, old | {"n1.interfaces": bond("primary eno1", *options)}).status == status


@pytest.mark.parametrize(
    ("old", "new", "status"),
    [
        ("", port(1, "carrier-delay 30"), "unverified"),
        ("", port(1, "carrier-delay msec 50"), "passed"),
        ("", port(1, "spanning-tree link-type shared"), "unverified"),
        ("udld enable\n", "", "unverified"),
        ("", "udld enable\n", "passed"),
        ("errdisable recovery cause link-flap\n", "", "unverified"),
    ],
)
def test_switch_setting_is_evaluated_for_failures(check_switches, old, new, status):
    assert check_switches(RACK + old, RACK + new).status == status


def test_slow_lacp_rate_on_a_switch_is_unverified(check_switches):
    slow, fast = (SWITCH.format(f"channel-group 1 mode active{rate}") for rate in ("", "\n lacp rate fast"))
    assert check_switches(fast, slow).status == "unverified"
    assert check_switches(slow, fast).status == "passed"
