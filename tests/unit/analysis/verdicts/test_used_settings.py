"""Each mechanism that uses an unverified profile setting adds the setting's assumption to a verdict.

Each case changes a steady network, which does not depend on the setting. The change concerns the last switch,
host, stream or step, because a rule must not stop at the first.
"""

from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.assumptions import Selector
from _mcast.assumptions import AssumptionCode
from _mcast.plan.build import build_all
from _mcast.plan.types.conditional import AssumptionCondition, ConditionalAssumption
from _mcast.scenario.profiles.loader import QUERIER, SETTINGS
from support.scenarios.predicted import records_of

SCENARIO = """\
scenario: A snooping switch behind another switch
source: this test
duration: 100s
network:
  switches: {{sw1: {{profile: {first}}}, sw2: {{profile: {switch}}}}}
  links: [[sw1, sw2]]
  nodes: {{n1: {{on: sw1}}, n2: {{on: sw1}}, n3: {{on: sw2, {node}}}, idle: {{on: sw2}}}}
  routers: {{r1: {{on: sw1, querier: {router}}}}}
traffic:
  other: {{group: 239.9.9.9, senders: n1, receivers: n2, rate: 1/s}}
  data: {{group: {group}, senders: n1, receivers: [n2, n3], rate: 1/s}}
  {traffic}
timeline: [{{at: 1s, join: {{node: n1, stream: other}}}}, {step}]
expect: [{{{expectation}}}]
"""
TIMERS = "query_interval: 20s, max_response: 2s"
STEADY = {
    "first": "class-d",
    "switch": "class-c",
    "node": "",
    "router": f"{{{TIMERS}, version: 2}}",
    "group": "239.1.1.1",
    "traffic": "",
    "step": "",
    "expectation": "deliver: data, from: 30s, result: all",
}
OWN_QUERIER = {"switch": f"class-c, querier: {{{TIMERS}, version: 2}}", "router": "off"}
FLOODING = {"switch": "class-d"}
NO_QUERIER = {"router": "off"}
LEAVE = {"step": "{at: 40s, leave: {node: n3, stream: data}}"}
TABLES = {"expectation": "switch: sw2, at: 90s, router_ports: none"}
QUERIES = {"expectation": "queries: [n1, n3], count: 1"}
NON_MEMBER = {"expectation": "deliver: data, to: idle, from: 30s, result: none"}
OLD_HOST = {"node": "igmp_version: 2"}
FIREWALL = {"node": "firewall: {iptables: [-A INPUT -p igmp -j DROP]}"}
SOURCE_SPECIFIC = {"group": "232.1.1.1"}


def selector_and_expectation(changes):
    """Predict a network in which every setting of sw2 is unverified."""
    (plan,) = build_all(Path("a.scenario.yaml"), text=SCENARIO.format(**STEADY | changes))
    unverified = [
        ConditionalAssumption(
            assumption=AssumptionCode.PROFILE_VALUE.assumption(
                file="profile", text=setting, reason="a guess"
            ),
            condition=AssumptionCondition.DEFAULT_USED,
            subjects=("unconnected", "sw2"),
            setting=setting,
            protocol="igmp",
        )
        for setting in (*SETTINGS, *(f"querier_defaults.{key}" for key in QUERIER), "without_a_rule")
    ]
    plan = replace(plan, conditional_assumptions=tuple(unverified))
    return Selector(History(records_of(plan), plan)), plan.expectations[0]


def used_settings(changes):
    selector, expectation = selector_and_expectation(changes)
    return {item.text.removeprefix("querier_defaults.") for item in selector.assumptions(expectation)}


@pytest.mark.parametrize(
    ("changes", "settings"),
    [
        ({}, "without_a_rule"),
        (FLOODING, ""),
        (OWN_QUERIER, "without_a_rule snooping mld_snooping querier queries_from_zero"),
    ],
)
def test_steady_network_depends_on_few_settings(changes, settings):
    assert used_settings(changes) == set(settings.split())


@pytest.mark.parametrize(
    ("changes", "settings"),
    [
        (LEAVE, "fast_leave"),
        (TABLES | LEAVE, "snooping fast_leave"),
        (TABLES | NO_QUERIER, "querier newest_version"),
        (TABLES | {"switch": "class-c, membership_interval: 30s"}, "membership_interval"),
        (OLD_HOST, "newest_version"),
        (FIREWALL, "newest_version"),
        ({"router": f"{{{TIMERS}, version: 3}}"}, "newest_version"),
        ({"switch": "class-c, newest_version: 2"}, "newest_version"),
        ({"router": f"{{{TIMERS}, router_alert: off}}"}, "checks"),
        ({"step": "{at: 40s, forge: {node: n3, query: {source: 0.0.0.0}}}"}, "checks learn_router_from_zero"),
        (SOURCE_SPECIFIC, "lookup source_filtering any_source_in_ssm"),
        ({"group": "239.137.9.9"}, "lookup"),
        ({"group": "239.0.0.5"}, "lookup"),
        ({"switch": "class-c, most_groups: 1"}, "most_groups"),
        ({"switch": "class-c, router_port_interval: 30s"}, "router_port_interval"),
        (
            {"switch": "class-c, router_port_interval: 45s", "step": "{at: 5s, stop_querier: r1}"},
            "router_port_interval",
        ),
        (NO_QUERIER | {"switch": "class-c, membership_interval: 150s"}, "membership_interval newest_version"),
        (NO_QUERIER | {"switch": "class-c, membership_interval: 50s"}, "querier unregistered flood_until"),
        (NO_QUERIER | {"switch": "class-b, membership_interval: 50s"}, "querier"),
        (NO_QUERIER | {"first": "class-c"}, "snooping relay_reports_to"),
        (NO_QUERIER | {"first": "class-c", "switch": "class-c, relay_reports_to: all"}, "relay_reports_to"),
        ({"expectation": "load: non-members, stream: data, at_most: 0%"}, "snooping flood_until"),
        (FLOODING | NO_QUERIER, "snooping"),
        (FLOODING | NON_MEMBER, "snooping"),
        (FLOODING | LEAVE, "snooping"),
        (FLOODING | FIREWALL, "snooping"),
        (FLOODING | {"node": "firewall: {iptables: [-A OUTPUT -p igmp -j DROP]}"}, "snooping"),
        (FLOODING | {"expectation": "load: non-members, stream: data, at_least: 90%"}, "snooping"),
        ({"step": "{at: 41s, link_down: n3}, {at: 42s, link_up: n3}"}, "snooping"),
        ({"switch": "class-c, membership_interval: 10s"}, "snooping unregistered membership_interval"),
        (NO_QUERIER | {"switch": "class-a, membership_interval: 50s"}, "flood_until"),
        (QUERIES, "snooping"),
        (
            {"expectation": "switch: sw2, at: 9s, groups: {239.1.1.1: n3, 232.1.1.1: none}"},
            "any_source_in_ssm",
        ),
        (FLOODING | {"step": "{at: 5s, set: {switch: sw2, snooping: on}}"}, "snooping without_a_rule"),
        (OWN_QUERIER | QUERIES, "query_interval max_response robustness startup_count version"),
        (OWN_QUERIER | LEAVE, "query_interval startup_count version"),
        (
            OWN_QUERIER | {"step": "{at: 40s, restart_switch: sw2}"},
            "query_interval max_response robustness other_querier_interval",
        ),
        (
            OWN_QUERIER | {"switch": OWN_QUERIER["switch"] + ", membership_interval: 30s"},
            "query_interval membership_interval",
        ),
        (OWN_QUERIER | {"switch": OWN_QUERIER["switch"] + ", membership_interval: 10s"}, "max_response"),
    ],
)
def test_setting_is_reported_once_its_mechanism_is_used(changes, settings):
    assert set(settings.split()) - used_settings(changes) == set()


@pytest.mark.parametrize(
    ("traffic", "expectation"),
    [
        ("omping: [n1, n3], count: 5", "reports: last, exit: 0"),
        ("corosync: [n1, n3]", "cluster: last, at: 9s, ring: whole"),
        ("senders: n3, receivers: n1, rate: 1/s", "deliver: last, result: all"),
    ],
)
def test_settings_are_reported_for_tools_and_for_the_switch_of_a_sender(traffic, expectation):
    changes = {"traffic": f"last: {{{traffic}, group: 239.0.0.5}}", "expectation": expectation}
    selector, expected = selector_and_expectation(changes)
    assert "lookup" in {item.text for item in selector.assumptions(expected)}
    assert "lookup" in {item.text for item in selector.defaults_of_run()}


def test_defaults_of_a_whole_run_cover_every_stream():
    selector, _ = selector_and_expectation({"group": "239.0.0.5"})
    settings = {item.text for item in selector.defaults_of_run(30)}
    assert settings & {"lookup", "fast_leave"} == {"lookup"}
