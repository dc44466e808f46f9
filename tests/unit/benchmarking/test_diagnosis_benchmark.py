"""The case generator and the scoring of ``benchmarks/accuracy/diagnosis.py``."""

from collections import Counter

import pytest

from benchmarks.accuracy.diagnosis_cases.faults import KINDS
from benchmarks.accuracy.diagnosis_cases.generator import generate
from benchmarks.accuracy.diagnosis_cases.scoring import meets_targets, score
from benchmarks.accuracy.diagnosis_cases.switch_files import switch_files

TRUTH = {"seed": 1, "kind": "port-shut", "accepted": ["port-disabled"], "place": ["n1", "Ethernet3"]}
TRUTH |= {"nodes": ["n1", "n2", "n10"]}
HEALTHY = TRUTH | {"kind": "healthy", "accepted": [], "place": []}


def cause(key, certainty="probable", location="n1", **extra):
    return {"key": key, "fault": True, "certainty": certainty, "location": location, **extra}


def answer(*causes, exit_code=1):
    return {"exit_code": exit_code, "causes": list(causes)}


def test_130_seeds_give_30_healthy_labs_and_every_kind_of_fault():
    cases = [generate(seed) for seed in range(7, 137)]
    counts = Counter(case.kind and case.kind.name for case in cases)
    assert counts.pop(None) == 30
    assert len(counts) == len(KINDS) >= 25
    assert all(generate(case.seed) == case for case in cases)
    assert all(switch_files(case.site) for case in cases)


@pytest.mark.parametrize(
    ("diagnosis", "right", "located", "wrong_probable"),
    [
        (answer(cause("port-disabled")), True, True, False),
        (answer(cause("port-disabled", location="sw1 Et3")), True, True, False),
        (answer(cause("port-disabled", location="n10")), True, False, False),
        (answer(cause("port-disabled", location="n1, n2, n10")), True, False, False),
        (answer(cause("port-disabled"), cause("no-route")), True, True, True),
        (
            answer(cause("port-disabled"), cause("link-down", explained_by=["port-disabled"])),
            True,
            True,
            False,
        ),
        (answer(cause("link-down", "possible"), cause("port-disabled", "possible")), False, False, False),
        (answer(cause("no-route")), False, False, True),
        (answer(cause("port-disabled"), exit_code=0), False, False, False),
        ({}, False, False, False),
    ],
)
def test_a_diagnosis_is_scored_by_its_first_cause_and_its_certainty(
    diagnosis, right, located, wrong_probable
):
    result = score(TRUTH, diagnosis)
    assert (result.right, result.located, result.wrong_probable) == (right, located, wrong_probable)


def test_the_targets_allow_few_misses_and_no_alarm():
    right, missed = score(TRUTH, answer(cause("port-disabled"))), score(TRUTH, answer())
    wrong = score(TRUTH, answer(cause("no-route")))
    assert meets_targets([right] * 90 + [missed] * 8 + [wrong] * 2 + [score(HEALTHY, answer(exit_code=0))])
    assert not meets_targets([right] * 89 + [missed] * 11)
    assert not meets_targets([right] * 97 + [wrong] * 3)
    assert not meets_targets([right, score(HEALTHY, answer(cause("no-route")))])
    assert not meets_targets([right, score(HEALTHY, {})])
    assert not meets_targets([])
