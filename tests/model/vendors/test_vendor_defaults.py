"""An unverified profile value is reported when the result depends on it, and only then."""

from pathlib import Path

import pytest

from _mcast.analysis.verdicts.defaults import vendor_defaults
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all
from _mcast.scenario.profiles import load
from _mcast.scenario.profiles.loader import FOLDER, QUERIER, SETTINGS

SCENARIO = """\
scenario: Unverified defaults
source: a test
speed: 100
network:
  switches: {{sw1: {{profile: {profile}{switch}}}{more_switches}}}
  links: [{links}]
  nodes: {{n: {{count: 3, on: sw1}}}}
traffic:
  totem: {{group: {group}, rate: 1/s}}
timeline: [{timeline}]
expect:
  - {{deliver: totem, until: {until}, result: all}}
"""
DEFAULTS = {
    "profile": "juniper-ex",
    "switch": "",
    "more_switches": "",
    "links": "",
    "group": "239.192.3.20",
    "timeline": "",
    "until": "300s",
}


@pytest.fixture
def outcome(tmp_path):
    def run(**changes):
        path = tmp_path / "defaults.scenario.yaml"
        path.write_text(SCENARIO.format(**DEFAULTS | changes), encoding="utf-8")
        return predict(build_all(path)[0]).outcome

    return run


def settings(outcome):
    return {assumption.text.partition(":")[0] for assumption in outcome.assumptions}


def test_a_failure_names_the_deciding_defaults_at_their_lines(outcome):
    failed = outcome()
    assert failed.status is Status.FAILED
    assert settings(failed) == {"unregistered", "flood_until", "membership_interval"}
    for assumption in failed.assumptions:
        profile = FOLDER.parent / assumption.file
        line = profile.read_text(encoding="utf-8").splitlines()[assumption.line - 1]
        assert line.startswith(assumption.text.partition(":")[0])
        assert "verified: false" in line


def test_a_pass_that_depends_on_flooding_names_the_default(outcome):
    passed = outcome(profile="cisco-catalyst")
    assert passed.status is Status.PASSED
    assert "flood_until" in settings(passed)


@pytest.mark.parametrize(
    ("profile", "is_reported"),
    [
        ("juniper-ex", True),
        ("cisco-catalyst", True),
        ("mikrotik", True),
        ("comware", False),
        ("class-a", False),
    ],
)
def test_explicit_unregistered_rule_is_reported_if_the_platform_may_flood(outcome, profile, is_reported):
    found = outcome(profile=profile, switch=", snooping: on, unregistered: drop, membership_interval: 260s")
    assert found.status is Status.FAILED
    assert (AssumptionCode.MULTICAST_SETTING in {entry.code for entry in found.assumptions}) == is_reported


@pytest.mark.parametrize(
    ("changes", "is_reported"),
    [
        ({}, True),
        ({"group": "239.192.3.20, ttl: 2"}, False),
        ({"switch": ", snooping: on, querier: {address: 10.77.0.250}"}, False),
        ({"switch": ", snooping: off"}, False),
        ({"profile": "cisco-nxos"}, False),
    ],
    ids=["withheld", "higher-ttl", "delivered", "no-snooping", "other-platform"],
)
def test_aos_cx_flooding_of_ttl_1_is_reported_if_the_switch_withheld_such_traffic(
    outcome, changes, is_reported
):
    found = outcome(**{"profile": "aruba-cx", "switch": ", snooping: on"} | changes)
    codes = {assumption.code for assumption in found.assumptions}
    assert (AssumptionCode.MULTICAST_SETTING in codes) == is_reported


@pytest.mark.parametrize(
    "changes",
    [
        {"switch": ", querier: on"},
        {"switch": ", snooping: off"},
        {"profile": "comware", "switch": ", snooping: on, unregistered: router-ports"},
        {"until": "100s"},
        {"group": "224.0.0.200"},
        {"profile": "class-c"},
        {"profile": "class-d", "more_switches": ", sw2: {profile: juniper-ex}", "links": "[sw1, sw2]"},
    ],
    ids=["querier", "no-snooping", "explicit", "before-ageing", "never-pruned", "no-vendor", "off-path"],
)
def test_defaults_that_were_not_exercised_are_not_reported(outcome, changes):
    assert outcome(**changes).assumptions == ()


def test_an_inherited_default_is_reported_after_its_mechanism_ran(outcome):
    assert load("juniper-ex").source_of("last_member_count").inherited_from
    left = outcome(switch=", querier: on", timeline="{at: 50s, leave: {node: n3, stream: totem}}")
    assert "last_member_count" in settings(left)


def test_a_users_profile_is_reported_with_its_own_file(outcome, tmp_path):
    (tmp_path / "own.profile.yaml").write_text(
        "name: own\ninherits: class-d\nsources: {memory: as remembered}\n"
        "snooping: {value: off, source: memory, verified: false}\n",
        encoding="utf-8",
    )
    (assumption,) = outcome(profile="own.profile.yaml").assumptions
    assert (Path(assumption.file).name, assumption.line, assumption.text) == (
        "own.profile.yaml",
        4,
        "snooping: off",
    )


def test_every_profile_setting_has_a_rule():
    rules = {*vendor_defaults._ALWAYS_ACTIVE, *vendor_defaults._WHILE_SNOOPING}
    limits = {"floods_ttl_1", "queries_on_link_up", "yields_to_any_querier", "explicit_unregistered"}
    assert rules == {*limits, *SETTINGS, *(f"querier_defaults.{key}" for key in QUERIER)}


TWO_SWITCHES = """\
scenario: Two snooping switches without a querier
source: a test
network:
  switches: {{sw: {{count: 2, profile: juniper-ex}}}}
  links: chain
  nodes: {{n: {{count: 3, on: [sw1, sw2]}}}}
traffic: {{app: {{{traffic}}}, background: {{group: 239.192.0.9}}}}
expect: [{{{expectation}}}]
"""
MESH = "mesh: all, group: 239.192.3.20"
RING = "cluster: app, at: 12s, ring: whole"


@pytest.mark.parametrize(
    ("traffic", "expectation", "uses_multicast"),
    [
        (MESH, "deliver: app, by: unicast, until: 5s, result: all", False),
        (MESH, "deliver: app, until: 5s, result: all", True),
        ("corosync: all, transport: knet", RING, False),
        ("corosync: all, transport: udpu", RING, False),
        ("corosync: all, transport: udp, broadcast: on", RING, False),
        ("corosync: all, transport: udp", RING, True),
    ],
)
def test_igmp_defaults_are_reported_only_for_multicast(tmp_path, traffic, expectation, uses_multicast):
    path = tmp_path / "two.scenario.yaml"
    path.write_text(TWO_SWITCHES.format(traffic=traffic, expectation=expectation), encoding="utf-8")
    result = predict(build_all(path)[0]).outcome
    assert result.status is (Status.FAILED if uses_multicast else Status.PASSED)
    assert bool(result.assumptions) is uses_multicast
    assert ("relay_reports_to" in settings(result)) is uses_multicast
