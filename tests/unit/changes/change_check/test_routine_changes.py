"""Routine changes pass, and the mistakes that resemble them do not."""

import re
import shutil
from pathlib import Path

import pytest
from multicast_harness import check_change
from multicast_harness._internal.assumptions import AssumptionCode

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
        [*NO_BRIDGES, sub("cat1.cfg", "printer", "pve1 ipmi")],
        [*NO_BRIDGES, NO_PRINTER, before_end("interface Vxlan1\n vxlan vlan 10 vni 10010")],
    ],
    ids=["printer", "guests", "management controller", "overlay"],
)
def test_gateway_with_possible_other_users_is_lost(preparation):
    assert [loss.selector for loss in check(preparation, MOVE_GATEWAY).losses] == ["cat1:Vlan10"]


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


@pytest.mark.parametrize(("native_vlan", "is_doubted"), [(10, False), (100, True)])
def test_need_decides_a_gateway_that_moves_to_another_interface(native_vlan, is_doubted):
    overlay = before_end("interface Vxlan1\n vxlan vlan 100 vni 10100")
    edits = [
        sub(FIRST, r"vmbr0\.10\b", "vmbr0"),
        sub("cat1.cfg", r"pve1 eno1\n.*", f"pve1 eno1\n switchport trunk native vlan {native_vlan}"),
    ]

    assert any("gateway" in doubt.text for doubt in check([overlay], edits).unverified) == is_doubted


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
