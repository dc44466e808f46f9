"""What is computed runs here when it is waited for, and a lab in a process of its own."""

import os
from collections.abc import Callable
from pathlib import Path

import pytest

from _mcast.analysis.observations.model import Arrived
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import LabError
from _mcast.plan.types.model import Plan
from _mcast.review.runs import Runs, observe

MakePlan = Callable[..., Plan]
LAB, COMPUTED = "fake", "fake-virtual"


def request(plan: Plan, backend: str, folder: Path) -> RunRequest:
    return RunRequest(plan=plan, backend=backend, parent=folder / backend)


def test_wait_returns_outcomes_of_predictions_and_lab_runs(make_plan: MakePlan, tmp_path: Path) -> None:
    with Runs() as runs:
        for backend in (LAB, COMPUTED):
            runs.submit(backend, request(make_plan(), backend, tmp_path))
        assert not (tmp_path / COMPUTED).exists(), "nobody has waited for it"
        outcomes = [runs.wait(backend) for backend in (COMPUTED, LAB)]
    assert [outcome.status for outcome in outcomes] == [Status.PASSED] * 2
    assert [outcome.virtual for outcome in outcomes] == [True, False]
    assert outcomes[1].folder is not None
    process = (outcomes[1].folder / "fake.log").read_text(encoding="ascii").split()[0]
    assert int(process) != os.getpid()


def test_ctrl_c_interrupts_current_and_queued_predictions(make_plan: MakePlan, tmp_path: Path) -> None:
    with Runs() as runs:
        for variant in ("stopped", "good"):
            runs.submit(variant, request(make_plan(variant), COMPUTED, tmp_path))
        with pytest.raises(KeyboardInterrupt):
            runs.wait("stopped")
    assert [runs.wait(variant).interrupted for variant in ("stopped", "good")] == [True, True]


@pytest.mark.parametrize("backend", [LAB, COMPUTED])
def test_observe_returns_backend_records(
    backend: str, make_plan: MakePlan, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    assert any(isinstance(record, Arrived) for record in observe(make_plan(), backend))
    assert Path(".harness").exists() == (backend == LAB)
    with pytest.raises(LabError, match="the kernel refused it"):
        observe(make_plan("broken"), backend)
