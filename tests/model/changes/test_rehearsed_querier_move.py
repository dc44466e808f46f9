"""A querier that moves from the switch to a host recovers more slowly from a later restart of the switch."""

from dataclasses import replace

import pytest
from multicast_harness import check_change, rehearse
from multicast_harness._internal.changes.needs.delivery_check import HOUR_S, RESTART_S, DeliveryLoss

from support.changes.remedies import REMEDIES


@pytest.mark.slow
def test_temporary_loss_after_a_restart_fails_only_the_change_check(tmp_path):
    remedy = next(remedy for remedy in REMEDIES if remedy.name == "querier-on-linux-bridge")
    old, new = replace(remedy, fault=()).write([*remedy.fault, *remedy.correct], tmp_path)

    report = check_change(old, new, lab=False)
    result = rehearse(old, new, lab=False)

    assert report.status == "failed"
    assert "ex2200" in report.verdict
    assert result.end_state.status == "passed"
    assert "ex2200" in result.end_state.condition
    (network,) = result.end_state.as_data()["networks"]
    assert {loss["restarted"] for loss in network["tolerated"]} == {"ex2200"}


@pytest.mark.parametrize(
    ("at_s", "last_at_s", "ends"),
    [
        (RESTART_S + 30, RESTART_S + 135, True),
        (RESTART_S + 30, HOUR_S - 1, False),
        (260, RESTART_S + 5, False),
    ],
)
def test_only_a_loss_shortly_after_the_restart_is_temporary(at_s, last_at_s, ends):
    assert DeliveryLoss(at_s=at_s, last_at_s=last_at_s).ends_after_restart is ends
