"""Strict mode tries the unverified defaults that no rule has reported, unless they are inert."""

from dataclasses import replace

import pytest

from _mcast.analysis.verdicts.defaults.reach import find_influence
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.sensitivity import planned_defaults
from _mcast.review.alternatives import AlternativeSearch, Evaluation, with_alternatives
from _mcast.scenario import profiles
from _mcast.scenario.loader import load
from _mcast.scenario.profiles.alternatives import alternatives
from support.scenarios.predicted import plan_of
from tests.unit.review.small_runs import reviewed_outcome

SCENARIO = """\
scenario: A feed behind a snooping switch
duration: {duration}
network:
  switches: {{sw: {{profile: {profile}{switch}}}}}
  routers: {{r: {{on: sw, querier: {{query_interval: 60s}}}}}}
  nodes: {{src: {{on: sw}}, dst: {{on: sw{receiver}}}}}
traffic: {{feed: {{{traffic}}}}}
timeline: [{steps}]
expect: [{expect}]
"""
DEFAULTS = {
    "duration": "30s",
    "profile": "juniper-ex",
    "switch": "",
    "receiver": "",
    "traffic": "group: 239.1.1.1, senders: src, receivers: dst, rate: 12/m",
    "steps": "",
    "expect": "{deliver: feed, result: all}",
}
OUTAGE = {"duration": "400s", "steps": "{at: 70s, stop_querier: r}, {at: 240s, start_querier: r}"}
DROPS_IGMP = {"duration": "200s", "receiver": ", firewall: {iptables: -A INPUT -p igmp -j DROP}"}
MANY_GROUPS = {"traffic": "groups: 239.1.1.1-239.1.1.40, senders: src, receivers: dst, rate: 12/m"}
KNET = {"traffic": "corosync: [src, dst], transport: knet", "expect": "{cluster: feed, at: 20s, ring: whole}"}
ROUTED = """\
scenario: A feed behind a router
duration: 30s
network:
  switches: {{dc: {{profile: cisco-catalyst}}, office: {{profile: cisco-catalyst}}}}
  routers: {{gw: {{nics: {{eth0: {{on: dc}}, eth1: {{on: office}}}}, routes: on, forwarding: members}}}}
  nodes: {{src: {{on: dc}}, dst: {{on: {switch}}}}}
traffic: {{feed: {{group: 239.20.0.1, senders: src, receivers: dst, rate: 1/s, ttl: {ttl}}}}}
expect: [{{deliver: feed, result: none}}]
"""


@pytest.fixture
def run(tmp_path):
    return lambda **values: predict(plan_of(tmp_path, SCENARIO.format(**DEFAULTS | values)))


def influence_of(prediction):
    return find_influence(prediction.outcome.plan, prediction.elapsed_s, prediction.records)


def reversals(assumptions):
    return [item.parameter("reversed_by") for item in assumptions if item.parameter("setting")]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("values", "expected"),
    [
        (OUTAGE, ["membership_interval: 130s"]),
        (DROPS_IGMP, ["membership_interval: 130s"]),
        (MANY_GROUPS, ["most_groups_per_port: 32"]),
        (OUTAGE | {"switch": ", membership_interval: 260s"}, []),
        ({}, []),
    ],
    ids=["querier-outage", "firewall", "group-limit", "overridden", "healthy"],
)
def test_only_strict_mode_finds_an_unreported_decisive_default(run, values, expected):
    outcome = run(**values).outcome
    assert outcome.status is Status.PASSED
    assert reversals(with_alternatives(outcome, 200).assumptions) == []
    assert reversals(with_alternatives(outcome, 200, strict=True).assumptions) == expected


@pytest.mark.slow
def test_unreported_default_that_would_hide_the_fault_withholds_the_pass_of_its_fix(tmp_path):
    # Only the control has a vendor's switch, and it meets the expectation if that switch has the same limit.
    text = SCENARIO.format(**DEFAULTS | MANY_GROUPS | {"expect": ""})
    text += """\
variants:
  fault: {role: fault, expect: [{deliver: feed, result: all}]}
  fix:
    fixes: fault
    network: {switches: {sw: {profile: rfc-4541, most_groups_per_port: 32, unregistered: drop}}}
    expect: [{deliver: feed, groups: 239.1.1.40, result: none}]
"""
    plan = plan_of(tmp_path, text, "fix")
    outcome = reviewed_outcome(predict(plan), load(plan.file).variant("fix"))
    assert outcome.review.proves_fix
    assert reversals(with_alternatives(outcome, 200).assumptions) == []
    assert reversals(with_alternatives(outcome, 200, strict=True).assumptions) == ["most_groups_per_port: 32"]


@pytest.mark.parametrize(
    ("values", "setting", "value", "is_inert"),
    [
        ({}, "most_groups_per_port", 32, True),
        (MANY_GROUPS, "most_groups_per_port", 32, False),
        (MANY_GROUPS, "most_groups_per_port", 40, False),
        (MANY_GROUPS, "most_groups", 100, True),
        (MANY_GROUPS, "above_most_groups", None, True),
        (MANY_GROUPS | {"switch": ", most_groups: 8"}, "above_most_groups", None, False),
        (MANY_GROUPS | {"switch": ", most_groups: 8"}, "most_groups", 0, False),
        ({}, "querier_defaults.start_delay", 60.0, True),
        ({"steps": "{at: 9s, start_querier: sw}"}, "querier_defaults.start_delay", 60.0, False),
        ({}, "on_topology_change", None, True),
        ({}, "floods_link_groups", True, True),
        ({"traffic": "group: ff05::5, senders: src, receivers: dst"}, "floods_link_groups", True, False),
        ({}, "fast_leave", True, False),
        ({"switch": ", snooping: off"}, "fast_leave", True, True),
        ({"switch": ", snooping: off"}, "snooping", True, False),
        (KNET, "snooping", False, True),
        (KNET | {"traffic": "corosync: [src, dst], transport: udp"}, "snooping", False, False),
        (KNET | {"expect": "{queries: dst, count: 0}"}, "snooping", False, False),
    ],
)
def test_change_is_inert_only_if_its_mechanism_cannot_act(run, values, setting, value, is_inert):
    assert influence_of(run(**values)).is_inert(setting, value, is_used=False) is is_inert


@pytest.mark.parametrize(
    ("ttl", "switch", "is_exposed"), [(1, "office", False), (2, "office", True), (1, "dc", True)]
)
def test_no_default_carries_a_ttl_of_1_across_a_router(tmp_path, ttl, switch, is_exposed):
    prediction = predict(plan_of(tmp_path, ROUTED.format(ttl=ttl, switch=switch)))
    assert influence_of(prediction).is_exposed is is_exposed
    assert is_exposed or not reversals(prediction.outcome.assumptions)


def test_strict_mode_predicts_nothing_for_a_unicast_cluster_or_a_failure(run):
    batch = Batch()
    with_alternatives(run(**KNET).outcome, 200, batch, strict=True)
    with_alternatives(replace(run().outcome, status=Status.FAILED), 200, batch, strict=True)
    assert batch.work == 0


def test_profile_of_a_native_switch_does_not_matter_in_a_lab(run):
    plan = run(profile="ovs").outcome.plan
    assert planned_defaults(plan, in_lab=False)
    assert not planned_defaults(plan, in_lab=True)


def _search_unreported(evaluate, limit):
    planned = [
        AssumptionCode.PROFILE_VALUE.assumption(file="", reason="open", profile="juniper-ex", setting=name)
        for name in ("fast_leave", "lookup")
    ]
    found = AlternativeSearch(Evaluation(("it passes",), ()), evaluate, {}, Batch()).run(
        limit, planned=planned
    )
    return [item.parameter("setting") for item in found.decisive]


@pytest.mark.parametrize(("limit", "listed"), [(1, ["lookup"]), (2, [])])
def test_unreported_default_beyond_the_limit_becomes_an_assumption(limit, listed):
    assert _search_unreported(lambda _: Evaluation(("it passes",), ()), limit) == listed


def test_unreported_value_that_contradicts_the_scenario_is_not_decisive():
    def reject(_):
        raise ValueError("the scenario needs the other value")

    assert _search_unreported(reject, 10) == []


@pytest.mark.parametrize("setting", ["membership_interval", "last_member_count"])
def test_alternatives_do_not_remove_a_mechanism(setting):
    assert 0 not in alternatives(profiles.load("juniper-ex"), setting)
