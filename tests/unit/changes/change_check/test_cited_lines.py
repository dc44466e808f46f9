"""A failure cites the changed line, the right MLAG peer and no default of a stand-in."""

import shutil

import pytest

from _mcast.errors import HarnessError
from _mcast_site.api.changes import check_change
from _mcast_site.changes.change_check.cluster_needs import responsible_lines
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.switching import ActivePort, Leg
from support.sites.editing import append, sub, write

NODES = ("pve1", "pve2", "pve3")
INTERFACES, FIREWALL = "etc/network/interfaces", "etc/pve/firewall/cluster.fw"
GUEST = write(
    "pve1/etc/pve/nodes/pve1/qemu-server/7.conf", "net0: virtio=BC:24:11:00:00:07,bridge=vmbr0,tag=100\n"
)
PRUNE_GUESTS = sub("cat1.cfg", "allowed vlan 10,100", "allowed vlan 10")
CEPH = write("pve1/etc/pve/ceph.conf", "[global]\npublic_network = 10.51.50.0/24\n")
JUMBO = sub(f"pve1/{INTERFACES}", "(address 10.51.50.11/24)", r"\1\n\tmtu 9000")


def only_first_node(files):
    files.remove("pve[23]")


def further_subnet(files):
    for number, node in enumerate(NODES, 1):
        stanza = f"\nauto eno3.7\niface eno3.7 inet static\n\taddress 10.7.0.{number}/24\n"
        files.substitute(f"{node}/{INTERFACES}", r"\Z", stanza)
    files.substitute("cat1.cfg", "access vlan 50\n.*access", "trunk native vlan 50\n switchport mode trunk")
    files.substitute("cat1.cfg", "^vlan 10$", "vlan 7\nvlan 10")


def cited(report):
    return [(culprit.file.split("/new/")[1], culprit.text) for culprit in report.responsible]


def need(report, name):
    return next(change.after for change in report.needs if change.latest.name == name)


@pytest.mark.slow
def test_broken_tunnel_cites_each_copy_of_the_disabled_firewall_rule(edit_cluster):
    rule = "IN ACCEPT -source 10.7.0.0/24 -p udp -dport 4789"
    zones = "vxlan: overlay\n\tpeers 10.7.0.1,10.7.0.2,10.7.0.3\n"
    old = [write(f"{node}/{FIREWALL}", f"[OPTIONS]\nenable: 1\n[RULES]\n{rule}\n") for node in NODES]
    old += [write("pve1/etc/pve/sdn/zones.cfg", zones), further_subnet]
    report = check_change(*edit_cluster(old, [*old, sub(f"*/{FIREWALL}", "^IN", "|IN")]))
    assert cited(report) == [(f"{node}/{FIREWALL}", f"|{rule}") for node in NODES]
    assert not report.unverified


@pytest.mark.slow
def test_broken_migration_network_cites_the_address_instead_of_datacenter_cfg(edit_cluster):
    old = [write("pve1/etc/pve/datacenter.cfg", "migration: secure,network=10.51.50.0/24\n")]
    report = check_change(*edit_cluster(old, [*old, sub(f"pve2/{INTERFACES}", "50.12", "55.12")]))
    assert [rejection.is_indirect for rejection in report.result.rejections] == [True]
    assert cited(report) == [(f"pve2/{INTERFACES}", "address 10.51.55.12/24")]


@pytest.mark.slow
def test_outage_precedes_the_hosts_entry_that_a_mistyped_address_makes_stale(edit_cluster):
    report = check_change(*edit_cluster(new=[sub(f"pve1/{INTERFACES}", "10.11/24", "11.11/24")]))
    assert "etc/hosts" in report.sections[-1].lines[0]
    assert "etc/hosts" not in report.verdict
    assert cited(report) == [(f"pve1/{INTERFACES}", "address 10.51.11.11/24")]


@pytest.mark.slow
def test_degraded_need_cites_only_the_line_that_causes_it(edit_cluster):
    harmless = sub(f"pve2/{INTERFACES}", "bridge-vids 2-4094", "bridge-vids 2-4000")
    smaller = append(f"pve1/{INTERFACES}", "\tmtu 1400\n")
    report = check_change(*edit_cluster([further_subnet], [further_subnet, smaller, harmless]))
    assert [change.latest.name for change in report.failed_needs] == ["subnet:10.7.0.0/24"]
    assert cited(report) == [(f"pve1/{INTERFACES}", "mtu 1400")]


@pytest.mark.slow
def test_fault_keeps_its_place_if_the_search_reaches_its_limit(edit_cluster, monkeypatch):
    monkeypatch.setattr(responsible_lines, "_MAX_TRIALS", 1)
    report = check_change(*edit_cluster([GUEST], [GUEST, PRUNE_GUESTS]))
    (culprit,) = report.result.rejections[0].responsible
    assert culprit.file.endswith("7.conf")


@pytest.mark.slow
@pytest.mark.parametrize("guests", [[GUEST], []], ids=["guest in the input", "only the loss"])
def test_lost_guest_vlan_is_not_listed_as_healthy(edit_cluster, guests):
    report = check_change(*edit_cluster(guests, [*guests, PRUNE_GUESTS]))
    assert report.status == "failed"
    assert "guest-vlans" in {change.latest.name for change in report.result.needs.changes}
    names = {entry["name"] for entry in report.as_data()["needs"]}
    assert "guest-vlans" not in names
    assert "quorum" in names
    assert not any("guests' VLANs" in line for line in report.lines(show_all=True))


@pytest.mark.slow
def test_quorum_is_not_listed_as_healthy_beside_an_invalid_cluster_configuration(edit_cluster):
    report = check_change(*edit_cluster(new=[append("corosync.conf", "}\n")]))
    assert report.status == "failed"
    assert "quorum" not in {entry["name"] for entry in report.as_data()["needs"]}


@pytest.mark.slow
def test_larger_mtu_is_unverified_without_the_files_of_the_other_nodes(edit_cluster):
    old = [only_first_node, CEPH]
    report = check_change(*edit_cluster(old, [*old, JUMBO]))
    assert (report.status, need(report, "ceph-public").health) == ("unverified", Health.UNKNOWN)


@pytest.mark.slow
@pytest.mark.parametrize(("rule", "health"), [("IN Ceph(ACCEPT)", Health.UNKNOWN), ("", Health.BROKEN)])
def test_missing_host_firewall_of_a_stand_in_breaks_no_need(edit_cluster, rule, health):
    old = [only_first_node, CEPH, write(f"pve1/{FIREWALL}", "[OPTIONS]\nenable: 0\n")]
    old.append(write("pve1/etc/pve/nodes/pve1/host.fw", f"[RULES]\n{rule}\n"))
    report = check_change(*edit_cluster(old, [*old, sub(f"pve1/{FIREWALL}", "0", "1")]))
    assert need(report, "ceph-public").health is health
    assert report.status != "passed"


LEGS = (
    Leg("leaf1", "Po1 on leaf1", frozenset({10, 20}), 9000, "leaf1.cfg:5"),
    Leg("leaf2", "Po2 on leaf2", frozenset({10, 30}), 1500, "leaf2.cfg:6"),
)
MLAG = ActivePort(
    key=("leaf1+leaf2", "mlag1"),
    switch="leaf1",
    title="Po1 on leaf1",
    vlans=frozenset({10}),
    untagged=None,
    mtu=1500,
    location="leaf1.cfg:5",
    legs=LEGS,
)


@pytest.mark.parametrize(("vlan", "leg"), [(10, 0), (20, 1), (30, 0), (40, 0)])
def test_mlag_cites_the_leg_that_lacks_a_vlan(vlan, leg):
    assert MLAG.title_lacking(vlan) == f"{LEGS[leg].title} ({LEGS[leg].location})"


def test_mlag_names_the_leg_of_a_switch_and_the_leg_with_the_smallest_mtu():
    assert (MLAG.title_on("leaf2"), MLAG.title_on("leaf3")) == ("Po2 on leaf2", "Po1 on leaf1")
    assert MLAG.narrowest_title == "Po2 on leaf2"


@pytest.mark.slow
@pytest.mark.parametrize("changed", ["leaf1", "leaf2"])
def test_broken_link_names_the_mlag_peer_that_changes(edit_cluster, changed):
    def leaf(name):
        text = f"! device: {name} (DCS-7050SX, EOS-4.28.3M)\nhostname {name}\nvlan 10,50\n"
        text += "interface Port-Channel9\n   switchport mode trunk\n"
        text += "interface Ethernet9\n   channel-group 9 mode active\n"
        for number, node in enumerate(NODES, 1):
            card = "eno1" if name == "leaf1" else "eno2"
            text += f"interface Port-Channel{number}\n   switchport trunk allowed vlan 10,50\n"
            text += f"   switchport mode trunk\n   mlag {number}\n"
            text += f"interface Ethernet{number}\n   description {node} {card}\n"
            text += f"   channel-group {number} mode active\n"
        return write(
            f"{name}.cfg", text + "mlag configuration\n   domain-id rack\n   peer-link Port-Channel9\n"
        )

    def node(number):
        text = "auto bond0\niface bond0 inet manual\n\tbond-slaves eno1 eno2\n\tbond-mode 802.3ad\n"
        for vlan in (10, 50):
            text += (
                f"auto bond0.{vlan}\niface bond0.{vlan} inet static\n\taddress 10.51.{vlan}.1{number}/24\n"
            )
        return write(f"pve{number}/{INTERFACES}", text)

    old = [lambda files: files.remove("cat1.cfg"), leaf("leaf1"), leaf("leaf2"), node(1), node(2), node(3)]
    report = check_change(
        *edit_cluster(old, [*old, sub(f"{changed}.cfg", "allowed vlan 10,50", "allowed vlan 10")])
    )
    assert need(report, "link0").health is Health.BROKEN
    assert f"on {changed} (" in need(report, "link0").reason
    assert f"new/{changed}.cfg:" in need(report, "link0").reason


@pytest.mark.parametrize(
    ("outer", "inner", "folder", "is_edited"),
    [
        ("new", "old", "old", False),
        ("new", "old", "old", True),
        ("new", "old", "a/b", False),
        ("old", "new", "new", False),
    ],
)
def test_folder_with_a_copy_of_the_other_version_is_rejected(
    edit_cluster, tmp_path, outer, inner, folder, is_edited
):
    sites = edit_cluster(new=[PRUNE_GUESTS])
    shutil.copytree(tmp_path / inner, tmp_path / outer / folder)
    if is_edited:
        (tmp_path / outer / folder / "cat1.cfg").write_text("hostname cat1\n")
    with pytest.raises(HarnessError, match=f"{outer} contains a copy of .*{inner}; move .*{outer}/{folder} "):
        check_change(*sites)


@pytest.mark.parametrize(
    "new",
    [
        {"host/interfaces": "auto a\niface a inet dhcp\n"},
        {"interfaces": "auto a\niface a inet dhcp\n", "n2/interfaces": "auto b\niface b inet dhcp\n"},
    ],
    ids=["moved file", "further host"],
)
def test_subfolder_that_is_not_a_copy_is_evaluated(check_hosts, new):
    assert check_hosts("auto a\niface a inet dhcp\n", new).status in {"passed", "unverified"}
