"""Planning of bulk flows and DSCP marks, the model's limits, and queues that VLANs share."""

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.engine.model import limits
from _mcast.engine.netns.network import relay_limits
from _mcast.engine.runner import plan_file
from _mcast.plan.build import build_all
from multicast_harness import ScenarioError, run_scenario

SCENARIO = """\
scenario: A trunk with two VLANs
source: a test
duration: 10s
network:
  switches:
    sw1: {{profile: class-d, vlans: [10, 20]}}
    sw2: {{profile: class-d, vlans: [10, 20]}}
  links: [{{between: [sw1, sw2], impair: {{{impair}}}}}]
  nodes:
    n1: {{on: sw1, vlan: 10}}
    n2: {{on: sw2, vlan: 10}}
    n3: {{on: sw1, vlan: 20}}
    n4: {{on: sw2, vlan: 20}}
    n5: {{on: sw1, vlan: 10}}
traffic: {{{traffic}}}
{rest}
"""
BACKUP = "backup: {bulk: tcp, from: n1, to: n2, start: 2s}"
STREAM = "feed: {group: 239.1.1.1, senders: n1, receivers: n2, size: 1200, rate: 60/s}"


@pytest.fixture
def write(tmp_path):
    def write_scenario(traffic=BACKUP, impair="rate: 1Gbit/s", rest=""):
        file = tmp_path / "trunk.scenario.yaml"
        file.write_text(SCENARIO.format(traffic=traffic, impair=impair, rest=rest))
        return file

    return write_scenario


def test_scale_follows_the_rate_of_the_path_and_is_an_assumption(write):
    (plan,) = build_all(write(rest="timeline: [{at: 5s, impair: {between: [n2, sw2], rate: 1Mbit/s}}]"))
    assert [(phase.at_s, phase.rate_bit_s, phase.scale) for phase in plan.bulk[0].phases] == [
        (2, 2e9, 331),
        (5, 2e6, 1),
    ]
    scaled = [item for item in plan.assumptions if item.code is AssumptionCode.SCALED_RATE]
    assert [item.parameter("factor") for item in scaled] == ["331"]


@pytest.mark.parametrize(
    ("traffic", "impair"),
    [
        ("b: {bulk: tcp, from: n1, to: n5}", "rate: 1Gbit/s"),
        ("b: {bulk: tcp, from: n1, to: n4}", "rate: 1Gbit/s"),
        ("b: {bulk: tcp, from: n1, to: n1}", "rate: 1Gbit/s"),
        ("b: {bulk: tcp, from: n1, to: n9}", "rate: 1Gbit/s"),
        ("b: {bulk: tcp, from: n1, to: n2, start: 10s}", "rate: 1Gbit/s"),
        ("b: {bulk: udp, from: n1, to: n2, dscp: 64}", "rate: 1Gbit/s"),
        (BACKUP, "rate: 1Gbit/s, from: sw2"),
        (BACKUP, "rate: 1Gbit/s, only: multicast"),
        (STREAM, "delay: 10ms, priority: ef"),
    ],
)
def test_invalid_or_unbounded_traffic_is_rejected(write, traffic, impair):
    with pytest.raises(ScenarioError) as caught:
        build_all(write(traffic, impair))
    assert len(caught.value.problems) == 1


def test_marks_and_priorities_survive_in_a_stored_plan(write, tmp_path):
    traffic = "b: {bulk: udp, from: n1, to: n2, dscp: af11}, ring: {corosync: [n1, n2], dscp: CS6}"
    (plan,) = build_all(write(traffic, "rate: 1Gbit/s, priority: [cs6, 46]"))
    (tmp_path / "plan.json").write_text(plan_file.dump(plan))
    stored = plan_file.load(tmp_path / "plan.json")
    assert (stored.marks, stored.bulk) == ((("b", 10), ("ring", 48)), plan.bulk)
    assert stored.impaired[0].impairments[0].priority == (46, 48)


@pytest.mark.parametrize(("traffic", "impair"), [(BACKUP, ""), (STREAM, ", priority: ef")])
def test_model_rejects_bulk_traffic_and_priorities(write, traffic, impair):
    (plan,) = build_all(write(traffic, f"rate: 1Gbit/s{impair}"))
    assert len(limits.refusals(plan)) == 1


def test_lab_rejects_accelerated_tcp(write):
    (plan,) = build_all(write(rest="speed: 2"))
    assert len(list(relay_limits.refusals(plan, virtual_time=True))) == 1


@pytest.mark.parametrize(("other_rate", "is_delivered"), [(10, True), (200, False)])
def test_traffic_in_another_vlan_fills_the_queue(write, other_rate, is_delivered):
    other = f"other: {{group: 239.1.1.2, senders: n3, receivers: n4, size: 1200, rate: {other_rate}/s}}"
    file = write(f"{STREAM}, {other}", "rate: 1Mbit/s", "expect: [{deliver: feed, result: all}]")
    outcome = run_scenario(file, backend="model", folder=file.parent)
    assert (outcome.verdicts[0].status is Status.PASSED) is is_delivered


def test_rate_of_one_tagged_interface_limits_its_physical_link(tmp_path):
    text = """\
scenario: Two VLANs on one adapter
source: a test
network:
  switches:
    sw1: {profile: class-d, vlans: [10, 20], ports: {A1: {mode: trunk}, A2: {vlan: 20}}}
  nodes:
    n1:
      nics:
        v10: {on: "sw1:A1", vlan: 10, tagged: on, impair: {rate: 1Gbit/s, delay: 5ms}}
        v20: {on: "sw1:A1", vlan: 20, tagged: on}
    nas: {on: "sw1:A2"}
traffic: {backup: {bulk: tcp, from: n1, to: nas}}
timeline: [{at: 5s, repair: n1}]
"""
    (plan,) = build_all(tmp_path / "tags.scenario.yaml", text=text)
    (limit,) = next(item.impairments for item in plan.impaired if item.end.device == "n1.v20")
    assert (limit.rate_bit_s, limit.delay_s, len(plan.relayed)) == (1e9, 0, 2)
    assert [item.impairments for item in plan.actions[0].impaired] == [()] * 4
