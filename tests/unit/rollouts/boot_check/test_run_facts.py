"""The facts of a run that decide its verdict are derived from stand-ins for the measurements."""

from types import SimpleNamespace

import pytest

from _mcast.analysis.observations.boots import BootError
from _mcast_site.changes.change_check.hosts.boot_result import BootStage
from _mcast_site.changes.needs.assessment import NeedResult
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.rollouts.boot_check import evaluation, side_effects
from _mcast_site.rollouts.boot_check.command_trace import HostTrace
from _mcast_site.rollouts.boot_check.disks import DiskFile, HostDisks
from _mcast_site.rollouts.boot_check.failures import new_errors
from _mcast_site.rollouts.boot_check.skipped_commands import skipped_command_doubts

INTERFACES, HELPER = "/etc/network/interfaces", "/usr/local/sbin/helper"
STANZA = "iface eth0 inet manual\n"


@pytest.mark.parametrize(("doubted", "reported"), [({INTERFACES}, [HELPER, INTERFACES]), ({"other"}, [])])
def test_skipped_commands_of_an_unchanged_script_are_reported_if_its_caller_is_in_doubt(doubted, reported):
    helper = DiskFile(b"#!/bin/sh\niptables -F\n", is_executable=True, name=HELPER)
    old, new = (
        {HELPER: helper, INTERFACES: DiskFile(text.encode(), name=INTERFACES)}
        for text in (STANZA, f"{STANZA} up {HELPER}\n")
    )
    disks = HostDisks(old, new)
    measurement = SimpleNamespace(
        scenario=SimpleNamespace(disks={"n1": disks}, traces={"n1": HostTrace(disks)}),
        listing=lambda *_: set(),
        unused=lambda _: [],
    )

    assert [doubt.file for doubt in skipped_command_doubts(measurement, doubted)] == reported


@pytest.mark.parametrize(("new_value", "is_changed"), [("0", False), ("1", True)])
def test_changed_sysctl_counts_as_a_changed_path(monkeypatch, new_value, is_changed):
    monkeypatch.setattr(side_effects, "assessment_of", lambda _: SimpleNamespace(catalogue=()))
    values = {BootStage.OLD: "0", BootStage.REBOOTED: new_value}
    measurement = SimpleNamespace(
        scenario=SimpleNamespace(old=None, new=None, changes_switches=False, disks=["n1"]),
        listing=lambda *_: set(),
        output=lambda *_: "",
        addressed_interfaces=lambda *_: {"eth0"},
        sysctls=lambda _, stage: {"net/ipv4/ip_forward": values[stage]},
    )

    assert side_effects.changes_paths(measurement) is is_changed


@pytest.mark.parametrize("is_repaired", [False, True])
def test_lab_that_is_broken_in_both_boots_cannot_confirm_a_predicted_repair(monkeypatch, is_repaired):
    monkeypatch.setattr(evaluation, "changes_paths", lambda _: False)
    monkeypatch.setattr(evaluation, "state_findings", lambda _: ())
    monkeypatch.setattr(evaluation.BootEvaluation, "_is_broken_today", lambda *_: False)
    broken = NeedResult(name="quorum", title="quorum", health=Health.BROKEN, reason="no ring")
    healthy = NeedResult(name="quorum", title="quorum", health=Health.HEALTHY)
    change = SimpleNamespace(latest=healthy, is_faulty=False, is_repaired=is_repaired)
    prediction = SimpleNamespace(needs=SimpleNamespace(changes=[change]), unverified=())
    measurement = SimpleNamespace(
        scenario=SimpleNamespace(disks={}, traces={}),
        needs={stage: {"quorum": broken} for stage in BootStage},
        summary=SimpleNamespace(faults={stage: {"quorum": broken.reason} for stage in BootStage}),
    )

    doubts = evaluation.BootEvaluation(prediction, measurement, [], None, []).doubts()

    assert [doubt.code for doubt in doubts] == (["start-mismatch"] if is_repaired else [])


@pytest.mark.parametrize(("unit", "failures"), [("rc-local.service", 0), ("networking.service", 1)])
def test_limit_of_the_lab_excuses_only_the_errors_of_its_own_unit(unit, failures):
    messages = [("rc-local.service", "/etc/rc.local: 2: smcroute: not found"), (unit, "error: invalid mtu")]
    errors = [
        BootError(at_s=0, host="n1", boot=2, kind="hook", unit=name, messages=(message,))
        for name, message in messages
    ]
    measurement = SimpleNamespace(
        scenario=SimpleNamespace(disks={"n1": HostDisks({}, {})}),
        errors=lambda _: errors,
        is_new=lambda _: True,
        new_messages=lambda error: error.messages,
    )

    assert len(list(new_errors(measurement))) == failures
