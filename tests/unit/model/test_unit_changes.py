"""A unit property that differs between two boots is untested unless a table lists it."""

import pytest

from _mcast_site.model.scripts.unit_changes import (
    configured_unit,
    has_stopped,
    is_skipped,
    parse_units,
    untested_properties,
)

RUNNING = {"LoadState": "loaded", "SubState": "running", "InactiveExitTimestampMonotonic": "5"}
ABSENT = {"pve-guests.service"}


@pytest.mark.parametrize(
    ("path", "unit"),
    [
        ("/etc/systemd/system/ssh.service", "ssh.service"),
        ("/etc/systemd/system/corosync.service.d/limits.conf", "corosync.service"),
        ("/etc/systemd/system/multi-user.target.wants/fix@eth0.service", "fix@eth0.service"),
        ("/usr/local/lib/systemd/system/fix@.service", "fix@*.service"),
        ("/etc/systemd/system/service.d/all.conf", ""),
        ("/etc/systemd/network/lan.link", ""),
    ],
)
def test_path_names_the_unit_that_it_configures(path, unit):
    assert configured_unit(path) == unit


def test_parser_joins_commands_and_omits_their_last_run():
    text = (
        "ExecStart={ path=/bin/a ; start_time=[n/a] ; pid=0 }\nExecStart={ path=/bin/b ; start_time=[n/a] }\n"
        "Id=a.service\n\nId=b.service\nEnvironment=A=1\n"
    )
    assert parse_units(text) == {
        "a.service": {"ExecStart": "{ path=/bin/a { path=/bin/b", "Id": "a.service"},
        "b.service": {"Id": "b.service", "Environment": "A=1"},
    }


@pytest.mark.parametrize(
    ("key", "old", "new", "is_tested"),
    [
        ("RuntimeMaxUSec", "infinity", "1h", False),
        ("PartOf", "", "networking.service", False),
        ("FailureAction", "none", "reboot", False),
        ("PropertyOfALaterRelease", "no", "yes", False),
        ("ConditionResult", "no", "yes", True),
        ("MainPID", "80", "81", True),
        ("ExecStartPre", "", "{ path=/bin/sleep", True),
        ("ExecReload", "", "{ path=/bin/kill", True),
        ("ExecReload", "{ path=/bin/kill", "{ path=/bin/false", False),
        ("Restart", "no", "on-failure", True),
        ("Restart", "on-failure", "no", False),
        ("Restart", "always", "on-success", False),
        ("RestartUSec", "100ms", "5s", True),
        ("RestartUSec", "100ms", "1h", False),
        ("RequiresMountsFor", "", "/mnt/archive", False),
        ("RequiresMountsFor", "/mnt/archive", "", False),
        ("TimeoutStartUSec", "1min 30s", "5min", True),
        ("TimeoutStartUSec", "1min 30s", "1min 500ms", False),
        ("TimeoutStartUSec", "infinity", "5min", False),
        ("TimeoutStartUSec", "1min", "soon", False),
        ("WatchdogUSec", "infinity", "0", True),
        ("WatchdogUSec", "0", "30s", False),
        ("OOMScoreAdjust", "0", "-900", True),
        ("OOMScoreAdjust", "0", "900", False),
        ("BindsTo", "a.service b.service", "b.service a.service", True),
        ("After", "basic.target", "basic.target frr.service", True),
        ("After", "basic.target", "basic.target pve-guests.service", False),
        ("Conflicts", "", "shutdown.target", True),
        ("Conflicts", "shutdown.target", "shutdown.target frr.service", False),
    ],
)
def test_changed_property_is_untested_unless_it_is_listed(key, old, new, is_tested):
    untested = untested_properties(RUNNING | {key: old}, RUNNING | {key: new}, ABSENT, {key: new})
    assert list(untested) == ([] if is_tested else [key])


@pytest.mark.parametrize(("before", "untested"), [("shutdown.target", []), ("corosync.service", ["After"])])
def test_new_unit_may_follow_an_absent_unit_unless_another_unit_waits_for_it(before, untested):
    new = RUNNING | {"After": "pve-guests.service", "Before": before}
    assert list(untested_properties({"LoadState": "not-found"}, new, ABSENT, {})) == untested


def test_unit_may_require_the_mounts_of_its_own_directories():
    directories = {"WorkingDirectory": "/opt/a", "StateDirectory": "a b", "RuntimeDirectory": "a"}
    new = RUNNING | directories | {"RequiresMountsFor": "/opt/a /var/lib/a /var/lib/b /run/a"}
    assert list(untested_properties(RUNNING, new, ABSENT, {})) == []


def test_new_unit_may_have_the_defaults_of_an_ordinary_unit():
    old = {"LoadState": "not-found", "OOMPolicy": "", "WatchdogUSec": "infinity"}
    new = RUNNING | {"OOMPolicy": "stop", "WatchdogUSec": "1h"}
    ordinary = {"OOMPolicy": "stop", "WatchdogUSec": "0"}
    assert list(untested_properties(old, new, ABSENT, ordinary)) == ["WatchdogUSec"]


@pytest.mark.parametrize(
    ("old", "new", "is_stopped"),
    [("running", "dead", True), ("running", "running", False), ("exited", "dead", False)],
)
def test_only_a_daemon_counts_as_stopped(old, new, is_stopped):
    assert has_stopped({"SubState": old}, {"SubState": new}) is is_stopped


NEVER_ACTIVE = RUNNING | {"ExecMainStartTimestampMonotonic": "0", "ActiveEnterTimestampMonotonic": "0"}
WITH_CONDITION = NEVER_ACTIVE | {"ExecCondition": "{ path=/usr/bin/test"}
UNMET = {"ConditionResult": "no", "ConditionTimestampMonotonic": "4"}


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        pytest.param({}, WITH_CONDITION, True, id="only-the-condition-has-run"),
        pytest.param({}, WITH_CONDITION | {"ExecMainStartTimestampMonotonic": "6"}, False, id="oneshot"),
        pytest.param({}, WITH_CONDITION | {"ActiveEnterTimestampMonotonic": "6"}, False, id="forking"),
        pytest.param({}, NEVER_ACTIVE, False, id="failed-without-a-condition"),
        pytest.param(RUNNING, UNMET, True, id="new-condition"),
        pytest.param(RUNNING, UNMET | {"ConditionTimestampMonotonic": "0"}, False, id="disabled"),
        pytest.param(RUNNING, UNMET | {"ConditionResult": "yes"}, False, id="still-waiting"),
        pytest.param({}, UNMET, False, id="unused-in-both-boots"),
    ],
)
def test_unit_is_skipped_if_a_condition_keeps_its_commands_from_running(old, new, expected):
    assert is_skipped(old, new) is expected
