"""The implementation of the ``mcast_lab`` fixture, which is imported only if a test uses it."""

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from functools import partial
from typing import Any

import pytest

from ..api.inspecting import DeferredInspector
from ..engine.lab_choice import LONG_RUN_S, REAL_TIME_LIMITS
from ..engine.runner import backends
from ..errors import ArgumentError, HostError, ImageError, ScenarioError
from ..testing.fixture import Lab, open_lab
from .host_errors import may_skip, with_pytest_remedy
from .lab_cases import Case, first_backend
from .lab_options import HOST_CONTROL, PCAP, reject_options, salt_of, shared_paths
from .lab_results import attach, folder_name, recorder_of
from .open_labs import open_labs_of, replay_command
from .progress import show_progress
from .runner import labs_folder
from .shared import CASE_FIXTURE, FIXTURE, tell

_LAB_OPTIONS = ("delays", "shared", "output_limit")
_OPTIONS = ("backend", "seeds", *_LAB_OPTIONS)
_USAGE = f'@pytest.mark.{FIXTURE}("FILE::VARIANT")'
_ANNOUNCED = pytest.StashKey[bool]()


def lab_arguments(request: pytest.FixtureRequest) -> tuple[Any, dict[str, Any]]:
    """Return the scenario of a test, and the other arguments for ``open_lab``."""
    item, config = request.node, request.config
    reject_options(config)
    marker = item.get_closest_marker(FIXTURE)
    arguments = [] if marker is None else list(marker.args)
    keywords = {} if marker is None else marker.kwargs
    parameter = getattr(request, "param", None)
    if request.fixturename == FIXTURE:
        arguments = [request.param] if hasattr(request, "param") else arguments
        parameter = request.getfixturevalue(CASE_FIXTURE)
    if len(arguments) != 1:
        pytest.fail(
            f"the {request.fixturename} fixture needs a scenario; add {_USAGE} to the test", pytrace=False
        )
    if unknown := sorted(keywords.keys() - set(_OPTIONS)):
        pytest.fail(
            f"unknown {FIXTURE} option {unknown[0]!r}; use one of: {', '.join(_OPTIONS)}", pytrace=False
        )
    case = parameter if isinstance(parameter, Case) else Case(backend=first_backend(item), seed=None)
    override = config.getoption("--harness-seed")
    options = {name: keywords[name] for name in _LAB_OPTIONS if name in keywords}
    options["shared"] = shared_paths(config, options.get("shared", ()))
    return arguments[0], options | {
        "backend": case.backend,
        "seed": case.seed if override is None else override,
        "directory": item.path.parent,
        "folder": labs_folder(config),
        "name": folder_name(item),
        "allow_host_control": config.getoption(HOST_CONTROL),
        "pcap": config.getoption(PCAP),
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
        if error.parameter not in {"pcap", "scenario"}:
            raise
        source = PCAP if error.parameter == "pcap" else FIXTURE
        raise pytest.fail.Exception(f"{source}: {error}", pytrace=False) from None
    except (ImageError, ScenarioError, backends.UnknownBackendError) as error:
        raise pytest.fail.Exception(str(error), pytrace=False) from None


def note_real_time(config: pytest.Config) -> None:
    """Report once, in the terminal summary, that the default backend has fallen back to real time."""
    tell(config, backends.describe_missing_kernel(REAL_TIME_LIMITS))


def announce_long_wait(config: pytest.Config, duration_s: float) -> None:
    """Print the note about virtual time before the first wait that can take more than a minute."""
    if duration_s > LONG_RUN_S and not config.stash.get(_ANNOUNCED, False):
        config.stash[_ANNOUNCED] = True
        if note := backends.describe_missing_kernel(f"this wait takes up to {duration_s:g} s in real time"):
            show_progress(config, f"{note}\n")


def provide(
    request: pytest.FixtureRequest, opener: Callable[..., AbstractContextManager[Lab]] | None = None
) -> Iterator[Lab]:
    """Build the lab that a test's marker describes, and tear it down after the test."""
    item, config = request.node, request.config
    scenario, options = lab_arguments(request)
    options |= {"on_progress": partial(show_progress, config), "on_note": partial(tell, config)}
    if opener is None:  # a saved schedule must behave as in the search, which is another test
        options["salt"] = salt_of(item)
    with ExitStack() as stack:
        # pytest reports nothing after Ctrl-C, so replace the result that the lab stores when it closes.
        stack.callback(recorder_of(config).save, item)
        with reporting_errors(config):
            lab = stack.enter_context((opener or open_lab)(scenario, **options))
        if options["backend"] is None and lab.backend != backends.VIRTUAL:
            lab._session.on_wait = partial(announce_long_wait, config)
        lab._session.inspector = DeferredInspector()
        attach(item, lab.folder, replay=replay_command(item, lab))
        stack.enter_context(open_labs_of(config).following(item, lab))
        item.user_properties += [
            ("backend", lab.backend),
            ("seed", lab.seed),
            ("run_folder", str(lab.folder)),
        ]
        yield lab
