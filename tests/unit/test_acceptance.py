"""An ``accept`` entry covers the assumptions with its code and subject, and stored entries keep applying."""

from dataclasses import replace
from itertools import permutations

import pytest

from _mcast.assumptions import AssumptionCode as Code
from _mcast.verdict.acceptance import PLACEHOLDER, Acceptance, narrowest_entries, subjects_of, unaccepted
from _mcast.verdict.counterexamples import as_counterexample


def assumed(code, **parameters):
    return code.assumption(file="a", reason="one", **parameters)


def is_accepted(assumption, *entries):
    return not unaccepted(
        [assumption], [Acceptance(code=assumption.code, why="ok", **keys) for keys in entries]
    )


FENCED = assumed(Code.UNEXPECTED_FENCING, traffic="pve", nodes="n1 n2")
DEFAULT = assumed(
    Code.PROFILE_VALUE, profile="juniper-ex", setting="querier_defaults.version", text="version: 2"
)


def test_printed_entry_covers_its_own_subject_in_any_wording_and_no_other_subject():
    for code in Code:
        different = [
            assumed(code, **keys)
            for keys in ({"text": "a: 1"}, {"text": "a: 2"}, {"node": "n1"}, {"node": "n2"})
        ]
        for assumption in (*different, assumed(code)):
            moved = replace(assumption, file="b", line=9, reason="two")
            entries = narrowest_entries([assumption], "reviewed")
            assert not unaccepted([moved, as_counterexample(moved, seed="9")], entries)
            assert all(not entry.parameters for entry in entries)
        for reviewed, other in permutations(different, 2):
            assert unaccepted([other], narrowest_entries([reviewed], "reviewed"))


@pytest.mark.parametrize(
    ("assumption", "subjects"),
    [
        (FENCED, ("pve/n1", "pve/n2")),
        (DEFAULT, ("juniper-ex/querier_defaults.version",)),
        (assumed(Code.LASTING_HARM, traffic="feed", harm="loss", nodes="n1 n2"), ("feed/loss",)),
        (assumed(Code.BOOT_ERROR, node="n1", subject="a.service"), ("n1/a.service",)),
        (
            assumed(Code.BUILT_IN_PROGRAM, traffic="pve", subject="other-address", node="n1"),
            ("pve/other-address",),
        ),
        (assumed(Code.PERMANENT_NEIGHBOURS, cause="path-change"), ("path-change",)),
        (assumed(Code.HOST_LOAD), ("",)),
    ],
)
def test_subject_consists_of_names_from_the_scenario(assumption, subjects):
    assert subjects_of(assumption) == subjects


@pytest.mark.parametrize(
    ("assumption", "subjects", "expected"),
    [
        (FENCED, ["pve"], True),
        (FENCED, ["pve/n1", "pve/n2"], True),
        (FENCED, ["pve/n1"], False),
        (FENCED, ["pv"], False),
        (FENCED, ["pve/n"], False),
        (FENCED, [""], False),
        (DEFAULT, ["juniper-ex"], True),
        (DEFAULT, ["juniper-ex/querier_defaults"], True),
        (DEFAULT, ["juniper"], False),
        (DEFAULT, [""], True),
        (as_counterexample(DEFAULT), [""], False),
        (assumed(Code.HOST_LOAD), [""], True),
    ],
)
def test_entries_must_cover_every_subject_of_a_counterexample(assumption, subjects, expected):
    assert is_accepted(assumption, *({"subject": subject} for subject in subjects)) is expected


@pytest.mark.parametrize(
    ("assumption", "parameters", "expected"),
    [
        (FENCED, {"traffic": "pve", "nodes": "n1 n2"}, True),
        (FENCED, {"traffic": "pve", "nodes": "n1"}, False),
        (as_counterexample(DEFAULT), {"profile": "juniper-ex"}, True),
        (assumed(Code.FENCING_TIMERS, text="fencing: sbd"), {"text": "fencing: sbd"}, True),
        (assumed(Code.SUBNET), {"reason": "one"}, True),
        (assumed(Code.SUBNET), {"reason": "two"}, False),
        (assumed(Code.CLUSTER_SETTING), {}, True),
        (assumed(Code.CLUSTER_SETTING, text="netmtu: 9000"), {}, False),
        (assumed(Code.BUILT_IN_PROGRAM, traffic="pve", subject="knet-pause"), {}, True),
        (assumed(Code.BUILT_IN_PROGRAM, traffic="pve", subject="partial-partition"), {}, False),
        (assumed(Code.PERMANENT_NEIGHBOURS, cause="path-change"), {}, True),
    ],
)
def test_stored_entry_with_parameters_covers_the_same_assumptions(assumption, parameters, expected):
    assert is_accepted(assumption, {"parameters": tuple(parameters.items())}) is expected


def test_entry_with_the_placeholder_accepts_nothing():
    assert unaccepted([FENCED], narrowest_entries([FENCED], PLACEHOLDER)) == (FENCED,)
