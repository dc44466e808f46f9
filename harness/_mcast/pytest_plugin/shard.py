"""``--harness-shard 3/10``: partition the selected scenarios and record the results of this shard.

This plugin is registered only if the option is given. Tests that are not scenarios are not partitioned, so
every shard runs them. The xdist controller passes the stored run durations to its workers, so that all
workers compute the same partition.
"""

from collections import defaultdict
from collections.abc import Generator
from typing import Any

import pytest

from ..engine.runner.outcome import Outcome
from ..errors import ExitCode, HostError, LabError
from ..scenario.file_names import YAML_SUFFIXES
from ..testing.sharding import durations
from ..testing.sharding.durations import Durations
from ..testing.sharding.local_shard import LocalShard
from ..testing.sharding.partition import parse_shard
from .items import ScenarioItem
from .lab_results import attached_result, not_run
from .runner import runs_folder
from .shard_key import PART_KEY
from .shared import TOLD_KEY, controls_lab, tell

_KNOWN = "harness_durations"


class ShardPlugin:
    """Restricts a session to the scenarios of one shard."""

    def __init__(self, config: pytest.Config, wanted: str) -> None:
        """Validate the shard option.

        Raises UsageError if it is invalid or the shard's results cannot be written.
        """
        worker: dict[str, Any] | None = getattr(config, "workerinput", None)
        self._records = not config.option.collectonly
        self._is_worker = worker is not None
        self._lists_tests = worker is None or worker["workerid"] == "gw0"
        self._collection_errors: dict[str, str] = {}
        self._test_s: defaultdict[str, float] = defaultdict(float)
        compare = config.getoption("--harness-compare") or ""
        strict = config.getoption("--harness-strict")
        try:
            self._part = LocalShard(parse_shard(wanted), runs_folder(config), compare=compare, strict=strict)
            config.stash[PART_KEY] = self._part
            if worker is None and self._records:
                self._part.recorder.mark_pending()
        except (ValueError, HostError) as error:
            raise pytest.UsageError(f"--harness-shard: {error}") from None
        file = config.getoption("--harness-durations")
        self._durations = durations.read(file) if worker is None else Durations(file=file, **worker[_KNOWN])

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node: Any) -> None:
        """Pass the stored run durations to an xdist worker, which needs them to compute the partition."""
        known = self._durations
        node.workerinput[_KNOWN] = {"seconds": dict(known.seconds), "problem": known.problem}

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        """Record the scenario files that cannot be loaded, because the pytest session may continue without
        them.
        """
        if report.failed and report.nodeid.lower().endswith(YAML_SUFFIXES):
            self._collection_errors[report.nodeid] = report.longreprtext

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection_finish(self, session: pytest.Session) -> None:
        """Divide the selected scenarios among the shards, and list the tests that control a lab.

        This happens after -k, -m, --lf and other plugins have made their selection.
        """
        try:
            self._select_scenarios(session)
            if self._records and self._lists_tests:
                # These results remain for the tests that do not report anything, as when the shard is killed.
                for item in filter(controls_lab, session.items):
                    self._part.recorder.add_test(self._part.shard, not_run(item), None, real_s=0.0)
        except HostError as error:
            raise pytest.UsageError(f"--harness-shard: {error}") from None

    def _select_scenarios(self, session: pytest.Session) -> None:
        found = {
            item.nodeid: (item.request.plan, item.request.backend)
            for item in session.items
            if isinstance(item, ScenarioItem)
        }
        if not found:
            return
        self._part.assign(found, self._durations, records=self._records)
        if self._records:
            for path, text in self._collection_errors.items():
                self._part.recorder.add_error(path, text)
        elsewhere = found.keys() - self._part.own
        others = [item for item in session.items if item.nodeid in elsewhere]
        session.items[:] = [item for item in session.items if item.nodeid not in elsewhere]
        if others:
            session.config.hook.pytest_deselected(items=others)

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(
        self, item: pytest.Item, call: pytest.CallInfo[None]
    ) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        """Record pytest's verdict on a scenario, including skips and errors in setup and teardown."""
        report = yield
        if isinstance(item, ScenarioItem) and (call.when == "call" or not report.passed):
            self._record(item, call, report)
        return report

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Record the result so far of a test that controls a lab. Only the main process does this."""
        attached = attached_result(report)
        if attached is not None and attached[0].is_test and not self._is_worker:
            self._test_s[report.nodeid] += report.duration
            self._part.recorder.add_test(self._part.shard, *attached, real_s=self._test_s[report.nodeid])

    def _record(self, item: ScenarioItem, call: pytest.CallInfo[None], report: pytest.TestReport) -> None:
        outcome = item.outcome if call.when == "call" else None
        xfailed = report.skipped and hasattr(report, "wasxfail")
        reason = ""
        if outcome is None:
            if report.passed or (report.skipped and call.when == "teardown"):
                return
            why = report.longrepr[2] if isinstance(report.longrepr, tuple) else report.longreprtext
            outcome = Outcome(plan=item.request.plan, backend=item.request.backend, error=LabError(why))
            if report.failed and call.excinfo is not None:
                reason = f"error in {call.when}: {call.excinfo.exconly()}"
        elif report.failed and call.excinfo is None:
            reason = report.longreprtext  # An unexpected pass of a strict xfail.
        code = ExitCode.PASSED
        if report.failed:
            code = ExitCode.UNVERIFIED if outcome.exit_code is ExitCode.UNVERIFIED else ExitCode.FAILED
        self._part.recorder.add(
            item.nodeid,
            outcome,
            exit_code=code,
            skipped=report.skipped,
            xfailed=xfailed and call.when == "call",
            reason=reason,
        )

    @pytest.hookimpl(tryfirst=True)
    def pytest_sessionfinish(self, session: pytest.Session, exitstatus: int) -> None:
        """Set pytest's exit status to 0 if all selected scenarios belong to other shards."""
        tell(session.config, self._part.told, self._part.recorder.problem)
        if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and session.config.stash[TOLD_KEY]:
            session.exitstatus = pytest.ExitCode.OK
        if exitstatus == pytest.ExitCode.OK and self._records and not self._is_worker:
            self._part.recorder.cancel()
