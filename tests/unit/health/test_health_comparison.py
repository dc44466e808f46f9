"""Two symptoms are compared only in the properties that do not depend on the instant."""

from dataclasses import replace

import pytest

from _mcast.analysis.verdicts.redundancy import DownLink
from _mcast_site.diagnosis.topics.hosts.link_directions import Delivery, LinkDirection
from _mcast_site.health.comparison import (
    DEVICE,
    GROUP,
    ONSET,
    RING,
    Aspect,
    HealthPattern,
    Property,
    pattern_of,
)
from _mcast_site.health.symptom import Symptom, View

NODES = {name: name for name in "abc"}


def symptom(*partitions, **fields):
    views = {}
    for members in partitions:
        view = View(members=frozenset(members), count=len(members), is_quorate=len(members) > 1)
        views.update(dict.fromkeys(members, view))
    return Symptom(size=3, views=views, **fields)


def differences(first, second, *, uses_multicast=False):
    patterns = [pattern_of(each, NODES, [0, 1], uses_multicast=uses_multicast) for each in (first, second)]
    assert set(patterns[0].differences(patterns[1])) == set(patterns[1].differences(patterns[0]))
    return set(patterns[0].differences(patterns[1]))


def of_peers(properties):
    return {key for key in properties if key.aspect is Aspect.PEERS}


def test_split_differs_from_a_whole_cluster():
    assert RING in differences(symptom("ab", "c"), symptom("abc"))


def test_splits_differ_if_other_nodes_are_isolated():
    expected = {Property(Aspect.PEERS, ("a", "b")), Property(Aspect.PEERS, ("a", "c"))}
    assert of_peers(differences(symptom("ab", "c"), symptom("ac", "b"))) == expected


def test_unknown_state_differs_from_nothing():
    assert not differences(Symptom(size=3), symptom("ab", "c"))


def test_memberships_of_a_stalled_ring_are_ignored_only_with_multicast():
    breaking_up, broken = symptom("ab", "c", is_stalled=True), symptom("a", "b", "c")
    assert not differences(breaking_up, broken, uses_multicast=True)
    assert of_peers(differences(breaking_up, broken)) == {Property(Aspect.PEERS, ("a", "b"))}


def test_stalled_ring_with_all_members_matches_a_split_but_not_a_healthy_cluster():
    stalled = symptom("abc", is_stalled=True)
    assert not differences(stalled, symptom("ab", "c"))
    assert differences(stalled, symptom("abc")) == {RING}


def test_whole_ring_with_a_failed_probe_matches_a_split_only_with_multicast():
    probed, broken = symptom("abc", probes={("a", "b"): False}), symptom("a", "b", "c")
    assert not differences(probed, broken, uses_multicast=True)
    assert RING in differences(probed, broken)


def test_loss_in_opposite_directions_differs():
    outward, inward = LinkDirection(0, "c", "a"), LinkDirection(0, "a", "c")
    cannot_send = symptom("ab", "c", directions={outward: Delivery.NONE, inward: Delivery.ALL})
    cannot_receive = replace(cannot_send, directions={outward: Delivery.ALL, inward: Delivery.NONE})
    assert {key.aspect for key in differences(cannot_send, cannot_receive)} == {Aspect.DIRECTION}


def test_link_is_down_if_either_end_reports_it():
    links = {"a": frozenset(), "c": frozenset({DownLink(link=1, node="c", peer="a")})}
    healthy = symptom("abc", links={"a": frozenset()})
    assert differences(symptom("abc", links=links), healthy) == {Property(Aspect.LINK, ("a", "c"), 1)}


def test_missing_vote_of_the_quorum_device_differs():
    assert differences(symptom("abc", lacks_device=True), symptom("abc", has_server={"a": True})) == {DEVICE}


def test_stopped_daemon_outside_the_cluster_is_no_fault():
    assert not differences(symptom("abc", stopped=("qnetd",)), symptom("abc"))


def test_exited_daemon_is_ignored_only_while_a_multicast_ring_breaks_up():
    exited = symptom("a", "b", stopped=("c",))
    assert not differences(replace(exited, loses_multicast=True), symptom("ab", "c"), uses_multicast=True)
    assert Property(Aspect.DAEMON, ("c",)) in differences(exited, symptom("a", "b", "c"), uses_multicast=True)


def test_whole_ring_directly_after_a_loss_of_multicast_matches_a_split():
    assert not differences(symptom("abc", loses_multicast=True), symptom("a", "b", "c"), uses_multicast=True)


def test_loss_of_multicast_differs_from_a_loss_of_the_token():
    starved, cut = symptom("ab", "c", loses_multicast=True), symptom("ab", "c", loses_token=True)
    assert differences(starved, cut, uses_multicast=True) == {GROUP}


@pytest.mark.parametrize(("observed_s", "expected"), [(0, [ONSET]), (120, [ONSET]), (230, []), (86400, [])])
def test_only_a_clearly_earlier_onset_differs_from_a_prediction(observed_s, expected):
    assert HealthPattern(onset_s=observed_s).differences(HealthPattern(onset_s=260)) == expected
