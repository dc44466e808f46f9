"""All groups of a stream on one socket: what the plan says of it, and whose ports it takes."""

from pathlib import Path

import pytest

from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.shared_sockets import find_socket_sharing_streams

FILE = """\
scenario: a limit
source: a test
duration: 20s
network:
  switches: {{sw1: {{querier: on}}}}
  nodes: {{n: {{count: 2, on: sw1}}, player: {{on: sw1, igmp_max_memberships: 20}}}}
traffic:
  channels: {{groups: 239.1.1.1-239.1.1.3, port: 5000, receivers: {receivers}}}
  one: {{group: 239.1.1.1, port: 5000}}
  other: {{{other}}}
expect: [{{deliver: channels, groups: {groups}, result: all}}]
"""


def planned(
    folder: Path, *, other: str = "group: 239.1.1.9", receivers: str = "all", groups: str = "239.1.1.1"
) -> Plan:
    file = folder / "one.scenario.yaml"
    file.write_text(FILE.format(other=other, receivers=receivers, groups=groups), encoding="utf-8")
    (plan,) = build_all(file)
    return plan


def test_only_groups_of_same_stream_share_a_socket(tmp_path: Path) -> None:
    plan = planned(tmp_path)
    numbers = frozenset(stream.number for stream in plan.streams if stream.name == "channels")
    assert len(numbers) == 3
    assert find_socket_sharing_streams(plan.streams) == dict.fromkeys(numbers, numbers)
    assert [host.most_memberships for host in plan.hosts] == [0, 0, 20]


@pytest.mark.parametrize("other", ["mesh: all, group: 239.2.2.2, port: 4999", "corosync: all, port: 5000"])
def test_port_conflict_with_shared_socket_is_rejected(tmp_path: Path, other: str) -> None:
    with pytest.raises(
        ScenarioError, match=r"port 5000 on player .* socket that the groups of channels share"
    ):
        planned(tmp_path, other=other)
    planned(tmp_path, other=other, receivers="n2")


def test_expectation_can_select_subset_of_groups(tmp_path: Path) -> None:
    plan = planned(tmp_path, groups="[239.1.1.1, 239.1.1.3]")
    (expectation,) = plan.expectations
    judged = {plan.stream(number).group for number in expectation.subject.streams}  # type: ignore[union-attr]
    assert {str(group) for group in judged} == {"239.1.1.1", "239.1.1.3"}
    with pytest.raises(ScenarioError, match=r"channels is not sent to 239\.1\.1\.4"):
        planned(tmp_path, groups="239.1.1.3-239.1.1.4")


def test_ineffective_membership_limit_produces_warning(tmp_path: Path) -> None:
    def told(receivers: str) -> list[str]:
        warnings = planned(tmp_path, receivers=receivers).warnings
        return [one.message for one in warnings if "igmp_max_memberships" in one.message]

    assert told("all") == []
    assert [one.partition(";")[0] for one in told("n2")] == [
        "igmp_max_memberships has no effect because no socket on player joins more than one group"
    ]
