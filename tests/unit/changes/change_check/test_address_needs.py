"""Every address of a node is a need, and accepting the loss of a port does not accept the loss of a need."""

import shutil
from copy import deepcopy
from ipaddress import IPv4Interface
from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.change_check.gate import ChangeCheck
from multicast_harness import check_change, rehearse
from support.changes.address_edits.site import (
    GATEWAY_KINDS,
    GUESTS,
    MANAGEMENT,
    NODES,
    STORAGE,
    UNUSED,
    Address,
    healthy_site,
    node_address,
)
from support.sites.editing import Files, append, sub, write
from support.sites.layouts import LAYOUTS

pytestmark = pytest.mark.slow
GATEWAY, NEW_SUBNET, STORAGE_SUBNET = "gateway:10.51.10.1", "subnet:10.51.45.0/24", "subnet:10.51.60.0/24"
INTERFACES = "pve*/etc/network/interfaces"


@pytest.fixture(autouse=True)
def without_simulation(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(ChangeCheck, "networks", ())


def versions(*arguments, **options):
    return healthy_site(*arguments, **options), healthy_site(*arguments, **options)


def check(old, new, **options):
    return check_change(old.write(Path("old")), new.write(Path("new")), **options)


def check_layout(layout, *edits, preparation=(), **options):
    for side, side_edits in (("old", preparation), ("new", (*preparation, *edits))):
        shutil.copytree(LAYOUTS / layout, side)
        for edit in side_edits:
            edit(Files(Path(side)))
    return check_change("old", "new", **options)


def worse(report):
    return {need["name"]: need["after"] for need in report.as_data()["needs"] if need["is_worse"]}


def assumed(report):
    return {assumption.code for assumption in report.result.assumptions}


def add_network(site, *, is_allowed):
    for node in NODES:
        site.addresses[node, UNUSED] = Address(value=node_address(node, UNUSED), tag=UNUSED)
        if is_allowed:
            site.ports[node, "eno1"].allowed.add(UNUSED)


@pytest.mark.parametrize("kind", GATEWAY_KINDS)
def test_accepted_port_loss_does_not_accept_the_loss_of_the_gateway(kind):
    old, new = versions(kind, is_tagged=False)
    for node in NODES:
        new.ports[node, "eno1"].untagged = 1
        new.ports[node, "eno1"].allowed.add(1)

    report = check(old, new, accept_loss=["cat1:"], accept_degraded=True)

    assert (report.status, worse(report)[GATEWAY]) == ("failed", "broken")


@pytest.mark.parametrize(
    ("kind", "device", "status"),
    [
        ("described", "router", "failed"),
        ("described", "printer", "passed"),
        ("undescribed", "router", "unverified"),
    ],
)
def test_description_identifies_the_port_of_an_unknown_gateway(kind, device, status):
    old, new = versions(kind)
    new.ports[device, "eth0"].is_down = True

    report = check(old, new, accept_loss=["cat1:"])

    assert report.status == status
    assert not any(step.accept for step in report.next_steps)
    assert (AssumptionCode.NETWORK_PLACEMENT in assumed(report)) == (status == "passed")


def test_new_gateway_outside_the_input_is_a_doubt():
    report = check_layout("lacp-mikrotik", sub(INTERFACES, "gateway .*", "gateway 10.44.10.254"))

    assert AssumptionCode.GATEWAY_PLACEMENT in {item.code for item in report.unverified}


@pytest.mark.parametrize(
    ("is_allowed", "ignored", "status"),
    [(True, [], "passed"), (False, [], "failed"), (False, [NEW_SUBNET], "passed")],
)
def test_new_vlan_must_be_on_the_trunks(is_allowed, ignored, status):
    old, new = versions()
    add_network(new, is_allowed=is_allowed)

    assert check(old, new, ignore_needs=ignored).status == status


def test_new_vlan_must_be_on_the_bridges():
    old = healthy_site()
    for vlans in old.bridge_vlans.values():
        vlans.remove(UNUSED)
    new = deepcopy(old)
    add_network(new, is_allowed=True)

    assert worse(check(old, new)) == {NEW_SUBNET: "broken"}


def test_rehearsal_fails_if_a_new_address_does_not_work():
    old, new = versions()
    add_network(new, is_allowed=False)

    result = rehearse(old.write(Path("old")), new.write(Path("new")), lab=False)

    assert (result.as_data()["status"], worse(result.end_state)) == ("failed", {NEW_SUBNET: "broken"})


def test_new_address_depends_on_ignored_lines_of_its_vlan():
    old, new = versions()
    add_network(new, is_allowed=True)
    for side, site in (("old", old), ("new", new)):
        Files(site.write(Path(side))).substitute("cat1.cfg", "^vtp", "vlan filter MAP vlan-list 45\nvtp")

    assert [item.line for item in check_change("old", "new").unverified] == [3]


@pytest.mark.parametrize(("protocol", "expected"), [("ip", {NEW_SUBNET: "broken"}), ("udp", {})])
def test_access_list_breaks_a_subnet_only_if_it_denies_every_service(protocol, expected):
    old, new = versions()
    add_network(new, is_allowed=True)
    rules = (
        f"ip access-list extended EDGE\n deny {protocol} 10.51.45.0 0.0.0.255 any\n permit ip any any\nend"
    )
    for side, site in (("old", old), ("new", new)):
        files = Files(site.write(Path(side)))
        files.substitute("cat1.cfg", "pve1 eno1", r"\g<0>\n ip access-group EDGE in")
        files.substitute("cat1.cfg", "^end", rules)

    report = check_change("old", "new")

    assert worse(report) == expected
    assert AssumptionCode.CLUSTER_TRAFFIC_ONLY in assumed(report)


def test_virtual_address_of_a_switch_is_a_duplicate():
    interface = "interface Vlan100\n ip address 10.51.100.2 255.255.255.0\n vrrp 1 ip 10.51.100.1\nend"
    stanza = "auto vmbr0.100\niface vmbr0.100 inet static\n\taddress 10.51.100.1/24\n"

    report = check_layout(
        "two-links-catalyst",
        append("pve1/etc/network/interfaces", stanza),
        preparation=[sub("cat1.cfg", "^end", interface)],
        accept_degraded=True,
    )

    assert (report.status, worse(report)) == ("failed", {"subnet:10.51.100.0/24": "broken"})


def test_bridges_without_a_card_may_share_an_address():
    stanza = "auto vmbr9\niface vmbr9 inet static\n\taddress 10.99.0.1/24\n\tbridge-ports none\n"

    assert worse(check_layout("two-links-catalyst", append(INTERFACES, stanza))) == {}


@pytest.mark.parametrize("breaks_another_node", [False, True])
def test_existing_fault_is_only_listed_and_hides_no_new_fault(breaks_another_node):
    old = healthy_site()
    old.ports["pve3", "eno1"].allowed.remove(STORAGE)
    new = deepcopy(old)
    new.addresses["pve1", STORAGE].value = IPv4Interface("10.51.60.21/24")
    if breaks_another_node:
        new.ports["pve2", "eno1"].allowed.remove(STORAGE)

    report = check(old, new, accept_loss=["cat1:", "pve1:"])

    assert [need.latest.name for need in report.needs if need.is_faulty] == [STORAGE_SUBNET]
    assert report.status == ("failed" if breaks_another_node else "passed")


@pytest.mark.parametrize(
    ("is_repaired", "ignored", "status"),
    [(False, [], "failed"), (False, [STORAGE_SUBNET], "passed"), (True, [], "passed")],
)
def test_existing_fault_fails_if_the_cluster_must_be_healthy(is_repaired, ignored, status):
    old = healthy_site()
    old.ports["pve3", "eno1"].allowed.remove(STORAGE)
    new = healthy_site() if is_repaired else old

    assert check(old, new, require_healthy=True, ignore_needs=ignored).status == status


@pytest.mark.parametrize(
    ("need", "added", "ignored", "status"),
    [
        (STORAGE_SUBNET, UNUSED, [], "failed"),
        (STORAGE_SUBNET, UNUSED, [STORAGE_SUBNET], "passed"),
        (STORAGE_SUBNET, STORAGE, [], "passed"),
        (GATEWAY, UNUSED, [], "failed"),
    ],
)
def test_rehearsal_fails_if_a_fix_leaves_an_existing_fault(need, added, ignored, status):
    old = healthy_site()
    if need == GATEWAY:
        old.gateway_vlan = GUESTS
    else:
        old.ports["pve3", "eno1"].allowed.remove(STORAGE)
    new = deepcopy(old)
    new.ports["pve3", "eno1"].allowed.add(added)

    report = check(old, new, require_healthy=True, ignore_needs=ignored)
    result = rehearse("old", "new", lab=False, ignore_needs=ignored)

    assert (report.status, result.end_state.status) == (status, status)
    failed = [change.latest.name for change in result.end_state.failed_needs]
    assert (need in failed) is (status == "failed")
    assert (result.as_data()["status"] == "failed") is (status == "failed")


@pytest.mark.parametrize(("other_vlan", "status"), [(MANAGEMENT, "passed"), (STORAGE, "failed")])
def test_port_move_needs_no_option_unless_it_leaves_another_device_behind(other_vlan, status):
    old = healthy_site()
    old.ports["printer", "eth0"].untagged = other_vlan
    new = deepcopy(old)
    for node in NODES:
        new.addresses[node, STORAGE] = Address(value=node_address(node, STORAGE), card="eno2")
        new.ports[node, "eno2"].untagged = UNUSED
        new.ports[node, "eno1"].allowed = {MANAGEMENT, GUESTS}

    assert check(old, new).status == status


def test_uplink_on_another_bridge_cuts_off_its_node():
    report = check_layout(
        "lacp-mikrotik",
        sub("crs.rsc", "bridge interface=bond-pve3", "other interface=bond-pve3"),
        sub("crs.rsc", r",bond-pve3 (vlan-ids=\d+)", r" \1\nadd bridge=other tagged=bond-pve3 \1"),
        preparation=[sub("crs.rsc", "^/interface ethernet", r"add name=other vlan-filtering=yes\n\g<0>")],
        accept_loss=["crs:bond-pve3"],
    )

    assert (report.status, report.as_data()["fenced"]) == ("failed", ["pve3"])


@pytest.mark.parametrize(("nodes", "is_doubted"), [("pve1", True), ("pve*", False)])
def test_every_member_must_resolve_a_new_ring_name(nodes, is_doubted):
    report = check_layout(
        "two-links-catalyst",
        sub("corosync.conf", "10.51.50.11", "ring-a"),
        append(f"{nodes}/etc/hosts", "10.51.50.11 ring-a\n"),
    )

    assert (AssumptionCode.NAME_RESOLUTION in {item.code for item in report.unverified}) == is_doubted


@pytest.mark.parametrize(
    ("address", "status"), [("127.0.1.1", "failed"), ("192.0.2.7", "unverified"), ("10.51.50.11", "passed")]
)
def test_later_line_for_a_ring_name_is_not_ignored(address, status):
    report = check_layout(
        "two-links-catalyst",
        append("pve1/etc/hosts", f"{address} ring-a\n"),
        preparation=[
            sub("corosync.conf", "10.51.50.11", "ring-a"),
            append("pve*/etc/hosts", "10.51.50.11 ring-a\n"),
        ],
    )

    assert report.status == status


@pytest.mark.parametrize(
    ("loopback", "expected"), [("", {"own-token": "broken"}), ("-A INPUT -i lo -j ACCEPT\n", {})]
)
def test_firewall_must_pass_the_token_that_a_node_sends_to_itself(loopback, expected):
    file = "pve1/etc/iptables/rules.v4"
    rules = f"{loopback}-A INPUT -s 10.44.10.12/31 -j ACCEPT\n-A INPUT -p udp --dport 5405 -j DROP\nCOMMIT"
    preparation = [
        write(file, "*filter\n:INPUT ACCEPT [0:0]\nCOMMIT\n"),
        sub("corosync.conf", "secauth: on", "transport: udpu"),
    ]

    report = check_layout("lacp-mikrotik", sub(file, "COMMIT", rules), preparation=preparation)

    assert worse(report) == expected
