"""The ``--harness-html FILE`` option, which writes the results of scenarios and lab tests as one HTML page.

This plugin is registered only if the option is given. Each result is attached to its test report as plain
data, so that results from xdist workers also reach the main process.
"""

from collections.abc import Generator
from dataclasses import replace
from pathlib import Path

import pytest

from ..engine.runner.outcome import Outcome
from ..errors import HostError
from ..output import PAGE, check_output, write_output
from ..reporting.html.grid import result_of
from ..reporting.html.report import Run, report
from ..reporting.results import Result, load_test_result
from ..site_tools import declared_advice
from . import lab_results
from .items import ScenarioItem
from .shared import FIXTURE, controls_lab


class HtmlReportPlugin:
    """Collects the results of a pytest session and writes the HTML report.

    The report is written even if the session ends early.
    """

    def __init__(self, file: Path) -> None:
        """Check the path of the HTML report before any test runs.

        Raises UsageError if the path refers to a file that must not be overwritten.
        """
        try:
            check_output(file, PAGE, option="--harness-html")
        except HostError as error:
            raise pytest.UsageError(f"--harness-html: {error}") from None
        self._file = file
        self._runs: dict[str, Run] = {}
        self._summary = ""

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(
        self, item: pytest.Item, call: pytest.CallInfo[None]
    ) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        """Attach a scenario's result to its test report."""
        test_report = yield
        if isinstance(item, ScenarioItem) and item.outcome is not None and call.when == "call":
            result = result_of(item.outcome, skipped=test_report.skipped)
            lab_results.attach_result(test_report, result, item.outcome.folder)
        return test_report

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Collect a result from a pytest test report.

        If the test item was rerun, the last result is kept.
        """
        if (attached := lab_results.attached_result(report)) is not None:
            self._runs[report.nodeid] = Run(result=attached[0], folder=attached[1])
        # pytest can fail a scenario that passed, for example in its teardown or with a strict xfail marker.
        if (
            report.failed
            and report.nodeid in self._runs
            and self._runs[report.nodeid].result.state == "passed"
        ):
            self._mark_failed(report)

    @pytest.hookimpl(optionalhook=True)
    def pytest_handlecrashitem(self, report: pytest.TestReport) -> None:
        """Show the item that an xdist worker was running when it crashed as failed."""
        self._mark_failed(report)

    def _mark_failed(self, report: pytest.TestReport) -> None:
        known = self._runs.get(report.nodeid)
        result = known.result if known else Result(name=report.nodeid, title="", backend="no lab", state="")
        crash = getattr(report.longrepr, "reprcrash", None)
        message = str(report.longrepr) if crash is None else crash.message
        self._runs[report.nodeid] = Run(result=result.with_state("failed", message), folder=None)

    @pytest.hookimpl(trylast=True)
    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        """Write the HTML report at the end of the pytest session, including the test items that never ran."""
        if hasattr(session.config, "workerinput") or session.config.option.collectonly:
            return
        for item in getattr(session, "items", ()):
            run = self._runs.get(item.nodeid)
            if run is None and isinstance(item, ScenarioItem):
                self._runs[item.nodeid] = Run(result=_not_run(item), folder=None)
            elif run is None and controls_lab(item):
                self._runs[item.nodeid] = Run(result=lab_results.not_run(item), folder=None)
            elif run is not None and run.result.state == "interrupted" and run.folder is not None:
                # After Ctrl-C, the output of a test is only in its run folder.
                self._runs[item.nodeid] = replace(run, result=load_test_result(run.folder) or run.result)
        if not self._runs:
            self._summary = f"no scenarios or {FIXTURE} tests ran, so {self._file} was not written"
            return
        try:
            page = report(tuple(self._runs.values()), None, declared_advice)
            write_output(self._file, page, PAGE, option="--harness-html")
            self._summary = f"report: {self._file}"
        except HostError as error:
            self._summary = f"the report was not written: {error}"

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        """Print the path of the HTML report, or the reason why the report was not written."""
        if self._summary:
            terminalreporter.line(self._summary)


def _not_run(item: ScenarioItem) -> Result:
    outcome = Outcome(plan=item.request.plan, backend=item.request.backend, interrupted=True)
    is_skipped = item.get_closest_marker("skip") is not None
    return result_of(outcome, skipped=is_skipped)
