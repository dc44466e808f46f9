"""Runs one prediction and extracts the result that the caller needs."""

import hashlib
from collections.abc import Callable
from dataclasses import dataclass

from _mcast.analysis.observations.model import Started
from _mcast.errors import HarnessError
from _mcast.plan.types.model import Plan
from ..runner.predict import predict_or_interrupt

_EVENTS_PER_DEVICE = 15
"""The number of simulated events that take about as long as planning and evaluating one host or switch."""

type Extractor[Wanted] = Callable[..., Wanted]
"""A function that extracts a result from a prediction that produced verdicts.

It must be a module-level function, so that another process can import it by name. Its result must depend only
on the prediction and the arguments of its task, and must not contain file paths, because the same scenario
may be run from another location.
"""


@dataclass(frozen=True, slots=True)
class Task:
    """A plan to predict, with further ``arguments`` for the extractor. ``key`` identifies them."""

    plan: Plan
    arguments: tuple[object, ...] = ()
    key: str = ""

    @classmethod
    def of(cls, made: Plan | Task) -> Task:
        """Return a task for the result of a plan factory."""
        return made if isinstance(made, Task) else cls(made)


@dataclass(frozen=True, slots=True, kw_only=True)
class BatchResult[Wanted]:
    """The result of one prediction in a batch, with the digest of the request.

    ``is_earlier`` is true if an earlier run cached the result. ``work`` is the size of the prediction in
    simulated events. Unlike CPU time, it depends only on the plan.
    """

    question: str
    wanted: Wanted
    work: int
    is_earlier: bool = False


def answer[Wanted](task: Task, ask: Extractor[Wanted]) -> BatchResult[Wanted] | HarnessError:
    """Predict a plan and return the extracted result or the error. Raises KeyboardInterrupt."""
    plan = task.plan
    found = predict_or_interrupt(plan)
    if found.outcome.error is not None:
        return found.outcome.error
    started = found.records[0]
    assert isinstance(started, Started)
    work = found.events + _EVENTS_PER_DEVICE * (len(plan.hosts) + len(plan.switches))
    question = request_digest(task_key(task, started.plan_digest), ask)
    return BatchResult(question=question, wanted=ask(found, *task.arguments), work=work)


def task_key(task: Task, plan_digest: str) -> str:
    """Extend a plan's digest with the quoted profile values, which it omits but a cached result contains."""
    return "\n".join(
        (plan_digest, task.key, *(item.assumption.text for item in task.plan.conditional_assumptions))
    )


def request_digest[Wanted](plan_digest: str, ask: Extractor[Wanted]) -> str:
    """Return a digest that identifies a plan and the function that extracts a result from its prediction."""
    return hashlib.sha256(f"{ask.__module__}.{ask.__qualname__} {plan_digest}".encode()).hexdigest()
