"""The installed corosync binds a link-local IPv6 group on the interface with index 2."""

import shutil

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from multicast_harness import run_scenario
from support.scenarios.predicted import plan_of

SCENARIO = """\
scenario: Corosync uses a link-local IPv6 group
source: a test
duration: 15s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
traffic:
  ring: {corosync: all, tool: system, transport: udp, group: "ff02::beef:1", messages: 1/s}
expect: [{cluster: ring, at: 14s, ring: whole, quorate: all}]
"""


@pytest.mark.lab
@pytest.mark.usefixtures("kernel")
def test_ring_forms_on_the_first_adapter(tmp_path):
    if not shutil.which("corosync"):
        pytest.skip("corosync is not installed; fix: run .ci/install corosync")
    plan = plan_of(tmp_path, SCENARIO)
    assert run_scenario(plan.file, backend="virtual", folder=tmp_path).status is Status.PASSED
    assert not plan.assumptions


def test_ring_on_a_bond_has_an_assumption(tmp_path):
    plan = plan_of(tmp_path, SCENARIO.replace("on: sw1", "bond: {mode: active-backup, on: [sw1, sw1]}"))
    assert AssumptionCode.CLUSTER_SETTING in {assumption.code for assumption in plan.assumptions}
