"""``check-change`` resolves the firewall files and the SDN files of Proxmox VE."""

import pytest
from multicast_harness._internal.errors import ExitCode

from tests.unit.workflows.rollout.test_host_changes import HOST, blamed

NODES = "".join(f" node {{\n  name: n{n}\n  nodeid: {n}\n  ring0_addr: 10.44.0.1{n}\n }}\n" for n in (1, 2))
CLUSTER = f"totem {{\n version: 2\n cluster_name: c\n transport: udpu\n}}\nnodelist {{\n{NODES}}}\n"
FIREWALL = """\
[OPTIONS]
enable: 1
[ALIASES]
ring 10.44.0.0/24
[IPSET admins]
192.0.2.5
[group lockdown]
IN SSH(ACCEPT) -source +admins
IN SSH(REJECT) -source dc/ring # the nodes
[RULES]
IN ACCEPT -source +dc/admins -p tcp -dport 8006 -log nolog
"""
ZONES = "vlan: lan\n\tbridge vmbr0\n\tmtu 1500\n"
VNETS = "vnet: office\n\tzone lan\n\ttag 70\n"
PASSED, FAILED, UNVERIFIED = ExitCode.PASSED, ExitCode.FAILED, ExitCode.UNVERIFIED


def places(report):
    return blamed(report) or {f"{item.file}:{item.line}" for item in report.unverified}


@pytest.mark.parametrize(
    ("text", "expected", "line"),
    [
        (FIREWALL + "IN ACCEPT -source 192.0.2.6 -p tcp -dport 9100\nIN Rsync(ACCEPT)\n", PASSED, 0),
        (FIREWALL + "|IN DROP\nIN DROP -p udp -dport 69\nIN Telnet(DROP)\n", PASSED, 0),
        (FIREWALL.replace("ring", "nodes"), PASSED, 0),
        (FIREWALL.replace("[IPSET", "local_network 10.44.0.0/28\n[IPSET"), UNVERIFIED, 5),
        (FIREWALL + "OUT DROP -p tcp -dport 6800:7300\n", UNVERIFIED, 12),
        (FIREWALL.replace("enable: 1", "enable: 0"), PASSED, 0),
        (FIREWALL + "IN DROP -source ring -p udp -dport 5404:5412\n", FAILED, 12),
        (FIREWALL + "GROUP lockdown\n", FAILED, 12),
        (FIREWALL + "[IPSET blacklist]\n10.44.0.12\n", FAILED, 13),
        (FIREWALL + "IN DROP -p tcp -dport 3260\n", PASSED, 0),
        (FIREWALL + "OUT DROP -p tcp -dport 3260\n", UNVERIFIED, 12),
        (FIREWALL + "IN DROP -i vmbr9 -p udp\n", UNVERIFIED, 12),
        (FIREWALL + "IN DROP -source +sdn/office-all -p udp\n", UNVERIFIED, 12),
        (FIREWALL.replace("enable: 1", "enable: 1\nebtables: 0"), UNVERIFIED, 3),
    ],
)
def test_firewall_change_is_evaluated_with_the_traffic_of_the_nodes(check_hosts, text, expected, line):
    report = check_hosts(
        {"corosync.conf": CLUSTER, "cluster.fw": FIREWALL}, {"corosync.conf": CLUSTER, "cluster.fw": text}
    )
    assert (report.exit_code, places(report)) == (expected, {f"new/cluster.fw:{line}"} if line else set())


@pytest.mark.parametrize(
    ("name", "rule", "expected"),
    [
        ("cluster.fw", "OUT DROP -p udp", FAILED),
        ("cluster.fw", "IN DROP -p udp", UNVERIFIED),
        ("nodes/n1/host.fw", "OUT DROP -p udp", UNVERIFIED),
        ("nodes/n1/host.fw", "IN DROP", FAILED),
    ],
)
def test_kronosnet_survives_while_one_end_may_send(check_hosts, name, rule, expected):
    old = {"corosync.conf": CLUSTER.replace("udpu", "knet"), "cluster.fw": FIREWALL}
    assert check_hosts(old, old | {name: f"{old.get(name, '')}[RULES]\n{rule}\n"}).exit_code is expected


def test_each_copy_of_the_firewall_file_is_compared(check_hosts):
    old = {"east/cluster.fw": FIREWALL, "west/cluster.fw": FIREWALL}
    report = check_hosts(old, old | {"east/cluster.fw": FIREWALL + "IN DROP -p udp\n"})
    assert places(report) == {"new/east/cluster.fw:12"}


def test_firewall_file_is_compared_without_a_cluster(check_hosts):
    old = {"cluster.fw": FIREWALL}
    assert check_hosts(old, {"cluster.fw": FIREWALL + "IN Ping(ACCEPT)\n"}).exit_code is PASSED
    assert check_hosts(old, {"cluster.fw": FIREWALL + "IN DROP -p udp\n"}).exit_code is UNVERIFIED


GUEST = """\
[OPTIONS]
enable: 1
dhcp: 1
[IPSET clients]
10.1.0.0/24
2001:db8::/64
[RULES]
IN PostgreSQL(ACCEPT) -source +clients
IN ACCEPT -source +dc/admins -p udp -dport 161 -sport 1024:2047
GROUP undefined
"""


@pytest.mark.parametrize(
    ("name", "before", "after", "expected", "place"),
    [
        ("101.fw", " -sport 1024:2047", "", PASSED, ""),
        ("101.fw", "10.1.0.0/24", "10.1.0.0/23", PASSED, ""),
        ("101.fw", "enable: 1\n", "", PASSED, ""),
        ("101.fw", "PostgreSQL", "MySQL", FAILED, "old/101.fw:8"),
        ("101.fw", "2001:db8::/64\n", "", FAILED, "old/101.fw:6"),
        ("cluster.fw", "192.0.2.5", "192.0.2.6", FAILED, "old/cluster.fw:6"),
        ("101.fw", "dhcp: 1", "dhcp: 0", UNVERIFIED, "old/101.fw:3 new/101.fw:3"),
        ("101.fw", "dhcp: 1", "dhcp: 1\npolicy_out: DROP", UNVERIFIED, "new/101.fw:4"),
        ("101.fw", "[RULES]", "[IPSET ipfilter-net0]\n10.2.0.9\n[RULES]", UNVERIFIED, "new/101.fw:8"),
        ("101.fw", "[RULES]", "[RULES]\nIN ACCEPT -source +dc/typo", UNVERIFIED, "new/101.fw:8"),
    ],
)
def test_firewall_of_a_guest_is_compared_by_its_effect(check_hosts, name, before, after, expected, place):
    old = {"cluster.fw": FIREWALL, "101.fw": GUEST}
    report = check_hosts(old, old | {name: old[name].replace(before, after)})
    assert (report.exit_code, places(report)) == (expected, set(place.split()))


def test_withdrawn_login_is_unverified_even_if_the_cluster_does_not_need_it(check_hosts):
    old = {"corosync.conf": CLUSTER, "cluster.fw": FIREWALL}
    report = check_hosts(old, old | {"cluster.fw": FIREWALL.replace("192.0.2.5", "192.0.2.7")})
    assert (report.exit_code, places(report)) == (UNVERIFIED, {"old/cluster.fw:6"})


def test_removed_rule_that_a_default_rule_may_cover_is_unverified(check_hosts):
    old = {"cluster.fw": FIREWALL + "IN SSH(ACCEPT)\n"}
    assert check_hosts(old, {"cluster.fw": FIREWALL}).exit_code is UNVERIFIED


@pytest.mark.parametrize(
    ("name", "text", "expected", "place"),
    [
        (
            "vnets.cfg",
            VNETS + "\talias Office\n\n" + VNETS.replace("office", "lab").replace("70", "71"),
            PASSED,
            "",
        ),
        ("vnets.cfg", VNETS.replace("70", "71"), FAILED, "new/sdn/vnets.cfg:3"),
        ("vnets.cfg", "", FAILED, "old/sdn/vnets.cfg:1"),
        ("zones.cfg", ZONES.replace("1500", "1400"), FAILED, "new/sdn/zones.cfg:3"),
        ("zones.cfg", ZONES + "evpn: fabric\n\tvrf-vxlan 9\n", UNVERIFIED, "new/sdn/zones.cfg:4"),
        (
            "vnets.cfg",
            VNETS + VNETS.replace("office", "ring").replace("70", "44"),
            UNVERIFIED,
            "new/sdn/vnets.cfg:6",
        ),
    ],
)
def test_sdn_change_is_evaluated_by_its_effect_on_guests(check_hosts, name, text, expected, place):
    old = {"interfaces": HOST, "sdn/zones.cfg": ZONES, "sdn/vnets.cfg": VNETS}
    report = check_hosts(old, old | {f"sdn/{name}": text})
    assert (report.exit_code, places(report)) == (expected, {place} if place else set())
