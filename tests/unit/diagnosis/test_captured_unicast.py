"""The diagnosis uses the unicast datagrams in a capture, or lists them as not checked."""

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.diagnosis.traffic import Basis
from _mcast_site.facts.cluster import TotemSettings
from _mcast_site.facts.traffic import CorosyncVersion
from _mcast_site.ingest.outputs.read import read

LOG = "".join(
    f"Jun  2 08:00:0{second} n1 corosync[9]:   [TOTEM ] {message}\n"
    for second, message in enumerate(["Retransmit List: 4f"] * 4 + ["FAILED TO RECEIVE"])
)
TOKEN, MESSAGE = (5405, 106), (39001, 1400)


def capture(host, *datagrams):
    lines = (
        f"08:00:01.00{index} IP 192.0.2.2.{port} > 192.0.2.1.5405: UDP, length {size}\n"
        for index, (port, size) in enumerate(datagrams)
    )
    return f"root@{host}:~# tcpdump -ni eth0 udp\n{''.join(lines)}"


def causes(text):
    return [cause for cause in diagnose(read(text).facts) if cause.kind.fault]


@pytest.mark.parametrize(
    ("datagrams", "transport", "uses_multicast"),
    [
        ([TOKEN, MESSAGE], "udpu", False),
        ([TOKEN], "", False),
        ([(5404, 106)], "udp", True),
        ([(5404, 106), MESSAGE], "udp", True),
        ([MESSAGE], "", None),
        ([(5404, 106), TOKEN], "", None),
    ],
    ids=["udpu", "knet or udpu", "udp", "udp and a port test", "only a port test", "mixed transports"],
)
def test_source_ports_show_the_transport(datagrams, transport, uses_multicast):
    text = LOG + capture("n1", *datagrams)
    traffic = FactIndex(read(text).facts).traffic
    assert (traffic.transport, traffic.uses_multicast) == (transport, uses_multicast)
    assert any(cause.kind.multicast_only for cause in causes(text)) is (uses_multicast is not False)


def test_capture_overrides_the_default_of_the_version_but_not_a_stated_transport():
    facts = read(capture("n1", TOKEN, MESSAGE)).facts
    assert FactIndex([*facts, CorosyncVersion(major=2)]).traffic.basis is Basis.CAPTURE
    assert FactIndex([*facts, TotemSettings(transport="udp")]).traffic.transport == "udp"


@pytest.mark.parametrize(
    ("captures", "is_refuted"),
    [
        (capture("n2", TOKEN, MESSAGE) + capture("n1", TOKEN, MESSAGE), True),
        (capture("n2", TOKEN, MESSAGE) + capture("n1", TOKEN, (39001, 1250)), False),
        (capture("n2", TOKEN, MESSAGE), False),
        (capture("n2", TOKEN, MESSAGE) + capture("n3", TOKEN, MESSAGE), False),
        (capture("n2", TOKEN) + capture("n1", TOKEN), False),
    ],
    ids=["both ends", "largest lost", "one end", "other nodes", "only tokens"],
)
def test_size_limit_is_refuted_only_if_the_largest_datagram_arrives(captures, is_refuted):
    assert ("size-limit" not in [cause.key for cause in causes(LOG + captures)]) is is_refuted


@pytest.mark.parametrize(
    "packet",
    [
        "192.0.2.2.5405 > 192.0.2.1.5405: UDP, length 106",
        "n2.netsupport > n1.netsupport: UDP, length 106",
        "192.0.2.2.40000 > 192.0.2.1.22: Flags [S], seq 1, win 64240, length 0",
        "192.0.2.2 > 192.0.2.1: ICMP echo request, id 1, seq 1, length 64",
    ],
)
def test_unicast_packet_adds_a_topic_that_is_not_checked(packet):
    def not_checked(text):
        reading = read(text)
        return set(review(reading.facts, (), reading.gaps).not_checked)

    assert not_checked(f"08:00:01.000 IP {packet}\n") - not_checked("")
