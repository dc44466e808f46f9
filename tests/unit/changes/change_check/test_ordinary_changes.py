"""Ordinary changes get a verdict, and accepting a loss does not hide the errors among them."""

import shutil
from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.change_check.gate import ChangeCheck
from multicast_harness import check_change, rehearse
from support.sites.editing import Files, append, sub, write
from support.sites.switch_effect_sites import BOND, SINGLE, catalyst, nexus, routeros, write_site

pytestmark = pytest.mark.slow
SWITCH, INTERFACES, FIRST = "ash.cfg", "n*/etc/network/interfaces", "n1/etc/network/interfaces"
ALL_LOSSES = ["ash:", "n1:", "n2:", "n3:"]
BRIDGE = " bridge-ports eno1\n bridge-stp off\n bridge-vlan-aware yes\n bridge-vids 30 40\n"
TRUNK = "mode trunk\n switchport trunk native vlan 20\n switchport trunk allowed vlan 20,30"
BRIDGED = [
    sub(INTERFACES, "eno1", "vmbr0"),
    append(INTERFACES, BRIDGE),
    sub(SWITCH, r"mode access\n.*", TRUNK),
    append(SWITCH, "vlan 30,40,50\n"),
]
UPLINK = append(SWITCH, f"interface GigabitEthernet1/0/24\n description uplink\n switchport {TRUNK}\n")
ROUTED = [
    append(SWITCH, "ip routing\ninterface Vlan20\n ip address 10.0.0.254 255.255.255.0\n"),
    append(INTERFACES, " gateway 10.0.0.254\n"),
]
GUEST = write("n1/etc/pve/qemu-server/100.conf", "net0: virtio=02:00:00:00:00:01,bridge=vmbr0,tag=30\n")
NAS = [
    append(SWITCH, "interface GigabitEthernet1/0/9\n description nas\n switchport access vlan 20\n"),
    write("n1/etc/pve/storage.cfg", "nfs: images\n\tserver 10.0.0.200\n"),
]
NAMED_NAS = [*NAS, sub("n1/etc/pve/storage.cfg", r"10\S+", "filer")]
NAS_NAME = write("n1/etc/hosts", "10.0.0.200 filer\n")
NO_NFS = "ip access-list extended NFS\n deny tcp any any eq 2049\n permit ip any any\n"
POLICY = "policy-map MARK\n class class-default\n  {}\n"
FILTER = " ip access-group LAN in\nip access-list extended LAN\n permit ip {} 0.0.0.255 any\n"


@pytest.fixture(autouse=True)
def without_simulation(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(ChangeCheck, "networks", ())


def check(preparation, edits, switch=None, host=SINGLE, **options):
    write_site(Path("old"), switch or catalyst(), host)
    for edit in preparation:
        edit(Files(Path("old")))
    shutil.copytree("old", "new")
    for edit in edits:
        edit(Files(Path("new")))
    return check_change("old", "new", **options)


def on_ports(line):
    return sub(SWITCH, "portfast", f"portfast\n {line}")


def allow_40(nodes):
    return sub(SWITCH, rf"(n[{nodes}] eno1\n.*\n.*\n.*)", r"\1,40")


HARMLESS = {
    "guest VLAN": ([*BRIDGED, UPLINK], [sub(SWITCH, "20,30", "20,30,40")]),
    "port security": ([], [on_ports("switchport port-security")]),
    "storm control": ([], [on_ports("storm-control multicast level 5.00")]),
    "marking": ([], [on_ports("service-policy input MARK"), append(SWITCH, POLICY.format("set dscp cs6"))]),
    "virtual gateway": (ROUTED, [sub(SWITCH, r"\.254", ".253"), append(SWITCH, " vrrp 1 ip 10.0.0.254\n")]),
}
STORM_LIMIT = on_ports("storm-control multicast level 5.00")
UNDECIDED = {
    "storm control that shuts down": ([on_ports("storm-control action shutdown")], [STORM_LIMIT]),
    "storm control beside PIM": ([*ROUTED, append(SWITCH, " ip pim sparse-mode\n")], [STORM_LIMIT]),
    "forgotten uplink": ([*BRIDGED, UPLINK], [allow_40("123")]),
    "fixed MAC address": ([], [on_ports("switchport port-security mac-address 0200.0000.0001")]),
    "tight storm control": ([], [on_ports("storm-control multicast level 0.01")]),
    "policer": ([], [on_ports("service-policy input MARK"), append(SWITCH, POLICY.format("police 8000"))]),
}
BROKEN_NEEDS = {
    "forgotten port": (BRIDGED, [allow_40("12")], "guest-vlans"),
    "forgotten switch": (BRIDGED, [sub(INTERFACES, "30 40", "30 40 50")], "guest-vlans"),
    "node's prefix": (ROUTED, [sub(FIRST, "/24", "/28")], "gateway:10.0.0.254"),
    "gateway's prefix": (ROUTED, [sub(SWITCH, r"255\.0", "255.128")], "gateway:10.0.0.254"),
}
FAULTY_LINES = {
    "named server": ([*NAMED_NAS, NAS_NAME], [append(SWITCH, " shutdown\n")], SWITCH),
    "list of a node": (NAS, [on_ports("ip access-group NFS in"), append(SWITCH, NO_NFS)], SWITCH),
    "VLAN of a guest": ([*BRIDGED, GUEST], [sub(SWITCH, "20,30", "20")], SWITCH),
    "bridge of a guest": ([*BRIDGED, GUEST], [sub(INTERFACES, "vmbr0", "vmbr1")], "interfaces"),
    "port of a server": (NAS, [append(SWITCH, " shutdown\n")], SWITCH),
    "subnet of a server": (NAS, [sub(INTERFACES, "/24", "/28")], "interfaces"),
    "ARP inspection": ([], [append(SWITCH, "ip arp inspection vlan 20\n")], SWITCH),
    "port security": (BRIDGED, [on_ports("switchport port-security")], SWITCH),
    "BPDU guard": (BRIDGED, [on_ports("spanning-tree bpduguard enable"), sub(FIRST, "off", "on")], SWITCH),
    "routed filter": (ROUTED, [append(SWITCH, FILTER.format("10.0.1.0"))], SWITCH),
    "next hop": (ROUTED, [append(SWITCH, "ip route 172.20.0.0 255.255.0.0 10.0.1.9\n")], SWITCH),
    "virtual address": (ROUTED, [append(SWITCH, " standby 1 ip 10.0.1.250\n")], SWITCH),
    "YAML": ([], [write("n1/etc/netplan/a.yaml", "network:\n  version: 2\n vlans: {}\n")], "a.yaml"),
}


@pytest.mark.parametrize(("preparation", "edits"), HARMLESS.values(), ids=HARMLESS)
def test_harmless_change_passes_without_options(preparation, edits):
    assert check(preparation, edits).status == "passed"


@pytest.mark.parametrize(("preparation", "edits"), UNDECIDED.values(), ids=UNDECIDED)
def test_change_with_an_unknown_effect_is_unverified(preparation, edits):
    assert check(preparation, edits, accept_loss=ALL_LOSSES).status == "unverified"


@pytest.mark.parametrize(("preparation", "edits", "name"), BROKEN_NEEDS.values(), ids=BROKEN_NEEDS)
def test_mistake_breaks_a_need(preparation, edits, name):
    report = check(preparation, edits, accept_loss=ALL_LOSSES)

    assert name in [need.latest.name for need in report.failed_needs]


@pytest.mark.parametrize(("preparation", "edits", "file"), FAULTY_LINES.values(), ids=FAULTY_LINES)
def test_faulty_line_fails_despite_accepted_losses(preparation, edits, file):
    report = check(preparation, edits, accept_loss=ALL_LOSSES)

    assert {Path(fault.responsible[0].file).name for fault in report.result.rejections} == {file}


def test_guest_vlan_on_some_nodes_can_be_ignored():
    assert check(BRIDGED, [allow_40("12")], ignore_needs=["guest-vlans"]).status == "passed"


def test_steps_of_a_ticket_may_add_a_guest_vlan_port_by_port():
    check(BRIDGED, [])
    commands = [f"interface Gi1/0/{port}\n switchport trunk allowed vlan add 40\n" for port in (1, 2, 3)]
    Path("ticket.txt").write_text("".join(commands), encoding="utf-8")

    assert check_change("old", commands=["ticket.txt"], steps=True).status == "passed"


def test_access_list_that_keeps_all_needs_is_an_acceptable_loss():
    report = check(ROUTED, [append(SWITCH, FILTER.format("10.0.0.0"))], accept_loss=["Vlan20"])

    assert report.status == "passed"


@pytest.mark.parametrize(("accept", "status"), [([], "unverified"), (["downtime"], "passed")])
def test_restart_of_the_spanning_tree_is_accepted_as_downtime(accept, status):
    report = check([], [sub(SWITCH, "pvst", "rapid-pvst")], catalyst(mode="pvst"), accept=accept)

    assert report.status == status


@pytest.mark.parametrize(("release", "is_doubted"), [("", True), ("3.1.7", False)])
def test_rehearsal_that_needs_the_longer_default_token_depends_on_the_release(release, is_doubted):
    banner = write("version.txt", f"root@n1:~# corosync -v\nCorosync Cluster Engine, version '{release}'\n")
    check([banner] if release else [], [sub(SWITCH, "name=br", "igmp-snooping=yes name=br")], routeros())

    codes = {doubt.code for doubt in rehearse("old", "new", lab=False).open_doubts}

    assert (AssumptionCode.COROSYNC_VERSION in codes) is is_doubted


def test_order_that_needs_the_longer_default_token_depends_on_the_release():
    report = check([], [sub(SWITCH, "name=br", "igmp-snooping=yes name=br")], routeros())

    assert AssumptionCode.COROSYNC_VERSION in {doubt.code for doubt in report.unverified}


def test_peer_link_must_carry_the_vlans_of_the_nodes():
    peering = "vpc domain 1\ninterface port-channel9\n switchport mode trunk\n vpc peer-link\n"
    switch = f"{nexus()}{peering}interface Ethernet3/1\n channel-group 9 mode active\n"
    preparation = [
        write("elm.cfg", switch.replace("ash", "elm")),
        sub("*.cfg", r"(port-channel([123]))\n", r"\1\n vpc \2\n"),
        sub(SWITCH, r"interface Ethernet2/.*\n(?: .*\n)*", ""),
        sub("elm.cfg", r"interface Ethernet1/.*\n(?: .*\n)*", ""),
    ]
    prune = sub(SWITCH, "peer-link", "peer-link\n switchport trunk allowed vlan 1")

    report = check(preparation, [prune], switch, BOND, accept_loss=ALL_LOSSES)

    assert [need.latest.name for need in report.failed_needs] == ["mlag"]


TWO_EXITS = [
    UPLINK,
    sub(SWITCH, r"uplink\n(.*\n).*\n", r"leaf2\n\1"),
    append(SWITCH, "interface GigabitEthernet1/0/9\n description gateway001\n switchport access vlan 20\n"),
    append(INTERFACES, " gateway 10.0.0.254\n"),
]
ENDANGERED = {
    "pruned trunk": (TWO_EXITS, [sub(SWITCH, "20,30", "30")]),
    "mistyped card": (BRIDGED, [sub(FIRST, "eno1", "eon1")]),
    "unresolved server": (NAMED_NAS, [append(SWITCH, " shutdown\n")]),
    "guarded uplink": ([UPLINK], [append(SWITCH, " spanning-tree bpduguard enable\n")]),
    "unknown ports": (
        [*BRIDGED, sub(SWITCH, " description.*\n", "")],
        [sub(INTERFACES, "30 40", "30 40 50")],
    ),
}


@pytest.mark.parametrize(("preparation", "edits"), ENDANGERED.values(), ids=ENDANGERED)
def test_advised_options_do_not_accept_an_endangered_need(preparation, edits):
    report = check(preparation, edits, accept_loss=ALL_LOSSES)
    advised = [value for step in report.next_steps for value in step.accept]

    assert check_change("old", "new", accept=advised, accept_loss=ALL_LOSSES).status == "unverified"


def test_trunk_that_is_described_as_a_downlink_may_lose_the_vlan_of_the_gateway():
    preparation = [*TWO_EXITS, sub(SWITCH, "leaf2", "leaf2 downlink")]

    assert check(preparation, [sub(SWITCH, "20,30", "30")], accept_loss=ALL_LOSSES).status == "passed"


def test_unresolved_storage_server_does_not_affect_an_unrelated_change():
    assert check(NAMED_NAS, [STORM_LIMIT]).status == "passed"


def test_access_list_that_permits_the_storage_server_is_an_acceptable_loss():
    edits = [on_ports("ip access-group NFS in"), append(SWITCH, NO_NFS.replace("2049", "23"))]

    assert check(NAS, edits, accept_loss=ALL_LOSSES).status == "passed"


CLUSTER_FILES = "**/corosync.conf"


@pytest.mark.parametrize(("accept_degraded", "status"), [(False, "failed"), (True, "passed")])
def test_removal_of_the_second_link_is_a_loss_of_redundancy(accept_degraded, status):
    preparation = [
        sub(INTERFACES, r" address 10.0.0(.*)", r"\g<0>\n address 10.0.1\1"),
        sub(CLUSTER_FILES, r"ring0_addr: 10.0.0(.*)", r"\g<0>\n    ring1_addr: 10.0.1\1"),
    ]
    edits = [sub(CLUSTER_FILES, ".*ring1_addr.*\n", ""), sub(CLUSTER_FILES, "config_version: ", r"\g<0>1")]

    assert check(preparation, edits, accept_degraded=accept_degraded).status == status


def test_member_with_an_outdated_corosync_conf_fails():
    def copy_to_nodes(files):
        original = next(Path("old").glob(CLUSTER_FILES))
        text = original.read_text(encoding="utf-8")
        original.unlink()
        for node in ("n1", "n2", "n3"):
            write(f"{node}/etc/corosync/corosync.conf", text)(files)

    report = check([copy_to_nodes], [sub(f"n[12]/{CLUSTER_FILES}", "config_version: ", r"\g<0>1")])

    assert [line.file for line in report.responsible] == ["new/n3/etc/corosync/corosync.conf"]


GATEWAY = "interface Vlan30\n ip address 10.0.30.1 255.255.255.0\n"
VIRTUAL_GATEWAY = "interface Vlan30\n ip address 10.0.30.2 255.255.255.0\n vrrp 1 ip 10.0.30.1\n"
GATEWAY_SHUTDOWN = sub(SWITCH, "interface Vlan30\n", "interface Vlan30\n shutdown\n")


def container(gateway):
    device = f"net0: name=eth0,bridge=vmbr0,tag=30,ip=10.0.30.9/24,gw={gateway}\n"
    return write("n1/etc/pve/lxc/100.conf", device)


def second_switch(vlans, more=""):
    """Return the edits that add a switch, whose end of the link carries some VLANs."""
    link = "interface GigabitEthernet1/0/23\n description {} Gi1/0/23\n switchport " + TRUNK + "\n"
    far_end = link.format("ash").replace("20,30", vlans)
    text = f"version 15.2\nhostname fir\nip routing\nvlan 20,30\n{far_end}{more}"
    return [append(SWITCH, link.format("fir")), write("fir.cfg", text)]


@pytest.mark.parametrize(
    ("preparation", "interface", "ignored", "status"),
    [
        ([*ROUTED, GUEST], VIRTUAL_GATEWAY, [], "failed"),
        ([*ROUTED, GUEST], GATEWAY, [], "unverified"),
        ([*ROUTED, GUEST], GATEWAY, ["guest-vlans"], "passed"),
        ([*ROUTED, container("10.0.30.1")], GATEWAY, [], "failed"),
        ([*ROUTED, container("10.0.30.254")], GATEWAY, [], "passed"),
        ([GUEST], GATEWAY, [], "unverified"),
        ([GUEST], GATEWAY.replace("30.1", "30.7"), [], "passed"),
        (ROUTED, GATEWAY, [], "passed"),
    ],
    ids=[
        "virtual",
        "plain",
        "ignored",
        "configured",
        "other router",
        "only address",
        "management address",
        "no guest",
    ],
)
def test_accepted_loss_of_an_svi_does_not_cover_a_guest_gateway(preparation, interface, ignored, status):
    site = [*BRIDGED, UPLINK, *preparation, append(SWITCH, interface)]

    assert check(site, [GATEWAY_SHUTDOWN], accept_loss=["Vlan30"], ignore_needs=ignored).status == status


@pytest.mark.parametrize(
    ("vlans", "address", "status"),
    [("20,30", "30.1", "passed"), ("20", "30.1", "failed"), ("20,30", "30.3", "failed")],
)
def test_guest_gateway_may_move_to_a_reachable_switch(vlans, address, status):
    site = [*BRIDGED, UPLINK, *ROUTED, container("10.0.30.1"), *second_switch(vlans), append(SWITCH, GATEWAY)]
    move = [sub(SWITCH, GATEWAY, ""), append("fir.cfg", GATEWAY.replace("30.1", address))]

    assert check(site, move, accept_loss=["Vlan30"]).status == status


@pytest.mark.parametrize(("keyword", "status"), [("virtual ", "passed"), ("", "unverified")])
def test_only_anycast_gateways_may_share_an_address(tmp_path, monkeypatch, keyword, status):
    monkeypatch.undo()  # The simulation requires unique addresses.
    monkeypatch.chdir(tmp_path)
    interface = "interface Vlan30\n ip address {}10.0.30.1/24\n"
    site = [
        *BRIDGED,
        append(INTERFACES, "auto vmbr0.30\niface vmbr0.30 inet static\n"),
        *(append(f"n{node}/etc/network/interfaces", f" address 10.0.30.1{node}/24\n") for node in "123"),
        *second_switch("20,30"),
        append(SWITCH, interface.format("virtual ")),
        sub("*.cfg", "version 15.2", "! device: leaf (DCS-7050SX3, EOS-4.30.1F)"),
    ]

    assert check(site, [append("fir.cfg", interface.format(keyword))]).status == status


@pytest.mark.parametrize(
    ("frame_types", "status"),
    [
        ("admit-only-untagged-and-priority-tagged", "passed"),
        ("admit-all", "unverified"),
        ("admit-only-vlan-tagged", "failed"),
    ],
)
def test_ingress_filtering_is_harmless_on_an_untagged_port(frame_types, status):
    edit = sub(SWITCH, "pvid=20", f"pvid=20 frame-types={frame_types} ingress-filtering=yes")

    assert check([], [edit], routeros()).status == status


@pytest.mark.parametrize(
    ("mode", "has_bond", "passes"),
    [("lacp", True, True), ("lacp", False, False), ("trunk", True, False), ("", False, False)],
)
def test_configured_lacp_lag_replaces_dynamic_lacp(mode, has_bond, passes):
    switch = '; JL253A Configuration Editor; Created on release #WC.16.10.0021\nhostname "ash"\n'
    for port, card in enumerate(("n2 eno1", "n3 eno1", "n1 eno1", "n1 eno2"), 1):
        switch += f'interface {port}\n   name "{card}"\n   lacp passive\n'
        switch += "   poe-lldp-detect enabled\n   exit\n"
    switch += "vlan 20\n   untagged 1-4\n   exit\n"
    edits = [sub(SWITCH, r'(n1 eno."\n)   lacp passive\n', r"\1")]
    if mode:
        edits += [sub(SWITCH, '"ash"', f'"ash"\ntrunk 3-4 trk1 {mode}'), sub(SWITCH, "1-4", "1-2,Trk1")]
    if has_bond:
        edits.append(write(FIRST, BOND.format(number=1)))

    assert (check([], edits, switch, accept_loss=ALL_LOSSES).status == "passed") is passes


VPC = "vpc domain 4\n peer-keepalive destination 10.9.0.2 source 10.9.0.1\n"
ERSPAN = "monitor session 2 type erspan-source\n erspan-id 2\n destination ip 10.9.0.9\n"


@pytest.mark.parametrize(
    ("lines", "passes"),
    [
        (VPC, True),
        (ERSPAN + "monitor erspan origin ip-address 10.9.0.1 global\n", True),
        ("monitor session 1\n destination interface Ethernet3/2\n", True),
        ("monitor session 1\n destination interface Ethernet1/9\n", False),
        ("monitor session 1\n destination interface Ethernet1/8-10\n", False),
        ("monitor session 2 type erspan-destination\n destination interface Ethernet1/9\n", False),
    ],
)
def test_port_move_depends_only_on_the_features_of_the_new_port(lines, passes):
    switch = "!Command: show running-config\nhostname ash\nfeature vpc\nvlan 1,20\n"
    switch += "interface port-channel9\n switchport mode trunk\n vpc peer-link\n"
    switch += "interface Ethernet1/48\n switchport mode trunk\n channel-group 9\n"
    for port, card in ((1, "n1 eno1"), (2, "n2 eno1"), (3, "n3 eno1"), (9, "spare")):
        switch += f"interface Ethernet1/{port}\n description {card}\n switchport access vlan 20\n"
        switch += " spanning-tree port type edge\n"
    move = [sub(SWITCH, "n3 eno1", "unused"), sub(SWITCH, "spare", "n3 eno1")]

    assert (check([], move, switch + lines).status == "passed") is passes


@pytest.mark.parametrize(("domain", "status"), [("", "passed"), (VPC, "unverified")])
def test_larger_packets_on_a_port_channel_depend_on_the_unknown_vpc_peer(domain, status):
    switch = nexus(lag=" mtu 9216\n", member=" mtu 9216\n") + domain

    assert check([], [append(INTERFACES, " mtu 9000\n")], switch, BOND).status == status
