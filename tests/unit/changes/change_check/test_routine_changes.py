"""Routine changes pass, and the errors that resemble them do not."""

import re
import shutil
from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from multicast_harness import check_change
from support.changes.address_edits.site import NODES, healthy_site
from support.sites.editing import Files, append, sub, write

pytestmark = pytest.mark.slow
INTERFACES, FIRST = "pve*/etc/network/interfaces", "pve1/etc/network/interfaces"
NO_BRIDGES = sub(INTERFACES, r"auto vmbr0\n.*\n(?:\t.*\n)*", ""), sub(INTERFACES, "vmbr0", "eno1")
NO_PRINTER = sub("cat1.cfg", "description printer", "shutdown")
MOVE_GATEWAY = [sub(files, r"10\.51\.10\.1\b", "10.51.10.254") for files in ("cat1.cfg", INTERFACES)]
RULES = """\
table inet filter {
    chain input {
        type filter hook input priority 0; policy drop;
        meta l4proto tcp accept
        udp dport 5405 accept
        udp dport 5406 accept
        udp dport 4789 accept
    }
}
"""


@pytest.fixture(autouse=True)
def in_temporary_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def check(preparation, edits):
    healthy_site().write(Path("old"))
    for edit in preparation:
        edit(Files(Path("old")))
    shutil.copytree("old", "new")
    for edit in edits:
        edit(Files(Path("new")))
    return check_change("old", "new")


def before_end(text):
    return sub("cat1.cfg", r"\nend\n", f"\n{text}\nend\n")


def test_gateway_may_move_with_all_of_its_users():
    assert check([*NO_BRIDGES, NO_PRINTER], MOVE_GATEWAY).status == "passed"


@pytest.mark.parametrize(
    "preparation",
    [
        NO_BRIDGES,
        [NO_PRINTER],
        [*NO_BRIDGES, NO_PRINTER, write("pve1/etc/pve/lxc/100.conf", "net0: name=eth0,gw=10.51.10.1\n")],
        [*NO_BRIDGES, sub("cat1.cfg", "printer", "pve1 ipmi")],
        [*NO_BRIDGES, NO_PRINTER, before_end("interface Vxlan1\n vxlan vlan 10 vni 10010")],
    ],
    ids=["printer", "guests", "known guest", "management controller", "overlay"],
)
def test_gateway_with_possible_other_users_is_lost(preparation):
    assert [loss.selector for loss in check(preparation, MOVE_GATEWAY).losses] == ["cat1:Vlan10"]


def trunk(description, vlans="all"):
    settings = f" description {description}\n switchport mode trunk\n switchport trunk allowed vlan {vlans}"
    return before_end(f"interface GigabitEthernet1/0/40\n{settings}")


def renumber(files):
    return sub(files, r"10\.51\.60\.", "10.51.61.")


STORAGE_CFG, NAS_INTERFACES = "pve1/etc/pve/storage.cfg", "nas/etc/network/interfaces"
MOUNT = write(STORAGE_CFG, "nfs: images\n\tserver 10.51.60.5\n")
NAS = [
    trunk("nas eth0", "60"),
    write(NAS_INTERFACES, "auto eth0.60\niface eth0.60 inet static\n\taddress 10.51.60.5/24\n"),
]
ROUTED_STORAGE = before_end("interface Vlan60\n ip address 10.51.60.1 255.255.255.0")
STORAGE_NAME = append("pve*/etc/hosts", "10.51.60.11 pve1-storage\n")
CEPH = write("ceph.conf", "[global]\npublic_network = 10.51.10.0/24\ncluster_network = 10.51.60.0/24\n")
GUEST = "pve1/etc/pve/qemu-server/100.conf"
RENUMBERINGS = {
    "guest in the VLAN": ([sub(GUEST, "tag=100", "tag=60")], [], "failed"),
    "unknown guests": ([write(GUEST, "memory: 512\n")], [], "failed"),
    "nodes only": ([trunk("uplink")], [], "passed"),
    "new VLAN": ([], [sub(INTERFACES, r"vmbr0\.60", "vmbr0.45"), sub("cat1.cfg", ",60,", ",45,")], "passed"),
    "switch follows": ([*NO_BRIDGES, ROUTED_STORAGE], [renumber("cat1.cfg")], "passed"),
    "switch may leave guests": ([ROUTED_STORAGE], [renumber("cat1.cfg")], "failed"),
    "server follows": ([*NAS, MOUNT], [renumber(NAS_INTERFACES), renumber(STORAGE_CFG)], "passed"),
    "name follows": ([STORAGE_NAME], [renumber("pve*/etc/hosts")], "passed"),
    "Ceph follows": ([CEPH], [renumber("ceph.conf")], "passed"),
    "monitor map remains": (
        [write("ceph.conf", "[global]\nmon_host = 10.51.60.11\n")],
        [renumber("ceph.conf")],
        "unverified",
    ),
    "node remains": ([], [sub(FIRST, r"\.61\.", ".60.")], "failed"),
    "mistyped subnet": ([], [sub(FIRST, r"\.61\.", ".16.")], "failed"),
    "duplicate": ([], [sub(FIRST, r"61\.11", "61.12")], "failed"),
    "switch remains": ([ROUTED_STORAGE], [], "failed"),
    "server remains": (NAS, [], "failed"),
    "mount remains": ([*NAS, MOUNT], [renumber(NAS_INTERFACES)], "failed"),
    "name remains": ([STORAGE_NAME], [], "failed"),
    "monitor remains": ([write("ceph.conf", "[global]\nmon_host = 10.51.60.5\n")], [], "failed"),
    "unknown server": ([trunk("nas uplink")], [], "failed"),
    "uplink lists the VLAN": ([trunk("uplink", "10,60")], [], "failed"),
    "Ceph leaves a mount": ([CEPH, MOUNT], [renumber("ceph.conf")], "failed"),
    "Ceph leaves a server": ([CEPH, *NAS], [renumber("ceph.conf")], "failed"),
    "Ceph leaves an unknown server": ([CEPH, trunk("nas", "60")], [renumber("ceph.conf")], "failed"),
}


@pytest.mark.parametrize(("preparation", "edits", "status"), RENUMBERINGS.values(), ids=RENUMBERINGS)
def test_subnet_may_be_renumbered_only_with_all_of_its_users(preparation, edits, status):
    local_storage = write(STORAGE_CFG, "dir: local\n\tpath /var/lib/vz\n")
    guest = write(GUEST, "net0: bridge=vmbr0,tag=100\n")
    assert check([local_storage, guest, *preparation], [renumber(INTERFACES), *edits]).status == status


def test_renumbering_without_storage_settings_may_lose_a_server_behind_the_uplink():
    assert check([trunk("uplink")], [renumber(INTERFACES)]).status == "failed"


def test_server_that_changes_its_address_alone_is_lost():
    assert check(NAS, [sub(NAS_INTERFACES, r"60\.5", "60.6")]).status == "failed"


@pytest.mark.parametrize(
    "mistake",
    [sub("cat1.cfg", r"255\.0", "255.128"), sub(INTERFACES, "254", "245"), sub(FIRST, "254", "1")],
    ids=["mask", "typo", "forgotten node"],
)
def test_inconsistent_gateway_move_fails(mistake):
    assert check([NO_PRINTER], [*MOVE_GATEWAY, mistake]).status == "failed"


@pytest.mark.parametrize(
    ("rule", "status"), [("SSH(ACCEPT) -source 10.51.10.0/24", "passed"), ("SSH(DROP)", "failed")]
)
def test_accepted_firewall_restriction_must_keep_the_needs(rule, status):
    path = "pve1/etc/pve/firewall/cluster.fw"
    firewall = write(path, "[OPTIONS]\nenable: 1\n[RULES]\nIN SSH(ACCEPT)\n")

    assert check([firewall], [sub(path, "SSH.*", rule)]).status != "passed"
    assert check_change("old", "new", accept_loss=["firewall"]).status == status


def test_accepted_firewall_loss_does_not_accept_an_uncertain_drop_of_a_need():
    path = "pve1/etc/nftables.conf"
    check(
        [write(path, RULES)],
        [sub(path, "meta l4proto", "tcp dport 22 limit rate over 1/second drop\nmeta l4proto")],
    )

    assert check_change("old", "new", accept_loss=["firewall"]).status != "passed"


def test_gateway_that_remains_a_name_server_is_lost():
    edits = [*MOVE_GATEWAY, append(FIRST, "\tdns-nameservers 10.51.10.1\n")]
    assert check([*NO_BRIDGES, NO_PRINTER], edits).status == "failed"


@pytest.mark.parametrize(
    ("files", "setting", "gateway", "health"),
    [
        (INTERFACES, "gateway 10.15.10.1", "10.15.10.1", "broken"),
        (INTERFACES, "gateway 10.51.10.255", "10.51.10.255", "broken"),
        (FIRST, "gateway 10.51.10.2", "10.51.10.2", "broken"),
        (FIRST, "gateway 10.51.10.12", "10.51.10.12", "broken"),
        (FIRST, "gateway 10.51.10.11", "10.51.10.1", "broken"),
        (FIRST, "", "10.51.10.1", "broken"),
        (FIRST, "gateway 10.15.10.1\n\tpointopoint 10.15.10.1", "10.15.10.1", "unknown"),
        (FIRST, "up ip route add default via 10.15.10.1 dev vmbr0.10 onlink", "10.15.10.1", "unknown"),
    ],
    ids=["other subnet", "broadcast", "typo", "peer", "own address", "dropped", "point-to-point", "on-link"],
)
def test_wrong_gateway_breaks_its_need(files, setting, gateway, health):
    needs = check([], [sub(files, "gateway .*", setting)]).as_data()["needs"]

    worse = {need["name"]: need["after"] for need in needs if need["is_worse"]}
    assert worse == {f"gateway:{gateway}": health}


def test_joining_node_needs_the_gateway_of_the_members():
    for side in ("old", "new"):
        healthy_site().write(Path(side))
    shutil.rmtree("old/pve3")
    sub("corosync.conf", r"node \{[^}]*pve3[^}]*\}", "")(Files(Path("old")))
    sub("pve3/etc/network/interfaces", "gateway .*", "")(Files(Path("new")))

    needs = check_change("old", "new").as_data()["needs"]

    assert [need["name"] for need in needs if need["after"] == "broken"] == ["gateway:10.51.10.1"]


@pytest.mark.parametrize(("native_vlan", "is_broken"), [(10, False), (100, True)])
def test_need_decides_a_gateway_that_moves_to_another_interface(native_vlan, is_broken):
    overlay = before_end("interface Vxlan1\n vxlan vlan 100 vni 10100")
    edits = [
        sub(FIRST, r"vmbr0\.10\b", "vmbr0"),
        sub("cat1.cfg", r"pve1 eno1\n.*", f"pve1 eno1\n switchport trunk native vlan {native_vlan}"),
    ]

    report = check([overlay], edits)

    assert not any("gateway" in doubt.text for doubt in report.unverified)
    assert any(need.latest.name == "gateway:10.51.10.1" for need in report.failed_needs) == is_broken


def test_gateway_may_move_to_a_virtual_address_of_its_router():
    virtual = sub("cat1.cfg", "interface Vlan10\n", "interface Vlan10\n standby 1 ip 10.51.10.254\n")
    assert check([virtual], [sub(INTERFACES, "gateway .*", "gateway 10.51.10.254")]).status == "passed"


@pytest.mark.parametrize(("interface", "status"), [("eno3", "passed"), ("vmbr0", "failed")])
def test_corosync_port_may_be_restricted_to_its_interface(interface, status):
    preparation = [write(f"{node}/etc/nftables.conf", RULES) for node in NODES]
    rule = f'iifname {{ "lo", "{interface}" }} udp dport 5405'

    assert check(preparation, [sub("pve1/etc/nftables.conf", "udp dport 5405", rule)]).status == status


def test_advice_after_a_loss_leads_to_a_verdict():
    advice = check([], [*MOVE_GATEWAY, before_end("frobnicate all")]).advice
    losses, doubts = re.findall(r"--accept-loss ([^\s;]+)", advice), re.findall(r"--accept ([^\s;]+)", advice)

    assert doubts
    assert check_change("old", "new", accept_loss=losses, accept=doubts).status == "passed"


@pytest.mark.parametrize(
    ("port", "sources", "status"),
    [
        (5405, "10.51.50.0/24", "passed"),
        (5405, "10.51.50.12/32", "failed"),
        (5406, "10.51.50.0/24", "failed"),
        (4789, "10.51.50.0/24", "failed"),
    ],
)
def test_corosync_port_may_be_restricted_to_its_ring(port, sources, status):
    preparation = [write(f"{node}/etc/nftables.conf", RULES) for node in NODES]
    restriction = sub("pve1/etc/nftables.conf", f"udp dport {port}", f"ip saddr {sources} udp dport {port}")

    assert check(preparation, [restriction]).status == status


@pytest.mark.parametrize(("policy", "status"), [("ACCEPT", "passed"), ("DROP", "failed")])
def test_new_link_passes_the_proxmox_firewall_as_replies(policy, status):
    for side in ("old", "new"):
        files = Files(healthy_site().write(Path(side)))
        files.write("cluster.fw", f"[OPTIONS]\nenable: 1\npolicy_out: {policy}\n")
    old = Files(Path("old"))
    old.substitute("corosync.conf", r" *ring1_addr.*\n| *interface \{\s*linknumber: 1[^}]*\}\n", "")
    old.substitute("corosync.conf", r"config_version: \d+", "config_version: 1")

    report = check_change("old", "new")

    assert report.status == status
    if status == "passed":
        assert AssumptionCode.CONNECTION_TRACKING in {entry.code for entry in report.result.assumptions}


@pytest.mark.parametrize(("mode", "status"), [("802.3ad", "passed"), ("active-backup", "failed")])
def test_bond_with_one_member_negotiates_lacp(mode, status):
    settings = (
        " switchport trunk allowed vlan 10,60,100\n switchport mode trunk\n spanning-tree portfast trunk"
    )
    edits = [
        sub("cat1.cfg", "pve1 eno1", "pve1 eno1\n channel-group 1 mode active"),
        before_end(f"interface Port-channel1\n{settings}"),
        sub(FIRST, "bridge-ports eno1", "bridge-ports bond0"),
        append(FIRST, f"auto bond0\niface bond0 inet manual\n\tbond-slaves eno1\n\tbond-mode {mode}\n"),
    ]

    assert check([], edits).status == status
