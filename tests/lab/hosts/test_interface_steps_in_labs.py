"""The effects of the interface and address steps on the kernel's sockets and memberships."""

import pytest

from _mcast.analysis.verdicts.model import Status
from multicast_harness import run_scenario
from support.scenarios.interface_faults import STREAM_CASES, STREAMS

pytestmark = pytest.mark.lab


@pytest.mark.parametrize(("fault", "repair", "expected"), STREAM_CASES)
def test_kernel_loses_the_same_traffic_as_the_model(tmp_path, fault, repair, expected):
    file = tmp_path / "steps.scenario.yaml"
    file.write_text(STREAMS.format(fault=fault, repair=repair))
    outcome = run_scenario(file, folder=tmp_path)
    assert [verdict.status is Status.PASSED for verdict in outcome.verdicts] == expected
