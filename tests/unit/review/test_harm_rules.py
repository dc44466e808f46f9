"""The decisions about lasting harm, with one row for each case."""

from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.plan.types.model import (
    Audience,
    ExpectCluster,
    ExpectDelivery,
    ExpectHeal,
    ExpectMatrix,
    ExpectSilence,
    ExpectStop,
    Origin,
    Subject,
)
from _mcast.review.cluster_harms import states_harm
from _mcast.review.harms import Harm, HarmKind, Onset, find_onset, is_reported, is_unplugged
from _mcast.review.lasting_harm import states_loss
from tests.unit.review.small_runs import planned

WHERE = Origin(file=Path("a.scenario.yaml"), line=1, text="")
ONCE = Onset(since_s=50.0)
REPEATED = Onset(since_s=50.0, recurs=True)
NODES = ("n1", "n2", "n3")


@pytest.mark.parametrize(
    ("outages", "onset"),
    [
        ([], None),
        ([(50, 100)], ONCE),
        ([(80, 100)], Onset(since_s=80)),
        ([(81, 100)], None),
        ([(50, 99)], None),
        ([(0, 5), (50, 100)], ONCE),
        ([(10, 20), (50, 60)], None),
        ([(0, 10), (50, 60), (70, 80)], REPEATED),
        ([(5, 20), (50, 60), (70, 80)], Onset(since_s=5, recurs=True)),
    ],
)
def test_harm_lasts_if_it_persists_or_recurs_after_the_last_change(outages, onset):
    assert find_onset(outages, settled_s=10.0, end_s=100.0) == onset


@pytest.mark.parametrize(
    ("steps", "unplugged"),
    [
        ([], []),
        ([{"link_down": "n1"}], ["n1"]),
        ([{"silence": {"from": "a", "to": "n1"}}], []),
        ([{"link_down": "n1"}, {"link_down": "n2"}, {"link_up": "n1"}], ["n2"]),
        ([{"power_off": "a"}], ["n1", "n2"]),
        ([{"link_down": ["n3", "a"]}], []),
        ([{"link_down": ["n3", "a"]}, {"link_down": ["n3", "b"]}], ["n3"]),
    ],
)
def test_host_is_unplugged_if_all_its_cables_stay_down(steps, unplugged):
    network = {
        "switches": {"a": {"profile": "unmanaged"}, "b": {"profile": "unmanaged"}},
        "links": [["a", "b"]],
        "nodes": {
            "n1": {"on": "a"},
            "n2": {"on": "a"},
            "n3": {"bond": {"mode": "active-backup", "on": ["a", "b"]}},
        },
    }
    timeline = [{"at": f"{at_s}s", **step} for at_s, step in enumerate(steps, 1)]
    _, plan = planned(network=network, timeline=timeline)
    assert [node for node in NODES if is_unplugged(plan, node)] == unplugged


@pytest.mark.parametrize(
    ("code", "parameters", "since_s", "expected"),
    [
        ("expiry-after-end", {"switch": "sw1"}, 260, True),
        ("expiry-after-end", {"switch": "sw1"}, 99, True),
        ("expiry-after-end", {"switch": "sw1"}, 50, False),
        ("unchecked-step", {"at": "70 s"}, 70, True),
        ("unchecked-step", {"at": "70 s"}, 30, False),
        ("unchecked-step", {"at": "70 s"}, 260, False),
        ("remaining-symptom", {"traffic": "ha", "nodes": "n1 n3"}, 0, True),
        ("remaining-symptom", {"traffic": "ha", "nodes": "n30"}, 0, False),
        ("remaining-symptom", {"traffic": "other", "nodes": "n3"}, 0, False),
        ("early-check", {"traffic": "ha"}, 0, True),
        ("split-brain", {"traffic": "ha"}, 0, True),
        ("unexpected-fencing", {"traffic": "ha"}, 0, True),
        ("unexpected-stall", {"traffic": "ha"}, 0, True),
        ("unexpected-stall", {"traffic": "other"}, 0, False),
        ("reduced-traffic", {"traffic": "ha"}, 0, False),
    ],
)
def test_harm_is_not_repeated_after_a_warning_with_the_same_subject(code, parameters, since_s, expected):
    harm = Harm(kind=HarmKind.NO_QUORUM, traffic="ha", node="n3", onset=Onset(since_s=since_s))
    doubt = AssumptionCode(code).assumption(file="a", reason="a reason", **parameters)
    assert is_reported(harm, doubt, duration_s=100.0, horizon_s=60.0) is expected


def about_stream(kind, until_s=100.0, **fields):
    subject = Subject(
        streams=(1,), senders=("n1",), audience=Audience.MEMBERS, names=(), from_s=0.0, until_s=until_s
    )
    return kind(where=WHERE, subject=subject, **fields)


LOST = {"loss_at_least": 1.0, "loss_at_most": 1.0}
TOLERATED = {"loss_at_least": 0.0, "loss_at_most": 0.5}


@pytest.mark.parametrize(
    ("expectation", "onset", "expected"),
    [
        (about_stream(ExpectDelivery, **LOST), ONCE, True),
        (about_stream(ExpectDelivery, 50.0, **LOST), ONCE, False),
        (about_stream(ExpectDelivery, 50.0, **LOST), REPEATED, True),
        (about_stream(ExpectDelivery, 10.0, **LOST), REPEATED, False),
        (about_stream(ExpectDelivery, **TOLERATED), ONCE, False),
        (about_stream(ExpectDelivery, **TOLERATED), REPEATED, True),
        (about_stream(ExpectDelivery, loss_at_least=0.0, loss_at_most=0.0), REPEATED, False),
        (about_stream(ExpectSilence, at_least_s=30.0, at_most_s=99.0), ONCE, True),
        (about_stream(ExpectSilence, at_least_s=0.0, at_most_s=3.0), ONCE, False),
        (about_stream(ExpectSilence, at_least_s=0.0, at_most_s=3.0), REPEATED, True),
        (about_stream(ExpectSilence, at_least_s=0.0, at_most_s=2.0), REPEATED, False),
        (about_stream(ExpectMatrix, hears=(("n1", ("n2",)),)), ONCE, True),
        (about_stream(ExpectMatrix, hears=(("n1", ("n3",)),)), ONCE, False),
        (about_stream(ExpectStop, earliest_s=40.0, latest_s=60.0), ONCE, True),
        (about_stream(ExpectHeal, since_s=0.0, by_s=5.0), ONCE, False),
    ],
)
def test_expectation_states_a_loss(expectation, onset, expected):
    assert states_loss(expectation, "n1", "n3", onset, settled_s=10.0) is expected


@pytest.mark.parametrize(
    ("kind", "onset", "fields", "expected"),
    [
        ("no-quorum", ONCE, {"whole": False}, True),
        ("no-quorum", ONCE, {"whole": False, "at_s": 49.0}, True),
        ("no-quorum", ONCE, {"whole": False, "at_s": 48.0}, False),
        ("no-quorum", ONCE, {"whole": True}, False),
        ("no-quorum", ONCE, {"quorate": ("n1", "n2")}, True),
        ("no-quorum", ONCE, {"quorate": NODES}, False),
        ("no-quorum", ONCE, {"fenced": ("n3",)}, True),
        ("no-quorum", ONCE, {"longest_pause_s": (30.0, 99.0)}, False),
        ("no-quorum", ONCE, {"new_rings": (1, 9)}, False),
        ("no-quorum", REPEATED, {"new_rings": (1, 9)}, True),
        ("no-quorum", REPEATED, {"new_rings": (0, 9)}, False),
        ("split-brain", ONCE, {"whole": False}, True),
        ("split-brain", ONCE, {"quorate": ("n1", "n2")}, False),
        ("fencing", ONCE, {"fenced": ("n3",)}, True),
        ("fencing", ONCE, {"fenced": ("n1",), "whole": False}, False),
        ("stall", ONCE, {"whole": True}, False),
        ("stall", ONCE, {"longest_pause_s": (30.0, 99.0)}, True),
        ("stall", ONCE, {"longest_pause_s": (0.0, 99.0)}, False),
        ("stall", REPEATED, {"longest_pause_s": (0.0, 99.0)}, True),
        ("stopped", ONCE, {"quorate": ()}, True),
    ],
)
def test_expectation_states_a_harm_to_a_cluster(kind, onset, fields, expected):
    harm = Harm(kind=HarmKind(kind), traffic="ha", node="n3", onset=onset)
    check = ExpectCluster(where=WHERE, tool=1, **{"at_s": 90.0, **fields})
    assert states_harm(check, harm, NODES) is expected
