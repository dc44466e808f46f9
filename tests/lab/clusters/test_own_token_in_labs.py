"""The installed corosync and the built-in node behind firewalls that concern a ring of one."""

import shutil

import pytest

from _mcast.analysis.verdicts.model import Status
from multicast_harness import run_scenario
from support.scenarios.own_token_cases import FIREWALLS, scenario_text

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel")]
INSTALLED = pytest.param(
    "system",
    marks=pytest.mark.skipif(
        not shutil.which("corosync"), reason="corosync is not installed; fix: apt-get install corosync"
    ),
)


@pytest.mark.parametrize("tool", ["native", INSTALLED])
@pytest.mark.parametrize("transport", ["udp", "udpu"])
@pytest.mark.parametrize("firewall", ["token-accepted", "token-as-reply"])
def test_survivor_forms_a_ring_only_if_its_own_packets_pass(tmp_path, firewall, transport, tool):
    rules, working = FIREWALLS[firewall]
    path = tmp_path / "survivor.scenario.yaml"
    path.write_text(scenario_text(firewall, transport, tool))
    _, alone = run_scenario(path, backend="virtual", folder=tmp_path).verdicts
    assert alone.status is (Status.PASSED if transport in working else Status.FAILED)
    assert (rules[-1] in alone.cause) is (transport not in working)
