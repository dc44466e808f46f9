"""A stream to several groups: one planned stream for each, and one name for all of them."""

from ipaddress import IPv4Address, IPv6Address
from pathlib import Path

import pytest

from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all
from _mcast.plan.types.model import ActionKind, ExpectDelivery, Plan
from _mcast.scenario.groups import MAX_GROUPS, parse_groups

SCENARIO = """\
scenario: several groups
source: RFC 2236
network:
  switches: {{sw1: {{profile: class-c}}}}
  nodes: {{n: {{count: 3, on: sw1}}}}
traffic:
  first: {{group: 239.192.0.1}}
  video: {{{groups}, senders: n1, receivers: n2}}
timeline: [{{at: 10s, join: {{node: n3, stream: video}}}}]
expect:
  - {{deliver: video, until: 20s, result: all}}
"""


def planned(folder: Path, groups: str) -> Plan:
    path = folder / "x.scenario.yaml"
    path.write_text(SCENARIO.format(groups=groups), encoding="utf-8")
    (plan,) = build_all(path)
    return plan


def test_each_group_becomes_stream_with_shared_name(tmp_path: Path) -> None:
    plan = planned(tmp_path, "groups: [239.1.1.1-239.1.1.3, 239.9.0.1]")
    video = [stream for stream in plan.streams if stream.name == "video"]
    assert [str(stream.group) for stream in video] == ["239.1.1.1", "239.1.1.2", "239.1.1.3", "239.9.0.1"]
    assert [stream.number for stream in video] == [2, 3, 4, 5]
    expectation = plan.expectations[0]
    assert isinstance(expectation, ExpectDelivery) and expectation.subject.streams == (2, 3, 4, 5)


def test_joining_stream_joins_all_its_groups(tmp_path: Path) -> None:
    plan = planned(tmp_path, "groups: 239.1.1.1-239.1.1.2")
    joins = [action for action in plan.actions if action.kind is ActionKind.JOIN]
    assert [(one.target, one.stream, one.text) for one in joins] == [
        ("n3", 2, "n3 joins video (239.1.1.1)"),
        ("n3", 3, "n3 joins video (239.1.1.2)"),
    ]


def test_group_ranges_cross_octets_and_support_both_families() -> None:
    found = parse_groups("239.1.0.255 \u2013 239.1.1.1")
    assert found == tuple(map(IPv4Address, ("239.1.0.255", "239.1.1.0", "239.1.1.1")))
    assert parse_groups("ff15::f-ff15::10") == (IPv6Address("ff15::f"), IPv6Address("ff15::10"))
    assert len(parse_groups("239.1.1.0-239.1.1.255")) == MAX_GROUPS


@pytest.mark.parametrize(
    ("groups", "told"),
    [
        ("groups: 239.1.1.0-239.1.2.0", "too many groups for one stream: got 257, but the maximum is 256"),
        (
            "groups: 239.1.1.2-239.1.1.1",
            "the group range is reversed: 239.1.1.2 is higher than 239.1.1.1; put the lower group first",
        ),
        ("groups: [239.1.1.1-239.1.1.3, 239.1.1.2]", "the group 239.1.1.2 is listed twice"),
        ("groups: [239.1.1.1, 'ff15::1']", "a stream cannot mix IPv4 and IPv6 groups"),
        (
            "groups: 239.1.1.1-ff15::1",
            "a group range cannot mix IP versions, but it starts at 239.1.1.1 and ends at ff15::1",
        ),
        ("groups: 239.1.1.1-3", '"3" is not an IPv4 address'),
        ("groups: []", "expected a range of groups such as 239.1.1.1-239.1.1.33, or a list of groups"),
        (
            "groups: 239.1.1.1, group: 239.1.1.2",
            'a stream cannot have both "group" and "groups"; use only one of them',
        ),
        ("rate: 1/s", 'missing key "group"'),
    ],
)
def test_group_error_is_reported_once_and_suggests_fix(tmp_path: Path, groups: str, told: str) -> None:
    with pytest.raises(ScenarioError) as caught:
        planned(tmp_path, groups)
    (problem,) = caught.value.problems
    assert told in problem.message
