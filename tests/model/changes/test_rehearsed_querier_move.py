"""A querier that moves from the switch to a host recovers more slowly from a later restart of the switch."""

from dataclasses import replace

import pytest

from multicast_harness import check_change, rehearse
from support.changes.remedies import REMEDIES


@pytest.mark.slow
def test_temporary_loss_after_a_restart_fails_both_commands(tmp_path):
    remedy = next(remedy for remedy in REMEDIES if remedy.name == "querier-on-linux-bridge")
    old, new = replace(remedy, fault=()).write([*remedy.fault, *remedy.correct], tmp_path)

    report = check_change(old, new, lab=False)
    result = rehearse(old, new, lab=False)

    assert report.status == "failed"
    assert "ex2200" in report.verdict
    assert result.end_state.status == "failed"
    (network,) = result.end_state.as_data()["networks"]
    assert {loss["restarted"] for loss in network["worse"]} == {"ex2200"}
