"""A cause names the setting that is at fault, and names it once."""

from types import SimpleNamespace

import pytest

from _mcast.analysis.explanation.configured_names import _with_vlans, with_chassis_names
from _mcast.analysis.verdicts.causes import combine_causes
from multicast_harness import predict
from support.scenarios.predicted import plan_of

LATE_ANSWER = """
scenario: A device answers queries too late
duration: 300s
network:
  switches: {sw1: {profile: class-c, querier: on}}
  nodes: {console: {on: sw1}, dimmer: {on: sw1, host: {version: 2, extra_delay: 900s}}}
traffic: {levels: {group: 239.255.0.9, senders: console, receivers: dimmer}}
expect: [{deliver: levels, result: all}]
"""
NO_PORTFAST = """
scenario: A port without portfast loses its carrier for a second
network:
  switches:
    sw1: {profile: class-d, stp: {mode: stp}, ports: {a: {}, b: {portfast: off}}}
  nodes: {n1: {on: "sw1:a"}, n2: {on: "sw1:b"}}
traffic: {ring: {corosync: all, transport: udpu}}
timeline: [{at: 10s, link_down: n2}, {at: 13s, link_up: n2}]
expect: [{cluster: ring, at: 25s, ring: whole}]
"""
SLOW_QUERIER = """
scenario: A standby router waits for two intervals of a slow querier
duration: 400s
network:
  switches: {sw1: {profile: class-c}}
  routers:
    r1: {on: sw1, querier: {version: 3, query_interval: 200s}}
    r2: {on: sw1, querier: {version: 3}}
  nodes: {n: {count: 2, on: sw1}}
traffic: {feed: {group: 239.192.7.1, rate: 1/s}}
timeline: [{at: 60s, stop_querier: r1}]
expect: [{deliver: feed, result: all}]
"""


@pytest.mark.parametrize(
    ("scenario", "words"),
    [
        (LATE_ANSWER, "dimmer delays its answers to queries by 900 s"),
        (NO_PORTFAST, "portfast: off"),
        (SLOW_QUERIER, "as the elected querier until 45"),
    ],
    ids=["late-answer", "no-portfast", "slow-querier"],
)
def test_cause_names_the_fault(tmp_path, scenario, words):
    (verdict,) = predict(plan_of(tmp_path, scenario)).outcome.verdicts
    assert verdict.cause.count(words) == 1, verdict.cause


def test_combined_cause_repeats_no_sentence():
    address = "n1 cannot use its address 10.50.0.1."
    combined = combine_causes(SimpleNamespace(summary=address), f"n1 has 1 of 3 votes. {address}")
    assert combined == f"{address} n1 has 1 of 3 votes."


@pytest.mark.parametrize("rename", [_with_vlans, with_chassis_names])
@pytest.mark.parametrize(("mentioned", "name"), [(10, "sw1 (VLAN 1)"), (1, "sw1")])
def test_switch_name_omits_only_the_vlan_that_the_text_mentions(rename, mentioned, name):
    switches = {"sw1.1": SimpleNamespace(vlan=1, chassis="sw1")}
    state = SimpleNamespace(switches=switches, labelled_chassis={"sw1"})
    assert rename(state, f"sw1.1 floods VLAN {mentioned}") == f"{name} floods VLAN {mentioned}"
