"""``check-change`` offers a replica only for the changes that a replica can restore."""

import pytest

from _mcast.errors import ExitCode
from multicast_harness import check_change
from support.sites.pasted_sessions import sosreports


@pytest.mark.parametrize(
    ("item", "text", "is_offered"),
    [
        ("sos_commands/networking/ip_route_show_table_all", "blackhole 192.0.2.0/24", True),
        ("etc/sysctl.d/net.conf", "net.ipv4.conf.all.arp_ignore=8", False),
    ],
)
def test_reason_mentions_the_lab_only_for_running_state(tmp_path, item, text, is_offered):
    report = check_change(sosreports(tmp_path / "old", {}), sosreports(tmp_path / "new", {item: text}))
    assert {"--lab" in entry.reason for entry in report.unverified} == {is_offered}


def test_lab_does_not_approve_a_file_that_a_replica_does_not_apply(tmp_path):
    changed = {"etc/sysctl.d/net.conf": "net.ipv4.conf.all.arp_ignore=8"}
    report = check_change(sosreports(tmp_path / "old", {}), sosreports(tmp_path / "new", changed), lab=True)
    assert report.exit_code is ExitCode.UNVERIFIED
    assert any("No replica was run" in note for note in report.result.notes)
