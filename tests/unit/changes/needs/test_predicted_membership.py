"""The rings, the quorum and the fencing that follow from the outcomes of corosync's connections.

The expected values follow votequorum(5), corosync.conf(5) and docs/reference/clusters.md.
"""

from dataclasses import replace

import pytest

from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import ConnectionOutcome
from _mcast_site.changes.needs.membership import derive_membership, incompatibility
from _mcast_site.ingest.ha_status import HaStatus
from support.sites.editing import sub
from support.tables import row
from tests.unit.changes.needs.health_patterns import names
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    DEGRADED,
    HEALTHY,
    NODES,
    QUORUM_DEVICE,
    SECOND_LINK,
    UNKNOWN,
    WITHOUT_N3,
    quorum,
    totem,
    transport,
)

ALL_PAIRS = "12 13 23"
TWO_NODE = [WITHOUT_N3, quorum("two_node: 1")]


def numbers(nodes) -> str:
    return "".join(sorted(node[1] for node in nodes))


def derive(state, pairs: str, with_device: str = "", previous=None):
    return derive_membership(state, [names(pair) for pair in pairs.split()], names(with_device), previous)


def only_running(state, nodes: str):
    return replace(state, running={node: state.running[node] for node in names(nodes)})


@pytest.mark.parametrize(
    ("edits", "pairs", "with_device", "rings", "quorate", "is_whole", "is_split_brain"),
    [
        row("whole", [], ALL_PAIRS, "", "123", "123", True, False),
        row("the larger ring comes first", [], "23", "", "23 1", "23", False, False),
        row("a ring needs every pair", [], "12 13", "", "12 3", "12", False, False),
        row("no majority", [], "", "", "1 2 3", "", False, False),
        row(
            "a node has three votes",
            [sub("corosync.conf", "nodeid: 3", "nodeid: 3\nquorum_votes: 3")],
            "12",
            "",
            "12 3",
            "3",
            False,
            False,
        ),
        row("too many expected votes", [quorum("expected_votes: 7")], ALL_PAIRS, "", "123", "", False, False),
        row("two_node lets both nodes continue", TWO_NODE, "", "", "1 2", "12", False, True),
        row("the device decides", [WITHOUT_N3, QUORUM_DEVICE], "", "2", "1 2", "2", False, False),
        row(
            "the tie breaker prefers the lowest ID",
            [WITHOUT_N3, quorum("auto_tie_breaker: 1"), sub("corosync.conf", "nodeid: 1", "nodeid: 9")],
            "",
            "",
            "1 2",
            "2",
            False,
            False,
        ),
    ],
)
def test_rings_and_quorum(cluster, edits, pairs, with_device, rings, quorate, is_whole, is_split_brain):
    membership = derive(cluster.state(*edits), pairs, with_device)
    assert " ".join(map(numbers, membership.partitions)) == rings
    assert numbers(membership.quorate) == quorate
    assert (membership.is_whole, membership.is_split_brain) == (is_whole, is_split_brain)
    assert bool(membership.problem) is not is_whole


def test_each_kind_of_split_has_its_own_description(cluster):
    three, two = cluster.state(), cluster.state(*TWO_NODE)
    cut_off, no_quorum, split_brain = derive(three, "12"), derive(three, ""), derive(two, "")
    assert "n3" in cut_off.problem
    assert not any(node in no_quorum.problem + split_brain.problem for node in NODES)
    assert no_quorum.problem != split_brain.problem


@pytest.mark.parametrize(
    ("policy", "edits", "pairs", "is_armed", "fenced"),
    [
        row("no policy", "none", [], "12", True, ""),
        row("Proxmox VE resets the minority", "proxmox", [], "12", True, "3"),
        row("Proxmox VE resets all nodes without quorum", "proxmox", [], "", True, "123"),
        row("Proxmox VE resets no node with quorum", "proxmox", TWO_NODE, "", True, ""),
        row("the HA services are stopped", "proxmox", [], "12", False, ""),
        row("Pacemaker fences the minority", "pacemaker", [], "12", True, "3"),
        row("Pacemaker needs quorum to fence", "pacemaker", [], "", True, ""),
        row("Pacemaker has a fence race", "pacemaker", TWO_NODE, "", True, "12"),
        row("SBD ignores stonith-enabled", "sbd", [], "", False, "123"),
    ],
)
def test_fencing(cluster, policy, edits, pairs, is_armed, fenced):
    membership = derive(replace(cluster.state(*edits, fencing=policy), is_armed=is_armed), pairs)
    assert numbers(membership.fenced) == fenced
    assert bool(membership.consequence) is bool(fenced)


@pytest.mark.parametrize(
    ("earlier", "running", "fenced"),
    [
        row("the watchdog of an idle node is not armed", [], "123", "2"),
        row("an earlier step has changed nothing", [{}], "123", "2"),
        row("guests move when a node leaves", [], "23", "23"),
        row("guests have moved in an earlier step", [{"running": {}}, {}], "123", "23"),
        row("the HA services have been restarted", [{"is_armed": False}], "123", "23"),
    ],
)
def test_idle_node_is_fenced_only_if_it_may_have_received_guests(cluster, earlier, running, fenced):
    state = cluster.state(fencing="proxmox")
    status = HaStatus(idle_nodes=frozenset({"n1", "n3"}))
    state = replace(state, setting=replace(state.setting, ha_status=status))
    previous = None
    for changes in earlier:
        previous = replace(state, previous=previous, **changes)
    membership = derive(replace(only_running(state, running), previous=previous), "")
    assert numbers(membership.fenced).removeprefix("1") == fenced


@pytest.mark.parametrize(
    ("policy", "edits", "before", "running", "fenced"),
    [
        row("diskless SBD resets the survivor", "sbd", TWO_NODE, "12", "1", "1"),
        row("the peer is still running", "sbd", TWO_NODE, "12", "12", ""),
        row("the node was already alone", "sbd", TWO_NODE, "", "1", ""),
        row("Pacemaker keeps the survivor", "pacemaker", TWO_NODE, "12", "1", ""),
        row("a quorum device replaces two_node", "sbd", [WITHOUT_N3, QUORUM_DEVICE], "12", "1", ""),
    ],
)
def test_fencing_after_the_only_peer_stops(cluster, policy, edits, before, running, fenced):
    state = cluster.state(*edits, fencing=policy)
    previous = derive(state, before, "12")
    membership = derive(only_running(state, running), "12" if running == "12" else "", running, previous)
    assert numbers(membership.fenced) == fenced


def test_wait_for_all_applies_after_all_nodes_have_stopped(cluster):
    whole = cluster.state(quorum("wait_for_all: 1"))
    stopped = replace(whole, running={}, previous=whole)
    restarted = Assessment(replace(only_running(whole, "12"), previous=stopped))
    assert not restarted.membership.quorate
    assert "wait_for_all" in restarted.cause
    assert Assessment(stopped).needs["quorum"].health is BROKEN
    assert Assessment(replace(only_running(whole, "12"), previous=whole)).membership.is_whole


UDP, UDPU = transport("udp"), transport("udpu")
OTHER_NAME = sub("corosync.conf", "cluster_name: lab", "cluster_name: other")


def ring(setting: str):
    return totem(f"interface {{\nringnumber: 0\n{setting}\n}}")


@pytest.mark.parametrize(
    ("old", "new", "is_compatible"),
    [
        row("token timeout", [], totem("token: 5000"), True),
        row("transport", [], UDPU, False),
        row("encryption", [], totem("crypto_cipher: aes256\ncrypto_hash: sha256"), False),
        row("corosync does not compare cluster names", [], OTHER_NAME, True),
        row("each kronosnet link has its own port", [], ring("mcastport: 6000"), True),
        row("port of udpu", [UDPU], ring("mcastport: 6000"), False),
        row("udpu has no group", [UDPU], ring("mcastaddr: 239.1.1.1"), True),
        row("group of udp", [UDP], ring("mcastaddr: 239.1.1.1"), False),
    ],
)
def test_settings_that_keep_nodes_apart(cluster, old, new, is_compatible):
    before, after = cluster.versions(old, [new]).states
    assert (not incompatibility(before.config, after.config)) is is_compatible


class ScriptedAssessment(Assessment):
    """Takes the outcomes of n3's connections from a table, by their link. All other connections work."""

    def __init__(self, state, outcomes) -> None:
        super().__init__(state)
        self._script = outcomes

    def outcome(self, connection):
        if connection.sender != "n3":
            return ConnectionOutcome(mtu=9000)
        return self._script.get(connection.port - 5405, ConnectionOutcome(mtu=9000))


DOWN = ConnectionOutcome(BROKEN, "down")
BLACK_HOLE = ConnectionOutcome(BROKEN, "large packets are lost", mtu=1500)
MAYBE = ConnectionOutcome(UNKNOWN)
PREFERS_LINK1 = totem("interface {\nlinknumber: 1\nknet_link_priority: 5\n}")


@pytest.mark.parametrize(
    ("edits", "outcomes", "health", "is_redundant"),
    [
        row("both links work", [], {}, HEALTHY, True),
        row("link 1 takes over", [], {0: DOWN}, HEALTHY, True),
        row("link 0 suffices", [], {1: DOWN}, HEALTHY, True),
        row("both links fail in one direction", [], {0: DOWN, 1: DOWN}, BROKEN, False),
        row("a degraded link works", [], {0: ConnectionOutcome(DEGRADED, mtu=9000), 1: DOWN}, HEALTHY, True),
        row("one link is unknown", [], {0: MAYBE}, HEALTHY, True),
        row("both links are unknown", [], {0: MAYBE, 1: MAYBE}, UNKNOWN, True),
        row("a black hole passes its pings, and stays in use", [], {0: BLACK_HOLE}, BROKEN, False),
        row("a black hole on the backup link", [], {1: BLACK_HOLE}, HEALTHY, True),
        row("the priority selects the working link", [PREFERS_LINK1], {0: BLACK_HOLE}, HEALTHY, True),
        row("active mode sends on both links", [totem("link_mode: active")], {0: BLACK_HOLE}, HEALTHY, True),
        row(
            "all links share the smallest MTU",
            [],
            {0: BLACK_HOLE, 1: ConnectionOutcome(mtu=1500)},
            HEALTHY,
            True,
        ),
        row("an unknown link does not lower the MTU", [], {0: BLACK_HOLE, 1: MAYBE}, BROKEN, False),
    ],
)
def test_quorum_with_two_kronosnet_links(cluster, edits, outcomes, health, is_redundant):
    needs = ScriptedAssessment(cluster.state(SECOND_LINK, *edits), outcomes).needs
    assert (needs["quorum"].health, needs["link0"].is_redundant) == (health, is_redundant)
    assert needs["quorum"].pairs == ({("n3", "n3"): BROKEN} if health is BROKEN else {})
    assert not needs["quorum"].is_redundant
    assert not needs["ssh"].is_redundant


GUESSED = replace(DOWN, is_guess=True)


@pytest.mark.parametrize(
    ("outcomes", "is_guess"),
    [
        row("both faults are certain", {0: DOWN, 1: DOWN}, False),
        row("one link may work", {0: DOWN, 1: GUESSED}, True),
        row(
            "the guess concerns a working link",
            {0: BLACK_HOLE, 1: ConnectionOutcome(DEGRADED, is_guess=True)},
            False,
        ),
    ],
)
def test_loss_of_quorum_inherits_guessed_cabling(cluster, outcomes, is_guess):
    result = ScriptedAssessment(cluster.state(SECOND_LINK), outcomes).needs["quorum"]
    assert (result.health, result.is_guess) == (BROKEN, is_guess)


@pytest.mark.parametrize(
    ("edits", "outcomes", "is_qualified"),
    [
        row("kronosnet may find a smaller size", [], {0: BLACK_HOLE}, True),
        row("another link is down", [SECOND_LINK], {0: BLACK_HOLE, 1: DOWN}, False),
        row("udpu does not adapt", [UDPU], {0: ConnectionOutcome(BROKEN, mtu=1400)}, False),
        row("no link is broken", [quorum("expected_votes: 7")], {}, False),
    ],
)
def test_loss_of_quorum_is_qualified_only_for_a_black_hole(cluster, edits, outcomes, is_qualified):
    result = ScriptedAssessment(cluster.state(*edits), outcomes).needs["quorum"]
    assert result.health is BROKEN
    assert ("kronosnet" in result.reason) is is_qualified


def test_loss_of_quorum_names_the_fencing(cluster):
    assessment = ScriptedAssessment(cluster.state(fencing="proxmox"), {0: DOWN})
    assert assessment.membership.consequence in assessment.needs["quorum"].reason
    assert assessment.cause.endswith(DOWN.reason)


def test_need_lists_the_health_of_each_failing_pair(cluster):
    result = ScriptedAssessment(cluster.state(), {0: DOWN}).needs["link0"]
    assert result.pairs == {("n3", "n1"): BROKEN, ("n3", "n2"): BROKEN}


@pytest.mark.parametrize(
    ("edit", "node", "rings"),
    [
        row("another transport", UDPU, "n3", "12 3"),
        row("the node list of n1 lacks n3", WITHOUT_N3, "n1", "12 3"),
        row(
            "the node list of n3 lacks n1",
            sub("corosync.conf", r"node \{\nname: n1\n[^}]*\}\n", ""),
            "n3",
            "12 3",
        ),
        row(
            "n3 has another address for itself",
            sub("corosync.conf", "10.0.10.13", "10.0.20.13"),
            "n3",
            "12 3",
        ),
        row("only n3 has a second link", SECOND_LINK, "n3", "123"),
    ],
)
def test_node_that_runs_another_configuration(cluster, edit, node, rings):
    old, new = cluster.versions([], [edit]).states
    assessment = Assessment(replace(old, running={**old.running, node: new.config}))
    assert " ".join(map(numbers, assessment.membership.partitions)) == rings
    assert assessment.membership.is_whole or "n3" in assessment.cause
