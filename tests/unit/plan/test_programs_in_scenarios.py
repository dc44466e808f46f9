"""The ``programs`` section: planning, the checks before a run, stored secrets and verdicts."""

import pytest

from _mcast.analysis.observations.model import Ended
from _mcast.analysis.observations.program_records import ProgramExited, ProgramOutput, ProgramStarted
from _mcast.analysis.verdicts.judge import judge
from _mcast.cli import execute
from _mcast.engine.runner import plan_file
from _mcast.engine.runner.scenario_copy import scenario_copy
from _mcast.errors import ExitCode, ScenarioError
from _mcast.plan.build import build_all
from _mcast.reporting.timeline.builder import build_timeline

BASE = """\
scenario: Programs
source: a test
duration: 20s
network:
  switches: {sw1: {profile: juniper-ex, querier: on}}
  nodes: {n: {count: 2, on: sw1}}
"""
APP = "programs: {app: {on: n1, run: [sleep, 60]}}\n"


@pytest.fixture
def write(tmp_path):
    def write(text):
        path = tmp_path / "own.scenario.yaml"
        path.write_text(BASE + text)
        return path

    return write


def test_arguments_stay_literal_and_node_placeholders_are_expanded(write):
    run = "[x, 0755, 1.10, true, ' a ', '{node}@{address}', '{other}']"
    text = "programs: {app: {run: " + run + ", env: {N: '{node}'}}}"
    (plan,) = build_all(write(text))
    assert plan.programs[1].argv == ("x", "0755", "1.10", "true", " a ", "n2@10.77.0.2", "{other}")
    assert plan.programs[1].environment == (("N", "n2"),)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("programs: {app: {run: sleep 60}}", "expected a list with the program"),
        ("programs: {app: {run: [x], on: n9}}", "n9"),
        ("programs: {app: {run: [x], private: [data]}}", "data is a relative path"),
        (APP + "timeline: [{at: 1s, kill_program: ap}]", '"ap"'),
        (APP + "timeline: [{at: 1s, kill_program: {program: app, on: n2}}]", "app does not run on n2"),
        (APP + "expect: [{prints: app, line: '('}]", "invalid regular expression"),
        (APP + "expect: [{never_prints: app, line: x, on: none}]", "no hosts are selected"),
        (APP + "expect: [{exits: app, from: 15s, within: 10s}]", "after the end of the scenario"),
    ],
)
def test_invalid_program_section_is_rejected(write, text, message):
    with pytest.raises(ScenarioError, match=message) as caught:
        build_all(write(text))
    assert len(caught.value.problems) == 1


@pytest.mark.parametrize(
    ("command", "text", "message"),
    [
        ("check", "programs: {app: {run: [./missing]}}", "the program ./missing does not exist"),
        ("check", "programs: {app: {run: [./own.scenario.yaml]}}", "is not executable"),
        ("check", "programs: {app: {run: [sh], files: {/etc/a: '{node}.conf'}}}", "n2.conf does not exist"),
        ("predict", APP, "the model cannot run programs (app)"),
        ("run", APP, "--allow-programs"),
    ],
)
def test_commands_reject_the_scenario(write, command, text, message, capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert execute([command, str(write(text))]) is ExitCode.BAD_INPUT
    assert message in "".join(capsys.readouterr())


def test_stored_files_have_no_secrets(write, tmp_path):
    path = write(
        "programs: {app: {run: [x, --password, hunter2], env: {ANY: hunter2}}}\n"
        "variants: {other: {programs: {app: {env: {MORE: hunter2}}}}}"
    )
    stored = plan_file.dump(build_all(path)[0])
    path.write_bytes(scenario_copy(path))
    assert "hunter2" not in stored + path.read_text()
    assert plan_file.dump(build_all(path)[0]) == stored
    (tmp_path / "plan.json").write_text(stored)
    assert plan_file.load(tmp_path / "plan.json").programs[0].argv == ("x", "--password", "<hidden>")


OWN = {"program": "app", "host": "n1"}
STARTED = ProgramStarted(at_s=0.0, command="sleep 60", **OWN)
ENDED = Ended(at_s=20.0, status="complete")
PANIC = ProgramOutput(at_s=5.0, text="PANIC", partial=True, **OWN)
CRASH = ProgramExited(at_s=6.0, status=3, problem="exited unexpectedly", **OWN)
FLOOD = ProgramExited(at_s=6.0, status=-9, problem="exceeded the output limit of 1 bytes", **OWN)


@pytest.mark.parametrize(
    ("expectation", "records", "statuses"),
    [
        ("prints: app, line: PAN, within: 5s", [PANIC], "passed passed"),
        ("prints: app, line: PAN, within: 4s", [PANIC], "failed passed"),
        ("prints: app, line: PAN, from: 6s", [PANIC], "failed passed"),
        ("never_prints: app, line: PAN", [PANIC], "failed passed"),
        ("never_prints: app, line: PAN, from: 6s", [PANIC], "passed passed"),
        ("never_prints: app, line: PAN, from: 7s", [CRASH], "inconclusive failed"),
        ("never_prints: app, line: PAN", [FLOOD], "inconclusive failed"),
        ("exits: app, status: 3", [CRASH], "passed passed"),
        ("exits: app", [CRASH], "failed passed"),
        ("exits: app, status: 3, until: 5s", [CRASH], "failed passed"),
        ("exits: app, status: 3, from: 7s", [CRASH], "failed failed"),
        ("exits: app, status: -9", [FLOOD], "passed failed"),
    ],
)
def test_program_expectations_produce_verdicts(write, expectation, records, statuses):
    (plan,) = build_all(write(f"{APP}expect: [{{{expectation}}}]"))
    verdicts = judge(plan, [STARTED, *records, ENDED])
    assert [verdict.status.value for verdict in verdicts] == statuses.split()


def test_the_timeline_shows_the_output(write):
    (plan,) = build_all(write(APP))
    records = [STARTED, PANIC, CRASH, ENDED]
    timeline = build_timeline(plan, records, judge(plan, records))
    texts = [event.text for event in timeline.events if event.lane == "n1"]
    assert texts == ["app started", "app: PANIC", "app exited with status 3"]
    assert timeline.answer.startswith("The program app on n1 exited with status 3")
