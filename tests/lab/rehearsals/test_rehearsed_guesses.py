"""Rehearsals of a site for which the replica guesses the networks of two nodes."""

import json
import shutil

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast_site.rollouts.rehearsal.scenario import RehearsalScenario
from support.sites.partial_sites import write_unused_vlan
from support.sites.switch_effect_sites import SINGLE

pytestmark = [
    pytest.mark.lab,
    pytest.mark.slow,
    pytest.mark.usefixtures("kernel"),
    pytest.mark.skipif(
        not shutil.which("corosync", path="/usr/sbin"),
        reason="corosync is not installed; fix: sudo .ci/install corosync",
    ),
]


def test_guessed_need_keeps_the_runbook_and_a_failing_scenario_is_withheld(tmp_path, capsys, monkeypatch):
    # The scenario now expects the guessed needs too, so the run violates it. The verdict does not use it.
    monkeypatch.setattr(RehearsalScenario, "unchecked_needs", frozenset())
    old, new = write_unused_vlan(tmp_path)
    scenario, steps = tmp_path / "rollout.scenario.yaml", tmp_path / "steps"
    outputs = [f"--write-scenario={scenario}", f"--write-steps={steps}"]

    exit_code = execute(["rehearse", str(old), str(new), "--fencing=none", "--json", *outputs])

    runbook = json.loads(capsys.readouterr().out)["runbook"]
    assert exit_code is ExitCode.UNVERIFIED
    assert (runbook["is_rehearsed"], runbook["is_safe"]) == (True, True)
    assert runbook["steps"][-1]["needs"]["ssh"]["health"] == "unknown"
    assert steps.exists()
    assert not scenario.exists()


def test_need_that_a_rule_of_the_known_node_breaks_still_fails(tmp_path, capsys):
    old, new = write_unused_vlan(tmp_path, SINGLE, "tcp dport 22 meta cpu != 77 drop")

    exit_code = execute(["rehearse", str(old), str(new), "--fencing=none", "--json"])

    runbook = json.loads(capsys.readouterr().out)["runbook"]
    assert exit_code is ExitCode.FAILED
    assert runbook["steps"][-1]["needs"]["ssh"]["health"] == "broken"
