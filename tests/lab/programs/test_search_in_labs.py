"""The fault search with real programs."""

import json
import os
from contextlib import suppress

import pytest

from _mcast.cli import execute
from _mcast.engine.common import environment
from _mcast.engine.common.programs import TimeStalledError
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import ExitCode
from _mcast.search.faults.expectations import ScenarioSubject
from _mcast.search.faults.schedule import Fault
from multicast_harness import Budget, Faults, LabFailure, build, load, replay_faults, search_faults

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
        client()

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
    assert build(load(saved).variant("base")).date == "2030-01-31"


@pytest.fixture
def export(monkeypatch):
    """Return a function that sets a variable as if the shell had exported it."""
    monkeypatch.setattr(environment, "_initial_variables", lambda: os.environ)
    return monkeypatch.setenv


@pytest.mark.parametrize("caught", [(), (LabFailure,)])
def test_stall_is_inconclusive_and_the_search_continues(scenario, caught):
    labs = []

    def stall(_request):
        raise TimeStalledError("stalled")

    def invariant(lab, nemesis):
        labs.append(lab)
        nemesis.run()
        if len(labs) == 2:
            lab._session.connection.exchange = stall
        with suppress(*caught):
            lab.sleep(1)

    scenario.write_text(NETWORK)
    result = search_faults(scenario, invariant, faults=CRASH, budget=Budget(schedules=2))
    assert (result.exit_code, len(result.inconclusive), len(result.passed)) == (ExitCode.UNVERIFIED, 1, 1)
    assert (result.shrink_runs, result.saved) == (0, None)


def test_killed_program_restarts_with_its_files_and_replays_without_unrelated_variables(scenario, export):
    outputs = []

    def invariant(lab, nemesis):
        script = "env; cat /run/state; echo dirty >/run/state; exec sleep 99"
        program = lab.nodes["n1"].start("sh", "-c", script, files={"/run/state": "clean\n"})
        nemesis.run()
        lab.sleep(1)
        outputs.append(program.lines())
        assert not program.lines("^dirty")

    scenario.write_text(NETWORK)
    export("UNRELATED", "first")
    faults = Faults(kinds="kill", window=(1, 3))
    result = search_faults(scenario, invariant, faults=faults, budget=Budget(shrink_schedules=0))
    export("ANOTHER", "second")
    with pytest.raises(AssertionError, match="dirty"):
        replay_faults(scenario, invariant, result.saved, folder="elsewhere")
    assert outputs[-1] == outputs[1]
    assert [line.text for line in outputs[1] if "=" not in line.text] == ["clean", "dirty"]
    assert "UNRELATED" not in str(outputs) + result.saved.read_text()


def test_search_and_old_schedule_inherit_variables_that_the_invariant_needs(scenario, export):
    def invariant(lab, nemesis):
        assert "NEEDED=yes" in lab.nodes["n1"].run("env").stdout
        nemesis.run()

    scenario.write_text(NETWORK)
    export("NEEDED", "yes")
    result = search_faults(scenario, invariant, faults=CRASH, budget=Budget(schedules=1))
    assert (result.exit_code, result.environment) == (ExitCode.PASSED, "inherited")
    old = scenario.with_name("old.json")
    old.write_text(json.dumps({"seed": 1, "duration_s": 1, "faults": []}))
    replay_faults(scenario, invariant, old)
    scenario.write_text(NETWORK + "environment: fixed\n")
    with pytest.raises(AssertionError):
        replay_faults(scenario, invariant, old)


def test_report_merges_the_steps_with_a_message_long_before_the_end(scenario):
    def invariant(lab, nemesis):
        script = "for n in $(seq 30); do sleep 1; [ $n = 15 ] && echo lost || echo tick $n; done"
        lab.nodes["n2"].start("sh", "-c", script)
        lab.sleep(7)
        nemesis.run()
        lab.sleep(15)
        assert not nemesis.schedule

    scenario.write_text(NETWORK)
    text = str(search_faults(scenario, invariant, faults=CRASH, budget=Budget(shrink_schedules=0)))
    positions = [text.index(part) for part in ("n2: tick 7", "n1 crashes", "n1 boots", "n2: lost")]
    assert positions == sorted(positions)
    assert "{at: 8" in text
    assert "querier" not in text


def test_search_kills_a_program_of_a_scenario_in_a_fixed_environment(scenario, export):
    program = """\
duration: 6s
programs:
  app: {run: [sh, -c, "env; mkdir /run/lock/app || echo $MESSAGE; exec sleep 60"], on: n1}
expect:
  - {never_prints: app, line: "^stale|UNRELATED"}
"""
    scenario.write_text(NETWORK + program)
    export("UNRELATED", "1")
    export("MESSAGE", "stale")
    budget = Budget(schedules=1, shrink_schedules=0)
    result = search_faults(scenario, faults=Faults(kinds="kill"), budget=budget, allow_programs=True)
    assert ([fault.program for fault in result.failure.schedule], result.replayed) == (["app"], True)
    assert build(load(result.saved).variant("base")).has_fixed_environment


def test_program_that_is_killed_as_it_starts_does_not_make_the_run_inconclusive(scenario):
    program = """\
duration: 2s
programs: {app: {run: [sleep, "60"], on: n1}}
timeline: [{at: 0s, kill_program: app}, {at: 1s, start_program: app}]
expect: [{never_prints: app, line: error}]
"""
    scenario.write_text(NETWORK + program)
    assert execute(["run", str(scenario), "--backend=virtual", "--allow-programs"]) is ExitCode.PASSED
