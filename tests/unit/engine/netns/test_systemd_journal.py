"""Errors and unfinished jobs in the journal of a booted node. The messages are those of Debian 12."""

import json

import pytest

from _mcast.analysis.observations.boots import BootErrorKind
from _mcast.engine.netns.boot.systemd_journal import BootLog, SystemEvent, parse_entry


def entry(message, source="systemd", process="1", **fields):
    common = {"__MONOTONIC_TIMESTAMP": "1500000", "SYSLOG_IDENTIFIER": source, "_PID": process}
    return parse_entry(json.dumps({**common, "MESSAGE": message, **fields}), 2.0)


@pytest.mark.parametrize(
    ("source", "message", "is_error"),
    [
        ("networking", "warning: vmbr0: post-up cmd 'false' failed: returned 1", True),
        ("networking", "warning: /sbin/brctl: missing - bridge operation may not work as expected.", False),
        ("systemd-sysctl", "Couldn't write '1' to 'net/ipv4/ip_foward', ignoring: No such file", True),
        ("systemd-sysctl", "Couldn't write '1' to 'net/core/rmem_max', ignoring: No such file", False),
        ("application", "warning: the cache is empty", False),
        ("rc.local", "/etc/rc.local: 2: ethtool: not found", True),
        ("netfilter-persistent", list("Bad argument `\N{EN DASH}dports'".encode()), True),
        ("netfilter-persistent", "Error: IPv4 rules failed test load. New rules NOT loaded", True),
    ],
)
def test_errors_that_fail_no_unit(source, message, is_error):
    assert (BootLog().feed(entry(message, source, "20")) is not None) is is_error


def test_firewall_without_saved_rules_is_not_an_error():
    log = BootLog()
    for message in (
        "/usr/share/plugins.d/25-ip6tables: 39: cannot open /etc/iptables/rules.v6: No such file",
        "Error: IPv6 rules failed test load. New rules NOT loaded",
    ):
        assert log.feed(entry(message, "netfilter-persistent", "20")) is None


def test_invalid_unit_is_reported_before_journald_runs():
    line = "<28>systemd[1]: /etc/systemd/system/a.service:2: Unknown key 'Afer' in section [Unit], ignoring."
    assert BootLog().feed(parse_entry(line, 2.0)).kind is BootErrorKind.HOOK


def test_warning_about_the_user_nobody_is_not_an_error():
    line = (
        "<28>systemd[1]: /etc/systemd/system/a.service:5: Special user nobody configured, this is not safe!"
    )
    assert BootLog().feed(parse_entry(line, 2.0)) is None


def test_unit_that_fails_before_journald_runs_is_reported():
    error = BootLog().feed(parse_entry("<28>systemd[1]: srv.mount: Failed with result 'exit-code'.", 2.0))
    assert (error.kind, error.unit) == (BootErrorKind.UNIT, "srv.mount")


def test_only_jobs_without_a_result_are_unfinished():
    log = BootLog()
    log.feed(entry("Starting a", UNIT="a.service", JOB_ID="1"))
    log.feed(entry("Starting b", UNIT="b.service", JOB_ID="2"))
    log.feed(entry("Finished a", UNIT="a.service", JOB_ID="1", JOB_RESULT="done"))
    assert [job.unit for job in log.unfinished_jobs()] == ["b.service"]


def test_failure_quotes_output_that_precedes_the_job_but_not_an_earlier_run():
    log = BootLog()
    log.feed(entry("first run", "sh", "20", _SYSTEMD_UNIT="a.service"))
    log.feed(entry("Deactivated", UNIT="a.service", MESSAGE_ID=SystemEvent.UNIT_ENDED.value))
    log.feed(entry("second run", "sh", "21", _SYSTEMD_UNIT="a.service"))
    log.feed(entry("Starting a", UNIT="a.service", JOB_ID="2"))
    error = log.feed(entry("Failed", UNIT="a.service", MESSAGE_ID=SystemEvent.UNIT_FAILED.value))
    assert error.messages == ("second run", "Failed")


def test_user_session_does_not_finish_the_boot():
    assert entry("Startup finished", process="90", MESSAGE_ID=SystemEvent.BOOT_FINISHED.value).event is None


def test_truncated_entry_is_discarded():
    assert parse_entry('{"MESSAGE": "pass', 2.0) is None
