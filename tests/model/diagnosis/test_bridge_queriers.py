"""The querier of a node's bridge counts only in its own network, and a lasting ring shows that it works."""

import pytest

from _mcast_site.changes.planned.description import changed_lines, saved_patches
from _mcast_site.diagnosis.topics.multicast.switch_findings import find_local_querier_enabled
from multicast_harness import diagnose_case
from support.sites.collected_sites import INTERFACES, JOURNAL, NODES, corosync_conf, quorum_status, write_site
from support.sites.recorded_interfaces import link

HOOK = "post-up echo 1 > /sys/class/net/$IFACE/bridge/multicast_querier"
JOINED = (
    "12:00:00+0000 {host} corosync[7]:   [TOTEM ] Initializing transport (UDP/IP Multicast).",
    "12:00:01+0000 {host} corosync[7]:   [TOTEM ] A new membership (1.9) was formed. Members joined: 1 2 3",
    "12:00:01+0000 {host} corosync[7]:   [QUORUM] Members[3]: 1 2 3",
)
EXPIRED = (
    "12:04:30+0000 {host} corosync[7]:   [TOTEM ] Retransmit List: 7d0",
    "12:04:50+0000 {host} corosync[7]:   [TOTEM ] FAILED TO RECEIVE",
)
RELOADED = "12:28:00+0000 {host} systemd[1]: Reloaded networking.service - Network initialization."


def node(number, *, stanza="br1", running="br1", hook=HOOK, log=()):
    """Return a node with the management bridge br0 and the ring's bridge br1."""
    file = links = ""
    for index, subnet in enumerate(("10.9.0", "10.0.0")):
        card, bridge, mac = f"eth{index}", f"br{index}", f"02:00:00:00:0{number}:0{index}"
        address = f"{subnet}.{number}/24"
        file += f"auto {card}\niface {card} inet manual\n" + f" {hook}\n" * (stanza == card)
        file += f"auto {bridge}\niface {bridge} inet static\n address {address}\n bridge-ports {card}\n"
        file += f" {hook}\n" * (stanza == bridge)
        options = (
            f"mcast_snooping 1 mcast_router 1 mcast_query_use_ifaddr 0 mcast_querier {int(running == bridge)}"
        )
        links += link(card, master=bridge, mac=mac)
        links += link(bridge, f"bridge stp_state 0 {options}", address=address, mac=mac)
    journal = "".join(f"2025-03-03T{line}\n" for line in (*JOINED, *log))
    return {
        INTERFACES: file,
        "ip -j -d -s -s link show": "",
        "ip -j address show": "",
        "ip -d address": links,
        "ip route show table all": "10.9.0.0/24 dev br0\n10.0.0.0/24 dev br1\n",
        JOURNAL: journal.format(host=f"n{number}"),
    }


def split_site(folder, **options):
    overrides = {number: node(number, log=EXPIRED, **options) for number in NODES}
    return write_site(folder, [(1,), (2,), (3,)], overrides, "udp")


@pytest.mark.parametrize(
    ("stanza", "running", "counts"),
    [("br1", "br1", True), ("br0", "br0", False), ("eth1", "", False), ("br1", "", False)],
    ids=["ring's bridge", "other bridge", "port", "not applied"],
)
def test_querier_counts_only_if_it_runs_on_the_bridge_of_the_ring(tmp_path, stanza, running, counts):
    reading = diagnose_case(
        split_site(tmp_path, stanza=stanza, running=running), within_s=0, lab=False
    ).reading
    assert bool(find_local_querier_enabled(reading.facts)) == counts
    assert any(cause.key == "querier-zero-source" for cause in reading.causes) == counts


@pytest.mark.slow
@pytest.mark.parametrize(
    ("stanza", "hook"), [("eth1", HOOK), ("eth1", "up ip link set eth1 type bridge mcast_querier 1")]
)
def test_failing_querier_line_moves_to_the_bridge(tmp_path, stanza, hook):
    case = diagnose_case(split_site(tmp_path, stanza=stanza, running="", hook=hook), lab=False)
    assert case.reading.faults[0].key == "snooping-without-querier"
    patches = saved_patches(case.change)
    assert [patch.device for patch in patches] == ["n1", "n2", "n3"]
    assert {f"- {hook}", f"+ {HOOK}"} <= set(changed_lines(patches))
    assert not any("ifdown" in command for step in case.report.fix.steps for command in step.commands)


def healthy_site(folder, *, time="12:30:00", messages=9000, group="239.192.1.1", **options):
    interface = f" interface {{\n  mcastaddr: {group}\n }}\n crypto_cipher"
    shared = {
        "/etc/corosync/corosync.conf": corosync_conf("udp").replace(" crypto_cipher", interface),
        "corosync-quorumtool -s": quorum_status(NODES).replace(
            "Nodes:", f"Date: Mon Mar  3 {time} 2025\nNodes:"
        ),
        "corosync-cmapctl -m stats": "stats.srp.mcast_retx (u64) = 0\n"
        f"stats.srp.mcast_rx (u64) = {messages}\n"
        f"stats.srp.mcast_tx (u64) = {messages}\n",
    }
    return write_site(folder, overrides={number: node(number, **options) | shared for number in NODES})


@pytest.mark.parametrize(
    ("options", "is_proven"),
    [
        ({}, True),
        ({"time": "12:05:00"}, False),
        ({"messages": 5}, False),
        ({"group": "224.0.0.99"}, False),
        ({"stanza": ""}, False),
        ({"log": (RELOADED,)}, False),
        (
            {
                "log": (
                    "12:00:02+0000 {host} corosync[7]:   [TOTEM ] Initializing transport (UDP/IP Unicast).",
                )
            },
            False,
        ),
    ],
    ids=["lasting ring", "young ring", "idle ring", "flooded group", "manual querier", "reload", "runs udpu"],
)
def test_ring_proves_its_querier_only_after_it_has_needed_the_queries(tmp_path, options, is_proven):
    reading = diagnose_case(healthy_site(tmp_path, **options), within_s=0, lab=False).reading
    (cause,) = (cause for cause in reading.causes if cause.key == "querier-zero-source")
    assert (cause.is_risk and not cause.may_be_new) == is_proven
