"""What follows from a querier's intervals and its robustness variable, and what stays as it is set."""

from __future__ import annotations

from pathlib import Path

import pytest
from multicast_harness._internal.net.protocols.dialect import Dialect
from multicast_harness._internal.net.protocols.querier_config import QuerierConfig
from multicast_harness._internal.plan.build import build
from multicast_harness._internal.plan.types.model import Plan
from multicast_harness._internal.scenario import profiles
from multicast_harness._internal.scenario.loader import load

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
def test_what_is_not_set_follows(tmp_path: Path, querier: str, expected: Times) -> None:
    assert of_switch(tmp_path, "class-c", querier) == expected
    plan = planned(tmp_path, "{profile: class-c}", asker=querier, group="ff15::1")
    router, node = plan.host("r1"), plan.host("n1")
    queriers = (*router.querier.values(), node.querier[Dialect.IGMP])
    assert [times(querier.config) for querier in queriers] == [expected] * 3


def test_a_count_set_for_the_switch_stays(tmp_path: Path) -> None:
    found = of_switch(tmp_path, "class-c", "{robustness: 3}", ", last_member_count: 1")
    assert found == (31.25, 3, 380, 1)


def test_mld_follows_its_own_settings_alone(tmp_path: Path) -> None:
    mld = "mld: {snooping: on, querier: {query_interval: 40s, robustness: 3}}"
    switch = planned(tmp_path, f"{{profile: class-c, querier: on, {mld}}}", group="ff15::1").switch("sw1")
    assert times(switch.behaviour[Dialect.MLD].effective_querier()) == (10, 3, 125, 3)
    assert times(switch.behaviour[Dialect.IGMP].effective_querier()) == (31.25, 2, 255, 2)


def test_what_was_set_once_stays_when_others_change_later(tmp_path: Path) -> None:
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
def test_a_platform_that_keeps_them_apart_keeps_them(tmp_path: Path, profile: str) -> None:
    assert of_switch(tmp_path, profile, "{query_interval: 60s, robustness: 3}") == (31.25, 2, 255, 2)
    assert of_switch(tmp_path, profile, "{other_querier_interval: 125s}") == (31.25, 2, 125, 2)


def test_a_switch_that_asks_nobody_after_a_leave_still_does_not(tmp_path: Path) -> None:
    assert of_switch(tmp_path, "vmware-vds", "{robustness: 3}")[3] == 0


@pytest.mark.parametrize("name", profiles.names())
def test_what_a_profile_takes_from_the_rfc_is_what_the_rfc_derives(name: str) -> None:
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
