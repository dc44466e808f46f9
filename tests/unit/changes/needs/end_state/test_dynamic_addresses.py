"""When a change may cut off the DHCP server or the IPv6 router of a node."""

import pytest

from _mcast_site.changes.needs.end_state.leases import default_slaac_limits, lease_limits
from support.sites.editing import sub
from support.tables import row
from tests.unit.changes.needs.end_state.site_edits import (
    N1,
    N3,
    N3_JOINS,
    bridged,
    device,
    dhcp,
    ipv6,
    keyfile,
    stanza,
    static_keyfile,
    vlan_interface,
    without_port,
)
from tests.unit.changes.needs.three_nodes import (
    N3_ON_SECOND_SWITCH,
    QUORUM_DEVICE,
    WITHOUT_N3,
    access,
    add_to_port,
    combined,
    remove,
    set_port,
    trunk,
)

MAY_LOSE, IS_ASSUMED = "dhcp-server", "network-placement"
CLIENT = combined(dhcp(N3), device(40, "server", 20))
OTHER_VLAN = set_port(23, *access(30))
SHUT_DOWN = add_to_port(23, "shutdown")
UNRELATED = add_to_port(21, "shutdown")
TAGGED_CLIENT = stanza(N3, "eno2.30", "inet dhcp")
NETWORK_MANAGER = combined(remove(N3), static_keyfile("eno1", "10.0.10.13/24"), device(40, "server", 20))


@pytest.mark.parametrize(
    ("old", "new", "codes"),
    [
        row("the client had no carrier before", [CLIENT, SHUT_DOWN], [], []),
        row(
            "the switch loses its address in another VLAN",
            [CLIENT],
            [sub("sw.cfg", "^interface Vlan10\n.*\n", "")],
            [],
        ),
        row("the port drops the VLAN of a new client", [], [TAGGED_CLIENT], [MAY_LOSE]),
        row("the port carries that VLAN", [], [TAGGED_CLIENT, set_port(23, *trunk("30"))], [IS_ASSUMED]),
        row("a joining node is a client", [WITHOUT_N3], [N3_JOINS, dhcp(N3)], [IS_ASSUMED]),
        row("each card is evaluated", [], [dhcp(N3), dhcp(N3, "eno1")], [IS_ASSUMED] * 2),
        row(
            "a guest serves a bridge without a card",
            [stanza(N3, "br9", "inet dhcp", "bridge-ports none")],
            [UNRELATED],
            [],
        ),
        row(
            "the port of a bridge requests no lease",
            [bridged(N3, "eno2", "br0")],
            [sub(N3, "eno2 inet manual", "eno2 inet dhcp")],
            [],
        ),
        row("neither does a card that no longer starts", [], [dhcp(N3), sub(N3, "auto eno2\n", "")], []),
        row(
            "automatic IPv6 is only the default of a static keyfile",
            [NETWORK_MANAGER, static_keyfile("eno2", "10.0.20.13/24", "method=auto")],
            [OTHER_VLAN],
            [IS_ASSUMED],
        ),
        row(
            "a keyfile uses DHCP",
            [NETWORK_MANAGER, keyfile("n3", "eno2", "[ipv4]\nmethod=auto\n[ipv6]\nmethod=disabled\n")],
            [OTHER_VLAN],
            [MAY_LOSE],
        ),
        row(
            "a keyfile has only automatic IPv6",
            [NETWORK_MANAGER, keyfile("n3", "eno2", "[ipv4]\nmethod=disabled\n[ipv6]\nmethod=auto\n")],
            [OTHER_VLAN],
            [MAY_LOSE],
        ),
        row("the files of another node are missing", [CLIENT, remove("n1")], [OTHER_VLAN], [MAY_LOSE]),
        row(
            "the unknown port may be on the second switch",
            [N3_ON_SECOND_SWITCH, dhcp(N1), without_port(21)],
            [set_port(23, *access(30), file="sw2.cfg")],
            [IS_ASSUMED],
        ),
        row(
            "a new bridge without a card is assumed to have a server",
            [],
            [stanza(N3, "br9", "inet dhcp", "bridge-ports none")],
            [IS_ASSUMED],
        ),
    ],
)
def test_dhcp_client_needs_a_path_to_its_server(shared_cluster, old, new, codes):
    assert [code for code, _ in lease_limits(*shared_cluster.versions(old, new).states)] == codes


NO_IPV6 = "host-address"


def prefix(vlan: int, address: str):
    return vlan_interface(vlan, f"ipv6 address {address}")


@pytest.mark.parametrize(
    ("old", "new", "codes"),
    [
        row("the prefix is too long for SLAAC", [prefix(20, "fd00::1/112")], [OTHER_VLAN], {NO_IPV6}),
        row("the prefix is in another VLAN", [prefix(30, "fd00::1/64")], [OTHER_VLAN], {NO_IPV6}),
        row(
            "a static default route needs no advertisements",
            [ipv6(N3, "eno1", "fd00::3/64", "gateway fd00::1")],
            [OTHER_VLAN],
            set(),
        ),
        row(
            "the address moves to a bridge in another VLAN",
            [prefix(20, "fd00::1/64")],
            [bridged(N3, "eno2", "br0"), OTHER_VLAN],
            {MAY_LOSE},
        ),
        row(
            "the card changes its address and its VLAN",
            [prefix(20, "fd00::1/64")],
            [sub(N3, r"10\.0\.20\.", "10.0.30."), OTHER_VLAN],
            {MAY_LOSE},
        ),
        row("the card is no longer configured", [], [sub(N3, r"auto eno2\n(.*\n)*", "")], set()),
        row("a joining node has nothing to lose", [WITHOUT_N3], [N3_JOINS, OTHER_VLAN], set()),
        row("the quorum device has an address", [QUORUM_DEVICE], [OTHER_VLAN], {NO_IPV6}),
        row(
            "its name may lead to an automatic address",
            [QUORUM_DEVICE, sub("corosync.conf", "10.0.10.99", "qnetd.example")],
            [OTHER_VLAN],
            {MAY_LOSE},
        ),
    ],
)
def test_static_card_may_depend_on_router_advertisements(shared_cluster, old, new, codes):
    assert {code for code, _ in default_slaac_limits(*shared_cluster.change(old, new))} == codes
