"""How tests share a machine, since ``make test`` runs several at once.

Labs wait more than they compute, so they start first, and the other tests run beside them at a lower
priority. A test marked ``alone`` fills the kernel's per-CPU packet queue, which all labs share, so no other
lab runs at the same time.

``make test`` uses one worker per core and one more, and ``make test-all`` about two per core. Tests that
share an expensive fixture or a pool of labs belong in one ``xdist_group``. Tests without the marker ``lab``
are grouped by module automatically.
"""

import fcntl
import gc
import marshal
import math
import os
import signal
import sys
from collections import Counter
from collections.abc import Callable, Generator, Iterator
from contextlib import suppress
from importlib.util import find_spec
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from _pytest.pytester import SysModulesSnapshot

from _mcast import caches
from _mcast.cli.shared import heartbeat, progress
from _mcast.engine.common.priority import can_raise_priority
from _mcast.engine.runner import sensitivity
from _mcast.errors import HostError
from support.fakes.kernel_wheel import shadow_kernel_wheel
from support.processes.warm_python import serve
from tests.durations import Recorder, read_stored
from tests.selection import PARTS, QUICK, Selection, read_command_tests
from tests.short_run import ShortRun, find_changed_files, read_guards
from tests.skip_summary import write_skip_summary

if TYPE_CHECKING:
    from xdist.remote import Producer

    from tests.scheduling import OverlapScheduling

# pytest also loads this file for --help and --fixtures, which must work without the extra "dev".
HAS_DEV_EXTRA = all(map(find_spec, ("hypothesis", "xdist")))
collect_ignore_glob = [] if HAS_DEV_EXTRA else ["*"]

if HAS_DEV_EXTRA:
    # Hypothesis opts out of assertion rewriting, so each in-process session of pytester would warn.
    pytest.register_assert_rewrite("hypothesis")
    from hypothesis import settings
    from hypothesis.internal.conjecture import providers

    settings.register_profile("busy", deadline=None, derandomize=True)
    settings.load_profile("busy")
    # Hypothesis would parse every imported module for constants, and has no setting against that. It takes
    # each worker many seconds, and makes the examples of a seeded test depend on the tests that ran earlier.
    providers.is_local_module_file = lambda _: False

# What a script starts in the background ignores SIGINT, and so would every program that a test interrupts.
signal.signal(signal.SIGINT, signal.default_int_handler)

_NO_FOLDER = Path("/dev/null/predictions")
_PACKED = "packed"
NICER = 10
LAB_GC_THRESHOLDS = gc.get_threshold()
"""Python's defaults, which keep each pause short enough for a lab that runs in real time."""
COMPUTING_GC_THRESHOLDS = (50_000, 20, 20)
"""Thresholds for all other tests, which collect less often and therefore spend less time on it."""
Chosen = Callable[[str], list[pytest.Item]]
"""The items of a module that were chosen to run, by its ``__file__``."""


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--part", choices=PARTS, default="all", help="the part of the test suite to run")
    parser.addoption(
        "--short", action="store_true", help="run only the modules that CI runs between releases"
    )
    parser.addoption(
        "--record-durations", type=Path, metavar="FILE", help="append each test's CPU and wall time to FILE"
    )


def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.register(Selection(config.getoption("part"), read_stored(), read_command_tests()))
    if config.getoption("short"):
        config.pluginmanager.register(ShortRun(read_guards(), find_changed_files(config.rootpath)))
    if recording := config.getoption("record_durations"):
        config.pluginmanager.register(Recorder(recording.absolute()))


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_auto_num_workers(config: pytest.Config) -> int:
    """Return the number of workers for ``-n auto``: two per core, and one more if labs have priority.

    The quick part has few labs. It uses one worker per core and one more, because every worker spends many
    seconds on collecting the tests.
    """
    cores = os.cpu_count() or 1
    if config.getoption("part") == QUICK:
        return cores + 1
    return 2 * cores + int(can_raise_priority())


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_make_scheduler(config: pytest.Config, log: Producer) -> OverlapScheduling | None:
    """Overlap the labs with the other tests, unless these would delay the labs because they lack priority."""
    from tests.scheduling import OverlapScheduling  # noqa: PLC0415  needs xdist

    if config.getoption("dist") == "loadgroup" and can_raise_priority():
        return OverlapScheduling(config, log)
    return None


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_collection(session: pytest.Session) -> Generator[None, object, object]:
    """Exclude the modules and test items from garbage collection, since they live as long as the session."""
    if not HAS_DEV_EXTRA and not session.config.getoption("showfixtures"):
        raise pytest.UsageError(
            'the project\'s own tests need the extra "dev"; fix: run "make test", '
            'or "pytest scenarios/" for the scenarios'
        )
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.enable()


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(collector: pytest.Collector) -> Generator[None, object, object]:
    """Let one worker at a time import a test module, so that the others find its bytecode in the cache."""
    if not isinstance(collector, pytest.Module):
        return (yield)
    with collector.path.open("rb") as module:
        fcntl.flock(module, fcntl.LOCK_EX)
        try:
            return (yield)
        finally:
            fcntl.flock(module, fcntl.LOCK_UN)  # a process that the import has forked may share the lock


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Schedule the labs first, one by one, and then the other tests, one module at a time.

    Labs wait, so the tests that only compute can fill the remaining time. A module that runs in a single
    worker creates its shared fixtures only once, and needs fewer round trips to xdist's scheduler. The labs
    that must run alone share one worker, because each would otherwise block a worker until its turn.
    """
    if not _is_worker(config):
        return
    from tests.scheduling import ALONE, COMPUTING  # noqa: PLC0415  needs xdist

    items.sort(key=_turn)
    for item in items:
        if item.get_closest_marker("xdist_group") is not None:
            continue
        if item.get_closest_marker("lab") is None:
            item.add_marker(pytest.mark.xdist_group(str(item.path)))
        elif item.get_closest_marker("alone") is not None:
            item.add_marker(pytest.mark.xdist_group(ALONE))
    groups_with_labs = {_group(item) for item in items if item.get_closest_marker("lab") is not None}
    for item in items:
        if _group(item) not in groups_with_labs:
            item.add_marker(pytest.mark.xdist_group(COMPUTING))


@pytest.hookimpl(wrapper=True)
def pytest_report_to_serializable(config: pytest.Config) -> Generator[None, dict, dict]:
    """Pack a worker's report into one value, because xdist encodes and decodes each value in pure Python."""
    data = yield
    return {_PACKED: marshal.dumps(data)} if _is_worker(config) else data


@pytest.hookimpl(wrapper=True)
def pytest_report_from_serializable(data: dict) -> Generator[None, object, object]:
    """Unpack a worker's report before pytest reads it."""
    if _PACKED in data:
        data.update(marshal.loads(data.pop(_PACKED)))
    return (yield)


def _group(item: pytest.Item) -> str | None:
    marker = item.get_closest_marker("xdist_group")
    return None if marker is None else marker.args[0]


def _turn(item: pytest.Item) -> int:
    if item.get_closest_marker("lab") is None:
        return 3
    if item.get_closest_marker("alone") is not None:
        return 2
    return 0 if item.get_closest_marker("xdist_group") is not None else 1


def _is_worker(config: pytest.Config) -> bool:
    return hasattr(config, "workerinput")


@pytest.fixture(scope="session")
def chosen(request: pytest.FixtureRequest) -> Chosen:
    """A function that says what of a module this process will run; nothing where xdist has not said yet."""

    def of(module: str) -> list[pytest.Item]:
        if _is_worker(request.config) and not request.config.getoption("loadgroup", False):
            return []
        return [item for item in request.session.items if item.path == Path(module)]

    return of


@pytest.fixture(scope="session")
def _warm_python_command() -> Iterator[Path]:
    with serve() as command:
        yield command


@pytest.fixture
def warm_python(_warm_python_command: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Make ``sys.executable`` start with its imports done. ``support.processes.warm_python`` has limits."""
    monkeypatch.setattr(sys, "executable", str(_warm_python_command))


@pytest.fixture
def empty_kernel_wheel(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Hide any installed kernel wheel behind an empty one, and return its folder."""
    return shadow_kernel_wheel(monkeypatch, tmp_path_factory.mktemp("kernel-wheel"))


@pytest.fixture(autouse=True)
def _prediction_defaults(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Disable the user's prediction cache, and strict mode's search for alternatives of vendor defaults.

    Each search costs up to several seconds, so only the tests that use ``default_alternatives`` perform it.
    """
    folder = caches.folder
    monkeypatch.setattr(caches, "folder", lambda name: _NO_FOLDER if name == "predictions" else folder(name))
    if "default_alternatives" not in request.fixturenames:
        monkeypatch.setattr(sensitivity, "STRICT_ALTERNATIVES", 0)


@pytest.fixture(autouse=True)
def _skip_without_rule_loading(monkeypatch: pytest.MonkeyPatch) -> None:
    """Skip a test of ``check-change`` that must load firewall rules, if this host cannot load them."""
    changes = sys.modules.get("_mcast_site.api.changes")  # the import would slow down unrelated selections
    if changes is None:
        return
    load = changes.load_in_namespace

    def load_or_skip(file: object) -> object:
        try:
            return load(file)
        except HostError as error:
            pytest.skip(str(error))

    monkeypatch.setattr(changes, "load_in_namespace", load_or_skip)


@pytest.fixture(autouse=True)
def _keep_installed_modules(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Let pytester unload only a test's own files.

    A lazy import keeps its reference to an unloaded module, so the next import would duplicate the classes.
    """
    if "pytester" not in request.fixturenames:
        return
    temporary = str(request.getfixturevalue("tmp_path_factory").getbasetemp())

    def is_installed(name: str) -> bool:
        return temporary not in repr(sys.modules[name])

    monkeypatch.setattr(
        "_pytest.pytester.SysModulesSnapshot", lambda preserve: SysModulesSnapshot(is_installed)
    )


@pytest.fixture
def default_alternatives() -> None:
    """Let commands predict as many alternatives of vendor defaults as they do for users."""


@pytest.fixture(autouse=True)
def _progress_is_silent(monkeypatch: pytest.MonkeyPatch) -> None:
    """Suppress progress lines, which would otherwise appear on standard error only on a slow host."""
    monkeypatch.setattr(progress, "_SILENT_S", math.inf)
    monkeypatch.setattr(heartbeat, "MAX_SILENCE_S", math.inf)


class Place:
    """The right of this process to run labs: beside those of others (LOCK_SH), or alone (LOCK_EX).

    Whoever has it goes before those who only compute, if the kernel lets it.
    """

    def __init__(self) -> None:
        self._file = Path(__file__).open(encoding="utf-8")  # noqa: SIM115  held until this process ends
        self._held = fcntl.LOCK_UN
        self._nice = os.getpriority(os.PRIO_PROCESS, 0)

    def take(self, wanted: int) -> None:
        """Wait until the others allow it."""
        if wanted == self._held:
            return
        fcntl.flock(self._file, wanted)
        self._held = wanted
        with suppress(PermissionError):
            os.setpriority(os.PRIO_PROCESS, 0, self._nice - (0 if wanted == fcntl.LOCK_UN else NICER))


_place = Place()


def _wanted(item: pytest.Item | None) -> int:
    if item is None or item.get_closest_marker("lab") is None:
        return fcntl.LOCK_UN
    return fcntl.LOCK_SH if item.get_closest_marker("alone") is None else fcntl.LOCK_EX


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_protocol(
    item: pytest.Item, nextitem: pytest.Item | None
) -> Generator[None, object, object]:
    """Hold the place for as long as labs follow each other, for some of the next one's may be under way."""
    _place.take(_wanted(item))
    gc.set_threshold(*(LAB_GC_THRESHOLDS if item.get_closest_marker("lab") else COMPUTING_GC_THRESHOLDS))
    try:
        return (yield)
    finally:
        if _wanted(nextitem) == fcntl.LOCK_UN:
            _place.take(fcntl.LOCK_UN)


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Summarise how labs and the model compare, and why tests were skipped."""
    found = Counter(
        value
        for reports in terminalreporter.stats.values()
        for report in reports
        if getattr(report, "when", "") == "call"
        for name, value in report.user_properties
        if name == "parity"
    )
    if found:
        words = ", ".join(f"{count} {value}" for value, count in found.most_common())
        terminalreporter.write_line(f"parity of lab and model: {words}")
    write_skip_summary(terminalreporter)


@pytest.fixture
def lines_run():
    """Calls something; returns its result and how many lines of Python it took, which no load changes."""

    def counted(call):
        lines = 0

        def count(_frame, event, _argument):
            nonlocal lines
            lines += event == "line"
            return count

        before = sys.gettrace()
        sys.settrace(count)
        try:
            return call(), lines
        finally:
            sys.settrace(before)

    return counted
