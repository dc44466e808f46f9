"""``check-change`` evaluates static routes by their destinations, and RouterOS scripts by their commands."""

import pytest

LEAF = """\
!RANCID-CONTENT-TYPE: arista
hostname leaf1
vlan 10
vrf instance red
interface Ethernet1
   switchport access vlan 10
interface Ethernet2
   switchport access vlan 10
interface Loopback1
   ip address 10.255.0.1/32
interface Loopback100
   vrf red
   ip address 10.100.0.1/32
interface Management1
   ip address 192.168.0.2/24
interface Vxlan1
   vxlan source-interface Loopback1
   vxlan vlan 10 vni 10010
ip route 0.0.0.0/0 192.168.0.1
ip route 198.51.100.0/25 172.16.0.1
"""
ROUTER = """\
# 2025-01-01 12:00:00 by RouterOS 7.16
/interface bridge
add name=br0
/interface bridge port
add bridge=br0 interface=ether1
/system script
add name=notify source=":log info up"
add name=isolate source="/interface disable ether1"
"""


@pytest.mark.parametrize(
    ("before", "after", "status"),
    [
        ("ip route 198", "ip route 203.0.113.0/24 172.16.0.1\nip route 198", "passed"),
        ("ip route 198", "ip route 10.255.0.2/32 Null0\nip route 198", "unverified"),
        ("100.0/25", "100.0/24", "passed"),
        ("100.0/25 172.16.0.1", "100.0/24 Null0", "unverified"),
        ("100.0/25", "100.0/26", "unverified"),
        ("/0 192.168.0.1", "/0 192.168.0.254", "passed"),
        ("/0 192.168.0.1", "/0 172.16.0.1", "unverified"),
        ("10.100.0.1", "10.100.0.2", "passed"),
        ("10.255.0.1", "10.255.0.9", "unverified"),
        ("interface Loopback1\n   ip address 10.255.0.1/32\n", "", "failed"),
    ],
    ids=[
        "unrelated route",
        "route to a tunnel endpoint",
        "summarised route",
        "discarded summary",
        "narrowed route",
        "management gateway",
        "default route moves in-band",
        "tenant loopback",
        "tunnel source renumbered",
        "tunnel source removed",
    ],
)
def test_routing_change_of_a_vtep_depends_on_its_addresses(check_switches, before, after, status):
    assert check_switches(LEAF, LEAF.replace(before, after)).status == status


@pytest.mark.parametrize(
    ("code", "status"),
    [
        (r":if ([:len [/ip route find active=yes]] = 0) do={ /log warning \"no route; disable\" }", "passed"),
        (r"/export file=daily\r\n/system/backup/save\r\n/tool e-mail send to=ops@example.org", "passed"),
        ("/interface vrrp set [find] priority=50", "passed"),
        ("notify", "passed"),
        ("/system script run notify", "passed"),
        ("/system script run isolate", "unverified"),
        ("/system script run missing", "unverified"),
        (":if (true) do={ /interface ethernet disable [find] }", "unverified"),
        (r":log info \"\$[/interface bridge port remove 0]\"", "unverified"),
        (r"/ip route\nremove [find]", "unverified"),
        ("/int dis ether1", "unverified"),
        (r":global cleanup; \$cleanup", "unverified"),
        ("/system reboot", "unverified"),
        ("/system package disable ipv6", "unverified"),
        ("/queue simple add max-limit=1k/1k target=br0", "unverified"),
        (":put [:tonum 1]; /tool/fetch url=x", "passed"),
        ("/tool traffic-generator start", "unverified"),
        ("/tool netwatch add host=192.0.2.1 down-script=isolate", "unverified"),
        (r":log info \"\$([/interface disable ether1])\"", "unverified"),
    ],
)
def test_scheduled_script_passes_only_if_all_its_commands_are_harmless(check_switches, code, status):
    scheduled = f'{ROUTER}/system scheduler\nadd interval=1d name=daily on-event="{code}"\n'
    assert check_switches(ROUTER, scheduled).status == status


@pytest.mark.parametrize(("menu", "status"), [("wireguard", "unverified"), ("eoip", "failed")])
def test_kind_of_a_routeros_interface_does_not_depend_on_its_name(check_switches, menu, status):
    new = f"{ROUTER}/interface {menu}\nadd name=wg0\n"
    assert check_switches(f"{new}/ip address\nadd address=10.9.0.1/24 interface=wg0\n", new).status == status


CORE = """\
version 15.2
hostname core
interface GigabitEthernet1/0/1
 no switchport
 ip address 10.0.0.2 255.255.255.248
ip route 0.0.0.0 0.0.0.0 10.0.0.1
"""
BGP = "router bgp 65001\n neighbor 10.0.0.1 remote-as 65000\n"


@pytest.mark.parametrize(
    ("old", "before", "after", "status"),
    [
        (CORE, "0.0.0.0 10.0.0.1", "0.0.0.0 10.0.0.3", "unverified"),
        (CORE, "0.0.0.0 10.0.0.1", "0.0.0.0 10.0.0.14", "failed"),
        (CORE, "0.0.0.0 10.0.0.1", "0.0.0.0 Null0", "unverified"),
        (CORE, "0.0.0.0 10.0.0.1", "0.0.0.0 10.0.0.1 255", "unverified"),
        (CORE, "0.0.0.0 10.0.0.1", "0.0.0.0 10.0.0.1 tag 255", "passed"),
        (CORE + BGP, "0.0.0.0 10.0.0.1", "0.0.0.0 10.0.0.14", "unverified"),
        (CORE + BGP, "remote-as 65000", "remote-as 65002", "unverified"),
        (CORE + BGP, "65000\n", "65000\n neighbor 10.0.0.1 password 7 x\n", "unverified"),
    ],
    ids=["connected", "not connected", "discarded", "distance", "tag", "recursive", "AS number", "password"],
)
def test_route_or_session_must_remain_usable(check_switches, old, before, after, status):
    assert check_switches(old, old.replace(before, after)).status == status


@pytest.mark.parametrize(
    ("routes", "status"),
    [
        (["10.8.0.0 255.254.0.0 10.0.0.3"], "passed"),
        (["10.8.0.0 255.255.255.0 10.0.0.3"], "unverified"),
        (["10.8.0.0 255.255.0.0 10.0.0.3", "10.8.0.0 255.255.0.0 Null0 250"], "passed"),
        (["10.8.0.0 255.255.0.0 10.0.0.3", "10.0.0.0 255.0.0.0 Null0"], "passed"),
        (["10.8.0.0 255.255.0.0 10.0.0.3", "10.8.1.0 255.255.255.0 Null0"], "unverified"),
        (["10.8.0.0 255.255.0.0 10.0.0.3", "10.0.0.1 255.255.255.255 Null0"], "unverified"),
        (["10.8.0.0 255.255.0.0 10.0.0.3", "10.8.1.0 255.255.255.0 10.0.0.4"], "unverified"),
    ],
    ids=["wider mask", "narrower mask", "floating", "summary", "routed prefix", "gateway", "diverted part"],
)
def test_reachable_destinations_must_keep_their_route(check_switches, routes, status):
    old = f"{CORE}ip route 10.8.0.0 255.255.0.0 10.0.0.3\n"
    assert check_switches(old, CORE + "".join(f"ip route {route}\n" for route in routes)).status == status


@pytest.mark.parametrize(
    ("prefix", "status"),
    [
        ("0.0.0.0 128.0.0.0", "unverified"),
        ("9.9.9.0 255.255.255.0", "unverified"),
        ("192.168.0.0 255.255.0.0", "passed"),
        ("224.0.0.0 224.0.0.0", "passed"),
        ("44.1.0.0 255.255.0.0", "passed"),
        ("44.2.0.0 255.255.0.0", "passed"),
    ],
    ids=["half of all addresses", "public", "private", "reserved", "summary", "advertised"],
)
def test_discard_route_below_the_default_route_passes_only_for_own_or_unused_addresses(
    check_switches, prefix, status
):
    old = f"{CORE}ip route 44.1.8.0 255.255.255.0 10.0.0.3\n{BGP} network 44.2.0.0 mask 255.255.0.0\n"
    assert check_switches(old, f"{old}ip route {prefix} Null0\n").status == status


@pytest.mark.parametrize(("gateway", "status"), [("10.0.1.1", "failed"), ("10.0.0.254", "unverified")])
def test_gateway_of_a_host_must_be_in_one_of_its_subnets(check_hosts, gateway, status):
    host = "auto eno1\niface eno1 inet static\n    address 10.0.0.5/24\n    gateway {}\n"
    assert check_hosts(host.format("10.0.0.1"), host.format(gateway)).status == status


OSPF = f"""\
{CORE}interface GigabitEthernet1/0/2
 switchport access vlan 10
interface Vlan10
 ip address 10.0.10.1 255.255.255.0
 ip helper-address 10.9.9.9
 ip ospf 1 area 0
router ospf 1
 network 10.0.0.0 0.0.0.7 area 0
"""


@pytest.mark.parametrize(
    ("before", "after", "status"),
    [
        ("router ospf 1\n", "router ospf 1\n network 10.0.10.0 0.0.0.255 area 0\n", "passed"),
        ("router ospf 1\n", "router ospf 1\n log-adjacency-changes\n", "passed"),
        (" ip ospf 1", " ip helper-address 10.9.9.8\n ip ospf 1", "passed"),
        ("router ospf 1\n", "router ospf 1\n passive-interface default\n", "unverified"),
        ("router ospf 1\n", "router ospf 1\n area 0 stub\n", "unverified"),
        (" ip ospf 1", " ip ospf hello-interval 3\n ip ospf 1", "unverified"),
        ("ip ospf 1 area 0", "ip ospf 1 area 1", "unverified"),
        ("10.9.9.9", "10.9.9.8", "unverified"),
        ("router ospf 1\n", "ip route 10.0.10.128 255.255.255.128 10.0.0.1\nrouter ospf 1\n", "unverified"),
    ],
)
def test_routing_change_passes_only_if_it_adds_or_tunes(check_switches, before, after, status):
    assert check_switches(OSPF, OSPF.replace(before, after)).status == status


def test_routing_change_is_an_assumption_if_only_one_vlan_is_checked(check_switches):
    report = check_switches(OSPF, f"{OSPF} passive-interface default\n", vlan=10)
    assert report.status == "passed"
    assert "passive-interface default" in [assumption.text for assumption in report.result.assumptions]


ACCEPT, DROP = (
    f"add action={action} chain=forward src-address-list={name}\n"
    for action, name in (("accept", "trusted"), ("drop", "blocked"))
)
GATEWAY = f"""\
{ROUTER}/ip address
add address=192.0.2.2/24 interface=br0
/ip dhcp-server network
add address=192.0.2.0/24 dns-server=192.0.2.53 gateway=192.0.2.2
/ip firewall address-list
add address=10.1.0.0/16 list=trusted
add address=10.2.0.0/16 list=blocked
/ip firewall filter
{ACCEPT}{DROP}/ip route
add gateway=192.0.2.1
"""


@pytest.mark.parametrize(
    ("before", "after", "status"),
    [
        ("gateway=192.0.2.1", "gateway=192.0.2.254", "unverified"),
        ("gateway=192.0.2.1", "gateway=192.0.3.1", "failed"),
        ("gateway=192.0.2.1", "distance=255 gateway=192.0.2.1", "unverified"),
        ("gateway=192.0.2.1", "gateway=192.0.2.1 routing-table=other", "unverified"),
        ("gateway=192.0.2.1", "blackhole", "unverified"),
        ("dns-server=192.0.2.53", "dns-server=192.0.2.54", "passed"),
        ("gateway=192.0.2.2", "gateway=192.0.2.3", "unverified"),
        (
            "list=trusted\nadd address",
            "list=trusted\nadd address=10.3.0.0/16 list=trusted\nadd address",
            "passed",
        ),
        ("add address=10.2.0.0/16 list=blocked\n", "", "passed"),
        ("10.1.0.0/16", "10.1.0.0/24", "unverified"),
        ("10.2.0.0/16", "10.0.0.0/8", "unverified"),
        (ACCEPT + DROP, DROP + ACCEPT, "unverified"),
        ("/ip route", "/ip firewall raw\nadd action=drop chain=prerouting\n/ip route", "unverified"),
    ],
)
def test_routeros_routes_rules_and_lists_are_evaluated_by_their_effect(check_switches, before, after, status):
    assert check_switches(GATEWAY, GATEWAY.replace(before, after)).status == status


@pytest.mark.parametrize(
    ("menu", "rule", "status"),
    [
        ("filter", "action=drop chain=input", "unverified"),
        ("filter", "action=drop chain=input dst-port=53 protocol=udp", "unverified"),
        ("filter", "action=drop chain=input dst-port=22,2222 protocol=tcp", "unverified"),
        ("filter", "action=drop chain=input dst-port=22,8291 protocol=tcp", "passed"),
        ("filter", "action=accept chain=input dst-port=53 protocol=udp", "passed"),
        ("nat", "action=accept chain=srcnat src-address=192.0.2.0/24", "unverified"),
        ("nat", "action=dst-nat chain=dstnat to-addresses=10.1.0.5", "unverified"),
        ("nat", "action=dst-nat chain=dstnat dst-port=80 protocol=tcp to-addresses=10.1.0.5", "unverified"),
        ("nat", "action=dst-nat chain=dstnat in-interface=br0 to-addresses=10.1.0.5", "unverified"),
        ("nat", "action=dst-nat chain=dstnat dst-address=192.0.2.9 to-addresses=10.1.0.5", "unverified"),
        (
            "nat",
            "action=dst-nat chain=dstnat dst-port=80 in-interface=br0 protocol=tcp to-ports=81",
            "passed",
        ),
    ],
)
def test_new_routeros_rule_passes_only_if_it_spares_existing_traffic(check_switches, menu, rule, status):
    assert check_switches(GATEWAY, f"{GATEWAY}/ip firewall {menu}\nadd {rule}\n").status == status


@pytest.mark.parametrize(("port", "status"), [(443, "unverified"), (8443, "passed")])
def test_new_port_forwarding_must_not_compete_with_an_existing_one(check_switches, port, status):
    rule = (
        "add action=dst-nat chain=dstnat dst-port={} in-interface=br0 protocol=tcp to-addresses=10.1.0.{}\n"
    )
    start, existing = f"{GATEWAY}/ip firewall nat\n", rule.format(443, 5)
    assert check_switches(start + existing, start + rule.format(port, 6) + existing).status == status


@pytest.mark.parametrize(
    "entry", ["ip prefix-list RACKS seq 20 permit 10.2.0.0/24", "   seq 20 permit 10.2.0.0/24"]
)
@pytest.mark.parametrize(("action", "status"), [("permit", "passed"), ("deny", "unverified")])
def test_new_prefix_list_entry_passes_unless_a_route_map_denies_the_list(
    check_switches, entry, action, status
):
    old = (
        f"{LEAF}route-map OUT {action} 10\n   match ip address prefix-list RACKS\n"
        "router bgp 65001\n   neighbor 172.16.0.1 route-map OUT out\n"
        "ip prefix-list RACKS\n   seq 10 permit 10.1.0.0/24\n"
    )
    assert check_switches(old, f"{old}{entry}\n").status == status
