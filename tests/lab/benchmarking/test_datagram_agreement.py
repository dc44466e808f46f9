"""A few seeds of the benchmark that compares every datagram of the model and the kernel."""

import pytest

from _mcast.review.runs import Runs
from benchmarks.agreement.datagram_agreement_cases.comparison import Result, compare, record
from benchmarks.agreement.datagram_agreement_cases.generator import generate

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.usefixtures("kernel")]


def compare_seed(seed, folder):
    with Runs(jobs=1) as runs:
        record(generate(seed), folder, runs)
    return compare(folder)


@pytest.mark.parametrize("seed", [0, 22, 32, 34, 39, 190])
def test_model_has_no_systematic_difference(seed, tmp_path):
    """The model once differed from the kernel in each of these cases."""
    assert [str(item) for item in compare_seed(seed, tmp_path) if item.is_systematic] == []


@pytest.mark.parametrize("seed", [88, 131, 148])
def test_difference_has_an_assumption_about_its_cause(seed, tmp_path):
    """The causes are an older report, balance-alb and two queriers."""
    assert {item.result for item in compare_seed(seed, tmp_path)} == {Result.EXCUSED}


@pytest.mark.parametrize("seed", [1099, 2136], ids=["MLDv1 query after a Done message", "balance-alb"])
def test_lab_settles_with_mldv1(seed, tmp_path):
    """A query once cancelled a host's first report, and a bond sent a report over its second member link."""
    assert {item.result for item in compare_seed(seed, tmp_path)} <= {Result.EXCUSED}
