"""Plans with a real switch: the port mapping, rejected input and assumptions. No interface is opened."""

from dataclasses import replace

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.engine.common.real_switch import RealSwitch
from _mcast.engine.netns.external.attachment import attached
from _mcast.engine.runner.real_switch import attach_real_switch, with_listening_time
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import ArgumentError, ScenarioError
from _mcast.plan.build import build
from multicast_harness import load_scenario, predict

SCENARIO = """scenario: Two nodes on the staging switch
source: a test
speed: 10
duration: 10s
network:
  switches:
    sw1: {%s}
  nodes:
    n: {count: 2, on: sw1}
traffic:
  data: {group: 239.1.1.1, rate: 1/s}
%s
"""
DELIVERY = "expect: [{deliver: data, result: all}]"


@pytest.fixture
def planned(tmp_path):
    def plan(switch="profile: juniper-ex", rest=DELIVERY):
        file = tmp_path / "staging.scenario.yaml"
        file.write_text(SCENARIO % (switch, rest), encoding="utf-8")
        return build(load_scenario(file))

    return plan


def attach(plan, mapping="sw1:n1=e1,p2=e2,r1=e3", backend="netns"):
    return attach_real_switch(RunRequest(plan=plan, backend=backend, real_switch=RealSwitch.parse(mapping)))


def test_ports_are_mapped_by_name_or_peer_and_run_once_in_real_time(planned):
    request = attach(planned())
    assert (request.plan.real_mapping, request.plan.speed, request.retry) == ("sw1:p1=e1,p2=e2", 1, False)
    assert not request.plan.assumptions
    assert not request.plan.conditional_assumptions


@pytest.mark.parametrize(
    ("mapping", "backend", "problem"),
    [
        ("sw1:n1=e1,n9=e2", "netns", r"no interface is mapped to p2 \(to n2\)"),
        ("sw2:n1=e1", "netns", "available switches: sw1"),
        ("sw1:n1=e1,n1=e2", "netns", "n1 is mapped twice"),
        ("e1,e2", "netns", "expected SWITCH:PORT=INTERFACE"),
        ("sw1:n1=e1,n2=e2", "model", "needs the netns backend"),
    ],
)
def test_invalid_mapping_is_rejected(planned, mapping, backend, problem):
    with pytest.raises(ArgumentError, match=problem):
        attach(planned(), mapping, backend)


@pytest.mark.parametrize("switch", ["profile: juniper-ex", "profile: juniper-ex, real: on"])
@pytest.mark.parametrize(
    "rest",
    [
        "timeline: [{at: 1s, restart_switch: sw1}]",
        "timeline: [{at: 1s, start_querier: sw1}]",
        "timeline: [{at: 1s, set: {switch: sw1, snooping: off}}]",
        "expect: [{switch: sw1, at: 1s, querier: none}]",
    ],
)
def test_access_to_the_device_is_rejected_with_its_line(planned, switch, rest):
    with pytest.raises(ScenarioError, match=r"staging.scenario.yaml:12:1: .*real switch"):
        attach(planned(switch, rest))


def test_stated_settings_are_reported_and_not_emulated(planned):
    plan = attach(planned("real: on, mtu: 1000, querier: on")).plan
    assert [(item.code, item.text, item.line) for item in plan.assumptions] == [
        (AssumptionCode.REAL_SWITCH_SETTING, key, 7) for key in ("mtu", "querier")
    ]
    assert {port.mtu for port in plan.switch("sw1").ports} == {1500}


def test_link_changes_are_reported_as_invisible_to_the_switch(planned):
    (assumption,) = attach(planned(rest="timeline: [{at: 1s, crash: n2}]")).plan.assumptions
    assert (assumption.code, assumption.line) == (AssumptionCode.REAL_SWITCH_CARRIER, 12)


def test_prediction_states_that_the_real_switch_was_simulated(planned):
    outcome = predict(planned("real: on")).outcome
    assert outcome.is_unverified
    assert [item.code for item in outcome.assumptions] == [AssumptionCode.REAL_SWITCH_PREDICTED]


def test_mapped_plan_is_useless_without_the_users_option(planned):
    plan = attach(planned()).plan
    assert isinstance(predict(plan).outcome.error, ScenarioError)
    with pytest.raises(ArgumentError, match="must be named"), attached(plan, None, print):
        pass


def test_later_run_waits_for_the_tables_to_expire_unless_the_user_sets_the_time(planned):
    request = attach(planned())
    chosen = replace(request, real_switch=replace(request.real_switch, listen_s=3))
    cases = ((request, False), (request, True), (chosen, True))
    times = [with_listening_time(case, follows_run=follows).real_switch.listen_s for case, follows in cases]
    assert times == [10, 260, 3]


def test_peer_with_two_links_needs_port_names(tmp_path):
    file = tmp_path / "parallel.scenario.yaml"
    text = SCENARIO % ("profile: juniper-ex", DELIVERY)
    links = "    sw2: {profile: juniper-ex}\n  spanning_tree: on\n  links: [[sw1, sw2], [sw1, sw2]]\n  nodes:"
    file.write_text(text.replace("  nodes:", links), encoding="utf-8")
    plan = build(load_scenario(file))
    with pytest.raises(ArgumentError, match=r"sw2 has several links to sw1; map p\d and p\d by port name"):
        attach(plan, "sw1:n1=e1,n2=e2,sw2=e3")
    assert len(attach(plan, "sw1:p1=e1,p2=e2,p3=e3,p4=e4").plan.real_ports) == 4
