"""Expectations about programs consider each host and each execution, and only the named program."""

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.program_records import (
    OUTPUT_LIMIT_EXCEEDED,
    ProgramExited,
    ProgramOutput,
    ProgramStarted,
)
from _mcast.analysis.verdicts.judge import judge, overall
from _mcast.analysis.verdicts.programs import describe_misbehaviour
from tests.unit.analysis.verdicts.recorded_runs import (
    DELAY,
    FAILED,
    INCONCLUSIVE,
    PASSED,
    lab_run,
    planned,
    verdict_of,
)

PROGRAMS = "programs: {app: {on: [n1, n2], run: [sh]}, other: {on: n2, run: [sh]}}\n"
PRINTS = "prints: app, line: word, from: 10s, until: 20s"
NEVER = "never_prints: app, line: word, from: 10s, until: 20s"
EXITS = "exits: app, on: n1, status: 3"


def started(at_s, host="n2", program="app"):
    return ProgramStarted(at_s=at_s, program=program, host=host, command="sh")


def printed(at_s, host="n2", program="app"):
    return ProgramOutput(at_s=at_s, program=program, host=host, text="word")


def exited(at_s, status=0, problem="", host="n2"):
    return ProgramExited(at_s=at_s, program="app", host=host, status=status, problem=problem)


STARTS = (started(0, "n1"), started(0), started(0, program="other"))
RESTART = (exited(11), started(12))


@pytest.mark.parametrize(
    ("expectation", "records", "status"),
    [
        (PRINTS, [printed(15, "n1"), printed(15)], PASSED),
        (PRINTS, [printed(15, "n1"), printed(15, program="other")], FAILED),
        (PRINTS, [printed(15, "n1"), printed(20.2), DELAY], INCONCLUSIVE),
        (PRINTS, [printed(15, "n1"), printed(9.8), DELAY], INCONCLUSIVE),
        (PRINTS, [printed(15, "n1"), printed(21), DELAY], FAILED),
        (NEVER, [printed(9), printed(21), *RESTART], PASSED),
        (NEVER, [*RESTART, printed(15)], FAILED),
        (NEVER, [printed(19.8), DELAY], INCONCLUSIVE),
        (NEVER, [exited(5), started(25)], INCONCLUSIVE),
        (NEVER, [*RESTART, exited(15, 1)], INCONCLUSIVE),
        (NEVER, [*RESTART, exited(25, -9, OUTPUT_LIMIT_EXCEEDED)], INCONCLUSIVE),
        ("never_prints: app, line: word", [printed(100.1)], FAILED),
        (EXITS, [exited(5, 3)], FAILED),
    ],
)
def test_second_host_decides_the_verdict(expectation, records, status):
    assert verdict_of(PROGRAMS, expectation, [*STARTS, *records]).status is status


@pytest.mark.parametrize(
    ("steps", "status"),
    [
        ("{at: 13s, link_down: n3}, {at: 14s, crash: n2}", PASSED),
        ("{at: 14s, crash: n1}", INCONCLUSIVE),
        ("{at: 11s, stop_program: app}, {at: 12s, start_program: app}", INCONCLUSIVE),
    ],
)
def test_only_a_step_that_ends_an_execution_explains_its_exit(steps, status):
    records = [*STARTS, *RESTART, exited(15, -9)]
    assert verdict_of(f"{PROGRAMS}timeline: [{steps}]", NEVER, records).status is status


@pytest.mark.parametrize(("problem", "status"), [("", PASSED), ("exited", FAILED)])
@pytest.mark.parametrize("earlier", [(), RESTART])
def test_expected_exit_does_not_permit_an_exit_on_another_host(earlier, problem, status):
    plan = planned(PROGRAMS, EXITS)
    records = [*STARTS, exited(5, 3, "exited", "n1"), *earlier, exited(15, 3, problem)]
    assert overall(judge(plan, lab_run(plan, records))) is status


@pytest.mark.parametrize(
    ("record", "is_misbehaviour"),
    [
        (exited(15, 3, "exited", "n1"), False),
        (exited(15, 0, host="n1"), True),
        (exited(15, 1), False),
        (exited(15, 1, "exited"), True),
        (exited(15, -15), False),
        (exited(15, -11), True),
        (printed(5), False),
        (printed(15), True),
    ],
)
def test_crash_or_forbidden_line_counts_despite_host_load(record, is_misbehaviour):
    plan = planned(PROGRAMS, f"{EXITS}}}, {{{NEVER}")
    history = History(lab_run(plan, [*STARTS, DELAY, record]), plan)
    assert bool(describe_misbehaviour(history)) is is_misbehaviour


@pytest.mark.parametrize(("code", "status"), [(3, PASSED), (4, FAILED)])
def test_exit_of_a_later_execution_is_evaluated(code, status):
    plan = planned(PROGRAMS, "exits: app, on: n2, from: 13s, status: 3")
    assert overall(judge(plan, lab_run(plan, [*STARTS, *RESTART, exited(15, code, "exited")]))) is status


@pytest.mark.parametrize(("code", "problem"), [(1, ""), (-9, "exited")])
def test_stop_before_a_restart_does_not_excuse_a_later_crash(code, problem):
    steps = "timeline: [{at: 12s, stop_program: app}, {at: 12s, start_program: app}]"
    records = [*STARTS, exited(12), started(12.0002), exited(15, code, problem)]
    assert verdict_of(PROGRAMS + steps, NEVER, records).status is INCONCLUSIVE
