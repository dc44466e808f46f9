"""Strict mode repeats a prediction, and doubts the passes that another possible run reverses."""

from dataclasses import replace

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.cli import execute
from _mcast.engine.runner.predict import predict
from _mcast.errors import ExitCode
from _mcast.plan.build import build_all
from _mcast.review.repetitions import with_repetitions
from _mcast_site.api.fixing import find_fix

pytest_plugins = ["pytester"]

HEADER = "scenario: A race\nsource: agreement.format_agreement\nduration: 40s\n"
QUERIER = "querier: {query_interval: 20s, startup_interval: 20s, max_response: 10s}"
# The gap lasts from the restart until n2 answers the query at 20 s.
DELAYED_REPORT = f"""
network:
  switches: {{sw: {{profile: class-c}}}}
  routers: {{r: {{on: sw, {QUERIER}}}}}
  nodes: {{n: {{count: 2, on: sw}}}}
traffic: {{s: {{group: 239.1.1.1, senders: n1, receivers: n2, rate: 2/s}}}}
timeline: [{{at: 18s, restart_switch: sw}}]
expect: [{{silence: s, at_most: 11s}}]
"""
# The restart removes the router port, and the next query restores it just as a datagram is due.
SIMULTANEOUS_QUERY = f"""
network:
  switches: {{sw1: {{profile: class-c}}, sw2: {{profile: class-c, {QUERIER}}}}}
  nodes: {{n1: {{on: sw1}}, n2: {{on: sw2}}}}
  links: [[sw1, sw2]]
traffic: {{s: {{group: 239.1.1.1, senders: n1, receivers: n2, rate: 1/s, start: 970ms}}}}
timeline: [{{at: 19.5s, restart_switch: sw1}}]
expect: [{{deliver: s, result: all}}]
"""
# sw2 forwards only the first report for the group, so sw1 learns of n2 only if n2 joins first.
SUPPRESSED_JOIN = """
network:
  switches:
    sw1: {profile: class-c, router_ports: [], relay_reports_to: all}
    sw2: {profile: class-c, router_ports: [sw1], report_suppression: on}
  nodes: {n1: {on: sw1, host: {version: 2}}, n2: {on: sw2, host: {version: 2}}}
  links: [[sw1, sw2]]
traffic: {s: {group: 239.1.1.1, senders: n1, receivers: [n2, n1], rate: 1/s}}
expect: [{deliver: s, result: all}]
"""


def write(folder, body):
    path = folder / "race.scenario.yaml"
    path.write_text(HEADER + body, encoding="utf-8")
    return path


@pytest.mark.parametrize(
    ("body", "causes"),
    [
        pytest.param(DELAYED_REPORT, ["response-time"], id="delayed-report"),
        pytest.param(DELAYED_REPORT.replace("11s", "14s"), [], id="enough-margin"),
        pytest.param(SIMULTANEOUS_QUERY, ["repetition"], id="simultaneous-query"),
        pytest.param(SUPPRESSED_JOIN, ["repetition"], id="suppressed-join"),
        pytest.param(SUPPRESSED_JOIN.replace("suppression: on", "suppression: off"), [], id="forwarded-join"),
    ],
)
def test_pass_has_an_assumption_only_if_a_repetition_fails(tmp_path, body, causes):
    (plan,) = build_all(write(tmp_path, body))
    outcome = with_repetitions(predict(plan).outcome)
    assert outcome.exit_code is ExitCode.PASSED
    assert [item.parameter("cause") for item in outcome.assumptions] == causes


@pytest.mark.parametrize(("bound", "causes"), [("11s", ["repetition"]), ("14s", []), ("1s", [])])
def test_pass_of_a_lab_has_an_assumption_only_if_predicted_seeds_disagree(tmp_path, bound, causes):
    passed = predict(build_all(write(tmp_path, DELAYED_REPORT.replace("11s", "14s")))[0]).outcome
    (plan,) = build_all(write(tmp_path, DELAYED_REPORT.replace("11s", bound)))
    outcome = with_repetitions(replace(passed, plan=plan, backend="netns", virtual=False))
    assert [item.parameter("cause") for item in outcome.assumptions] == causes


@pytest.mark.parametrize("command", ["predict", "run --backend model", "fix --no-lab"])
@pytest.mark.parametrize(("bound", "code"), [("11s", ExitCode.UNVERIFIED), ("14s", ExitCode.PASSED)])
def test_strict_command_passes_only_if_all_repetitions_pass(tmp_path, monkeypatch, command, bound, code):
    monkeypatch.chdir(tmp_path)
    path = write(tmp_path, DELAYED_REPORT.replace("11s", bound))
    assert execute([*command.split(), "--strict", str(path)]) == code


def test_strict_evaluation_repeats_a_stored_prediction(tmp_path):
    path = write(tmp_path, SIMULTANEOUS_QUERY)
    assert execute(["predict", "--folder", str(tmp_path / "runs"), str(path)]) == ExitCode.PASSED
    records = next(tmp_path.rglob("run.jsonl"))
    assert execute(["judge", "--strict", str(records.parent)]) == ExitCode.UNVERIFIED


@pytest.mark.slow
@pytest.mark.parametrize(("bound", "result"), [("11s", "failed"), ("14s", "passed")])
def test_strict_pytest_passes_only_if_all_repetitions_pass(pytester, bound, result):
    path = write(pytester.path, DELAYED_REPORT.replace("11s", bound))
    run = pytester.runpytest_subprocess(path, "--harness-backend=model", "--harness-strict")
    run.assert_outcomes(**{result: 1})


def test_fix_keeps_assumptions_that_arise_during_the_evaluation(tmp_path):
    path = write(
        tmp_path, DELAYED_REPORT.replace("silence: s, at_most: 11s", "deliver: s, from: 29s, result: all")
    )
    assert {(item.code, item.file) for item in find_fix(path).assumptions} == {
        (AssumptionCode.RANDOM_OUTCOME, str(path))
    }
