"""A program that fails inside a ``never_prints`` window cannot satisfy the expectation."""

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.program_records import ProgramExited, ProgramStarted
from _mcast.analysis.verdicts.model import Status
from _mcast.analysis.verdicts.programs import evaluate_program
from _mcast.plan.build import build_all

SCENARIO = """\
scenario: A program that may exit
source: this test
duration: 10s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
programs:
  app: {on: n1, run: [sh], may_exit: true}
  other: {on: n1, run: [sh]}
expect:
  - {never_prints: app, line: PANIC, until: 6s}
"""


@pytest.mark.parametrize(
    ("status", "at_s", "extra", "result"),
    [
        (-11, 2.0, "", Status.INCONCLUSIVE),
        (139, 2.0, "", Status.INCONCLUSIVE),
        (-9, 2.0, "", Status.INCONCLUSIVE),
        (-9, 2.0, "timeline: [{at: 1s, kill_program: other}]", Status.INCONCLUSIVE),
        (-11, 2.0, "timeline: [{at: 4s, stop_program: app}]", Status.INCONCLUSIVE),
        (-11, 2.0, "  - {exits: app, status: 3}", Status.INCONCLUSIVE),
        (0, 2.0, "", Status.PASSED),
        (-11, 8.0, "", Status.PASSED),
        (3, 2.0, "  - {exits: app, status: 3}", Status.PASSED),
        (143, 2.1, "timeline: [{at: 2s, stop_program: app}]", Status.PASSED),
        (-9, 2.1, "timeline: [{at: 2s, crash: n1}]", Status.PASSED),
    ],
)
def test_never_prints_is_inconclusive_after_an_unexplained_failure(tmp_path, status, at_s, extra, result):
    file = tmp_path / "a.scenario.yaml"
    file.write_text(SCENARIO + extra, encoding="utf-8")
    (plan,) = build_all(file)
    records = [
        ProgramStarted(at_s=0.0, program="app", host="n1", command="sh"),
        ProgramExited(at_s=at_s, program="app", host="n1", status=status, problem=""),
    ]
    assert evaluate_program(History(records, plan), plan.expectations[0]).status is result
