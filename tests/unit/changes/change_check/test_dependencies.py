"""An unchanged line that the model ignores counts only if the cluster's traffic crosses it in a new way."""

import shutil
from pathlib import Path

import pytest

from _mcast_site.changes.change_check.cluster_needs.dependencies import LineDependencies
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.load import load_site
from multicast_harness import check_change, rehearse
from support.sites import collected_sites
from support.sites.switch_effect_sites import NODES, SINGLE, catalyst, write_site

LAYOUTS = Path(__file__).parents[4] / "support/layouts"
AUTHENTICATION = " dot1x pae authenticator\n"
POLICY = "class-map match-all VOICE\n match dscp 46\npolicy-map EDGE\n class VOICE\n  {action}\n"


def switch(number, top="", port=""):
    """Return a switch with a port for each node. ``port`` holds further lines for the port of db3."""
    text = f"version 16.12\nhostname sw{number}\nvtp mode transparent\nspanning-tree mode rapid-pvst\n"
    text += f"{top}vlan 10\nvlan 30\n"
    for node in (1, 2, 3):
        text += f"interface GigabitEthernet1/0/{node}\n description db{node} eno{number}\n"
        text += " switchport access vlan 10\n switchport mode access\n spanning-tree portfast\n"
    text += port
    text += f"interface GigabitEthernet1/0/24\n description sw{3 - number} Gi1/0/24\n switchport mode trunk\n"
    return text + "end\n"


def bonded_site(folder, first=None, second=None):
    """Write three nodes whose bonds prefer sw1 and fail over to sw2."""
    shutil.copytree(LAYOUTS / "netplan-aruba", folder, ignore=shutil.ignore_patterns("*.cfg"))
    (folder / "sw1.cfg").write_text(first or switch(1))
    (folder / "sw2.cfg").write_text(second or switch(2))
    return folder


def replace_text(folder, pattern, old, new):
    paths = sorted(folder.glob(pattern))
    assert paths
    for path in paths:
        assert old in path.read_text()
        path.write_text(path.read_text().replace(old, new))


def cited(findings):
    """Return the name of the file and the first word of each unchanged line among some findings."""
    lines = [item for item in findings if item.line and not item.change]
    return {(Path(item.file).name, item.text.split()[0]) for item in lines}


def restart(site, name):
    return rehearse(site, step=[f"restart {name}"], fencing="none", lab=False)


@pytest.mark.parametrize(
    ("top", "port", "word"),
    [
        ("", AUTHENTICATION, "dot1x"),
        ("", " switchport port-security\n", "switchport"),
        ("", " frobnicate\n", "frobnicate"),
        ("frobnicate\n", "", "frobnicate"),
        ("ip arp inspection vlan 10\n", "", "ip"),
        (
            POLICY.format(action="police 8000 exceed-action drop"),
            " service-policy input EDGE\n",
            "service-policy",
        ),
        ("", " link state group 1 downstream\n", "link"),
    ],
)
def test_failover_depends_on_the_lines_of_the_backup_path(tmp_path, top, port, word):
    site = bonded_site(tmp_path / "site", second=switch(2, top, port))

    assert cited(restart(site, "sw1").unapplied) == {("sw2.cfg", word)}


@pytest.mark.parametrize(
    ("top", "port"),
    [
        ("ip arp inspection vlan 30\n", ""),
        (POLICY.format(action="set dscp ef"), " service-policy input EDGE\n"),
        ("", " storm-control multicast level 1.00\n storm-control action shutdown\n"),
        ("udld aggressive\nwsma agent exec\n", ""),
    ],
)
def test_failover_ignores_lines_that_cannot_drop_its_traffic(tmp_path, top, port):
    site = bonded_site(tmp_path / "site", second=switch(2, top, port))

    assert cited(restart(site, "sw1").unapplied) == set()


def test_trusted_ports_are_exempt_from_arp_inspection(tmp_path):
    inspecting = switch(2, "ip arp inspection vlan 10\n")
    trusting = inspecting.replace(" switchport mode", " ip arp inspection trust\n switchport mode")

    assert cited(restart(bonded_site(tmp_path / "site", second=trusting), "sw1").unapplied) == set()


def test_line_on_the_active_path_is_only_listed(tmp_path):
    site = bonded_site(tmp_path / "site", first=switch(1, port=AUTHENTICATION))

    result = restart(site, "sw2")

    assert cited(result.unapplied) == set()
    assert ("sw1.cfg", "dot1x") in {(Path(entry.file).name, entry.text[:5]) for entry in result.assumptions}


def test_bond_without_a_primary_member_has_tested_neither_path(tmp_path):
    site = bonded_site(tmp_path / "site", first=switch(1, port=AUTHENTICATION))
    replace_text(site, "*/etc/netplan/*", "        primary: eno1\n", "")

    assert cited(restart(site, "sw2").unapplied) == {("sw1.cfg", "dot1x")}


def test_reviewed_line_of_a_step_can_be_accepted(tmp_path):
    site = bonded_site(tmp_path / "site", second=switch(2, port=AUTHENTICATION))
    (finding,) = (item for item in restart(site, "sw1").unapplied if item.line)

    accept = [f"{finding.file}:{finding.line}"]
    result = rehearse(site, step=["restart sw1"], fencing="none", lab=False, accept=accept)

    assert result.accepted == [finding]
    assert result.unmatched == []
    assert len(result.open_doubts) == 1  # No lab has run.


@pytest.mark.parametrize(
    ("command", "is_doubtful"),
    [
        ("tc qdisc add dev eno2 root netem loss 100%", True),
        ("iptables -A INPUT -p udp --dport 5405 -j DROP", True),
        ("iptables -t nat -A PREROUTING -p tcp --dport 22 -j DNAT --to 10.0.0.2:22", True),
        ("iptables -A CUSTOM -j DROP", True),
        ("iptables -t nat -A PREROUTING -i bond0 -p tcp --dport 80 -j DNAT --to 10.0.0.2:80", False),
        ("iptables -t nat -A POSTROUTING -s '10.0.0.0/24' -o bond0 -j MASQUERADE", False),
    ],
)
def test_hook_of_a_host_counts_if_it_can_act_on_the_new_traffic(tmp_path, command, is_doubtful):
    site = bonded_site(tmp_path / "site")
    shutil.rmtree(site / "db3/etc/netplan")
    (site / "db3/etc/network").mkdir()
    (site / "db3/etc/network/interfaces").write_text(
        "auto bond0\niface bond0 inet static\n address 10.48.10.13/24\n bond-slaves eno1 eno2\n"
        " bond-mode active-backup\n bond-primary eno1\n bond-miimon 100\n"
        f" post-up {command}\n"
    )

    assert cited(restart(site, "sw1").unapplied) == ({("interfaces", "post-up")} if is_doubtful else set())


@pytest.mark.parametrize(
    ("setting", "expected"),
    [(" vrf mgmt\n", {("interfaces", "vrf")}), (" post-up ip link set eno2 multicast off\n", set())],
    ids=["vrf", "multicast"],
)
def test_new_unicast_link_depends_on_the_host_settings_that_can_drop_it(tmp_path, setting, expected):
    text = catalyst()
    for number in NODES:
        text += f"interface GigabitEthernet2/0/{number}\n description n{number} eno2\n"
        text += " switchport mode access\n switchport access vlan 21\n"
    host = SINGLE + "auto eno2\niface eno2 inet static\n address 10.0.1.{number}/24\n" + setting
    old, new = (write_site(tmp_path / version, text, host) for version in ("old", "new"))
    replace_text(new, "corosync.conf", "config_version: 1", "config_version: 2")
    for number in NODES:
        ring = f"ring0_addr: 10.0.0.{number}"
        replace_text(new, "corosync.conf", ring, f"{ring}\nring1_addr: 10.0.1.{number}")

    assert cited(check_change(old, new, lab=False).unverified) == expected


def check_new_device(tmp_path, address, first):
    """Check the addition of a quorum device, which is new TCP traffic on the existing paths."""
    old = bonded_site(tmp_path / "old", first=first)
    new = shutil.copytree(old, tmp_path / "new")
    device = f"quorum {{\n device {{\n model: net\n net {{\n host: {address}\n algorithm: lms\n }}\n }}\n"
    replace_text(new, "corosync.conf", "quorum {\n", device)
    return check_change(old, new, fencing="none", lab=False)


@pytest.mark.slow
def test_new_protocol_does_not_depend_on_port_authentication(tmp_path):
    report = check_new_device(tmp_path, "10.48.10.12", switch(1, port=AUTHENTICATION))

    assert cited(report.unverified) == set()


@pytest.mark.slow
@pytest.mark.parametrize(("port", "expected"), [(5403, {("sw1.cfg", "ip")}), (23, set())])
def test_new_routed_traffic_depends_on_an_access_list_that_denies_it(tmp_path, port, expected):
    gateway = (
        f"ip access-list extended SERVERS\n deny tcp any any eq {port}\n permit ip any any\n"
        "interface Vlan10\n ip address 10.48.10.2 255.255.255.0\n ip access-group SERVERS in\n"
    )

    report = check_new_device(tmp_path, "192.0.2.5", switch(1, gateway))

    assert cited(report.unverified) == expected


@pytest.mark.slow
@pytest.mark.parametrize(("vtp", "is_doubtful"), [("", True), ("vlan 40\n", False)])
def test_new_vlan_must_exist_on_a_switch_that_stores_its_vlans_elsewhere(tmp_path, vtp, is_doubtful):
    def trunks(number):
        text = switch(number, vtp).replace("vtp mode transparent\n", "").replace("vlan 10\nvlan 30\n", "")
        return text.replace("access vlan 10", "trunk native vlan 10").replace("mode access", "mode trunk")

    old = bonded_site(tmp_path / "old", trunks(1), trunks(2))
    new = shutil.copytree(old, tmp_path / "new")
    for node in (1, 2, 3):
        vlan = (
            f"  vlans:\n    ring1:\n      id: 40\n      link: bond0\n      addresses: [10.40.0.{node}/24]\n"
        )
        replace_text(new, f"db{node}/etc/netplan/*", "  bonds:\n", vlan + "  bonds:\n")
        ring = f"ring0_addr: 10.48.10.1{node}\n"
        replace_text(new, "corosync.conf", ring, f"{ring}    ring1_addr: 10.40.0.{node}\n")

    report = check_change(old, new, fencing="none", lab=False)

    files = {Path(item.file).name for item in report.unverified if not item.line}
    assert files == ({"sw1.cfg", "sw2.cfg"} if is_doubtful else set())


def test_first_no_shutdown_in_a_file_does_not_shut_the_other_ports_down(tmp_path):
    ports = "version 9.3(10)\nhostname tor\nfeature lldp\nvlan 20\n"
    for number in (1, 2):
        ports += f"interface Ethernet1/{number}\n  description db{number}\n  switchport access vlan 20\n"
    (tmp_path / "old.cfg").write_text(f"!Command: show running-config\n{ports}")
    added = "interface Ethernet1/3\n  switchport access vlan 20\n  no shutdown\n"
    (tmp_path / "new.cfg").write_text(f"!Command: show running-config\n{ports}{added}")

    assert check_change(tmp_path / "old.cfg", tmp_path / "new.cfg").status == "passed"


def test_unknown_line_does_not_turn_an_ios_file_into_a_junos_file():
    assert read(switch(1, "frobnicate\n")).platform.name == "cisco-ios"


@pytest.mark.parametrize(("line", "is_doubtful"), [("frobnicate all", False), ("frobnicate 3", True)])
def test_unknown_global_line_counts_for_a_new_address_only_if_it_can_name_it(tmp_path, line, is_doubtful):
    old = bonded_site(tmp_path / "old", first=switch(1, f"{line}\n"))
    new = shutil.copytree(old, tmp_path / "new")
    for pattern in ("corosync.conf", "db3/etc/netplan/*"):
        replace_text(new, pattern, "10.48.10.13", "10.48.10.23")

    report = check_change(old, new, fencing="none", lab=False)

    assert cited(report.unverified) == ({("sw1.cfg", "frobnicate")} if is_doubtful else set())


@pytest.mark.slow
def test_unknown_global_line_counts_for_a_protocol_that_is_new_to_the_switch(tmp_path):
    report = check_new_device(tmp_path, "10.48.10.12", switch(1, "frobnicate all\n"))

    assert cited(report.unverified) == {("sw1.cfg", "frobnicate")}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("selectors", "is_doubt"),
    [
        (["from 10.9.0.1"], False),
        (["from 10.0.0.1"], True),
        (["not from 10.9.0.1"], True),
        (["from 10.9.0.1", "from all"], True),
    ],
)
def test_new_group_depends_on_a_recorded_routing_rule_if_its_source_matches(tmp_path, selectors, is_doubt):
    rules = "".join(f"120:\t{selector} lookup 120\n" for selector in selectors)
    with_rules = {1: {"ip rule show": rules}}
    old, new = (
        load_site([collected_sites.write_site(tmp_path / name, overrides=with_rules, transport=name)])
        for name in ("knet", "udp")
    )
    states = resolve_versions([old, new]).states

    doubts = LineDependencies(states, [old, new], {}).doubts(states[1:])

    assert any(doubt.text.startswith("ip rule add") for doubt in doubts) is is_doubt
