"""An xdist scheduler that runs the tests without labs while the labs wait."""

import os

from xdist.scheduler import LoadGroupScheduling
from xdist.workermanage import WorkerController

COMPUTING = "computes only"
"""The ``xdist_group`` that is added to a group without labs. xdist joins the names of a test's groups."""
ALONE = "labs that run alone"
"""The ``xdist_group`` of the labs that exclude all other labs."""


class OverlapScheduling(LoadGroupScheduling):
    """Assigns groups in collection order, but lets one worker per core skip the groups with labs.

    These workers use the CPU time that the labs of the other workers leave unused. They take labs only if
    no other group remains, and they are never more than half of the workers, rounded up.

    The labs that run alone precede all other labs, because they would leave a core idle at the end of the
    session. No other worker receives a lab until they have finished.
    """

    _first_lab_worker: WorkerController | None = None

    def mark_test_complete(self, node: WorkerController, item_index: int, duration: float = 0) -> None:
        """Record a finished test, and start the waiting workers after the last lab that runs alone."""
        was_exclusive = self._is_exclusive()
        super().mark_test_complete(node, item_index, duration)
        if was_exclusive and not self._is_exclusive():
            self.schedule()

    def _is_exclusive(self) -> bool:
        """Return whether the first worker with labs still has labs that run alone."""
        groups = self.assigned_work.get(self._first_lab_worker, {})
        return any(ALONE in group and not all(tests.values()) for group, tests in groups.items())

    def _prefer(self, name: str) -> None:
        group = next((group for group in self.workqueue if name in group), None)
        if group is not None:
            self.workqueue.move_to_end(group, last=False)

    def _forget_finished_groups(self, node: WorkerController) -> None:
        """Shorten a worker's workload, which xdist searches for pending tests after every test."""
        groups = self.assigned_work[node]
        for group, tests in list(groups.items()):
            if all(tests.values()):
                del groups[group]

    def _assign_work_unit(self, node: WorkerController) -> None:
        self._forget_finished_groups(node)
        computing_workers = min(os.cpu_count() or 1, (len(self.nodes) + 1) // 2)
        if node in self.nodes[:computing_workers]:
            self._prefer(COMPUTING)
        if COMPUTING not in next(iter(self.workqueue)):
            if self._first_lab_worker is None:
                self._first_lab_worker = node
                self._prefer(ALONE)
            elif node is not self._first_lab_worker and self._is_exclusive():
                return
        super()._assign_work_unit(node)
