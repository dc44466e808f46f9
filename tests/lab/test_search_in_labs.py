"""The fault search with real programs."""

import datetime
from contextlib import suppress

import pytest
from multicast_harness import Budget, Faults, LabFailure, build, load, open_lab, search_faults
from multicast_harness._internal.cli import execute
from multicast_harness._internal.engine.runner.request import RunRequest
from multicast_harness._internal.errors import ExitCode
from multicast_harness._internal.workflows.search.expectations import ScenarioSubject
from multicast_harness._internal.workflows.search.schedule import Fault

pytestmark = [pytest.mark.lab, pytest.mark.xdist_group("user-programs")]

NETWORK = """\
scenario: Two nodes
source: a test
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
"""
PROGRAM = """\
duration: 6s
programs:
  clock: {run: [sh, -c, "sleep 5; date -u +%F; exec sleep 60"], on: n1}
expect:
  - {prints: clock, line: "2030-01-31", within: 6s}
"""
CRASH = Faults(kinds=["crash"], targets=["n1"], max_faults=1, window=(1, 4))


@pytest.fixture
def scenario(tmp_path, monkeypatch, kernel):
    monkeypatch.chdir(tmp_path)
    return tmp_path / "two.scenario.yaml"


def test_workload_cannot_hide_an_unexpected_exit_from_parallel_workers(scenario):
    def ignores_failures(lab, nemesis):
        def client():
            with suppress(LabFailure):
                lab.sleep(1)

        nemesis.run(client, on_boot=lambda node: node.start("sh", "-c", "sleep 0.1; exit 3"))

    scenario.write_text(NETWORK)
    budget = Budget(schedules=2, jobs=2, shrink_schedules=0)
    result = search_faults(scenario, ignores_failures, faults=CRASH, budget=budget)
    assert (result.schedules, result.replayed) == (1, True)
    assert "sh on n1 exited unexpectedly" in result.failure.report


def test_saved_scenario_keeps_the_date_of_the_search(scenario, monkeypatch):
    scenario.write_text(NETWORK + PROGRAM)
    variant = load(scenario).variant("base")
    harmless = Fault(
        start_s=1, end_s=2, kind="pause", nodes=("n2",), inject=("pause: n2",), repair=("resume: n2",)
    )
    request = RunRequest(plan=build(variant), backend="virtual", parent=scenario.parent)
    monkeypatch.setenv("MCAST_DATE", "2030-01-31")
    saved = ScenarioSubject(variant, request, CRASH).save((harmless,))
    monkeypatch.delenv("MCAST_DATE")
    assert execute(["run", str(saved), "--backend=virtual", "--allow-programs"]) is ExitCode.PASSED
    with open_lab(saved) as lab:
        assert lab.start_date == datetime.date(2030, 1, 31)
