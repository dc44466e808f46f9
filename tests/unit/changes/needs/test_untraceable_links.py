"""The membership of nodes between which no connection of corosync can be traced.

A link with an unresolved name counts as working. A link that the addresses rule out does not.
"""

from dataclasses import replace

import pytest

from _mcast_site.changes.needs.assessment import Assessment
from support.sites.editing import sub
from support.tables import row
from tests.unit.changes.needs.health_patterns import names
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    HEALTHY,
    QUORUM_DEVICE,
    SECOND_LINK,
    UNKNOWN,
    WITHOUT_N3,
)


def renamed(old: str, new: str):
    return sub("corosync.conf", old, new)


UNRESOLVED_N3 = renamed("10.0.10.13", "ring3")
DUPLICATE = renamed("10.0.10.12", "10.0.10.11")
UNRESOLVED_DEVICE = [QUORUM_DEVICE, renamed("10.0.10.99", "qnetd.example.com")]


@pytest.mark.parametrize(
    ("edits", "rings", "health"),
    [
        row("a ring name is unresolved", [UNRESOLVED_N3], "123", UNKNOWN),
        row("a quorum device does not settle that", [UNRESOLVED_N3, QUORUM_DEVICE], "123", UNKNOWN),
        row("two nodes have the same address", [WITHOUT_N3, DUPLICATE], "1 2", BROKEN),
        row("the name of a third node does not join them", [DUPLICATE, UNRESOLVED_N3], "13 2", BROKEN),
        row(
            "the name of qnetd does not join them", [WITHOUT_N3, DUPLICATE, *UNRESOLVED_DEVICE], "1 2", BROKEN
        ),
        row(
            "their second link may join them",
            [WITHOUT_N3, SECOND_LINK, DUPLICATE, renamed("10.0.20.12", "ring2")],
            "12",
            HEALTHY,
        ),
    ],
)
def test_membership_without_a_connection(cached_cluster, edits, rings, health):
    assessment = Assessment(cached_cluster.state(*edits))
    assert assessment.membership.partitions == tuple(map(names, rings.split()))
    assert assessment.needs["quorum"].health is health


@pytest.mark.parametrize("edits", [row("no quorum device", []), row("qnetd has a name", UNRESOLVED_DEVICE)])
def test_node_without_a_common_link_is_cut_off(cached_cluster, edits):
    old, new = cached_cluster.versions(edits, [renamed("ring0_addr", "ring1_addr")]).states
    assessment = Assessment(replace(old, running={**old.running, "n3": new.config}))
    assert assessment.membership.partitions == (("n1", "n2"), ("n3",))
    assert "no corosync link in common" in assessment.cause


def test_quorum_device_on_a_node_is_not_a_link(cached_cluster):
    state = cached_cluster.state(QUORUM_DEVICE, renamed("10.0.10.99", "10.0.10.13"))
    assert Assessment(state).membership.is_whole
