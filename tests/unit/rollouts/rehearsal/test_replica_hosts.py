"""The commands that build and change the hosts of a rehearsal."""

import pytest

from _mcast.config.linux_commands import check_command
from _mcast_site.changes.change_check.line_diff import changed_settings
from _mcast_site.ingest.site_network.meshes import find_direct_cables
from _mcast_site.ingest.site_network.wiring import Cable, Card
from _mcast_site.rollouts.rehearsal.host_coverage import applied_changes, unsupported_interfaces
from _mcast_site.rollouts.rehearsal.host_links import host_table
from _mcast_site.rollouts.rehearsal.links import LinkTable, reconcile
from support.sites.rehearsed_hosts import LACP, linux_bridge, ovs_host, parse_host, rstp_host, stanza

QUERIER_HOOK = "post-up ( echo 1 > /sys/devices/virtual/net/$IFACE/bridge/multicast_querier )"
KEYFILES = """\
# /etc/NetworkManager/system-connections/vmbr0.nmconnection
[connection]
id=vmbr0
type=bridge
interface-name=vmbr0
[bridge]
stp=false
multicast-querier=true
[ipv4]
method=manual
address1=10.0.50.1/24
# /etc/NetworkManager/system-connections/eno1.nmconnection
[connection]
id=eno1
type=ethernet
interface-name=eno1
master=vmbr0
slave-type=bridge
"""
NETPLAN = """\
# /etc/netplan/50-bridge.yaml
network:
  version: 2
  ethernets: {eno1: {}}
  bridges:
    vmbr0: {interfaces: [eno1], addresses: [10.0.50.1/24], parameters: {stp: false}}
# /etc/systemd/network/10-netplan-vmbr0.netdev.d/querier.conf
[Bridge]
MulticastQuerier=yes
"""


def table(text: str) -> LinkTable:
    return host_table(parse_host(text), {1, 50})


def commands(old: str, new: str) -> list[str]:
    found = reconcile(table(old) if old else LinkTable(), table(new))
    for command in found:
        check_command(command)
    return list(map(str, found))


@pytest.mark.parametrize(
    "text",
    [linux_bridge(QUERIER_HOOK), linux_bridge("bridge-mcquerier yes"), KEYFILES, NETPLAN],
    ids=["hook", "ifupdown2", "NetworkManager", "netplan"],
)
def test_querier_starts_after_its_bridge_has_an_address(text):
    assert commands("", text)[-1] == "ip link set vmbr0 type bridge mcast_querier 1"


def test_multicast_settings_are_applied_and_return_to_their_defaults():
    options = ("bridge-mcquerier 1", "bridge-mcqifaddr 1", "bridge-mcqi 30", "bridge-igmp-version 3")
    tuned = linux_bridge(*options, "bridge-portmcrouter eno1=2")
    settings = "mcast_query_use_ifaddr {} mcast_query_interval {} mcast_igmp_version {}"

    added, removed = commands(linux_bridge(), tuned), commands(tuned, linux_bridge())

    assert f"ip link set vmbr0 type bridge {settings.format(1, 3000, 3)}" in added
    assert "ip link set eno1 type bridge_slave mcast_router 2" in added
    assert f"ip link set vmbr0 type bridge {settings.format(0, 12500, 2)} mcast_querier 0" in removed
    assert "ip link set eno1 type bridge_slave mcast_router 1" in removed
    assert not [command for command in (*added, *removed) if " del " in command or command.endswith("down")]


def test_querier_of_one_vlan_is_applied():
    hooks = (
        "up ip link set vmbr0 type bridge mcast_vlan_snooping 1",
        "up bridge vlan global set dev vmbr0 vid 50 mcast_querier 1",
    )
    text = linux_bridge("bridge-vlan-aware yes", "bridge-vids 50", *hooks, address="")

    assert commands("", text)[-1] == "bridge vlan global set vid 50 dev vmbr0 mcast_querier 1"


def test_bridge_without_an_address_is_built_only_if_it_has_a_querier():
    assert not table(linux_bridge(address="")).links
    assert list(parse_host(linux_bridge(QUERIER_HOOK, address="")).uplinks) == ["eno1"]
    assert table(linux_bridge(QUERIER_HOOK, address="")).links.keys() == {"eno1", "vmbr0"}


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        (LACP, {"lacp": "active", "bond_mode": "balance-tcp"}),
        ("lacp=passive", {"lacp": "passive", "bond_mode": "active-backup"}),
        ("bond_mode=balance-slb lacp=off", {"bond_mode": "balance-slb"}),
        ("bond_mode=balance-tcp", {"bond_mode": "balance-tcp"}),
        ("trunks=10,50", {"bond_mode": "active-backup", "trunks": "10,50"}),
        (
            "tag=50 vlan_mode=native-untagged",
            {"bond_mode": "active-backup", "tag": "50", "vlan_mode": "native-untagged"},
        ),
    ],
)
def test_bond_gets_the_configured_columns(options, expected):
    assert table(ovs_host(bond=options)).vswitch.ports["bond0"].columns == expected


@pytest.mark.parametrize(
    ("options", "tags"),
    [("tag=50 vlan_mode=native-untagged", ()), ("tag=50 vlan_mode=native-tagged", (50,))],
)
def test_native_vlan_mode_determines_the_tag_on_the_uplink(options, tags):
    (path,) = parse_host(ovs_host(bond=options)).exits["cluster"]
    assert path.tags == tags


def test_internal_port_inherits_the_mtu_of_the_uplink():
    links = table(ovs_host(bond=f"{LACP}\n\tovs_mtu 9000")).links
    assert {link.mtu for link in links.values()} == {9000}


def test_internal_port_without_an_address_is_not_an_uplink():
    spare = stanza("spare", "ovs_type OVSIntPort", "ovs_bridge vmbr0")
    assert list(parse_host(ovs_host(bridge=("ovs_ports spare",)) + spare).uplinks) == ["bond0"]


def test_changed_tag_keeps_the_bond_and_the_internal_port():
    (command,) = commands(ovs_host(), ovs_host(tag=51))
    assert command.startswith("ovs-vsctl set Port ")
    assert command.endswith(" tag=51")


def test_removed_columns_return_to_their_defaults():
    snooping = (
        "ovs_extra set Bridge vmbr0 mcast_snooping_enable=true other_config:mcast-snooping-aging-time=60"
    )
    (command,) = commands(ovs_host(bridge=(snooping,)), ovs_host(bond="bond_mode=balance-tcp"))
    (bridge,) = table(ovs_host()).vswitch.bridges
    assert command.split(" -- ") == [
        f"ovs-vsctl remove Bridge {bridge} other_config mcast-snooping-aging-time",
        f"set Bridge {bridge} mcast_snooping_enable=false",
        "clear Port bond0 lacp",
    ]


def test_migration_releases_the_cards_before_the_new_bridge_takes_them():
    assert commands(ovs_host(), linux_bridge())[0].startswith("ovs-vsctl del-br ")
    back = commands(linux_bridge(), ovs_host())
    assert back[0] == "ip link del vmbr0"
    assert back[-1].startswith("ovs-vsctl add-br ")


@pytest.mark.parametrize(
    ("old", "new", "is_applied"),
    [
        (linux_bridge(), linux_bridge(QUERIER_HOOK), True),
        (linux_bridge(), linux_bridge("bridge-mcsnoop 0"), True),
        (linux_bridge(), linux_bridge("up bridge link set dev eno1 mcast_max_groups 1"), False),
        (linux_bridge(), linux_bridge("up /usr/local/bin/querier"), False),
        (ovs_host(), ovs_host(bond="bond_mode=balance-slb"), True),
        (ovs_host(), ovs_host(bridge=("ovs_extra set Bridge vmbr0 rstp_enable=true",)), False),
        (rstp_host(1), rstp_host(1).replace("150", "200"), True),
    ],
)
def test_only_reproduced_settings_count_as_applied(old, new, is_applied):
    before, after = parse_host(old), parse_host(new)
    changes = changed_settings(before.configuration, after.configuration)

    assert changes
    assert applied_changes(changes, before, after) == (changes if is_applied else [])


def routed_host(number: int) -> str:
    """Return a host whose eno1 leads to the next host, and whose eno2 leads to the previous host."""
    text = ""
    for card, peer in (("eno1", number % 3 + 1), ("eno2", (number + 1) % 3 + 1)):
        text += stanza(card, f"up ip route add 10.0.50.{peer}/32 dev {card}", address=f"10.0.50.{number}/24")
    return text


def broadcast_host(number: int) -> str:
    return stanza("bond0", "bond-slaves eno1 eno2", "bond-mode broadcast", address=f"10.0.50.{number}/24")


def site(configure, count: int = 3) -> dict:
    return {f"n{number}": parse_host(configure(number), f"n{number}") for number in range(1, count + 1)}


@pytest.mark.parametrize(
    ("configure", "count"), [(routed_host, 3), (broadcast_host, 3), (rstp_host, 3), (rstp_host, 5)]
)
def test_every_card_of_a_mesh_leads_to_a_different_host(configure, count):
    hosts = site(configure, count)

    cables = find_direct_cables([(hosts, {})])

    assert len({(near.host, far.host) for near, far in cables.items()}) == 2 * count
    assert all(cables[far] == near and far.host != near.host for near, far in cables.items())
    assert not list(unsupported_interfaces(hosts["n1"], cables))


def test_routes_of_a_later_version_determine_the_cables_of_a_broadcast_mesh():
    cables = find_direct_cables([(site(broadcast_host), {}), (site(routed_host), {})])
    assert cables[Card("n1", "eno1")] == Card("n2", "eno2")


def test_bridge_with_several_uplinks_is_unsupported_on_a_switch_or_without_rstp():
    hosts = site(rstp_host)
    on_switch = {Card("n1", "eno1"): Cable(switch="sw1", port="Gi1")}
    without_rstp = parse_host(rstp_host(1, rstp="false"), "n1")

    assert not find_direct_cables([(hosts, on_switch)])
    assert list(unsupported_interfaces(hosts["n1"], {}))
    assert list(unsupported_interfaces(without_rstp, find_direct_cables([(hosts, {})])))
