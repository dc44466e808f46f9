"""The terminal report omits details until it fits on one screen, but never a warning about the fix."""

from dataclasses import replace

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode
from _mcast.reporting.summary import Summary
from _mcast.reporting.text.colour import Painter
from _mcast_site.case.presentation import content
from _mcast_site.case.presentation.text import MAX_LINES, case_lines
from multicast_harness import diagnose_case

WARNING = "the nodes cannot communicate until all of them have restarted"
GUESS = AssumptionCode.NODE_PLACEMENT.assumption(file="sw1.cfg", reason="n1 is assumed to use port 1")
UNREAD = AssumptionCode.FILE_NOT_READ.assumption(file="core.cfg", reason="it is too large")
UNTESTED = AssumptionCode.BOOT_ERROR.assumption(file="n1", reason="a unit has failed")


def action(name, count):
    lines = (content.FixLine(content.LineKind.RUN, f"{name} {number}") for number in range(count))
    return (content.FixAction(devices=("sw1",), lines=tuple(lines)),)


def make_report(commands=3, *, is_verified=False, **changes):
    evidence = [content.CaseEvidence(text=f"finding {number}") for number in range(9)]
    cause = content.CaseCause(key="k", title="a port is down", certainty="probable", supports=tuple(evidence))
    report = content.CaseReport(
        title="Diagnosis",
        exit_code=ExitCode.FAILED,
        summary=Summary(impact="n1 is alone.", cause="Most probably, a port is down.", action="Enable it."),
        reproduction=content.Reproduction(status=content.ReproductionStatus.REPRODUCED, text="It matches."),
        causes=(cause,),
        events=tuple(content.CaseEvent(time_s=n, time="", hosts=(), text=f"event {n}") for n in range(30)),
        fix=content.CaseFix(
            text="Enable it",
            is_verified=is_verified,
            steps=(content.FixStep(device="sw1", text="Enable it"),),
            notes=(WARNING,),
            outline=action("apply", commands),
            undo=action("revert", commands),
        ),
    )
    return replace(report, **changes)


def text_of(report, *, wants_all=False):
    return "\n".join(case_lines(report, Painter(on=False), wants_all=wants_all))


@pytest.mark.parametrize("commands", [1, 10, 20, 30, 60])
def test_report_fits_and_has_the_warning_and_either_all_commands_or_none(commands):
    report = make_report(commands, assumptions=(GUESS, UNREAD))
    text, whole = text_of(report), text_of(report, wants_all=True)

    assert len(text.splitlines()) <= MAX_LINES
    assert WARNING in text
    assert text.count("a port is down") == 1
    assert text.count("apply ") == (0 if "the commands of the fix" in text else commands)
    assert text.count("revert ") in {0, commands}
    assert (whole.count("apply "), whole.count("revert "), whole.count("finding ")) == (commands, commands, 9)


def test_last_line_names_the_undo_commands_only_if_they_are_omitted():
    assert "the undo commands" not in text_of(make_report(3))
    assert "the undo commands" in text_of(make_report(20))


@pytest.mark.parametrize(
    ("entry", "is_shown"),
    [(GUESS, False), (UNREAD, True), (UNTESTED, True)],
    ids=["guess", "unread", "doubt"],
)
def test_verified_fix_hides_only_the_assumptions_that_it_has_tested(entry, is_shown):
    verified = make_report(is_verified=True, assumptions=(entry,))

    assert (str(entry) in text_of(verified)) is is_shown
    assert str(entry) in text_of(verified, wants_all=True)
    assert str(entry) in text_of(make_report(assumptions=(entry,)))


def test_command_of_the_next_check_appears_once():
    summary = Summary(impact="n1 is alone.", cause="It is unknown.", action="Run `ip link` on n1.")
    text = text_of(make_report(summary=summary, distinguish=content.Check(command="ip link", at="on n1")))

    assert (text.count("ip link"), text.count("on n1")) == (1, 1)


def test_service_files_of_proxmox_are_recognised():
    report = diagnose_case(["examples/proxmox-ve/running"], lab=False).report

    in_pve = {entry.code for entry in report.assumptions if "/etc/pve/" in entry.file}
    assert in_pve == {AssumptionCode.FIREWALL_RULE}
    assert len(text_of(report).splitlines()) <= MAX_LINES
