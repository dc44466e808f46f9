"""Follow the labs of Python tests: check them after each test, and describe or hold them after a failure.

A lab comes from the ``mcast_lab`` fixture or from ``open_lab``, and several tests may share it.
"""

import shlex
from collections.abc import Generator, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from typing import Any

import pytest

from ..assumptions import Assumption
from ..engine.common.programs import DATE_VARIABLE
from ..engine.runner import backends
from ..engine.runner.paths import relative_path
from ..errors import HarnessError, HostError
from ..reporting.text.assumptions import accept_hint, counterexample_lines
from ..testing.fixture import Lab
from ..testing.fixture.session import LabHeldError
from ..testing.lab_hooks import Opener
from . import report_secrets
from .host_errors import correct_remedies, may_skip
from .lab_options import HOLD, HOST_CONTROL, PCAP, with_options
from .lab_results import attach, id_of, recorder_of
from .shared import ASSUMPTIONS, FIXTURE, IS_CALLED_KEY, SEARCH_FIXTURE, SKIP_REASON, controls_lab, tell
lazy from ..engine.control import client
lazy from ..testing.fixture.holding import hold

ASSUMED_KEY: pytest.StashKey[tuple[Assumption, ...]] = pytest.StashKey()
"""The item stash key for the assumptions of a fault search, whose labs have already closed."""


@dataclass(slots=True, eq=False)
class _FollowedLab:
    """A lab and the tests that have used it. ``may_be_shared`` is true for a lab from the user's fixture."""

    lab: Lab
    may_be_shared: bool
    users: dict[pytest.Item, None]
    calls: int = 0
    """The number of calls that the lab had received before the current test."""
    is_open: bool = True
    ended_by: str = ""
    """The test and the exception that have made the lab unusable, if any."""


@dataclass(slots=True, eq=False)
class OpenLabs:
    """The plugin for a session in which Python tests open labs."""

    _labs: list[_FollowedLab] = field(default_factory=list)
    """The open labs, and those that the current test has closed."""
    _unavailable: list[HostError] = field(default_factory=list)
    """The errors with which ``open_lab`` has found that this host cannot run a lab."""
    _held: _FollowedLab | None = None
    _is_hold_reported: bool = False

    @contextmanager
    def following(self, item: pytest.Item, lab: Lab, *, may_be_shared: bool = False) -> Iterator[None]:
        """Follow a lab that a test has just opened, until the end of the ``with`` block."""
        __tracebackhide__ = True
        followed = _FollowedLab(lab, may_be_shared, {item: None})
        self._labs.append(followed)
        try:
            yield
        except Exception, pytest.fail.Exception:
            self._hold(item.config, followed)  # the lab closes before pytest sees the failure
            raise
        finally:
            followed.is_open = False

    @contextmanager
    def open_own(self, item: pytest.Item, opener: Opener, given: dict[str, Any]) -> Iterator[Lab]:
        """Open a lab for a test's call of ``open_lab``."""
        __tracebackhide__ = True
        with ExitStack() as stack:
            try:
                lab = stack.enter_context(opener(**with_options(item, given)))
            except HostError as error:
                self._unavailable.append(error)
                raise
            stack.enter_context(self.following(item, lab, may_be_shared=IS_CALLED_KEY not in item.stash))
            yield lab
            lab.check()

    def check(self, item: pytest.Item) -> None:
        """Fail a passing test if a program has exited unexpectedly, or if its pass is withheld."""
        __tracebackhide__ = True
        search = getattr(item, "funcargs", {}).get(SEARCH_FIXTURE)
        if search is not None and not search.was_called:
            pytest.fail(f"the test requests {SEARCH_FIXTURE}, but never calls it", pytrace=False)
        used = self._used_by(item)
        for followed in used:
            if followed.is_open:
                followed.lab.check()
            item.user_properties += [("accepted", str(entry)) for entry in followed.lab.accepted]
            if found := followed.lab.counterexamples:
                listed = "\n".join((*counterexample_lines(found), *accept_hint(found)))
                pytest.fail(f"the test is unverified:\n{listed}", pytrace=False)
        if item.config.getoption("--harness-strict") and (assumptions := _open_assumptions(used)):
            listed = "\n".join((*map(str, assumptions), *accept_hint(assumptions)))
            pytest.fail(f"the test passed but depends on assumptions:\n{listed}", pytrace=False)

    @pytest.hookimpl(specname="pytest_runtest_makereport")
    def pytest_skip_unavailable_lab(self, item: pytest.Item, call: pytest.CallInfo[None]) -> None:
        """Replace the error of ``open_lab`` with a permitted skip.

        A wrapper would run before pytest has stored the exception of a unittest method in ``call``.
        """
        error = None if call.excinfo is None else call.excinfo.value
        if isinstance(error, HostError) and error in self._unavailable and may_skip(item.config, error):
            call.excinfo = _as_skip(error)

    @pytest.hookimpl(specname="pytest_runtest_makereport", tryfirst=True)
    def pytest_complete_error(self, item: pytest.Item, call: pytest.CallInfo[None]) -> None:
        """Adapt the remedy of an error to pytest, and name the earlier test that has ended a shared lab."""
        if call.excinfo is None:
            return
        correct_remedies(call.excinfo.value)
        for followed in self._used_by(item):
            if followed.ended_by and call.when != "teardown":
                call.excinfo.value.add_note(followed.ended_by)
            elif followed.is_open and not followed.lab._session.is_usable:
                event = call.excinfo.exconly().partition("\n")[0]
                followed.ended_by = f"the lab ended during {id_of(item)}, because of {event}"

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(
        self, item: pytest.Item, call: pytest.CallInfo[None]
    ) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        """Attach the assumptions to a test's report, and the state of the labs if the test has failed."""
        report = yield
        error = None if call.excinfo is None else call.excinfo.value
        if report.skipped and error is not None and error.__cause__ in self._unavailable:
            setattr(report, SKIP_REASON, str(error.__cause__))
        used = self._used_by(item)
        if call.when == "teardown":
            self._finish_test()
            return report
        if call.when == "call" and (used or ASSUMED_KEY in item.stash):
            assumptions = _open_assumptions(used) if used else item.stash[ASSUMED_KEY]
            setattr(report, ASSUMPTIONS, [assumption.as_data() for assumption in assumptions])
        if used and not controls_lab(item):
            lab, replay = used[-1].lab, _replay(item, used[-1])
            attach(item, lab.folder, replay=replay, is_shared=used[-1].may_be_shared)
        is_subtest = IS_CALLED_KEY in item.stash  # the test continues, and can still pass
        if error is not None and not isinstance(error, pytest.skip.Exception) and not is_subtest:
            for followed in used:  # avoid a second failure in the teardown; the report lists the exits
                followed.lab._session.dismiss_failures()
        if report.failed:
            self._describe(item, report, used)
        return report

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_teardown(self) -> Generator[None]:
        """Let the teardown of a fixture fail silently if it only uses a lab that has been left running."""
        __tracebackhide__ = True
        with suppress(LabHeldError):  # also within an exception group
            yield

    def _used_by(self, item: pytest.Item) -> list[_FollowedLab]:
        for followed in self._labs:
            if followed.lab._session.calls != followed.calls:
                followed.users[item] = None
        return [followed for followed in self._labs if item in followed.users]

    def _finish_test(self) -> None:
        if self._held is not None and not self._is_hold_reported:  # the test has caught its exception
            with suppress(HarnessError):
                client.end(self._held.lab._session.held_as)
            self._held = None
        self._labs = [followed for followed in self._labs if followed.is_open]
        for followed in self._labs:
            followed.calls = followed.lab._session.calls

    def _describe(self, item: pytest.Item, report: pytest.TestReport, used: list[_FollowedLab]) -> None:
        """Add a section for each lab to a failure. A closed lab has added its state to the exception."""
        for followed in self._labs:
            lines = [followed.lab.describe()] if followed.is_open else []
            lines.append(f"replay: {_replay(item, followed)}")
            if followed in used:
                followed.lab._session.failed_tests.append(id_of(item))
                lines += self._report_hold(item, followed)
            if hasattr(report.longrepr, "addsection"):
                report.longrepr.addsection(FIXTURE, "\n".join(lines))  # type: ignore[union-attr]

    def _hold(self, config: pytest.Config, followed: _FollowedLab) -> None:
        """Leave a lab running if it is the first that has failed, and the user has asked for that."""
        if not config.getoption(HOLD) or self._held is not None or not followed.is_open:
            return
        try:
            followed.lab.describe()  # the state cannot be read afterwards
            hold(followed.lab._session)
        except HarnessError as error:
            tell(config, f"{HOLD}: the lab in {followed.lab.folder} is not running: {error}")
        else:
            self._held = followed

    def _report_hold(self, item: pytest.Item, followed: _FollowedLab) -> Iterator[str]:
        self._hold(item.config, followed)
        if followed is not self._held or self._is_hold_reported:
            return
        self._is_hold_reported = True
        lab = followed.lab
        which, node = f"--lab {lab._session.held_as}", next(iter({**lab.nodes, **lab.routers}), "NODE")
        commands = f"enter it with mcast shell {which} {node}, and stop it with mcast down {which}"
        tell(item.config, f"{id_of(item)}: the lab is still running; {commands}")
        yield f"the lab is still running; {commands}"
        if followed.may_be_shared and followed.is_open:
            item.session.shouldfail = "a shared lab has been left running"


def open_labs_of(config: pytest.Config) -> OpenLabs:
    """Return the session's plugin, and register it if this is its first use."""
    if not config.pluginmanager.has_plugin(FIXTURE):
        config.pluginmanager.register(OpenLabs(), FIXTURE)
        config.pluginmanager.register(report_secrets)
        recorder_of(config)
    plugin: OpenLabs = config.pluginmanager.getplugin(FIXTURE)
    return plugin


def replay_command(item: pytest.Item, lab: Lab, selection: list[str] | None = None) -> str:
    """Return the shell command that repeats a test, or a selection, with the same backend, seed and date."""
    config = item.config
    names = config.getoption("--harness-backend") or [backends.AUTO]
    if names == [backends.AUTO]:
        names = [lab.backend]
    date = [f"{DATE_VARIABLE}={lab.start_date}"] if lab.backend.startswith(backends.VIRTUAL) else []
    options = [*(f"--harness-backend={name}" for name in names), f"--harness-seed={lab.seed}"]
    if config.getoption(HOST_CONTROL):
        options.append(HOST_CONTROL)
    options += (f"{PCAP}={port}" for port in config.getoption(PCAP))
    test = f"{_path_of(item)}::{id_of(item).partition('::')[2]}"
    return shlex.join((*date, "pytest", *(selection or [test]), *options))


def _replay(item: pytest.Item, followed: _FollowedLab) -> str:
    """Return the replay command of a lab. It includes the modules of the earlier tests that have used it."""
    if list(followed.users) == [item]:
        return replay_command(item, followed.lab)
    return replay_command(item, followed.lab, list(dict.fromkeys(map(_path_of, (*followed.users, item)))))


def _path_of(item: pytest.Item) -> str:
    return str(relative_path(item.path, item.config.invocation_params.dir))


def _open_assumptions(labs: list[_FollowedLab]) -> tuple[Assumption, ...]:
    return tuple(dict.fromkeys(item for followed in labs for item in followed.lab.open_assumptions))


def _as_skip(error: HostError) -> pytest.ExceptionInfo[BaseException]:
    try:
        raise pytest.skip.Exception(str(error)) from error
    except pytest.skip.Exception:
        return pytest.ExceptionInfo.from_current()
