"""The case generator and the comparison of ``benchmarks/agreement/cluster_agreement.py``."""

import pytest

from _mcast.analysis.observations.model import ClusterFormed, ClusterQuorum
from _mcast.plan.build import build
from _mcast.scenario.loader import load
from benchmarks.agreement.cluster_agreement import write_scenario
from benchmarks.agreement.cluster_agreement_cases.comparison import compare, compare_random, trace
from benchmarks.agreement.cluster_agreement_cases.generator import generate

STEPS_S, END_S = [10.0], 40.0


def run(*rings, loses_quorum_s=None):
    """Return the trace of node a, which starts in a quorate ring with b and c."""
    records = [
        ClusterFormed(at_s=at_s, tool=1, host="a", ring="", members=tuple(members))
        for at_s, members in ((1.0, "abc"), *rings)
    ]
    records += [
        ClusterQuorum(at_s=at_s, tool=1, host="a", quorate=quorate, votes=1, expected_votes=3)
        for at_s, quorate in ((1.0, True), (loses_quorum_s, False))
        if at_s is not None
    ]
    return trace(records, ["a"], END_S)


@pytest.mark.parametrize(
    ("model", "states_agree", "times_agree"),
    [
        pytest.param(run((21.9, "a")), True, True, id="within 20%"),
        pytest.param(run((22.1, "a")), True, False, id="too late"),
        pytest.param(run((19.8, "ab"), (20.1, "a")), True, True, id="a transient ring"),
        pytest.param(run((20.0, "a"), (25.0, "ab"), (30.0, "a")), True, False, id="a lasting extra ring"),
        pytest.param(run((14.0, "abc"), (20.0, "a")), True, False, id="an earlier ring of all"),
        pytest.param(run((20.0, "ab")), False, False, id="other members"),
        pytest.param(run((20.0, "a"), loses_quorum_s=20.0), False, False, id="other quorum"),
        pytest.param(run(), False, False, id="no change"),
    ],
)
def test_the_comparison_finds_differences(model, states_agree, times_agree):
    found = compare(run((20.0, "a")), model, STEPS_S, END_S)
    assert (not found.states, not found.times) == (states_agree, times_agree)


def test_random_runs_must_lie_within_the_range_of_the_model():
    real = [run((15.0, "a")), run((20.0, "a")), run()]
    agreeing = compare_random(real, [run((12.0, "a")), run((30.0, "a"))], STEPS_S, END_S)
    assert (agreeing.states, agreeing.times) == ([], [])
    differing = compare_random(real, [run(), run()], STEPS_S, END_S)
    assert differing.states
    assert differing.times


def test_generated_cases_are_valid_scenarios(tmp_path):
    for seed in range(12):
        case = generate(seed)
        assert case == generate(seed)
        plan = build(load(write_scenario(case, tmp_path, "system")).variants[0])
        assert plan.tools[0].transport.value == case.transport
