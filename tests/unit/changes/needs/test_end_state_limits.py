"""The assumptions about leases, network tools and filters under which the nodes work after a change."""

import pytest

from _mcast_site.changes.needs.end_state.host_behaviour import (
    reload_assumptions,
    tolerated_mtu_races,
    tool_assumptions,
)
from _mcast_site.changes.needs.end_state.leases import default_slaac_limits, lease_limits
from _mcast_site.changes.needs.end_state.limits import limit_assumptions
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.site_parts import keepalived_conf, vrrp_instance
from tests.unit.changes.needs.three_nodes import (
    JUMBO_HOSTS,
    JUMBO_SWITCH,
    NO_GATEWAY_INTERFACE,
    SECOND_LINK,
    access,
    acl,
    add_to_card,
    add_to_port,
    combined,
    firewall,
    interfaces,
    port,
    remove,
    set_port,
    transport,
)

N3, ALL = interfaces("n3"), interfaces("n?")
DHCP = sub(N3, r"iface eno2 inet static\n.*\n", "iface eno2 inet dhcp\n")
SERVER_PORT = append("sw.cfg", port(40, "server", *access(20)))
LEASE = combined(DHCP, SERVER_PORT)
RELAY = append("sw.cfg", "interface Vlan20\n ip address 10.0.20.1 255.255.255.0\n")
OTHER_VLAN = set_port(23, *access(30))
NO_PORT = sub("sw.cfg", r"^interface GigabitEthernet1/0/23\n( .*\n)*", "")


@pytest.mark.parametrize(
    ("old", "new", "codes"),
    [
        row("the lease keeps its path", [LEASE], [add_to_port(21, "shutdown")], []),
        row("the client moves to another VLAN", [LEASE], [OTHER_VLAN], ["dhcp-server"]),
        row(
            "the port of the possible server is lost", [LEASE], [add_to_port(40, "shutdown")], ["dhcp-server"]
        ),
        row(
            "a possible relay is removed",
            [LEASE, RELAY],
            [sub("sw.cfg", "^interface Vlan20\n.*\n", "")],
            ["dhcp-server"],
        ),
        row(
            "SLAAC needs its router too",
            [SERVER_PORT, append(N3, "iface eno2 inet6 auto\n")],
            [OTHER_VLAN],
            ["dhcp-server"],
        ),
        row("a new client is assumed to find a server", [], [DHCP], ["network-placement"]),
        row(
            "the changed port may be the client's",
            [DHCP, NO_PORT],
            [add_to_port(21, "shutdown")],
            ["network-placement"],
        ),
    ],
)
def test_lease_needs_the_broadcast_domain_of_old(cached_cluster, old, new, codes):
    assert [code for code, _ in lease_limits(*cached_cluster.versions(old, new).states)] == codes


def prefix(vlan: int, length: int):
    return append("sw.cfg", f"interface Vlan{vlan}\n ipv6 address fd00::1/{length}\n")


@pytest.mark.parametrize(
    ("old", "codes"),
    [
        row("the input shows no IPv6", [], {"host-address"}),
        row("the switch has a prefix for SLAAC", [prefix(20, 64)], {"dhcp-server"}),
        row(
            "the node has a global address",
            [append(N3, "iface eno2 inet6 static\n address 2001:db8::3/64\n")],
            {"host-address", "dhcp-server"},
        ),
        row(
            "a ring name may lead to an automatic address",
            [sub("corosync.conf", "10.0.10.12", "ring2")],
            {"dhcp-server"},
        ),
    ],
)
def test_card_that_leaves_its_vlan_may_lose_an_ipv6_router(cached_cluster, old, codes):
    assert {code for code, _ in default_slaac_limits(*cached_cluster.change(old, [OTHER_VLAN]))} == codes


def bridged(name: str, *settings: str, card: str = ""):
    """Move the first address of each node to a bridge. ``card`` is a setting of the bridge's port."""
    lines = "".join(f" {line}\n" for line in ("bridge-ports eno1", *settings))
    stanzas = f"auto eno1\niface eno1 inet manual\n {card}\nauto {name}\niface {name} inet static\n{lines}"
    return sub(ALL, "auto eno1\niface eno1 inet static\n", stanzas)


JUMBO = combined(JUMBO_HOSTS, JUMBO_SWITCH)
JUMBO_BRIDGES = combined(bridged("vmbr0", "mtu 9000"), JUMBO_SWITCH)
NO_MTU = sub(interfaces("n[23]"), " mtu 9000\n", "")
FILTERING = bridged("br0", "bridge-vlan-aware yes", "bridge-vids 2-9", "bridge-mcsnoop 0")


@pytest.mark.parametrize(
    ("old", "new", "count"),
    [
        row("each node may keep a removed MTU", JUMBO, [NO_MTU], 2),
        row("the needs hold with the kept option", FILTERING, [sub(N3, " bridge-mcsnoop 0\n", "")], 0),
        row("ifupdown2 resets a removed MTU", JUMBO_BRIDGES, [NO_MTU], 0),
        row(
            "a need fails with the old network of the node",
            FILTERING,
            [
                sub(N3, " bridge-mcsnoop 0\n", ""),
                sub(ALL, r"10\.0\.20\.", "10.0.21."),
                set_port("2.", *access(30)),
                append("sw.cfg", "interface Vlan20\n ip address 10.0.20.1 255.255.255.0\n"),
            ],
            1,
        ),
    ],
)
def test_reload_may_keep_a_removed_setting(cached_cluster, old, new, count):
    found = reload_assumptions(*cached_cluster.change([old], new), "corosync.conf")
    assert [assumption.code for assumption in found] == ["kept-setting"] * count


PROXMOX_BRIDGES = bridged("vmbr0")
JUMBO_CARD = add_to_card("n3", "eno1", "mtu 9000")


@pytest.mark.parametrize(
    ("old", "new", "codes"),
    [
        row("the bridge follows its card only with ifupdown", [], [JUMBO_CARD], ["usual-tool"]),
        row("the running site excludes ifupdown", [JUMBO_CARD], [], []),
    ],
)
def test_change_may_work_only_with_the_assumed_tool(cached_cluster, old, new, codes):
    found = tool_assumptions(*cached_cluster.change([PROXMOX_BRIDGES, *old], new), "corosync.conf")
    assert [assumption.code for assumption in found] == codes


RACE = bridged("vmbr0", "mtu 1500", card="mtu 9000")


@pytest.mark.parametrize(
    ("edits", "count"),
    [
        row("the switch carries the larger MTU", [JUMBO_SWITCH], 3),
        row("the switch drops the larger packets", [], 0),
        row("only kronosnet discovers the path MTU", [JUMBO_SWITCH, transport("udpu")], 0),
        row("an unknown port may drop them", [remove("sw.cfg")], 0),
    ],
)
def test_mtu_race_is_tolerated_if_either_mtu_works(cached_cluster, edits, count):
    assert len(tolerated_mtu_races(*cached_cluster.change([RACE, *edits], []))) == count


ROUTER = combined(
    NO_GATEWAY_INTERFACE, append("sw.cfg", port(40, "router", *access(10)) + port(41, "printer", *access(10)))
)
FIREWALL = firewall("n3", input="tcp dport 23 drop")
NEW_ADDRESS = sub(N3, "10.0.20.13", "10.0.20.33")
IPV6 = append(N3, "iface eno2 inet6 static\n address fd00::3/128\n")
NO_AUTO = sub(N3, "auto eno2\n", "")


def sysctls(*assignments: str):
    lines = "".join(f"net.ipv6.conf.{text.replace('=', '.disable_ipv6=')}\n" for text in assignments)
    return write("n3/etc/sysctl.conf", lines)


@pytest.mark.parametrize(
    ("old", "new", "codes"),
    [
        row("an unchanged filter is tested", [FIREWALL], [], set()),
        row("a new address behind a firewall", [FIREWALL], [NEW_ADDRESS], {"cluster-traffic-only"}),
        row("a new access list", [], [acl(23, "out", "deny tcp any any eq 23")], {"cluster-traffic-only"}),
        row("a mistyped address", [], [sub(N3, "10.0.20.13", "10.0.21.13")], {"lone-address"}),
        row(
            "the gateway may be behind a lost port",
            [ROUTER],
            [add_to_port(41, "shutdown")],
            {"network-placement"},
        ),
        row("the gateway may reject larger packets", [], [JUMBO], {"mtu"}),
        row("the path to the gateway is too narrow", [], [JUMBO_HOSTS], {"gateway-mtu"}),
        row("that path becomes narrower", [JUMBO, ROUTER], [add_to_port(40, "mtu 1600")], {"gateway-mtu"}),
        row("a lease may be lost", [LEASE], [OTHER_VLAN], {"dhcp-server"}),
        row("a sysctl disables IPv6", [sysctls("all=1")], [IPV6], {"disabled-ipv6"}),
        row("a new interface inherits the default", [sysctls("default=1")], [IPV6], {"disabled-ipv6"}),
        row("a later line enables IPv6", [sysctls("default=1", "all=1", "eno2=0")], [IPV6], set()),
        row("VRRP uses IPv4", [keepalived_conf(vrrp_instance())], [], set()),
        row("VRRP uses link-local IPv6", [keepalived_conf(vrrp_instance("fd00::9"))], [], {"firewall-rule"}),
        row("a new link uses a card that may be down", [NO_AUTO], [SECOND_LINK], {"interface-start"}),
    ],
)
def test_limits_of_a_change(cached_cluster, old, new, codes):
    found = limit_assumptions(*cached_cluster.change(old, new), "corosync.conf")
    assert {assumption.code for assumption in found} == codes
