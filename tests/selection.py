"""The division of the suite into the quick tests of ``make test`` and the remaining tests.

A test is quick unless it has the marker ``slow`` or ``lab``. The marker ``quick`` selects the few labs that
``make test`` runs.
"""

from __future__ import annotations

import re
from collections import Counter
from pathlib import Path

import pytest
from xdist.workermanage import WorkerController

QUICK, SLOW, LAB = "quick", "slow", "lab"
PARTS = {"all": (QUICK, SLOW, LAB), "quick": (QUICK,), "remaining": (SLOW, LAB)}
_LAB_FOLDER = Path(__file__).with_name(LAB)
_MODULE_MARKER = re.compile(rf"^pytestmark = \[?\s*pytest\.mark\.(?:{SLOW}|{LAB})\b", re.MULTILINE)
_MODULES = "whole modules of such"


def kind_of(item: pytest.Item) -> str:
    """Return whether a test is quick, slow or a further lab test."""
    markers = {marker.name for marker in item.iter_markers()}
    return next((name for name in (QUICK, LAB, SLOW) if name in markers), QUICK)


def may_have_remaining_tests(module: Path) -> bool:
    """Return whether a module is in ``tests/lab``, or its source contains the marker ``slow`` or ``lab``."""
    if module.is_relative_to(_LAB_FOLDER):
        return True
    source = module.read_text(encoding="utf-8")
    return f"mark.{SLOW}" in source or f"mark.{LAB}" in source


def may_have_quick_tests(module: Path) -> bool:
    """Return false if a module's first marker is ``slow`` or ``lab``, and no test is marked ``quick``."""
    source = module.read_text(encoding="utf-8")
    return f"mark.{QUICK}" in source or _MODULE_MARKER.search(source) is None


def _reject_hidden_markers(kinds: dict[pytest.Item, str]) -> None:
    """Raise an error if a part would overlook a test, because another file marks the test."""
    for module in sorted({item.path for item, kind in kinds.items() if kind == QUICK}):
        if not may_have_quick_tests(module):
            raise pytest.UsageError(
                f"--part=quick would not collect the quick tests of {module}; "
                "apply pytest.mark.quick in that file"
            )
    for module in sorted({item.path for item, kind in kinds.items() if kind != QUICK}):
        if not may_have_remaining_tests(module):
            raise pytest.UsageError(
                f"--part=remaining would not collect the slow or lab tests of {module}; "
                "apply pytest.mark.slow or pytest.mark.lab in that file"
            )


class Selection:
    """A plugin that runs one part of the suite, and reports the tests that it leaves out."""

    def __init__(self, part: str) -> None:
        self._kinds = PARTS[part]
        self._omitted: dict[str, int] = {}
        self._omitted_modules: set[Path] = set()

    def pytest_ignore_collect(self, collection_path: Path, config: pytest.Config) -> bool | None:
        """Save the time for importing the modules that have only tests of the other part."""
        if not collection_path.match("test_*.py"):
            return None
        if QUICK in self._kinds and may_have_quick_tests(collection_path):
            return None
        if SLOW in self._kinds and may_have_remaining_tests(collection_path):
            return None
        # pytest also calls this hook for the neighbours of a module that is selected by name.
        if any(collection_path.is_relative_to(Path(argument).absolute()) for argument in config.args):
            self._omitted_modules.add(collection_path)
        return True

    @pytest.hookimpl(wrapper=True)
    def pytest_collection_modifyitems(self, config: pytest.Config, items: list[pytest.Item]):
        """Remove the other part from the tests that options such as ``-k`` have selected."""
        yield
        kinds = {item: kind_of(item) for item in items}
        _reject_hidden_markers(kinds)
        omitted = [item for item in items if kinds[item] not in self._kinds]
        items[:] = [item for item in items if kinds[item] in self._kinds]
        config.hook.pytest_deselected(items=omitted)
        self._omitted = dict(Counter(kinds[item] for item in omitted))
        if self._omitted_modules:
            self._omitted[_MODULES] = len(self._omitted_modules)
        if hasattr(config, "workeroutput"):
            config.workeroutput["omitted"] = self._omitted

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node: WorkerController) -> None:
        """Take the counts from a worker, because xdist's controller collects no tests."""
        self._omitted = getattr(node, "workeroutput", {}).get("omitted", self._omitted)

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        """Print the number of omitted tests of each kind after the quick part."""
        if self._omitted and QUICK in self._kinds:
            counts = ", ".join(f"{count} {kind} tests" for kind, count in sorted(self._omitted.items()))
            terminalreporter.line(f"left out: {counts}; `make test-all` runs every test")
