"""A corosync ring has quorum only with more than half of the expected votes."""

import pytest

SCENARIO = """\
scenario: A cluster of four
source: a test
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 4, on: sw1}}
traffic:
  ring: {corosync: all}
"""


@pytest.mark.parametrize(
    ("settings", "half", "majority"),
    [
        pytest.param("all", ("n1", "n2"), ("n1", "n2", "n3"), id="one vote per node"),
        pytest.param("all, votes: {n1: 3}", ("n1",), ("n1", "n2"), id="weighted votes"),
        pytest.param(
            "all, expected_votes: 6", ("n1", "n2", "n3"), ("n1", "n2", "n3", "n4"), id="expected votes"
        ),
        pytest.param("[n1, n2]", ("n1",), ("n1", "n2"), id="two nodes without two_node"),
    ],
)
def test_exactly_half_of_the_votes_is_not_a_quorum(planned, settings, half, majority):
    (cluster,) = planned(("corosync: all", f"corosync: {settings}")).tools

    assert not cluster.is_quorate(half)
    assert cluster.is_quorate(majority)


def test_two_node_makes_half_of_the_votes_a_quorum(planned):
    (cluster,) = planned(("corosync: all", "corosync: [n1, n2], two_node: true")).tools

    assert cluster.is_quorate(("n1",))
