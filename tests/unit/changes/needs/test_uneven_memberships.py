"""Memberships in which the nodes differ in their votes, their IDs or their node lists."""

from dataclasses import replace

import pytest

from _mcast.config.cluster import Program
from _mcast_site.changes.needs.membership import derive_membership, incompatibility
from support.sites.editing import sub
from support.tables import row
from tests.unit.changes.needs.health_patterns import names
from tests.unit.changes.needs.three_nodes import WITHOUT_N3, quorum, transport

TWO_NODE = [WITHOUT_N3, quorum("two_node: 1")]
N1_HAS_MAJORITY = sub("corosync.conf", "nodeid: 1", "nodeid: 1\nquorum_votes: 3")


def derive(state, pairs: str, previous=None):
    return derive_membership(state, [names(pair) for pair in pairs.split()], (), previous)


@pytest.mark.parametrize(
    ("pairs", "rings"),
    [
        row("the node that reaches both others stays", "13 23", "13 2"),
        row("rings of the same size are in the order of the node list", "", "1 2 3"),
    ],
)
def test_rings_of_partly_connected_nodes(cached_cluster, pairs, rings):
    assert derive(cached_cluster.state(), pairs).partitions == tuple(map(names, rings.split()))


@pytest.mark.parametrize(
    ("edits", "pairs", "outside", "problem"),
    [
        row("one node", [], "12", "3", "n3 is cut off"),
        row("the larger ring", [N1_HAS_MAJORITY], "23", "23", "n2 and n3 are cut off"),
        row("no node", TWO_NODE, "", "", "all have quorum"),
    ],
)
def test_nodes_without_quorum_after_a_split(cached_cluster, edits, pairs, outside, problem):
    membership = derive(cached_cluster.state(*edits), pairs)
    assert tuple(membership.without_quorum) == names(outside)
    assert problem in membership.problem


@pytest.mark.parametrize("ids", [row("no node has an ID", "[12]"), row("only the first has one", "2")])
def test_tie_breaker_prefers_the_first_node_if_ids_are_missing(cached_cluster, ids):
    edits = [transport("udpu"), WITHOUT_N3, quorum("auto_tie_breaker: 1")]
    state = cached_cluster.state(*edits, sub("corosync.conf", f"nodeid: {ids}\n", ""))
    assert derive(state, "").quorate == {"n1"}


def test_node_that_its_own_list_lacks_has_no_quorum(cached_cluster):
    old, new = cached_cluster.versions([], [WITHOUT_N3]).states
    membership = derive(replace(old, running={**old.running, "n3": new.config}), "12")
    assert membership.without_quorum == ["n3"]


@pytest.mark.parametrize(
    ("earlier_pairs", "fenced"),
    [
        row("the rollout starts with one node", None, ()),
        row("its peer has stopped", "12", ("n1",)),
        row("it was already cut off from the other nodes", "23", ()),
    ],
)
def test_sbd_resets_the_last_of_two_nodes_only_if_it_loses_a_peer(cached_cluster, earlier_pairs, fenced):
    old, new = cached_cluster.versions([quorum("wait_for_all: 0")], TWO_NODE, fencing="sbd").states
    # The third node has been removed from the list of n1.
    before = replace(old, running={**old.running, "n1": new.config})
    whole = derive(before, "12 13 23")
    previous = None if earlier_pairs is None else derive(before, earlier_pairs, whole)
    assert derive(replace(new, running={"n1": new.config}), "", previous).fenced == fenced


@pytest.mark.parametrize(("program", "setting"), [(Program.CMAN, "cluster name"), (Program.COROSYNC, "")])
def test_only_cman_compares_the_names_of_the_clusters(cached_cluster, program, setting):
    config = replace(cached_cluster.state().config, program=program)
    assert incompatibility(config, replace(config, name="other")) == setting
