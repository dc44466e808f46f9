"""Incomplete datagrams fill the receiver's reassembly memory until they time out."""

import pytest

from _mcast.analysis.observations.model import ReassemblyState
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner.predict import predict
from support.scenarios import bridge_memory, bridge_reassembly
from support.scenarios.predicted import plan_of, records_of
from support.scenarios.reassembly_cases import scenario_text


@pytest.mark.parametrize(
    ("group", "timeout_s", "sysctl"), [("239.1.1.1", 30, "ipfrag_time"), ("ff15::4", 60, "ip6frag_time")]
)
def test_full_memory_drops_datagrams_until_the_timeout(tmp_path, group, timeout_s, sysctl):
    plan = plan_of(tmp_path, scenario_text(group=group, duration_s=70))
    records = records_of(plan)
    (verdict,) = judge(plan, records)
    assert verdict.status is Status.FAILED
    assert sysctl in verdict.cause
    filled, freed, *_ = (record for record in records if isinstance(record, ReassemblyState))
    assert (filled.full, freed.full) == (True, False)
    assert freed.at_s == pytest.approx(1 + timeout_s, abs=1)


def verdict_of(tmp_path, **options):
    plan = plan_of(tmp_path, scenario_text(**options))
    (verdict,) = judge(plan, predict(plan).records)
    return verdict.status, [item.code for item in verdict.assumptions]


def test_few_incomplete_datagrams_need_no_assumption(tmp_path):
    assert verdict_of(tmp_path, rate=2) == (Status.PASSED, [])


def test_nearly_full_memory_is_an_assumption(tmp_path):
    assert verdict_of(tmp_path, rate=8) == (Status.PASSED, [AssumptionCode.REASSEMBLY_MEMORY])


def test_link_failure_leaves_no_fragments(tmp_path):
    timeline = "[{at: 1s, link_down: b}, {at: 6s, link_up: b}]"
    assert verdict_of(tmp_path, timeline=timeline) == (Status.PASSED, [])


def test_rounded_timeout_of_an_accelerated_lab_is_an_assumption(tmp_path):
    for speed, expected in ((10, []), (50, [AssumptionCode.REASSEMBLY_TIMER])):
        plan = plan_of(tmp_path, scenario_text(speed=speed))
        (verdict,) = judge(
            plan, records_of(plan)
        )  # These records do not identify the model as their backend.
        assert [item.code for item in verdict.assumptions] == expected


TOOL_SCENARIO = """\
scenario: A tool's datagrams cross a link that loses packets for some time
source: a test
duration: 40s
network:
  switches: {{sw1: {{profile: class-d}}}}
  nodes: {{n: {{count: 3, on: sw1}}}}
traffic: {{tool: {tool}}}
timeline: [{{at: 10s, impair: {{between: [n1, sw1], loss: 100%}}}}, {{at: 20s, repair: n1}}]
expect: [{expectation}]
"""
RING = "{cluster: tool, at: 39s, ring: whole}"
FOUND = "{found: tool, within: 39s}"


@pytest.mark.parametrize(
    ("tool", "expectation", "is_at_risk"),
    [
        ("{corosync: n, transport: udpu, netmtu: 9000}", RING, True),
        ("{corosync: n, transport: udpu}", RING, False),
        ("{corosync: n, transport: knet, netmtu: 9000}", RING, False),
        ("{discovery: n, group: 239.1.1.1, port: 4600, interval: 1s, size: 60000}", FOUND, True),
        ("{discovery: n, group: 239.1.1.1, port: 4600, interval: 1s, size: 3000}", FOUND, False),
    ],
)
def test_tool_has_an_assumption_if_its_fragments_can_fill_the_memory(tmp_path, tool, expectation, is_at_risk):
    plan = plan_of(tmp_path, TOOL_SCENARIO.format(tool=tool, expectation=expectation))
    (verdict,) = judge(plan, predict(plan).records)
    codes = [item.code for item in verdict.assumptions]
    assert (AssumptionCode.REASSEMBLY_MEMORY in codes) == is_at_risk


@pytest.mark.parametrize(("until_s", "is_uncertain"), [(20, False), (30.5, True)])
def test_total_loss_is_uncertain_when_the_memory_is_about_to_have_room(tmp_path, until_s, is_uncertain):
    text = scenario_text(window=f"from: 10s, until: {until_s}s", duration_s=40)
    plan = plan_of(tmp_path, text.replace("result: all", "result: none"))
    (verdict,) = judge(plan, predict(plan).records)
    assert verdict.status is Status.PASSED
    assert [item.code for item in verdict.assumptions] == [AssumptionCode.REASSEMBLY_MEMORY] * is_uncertain


def test_random_loss_in_front_of_a_non_member_is_an_assumption(tmp_path):
    text = scenario_text(rate=1, timeline="[{at: 1s, impair: {between: [c, sw1], loss: 99%}}]")
    text = text.replace("b: {on: sw1}", "b: {on: sw1}, c: {on: sw1}")
    plan = plan_of(tmp_path, text.replace("result: all", "to: c, result: none"))
    (verdict,) = judge(plan, predict(plan).records)
    assert verdict.status is Status.PASSED
    assert [item.code for item in verdict.assumptions] == [AssumptionCode.RANDOM_OUTCOME]


@pytest.mark.parametrize(
    ("node", "step", "is_at_risk"),
    [
        ("", "", False),
        ("firewall: {iptables: [-A INPUT -p tcp -j DROP]}", "", True),
        ("port_mtu: 1400", "", True),
        ("mtu: 9000", "", True),
        ("", "{at: 20s, partition: n3}", True),
    ],
)
def test_filter_or_mtu_mismatch_can_leave_incomplete_datagrams(tmp_path, node, step, is_at_risk):
    text = f"""
        scenario: Large datagrams
        source: a test
        duration: 40s
        network:
          switches: {{sw1: {{profile: class-d}}}}
          nodes: {{n1: {{on: sw1}}, n2: {{on: sw1}}, n3: {{on: sw1, {node}}}}}
        traffic: {{tool: {{discovery: all, group: 239.1.1.1, port: 4600, interval: 1s, size: 60000}}}}
        timeline: [{{at: 10s, link_down: n1}}, {step}]
        expect: [{FOUND}]
    """
    (verdict,) = predict(plan_of(tmp_path, text)).outcome.verdicts
    assert any(item.code is AssumptionCode.REASSEMBLY_MEMORY for item in verdict.assumptions) is is_at_risk


def test_memory_of_a_named_receiver_is_an_assumption(tmp_path):
    plan = plan_of(tmp_path, scenario_text(rate=8).replace("result: all", "to: b, result: all"))
    (verdict,) = predict(plan).outcome.verdicts
    assert [item.code for item in verdict.assumptions] == [AssumptionCode.REASSEMBLY_MEMORY]


@pytest.mark.parametrize(
    ("tracking", "expected"),
    [("", Status.FAILED), (", -A INPUT -m conntrack --ctstate NEW -j ACCEPT", Status.PASSED)],
    ids=["stateless", "connection tracking"],
)
def test_later_fragments_that_pass_a_bridge_firewall_fill_the_memory(tmp_path, tracking, expected):
    plan = plan_of(
        tmp_path,
        f"""
        scenario: A port rule drops only the first fragment
        source: a test
        duration: 10s
        network:
          bridges:
            br0:
              snooping: off
              forward_firewall: {{iptables: [-A FORWARD -p udp --dport 6000 -j DROP{tracking}]}}
          nodes: {{a: {{on: br0}}, b: {{on: br0}}}}
        traffic:
          blocked: {{group: 239.1.1.1, port: 6000, senders: a, receivers: b, size: 60000, rate: 10/s}}
          feed: {{group: 239.1.1.2, port: 7000, senders: a, receivers: b, size: 4000}}
        expect: [{{deliver: feed, result: all}}]
        """,
    )
    (verdict,) = predict(plan).outcome.verdicts
    assert verdict.status is expected


@pytest.mark.parametrize("name", bridge_memory.CASES)
def test_pass_is_withheld_only_if_the_memory_of_a_real_bridge_fills(tmp_path, name):
    changes, is_dropped = bridge_memory.CASES[name]
    outcome = predict(plan_of(tmp_path, bridge_memory.scenario(changes))).outcome
    assert outcome.status is Status.PASSED
    found = [item for item in outcome.counterexamples if item.code is AssumptionCode.REASSEMBLY_MEMORY]
    assert [item.parameter("switch") for item in found] == (["br0"] if is_dropped else [])


@pytest.mark.parametrize(("name", "version"), bridge_reassembly.RUNS)
def test_forward_firewall_forwards_fragments_like_a_real_bridge(tmp_path, name, version):
    case = bridge_reassembly.CASES[name]
    outcome = predict(plan_of(tmp_path, bridge_reassembly.scenario(case, version))).outcome
    bridge_reassembly.assert_like_real_bridge(outcome, case)


def test_pass_is_withheld_if_an_older_kernel_loses_the_tag_of_ipv6_fragments(tmp_path):
    outcome = predict(plan_of(tmp_path, bridge_reassembly.scenario(bridge_reassembly.LOST_TAG, 6))).outcome
    assert [item.code for item in outcome.counterexamples] == [AssumptionCode.KERNEL_VERSION]
