"""The case generator and the comparison of ``benchmarks/agreement/link_agreement.py``."""

from dataclasses import replace

import pytest
import yaml

from _mcast.assumptions import AssumptionCode
from benchmarks.agreement.link_agreement_cases.comparison import (
    ANY_FLOW,
    Ending,
    Observation,
    Result,
    classify,
    find_differences,
)
from benchmarks.agreement.link_agreement_cases.faults import Kind, Phase
from benchmarks.agreement.link_agreement_cases.generator import format_scenario, generate

START_S = 10


def build_case(kind):
    """Return a case with an LACP bond and one phase, whose tolerance is 2 s."""
    case = generate(0)
    phase = Phase(start_s=START_S, end_s=40, step={}, kinds=frozenset({kind}), tolerance_s=2)
    return replace(case, network=replace(case.network, mode="802.3ad"), phases=(phase,), cluster=None)


def build_run(outage_s, verdict="passed", code=None):
    assumptions = () if code is None else (code.assumption(file="case", reason="a test"),)
    key = (START_S, ANY_FLOW)
    return Observation(verdicts={key: verdict}, outages_s={key: outage_s}, assumptions=assumptions)


@pytest.mark.parametrize(
    ("kind", "other", "result"),
    [
        pytest.param(Kind.SILENCE, build_run(7), Result.AGREES, id="within the tolerance"),
        pytest.param(Kind.SILENCE, build_run(7.5), Result.DISAGREES, id="longer outage"),
        pytest.param(Kind.SILENCE, build_run(5, "failed"), Result.DISAGREES, id="other verdict"),
        pytest.param(Kind.SILENCE, Observation(ending=Ending.REJECTED), Result.DISAGREES, id="rejected"),
        pytest.param(Kind.SILENCE, build_run(0, code=AssumptionCode.BOND_HASH), Result.EXPLAINED, id="hash"),
        pytest.param(
            Kind.SILENCE, build_run(20, code=AssumptionCode.BOND_HASH), Result.DISAGREES, id="hash and timer"
        ),
        pytest.param(
            Kind.CARRIER, build_run(0, code=AssumptionCode.BOND_HASH), Result.DISAGREES, id="hash and carrier"
        ),
        pytest.param(
            Kind.SILENCE, build_run(0, code=AssumptionCode.FENCING_TIMERS), Result.DISAGREES, id="unrelated"
        ),
    ],
)
def test_difference_is_explained_only_by_an_assumption_that_concerns_it(kind, other, result):
    differences = find_differences(build_case(kind), {"model": build_run(5), "linux": other})
    assert classify(differences) is result


@pytest.mark.parametrize("seed", range(3))
def test_forms_differ_only_in_the_description_of_the_host(seed):
    bond = yaml.safe_load(format_scenario(generate(seed), with_commands=False))
    linux = yaml.safe_load(format_scenario(generate(seed), with_commands=True))
    assert "bond" in bond["network"]["nodes"].pop("host")
    assert "linux" in linux["network"]["nodes"].pop("host")
    assert bond == linux
