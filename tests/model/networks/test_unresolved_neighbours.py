"""The model gives no pass if a link or a device forwards the data, but stops ARP or neighbour discovery."""

import pytest

from _mcast.analysis.verdicts.judge import judge_expectation
from _mcast.analysis.verdicts.model import Status
from support.scenarios.blocked_discovery import BLOCKED, WORKING, beside_rings
from support.scenarios.predicted import history_of, plan_of

SCENARIO = """
    scenario: a link drops the requests for a neighbour
    source: made for this test
    duration: 120s
    network: {{switches: {{a: {{profile: unmanaged}}, b: {{profile: unmanaged}}}}, {network}}}
    traffic: {{data: {{mesh: [n1, n2], group: "{group}", ttl: 4, interval: 1s}}}}
    timeline: [{steps}]
    expect: [{{deliver: data, by: unicast, senders: n1, to: n2, {bounds}}}]
"""
IPV4, IPV6 = "239.1.1.1", "ff15::1"
SWITCHED = "links: [[a, b]], nodes: {n1: {on: a}, n2: {on: b}}"
ROUTER = "routers: {r1: {nics: {eth0: {on: a}, eth1: {on: b}}}}"
ROUTED = ROUTER + ", nodes: {n1: {on: a}, n2: {on: b}}"
BONDED = "nodes: {n1: {bond: {mode: balance-xor, on: [a, a], xmit_hash_policy: layer2+3}}, n2: {on: a}}"
DEAF_FROM_START = "nodes: {n1: {on: a, impair: {from: a, loss: 100%}}, n2: {on: a}}"
ALL = "from: 12s, result: all"
ONE_WAY = "{at: 10s, silence: {from: b, to: a}}"
UNKNOWN, PASSED = Status.INCONCLUSIVE, Status.PASSED


def impair(link, loss, at="10s"):
    return f"{{at: {at}, impair: {{{link}, loss: {loss}}}}}"


# In virtual time, the kernel fails each inconclusive expectation, and meets each of the others.
CASES = {
    "one-way link": (SWITCHED, IPV4, ONE_WAY, ALL, UNKNOWN),
    "one-way link, IPv6": (SWITCHED, IPV6, ONE_WAY, ALL, UNKNOWN),
    "one-way link from the start": (DEAF_FROM_START, IPV4, "", ALL, UNKNOWN),
    "before the fault": (SWITCHED, IPV4, ONE_WAY, "until: 9s, result: all", PASSED),
    "brief fault": (SWITCHED, IPV4, ONE_WAY + ", {at: 12s, restore: {from: b, to: a}}", ALL, PASSED),
    "after the repair": (
        SWITCHED,
        IPV4,
        ONE_WAY + ", {at: 70s, restore: {from: b, to: a}}",
        "from: 72s, result: all",
        PASSED,
    ),
    "cut direction": (
        SWITCHED,
        IPV4,
        "{at: 10s, silence: {from: a, to: b}}",
        "from: 12s, result: none",
        PASSED,
    ),
    "lost solicitations": (
        SWITCHED,
        IPV6,
        impair("between: [a, b], only: multicast", "100%", "0s"),
        ALL,
        UNKNOWN,
    ),
    "ARP is no multicast": (
        SWITCHED,
        IPV4,
        impair("between: [a, b], only: multicast", "100%", "0s"),
        ALL,
        PASSED,
    ),
    "behind a router": (ROUTED, IPV4, "{at: 10s, silence: {from: n2, to: b}}", ALL, UNKNOWN),
    "behind a router, IPv6": (ROUTED, IPV6, "{at: 10s, silence: {from: n2, to: b}}", ALL, UNKNOWN),
    "lossy member": (BONDED, IPV4, impair("between: [n1.eno2, a]", "80%"), ALL, UNKNOWN),
    "slightly lossy member": (BONDED, IPV4, impair("between: [n1.eno2, a]", "5%"), ALL, PASSED),
    "lossy replies": (SWITCHED, IPV4, impair("from: b, to: a", "95%"), ALL, UNKNOWN),
    "lossy link": (
        SWITCHED,
        IPV4,
        impair("between: [a, b]", "20%"),
        "from: 12s, result: {loss: {at_most: 35%}}",
        PASSED,
    ),
}


def verdict_of(folder, network, group, steps, bounds):
    return predict_first(folder, SCENARIO.format(network=network, group=group, steps=steps, bounds=bounds))


@pytest.mark.parametrize("name", CASES)
def test_pass_is_inconclusive_only_if_linux_loses_the_neighbour(tmp_path, name):
    *scenario, status = CASES[name]
    assert verdict_of(tmp_path, *scenario).status is status


def test_sender_needs_the_replies_of_its_router(tmp_path):
    verdict = verdict_of(tmp_path, ROUTED, IPV4, "{at: 10s, silence: {from: a, to: n1}}", ALL)
    assert verdict.status is UNKNOWN
    assert "fails on n1" in verdict.got


@pytest.mark.parametrize(
    ("expectation", "status"),
    [
        ("heals: data, after: 40s, within: 2s", PASSED),
        ("heals: data, after: 40s, within: 100ms", UNKNOWN),
        ("silence: data, at_most: 35s", PASSED),
        ("silence: data, at_most: 5s", UNKNOWN),
    ],
)
def test_expectation_can_tolerate_the_outage(tmp_path, expectation, status):
    steps = ONE_WAY + ", {at: 40s, restore: {from: b, to: a}}"
    text = SCENARIO.format(network=SWITCHED, group=IPV4, steps=steps, bounds=expectation)
    plan = plan_of(tmp_path, text.replace("deliver: data, ", ""))
    assert judge_expectation(history_of(plan), plan.expectations[0]).status is status


def predict_first(folder, text):
    plan = plan_of(folder, text)
    return judge_expectation(history_of(plan), plan.expectations[0])


@pytest.mark.parametrize("name", BLOCKED)
def test_pass_is_inconclusive_if_a_device_drops_neighbour_discovery(tmp_path, name):
    text, cause = BLOCKED[name]
    verdict = predict_first(tmp_path, text)
    assert verdict.status is UNKNOWN
    assert cause in verdict.got


@pytest.mark.parametrize("name", WORKING)
def test_pass_remains_if_the_neighbour_is_resolved(tmp_path, name):
    assert predict_first(tmp_path, WORKING[name]).status is PASSED


@pytest.mark.parametrize(
    ("limit", "are_stalled", "status"), [(4, False, UNKNOWN), (12, False, PASSED), (12, True, UNKNOWN)]
)
def test_protocol_packets_of_a_ring_count_against_a_rate_limit(tmp_path, limit, are_stalled, status):
    assert predict_first(tmp_path, beside_rings(limit, are_stalled=are_stalled)).status is status


def test_cluster_needs_neighbour_discovery(tmp_path):
    text = BLOCKED["bridge firewall"][0].partition("traffic:")[0]
    text += 'traffic: {ring: {corosync: [n1, n2], group: "ff15::1"}}\n'
    verdict = predict_first(tmp_path, text + "expect: [{cluster: ring, at: 20s, ring: whole}]")
    assert verdict.status is UNKNOWN
    assert "drops the neighbour solicitations" in verdict.got
