"""A few seeds of the benchmark that compares every datagram of the model and the kernel."""

import pytest

from _mcast.review.runs import Runs
from benchmarks.agreement.datagram_agreement_cases.comparison import compare, record
from benchmarks.agreement.datagram_agreement_cases.generator import generate

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.usefixtures("kernel")]


def differences_of(seed, folder):
    with Runs(jobs=1) as runs:
        record(generate(seed, "snooping"), folder, runs)
    return compare(folder).contradicted


@pytest.mark.parametrize("seed", [0, 22, 32, 34, 39, 190, 2017, 3010, 3044, 3129])
def test_model_has_no_systematic_difference(seed, tmp_path):
    """The model once differed from the kernel in each of these cases."""
    assert [str(item) for item in differences_of(seed, tmp_path) if item.is_systematic] == []


@pytest.mark.parametrize(
    "seed",
    [88, 1099, 2130, 3079, 900063],
    ids=[
        "older report",
        "MLDv1 query after a Done message",
        "late queries",
        "two queriers",
        "learning state",
    ],
)
def test_no_contradicted_claim_passes(seed, tmp_path):
    assert [str(item) for item in differences_of(seed, tmp_path) if item.is_passed] == []
