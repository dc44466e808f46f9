from collections.abc import Callable
from pathlib import Path

import pytest

from _mcast.analysis.observations.model import Ended, Started
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.events import Event, PhaseEntered
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.runner.session import run_plan
from _mcast.errors import ExitCode, LabError, ScenarioError
from _mcast.plan.types.model import Plan

MakePlan = Callable[..., Plan]
VIRTUAL = "fake-virtual"


def test_a_prediction_has_verdicts_and_all_records(make_plan: MakePlan) -> None:
    found = predict(make_plan("lost"), backend=VIRTUAL)

    assert found.outcome.status is Status.FAILED
    assert found.outcome.exit_code is ExitCode.FAILED
    assert isinstance(found.records[0], Started)
    assert isinstance(found.records[-1], Ended)
    assert found.records[-1].status == "complete"


def test_prediction_writes_no_files(
    make_plan: MakePlan, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    plan = make_plan()
    empty = tmp_path / "empty"
    empty.mkdir()
    monkeypatch.chdir(empty)

    assert predict(plan, backend=VIRTUAL).outcome.folder is None
    assert list(empty.iterdir()) == []


def test_in_memory_and_stored_records_are_identical(make_plan: MakePlan, tmp_path: Path) -> None:
    plan = make_plan()

    kept = run_plan(RunRequest(plan=plan, backend=VIRTUAL, parent=tmp_path / "runs"))

    assert kept.folder is not None
    # Phases tell how long they took here: the one thing that is not the model's.
    assert [type(one) for one in read(kept.folder)] == [
        type(one) for one in predict(plan, backend=VIRTUAL).records
    ]
    assert kept.verdicts == predict(plan, backend=VIRTUAL).outcome.verdicts


def test_records_omit_wall_clock_time_and_kernel_version(make_plan: MakePlan) -> None:
    found = predict(make_plan(), backend=VIRTUAL)
    started, ended = found.records[0], found.records[-1]

    assert isinstance(started, Started)
    assert isinstance(ended, Ended)
    assert (started.kernel, started.wall_clock, ended.real_s) == ("", "", 0.0)
    assert found.outcome.kernel == ""


def test_unsupported_plan_is_rejected_with_location(make_plan: MakePlan) -> None:
    found = predict(make_plan(speed=1000.0), backend=VIRTUAL)

    assert isinstance(found.outcome.error, ScenarioError)
    assert found.outcome.error.problems[0].line == 3
    assert found.records == ()


def test_error_during_prediction_preserves_earlier_records(make_plan: MakePlan) -> None:
    found = predict(make_plan("broken"), backend=VIRTUAL)

    assert isinstance(found.outcome.error, LabError)
    assert isinstance(found.records[-1], Ended)
    assert found.records[-1].status == "broken"


def test_interruption_returns_interrupted_outcome(make_plan: MakePlan) -> None:
    outcome = predict(make_plan("stopped"), backend=VIRTUAL).outcome

    assert outcome.interrupted
    assert outcome.exit_code is ExitCode.INTERRUPTED


def test_listeners_receive_phase_events(make_plan: MakePlan) -> None:
    heard: list[Event] = []

    predict(make_plan(), backend=VIRTUAL, listen=heard.append, key="a::b")

    assert [(event.key, event.phase) for event in heard if isinstance(event, PhaseEntered)] == [
        ("a::b", "build"),
        ("a::b", "run"),
        ("a::b", "tear down"),
    ]


def test_replay_command_has_no_keep_option(make_plan: MakePlan, tmp_path: Path) -> None:
    plan = make_plan("lost")
    folder = tmp_path / "runs"

    in_memory = predict(plan, backend=VIRTUAL).outcome
    in_folder = run_plan(RunRequest(plan=plan, backend=VIRTUAL, parent=folder))

    assert in_memory.replay == f"mcast predict {plan.file}::lost --seed 7 --speed 100"
    assert in_folder.replay == f"mcast run {plan.file}::lost --backend fake-virtual --seed 7 --speed 100"


def test_predict_rejects_lab_backend(make_plan: MakePlan) -> None:
    with pytest.raises(ValueError, match="fake builds a lab and cannot be used for predictions"):
        predict(make_plan(), backend="fake")
