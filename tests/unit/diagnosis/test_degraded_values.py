"""Abnormal speeds, counters and queues prevent the result "no fault found", and ordinary values do not."""

import ast
from dataclasses import fields, is_dataclass
from pathlib import Path

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.review.leads import find_leads
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.facts import hosts, probes
from _mcast_site.ingest.outputs.read import read

CAPTURES = sorted((Path(__file__).parent / "captured").glob("n?.txt"))
HEALTHY = [fact for path in CAPTURES for fact in read(path.read_text(encoding="utf-8"), path.name).facts]
"""A healthy cluster that uses eth0 and eth1 in bond0, and eth2. It does not use eth3."""

ETHTOOL = """\
ethtool {name}
Settings for {name}:
\tAdvertised link modes:  10baseT/Half 10baseT/Full
\t                        {own}baseT/Full
\tAdvertised auto-negotiation: Yes
\tLink partner advertised link modes:  {partner}
\tSpeed: {speed}Mb/s
\tDuplex: {duplex}
"""
BOND = """\
cat /proc/net/bonding/bond0
Bonding Mode: IEEE 802.3ad Dynamic link aggregation
MII Status: {status}

Slave Interface: eth0
MII Status: up
Speed: 1000 Mbps

Slave Interface: eth1
MII Status: up
Speed: {speed} Mbps
Duplex: {duplex}
Link Failure Count: {failures}
details actor lacp pdu:
    port state: {actor}
details partner lacp pdu:
    port state: {partner}
"""
LINK = """\
ip -s -s link show eth2
4: eth2: <BROADCAST,MULTICAST,UP,LOWER_UP> qdisc noqueue state UP mode DEFAULT
    RX:  bytes packets errors dropped  missed   mcast
     900000000 1000000      0 {rx}       0       0
    TX:  bytes packets errors dropped carrier collsns
     900000000 1000000      0 {tx}       0 {collisions}
    TX errors: aborted   fifo  window heartbt transns
                     0      0       0       0 {changes}
"""


def ethtool(speed, own=1000, partner="100baseT/Full 1000baseT/Full", duplex="Full", name="eth2"):
    return ETHTOOL.format(name=name, own=own, partner=partner, speed=speed, duplex=duplex)


def bond(**values):
    usual = {"status": "up", "speed": 1000, "duplex": "full", "failures": 0, "actor": 61, "partner": 61}
    return BOND.format(**usual | values)


def link(**values):
    return LINK.format(**{"rx": 0, "tx": 0, "collisions": 0, "changes": 2} | values)


def driver(counter):
    counters = ("rx_packets: 1000000", "tx_packets: 1000000", counter)
    return "ethtool -S eth2\nNIC statistics:\n" + "".join(f"     {line}\n" for line in counters)


def statistics(*keys):
    return "corosync-cmapctl -m stats\n" + "".join(f"stats.{key.replace('=', ' (u64) = ')}\n" for key in keys)


def socket(receive, send=0, program="corosync", port=5405):
    return (
        "ss -uap\nState Recv-Q Send-Q Local Address:Port Peer Address:Port Process\n"
        f'UNCONN {receive} {send} 10.0.0.2:{port} 0.0.0.0:* users:(("{program}",pid=7,fd=9))\n'
    )


def ping(mean_ms, extra=""):
    return (
        "ping -qc 9 10.0.0.1\nPING 10.0.0.1 (10.0.0.1) 56(84) bytes of data.\n"
        f"9 packets transmitted, 9 received, {extra}0% packet loss, time 8008ms\n"
        f"rtt min/avg/max/mdev = 0.1/{mean_ms}/999.0/0.1 ms\n"
    )


def proc_udp(queue):
    return (
        "cat /proc/net/udp\n  sl  local_address rem_address   st tx_queue rx_queue tr tm->when inode drops\n"
        f"  9: 0200000A:151D 00000000:0000 07 00000000:{queue:08X} 00:00000000 4711 0\n"
    )


def udp(counter):
    return f"nstat -az\n#kernel\nUdpInDatagrams 1000000 0.0\nUdpRcvbufErrors 0 0.0\n{counter} 0.0\n"


def qdisc(drops):
    return (
        "tc -s qdisc show dev eth2\nqdisc tbf 1: root refcnt 2 rate 1Mbit burst 4Kb lat 50ms\n"
        f" Sent 9000000 bytes 100000 pkt (dropped {drops}, overlimits 0 requeues 0)\n"
    )


NETSTAT = "netstat -uap\nudp {} 0 n2:netsupport 0.0.0.0:* 7/corosync\n"
SOFTNET = "cat /proc/net/softnet_stat\n00100000 {:08x}" + " 00000000" * 9 + "\n"
COROSYNC_2 = "corosync-cmapctl\nruntime.totem.pg.mrp.srp.operational_token_lost (u64) = {}\n"
PAUSES = [f"schedmiss.{number}.delay=3000" for number in range(10)]
AGAIN = "root@n2:~# "
PAIRS = {
    "speed below both ends": (ethtool(100), ethtool(100, partner="100baseT/Full")),
    "multigigabit speed": (ethtool(1000, 10000, "10000baseT/Full"), ethtool(1000, 10000)),
    "unknown partner": (ethtool(100, partner="Not reported"), ethtool(1000, 10000, "Not reported")),
    "unused adapter": (ethtool(10), ethtool(10, name="eth3")),
    "member failures": (bond(failures=300), bond(failures=12)),
    "rising failures": (bond(failures=2) + AGAIN + bond(failures=7), bond() + AGAIN + bond(failures=1)),
    "member speed": (bond(speed=100), bond(speed=10000)),
    "member duplex": (bond(duplex="half"), bond()),
    "actor state": (bond(actor=13), bond(actor=63)),
    "partner state": (bond(partner=5), bond(partner=60)),
    "bond without carrier": (bond(status="down"), bond()),
    "carrier changes": (link(changes=600), link(changes=24)),
    "transmit drops": (link(tx=50000), link(tx=2000)),
    "abbreviated counts": (link(tx="50.0k"), link(tx="2.00k")),
    "receive drops": (link(rx=900000), link(rx=90000)),
    "driver discards": (driver("rx_discards_phy: 90000"), driver("rx_discards_phy: 2000")),
    "driver errors": (driver("rx_jabber_errors: 90000"), driver("tx_deferred_ok: 90000")),
    "driver events": (driver("link_down_events_phy: 90"), driver("link_down_events_phy: 4")),
    "knet failures": (
        statistics("knet.node3.link0.down_count=900"),
        statistics("knet.node3.link0.down_count=9"),
    ),
    "knet errors": (
        statistics("knet.node3.link0.tx_total_errors=9000", "knet.node3.link0.tx_total_packets=90000"),
        statistics("knet.node3.link0.tx_total_errors=9000", "knet.node3.link0.tx_total_packets=9000000"),
    ),
    "lost tokens": (statistics("srp.operational_token_lost=90"), statistics("srp.operational_token_lost=4")),
    "corosync 2": (COROSYNC_2.format(90), COROSYNC_2.format(4)),
    "gather state": (statistics("srp.continuous_gather=4"), statistics("srp.gather_entered=400")),
    "retransmits": (
        statistics("srp.mcast_retx=9000", "srp.mcast_tx=90000"),
        statistics("srp.mcast_retx=9000", "srp.mcast_tx=9000000"),
    ),
    "pauses": (statistics(*PAUSES), statistics(*PAUSES[:2])),
    "receive queue": (socket(8388352), socket(2304)),
    "send queue": (socket(0, 212992, port="netsupport"), socket(0, 2304)),
    "other program": (socket(212992), socket(212992, program="dhclient", port=68)),
    "netstat": (NETSTAT.format(212992), NETSTAT.format(0)),
    "proc": (proc_udp(212992), proc_udp(0)),
    "checksums": (udp("UdpInCsumErrors 90000"), udp("UdpInCsumErrors 90")),
    "send buffer": (udp("UdpSndbufErrors 90000"), udp("UdpSndbufErrors 90")),
    "backlog": (SOFTNET.format(90000), SOFTNET.format(90)),
    "shaper": (qdisc(90000), qdisc(5000)),
    "ping latency": (ping(900), ping(0.2)),
    "ping duplicates": (ping(0.2, "+9 duplicates, "), ping(0.2)),
}
"""An output with a degraded value, and a similar output from a healthy node."""


def evaluate(text):
    pasted = read(f"root@n2:~# {text}", "pasted")
    case = FactIndex((*HEALTHY, *pasted.facts))
    causes = diagnose(case)
    gaps = review(case, causes, pasted.gaps).unexplained
    return [cause.key for cause in causes if cause.kind.fault], gaps, find_leads(case, gaps)


@pytest.mark.parametrize("name", PAIRS)
def test_degraded_value_is_unexplained_and_has_a_next_command(name):
    faults, gaps, leads = evaluate(PAIRS[name][0])
    assert faults == []
    assert {gap.at.source for gap in gaps} == {"pasted"}
    assert [bool(lead.step.command) for lead in leads] == [True]


@pytest.mark.parametrize("name", PAIRS)
def test_ordinary_value_is_accepted(name):
    assert evaluate(PAIRS[name][1]) == ([], (), ())


@pytest.mark.parametrize("text", [link(collisions=90000), ethtool(1000, duplex="Half")])
def test_collisions_and_half_duplex_are_interface_errors(text):
    assert evaluate(text)[0] == ["interface-errors"]


@pytest.mark.slow
def test_every_field_of_the_host_facts_is_read_outside_its_description():
    """A field that only ``describe`` reads is listed in the output as if it had been checked."""
    read_names = set()
    facts = Path(hosts.__file__).parent
    for path in (*facts.rglob("*.py"), *facts.with_name("diagnosis").rglob("*.py")):
        pending = [ast.parse(path.read_text(encoding="utf-8"))]
        while pending:
            node = pending.pop()
            if isinstance(node, ast.Attribute):
                read_names.add(node.attr)
            if not (isinstance(node, ast.FunctionDef) and node.name == "describe"):
                pending += ast.iter_child_nodes(node)
    unread = set()
    for module in (hosts, probes):
        for kind in filter(is_dataclass, vars(module).values()):
            if kind.__module__ == module.__name__:
                names = {field.name for field in fields(kind)} - read_names
                unread.update(f"{kind.__name__}.{name}" for name in names)
    labels = {"GroupUnroutable.error", "GroupUnroutable.operation", "NothingHeard.lasted_s"}
    for_importer = {"Interface.is_ovs_bond", "Interface.port_options", "Interface.underlay"}
    for_rehearsal = {"Interface.max_mtu"}
    assert unread == labels | for_importer | for_rehearsal


def test_degraded_value_in_json_does_not_make_an_unused_interface_a_lead():
    links = (
        '[{"ifindex":4,"ifname":"eth2","flags":["BROADCAST","MULTICAST","UP","LOWER_UP"],'
        '"stats64":{"tx":{"packets":100,"dropped":9000}}},'
        '{"ifindex":5,"ifname":"eth3","flags":["BROADCAST","MULTICAST"]}]'
    )
    (lead,) = evaluate(f"ip -j -s link show\n{links}\n")[2]
    assert "eth2" in lead.step.command
