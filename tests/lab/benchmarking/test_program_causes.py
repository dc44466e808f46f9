"""A slice of the benchmark that replaces the streams of bundled faults with socket programs."""

import pytest

from benchmarks.accuracy.program_causes import compare
from support.scenarios.bundled import PLANS

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.usefixtures("kernel")]


@pytest.mark.parametrize(
    "name", ["multicast-filtered::own-querier", "firewall-drops-igmp::as-found", "only-mld-querier::as-found"]
)
def test_a_program_gets_the_same_cause_as_the_stream(name, tmp_path):
    assert compare(PLANS[name], tmp_path) == "same cause"
