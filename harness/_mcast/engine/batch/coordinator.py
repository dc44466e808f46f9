"""Dispatches a batch of predictions to local processes or to a cluster."""

from collections.abc import Callable, Generator, Iterable
from contextlib import closing
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from _mcast.errors import HarnessError, HostError
from _mcast.plan.serialize.text import digest
from _mcast.plan.types.model import Plan
from ..runner.backends import MODEL, create
from ..runner.limit_locations import check_supported
from . import processes
from .cache import Cache
from .questions import BatchResult, Extractor, Task, answer, request_digest, task_key

if TYPE_CHECKING:
    from .dask_cluster import Cluster

PlanFactory = Callable[[int], Plan | Task]
"""A function that builds the plan for a given index in a batch.

If the function raises a ``HarnessError``, that error becomes the result for the index.
"""


@dataclass(slots=True, kw_only=True)
class Batch:
    """Runs predictions on a cluster, or locally in at most ``jobs`` processes (None means one per core).

    ``is_broken`` is true if some results are missing because of an interrupt or a cluster failure. ``work``
    adds up the sizes of the predictions that the caller has received, whether or not they were cached.
    ``on_result`` is called after each prediction, so that the caller can attend to its labs.
    """

    jobs: int | None = None
    cluster: Cluster | None = None
    cache: Cache | None = None
    on_result: Callable[[], None] | None = None
    is_broken: bool = field(default=False, init=False)
    work: int = field(default=0, init=False)

    def answers[Wanted](
        self, ask: Extractor[Wanted], plan_of: PlanFactory, size: int
    ) -> Generator[Wanted | HarnessError]:
        """Predict a batch of plans, and yield the result or the error for each plan in order.

        The plans are numbered from 0 to ``size - 1``. Raises HostError if the cluster fails.
        """
        with closing(self._arriving(ask, plan_of, size)) as arriving:
            for found in processes.in_index_order(self._noted(arriving)):
                if isinstance(found, BatchResult):
                    self.work += found.work
                if self.on_result is not None:
                    self.on_result()
                yield found.wanted if isinstance(found, BatchResult) else found

    def answer[Wanted](self, ask: Extractor[Wanted], plan: Plan) -> Wanted:
        """Return the result for one plan. Raises the prediction's error if it fails."""
        (found,) = self.answers(ask, lambda _: plan, 1)
        if isinstance(found, HarnessError):
            raise found
        return found

    def _noted(self, arriving: Iterable[tuple[int, Any]]) -> Generator[tuple[int, Any]]:
        """Cache results as they arrive, and set ``is_broken`` if the batch is aborted."""
        try:
            for number, found in arriving:
                if self.cache is not None and isinstance(found, BatchResult) and not found.is_earlier:
                    self.cache.store(found)
                yield number, found
        except KeyboardInterrupt, HostError:
            self.is_broken = True
            raise

    def _arriving(self, ask: Extractor[Any], plan_of: PlanFactory, size: int) -> Generator[tuple[int, Any]]:
        """Yield each prediction result with its index in the batch, in completion order."""
        if self.cluster is not None:
            return self.cluster.answers(ask, ((n, self._known(ask, plan_of, n)) for n in range(size)))

        def here(number: int) -> BatchResult[Any] | HarnessError:
            known = self._known(ask, plan_of, number)
            return answer(known, ask) if isinstance(known, Task) else known

        return processes.answers(here, size, jobs=self.jobs)

    def _known(
        self, ask: Extractor[Any], plan_of: PlanFactory, number: int
    ) -> Task | BatchResult[Any] | HarnessError:
        """Return the task at the given index in the batch, unless its result is already known.

        If no prediction is needed, return the cached result or the error that prevents the prediction.
        """
        try:
            task = Task.of(plan_of(number))
            check_supported(task.plan, create(MODEL))  # a worker lacks the file needed to locate the error
        except HarnessError as error:
            return error
        if self.cache is None or self.cache.is_empty:
            return task
        return self.cache.find(request_digest(task_key(task, digest(task.plan)), ask)) or task
