"""Flapping links, sporadic loss and filtered multicast are told apart, without false alarms."""

import json
from datetime import UTC, datetime, timedelta

import pytest

import multicast_harness as mcast
from _mcast.errors import ExitCode
from tests.model.diagnosis.case_files import NODES, WHOLE, corosync_conf, quorumtool, switch, write_archive

START = datetime(2025, 3, 3, 12, tzinfo=UTC)
STARTED = (0, "[TOTEM ] Initializing transport (UDP/IP Multicast).")
VETH = """auto ring0
iface ring0 inet static
    address 10.7.40.13/24
    pre-up ip link add {}

auto br0
iface br0 inet manual
    bridge-ports eth0 {}
"""


def diagnose(folder, items, *, views=WHOLE, transport="knet", configuration="", within_s=0):
    """Diagnose three archives. ``items`` returns the further items of a node."""
    for node in NODES:
        common = {
            "files/etc/corosync/corosync.conf": (
                "cat /etc/corosync/corosync.conf",
                corosync_conf().replace("knet", transport),
            ),
            "commands/corosync-quorumtool.txt": ("corosync-quorumtool -s", quorumtool(node, views[node])),
        }
        write_archive(folder / f"{node}.tar.gz", node, common | items(node))
    if configuration:
        (folder / "sw1.cfg").write_text(configuration, encoding="utf-8")
    return mcast.diagnose_case(sorted(folder.iterdir()), within_s=within_s).report


def log(node, entries):
    lines = (
        f"{(START + timedelta(seconds=at)).isoformat()} {node} corosync[7]:   {text}\n"
        for at, text in entries
    )
    return {"logs/corosync.log": ("journalctl -u corosync", "".join(lines))}


def card(node, flags=("UP", "LOWER_UP"), changes=2):
    link = {
        "ifindex": 2,
        "ifname": "eth0",
        "flags": ["BROADCAST", "MULTICAST", *flags],
        "mtu": 1500,
        "addr_info": [{"family": "inet", "local": f"10.7.40.1{node[1]}", "prefixlen": 24}],
        "stats64": {"rx": {"packets": 900}, "tx": {"packets": 900, "carrier_changes": changes}},
    }
    return {"commands/ip-address.json": ("ip -j -s -s address show", json.dumps([link]))}


@pytest.mark.parametrize(
    ("flags", "down_s", "cause"),
    [
        (("UP", "NO-CARRIER"), 3, "link-flapping"),
        (("UP", "NO-CARRIER"), 900, "interface-down"),
        ((), 3, "interface-down"),
    ],
)
def test_flaps_explain_missing_carrier_only_while_ongoing(tmp_path, flags, down_s, cause):
    def items(node):
        entries = [
            (
                at,
                f"[KNET  ] {source}: host: {peer} link: 0 is {state}",
            )
            for at in range(100, 145, 5)
            for source, state in [("rx", "up") if at % 10 else ("link", "down")]
            for peer in ((1, 2) if node == "n3" else (3,))
        ]
        entries.append((140 + down_s, "[KNET  ] pmtud: Global data MTU changed to: 1397"))
        return log(node, entries) | (card(node, flags, 11) if node == "n3" else card(node))

    best = diagnose(tmp_path, items).causes[0]
    assert (best.key, best.certainty) == (cause, "probable")


@pytest.mark.parametrize("step", [0, 7])
def test_advancing_retransmit_lists_indicate_sporadic_loss(tmp_path, step):
    entries = [STARTED, *((100 + n, f"[TOTEM ] Retransmit List: {30 + step * n:x} ") for n in range(30))]
    report = diagnose(tmp_path, lambda node: log(node, entries), transport="udp")
    assert report.causes[0].key == ("path-loses" if step else "all-multicast-filtered")


@pytest.mark.parametrize(
    ("interval_s", "quiet_s", "exit_code"),
    [(4, 1, ExitCode.FAILED), (4, 600, ExitCode.PASSED), (0.1, 1, ExitCode.PASSED)],
)
def test_few_retransmissions_are_a_fault_while_they_continue(tmp_path, interval_s, quiet_s, exit_code):
    entries = [(100 + interval_s * n, f"[TOTEM ] Retransmit List: {30 + 7 * n:x} ") for n in range(8)]
    formed = [
        (1, "[TOTEM ] A new membership (1.a) was formed. Members joined: 1 2 3"),
        (1, "[QUORUM] Members[3]: 1 2 3"),
    ]
    last = (entries[-1][0] + quiet_s, "[CFG   ] Config reload requested by node 1")
    report = diagnose(tmp_path, lambda node: log(node, [STARTED, *formed, *entries, last]), transport="udpu")
    assert report.exit_code is exit_code


def test_an_assumed_switch_does_not_explain_a_cluster_that_never_formed(tmp_path):
    alone = {node: (node,) for node in NODES}
    report = diagnose(
        tmp_path, lambda node: log(node, [STARTED]) | card(node), views=alone, transport="udp", within_s=60
    )
    assert (report.causes[0].key, report.reproduction.status) == (
        "all-multicast-filtered",
        "partly-reproduced",
    )


@pytest.mark.parametrize(("vlan", "keys"), [(40, []), (50, ["snooping-without-querier"])])
def test_only_snooping_in_the_vlan_of_the_nodes_needs_a_querier(tmp_path, vlan, keys):
    other = "interface GigabitEthernet1/0/9\n switchport mode access\n switchport access vlan 50\n!\n"
    configuration = switch(rest=f"vlan 50\n!\n{other}no ip igmp snooping vlan {vlan}\n")
    report = diagnose(tmp_path, card, transport="udp", configuration=configuration)
    assert [cause.key for cause in report.causes] == keys


@pytest.mark.parametrize(
    ("command", "port", "code"),
    [
        ("ring0 type veth peer ring0p", "ring0p", ExitCode.PASSED),
        ("name ring0p type veth peer name ring0", "ring0p", ExitCode.PASSED),
        ("ring0 type veth peer ring0p", "", ExitCode.UNVERIFIED),
    ],
)
def test_veth_pair_is_supported_if_attached_to_a_bridge(tmp_path, command, port, code):
    item = {"files/etc/network/interfaces": ("cat /etc/network/interfaces", VETH.format(command, port))}
    assert diagnose(tmp_path, lambda node: item if node == "n3" else {}).exit_code is code


@pytest.mark.slow
def test_stale_membership_of_a_filtered_node_does_not_contradict_the_model(tmp_path):
    rules = "*filter\n:INPUT ACCEPT [0:0]\n[90:9000] -A INPUT -p udp -m udp --dport 5405 -j DROP\nCOMMIT\n"
    item = {"commands/iptables-save.txt": ("iptables-save -c", rules)}
    views = {"n1": ("n1", "n2"), "n2": ("n1", "n2"), "n3": NODES}
    report = diagnose(
        tmp_path,
        lambda node: card(node) | (item if node == "n3" else {}),
        views=views,
        transport="udpu",
        configuration=switch(),
        within_s=60,
    )
    assert report.reproduction.status == "reproduced"


def test_a_second_link_is_simulated_if_the_node_list_has_names(tmp_path):
    names = corosync_conf()
    for node in NODES:
        names = names.replace(f"name: {node}\n", f"name: {node}\n    ring1_addr: {node}-b\n")

    def items(node):
        stanzas = "".join(
            f"auto eth{n}\niface eth{n} inet static\n    address 10.7.4{n}.1{node[1]}/24\n" for n in (0, 1)
        )
        return {
            "files/etc/corosync/corosync.conf": ("cat /etc/corosync/corosync.conf", names),
            "files/etc/hosts": ("cat /etc/hosts", "".join(f"10.7.41.1{n[1]} {n}-b\n" for n in NODES)),
            "files/etc/network/interfaces": ("cat /etc/network/interfaces", stanzas),
        }

    report = diagnose(tmp_path, items, within_s=60)
    assert [link.number for link in report.plan.tools[0].knet.links] == [0, 1]
