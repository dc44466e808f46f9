"""The division of the suite into three parts. Each test belongs to exactly one of them.

- ``exhaustive`` has the cases of each ``sweep`` that are outside its slice. Only ``make test-all`` runs them.
- ``remaining`` has the tests that are marked ``slow`` or ``lab``, use one of ``SLOW_FIXTURES``, or are listed
  in ``durations.txt``.
- ``quick`` has all other tests. The marker ``quick`` and ``command_tests.txt`` override the previous rule.

Plain ``pytest`` runs all parts, and ``pytest --part=PART --collect-only -q`` lists the tests of one part. A
quick test may need only what ``make set-up`` installs as root.

A sweep checks one property with many seeds, layouts or scenarios. ``sweep(N)`` keeps a fixed pseudo-random
slice of N cases in CI, and ``sweep(N, per="kind")`` keeps N cases for each value of that parameter. On a
single parameter, ``sweep(0)`` keeps a longer form of a test out of CI. Do not slice regression cases that
each check a different behaviour, such as guards against false passes.
"""

import hashlib
import re
from collections import Counter, defaultdict
from collections.abc import Collection
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from tests.durations import IS_MARKED, function_of, module_of

if TYPE_CHECKING:
    from xdist.workermanage import WorkerController

QUICK, SLOW, LAB, EXHAUSTIVE = "quick", "slow", "lab", "exhaustive"
PARTS = {
    "all": (QUICK, SLOW, LAB, EXHAUSTIVE),
    "quick": (QUICK,),
    "remaining": (SLOW, LAB),
    "exhaustive": (EXHAUSTIVE,),
}
SLOW_FIXTURES = frozenset({"browser", "kernel", "warm_python"})
"""Fixtures that need more than ``make set-up`` installs, or start a server in each worker."""
_MODULE_MARKER = re.compile(rf"^pytestmark = \[?\s*pytest\.mark\.(?:{SLOW}|{LAB})\b", re.MULTILINE)
_MODULES = "whole modules of such"


def read_command_tests() -> dict[str, list[str]]:
    """Return the commands that each required quick test covers, by its node ID."""
    tests = {}
    for line in Path(__file__).with_name("command_tests.txt").read_text(encoding="utf-8").splitlines():
        if not line.startswith("#"):
            test, *commands = line.split()
            tests[test] = commands
    return tests


def _rank(item: pytest.Item) -> bytes:
    """Return a pseudo-random sort key, which does not change when other cases are added."""
    return hashlib.sha256(item.name.encode()).digest()


def find_cases_outside_slices(items: list[pytest.Item]) -> set[pytest.Item]:
    """Return the cases that the marker ``sweep(cases, per=None)`` excludes from CI.

    The slice of a test function has ``cases`` of its marked cases. ``per`` names a parameter, or is a
    function of the dictionary of parameters. The slice then has that many cases for each of its values.
    """
    strata = defaultdict(list)
    for item in items:
        marker = item.get_closest_marker("sweep")
        if marker is None:
            continue
        (size,), per = marker.args, marker.kwargs.get("per")
        value = None
        if per is not None:
            value = per(item.callspec.params) if callable(per) else item.callspec.params[per]
        strata[function_of(item.nodeid), size, value].append(item)
    outside = set()
    for (_, size, _), cases in strata.items():
        outside.update(sorted(cases, key=_rank)[size:])
    return outside


class Selection:
    """A plugin that runs one part of the suite, and reports the tests that it leaves out.

    ``expensive`` contains the node IDs of slow modules and functions. ``required`` contains those of
    functions and cases that are quick regardless.
    """

    def __init__(self, part: str, expensive: Collection[str] = (), required: Collection[str] = ()) -> None:
        self._kinds = PARTS[part]
        self._expensive = expensive
        self._required = set(required)
        self._required_modules = {module_of(test) for test in required}
        self._omitted: dict[str, int] = {}
        self._omitted_modules: set[Path] = set()

    def _marked_kind(self, item: pytest.Item) -> str | None:
        """Return the kind of a test, or None if it depends on the test's duration."""
        markers = {marker.name for marker in item.iter_markers()}
        if QUICK in markers or not self._required.isdisjoint((item.nodeid, function_of(item.nodeid))):
            return QUICK
        if LAB in markers:
            return LAB
        if SLOW in markers or not SLOW_FIXTURES.isdisjoint(getattr(item, "fixturenames", ())):
            return SLOW
        return None

    def _classify(self, items: list[pytest.Item]) -> dict[pytest.Item, str]:
        outside_slices = find_cases_outside_slices(items)
        kinds = {}
        for item in items:
            kind = EXHAUSTIVE if item in outside_slices else self._marked_kind(item)
            item.stash[IS_MARKED] = kind is not None
            is_expensive = (
                module_of(item.nodeid) in self._expensive or function_of(item.nodeid) in self._expensive
            )
            kinds[item] = kind or (SLOW if is_expensive else QUICK)
        return kinds

    def _may_have_quick_tests(self, module: Path, config: pytest.Config) -> bool:
        """Return false if a module is slow as a whole, and none of its tests is an exception."""
        name = (
            module.relative_to(config.rootpath).as_posix() if module.is_relative_to(config.rootpath) else ""
        )
        source = module.read_text(encoding="utf-8")
        if name in self._required_modules or f"mark.{QUICK}" in source:
            return True
        return name not in self._expensive and _MODULE_MARKER.search(source) is None

    def pytest_ignore_collect(self, collection_path: Path, config: pytest.Config) -> bool | None:
        """Save the quick part the time for importing the modules without quick tests."""
        if self._kinds != PARTS[QUICK] or not collection_path.match("test_*.py"):
            return None
        if self._may_have_quick_tests(collection_path, config):
            return None
        # pytest also calls this hook for the neighbours of a module that is selected by name.
        if any(collection_path.is_relative_to(Path(argument).absolute()) for argument in config.args):
            self._omitted_modules.add(collection_path)
        return True

    @pytest.hookimpl(wrapper=True)
    def pytest_collection_modifyitems(self, config: pytest.Config, items: list[pytest.Item]):
        """Remove the other parts from the tests that options such as ``-k`` have selected.

        The other parts import every module, so they detect a quick test that no part would run.
        """
        kinds = self._classify(items)
        for module in sorted({item.path for item, kind in kinds.items() if kind == QUICK}):
            if not self._may_have_quick_tests(module, config):
                raise pytest.UsageError(
                    f"--part=quick would not collect the quick tests of {module}; "
                    "apply pytest.mark.quick in that file"
                )
        yield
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
        """Print the number of omitted tests of each kind."""
        if self._omitted:
            counts = ", ".join(f"{count} {kind} tests" for kind, count in sorted(self._omitted.items()))
            terminalreporter.line(f"left out: {counts}; `make test-all` runs every test")
