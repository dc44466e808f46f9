"""Run a plan in the simulator and evaluate the result, without a run folder or a worker process.

This module serves callers that need an immediate result: ``mcast predict``, what-if analysis, explanations
and comparisons. The records stay in memory, and are identical to the records that a run folder would contain.
"""

import math
import time
from dataclasses import dataclass, replace
from pathlib import Path

from _mcast.analysis.observations.model import Record
from _mcast.errors import HarnessError
from _mcast.plan.types.model import Plan
from ..common.base import Options
from ..model import ModelBackend
from .backends import MODEL, create
from .events import Listener, ignore
from .limit_locations import check_supported
from .outcome import Outcome
from .recorder import MemoryStore, RunMonitor


@dataclass(frozen=True, slots=True, kw_only=True)
class Prediction:
    """The predicted result of a plan.

    If the plan was rejected, ``records`` is empty and the outcome has an error. Only the model sets
    ``events``, which counts the simulated events, and ``elapsed_s``, the simulated time including start-up.
    """

    outcome: Outcome
    records: tuple[Record, ...]
    events: int = 0
    elapsed_s: float = math.inf


def predict(
    plan: Plan,
    *,
    backend: str = MODEL,
    listen: Listener = ignore,
    key: str = "",
    explains_fault: bool = False,
    verdicts_only: bool = False,
) -> Prediction:
    """Run a plan in virtual time and evaluate it.

    Errors and KeyboardInterrupt are reported in the outcome. ``backend`` may name any simulated backend.
    Raises ValueError if it names a backend that builds labs. ``verdicts_only`` saves time by omitting the
    verdicts' assumptions and the plan's digest.
    """
    began_s = time.monotonic()
    chosen = create(backend)
    if not chosen.virtual:
        raise ValueError(f"backend {backend} builds a lab and cannot be used for predictions")
    try:
        check_supported(plan, chosen)
    except HarnessError as error:
        refused = Outcome(plan=plan, backend=chosen.name, virtual=True, error=error)
        return Prediction(outcome=refused, records=())
    memory = MemoryStore()
    watch = RunMonitor(
        plan,
        chosen,
        memory,
        listen=listen,
        key=key,
        folder=None,
        began_s=began_s,
        explains_fault=explains_fault,
        verdicts_only=verdicts_only,
    )
    broke = watch.run(Options(folder=Path()))
    prediction = Prediction(outcome=watch.outcome(broke), records=tuple(memory.records))
    if isinstance(chosen, ModelBackend):
        return replace(prediction, events=chosen.events, elapsed_s=chosen.elapsed_s)
    return prediction


def predict_or_interrupt(plan: Plan, backend: str = MODEL, *, verdicts_only: bool = False) -> Prediction:
    """Like ``predict``, but raise KeyboardInterrupt if the prediction is interrupted."""
    prediction = predict(plan, backend=backend, verdicts_only=verdicts_only)
    if prediction.outcome.interrupted:
        raise KeyboardInterrupt
    return prediction
