"""Record pytest's result for each test that controls a lab.

The result is stored in the test's run folder for ``mcast report``. It is also attached to each of the test's
reports, so that it reaches the HTML report and the shard record, even from an xdist worker.
"""

import hashlib
import json
import re
import shutil
from collections.abc import Generator
from contextlib import suppress
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path

import pytest

from ..engine.runner.folder import TEST_RESULT, TESTS_FOLDER, claim
from ..errors import HostError, ScenarioError
from ..reporting.results import Result, load_test_result, result_from_data, save_test_result
from ..reporting.text.assumptions import from_data
from ..text import count
from .runner import labs_folder
from .shared import ASSUMPTIONS, controls_lab

_ATTRIBUTE = "harness_run"
"""The test report attribute that holds a result and its run folder."""
_PLUGIN = "harness-lab-results"
_MAX_NAME_LENGTH = 100
_MODULE_OF_EXCEPTION = re.compile(r"^[\w.]+\.(?=\w+:)")


@dataclass(slots=True, kw_only=True)
class _Attempt:
    """One attempt to run a test. ``reruns`` contains the failure messages of the earlier attempts."""

    folder: Path | None = None
    backend: str = ""
    replay: str = ""
    note: str = ""
    is_shared: bool = False
    """Whether the folder belongs to a lab that outlives the test, and so must not store the test's result."""
    reports: list[pytest.TestReport] = field(default_factory=list)
    reruns: tuple[str, ...] = ()

    @property
    def failures(self) -> list[pytest.TestReport]:
        """The reports of the phases and subtests that failed, including those with the outcome "rerun"."""
        return [report for report in self.reports if not (report.passed or report.skipped)]

    def outcome(self) -> tuple[str, str]:
        """Return the state of the test and its message. A test has passed only after its teardown."""
        if failures := self.failures:
            return "failed" if failures[0].when == "call" else "error", "\n".join(map(_message, failures))
        decisive = [report for report in self.reports if report.when == "call" or report.skipped]
        if not decisive or self.reports[-1].when != "teardown":
            return "interrupted", "the test did not finish"
        last = decisive[-1]
        if (reason := getattr(last, "wasxfail", None)) is not None:
            lines = (reason or "the test is expected to fail", _message(last))
            return "xfailed" if last.skipped else "xpassed", "\n".join(lines)
        if last.skipped:
            return "skipped", _message(last)
        return "passed", f"passed after {count(len(self.reruns), 'failed attempt')}" if self.reruns else ""


class ResultRecorder:
    """The plugin that follows the reports of the tests that control a lab."""

    def __init__(self) -> None:
        self._items: dict[str, pytest.Item] = {}
        self._attempts: dict[str, _Attempt] = {}

    def attempt(self, item: pytest.Item) -> _Attempt:
        """Return the current attempt of a test, and follow the test from now on."""
        self._items[item.nodeid] = item
        return self._attempts.setdefault(item.nodeid, _Attempt())

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_setup(self, item: pytest.Item) -> Generator[None]:
        """Begin an attempt, and empty the test's run folder, so that no result of an earlier run remains."""
        __tracebackhide__ = True
        is_followed = controls_lab(item) or item.nodeid in self._attempts
        if is_followed and not item.config.getoption("setuponly", default=False):
            earlier = self.attempt(item)
            reruns = (*earlier.reruns, *map(_message, earlier.failures[:1]))
            attempt = self._attempts[item.nodeid] = _Attempt(reruns=reruns)
            with suppress(HostError):  # opening the lab reports this error
                folder = claim(labs_folder(item.config).absolute() / TESTS_FOLDER, folder_name(item))
                folder.release()
                attempt.folder = folder.path
        return (yield)

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Update a test's result. Other plugins can change a report's outcome until it is logged."""
        if (item := self._items.get(report.nodeid)) is not None:
            attempt = self.attempt(item)
            attempt.reports.append(report)
            attach_result(report, self.save(item), attempt.folder)

    def save(self, item: pytest.Item) -> Result:
        """Store and return the result of a test so far, with the output and the steps of its lab."""
        attempt, result = self.attempt(item), not_run(item)
        with suppress(ScenarioError):
            result = (attempt.folder and load_test_result(attempt.folder)) or result
        reruns = (
            f"an earlier attempt failed: {result.with_state('', text).reason}" for text in attempt.reruns
        )
        for report in attempt.reports:  # the assumptions of a search cover all of its labs
            result = replace(
                result, assumptions=from_data(getattr(report, ASSUMPTIONS, ())) or result.assumptions
            )
        notes = tuple(filter(None, (attempt.note, *reruns)))
        result = replace(result, name=id_of(item), again=attempt.replay, notes=notes)
        result = replace(result, backend=attempt.backend or result.backend).with_state(*attempt.outcome())
        if attempt.folder is not None and not attempt.is_shared:
            save_test_result(result, attempt.folder)
        return result


def recorder_of(config: pytest.Config) -> ResultRecorder:
    """Return the session's recorder, and register it if this is its first use."""
    if not config.pluginmanager.has_plugin(_PLUGIN):
        config.pluginmanager.register(ResultRecorder(), _PLUGIN)
    recorder: ResultRecorder = config.pluginmanager.getplugin(_PLUGIN)
    return recorder


def attach(
    item: pytest.Item,
    folder: Path | None,
    *,
    backend: str = "",
    replay: str = "",
    note: str = "",
    is_shared: bool = False,
) -> None:
    """Show the lab in ``folder``, a replay command and a note with the result of a test."""
    attempt = recorder_of(item.config).attempt(item)
    if (
        folder is not None
        and attempt.folder is not None
        and folder != attempt.folder
        and not attempt.is_shared
    ):
        (attempt.folder / TEST_RESULT).unlink(missing_ok=True)
    attempt.folder, attempt.is_shared = folder or attempt.folder, is_shared
    attempt.backend, attempt.replay, attempt.note = backend, replay, note


def copy_lab(item: pytest.Item, folder: Path) -> None:
    """Copy the records of one of a test's many labs into the test's run folder, where reports find them."""
    if (destination := recorder_of(item.config).attempt(item).folder) is not None:
        with suppress(OSError):
            for file in filter(Path.is_file, folder.iterdir()):
                shutil.copy(file, destination)


def not_run(item: pytest.Item) -> Result:
    """Return the result of a test that has not opened a lab."""
    result = Result(name=id_of(item), title="", backend="no lab", state="", is_test=True)
    return result.with_state("interrupted", "the test did not run")


def attach_result(report: pytest.TestReport, result: Result, folder: Path | None) -> None:
    """Attach the result of a test or a scenario to a report."""
    # xdist can send only built-in types, and JSON turns enumerations into strings.
    setattr(
        report, _ATTRIBUTE, {"result": json.loads(json.dumps(asdict(result))), "folder": str(folder or "")}
    )


def attached_result(report: pytest.TestReport) -> tuple[Result, Path | None] | None:
    """Return the result and the run folder that are attached to a report, or None."""
    if (data := getattr(report, _ATTRIBUTE, None)) is None:
        return None
    return result_from_data(data["result"]), Path(data["folder"]) if data["folder"] else None


def id_of(item: pytest.Item) -> str:
    """Return a test's ID without the group that xdist appends to it."""
    return re.sub(r"@[^\]:]*$", "", item.nodeid)


def folder_name(item: pytest.Item, title: str = "") -> str:
    """Return a portable folder name that no other test has. It begins with ``title`` or the test's name."""
    digest = hashlib.sha256(f"{item.path}::{id_of(item)}".encode()).hexdigest()[:8]
    return f"{re.sub(r'[^A-Za-z0-9_]+', '-', title or item.name).strip('-')[:_MAX_NAME_LENGTH]}-{digest}"


def _message(report: pytest.TestReport) -> str:
    """Return the reason for a skip, or the message and the location of a failure.

    The traceback is left out, because its source code and arguments can contain secrets.
    """
    if isinstance(report.longrepr, tuple):
        return report.longrepr[2].removeprefix("Skipped: ")
    text = report.longreprtext
    if (crash := getattr(report.longrepr, "reprcrash", None)) is not None:
        text = f"{_MODULE_OF_EXCEPTION.sub('', crash.message)}\nat {crash.path}:{crash.lineno}"
    return text if report.when == "call" else f"error in {report.when}: {text}"
