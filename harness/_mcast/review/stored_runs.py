"""Load finished runs from plan.json and run.jsonl, and re-evaluate them without a lab."""

import os
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Ended, HostDisturbance, Record, Remark, Started
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.judge import judge_history, overall
from _mcast.engine.runner import backends, plan_file
from _mcast.engine.runner.folder import PLAN, RECORDS, TEST_RESULT, TESTS_FOLDER, check_folder
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.recorder import find_fault_cause, impairments
from _mcast.engine.runner.sensitivity import with_stored_sensitivity
from _mcast.errors import LabError
from _mcast.plan.types.model import Plan
from _mcast.scenario.source.duration import text as seconds
from ..analysis.verdicts.model import Status
from .conclusion import with_stored_review

_COMPLETE = "complete"
_BROKEN = "broken"
_INCOMPLETE = "the records of this run are incomplete, so it cannot pass; run the scenario again"


@dataclass(frozen=True, slots=True, kw_only=True)
class StoredRun:
    """The outcome and records of a run, as loaded from its folder."""

    outcome: Outcome
    records: tuple[Record, ...]


def folders(path: Path) -> Iterator[Path]:
    """Yield every run folder at or below ``path``, including partially written folders."""
    for here, names, files in os.walk(path):
        if not {PLAN, RECORDS, TEST_RESULT}.isdisjoint(files):
            names.clear()
            yield Path(here)
        names[:] = sorted(name for name in names if name == TESTS_FOLDER or not name.startswith("."))


def load(folder: Path) -> StoredRun:
    """Load a run folder. If the run completed, evaluate its records against the original expectations.

    Raises ScenarioError if the folder is damaged or is not a run folder.
    """
    check_folder(folder)
    found = evaluate_folder(plan_file.load(folder / PLAN), folder)
    last = found.records[-1] if found.records else None
    if isinstance(last, Ended) and last.status == _COMPLETE:
        return replace(found, outcome=with_stored_review(found.outcome, folder))
    if isinstance(last, Ended) and last.status == _BROKEN:
        ended = replace(found.outcome, error=LabError(last.detail))
    else:
        ended = replace(found.outcome, interrupted=True)
    return replace(found, outcome=replace(ended, verdicts=(), status=None))


def evaluate_folder(plan: Plan, folder: Path, *, explains_fault: bool = False) -> StoredRun:
    """Evaluate the records in a run folder against the expectations of ``plan``.

    A run whose records are incomplete can fail, but it cannot pass. Raises ScenarioError.
    """
    records = tuple(read(folder))
    started = next((record for record in records if isinstance(record, Started)), None)
    ended = next((record for record in records if isinstance(record, Ended)), None)
    history = History(records, plan)
    verdicts = judge_history(history, plan.expectations)
    if overall(verdicts) is Status.PASSED and (ended is None or ended.status != _COMPLETE):
        verdicts = tuple(
            replace(verdict, status=Status.INCONCLUSIVE, machine=_INCOMPLETE) for verdict in verdicts
        )
    backend = started.backend if started else ""
    outcome = Outcome(
        plan=plan,
        backend=backend,
        virtual=backends.is_known(backend) and backends.create(backend).virtual,
        kernel=started.kernel if started else "",
        verdicts=verdicts,
        status=overall(verdicts),
        fault_cause=find_fault_cause(history, verdicts) if explains_fault else "",
        folder=folder,
        real_s=ended.real_s if ended else 0.0,
        impairments=impairments(
            [record for record in records if isinstance(record, HostDisturbance)], plan.speed
        ),
        remarks=(*_unfinished(records), *(record.text for record in records if isinstance(record, Remark))),
    )
    return StoredRun(outcome=with_stored_sensitivity(outcome, folder), records=records)


def _unfinished(records: tuple[Record, ...]) -> Iterator[str]:
    last = records[-1] if records else None
    if not isinstance(last, Ended):
        yield "the run was killed, so it was evaluated only up to its last record"
    elif last.status != _COMPLETE:
        yield f"the run ended early at {seconds(last.at_s)} with status {last.status}: {last.detail}"
