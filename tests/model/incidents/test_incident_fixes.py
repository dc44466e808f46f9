"""The fix of a past incident is the smallest remedy, and its scenario contains the written change."""

import pytest

import multicast_harness as mcast
from support.sites.past_incidents import passing_variants, pause, write_site

pytestmark = pytest.mark.slow


def test_pause_is_replayed_although_the_resumed_node_has_logged_a_loss_of_quorum(tmp_path):
    message = "[QUORUM] This node is within the non-primary component and will NOT provide any services."
    entries = [*pause(0, 14, logged_s=14, leaves=True), ("app2", 14, f"corosync[9]:   {message}")]
    case = mcast.diagnose_case(write_site(tmp_path / "site", entries), lab=False)
    assert case.report.incident.status == "predicted"
    assert "fault" in passing_variants(case, tmp_path)


def test_scenario_contains_the_setting_that_the_patch_writes(tmp_path):
    case = mcast.diagnose_case(write_site(tmp_path / "site", pause(0, 9, logged_s=9, leaves=True)), lab=False)
    (patch,) = case.change.edits
    (token,) = (line.strip() for hunk in patch.hunks for line in hunk.added if "token:" in line)
    fix = passing_variants(case, tmp_path)["fix"]
    assert (fix["fixes"], "timeline" in fix) == ("fault", False)  # although the ring forms more slowly
    (cluster,) = fix["traffic"].values()
    assert token in cluster["config"]
    assert token.split()[-1] in case.report.summary.action
