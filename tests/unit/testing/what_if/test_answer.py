import multiprocessing
from collections.abc import Callable

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.batch import processes
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import Prediction
from _mcast.testing.what_if.answer import Row, answers
from _mcast.testing.what_if.question import Question

Ask = Callable[..., Question]


def cells(row: Row) -> list[str]:
    return [cell.text for cell in row.cells]


def test_table_has_row_per_setting_and_cell_per_expectation(ask: Ask) -> None:
    rows = list(answers(ask("switches.*.querier=off,on"), jobs=1))

    assert [[value.text for value in row.setting] for row in rows] == [["off"], ["on"]]
    assert [[cell.status for cell in row.cells] for row in rows] == [
        [Status.FAILED, Status.PASSED],
        [Status.PASSED, Status.PASSED],
    ]
    assert cells(rows[1]) == ["passed", "passed: 0%"]


def test_failed_cell_shows_time_and_amount_of_loss(ask: Ask) -> None:
    (row,) = answers(ask("switches.*.querier=off"), jobs=1)

    cell = row.cells[0]
    assert cell.first_wrong is not None
    assert cell.text.startswith(f"failed: lost at {cell.first_wrong.at_s:g} s (")
    assert cell.text.endswith("%)")
    assert cell.cause != ""


def test_invalid_combination_is_rejected_without_affecting_others(ask: Ask) -> None:
    rows = list(answers(ask("traffic.totem.start=0s,400s"), jobs=1))

    assert [bool(row.cells) for row in rows] == [True, False]
    assert "starts at 400 s" in rows[1].refusal


@pytest.mark.slow
def test_processes_give_the_same_rows_in_the_same_order(ask: Ask, monkeypatch: pytest.MonkeyPatch) -> None:
    question = ask("seed=1..6", "switches.*.querier=on,off", "traffic.totem.start=0s,400s")
    here = list(answers(question, jobs=1))

    monkeypatch.setattr(processes, "PARALLEL_AFTER_S", 0.0)

    assert list(answers(question, jobs=3)) == here
    assert len(here) == 24


def test_abandoned_iteration_leaves_no_worker_processes(ask: Ask, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(processes, "PARALLEL_AFTER_S", 0.0)
    before = len(multiprocessing.active_children())
    rows = answers(ask("seed=1..50"), jobs=2)
    for _ in range(3):
        next(rows)
    assert len(multiprocessing.active_children()) > before

    rows.close()

    assert len(multiprocessing.active_children()) == before


def test_interruption_is_propagated(ask: Ask, monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupted(plan: object, **_) -> Prediction:
        return Prediction(outcome=Outcome(plan=plan, backend="model", interrupted=True), records=())  # type: ignore[arg-type]

    monkeypatch.setattr("_mcast.engine.runner.predict.predict", interrupted)

    with pytest.raises(KeyboardInterrupt):
        next(answers(ask("seed=1,2"), jobs=1))
