"""The links of the model: delivery, loss and arrival times."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest

from _mcast.engine.model.cables import DatagramType, LinkEnd, StreamDatagram
from _mcast.engine.model.event_queue import EventQueue
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.wire.membership import Query
from _mcast.plan.types.impairment import FrameKind, Impairment

KIND = DatagramType(
    group=IPv4Address("239.192.0.1"),
    source=IPv4Address("10.77.0.1"),
    port=5405,
    hops=1,
    kinds=frozenset({FrameKind.ALL, FrameKind.MULTICAST}),
    sizes=(100,),
)
QUERY = Dialect.IGMP.frame(
    Query(version=2, max_response_s=10.0), source_mac=bytes(6), source=IPv4Address("10.77.0.9")
)


class Ear:
    """Something at the other end, which notes what arrives and when."""

    def __init__(self, events):
        self.events = events
        self.frames = []
        self.datagrams = []

    def receive(self, port, frame):
        self.frames.append((self.events.now, port, frame))

    def receive_data(self, port, datagram):
        self.datagrams.append((self.events.now, port, datagram.sequence))


@pytest.fixture
def cable():
    events = EventQueue()
    ear = Ear(events)
    near = LinkEnd(events, 1, device="sw1", port="p1", mtu=1500, up=True)
    far = LinkEnd(events, 1, device="sw2", port="p7", mtu=1500, up=True)
    near.connect(ear, far)
    return events, near, ear


def datagrams(count, **changes):
    kind = replace(KIND, **changes)
    return [StreamDatagram(stream=1, sender="n1", sequence=number, kind=kind) for number in range(count)]


def test_frames_and_datagrams_arrive_immediately_at_peer_port(cable):
    events, near, ear = cable
    near.carry(QUERY)
    near.carry_data(datagrams(1)[0])
    events.run_until(0.0)
    assert ear.frames == [(0.0, "p7", QUERY)]
    assert ear.datagrams == [(0.0, "p7", 0)]


def test_down_link_end_drops_all_traffic(cable):
    events, near, ear = cable
    near.up = False
    near.carry(QUERY)
    near.carry_data(datagrams(1)[0])
    events.run_until(1.0)
    assert (ear.frames, ear.datagrams, near.passes(KIND)) == ([], [], False)


@pytest.mark.parametrize(("sizes", "passes"), [((1504,), True), ((1505,), False), ((1505, 1505), False)])
def test_packet_size_is_limited_by_smaller_mtu_and_vlan_tag(cable, sizes, passes):
    events, near, ear = cable
    near.mtu = 9000
    assert near.passes(replace(KIND, sizes=sizes)) is passes
    near.carry_data(datagrams(1, sizes=sizes)[0])
    events.run_until(1.0)
    assert bool(ear.datagrams) is passes


def test_igmp_loss_drops_queries_but_not_data(cable):
    events, near, ear = cable
    near.impair((Impairment(kind=FrameKind.IGMP, loss=1.0),))
    near.carry(QUERY)
    near.carry_data(datagrams(1)[0])
    events.run_until(1.0)
    assert (len(ear.frames), len(ear.datagrams)) == (0, 1)
    assert near.passes(KIND)
    assert not near.chancy(KIND)


def test_size_based_loss_is_checked_per_fragment(cable):
    _, near, _ = cable
    near.impair((Impairment(larger_than=1000, loss=1.0),))
    assert near.passes(KIND)
    assert not near.passes(replace(KIND, sizes=(1500, 200)))


def test_loss_matches_configured_rate_and_is_deterministic(cable):
    events, near, ear = cable
    near.impair((Impairment(loss=0.25),))
    assert near.chancy(KIND)
    for datagram in datagrams(2000):
        near.carry_data(datagram)
    events.run_until(1.0)
    assert 0.70 < len(ear.datagrams) / 2000 < 0.80
    again = LinkEnd(events, 1, device="sw1", port="p1", mtu=1500, up=True)
    other = Ear(events)
    again.connect(other, LinkEnd(events, 1, device="sw2", port="p7", mtu=1500, up=True))
    again.impair((Impairment(loss=0.25),))
    for datagram in datagrams(2000):
        again.carry_data(datagram)
    events.run_until(2.0)
    assert [entry[2] for entry in other.datagrams] == [entry[2] for entry in ear.datagrams]


def test_delay_defers_frames_and_datagrams_and_reports_arrival_time(cable):
    events, near, ear = cable
    near.impair((Impairment(delay_s=0.5),))
    near.carry(QUERY)
    near.carry_data(datagrams(1)[0])
    events.run_until(0.4)
    assert (ear.frames, ear.datagrams) == ([], [])
    assert near.last_out_s == 0.5
    events.run_until(0.5)
    assert (len(ear.frames), len(ear.datagrams)) == (1, 1)


def test_rate_limit_caps_throughput_and_queue_overflows(cable):
    events, near, ear = cable
    near.impair((Impairment(rate_bit_s=8 * 114 * 10, queue_bytes=114 * 20 + 1),))
    for datagram in datagrams(50):
        near.carry_data(datagram)
    events.run_until(100.0)
    assert [number for _, _, number in ear.datagrams] == list(range(20))
    assert ear.datagrams[9][0] == pytest.approx(1.0)


def test_duplicated_datagram_arrives_twice(cable):
    events, near, ear = cable
    near.impair((Impairment(duplicate=1.0),))
    near.carry_data(datagrams(1)[0])
    events.run_until(1.0)
    assert [number for _, _, number in ear.datagrams] == [0, 0]
