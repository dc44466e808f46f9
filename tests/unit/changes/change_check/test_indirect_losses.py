"""An accepted loss does not hide harm to guests, to migrations, or on an uncertain routed path."""

import pytest

from tests.unit.changes.change_check.small_site import (
    CHRONY,
    IOS,
    RESOLVER,
    ROUTER,
    RULES,
    SITE,
    STORAGE,
    catalyst,
    chain,
    cluster,
    edited,
)

pytestmark = pytest.mark.slow
GUEST, INTERFACES = "pve1/etc/pve/lxc/100.conf", "pve1/etc/network/interfaces"
DEVICE = "net0: name=eth0,bridge=vmbr0{}\n"
ACCESS_LIST = "ip access-list extended A\n deny tcp any any eq 23\n permit ip any any\n"


def svi(vlan, host):
    return f"vlan {vlan}\ninterface Vlan{vlan}\n ip address 10.0.{vlan}.{host} 255.255.255.0\n"


@pytest.mark.parametrize(
    ("options", "match", "status"),
    [
        (",ip6=2001:db8:10::9/64,gw6=2001:db8:10::1", "src-address=2001:db8:10::/64", "passed"),
        (",ip6=2001:db8:10::9/64,gw6=2001:db8:10::1", "src-address=2001:db8:11::/64", "failed"),
        (",ip6=auto", "src-address=2001:db8:10::/64", "passed"),
        (",ip6=auto", "src-address=2001:db8:11::/64", "unverified"),
        ("", "src-address=2001:db8:11::/64", "passed"),
    ],
)
def test_guest_keeps_ipv6_internet_access(check_hosts, options, match, status):
    ipv6 = (
        "/ipv6 address\nadd address=2001:db8:10::1 interface=vlan10\n"
        "/ipv6 route\nadd gateway=fe80::1%ether8\n"
        "/ipv6 firewall filter\nadd action=accept chain=forward src-address=2001:db8::/32\n"
        "add action=drop chain=forward out-interface=ether8\n"
    )
    old = cluster() | {"gw.rsc": ROUTER + ipv6, GUEST: DEVICE.format(options)}
    new = edited(old, "gw.rsc", "src-address=2001:db8::/32", match)

    assert check_hosts(old, new, accept_loss=["firewall"]).status == status


def test_ipv6_access_list_is_not_an_acceptable_loss(check_hosts):
    switch = IOS + " ipv6 address 2001:db8:10::1/64\n"
    old = cluster() | {"sw.cfg": switch, GUEST: DEVICE.format(",ip6=auto")}
    new = old | {"sw.cfg": switch + " ipv6 traffic-filter A in\nipv6 access-list A\n deny tcp any any\n"}

    assert check_hosts(old, new, accept_loss=["sw:"]).status == "unverified"


@pytest.mark.parametrize(("match", "codes"), [("protocol=udp", ["change-out-of-scope"]), ("comment=nas", [])])
def test_accepted_filter_lists_guests(check_hosts, match, codes):
    old = cluster() | {"gw.rsc": ROUTER, GUEST: DEVICE.format("")}
    new = edited(old, "gw.rsc", "out-interface=vlan40", f"out-interface=vlan40 {match}")

    result = check_hosts(old, new, accept_loss=["firewall"])

    assert result.status == "passed"
    assert [
        item["code"] for item in result.as_data()["assumptions"] if "guest 100" in item["reason"]
    ] == codes


@pytest.mark.parametrize(("source", "status"), [(10, "unverified"), (40, "passed")])
def test_forward_rule_applies_to_policy_route(check_hosts, source, status):
    policy = (
        "/routing table\nadd fib name=other\n/ip route\nadd gateway=10.0.40.2 routing-table=other\n"
        f"/routing rule\nadd action=lookup src-address=10.0.{source}.0/24 table=other\n"
    )
    old = cluster() | {"gw.rsc": ROUTER + policy}
    new = edited(old, "gw.rsc", "out-interface=vlan40", "out-interface=vlan40 dst-address=10.0.40.0/24")

    assert check_hosts(old, new, accept_loss=["firewall"]).status == status


FAR = "version 16.12\nhostname far\nip routing\nip route 0.0.0.0 0.0.0.0 10.0.30.1\n"
STATIC = IOS + svi(30, 1) + "ip route 10.0.40.0 255.255.255.0 10.0.30.2\n"
POLICY = IOS + " ip policy route-map P\nroute-map P permit 10\n set ip next-hop 10.0.30.2\n"
OSPF = "version 16.12\nhostname far\nip routing\nrouter ospf 1\n network 10.0.0.0 0.0.255.255 area 0\n"
INBOUND, OUTBOUND = (f" ip access-group A {direction}\n{ACCESS_LIST}" for direction in ("in", "out"))
PATHS = {
    "inbound": {"sw.cfg": STATIC, "far.cfg": FAR + svi(40, 1) + svi(30, 2) + INBOUND},
    "outbound": {"sw.cfg": STATIC, "far.cfg": FAR + svi(30, 2) + svi(40, 1) + OUTBOUND},
    "ospf": {"sw.cfg": STATIC, "far.cfg": OSPF + svi(40, 1) + svi(30, 2) + INBOUND},
    "policy": {"sw.cfg": POLICY + svi(40, 1) + svi(30, 1) + OUTBOUND},
}


@pytest.mark.parametrize("routers", PATHS.values(), ids=PATHS)
@pytest.mark.parametrize(("port", "status"), [(2049, "unverified"), (21, "passed")])
def test_access_list_beyond_first_hop_applies(check_hosts, routers, port, status):
    old = cluster() | STORAGE | routers
    new = {name: text.replace("eq 23", f"eq {port}") for name, text in old.items()}

    assert check_hosts(old, new, accept_loss=["sw:", "far:"]).status == status


def test_access_list_outside_the_path_does_not_apply(check_hosts):
    far = FAR + svi(30, 2) + svi(40, 1) + svi(50, 1) + INBOUND
    old = cluster() | STORAGE | {"sw.cfg": STATIC, "far.cfg": far}

    assert (
        check_hosts(old, edited(old, "far.cfg", "eq 23", "eq 2049"), accept_loss=["far:"]).status == "passed"
    )


@pytest.mark.parametrize(("ports", "status"), [("22", "unverified"), ("2049", "passed")])
def test_uncertain_drop_must_not_become_more_likely(check_hosts, ports, status):
    unknown = (
        "add action=drop chain=forward packet-mark=bad\nadd action=accept chain=forward packet-mark=good\n"
    )
    old = cluster() | {"gw.rsc": ROUTER} | STORAGE
    old = edited(old, "gw.rsc", "related\n", f"related\n{unknown}")
    old = edited(old, "gw.rsc", "out-interface=vlan40", "out-interface=vlan40 protocol=tcp dst-port=22,2049")
    new = edited(old, "gw.rsc", "22,2049", ports)

    assert check_hosts(old, new, accept_loss=["firewall"]).status == status


@pytest.mark.parametrize(("vlan", "tag", "status"), [(20, ",tag=20", "unverified"), (10, "", "passed")])
def test_only_switch_address_may_be_gateway_unless_another_is_known(check_hosts, vlan, tag, status):
    files = cluster() | {GUEST: DEVICE.format(tag)}
    route = f"ip routing\nip route 0.0.0.0 0.0.0.0 10.0.{vlan}.7\n"
    old, new = (files | catalyst(svi(vlan, host) + route) for host in (100, 101))

    assert check_hosts(old, new, accept_loss=[f"Vlan{vlan}"]).status == status


@pytest.mark.parametrize(
    ("setting", "port", "status"),
    [
        ("insecure,network=10.0.10.0/24", "60000-60050", "failed"),
        ("network=10.0.10.0/24,type=insecure", "60001-60050", "unverified"),
        ("insecure", "60000-60050", "failed"),
        ("insecure,network=10.0.10.0/24", "61000", "passed"),
        ("secure,network=10.0.10.0/24", "60000-60050", "passed"),
    ],
)
def test_insecure_migration_needs_its_ports(check_hosts, setting, port, status):
    old = SITE | {RULES: chain("input", "tcp dport 69 drop")}
    old["pve1/etc/pve/datacenter.cfg"] = f"migration: {setting}\n"

    assert check_hosts(old, edited(old, RULES, "69", port), accept_loss=["firewall"]).status == status


@pytest.mark.parametrize(("name", "keyword"), [(RESOLVER, "nameserver"), (CHRONY, "server")])
@pytest.mark.parametrize(("hosts", "status"), [([4], "unverified"), ([4, 2], "passed"), ([3], "passed")])
def test_node_needs_a_server_that_is_already_in_use(check_hosts, name, keyword, hosts, status):
    old = SITE | {name: f"{keyword} 10.9.0.2\n", name.replace("pve1", "pve2"): f"{keyword} 10.9.0.3\n"}
    new = old | {name: "".join(f"{keyword} 10.9.0.{host}\n" for host in hosts)}

    assert check_hosts(old, new).status == status


def test_node_may_use_name_server_of_switch(check_hosts):
    old = cluster() | catalyst("ip name-server 10.9.0.4\n") | {RESOLVER: "nameserver 10.9.0.2\n"}

    assert check_hosts(old, edited(old, RESOLVER, "0.2", "0.4")).status == "passed"


@pytest.mark.parametrize(("options", "status"), [("", "unverified"), (" ovs_options tag=20\n", "failed")])
def test_conversion_to_open_vswitch(check_hosts, options, status):
    linux = "bridge-ports eno1\n bridge-vlan-aware yes\n bridge-vids 2-4094\n"
    port = f"auto eno1\niface eno1 inet manual\n ovs_type OVSPort\n ovs_bridge vmbr0\n{options}"
    old = edited(SITE, INTERFACES, "bridge-ports eno1\n", linux)
    new = edited(old, INTERFACES, linux, f"ovs_type OVSBridge\n ovs_ports eno1\n{port}")

    assert check_hosts(old, new).status == status
