"""The files and the run of a host show the gaps in its lab, and the differences that no probe tests."""

from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from _mcast_site.changes.change_check.line_diff import Unverified
from _mcast_site.model.scripts.boot_files import Reach
from _mcast_site.rollouts.boot_check import gaps, scripts
from _mcast_site.rollouts.boot_check.control import Scope
from _mcast_site.rollouts.boot_check.disks import DiskFile, HostDisks
from _mcast_site.rollouts.boot_check.failures import BootFailure, new_errors
from _mcast_site.rollouts.boot_check.side_effects import changes_paths, state_findings
from support.changes.booted_changes import CLOSED, RULES
from support.scenarios.booted_sites import bridge
from support.tables import row
from tests.unit.rollouts.boot_check.booted_runs import (
    RC_LOCAL,
    RELOADED,
    SCRIPT,
    BootedRun,
    boot_error,
    host_disks,
    plain_cluster,
    read_cluster,
)

UNIT, TIMER = "/etc/systemd/system/a.service", "/etc/systemd/system/a.timer"
CRON, HELPER, LINK = "/etc/cron.d/a", "/opt/helper", "/etc/systemd/network/50-a.link"
MODULE, NETPLAN, FERM = "/etc/modprobe.d/a.conf", "/etc/netplan/a.yaml", "/etc/ferm/ferm.conf"
JOB, BY_DRIVER = f"0 3 * * * root /opt/other; {HELPER}\n", "[Match]\nDriver=igb\n"
SANDBOX = "[Service]\nProtectHome=yes\nPrivateTmp=yes\n"
MISSING, FAILED = f"{RC_LOCAL}: 2: smcroute: not found", "error: invalid mtu"
HOOKS = "route add -net 10.9.0.0/24 gw 10.0.0.254", "iptables -F"
ABORTED = "corosync: totemsrp.c:2880: orf_token_rtr: Assertion `range < 16384' failed."


@pytest.fixture
def input_gaps(tmp_path):
    """Return a function that lists the gaps in two versions of some files. The image only has ifup."""
    (tmp_path / "usr/sbin").mkdir(parents=True)
    (tmp_path / "usr/sbin/ifup").touch()

    def list_gaps(old, new):
        disks = {"n1": HostDisks({}, {}), "n2": host_disks(old, new)}
        return list(gaps.input_gaps(*plain_cluster(), disks, tmp_path))

    return list_gaps


@pytest.mark.parametrize(
    ("old", "new", "files", "disables"),
    [
        row("new job", {}, {CRON: JOB}, {CRON}, True),
        row("script of a job", {CRON: JOB, HELPER: SCRIPT}, {HELPER: SCRIPT + "true"}, {CRON, HELPER}, True),
        row("unit of a timer", {TIMER: "[Timer]\n"}, {UNIT: "[Service]\n"}, {UNIT}, True),
        row("module option", {}, {MODULE: "options bonding mode=0\n"}, {MODULE}, False),
        row("removed module option", {MODULE: "options bonding mode=0\n"}, {MODULE: None}, {MODULE}, False),
        row("new match", {LINK: "[Link]\n"}, {LINK: BY_DRIVER}, {LINK}, True),
        row("removed match", {LINK: BY_DRIVER}, {LINK: "[Link]\n"}, {LINK}, True),
        row("edit below a match", {LINK: BY_DRIVER}, {LINK: BY_DRIVER + "[Link]\n"}, {LINK}, True),
        row("edit in a sandbox", {UNIT: SANDBOX}, {UNIT: SANDBOX + "Nice=1\n"}, {UNIT}, False),
        row("lost secret", {}, {HELPER: "login <hidden>\n"}, {HELPER}, False),
        row("lost pattern", {}, {HELPER: 'iptables -m string --string "<hidden>"\n'}, {HELPER}, False),
        row("lost mode", {}, {HELPER: DiskFile(b"#!/bin/sh\n", True, name=HELPER)}, {HELPER}, False),
    ],
)
def test_change_that_a_lab_cannot_apply_is_a_gap_in_its_files(input_gaps, old, new, files, disables):
    found = {(gap.doubt.code, gap.scope, gap.reach, gap.files, gap.disables) for gap in input_gaps(old, new)}
    assert found == {("boot-setting", Scope.FILES, Reach.UNKNOWN, frozenset(files), disables)}


@pytest.mark.parametrize(
    ("path", "text", "lines", "reach"),
    [
        (LINK, BY_DRIVER, [2], Reach.NETWORK),
        (NETPLAN, "match:\n  driver: igb\n", [2], Reach.NETWORK),
        (UNIT, SANDBOX + "ExecStart=iptables -F\n", [2, 3], Reach.FILTER),
        (UNIT, SANDBOX + "login <hidden>\n", [0, 2, 3], Reach.UNKNOWN),
    ],
)
def test_unchanged_gap_keeps_the_reach_of_its_file(input_gaps, path, text, lines, reach):
    found = [gap for gap in input_gaps({path: text}, {}) if gap.doubt.code == "boot-setting"]
    assert [(gap.doubt.line, gap.scope, gap.reach) for gap in found] == [
        (n, Scope.NONE, reach) for n in lines
    ]


@pytest.mark.parametrize(
    ("old", "new", "programs", "disables"),
    [
        ({}, {NETPLAN: "renderer: NetworkManager\n"}, ["netplan", "NetworkManager"], True),
        ({"/etc/firewalld/a.xml": "<zone/>"}, {"/etc/firewalld/a.xml": None}, ["firewalld"], True),
        ({}, {RC_LOCAL: SCRIPT + "command -v ferm\ncommand -v wg\ncommand -v ifup\n"}, ["ferm", "wg"], False),
    ],
)
def test_each_program_that_the_image_lacks_is_a_gap(input_gaps, old, new, programs, disables):
    found = [(gap.doubt.code, gap.programs, gap.files, gap.disables) for gap in input_gaps(old, new)]
    assert found == [("image", (program,), set(new), disables) for program in programs]


def test_settings_that_the_real_host_already_has_are_assumptions():
    settings = "ethtool -s eth0 speed 100\nsysctl -w net.core.rmem_max=1\n"
    files = {RC_LOCAL: settings, "/etc/network/a": settings, HELPER: SCRIPT + settings}
    host = host_disks(files | {"/etc/NetworkManager/system-connections/a": "[connection]\n"}, {})
    profiles, *others = gaps.file_assumptions(host)
    assert "0600" in profiles.reason
    assert [entry.file for entry in others] == [path for path in files for _ in range(2)]


@pytest.mark.parametrize(("attribute", "device"), [("files", "n2"), ("switches", "sw1")])
def test_change_that_removes_a_device_cannot_be_booted(attribute, device):
    _, (old, _) = plain_cluster()
    new = replace(old, **{attribute: {k: v for k, v in getattr(old, attribute).items() if k != device}})
    assert len(list(gaps.obstacles((old, new), old.hosts))) == 1


def test_each_host_without_files_prevents_the_boot():
    assert len(list(gaps.obstacles(plain_cluster()[1], {}))) == 2


@pytest.fixture
def run_gaps(monkeypatch):
    monkeypatch.setattr(gaps, "start_mismatches", lambda *_, **__: ())
    return lambda run, *doubts: list(gaps.run_gaps(run, run.sites[0], doubts))


@pytest.mark.parametrize(
    ("errors", "found", "failures"),
    [
        row("new error", [boot_error(2, FAILED), boot_error(2, "other")], [], 2),
        row("same error", [boot_error(1, FAILED), boot_error(2, FAILED)], ["boot-error"], 0),
        row(
            "error of another host", [replace(boot_error(1, FAILED), host="n1"), boot_error(2, FAILED)], [], 1
        ),
        row(
            "missing program", [boot_error(2, FAILED, unit="a.service"), boot_error(2, MISSING)], ["image"], 1
        ),
        row("missing key", [boot_error(2, "cannot open '/etc/vpn.key': No such file")], ["image"], 0),
        row(
            "removed program", [boot_error(1, FAILED, unit="a.service"), boot_error(1, MISSING)], ["image"], 0
        ),
        row("old gap and new error", [boot_error(1, MISSING), boot_error(2, MISSING, FAILED)], ["image"], 1),
        row("early abort of corosync", [boot_error(2, FAILED, ABORTED, unit="corosync.service")], [None], 1),
        row("late abort of corosync", [boot_error(2, ABORTED, unit="corosync.service", after_s=80)], [], 1),
        row("abort of another unit", [boot_error(2, ABORTED)], [], 1),
    ],
)
def test_boot_error_is_a_gap_or_a_failure(run_gaps, errors, found, failures):
    run = BootedRun(errors=errors)
    assert [gap.doubt.code for gap in run_gaps(run)] == found
    assert all(gap.scope in {Scope.BOOT, Scope.VERDICT} for gap in run_gaps(run))
    assert len(list(new_errors(run))) == failures


def test_script_that_lacks_a_program_may_have_stopped_there(run_gaps):
    [gap] = run_gaps(BootedRun(host_disks({}, {RC_LOCAL: SCRIPT}), errors=[boot_error(2, MISSING)]))
    assert (gap.files, gap.disables, gap.reach) == ({RC_LOCAL}, True, Reach.UNKNOWN)


@pytest.mark.parametrize(
    ("hooks", "new_messages", "kind", "scope", "reach"),
    [
        row("route", HOOKS[:1], (), "hook", Scope.NONE, Reach.NETWORK),
        row("route and rule", HOOKS, (), "hook", Scope.NONE, Reach.FILTER),
        row("other command", (HOOKS[0], "ferm"), (), "hook", Scope.BOOT, Reach.UNKNOWN),
        row("new missing program", HOOKS, (MISSING,), "hook", Scope.BOOT, Reach.UNKNOWN),
        row("failed unit", HOOKS, (), "unit", Scope.BOOT, Reach.UNKNOWN),
    ],
)
def test_gap_is_limited_to_the_hooks_that_fail_in_both_boots(
    tmp_path, run_gaps, hooks, new_messages, kind, scope, reach
):
    _, states = read_cluster(
        tmp_path, {"etc/network/interfaces": bridge(2, *(f"up {hook}" for hook in HOOKS))}
    )
    messages = [f"up cmd '{hook}' failed: returned 127" for hook in hooks]
    errors = [boot_error(1, *messages, kind=kind), boot_error(2, *messages, *new_messages, kind=kind)]
    assert [(gap.scope, gap.reach) for gap in run_gaps(BootedRun(errors=errors, states=states))] == [
        (scope, reach)
    ]


def test_old_that_contradicts_the_recorded_state_is_a_gap(monkeypatch, run_gaps):
    monkeypatch.setattr(gaps, "start_mismatches", lambda *_, **__: [SimpleNamespace(reason="split")])
    assert [(gap.doubt.code, gap.scope) for gap in run_gaps(BootedRun())] == [("start-mismatch", Scope.BOOT)]


@pytest.mark.parametrize("program", [scripts.INSTALL, scripts.INSPECT])
@pytest.mark.parametrize("status", [1, None])
def test_host_that_does_not_finish_voids_the_run(run_gaps, program, status):
    run = BootedRun()
    run.add_execution("n2", program, RELOADED, status=status)
    assert [gap.scope for gap in run_gaps(run)] == [Scope.VERDICT]


def test_unread_file_of_unknown_software_is_a_gap(run_gaps):
    run = BootedRun(host_disks({}, {HELPER: SCRIPT, FERM: "policy DROP;"}), unread=(HELPER, FERM))
    [gap] = run_gaps(run, Unverified(file="", reason=""), Unverified(file=FERM, reason=""))
    assert (gap.doubt.code, gap.files, gap.disables, gap.reach) == ("image", {FERM}, True, Reach.UNKNOWN)


def units(*properties):
    """Return the listing of an unchanged unit, and of corosync with some properties."""
    lines = ("Id=a.service", "", "Id=corosync.service", "LoadState=loaded", *properties)
    return [f"{scripts.UNITS}:{line}" for line in lines]


STARTED = "InactiveExitTimestampMonotonic=5"
IPV4 = [scripts.HAS_RULES, scripts.DENIES]
IPV6 = [scripts.IPV6 + line for line in IPV4]
FORWARDING = "sysctl:net/ipv4/ip_forward:"
NEIGHBOUR = f"{scripts.STATIC}neighbour 10.0.0.9"


@pytest.mark.parametrize(
    ("old", "new", "results"),
    [
        (IPV4, [], ["failed"]),
        (IPV6, [], ["failed"]),
        (IPV4, IPV4[:1], ["host-setting"]),
        (IPV6, IPV6[:1], ["host-setting"]),
        ([scripts.HAS_RULES, *IPV6], IPV6[:1], ["host-setting"]),
        ([], ["limit 1", "pending sleep 1", NEIGHBOUR], ["host-setting"] * 3),
        ([scripts.HAS_RULES, "route default via 10.0.0.254"], [], ["host-setting"]),
        (["interface vmbr0 address 10.0.0.2/24"], [], ["host-setting"]),
        (["interface eth0 master vmbr0"], [], ["host-setting"]),
        (
            ["sysctl:net/ipv4/a:1", FORWARDING + "1"],
            ["sysctl:net/ipv4/a:0", FORWARDING + "0"],
            ["host-setting"] * 2,
        ),
        (["interface tun0 up"], [], ["host-setting"]),
        (units("SubState=running"), units("SubState=dead"), ["boot-setting"]),
        (units(STARTED), units("ConditionTimestampMonotonic=5", "ConditionResult=no"), ["skipped-command"]),
        (units(STARTED), [*units(STARTED, "After=b.service"), "absent units:b.service"], ["boot-setting"]),
        ([], units(STARTED, "RuntimeMaxUSec=1h"), ["boot-setting"]),
        ([*IPV4, "limit 1", NEIGHBOUR], [*IPV4, "limit 1", NEIGHBOUR], []),
    ],
)
def test_difference_between_the_listings_is_reported(old, new, results):
    findings = state_findings(BootedRun(lines=(old, new)))
    assert ["failed" if isinstance(each, BootFailure) else each.code for each in findings] == results


@pytest.mark.parametrize(
    ("destination", "is_reported"),
    [("default", True), ("10.9.0.0/24", True), ("10.9.1.1", True), ("10.7.0.0/24", False)],
)
def test_lost_route_is_reported_unless_the_files_remove_it(tmp_path, destination, is_reported):
    kept = [
        "gateway 10.0.0.254",
        *(f"up ip route add {to} via 10.0.0.254" for to in ("10.9.0.0/24", "10.9.1.1")),
    ]
    old = {"etc/network/interfaces": bridge(2, *kept, "up ip route add 10.7.0.0/24 via 10.0.0.254")}
    _, states = read_cluster(tmp_path, old, {"etc/network/interfaces": bridge(2, *kept)})
    run = BootedRun(lines=([f"route {destination} via 10.0.0.254"], []), states=states)
    assert [finding.code for finding in state_findings(run)] == ["host-setting"] * is_reported


@pytest.mark.parametrize(
    ("old", "new", "is_assumed"),
    [
        row("new limit", "", "vm.max_map_count = 70000\nnet.ipv4.ip_forward = 1\n", True),
        row("unchanged limit", "vm.max_map_count = 70000\n", "vm.max_map_count = 70000\n", False),
        row("no limit", "", "net.ipv4.ip_forward = 1\n", False),
    ],
)
def test_boot_records_a_changed_limit_as_an_assumption(old, new, is_assumed):
    path = "/etc/sysctl.d/90-local.conf"
    assumptions = gaps.file_assumptions(host_disks({path: old}, {path: new}))
    assert [(each.code, each.file) for each in assumptions] == [("change-out-of-scope", path)] * is_assumed


def test_saved_rules_that_no_longer_load_fail_without_a_default_policy(tmp_path):
    _, states = read_cluster(tmp_path, {RULES: CLOSED.replace("DROP", "ACCEPT")})
    [finding] = state_findings(BootedRun(lines=([scripts.HAS_RULES], []), states=states))
    assert isinstance(finding, BootFailure)


@pytest.mark.parametrize(
    ("line", "is_changed"),
    [("interface eth1 up", True), ("ip rule show:5: from all lookup 7", True), (scripts.DENIES, False)],
)
def test_only_interfaces_and_routes_change_the_paths(line, is_changed):
    assert changes_paths(BootedRun(lines=([], [line]))) is is_changed


@pytest.mark.parametrize(
    ("path", "content", "is_used"),
    [
        row("drop-in of a started unit", "/etc/systemd/system/corosync.service.d/a.conf", "[Unit]\n", True),
        row("unit that is only read", UNIT, "[Unit]\n", False),
        row("link of a started unit", "/etc/systemd/system/a.target.wants/corosync.service", Path("a"), True),
        row("link to a read file", "/etc/a", Path("network/interfaces"), True),
        row("link to another file", "/etc/a", Path("b"), False),
    ],
)
def test_changed_file_needs_evidence_of_its_use(path, content, is_used):
    run = BootedRun(host_disks({}, {path: content}), lines=([], units(STARTED)))
    assert run.unused("n2") == ([] if is_used else [path])
