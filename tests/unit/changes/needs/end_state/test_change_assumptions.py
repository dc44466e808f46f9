"""The assumptions about packet sizes, filters, network tools and spanning trees that a change needs."""

import pytest

from _mcast_site.changes.needs.end_state.limits import limit_assumptions, root_timers_assumption
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.end_state.site_edits import N3, N3_JOINS, device, stanza
from tests.unit.changes.needs.three_nodes import (
    JUMBO_SWITCH,
    N3_ON_SECOND_SWITCH,
    NO_GATEWAY_INTERFACE,
    NODES,
    WITHOUT_N3,
    access,
    acl,
    add_to_card,
    add_to_port,
    bond,
    combined,
    port,
    remove,
    set_port,
    totem,
    transport,
    trunk,
)


def assumptions(cluster, old, new, *codes: str):
    """Return the assumptions of a change that have one of some codes."""
    found = limit_assumptions(*cluster.change(old, new), "corosync.conf")
    return [assumption for assumption in found if assumption.code in codes]


TWO_POSSIBLE_PORTS = combined(JUMBO_SWITCH, NO_GATEWAY_INTERFACE, device(40, "a"), device(41, "b"))
NARROW_40 = add_to_port(40, "mtu 1600")
JUMBO_N3 = add_to_card("n3", "eno1", "mtu 9000")


@pytest.mark.parametrize(
    ("old", "new", "codes"),
    [
        row("the paths were already too narrow", [JUMBO_N3, NARROW_40, add_to_port(41, "mtu 1600")], [], []),
        row("one possible path becomes too narrow", [JUMBO_N3], [NARROW_40], ["gateway-mtu"]),
        row(
            "the last wide path becomes too narrow",
            [JUMBO_N3, NARROW_40],
            [add_to_port(41, "mtu 4000")],
            ["gateway-mtu"],
        ),
        row("the node sends smaller packets", [JUMBO_N3], [sub(N3, "mtu 9000", "mtu 4000")], []),
        row("a joining node sends jumbo frames", [WITHOUT_N3], [N3_JOINS, JUMBO_N3], ["mtu"]),
    ],
)
def test_larger_packets_or_a_narrower_path_to_the_gateway_are_reported(shared_cluster, old, new, codes):
    found = assumptions(shared_cluster, [TWO_POSSIBLE_PORTS, *old], new, "mtu", "gateway-mtu")
    assert [assumption.code for assumption in found] == codes


def test_each_limit_of_a_change_is_reported(shared_cluster):
    """Only the last node has a gateway in the VLAN that loses a port."""
    route = add_to_card("n3", "eno2", "up ip route add 10.9.0.0/24 via 10.0.20.1")
    old = [route, device(40, "router", 20), device(41, "printer", 20)]
    new = [add_to_port(41, "shutdown"), JUMBO_N3]
    found = assumptions(shared_cluster, old, new, "network-placement", "gateway-mtu")
    assert [assumption.code for assumption in found] == ["network-placement", "gateway-mtu"]


TELNET = "deny tcp any any eq 23"
NEW_ADDRESS = sub(N3, "10.0.20.13", "10.0.20.33")


@pytest.mark.parametrize(
    ("old", "new", "nodes"),
    [
        row("a list is unchanged", [acl(23, "in", TELNET)], [], ""),
        row("a new address is behind a list", [acl(23, "in", TELNET)], [NEW_ADDRESS], "n3"),
        row("that list is on the port of another node", [acl(22, "in", TELNET)], [NEW_ADDRESS], ""),
        row(
            "the link between the switches gets a list",
            [N3_ON_SECOND_SWITCH],
            [acl(48, "in", TELNET)],
            "n1 n2 n3",
        ),
    ],
)
def test_other_services_are_assumed_to_pass_an_untested_filter(shared_cluster, old, new, nodes):
    found = assumptions(shared_cluster, old, new, "cluster-traffic-only")
    assert len(found) == bool(nodes)
    for assumption in found:
        assert [node for node in NODES if node in assumption.reason] == nodes.split()


UNKNOWN_SWITCH = append("sw.cfg", port(40, "uplink", *trunk("10,20")))
OTHER_VLAN = set_port(23, *access(10))
SLOW_TOKEN = totem("token: 20000")


@pytest.mark.parametrize(
    ("old", "new", "reversed_by"),
    [
        row("a port gains a VLAN", [UNKNOWN_SWITCH], [OTHER_VLAN], [""]),
        row("no port gains a VLAN", [UNKNOWN_SWITCH], [], []),
        row("the root bridge is in the input", [], [OTHER_VLAN], []),
        row(
            "the membership outlasts only the usual delay",
            [UNKNOWN_SWITCH, SLOW_TOKEN],
            [OTHER_VLAN],
            ["forward-delay"],
        ),
        row(
            "the delay of a bond does not matter while the carrier stays",
            [UNKNOWN_SWITCH, bond("active-backup", "bond-updelay 35000")],
            [set_port(21, *access(10))],
            [""],
        ),
    ],
)
def test_blocking_port_depends_on_the_timers_of_an_unknown_root(shared_cluster, old, new, reversed_by):
    found = assumptions(shared_cluster, old, new, "root-timers")
    assert [assumption.parameter("reversed_by") for assumption in found] == reversed_by


def second_bond(setting: str):
    return stanza(N3, "bond1", "inet manual", "bond-slaves eno3 eno4", "bond-miimon 100", setting)


OVS_BOND = stanza(
    N3,
    "bond1",
    "inet manual",
    "ovs_type OVSBond",
    "ovs_bridge vmbr1",
    "ovs_bonds eno3 eno4",
    "ovs_options bond_updelay=35000",
)
OVS_BRIDGE = stanza(N3, "vmbr1", "inet manual", "ovs_type OVSBridge", "ovs_ports bond1")


@pytest.mark.parametrize(
    ("new", "is_decisive"),
    [
        row("the bond has no delay", [bond("active-backup")], False),
        row(
            "the second bond waits for 35 s", [bond("active-backup"), second_bond("bond-updelay 35000")], True
        ),
        row("a bond of Open vSwitch waits for 35 s", [OVS_BOND, OVS_BRIDGE], True),
        row("the token timeout of NEW is 20 s", [SLOW_TOKEN], True),
    ],
)
def test_longer_forward_delay_matters_if_a_timer_outlasts_only_the_usual_one(
    shared_cluster, new, is_decisive
):
    states = shared_cluster.versions([], new).states
    assumption = root_timers_assumption(states, "corosync.conf", regains_carrier=True)
    assert bool(assumption.parameter("reversed_by")) is is_decisive


def ifcfg(name: str, *lines: str):
    text = "".join(f"{line}\n" for line in (f"DEVICE={name}", "ONBOOT=yes", *lines))
    return write(f"n3/etc/sysconfig/network-scripts/ifcfg-{name}", text)


def red_hat_bridge(options: str, name: str = "br1"):
    return ifcfg(name, "TYPE=Bridge", f'BRIDGING_OPTS="{options}"')


RED_HAT = combined(
    remove(N3),
    ifcfg("eno1", "BRIDGE=br0"),
    ifcfg("br0", "TYPE=Bridge", "IPADDR=10.0.10.13", "PREFIX=24"),
    red_hat_bridge("multicast_snooping=1"),
)
UDP = transport("udp")
COROSYNC_2 = totem("rrp_mode: none")
QUERIER = red_hat_bridge("multicast_querier=1")
IGMP_VERSION = red_hat_bridge("multicast_query_interval=6000 multicast_igmp_version=3")


@pytest.mark.parametrize(
    ("old", "new", "reversed_by"),
    [
        row("NetworkManager supports the option", [UDP], [QUERIER], [""]),
        row("its release for corosync 2 does not", [UDP, COROSYNC_2], [QUERIER], ["querier"]),
        row("no release supports the option", [UDP], [IGMP_VERSION], ["igmp_version"]),
        row("kronosnet needs no multicast", [], [IGMP_VERSION], [""]),
        row(
            "the unsupported option is unchanged",
            [UDP, IGMP_VERSION],
            [red_hat_bridge("multicast_igmp_version=3 multicast_querier=1")],
            [""],
        ),
    ],
)
def test_changed_options_in_an_ifcfg_file_are_assumed_to_apply(shared_cluster, old, new, reversed_by):
    found = assumptions(shared_cluster, [RED_HAT, *old], new, "uncompared-tool")
    assert [assumption.parameter("reversed_by") for assumption in found] == reversed_by
