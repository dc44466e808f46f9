"""The tests that CI runs between releases, in addition to the quick tests.

``--short`` keeps three kinds of modules, and defers all others to the run for the next release:

- the guards against false passes, which ``guards.txt`` lists;
- the modules that the latest commits since the last release have changed, except by a mechanical commit;
- a fixed pseudo-random sample.

The selection takes whole modules, because the tests of a module share expensive fixtures. A test with the
marker ``release`` is always deferred.

The selection ignores which source files have changed. ``make test-all ARGS="--part=remaining --short"`` runs
it. A shallow clone lacks the last release, so no module is deferred there.
"""

import hashlib
import subprocess
from collections import Counter
from collections.abc import Collection
from fnmatch import fnmatch
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from tests.durations import module_of

if TYPE_CHECKING:
    from xdist.workermanage import WorkerController

SAMPLE_STEP = 10
"""The sample has one in this many modules."""
RECENT_COMMITS = 60
"""CI has tested the modules of older commits. Without a limit, each change would make the run longer."""


def read_guards() -> list[str]:
    """Return the patterns of the modules that guard against false passes."""
    lines = Path(__file__).with_name("guards.txt").read_text(encoding="utf-8").splitlines()
    return [line for line in lines if line and not line.startswith("#")]


def find_changed_files(repository: Path) -> set[str] | None:
    """Return the files that have changed recently, and after the changelog got its newest version.

    The mechanical commits in ``.git-blame-ignore-revs`` do not count, because they touch most modules.
    Return None if the history is not available, as in a shallow clone.
    """

    def git(*arguments: str) -> list[str]:
        command = ("git", "-C", repository, *arguments)
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()

    try:
        if git("rev-parse", "--is-shallow-repository") != ["false"]:
            return None
        release = git("log", "-1", "--format=%H", "-G^## [0-9]", "--", "CHANGELOG.md")
        if not release:
            return None
        changed = {*git("diff", "--name-only", "HEAD"), *git("ls-files", "--others", "--exclude-standard")}
        mechanical = (repository / ".git-blame-ignore-revs").read_text(encoding="utf-8").splitlines()
        commits = set(git("rev-list", f"{release[0]}..HEAD")[:RECENT_COMMITS]).difference(mechanical)
        if commits:
            changed.update(git("show", "--format=", "--name-only", "--no-renames", *commits))
        return changed
    except OSError, subprocess.CalledProcessError:
        return None


def find_reason(module: str, guards: Collection[str], changed: Collection[str] | None) -> str | None:
    """Return the reason why a short run includes a module, or None if it defers the module."""
    if any(fnmatch(module, pattern) for pattern in guards):
        return "in guards"
    if changed is None:
        return "in modules whose history is unknown"
    if module in changed:
        return "in changed modules"
    if int.from_bytes(hashlib.sha256(module.encode()).digest()) % SAMPLE_STEP == 0:
        return "in the sample"
    return None


class ShortRun:
    """A plugin that defers most of the selected tests, and reports them by folder."""

    def __init__(self, guards: Collection[str], changed: Collection[str] | None) -> None:
        self._guards = guards
        self._changed = changed
        self._summary: list[str] = []

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_collection_modifyitems(self, config: pytest.Config, items: list[pytest.Item]):
        """Defer tests after all other options have made their selection."""
        yield
        modules = {module_of(item.nodeid) for item in items}
        reasons = {module: find_reason(module, self._guards, self._changed) for module in modules}

        def is_deferred(item: pytest.Item) -> bool:
            return reasons[module_of(item.nodeid)] is None or item.get_closest_marker("release") is not None

        deferred = list(filter(is_deferred, items))
        items[:] = [item for item in items if not is_deferred(item)]
        config.hook.pytest_deselected(items=deferred)

        kept = Counter(reasons[module_of(item.nodeid)] for item in items)
        folders = Counter("/".join(Path(module_of(item.nodeid)).parent.parts[:3]) for item in deferred)
        self._summary = [
            "short run: " + ", ".join(f"{count} tests {reason}" for reason, count in sorted(kept.items())),
            f"deferred until the next release: {len(deferred)} tests",
            *(f"{count:7} in {folder or '.'}" for folder, count in sorted(folders.items())),
        ]
        if hasattr(config, "workeroutput"):
            config.workeroutput["short_run"] = self._summary

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node: WorkerController) -> None:
        """Take the summary from a worker, because xdist's controller collects no tests."""
        self._summary = getattr(node, "workeroutput", {}).get("short_run", self._summary)

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        """Print the numbers of selected and deferred tests."""
        for line in self._summary:
            terminalreporter.line(line)
