"""The comparison of a replica's fault with the observed fault, and the advice if they differ."""

from dataclasses import replace

import pytest

from _mcast.analysis.verdicts.redundancy import DownLink
from _mcast_site.diagnosis.assessment import assess
from _mcast_site.diagnosis.cause_types import Cause, KnownCause
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.diagnosis.topics.hosts.link_directions import Delivery, LinkDirection
from _mcast_site.health.measurement import RunHealth
from _mcast_site.replica.matching import can_explain, compare_run, working_paths
from tests.unit.replica.cluster_paths import ADDRESSES, APPLICATION, PATHS
from tests.unit.replica.memberships import ALL, ALONE, SPLIT, WHOLE, observe


def down(*pairs):
    links = dict.fromkeys(ADDRESSES, frozenset())
    for node, peer in pairs:
        links[node] |= {DownLink(link=0, node=node, peer=peer)}
    return links


def run_health(*states):
    """Return the health of a run that goes through some symptoms."""
    views = {node: frozenset(state.views[node] for state in states) for node in ADDRESSES}
    links = {node: frozenset(state.links[node] for state in states) for node in states[0].links}
    return RunHealth(symptom=states[-1], views=views, links=links)


LINK_DOWN = replace(WHOLE, links=down(("n1", "n3"), ("n3", "n1")))
N3_TO_N1 = LinkDirection(0, "n3", "n1")


@pytest.mark.parametrize(
    ("observed", "states", "differs"),
    [
        (SPLIT, [SPLIT], False),
        (SPLIT, [ALONE], True),
        (SPLIT, [SPLIT, ALONE], False),
        (LINK_DOWN, [LINK_DOWN], False),
        (LINK_DOWN, [replace(WHOLE, links=down())], True),
        (LINK_DOWN, [LINK_DOWN, replace(WHOLE, links=down())], False),
        (replace(WHOLE, is_stalled=True), [WHOLE], True),
        (replace(WHOLE, is_stalled=True), [replace(WHOLE, is_stalled=True)], False),
        (replace(WHOLE, lacks_device=True), [WHOLE], True),
        (
            replace(SPLIT, directions={N3_TO_N1: Delivery.ALL}),
            [replace(SPLIT, directions={N3_TO_N1: Delivery.NONE})],
            True,
        ),
        (replace(SPLIT, stopped=("n3",)), [SPLIT], True),
    ],
)
def test_run_must_show_each_part_of_the_evidence_at_some_time(observed, states, differs):
    assert bool(compare_run(observed, run_health(*states), APPLICATION, None)) is differs


@pytest.mark.parametrize(("lost", "matches"), [(("n1", "n2"), True), (("n2", "n3"), False)])
def test_outdated_full_membership_is_ignored_in_a_split_cluster(lost, matches):
    assert can_explain(observe("n1", "n2 n3", ALL), ALONE, APPLICATION, [PATHS[lost]]) == matches


@pytest.mark.parametrize(("second_view", "matches"), [("n2", True), (ALL, False)])
def test_down_link_matches_a_split_replica_only_if_the_cluster_is_split_too(second_view, matches):
    observed = replace(observe(ALL, second_view, ALL), links=down(("n1", "n3")))
    assert can_explain(observed, ALONE, APPLICATION, []) == matches


def test_links_that_are_up_count_as_working_only_beside_a_link_that_is_down():
    working = {(path.sender, path.receiver) for path in working_paths(LINK_DOWN, PATHS.values())}
    assert working == PATHS.keys() - {("n1", "n3"), ("n3", "n1")}
    assert not list(working_paths(replace(SPLIT, links=down()), PATHS.values()))


def test_next_step_skips_a_cause_without_a_command():
    kinds = [KnownCause(key=key, title="", command=key, tells="", remedy="") for key in ("", "ip link")]
    causes = [Cause(kind=kind, score=Weight.FITS, supports=(), against=(), doubtful=True) for kind in kinds]
    assert assess((), causes).next_step.command == "ip link"
    assert assess((), causes[:1]).next_step is None
