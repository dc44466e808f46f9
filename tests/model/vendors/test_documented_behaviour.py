"""Behaviour that a platform has beyond the settings of its profile is either modelled or reported."""

import pytest

from _mcast.net.protocols.dialect import Dialect
from multicast_harness import predict
from support.scenarios.predicted import plan_of

SCENARIO = """
scenario: One switch
duration: 100s
network:
  switches: {{sw1: {{{switch}}}}}
  routers: {{{routers}}}
  nodes: {{n: {{count: 2, on: sw1}}}}
traffic: {{feed: {{group: "{group}", rate: 1/s}}}}
timeline: [{timeline}]
expect: [{expect}]
"""
FLAP = "{at: 40s, link_down: n2}, {at: 50s, link_up: n2}"
M4300 = "profile: netgear-m4300, snooping: on, querier: {version: 2, address: 10.77.0.100}"


def plan(folder, switch, **changes):
    parts = {"routers": "", "group": "239.192.7.1", "timeline": "", "expect": "{deliver: feed, result: all}"}
    return plan_of(folder, SCENARIO.format(switch=switch, **parts | changes))


def is_assumed(built, words):
    return any(words in assumption.reason for assumption in predict(built).outcome.assumptions)


@pytest.mark.parametrize(
    ("switch", "timeline", "expected"),
    [
        ("profile: juniper-ex", FLAP, True),
        ("profile: juniper-els", FLAP, True),
        ("profile: juniper-ex", "", False),
        ("profile: juniper-ex, querier: on", FLAP, False),
        ("profile: class-c", FLAP, False),
    ],
)
def test_query_after_link_up_is_reported_if_it_could_end_a_loss(tmp_path, switch, timeline, expected):
    assert is_assumed(plan(tmp_path, switch, timeline=timeline), "after link-up") == expected


@pytest.mark.parametrize(
    ("routers", "expected"),
    [
        ("r1: {on: sw1, address: 10.77.0.200}", True),
        ("r1: {on: sw1, address: 10.77.0.50}", False),
        ("", False),
    ],
)
def test_election_of_an_m4300_is_reported_if_it_has_the_lower_address(tmp_path, routers, expected):
    built = plan(tmp_path, M4300, routers=routers, expect="{switch: sw1, at: 90s, querier: 10.77.0.100}")
    assert is_assumed(built, "election participation") == expected


@pytest.mark.parametrize(
    ("switch", "snoops"),
    [
        ("profile: linux-3.9, snooping: off", False),
        ("profile: linux-4.19, snooping: off", False),
        ("profile: cumulus, snooping: off", False),
        ("profile: linux-3.9, snooping: off, mld: {snooping: on}", True),
        ("profile: dell-os10, snooping: off", True),
    ],
)
def test_profiles_of_the_linux_bridge_share_snooping_with_mld(tmp_path, switch, snoops):
    (built,) = plan(tmp_path, switch, group="ff15::1").switches
    assert built.behaviour[Dialect.MLD].snooping == snoops


@pytest.mark.parametrize(("mld", "snoops"), [("", False), (", mld: {querier: on}", True)])
def test_set_step_changes_mld_unless_it_has_separate_settings(tmp_path, mld, snoops):
    step = "{at: 10s, set: {switch: sw1, snooping: off}}"
    (action,) = plan(tmp_path, f"profile: linux-4.19{mld}", group="ff15::1", timeline=step).actions
    assert action.behaviour[Dialect.MLD].snooping == snoops
