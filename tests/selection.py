"""The division of the suite into the quick tests of ``make test`` and the remaining tests.

A test is quick unless it has the marker ``slow`` or ``lab``. The marker ``quick`` selects the few labs that
``make test`` runs.
"""

from __future__ import annotations

from collections import Counter

import pytest
from xdist.workermanage import WorkerController

QUICK, SLOW, LAB = "quick", "slow", "lab"
PARTS = {"all": (QUICK, SLOW, LAB), "quick": (QUICK,), "remaining": (SLOW, LAB)}


def kind_of(item: pytest.Item) -> str:
    """Return whether a test is quick, slow or a further lab test."""
    return next((name for name in (QUICK, LAB, SLOW) if item.get_closest_marker(name)), QUICK)


class Selection:
    """A plugin that runs one part of the suite, and reports the tests that it leaves out."""

    def __init__(self, part: str) -> None:
        self._kinds = PARTS[part]
        self._omitted: dict[str, int] = {}

    @pytest.hookimpl(wrapper=True)
    def pytest_collection_modifyitems(self, config: pytest.Config, items: list[pytest.Item]):
        """Remove the other part from the tests that options such as ``-k`` have selected."""
        yield
        omitted = [item for item in items if kind_of(item) not in self._kinds]
        items[:] = [item for item in items if kind_of(item) in self._kinds]
        config.hook.pytest_deselected(items=omitted)
        self._omitted = dict(Counter(map(kind_of, omitted)))
        if hasattr(config, "workeroutput"):
            config.workeroutput["omitted"] = self._omitted

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node: WorkerController) -> None:
        """Take the counts from a worker, because xdist's controller collects no tests."""
        self._omitted = getattr(node, "workeroutput", {}).get("omitted", self._omitted)

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        """Print the number of omitted tests of each kind."""
        if self._omitted:
            counts = " and ".join(f"{count} {kind} tests" for kind, count in sorted(self._omitted.items()))
            terminalreporter.line(f"left out: {counts}; `make test-all` runs every test")
