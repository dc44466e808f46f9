"""Pytest collectors for scenario files, with one item per variant and backend.

Collection reads files and resolves plans but builds no labs. An item's ID is ``variant[backend]``, as
``backends.label`` names the backend. A failed item prints the terminal report instead of a traceback.
"""

import shlex
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from ..analysis.comparison.model import Agreement
from ..analysis.verdicts.model import Status
from ..api.inspecting import inspector_for
from ..engine.lab_choice import describe_real_time, start_kernels, with_chosen_lab
from ..engine.long_lived import long_lived_objects
from ..engine.runner import backends
from ..engine.runner.captures import parse_port, resolve_ports
from ..engine.runner.outcome import Outcome
from ..engine.runner.paths import relative_path
from ..engine.runner.request import RunRequest
from ..engine.runner.session import order_backends
from ..errors import ArgumentError, ExitCode, HarnessError, LabError, ScenarioError
from ..plan.build import build_variants
from ..plan.types.model import Plan
from ..reporting.text import comparison, outcomes
from ..reporting.text.terminal import collect_notes
from ..scenario import source
from ..scenario.loader import LoadedVariant
from ..terminal import terminal_width
from .host_errors import may_skip, with_pytest_remedy
from .progress import show_progress
from .runner import Runner
from .shared import (
    BACKEND_SETTING,
    CHANGE,
    CHOSEN_LAB,
    DURATION,
    FAULT_CAUSE,
    REMARK,
    RETRIES,
    RUNNER_KEY,
    START_KEY,
    WARNING,
    selected_backends,
)

_LISTED_KEY: pytest.StashKey[outcomes.ListedAssumptions] = pytest.StashKey()


class DeliveryFailedError(Exception):
    """Raised when a scenario fails its expectations.

    This is the only exception that should be passed to ``xfail`` as an expected failure.
    """

    def __init__(self, outcome: Outcome) -> None:
        self.outcome = outcome
        failed = sum(verdict.status is Status.FAILED for verdict in outcome.verdicts)
        super().__init__(f"{failed} of {len(outcome.verdicts)} expectations failed")


class InconclusiveError(Exception):
    """Raised when there is no verdict, because a tool crashed or host load invalidated every attempt."""

    def __init__(self, outcome: Outcome) -> None:
        self.outcome = outcome
        reason = outcome.fault or outcome.impairments or "the run produced too few observations"
        super().__init__(f"inconclusive: {reason}")


class BackendMismatchError(Exception):
    """Raised when two backends disagree and the scenario declares no quirk that explains the difference."""

    def __init__(self, outcome: Outcome) -> None:
        self.outcome = outcome
        super().__init__(
            "" if outcome.comparison is None else "; ".join(comparison.lines(outcome.comparison))
        )


class _UnverifiedError(Exception):
    """Raised when a scenario meets its expectations, but the pass is withheld."""


def collect_variants(collector: pytest.File) -> Iterable[pytest.Item]:
    """Return the pytest items for all variants in the scenario file.

    If the file is invalid, raises a CollectError that lists all errors.
    """
    config, file = collector.config, _shown(collector.path)
    try:
        with long_lived_objects():
            plans = _plans(config, file)
        tree = source.read(file)
    except ScenarioError as error:
        raise collector.CollectError("\n".join(str(problem) for problem in error.problems)) from None
    runner = _runner(config)
    items = []
    for variant, plan in plans:
        line = source.find(tree, ("variants", plan.variant), key=True).line
        for name, backend in _backends(config, plan).items():
            request = _request(config, variant, plan, backend, runner.parent)
            items.append(
                ScenarioItem.from_parent(
                    collector,
                    name=f"{plan.variant}[{name}]",
                    # Set the node ID explicitly: pytest 9.2 does not split the name, and --lf would not
                    # find the item.
                    nodeid=f"{collector.nodeid}::{plan.variant}[{name}]",
                    request=request,
                    runner=runner,
                    line=line,
                    label=name,
                )
            )
    return items


def _backends(config: pytest.Config, plan: Plan) -> dict[str, str]:
    """Return the backends that run a plan, keyed by their names in the items' IDs."""
    options = selected_backends(config) or [plan.backend or config.getini(BACKEND_SETTING)]
    return {backends.label(option, plan): backends.requested(option, plan) for option in options}


def _request(
    config: pytest.Config, variant: LoadedVariant, plan: Plan, backend: str, parent: Path
) -> RunRequest:
    compare = config.getoption("--harness-compare")
    lab, other, leads = order_backends(backend, compare) if compare else (backend, "", False)
    return RunRequest(
        plan=plan,
        variant=variant,
        backend=lab,
        parent=parent,
        hold_failed=config.getoption("--harness-hold"),
        allow_host_control=config.getoption("--harness-allow-host-control"),
        retry=not config.getoption("--harness-no-retry"),
        inspector=inspector_for(plan),
        explains_fault=config.getoption("verbose", 0) > 0,
        compare=other,
        compare_leads=leads,
        allow_programs=config.getoption("--harness-allow-programs")
        or config.getini("harness_allow_programs"),
    )


def _plans(config: pytest.Config, file: Path) -> list[tuple[LoadedVariant, Plan]]:
    """Return all variants in the file, each with its plan.

    Raises ScenarioError listing the errors of every variant.
    """
    seed = config.getoption("--harness-seed")
    return [
        (variant, plan if seed is None else replace(plan, seed=seed))
        for variant, plan in build_variants(file)
    ]


_PROPERTIES = (
    "backend",
    CHOSEN_LAB,
    "seed",
    "kernel",
    "run_folder",
    REMARK,
    RETRIES,
    "compared",
    "assumption",
    "accepted",
    WARNING,
    DURATION,
    FAULT_CAUSE,
    CHANGE,
)
"""The names of the user properties that an item sets."""


class ScenarioItem(pytest.Item):
    """A pytest item that runs one scenario variant on one backend."""

    def __init__(self, *, request: RunRequest, runner: Runner, line: int, label: str, **rest: Any) -> None:
        super().__init__(**rest)
        self.request = request
        self.outcome: Outcome | None = None
        self._runner = runner
        self._line = line
        self._label = label
        self._is_automatic = request.backend == backends.AUTO and not request.compare_leads
        self.stash[START_KEY] = self.start
        self.add_marker("scenario")
        if request.plan.role is not None:
            self.add_marker(request.plan.role)

    def start(self) -> None:
        """Queue this item's lab, unless it is already queued or the item is marked as skipped."""
        if self.get_closest_marker("skip") is None:
            with suppress(ArgumentError):  # runtest reports the error
                self._enqueue()

    def _enqueue(self) -> None:
        """Queue this item's lab. Raises ArgumentError if its scenario lacks a port that is to be captured."""
        ports = map(parse_port, self.config.getoption("--harness-pcap"))
        captures = resolve_ports(self.request.plan, ports)
        self._runner.enqueue(self.nodeid, with_chosen_lab(replace(self.request, captures=captures)))

    def runtest(self) -> None:
        """Wait for the scenario run to finish, and raise an exception unless the scenario passed."""
        try:
            self._enqueue()
        except ArgumentError as error:
            raise pytest.fail.Exception(f"--harness-pcap: {error}", pytrace=False) from None
        outcome = self._runner.wait(self.nodeid)
        other = outcome.other and replace(outcome.other, error=with_pytest_remedy(outcome.other.error))
        problem = with_pytest_remedy(outcome.error)
        outcome = self.outcome = replace(outcome, error=problem, other=other)
        if not outcome.virtual or outcome.other is not None:
            pcap = (word for port in self.config.getoption("--harness-pcap") for word in ("--pcap", port))
            outcome = self.outcome = replace(outcome, given=(*outcome.given, *pcap))
        self.user_properties[:] = [  # drop the properties of an earlier attempt if the item is rerun
            *(entry for entry in self.user_properties if entry[0] not in _PROPERTIES),
            ("backend", outcome.backend),
            *([(CHOSEN_LAB, outcome.backend)] if self._is_automatic else []),
            ("seed", outcome.plan.seed),
            ("kernel", outcome.kernel),
            ("run_folder", str(outcome.folder or "")),
            *((REMARK, note) for note in collect_notes(outcome.verdicts, remarks=outcome.remarks)),
            *([(RETRIES, outcome.retries)] if outcome.retries else []),
            *self._compared(outcome),
            *(("assumption", str(assumption)) for assumption in outcome.open_assumptions),
            *(("accepted", str(entry)) for entry in outcome.accepted),
            *((WARNING, warning) for warning in outcome.warnings),
            *([(DURATION, outcome.plan.duration_s)] if outcome.status is not None else []),
            *([(FAULT_CAUSE, outcome.fault_cause)] if outcome.fault_cause else []),
            *([(CHANGE, outcome.review.summary)] if outcome.review.summary else []),
        ]
        if may_skip(self.config, outcome.error) and self.request.real_switch is None:
            pytest.skip(f"{outcome.error}; to run without a lab, use --harness-backend model")
        if outcome.error is not None:
            raise outcome.error
        if outcome.interrupted:
            raise LabError("the lab was interrupted")
        if outcome.status is Status.INCONCLUSIVE:
            raise InconclusiveError(outcome)
        if outcome.status is not Status.PASSED:
            raise DeliveryFailedError(outcome)
        self._raise_if_diverged(outcome)
        if outcome.exit_code is ExitCode.UNVERIFIED:
            raise _UnverifiedError(outcomes.describe_doubts(outcome))

    def _compared(self, outcome: Outcome) -> Iterator[tuple[str, object]]:
        """Yield the pytest user properties that record a comparison between two backends.

        If the comparison passed, its details are also yielded as a remark.
        """
        if outcome.comparison is not None:
            yield "compared", f"{outcome.comparison.right}: {outcome.comparison.agreement.value}"
            if outcome.comparison.passes and (lines := comparison.lines(outcome.comparison)):
                yield REMARK, f"{lines[0]}; {lines[-1]}" if len(lines) > 1 else lines[0]

    def _raise_if_diverged(self, outcome: Outcome) -> None:
        other = outcome.other
        if other is not None and other.error is not None:
            if may_skip(self.config, other.error):
                pytest.skip(str(other.error))
            raise other.error
        if other is not None and other.interrupted:
            raise LabError("the comparison run was interrupted")
        if outcome.comparison is None or outcome.comparison.passes:
            return
        if outcome.comparison.agreement is Agreement.INCONCLUSIVE:
            raise InconclusiveError(outcome)
        raise BackendMismatchError(outcome)

    def repr_failure(self, excinfo: pytest.ExceptionInfo[BaseException], style: Any = None) -> Any:
        """Return the terminal report if the run failed, and pytest's default for any other exception."""
        if self.outcome is not None and isinstance(
            excinfo.value,
            DeliveryFailedError | InconclusiveError | BackendMismatchError | _UnverifiedError | HarnessError,
        ):
            colour = self.config.get_terminal_writer().hasmarkup
            is_shown = self.get_closest_marker("xfail") is None
            return outcomes.text(
                self.outcome,
                colour=colour,
                all_assumptions=self.config.getoption("--harness-assumptions"),
                width=None if self.request.hold_failed else terminal_width(),  # keep the commands intact
                listed=self.config.stash.setdefault(_LISTED_KEY, outcomes.ListedAssumptions())
                if is_shown
                else None,
            )
        return super().repr_failure(excinfo, style)

    def reportinfo(self) -> tuple[Path, int, str]:
        """Return the file, the variant's zero-based line number, and the item's ID."""
        return self.path, self._line - 1, f"{self.request.plan.name}[{self._label}]"


def prepare_labs(session: pytest.Session) -> None:
    """Start the kernels of the selected scenarios, and print a note if a scenario is slow in real time.

    With xdist, each worker starts kernels as it needs them, and the first worker prints the note.
    """
    config = session.config
    if getattr(config, "workerinput", {}).get("workerid", "gw0") != "gw0":
        return
    options = [f"--harness-backend={backends.AUTO}"]
    if config.getoption("--harness-allow-programs"):
        options.append("--harness-allow-programs")
    items = (item for item in session.items if isinstance(item, ScenarioItem))
    requests = [item.request for item in items if item.get_closest_marker("skip") is None]
    if not hasattr(config, "workerinput"):
        start_kernels(requests)
    if note := describe_real_time(requests, lambda plan: shlex.join(("pytest", *options, str(plan.file)))):
        show_progress(config, f"{note}\n")


def _runner(config: pytest.Config) -> Runner:
    runner = config.stash.get(RUNNER_KEY, None)
    if runner is None:
        runner = config.stash[RUNNER_KEY] = Runner(config)
    return runner


def _shown(path: Path) -> Path:
    """Return a path for display, made relative if it is inside the current directory."""
    shown = relative_path(path)
    return path if ".." in shown.parts else shown
