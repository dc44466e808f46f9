"""A part of the benchmark that compares the prediction for a host's fix with a boot."""

import pytest

from benchmarks.agreement.booted_fixes import AGREEING, CONTRADICTING, Comparison
from support.changes.host_fixes import generate_variations

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.usefixtures("kernel")]

NUMBERS = (1, 2, 4, 5, 6)
"""The first two are the documented rules, with hyphens and with an en dash."""


def test_prediction_does_not_contradict_a_boot(tmp_path):
    variations, comparison = generate_variations(seed=0), Comparison()

    results = [comparison.run(variations[number], tmp_path / str(number))[0] for number in NUMBERS]

    assert len(variations) == 100
    assert results[:2] == [AGREEING, AGREEING]
    assert CONTRADICTING not in results
