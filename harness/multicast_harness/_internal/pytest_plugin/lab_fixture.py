"""The implementation of the ``mcast_lab`` fixture, which is imported only if a test uses it."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager
from dataclasses import dataclass
from functools import partial
from itertools import product
from pathlib import Path
from typing import Any

import pytest

from ..assumptions import Assumption
from ..engine.common.programs import DATE_VARIABLE
from ..engine.runner import backends
from ..engine.runner.paths import relative_path
from ..errors import ArgumentError, HostError, ImageError, ScenarioError
from ..reporting.text.assumptions import accept_hint
from ..scenario.variant_path import split
from ..testing.fixture.lab import Lab, open_lab
from .host_errors import may_skip, with_pytest_remedy
from .lab_results import attach, folder_name, id_of, labs_folder, recorder_of
from .progress import show_progress
from .shared import ASSUMPTIONS, FIXTURE, SEARCH_FIXTURE, START_KEY, selected_backends, tell

ASSUMED_KEY: pytest.StashKey[tuple[Assumption, ...]] = pytest.StashKey()
"""The item stash key for the assumptions of a test whose labs have already closed."""
_LAB_KEY: pytest.StashKey[Lab] = pytest.StashKey()
_LAB_OPTIONS = ("delays", "shared", "output_limit")
_OPTIONS = ("backend", "seeds", *_LAB_OPTIONS)
_USAGE = f'@pytest.mark.{FIXTURE}("FILE::VARIANT")'
_HOST_CONTROL = "--harness-allow-host-control"
_PCAP = "--harness-pcap"


@dataclass(frozen=True, slots=True, kw_only=True)
class _Case:
    """The backend and seed for one run of a parametrized test. None selects the default."""

    backend: str | None
    seed: int | None
    name: str = ""
    """The ID of the run, which is empty if the test is not repeated."""


def parametrize(metafunc: pytest.Metafunc) -> None:
    """Repeat a test for each of its seeds, and for each backend if the command line selects several."""
    if values := [pytest.param(case, id=case.name) for case in cases(metafunc) if case.name]:
        metafunc.parametrize(FIXTURE, values, indirect=True)


def cases(metafunc: pytest.Metafunc) -> list[_Case]:
    """Return each run of a test."""
    config = metafunc.config
    _register_plugin(config)
    marker = metafunc.definition.get_closest_marker(FIXTURE)
    options = {} if marker is None else marker.kwargs
    names: Sequence[str | None] = selected_backends(config) or [None]
    if options.get("backend"):
        names = [options["backend"]]
    seeds = options.get("seeds")
    if seeds is not None and (not isinstance(seeds, range | list | tuple) or not seeds):
        pytest.fail(f"{metafunc.definition.nodeid}: seeds must be a non-empty list or range", pytrace=False)
    found = []
    for name, seed in product(names, seeds or [None]):
        parts = (name if len(names) > 1 else "", f"seed{seed}" if seeds else "")
        found.append(_Case(backend=name, seed=seed, name="-".join(filter(None, parts))))
    return found


def _register_plugin(config: pytest.Config) -> None:
    if not config.pluginmanager.has_plugin(FIXTURE):
        config.pluginmanager.register(_LabPlugin(), FIXTURE)
        recorder_of(config)


def lab_arguments(request: pytest.FixtureRequest) -> tuple[Any, dict[str, Any]]:
    """Return the scenario in a test's marker, and the other arguments for ``open_lab``."""
    item, config = request.node, request.config
    marker = item.get_closest_marker(FIXTURE)
    if marker is None or len(marker.args) != 1:
        pytest.fail(
            f"the {request.fixturename} fixture needs a scenario; add {_USAGE} to the test", pytrace=False
        )
    if unknown := sorted(marker.kwargs.keys() - set(_OPTIONS)):
        pytest.fail(
            f"unknown {FIXTURE} option {unknown[0]!r}; use one of: {', '.join(_OPTIONS)}", pytrace=False
        )
    only = marker.kwargs.get("backend") or next(iter(selected_backends(config)), None)
    parameter = getattr(request, "param", None)
    case = parameter if isinstance(parameter, _Case) else _Case(backend=only, seed=None)
    override = config.getoption("--harness-seed")
    options = {name: marker.kwargs[name] for name in _LAB_OPTIONS if name in marker.kwargs}
    temporary = request.getfixturevalue("tmp_path_factory").getbasetemp()
    shared = options.get("shared", ())
    options["shared"] = (
        config.rootpath,
        temporary,
        *((shared,) if isinstance(shared, str | Path) else shared),
    )
    return marker.args[0], options | {
        "backend": case.backend,
        "seed": case.seed if override is None else override,
        "directory": item.path.parent,
        "folder": labs_folder(config),
        "name": folder_name(item),
        "allow_host_control": config.getoption(_HOST_CONTROL),
        "pcap": config.getoption(_PCAP),
    }


@contextmanager
def reporting_errors(config: pytest.Config) -> Iterator[None]:
    """Skip a test that this host cannot run, and fail a test with invalid input without a traceback."""
    try:
        yield
    except HostError as error:
        if may_skip(config, error):
            pytest.skip(str(error))
        raise pytest.fail.Exception(str(with_pytest_remedy(error)), pytrace=False) from None
    except ArgumentError as error:
        if error.parameter != "pcap":
            raise
        raise pytest.fail.Exception(f"{_PCAP}: {error}", pytrace=False) from None
    except (ImageError, ScenarioError, backends.UnknownBackendError) as error:
        raise pytest.fail.Exception(str(error), pytrace=False) from None


def note_real_time(config: pytest.Config) -> None:
    """Report once, in the terminal summary, that the default backend has fallen back to real time."""
    tell(config, backends.describe_missing_kernel("the labs ran in real time and cannot be replayed exactly"))


def provide(
    request: pytest.FixtureRequest, opener: Callable[..., AbstractContextManager[Lab]] | None = None
) -> Iterator[Lab]:
    """Build the lab that a test's marker describes, and tear it down after the test."""
    item, config = request.node, request.config
    _register_plugin(config)  # the collection does not see a call of getfixturevalue
    scenario, options = lab_arguments(request)
    with ExitStack() as stack:
        # pytest reports nothing after Ctrl-C, so replace the result that the lab stores when it closes.
        stack.callback(recorder_of(config).save, item)
        with reporting_errors(config):
            lab = stack.enter_context(
                (opener or open_lab)(scenario, on_progress=partial(show_progress, request.config), **options)
            )
        if options["backend"] is None and lab.backend != backends.VIRTUAL:
            note_real_time(config)
        attach(item, lab.folder, replay=_replay(item, lab))
        item.stash[_LAB_KEY] = lab
        stack.callback(item.stash.__delitem__, _LAB_KEY)
        item.user_properties += [
            ("backend", lab.backend),
            ("seed", lab.seed),
            ("run_folder", str(lab.folder)),
        ]
        yield lab


class _LabPlugin:
    """The hooks that only sessions with ``mcast_lab`` tests need."""

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        """Remove scenario items that have no expectations and only define the network for a test."""
        networks = {
            (item.path.parent / split(str(marker.args[0]), item.path.parent)[0]).resolve()
            for item in items
            for marker in item.iter_markers(FIXTURE)
            if marker.args and isinstance(marker.args[0], str | Path)
        }

        def is_only_a_network(item: pytest.Item) -> bool:
            request = getattr(item, "request", None) if START_KEY in item.stash else None
            return request is not None and not request.plan.expectations and item.path.resolve() in networks

        items[:] = [item for item in items if not is_only_a_network(item)]

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_call(self, item: pytest.Item) -> Generator[None, None, None]:
        """Fail an otherwise passing test if a program has exited unexpectedly, or if its search never ran."""
        __tracebackhide__ = True
        yield
        search = getattr(item, "funcargs", {}).get(SEARCH_FIXTURE)
        if search is not None and not search.was_called:
            pytest.fail(f"the test requests {SEARCH_FIXTURE}, but never calls it", pytrace=False)
        if (lab := item.stash.get(_LAB_KEY, None)) is not None:
            lab.check()
            item.user_properties += [("accepted", str(entry)) for entry in lab.accepted]
            if item.config.getoption("--harness-strict") and (assumptions := lab.open_assumptions):
                listed = "\n".join((*map(str, assumptions), *accept_hint(assumptions)))
                pytest.fail(f"the test passed but depends on assumptions:\n{listed}", pytrace=False)

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(
        self, item: pytest.Item, call: pytest.CallInfo[None]
    ) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        """Attach the lab's assumptions to a test's report, and the lab's state if the test has failed."""
        report = yield
        lab = item.stash.get(_LAB_KEY, None)
        if call.when == "call":
            assumptions = item.stash.get(ASSUMED_KEY, None) if lab is None else lab.open_assumptions
            if assumptions is not None:
                setattr(report, ASSUMPTIONS, [assumption.as_data() for assumption in assumptions])
        if lab is None or call.when == "teardown":
            return report
        if call.excinfo is not None and not call.excinfo.errisinstance(pytest.skip.Exception):
            lab._session.dismiss_failures()  # avoid a second failure in the teardown; the report lists exits
        if report.failed and hasattr(report.longrepr, "addsection"):
            state = f"{lab.describe()}\nreplay: {_replay(item, lab)}"
            report.longrepr.addsection(FIXTURE, state)  # type: ignore[union-attr]
        return report


def _replay(item: pytest.Item, lab: Lab) -> str:
    """Return the shell command that repeats a test with the same backend, seed and date."""
    config = item.config
    names = config.getoption("--harness-backend") or [backends.AUTO]
    if names == [backends.AUTO]:
        names = [lab.backend]
    date = [f"{DATE_VARIABLE}={lab.start_date}"] if lab.backend.startswith(backends.VIRTUAL) else []
    options = [*(f"--harness-backend={name}" for name in names), f"--harness-seed={lab.seed}"]
    if config.getoption(_HOST_CONTROL):
        options.append(_HOST_CONTROL)
    options += (f"{_PCAP}={port}" for port in config.getoption(_PCAP))
    test = f"{relative_path(item.path, config.invocation_params.dir)}::{id_of(item).partition('::')[2]}"
    return shlex.join((*date, "pytest", test, *options))
