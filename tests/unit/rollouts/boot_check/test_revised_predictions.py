"""A run replaces the prediction and settles its doubts only as far as it has tested the change."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.change_check.acceptance import AcceptArgument
from _mcast_site.changes.change_check.check_result import CheckResult
from _mcast_site.changes.change_check.line_diff import BootDoubt, EndangeredNeed, Unverified
from _mcast_site.changes.change_check.needs_check import NeedChange, NeedsComparison
from _mcast_site.model.scripts.boot_files import Reach
from _mcast_site.rollouts.boot_check import findings, scripts
from _mcast_site.rollouts.boot_check.command_trace import HostTrace
from _mcast_site.rollouts.boot_check.control import Scope
from _mcast_site.rollouts.boot_check.disks import DiskFile
from _mcast_site.rollouts.boot_check.evaluation import BootEvaluation
from _mcast_site.rollouts.boot_check.gaps import Gap
from _mcast_site.rollouts.boot_check.rehearsals import is_booted_repair, with_boot
from _mcast_site.rollouts.boot_check.skipped_commands import SAME_CONDITIONS
from _mcast_site.rollouts.rehearsal.result import Rehearsal
from support.scenarios.booted_sites import corosync_conf
from support.tables import row
from tests.unit.rollouts.boot_check.booted_runs import (
    INTERFACES,
    OLD,
    RC_LOCAL,
    REBOOTED,
    RELOADED,
    SCRIPT,
    BootedRun,
    boot_error,
    host_disks,
    need,
    read_cluster,
)

FRR, SETTINGS = "/etc/frr/frr.conf", "/etc/default/a"
NEW_SCRIPT = host_disks({}, {RC_LOCAL: SCRIPT})
DOUBT = BootDoubt(file=RC_LOCAL, change="added", reason="a script")
HEALTHY, BROKEN = need("healthy"), need("broken")
BOTH_BOOTS = {OLD: "ssh", REBOOTED: "ssh"}
MULTICAST = {"etc/corosync/corosync.conf": corosync_conf(2, "transport: udp")}


def gap(scope, code="boot-setting", file="", **fields):
    return Gap(Unverified(file=file, reason="a gap", code=AssumptionCode(code)), scope, **fields)


HARMLESS_GAP = gap(Scope.NONE, reach=Reach.NONE)


@pytest.fixture(autouse=True)
def _without_listings(monkeypatch):
    monkeypatch.setattr(findings, "with_listed_state", lambda result, *_, **__: result)
    monkeypatch.setattr(findings, "Selector", lambda _: SimpleNamespace(defaults_of_run=list))


def revise(run, before=HEALTHY, after=HEALTHY, *, doubts=(DOUBT,), gaps=(), accept=(), assumptions=()):
    """Return the result of a run, given the predicted states of SSH."""
    quorum = need("healthy", "quorum")
    changes = NeedChange(before=quorum, after=quorum), NeedChange(before=before, after=after)
    needs = NeedsComparison(changes=changes, fenced=(), assumptions=assumptions)
    empty = {"comparisons": (), "rejections": (), "skipped_vlans": (), "notes": ()}
    prediction = CheckResult(unverified=doubts, assumptions=assumptions, needs=needs, **empty)
    acceptances = [AcceptArgument(option=option, files=(), lines=None) for option in accept]
    evaluation = BootEvaluation(prediction, run, [HARMLESS_GAP, *gaps], run.sites[0], acceptances)
    result = findings.with_measurements(prediction, evaluation, run.sites)
    return replace(result, unverified=(*evaluation.doubts(), *result.unverified))


def ssh_health(result):
    return result.needs.changes[1].after.health


@pytest.mark.parametrize(
    ("before", "after", "broken", "health"),
    [
        row("regression", "healthy", "healthy", {REBOOTED: "ssh"}, "broken"),
        row("repair", "broken", "broken", {OLD: "ssh"}, "healthy"),
        row("remaining fault", "broken", "healthy", BOTH_BOOTS, "broken"),
        row("lab without the fault of OLD", "broken", "broken", {}, "broken"),
        row("degraded need that breaks", "healthy", "degraded", {REBOOTED: "ssh"}, "broken"),
        row("lost redundancy", "healthy", "degraded", {}, "degraded"),
    ],
)
def test_run_of_a_script_decides_a_need(before, after, broken, health):
    assert ssh_health(revise(BootedRun(NEW_SCRIPT, broken=broken), need(before), need(after))) == health


def test_predicted_fault_stands_if_the_model_has_evaluated_all_files():
    run = BootedRun(host_disks({RC_LOCAL: SCRIPT}, {INTERFACES: "auto eth0\n"}))
    assert ssh_health(revise(run, after=BROKEN, doubts=())) == "broken"


@pytest.mark.parametrize("accept", [(), ("boot-setting", "image")])
def test_predicted_fault_stands_if_the_image_lacks_its_software(accept):
    gaps = [gap(Scope.BOOT), gap(Scope.BOOT, "image", SETTINGS)]
    result = revise(BootedRun(NEW_SCRIPT), after=BROKEN, gaps=gaps, accept=accept)
    assert (result.boot.is_conclusive, ssh_health(result)) == (bool(accept), "broken")
    assert [doubt.code for doubt in result.unverified[:2]] == ["boot-setting", "image"]


@pytest.mark.parametrize("before", [HEALTHY, BROKEN])
def test_predicted_fault_stands_if_a_firewall_limits_the_rate(tmp_path, before):
    rules = "*filter\n:INPUT DROP [0:0]\n-A INPUT -p udp -m limit --limit 5/s -j ACCEPT\nCOMMIT\n"
    _, states = read_cluster(tmp_path, {"etc/iptables/rules.v4": rules})
    states = [replace(state, firewalls={**state.firewalls, "n1": None}) for state in states]
    run = BootedRun(host_disks({"/opt/a": SCRIPT}, {RC_LOCAL: SCRIPT}), states=states)
    assert ssh_health(revise(run, before, BROKEN)) == "broken"


@pytest.mark.parametrize(
    ("before", "path", "gaps", "files", "health"),
    [
        row("route of FRR", BROKEN, FRR, [], None, "healthy"),
        row("no FRR", BROKEN, SETTINGS, [], None, "broken"),
        row("regression", HEALTHY, FRR, [], None, "broken"),
        row("new need", None, FRR, [], None, "broken"),
        row("firewall rule", need("broken", place=("rules", 1)), FRR, [], None, "broken"),
        row("gap", BROKEN, FRR, [gap(Scope.NONE)], None, "broken"),
        row("multicast", BROKEN, FRR, [], MULTICAST, "broken"),
    ],
)
def test_frr_overrules_only_an_old_fault_that_a_route_explains(tmp_path, before, path, gaps, files, health):
    run = BootedRun(host_disks({path: "a"}, {}), states=files and read_cluster(tmp_path, files)[1])
    assert ssh_health(revise(run, before, BROKEN, doubts=(), gaps=gaps)) == health


@pytest.mark.parametrize(
    ("doubt", "unread", "is_settled"),
    [
        row("used script", DOUBT, (), True),
        row("unused script", DOUBT, (RC_LOCAL,), False),
        row("used file", Unverified(file=SETTINGS, reason=""), (), True),
        row("unused file", Unverified(file=SETTINGS, reason=""), (SETTINGS,), False),
        row("file of a switch", Unverified(file="sw1.cfg", reason=""), (), False),
        row("known problem", Unverified(file=SETTINGS, reason="", remedy="remove it"), (), False),
        row("endangered need", EndangeredNeed(file=SETTINGS, reason=""), (), False),
        row("option", Unverified(file=INTERFACES, line=2, text="bond-updelay 0", reason=""), (), False),
    ],
)
def test_run_settles_only_the_unknown_effect_of_a_used_file(doubt, unread, is_settled):
    run = BootedRun(host_disks({}, {RC_LOCAL: SCRIPT, SETTINGS: "a"}), unread=unread)
    result = revise(run, doubts=(doubt,))
    assert [each.file for each in result.unverified] == ([] if is_settled else [doubt.file])
    assert result.boot.settled == ({(doubt.file, 0)} if is_settled else set())
    assert set(result.boot.unmodelled) == {RC_LOCAL, *[doubt.file] * is_settled}.difference(unread)


def test_accepted_gap_does_not_settle_a_file_that_it_disables():
    disabling = gap(Scope.FILES, files=frozenset({RC_LOCAL}), disables=True)
    result = revise(BootedRun(NEW_SCRIPT), gaps=[disabling], accept=["boot-setting"])
    assert result.boot.is_conclusive
    assert DOUBT in result.unverified


@pytest.mark.parametrize(
    ("host", "doubts", "after"),
    [
        row("script", NEW_SCRIPT, (), HEALTHY),
        row(
            "mode of a script",
            host_disks({RC_LOCAL: SCRIPT}, {RC_LOCAL: DiskFile(SCRIPT.encode())}),
            (),
            HEALTHY,
        ),
        row("file", None, (Unverified(file="", reason=""), Unverified(file=INTERFACES, reason="")), HEALTHY),
        row("any file", None, (BootDoubt(file="", reason=""),), HEALTHY),
        row("unknown rule", None, (), need("unknown", place=(INTERFACES, 1))),
    ],
)
def test_gap_prevents_a_pass_of_a_change_that_the_model_has_not_evaluated(host, doubts, after):
    missing = gap(Scope.BOOT)
    result = revise(BootedRun(host), after=after, doubts=doubts, gaps=[missing])
    assert result.unverified == (missing.doubt, *doubts)
    assert not result.boot.is_conclusive


@pytest.mark.parametrize(
    ("before", "reach", "may_repair"),
    [(BROKEN, Reach.UNKNOWN, True), (BROKEN, Reach.NONE, False), (HEALTHY, Reach.UNKNOWN, False)],
)
def test_gap_can_only_excuse_a_predicted_fault_that_old_has_too(before, reach, may_repair):
    result = revise(BootedRun(NEW_SCRIPT), before, BROKEN, gaps=[gap(Scope.BOOT, reach=reach)])
    assert getattr(result.unverified[0], "may_repair", False) is may_repair


def test_regression_that_no_gap_could_undo_fails_an_inconclusive_run():
    run = BootedRun(host_disks({RC_LOCAL: SCRIPT}, {SETTINGS: "a", RC_LOCAL: None}), broken={REBOOTED: "ssh"})
    result = revise(run, doubts=(replace(DOUBT, may_repair=True),), gaps=[gap(Scope.BOOT, reach=Reach.NONE)])
    assert (ssh_health(result), result.unverified[-1].may_repair) == ("broken", False)
    assert [(each.file, each.change) for each in result.needs.responsible] == [(RC_LOCAL, "removed")]


def test_new_boot_error_fails_and_names_the_script():
    [failure] = revise(BootedRun(NEW_SCRIPT, errors=[boot_error(2, "error: invalid mtu")])).rejections
    assert [(each.file, each.change) for each in failure.responsible] == [(RC_LOCAL, "added")]


@pytest.mark.parametrize(
    ("measured", "code"),
    [
        ({"broken": BOTH_BOOTS}, "start-mismatch"),
        ({"broken": {RELOADED: "ssh"}}, "unknown-effect"),
        ({"lines": ([], ["limit 1"])}, "host-setting"),
    ],
)
def test_run_of_a_script_adds_its_own_doubt(measured, code):
    assert revise(BootedRun(NEW_SCRIPT, **measured)).unverified[0].code == code


@pytest.mark.parametrize(("count", "lines"), [(0, [2]), (1, [3]), (2, [])])
def test_first_command_that_no_host_has_run_is_unverified(count, lines):
    host = host_disks({}, {RC_LOCAL: SCRIPT + "iptables -F\n[ -e /a ] && iptables -X\n"})
    trace = HostTrace(host)
    marks = [trace.files[0].mark_of(command) for command in trace.files[0].commands[:count]]
    run = BootedRun(host, lines=([], [scripts.RAN + mark for mark in marks]))
    run.scenario.traces = {"n1": HostTrace(run.scenario.disks["n1"]), "n2": trace}
    assert [(each.code, each.line) for each in revise(run).unverified] == [
        ("skipped-command", n) for n in lines
    ]


def test_lost_firewall_fails_although_another_finding_is_only_a_doubt():
    run = BootedRun(NEW_SCRIPT, lines=([scripts.HAS_RULES, scripts.DENIES], ["limit 1"]))
    run.executions[2].lines.append(SimpleNamespace(text="limit 1"))  # The second listing of n1
    result = revise(run)
    assert (len(result.rejections), len(result.unverified)) == (1, 2)


def test_need_that_the_change_makes_worse_in_a_broken_lab_is_unverified():
    run = BootedRun(broken=BOTH_BOOTS)
    assert revise(run, doubts=()).unverified == ()
    run.needs[REBOOTED]["ssh"] = need("broken", reason="measured", pairs={("n1", "n2"): BROKEN.health})
    assert [doubt.code for doubt in revise(run, doubts=()).unverified] == ["start-mismatch"]


def test_script_in_a_multicast_cluster_needs_the_switch(tmp_path):
    states = [replace(state, switches={}) for state in read_cluster(tmp_path, MULTICAST)[1]]
    assert [each.code for each in revise(BootedRun(NEW_SCRIPT, states=states)).unverified] == [
        "generic-switch"
    ]


def test_pass_drops_only_the_assumptions_about_tested_files():
    settled = AssumptionCode.FILE_NOT_READ.assumption(file=RC_LOCAL, reason="unread")
    kept = replace(settled, file="sw1.cfg"), AssumptionCode.HOST_SETTING.assumption(file=RC_LOCAL, reason="a")
    result = revise(BootedRun(NEW_SCRIPT), assumptions=(settled, *kept))
    assert result.needs.assumptions == kept
    assert {*kept, SAME_CONDITIONS} <= set(result.assumptions) - {settled}


def test_pass_lists_the_limits_of_the_lab_as_assumptions():
    host = host_disks({RC_LOCAL: SCRIPT + "ethtool -s eth0 speed 100\n"}, {})
    host.new["/var/lib/mcast/pve-firewall/load"] = DiskFile(b"")
    run = BootedRun(host, lines=[[f"sysctl:/proc/sys/net/ipv4/ip_forward:{value}"] for value in (0, 1)])
    run.scenario.fabric = {"eth1": "eth2"}
    run.scenario.network.assumptions = [AssumptionCode.HOST_SETTING.assumption(file="", reason="cabling")]
    run.history.plan.assumptions = [AssumptionCode.BOOT_SETTING.assumption(file="", reason="fstab")]
    reasons = " ".join(each.reason for each in revise(run, doubts=(), gaps=[gap(Scope.NONE)]).assumptions)
    subjects = "a gap", "unplugged", "key", "token", "FRR", "ethtool", "cluster.fw", "ip_forward", "cabling"
    assert [subject for subject in (*subjects, "fstab") if subject not in reasons] == []


def request_for(result, given=None, rollback=False):
    end_state = SimpleNamespace(
        result=result, unverified=(DOUBT,), limits=(SAME_CONDITIONS, HARMLESS_GAP.doubt)
    )
    return SimpleNamespace(end_state=end_state, rollout=SimpleNamespace(given=given), rollback=rollback)


@pytest.mark.parametrize(
    ("boot", "options", "is_repair"),
    [
        ({}, {}, True),
        ({}, {"given": "steps"}, False),
        ({}, {"rollback": True}, False),
        ({"changes_switches": True}, {}, False),
        ({"unmodelled": ()}, {}, False),
        ({"faults": {OLD: {"ssh": "measured"}}}, {}, False),
    ],
)
def test_boot_is_the_whole_rehearsal_only_if_a_script_repairs_the_cluster(boot, options, is_repair):
    result = revise(BootedRun(NEW_SCRIPT, broken={OLD: "quorum"}))
    request = request_for(replace(result, boot=replace(result.boot, **boot)), **options)
    assert is_booted_repair(request) is is_repair


def rehearse(result, *unapplied):
    request = request_for(result)
    replica = Rehearsal(outcome=None, end_state=request.end_state, unapplied=unapplied, assumptions=())
    return with_boot(replica, request)


def test_order_that_is_rehearsed_without_the_scripts_is_unverified():
    others = replace(DOUBT, line=7), replace(DOUBT, code=AssumptionCode.MANUAL_COMMANDS)
    result = revise(BootedRun(host_disks({}, {RC_LOCAL: SCRIPT, "/opt/a": SCRIPT})))
    doubts = rehearse(result, DOUBT, *others).unapplied
    assert doubts[:2] == others
    assert [doubt.code for doubt in doubts[2:]] == ["replica-incomplete"] * 2


def test_booted_repair_keeps_the_doubts_and_the_assumptions_of_the_boot():
    result = revise(BootedRun(NEW_SCRIPT, broken={OLD: "quorum"}))
    result = replace(result, needs=replace(result.needs, assumptions=(SAME_CONDITIONS,)))
    repair = rehearse(result)
    assert repair.unapplied == (DOUBT, HARMLESS_GAP.doubt)
    assert repair.assumptions == (SAME_CONDITIONS, *result.assumptions)


def test_inconclusive_boot_does_not_replace_the_rehearsal():
    result = revise(BootedRun(NEW_SCRIPT, broken={OLD: "quorum"}))
    assert rehearse(replace(result, boot=replace(result.boot, is_conclusive=False))).assumptions == ()
