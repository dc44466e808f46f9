"""The commands for a host's network and the rehearsed interruption follow the same decision."""

import pytest

from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.rollouts.procedures.instructions.steps import step_instructions
from _mcast_site.rollouts.procedures.ordering.safety import predict_lost_group
from _mcast_site.rollouts.procedures.ordering.steps import StepAction
from _mcast_site.rollouts.procedures.ordering.transients import list_phases, restarted_vlans
from _mcast_site.rollouts.rehearsal.coverage import blocking_bridges
from _mcast_site.rollouts.rehearsal.host_links import host_table
from _mcast_site.rollouts.rehearsal.links import reconcile
from tests.unit.rollouts.rehearsal.host_steps import COROSYNC, host_transition, lines_of

INTERFACES = "n1/etc/network/interfaces"
KEYFILE = "n1/etc/NetworkManager/system-connections/eno1.nmconnection"
NETPLAN_FILE = "n1/etc/netplan/01-site.yaml"
CARD = "auto eno1\niface eno1 inet static\n  address 10.0.0.1/24\n"
BRIDGE = CARD.replace("eno1", "br0") + "  bridge_ports eno1\n"
VLAN = CARD.replace("eno1", "eno1.20") + "  gateway 10.0.0.254\n"
HOOK = "  post-up /usr/local/bin/tune\n"
PROFILE = (
    "[connection]\nid=eno1\ntype=ethernet\ninterface-name=eno1\n[ipv4]\nmethod=manual\naddress1=10.0.0.1/24\n"
)
NETPLAN = "network:\n  version: 2\n  ethernets:\n    eno1:\n      addresses: [10.0.0.1/24]\n"
NETPLAN_BOND = (
    "network:\n  version: 2\n  ethernets:\n    eno1: {}\n    eno2: {}\n  bonds:\n    bond0:\n"
    "      interfaces: [eno1, eno2]\n      parameters: {mode: active-backup}\n"
    "      addresses: [10.0.0.1/24]\n"
)
NAME_SERVER = "      nameservers: {addresses: [10.0.0.53]}\n"
IFCFG = "DEVICE=eno1\nONBOOT=yes\nBOOTPROTO=none\nIPADDR=10.0.0.1\nPREFIX=24\n"
OVS = CARD.replace("eno1", "br0") + "  ovs_type OVSBridge\n  ovs_ports eno1\n"


def appended(folder, name, old, addition, others=None):
    files = others or {}
    return host_transition(folder, files | {name: old}, files | {name: old + addition}, StepAction.NETWORK)


def restarting_cards(transition):
    return {card.name for phase in list_phases(transition) for card in phase.state.outage.cards}


@pytest.mark.parametrize(
    ("name", "old", "addition", "command", "cards"),
    [
        (KEYFILE, PROFILE, "[ethtool]\nfeature-tso=false\n", "nmcli connection up", {"eno1"}),
        (KEYFILE, PROFILE, "dns=10.0.0.53;\n", "nmcli connection up", set()),
        (INTERFACES, CARD, HOOK, "ifdown", {"eno1"}),
        (INTERFACES, BRIDGE, HOOK, "ifdown", {"eno1"}),
        (INTERFACES, BRIDGE, "  gateway 10.0.0.254\n", "ifdown", set()),
    ],
)
def test_card_restarts_only_if_a_printed_command_can_take_it_down(
    tmp_path, name, old, addition, command, cards
):
    transition = appended(tmp_path, name, old, addition)

    lines = lines_of(step_instructions(transition).commands)

    assert restarting_cards(transition) == cards
    assert any(command in line for line in lines) is bool(cards)


@pytest.mark.parametrize(
    ("old", "cards"),
    [
        (NETPLAN, set()),
        (NETPLAN_BOND, {"eno1", "eno2"}),
        (NETPLAN.replace("  version", "  renderer: NetworkManager\n  version"), {"eno1"}),
    ],
)
def test_netplan_restarts_unchanged_bond_members_and_devices_of_network_manager(tmp_path, old, cards):
    assert restarting_cards(appended(tmp_path, NETPLAN_FILE, old, NAME_SERVER)) == cards


def test_restarted_vlan_interrupts_its_link_while_the_card_keeps_its_carrier(tmp_path):
    transition = appended(tmp_path, INTERFACES, VLAN, HOOK)
    down = restarted_vlans(transition.before, transition.after, "n1")
    table = host_table(transition.after.hosts["n1"], ())

    (phase,) = list_phases(transition)

    assert not phase.state.outage.cards
    assert Assessment(phase.state).needs["link0"].health == "broken"
    assert down == {"eno1.20"}
    assert not table.with_links_down(down).links["eno1.20"].is_up
    assert any("route" in str(command) for command in reconcile(table.with_links_down(down), table))


@pytest.mark.parametrize(
    ("old", "transport", "is_lost"), [(BRIDGE, "udp", True), (BRIDGE, "udpu", False), (CARD, "udp", False)]
)
def test_multicast_node_loses_its_group_if_ifdown_deletes_its_interface(tmp_path, old, transport, is_lost):
    config = COROSYNC.replace("totem {\n", f"totem {{\n  transport: {transport}\n")

    transition = appended(tmp_path, INTERFACES, old, HOOK, {"corosync.conf": config})

    assert (predict_lost_group(transition) is not None) is is_lost


@pytest.mark.parametrize(("stp", "findings"), [("on", 1), ("off", 0)])
def test_restarted_port_of_a_host_bridge_with_stp_is_unverified(tmp_path, stp, findings):
    transition = appended(tmp_path, INTERFACES, f"{BRIDGE}  bridge_stp {stp}\n", HOOK)

    assert len(list(blocking_bridges([transition]))) == findings


@pytest.mark.parametrize(
    ("name", "old", "addition", "is_tested"),
    [
        (INTERFACES, CARD, "  mtu 9000\n", True),
        (INTERFACES, OVS, "  mtu 9000\n", False),
        ("n1/etc/sysconfig/network-scripts/ifcfg-eno1", IFCFG, "MTU=9000\n", False),
        ("n1/etc/sysconfig/network/ifcfg-eno1", "STARTMODE=auto\nIPADDR=10.0.0.1/24\n", "MTU=9000\n", False),
    ],
)
def test_activation_is_labelled_unless_its_tool_has_been_run(tmp_path, name, old, addition, is_tested):
    found = step_instructions(appended(tmp_path, name, old, addition))

    assert (found.commands[0].is_tested, found.undo[0].is_tested) == (is_tested, is_tested)
