"""An option accepts the intended effect of a change, but never the loss of a need."""

import pytest

from tests.unit.changes.change_check.small_site import (
    BOND,
    IOS,
    NODES,
    ROUTER,
    STORAGE,
    catalyst,
    cluster,
    edited,
)

pytestmark = pytest.mark.slow
FLOW = ["tcp:10.0.40.5:2049"]


@pytest.mark.parametrize("is_flow", [False, True])
@pytest.mark.parametrize(
    ("match", "status"),
    [
        ("protocol=tcp dst-port=22,2049", "passed"),
        ("protocol=tcp dst-port=22,443", "failed"),
        ("src-address-list=nodes", "passed"),
        ("src-address-list=few", "failed"),
        ("src-address-list=mistyped", "failed"),
        ("packet-mark=storage", "unverified"),
    ],
)
def test_forward_rule_applies_to_routed_server(check_hosts, match, status, is_flow):
    old = cluster() | {"gw.rsc": ROUTER} | ({} if is_flow else STORAGE)
    new = edited(old, "gw.rsc", "out-interface=vlan40", f"out-interface=vlan40 {match}")

    assert check_hosts(old, new, accept_loss=["firewall"], flows=FLOW * is_flow).status == status


@pytest.mark.parametrize("edit", [("established,", ""), ("list=LAN out", "list=!LAN out")])
def test_forward_chain_that_isolates_nodes_fails(check_hosts, edit):
    old = cluster() | {"gw.rsc": ROUTER}

    assert check_hosts(old, edited(old, "gw.rsc", *edit), accept_loss=["firewall"]).status == "failed"


@pytest.mark.parametrize(
    ("entries", "flows", "status"),
    [
        ("deny tcp any 10.0.10.0 0.0.0.255 eq 22\n permit ip any any", FLOW, "passed"),
        ("permit ip 10.9.0.0 0.0.0.255 any\n deny tcp any any eq 22", [], "failed"),
        ("permit tcp 10.9.0.0 0.0.0.255 any eq 22\n permit icmp any any", [], "failed"),
        ("permit ip 10.0.0.0 0.255.255.255 any\n deny ip any any", FLOW, "passed"),
        ("deny ip host 10.0.40.5 any\n permit ip any any", FLOW, "failed"),
    ],
)
def test_accepted_uplink_list_must_pass_the_needs(check_hosts, entries, flows, status):
    new = cluster() | catalyst(f" ip access-group EDGE in\nip access-list extended EDGE\n {entries}\n")

    assert check_hosts(cluster() | catalyst(), new, accept_loss=["Gi1/0/48"], flows=flows).status == status


def test_bridge_on_undefined_bond_fails_although_accepted(check_hosts):
    old = cluster(BOND) | catalyst(cards=(1, 2))
    new = edited(old, "pve2/etc/network/interfaces", "ports bond0", "ports bond1")

    assert check_hosts(old, new, accept_loss=["pve2:"]).status == "failed"


@pytest.mark.parametrize(
    ("bond", "other_port", "status"),
    [
        (BOND, "", "passed"),
        (BOND, " shutdown\n", "failed"),
        (BOND, " switchport trunk allowed vlan 10\n", "failed"),
        (BOND.replace("100", "0"), "", "failed"),
    ],
)
def test_drained_bond_member_needs_equivalent_port(check_hosts, bond, other_port, status):
    old = edited(cluster(bond) | catalyst(cards=(1, 2)), "sw.cfg", "mail11\n", f"mail11\n{other_port}")
    new = edited(old, "sw.cfg", "mail21\n", "mail21\n shutdown\n")

    assert check_hosts(old, new, accept_degraded=True).status == status


@pytest.mark.parametrize(
    ("line", "status"),
    [
        ("configuration-lockout central managed", "passed"),
        ("frobnicate idle timeout 20", "unverified"),
        ("frobnicate 20", "unverified"),
        ("frobnicate tagged", "unverified"),
    ],
)
def test_unknown_global_line_withholds_pass_of_new_vlan(check_hosts, line, status):
    old = edited(cluster() | catalyst(), "sw.cfg", "vtp mode", f"{line}\nvtp mode")
    new = dict(old)
    for number in NODES:
        stanza = f"auto eno1.20\niface eno1.20 inet static\n address 10.0.20.{number}/24\n"
        new[f"pve{number}/etc/network/interfaces"] += stanza

    assert check_hosts(old, new).status == status


@pytest.mark.parametrize(("removed", "status"), [(30, "passed"), (40, "unverified")])
@pytest.mark.parametrize(
    "statement",
    [
        " network 10.0.{}.0 0.0.0.255 area 0\n",
        " no passive-interface Vlan{}\n",
        "ip dhcp pool P{0}\n network 10.0.{0}.0 255.255.255.0\n default-router 10.0.{0}.1\n",
    ],
)
def test_only_services_of_retired_vlan_may_be_removed(check_hosts, statement, removed, status):
    vlan = "vlan {0}\ninterface Vlan{0}\n ip address 10.0.{0}.1 255.255.255.0\n"
    old = catalyst(
        vlan.format(30) + vlan.format(40) + "router ospf 1\n" + statement.format(30) + statement.format(40)
    )
    new = edited(edited(old, "sw.cfg", vlan.format(30), ""), "sw.cfg", statement.format(removed), "")

    assert check_hosts(old, new, accept_loss=["vlan:30"]).status == status


def narrowed(files, name, port):
    return edited(files, name, "out-interface=vlan40", f"out-interface=vlan40 protocol=tcp dst-port={port}")


@pytest.mark.parametrize(
    ("options", "ports", "status"),
    [
        ("soft", "2049", "failed"),
        ("vers=3", "111,2049", "unverified"),
        ("vers=3", "111,2049,20048", "passed"),
        ("vers=3,mountport=4002", "111,2049,20048", "unverified"),
        ("vers=4.2,port=2050", "2049", "failed"),
    ],
)
def test_mount_options_select_the_needed_ports(check_hosts, options, ports, status):
    old = cluster() | {"gw.rsc": ROUTER} | edited(STORAGE, "pve1/etc/pve/storage.cfg", "vers=4.2", options)

    assert check_hosts(old, narrowed(old, "gw.rsc", ports), accept_loss=["firewall"]).status == status


@pytest.mark.parametrize(("ports", "status"), [("3300,6789-7300", "passed"), ("3300,6789", "unverified")])
def test_external_ceph_needs_the_ports_of_its_daemons(check_hosts, ports, status):
    storage = "rbd: far\n\tmonhost 10.0.40.5 10.0.40.6\n"
    old = cluster() | {"gw.rsc": ROUTER, "pve1/etc/pve/storage.cfg": storage}

    assert check_hosts(old, narrowed(old, "gw.rsc", ports), accept_loss=["firewall"]).status == status


@pytest.mark.parametrize(("port", "status"), [(2049, "passed"), (12049, "failed")])
def test_forward_rule_sees_translated_destination(check_hosts, port, status):
    nat = "/ip firewall nat\nadd action=dst-nat chain=dstnat dst-address=10.9.9.9"
    old = cluster() | {"gw.rsc": f"{ROUTER}{nat} to-addresses=10.0.40.5 to-ports=2049\n"}

    result = check_hosts(
        old, narrowed(old, "gw.rsc", port), accept_loss=["firewall"], flows=["tcp:10.9.9.9:12049"]
    )

    assert result.status == status


@pytest.mark.parametrize(("address", "status"), [("10.0.10.14", "passed"), ("10.0.10.23", "unverified")])
def test_new_address_needs_source_nat(check_hosts, address, status):
    nat = "/ip firewall nat\nadd action=masquerade chain=srcnat out-interface=ether8 src-address-list=nodes\n"
    old = cluster() | {"gw.rsc": ROUTER + nat}
    new = {name: text.replace("10.0.10.13", address) for name, text in old.items()}

    assert check_hosts(old, new, accept_loss=["vmbr0"], accept=["downtime"]).status == status


@pytest.mark.parametrize(("port", "status"), [(2049, "passed"), (22, "failed")])
def test_ipv6_forward_rule_applies_to_routed_server(check_hosts, port, status):
    ipv6 = (
        "/ipv6 address\nadd address=fd00:10::1 interface=vlan10\nadd address=fd00:40::1 interface=vlan40\n"
        "/ipv6 firewall filter\nadd action=accept chain=forward dst-address=fd00:40::/64\n"
        "add action=drop chain=forward out-interface=vlan40\n"
    )
    old = (
        cluster()
        | {"gw.rsc": ROUTER + ipv6}
        | edited(STORAGE, "pve1/etc/pve/storage.cfg", "10.0.40.5", "fd00:40::5")
    )
    old["pve1/etc/network/interfaces"] += (
        "iface vmbr0 inet6 static\n address fd00:10::11/64\n gateway fd00:10::1\n"
    )
    new = edited(old, "gw.rsc", "40::/64", f"40::/64 protocol=tcp dst-port={port}")

    assert check_hosts(old, new, accept_loss=["firewall"]).status == status


@pytest.mark.parametrize(("port", "status"), [(2049, "passed"), (22, "failed")])
def test_forward_rule_of_second_router_applies(check_hosts, port, status):
    far = (
        "# 2026-01-01 10:00:00 by RouterOS 7.16\n/system identity\nset name=far\n"
        "/ip address\nadd address=10.0.40.2/24 interface=ether1\nadd address=10.0.50.1/24 interface=ether2\n"
        "/ip route\nadd gateway=10.0.40.1\n"
        "/ip firewall filter\nadd action=accept chain=forward dst-address=10.0.50.5\n"
        "add action=drop chain=forward out-interface=ether2\n"
    )
    route = "/ip route\nadd dst-address=10.0.50.0/24 gateway=10.0.40.2\n"
    old = cluster() | {"gw.rsc": ROUTER + route, "far.rsc": far}
    new = edited(old, "far.rsc", "50.5", f"50.5 protocol=tcp dst-port={port}")

    assert check_hosts(old, new, accept_loss=["firewall"], flows=["tcp:10.0.50.5:2049"]).status == status


@pytest.mark.parametrize(
    ("options", "ignored", "status"),
    [(",ip=10.0.10.9/24", [], "passed"), ("", [], "failed"), ("", ["guest-vlans"], "passed")],
)
def test_accepted_forward_rule_must_not_isolate_guest(check_hosts, options, ignored, status):
    old = cluster() | {
        "gw.rsc": ROUTER,
        "pve1/etc/pve/lxc/100.conf": f"net0: name=eth0,bridge=vmbr0{options}\n",
    }
    new = edited(old, "gw.rsc", "list=LAN out", "list=LAN src-address-list=nodes out")

    assert check_hosts(old, new, accept_loss=["firewall"], ignore_needs=ignored).status == status


def test_flow_that_uplink_denies_is_shown_as_broken(check_hosts):
    acl = " ip access-group EDGE in\nip access-list extended EDGE\n"
    acl += " deny ip host 10.0.40.5 any\n permit ip any any\n"

    result = check_hosts(cluster() | catalyst(), cluster() | catalyst(acl), flows=FLOW)

    assert [need["name"] for need in result.as_data()["needs"] if need["after"] == "broken"] == FLOW


@pytest.mark.parametrize(
    ("second", "status"), [("", "failed"), ("net1: name=eth1,bridge=vmbr0\n", "unverified")]
)
def test_new_guest_needs_uplink_unless_it_has_another_network(check_hosts, second, status):
    old = cluster() | catalyst(" switchport trunk allowed vlan 10\n")
    guest = {"pve1/etc/pve/lxc/100.conf": f"net0: name=eth0,bridge=vmbr0,tag=20\n{second}"}

    assert check_hosts(old, old | guest).status == status


@pytest.mark.parametrize(("subnet", "status"), [("10.0.10.0", "passed"), ("10.0.11.0", "failed")])
def test_entry_for_established_connections_opens_no_connection(check_hosts, subnet, status):
    entries = f" permit tcp any any established\n permit ip {subnet} 0.0.0.255 any\n"
    filtered = f"{IOS} ip access-group NODES in\nip access-list extended NODES\n{entries}"

    report = check_hosts(cluster() | {"sw.cfg": IOS}, cluster() | {"sw.cfg": filtered}, accept=["new/sw.cfg"])

    assert report.status == status


def test_routeros_address_on_a_bridge_port_belongs_to_the_bridge(check_switches):
    old = f"{ROUTER}/ip address\nadd address=10.0.1.2/24 interface=ether4\n"

    assert check_switches(old, old.replace("24 interface=ether4", "24 interface=bridge1")).status == "passed"
