"""The installed corosync confirms the replay of a past incident, and the remedy that survives it."""

import pytest

from _mcast.engine.netns.linux.tools import find_tool
from multicast_harness import diagnose_case
from support.sites.past_incidents import write_blocked_flap

pytestmark = [
    pytest.mark.lab,
    pytest.mark.slow,
    pytest.mark.usefixtures("kernel"),
    pytest.mark.skipif(
        not find_tool("corosync"), reason="corosync is not installed; fix: apt-get install corosync"
    ),
]


def test_portfast_is_verified_under_the_replayed_flap(tmp_path):
    report = diagnose_case(write_blocked_flap(tmp_path)).report
    assert (report.incident.status, report.incident.backend) == ("reproduced", "virtual")
    assert [remedy.kind for remedy in report.incident.remedies if remedy.is_verified] == ["portfast"]
    assert (report.fix.is_verified, report.fix.tested_in) == (True, "replica")


def test_time_limit_leaves_the_fix_unverified(tmp_path):
    report = diagnose_case(write_blocked_flap(tmp_path), lab_within_s=0.001).report
    assert (report.incident.status, report.fix.is_verified) == ("out-of-time", False)
