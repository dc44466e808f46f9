"""What follows from a querier's intervals and its robustness variable, and what stays as it is set."""

from pathlib import Path

import pytest

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.scenario import profiles
from _mcast.scenario.loader import load

Times = tuple[float, int, float, int]
"""Startup interval and count, other-querier interval, last member query count."""

SCENARIO = """\
scenario: times of queriers
source: RFC 2236 section 8
network:
  switches:
    sw1: {switch}
  nodes:
    n: {{count: 2, on: sw1, querier: {asker}}}
  routers:
    r1: {{on: sw1, querier: {asker}, mld_querier: {asker}}}
traffic:
  one: {{group: {group}, senders: n1, receivers: all, rate: 1/s}}
timeline: [{steps}]
expect:
  - {{deliver: one, result: all, until: 10s}}
"""


def planned(
    folder: Path, switch: str, *, asker: str = "on", steps: str = "", group: str = "239.192.0.1"
) -> Plan:
    path = folder / "x.scenario.yaml"
    path.write_text(SCENARIO.format(switch=switch, asker=asker, steps=steps, group=group), encoding="utf-8")
    return build(load(path).variants[0])


def times(querier: QuerierConfig | None) -> Times:
    assert querier is not None
    return (
        querier.startup_query_interval_s,
        querier.startup_query_count,
        querier.other_querier_present_interval_s,
        querier.last_member_count,
    )


def of_switch(folder: Path, profile: str, querier: str, rest: str = "") -> Times:
    switch = planned(folder, f"{{profile: {profile}, snooping: on, querier: {querier}{rest}}}").switch("sw1")
    behaviour = switch.behaviour[Dialect.IGMP]
    found = times(behaviour.effective_querier())
    assert behaviour.other_querier_interval_s == found[2]
    return found


@pytest.mark.parametrize(
    ("querier", "expected"),
    [
        ("on", (31.25, 2, 255, 2)),
        ("{version: 1}", (31.25, 2, 255, 2)),
        ("{query_interval: 60s}", (15, 2, 125, 2)),
        ("{max_response: 4s}", (31.25, 2, 252, 2)),
        ("{robustness: 3}", (31.25, 3, 380, 3)),
        ("{query_interval: 20s, max_response: 2s, robustness: 4}", (5, 4, 81, 4)),
        ("{query_interval: 60s, other_querier_interval: 200s}", (15, 2, 200, 2)),
        ("{query_interval: 60s, startup_interval: 10s}", (10, 2, 125, 2)),
        ("{robustness: 3, startup_count: 0}", (31.25, 0, 380, 3)),
    ],
)
def test_unset_timers_are_derived(tmp_path: Path, querier: str, expected: Times) -> None:
    assert of_switch(tmp_path, "class-c", querier) == expected
    plan = planned(tmp_path, "{profile: class-c}", asker=querier, group="ff15::1")
    router, node = plan.host("r1"), plan.host("n1")
    queriers = (*router.querier.values(), node.querier[Dialect.IGMP])
    assert [times(querier.config) for querier in queriers] == [expected] * 3


def test_explicit_last_member_count_is_preserved(tmp_path: Path) -> None:
    found = of_switch(tmp_path, "class-c", "{robustness: 3}", ", last_member_count: 1")
    assert found == (31.25, 3, 380, 1)


def test_mld_timers_derive_only_from_mld_settings(tmp_path: Path) -> None:
    mld = "mld: {snooping: on, querier: {query_interval: 40s, robustness: 3}}"
    switch = planned(tmp_path, f"{{profile: class-c, querier: on, {mld}}}", group="ff15::1").switch("sw1")
    assert times(switch.behaviour[Dialect.MLD].effective_querier()) == (10, 3, 125, 3)
    assert times(switch.behaviour[Dialect.IGMP].effective_querier()) == (31.25, 2, 255, 2)


def test_explicit_value_survives_later_changes_to_other_settings(tmp_path: Path) -> None:
    steps = (
        "{at: 1s, set: {switch: sw1, querier: {query_interval: 40s}}}, "
        "{at: 2s, set: {switch: sw1, querier: {robustness: 3}}}"
    )
    plan = planned(
        tmp_path, "{profile: class-c, querier: {other_querier_interval: 300s}}", steps=steps, group="ff15::1"
    )
    found = [action.behaviour[Dialect.IGMP] for action in plan.actions]
    assert [times(one.effective_querier()) for one in found] == [
        (10, 2, 300, 2),
        (10, 3, 300, 3),
    ]


@pytest.mark.parametrize("profile", ["linux-bridge", "linux-4.20", "cumulus", "mikrotik"])
def test_platform_with_independent_timers_does_not_derive_them(tmp_path: Path, profile: str) -> None:
    assert of_switch(tmp_path, profile, "{query_interval: 60s, robustness: 3}") == (31.25, 2, 255, 2)
    assert of_switch(tmp_path, profile, "{other_querier_interval: 125s}") == (31.25, 2, 125, 2)


def test_zero_last_member_count_is_not_derived_from_robustness(tmp_path: Path) -> None:
    assert of_switch(tmp_path, "vmware-vds", "{robustness: 3}")[3] == 0


@pytest.mark.parametrize("name", profiles.names())
def test_profile_values_cited_from_rfc_match_rfc_formulas(name: str) -> None:
    profile = profiles.load(name)
    defaults = profile.querier_defaults
    derived = {
        "startup_interval": defaults.query_interval_s / 4,
        "startup_count": defaults.robustness,
        "other_querier_interval": defaults.robustness * defaults.query_interval_s
        + defaults.max_response_s / 2,
    }
    for setting, value in derived.items():
        source = profile.source_of(f"querier_defaults.{setting}").source
        if source.startswith(("RFC 2236 section 8", "RFC 9776 section 8")):
            assert profile.value_of(f"querier_defaults.{setting}") == value, setting
