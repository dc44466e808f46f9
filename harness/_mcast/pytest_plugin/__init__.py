"""The pytest plugin, which collects ``*.scenario.yaml`` files and provides the ``mcast_lab`` fixture.

The labs run concurrently, and start before pytest reaches the corresponding test items.

The plugin is loaded into every pytest run in its environment, so at first it imports only pytest. Everything
else is imported when a YAML file or a test with the fixture is collected. Other tests, and
``*.scenario.yaml`` files that belong to other tools, are not affected.
"""

from collections.abc import Generator, Iterable, Iterator
from contextlib import AbstractContextManager, ExitStack, nullcontext
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from ..engine.long_lived import long_lived_objects
from ..scenario.file_names import SUFFIXES, YAML_SUFFIXES
from ..testing.lab_hooks import LAB_HOOKS, Opener
from .root_directory import check_option_values
from .shared import (
    ASSUMPTIONS,
    BACKEND_SETTING,
    CASE_FIXTURE,
    CHANGE,
    CHOSEN_LAB,
    DURATION,
    FAULT_CAUSE,
    FIXTURE,
    IS_CALLED_KEY,
    RUNNER_KEY,
    SEARCH_FIXTURE,
    SKIP_REASON,
    START_KEY,
    TOLD_KEY,
    controls_lab,
    selected_backends,
    tell,
)
from .summary import print_summary

if TYPE_CHECKING:
    from ..testing.fixture import Lab
    from .search_fixture import FaultSearch

MARKERS = (
    f"{FIXTURE}(scenario, backend, seeds, delays, shared, output_limit): the lab of the fixture",
    f"{SEARCH_FIXTURE}: a fault search, as opposed to the replay of a saved schedule",
    "scenario: a variant of a scenario file",
    "fault: a scenario variant that reproduces a fault",
    "fix: a scenario variant that fixes a fault",
    "control: a scenario variant that serves as a baseline for comparison",
)
LEFT_OUT_KEY: pytest.StashKey[dict[Path, None]] = pytest.StashKey()
"""Config stash key for files that are named like scenarios but belong to another tool."""
_UNCOLLECTED_KEY: pytest.StashKey[set[str]] = pytest.StashKey()
"""Config stash key for the warnings about files that were not collected, including those of xdist workers."""
_WORKER_WARNINGS = "harness_uncollected"
_WORKER_MESSAGES = "harness_told"


def pytest_addoption(parser: pytest.Parser) -> None:
    """Register the command-line options."""
    group = parser.getgroup("harness", "multicast scenarios")
    group.addoption(
        "--harness-backend",
        action="append",
        metavar="NAME",
        help="backend that runs the scenarios (default: the scenario's backend key, or auto, which "
        "selects the faster of netns and virtual; virtual:6.12 selects a specific kernel); "
        "repeat the option to run each variant on several backends",
    )
    parser.addini(
        BACKEND_SETTING, "the default of --harness-backend; auto yields to a scenario's backend key"
    )
    group.addoption(
        "--harness-compare",
        nargs="?",
        const="model",
        metavar="NAME",
        help="also run each variant on this backend (default: model), and fail if the results differ",
    )
    allow = "run the programs that scenario files list, with your permissions"
    group.addoption("--harness-allow-programs", action="store_true", help=allow)
    parser.addini("harness_allow_programs", allow, type="bool", default=False)
    group.addoption(
        "--harness-allow-host-control",
        action="store_true",
        help="let programs in labs set this host's clock, reboot it, load modules and use its watchdog",
    )
    group.addoption(
        "--harness-no-retry",
        action="store_true",
        help="do not retry a scenario run that delays on this host have disturbed",
    )
    group.addoption(
        "--harness-real-switch",
        metavar="SWITCH:PORT=INTERFACE,...",
        help="send the traffic through a real switch, in real time; PORT is a port or the host on that port",
    )
    group.addoption(
        "--harness-listen-first",
        metavar="DURATION",
        help="time to listen for other hosts on the real switch before each run",
    )
    group.addoption(
        "--harness-allow-other-hosts",
        action="store_true",
        help="send test traffic to the real switch even if other hosts are present, which it could disturb",
    )
    group.addoption("--harness-jobs", type=int, metavar="N", help="run at most N labs in parallel")
    group.addoption(
        "--harness-folder",
        type=Path,
        metavar="DIR",
        help="where to create the run folders (default: .harness)",
    )
    group.addoption(
        "--harness-require",
        action="store_true",
        default=True,
        help="fail the scenarios and labs that this host cannot run (default)",
    )
    group.addoption(
        "--harness-allow-skips",
        action="store_false",
        dest="harness_require",
        help="skip the scenarios and labs that this host cannot run, instead of failing them",
    )
    group.addoption(
        "--harness-strict", action="store_true", help="fail a scenario that passes but depends on assumptions"
    )
    group.addoption(
        "--harness-alternatives",
        type=int,
        metavar="N",
        help="predict up to N combinations of other values for the undocumented vendor defaults of each "
        "scenario (default: only with --harness-strict)",
    )
    group.addoption(
        "--harness-assumptions",
        action="store_true",
        help="list every assumption of every scenario instead of a summary",
    )
    group.addoption(
        "--harness-notes",
        action="store_true",
        help="list every note about the runs, such as the reasons for retries, also for tests that passed",
    )
    group.addoption(
        "--harness-hold",
        action="store_true",
        help="leave the first failed lab running after pytest exits; the report shows how to access it",
    )
    group.addoption(
        "--harness-pcap",
        action="append",
        default=[],
        metavar="SWITCH:PORT",
        help="capture the traffic on this port in each lab's run folder; can be repeated",
    )
    group.addoption(
        "--harness-html",
        type=Path,
        metavar="FILE",
        help="write the results as a single HTML file; see mcast report",
    )
    group.addoption(
        "--harness-shard",
        metavar="NUMBER/TOTAL",
        help="split the selected scenarios into TOTAL shards of similar duration, one per CI job, and run "
        "shard NUMBER (for example, 3/10); see mcast report merge",
    )
    group.addoption(
        "--harness-durations",
        type=Path,
        metavar="FILE",
        help="file of previous run durations; it is read with --harness-shard, and written without it",
    )
    group.addoption(
        "--harness-seed", type=int, metavar="SEED", help="override the random seeds in the scenario files"
    )


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """Discard an earlier HTML report before a conftest.py or a usage error can end the session."""
    options = early_config.known_args_namespace
    if options.harness_html and not (
        options.help or options.version or options.markers or options.collectonly
    ):
        from ..output import PAGE, without_earlier_report  # noqa: PLC0415  needed only with this option

        stack = ExitStack()
        early_config.add_cleanup(stack.close)
        file = early_config.invocation_params.dir / options.harness_html
        stack.enter_context(without_earlier_report(file, PAGE, map(Path, options.file_or_dir)))


def pytest_configure(config: pytest.Config) -> None:
    """Register the markers and optional plugins, and reject unknown backends."""
    if not _is_worker(config):
        check_option_values(config)
    for marker in MARKERS:
        config.addinivalue_line("markers", marker)
    wanted = selected_backends(config)
    compare = config.getoption("--harness-compare")
    if compare and config.getoption("--harness-hold"):
        raise pytest.UsageError(
            "--harness-hold cannot be combined with --harness-compare, "
            "because a comparison needs a finished run"
        )
    if wanted or compare:
        _check_backends(wanted, compare, is_option=bool(config.getoption("--harness-backend")))
    if ports := config.getoption("--harness-pcap"):
        _check_captures(ports, [*wanted, compare] if wanted and compare else wanted)
    if config.getoption("--harness-real-switch") is not None:
        from .real_switch import RealSwitchPlugin  # noqa: PLC0415  needed only with this option

        config.pluginmanager.register(RealSwitchPlugin(config), "harness-real-switch")
    if (shard := config.getoption("--harness-shard")) is not None:
        from .shard import ShardPlugin  # noqa: PLC0415  needed only with this option

        config.pluginmanager.register(ShardPlugin(config, shard), "harness-shard")
    if (html := config.getoption("--harness-html")) is not None:
        from .html import HtmlReportPlugin  # noqa: PLC0415  needed only with this option

        config.pluginmanager.register(HtmlReportPlugin(config.invocation_params.dir / html), "harness-html")


def _check_backends(wanted: list[str], compare: str | None, *, is_option: bool) -> None:
    """Raise UsageError if a backend does not exist or two backends cannot be compared."""
    from ..engine.runner import backends, session  # noqa: PLC0415  needed only with this option

    for name in wanted:
        if not backends.is_selectable(name):
            source = "--harness-backend" if is_option else BACKEND_SETTING
            raise pytest.UsageError(f"{source}: {backends.UnknownBackendError(name)}")
    if compare is None:
        return
    if not backends.is_selectable(compare):
        hint = (
            ""
            if "/" not in compare
            else "; put file paths before this option, or use --harness-compare=model"
        )
        raise pytest.UsageError(f"--harness-compare: {backends.UnknownBackendError(compare)}{hint}")
    for name in wanted or [backends.AUTO]:
        try:
            session.order_backends(name, compare)
        except ValueError as error:
            raise pytest.UsageError(f"--harness-compare: {error}") from None


def _check_captures(ports: list[str], wanted: list[str]) -> None:
    """Raise UsageError if a port is malformed, or if none of the selected backends builds a lab."""
    from ..engine.runner import backends, captures  # noqa: PLC0415  needed only with this option
    from ..errors import ArgumentError  # noqa: PLC0415

    try:
        for port in ports:
            captures.parse_port(port)
    except ArgumentError as error:
        raise pytest.UsageError(f"--harness-pcap: {error}") from None
    if wanted and all(map(backends.is_simulated, wanted)):
        raise pytest.UsageError(
            f"--harness-pcap requires a lab, but the {wanted[0]} backend does not build one; "
            f"use --harness-backend {backends.NETNS}"
        )


class ScenarioFile(pytest.File):
    """The collector for one ``*.scenario.yaml`` file. pytest also creates it for unselected files."""

    def collect(self) -> Iterable[pytest.Item]:
        """Return the items of all variants. Raises CollectError, which lists all errors of the file."""
        with long_lived_objects():
            from .items import collect_variants  # noqa: PLC0415  needed only for scenario files

        return collect_variants(self)


def pytest_collect_file(file_path: Path, parent: pytest.Collector) -> pytest.Collector | None:
    """Return a collector for a file if it is a multicast-harness scenario. Otherwise, return None."""
    if not file_path.name.endswith(SUFFIXES):
        if file_path.suffix.lower() not in YAML_SUFFIXES:
            return None
        from .misnamed_files import collect_misnamed  # noqa: PLC0415  needed only for YAML files

        return collect_misnamed(file_path, parent)
    from ..scenario.ownership import is_scenario_file  # noqa: PLC0415  needed only for scenario files

    if not is_scenario_file(file_path):
        parent.config.stash.setdefault(LEFT_OUT_KEY, {})[file_path] = None
        return None
    collector: pytest.Collector = ScenarioFile.from_parent(parent, path=file_path)
    return collector


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Repeat a test that uses one of the fixtures for each of its seeds, backends and saved schedules."""
    if FIXTURE in metafunc.fixturenames:
        from .lab_cases import parametrize  # noqa: PLC0415  needed only for such tests

        parametrize(metafunc)
    if SEARCH_FIXTURE in metafunc.fixturenames:
        from . import search_fixture  # noqa: PLC0415  needed only for such tests

        search_fixture.parametrize(metafunc)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Remove the scenario items that have no expectations and only define the network of a test."""
    requests = (item.request for item in items if START_KEY in item.stash)  # type: ignore[attr-defined]
    if not all(request.plan.expectations for request in requests):
        from .network_files import without_networks  # noqa: PLC0415  needed only for such files

        items[:] = without_networks(items)


@pytest.fixture(name=CASE_FIXTURE)
def _lab_case(request: pytest.FixtureRequest) -> object:
    """Carry the backend and the seed of a test, which leaves the parameter of ``mcast_lab`` to the user."""
    return getattr(request, "param", None)


@pytest.fixture
def mcast_lab(request: pytest.FixtureRequest, _mcast_lab_case: object) -> Iterator[Lab]:
    """Provide a lab in which the test can run programs.

    The ``mcast_lab`` marker or an indirect parameter selects the scenario.
    """
    from .lab_fixture import provide  # noqa: PLC0415  needed only for such tests

    yield from provide(request)


@pytest.fixture
def mcast_search(request: pytest.FixtureRequest) -> Iterator[FaultSearch]:
    """Provide a function that searches for faults. The ``mcast_lab`` marker selects the scenario."""
    from .search_fixture import provide  # noqa: PLC0415  needed only for such tests

    yield from provide(request)


@pytest.hookimpl(tryfirst=True)
def pytest_runtestloop(session: pytest.Session) -> None:
    """Start the labs of the selected test items before pytest's own test loop runs."""
    if session.config.option.collectonly or _collection_failed(session):
        return
    if RUNNER_KEY in session.config.stash:
        from .items import prepare_labs  # noqa: PLC0415  needed only for scenario files

        prepare_labs(session)
    if _is_worker(session.config):
        return
    for item in session.items:
        start = item.stash.get(START_KEY, None)
        if start is not None:
            start()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item, nextitem: pytest.Item | None) -> None:
    """In an xdist worker, start the labs of the current and the next test item.

    A worker receives its items one at a time, so it cannot start all labs in advance.
    """
    if not _is_worker(item.config):
        return
    for near in (item, nextitem):
        start = near.stash.get(START_KEY, None) if near is not None else None
        if start is not None:
            start()


@pytest.hookimpl(wrapper=True, specname="pytest_runtest_protocol")
def pytest_follow_open_lab(item: pytest.Item) -> Generator[None, object, object]:
    """Take part in each ``open_lab`` call during the set-up, the call and the teardown of a test."""
    if controls_lab(item) and not item.config.pluginmanager.has_plugin(FIXTURE):
        _prepare_first_lab(item)
    LAB_HOOKS.append(partial(_open_own_lab, item))
    try:
        return (yield)
    finally:
        LAB_HOOKS.pop()


def _prepare_first_lab(item: pytest.Item) -> None:
    """Import and register the plugins that follow labs, while the kernel of the first test boots."""
    from ..engine.runner.backends import booting_for_test  # noqa: PLC0415  needed only for such tests
    from .lab_cases import first_backend  # noqa: PLC0415

    is_skipped = item.get_closest_marker("skip") is not None
    with nullcontext() if is_skipped else booting_for_test(first_backend(item)), long_lived_objects():
        from . import lab_fixture, open_labs  # noqa: F401, PLC0415  the fixture is needed next

    open_labs.open_labs_of(item.config)


def _open_own_lab(item: pytest.Item, opener: Opener, given: dict[str, Any]) -> AbstractContextManager[Lab]:
    from .open_labs import open_labs_of  # noqa: PLC0415  needed only for such tests

    return open_labs_of(item.config).open_own(item, opener, given)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None]:
    """Check the labs that a passing test has used. Their plugin may be registered only during the test."""
    __tracebackhide__ = True
    item.stash[IS_CALLED_KEY] = True
    try:
        yield
    finally:
        del item.stash[IS_CALLED_KEY]
    if (labs := item.config.pluginmanager.getplugin(FIXTURE)) is not None:
        labs.check(item)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Attach the assumptions of a scenario, or the reason for its skip, to its pytest report."""
    report = yield
    if hasattr(report, "wasxfail") and call.excinfo is not None:
        from .host_errors import reject_expected_failure  # noqa: PLC0415  needed only for such tests

        reject_expected_failure(item, report, call.excinfo.value)
    if report.skipped and isinstance(report.longrepr, tuple) and _uses_harness(item):
        setattr(report, SKIP_REASON, report.longrepr[2].removeprefix("Skipped: "))
    outcome = getattr(item, "outcome", None) if START_KEY in item.stash else None
    if outcome is not None and outcome.status is not None and call.when == "call":
        from ..reporting.text.outcomes import listed_assumptions  # noqa: PLC0415  needed only for scenarios

        setattr(report, ASSUMPTIONS, [assumption.as_data() for assumption in listed_assumptions(outcome)])
    return report


@pytest.hookimpl(wrapper=True)
def pytest_report_teststatus(report: pytest.CollectReport | pytest.TestReport) -> Generator[None, Any, Any]:
    """Add the simulated time, the lab of ``auto`` and a fault's cause to the word that ``-v`` prints."""
    status = yield
    if not hasattr(report, ASSUMPTIONS) or status[2] != "PASSED":
        return status
    properties = dict(report.user_properties)
    if DURATION not in properties:
        return status
    cause = f" (cause: {properties[FAULT_CAUSE]})" if FAULT_CAUSE in properties else ""
    change = f" ({properties[CHANGE]})" if CHANGE in properties else ""
    lab = f" on {properties[CHOSEN_LAB]}" if CHOSEN_LAB in properties else ""
    return (*status[:2], f"PASSED ({properties[DURATION]:.10g} s simulated{lab}){cause}{change}")


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Cancel the labs that are still queued or running, and wait for their processes to exit.

    Labs remain after ``-x`` or Ctrl-C, for example.
    """
    runner = session.config.stash.get(RUNNER_KEY, None)
    if runner is not None:
        runner.close()
        tell(session.config, runner.problem, runner.describe_slowdown())
    uncollected = session.config.stash.setdefault(_UNCOLLECTED_KEY, set())
    uncollected.update(_describe_uncollected(session))
    if hasattr(session.config, "workeroutput"):
        session.config.workeroutput[_WORKER_WARNINGS] = list(uncollected)
        session.config.workeroutput[_WORKER_MESSAGES] = list(session.config.stash.get(TOLD_KEY, ()))


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node: Any) -> None:
    """Collect the terminal summary messages of an xdist worker that has exited.

    A worker that crashed provides no messages.
    """
    output = getattr(node, "workeroutput", {})
    tell(node.config, *output.get(_WORKER_MESSAGES, ()))
    node.config.stash.setdefault(_UNCOLLECTED_KEY, set()).update(output.get(_WORKER_WARNINGS, ()))


def pytest_terminal_summary(
    terminalreporter: pytest.TerminalReporter, exitstatus: int, config: pytest.Config
) -> None:
    """Print the notes about scenario runs, such as retries, and the assumptions of the results."""
    messages = list(config.stash.get(TOLD_KEY, {}))
    warnings = sorted(config.stash.get(_UNCOLLECTED_KEY, ()))
    print_summary(terminalreporter, messages, passed=exitstatus == pytest.ExitCode.OK, warnings=warnings)


def _describe_uncollected(session: pytest.Session) -> Iterator[str]:
    """Yield a warning about other tools' scenario files, unless the session only runs unrelated tests."""
    stash = session.config.stash
    foreign = stash.get(LEFT_OUT_KEY, {})
    if not foreign or (RUNNER_KEY not in stash and session.testscollected):
        return
    from ..engine.runner.paths import relative_path  # noqa: PLC0415  needed only for scenario files
    from ..scenario.ownership import describe_skipped_files  # noqa: PLC0415

    yield describe_skipped_files(map(relative_path, foreign))


def _uses_harness(item: pytest.Item) -> bool:
    return START_KEY in item.stash or item.get_closest_marker(FIXTURE) is not None


def _collection_failed(session: pytest.Session) -> bool:
    return bool(session.testsfailed) and not session.config.option.continue_on_collection_errors


def _is_worker(config: pytest.Config) -> bool:
    return hasattr(config, "workerinput")
