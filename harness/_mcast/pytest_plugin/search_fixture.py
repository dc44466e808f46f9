"""The implementation of the ``mcast_search`` fixture, which is imported only if a test uses it."""

import shlex
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from ..api.searching import SCHEDULES_FOLDER, search_faults, variant_in
from ..engine.runner.paths import relative_path
from ..errors import ArgumentError, ExitCode
from ..search.faults.loop import Budget, import_generator
from ..search.faults.nemesis import Experiment, Invariant
from ..search.faults.result import ENVIRONMENT_NOTES, LIMITS, SearchFailure, SearchResult
from ..search.faults.space import Faults
from ..testing.fixture import LabFailure
from ..text import count
from ..verdict.acceptance import unaccepted
from . import lab_cases, lab_fixture, lab_results
from .lab_options import HOLD, PCAP, reject_options
from .open_labs import ASSUMED_KEY
from .progress import show_progress
from .shared import REMARK, SEARCH_FIXTURE, tell

_PROGRESS_EVERY_S = 10.0


def parametrize(metafunc: pytest.Metafunc) -> None:
    """Create a test for each search, and a regression test for each schedule that a search has saved."""
    marks = getattr(pytest.mark, SEARCH_FIXTURE)
    cases = lab_cases.cases(metafunc)
    values = [pytest.param(case, id=_search_id(case.name), marks=marks) for case in cases]
    saved = sorted(_schedules_folder(metafunc.definition).glob("*.json"))
    values += [pytest.param(path, id=path.stem) for path in saved]
    metafunc.parametrize(SEARCH_FIXTURE, values, indirect=True)
    plugins = metafunc.config.pluginmanager
    if not plugins.has_plugin(SEARCH_FIXTURE):
        plugins.register(_SchedulePlugin(), SEARCH_FIXTURE)


class _SchedulePlugin:
    """The hook that only sessions with ``mcast_search`` tests need."""

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        """Run each saved schedule only with its test parameters, or with all if those no longer exist."""
        replays: dict[Path, list[pytest.Function]] = {}
        for item in items:
            if isinstance(item, pytest.Function) and hasattr(item, "callspec"):
                value = item.callspec.params.get(SEARCH_FIXTURE)
                if isinstance(value, Path):
                    replays.setdefault(value, []).append(item)
        removed: set[pytest.Item] = set()
        for path, tests in replays.items():
            with suppress(ArgumentError):  # the tests report an invalid file
                parameters = Experiment.read(path).parameters
                others = [test for test in tests if _replace_own_id(test) != parameters]
                if len(others) < len(tests):
                    removed.update(others)
        items[:] = [item for item in items if item not in removed]


def provide(request: pytest.FixtureRequest) -> Iterator[FaultSearch]:
    """Provide the fixture. The lab of a saved schedule stays open until the test has been reported."""
    with ExitStack() as labs:
        yield FaultSearch(request, labs)


class FaultSearch:
    """The type of the ``mcast_search`` fixture."""

    def __init__(self, request: pytest.FixtureRequest, labs: ExitStack) -> None:
        self._request = request
        self._labs = labs
        self._shown_s = time.monotonic()
        self.was_called = False

    def __call__(
        self,
        invariant: Invariant | None = None,
        *,
        faults: Faults | None = None,
        budget: Budget | None = None,
        save: bool = True,
    ) -> None:
        """Search for faults that violate ``invariant``, or else the expectations of the marker's scenario.

        Raises SearchFailure unless the search passes. In the test for a saved schedule, only that schedule
        runs, and the invariant's exceptions propagate.
        """
        __tracebackhide__ = True
        self.was_called = True
        if isinstance(self._request.param, Path):
            if invariant is None:
                pytest.fail(f"{self._request.param} is a schedule for a function; remove it", pytrace=False)
            self._replay(Experiment.read(self._request.param), invariant)
            return
        import_generator()  # unlike a host without labs, a missing dependency must not skip the test
        item, config = self._request.node, self._request.config
        scenario, options = lab_fixture.lab_arguments(self._request)
        reject_options(config, HOLD, subject="a fault search, but only its saved schedules")
        if invariant is None:
            reject_options(config, PCAP, subject="a fault search without a function")
            del options["shared"], options["name"], options["pcap"]  # the scenario file determines these
        with lab_fixture.reporting_errors(config):
            result = search_faults(
                scenario,
                invariant,
                faults=faults,
                budget=budget,
                save=save,
                schedules_folder=_schedules_folder(item),
                parameters=_replace_own_id(item),
                shard=config.getoption("--harness-shard") or "",
                allow_programs=config.getoption("--harness-allow-programs")
                or config.getini("harness_allow_programs"),
                on_progress=self._show_progress,
                on_real_time=partial(lab_fixture.note_real_time, config),
                **options,
            )
        result.strict = config.getoption("--harness-strict")
        self._report(result, is_function=invariant is not None)

    def _replay(self, saved: Experiment, invariant: Invariant) -> None:
        """Run a saved schedule. Its lab opens only now, to receive the variables that the test has set."""
        __tracebackhide__ = True
        request = self._request
        scenario, options = lab_fixture.lab_arguments(request)
        with lab_fixture.reporting_errors(request.config):
            variant = variant_in(scenario, options["directory"])

        def run(experiment: Experiment) -> None:
            __tracebackhide__ = True
            with suppress(LabFailure):  # from an attempt in the wrong environment
                self._labs.close()
            provider = contextmanager(lab_fixture.provide)(
                request, lambda _, **arguments: experiment.open_lab(variant, **arguments)
            )
            experiment.run(invariant, self._labs.enter_context(provider))
            if not saved.environment and not variant.scenario.environment:
                request.node.user_properties.append(
                    (REMARK, ENVIRONMENT_NOTES[experiment.environment or "fixed"])
                )

        saved.replay(run, invariant, variant, options)

    def _report(self, result: SearchResult, *, is_function: bool) -> None:
        __tracebackhide__ = True
        item, config = self._request.node, self._request.config
        text = result.text(all_assumptions=config.getoption("--harness-assumptions"))
        replay = ""
        if result.saved is not None and is_function:
            file = relative_path(item.path, config.invocation_params.dir)
            test = item.nodeid.partition("::")[2].partition("[")[0]
            selection = [f"{file}::{test}", "-k", result.saved.stem]
            if _replace_own_id(item):
                selection = [f"{file}::{test}[{_replace_own_id(item, result.saved.stem)}]"]
            replay = shlex.join(("pytest", *selection, f"--harness-backend={result.backend}"))
            text += f"\nreplay: {replay}"
        item.stash[ASSUMED_KEY] = unaccepted(result.assumptions, result.accepted)
        lab_results.attach(item, None, backend=result.backend, replay=replay, note=result.summary)
        if result.failure is not None and result.failure.folder is not None:
            lab_results.copy_lab(item, result.failure.folder)
        if result.interrupted:
            tell(config, text)
            raise KeyboardInterrupt
        if result.exit_code is not ExitCode.PASSED:
            raise SearchFailure(result, text)
        item.user_properties.append((REMARK, "; ".join((result.summary, *result.caveats))))
        if not config.getoption("--harness-notes"):
            passed = count(len(result.passed), "schedule")
            tell(config, f"{item.nodeid}: {passed} passed; not tested: {', '.join(LIMITS.values())}")

    def _show_progress(self, activity: str) -> None:
        if time.monotonic() >= self._shown_s + _PROGRESS_EVERY_S:
            self._shown_s = time.monotonic()
            show_progress(self._request.config, f"{self._request.node.name}: {activity}")


def _search_id(case_name: str) -> str:
    return f"search-{case_name}".rstrip("-")


def _replace_own_id(item: pytest.Function, replacement: str = "") -> str:
    """Return the ID of a test's parameters, with this fixture's part replaced or removed."""
    value: Any = item.callspec.params[SEARCH_FIXTURE]
    own = value.stem if isinstance(value, Path) else _search_id(value.name)
    before, _, after = f"-{item.callspec.id}-".partition(f"-{own}-")
    return "-".join(filter(None, (before[1:], replacement, after[:-1])))


def _schedules_folder(item: pytest.Function) -> Path:
    names = (item.path.stem, *([item.cls.__name__] if item.cls else []), item.originalname)
    return item.path.parent / SCHEDULES_FOLDER / ".".join(names)
