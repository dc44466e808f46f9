"""An unmet expectation about a program shows the program's output and the steps in every report."""

import pytest

from _mcast.analysis.observations.model import Ended, StepExecuted
from _mcast.analysis.observations.program_log import format_output
from _mcast.analysis.observations.program_records import ProgramExited, ProgramOutput, ProgramStarted
from _mcast.analysis.verdicts.judge import judge, overall
from _mcast.engine.runner.outcome import Outcome
from _mcast.plan.build import build_all
from _mcast.reporting.diagram.layout import lay_out
from _mcast.reporting.html.grid import result_of
from _mcast.reporting.html.masking import Mask
from _mcast.reporting.html.report import render_run_page
from _mcast.reporting.text import outcomes
from _mcast.reporting.timeline.builder import build_timeline

SCENARIO = """\
scenario: Programs
source: a test
duration: 60s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
programs: {app: {run: [app], may_exit: true}}
"""
N1, N2 = ({"program": "app", "host": host} for host in ("n1", "n2"))
RECORDS = (
    ProgramStarted(at_s=0.0, command="app", **N1),
    ProgramStarted(at_s=0.0, command="app", **N2),
    ProgramOutput(at_s=1.0, text="ready", **N2),
    StepExecuted(at_s=2.0, text="early step"),
    *(ProgramOutput(at_s=float(second), text=f"zq<{second}>", **N1) for second in range(3, 51)),
    StepExecuted(at_s=50.0, text="late step"),
    ProgramExited(at_s=51.0, status=1, **N1),
    Ended(at_s=60.0, status="complete"),
)


@pytest.fixture
def run(tmp_path):
    def run(expectation):
        path = tmp_path / "own.scenario.yaml"
        path.write_text(f"{SCENARIO}expect: [{{{expectation}}}]")
        (plan,) = build_all(path)
        verdicts = judge(plan, RECORDS)
        return Outcome(plan=plan, backend="netns", verdicts=verdicts, status=overall(verdicts))

    return run


@pytest.mark.parametrize(
    ("expectation", "seconds", "has_late_step"),
    [
        ("exits: app, on: n1", range(43, 51), True),
        ("prints: app, line: ready, until: 20s", [*range(16, 24), *range(43, 51)], False),
        ("never_prints: app, line: '<10>'", [*range(6, 14), *range(43, 51)], True),
    ],
)
def test_output_of_the_failed_host_includes_the_decisive_line(run, expectation, seconds, has_late_step):
    text = "\n".join(run(expectation).verdicts[0].activity)
    assert [second for second in range(60) if f"zq<{second}>" in text] == list(seconds)
    assert text.startswith("app on n1 (exited with status 1): app")
    assert "n2" not in text
    assert "early step" in text
    assert ("late step" in text) is has_late_step


def test_passed_expectation_has_no_output(run):
    assert "activity" not in outcomes.data(run("prints: app, on: n2, line: ready"))["expectations"][0]


def test_every_report_contains_the_output(run):
    outcome = run("exits: app, on: n1")
    activity = outcome.verdicts[0].activity
    assert "\n    ".join(activity) in outcomes.text(outcome, colour=False, width=40)
    assert outcomes.data(outcome)["expectations"][0]["activity"] == list(activity)
    assert result_of(outcome).findings[0].evidence == activity
    timeline = build_timeline(outcome.plan, RECORDS, outcome.verdicts)
    assert "s  zq&lt;50&gt;\nsteps:" in render_run_page(timeline, lay_out(outcome.plan, badges=True))
    assert "zq" not in repr(Mask().data(timeline))


def test_output_hides_secrets_but_not_the_text_after_a_number_sign():
    warning = "7:X 28 Dec 2026 00:00:16.640 # +switch-master main 10.77.0.1 6379"
    assert format_output(warning) == warning
    assert "hunter2" not in format_output("# login with password hunter2")
