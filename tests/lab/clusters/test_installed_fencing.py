"""A cluster with ``fencing: {tool: system}`` runs its fencing software, and the verdicts use the resets.

The scenarios in examples/pacemaker cover races, boots and SBD.
"""

import os
import shutil

import pytest

from _mcast.analysis.observations.model import NodeReset
from _mcast.analysis.observations.record import FILE_NAME, read
from _mcast.analysis.verdicts.model import Status
from multicast_harness import HostError, predict, run_scenario

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(
        not all(shutil.which(name, path="/usr/sbin") for name in ("corosync", "pacemakerd")),
        reason="corosync or Pacemaker is not installed; fix: sudo .ci/install corosync pacemaker",
    ),
]

SCENARIO = """\
scenario: Three nodes
source: a test
duration: {end_s}s
topology: {{use: one-switch, nodes: 3, profile: class-d}}
traffic:
  ring:
    corosync: all
    transport: udpu
    token: 1s
    messages: 1/s
    tool: system
    fencing: {{tool: system, {fencing}}}
timeline: [{steps}]
expect: [{{cluster: ring, at: {end_s}s, {expected}}}]
"""


@pytest.fixture
def write(tmp_path):
    def write_scenario(fencing, steps, end_s, expected):
        file = tmp_path / "three.scenario.yaml"
        file.write_text(SCENARIO.format(fencing=fencing, steps=steps, end_s=end_s, expected=expected))
        return file

    return write_scenario


def resets_of(outcome):
    return [record for record in read(outcome.folder / FILE_NAME) if isinstance(record, NodeReset)]


@pytest.mark.usefixtures("kernel")
def test_proxmox_watchdog_resets_only_the_isolated_node(write, tmp_path):
    steps = "{at: 12s, link_down: n3}, {at: 84s, link_up: n3}"
    file = write("policy: proxmox, boot_time: 15s", steps, 105, "fenced: n3, ring: whole")
    outcome = run_scenario(file, backend="virtual", folder=tmp_path)
    assert outcome.verdicts[0].status is Status.PASSED
    (reset,) = resets_of(outcome)
    assert (reset.host, reset.cause) == ("n3", "watchdog")
    assert 12 + 60 <= reset.at_s <= 12 + 73
    assert "fencing-timers" in {assumption.code.value for assumption in outcome.assumptions}


@pytest.mark.usefixtures("kernel")
def test_pacemaker_powers_a_paused_node_off(write, tmp_path):
    fencing = "policy: pacemaker, action: off, startup_grace: 3s, boot_time: 1s"
    file = write(fencing, "{at: 10s, pause: n2}, {at: 20s, resume: n2}", 30, "fenced: n2, quorate: [n1, n3]")
    outcome = run_scenario(file, backend="virtual", folder=tmp_path)
    assert outcome.verdicts[0].status is Status.PASSED
    assert [(reset.host, reset.cause) for reset in resets_of(outcome)] == [("n2", "fence-agent")]
    assert "fencing-timers" not in {assumption.code.value for assumption in outcome.assumptions}


@pytest.mark.skipif(os.geteuid() != 0, reason="Pacemaker changes its user; fix: run as root")
def test_pacemaker_fences_in_real_time(write, tmp_path):
    file = write("policy: pacemaker, startup_grace: 5s", "{at: 12s, link_down: n3}", 35, "fenced: n3")
    outcome = run_scenario(file, backend="netns", folder=tmp_path, retry=False)
    assert ("n3", "fence-agent") in [(reset.host, reset.cause) for reset in resets_of(outcome)]


@pytest.mark.parametrize("policy", ["sbd", "proxmox"])
def test_watchdog_policy_is_rejected_in_real_time(write, tmp_path, policy):
    with pytest.raises(HostError, match="virtual"):
        run_scenario(write(f"policy: {policy}", "", 30, "fenced: none"), backend="netns", folder=tmp_path)


def test_prediction_lists_the_derived_fencing_as_an_assumption(write):
    outcome = predict(write("policy: pacemaker", "{at: 10s, link_down: n3}", 30, "fenced: n3")).outcome
    assert outcome.verdicts[0].status is Status.PASSED
    assert "fencing-timers" in {assumption.code.value for assumption in outcome.assumptions}
