"""The summary of ``mcast listen``, read back: in the current wording and in that of earlier versions."""

import struct
from dataclasses import replace
from ipaddress import ip_address
from pathlib import Path

import pytest

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.listening.listener import Listener
from _mcast.net.wire import ethernet, ipv4, pim
from _mcast.net.wire.membership import Query, Report
from _mcast_site.facts.host_multicast import GroupArrived, GroupFlooded, GroupJoined
from _mcast_site.facts.snooping import Family, NoQuerier, QuerierSeen
from _mcast_site.ingest.outputs.read import read
from _mcast_site.probes import listen

GROUP, SILENT = ip_address("239.192.3.20"), ip_address("239.192.3.21")
OF_0_1_0 = (Path(__file__).parents[1] / "samples" / "listened-of-0.1.0.txt").read_text(encoding="utf-8")
WITH_HEARD = """\
eth0: listened for 130 s
IGMP: querier 10.0.0.254 sent queries at 1.0 s, 126.0 s (IGMP v2, every 125 s)
    MAC 02:00:00:00:00:fe, max response time 10 s
MLD: no querier heard for 130 s
members heard:
    239.192.3.20: 10.0.0.1 (v2, here, last at 2.0 s), 10.0.0.2 (v2, last at 3.0 s)
joined by this host:
    239.192.3.20: reported once, last at 2.0 s
    239.192.3.21: no report in 130 s, although there was a query
flooded, not joined by this host:
    239.192.9.9 port 5405 from 10.0.0.5: 2 packets, from 5.0 s to 6.0 s, no host has reported it
data:
    239.192.3.20 port 5405 from 10.0.0.5: 1 packet, from 4.0 s to 4.0 s
data for link-local groups:
    224.0.0.251 port 5353 from 10.0.0.5: 1 packet, from 7.0 s to 7.0 s
PIM routers:
    10.0.0.254: 1 hello, hold time 105 s
causes that fit, if multicast is lost or flooded:
    snooping is off: multicast goes to every port: datagrams for 239.192.9.9 arrived
        fix: nothing is broken; if the load matters, turn on snooping together with a querier
"""
"""The same summary in the wording that followed 0.1.0."""


def message(content, source, mac=b"\2\0\0\0\0\1"):
    return Dialect.IGMP.frame(content, source_mac=mac, source=ip_address(source))


def data(group, port=5405):
    packet = ipv4.Ipv4Packet(
        source=ip_address("10.0.0.5"),
        destination=ip_address(group),
        protocol=17,
        ttl=1,
        payload=struct.pack("!HHHH", 40000, port, 8, 0),
    )
    frame = ethernet.EthernetFrame(
        destination=ethernet.multicast_mac(ip_address(group)),
        source=b"\2\0\0\0\0\5",
        ethertype=ethernet.ETHERTYPE_IPV4,
        payload=ipv4.encode(packet),
    )
    return ethernet.encode(frame)


@pytest.fixture
def of_today(capsys):
    """What the command prints of the frames that ``OF_0_1_0`` is of."""
    router = b"\2\0\0\0\0\xfe"
    machine = Listener(own=[GROUP, SILENT])
    machine.receive(message(Query(), "10.0.0.254", router), 1)
    machine.receive(message(Report(version=2, group=GROUP), "10.0.0.1"), 2, here=True)
    machine.receive(message(Report(version=2, group=GROUP), "10.0.0.2"), 3)
    for at_s, group, port in (
        (4, str(GROUP), 5405),
        (5, "239.192.9.9", 5405),
        (6, "239.192.9.9", 5405),
        (7, "224.0.0.251", 5353),
    ):
        machine.receive(data(group, port), at_s)
    machine.receive(pim.hello_frame(pim.Hello(source=ip_address("10.0.0.254")), source_mac=router), 8)
    machine.receive(message(Query(), "10.0.0.254", router), 126)
    listen.Printer(wants_json=False, verbose=False).finish(machine.summary(130), "eth0")
    return capsys.readouterr().out


def facts(text):
    reading = read(text)
    assert reading.unknown == ()
    return [replace(fact, at=None) for fact in reading.facts]


def test_old_and_new_wording_give_same_facts(of_today):
    assert of_today != OF_0_1_0
    assert facts(of_today) == facts(OF_0_1_0)
    assert facts(of_today) == [
        QuerierSeen(where="eth0", family=Family.IGMP, address="10.0.0.254", version=2, interval_s=125.0),
        NoQuerier(where="eth0", family=Family.MLD, heard_for_s=130.0),
        GroupJoined(group=str(GROUP), interface="eth0"),
        GroupJoined(group=str(SILENT), interface="eth0"),
        GroupFlooded(where="eth0", group="239.192.9.9", datagrams=2, interface="eth0"),
        GroupArrived(group=str(GROUP), source="10.0.0.5", datagrams=1, interface="eth0", port=5405),
        GroupArrived(group="224.0.0.251", source="10.0.0.5", datagrams=1, interface="eth0", port=5353),
    ]


def test_the_previous_wording_gives_the_same_facts(of_today):
    assert "no querier seen for 130 s" in of_today
    assert "reported groups:" in of_today
    assert facts(WITH_HEARD) == facts(of_today)


@pytest.mark.parametrize(
    "line",
    [
        "IGMP: no querier heard for 597 s, since the last query at 3.0 s",
        "IGMP: no querier seen for 597 s (last query at 3.0 s)",
    ],
)
def test_a_querier_that_stopped_is_recognised_in_both_wordings(line):
    expected = NoQuerier(where="eth0", family=Family.IGMP, heard_for_s=597.0)
    assert facts(f"eth0: listened for 600 s\n{line}\n") == [expected]
