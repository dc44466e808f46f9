"""Delivery by interval: as exact as packet by packet, at the price of the events."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Arrived, Sent
from _mcast.engine.model.cables import LinkEnd
from _mcast.engine.model.flows import Flows
from _mcast.net.protocols.fragments import packet_sizes
from support.scenarios.predicted import history_of, plan_of, records_of
from tests.model.shipped import by_plan, records

MOST_DATAGRAMS = 6000

NETWORK = """
    scenario: "by interval"
    source: ["made for this test"]
    duration: 600s
    network:
      switches:
        sw1: {profile: class-b, querier: on}
      nodes:
        n: {count: 4, on: sw1}
    traffic:
      pings: {group: 239.192.7.7, rate: 100/s, senders: [n1]}
    expect:
      - {deliver: pings, until: 100s, result: all}
"""


def leaves_nothing_to_chance(plan):
    """Else each datagram travels on its own anyhow."""
    ends = [*plan.impaired, *(one for action in plan.actions for one in action.impaired)]
    found = [impairment for end in ends for impairment in end.impairments]
    return not any(one.holds_frames or 0 < one.loss < 1 for one in found)


def can_go_one_by_one(plan):
    datagrams = sum(one.sequence_at(plan.duration_s) * len(one.senders) for one in plan.streams)
    return 0 < datagrams <= MOST_DATAGRAMS and leaves_nothing_to_chance(plan)


def rows(history, plan):
    """Every datagram of every receiver, of those whose fate no step of the timeline contests."""
    found = {}
    for stream in plan.streams:
        contested = history.contested(stream.number)
        for sender in stream.senders:
            flow = history.flow(stream.number, sender)
            for kind, table in (("heard", flow.heard), ("flooded", flow.flooded)):
                for host, row in table.items():
                    kept = bytearray(row)
                    for start, end in contested:
                        kept[start:end] = bytes(end - start)
                    if any(kept):
                        found[stream.number, sender, kind, host] = bytes(kept)
    return found


def all_ends(flows):
    return [end for switch in flows._switches.values() for end in switch.ends.values()]


@pytest.mark.slow
@pytest.mark.parametrize("plan", by_plan(can_go_one_by_one))
@pytest.mark.sweep(2, per=lambda case: case["plan"].file.parent)
def test_interval_delivery_matches_per_datagram_delivery(plan, monkeypatch):
    together = rows(History(records(plan.name), plan), plan)
    monkeypatch.setattr(LinkEnd, "chancy", lambda *_: True)
    monkeypatch.setattr(Flows, "_impaired_ends", all_ends)
    assert rows(history_of(plan), plan) == together


def test_ten_minutes_of_pings_produce_few_records(tmp_path):
    records = records_of(plan_of(tmp_path, NETWORK))
    sent = [record for record in records if isinstance(record, Sent)]
    arrived = [record for record in records if isinstance(record, Arrived)]
    assert sum(record.count for record in sent) == 60_000
    assert sum(record.count * len(record.hosts) for record in arrived) == 3 * 60_000
    assert len(sent) + len(arrived) < 40


def test_timeline_step_splits_interval_at_exact_datagram(tmp_path):
    text = NETWORK + "    timeline:\n      - {at: 123.456s, leave: {node: n2, stream: pings}}\n"
    text = text.replace("querier: on}", "querier: on, fast_leave: on}")
    plan = plan_of(tmp_path, text)
    flow = history_of(plan).flow(1, "n1")
    assert flow.heard["n2"].count(1) == 12_346  # at 0 s, 0.01 s ... 123.45 s
    assert flow.heard["n3"].count(1) == 60_000


@given(st.integers(16, 65000), st.integers(576, 9216))
def test_fragments_carry_whole_payload_and_fit_mtu(payload, mtu):
    sizes = packet_sizes(payload, mtu, 4)
    assert all(size <= mtu for size in sizes)
    assert sum(size - 20 for size in sizes) == payload + 8
    assert all((size - 20) % 8 == 0 for size in sizes[:-1])


@given(st.integers(16, 65000), st.integers(1280, 9216))
def test_ipv6_fragments_include_fragment_header(payload, mtu):
    sizes = packet_sizes(payload, mtu, 6)
    header = 40 if len(sizes) == 1 else 48
    assert all(size <= mtu for size in sizes)
    assert sum(size - header for size in sizes) == payload + 8


@pytest.mark.parametrize("cable", ["", ", impair: {loss: 1%}"])
def test_ipv4_multicast_with_ttl_0_stays_on_host(tmp_path, cable):
    """By interval, and one by one where a cable leaves something to chance."""
    text = NETWORK.replace("on: sw1}", f"on: sw1{cable}}}").replace("100/s", "1/s, ttl: 0")
    records = records_of(plan_of(tmp_path, text))
    assert sum(one.count for one in records if isinstance(one, Sent)) == 600
    assert not [one for one in records if isinstance(one, Arrived)]
