"""The members that a bond's hash selects for data, ARP and neighbour discovery."""

from itertools import combinations

import pytest

from _mcast.analysis.verdicts.judge import judge_expectation
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.predict import predict_or_interrupt
from _mcast.net.protocols.link_aggregation import HashPolicy, datagram_headers, hash_of
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.review.missed_faults import find_missed_faults
from _mcast.scenario.loader import load
from support.scenarios.predicted import history_of, plan_of

SCENARIO = """
    scenario: a silent member
    source: made for this test
    duration: {duration}
    network:
      switches: {{sw1: {{profile: unmanaged}}}}
      nodes:
        n: {{count: {count}, on: sw1}}
        n1: {{on: null, bond: {{on: [sw1, sw1], {bond}}}}}
    traffic: {{data: {traffic}}}
    timeline: [{{at: 10s, silence: {silence}}}]
    expect: [{expect}]
"""
MIXED = "mode: 802.3ad, xmit_hash_policy: layer2+3"
FIRST, SECOND = "{between: [n1.eno1, sw1]}", "{between: [n1.eno2, sw1]}"
MESH4, MESH6 = "{mesh: n, group: 239.1.1.1}", '{mesh: n, group: "ff15::1"}'
CLUSTER = "{corosync: all, transport: knet, fencing: proxmox}"


def plan(folder, bond=MIXED, silence=FIRST, traffic=MESH4, expect="", **size):
    size = {"count": 3, "duration": "20s"} | size
    return plan_of(
        folder, SCENARIO.format(bond=bond, silence=silence, traffic=traffic, expect=expect, **size)
    )


def statuses(planned):
    history = history_of(planned)
    return [judge_expectation(history, expectation).status for expectation in planned.expectations]


@pytest.mark.parametrize("policy", HashPolicy)
@pytest.mark.parametrize("count", [3, 4, 16])
def test_default_addresses_spread_unicast_over_both_members(tmp_path, policy, count):
    members = []
    for first, second in combinations(plan(tmp_path, count=count).hosts, 2):
        macs, addresses = (mac_bytes(first.mac), mac_bytes(second.mac)), (first.address, second.address)
        members.append(hash_of(datagram_headers(macs, addresses, (5405, 5405), fragmented=False), policy) % 2)
    assert 0.3 < sum(members) / len(members) < 0.7


@pytest.mark.parametrize(
    ("bond", "silence", "traffic", "pair", "status"),
    [
        # With a kernel bond, each inconclusive pair loses datagrams after 20 to 50 s, and the others do not.
        (MIXED, SECOND, MESH4, "senders: n1, to: n2", Status.INCONCLUSIVE),
        (MIXED, SECOND, MESH4, "senders: n1, to: n5", Status.PASSED),
        (MIXED, "{from: n1.eno1, to: sw1}", MESH4, "senders: n4, to: n1", Status.INCONCLUSIVE),
        (MIXED, "{from: n1.eno1, to: sw1}", MESH4, "senders: n2, to: n1", Status.PASSED),
        (MIXED, FIRST, MESH6, "senders: n2, to: n1", Status.INCONCLUSIVE),
        (MIXED, FIRST, MESH6, "senders: n1, to: n2", Status.PASSED),
        ("mode: 802.3ad", FIRST, MESH4, "senders: n1, to: n2", Status.PASSED),  # only broadcasts are lost
        (f"{MIXED}, lacp_rate: fast", SECOND, MESH4, "senders: n1, to: n2", Status.PASSED),
    ],
)
def test_model_declines_a_pair_whose_neighbour_resolution_fails(
    tmp_path, bond, silence, traffic, pair, status
):
    expect = f"{{deliver: data, by: unicast, {pair}, from: 12s, result: all}}"
    assert statuses(plan(tmp_path, bond, silence, traffic, expect, count=5)) == [status]


@pytest.mark.parametrize(("rate", "status"), [("slow", Status.INCONCLUSIVE), ("fast", Status.PASSED)])
def test_model_declines_a_cluster_whose_arp_fails_for_long_enough_to_fence(tmp_path, rate, status):
    expect = "{cluster: data, at: 80s, fenced: none}"
    bond, silence = f"{MIXED}, lacp_rate: {rate}", "{from: n1.eno2, to: sw1}"
    assert statuses(plan(tmp_path, bond, silence, CLUSTER, expect, count=2, duration="80s")) == [status]


@pytest.mark.parametrize(("silence", "is_missed"), [(FIRST, True), (SECOND, False)])
def test_silent_member_without_traffic_is_a_missed_fault(tmp_path, silence, is_missed):
    planned = plan(tmp_path, "mode: 802.3ad", silence, CLUSTER, duration="110s")
    (variant,) = load(planned.file).variants
    assert bool(list(find_missed_faults(variant, predict_or_interrupt(planned)))) is is_missed


@pytest.mark.parametrize("cast", ["unicast", "multicast"])
@pytest.mark.parametrize(("member", "result"), [("eno1", "none"), ("eno2", "all")])
def test_routed_frames_are_hashed_with_the_address_of_the_router(tmp_path, cast, member, result):
    # With a kernel bond, the first member carries the traffic of all four hosts in both directions.
    text = f"""
        scenario: a silent member in front of a router
        source: made for this test
        duration: 5s
        network:
          switches: {{a: {{profile: unmanaged}}, b: {{profile: unmanaged}}}}
          routers: {{r1: {{nics: {{eth0: {{on: a}}, eth1: {{on: b}}}}, routes: on}}}}
          nodes: {{n1: {{bond: {{mode: balance-xor, on: [a, a]}}}}, m: {{count: 4, on: b}}}}
        traffic: {{data: {{mesh: [n1, m], group: 239.1.1.1, ttl: 4}}}}
        timeline: [{{at: 2s, silence: {{between: [n1.{member}, a]}}}}]
        expect:
          - {{deliver: data, by: {cast}, senders: n1, from: 3s, until: 4.5s, result: {result}}}
          - {{deliver: data, by: {cast}, to: n1, from: 3s, until: 4.5s, result: {result}}}
    """
    assert statuses(plan_of(tmp_path, text)) == [Status.PASSED] * 2
