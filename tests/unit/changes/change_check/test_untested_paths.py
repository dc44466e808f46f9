"""A change must not rely on a path or a vendor default that the running site has not tested."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.needs.delivery import Health
from multicast_harness import check_change, rehearse
from support.sites.switch_effect_sites import JUMBO, NODES, SINGLE, catalyst, routeros, write_site

pytestmark = pytest.mark.slow
PORTFAST = " spanning-tree portfast\n"
QUERIER = "ip igmp snooping querier address 10.0.0.250\nip igmp snooping querier\n"
BACKUP_BOND = (
    "auto bond0\niface bond0 inet static\n address 10.0.0.{number}/24\n bond-slaves eno1 eno2\n"
    " bond-mode active-backup\n bond-miimon 100\n bond-primary eno1\n"
)


def codes(findings):
    return {finding.code for finding in findings} - {None}


@pytest.mark.parametrize(
    ("permitted", "expected"),
    [("239.192.0.0 239.195.255.255", set()), ("239.255.0.0 239.255.255.255", {AssumptionCode.PROFILE_VALUE})],
    ids=["permitted", "denied"],
)
def test_igmp_filter_is_a_doubt_if_only_unverified_flooding_delivers_the_group(tmp_path, permitted, expected):
    top = f"{QUERIER}ip igmp profile 10\n permit\n range {permitted}"
    old = write_site(tmp_path / "old", catalyst(QUERIER), transport="udp")
    new = write_site(tmp_path / "new", catalyst(top, f"{PORTFAST} ip igmp filter 10\n"), transport="udp")

    report = check_change(old, new, lab=False)

    assert (report.status, codes(report.unverified)) == ("unverified" if expected else "passed", expected)
    assert codes(rehearse(old, new, lab=False).open_doubts) == expected


def test_flooding_on_which_the_running_site_depends_is_not_a_doubt(tmp_path):
    old = write_site(tmp_path / "old", catalyst(), transport="udp")
    new = write_site(tmp_path / "new", catalyst("ip igmp snooping vlan 20 immediate-leave"), transport="udp")

    assert not codes(check_change(old, new, lab=False).unverified)


def nexus(name, host_mtu, link_mtu):
    """Return one of two switches. Its last port has the default MTU, in a VLAN that the nodes do not use."""
    peer, card = ("fir", 1) if name == "ash" else ("ash", 2)
    text = f"!Command: show running-config\nhostname {name}\nvlan 1,20,30\n"
    for number in NODES:
        text += (
            f"interface Ethernet1/{number}\n description n{number} eno{card}\n switchport access vlan 20\n"
        )
        text += f" spanning-tree port type edge\n mtu {host_mtu}\n"
    text += f"interface Ethernet1/49\n description {peer} Eth1/49\n switchport mode trunk\n mtu {link_mtu}\n"
    return text + "interface Ethernet1/30\n description printer\n switchport access vlan 30\n"


@pytest.mark.parametrize(
    ("link_mtu", "health", "status"), [(9216, Health.HEALTHY, "passed"), (1500, Health.DEGRADED, "failed")]
)
def test_jumbo_frames_must_cross_the_link_to_the_backup_switch(tmp_path, link_mtu, health, status):
    switch, files = nexus("ash", 9216, link_mtu), {"fir.cfg": nexus("fir", 9216, link_mtu)}
    old = write_site(tmp_path / "old", switch, BACKUP_BOND, files=files)
    new = write_site(tmp_path / "new", switch, f"{BACKUP_BOND} mtu 9000\n", files=files)

    report = check_change(old, new, lab=False)

    (link,) = [need.after for need in report.needs if need.latest.name == "link0"]
    assert (link.health, report.status) == (health, status)


def test_larger_host_mtu_is_unverified_if_another_port_of_its_vlan_lacks_it(tmp_path):
    switch = nexus("ash", 9216, 9216).replace("access vlan 30", "access vlan 20")
    old, new = write_site(tmp_path / "old", switch, SINGLE), write_site(tmp_path / "new", switch, JUMBO)

    assert check_change(old, new, lab=False).status == "unverified"


@pytest.mark.parametrize(("percent", "doubts"), [(20, 0), (1, 3)])
def test_rehearsal_doubts_only_a_storm_control_limit_that_the_cluster_may_reach(tmp_path, percent, doubts):
    limited = catalyst(QUERIER, f"{PORTFAST} storm-control multicast level {percent}.00\n")
    old = write_site(tmp_path / "old", catalyst(QUERIER), transport="udp")
    new = write_site(tmp_path / "new", limited, transport="udp")

    assert len([doubt for doubt in rehearse(old, new, lab=False).open_doubts if doubt.line]) == doubts


def test_rehearsal_lists_new_ingress_filtering_as_an_assumption(tmp_path):
    filtered = routeros().replace("edge=yes", "edge=yes ingress-filtering=yes")

    result = rehearse(
        write_site(tmp_path / "old", routeros()), write_site(tmp_path / "new", filtered), lab=False
    )

    assert not [doubt for doubt in result.open_doubts if doubt.line]
    assert AssumptionCode.CLUSTER_TRAFFIC_ONLY in codes(result.assumptions)


def test_accept_loss_covers_a_vlan_in_which_no_other_port_is_known(tmp_path):
    uplink = "interface GigabitEthernet1/0/24\n description core\n switchport mode trunk\n"
    old, new = (
        write_site(tmp_path / name, catalyst("vlan 30") + f"{uplink} switchport trunk allowed vlan {vlans}\n")
        for name, vlans in (("old", "20,30"), ("new", "20"))
    )

    assert check_change(old, new, accept_loss=["vlan:40"], lab=False).status == "unverified"
    report = check_change(old, new, accept_loss=["vlan:30"], lab=False)
    assert (report.status, report.unmatched_losses) == ("passed", [])


@pytest.mark.parametrize(("tool", "api"), [("ifupdown", "Proxmox VE API"), ("netplan", "pcsd")])
def test_config_version_suggests_proxmox_only_with_its_network_tool(tmp_path, tool, api):
    site = write_site(tmp_path, catalyst())
    for number in NODES if tool == "netplan" else ():
        (site / f"n{number}/etc/network/interfaces").unlink()
        (site / f"n{number}/etc/netplan").mkdir()
        text = f"network:\n  version: 2\n  ethernets:\n    eno1:\n      addresses: [10.0.0.{number}/24]\n"
        (site / f"n{number}/etc/netplan/01.yaml").write_text(text)

    needs = rehearse(site, step=["restart n1"], lab=False).runbook.trial.final_needs

    assert needs["api"].title.startswith(api)


def dell(vlans):
    text = '!Current Configuration:\n!System Description "Dell Networking N2024, 6.3.3.10"\nconfigure\n'
    text += 'vlan 20,21,30\nexit\nhostname "ash"\n'
    for number in NODES:
        text += f'interface Gi1/0/{number}\ndescription "n{number} eno1"\nspanning-tree portfast\n'
        text += "switchport mode general\nswitchport general pvid 20\n"
        text += f"switchport general allowed vlan add {vlans}\n"
        text += "switchport general allowed vlan add 21 tagged\nexit\n"
    return text


@pytest.mark.parametrize(("untagged", "status"), [("20", "passed"), ("20,30", "unverified")])
def test_new_link_on_a_general_port_is_a_doubt_only_with_several_untagged_vlans(tmp_path, untagged, status):
    host = SINGLE + "auto eno1.21\niface eno1.21 inet static\n address 10.0.1.{number}/24\n"
    old, new = (write_site(tmp_path / version, dell(untagged), host) for version in ("old", "new"))
    text = (new / "corosync.conf").read_text().replace("config_version: 1", "config_version: 2")
    for number in NODES:
        ring = f"ring0_addr: 10.0.0.{number}"
        text = text.replace(ring, f"{ring}\nring1_addr: 10.0.1.{number}")
    (new / "corosync.conf").write_text(text)

    assert check_change(old, new, lab=False).status == status
