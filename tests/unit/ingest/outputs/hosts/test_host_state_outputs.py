"""Parsers of host state, checked against output of Linux 6.1, iproute2 6.1 and corosync 3.1.7."""

import json
import re
from dataclasses import replace
from pathlib import Path

import pytest

from _mcast_site.facts import hosts as h
from _mcast_site.facts.gaps import GapKind
from _mcast_site.facts.host_multicast import JoinRefused
from _mcast_site.facts.traffic import NameAddress, VrrpInUse
from _mcast_site.ingest.outputs.base.commands import normalise_command
from _mcast_site.ingest.outputs.read import read

CAPTURES = sorted((Path(__file__).parent / "captured").glob("*.txt"))
OUTPUTS = {
    command: text
    for path in CAPTURES
    for part in path.read_text(encoding="utf-8").split("root@n1:~# ")[1:]
    for command, _, text in [part.partition("\n")]
}


def facts(kind, command, text=None):
    reading = read(OUTPUTS[command] if text is None else text, host="n1", command=command)
    return [replace(fact, at=None) for fact in reading.facts if isinstance(fact, kind)]


@pytest.mark.parametrize("path", CAPTURES, ids=lambda path: path.stem)
def test_a_pasted_session_is_understood_and_gives_the_facts_of_its_members(path):
    text = path.read_text(encoding="utf-8")
    pasted = read(text.replace("\n", "\r\n"))
    assert not pasted.unknown
    assert all(gap.kind is GapKind.NOT_CHECKED for gap in pasted.gaps)
    members = [fact for command in re.findall(r"root@n1:~# (.*)", text) for fact in facts(object, command)]
    assert [replace(fact, at=None) for fact in pasted.facts] == members


@pytest.mark.parametrize(
    ("kind", "as_json", "as_text"),
    [
        ((h.Interface, h.Bond, h.BridgePort), "ip -j -d -s -s link show", "ip -d -s -s link show"),
        (h.Neighbour, "ip -j neigh show", "ip neigh"),
        (h.RouteTable, "ip -j route show table all", "ip route show table all"),
        (h.RoutingRule, "ip -j rule show", "ip rule"),
        (h.BridgePort, "bridge -j -d link show", "bridge -d link"),
        (h.BridgeVlans, "bridge -j -d vlan show", "bridge -d vlan"),
        (h.Interface, "ip -j address show", "ip address"),
    ],
)
def test_text_and_json_give_the_same_facts(kind, as_json, as_text):
    def stable(command):
        return [replace(f, state="") if kind is h.Neighbour else f for f in facts(kind, command)]

    assert stable(as_json) == stable(as_text) != []


def test_bonds_are_the_same_in_proc_and_in_netlink():
    backup, lacp = facts(h.Bond, "ip -j -d -s -s link show")
    for bond in (backup, lacp):
        (listed,) = facts(h.Bond, f"cat /proc/net/bonding/{bond.interface}")
        # Netlink shows no speeds, and shows the state of the bond in its flags.
        members = tuple(replace(member, speed_mbit=None) for member in listed.members)
        assert replace(listed, members=members, is_up=None) == bond
    assert [member.is_up for member in backup.members] == [True, False]
    assert lacp.members[0] == h.BondMember(
        name="d0", is_up=True, aggregator=1, has_partner=False, is_distributing=False, failures=0
    )


@pytest.mark.parametrize("command", ["tc -j -s qdisc show", "tc -s qdisc"])
def test_netem_settings(command):
    (queue,) = facts(h.Queue, command)
    assert (queue.interface, queue.loss, queue.delay_s) == ("eth2", pytest.approx(0.01), pytest.approx(0.02))


def test_sockets_are_the_same_in_ss_and_in_proc():
    listed, raw = (facts(h.UdpSocket, command) for command in ("ss -uanpm", "cat /proc/net/udp"))
    assert {(s.address, s.port, s.drops) for s in listed} == {(s.address, s.port, s.drops) for s in raw}
    assert {socket.program for socket in listed} == {"corosync"}


@pytest.mark.parametrize("command", ["netstat -su", "cat /proc/net/snmp"])
def test_udp_counters(command):
    assert facts(h.UdpCounters, command) == [h.UdpCounters(where="n1", received=99, overflows=0)]


def test_interface_counters_in_every_table():
    text = OUTPUTS["ip -d -s -s link show"].replace(
        "overrun\n                     0      0", "overrun\n                     0     77"
    )
    assert facts(h.InterfaceCounters, "ip -s -s link", text)[0].errors == (("rx_crc_errors", 77),)
    for command in ("cat /proc/net/dev", "netstat -i"):
        (used,) = (fact for fact in facts(h.InterfaceCounters, command) if fact.interface == "eth2")
        assert (used.received, used.sent) == (146, 216)
    (adapter,) = facts(
        h.InterfaceCounters, "ethtool -S eno1", "NIC statistics:\n  rx_crc_errors: 9\n  tx_bytes: 5\n"
    )
    assert (adapter.interface, adapter.errors) == ("eno1", (("rx_crc_errors", 9),))


def test_the_running_configuration_equals_the_file():
    (running,) = facts(h.CorosyncSettings, "corosync-cmapctl")
    (file,) = facts(h.CorosyncSettings, "cat /etc/corosync/corosync.conf")
    assert running.settings == file.settings
    assert ("node.2.ring1_addr", "10.78.0.2") in file.settings


def test_quorum_device_and_links():
    (device,) = facts(h.QuorumDevice, "corosync-qdevice-tool -sv")
    assert (device.is_connected, device.votes, device.server) == (False, False, "10.77.0.9:5403")
    assert [device.votes for device in facts(h.QuorumDevice, "corosync-quorumtool -s")] == [False]
    links = facts(h.KnetLink, "corosync-cfgtool -n")
    assert [(link.peer, link.link, link.connected, link.mtu) for link in links[:2]] == [
        ("2", "0", True, 1446),
        ("2", "1", True, 1446),
    ]


@pytest.mark.parametrize(
    ("command", "text", "version"),
    [
        ("ip route", "", 4),
        ("ip -j -6 route show table all", "[]\n", 6),
        ("ip route show dev eth0", "10.0.0.0/24 dev eth0 proto kernel scope link src 10.0.0.1\n", None),
        ("ip r", "default via 10.0.0.1 dev eth0\n10.x.x.0/24 dev eth1 proto kernel\n", None),
    ],
)
def test_only_an_unfiltered_route_listing_is_complete(command, text, version):
    assert [table.version for table in facts(h.RouteTable, command, text)] == [version]


def test_files_are_identified_by_name_alone():
    names = facts(
        NameAddress, "/etc/hosts", "# nodes\n127.0.0.1 localhost\n10.0.0.1\tn1.example n1 # first\n"
    )
    assert [(entry.name, entry.address) for entry in names] == [
        ("n1.example", "10.0.0.1"),
        ("n1", "10.0.0.1"),
    ]
    text = "vrrp_instance A {\n interface eth1\n unicast_peer {\n  10.0.0.2\n }\n}\n"
    assert facts(VrrpInUse, "/etc/keepalived/keepalived.conf", text) == [
        VrrpInUse(where="n1", interface="eth1", peers=("10.0.0.2",))
    ]
    load = read("0.52 0.58 0.59 1/257 4711\n", command="files/proc/loadavg")
    assert (load.unknown, [gap.kind for gap in load.gaps]) == ((), [GapKind.NOT_CHECKED])


@pytest.mark.parametrize(
    ("name", "command"),
    [
        ("ip_-d_address", "ip -d address"),
        ("commands/ethtool-statistics-eth0.20.txt", "ethtool -S eth0.20"),
        ("files/proc/net/bonding/bond0", "cat /proc/net/bonding/bond0"),
        ("sudo /usr/sbin/ip route", "ip route"),
    ],
)
def test_archive_member_names_are_normalised_to_commands(name, command):
    assert normalise_command(name) == command


def test_only_a_trace_that_joins_a_group_is_a_failed_join():
    trace = 'Traceback (most recent call last):\n  File "a.py", line 9\n    s.{}\nOSError: [Errno 105] {}\n'
    join, full = "setsockopt(0, socket.IP_ADD_MEMBERSHIP, request)", "No buffer space available"
    assert [type(fact) for fact in read(trace.format(join, full)).facts] == [JoinRefused]
    assert [type(fact) for fact in read(trace.format(join, "No such device")).facts] == [h.GroupUnroutable]
    sending = read(trace.format("sendto(data, peer)", full))
    assert not sending.facts
    assert sending.gaps


@pytest.mark.parametrize("value", [None, -1, 1e400, "²", [[]], {"a": []}])
def test_json_values_of_the_wrong_type_cause_no_error(value):
    def damaged(item):
        if isinstance(item, list):
            return [damaged(element) for element in item[:7]]
        kept = ("ifname", "linkinfo", "info_kind", "vlans", "addr_info", "info_data", "options", "kind")
        if isinstance(item, dict):
            return {key: damaged(inner) if key in kept else value for key, inner in item.items()}
        return item

    for command in (command for command in OUTPUTS if " -j " in command):
        reading = read(json.dumps(damaged(json.loads(OUTPUTS[command]))), command=command)
        assert reading.sections or reading.unknown
