"""The installed corosync stalls if its large packets are dropped, and the cause names the fault."""

import shutil

import pytest
from multicast_harness import run_scenario
from multicast_harness._internal.analysis.verdicts.judge import Status

from support.scenarios.stalled_rings import FAULTS, scenario_text

pytestmark = [
    pytest.mark.lab,
    pytest.mark.slow,
    pytest.mark.usefixtures("kernel"),
    pytest.mark.skipif(
        not shutil.which("corosync"), reason="corosync is not installed; fix: apt-get install corosync"
    ),
]


@pytest.mark.parametrize(
    ("name", "transport"), [("mtu", "udpu"), ("ipv4-fragments", "udp"), ("command", "knet")]
)
def test_stalled_ring_has_no_quorum_and_names_the_fault(tmp_path, name, transport):
    fault, blamed = FAULTS[name]
    path = tmp_path / "stall.scenario.yaml"
    path.write_text(scenario_text(fault, transport, "system"))

    quorum, delivery = run_scenario(path, backend="virtual", folder=tmp_path).verdicts

    assert quorum.status is delivery.status is Status.FAILED
    assert blamed in quorum.cause
    assert blamed in delivery.cause
