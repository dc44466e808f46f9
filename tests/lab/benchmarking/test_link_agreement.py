"""A part of the benchmark that compares the model, ``bond`` in a lab and a bond from ``linux`` commands."""

import pytest

from benchmarks.agreement.link_agreement import format_differences, run_cases
from benchmarks.agreement.link_agreement_cases.comparison import find_differences

SEEDS = (7, 8, 63, 86, 92)
"""These cases include a cluster, the ARP monitor, both delays of a bond, port delays, and LACP with MLAG."""


@pytest.mark.lab
@pytest.mark.slow
@pytest.mark.usefixtures("kernel")
def test_three_forms_of_a_bond_agree_on_generated_faults(tmp_path):
    found = {}
    for case, runs in run_cases(SEEDS, tmp_path, jobs=1):
        found[case.seed] = list(format_differences(find_differences(case, runs)))
        assert any(runs["linux"].outages_s.values()), f"seed {case.seed} causes no outage to compare"
    assert found == {seed: [] for seed in SEEDS}
