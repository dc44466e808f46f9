"""The host model against generated files that the real network tools have applied.

benchmarks/agreement/host_tools.py runs many more, and also ifupdown2 3.9, which Debian does not package.
"""

import pytest

from _mcast.engine.kernels import cache
from _mcast.errors import HostError
from _mcast_site.ingest.configs.read import read
from benchmarks.agreement.host_tool_cases import comparison, formats
from benchmarks.agreement.host_tool_cases.generator import generate
from benchmarks.agreement.runbook_lab import machine

pytestmark = pytest.mark.slow
SEEDS = range(10, 22)


@pytest.fixture(autouse=True)
def require_lab():
    try:
        cache.find()
    except HostError as error:
        pytest.skip(str(error))
    if not machine.TOOLS.exists():
        pytest.skip(machine.MISSING_TOOLS)


@pytest.mark.parametrize("tool", [name for name in comparison.FORMATS if name != "ifupdown2-3.9"])
def test_generated_hosts_have_the_predicted_state_or_a_doubt(tool):
    for package in comparison.IFUPDOWN_PACKAGES:
        if tool == "ifupdown" and not package.exists():
            pytest.skip(f"{package.name} has not been unpacked; fix: run .ci/unpack {package.name}")
    certain = [result for result in comparison.compare(tool, SEEDS) if not result.doubts]
    assert [result for result in certain if result.differences] == []
    assert len(certain) > len(SEEDS) / 2


def test_prediction_for_another_tool_differs_from_the_kernel():
    links = comparison.measure("ifupdown2-3.0", [generate(seed) for seed in SEEDS])
    stack = generate(11)
    assert "arp_interval" in stack[2].options
    (text,) = formats.ifupdown(stack).values()
    assert list(comparison.differences(read(text, network_tool="ifupdown").device, stack, links))
