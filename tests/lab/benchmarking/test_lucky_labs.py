"""A few seeds of the benchmark that counts the lucky passes of single labs."""

import pytest

from _mcast.review.runs import Runs
from benchmarks.agreement.lucky_labs import count_passes

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.usefixtures("kernel")]


def test_lucky_passes_are_withheld_if_a_bridge_misstates_its_response_time(tmp_path):
    with Runs() as runs:
        counts = count_passes(166, tmp_path, runs)
    assert counts["lucky", True]
    assert counts["safe", False]
    assert not counts["lucky", False]
