"""A refusal stands where its cause is written: the timer, else the speed."""

from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.engine.runner.backends import create
from _mcast.engine.runner.limit_locations import check_supported
from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all

FILE = """\
scenario: Timers that a lab cannot hold
source: RFC 2236
speed: 100
network:
  switches:
    sw: {count: 2, profile: class-c, querier: {max_response: 5s}}
    core: {profile: class-c, vlans: {10: {membership_interval: 3s}, 20: {}}}
  routers:
    r: {on: sw1, querier: {query_interval: 4s, max_response: 10s}}
  nodes: {n: {count: 2, on: sw}}
traffic: {totem: {group: 239.192.0.1}}
expect: [{deliver: totem, result: all}]
variants:
  slow: {speed: 10}
  short:
    network: {switches: {sw: {querier: {max_response: 2s}}}}
"""


def refused(folder: Path, text: str, variant: str) -> list[str]:
    path = folder / "x.scenario.yaml"
    path.write_text(text, encoding="utf-8")
    (plan,) = (plan for plan in build_all(path) if plan.variant == variant)
    with pytest.raises(ScenarioError) as caught:
        check_supported(plan, create("netns"))
    return [f"{one.line}:{one.column}: {one.message.partition(' s ')[0]}" for one in caught.value.problems]


def test_timer_error_points_to_timer_definition(tmp_path: Path) -> None:
    assert refused(tmp_path, FILE, "short") == [
        "7:64: core.10: the membership interval of 3",
        "9:44: r: the query interval of 4",
        "16:55: sw1: the max response time of 2",
        "16:55: sw2: the max response time of 2",
    ]


def test_timer_error_points_to_timeline_step(tmp_path: Path) -> None:
    steps = "timeline: [{at: 1s, set: {switch: sw1, membership_interval: 2s}}]\nexpect:"
    text = FILE.replace("expect:", steps).replace("core: {", "core: {membership_interval: 3s, ")
    assert "12:61: sw1: the membership interval of 2" in refused(tmp_path, text, "short")


def test_profile_timer_error_points_to_speed_setting(tmp_path: Path) -> None:
    text = FILE.replace("speed: 100", "speed: 200").replace(", querier: {max_response: 5s}", "")
    assert "3:8: every node: the unsolicited report interval of 1" in refused(tmp_path, text, "short")
    assert "14:17: every node: the unsolicited report interval of 1" in refused(
        tmp_path, text.replace("speed: 10}", "speed: 150}"), "slow"
    )


def test_installed_program_requires_real_time(tmp_path: Path) -> None:
    path = tmp_path / "x.scenario.yaml"
    tool = "traffic: {totem: {omping: all, tool: system, count: 5}}"
    text = FILE.replace("traffic: {totem: {group: 239.192.0.1}}", tool).replace("speed: 100", "speed: 1")
    path.write_text(text.partition("expect:")[0], encoding="utf-8")
    (plan,) = build_all(path)
    netns = create("netns")
    assert netns.refusals(plan) == ()
    assert netns.refusals(replace(plan, speed=50.0)) == (
        "totem: an installed program can only run in real time; use speed 1",
    )


def test_unreachable_built_in_quorum_device_is_reported_at_its_line(tmp_path: Path) -> None:
    text = """\
scenario: The witness accepts only TCP
speed: 10
network:
  switches: {sw: {profile: unmanaged}}
  nodes:
    n: {count: 2, on: sw}
    witness: {on: sw, firewall: {iptables: -A INPUT -p udp -j DROP}}
traffic:
  pve:
    corosync: n
    transport: knet
    quorum_device: witness
expect: [{cluster: pve, at: 30s, device_vote: all}]
"""
    (message,) = refused(tmp_path, text, "base")
    assert message.startswith("12:")
