"""The warning about speeds that leave no time for the responses to IGMPv1 queries."""

import pytest

from _mcast.plan.build import build
from _mcast.plan.plan_warnings import find_late_responses
from _mcast.scenario.loader import load


@pytest.mark.parametrize(
    ("querier", "node", "speed", "warns"),
    [
        ("version: 1", "", 100, True),
        ("version: 1", "", 20, False),
        ("version: 2", "", 100, False),
        ("version: 3", ", igmp_version: 1", 100, True),
        ("version: 1", ", host: {version: 2}", 100, False),
    ],
)
def test_speed_must_leave_time_for_igmpv1_responses(tmp_path, querier, node, speed, warns):
    path = tmp_path / "old.scenario.yaml"
    path.write_text(
        f"scenario: IGMPv1\nsource: RFC 2236\nspeed: {speed}\nduration: 400s\nnetwork:\n"
        "  switches: {sw1: {profile: class-c}}\n"
        f"  routers: {{r1: {{on: sw1, querier: {{{querier}, query_interval: 60s}}}}}}\n"
        f"  nodes: {{n: {{count: 2, on: sw1{node}}}}}\n"
        "traffic: {one: {group: 239.192.0.1}}\nexpect: [{deliver: one, result: all}]\n",
        encoding="utf-8",
    )
    found = find_late_responses(build(load(path).variants[0]))
    assert ["use speed 20 or less" in message for _, message in found] == [True] * warns
