"""A limit of the model is reported if a change depends on it, and is a doubt if a mistake is likely."""

import json
from ipaddress import IPv4Interface
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.scenario.cluster_config.editing import without_device
from _mcast_site.changes.change_check.gate import ChangeCheck
from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from multicast_harness import check_change, rehearse
from support.changes.address_edits.site import NODES, UNUSED, Address, healthy_site, node_address
from support.sites.editing import Files, append, sub, write

pytestmark = pytest.mark.slow
INTERFACES = "pve*/etc/network/interfaces"


@pytest.fixture(autouse=True)
def without_simulation(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(ChangeCheck, "networks", ())


def check(*edits, preparation=(), gateway="described", **options):
    for side, side_edits in (("old", preparation), ("new", (*preparation, *edits))):
        files = Files(healthy_site(gateway).write(Path(side)))
        for edit in side_edits:
            edit(files)
    return check_change("old", "new", **options)


def status_with(code, report):
    """Return the status of a report, and whether the report has an assumption or a doubt with a code."""
    codes = {entry.code for entry in (*report.result.assumptions, *report.unverified)}
    return report.status, code in codes


@pytest.mark.parametrize(
    ("edit", "accepted", "expected"),
    [
        (sub("cat1.cfg", "access vlan 100", "access vlan 45"), [], ("unverified", True)),
        (sub("cat1.cfg", "access vlan 100", "access vlan 45"), ["dhcp-server"], ("passed", True)),
        (sub("cat1.cfg", "pve1 eno2", r"\g<0>\n shutdown"), [], ("unverified", True)),
        (sub("cat1.cfg", "vlan 10,100", "vlan 10"), [], ("unverified", True)),
        (sub("cat1.cfg", "printer", r"\g<0>\n shutdown"), [], ("passed", False)),
    ],
)
def test_dynamic_address_must_keep_the_path_to_its_server(edit, accepted, expected):
    dhcp = sub(INTERFACES, "eno2 inet manual", "eno2 inet dhcp")

    report = check(edit, preparation=[dhcp], accept_loss=["cat1:"], accept=accepted)

    assert status_with("dhcp-server", report) == expected


@pytest.mark.parametrize("method", ["auto", "dhcp"])
def test_automatic_ipv6_address_must_keep_the_path_to_its_router(method):
    automatic = sub(INTERFACES, "eno2 inet manual", f"eno2 inet6 {method}")
    edit = sub("cat1.cfg", "access vlan 100", "access vlan 45")

    report = check(edit, preparation=[automatic], accept_loss=["cat1:"])

    assert status_with("dhcp-server", report) == ("unverified", True)


@pytest.mark.parametrize(("vlan", "expected"), [(100, ("passed", False)), (45, ("unverified", True))])
def test_new_dynamic_address_needs_its_vlan_on_the_port(vlan, expected):
    report = check(append(INTERFACES, f"auto vmbr0.{vlan}\niface vmbr0.{vlan} inet dhcp\n"))

    assert status_with("dhcp-server", report) == expected


@pytest.mark.parametrize(
    ("nodes", "expected"), [(NODES, ("unverified", True)), (["pve3"], ("passed", False))]
)
def test_lone_address_is_a_doubt_if_the_other_nodes_share_a_subnet(nodes, expected):
    old, new = healthy_site(), healthy_site()
    for node in nodes:
        new.addresses[node, UNUSED] = Address(value=node_address(node, UNUSED), tag=UNUSED)
        new.ports[node, "eno1"].allowed.add(UNUSED)
    new.addresses["pve3", UNUSED].value = IPv4Interface("10.51.54.13/24")

    report = check_change(old.write(Path("old")), new.write(Path("new")))

    assert status_with("lone-address", report) == expected


JUMBO_PORTS = sub("cat1.cfg", "description .*", r"\g<0>\n mtu 9000")
SMALL_UPLINK = sub("cat1.cfg", "router\n mtu 9000", "router")
JUMBO_BRIDGES = sub(INTERFACES, "(eno1|vmbr0) inet manual", r"\g<0>\n\tmtu 9000")
JUMBO_HOSTS = sub(INTERFACES, "mtu 1500\n\tgateway", "mtu 9000\n\tgateway")


@pytest.mark.parametrize(
    ("earlier", "edit", "code", "expected"),
    [
        ([], JUMBO_HOSTS, "mtu", ("passed", True)),
        ([SMALL_UPLINK], JUMBO_HOSTS, "gateway-mtu", ("unverified", True)),
        ([JUMBO_HOSTS], SMALL_UPLINK, "gateway-mtu", ("unverified", True)),
        ([], SMALL_UPLINK, "gateway-mtu", ("passed", False)),
        ([JUMBO_HOSTS, SMALL_UPLINK], sub("cat1.cfg", "printer", "fax"), "gateway-mtu", ("passed", False)),
    ],
)
def test_packets_must_fit_the_path_to_the_gateway(earlier, edit, code, expected):
    report = check(edit, preparation=[JUMBO_PORTS, JUMBO_BRIDGES, *earlier], accept_loss=["cat1:"])

    assert status_with(code, report) == expected


@pytest.mark.parametrize(
    ("gateway", "is_edge", "is_listed"),
    [("undescribed", False, True), ("undescribed", True, False), ("interface", False, False)],
)
def test_blocking_port_depends_on_the_timers_of_an_unknown_root(gateway, is_edge, is_listed):
    preparation = [] if is_edge else [sub("cat1.cfg", "^ spanning-tree portfast.*\n", "")]

    report = check(sub("cat1.cfg", "10,60,100", "10,50,60,100"), preparation=preparation, gateway=gateway)

    assert status_with("root-timers", report) == ("passed", is_listed)
    restart = rehearse("old", step=["restart pve1"], lab=False).as_data()
    assert ("root-timers" in {entry["code"] for entry in restart["assumptions"]}) == is_listed


def test_audit_of_blocking_ports_lists_the_root_timers(capsys):
    Files(healthy_site("undescribed").write(Path("site"))).substitute("cat1.cfg", "^ spanning-tree p.*\n", "")

    execute(["audit", "site", "--json"])

    assert "root-timers" in {entry["code"] for entry in json.loads(capsys.readouterr().out)["assumptions"]}


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ("miimon=50", ("passed", True)),
        ("miimon=50 arp_ip_target=10.9.0.2", ("unverified", True)),
        ("miimon=100  ", ("passed", False)),
    ],
)
def test_changed_ifcfg_option_follows_the_rules_of_network_manager(options, expected):
    prefix = "nas/etc/sysconfig/network-scripts/ifcfg-"
    bond = 'DEVICE=bond0\nONBOOT=yes\nIPADDR=10.9.0.1\nPREFIX=24\nBONDING_OPTS="mode=1 miimon=100"\n'
    member = "DEVICE=eth0\nONBOOT=yes\nMASTER=bond0\nSLAVE=yes\n"
    files = [write(f"{prefix}bond0", bond), write(f"{prefix}eth0", member)]

    report = check(sub(f"{prefix}bond0", "miimon=100", options), preparation=files)

    assert status_with("uncompared-tool", report) == expected


def test_changed_open_vswitch_option_is_listed():
    stanzas = (
        "auto bond1\niface bond1 inet manual\n ovs_type OVSBond\n ovs_bridge vmbr1\n ovs_bonds eno4 eno5\n"
        " ovs_options bond_mode=active-backup\n"
        "auto vmbr1\niface vmbr1 inet manual\n ovs_type OVSBridge\n ovs_ports bond1\n"
    )

    report = check(sub(INTERFACES, "active-backup", "balance-slb"), preparation=[append(INTERFACES, stanzas)])

    assert status_with("uncompared-tool", report) == ("passed", True)


@pytest.mark.parametrize(
    ("nftables", "option", "passes"), [(0, "dhcp: 0", True), (1, "dhcp: 0", False), (1, "dhcp: 1", True)]
)
def test_dhcp_option_of_a_guest_precedes_its_rules_with_proxmox_firewall(nftables, option, passes):
    guest = "pve1/etc/pve/firewall/100.fw"
    files = [
        write("pve1/etc/pve/firewall/cluster.fw", "[OPTIONS]\nenable: 1\n"),
        write("pve1/etc/pve/nodes/pve1/host.fw", f"[OPTIONS]\nnftables: {nftables}\n"),
        write(guest, "[OPTIONS]\nenable: 1\npolicy_in: ACCEPT\n"),
    ]

    report = check(append(guest, f"{option}\n[RULES]\nIN ACCEPT -p udp\n"), preparation=files)

    assert (report.status == "passed") is passes


@pytest.mark.parametrize(
    ("address", "expected"), [("2001:db8::1/64", ("unverified", True)), ("fd00::1/127", ("passed", False))]
)
def test_static_interface_must_keep_a_router_that_advertises_a_prefix(address, expected):
    router = sub("cat1.cfg", "^end", f"interface Vlan60\n ipv6 address {address}\nend")
    move = sub("cat1.cfg", "10,60,100", "10,45,60,100"), sub(INTERFACES, r"vmbr0\.60", "vmbr0.45")

    assert status_with("dhcp-server", check(*move, preparation=[router])) == expected


@pytest.mark.parametrize(("release", "token_s"), [("3.0.4", 1.65), ("3.1.7", 3.65)])
def test_order_search_uses_the_default_token_timeout_of_the_installed_release(release, token_s):
    folder = healthy_site().write(Path("site"))
    banner = f"root@pve1:~# corosync -v\nCorosync Cluster Engine, version '{release}'\n"
    (folder / "version.txt").write_text(banner)

    needs = ChangeCheck(*read_snapshots(folder, folder)).needs

    for config in (*needs.old.running.values(), without_device(needs.new.config)):
        assert config.token_s == pytest.approx(token_s)


def test_long_token_timeout_makes_the_timers_of_an_unknown_root_decisive():
    preparation = [
        sub("cat1.cfg", "^ spanning-tree portfast.*\n", ""),
        sub("corosync.conf", "^totem {", "totem {\n  token: 35000"),
    ]

    report = check(
        sub("cat1.cfg", "10,60,100", "10,50,60,100"), preparation=preparation, gateway="undescribed"
    )

    assert status_with("root-timers", report) == ("unverified", True)


@pytest.mark.parametrize(("tag", "expected"), [(45, ("unverified", True)), (100, ("passed", False))])
def test_check_of_one_vlan_doubts_a_subnet_that_does_not_work(tag, expected):
    stanza = f"auto vmbr0.{tag}\niface vmbr0.{tag} inet static\n\taddress 10.77.0.{{}}/24\n"
    edits = [append(f"pve{number}/etc/network/interfaces", stanza.format(number)) for number in (1, 2, 3)]

    assert status_with("unchecked-address", check(*edits, vlan=tag)) == expected


@pytest.mark.parametrize(
    ("stanza", "expected"),
    [
        ("auto vmbr0.45\niface vmbr0.45 inet static\n\taddress 10.77.0.1/24\n", ("unverified", True)),
        ("auto vmbr0.45\niface vmbr0.45 inet manual\n", ("passed", False)),
    ],
    ids=["address", "no address"],
)
def test_new_address_is_a_doubt_without_a_cluster(stanza, expected):
    for side in ("old", "new"):
        (healthy_site().write(Path(side)) / "corosync.conf").unlink()
    append("pve1/etc/network/interfaces", stanza)(Files(Path("new")))

    assert status_with("unchecked-address", check_change("old", "new")) == expected


@pytest.mark.parametrize(("vlans", "status"), [("10,60,100", "passed"), ("10,60", "failed")])
def test_trunk_of_a_node_may_move_to_an_equivalent_port(vlans, status):
    shut_down = r"\1 shutdown\ninterface GigabitEthernet1/0/47\n\2"
    move = sub("cat1.cfg", r"(interface \S+\n)( description pve3 eno1\n)", shut_down)
    prune = sub("cat1.cfg", r"(pve3 eno1\n(?: .*\n)*? .*allowed vlan )10,60,100", rf"\g<1>{vlans}")

    assert check(move, prune).status == status


def test_radius_client_is_no_doubt_about_a_port_move():
    radius = sub("cat1.cfg", "^hostname .*", r"\g<0>\naaa server radius dynamic-author\n client 192.0.2.7")
    shut_down = r"\1 shutdown\ninterface GigabitEthernet1/0/47\n\2"
    move = sub("cat1.cfg", r"(interface \S+\n)( description pve3 eno3\n)", shut_down)

    assert check(move, preparation=[radius]).status == "passed"
